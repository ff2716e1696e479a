"""A consumption names an output that its order has not reported. The recall doubts what the order has delivered instead."""

import unittest

from recall_case import Recalls
from shop import becomes, line


class MissingOutputs(Recalls):
    DOUBT = "lot @F1 may contain recalled C: order O consumed {} EA of lot L for {}, which it has not reported"

    def setUp(self):
        super().setUp()
        self.shop.receive("GOOD", 100, supplier_lot="Y")

    def make(self, ordered, delivered, *components):
        self.order(ordered, *components)
        self.shop.consume("R1", "GOOD", 50, output_batch="F1")
        self.shop.consume("R2", "L", 50, output_batch="F2")
        self.shop.produce("F1", delivered)
        self.shop.settles()

    def lots(self):
        return [lot["batch"] for lot in self.recall()["batches"]]

    def test_a_delivered_order_is_a_gap_until_it_is_completed(self):
        self.make(100, 100)
        self.gaps(self.DOUBT.format(50, "lot F2"))
        self.gaps(query="supplier_lot=Y")
        self.shop.send("erp", "orders/O/complete-technically")
        becomes(self.lots, ["L", "F1"])
        self.gaps()

    def test_an_output_that_is_too_large_for_its_own_inputs_is_a_gap_until_somebody_signs(self):
        self.make(1000, 100, line("C"))
        self.gaps(self.DOUBT.format(50, "lot F2"))
        self.explain("F1", material="C")
        self.gaps()

    def test_the_named_output_takes_the_input_and_its_hold(self):
        self.make(1000, 100, line("C"))
        self.shop.hold("L")
        self.gaps(self.DOUBT.format(50, "lot F2"))
        self.shop.produce("F2", 50)
        becomes(lambda: (self.lots(), self.shop.holds("F2")), (["L", "F2"], ["H"]))
        self.gaps("lot @F1 may contain recalled C: order O did not report 50 EA of C")
        self.assertEqual(self.shop.holds("F1"), [])

    def test_an_output_that_is_still_being_made_is_no_gap(self):
        self.make(100, 50, line("C"))
        self.gaps()

    def test_a_unit_that_never_came_is_a_gap_once_the_order_is_delivered(self):
        self.shop.define("UNIT", serial_managed=True)
        self.shop.create(2, material="UNIT")
        self.shop.send("erp", "orders/O/release")
        becomes(lambda: self.shop.state("orders/O")["life"], "released")
        self.shop.consume("R1", "GOOD", output_batch="F1", output_serials=["1"])
        self.shop.consume("R2", "L", output_batch="F1", output_serials=["TYPO"])
        self.shop.produce("F1", serials=["1"])
        self.shop.settles()
        self.gaps()
        self.shop.produce("F1", report="MORE", serials=["2"])
        self.gaps(self.DOUBT.format(1, "units of lot F1"))
        self.gaps(query="supplier_lot=Y")


if __name__ == "__main__":
    unittest.main()
