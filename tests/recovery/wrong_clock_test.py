"""A wrong clock stops no delivery or timeout, does not become a cluster's time, and is named by the doctor."""

import contextlib
import datetime
import os
import struct
import subprocess
import time
import unittest

from millrace_cluster import ROOT, Cluster, Stub, eventually
from stocked_plant import LOT, prefer, replicas

HOUR_S, DAY_S = 3_600, 86_400
PAUSE = "/v1/endpoints/p/erp/pause"


def from_now(seconds):
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)).isoformat()


def set_clock(node, ahead_s):
    """Writes `struct control` of tests/chaos/faulty.c in place."""
    (control := node.directory / "control").touch()
    with control.open("r+b") as file:
        file.write(struct.pack("<qqqq", ahead_s, 0, 0, 0))


def restart(node, ahead_s):
    node.stop()
    set_clock(node, ahead_s)
    node.start()
    node.wait_ready()


class Case(unittest.TestCase):
    def start(self, *ahead_s, timeout_s=1, limits=""):
        self.erp = self.enterContext(Stub(lambda _: (200, {"document": "1"})))
        settings = f'[rules]\n"hold.enforce_timeout_s" = {timeout_s}\n[[endpoints]]\nsystem = "erp"\nurl = "{self.erp.url}"\n'
        self.cluster = self.enterContext(contextlib.closing(Cluster(len(ahead_s), settings + limits)))
        library = self.cluster.directory / "faulty.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, ROOT / "tests/chaos/faulty.c", "-ldl"], check=True)
        for node, seconds in zip(self.cluster.nodes, ahead_s):
            set_clock(node, seconds)
            node.env = {"LD_PRELOAD": str(library), "CHAOS_CONTROL": str(node.directory / "control"),
                        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
        self.cluster.start().commission("p")
        self.cluster.must("erp", "p", "materials/M/define", {"revision": "A", "base_unit": "EA"})

    def operate(self, path, body):
        got = self.cluster.request("POST", path, body)
        self.assertEqual(got.status, 200, got.body)

    def hold(self, lot):
        self.cluster.must("erp", "p", f"batches/{lot}/receive", LOT)
        self.cluster.must("qms", "p", f"batches/{lot}/place-hold", {"hold": lot, "type": "quality", "reason": f"cracks in {lot}"})

    def erp_has(self, lot):
        return any(f"cracks in {lot}".encode() in request.body for request in self.erp.requests)

    def await_status(self, lot, status):
        eventually(f"the hold is {status}", lambda: self.cluster.state("p", f"holds/{lot}").get("status") == status)

    def findings(self, code):
        report = self.cluster.get("/v1/cluster/doctor")
        return [one for one in report["findings"] + report["warnings"] if one["code"] == code]

    def await_finding(self, code, text):
        eventually(f"the doctor says {text}", lambda: any(text in one["detail"] for one in self.findings(code)))


class SingleNode(Case):
    def setUp(self):
        self.start(2 * HOUR_S)
        self.node = self.cluster.live

    def test_a_hold_reaches_the_erp_after_the_clock_is_corrected(self):
        restart(self.node, 0)
        self.hold("A")
        self.await_status("A", "enforced")
        self.assertTrue(self.erp_has("A"))

    def test_timeouts_and_maintenance_windows_end(self):
        restart(self.node, 0)
        self.operate(PAUSE, {"until": from_now(HOUR_S), "reason": "maintenance"})
        self.hold("A")
        self.await_status("A", "partially_enforced")
        self.assertFalse(self.erp_has("A"))
        self.operate(PAUSE, {})
        events = self.cluster.get("/v1/events?plant=p&limit=1000&type=platform.endpoint.")["items"]
        self.assertEqual([event["type"].split(".")[-2] for event in events][-2:], ["paused", "resumed"])
        self.await_status("A", "enforced")
        restart(self.node, 0)
        self.hold("B")
        self.await_status("B", "enforced")

    def test_the_doctor_names_the_node_and_then_the_plant(self):
        set_clock(self.node, 0)
        self.await_finding("clock_differs", "node 1 is 2 hours ahead of its machine's clock")
        restart(self.node, 0)
        self.await_finding("plant_time_ahead", "p: the plant's time is 2 hours ahead")
        self.assertEqual(self.findings("clock_differs"), [])


class ThreeNodes(Case):
    def assert_times_are_real(self, since):
        events = self.cluster.get("/v1/events?plant=p&limit=1000")["items"]
        times = [datetime.datetime.fromisoformat(event["time"]).timestamp() for event in events]
        self.assertGreater(min(times), since - 60)
        self.assertLess(max(times), time.time() + 60)

    def test_a_node_with_a_wrong_clock_is_named_and_does_not_lead(self):
        started = time.time()
        self.start(0, 0, 0)
        wrong = self.cluster.nodes[2]
        prefer(self.cluster, wrong)
        for lot, ahead_s, text in ("A", 31 * DAY_S, "31 days ahead of"), ("B", -2 * HOUR_S, "2 hours behind"):
            restart(wrong, ahead_s)
            self.await_finding("clock_differs", f"node 3 is {text} that of most nodes")
            eventually("no other node is named", lambda: [one["node"] for one in self.findings("clock_differs")] == [3])
            eventually("another node leads", lambda: self.cluster.leader("p") is not wrong)
            self.hold(lot)
            self.await_status(lot, "enforced")
        restart(wrong, 0)
        eventually("it leads again", lambda: self.cluster.leader("p") is wrong and not self.findings("clock_differs"))
        self.assert_times_are_real(started)

    def test_the_only_node_that_can_win_the_election_does_not_impose_its_clock(self):
        started = time.time()
        self.start(0, 0, 0)
        behind, lost, wrong = self.cluster.nodes
        eventually("all replicas have the plant", lambda: all(replicas(node).get("p", {}).get("applied") for node in self.cluster.nodes))
        behind.stop()
        receipt = ("POST", "/v1/plants/p/batches/A/receive", LOT | {"expires": from_now(10 * DAY_S)}, "erp", {"Idempotency-Key": "once"})
        self.assertEqual(self.cluster.request(*receipt).status, 200)
        for node in lost, wrong:
            node.kill()
        set_clock(wrong, 31 * DAY_S)
        for node in behind, wrong:
            node.start()
        self.hold("B")
        self.await_status("B", "enforced")
        self.assertEqual(self.cluster.request(*receipt).status, 200)
        self.assertEqual(self.cluster.state("p", "batches/A")["allocatable"], "1", "the lot has neither expired nor doubled")
        self.assert_times_are_real(started)
        self.await_finding("clock_differs", "no majority shows which is right")


if __name__ == "__main__":
    unittest.main()
