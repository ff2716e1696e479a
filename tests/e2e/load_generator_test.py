"""`millrace bench commands` measures what it was asked to. No speed is judged."""

import concurrent.futures
import signal
import sys
import threading
import time
import unittest

from millrace_cluster import PROGRAM, ROOT, eventually

sys.path.append(str(ROOT / "bench"))
from deployment import Setup, deployed  # noqa: E402


class LoadGenerator(unittest.TestCase):
    def setUp(self):
        self.site = self.enterContext(deployed(Setup(PROGRAM, PROGRAM, 0)))
        self.load()

    def load(self, *more):
        return self.site.load("commands", "--plants", 1, "--actors", 1, "--in-flight", 1, "--seconds", 0.1, "--warm-up", 0, *more,
                              check=False)

    def test_orders_of_another_size_are_not_reused(self):
        self.assertEqual(self.load("--operations", 3, "--components", 2)["refused"], 0)
        orders = [self.site.cluster.state(plant, "orders/B-0") for plant in ("bench-0", "bench-3x2-0")]
        self.assertEqual([(len(one["operations"]), len(one["components"])) for one in orders], [(1, 0), (3, 2)])

    def test_a_response_after_the_end_of_the_run_has_a_latency(self):
        node = self.site.cluster.live.process
        for via in "http", "native":
            with self.subTest(via):
                node.send_signal(signal.SIGSTOP)
                threading.Timer(1, node.send_signal, [signal.SIGCONT]).start()
                self.assertGreater(self.load("--prepared", "--via", via)["max_us"], 0)


class OpenLoop(unittest.TestCase):
    def test_a_response_after_the_end_of_the_run_does_not_count_for_the_rate(self):
        site = self.enterContext(deployed(Setup(PROGRAM, PROGRAM, 0), "erp", "mes", "qms"))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            run = pool.submit(site.load, "holds", "--plants", 1, "--actors", 1, "--warm-up", 0, "--seconds", 5, "--rate", 20,
                              "--holds", 0.1, check=False)
            eventually("the run has begun", lambda: "confirmed.v1" in str(site.cluster.get("/v1/plants/bench-0/orders/B-0?history=true")))
            site.cluster.live.process.send_signal(signal.SIGSTOP)
            time.sleep(5)
            site.cluster.live.process.send_signal(signal.SIGCONT)
            self.assertLess(run.result()["rate"], 20)


if __name__ == "__main__":
    unittest.main()
