"""A discarded consumption or departure stays a doubt until it is reported again, reversed or signed for."""

import unittest

from recall_case import Recalls
from shop import amount, becomes, line


class Discards(Recalls):
    def setUp(self):
        super().setUp()
        self.shop.receive("M", 100, location="STORE")
        self.shop.receive("OTHER", 100, material="D")

    def discard(self, code):
        """Also waits until the log has the report."""
        def logged():
            return int(self.shop.state("discard-logs/all").get("entries", 0))
        before = logged()
        self.shop.resolve(code, "discard", reason="wrong")
        becomes(lambda: logged() > before, True)

    def doubts(self, *causes, lot="L"):
        becomes(lambda: [one["cause"] for one in self.recall(f"batch={lot}")["doubts"]], list(causes))
        found = self.recall(f"batch={lot}")
        self.assertEqual(found["complete"], not causes)
        return found

    def sign(self, found):
        doubt = found["doubts"][0]
        self.explain(doubt["sign_at"]["batch"], doubt=doubt["id"])


class Departures(Discards):
    def depart(self, report, *lines, status=200):
        body = {"report": report, "customer": "K", "lines": [{"batch": lot, "material": "C"} | amount(n) for lot, n in lines]}
        self.shop.send("wms", "shipments/S/report-departure", body, status)

    def mistype(self):
        self.depart("D1", ("LL", 10), status=202)
        self.discard("batch.unknown")
        return self.doubts("discarded_departure")

    def test_a_mistyped_lot_is_a_doubt_of_recalls_and_holds_until_it_is_reported_again(self):
        self.assertIn(f"10 EA of lot {self.plant}/LL) to K", self.mistype()["incomplete"][0])
        self.doubts(lot="OTHER")
        self.shop.hold("M")
        becomes(lambda: (self.cluster.get(f"/v1/views/holds/H?plant={self.plant}") or {}).get("doubt_causes"), ["discarded_departure"])
        self.depart("D2", ("L", 7))
        self.doubts("discarded_departure")
        self.depart("D3", ("L", 3))
        self.doubts()
        self.doubts(lot="M")

    def test_the_same_report_with_the_right_lot(self):
        self.mistype()
        self.depart("D1", ("L", 12))
        self.doubts()

    def test_an_allocated_shipment_replaces_it(self):
        self.shop.send("wms", "shipments/S/plan", {"customer": "K", "items": [{"item": "10", "material": "C"} | amount(10)]})
        self.mistype()
        self.shop.send("wms", "shipments/S/allocate", {"item": "10", "batch": "L"} | amount(10))
        self.shop.send("wms", "shipments/S/pick")
        self.doubts("discarded_departure")
        self.shop.send("wms", "shipments/S/ship")
        self.doubts()

    def test_a_planned_item_can_be_reported_again_before_the_discard(self):
        self.shop.send("wms", "shipments/S/plan", {"customer": "K", "items": [{"item": "10", "material": "C"} | amount(10)]})
        self.depart("D1", ("LL", 10), status=202)
        self.depart("D2", ("L", 10))
        self.discard("batch.unknown")
        self.doubts()

    def test_another_line_of_the_truck_does_not_replace_it(self):
        self.depart("D1", ("LL", 10), ("M", 10), status=202)
        self.depart("D2", ("M", 10))
        self.discard("batch.unknown")
        self.doubts("discarded_departure")
        self.shop.send("wms", "shipments/S/reverse", {"reason": "never left", "batch": "LL"})
        self.doubts()
        self.assertEqual(self.shop.state("batches/M")["shipped"], "20")

    def test_a_signature_ends_it(self):
        self.sign(self.mistype())
        self.doubts()

    def test_a_lot_that_is_received_later(self):
        self.mistype()
        self.shop.receive("LL", 50)
        self.doubts("discarded_departure", lot="LL")
        self.doubts()
        self.depart("D2", ("LL", 10))
        self.assertEqual([one["customer"] for one in self.doubts(lot="LL")["shipments"]], ["K"])

    def test_a_short_lot_may_mean_another_until_it_is_reversed(self):
        self.depart("D1", ("M", 130), status=202)
        self.discard("batch.short_stock")
        self.doubts("discarded_departure")
        self.shop.send("wms", "shipments/S/reverse", {"reason": "wrong lot"})
        self.doubts()

    def test_a_recorded_departure_that_broke_a_rule_is_no_doubt(self):
        self.shop.receive("Q", 10, stock="quality_inspection")
        self.depart("D1", ("Q", 10), status=202)
        self.discard("batch.not_released")
        self.doubts(lot="Q")
        self.doubts()


