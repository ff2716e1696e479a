"""`cluster doctor` and `region failover` do not report success while something is wrong."""

import json
import shlex
import threading
import unittest

from gaps import close_cluster_gaps
from millrace_cluster import Cluster, Stub, eventually, run
from stocked_plant import LOT, replicas, stock

HOLD = {"hold": "H 2", "type": "quality", "reason": "test"}


def two_regions():
    """Node 1 is in the east; nodes 2 and 3 keep the system group alive without it."""
    cluster = Cluster(3)
    config = cluster.nodes[0].config
    config.write_text(config.read_text().replace('region = "local"', 'region = "east"', 1))
    return cluster


def placement(cluster):
    return next(p for p in cluster.get("/v1/cluster")["plants"] if p["plant"] == "hamburg")


def fail_over(cluster, *options):
    eventually("node 1 is down", lambda: not cluster.get("/v1/cluster")["nodes"][0]["up"])
    urls = [word for node in cluster.nodes[1:] for word in ("--url", node.url)]
    return run("region", "failover", "east", *urls, "--reason", "test", "--site-stopped", "tester", *options)


class Doctor(unittest.TestCase):
    def finding(self, cluster, check):
        """Wait for the finding, and return the output of the command that it names."""
        # Until its breaker opens, a failing queue's finding only says to check again.
        found = eventually(check, lambda: [f for f in cluster.get("/v1/cluster/doctor")["findings"]
                                           if f["check"] == check and f["command"] != "millrace cluster doctor"])[0]
        # A plant's findings are missing while it elects a leader, as it may when a node has just returned.
        doctor = eventually("the command shows it", lambda: (
            got if found["command"] in (got := run("cluster", "doctor", "--url", cluster.url)).stdout else None))
        self.assertEqual((doctor.returncode, found["plant"]), (1, "hamburg"))
        return run(*shlex.split(found["command"])[1:], "--url", cluster.url).stdout

    def move_east(self, cluster, **more):
        moved = cluster.request("POST", "/v1/cluster/plants/hamburg/move", {"voters": [1], "reason": "test", **more})
        self.assertEqual(moved.status, 200, moved)

    def test_a_failing_endpoint_a_dead_letter_and_an_unenforced_hold(self):
        with Stub(lambda _: (200, {"document": "D"})) as erp:
            settings = f'[rules]\n"hold.enforce_timeout_s" = "1"\n[[endpoints]]\nplant = "hamburg"\nsystem = "erp"\nurl = "{erp.url}"'
            with Cluster(1, settings) as cluster:
                stock(cluster, "hamburg", 1)
                self.assertEqual(cluster.get("/v1/cluster/doctor")["findings"], [])
                self.assertTrue(json.loads(run("cluster", "doctor", "-o", "json", "--url", cluster.url).stdout)["healthy"])
                self.assertEqual(cluster.request("GET", "/v1/cluster/doctor", system="erp").status, 403)
                erp.respond = lambda _: (401, {})
                cluster.must("qms", "hamburg", "batches/B-0/place-hold", HOLD)
                self.assertIn("401", self.finding(cluster, "endpoint"))
                self.assertIn("partially_enforced", self.finding(cluster, "hold"))
                erp.respond = lambda _: (422, {})
                self.assertIn("hamburg~", self.finding(cluster, "deadletter"))

    def test_a_new_leader_does_not_call_waiting_deliveries_well_before_one_has_arrived(self):
        back = threading.Event()
        self.addCleanup(back.set)
        with Stub(lambda _: (200, {"document": "D"})) as erp, Cluster() as cluster:
            stock(cluster, "hamburg", 1)
            cluster.must("ops", "hamburg", "endpoints", {"name": "erp", "system": "erp", "connector": "rest", "settings": {"url": erp.url}})
            eventually("the ERP has the first hold", lambda: erp.requests and cluster.state("hamburg", "holds/H")["status"] == "enforced")
            erp.respond = lambda _: None
            cluster.must("qms", "hamburg", "batches/B-0/place-hold", HOLD)
            outages = (lambda _: None, "deliveries fail"), (lambda _: back.wait() and (200, {}), "not known yet|deliveries fail")
            for respond, says in outages:
                cluster.live.kill()
                erp.respond = respond
                erp.requests.clear()
                cluster.start()
                eventually("the new leader tries", lambda: erp.requests)
                doctor = run("cluster", "doctor", "--url", cluster.url)
                self.assertRegex(doctor.stdout, says)
                self.assertEqual(doctor.returncode, 1)
            back.set()
            eventually("the doctor is content", lambda: cluster.get("/v1/cluster/doctor")["healthy"])

    def test_a_hold_that_a_failover_lost_is_an_open_conflict(self):
        with two_regions() as cluster:
            east, standby, _ = cluster.nodes
            stock(cluster, "hamburg", 1)
            self.move_east(cluster, standbys=[2])
            eventually("the move ends", lambda: len((p := placement(cluster))["replicas"]) == 2 and "move" not in p)
            standby.stop()
            cluster.must("qms", "hamburg", "batches/B-0/place-hold", HOLD)
            east.kill()
            standby.start()
            self.assertEqual(fail_over(cluster).returncode, 0)
            cluster.must("erp", "hamburg", "batches/LATER/receive", LOT)
            close_cluster_gaps(cluster, "hamburg")
            east.start()
            self.assertIn("place-hold", self.finding(cluster, "conflict"))

    def test_a_failover_names_the_plant_that_has_no_usable_copy(self):
        with two_regions() as cluster:
            east, standby, _ = cluster.nodes
            stock(cluster, "hamburg", 0)
            self.move_east(cluster)
            eventually("the move ends", lambda: len((p := placement(cluster))["replicas"]) == 1 and "move" not in p)
            east.kill()
            self.move_east(cluster, standbys=[2])
            eventually("the standby has an empty log", lambda: "hamburg" in replicas(standby))
            for options in ([], ["--dry-run"]):
                failed = fail_over(cluster, *options)
                self.assertEqual((failed.returncode, failed.stdout), (1, ""))
                self.assertRegex(failed.stderr, "hamburg .* no usable copy.*`millrace cluster restore`")
            self.assertNotIn("region failover", run("cluster", "doctor", "--url", cluster.url).stdout)


if __name__ == "__main__":
    unittest.main()
