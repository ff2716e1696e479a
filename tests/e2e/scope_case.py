"""The plant and the checks that the tests of recall scopes share."""

import itertools
import json
import unittest

from millrace_cluster import Cluster, eventually, run
from scope_shop import Bakery, query
from shop import becomes

PLANTS = itertools.count()
HELD, FREE = "batch.held", "free"


def lots(found, field="batches"):
    return sorted({one["batch"] for one in found[field]})


def customers(found, field="shipments"):
    return sorted({one["customer"] for one in found[field]})


def causes(found):
    return sorted({doubt["cause"] for doubt in found["doubts"]})


def doubted(found, cause="lot_undecided"):
    return sorted({lot["batch"] for doubt in found["doubts"] if doubt["cause"] == cause for lot in doubt["lots"]})


class ScopeChecks(unittest.TestCase):
    """For a case that has a `cluster`, a `plant`, its `shop` and the id of a `hold`."""

    maxDiff = None

    def view(self, name="recall", **scope):
        got = self.cluster.request("GET", f"/v1/views/{name}?{query(plant=self.plant, **scope)}")
        self.assertEqual(got.status, 200, got.body)
        return got.json

    def assert_recalls(self, listed, undecided="", **scope):
        """The recall has exactly these lots, whose names are separated by blanks, and no other doubt."""
        found = self.view(**scope)
        expected = sorted(listed.split()), sorted(undecided.split()), ["lot_undecided"] * bool(undecided), not undecided
        self.assertEqual((lots(found), lots(found, "possible_batches"), causes(found), found["complete"]), expected, found["incomplete"])
        self.assertLessEqual(set(doubted(found)), set(expected[1]))  # a doubt need not name the descendants of its lots
        self.assertEqual(bool(doubted(found)), bool(undecided))
        return found

    def assert_unmatched(self, found, name, among=("name_unmatched",)):
        self.assertFalse(found["complete"])
        self.assertIn(name, json.dumps([doubt["reasons"] for doubt in found["doubts"] if doubt["cause"] in among]), found["doubts"])

    def assert_stock(self, held="", free="", shop=None):
        """Waits for the hold to reach its lots, and then tries to allocate each lot."""
        shop = shop or self.shop
        becomes(lambda: [lot for lot in held.split() if not shop.holds(lot)], [])
        self.assertEqual({lot: shop.allocation(lot) for lot in f"{held} {free}".split()},
                         dict.fromkeys(held.split(), HELD) | dict.fromkeys(free.split(), FREE))

    def hold_view(self):
        return eventually("the hold has a view", lambda: self.cluster.get(f"/v1/views/holds/{self.hold}"))

    def cli(self, *words, code=0):
        done = run(*words, "--url", self.cluster.url, "--token", "dev-qms", cwd=self.cluster.directory)
        self.assertIn(done.returncode, code if isinstance(code, tuple) else (code,), done.stdout + done.stderr)
        return done

    def cli_recall(self, *words, code=0):
        return json.loads(self.cli("recall", *words, "--plant", self.plant, "-o", "json", code=code).stdout)


class Scopes(ScopeChecks):
    """Each test has a bakery of its own in Berlin."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster())

    def setUp(self):
        self.shop = self.new_shop()
        self.plant, self.hold = self.shop.plant, f"H-{self.shop.plant}"

    def new_shop(self, zone="Europe/Berlin"):
        return Bakery(self.cluster, f"plant-{next(PLANTS)}").open(zone)