class Consumptions(Discards):
    def overdraw(self, *components):
        self.shop.receive("X", 3)
        self.order(100, *components)
        self.shop.consume("R1", "X", 4, status=202)
        self.shop.consume("R2", "M", 96)
        self.shop.produce("F", 100)
        self.discard("batch.short_stock")
        return self.doubts("discarded_consumption", lot="X")

    def test_a_part_within_the_tolerance_is_a_doubt_until_it_is_reported_again(self):
        self.assertEqual([one["batch"] for one in self.overdraw(line("C"))["possible_batches"]], ["F"])
        self.doubts("discarded_consumption")
        self.doubts(lot="OTHER")
        self.shop.consume("R3", "X", 3)
        self.assertEqual([one["batch"] for one in self.doubts(lot="X")["batches"]], ["X", "F"])
        self.doubts()

    def test_an_unplanned_material_is_a_doubt_until_the_right_lot_is_reported(self):
        self.overdraw()
        self.shop.consume("R3", "L", 20)
        self.doubts("discarded_consumption", lot="X")
        self.shop.consume("R4", "L", 4)
        self.doubts(lot="X")

    def test_a_reversal_ends_it(self):
        self.overdraw()
        self.shop.send("mes", "orders/O/reverse-consumption", {"report": "R1"})
        self.doubts(lot="X")

    def test_a_signature_does_not_cover_a_later_discard(self):
        self.sign(self.overdraw())
        self.doubts(lot="X")
        self.shop.consume("R3", "X", 5, status=202)
        self.discard("batch.short_stock")
        self.doubts("discarded_consumption", lot="X")

    def test_one_report_replaces_only_one_of_two(self):
        self.order(10)
        for report in "R1", "R2":
            self.shop.consume(report, f"L-{report}", 10, status=202)
        for _ in range(2):
            self.discard("batch.unknown")
        self.shop.consume("R3", "L", 10)
        self.doubts("discarded_consumption")
        self.shop.consume("R4", "L", 10)
        self.doubts()

    def test_a_report_that_is_mistyped_twice(self):
        self.order(10)
        for report in "R1", "R2":
            self.shop.consume(report, f"L-{report}", 10, status=202)
            self.discard("batch.unknown")
        self.shop.consume("R3", "L", 10)
        self.doubts()

    def test_a_report_that_was_parked_at_its_order(self):
        self.order(10)
        self.shop.produce("F", 10)
        for report in "R1", "R2":
            self.shop.consume(report, "L", 10, operation="99", status=202)
            self.discard("order.operation_unknown")
            self.doubts("discarded_consumption")
            self.doubts(lot="M")
            if report == "R1":
                self.shop.send("mes", "orders/O/reverse-consumption", {"report": report})
            else:
                self.shop.consume(report, "M", 7)
            self.doubts()

    def test_a_reversal_that_came_before_the_discard(self):
        self.order(10)
        self.shop.produce("F", 10)
        self.shop.consume("R1", "L", 10, operation="99", status=202)
        self.shop.send("mes", "orders/O/reverse-consumption", {"report": "R1"}, 202)
        self.shop.resolve("order.operation_unknown", "discard", reason="wrong")
        becomes(self.shop.codes, [])
        self.doubts()

    def test_a_made_from_report_whose_output_never_came(self):
        body = {"report": "R", "inputs": [{"batch": "L"} | amount(5)]}
        self.shop.send("mes", "batches/N/made-from", body, 202)
        self.discard(self.shop.codes()[0])
        self.doubts("discarded_input")
        self.shop.send("mes", "batches/N/made-from", body | {"material": "P"} | amount(5))
        self.doubts()

    def test_a_made_from_report_that_was_parked_at_its_output(self):
        self.shop.receive("N", 1, material="P")
        body = {"report": "R", "inputs": [{"batch": "L"} | amount(5)]} | amount(5)
        self.shop.send("mes", "batches/N/made-from", body | {"material": "D"}, 202)
        self.discard(self.shop.codes()[0])
        self.doubts("discarded_input")
        self.doubts(lot="M")
        self.shop.send("mes", "batches/N/made-from", body | {"material": "P"})
        self.doubts()


if __name__ == "__main__":
    unittest.main()
