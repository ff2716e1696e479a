"""Membership changes in combination with other procedures of the manual."""

import concurrent.futures
import shutil
import threading
import unittest

from gaps import close_cluster_gaps
from millrace_cluster import Cluster, Stub, eventually, run
from stocked_plant import LOT, answers, history, stock


def placement(cluster, plant):
    return next(p for p in cluster.get("/v1/cluster")["plants"] if p["plant"] == plant)


def move(cluster, plant, voters, standbys=()):
    moved = cluster.request("POST", f"/v1/cluster/plants/{plant}/move", {"voters": voters, "standbys": standbys, "reason": "test"})
    assert moved.status == 200, moved


def wait_hosted_by(cluster, plant, nodes):
    """Wait until exactly these nodes have a replica, and each has applied what the leader had at the start."""
    applied = max(replica["applied"] for replica in placement(cluster, plant)["replicas"])

    def settled():
        now = placement(cluster, plant)
        return "move" not in now and {r["node"]: r["applied"] >= applied for r in now["replicas"]} == dict.fromkeys(nodes, True)

    try:
        eventually("the move ends", settled)
    except AssertionError:
        logs = "\n".join(f"node {node.number}:\n{node.log.read_text()[-2500:]}" for node in cluster.nodes)
        raise AssertionError(f"{logs}\n{plant} is not on {nodes}: {placement(cluster, plant)}") from None


class AfterRestore(unittest.TestCase):
    def restored(self, *backup_options, erp=None):
        cluster = self.enterContext(Cluster(3))
        stock(cluster, "hamburg", 3)
        if erp:
            cluster.must("ops", "hamburg", "endpoints", {"name": "erp", "system": "erp", "connector": "rest", "settings": {"url": erp.url}})
        file = cluster.directory / "backup"
        run("cluster", "backup", file, "--url", cluster.url, *backup_options).check_returncode()
        for node in cluster.nodes:
            node.kill()
            shutil.rmtree(node.data)
            run("cluster", "restore", file, "--config", node.config, "--generation", 2).check_returncode()
        close_cluster_gaps(cluster.start())
        return cluster

    def test_a_dead_node_is_replaced(self):
        cluster = self.restored()
        expected = answers(cluster.live, "hamburg") | history(cluster.live, "hamburg")
        cluster.nodes[2].kill()
        new = cluster.join()
        run("cluster", "remove-node", 3, "--reason", "test", "--url", cluster.url).check_returncode()
        for plant in ("_system", "hamburg"):
            wait_hosted_by(cluster, plant, [1, 2, 4])
        cluster.nodes[0].kill()
        self.assertEqual(answers(new, "hamburg") | history(new, "hamburg"), expected)
        cluster.must("erp", "hamburg", "batches/NEW/receive", LOT)

    def test_a_standby_catches_up_without_history(self):
        cluster = self.restored("--without-history")
        cluster.join("west")
        move(cluster, "hamburg", [1, 2, 3], [4])
        wait_hosted_by(cluster, "hamburg", [1, 2, 3, 4])

    def test_a_replica_that_is_queried_while_it_installs_a_snapshot_knows_its_endpoints(self):
        erp = self.enterContext(Stub(lambda _: (200, {"document": "D"})))
        cluster = self.restored("--without-history", erp=erp)
        new, done = cluster.join(), threading.Event()

        def keep_asking():
            while not done.is_set():
                new.request("GET", "/v1/cluster/endpoints")

        with concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(4):
                pool.submit(keep_asking)
            try:
                move(cluster, "hamburg", [1, 2, 3], [4])
                eventually("it has a snapshot", lambda: "plant=hamburg snapshot.installed" in new.log.read_text())
            finally:
                done.set()
        move(cluster, "hamburg", [4])
        wait_hosted_by(cluster, "hamburg", [4])
        cluster.must("erp", "hamburg", "batches/NEW/receive", LOT)
        cluster.must("qms", "hamburg", "batches/NEW/place-hold", {"hold": "AFTER", "type": "quality", "reason": "x"})
        eventually("the hold is enforced", lambda: cluster.state("hamburg", "holds/AFTER").get("status") == "enforced")
        self.assertTrue(any(b"AFTER" in request.body for request in erp.requests))


class SystemGroup(unittest.TestCase):
    def test_every_node_that_leaves_the_system_group_drops_its_replica(self):
        cluster = self.enterContext(Cluster(3))
        stock(cluster, "hamburg", 1)
        cluster.join("west")
        cluster.join("north")
        move(cluster, "hamburg", [1, 2, 3], [5])
        for voters in [1, 3, 4], [2, 4, 5], [1, 2, 3], [3, 4, 5]:
            move(cluster, "_system", voters)
            wait_hosted_by(cluster, "_system", voters)
            cluster.must("erp", "hamburg", f"batches/{''.join(map(str, voters))}/receive", LOT)

    def test_a_node_joins_when_the_system_group_is_on_the_last_nodes(self):
        cluster = self.enterContext(Cluster(3))
        cluster.join()
        move(cluster, "_system", [4])
        wait_hosted_by(cluster, "_system", [4])
        cluster.join()

    def test_a_founder_outside_the_system_group_finds_the_nodes_that_joined(self):
        cluster = self.enterContext(Cluster(3))
        for region in ("west", "north"):
            cluster.join(region)
        move(cluster, "_system", [3, 4, 5])
        wait_hosted_by(cluster, "_system", [3, 4, 5])
        for node in cluster.nodes[:3]:
            node.kill()
        cluster.nodes[0].start()
        cluster.nodes[0].wait_ready()


if __name__ == "__main__":
    unittest.main()
