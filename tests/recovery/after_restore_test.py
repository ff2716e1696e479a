"""A restore warns the operator of a generation that may be in use, and the floor of holds that may be lost."""

import csv
import unittest

from gaps import back_up, close_cluster_gaps, restore
from millrace_cluster import Cluster, eventually, run


class AfterRestore(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(1))
        self.command("plant", "commission", "hamburg/hamburg", "region=local", "time_zone=Europe/Berlin")
        self.command("material", "define", "hamburg/BOLT", "revision=A", "base_unit=EA")
        self.command("lot", "receive", "hamburg/L-1", "material=BOLT", "quantity=40", "unit=EA")
        self.command("lot", "place-hold", "hamburg/L-1", "hold=H-1", "reason=rust")
        back_up(self.cluster, "full")

    def command(self, *words):
        done = run(*words, "--url", self.cluster.url)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def paper(self, *options):
        words = ("plant", "fallback-list", "hamburg", *options, "--url", self.cluster.url)
        return eventually("the list is printed", lambda: run(*words).stdout)

    def test_the_fallback_list_warns_until_the_gap_is_closed(self):
        self.assertNotIn("WARNING", self.paper())
        restore(self.cluster, "full", 2)
        self.assertRegex(self.paper(), r"(?s)WARNING: Holds may be missing.*lot L-1 +H-1 +quality +all ")
        rows = csv.DictReader(self.paper("-o", "csv").splitlines())
        self.assertEqual([(row["section"], row["status"]) for row in rows], [("warning", "gap_open"), ("held", "quality")])
        close_cluster_gaps(self.cluster)
        self.assertNotIn("WARNING", self.paper())

    def test_only_a_proposed_generation_is_restored_without_a_warning(self):
        node = self.cluster.nodes[0]
        node.kill()
        words = ("cluster", "restore", self.cluster.directory / "full", "--config", node.config, "--replace", "--generation")
        warning = next(line for line in run(*words, 3).stderr.splitlines() if "generation 3 may have been used" in line)
        done = run(*words, warning.split()[-1])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("warning", done.stderr)


if __name__ == "__main__":
    unittest.main()
