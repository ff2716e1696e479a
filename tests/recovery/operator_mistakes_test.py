"""Recovery procedures that are done in the wrong order, or on the wrong nodes, lose nothing."""

import os
import re
import subprocess
import time
import unittest
import uuid

from access_tools import token_entry
from gaps import close_cluster_gaps
from millrace_cluster import Cluster, eventually, run
from stocked_plant import LOT, stock

HOLD = {"hold": "H-LATE", "type": "quality", "reason": "x"}


def refused(cluster):
    return {node["node"]: node["refused"] for node in cluster.get("/v1/cluster")["nodes"] if "refused" in node}


def placement(cluster, plant):
    return next(p for p in cluster.get("/v1/cluster")["plants"] if p["plant"] == plant)


class Restores(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(3))
        stock(self.cluster, "hamburg", 1)
        self.back_up("old")
        self.cluster.must("erp", "hamburg", "batches/LATE/receive", LOT)
        self.cluster.must("qms", "hamburg", "batches/LATE/place-hold", HOLD)

    def back_up(self, name, *options):
        file = self.cluster.directory / name
        eventually("a backup is taken", lambda: run("cluster", "backup", file, "--url", self.cluster.url, *options).returncode == 0)

    def restore(self, name, *nodes):
        for node in nodes:
            node.kill()
            options = ["--config", node.config, "--replace", "--generation", 9]
            run("cluster", "restore", self.cluster.directory / name, *options).check_returncode()

    def only_the_third_is_refused(self, cause):
        eventually(cause, lambda: list(found := refused(self.cluster)) == [3] and cause in found[3])
        self.cluster.must("erp", "hamburg", "batches/AFTER/receive", LOT)
        self.assertTrue(all(node.running for node in self.cluster.nodes))

    def test_a_node_that_is_restored_alone_does_not_affect_the_others(self):
        third = self.cluster.nodes[2]
        self.restore("old", third)
        third.start()
        self.only_the_third_is_refused("restored without the others")
        # They meet its announcements again with no memory of having refused it.
        for node in self.cluster.nodes[:2]:
            node.kill()
        for node in self.cluster.nodes[:2]:
            node.start()
        self.only_the_third_is_refused("restored without the others")
        self.assertEqual(len(self.cluster.state("hamburg", "batches/LATE")["holds"]), 1)
        for node in self.cluster.nodes[:2]:
            self.assertNotIn("has a new generation", node.log.read_text())

    def test_a_node_that_missed_the_restore_is_named_and_can_be_replaced(self):
        *restored, third = self.cluster.nodes
        third.kill()
        self.restore("old", *restored)
        for node in self.cluster.nodes:
            node.start()
        self.only_the_third_is_refused("were restored without it")
        third.kill()
        self.cluster.join()
        run("cluster", "remove-node", 3, "--reason", "test", "--url", self.cluster.url).check_returncode()
        close_cluster_gaps(self.cluster)
        eventually("the cluster is healthy", lambda: self.cluster.get("/v1/cluster/doctor")["healthy"])

    def test_a_node_with_another_backup_is_refused(self):
        self.back_up("new")
        self.restore("old", *self.cluster.nodes[:2])
        self.restore("new", self.cluster.nodes[2])
        for node in self.cluster.nodes:
            node.start()
        self.only_the_third_is_refused("another backup")

    def test_a_backup_of_some_plants_warns_of_the_others(self):
        stock(self.cluster, "lyon", 1)
        self.back_up("whole")
        self.back_up("partial", "--plant", "hamburg")
        rehearsal = ["--config", self.cluster.nodes[0].config, "--check", "--rehearse"]
        whole, partial = (run("cluster", "restore", self.cluster.directory / name, *rehearsal) for name in ("whole", "partial"))
        self.assertEqual((whole.returncode, partial.returncode), (0, 0))
        self.assertNotIn("lacks plant", whole.stderr)
        self.assertIn("warning: the backup lacks plant lyon", partial.stderr)
        self.assertNotIn("lacks plant hamburg", partial.stderr)

    def test_the_proposed_generation_is_the_last_line_of_both_streams(self):
        node = self.cluster.nodes[0]
        command = [node.program, "cluster", "restore", self.cluster.directory / "old", "--config", node.config, "--check", "--rehearse"]
        both = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True).stdout
        self.assertRegex(both.splitlines()[-1], r"--generation \d+$")

    def test_other_machines_need_the_numbers_of_the_voters(self):
        others = Cluster(3)  # with other keys and addresses
        self.addCleanup(others.close)
        first = others.nodes[0]
        config = first.config.read_text()
        renumbered = re.sub(r"(?m)^node = ([23])$", lambda found: f"node = {int(found[1]) + 2}", config)
        first.config.write_text(re.sub(r"(?m)^founders.*", "", renumbered))
        restore = ["cluster", "restore", self.cluster.directory / "old", "--config", first.config]
        for options in (["--check", "--rehearse"], ["--generation", 9]):
            rejected = run(*restore, *options)
            self.assertRegex(rejected.stderr, "would have no leader.*peers: 2 3")
            self.assertEqual(rejected.returncode, 1)
        first.config.write_text(re.sub(r"(?m)^founders.*", "", config.replace("\nnode = 3", "\nnode = 5")))
        (temporary := others.directory / "temporary").mkdir()
        checked = run(*restore, "--check", "--rehearse", env=os.environ | {"TMPDIR": str(temporary)})
        self.assertRegex(checked.stderr, "warning: these voters of plant hamburg .* peers: 3")
        self.assertEqual((checked.returncode, list(temporary.iterdir()), list(first.data.glob("*"))), (0, [], []))
        first.config.write_text(config)
        for node in self.cluster.nodes:
            node.kill()
        self.restore("old", *others.nodes)
        others.start().must("erp", "hamburg", "batches/AFTER/receive", LOT)
        close_cluster_gaps(others)
        eventually("the cluster is healthy", lambda: others.get("/v1/cluster/doctor")["healthy"])


