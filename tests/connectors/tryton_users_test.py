"""Holds and recalls stay true while people work in a real Tryton. Outcomes are read from Tryton's own records."""

import contextlib
import datetime
import json
import os
import sqlite3
import sys
import time
import unittest

from millrace_cluster import LEVEL_3, PATIENCE_S, PROGRAM, ROOT, eventually

sys.path.insert(0, str(ROOT / "tests/counterparts/tryton"))
from connected_plant import PLANT, connected_plant  # noqa: E402
from tryton_server import Refused, Warned, installed  # noqa: E402

SHELF_LIFE = "shelf_life_expiration_date"


def days_from_now(days):
    day = datetime.date.today() + datetime.timedelta(days)
    return {"__class__": "date", "year": day.year, "month": day.month, "day": day.day}


class Steps:
    program = PROGRAM
    settings = {}

    @classmethod
    def setUpClass(cls):
        cls.plant = cls.enterClassContext(connected_plant(1, program=cls.program, overlap_s="15", **cls.settings))
        cls.erp, cls.clerk, cls.cluster = cls.plant.erp, cls.plant.erp.clerk, cls.plant.cluster

    def new_lot(self, number, product="PUMP"):
        return self.clerk.create("stock.lot", number=number, product=self.erp.products[product]["product"])

    def stocked(self, number, quantity=10, product="PUMP"):
        lot = self.new_lot(number, product)
        self.erp.move(product, lot, quantity, "SUP", "STO")
        self.plant.wait_for(f"batches/{number}", arrived=str(quantity))
        return lot

    def place(self, batch, status="enforced", **scope):
        self.plant.send("qms", f"batches/{batch}/place-hold", hold=batch, reason="test", **scope)
        self.plant.wait_for(f"holds/{batch}", status=status)

    def lift(self, batch):
        self.plant.send("qms", f"batches/{batch}/release-hold", hold=batch, reason="test")
        self.plant.wait_for(f"holds/{batch}", status="released")

    def recall(self, batch):
        """The first response for which the input has caught up."""
        def current():
            got = self.cluster.get(f"/v1/views/recall?plant={PLANT}&batch={batch}")
            return got if got["inputs"][0]["current"] else None

        return eventually("the input catches up", current)

    def complete_recall(self, batch):
        try:
            got = eventually("the recall is complete", lambda: (found := self.recall(batch))["complete"] and found)
        except AssertionError as failure:
            failure.add_note(str(self.recall(batch)["incomplete"]))
            raise
        return [lot["batch"] for lot in got["batches"]], [(line["batch"], line["quantity"]) for line in got["shipments"]]

    def stock(self, batch):
        return sum(float(line["quantity"]) for line in self.plant.state(f"batches/{batch}").get("stock", []))

    def kept(self, text):
        path = f"/v1/plants/{PLANT}/endpoints/erp/rejected"
        return eventually(f"a kept record says '{text}'", lambda: [r for r in self.cluster.get(path)["items"] if text in r["reason"]])

    def discard(self, text):
        record, = self.kept(text)
        self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="test")


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Users(Steps, unittest.TestCase):
    def production(self, name, quantity, stock=10):
        housings, pumps = self.stocked(name, stock, "HOUSING"), self.new_lot(f"{name}-P")
        production, order = self.erp.start_pumps(quantity, housings, pumps)
        self.plant.wait_for(f"orders/{order}", life="released")
        return housings, pumps, production, order

    def consume(self, order, batch, quantity, report="R"):
        self.plant.send("mes", f"orders/{order}/report-consumption", report=report, material="HOUSING", batch=batch, quantity=quantity,
                        unit="EA")

    def test_goods_made_in_tryton_are_recalled_and_held(self):
        _, pumps, production, order = self.production("MADE", 6)
        self.clerk.press("production", production, "assign_try", "run")
        self.assertIn(f"the ERP issued 6 EA of lot hamburg/MADE to order {order}, and no output", str(self.recall("MADE")["incomplete"]))
        self.clerk.press("production", production, "done")
        self.erp.move("PUMP", pumps, 2, "STO", "CUS")
        self.assertEqual(self.complete_recall("MADE"), (["MADE", "MADE-P"], [("MADE-P", "2")]))
        self.plant.wait_for(f"orders/{order}", life="technically_completed")
        self.place("MADE", "enforced_with_escapes")
        self.assertRaises(Refused, self.erp.move, "PUMP", pumps, 4, "HOLD", "CUS")
        self.assertEqual((self.erp.stock(pumps, "HOLD"), self.plant.state("holds/MADE")["lots"]), (4, 2))

    def make(self, source, output):
        """Each is a product and its lot."""
        erp = self.erp
        production = self.clerk.create(
            "production", quantity=10, warehouse=erp.locations["WH"], location=erp.locations["PROD"], **erp.products[output[0]],
            inputs=[["create", [erp.line(*source, 10, "STO", "PROD")]]], outputs=[["create", [erp.line(*output, 10, "PROD", "STO")]]])
        self.assertEqual(self.clerk.press("production", production, "wait", "assign_try", "run", "done"), "done")

    def test_product_without_lots_passes_a_hold_only_to_what_was_made_later(self):
        self.erp.add_product("SYRUP", "u", lots=False)
        for number in 1, 2:
            self.make(("HOUSING", self.stocked(f"SUGAR{number}", product="HOUSING")), ("SYRUP", None))
            self.make(("SYRUP", None), ("PUMP", jam := self.new_lot(f"JAM{number}")))
            self.erp.move("PUMP", jam, number, "STO", "CUS")
            self.plant.wait_for(f"batches/JAM{number}", shipped=str(number), inputs=1)
        self.assertEqual(self.complete_recall("SUGAR2"), (["SUGAR2", "SYRUP", "JAM2"], [("JAM2", "2")]))
        self.place("SUGAR2", "enforced_with_escapes")
        self.assertEqual([self.erp.stock(self.erp.lot("PUMP", lot), "HOLD") for lot in ("JAM1", "JAM2")], [0, 8])
        self.lift("SUGAR2")

    def test_planner_finishes_what_the_mes_consumed_for(self):
        housings, _, production, order = self.production("HALF", 6)
        self.consume(order, "HALF", "6")
        self.plant.wait_for_postings(order, 1)
        self.assertEqual(self.clerk.press("production", production, "assign_try", "run", "done"), "done")
        self.assertEqual(self.complete_recall("HALF"), (["HALF", "HALF-P"], []))
        self.assertEqual((self.stock("HALF"), self.erp.stock(housings, "STO")), (4, 4))

    def test_planner_and_mes_report_the_same_consumption(self):
        housings, _, production, order = self.production("TWICE", 5, stock=20)
        self.clerk.press("production", production, "assign_try", "run")
        self.consume(order, "TWICE", "4")
        self.consume(order, "TWICE", "1", "R2")
        self.plant.wait_for_postings(order, 2)
        self.assertEqual((self.stock("TWICE"), self.erp.stock(housings, "STO")), (15, 15))
        self.assertEqual(self.complete_recall("TWICE"), (["TWICE"], []))
        balance = self.recall("TWICE")["batches"][0]["balance"]
        self.assertEqual((balance["entered"], balance["consumed"]), ("20", "5"))

    def test_report_beyond_the_rest_of_a_planners_move_is_left_to_a_person(self):
        housings, _, production, order = self.production("REST", 5, stock=20)
        self.clerk.press("production", production, "assign_try", "run")
        self.consume(order, "REST", "4")
        self.consume(order, "REST", "2", "R2")
        self.plant.wait_for(f"orders/{order}", postings_refused=1)
        self.assertEqual(self.erp.stock(housings, "STO"), 15)
        self.plant.send("mes", f"orders/{order}/reverse-consumption", report="R2")
        self.plant.send("erp", f"production-confirmations/{order}/cancel", kind="consumption", report="R2", reason="booked by hand")
        self.plant.wait_for(f"orders/{order}", movements_open=0, postings_open=0, postings_refused=0)

    def test_consumption_that_may_be_a_further_one_is_left_to_a_person(self):
        housings, _, production, order = self.production("DOUBT", 8, stock=20)
        line = self.erp.line("HOUSING", housings, 3, "STO", "PROD")
        self.clerk.press("stock.move", self.clerk.create("stock.move", production_input=production, **line), "do")
        self.consume(order, "DOUBT", "3")
        self.plant.wait_for(f"orders/{order}", postings_refused=1)
        self.assertIn("A user has already posted", str(self.plant.state(f"production-confirmations/{order}")))
        self.plant.send("mes", f"orders/{order}/reverse-consumption", report="R")
        self.plant.send("erp", f"production-confirmations/{order}/cancel", kind="consumption", report="R", reason="booked by hand")
        self.plant.wait_for(f"orders/{order}", movements_open=0, postings_open=0, postings_refused=0)
        self.recall("DOUBT")
        self.assertEqual((self.stock("DOUBT"), self.erp.stock(housings, "STO")), (17, 17))

    def test_count_across_stock_lines(self):
        self.plant.send("wms", "batches/COUNT/receive", material="PUMP", quantity="5", unit="EA", location="LINE")
        eventually("Tryton has the receipt", lambda: ("COUNT", 5, "SUP", "STO") in self.erp.posted_by_millrace())
        lot = self.erp.lot("PUMP", "COUNT")
        self.erp.move("PUMP", lot, 2, "lost_found", "STO")
        self.plant.wait_for("batches/COUNT", allocatable="7")
        self.erp.move("PUMP", lot, 7, "STO", "lost_found")
        self.plant.wait_for("batches/COUNT", allocatable="0", counted="-5")

    def test_held_stock_that_is_counted_out_is_an_escape(self):
        lot = self.stocked("OUT")
        self.place("OUT")
        self.erp.move("PUMP", lot, 3, "HOLD", "lost_found")
        self.assertIn("3 EA of lot hamburg/OUT missing", str(self.recall("OUT")["incomplete"]))
        self.plant.wait_for("holds/OUT", status="enforced_with_escapes", recall=True)
        self.assertEqual([one["quantity"] for one in self.plant.state("holds/OUT")["escaped"]], ["3"])

    def test_another_warehouse_is_a_gap_until_it_is_explained(self):
        self.erp.add_warehouse("WH2")
        self.erp.move("PUMP", self.stocked("AWAY", 1000), 6, "STO", "WH2-STO")
        got = self.recall("AWAY")
        self.assertEqual([(line["customer"], line["quantity"]) for line in got["shipments"]], [("site/WH2", "6")])
        self.assertIn("went to site/WH2", str(got["incomplete"]))
        self.place("AWAY", "enforced_with_escapes")
        self.plant.send("qms", "batches/AWAY/explain-difference", explanation="E", order=got["shipments"][0]["shipment"],
                        reason="WH2 has blocked all six", signature={"meaning": "approval", "reason": "reviewed"})
        self.complete_recall("AWAY")

    def test_what_another_warehouse_does_with_a_lot_is_a_gap(self):
        self.erp.add_warehouse("WH3")
        lot = self.stocked("THERE")
        self.erp.move("PUMP", self.new_lot("ONLY-THERE"), 5, "SUP", "WH3-STO")
        for source, target, reason in (("SUP", "WH3-STO", "WH3 has received 2 EA of lot THERE"), ("WH3-STO", "CUS", "WH3 has sold 2 EA")):
            self.erp.move("PUMP", lot, 2, source, target)
            self.assertFalse(self.recall("THERE")["complete"])
            self.discard(reason)
        self.assertEqual((self.complete_recall("THERE"), self.stock("THERE")), ((["THERE"], []), 10))

    def test_cancelled_move_is_kept_and_is_no_restore(self):
        """Only Tryton 7 lets a user cancel and then delete a done move, so the test changes the database."""
        lot = self.stocked("CANCEL")
        self.erp.move("PUMP", lot, 3, "STO", "CUS")
        self.recall("CANCEL")

        def change(statement):
            with contextlib.closing(sqlite3.connect(self.plant.server.database, timeout=PATIENCE_S)) as database, database:
                database.execute(f"{statement} WHERE lot = {lot} AND quantity = 3")

        change("UPDATE stock_move SET state = 'cancelled', write_date = datetime('now')")
        self.discard("has cancelled stock.move")
        self.complete_recall("CANCEL")
        change("DELETE FROM stock_move")
        self.assertEqual(self.recall("CANCEL")["incomplete"], [])

    def test_renumbered_lot_is_sold_and_released(self):
        lot = self.stocked("OLD")
        self.clerk.call("stock.lot.write", [lot], {"number": "NEW"})
        self.erp.move("PUMP", lot, 4, "STO", "CUS")
        self.assertEqual(self.complete_recall("OLD"), (["OLD"], [("OLD", "4")]))
        self.place("OLD", "enforced_with_escapes")
        self.clerk.call("stock.lot.write", [lot], {"number": "NEWER"})
        self.lift("OLD")
        self.assertEqual((self.erp.stock(lot, "STO"), self.clerk.read("stock.lot", lot, SHELF_LIFE)), (6, None))
        self.plant.wait_for("batches/OLD", erp_id="NEWER")
        self.erp.move("PUMP", self.new_lot("OLD"), 1, "SUP", "STO")
        self.plant.wait_for("batches/OLD@PUMP", arrived="1")

    def test_returns(self):
        lot = self.stocked("BACK")
        self.erp.move("PUMP", lot, 1, "STO", "SUP")
        self.erp.move("PUMP", lot, 4, "STO", "CUS")
        self.assertEqual(self.recall("BACK")["batches"][0]["balance"]["returned"], "1")
        self.place("BACK", "enforced_with_escapes")
        move = self.erp.admin.create("stock.move", **self.erp.line("PUMP", lot, 2, "CUS", "STO"))
        with self.assertRaises(Warned) as warning:
            self.erp.admin.press("stock.move", move, "do")
        self.erp.admin.confirm(warning.exception)
        self.erp.admin.press("stock.move", move, "do")
        eventually("the return is blocked", lambda: self.erp.stock(lot, "HOLD") == 7)
        stray = self.new_lot("STRAY")
        self.clerk.call("stock.lot.write", [stray], {SHELF_LIFE: days_from_now(9)})  # a return starts no shelf life of its own
        self.erp.move("PUMP", stray, 1, "CUS", "STO")
        self.assertIn("STRAY", str(self.recall("BACK")["incomplete"]))
        self.plant.wait_for("batches/STRAY", allocatable="1")
        self.plant.send("qms", "batches/STRAY/explain-difference", explanation="E", material="PUMP", reason="another lot",
                        signature={"meaning": "approval", "reason": "reviewed"})

    def test_block_that_a_user_removes_is_restored(self):
        lot = self.stocked("LAPSE")
        self.place("LAPSE", quantity="4", unit="EA")
        self.erp.move("PUMP", lot, 4, "HOLD", "STO")
        eventually("the lapse is recorded", lambda: "only 0 of the 4" in str(self.plant.state("holds/LAPSE").get("last_lapse")))
        self.plant.wait_for("holds/LAPSE", status="enforced")
        self.assertEqual(self.erp.stock(lot, "HOLD"), 4)
        eventually("it is verified", lambda: self.plant.send("qms", "holds/LAPSE/verify")["systems"][0]["proof"] == "verified")
        self.lift("LAPSE")
        self.assertEqual(self.erp.stock(lot, "STO"), 10)

    def test_date_of_an_open_hold_is_no_surplus_of_a_released_one(self):
        lot = self.stocked("COVERED")
        self.place("COVERED")
        self.plant.send("qms", "batches/COVERED/place-hold", hold="PART", reason="test", quantity="10", unit="EA")
        self.plant.wait_for("holds/PART", status="enforced")
        self.lift("COVERED")
        self.erp.move("PUMP", lot, 1, "lost_found", "STO")
        self.plant.wait_for("batches/COVERED", counted="1")
        for _ in range(3):
            self.plant.send("qms", "holds/COVERED/verify")
            self.assertEqual(self.plant.state("holds/COVERED")["status"], "released")
        self.plant.send("qms", "batches/COVERED/release-hold", hold="PART", reason="test")
        self.plant.wait_for("holds/PART", status="released")
        self.assertEqual((self.erp.stock(lot, "STO"), self.clerk.read("stock.lot", lot, SHELF_LIFE)), (11, None))

    def test_dead_letter_does_not_hide_a_lapse(self):
        lot = self.stocked("HIDDEN")
        self.plant.send("wms", "batches/HIDDEN/post-movement", posting="S", movement="551", quantity="0.5", unit="EA")
        letter, = eventually("the posting is refused", lambda: [one for one in self.plant.problems() if "not a multiple" in str(one)])
        self.addCleanup(self.cluster.request, "POST", f"/v1/deadletters/{letter['id']}/discard", {"reason": "test"})
        self.place("HIDDEN", quantity="4", unit="EA")
        self.erp.move("PUMP", lot, 1, "HOLD", "STO")
        eventually("the lapse is recorded", lambda: "only 3 of the 4" in str(self.plant.state("holds/HIDDEN").get("last_lapse")))

    def test_sale_that_is_read_after_the_lot_has_expired_is_recalled(self):
        lot = self.clerk.create("stock.lot", number="AGED", product=self.erp.products["PUMP"]["product"], **{SHELF_LIFE: days_from_now(-2)})
        for quantity, source, target in ((10, "SUP", "STO"), (4, "STO", "CUS")):
            line = self.erp.line("PUMP", lot, quantity, source, target)
            self.clerk.press("stock.move", self.clerk.create("stock.move", effective_date=days_from_now(-3), **line), "do")
        self.plant.wait_for("batches/AGED", arrived="10")
        self.assertEqual([line["quantity"] for line in self.recall("AGED")["shipments"]], ["4"])

    def test_edited_date_is_a_lapse(self):
        lot = self.stocked("DATE")
        self.place("DATE")
        self.clerk.call("stock.lot.write", [lot], {SHELF_LIFE: days_from_now(9)})
        eventually("the lapse is recorded", lambda: "shelf life" in str(self.plant.state("holds/DATE").get("last_lapse")))
        self.plant.wait_for("holds/DATE", status="enforced")
        self.assertEqual(self.clerk.read("stock.lot", lot, SHELF_LIFE)["year"], 1970)

    def test_closed_period_is_named_with_its_remedy(self):
        lot = self.new_lot("CLOSED")
        move = self.clerk.create("stock.move", effective_date=days_from_now(-9), **self.erp.line("PUMP", lot, 10, "SUP", "STO"))
        self.clerk.press("stock.move", move, "do")
        period = self.erp.admin.create("stock.period", date=days_from_now(-5), company=self.erp.admin.company)
        self.erp.admin.press("stock.period", period, "close")
        self.plant.wait_for("batches/CLOSED", arrived="10")
        self.place("CLOSED", "partially_enforced")
        eventually("it names the remedy", lambda: "can still ship the lot. If a stock period" in str(self.plant.state("holds/CLOSED")))
        self.erp.admin.press("stock.period", period, "draft")
        self.cluster.request("POST", "/v1/deadletters/retry?endpoint=erp", {})
        self.plant.wait_for("holds/CLOSED", status="enforced")
        self.assertEqual(self.erp.admin.press("stock.period", period, "close"), "closed")
        self.assertRaises(Refused, self.erp.move, "PUMP", lot, 1, "HOLD", "CUS")

    def test_product_keeps_what_another_system_defined(self):
        self.plant.wait_for("materials/PUMP", base_unit="EA")
        self.plant.send("plm", "materials/PUMP/define", revision="1", base_unit="EA", shelf_life_days=3000, group="G",
                        routing=[{"operation": "0010"}])
        template = self.erp.admin.call("product.template.search", [["code", "=", "PUMP"]])
        self.erp.admin.call("product.template.write", template, {"name": "Renamed"})
        self.plant.wait_for("materials/PUMP", description="Renamed", shelf_life_days=3000, group="G")
        revision, = self.plant.state("materials/PUMP")["revisions"]
        self.assertEqual((len(revision["routing"]), len(revision["components"])), (1, 2))

    def test_production_that_is_cancelled_before_its_release_arrives_leaves_no_dead_letter(self):
        outbox = f"/v1/endpoints/{PLANT}/erp"
        self.stocked("CROSS", product="HOUSING")
        self.assertEqual(self.cluster.request("POST", f"{outbox}/pause", {"until": "2090-01-01T00:00:00Z", "reason": "test"}).status, 200)
        production, order = self.erp.start_pumps(1, self.erp.lot("HOUSING", "CROSS"), self.new_lot("CROSS-P"))
        eventually("the release is enqueued", lambda: self.cluster.get(outbox)["waiting"])
        self.clerk.press("production", production, "cancel")
        self.cluster.request("POST", f"{outbox}/pause", {"reason": "test"})
        self.plant.wait_for(f"orders/{order}", life="cancelled")
        eventually("the outbox is empty", lambda: not self.cluster.get(outbox)["waiting"])
        self.assertNotIn("is cancelled in Tryton", str(self.plant.problems()))

    def test_release_of_an_order_that_stays_open_a_day_after_the_cancellation_is_rejected(self):
        self.stocked("UNREAD", product="HOUSING")
        production = self.clerk.create("production", quantity=1, warehouse=self.erp.locations["WH"], location=self.erp.locations["PROD"],
                                       **self.erp.products["HOUSING"])
        number = self.clerk.read("production", production, "number")
        with contextlib.closing(sqlite3.connect(self.plant.server.database, timeout=PATIENCE_S)) as database, database:
            database.execute("UPDATE production SET state = 'cancelled', write_date = datetime('now', '-25 hours') WHERE id = ?",
                             [production])
        # The input does not end an order with another id, as if the endpoint had no input.
        self.plant.send("erp", "orders/UNREAD/create", material="HOUSING", quantity="1", unit="EA", erp_id=number,
                        operations=[{"operation": "0010"}])
        self.plant.send("erp", "orders/UNREAD/request-release")
        letter, = eventually("the release is a dead letter",
                             lambda: [one for one in self.plant.problems() if f"{number} is cancelled in Tryton." in str(one)])
        self.assertEqual(self.cluster.request("POST", f"/v1/deadletters/{letter['id']}/discard", {"reason": "test"}).status, 200)

    def test_production_that_is_done_before_its_release_completes_the_order(self):
        production = self.clerk.create("production", quantity=1, warehouse=self.erp.locations["WH"], location=self.erp.locations["PROD"],
                                       **self.erp.products["OIL"])
        order = f"orders/{self.clerk.read('production', production, 'number')}"
        self.plant.wait_for(order, life="created")
        self.plant.send("qms", f"{order}/place-hold", hold="WAIT", reason="keeps the release from passing")
        self.assertEqual(self.clerk.press("production", production, "wait", "assign_try", "run", "done"), "done")
        self.plant.wait_for(order, life="technically_completed")


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Edits(Steps, unittest.TestCase):
    def move_of(self, lot, **ends):
        clauses = [[side, "=", self.erp.locations[code]] for side, code in ends.items()]
        return self.clerk.call("stock.move.search", [["lot", "=", lot], *clauses])

    def test_other_lot_on_a_done_sale_is_a_change(self):
        first, second = self.stocked("SOLD-1"), self.stocked("SOLD-2")
        self.erp.move("PUMP", first, 3, "STO", "CUS")
        self.recall("SOLD-1")
        sale = self.move_of(first, to_location="CUS")
        for lot, left in ((second, (10, 7)), (first, (7, 10))):
            self.clerk.call("stock.move.write", sale, {"lot": lot})
            self.assertEqual(self.complete_recall("SOLD-2"), (["SOLD-2"], [("SOLD-2", "3")]))
            self.assertEqual((self.stock("SOLD-1"), self.stock("SOLD-2")), left)

    def test_hold_follows_a_receipt_to_its_new_lot(self):
        first, second = self.stocked("LABEL-1"), self.new_lot("LABEL-2")
        self.place("LABEL-1")
        self.clerk.call("stock.move.write", self.move_of(first, from_location="SUP"), {"lot": second})
        self.assertEqual(self.complete_recall("LABEL-1")[0], ["LABEL-1", "LABEL-2"])
        self.plant.wait_for("holds/LABEL-1", status="enforced", lots=2)
        self.assertEqual((self.erp.stock(second, "HOLD"), self.stock("LABEL-1"), self.stock("LABEL-2")), (10, 0, 10))
        self.assertRaises(Refused, self.erp.move, "PUMP", second, 1, "HOLD", "CUS")
        self.lift("LABEL-1")

    @contextlib.contextmanager
    def between_two_polls(self):
        self.cluster.live.stop()
        try:
            yield
        finally:
            self.cluster.start()

    def test_sale_of_a_relabelled_held_lot_before_the_next_poll_is_an_escape(self):
        """Part of the first lot is gone, so the receipt cannot be taken back. That must not keep the hold from following it."""
        for name, sold_before in (("SLIP", 0), ("SLIP-PART", 2)):
            first, second = self.stocked(name), self.new_lot(f"{name}-2")
            if sold_before:
                self.erp.move("PUMP", first, sold_before, "STO", "CUS")
            self.recall(name)
            self.place(name, "enforced_with_escapes" if sold_before else "enforced")
            with self.between_two_polls():
                self.clerk.call("stock.move.write", self.move_of(first, from_location="SUP"), {"lot": second})
                self.erp.move("PUMP", second, 4, "STO", "CUS")
            eventually("the sale is an escape", lambda: (f"{name}-2", "4") in [
                (one["batch"], one["quantity"]) for one in self.plant.state(f"holds/{name}").get("escaped", [])])
            eventually("the rest is blocked", lambda: self.erp.stock(second, "HOLD") == 6)
            self.assertRaises(Refused, self.erp.move, "PUMP", second, 1, "HOLD", "CUS")
        self.discard("Only 8")

    def gaps(self, batch):
        return [reason.partition("did not report ")[2].partition(";")[0] for reason in self.recall(batch)["incomplete"]]

    def test_corrected_input_loses_its_link_and_gets_it_back(self):
        first, second, _ = (self.stocked(name, product="HOUSING") for name in ("FIX-1", "FIX-2", "FIX-3"))
        production, order = self.erp.start_pumps(6, first, self.new_lot("FIX-P"))
        self.plant.wait_for(f"orders/{order}", life="released")
        with self.between_two_polls():  # otherwise the order may follow the new quantity
            self.clerk.call("stock.move.write", self.move_of(first, to_location="PROD"), {"quantity": 3})
            self.clerk.press("production", production, "assign_try", "run", "done")
        for lot, linked, unlinked in ((first, "FIX-1", "FIX-2"), (second, "FIX-2", "FIX-1"), (first, "FIX-1", "FIX-2")):
            self.clerk.call("stock.move.write", self.clerk.call("stock.move.search", [["production_input", "=", production]]), {"lot": lot})
            self.assertEqual(self.complete_recall(linked)[0], [linked, "FIX-P"])
            self.assertEqual(([one["batch"] for one in self.recall(unlinked)["batches"]], self.gaps("FIX-3")),
                             ([unlinked], ["3 EA of HOUSING"]))
        self.plant.send("qms", "batches/FIX-P/explain-difference", explanation="E", material="HOUSING", reason="three pumps have none",
                        signature={"meaning": "approval", "reason": "reviewed"})

    def run_with_a_cancelled_input(self, product, made, component, lot, used):
        production = self.clerk.create(
            "production", quantity=made, warehouse=self.erp.locations["WH"], location=self.erp.locations["PROD"],
            inputs=[["create", [self.erp.line(component, one, used, "STO", "PROD") for one in (lot, None)]]],
            outputs=[["create", [self.erp.line(product, self.new_lot(f"{product}-{made}", product), made, "PROD", "STO")]]],
            **self.erp.products[product])
        self.clerk.press("production", production, "wait")
        rest = self.clerk.call("stock.move.search", [["production_input", "=", production], ["lot", "=", None]])
        self.clerk.call("stock.move.cancel", rest)
        self.assertEqual(self.clerk.press("production", production, "assign_try", "run"), "running")
        return production

    def test_unseen_production_with_one_input_done_and_an_equal_one_cancelled_is_judged_by_its_bom(self):
        """The cancelled move is either the rest of the plan, or the whole plan that the done move has replaced."""
        for code in ("SHAFT", "ROTOR", "NO-BOM"):
            self.erp.add_product(code, "u")
        self.erp.add_bom("ROTOR", {"SHAFT": 1})
        shafts, _ = (self.stocked(name, 20, "SHAFT") for name in ("HALF-1", "HALF-2"))
        with self.between_two_polls():
            for product, made, used in (("ROTOR", 6, 3), ("ROTOR", 4, 4), ("NO-BOM", 2, 2)):
                production = self.run_with_a_cancelled_input(product, made, "SHAFT", shafts, used)
                self.assertEqual(self.clerk.press("production", production, "done"), "done")
        self.assertEqual(sorted(self.gaps("HALF-2")), ["2 EA of SHAFT", "3 EA of SHAFT"])

    def test_production_that_is_first_read_while_it_runs_needs_its_own_inputs(self):
        """A pump's BOM has housings and oil, but this production uses neither."""
        self.erp.add_product("KIT", "u")
        kits = self.stocked("KITS", product="KIT")
        self.stocked("UNUSED", product="OIL")
        with self.between_two_polls():
            production = self.clerk.create(
                "production", quantity=4, warehouse=self.erp.locations["WH"], location=self.erp.locations["PROD"],
                inputs=[["create", [self.erp.line("KIT", kits, 4, "STO", "PROD")]]],
                outputs=[["create", [self.erp.line("PUMP", self.new_lot("KITS-P"), 4, "PROD", "STO")]]], **self.erp.products["PUMP"])
            self.assertEqual(self.clerk.press("production", production, "wait", "assign_try", "run"), "running")
        order = f"orders/{self.clerk.read('production', production, 'number')}"
        self.plant.wait_for(order, life="released")
        self.assertEqual([(one["material"], one["planned"]) for one in self.plant.state(order)["components"]], [("KIT", "4")])
        self.clerk.press("production", production, "done")
        self.plant.wait_for(order, life="technically_completed")
        self.assertEqual((self.complete_recall("KITS")[0], self.gaps("UNUSED")), (["KITS", "KITS-P"], []))

    def test_production_that_is_first_read_while_it_runs_with_a_cancelled_input_is_judged_by_its_bom(self):
        for code in ("BLADE", "FAN"):
            self.erp.add_product(code, "u")
        self.erp.add_bom("FAN", {"BLADE": 1})
        blades, _ = (self.stocked(name, 30, "BLADE") for name in ("BLADES-1", "BLADES-2"))
        for made, used in ((4, 4), (6, 3)):
            with self.between_two_polls():
                production = self.run_with_a_cancelled_input("FAN", made, "BLADE", blades, used)
            self.plant.wait_for(f"orders/{self.clerk.read('production', production, 'number')}", life="released")
            self.clerk.press("production", production, "done")
        self.assertEqual(self.gaps("BLADES-2"), ["3 EA of BLADE"])

    def test_production_that_is_first_read_with_a_done_input_beside_its_plan_does_not_need_both(self):
        housings = self.stocked("BESIDE", 20, "HOUSING")
        with self.between_two_polls():
            production, order = self.erp.plan_pumps(5)
            oil = self.clerk.call("stock.move.search", [["production_input", "=", production], ["product.code", "=", "OIL"]])
            self.clerk.call("stock.move.write", oil, {"quantity": 2})  # so that the plan differs from the BOM
            line = self.erp.line("HOUSING", housings, 5, "STO", "PROD")
            self.clerk.press("stock.move", self.clerk.create("stock.move", production_input=production, **line), "do")
        self.plant.wait_for(f"orders/{order}", life="created")
        self.assertEqual({one["material"]: one["planned"] for one in self.plant.state(f"orders/{order}")["components"]},
                         {"HOUSING": "5", "OIL": "1.25"})

    def test_input_that_is_read_as_a_draft_stays_in_the_plan_when_the_first_input_is_cancelled(self):
        """Tryton has planned both, and nothing shows that one replaced the other."""
        for code in ("SEAL", "VALVE"):
            self.erp.add_product(code, "u")
        self.erp.add_bom("VALVE", {"SEAL": 1})
        seals, _ = (self.stocked(name, 10, "SEAL") for name in ("SEALS-1", "SEALS-2"))
        production = self.clerk.create(
            "production", quantity=5, warehouse=self.erp.locations["WH"], location=self.erp.locations["PROD"],
            outputs=[["create", [self.erp.line("VALVE", self.new_lot("VALVES", "VALVE"), 5, "PROD", "STO")]]], **self.erp.products["VALVE"])
        first = self.clerk.create("stock.move", production_input=production, **self.erp.line("SEAL", None, 5, "STO", "PROD"))
        self.clerk.press("production", production, "wait")
        order = f"orders/{self.clerk.read('production', production, 'number')}"
        self.plant.wait_for(order, life="released")
        added = self.clerk.create("stock.move", production_input=production, **self.erp.line("SEAL", seals, 2, "STO", "PROD"))
        eventually("the order plans both", lambda: [one["planned"] for one in self.plant.state(order)["components"]] == ["7"])
        self.clerk.press("stock.move", added, "do")
        self.clerk.press("stock.move", first, "cancel")
        self.assertEqual(self.clerk.press("production", production, "assign_try", "run", "done"), "done")
        self.assertEqual(self.gaps("SEALS-2"), ["5 EA of SEAL"])

    def test_other_lot_on_a_posting_of_millrace_is_kept(self):
        first, second = self.stocked("OWN-1"), self.stocked("OWN-2")
        self.plant.send("wms", "batches/OWN-1/post-movement", posting="S", movement="551", quantity="1", unit="EA")
        eventually("the scrap is booked", lambda: self.erp.stock(first, "STO") == 9)
        self.recall("OWN-1")
        scrap = self.move_of(first, from_location="STO")
        self.clerk.call("stock.move.write", scrap, {"lot": second})
        self.kept("has given Millrace's posting")
        self.clerk.call("stock.move.write", scrap, {"lot": first})
        self.complete_recall("OWN-1")

    def test_location_that_changes_warehouses_with_its_stock_is_a_gap(self):
        self.erp.add_warehouse("WH3")
        for code, parent in (("TRUCK", "STO"), ("PAL", "TRUCK"), ("EMPTY", "TRUCK")):
            self.erp.add_location(code, parent)
        self.erp.move("PUMP", self.stocked("PALLET"), 6, "STO", "PAL")
        self.complete_recall("PALLET")
        for parent, way in (("WH3-STO", "out of"), ("STO", "into")):
            self.erp.admin.call("stock.location.write", [self.erp.locations["TRUCK"]], {"parent": self.erp.locations[parent]})
            self.assertFalse(self.recall("PALLET")["complete"])
            self.assertRegex(self.kept("has moved location")[0]["reason"], f"PAL {way} the warehouse.* 6 of PALLET")
            self.discard("has moved location")

    def test_loss_of_several_stock_types_is_one_command(self):
        lot = self.stocked("TYPES")
        self.plant.send("wms", "batches/TYPES/transfer-stock", quantity="4", unit="EA", from_location="STO", to_location="STO",
                        from_stock="unrestricted", to_stock="returns")
        self.erp.move("PUMP", lot, 8, "STO", "lost_found")
        eventually("the loss is booked", lambda: self.stock("TYPES") == 2)
        self.assertEqual([line["type"] for line in self.plant.state("batches/TYPES")["stock"]], ["returns"])
        events = self.cluster.get(f"/v1/events?plant={PLANT}&actor=batch/TYPES")["items"]
        losses = [one["correlationid"] for one in events if "adjusted" in one["type"]]
        self.assertEqual((len(losses), len(set(losses))), (2, 1))


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Routes(Steps, unittest.TestCase):
    """Each lot is so large that the tolerance for counts would hide the movement."""

    production = Users.production

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.sold, = cls.erp.receive(("PUMP", "PARTY", 1000))
        cls.sale = cls.erp.assign_shipment("PUMP", cls.sold, 10)
        cls.erp.ship(cls.sale)
        cls.overlap_ends = time.time() + 31

    def test_production_without_an_output_and_an_output_without_a_production(self):
        _, pumps, production, order = self.production("BARE", 10, stock=1000)
        self.clerk.press("production", production, "assign_try", "run")
        self.clerk.call("stock.move.cancel", self.clerk.call("stock.move.search", [["production_output", "=", production]]))
        self.assertEqual(self.clerk.press("production", production, "done"), "done")
        self.erp.move("PUMP", pumps, 10, "PROD", "STO")
        self.erp.move("PUMP", pumps, 3, "STO", "CUS")
        self.discard("10 EA of lot BARE-P came from production without an order")
        reason, = self.recall("BARE")["incomplete"]
        self.assertIn(f"the ERP issued 10 EA of lot hamburg/BARE to order {order}", reason)
        self.plant.send("mes", "batches/BARE-P/made-from", report="M",
                        inputs=[{"batch": "BARE", "quantity": "10", "unit": "EA", "already_issued": True}])
        self.assertEqual((self.complete_recall("BARE"), self.stock("BARE-P")), ((["BARE", "BARE-P"], [("BARE-P", "3")]), 7))

    def test_lots_of_a_product_that_was_replaced_under_its_code_are_held(self):
        self.erp.add_product("VALVE", "u")
        only, first = self.stocked("ONLY", product="VALVE"), self.stocked("TWIN", product="VALVE")
        deactivation = ("product.product.write", [self.erp.products["VALVE"]["product"]], {"active": False})
        try:
            self.erp.admin.call(*deactivation)
        except Warned as about_its_stock:  # only Tryton 7 asks
            self.erp.admin.confirm(about_its_stock)
            self.erp.admin.call(*deactivation)
        self.erp.add_product("VALVE", "u")
        second, = self.erp.receive(("VALVE", "TWIN", 4))
        self.plant.wait_for("batches/TWIN", arrived="14")
        for step, held in ((self.place, [10, 10, 4]), (self.lift, [0, 0, 0])):
            step("ONLY")
            step("TWIN")
            self.assertEqual([self.erp.stock(lot, "HOLD") for lot in (only, first, second)], held)
        for hold, quantity, held in (("SOME", "3", [0, 3]), ("MORE", "4", [3, 4])):
            self.plant.send("qms", "batches/TWIN/place-hold", hold=hold, reason="test", quantity=quantity)
            self.plant.wait_for(f"holds/{hold}", status="enforced")
            self.assertEqual([self.erp.stock(lot, "HOLD") for lot in (first, second)], held)
        self.plant.send("wms", "batches/TWIN/post-movement", posting="S", movement="551", quantity="1", unit="EA")
        eventually("the hold moves to the other product", lambda: [self.erp.stock(lot, "HOLD") for lot in (first, second)] == [4, 3])

    def test_report_of_a_by_product_replaces_its_plan_but_not_another_lot(self):
        self.erp.add_product("CHIPS", "u")
        bom = self.erp.admin.create("production.bom", name="With chips",
                                    outputs=[["create", [self.erp.products[one] | {"quantity": 1} for one in ("PUMP", "CHIPS")]]])
        for name in "NO-LOT", "PLANNED", "BEFORE", "AFTER":
            _, _, production, order = self.production(name, 10)
            lot = None if name == "NO-LOT" else self.new_lot(f"{name}-Y", "CHIPS")
            line = {"outputs": [["create", [self.erp.line("CHIPS", lot, 3 if lot else 5, "PROD", "STO")]]]}
            if name != "AFTER":
                self.clerk.call("production.write", [production], line | ({"bom": bom} if name == "PLANNED" else {}))
            Users.consume(self, order, name, "10")
            self.plant.send("mes", f"orders/{order}/report-production", report="P", batch=f"{name}-P", quantity="10", unit="EA")
            self.plant.send("mes", f"orders/{order}/report-production", report="X", batch=f"{name}-X", quantity="3", unit="EA",
                            material="CHIPS", use="by_product")
            self.plant.wait_for_postings(order, 3)
            if name == "AFTER":
                self.clerk.call("production.write", [production], line)
            self.plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, **{"yield": "10"})
            if name in ("BEFORE", "AFTER"):
                letter, = eventually("it is refused", lambda: [one for one in self.plant.problems() if f"{name}-Y of CHIPS" in str(one)])
                self.assertEqual(self.clerk.press("production", production, "assign_try", "run", "done"), "done")
                self.assertEqual(self.erp.stock(lot, "STO"), 3)
                self.assertEqual(self.cluster.request("POST", f"/v1/deadletters/{letter['id']}/retry", {}).status, 200)
            self.plant.wait_for_postings(order, 4)

    def test_final_confirmation_keeps_what_a_user_has_added_to_the_production(self):
        for side, ends in (("inputs", ("STO", "PROD")), ("outputs", ("PROD", "STO"))):
            name = f"ADDED-{side}"
            (_, _, production, order), oil = self.production(name, 10), self.stocked(f"{name}-O", product="OIL")
            Users.consume(self, order, name, "10")
            self.plant.send("mes", f"orders/{order}/report-production", report="P", batch=f"{name}-P", quantity="10", unit="EA")
            self.plant.wait_for_postings(order, 2)
            self.clerk.call("production.write", [production], {side: [["create", [self.erp.line("OIL", oil, 3, *ends)]]]})
            self.plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, **{"yield": "10"})
            letter, = eventually("it is refused", lambda: [one for one in self.plant.problems() if f"lot {name}-O of OIL" in str(one)])
            self.assertEqual(self.clerk.press("production", production, "assign_try", "run", "done"), "done")
            self.assertEqual(self.erp.stock(oil, "STO"), 7 if side == "inputs" else 13)
            self.assertEqual(self.cluster.request("POST", f"/v1/deadletters/{letter['id']}/retry", {}).status, 200)
            self.plant.wait_for_postings(order, 3)
        self.assertEqual(self.complete_recall("ADDED-inputs-O")[0], ["ADDED-inputs-O", "ADDED-inputs-P"])

    def test_every_route_outside_the_warehouse_is_kept(self):
        self.erp.add_warehouse("WH2")
        self.erp.add_location("WH2-BIN", "WH2-STO")
        self.erp.locations["DROP"] = self.erp.admin.create("stock.location", name="Drop", type="drop")
        lot = self.stocked("ROUTE", 1000)
        for source, target, reason in (("CUS", "WH2-STO", "WH2 has received 7 EA of lot ROUTE from Customer"),
                                       ("WH2-STO", "PROD", "WH2 has issued 7 EA of lot ROUTE to Production"),
                                       ("SUP", "DROP", "Drop has received 7"), ("DROP", "CUS", "Drop has sold 7"),
                                       ("SUP", "CUS", "Supplier has sold 7"), ("lost_found", "CUS", "Found has sold 7")):
            self.erp.move("PUMP", lot, 7, source, target)
            self.assertFalse(self.recall("ROUTE")["complete"])
            self.discard(reason)
        self.erp.move("PUMP", lot, 1, "WH2-STO", "WH2-BIN")
        self.assertEqual(self.recall("ROUTE")["incomplete"], [])
        self.erp.move("PUMP", lot, 1, "STO", "WH2-STO")  # tracing it there would not find a drop shipment
        self.erp.move("PUMP", lot, 2, "SUP", "CUS")
        self.discard("Supplier has sold 2")

    def test_sale_elsewhere_before_the_plant_had_the_lot_is_kept(self):
        self.erp.add_warehouse("WH3")
        lot = self.new_lot("BEFORE")
        self.erp.move("PUMP", lot, 10, "SUP", "WH3-STO")
        self.erp.move("PUMP", lot, 4, "WH3-STO", "CUS")
        self.stocked("BEFORE-2")
        self.complete_recall("BEFORE-2")
        self.erp.move("PUMP", lot, 6, "WH3-STO", "STO")
        record, = self.kept("WH3 has sold 4")
        content = self.cluster.get(f"/v1/plants/{PLANT}/endpoints/erp/rejected/{record['id']}")["content"]
        self.assertEqual(json.loads(content)["model"], "stock.move elsewhere")  # 0.2 would book a "stock.move" in this plant
        self.discard("WH3 has sold 4 EA of lot BEFORE")
        self.complete_recall("BEFORE")

    def test_stock_that_stays_elsewhere_when_the_plant_gets_the_lot_is_kept(self):
        self.erp.add_warehouse("WH4")
        lot = self.new_lot("REST")
        self.erp.move("PUMP", lot, 10, "SUP", "WH4-STO")
        self.stocked("REST-2")
        self.complete_recall("REST-2")
        self.erp.move("PUMP", lot, 6, "WH4-STO", "STO")
        self.plant.wait_for("batches/REST", arrived="6")
        self.assertFalse(self.recall("REST")["complete"])
        self.discard("Other sites still have 4 of lot REST,")
        self.complete_recall("REST")

    def test_issue_that_was_added_to_its_production_later_is_taken_back(self):
        housings, _, production, order = self.production("LATE", 10, stock=1000)
        other = self.stocked("LATE-2", 1000, "HOUSING")
        self.erp.move("HOUSING", housings, 4, "STO", "PROD")
        self.assertIn("without an order", str(self.recall("LATE")["incomplete"]))
        move = self.clerk.call("stock.move.search", [["lot", "=", housings], ["state", "=", "done"], ["quantity", "=", 4]])
        self.clerk.call("stock.move.write", move, {"production_input": production, "lot": other})
        self.assertIn(f"issued 4 EA of lot hamburg/LATE-2 to order {order}", str(self.recall("LATE-2")["incomplete"]))
        self.assertEqual((self.recall("LATE")["incomplete"], self.stock("LATE")), ([], 1000))

    def test_when_a_done_shipment_gets_another_party_both_are_recalled(self):
        lot, sale = self.sold, self.sale
        eventually("polls no longer read the moves again", lambda: time.time() > self.overlap_ends)
        self.complete_recall("PARTY")
        baltic = self.erp.admin.create("party.party", name="Baltic", code="BALTIC")
        self.clerk.call("stock.shipment.out.write", [sale],
                        {"customer": baltic, "delivery_address": self.erp.admin.create("party.address", party=baltic)})
        self.clerk.call("stock.shipment.in.write", self.clerk.call("stock.shipment.in.search", [["moves.lot", "=", lot]]),
                        {"supplier": baltic})
        got = self.recall("PARTY")
        self.assertEqual((got["incomplete"], sorted((one["customer"], one["quantity"]) for one in got["shipments"]), self.stock("PARTY")),
                         ([], [("BALTIC", "10"), ("NORDIC", "10")], 990))
        for supplier in ("ACME", "BALTIC"):
            found = self.cluster.get(f"/v1/views/recall?supplier={supplier}&supplier_lot=PARTY")
            self.assertEqual([one["batch"] for one in found["batches"]], ["PARTY"])

    def test_return_that_a_planner_and_the_mes_both_book_is_kept(self):
        housings, _, production, order = self.production("BOTH", 10, stock=1000)
        Users.consume(self, order, "BOTH", "10")
        self.plant.wait_for_postings(order, 1)
        line = self.erp.line("HOUSING", housings, 4, "PROD", "STO")
        self.clerk.press("stock.move", self.clerk.create("stock.move", production_output=production, **line), "do")
        self.complete_recall("BOTH")
        self.plant.send("mes", f"orders/{order}/return-consumption", report="B", consumption="R", quantity="4", unit="EA")
        self.discard(f"has returned 4 of lot BOTH from production {order}, and the MES 4")

    def test_done_move_with_a_future_date_is_booked_and_kept(self):
        line = self.erp.line("PUMP", self.stocked("SOON", 1000), 4, "STO", "CUS")
        move = self.clerk.create("stock.move", effective_date=days_from_now(3), **line)
        with self.assertRaises(Warned) as warning:
            self.clerk.press("stock.move", move, "do")
        self.clerk.confirm(warning.exception)
        self.clerk.press("stock.move", move, "do")
        self.discard("is done, but dated")
        self.assertEqual(self.complete_recall("SOON"), (["SOON"], [("SOON", "4")]))


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Upgrade(Steps, unittest.TestCase):
    program = os.environ.get("MILLRACE_PREVIOUS", LEVEL_3)
    move_of = Edits.move_of

    def test_lot_edits_of_moves_that_the_last_release_read(self):
        lots = {name: self.stocked(name) for name in ("IN", "SOLD", "LOST", "SAME", "OTHER")}
        for name, target in (("SOLD", "CUS"), ("LOST", "lost_found"), ("SAME", "CUS"), ("SAME", "lost_found")):
            self.erp.move("PUMP", lots[name], 3, "STO", target)
        eventually("the moves are booked", lambda: [self.stock(name) for name in ("SOLD", "LOST", "SAME")] == [7, 7, 4])
        self.cluster.live.stop()
        self.cluster.nodes[0].program = PROGRAM
        self.cluster.start()
        self.assertEqual(self.complete_recall("SAME")[1], [("SAME", "3")])
        moves = [self.move_of(lots[name], **{side: code}) for name, side, code in (
            ("IN", "from_location", "SUP"), ("SOLD", "to_location", "CUS"), ("LOST", "to_location", "lost_found"))]
        self.clerk.call("stock.move.write", sum(moves, []), {"lot": lots["OTHER"]})
        self.clerk.call("stock.move.write", self.move_of(lots["SAME"], to_location="CUS"), {"lot": lots["SAME"]})
        self.recall("SAME")
        path = "endpoints/erp/rejected"
        for record in self.cluster.get(f"/v1/plants/{PLANT}/{path}")["items"]:  # only the real 0.2 leaves this question
            self.assertIn(f"has changed stock.move,{moves[2][0]}", record["reason"])
            content = json.loads(self.cluster.get(f"/v1/plants/{PLANT}/{path}/{record['id']}")["content"])
            self.plant.send("ops", f"{path}/{record['id']}/correct", content=json.dumps(content | {"former_lot": "LOST"}))
        self.assertEqual([self.stock(name) for name in lots], [0, 10, 10, 4, 14])
        got = self.recall("IN")
        self.assertEqual(([one["batch"] for one in got["batches"]], [one["batch"] for one in got["shipments"]]),
                         (["IN", "OTHER"], ["OTHER"]))


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class HistoryStart(Steps, unittest.TestCase):
    settings = {"moves_from": str(datetime.date.today() - datetime.timedelta(7))}

    def move(self, lot, quantity, source, target, days_ago):
        move = self.clerk.create("stock.move", **self.erp.line("PUMP", lot, quantity, source, target),
                                 effective_date=days_from_now(-days_ago))
        self.assertEqual(self.clerk.press("stock.move", move, "do"), "done")

    def causes(self, batch):
        return [doubt["cause"] for doubt in self.recall(batch).get("doubts", [])]

    def test_a_lot_with_moves_before_the_start_is_older_than_the_history(self):
        lots = {name: self.new_lot(name) for name in ("OLD", "EVE", "FIRST-DAY", "NEW")}
        self.move(lots["OLD"], 50, "SUP", "STO", 30)
        self.move(lots["OLD"], 50, "STO", "CUS", 20)
        self.move(lots["EVE"], 5, "SUP", "STO", 8)
        self.move(lots["FIRST-DAY"], 5, "SUP", "STO", 7)
        for name, lot in lots.items():
            self.move(lot, 20, "SUP", "STO", 0)
            self.plant.wait_for(f"batches/{name}", arrived="25" if name == "FIRST-DAY" else "20")
        self.assertEqual({name: self.causes(name) for name in lots},
                         {"OLD": ["before_history"], "EVE": ["before_history"], "FIRST-DAY": [], "NEW": []})

    def test_an_old_lot_that_the_warehouse_receives_is_older_too(self):
        lot = self.new_lot("BY-WMS")
        self.move(lot, 50, "SUP", "STO", 30)
        self.plant.wait_for("materials/PUMP", base_unit="EA")
        self.plant.send("wms", "batches/BY-WMS/receive", material="PUMP", quantity="20", unit="EA")
        eventually("the receipt is posted", lambda: self.erp.stock(lot, "STO") == 70)
        self.assertEqual(self.causes("BY-WMS"), ["before_history"])


