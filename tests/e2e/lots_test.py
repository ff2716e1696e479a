"""Inspections, expiry, receipts, unit holds and transfers of lots, on a real node."""

import datetime
import itertools
import unittest

from millrace_cluster import Cluster, eventually

NUMBERS = itertools.count()


def each(quantity):
    return {"quantity": str(quantity), "unit": "EA"}


def day(offset):
    return f"{datetime.date.today() + datetime.timedelta(offset)}T00:00:00Z"


class Lots(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(settings='[rules]\n"work.page_size" = 2\n').start()
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        self.plant = self.new_plant()

    def new_plant(self):
        self.cluster.commission(plant := f"p{next(NUMBERS)}")
        dozens = {"base_unit": "DZN", "conversions": [{"unit": "EA", "numerator": 1, "denominator": 12}]}
        for material, fields in {"M": {}, "BULK": {"batch_managed": False}, "DOZEN": dozens}.items():
            body = {"revision": "A", "base_unit": "EA", "routing": [{"operation": "10", "work_center": "W"}], **fields}
            self.cluster.must("erp", plant, f"materials/{material}/define", body)
        return plant

    def send(self, system, path, code=None, at=None, **body):
        got = self.cluster.command(system, at or self.plant, path, body)
        if code:
            self.assertIn(f'"{code}"', got.body.decode())
        else:
            self.assertEqual(got.status, 200, got.body)

    def receive(self, quantity, material="M", **fields):
        self.send("erp", "batches/L/receive", material=material, **each(quantity), **fields)

    def test_a_shortage_names_the_stock_of_other_types(self):
        self.receive(5)
        self.send("qms", "batches/L/set-restriction", restricted=True, reason="test")
        got = self.cluster.command("wms", self.plant, "batches/L/post-movement", {"posting": "S", "movement": "551"} | each(5))
        self.assertEqual(got.json["detail"],
                         "Wanted 5 EA, free are 0 EA. 5 EA are restricted stock. Quality has restricted the use of the lot.")

    def scrap(self, quantity, **fields):
        self.send("qms", "batches/L/post-movement", posting=f"S{next(NUMBERS)}", movement="551", **each(quantity), **fields)

    def state(self, actor="batches/L", at=None):
        return self.cluster.state(at or self.plant, actor)

    def expect(self, actor, field, value, at=None):
        eventually(f"{actor} has {field} {value}", lambda: self.state(actor, at).get(field) == value)

    def stock(self):
        return {line["type"]: int(line["quantity"]) for line in self.state()["stock"]}

    def inspect(self, name, value="1", **fields):
        limits = [{"name": "t", "upper": "5", "unit": "CEL"}]
        self.send("qms", f"inspections/{name}/create", batch="L", characteristics=limits, **fields)
        self.send("qms", f"inspections/{name}/record-result", characteristic="t", value=value, unit="CEL")

    def decide(self, name, decision):
        self.send("qms", f"inspections/{name}/decide-usage", decision=decision, reason="tested")

    def order(self, name):
        self.send("erp", f"orders/{name}/create", material="M", **each(100))
        self.send("erp", f"orders/{name}/request-release")

    def consume(self, order, **fields):
        body = {"report": f"R{next(NUMBERS)}", "material": "M", "batch": "L", **each(1), **fields}
        self.send("mes", f"orders/{order}/report-consumption", **body)

    def produce(self, order, lot, report=None):
        self.send("mes", f"orders/{order}/report-production", report=report or lot, batch=lot, **each(1))
        self.expect(f"batches/{lot}", "awaiting", [])

    def test_each_inspection_decides_on_its_own_stock(self):
        self.receive(100, stock="quality_inspection")
        self.inspect("A")
        self.receive(400, stock="quality_inspection")
        self.inspect("B", "9")
        self.receive(7, stock="quality_inspection")
        self.send("qms", "inspections/B/draw-sample", sample="S", **each(2))
        self.decide("A", "accept")
        self.assertEqual(self.stock(), {"unrestricted": 100, "quality_inspection": 405})
        self.decide("B", "reject")
        self.assertEqual(self.stock(), {"unrestricted": 100, "blocked": 398, "quality_inspection": 7})
        self.inspect("C", retest_of="B")
        self.decide("C", "accept")
        self.assertEqual(self.stock(), {"unrestricted": 498, "quality_inspection": 7})

    def test_stock_under_two_inspections_needs_both(self):
        self.receive(100, stock="quality_inspection")
        self.inspect("A")
        self.inspect("B")
        self.receive(400, stock="quality_inspection")
        self.decide("A", "accept")
        self.assertEqual(self.stock(), {"quality_inspection": 500})
        self.decide("B", "accept")
        self.assertEqual(self.stock(), {"unrestricted": 100, "quality_inspection": 400})

    def test_use_after_expiry_parks_and_holds_the_outputs(self):
        self.receive(10, expires=day(-30))
        self.order("O")
        self.consume("O", occurred_at=day(-31))
        self.produce("O", "EARLY")
        self.assertEqual(self.state("batches/EARLY")["allocatable"], "1")
        self.consume("O", code="batch.expired")
        self.produce("O", "LATE")
        for lot in ("EARLY", "LATE"):
            self.expect(f"batches/{lot}", "allocatable", "0")
        self.assertEqual(self.state()["consumed"], "1")
        self.send("qms", "batches/L/set-expiry", expires=day(30), reason="retested")
        self.expect("batches/L", "allocatable", "8")
        self.send("qms", "batches/LATE/release-hold", hold=self.state("batches/LATE")["holds"][0]["hold"], reason="retested")
        self.expect("batches/LATE", "allocatable", "1")

    def test_receipts_without_batches_keep_their_own_dates(self):
        self.receive(5, "BULK", expires=day(-3))
        self.scrap(5)
        self.receive(10, "BULK", expires=day(10))
        self.receive(20, "BULK", expires=day(20))
        self.assertEqual(self.state()["allocatable"], "30")
        for quantity, days in ((9, 10), (1, 20)):
            self.scrap(quantity)
            self.assertEqual(self.state()["expires"][:10], day(days)[:10])

    def test_an_expired_remainder_leaves_fresh_receipts_usable(self):
        for quantity, days in ((3, -3), (2, -2), (10, 10), (20, 20)):
            self.receive(quantity, "BULK", expires=day(days))
        self.assertEqual(self.state()["allocatable"], "30")
        self.order("O")
        self.consume("O", material="BULK", quantity="12")
        self.produce("O", "F")
        self.assertEqual((self.state()["allocatable"], self.state("batches/F")["allocatable"]), ("18", "1"))
        self.consume("O", material="BULK", quantity="19", code="batch.expired")
        self.expect("batches/F", "allocatable", "0")
        self.scrap(5)
        self.assertEqual((self.state()["allocatable"], self.state()["expires"][:10]), ("18", day(20)[:10]))

    def test_only_stock_in_date_ships(self):
        self.receive(5, "BULK", expires=day(-3))
        self.receive(10, "BULK", expires=day(9))
        for name, quantity, code in (("MORE", 11, "batch.expired"), ("S", 10, None)):
            self.send("wms", f"shipments/{name}/plan", customer="C", items=[{"item": "1", "material": "BULK", **each(quantity)}])
            self.send("wms", f"shipments/{name}/allocate", code, item="1", batch="L", **each(quantity))
        self.send("wms", "shipments/S/pick")
        self.send("wms", "shipments/S/ship")
        self.assertEqual((self.stock(), self.state()["allocatable"]), ({"unrestricted": 5}, "0"))

    def test_fresh_stock_elsewhere_does_not_cover_an_expired_use(self):
        self.receive(5, "BULK", expires=day(-3), location="A")
        self.receive(50, "BULK", expires=day(9), location="B")
        self.order("O")
        self.consume("O", material="BULK", location="B")
        self.consume("O", material="BULK", location="A", code="batch.expired")

    def test_a_hold_covers_uses_from_before_the_receipt(self):
        self.order("FIRST")
        self.consume("FIRST", material="BULK", code="batch.unknown")  # never fits the lot
        for _ in range(150):
            self.consume("FIRST", code="batch.unknown")
        self.order("O")
        self.consume("O", code="batch.unknown")
        for n in range(9):
            self.produce("O", f"F{n}")
        self.receive(10)
        self.send("qms", "batches/L/place-hold", hold="H", reason="wet")
        self.expect("holds/H", "status", "enforced")
        hold = self.state("holds/H")
        self.assertEqual(hold["lots"], 10)
        self.assertLessEqual(max(one["at"] for one in hold["closure"]), hold["enforced_at"])
        self.assertEqual(self.state()["awaiting"], [])

    def test_receipts_keep_their_source_and_content(self):
        self.receive(1, receipt="1", supplier="S1", supplier_lot=" A\u00a0")
        self.receive(1, receipt="2", supplier="S2", supplier_lot="B")
        self.assertEqual(self.state()["supplier_lot"], "A")
        rows = self.cluster.items(f"/v1/plants/{self.plant}/batches/L/supplier-lots?limit=9")
        self.assertEqual([one["row"] for one in rows], [{"supplier": "S2", "supplier_lot": "B", "imported": False}])
        self.receive(1, receipt="2", supplier="S2", supplier_lot="B")
        for change in ({"expires": day(9)}, {"supplier": "S1"}, {"supplier_lot": "A"}, {"location": "X"}):
            self.receive(1, receipt="2", code="batch.receipt_differs", **change)
        self.receive(1, posting_date="24.12.2026", code="request.invalid")
        self.assertEqual(self.stock(), {"unrestricted": 2})

    def test_a_hold_on_an_empty_location_is_rejected(self):
        self.receive(40, location="0001")
        self.send("qms", "batches/L/place-hold", hold="H", reason="wet", location="1", code="batch.short_stock")

    def test_an_allocation_that_a_parked_report_has_used_does_not_ship_held_stock(self):
        self.receive(17, location="STORE")
        self.receive(70, location="DOCK", receipt="second")
        for shipment, quantity in ("D1", 16), ("D2", 1):
            self.send("wms", f"shipments/{shipment}/plan", customer="C", items=[{"item": "1", "material": "M"} | each(quantity)])
            self.send("wms", f"shipments/{shipment}/allocate", item="1", batch="L", location="STORE", **each(quantity))
            self.send("wms", f"shipments/{shipment}/pick", as_allocated=True)
        self.order("O")
        self.send("qms", "batches/L/place-hold", hold="H", reason="wet", location="DOCK")
        self.consume("O", quantity="60", location="DOCK", code="batch.held")
        self.send("wms", "shipments/D2/ship")
        self.consume("O", quantity="20", location="STORE", code="batch.short_stock")
        self.send("wms", "shipments/D1/ship", code="batch.held")

    def test_many_unit_holds_and_a_lot_hold(self):
        self.receive(200, serials=[f"U{n}" for n in range(200)])
        for n in range(135):
            self.send("qms", "batches/L/place-hold", hold=f"H{n}", reason="dent", serials=[f"U{n}"])
        self.cluster.nodes[0].kill()
        self.cluster.start()
        self.scrap(1, serials=["U133"], code="batch.held")
        self.scrap(1, serials=["U133"], hold="H134", code="batch.held")
        self.scrap(1, serials=["U133"], hold="H133")
        self.assertEqual(self.state()["allocatable"], "65")
        self.order("O")
        self.consume("O", serials=["U134"], code="batch.held")
        self.produce("O", "F")
        self.assertEqual([one["hold"] for one in self.state("batches/F")["holds"]], ["H134"])
        self.send("qms", "batches/L/place-hold", hold="ALL", reason="dents")
        self.assertEqual((self.state()["allocatable"], self.state()["holds"][-1]["hold"]), ("0", "ALL"))
        self.expect("holds/ALL", "status", "enforced")
        self.assertEqual(set(self.state("holds/ALL")["not_notified"]), {"erp", "mes", "wms"})

    def test_output_that_is_reversed_and_made_again_has_all_inputs(self):
        self.receive(10)
        self.order("O")
        for _ in range(7):
            self.consume("O")
        self.produce("O", "F")
        self.send("mes", "orders/O/reverse-production", report="F", reason="typo")
        self.produce("O", "F", "again")
        path = f"/v1/plants/{self.plant}/batches/L/genealogy-down?limit=99"
        eventually("7 links", lambda: sum("removed_at" not in one["row"] for one in self.cluster.items(path)) == 7)

    def test_production_posts_when_its_material_is_defined(self):
        self.send("erp", "orders/O/create", material="LATE", **each(1))
        self.cluster.command("erp", self.plant, "orders/O/release")
        self.send("mes", "orders/O/report-production", report="F", batch="F", code="batch.material_unknown", **each(1))
        self.send("erp", "materials/LATE/define", revision="A", base_unit="EA")
        self.expect("batches/F", "allocatable", "1")

    def test_six_issues_of_two_empty_a_dozen(self):
        self.receive(12, "DOZEN")
        for _ in range(6):
            self.scrap(2)
        self.assertEqual(self.stock(), {})

    def test_stock_returns_to_its_lot(self):
        second, third = self.new_plant(), self.new_plant()
        self.receive(100)
        for source, target, quantity, total in ((self.plant, second, 20, "20"), (second, self.plant, 5, "85"),
                                                (second, third, 3, "3"), (third, self.plant, 2, "87")):
            self.send("erp", "batches/L/transfer-plant", at=source, posting=target, plant=target, **each(quantity))
            self.expect("batches/L", "allocatable", total, target)
        self.send("erp", "batches/L/transfer-plant", at=second, posting="new", plant=self.plant, batch="N", **each(1))
        self.expect("batches/N", "allocatable", "1")
        self.send("erp", "batches/N/merge", posting="back", batch="L", **each(1))
        self.send("qms", "batches/L/place-hold", at=third, hold="H", reason="wet")
        self.expect("holds/H", "status", "enforced", third)
        self.assertEqual(self.state()["allocatable"], "0")
        self.send("qms", "batches/L/release-hold", at=third, hold="H", reason="dry")
        self.expect("batches/L", "allocatable", "88")


if __name__ == "__main__":
    unittest.main()
