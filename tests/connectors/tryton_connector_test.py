"""The tryton connector against the real server. Outcomes are read from Tryton's own records."""

import itertools
import sys
import unittest

from millrace_cluster import ROOT, eventually

sys.path.insert(0, str(ROOT / "tests/counterparts/tryton"))
from connected_plant import PLANT, connected_plant, writes  # noqa: E402
from tryton_server import Refused, installed  # noqa: E402

ENDPOINT = f"/v1/plants/{PLANT}/endpoints/erp"
SHELF_LIFE = "shelf_life_expiration_date"
DATE = {"__class__": "date", "year": 2090, "month": 3, "day": 4}


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Connector(unittest.TestCase):
    fault = None
    reports = itertools.count(1)

    @classmethod
    def setUpClass(cls):
        def proxy(request, forward):
            return cls.fault(request, forward) if cls.fault else forward()

        cls.plant = cls.enterClassContext(connected_plant(1, proxy, page_size="3", overlap_s="15"))
        cls.erp, cls.clerk = cls.plant.erp, cls.plant.erp.clerk
        cls.erp.receive(("HOUSING", "HSG", 1000), ("OIL", "OIL-1", 1000))
        cls.production, cls.order = cls.plant.release_pumps(100)

    def tearDown(self):
        Connector.fault = None

    def stocked(self, number, quantity=10, product="PUMP", location="STO", batch=None, **fields):
        lot = self.clerk.create("stock.lot", number=number, product=self.erp.products[product]["product"], **fields)
        self.erp.move(product, lot, quantity, "SUP", location)
        self.plant.wait_for(f"batches/{batch or number}", arrived=str(quantity))
        return lot

    def place(self, batch, hold, status="enforced", **scope):
        self.plant.send("qms", f"batches/{batch}/place-hold", hold=hold, reason="test", **scope)
        self.plant.wait_for(f"holds/{hold}", status=status)

    def lift(self, batch, hold):
        self.plant.send("qms", f"batches/{batch}/release-hold", hold=hold, reason="test")
        self.plant.wait_for(f"holds/{hold}", status="released")

    def consume(self, batch, quantity, material="HOUSING", unit="EA", order=None):
        report = f"R-{next(self.reports)}"
        self.plant.send("mes", f"orders/{order or self.order}/report-consumption", report=report, material=material,
                        batch=batch, quantity=quantity, unit=unit)
        return report

    def posted(self, order=None):
        self.plant.wait_for(f"orders/{order or self.order}", movements_open=0, postings_open=0, postings_refused=0)

    def planned_housings(self):
        domain = [["production_input", "=", self.production], ["product.code", "=", "HOUSING"], ["state", "=", "draft"]]
        return sum(move["quantity"] for move in self.clerk.search("stock.move", domain, "quantity"))

    def wait_for_problem(self, text):
        eventually(f"a problem says '{text}'", lambda: text in str(self.plant.problems()))

    def test_endpoint_check_passes_and_writes_nothing(self):
        written = []
        Connector.fault = lambda request, forward: (written.append(writes(request)), forward())[1]
        got = self.plant.cluster.request("POST", f"{ENDPOINT}/test", {}).body.decode()
        self.assertIn("Stock Force Expiration", got)
        self.assertNotIn(':"failed"', got)
        self.assertFalse(any(written))

    def test_bom_and_expiry_changes_arrive(self):
        line = self.erp.admin.call("production.bom.input.search", [["product.code", "=", "OIL"]])
        self.erp.admin.call("production.bom.input.write", line, {"quantity": 0.37})
        eventually("the BOM has changed", lambda: "'0.37'" in str(self.plant.state("materials/PUMP")))
        self.clerk.call("stock.lot.write", [self.stocked("DATED")], {SHELF_LIFE: DATE})
        self.plant.wait_for("batches/DATED", expires="2090-03-04T23:59:59.999999Z")

    def test_order_follows_its_production(self):
        production, number = self.erp.plan_pumps(4)
        order = f"orders/{number}"
        self.plant.wait_for(order, life="created", quantity="4")
        for quantity in (8, 4):
            self.clerk.call("production.write", [production], {"quantity": quantity})
            self.plant.wait_for(order, quantity=str(quantity))
        self.clerk.create("stock.move", production_input=production, **self.erp.line("OIL", None, 2, "STO", "PROD"))
        eventually("the added input arrives", lambda: [line["planned"] for line in self.plant.state(order)["components"]] == ["4", "3"])
        self.plant.send("erp", f"{order}/request-release")
        eventually("Tryton has the release", lambda: self.clerk.read("production", production, "state") == "waiting")
        self.clerk.press("production", production, "cancel")
        self.plant.wait_for(order, life="cancelled")

    def test_product_with_an_unknown_unit_is_kept_and_blocks_nothing(self):
        self.erp.add_product("DIAMOND", "c")
        self.wait_for_problem("has no UN/ECE code")
        self.stocked("AFTER-DIAMOND")

    def test_every_write_may_lose_its_response(self):
        lot, planned, lost = self.stocked("LOST", product="HOUSING"), self.planned_housings(), set()

        def lose_once(request, forward):
            reply = forward()
            if writes(request) and request.json["method"] not in lost:
                return lost.add(request.json["method"])
            return reply

        Connector.fault = lose_once
        report = self.consume("LOST", "3")
        self.posted()
        self.assertGreaterEqual(lost, {"model.stock.move.create", "model.ir.note.create", "model.stock.move.do", "model.stock.move.write"})
        self.assertEqual(len(self.clerk.search("stock.move", [["lot", "=", lot]])), 2)
        self.assertEqual((self.erp.stock(lot, "STO"), self.planned_housings()), (7, planned - 3))
        self.plant.send("mes", f"orders/{self.order}/reverse-consumption", report=report)
        eventually("the plan is restored", lambda: self.planned_housings() == planned)
        self.assertEqual(self.erp.stock(lot, "STO"), 10)

    def test_returns_and_corrections_are_booked(self):
        lot = self.stocked("RETURNED", product="HOUSING")

        def expect(quantity):
            eventually(f"Tryton has {quantity}", lambda: self.erp.stock(lot, "STO") == quantity)

        def each(quantity):
            return {"quantity": str(quantity), "unit": "EA"}

        report = self.consume("RETURNED", "6")
        self.plant.send("mes", f"orders/{self.order}/return-consumption", report="PART", consumption=report, **each(1))
        expect(5)
        self.plant.send("mes", f"orders/{self.order}/reverse-consumption", report=report)
        expect(10)
        self.plant.send("wms", "batches/RETURNED/receive", material="HOUSING", stock="returns", receipt="RMA", **each(2))
        expect(12)
        self.plant.send("wms", "batches/RETURNED/reverse-receipt", receipt="RMA", reason="test")
        expect(10)
        self.plant.send("wms", "batches/REPACKED/made-from", report="M", material="HOUSING", inputs=[{"batch": "RETURNED"} | each(3)],
                        **each(3))
        expect(7)
        self.plant.send("wms", "shipments/RETURNED/report-departure", report="D", customer="K", lines=[{"batch": "RETURNED"} | each(4)])
        expect(3)
        self.plant.send("wms", "shipments/RETURNED/reverse", reason="test")
        expect(7)
        self.posted()

    def test_request_that_arrives_after_its_retry_books_nothing(self):
        lot, late = self.stocked("LATE", product="HOUSING"), []
        Connector.fault = lambda request, forward: forward() if late or b"move.do" not in request.body else late.append(forward)
        self.consume("LATE", "3")
        self.posted()
        late[0]()
        self.assertEqual(self.erp.stock(lot, "STO"), 7)

    def test_step_that_tryton_skips_is_not_posted(self):
        lot, skipped = self.stocked("SKIP", product="HOUSING"), iter([(200, {"id": 1, "result": None})])
        Connector.fault = lambda request, forward: b"move.do" in request.body and next(skipped, None) or forward()
        self.consume("SKIP", "3")
        self.posted()
        self.assertEqual(self.erp.stock(lot, "STO"), 7)

    def test_quantities_are_converted_but_never_rounded(self):
        lot, (_, order) = self.stocked("FINE", product="OIL"), self.plant.release_pumps(4)
        self.consume("FINE", "250", "OIL", "GRM", order)
        self.posted(order)
        self.consume("FINE", "0.125", "OIL", "KGM", order)
        self.plant.wait_for(f"orders/{order}", postings_refused=1)
        self.assertIn("not a multiple of 0.01 kg", str(self.plant.state(f"production-confirmations/{order}")))
        self.assertEqual(self.erp.stock(lot, "STO"), 9.75)
        self.assertEqual(str(self.plant.differences()).count("unposted_exception"), 1)

    def test_consumption_from_several_bins_and_without_a_lot(self):
        lot = self.stocked("BINS", product="HOUSING")
        self.erp.add_location("BIN-1", parent="STO")
        self.erp.move("HOUSING", lot, 6, "STO", "BIN-1")
        self.erp.add_product("SCREW", "u", lots=False)
        self.erp.move("SCREW", None, 50, "SUP", "STO")
        self.plant.wait_for("batches/SCREW", arrived="50")
        self.consume("BINS", "9")
        self.consume("", "8", "SCREW")
        self.posted()
        self.assertEqual((self.erp.stock(lot, "BIN-1"), self.erp.stock(lot, "STO")), (0, 1))
        self.assertIn(("", 8, "STO", "PROD"), self.erp.posted_by_millrace())
        self.assertNotRegex(str(self.plant.differences()), "BINS|SCREW")

    def test_output_and_confirmation_can_be_taken_back_after_the_production_is_done(self):
        production, order = self.plant.release_pumps(4)
        self.plant.send("mes", f"orders/{order}/report-production", report="P", batch="BACK", quantity="4", unit="EA")
        self.posted(order)
        self.plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, **{"yield": "4"})
        self.posted(order)
        self.assertEqual(self.clerk.read("production", production, "state"), "done")
        self.plant.send("mes", f"orders/{order}/cancel-confirmation", confirmation="C", reason="wrong order")
        self.plant.send("mes", f"orders/{order}/reverse-production", report="P")
        eventually("the output is reversed", lambda: ("BACK", 4, "STO", "PROD") in self.erp.posted_by_millrace())
        self.posted(order)
        confirmed, cancelled = self.erp.notes(production)
        self.assertIn("yield: 4", confirmed)
        self.assertIn("wrong order", cancelled)

    def test_overlapping_holds_free_only_what_they_blocked(self):
        lot = self.stocked("BOTH", **{SHELF_LIFE: DATE})
        self.erp.move("PUMP", lot, 1, "STO", "HOLD")  # blocked by the clerk
        self.place("BOTH", "PART", quantity="3", unit="EA")
        self.assertEqual(self.erp.stock(lot, "HOLD"), 4)
        self.place("BOTH", "WHOLE")
        self.assertEqual(self.erp.stock(lot, "HOLD"), 10)
        self.lift("BOTH", "WHOLE")
        self.assertEqual((self.erp.stock(lot, "HOLD"), self.clerk.read("stock.lot", lot, SHELF_LIFE)), (4, DATE))
        self.lift("BOTH", "PART")
        self.assertEqual((self.erp.stock(lot, "HOLD"), self.erp.stock(lot, "STO")), (1, 9))

    def test_hold_stops_a_packed_shipment(self):
        lot = self.stocked("PACKED")
        shipment = self.erp.assign_shipment("PUMP", lot, 4)
        self.assertEqual(self.clerk.press("stock.shipment.out", shipment, "pick", "pack"), "packed")
        self.place("PACKED", "AT-THE-DOOR")
        self.assertRaises(Refused, self.erp.ship, shipment)
        self.lift("PACKED", "AT-THE-DOOR")
        self.assertEqual(self.erp.ship(shipment), "done")
        self.plant.wait_for("batches/PACKED", shipped="4")
        self.place("PACKED", "TOO-LATE", status="enforced_with_escapes")
        self.assertEqual(self.plant.state("holds/TOO-LATE")["escaped"][0]["customer"], "NORDIC")
        self.assertEqual((self.erp.stock(lot, "HOLD"), self.erp.stock(lot, "CUS")), (6, 4))

    def shipments_in_recall(self, batch):
        recall = self.plant.cluster.get(f"/v1/views/hold-preview?plant={PLANT}&batch={batch}")
        return [(line["customer"], line["quantity"]) for line in recall["shipments"]]

    def sell(self, lot, quantity):
        self.assertEqual(self.erp.ship(self.erp.assign_shipment("PUMP", lot, quantity)), "done")

    def test_sale_before_the_usage_decision_is_recorded(self):
        self.plant.send("wms", "batches/UNDECIDED/receive", material="PUMP", quantity="10", unit="EA", stock="quality_inspection")
        eventually("Tryton has the receipt", lambda: ("UNDECIDED", 10, "SUP", "STO") in self.erp.posted_by_millrace())
        lot = self.erp.lot("PUMP", "UNDECIDED")
        self.sell(lot, 4)
        self.plant.wait_for("batches/UNDECIDED", shipped="4")
        self.assertEqual(self.shipments_in_recall("UNDECIDED"), [("NORDIC", "4")])
        self.wait_for_problem("batch.not_released")
        self.place("UNDECIDED", "UNDECIDED", status="enforced_with_escapes")
        self.assertEqual((self.erp.stock(lot, "HOLD"), self.erp.stock(lot, "CUS")), (6, 4))

    def test_sale_of_reserved_stock_is_recorded(self):
        self.erp.add_product("VALVE", "u")
        lot = self.stocked("RESERVED", product="VALVE")
        self.plant.send("erp", "orders/VALVES/create", material="PUMP", quantity="1", unit="EA",
                        components=[{"material": "VALVE", "quantity": "10", "unit": "EA", "fixed": True}])
        self.plant.send("erp", "orders/VALVES/request-release")
        self.plant.wait_for("batches/RESERVED", allocatable="0")
        self.assertEqual(self.erp.ship(self.erp.assign_shipment("VALVE", lot, 4)), "done")
        self.plant.wait_for("batches/RESERVED", shipped="4")
        self.assertEqual(self.shipments_in_recall("RESERVED"), [("NORDIC", "4")])
        self.assertLessEqual(sum(int(one["quantity"]) for one in self.plant.state("batches/RESERVED").get("reservations", [])), 6)
        self.assertEqual((self.erp.stock(lot, "STO"), self.erp.stock(lot, "CUS")), (6, 4))

    def test_sale_that_is_read_after_the_hold_is_an_escape(self):
        lot = self.stocked("GONE")
        Connector.fault = lambda request, forward: None  # no response, so neither side hears of the other
        self.sell(lot, 4)
        self.plant.send("qms", "batches/GONE/place-hold", hold="GONE", reason="test")
        Connector.fault = None
        self.plant.wait_for("holds/GONE", status="enforced_with_escapes", recall=True)
        self.assertEqual([(one["customer"], one["quantity"]) for one in self.plant.state("holds/GONE")["escaped"]], [("NORDIC", "4")])
        self.assertEqual(self.shipments_in_recall("GONE"), [("NORDIC", "4")])
        self.assertEqual((self.erp.stock(lot, "HOLD"), self.erp.stock(lot, "CUS")), (6, 4))
        self.assertNotIn("GONE", str(self.plant.differences()))

    def test_partial_hold_spares_picked_stock_or_waits_for_its_shipment(self):
        lot = self.stocked("PICKED")
        shipment = self.erp.assign_shipment("PUMP", lot, 4)
        self.assertEqual(self.clerk.press("stock.shipment.out", shipment, "pick"), "picked")
        self.place("PICKED", "FITS", quantity="3", unit="EA")
        self.assertEqual([self.erp.stock(lot, code) for code in ("HOLD", "STO", "OUT")], [3, 3, 4])
        self.plant.send("qms", "batches/PICKED/place-hold", hold="OVER", reason="test", quantity="5", unit="EA")
        eventually("the hold waits", lambda: "can still ship lot PICKED" in str(self.plant.cluster.get(f"/v1/endpoints?plant={PLANT}")))
        self.assertNotEqual(self.plant.state("holds/OVER")["status"], "enforced")
        self.clerk.press("stock.shipment.out", shipment, "cancel")
        self.plant.wait_for("holds/OVER", status="enforced")
        self.assertEqual(self.erp.stock(lot, "HOLD"), 8)

    def test_hold_survives_an_edited_date_and_a_second_record_of_the_lot(self):
        first, lost = self.stocked("RENEW"), []
        self.place("RENEW", "RENEW")
        Connector.fault = lambda request, forward: forward() if lost or not writes(request) else lost.append(forward())

        def wait_until_stopped(lot):
            eventually("the lot is expired", lambda: self.clerk.read("stock.lot", lot, SHELF_LIFE) not in (None, DATE))

        self.clerk.call("stock.lot.write", [first], {SHELF_LIFE: DATE})
        wait_until_stopped(first)
        Connector.fault = lambda request, forward: None  # Tryton refuses the receipt once Millrace has stopped the new record
        second, = self.erp.receive(("PUMP", "RENEW", 5))
        Connector.fault = None
        wait_until_stopped(second)
        self.assertRaises(Refused, self.erp.move, "PUMP", second, 5, "STO", "CUS")
        self.lift("RENEW", "RENEW")
        self.assertEqual([self.clerk.read("stock.lot", lot, SHELF_LIFE) for lot in (first, second)], [DATE, None])

    def test_frozen_date_fails_the_hold_but_not_a_posting(self):
        production, order = self.plant.release_pumps(4)
        lot, frozen = self.stocked("FROZEN"), (200, {"id": 1, "error": ["UserError", ["The period is closed.", ""]]})
        Connector.fault = lambda request, forward: frozen if b"stock.lot.write" in request.body else forward()
        self.plant.send("qms", "batches/FROZEN/place-hold", hold="FROZEN", reason="test")
        self.wait_for_problem("The period is closed")
        self.plant.send("mes", f"orders/{order}/report-production", report="P", batch="FROZEN", quantity="4", unit="EA")
        self.plant.wait_for_postings(order, 1)
        self.assertEqual(self.erp.moves(["production_output", "=", production]), [("FROZEN", 4, "PROD", "STO")])
        self.assertEqual(self.erp.stock(lot, "HOLD"), 14)
        self.assertNotEqual(self.plant.state("holds/FROZEN")["status"], "enforced")

    def test_hold_is_not_enforced_before_the_stock_is_in_tryton(self):
        busy = 200, {"id": 1, "error": ["ConcurrencyException", ["busy"]]}
        Connector.fault = lambda request, forward: busy if b"stock.lot.create" in request.body else forward()
        self.plant.send("wms", "batches/EARLY/receive", material="PUMP", quantity="5", unit="EA")
        self.plant.send("qms", "batches/EARLY/place-hold", hold="EARLY", reason="test")
        eventually("the hold waits for the stock", lambda: "after the lot's open postings" in str(self.plant.state("holds/EARLY")))
        self.assertNotEqual(self.plant.state("holds/EARLY")["status"], "enforced")
        Connector.fault = None
        self.plant.wait_for("holds/EARLY", status="enforced")
        self.assertEqual(self.erp.stock(self.erp.lot("PUMP", "EARLY"), "HOLD"), 5)

    def test_lot_number_that_two_products_share(self):
        pumps, oil = self.stocked("TWIN"), self.stocked("TWIN", product="OIL", batch="TWIN@OIL")
        self.place("TWIN@OIL", "TWIN")
        self.assertEqual((self.erp.stock(pumps, "HOLD"), self.erp.stock(oil, "HOLD")), (0, 10))

    def test_scrap_on_either_side_and_a_split_count_once(self):
        lot = self.stocked("SCRAP")
        self.plant.send("wms", "batches/SCRAP/post-movement", posting="S", movement="551", quantity="2", unit="EA")
        self.plant.send("wms", "batches/SCRAP/split", posting="T", batch="SCRAP-B", quantity="3", unit="EA")
        eventually("the split is booked", lambda: ("SCRAP-B", 3, "lost_found", "STO") in self.erp.posted_by_millrace())
        self.erp.move("PUMP", lot, 1, "STO", "lost_found")
        self.plant.wait_for("batches/SCRAP", allocatable="4")
        self.assertEqual(self.erp.stock(lot, "STO"), 4)
        self.assertNotIn("SCRAP", str(self.plant.differences()))


if __name__ == "__main__":
    unittest.main()