class Restore(Steps, unittest.TestCase):
    def test_database_that_goes_back_is_noticed(self):
        housings, pumps = self.stocked("HSG", product="HOUSING"), self.stocked("HELD")
        backup = self.plant.server.back_up()
        self.stocked("LOST-1")
        self.stocked("LOST-2")
        _, order = self.erp.start_pumps(3, housings, self.new_lot("P"))
        self.plant.wait_for(f"orders/{order}", life="released")
        self.plant.send("mes", f"orders/{order}/report-consumption", report="R-7", material="HOUSING", batch="HSG", quantity="3", unit="EA")
        self.plant.wait_for_postings(order, 1)
        self.place("HELD")
        self.recall("HELD")
        self.plant.server.close()
        stopped = self.cluster.get(f"/v1/views/recall?plant={PLANT}&batch=HELD")
        self.assertEqual((stopped["complete"], stopped["inputs"][0]["current"]), (False, False))
        self.cluster.live.stop()
        self.plant.server.restore(backup)
        self.plant.server.start()
        self.erp.move("PUMP", self.new_lot("FRESH"), 7, "SUP", "STO")
        self.erp.move("PUMP", pumps, 4, "STO", "CUS")
        self.assertEqual(self.erp.start_pumps(9, housings, self.new_lot("Q"))[1], order)
        self.cluster.start()

        self.assertIn(f"vanished: order {order} consumption R-7.", self.kept("restored from a backup")[0]["reason"])
        self.kept("earlier production with this number")
        self.assertEqual(self.plant.state(f"orders/{order}")["quantity"], "3")
        self.plant.wait_for("holds/HELD", status="partially_enforced")
        eventually("the rest is blocked again", lambda: self.erp.stock(pumps, "HOLD") == 6)
        self.assertFalse(self.recall("HELD")["complete"])
        reused = self.kept("used this key for another movement")
        self.assertEqual(len(reused), 2)
        for record in reused:
            content = json.loads(self.cluster.get(f"/v1/plants/{PLANT}/endpoints/erp/rejected/{record['id']}")["content"])
            self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/correct", content=json.dumps(content | {"key_reused": False}))
        self.plant.wait_for("batches/FRESH", arrived="7")
        self.plant.wait_for("holds/HELD", status="enforced_with_escapes")


if __name__ == "__main__":
    unittest.main()
