"""A replica repairs damage from its own data or from a peer."""

import unittest

from damage import ACTORS, ENTRIES, INDEXES, WINDOW, damage
from millrace_cluster import Cluster, eventually, run
from stocked_plant import SHORT_JOURNAL, answers, history, prefer, replicas, stock, wait_repaired, wait_truncated


class ReplicaRepair(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(3, SHORT_JOURNAL))
        cls.node = cls.cluster.nodes[2]
        stock(cls.cluster, "lyon", 60)
        stock(cls.cluster, "hamburg", 3)
        prefer(cls.cluster, cls.node)
        wait_truncated(cls.node, "lyon")
        cls.cluster.head("hamburg", cls.node)
        cls.expected = cls.everything()

    @classmethod
    def everything(cls):
        return answers(cls.node, "hamburg"), answers(cls.node, "lyon"), history(cls.node, "hamburg")

    def setUp(self):
        self.node.stop()
        self.node.log.write_text("")

    def assert_repaired(self, logged):
        eventually(f"the log says: {logged}", lambda: logged in self.node.log.read_text())
        self.assertGreater(wait_repaired(self.node), 0)
        self.assertEqual(self.everything(), self.expected)

    def test_a_recall_finds_the_lot_whose_index_key_and_row_changed(self):
        damage(self.node, "state", INDEXES, "key", b"lyon", b"4711")
        damage(self.node, "state", ACTORS, "value", b"hamburg\0batch/X", b"4711")
        self.node.start()
        self.assert_repaired("index rows are damaged")
        self.assertEqual(len(self.expected[0]["recall"]), 2)
        backup = run("cluster", "backup", self.cluster.directory / "backup", "--url", self.node.url)
        self.assertEqual(backup.returncode, 0, backup.stderr)

    def test_a_row_that_the_journal_cannot_rebuild_comes_from_a_peer(self):
        damage(self.node, "state", WINDOW, "value", b"lyon")
        self.node.start()
        self.assert_repaired("replaced by a peer's snapshot")

    def test_a_journal_entry_comes_from_a_peer(self):
        damage(self.node, "journal", ENTRIES, "value", b"", b"hold-hamburg")
        self.assertEqual(run("journal", "verify", "--data", self.node.data).returncode, 1)
        self.node.start()
        self.assert_repaired("was fetched from node")
        self.assertEqual(run("journal", "verify", "--data", self.node.data).returncode, 0)

    def test_a_running_leader_is_repaired_without_a_restart(self):
        self.node.start()
        self.assertEqual(wait_repaired(self.node), 0)
        damage(self.node, "state", INDEXES, "key", b"hamburg", b"4711")
        self.assertEqual(self.everything(), self.expected)
        damage(self.node, "state", ACTORS, "key", b"lyon\0batch/X", b"X")
        self.assert_repaired("replaced by a peer's snapshot")
        self.assertEqual(replicas(self.cluster.nodes[0])["lyon"]["repairs"], 0)


if __name__ == "__main__":
    unittest.main()
