"""The doctor reports a hold that has had no delivery attempt for a minute, even if the hold's own timeout is longer.

Each cause has a plant of its own, so that all share one minute.
"""

import threading
import unittest

import wrong_clock_test
from millrace_cluster import Cluster, Stub, eventually, run
from stocked_plant import LOT
from wrong_clock_test import DAY_S, from_now, restart


class WaitingHolds(wrong_clock_test.Case):
    def cli(self, *words):
        done = run(*words, "--url", self.cluster.url)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def connect(self, plant, response, *settings):
        erp = self.enterContext(Stub(lambda request: response() if b"cracks" in request.body else (200, {})))
        self.cluster.commission(plant)
        self.cluster.must("erp", plant, "materials/M/define", {"revision": "A", "base_unit": "EA"})
        self.cli("endpoint", "add", "erp", "--plant", plant, "--connector", "rest", "--system", "erp", "--set", f"url={erp.url}",
                 "--reason", "test", *settings)

    def place(self, plant, hold="H"):
        self.cluster.must("erp", plant, "batches/A/receive", LOT)
        self.cluster.must("qms", plant, "batches/A/place-hold", {"hold": hold, "type": "quality", "reason": "cracks"})

    def test_every_cause_is_a_fault(self):
        self.cluster = self.enterContext(Cluster(3, '[rules]\n"hold.enforce_timeout_s" = 3600'))
        never = threading.Event()
        self.addCleanup(never.set)
        for plant in "well", "paused", "removed":
            self.connect(plant, lambda: (200, {}))
        self.connect("throttled", lambda: (429, {}, {"Retry-After": "3600"}))
        self.connect("behind-dead", lambda: (422, {}))
        self.connect("behind-slow", lambda: never.wait() and None)
        self.operate("/v1/endpoints/paused/erp/pause", {"until": from_now(DAY_S), "reason": "maintenance"})
        self.cli("endpoint", "remove", "erp", "--plant", "removed", "--reason", "test")
        waiting = {"paused", "removed", "throttled", "behind-dead", "behind-slow"}
        for plant in "well", *waiting:
            self.place(plant, "first")
            self.place(plant, "second")
        eventually("the doctor names them", lambda: {one["plant"] for one in self.findings("hold_waiting")} == waiting, 180)
        for node in self.cluster.nodes:
            done = run("cluster", "doctor", "--url", node.url)
            self.assertEqual(done.returncode, 1)
            self.assertIn("paused, erp: a hold has had no delivery attempt", done.stdout)
        self.operate("/v1/endpoints/paused/erp/pause", {})
        eventually("that finding ends", lambda: {one["plant"] for one in self.findings("hold_waiting")} == waiting - {"paused"})

    def test_a_hold_that_stalls_before_its_delivery_is_enqueued(self):
        def show_as_placing(request):
            got = self.cluster.request("GET", request.path.replace("status=placing", "status=enforced"))
            return got.status, got.body

        self.start(0)
        self.place("p")
        self.await_status("H", "enforced")
        restart(self.cluster.live, 3_600)
        self.assertEqual(self.findings("hold_waiting"), [])
        with Stub(show_as_placing) as proxy:
            self.assertIn("hold H has not reached all its lots", run("cluster", "doctor", "--url", proxy.url).stdout)

    def test_the_wait_counts_across_a_restart_and_from_a_future_stamp(self):
        self.start(0, timeout_s=3_600)
        self.operate(wrong_clock_test.PAUSE, {"until": from_now(DAY_S), "reason": "maintenance"})
        self.place("p")
        self.await_status("H", "contained")
        restart(self.cluster.live, 61)
        self.assertEqual(len(self.findings("hold_waiting")), 1)
        restart(self.cluster.live, -DAY_S)
        self.await_finding("plant_time_ahead", "p: ")
        eventually("the wait grows", lambda: any(one.get("hold_wait_s") for one in self.cluster.get("/v1/endpoints")["items"]))


if __name__ == "__main__":
    unittest.main()
