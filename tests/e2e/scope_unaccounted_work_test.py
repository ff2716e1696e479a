"""Work that the yields do not assign to a lot: by-products, rework, overruns, and reports that are parked or discarded."""

import unittest

from scope_case import Scopes, causes
from scope_shop import dec
from shop import becomes

SHIFT = dec(10, "13:00"), dec(10, "15:00")
ON_THE_LINE = {"equipment": "LINE-2", "made": f"{dec(10, '13:15')}..{dec(10, '14:00')}"}


class UnaccountedWork(Scopes):
    def setUp(self):
        super().setUp()
        self.shop.start("O", quantity=100, op10="LINE-2")

    def check(self, listed, undecided, free="", **scope):
        self.assert_recalls(listed, undecided, **scope)
        self.shop.place(self.hold, **scope)
        self.assert_stock(held=f"{listed} {undecided}", free=free)

    def trim(self, lot, at):
        self.shop.output("O", lot, at, material="CAKE", use="by_product", equipment="BIN")

    def test_work_may_be_in_the_next_lot_of_each_by_product(self):
        self.trim("EARLIER", dec(9))
        self.shop.work("O", *SHIFT, 100, output_batch="B")
        self.shop.output("O", "B", SHIFT[1], 100)
        self.trim("TRIM", dec(11))
        self.trim("LATER", dec(12))
        self.check("B", "TRIM", "LATER", material=["BUN", "CAKE"], made="2025-12-10")

    def test_reworked_pieces_may_be_in_any_later_lot(self):
        self.shop.work("O", *SHIFT, 80, rework="20")
        self.shop.output("O", "B", SHIFT[1], 80)
        self.shop.work("O", dec(11, "08:00"), dec(11), 20, equipment="BENCH")
        self.shop.output("O", "REWORKED", dec(11), 20, equipment="BENCH")
        self.check("B", "REWORKED", **ON_THE_LINE)

    def test_outputs_beyond_the_final_yield_may_have_its_work(self):
        self.shop.work("O", *SHIFT, 90, final=True)
        self.shop.output("O", "B", SHIFT[1], 90)
        for lot, day in ("MORE", 11), ("REST", 12):
            self.shop.output("O", lot, dec(day), 4)
        self.check("B", "MORE REST", made="2025-12-10")

    def test_an_output_beyond_the_yield_may_come_off_a_machine_of_the_line(self):
        self.shop.work("O", *SHIFT, 90)
        self.shop.output("O", "B", SHIFT[1], 90, equipment="PACKER")
        self.shop.output("O", "MORE", dec(11), 4, equipment="PACKER")
        self.check("B", "MORE", made="2025-12-10")

    def test_an_output_beyond_the_yield_may_have_the_last_work_of_its_own_line(self):
        for line, lot, end in ("LINE-1", "A", dec(10, "14:00")), ("LINE-2", "B", SHIFT[1]):
            self.shop.send("erp", f"work-centers/{line}/define", {"name": line})
            self.shop.work("O", SHIFT[0], end, 45, equipment=line)
            self.shop.output("O", lot, end, 45, equipment=line)
        self.shop.output("O", "MORE", dec(11), 4, equipment="LINE-1")
        self.check("A B", "MORE", made="2025-12-10")

    def test_a_completed_order_gets_no_confirmation_for_its_further_outputs(self):
        self.shop.work("O", *SHIFT, 90)
        self.shop.output("O", "B", SHIFT[1], 90)
        for lot, day in ("MORE", 11), ("REST", 12):
            self.shop.output("O", lot, dec(day), 4)
        self.shop.send("erp", "orders/O/complete-technically", {})
        self.check("B", "MORE REST", made="2025-12-10")

    def test_a_parked_confirmation_is_held_and_stays_a_doubt_when_it_is_discarded(self):
        scope = {"equipment": "LINE-1", "made": "2025-12-10"}
        self.shop.start("OTHER", op10="LINE-1")
        self.shop.output("O", "B", dec(11))
        self.shop.place(self.hold, **scope)
        self.assert_stock(free="B")
        self.shop.work("O", *SHIFT, operation="15", equipment="LINE-1", status=202)
        self.assert_stock(held="B")
        self.shop.resolve("order.operation_unknown", "discard", reason="Cleanup")
        becomes(lambda: causes(self.view(**scope)), ["lot_undecided"])
        self.assert_recalls("", "B", **scope)

    def discard_surplus(self, lot):
        self.shop.release(10, order="SMALL", material="BUN", over_delivery_percent="10")
        self.shop.output("SMALL", "B", dec(10))
        self.shop.produce(lot, 30, "SMALL", status=202, report="SURPLUS", occurred_at=dec(12))
        self.shop.resolve("order.over_delivery", "discard", reason="Counted in")

    def test_a_discarded_output_without_a_lot_is_a_doubt_until_it_is_reversed(self):
        self.discard_surplus("NEW")
        becomes(lambda: causes(self.view(material="BUN")), ["discarded_output"])
        self.assertEqual((causes(self.view(made="2025-12-12")), causes(self.view(made="2025-12-10"))), (["discarded_output"], []))
        self.shop.send("mes", "orders/SMALL/reverse-production", {"report": "SURPLUS", "reason": "Never made"})
        becomes(lambda: causes(self.view(material="BUN")), [])

    def test_a_discarded_output_may_be_in_its_lot(self):
        self.discard_surplus("B")
        becomes(lambda: causes(self.view(made="2025-12-12")), ["lot_undecided"])
        self.check("", "B", material="BUN", made="2025-12-12")


if __name__ == "__main__":
    unittest.main()
