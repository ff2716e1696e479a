"""A parked input whose lot is unknown may be any lot, so it keeps recalls incomplete."""

import unittest

from recall_balance_test import Recalls
from shop import amount, becomes


class UnknownInputs(Recalls):
    def setUp(self):
        super().setUp()
        self.shop.receive("OTHER", 100, material="D")

    def expect_gap(self, lot, query="supplier_lot=X"):
        wanted = f"the unknown lot {self.plant}/{lot}, which may be a recalled lot"
        becomes(lambda: {reason.split("; ")[0].partition(" names ")[2] for reason in self.recall(query)["incomplete"]}, {wanted})
        self.assertFalse(self.recall(query)["complete"])

    def test_a_consumption_concerns_its_material_until_it_is_corrected(self):
        self.order(10)
        self.shop.consume("R", "L;M", 10, status=202)
        self.shop.produce("F", 10)
        self.expect_gap("L;M")
        self.gaps(query="batch=OTHER")
        self.shop.resolve("batch.unknown", "discard", reason="two lots")
        self.shop.consume("R2", "L", 10)
        self.gaps()
        self.assertEqual([lot["batch"] for lot in self.recall()["batches"]], ["L", "F"])

    def test_a_consumption_that_overtook_its_receipt_and_its_order(self):
        self.shop.create(10)
        self.shop.consume("R", "LATE", 10, status=202)
        self.expect_gap("LATE")
        self.shop.receive("LATE", 10)
        self.gaps()

    def test_a_departure_that_exceeds_the_stock_with_or_without_a_lot_may_have_taken_the_other(self):
        self.shop.receive("C", 5)
        for lot, quantity, query, reason in (("C", 60, "batch=L", "more C without a lot"), ("L", 103, "batch=C", "stock without a lot")):
            self.shop.send("wms", f"shipments/{lot}/report-departure",
                           {"report": "D", "customer": "K", "lines": [{"batch": lot} | amount(quantity)]}, 202)
            becomes(lambda: reason in str(self.recall(query)["incomplete"]), True)
            self.gaps(query="batch=OTHER")

    def test_a_made_from_input_concerns_every_recall_without_its_output(self):
        for output, issued in (("F", False), ("G", True)):
            self.shop.receive(output, 1, material="P")
            inputs = [{"batch": "L, M", "already_issued": issued} | amount(1)]
            self.shop.send("mes", f"batches/{output}/made-from", {"report": "R", "inputs": inputs}, 202)
            self.expect_gap("L, M")
            self.expect_gap("L, M", "batch=OTHER")
            self.gaps(query=f"batch={output}")
            self.shop.resolve("batch.unknown", "discard", reason="two lots")
            becomes(lambda: [one["cause"] for one in self.recall()["doubts"]], ["discarded_input"])
            self.shop.send("mes", f"batches/{output}/reverse-made-from", {"report": "R", "reason": "two lots"})
            self.shop.resolve("batch.unknown", "discard", reason="two lots")
            self.gaps()


if __name__ == "__main__":
    unittest.main()