class Conflicts(unittest.TestCase):
    def test_a_lost_revocation_is_reported_and_a_release_by_a_client_of_several_systems_is_resent(self):
        cluster = self.enterContext(Cluster(3, token_entry("app", systems=["erp", "qms"])))
        standby = cluster.join("west")
        stock(cluster, "hamburg", 1)
        cluster.must("erp", "hamburg", "batches/LATE/receive", LOT)
        cluster.must("qms", "hamburg", "batches/LATE/place-hold", HOLD)
        run("client", "add", "leaked", "--systems", "erp", "--url", cluster.url).check_returncode()

        def has_copy(plant):
            now = placement(cluster, plant)
            return "move" not in now and {r["node"]: r["lag"] for r in now["replicas"]} == {1: 0, 2: 0, 3: 0, 4: 0}

        for plant in ("hamburg", "_system"):
            cluster.request("POST", f"/v1/cluster/plants/{plant}/move", {"voters": [1, 2, 3], "standbys": [4], "reason": "test"})
            eventually("the standby has a copy", lambda: has_copy(plant))
        eventually("the cluster is healthy", lambda: cluster.get("/v1/cluster/doctor")["healthy"])
        standby.stop()
        release = cluster.request("POST", "/v1/plants/hamburg/batches/LATE/release-hold", {"hold": "H-LATE", "reason": "fine"},
                                  headers={"Authorization": "Bearer app"})
        self.assertEqual(release.status, 200)
        run("client", "revoke", "leaked", "--url", cluster.url).check_returncode()
        for node in cluster.nodes:
            node.kill()
        standby.start()
        failover = ["region", "failover", "local", "--url", standby.url, "--reason", "test", "--site-stopped", "test"]
        eventually("the failover succeeds", lambda: run(*failover).returncode == 0)
        for node in cluster.nodes[:3]:
            node.start()

        def resolve(plant, verb):
            (lost,) = eventually("there is a conflict", lambda: cluster.get(f"/v1/plants/{plant}/conflicts")["items"])
            return cluster.request("POST", f"/v1/plants/{plant}/conflicts/{lost['id']}/{verb}", {"reason": "test"})

        def reported():
            return {one["plant"] for one in cluster.get("/v1/cluster/doctor")["findings"] if one["code"] == "conflicts_open"}

        eventually("the doctor reports both", lambda: reported() == {"hamburg", "_system"})
        self.assertEqual(resolve("hamburg", "resend").status, 200)
        eventually("the hold is released", lambda: cluster.state("hamburg", "holds/H-LATE")["status"] == "released")
        eventually("it is named", lambda: "revoke client leaked" in run("plant", "conflicts", "_system", "--url", cluster.url).stdout)
        self.assertIn("millrace client", resolve("_system", "resend").json["detail"])
        self.assertEqual(resolve("_system", "discard").status, 200)
        eventually("the findings end", lambda: not reported())

    def test_a_standby_that_crashes_right_after_its_copy_arrived_can_take_over(self):
        cluster = self.enterContext(Cluster(3))
        standby = cluster.join("west")
        cluster.request("POST", "/v1/cluster/plants/_system/move", {"voters": [1, 2, 3], "standbys": [4], "reason": "test"})

        def has_copy():
            now = placement(cluster, "_system")
            if "move" in now or {r["node"]: r["lag"] for r in now["replicas"]} != {1: 0, 2: 0, 3: 0, 4: 0}:
                return False
            logs = standby.request("GET", "/v1/cluster/logs").json["plants"]
            return any(log["plant"] == "_system" and log["committed"] == log["last"] > 1 for log in logs)

        eventually("the standby has a copy", has_copy)
        for node in reversed(cluster.nodes):
            node.kill()
        standby.start()
        failover = ["region", "failover", "local", "--url", standby.url, "--reason", "test", "--site-stopped", "test"]
        eventually("the failover succeeds", lambda: run(*failover).returncode == 0)
        standby.wait_ready()

    def lose_standby(self):
        """A cluster whose node 1 is the only voter of hamburg, and whose standby is down."""
        cluster = self.enterContext(Cluster(3))
        standby = cluster.join("west")
        stock(cluster, "hamburg", 1)
        cluster.request("POST", "/v1/cluster/plants/hamburg/move", {"voters": [1], "standbys": [4], "reason": "test"})

        def has_copy():
            now = placement(cluster, "hamburg")
            return "move" not in now and {r["node"]: r["lag"] for r in now["replicas"]} == {1: 0, 4: 0}

        eventually("the standby has a copy", has_copy)
        cluster.request("POST", "/v1/cluster/plants/_system/move", {"voters": [4], "reason": "test"})
        eventually("the system group has moved", lambda: [r["node"] for r in placement(cluster, "_system")["replicas"]] == [4])
        standby.kill()
        return cluster

    def fail_over(self, cluster, settings=""):
        """The standby takes over, and node 1 returns."""
        first, standby = cluster.nodes[0], cluster.nodes[3]
        for node in cluster.nodes:
            node.kill()
            node.config.write_text(f"{node.config.read_text()}\n{settings}")
        standby.start()
        failover = ["region", "failover", "local", "--url", standby.url, "--reason", "test", "--site-stopped", "test"]
        eventually("the failover succeeds", lambda: run(*failover).returncode == 0)
        first.start()

    def test_a_hold_that_is_resent_before_its_receipt_can_be_resent_again(self):
        cluster = self.lose_standby()
        cluster.must("erp", "hamburg", "batches/LATE/receive", LOT)
        cluster.must("qms", "hamburg", "batches/LATE/place-hold", HOLD)
        self.fail_over(cluster)

        def conflicts():
            return {one["command"]: one for one in cluster.get("/v1/plants/hamburg/conflicts")["items"]}

        def resend(command):
            return cluster.request("POST", f"/v1/plants/hamburg/conflicts/{conflicts()[command]['id']}/resend", {"reason": "test"})

        eventually("both are conflicts", lambda: len(conflicts()) == 2)
        for _ in range(2):
            self.assertEqual(resend("place-hold").json["code"], "actor.unknown")
            self.assertEqual(conflicts()["place-hold"]["type"], "missing")
        self.assertEqual(resend("receive").status, 200)
        self.assertNotEqual(conflicts()["place-hold"]["type"], "duplicate")
        self.assertEqual(resend("place-hold").status, 200)
        self.assertEqual(len(cluster.state("hamburg", "batches/LATE")["holds"]), 1)

    def test_a_command_whose_key_has_expired_is_resent_only_by_force_and_only_once(self):
        cluster = self.lose_standby()
        key = str(uuid.UUID(f"{int(time.time() * 1000):012x}70008{0:015x}"))

        def receive(lot, headers=None):
            """Without a key in `headers`, the node makes a UUIDv7."""
            got = cluster.nodes[0].request("POST", f"/v1/plants/hamburg/batches/{lot}/receive", LOT, "erp", headers)
            self.assertEqual(got.status, 200, got.body)

        receive("KEYLESS")
        receive("REPEATED", {"Idempotency-Key": key})
        self.fail_over(cluster, "[limits]\nwindow_ids = 16\n")

        def conflicts():
            return {one["actor"].removeprefix("batch/"): one["id"] for one in cluster.get("/v1/plants/hamburg/conflicts")["items"]}

        def resolve(verb, lot, *options):
            return run("plant", "conflicts", "hamburg", verb, ids[lot], "--reason", "test", "--url", cluster.nodes[3].url, *options)

        def quantities():
            return [cluster.state("hamburg", f"batches/{lot}").get("allocatable", "0") for lot in ("KEYLESS", "REPEATED")]

        def replace_window():
            for _ in range(20):
                cluster.must("erp", "hamburg", "batches/OTHER/receive", LOT)
            time.sleep(1)  # the window's start is rounded up to a second, and new keys must be later

        eventually("both are conflicts", lambda: {"KEYLESS", "REPEATED"} <= set(conflicts()))
        ids = conflicts()
        repeat = cluster.request("POST", "/v1/plants/hamburg/batches/REPEATED/receive", LOT, "erp", {"Idempotency-Key": key})
        self.assertEqual(repeat.status, 200, repeat.body)
        replace_window()
        rejections = [resolve("--resend", lot).stderr for lot in ("KEYLESS", "REPEATED")]
        for rejection in rejections:
            self.assertIn("command.expired", rejection)
        self.assertEqual(quantities(), ["0", "1"])

        forced = resolve("--resend", "KEYLESS", "--force")
        self.assertEqual(forced.returncode, 0, forced.stderr + rejections[0])
        self.assertIn("resend it with `--force`", rejections[0])
        resolve("--discard", "REPEATED").check_returncode()
        self.assertEqual(quantities(), ["1", "1"])
        self.assertFalse({"KEYLESS", "REPEATED"} & set(conflicts()))

        replace_window()
        resolve("--resend", "KEYLESS", "--force").check_returncode()
        self.assertIn("branch.resolved", resolve("--resend", "REPEATED", "--force").stderr)
        self.assertEqual(quantities(), ["1", "1"])


if __name__ == "__main__":
    unittest.main()
