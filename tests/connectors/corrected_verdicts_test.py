"""A quality system changes its verdict on one of its inspections, and a mapping reports each verdict."""

import json
import unittest

from mapped_records_test import MappedCase
from millrace_cluster import eventually

INSPECTION = {"kind": "inspection", "id": "Q-{/id}-{/version}"}
VERDICT = {"key": "{/id}-{/version}", "rules": [{"subject": "{/id}", "version": "{/version}", "commands": [
    INSPECTION | {"command": "create", "body": {
        "batch": {"$from": "/lot"}, "qms_id": {"$from": "/id", "as": "text"}, "quantity": {"$from": "/quantity", "optional": True},
        "unit": "KGM", "characteristics": [{"name": "pressure", "lower": "9", "upper": "11"}]}},
    INSPECTION | {"command": "record-result", "body": {"characteristic": "pressure", "value": {"$from": "/pressure"}}},
    INSPECTION | {"command": "decide-usage", "body": {"decision": {"$from": "/decision"}}}]}]}


class CorrectedVerdicts(MappedCase):
    def setUp(self):
        super().setUp()
        self.read_with(system="qms", inbound=VERDICT)
        self.deliver("first", 10)

    def deliver(self, receipt, quantity):
        self.must("erp", "batches/L/receive",
                  {"material": "4711", "quantity": str(quantity), "unit": "KGM", "stock": "quality_inspection", "receipt": receipt})

    def allow(self, **more):
        rules = {"inspection.later_verdict": "retest"} | more
        got = self.cluster.request("PUT", "/v1/rules", {"level": "plant", "plant": self.plant, "rules": rules, "reason": "test"})
        self.assertEqual(got.status, 200, got)
        eventually("the plant has the rule", lambda: "later_verdict" in str(self.state(f"plants/{self.plant}")))

    def verdict(self, version, decision, *outcome, **more):
        record = {"id": 7, "version": version, "lot": "L", "pressure": "10" if decision == "accept" else "100", "decision": decision}
        return self.post(json.dumps(record | more), *outcome)

    def expect_lot(self, holds, **stock):
        def seen():
            lot = self.state("batches/L")
            return [one["hold"] for one in lot.get("holds", [])], {one["type"]: int(one["quantity"]) for one in lot["stock"]}

        self.assertEqual(seen(), (holds, stock))

    def test_each_verdict_retests_the_one_before(self):
        self.allow()
        self.verdict(1, "reject")
        self.expect_lot(["Q-7-1"], blocked=10)
        self.verdict(2, "accept")
        self.expect("inspections/Q-7-2", retest_of="Q-7-1")
        self.expect_lot([], unrestricted=10)
        self.verdict(4, "reject")
        self.expect("batches/L", quality="rejected", allocatable="0")
        self.verdict(3, "accept", "filtered")
        self.verdict(5, "reject")
        self.expect_held("L")
        self.verdict(6, "accept")
        self.expect("batches/L", quality="released", allocatable="10")
        self.expect_lot([], unrestricted=10)

    def test_a_verdict_that_moves_to_another_lot_holds_the_first(self):
        self.allow()
        self.must("erp", "batches/OTHER/receive", {"material": "4711", "quantity": "5", "unit": "KGM", "stock": "quality_inspection"})
        self.verdict(1, "accept")
        self.verdict(2, "accept", lot="OTHER")
        self.expect_held("L")
        self.expect("batches/OTHER", allocatable="5")

    def receive_other(self, lot="OTHER"):
        self.must("erp", f"batches/{lot}/receive", {"material": "4711", "quantity": "5", "unit": "KGM", "stock": "quality_inspection"})

    def test_the_first_lot_is_found_behind_a_page_of_other_inspections(self):
        for number in range(101):
            self.receive_other(f"A-{number}")
            self.must("qms", f"inspections/A-{number}/create", {"batch": f"A-{number}", "qms_id": "7"})
        self.test_a_verdict_that_moves_to_another_lot_holds_the_first()

    def test_the_hold_of_a_moved_verdict_says_how_it_ends(self):
        self.test_a_verdict_that_moves_to_another_lot_holds_the_first()
        for version in (3, 4):
            self.must("qms", "batches/L/release-hold", {"hold": self.state("batches/L")["holds"][0]["hold"], "reason": "test"})
            self.verdict(version, "accept", lot="OTHER")
            self.expect_held("L")
            self.assertIn("then release this hold", self.state("batches/L")["holds"][0]["reason"])

    def test_a_retest_ends_the_first_hold_of_a_moved_verdict(self):
        self.test_a_verdict_that_moves_to_another_lot_holds_the_first()
        self.verdict(3, "accept")
        self.expect_lot([], unrestricted=10)

    def test_without_the_rule_one_inspection_can_free_several_lots(self):
        self.receive_other()
        self.verdict(1, "accept")
        self.verdict(2, "accept", lot="OTHER")
        self.expect("batches/OTHER", allocatable="5")
        self.expect_lot([], unrestricted=10)

    def test_a_corrected_result_that_fails_holds_the_released_lot(self):
        self.verdict(1, "accept")
        self.verdict(2, "accept", "rejected", pressure="12")
        self.expect_held("L")

    def test_a_correction_replaces_an_undecided_inspection(self):
        self.allow()
        self.verdict(1, "accept", "rejected", pressure="12")
        self.verdict(2, "accept")
        self.expect("inspections/Q-7-1", status="cancelled")
        self.expect("batches/L", quality="released", allocatable="10")

    def test_a_correction_does_not_free_a_later_delivery(self):
        self.allow()
        self.verdict(1, "reject", quantity="10")
        self.deliver("second", 5)
        self.verdict(2, "accept", quantity="10")
        self.expect_lot([], unrestricted=10, quality_inspection=5)
        self.verdict(3, "accept", quantity="10")
        self.expect_lot([], unrestricted=10, quality_inspection=5)

    def test_another_inspection_of_the_lot_is_no_retest(self):
        self.allow()
        self.verdict(1, "reject")
        self.verdict(1, "accept", id=8)
        self.expect_lot(["Q-7-1"], blocked=10)

    def test_without_the_rule_a_correction_frees_nothing(self):
        self.verdict(1, "reject")
        self.deliver("second", 5)
        kept = self.verdict(2, "accept", "rejected")
        self.assertEqual(kept["code"], "inspection.retest_needed")
        self.assertIn("inspection.later_verdict", kept["reason"])
        self.expect_lot(["Q-7-1"], blocked=10, quality_inspection=5)
        self.must("qms", "inspections/Q-7-2/cancel", {"reason": "no retest"})
        self.expect("batches/L", quality="rejected", allocatable="0")

    def test_without_the_rule_a_later_failure_holds_the_lot(self):
        self.verdict(1, "accept")
        self.verdict(2, "reject")
        self.expect_held("L")


if __name__ == "__main__":
    unittest.main()
