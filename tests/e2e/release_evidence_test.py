"""A batch release sees the runs of every order that made the lot, and their late deviations. On a real node with pages of two."""

import itertools
import unittest

from millrace_cluster import Cluster, eventually

SIGNED = {"signature": {"meaning": "approval", "reason": "reviewed"}}
ONE = {"quantity": "1", "unit": "EA"}
DEVIATION = "1 deviations are not assessed."


class ReleaseEvidence(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster, cls.plants = cls.enterClassContext(Cluster(1, '[rules]\n"work.page_size" = "2"')), iter(range(100))

    def setUp(self):
        self.plant = f"site{next(self.plants)}"
        self.cluster.commission(self.plant)
        self.must("erp", "materials/M/define", revision="A", base_unit="EA")
        self.must("plm", "recipes/R/define", revision="A", material="M", batch_size="1", unit="EA",
                  parameters=[{"parameter": "heat", "unit": "CEL", "lower": "70", "upper": "80"}])
        self.must("qms", "recipes/R/approve", revision="A", **SIGNED)
        for order in ("O1", "O2", "O3", "O4", "O5"):
            self.must("erp", f"orders/{order}/create", material="M", quantity="10", unit="EA")
            self.must("erp", f"orders/{order}/release")

    def must(self, system, path, **body):
        return self.cluster.must(system, self.plant, path, body)

    def state(self, actor):
        return self.cluster.state(self.plant, actor)

    def rules(self, **values):
        body = {"level": "plant", "plant": self.plant, "reason": "test"}
        rules = {f"batch_release.{name}": value for name, value in values.items()}
        self.assertEqual(self.cluster.request("PUT", "/v1/rules", body | {"rules": rules}).status, 200)

    def measure(self, run, heat):
        body = {"report": str(heat), "parameter": "heat", "actual": str(heat), "unit": "CEL"}
        return self.cluster.command("mes", self.plant, f"batch-runs/{run}/report-parameter", body)

    def produce(self, actor, lot="L"):
        self.must("mes", f"{actor}/report-production", report=actor.replace("/", "-"), batch=lot, **ONE)

    def begin(self, run, order, heat=75, lot="L"):
        self.must("mes", f"batch-runs/{run}/create", order=order, recipe="R", **ONE)
        self.must("mes", f"batch-runs/{run}/report-state", report="start", status="running")
        self.assertEqual(self.measure(run, heat).status, 200)
        if lot:
            self.produce(f"batch-runs/{run}", lot)

    def end(self, run):
        self.must("mes", f"batch-runs/{run}/report-state", report="end", status="complete")
        self.must("mes", f"batch-runs/{run}/close")

    def execute(self, run, order, **how):
        self.begin(run, order, **how)
        self.end(run)

    def expect(self, status, *reasons):
        def found():
            release = self.state("batch-releases/L")
            return release.get("status"), [one for one in release.get("waits_for", ()) if not one.startswith("signature")]

        try:
            eventually("the release has decided", lambda: found() == (status, list(reasons)))
        except AssertionError:
            self.fail(found())

    def expect_allocatable(self, quantity):
        eventually(f"{quantity} can be allocated", lambda: self.state("batches/L").get("allocatable") == quantity)

    def review(self, status, *reasons, **start):
        self.must("qms", "batch-releases/L/start", **start)
        self.expect(status, *reasons)

    def accept_deviation(self, run, accepted=True):
        self.must("qms", f"batch-runs/{run}/reopen", reason="test", **SIGNED)
        self.must("qms", f"batch-runs/{run}/assess-deviation", deviation="parameter~99", accepted=accepted, reason="test")
        self.must("mes", f"batch-runs/{run}/close")

    def test_the_run_of_the_first_order_counts_if_another_is_named(self):
        self.begin("A", "O1", heat=99, lot=None)
        self.produce("orders/O1")
        self.end("A")
        self.execute("B", "O2")
        self.review("quarantined", DEVIATION, run="B")

    def test_the_runs_and_nonconformances_of_later_orders_count(self):
        self.execute("A", "O1")
        self.execute("B", "O2", heat=99, lot="OTHER")
        for run, heat in (("C", 75), ("D", 75), ("E", 99)):
            self.execute(run, "O5", heat=heat)
        self.must("qms", "nonconformances/N/raise", title="test", order="O5")
        self.review("quarantined", DEVIATION, "Nonconformance N is open.")
        self.assertEqual(self.state("batch-releases/L")["further_runs"], ["C", "D", "E"])
        self.must("qms", "nonconformances/N/cancel", reason="test")
        self.accept_deviation("E")
        self.expect("awaiting_signature")

    def test_a_second_order_ends_the_wait_for_a_signature(self):
        self.execute("A", "O1")
        self.review("awaiting_signature")
        self.execute("B", "O2", heat=99)
        self.expect("quarantined", DEVIATION)

    def test_runs_without_output_count_for_a_lot_that_was_reported_to_the_order(self):
        self.execute("A", "O1", heat=99, lot=None)
        self.execute("B", "O1", lot=None)
        self.produce("orders/O1")
        self.review("quarantined", DEVIATION)

    def test_a_complete_run_without_output_counts_and_a_running_one_does_not(self):
        self.execute("A", "O1")
        self.begin("B", "O1", heat=99, lot=None)
        self.review("awaiting_signature")
        self.end("B")
        self.expect("quarantined", DEVIATION)
        self.accept_deviation("B", accepted=False)
        self.expect("quarantined", "Run B has a rejected deviation and names no output, so it may be in the batch.")

    def test_a_run_without_output_warns_the_released_lots_of_its_order(self):
        self.rules(signature="no")
        self.execute("A", "O1")
        self.execute("B", "O2", lot=None)
        self.produce("orders/O2")
        self.review("released")
        self.measure("B", 99)
        self.expect_allocatable("0")
        self.accept_deviation("B")
        self.expect("released")
        self.expect_allocatable("2")

    def test_a_run_reaches_every_lot_of_a_large_order(self):
        self.rules(signature="no")
        self.must("erp", "orders/BIG/create", material="M", quantity="1000", unit="EA")
        self.must("erp", "orders/BIG/release")
        self.execute("A", "BIG", lot=None)
        for number in itertools.count():
            if self.state("orders/BIG").get("more_outputs", 0) >= 4:
                break
            self.must("mes", "orders/BIG/report-production", report=str(number), batch=f"L{number}", **ONE)
        self.produce("orders/BIG")
        self.review("released")
        self.measure("A", 99)
        self.expect_allocatable("0")

    def test_a_by_product_of_an_order_for_another_material_counts(self):
        self.must("erp", "materials/X/define", revision="A", base_unit="EA")
        self.must("erp", "orders/OX/create", material="X", quantity="10", unit="EA")
        self.must("erp", "orders/OX/release")
        for order in ("O1", "O2", "O3"):
            self.produce(f"orders/{order}")
        self.review("awaiting_signature")
        self.execute("B", "OX", heat=99, lot=None)
        self.must("mes", "orders/OX/report-production", report="side", material="M", use="by_product", batch="L", **ONE)
        self.expect_allocatable("4")
        signed = self.cluster.command("qms", self.plant, "batch-releases/L/sign", {"decision": "release", "reason": "test"} | SIGNED)
        # If the report overtakes the run's request for its order's lots, the run has already stopped the release.
        self.assertIn(signed.json["code"], ("batch_release.evidence_changed", "batch_release.nothing_to_sign"))
        self.must("qms", "batch-releases/L/recheck")
        self.expect("quarantined", DEVIATION)

    def test_a_false_start_passes_once_it_is_closed_and_assessed(self):
        self.rules(open_deviations="ignore")
        self.begin("A", "O1", heat=99, lot=None)
        for status in ("aborting", "aborted"):
            self.must("mes", "batch-runs/A/report-state", report=status, status=status)
        self.execute("B", "O1", lot=None)
        self.produce("orders/O1")
        self.review("quarantined", "The batch record is not closed.", DEVIATION)
        self.must("mes", "batch-runs/A/close")
        self.expect("quarantined", DEVIATION)
        self.accept_deviation("A")
        self.expect("awaiting_signature")

    def test_an_aborted_run_without_a_deviation_needs_an_assessment(self):
        self.begin("A", "O1", lot=None)
        for status in ("aborting", "aborted"):
            self.must("mes", "batch-runs/A/report-state", report=status, status=status)
        self.execute("B", "O1", lot=None)
        self.produce("orders/O1")
        self.review("quarantined", "Run A was aborted. Report that as a deviation, and assess it.")
        self.must("mes", "batch-runs/A/report-deviation", report="abort", text="The batch was drained.")
        self.must("qms", "batch-runs/A/assess-deviation", deviation="person~abort", accepted=True, reason="test")
        self.must("mes", "batch-runs/A/close")
        self.expect("awaiting_signature")

    def test_a_rejected_deviation_holds_a_released_lot_until_the_signature(self):
        self.rules(open_deviations="ignore", signature="no")
        self.execute("A", "O1", heat=99)
        self.review("released")
        self.rules(open_deviations="ignore", signature="yes")
        self.accept_deviation("A", accepted=False)
        self.expect("awaiting_signature", "1 deviations were not accepted.")
        self.expect_allocatable("0")
        body = {"decision": "reject", "reason": "test"} | SIGNED
        eventually("it is signed", lambda: self.cluster.command("qms", self.plant, "batch-releases/L/sign", body).status == 200)
        self.expect("rejected")
        self.expect_allocatable("0")

    def test_each_order_needs_a_run_if_the_rule_says_so(self):
        self.execute("A", "O1")
        self.produce("orders/O2")
        self.review("awaiting_signature")
        self.rules(run_required="yes")
        self.must("qms", "batch-releases/L/recheck")
        self.expect("quarantined", "Order O2 has made a part of the batch without a batch run.")

    def test_a_deviation_after_the_release_holds_the_lot(self):
        self.rules(signature="no")
        self.execute("A", "O1")
        self.review("released")
        self.assertEqual(self.measure("A", 76).status, 202)
        first = self.measure("A", 99)
        self.assertEqual(first.json["exception"]["code"], "batch_run.closed")
        self.expect_allocatable("0")
        self.accept_deviation("A")
        self.expect("released")
        self.assertEqual(self.state("batches/L")["allocatable"], "1")

    def test_an_automatic_release_starts_with_a_deviation(self):
        self.rules(automatic="yes")
        self.begin("A", "O1")
        self.measure("A", 99)
        self.must("mes", "batch-runs/A/report-production", report="later", batch="LATER", **ONE)
        self.expect("quarantined", "The run is running.", DEVIATION)
        for lot in ("L", "LATER"):
            eventually(f"{lot} is held", lambda: self.state(f"batches/{lot}")["allocatable"] == "0")


if __name__ == "__main__":
    unittest.main()
