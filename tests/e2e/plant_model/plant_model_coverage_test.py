"""The generator uses every command and field of the API that concerns stock, quality or genealogy, or says why not."""

import fnmatch
import itertools
import unittest
from unittest import mock

from actions import ACTIONS
from api import api_of
from millrace_cluster import PROGRAM
from omissions import COLLECTIONS, LEFT_OUT
from player import Deliveries, Scopes, setup_of
from rounds import play_round

SEEDS_MAX = 1200
# Some fields need several rare actions to meet. The rounds take turns in favouring those, so that the test ends sooner.
FAVOURED = [(), ("review", "inspect", "replan", "order", "repack"), ("nonconformance", "hold", "transfer-plant", "repack")]


def favouring(names):
    return mock.patch.dict(ACTIONS, {name: ACTIONS[name]._replace(rough=ACTIONS[name].rough + 15) for name in names})


def offered():
    api = api_of(PROGRAM)
    commands = [command for command in api.commands if command.partition("/")[0] in COLLECTIONS]
    return {(command, field) for command in commands for field in ("", *api.fields(command))}


def reasons_for(command, field):
    return [pattern for pattern in LEFT_OUT if any(fnmatch.fnmatch(name, pattern) for name in (command, f"{command} {field}"))]


class Coverage(unittest.TestCase):
    def test_every_command_and_field_is_sent_or_has_a_reason(self):
        missing = {entry for entry in offered() if not reasons_for(*entry)}
        seeds = [seed for seed in range(SEEDS_MAX) if setup_of(seed).nodes == 1]
        favoured = itertools.cycle(FAVOURED)
        while missing and seeds:
            tasks = seeds[:24] + [kind(seed) for kind in (Deliveries, Scopes) for seed in seeds[:9]]
            with favouring(next(favoured)):
                sent = set().union(*(outcome.emitted for outcome in play_round(PROGRAM, 1, 3, tasks, steps=200)))
            self.assertEqual([entry for entry in sent & offered() if reasons_for(*entry)], [], "these are not left out")
            missing, seeds = missing - sent, seeds[24:]
            print(f"{len(missing)} are still to send, such as {sorted(missing)[:5]}", flush=True)
        self.assertEqual(sorted(missing), [], "generate these, or give a reason in omissions.py")

    def test_every_reason_concerns_the_api(self):
        self.assertEqual(set(LEFT_OUT) - {pattern for entry in offered() for pattern in reasons_for(*entry)}, set())


if __name__ == "__main__":
    unittest.main()
