"""The benchmark's arithmetic, and that its workloads complete. No figure is judged."""

import sys
import unittest

from millrace_cluster import PROGRAM, ROOT

sys.path.append(str(ROOT / "bench"))
from bursts import interleave  # noqa: E402
from comparison import compare  # noqa: E402
from deployment import Setup, deployed  # noqa: E402
from life_cycles import ORDERS_AT_ONCE, prepare, run_plant  # noqa: E402


class BenchComparison(unittest.TestCase):
    def test_ratios_are_taken_within_alternating_pairs(self):
        rates, runs = {"old": [10, 100, 50], "new": [30, 100, 75]}, []

        def workload(setup):
            runs.append((setup.program, setup.generator))
            return {"rate": rates[setup.program].pop(0)}

        summary = compare(workload, Setup("new", "new", 1), "old", 3)
        self.assertEqual(summary["rate"], {"value": 75, "baseline": 50, "ratio": 1.5, "ratio_min": 1, "ratio_max": 3})
        self.assertEqual(runs, [(program, "new") for program in ("old", "new", "new", "old", "old", "new")])

    def test_bursts_cancel_a_drift_of_the_machine_and_count_the_last_checkpoint(self):
        slowness = iter(range(1, 9))

        class Site:
            def __init__(self, cost):
                self.cost, self.used = cost, 1000

            def confirm(self, seconds):
                self.used += self.cost * next(slowness)
                return 250, 0.5

            def await_checkpoints(self):
                self.used += 2 * self.cost

            def cpu_seconds(self):
                return self.used

        figures = [tally.figures() for tally in interleave([Site(1), Site(2)], 4)]
        self.assertEqual(figures, [{"cpu_us": 20_000, "rate": 500}, {"cpu_us": 40_000, "rate": 500}])

    def test_a_life_cycle_ends_with_the_documents_of_the_stand_in(self):
        with deployed(Setup(PROGRAM, PROGRAM, 0), "erp", "mes", "qms") as site:
            prepare(site.cluster, "p")
            self.assertEqual(run_plant(site.cluster, "p", 0), ORDERS_AT_ONCE)
            site.drain()
            self.assertEqual(site.cluster.state("p", "production-confirmations/p-0")["posted"], 3)
            self.assertEqual(site.metric("deliveries_acknowledged_total"), sum(len(s.documents) for s in site.systems.values()))


if __name__ == "__main__":
    unittest.main()
