"""Fixed seeds of the scopes histories, and proof that they notice a recall or hold that does too little or too much."""

import unittest

import tally
import wire
from millrace_cluster import PROGRAM
from player import Scopes
from rounds import play_round
from run import describe
from script import Script

PATIENCE_S = 30
TWO_DAYS = """
setup scopes=routine zone=Europe/Berlin
receive hour=1 material=RAW new=R quantity=20
order material=MIX order=O
work hour=30 quantity=2 new=FIRST
output hour=31 quantity=2
work hour=60 quantity=2 new=SECOND
output hour=61 quantity=2
"""


def rewriting(old, new):
    """A client that changes the scope on its way to Millrace."""

    class Rewriting(wire.Client):
        async def request(self, method, path, body=None, *arguments):
            if path.endswith("/place-hold"):
                body = {name: value.replace(old, new) for name, value in body.items()}
            return await super().request(method, path.replace(old, new) if "/views/" in path else path, body, *arguments)

    return Rewriting


class ScopeHistories(unittest.TestCase):
    def test_seeds(self):
        outcomes = play_round(PROGRAM, 1, PATIENCE_S, [Scopes(seed) for seed in range(6)])
        self.assertFalse(failed := [describe(outcome) for outcome in outcomes if outcome.failures], "\n\n".join(failed[:1]))
        counts = tally.total(outcomes)
        checks = tally.SCOPE_RECALLS, tally.SCOPE_HOLDS, tally.SCOPE_EXACT, tally.SCOPE_GOOD_STOCK
        self.assertEqual([check for check in checks if not counts[check, None]], [])

    def test_another_lot_in_place_of_the_named_one_is_noticed(self):
        scripts = [Script.parse(TWO_DAYS + step) for step in ("recall batch=FIRST", "hold batch=FIRST")]
        self.assertEqual([outcome.kinds() for outcome in play_round(PROGRAM, 1, 1, scripts, client=rewriting("FIRST", "SECOND"))],
                         [["a recall omits a piece in its scope", "a routine recall has an extra lot"],
                          ["a piece in a held scope can be allocated"]])


if __name__ == "__main__":
    unittest.main()
