"""The odoo connector against the real server. Outcomes are read from Odoo's own records. `./mill odoo-test` runs it."""

import itertools
import json
import re
import sys
import threading
import time
import unittest

import counterparts  # noqa: F401
from connector_contract import FaultProxy, OutputContract, QuietInputContract
from erp_catch_up import CatchUp
from erp_life_cycle import LifeCycle
from erp_plant import PLANT
from lost_holds_test import lose_a_hold, scrap_under_a_lost_hold
from millrace_cluster import eventually
from odoo_company import Company, children
from odoo_erp import MARK, OdooErp
from odoo_history import History, HistoryStart  # noqa: F401
from odoo_mes import MesMapping  # noqa: F401
from odoo_plans import Plans  # noqa: F401
from odoo_plant import SECRETS, SETTINGS, connected_plant, endpoint_test, set_up, writes
from odoo_server import Refused, Server

ENDPOINT = f"/v1/plants/{PLANT}/endpoints/erp"


class Steps:
    fault = None
    reports = itertools.count(1)

    @classmethod
    def setUpClass(cls):
        def proxy(request, forward):
            return Steps.fault(request, forward) if Steps.fault else forward()

        cls.plant = cls.enterClassContext(connected_plant(1, proxy, page_size="4", overlap_s="15", verify_interval_s="5"))
        cls.erp, cls.clerk, cls.admin, cls.cluster = cls.plant.erp, cls.plant.erp.clerk, cls.plant.erp.admin, cls.plant.cluster

    def run(self, result):
        failed_before = len(result.failures)
        super().run(result)
        Steps.fault = None
        if len(result.failures) > failed_before:
            print(self.plant.diagnosis(self.plant.server.log), file=sys.stderr)

    def stocked(self, number, quantity=10, product="PUMP", batch=None):
        lot, = self.erp.receive((product, number, quantity))
        self.plant.wait_for(f"batches/{batch or number}", arrived=str(quantity))
        return lot

    def place(self, batch, hold=None, status="enforced", **scope):
        self.plant.send("qms", f"batches/{batch}/place-hold", hold=hold or batch, reason="test", **scope)
        self.plant.wait_for(f"holds/{hold or batch}", status=status)

    def lift(self, batch, hold=None):
        self.plant.send("qms", f"batches/{batch}/release-hold", hold=hold or batch, reason="test")
        self.plant.wait_for(f"holds/{hold or batch}", status="released")

    def order_of(self, quantity, component="HOUSING"):
        production, order = self.erp.plan("PUMP", quantity, component)
        self.plant.wait_for(f"orders/{order}", life="released")
        return production, order

    def consume(self, order, batch, quantity, material="HOUSING", unit="EA", **more):
        report = f"R-{next(self.reports)}"
        self.plant.send("mes", f"orders/{order}/report-consumption", report=report, material=material, batch=batch, quantity=quantity,
                        unit=unit, **more)
        return report

    def posted(self, order):
        self.plant.wait_for(f"orders/{order}", movements_open=0, postings_open=0, postings_refused=0)

    def in_odoo(self, lot, quantity, location="STO"):
        eventually(f"Odoo has {quantity} in {location}", lambda: self.erp.stock(lot, location) == quantity)

    def in_millrace(self, batch, quantity):
        eventually(f"Millrace has {quantity} of {batch}",
                   lambda: sum(float(line["quantity"]) for line in self.plant.state(f"batches/{batch}").get("stock", [])) == quantity)

    def recall(self, batch):
        def current():
            got = self.cluster.get(f"/v1/views/recall?plant={PLANT}&batch={batch}")
            return got if got["inputs"][0]["current"] else None

        return eventually("the input catches up", current)

    def complete_recall(self, batch):
        got = eventually("the recall is complete", lambda: (found := self.recall(batch))["complete"] and found)
        return [lot["batch"] for lot in got["batches"]], [(line["batch"], line["customer"], line["quantity"]) for line in got["shipments"]]

    def kept(self, text):
        return eventually(f"a kept record says '{text}'",
                          lambda: [one for one in self.cluster.get(f"{ENDPOINT}/rejected")["items"] if text in one["reason"]])

    def line_of(self, transfer):
        return self.clerk.find("stock.move.line", picking_id=transfer)


class Postings(Steps, unittest.TestCase):
    def planned(self, production):
        return sum(move["product_uom_qty"] for move in self.erp.planned(production))

    def test_every_write_may_lose_its_response(self):
        lot, (production, order), lost = self.stocked("LOST", product="HOUSING"), self.order_of(8), []

        def lose_once(request, forward):
            reply = forward()
            return lost.append(request.path) if writes(request) and request.path not in lost else reply

        Steps.fault = lose_once
        report = self.consume(order, "LOST", "3")
        self.posted(order)
        self.assertEqual((self.erp.stock(lot, "STO"), self.planned(production)), (7, 5))
        lost.clear()
        self.plant.send("mes", f"orders/{order}/reverse-consumption", report=report)
        eventually("the plan is restored", lambda: self.planned(production) == 8)
        self.consume(order, "LOST", "4")
        self.plant.send("mes", f"orders/{order}/report-production", report="P", batch="LOST-P", quantity="4", unit="EA")
        self.plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, **{"yield": "4"})
        self.plant.wait_for_postings(order, 5)
        self.assertGreaterEqual({path.rpartition("/")[2] for path in lost},
                                {"create", "button_validate", "write", "load", "button_mark_done"})
        self.assertEqual(self.erp.moves_on(production), [("LOST", 4, "STO", "PROD"), ("LOST-P", 4, "PROD", "STO")])
        self.assertEqual((self.erp.stock(lot, "STO"), len(self.erp.notes(production))), (6, 1))
        self.assertEqual(self.clerk.read("mrp.production", production, "state"), "done")
        self.assertEqual(self.erp.moves(["consume_line_ids.lot_id", "=", lot]), [("LOST-P", 4, "PROD", "STO")])

    def test_requests_that_arrive_after_their_retries_book_nothing(self):
        lot, (production, order), late = self.stocked("LATE", product="HOUSING"), self.order_of(8), {}

        def delay_once(request, forward):
            if writes(request) and request.path not in late and not request.path.endswith("/write"):
                late[request.path] = forward
                return None
            return forward()

        Steps.fault = delay_once
        self.consume(order, "LATE", "3")
        self.plant.send("mes", f"orders/{order}/report-production", report="P", batch="LATE-P", quantity="3", unit="EA")
        self.plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, **{"yield": "3"})
        self.plant.wait_for_postings(order, 3)
        threads = [threading.Thread(target=forward) for forward in late.values()]
        self.assertGreaterEqual(len(threads), 5)
        for step in ("start", "join"):
            for thread in threads:
                getattr(thread, step)()
        self.assertEqual(self.erp.moves_on(production), [("LATE", 3, "STO", "PROD"), ("LATE-P", 3, "PROD", "STO")])
        self.assertEqual((self.erp.stock(lot, "STO"), len(self.erp.notes(production))), (7, 1))
        self.assertEqual(len(self.clerk.search("stock.lot", [["name", "=", "LATE-P"]])), 1)

    def test_validation_that_books_nothing_is_not_posted(self):
        lot, (_, order) = self.stocked("SKIP", product="HOUSING"), self.order_of(8)
        Steps.fault = lambda request, forward: (200, {"name": "Confirmation"}) if request.path.endswith("button_validate") else forward()
        report = self.consume(order, "SKIP", "3")
        self.plant.wait_for(f"orders/{order}", postings_refused=1)
        self.assertIn("dialogue 'Confirmation'", str(self.plant.state(f"production-confirmations/{order}")))
        self.assertEqual(self.clerk.search("stock.picking", [["origin", "like", report], ["origin", "like", order]]), [])
        Steps.fault = None
        self.plant.send("mes", f"production-confirmations/{order}/correct", kind="consumption", report=report, reason="test",
                        posting_date="2020-02-03")
        self.in_odoo(lot, 7)
        self.posted(order)
        self.assertEqual(self.erp.moves(["lot_id", "=", lot], ["date", "=", "2020-02-03 23:59:59"]), [("SKIP", 3, "STO", "PROD")])

    def test_quantity_that_odoo_books_differently_is_not_posted_and_is_adopted(self):
        lot, (_, order) = self.stocked("OTHER", product="HOUSING"), self.order_of(8)

        def change_the_line(request, forward):
            if request.path.endswith("button_validate"):
                self.clerk.write("stock.move.line", self.line_of(request.json["ids"][0]), quantity=4)
            return forward()

        Steps.fault = change_the_line
        self.consume(order, "OTHER", "3")
        eventually("it is a problem", lambda: "booked 4 instead of 3" in str(self.plant.problems()))
        self.assertFalse(self.plant.state(f"production-confirmations/{order}").get("posted"))
        self.in_millrace("OTHER", self.erp.stock(lot, "STO"))

    def test_quantities_are_converted_but_never_rounded(self):
        lot, (_, order) = self.stocked("FINE", product="OIL"), self.order_of(4, "OIL")
        self.consume(order, "FINE", "250", "OIL", "GRM")
        self.posted(order)
        self.consume(order, "FINE", "0.125", "OIL", "KGM")
        self.plant.wait_for(f"orders/{order}", postings_refused=1)
        self.assertIn("not a multiple of 0.01 kg", str(self.plant.state(f"production-confirmations/{order}")))
        self.assertEqual(self.erp.stock(lot, "STO"), 9.75)

    def test_consumption_from_bins_and_packages_and_without_a_lot(self):
        lot, (production, order) = self.stocked("BINS", product="HOUSING"), self.order_of(9)
        self.erp.book(self.erp.line("HOUSING", lot, 6, "STO", "BIN") | {"result_package_id": self.admin.create("stock.package", name="P1")})
        self.erp.add_product("SCREW", tracking="none")
        self.erp.move("SCREW", None, 50, "SUP", "STO")
        self.plant.wait_for("batches/SCREW", arrived="50")
        self.consume(order, "BINS", "9")
        self.consume(order, "", "8", "SCREW")
        self.posted(order)
        self.assertEqual([quant["quantity"] for quant in self.clerk.search("stock.quant", [
            ["lot_id", "=", lot], ["location_id.usage", "=", "internal"], ["quantity", "!=", 0]], "quantity")], [1])
        self.assertEqual({move[2] for move in self.erp.moves_on(production) if move[0]}, {"BIN", "STO"})
        self.assertIn(("", 8, "STO", "PROD"), self.erp.moves_on(production))
        self.assertNotRegex(str(self.plant.differences()), "BINS|SCREW")

    def test_returns_scrap_splits_and_departures_are_booked(self):
        lot, (_, order) = self.stocked("MANY", product="HOUSING"), self.order_of(6)

        def each(quantity):
            return {"quantity": str(quantity), "unit": "EA"}

        report = self.consume(order, "MANY", "6")
        for system, path, body, left in (
                ("mes", f"orders/{order}/return-consumption", {"report": "PART", "consumption": report} | each(1), 5),
                ("mes", f"orders/{order}/reverse-consumption", {"report": report}, 10),
                ("wms", "batches/MANY/receive", {"material": "HOUSING", "stock": "returns", "receipt": "RMA"} | each(2), 12),
                ("wms", "batches/MANY/reverse-receipt", {"receipt": "RMA", "reason": "test"}, 10),
                ("wms", "batches/MANY/post-movement", {"posting": "S", "movement": "551"} | each(1), 9),
                ("wms", "batches/MANY/split", {"posting": "T", "batch": "MANY-B"} | each(2), 7),
                ("wms", "batches/MANY-C/made-from", {"report": "M", "material": "HOUSING", "inputs": [{"batch": "MANY"} | each(3)]}
                 | each(3), 4),
                ("wms", "shipments/MANY/report-departure", {"report": "D", "customer": "K", "lines": [{"batch": "MANY"} | each(4)]}, 0),
                ("wms", "shipments/MANY/reverse", {"reason": "test"}, 4)):
            self.plant.send(system, path, **body)
            self.in_odoo(lot, left)
        self.posted(order)
        self.recall("MANY")
        self.assertNotIn("MANY", str(self.plant.differences()))

    def test_final_confirmation_before_the_output_and_its_cancellation(self):
        self.stocked("EARLY", product="HOUSING")
        production, order = self.order_of(4)
        self.plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, text="a < b & c",
                        **{"yield": "4"})
        self.plant.wait_for_postings(order, 1)
        self.assertEqual((self.clerk.read("mrp.production", production, "state"), self.erp.moves_on(production)), ("confirmed", []))
        self.plant.send("mes", f"orders/{order}/report-production", report="P", batch="EARLY-P", quantity="3", unit="EA")
        self.plant.wait_for_postings(order, 2)
        self.assertEqual((self.clerk.read("mrp.production", production, "state"), self.erp.moves_on(production)),
                         ("done", [("EARLY-P", 3, "PROD", "STO")]))
        self.plant.send("mes", f"orders/{order}/cancel-confirmation", confirmation="C", reason="wrong order")
        self.plant.send("mes", f"orders/{order}/reverse-production", report="P")
        self.plant.wait_for_postings(order, 4)
        self.assertEqual(self.erp.stock(self.erp.lot("PUMP", "EARLY-P"), "STO"), 0)
        self.assertRegex(str(self.erp.notes(production)), "a &lt; b &amp; c.*wrong order")

    def test_draft_order_is_confirmed_by_its_release(self):
        self.erp.receive(("HOUSING", "FOR-BOM", 100), ("OIL", "FOR-BOM-2", 100))
        production, order = self.erp.plan("PUMP", 4, confirm=False)
        self.plant.wait_for(f"orders/{order}", life="created", erp_id=order.replace("-", "/"))
        self.assertEqual([line["planned"] for line in self.plant.state(f"orders/{order}")["components"]], ["4", "1"])
        self.plant.send("erp", f"orders/{order}/request-release")
        eventually("Odoo has the release", lambda: self.clerk.read("mrp.production", production, "state") == "confirmed")

    def test_cancellation_that_crosses_the_release_leaves_no_problem(self):
        self.stocked("CROSS", product="HOUSING")
        production, order = self.erp.plan("PUMP", 1, "HOUSING", confirm=False)
        self.plant.wait_for(f"orders/{order}", life="created")

        def cancel_first(request, forward):
            if b"production_location_id" in request.body:
                self.clerk.call("mrp.production", "action_cancel", production)
            return forward()

        Steps.fault = cancel_first
        self.plant.send("erp", f"orders/{order}/request-release")
        self.plant.wait_for(f"orders/{order}", life="cancelled")
        eventually("the outbox is empty", lambda: not self.cluster.get(f"/v1/endpoints/{PLANT}/erp")["waiting"])
        self.assertNotIn(order, str(self.plant.problems()))

    def test_new_bom_and_an_unknown_unit(self):
        self.erp.add_product("PIPE", "yd")
        self.erp.add_product("POWER", "KWH")
        self.kept("The unit 'KWH' has no UN/ECE code")
        self.plant.wait_for("materials/PIPE", base_unit="YRD")
        self.admin.create("mrp.bom", product_tmpl_id=self.admin.read("product.product", self.erp.products["PIPE"], "product_tmpl_id"),
                          product_uom_id=self.admin.find("uom.uom", name="yd"),
                          bom_line_ids=[[0, 0, {"product_id": self.erp.products["OIL"], "product_qty": 0.37}]])
        eventually("the BOM arrives", lambda: "'0.37'" in str(self.plant.state("materials/PIPE")))
        for record in self.kept("KWH"):
            self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="test")


class Users(Steps, unittest.TestCase):
    def refused(self, action, *arguments, **named):
        self.assertRaisesRegex(Refused, "on hold in Millrace", action, *arguments, **named)

    def test_odoo_refuses_every_way_out_even_for_the_administrator(self):
        lot, (production, _) = self.stocked("WAYS", product="HOUSING"), self.order_of(2)
        sold = self.erp.move("HOUSING", lot, 1, "STO", "CUS", "NORDIC")
        picked = self.erp.enter(self.erp.line("HOUSING", lot, 2, "STO", "CUS") | {"picked": True}, partner="NORDIC")
        self.place("WAYS", status="enforced_with_escapes")
        self.refused(self.erp.validate, picked, self.admin)
        for target in ("CUS", "SUP", "WH2"):
            self.refused(self.erp.move, "HOUSING", lot, 1, "HOLD", target)
        self.refused(self.erp.scrap, "HOUSING", lot, 1, "HOLD")
        self.refused(self.erp.count, "HOUSING", lot, 8, "HOLD")
        self.refused(self.erp.finish, production, self.erp.new_lot("PUMP", "WAYS-P"), 2, self.erp.line("HOUSING", lot, 2, "HOLD", "PROD"))
        self.refused(self.admin.write, "stock.move.line", self.line_of(sold), quantity=5)
        self.refused(self.admin.create, "stock.move.line", picking_id=sold, **self.erp.line("HOUSING", lot, 1, "HOLD", "CUS"))
        self.assertEqual(self.erp.stock(lot, "HOLD"), 9)
        self.erp.move("HOUSING", lot, 1, "CUS", "STO", "NORDIC")
        self.in_odoo(lot, 10, "HOLD")
        self.plant.send("qms", "batches/WAYS/post-movement", posting="S", movement="555", hold="WAYS", quantity="3", unit="EA")
        self.in_odoo(lot, 7, "HOLD")
        self.lift("WAYS")
        self.erp.validate(picked)
        self.in_millrace("WAYS", 5)

    def test_partial_hold_lets_only_the_free_rest_leave(self):
        lot = self.stocked("PART")
        self.erp.move("PUMP", lot, 1, "STO", "HOLD")  # blocked by the clerk
        self.place("PART", quantity="4", unit="EA")
        self.assertEqual(self.erp.stock(lot, "HOLD"), 5)
        self.refused(self.erp.move, "PUMP", lot, 7, "STO", "CUS")
        self.refused(self.erp.move, "PUMP", lot, 1, "HOLD", "CUS")
        self.erp.move("PUMP", lot, 5, "STO", "CUS")
        self.lift("PART")
        self.assertEqual((self.erp.stock(lot, "HOLD"), self.erp.stock(lot, "STO"), self.clerk.read("stock.lot", lot, MARK)), (1, 4, False))

    def test_sale_between_the_reading_and_the_transfer_leaves_no_negative_stock(self):
        lot, sales = self.stocked("RACE"), []

        def sell_first(request, forward):
            if request.path.endswith("stock.picking/create") and not sales:
                self.clerk.write("stock.lot", lot, **{MARK: False})  # as for a transaction that began before the mark was set
                sales.append(self.erp.move("PUMP", lot, 4, "STO", "CUS", "NORDIC"))
                self.clerk.write("stock.lot", lot, **{MARK: "all"})
            return forward()

        Steps.fault = sell_first
        self.place("RACE", status="enforced_with_escapes")
        self.assertEqual((self.erp.stock(lot, "HOLD"), self.erp.stock(lot, "STO")), (6, 0))

    def test_cleared_mark_is_a_lapse(self):
        lot = self.stocked("MARK")
        self.place("MARK")
        self.clerk.write("stock.lot", lot, **{MARK: False})
        eventually("the lapse is recorded", lambda: f"{MARK} is empty" in str(self.plant.state("holds/MARK").get("last_lapse")))
        self.plant.wait_for("holds/MARK", status="enforced")
        self.refused(self.erp.move, "PUMP", lot, 1, "HOLD", "CUS")
        self.lift("MARK")

    def test_without_both_rules_no_hold_is_enforced_until_the_set_up_repairs_them(self):
        lot = self.stocked("RULES")
        self.place("RULES")
        rules = self.admin.search("base.automation", [], "action_server_ids")
        for harm in (lambda: self.admin.write("base.automation", rules[1]["id"], active=False),
                     lambda: self.admin.write("ir.actions.server", rules[0]["action_server_ids"][0], code=f"# {MARK}")):
            harm()
            self.plant.wait_for("holds/RULES", status="partially_enforced")
            written = []
            Steps.fault = lambda request, forward: (written.append("base.automation" in request.path), forward())[1]
            status, output = endpoint_test(self.cluster, "--allow-writes")
            self.assertEqual((status, any(written)), (1, False))
            self.assertIn("missing, archived or changed", output)
            self.assertEqual(self.plant.state("holds/RULES")["status"], "partially_enforced")
            set_up(self.cluster)
            self.plant.wait_for("holds/RULES", status="enforced")
        self.assertEqual(len(self.admin.search("base.automation", [])), 2)
        self.refused(self.erp.move, "PUMP", lot, 1, "HOLD", "CUS")
        self.lift("RULES")

    def test_edits_of_done_lines_are_changes(self):
        lot, other = self.erp.new_lot("PUMP", "EDIT"), self.stocked("EDIT-2")
        receipt = self.line_of(self.erp.move("PUMP", lot, 10, "SUP", "STO"))
        sale = self.line_of(self.erp.move("PUMP", lot, 2, "STO", "CUS", "NORDIC"))
        self.in_millrace("EDIT", 8)
        for line, quantity, left in ((receipt, 12, 10), (receipt, 10, 8), (receipt, 12, 10), (sale, 5, 7), (sale, 4, 8)):
            self.admin.write("stock.move.line", line, quantity=quantity)
            self.in_millrace("EDIT", left)
        self.admin.write("stock.move.line", sale, lot_id=other)
        self.in_millrace("EDIT", 12)
        self.assertEqual(self.complete_recall("EDIT-2"), (["EDIT-2"], [("EDIT-2", "NORDIC", "4")]))
        self.assertNotIn("EDIT", str(self.plant.differences()))

    def edit(self, line, **values):
        """Odoo stamps whole seconds, and each edit gets one of its own."""
        second = int(time.time())
        eventually("the next second", lambda: int(time.time()) > second)
        self.admin.write("stock.move.line", line, **values)

    def test_partly_applied_edit_is_completed_after_a_further_edit(self):
        lot, other = self.stocked("HALF"), self.stocked("HALF-2", 3)
        loss = self.line_of(self.erp.move("PUMP", lot, 5, "STO", "LOSS"))
        self.in_millrace("HALF", 5)
        self.edit(loss, lot_id=other)  # gives 5 back to the first lot, and then waits for the stock of the second
        self.kept("Only 3")
        self.in_millrace("HALF", 10)
        self.edit(loss, quantity=2)
        self.in_millrace("HALF-2", 1)
        self.edit(loss, quantity=50)
        self.kept("Only 1")
        self.edit(loss, quantity=2)
        eventually("no record is kept", lambda: not self.cluster.get(f"{ENDPOINT}/rejected")["items"])
        self.assertNotIn("HALF", str(self.plant.differences()))

    def test_drop_shipment_of_a_lot_is_a_gap(self):
        self.erp.move("PUMP", self.stocked("DROP"), 3, "SUP", "CUS", "NORDIC")
        record, = self.kept("has sold 3 EA of lot DROP to NORDIC")
        self.assertFalse(self.recall("DROP")["complete"])
        self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="traced")

    def test_lot_is_followed_after_its_product_gets_another_reference(self):
        self.erp.add_product("VALVE")
        lot = self.stocked("CODE", product="VALVE")
        self.admin.write("product.product", self.erp.products["VALVE"], default_code="VALVE-2")
        self.erp.move("VALVE", lot, 5, "SUP", "STO")
        self.erp.move("VALVE", lot, 4, "STO", "CUS", "BALTIC")
        self.assertEqual(self.complete_recall("CODE"), (["CODE"], [("CODE", "BALTIC", "4")]))
        self.in_millrace("CODE", 11)
        self.admin.write("product.product", self.erp.products["VALVE"], default_code="VALVE")

    def test_product_whose_inventory_is_no_longer_tracked_is_a_gap(self):
        self.erp.add_product("SEAL")
        self.stocked("UNTRACKED", product="SEAL")
        self.admin.write("product.product", self.erp.products["SEAL"], is_storable=False)
        record, = self.kept("no longer tracks the inventory of SEAL")
        self.assertFalse(self.recall("UNTRACKED")["complete"])
        self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="traced")

    def test_backorder_contains_what_the_mes_consumed_before_it(self):
        housings, (production, order) = self.stocked("BACK", product="HOUSING"), self.order_of(6)
        self.recall("BACK")
        Steps.fault = lambda request, forward: None if b"write_date desc" in request.body else forward()  # no poll
        self.consume(order, "BACK", "6")
        self.posted(order)
        self.erp.finish(production, self.erp.new_lot("PUMP", "BACK-1"), 4, backorder=True)
        rest = self.clerk.find("mrp.production", name=order.replace("-", "/") + "-002")
        self.erp.finish(rest, self.erp.new_lot("PUMP", "BACK-2"), 2)
        Steps.fault = None
        self.assertEqual(self.complete_recall("BACK")[0], ["BACK", "BACK-1", "BACK-2"])
        self.assertEqual(self.erp.stock(housings, "STO"), 4)
        self.in_millrace("BACK", 4)

    def gaps(self, batch):
        """A poll that crosses a booking can read an output's links before its lot, and those records wait for a moment."""
        self.recall(batch)
        eventually("no record waits for its lot", lambda: "not been received yet" not in str(self.cluster.get(f"{ENDPOINT}/rejected")))
        return [re.sub(r"lot hamburg/(\S+) may.* did not report (\S+) .*", r"\1 \2", reason) for reason in self.recall(batch)["incomplete"]]

    def test_backorder_may_use_only_what_its_earlier_parts_did_not_need(self):
        self.erp.add_product("SHAFT")
        shafts, _ = (self.stocked(name, 30, "SHAFT") for name in ("SPARE", "SPARE-2"))
        gaps = []
        for name, by_mes, lacking in (("ALL", 6, 0), ("SOME", 5, 1), ("NONE", 0, 2)):
            production, order = self.order_of(6, "SHAFT")
            if by_mes:
                self.consume(order, "SPARE", str(by_mes), "SHAFT")
                self.posted(order)
            inputs = [] if by_mes else [self.erp.line("SHAFT", shafts, 4, "STO", "PROD")]
            self.erp.finish(production, self.erp.new_lot("PUMP", f"{name}-1"), 4, *inputs, backorder=True)
            self.erp.finish(self.clerk.find("mrp.production", name=order.replace("-", "/") + "-002"),
                            self.erp.new_lot("PUMP", f"{name}-2"), 2)
            gaps += [f"{name}-2 {lacking}"] * bool(lacking)
            self.assertEqual(self.gaps("SPARE-2"), sorted(gaps))

    def test_corrected_input_loses_its_link_and_gets_it_back(self):
        self.erp.add_product("ROTOR")
        first, second, _ = (self.stocked(name, product="ROTOR") for name in ("FIX-1", "FIX-2", "FIX-3"))
        production, _ = self.order_of(6, "ROTOR")
        self.erp.finish(production, self.erp.new_lot("PUMP", "FIX-P"), 6, self.erp.line("ROTOR", first, 6, "STO", "PROD"))
        line = self.clerk.find("stock.move.line", lot_id=first, location_dest_id=self.erp.location("PROD"))
        self.assertEqual(self.gaps("FIX-3"), [])
        for values, linked, gaps in (({"lot_id": second}, ["FIX-2"], []), ({"quantity": 4}, ["FIX-2"], ["FIX-P 2"]),
                                     ({"quantity": 0}, [], ["FIX-P 6"]), ({"lot_id": first, "quantity": 6}, ["FIX-1"], [])):
            self.edit(line, **values)
            self.assertEqual(self.gaps("FIX-3"), gaps)
            self.assertEqual([name for name in ("FIX-1", "FIX-2") if len(self.recall(name)["batches"]) == 2], linked)

    def test_unbuild_and_a_partial_delivery_with_its_return(self):
        housings, (production, _) = self.stocked("UNDO", product="HOUSING"), self.order_of(6)
        pumps = self.erp.new_lot("PUMP", "UNDO-P")
        self.erp.finish(production, pumps, 6, self.erp.line("HOUSING", housings, 6, "STO", "PROD"))
        sale = self.erp.enter(self.erp.line("PUMP", pumps, 4, "STO", "CUS"), partner="NORDIC")
        self.clerk.write("stock.move.line", self.line_of(sale), quantity=3)
        self.clerk.call("stock.picking", "button_validate", sale, context={"skip_backorder": True, "skip_sms": True})
        self.erp.move("PUMP", pumps, 1, "CUS", "STO", "NORDIC")
        self.assertEqual(self.complete_recall("UNDO"), (["UNDO", "UNDO-P"], [("UNDO-P", "NORDIC", "3")]))
        self.clerk.call("mrp.unbuild", "action_unbuild", self.clerk.create(
            "mrp.unbuild", mo_id=production, product_id=self.erp.products["PUMP"], lot_id=pumps, product_qty=2))
        self.assertEqual(self.complete_recall("UNDO"), (["UNDO", "UNDO-P"], [("UNDO-P", "NORDIC", "3")]))
        self.in_millrace("UNDO", 6)
        self.assertNotIn("UNDO", str(self.plant.differences()))

    def test_hold_on_an_unbuilt_lot_follows_its_parts(self):
        housings, (production, _) = self.stocked("PARTS", 100, "HOUSING"), self.order_of(100)
        first, second = self.erp.new_lot("PUMP", "BUILT"), self.erp.new_lot("PUMP", "REBUILT")
        self.erp.finish(production, first, 100, self.erp.line("HOUSING", housings, 100, "STO", "PROD"))
        self.clerk.call("mrp.unbuild", "action_unbuild", self.clerk.create(
            "mrp.unbuild", mo_id=production, product_id=self.erp.products["PUMP"], lot_id=first, product_qty=2))
        self.erp.finish(self.erp.plan("PUMP", 2, "HOUSING")[0], second, 2, self.erp.line("HOUSING", housings, 2, "STO", "PROD"))
        self.erp.move("PUMP", second, 1, "STO", "CUS", "BALTIC")
        self.assertEqual(self.complete_recall("BUILT"), (["BUILT", "PARTS", "REBUILT"], [("REBUILT", "BALTIC", "1")]))
        self.place("BUILT", status="enforced_with_escapes")
        self.refused(self.erp.move, "PUMP", second, 1, "HOLD", "CUS")
        self.lift("BUILT")
        self.erp.move("PUMP", second, 1, "STO", "CUS", "NORDIC")

    def test_input_of_an_order_that_delivers_to_another_warehouse_is_a_gap(self):
        housings, (production, _) = self.stocked("AWAY", 100, "HOUSING"), self.order_of(1)
        self.clerk.write("mrp.production", production, location_dest_id=self.erp.location("WH2"))
        self.erp.finish(production, self.erp.new_lot("PUMP", "AWAY-P"), 1, self.erp.line("HOUSING", housings, 1, "STO", "PROD"))
        self.assertIn("1 of lot hamburg/AWAY went to site/WH2", str(self.recall("AWAY")["incomplete"]))

    def test_arrival_keeps_a_held_lot_and_is_linked_to_its_former_lot(self):
        self.erp.add_product("GASKET")
        housings, (production, _) = self.stocked("LABEL-IN", product="HOUSING"), self.order_of(4)
        made = self.erp.new_lot("PUMP", "LABEL-P")
        self.erp.finish(production, made, 4, self.erp.line("HOUSING", housings, 4, "STO", "PROD"))
        self.in_millrace("LABEL-P", 4)
        for product, number, lot in (("GASKET", "LABEL", self.stocked("LABEL", 4, "GASKET")), ("PUMP", "LABEL-P", made)):
            line, other = self.clerk.find("stock.move.line", lot_id=lot), self.erp.new_lot(product, f"{number}2")
            self.place(number)
            with self.assertRaisesRegex(Refused, f"{number} is on hold"):
                self.edit(line, lot_id=other)
            self.lift(number)
            self.edit(line, lot_id=other)
            self.assertEqual(self.complete_recall(number)[0], [number, f"{number}2"])
            self.place(number, f"{number}-AGAIN")
            self.refused(self.erp.move, product, other, 1, "HOLD", "CUS")

    def test_location_that_changes_warehouses_with_its_stock_is_a_gap(self):
        lot, stock = self.stocked("PALLET"), self.erp.location("STO")
        pallet, empty = (self.admin.create("stock.location", name=name, location_id=stock) for name in ("PAL", "EMPTY"))
        self.erp.book(self.erp.line("PUMP", lot, 6, "STO", "STO") | {"location_dest_id": pallet})
        self.complete_recall("PALLET")
        for parent, way in (("WH2", "out of"), ("STO", "into")):
            for location in (empty, pallet):
                self.admin.write("stock.location", location, location_id=self.erp.location(parent))
            self.assertFalse(self.recall("PALLET")["complete"])
            record, = self.kept("has moved location")
            self.assertRegex(record["reason"], f"PAL {way} the warehouse.* 6 of PALLET")
            self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="traced")

    def test_scrap_is_explained_and_a_count_is_missing(self):
        lot = self.stocked("LOSS")
        self.erp.scrap("PUMP", lot, 2)
        self.in_millrace("LOSS", 8)
        self.complete_recall("LOSS")
        self.assertEqual(self.recall("LOSS")["batches"][0]["balance"]["scrapped"], "2")
        self.erp.count("PUMP", lot, 5)
        self.in_millrace("LOSS", 5)
        self.assertRegex(str(self.recall("LOSS")["incomplete"]), "3 EA of lot hamburg/LOSS missing")

    def test_mark_as_done_with_a_backorder_is_linked_and_the_mes_may_repeat_it(self):
        housings, (production, order) = self.stocked("MADE", product="HOUSING"), self.order_of(6)
        pumps = self.erp.new_lot("PUMP", "MADE-P")
        self.erp.finish(production, pumps, 4, self.erp.line("HOUSING", housings, 4, "STO", "PROD"), backorder=True)
        self.erp.move("PUMP", pumps, 1, "STO", "CUS", "BALTIC")
        self.assertEqual(self.complete_recall("MADE"), (["MADE", "MADE-P"], [("MADE-P", "BALTIC", "1")]))
        self.plant.wait_for(f"orders/{order}", life="technically_completed")
        self.plant.wait_for(f"orders/{order}-002", life="released", quantity="2")
        report = self.consume(order, "MADE", "4")
        self.plant.wait_for_postings(order, 1)
        self.in_millrace("MADE", 6)
        self.assertEqual(self.erp.stock(housings, "STO"), 6)
        self.plant.send("mes", f"orders/{order}/reverse-consumption", report=report)
        self.in_odoo(housings, 10)
        self.in_millrace("MADE", 10)

    def test_renumbered_lot_is_held_by_its_key_and_its_number_is_reused(self):
        lot = self.stocked("OLD")
        Steps.fault = lambda request, forward: None if b"write_date desc" in request.body else forward()  # no poll
        self.clerk.write("stock.lot", lot, name="NEW", expiration_date="2090-03-04 05:06:07")
        second, = self.erp.receive(("PUMP", "OLD", 3))
        self.place("OLD")
        self.assertEqual((self.erp.stock(lot, "HOLD"), self.erp.stock(second, "HOLD")), (10, 0))
        Steps.fault = None
        self.plant.wait_for("batches/OLD", erp_id="NEW", expires="2090-03-04T05:06:07Z")
        self.plant.wait_for("batches/OLD@PUMP", arrived="3")
        self.plant.send("erp", "batches/OLD/set-expiry", expires="2080-01-01T00:00:00Z", reason="retest")
        self.lift("OLD")
        self.recall("OLD")
        self.assertEqual(self.plant.state("batches/OLD")["expires"], "2080-01-01T00:00:00Z")

    def test_number_that_is_reused_during_a_poll_names_a_new_lot(self):
        lot, second = self.stocked("SWAP"), []

        def reuse_after_the_lots_are_read(request, forward):
            reply = forward()
            if request.path.endswith("stock.lot/web_search_read") and b"write_uid" in request.body and not second:
                if len(json.loads(reply[1])["records"]) < 4:  # the last page
                    self.clerk.write("stock.lot", lot, name="SWAP-NEW")
                    second.extend(self.erp.receive(("PUMP", "SWAP", 3)))
            return reply

        Steps.fault = reuse_after_the_lots_are_read
        self.plant.wait_for("batches/SWAP@PUMP", arrived="3")
        self.plant.wait_for("batches/SWAP", erp_id="SWAP-NEW", arrived="10")

    def test_stock_that_another_warehouse_receives_directly_is_a_gap(self):
        self.erp.move("PUMP", self.erp.new_lot("PUMP", "FOREIGN"), 3, "SUP", "WH2")
        self.erp.move("PUMP", self.stocked("SHARED"), 3, "SUP", "WH2", "ACME")
        record, = self.kept("Site WH2 has received 3 EA of lot SHARED from ACME")
        self.assertEqual((self.recall("SHARED")["complete"], self.plant.state("batches/FOREIGN")), (False, {}))
        self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="traced")
        self.complete_recall("SHARED")

    def test_z_reused_ids_are_kept_after_a_restore(self):
        """Runs last, because Odoo hands out its ids again afterwards."""
        self.stocked("KEPT", product="HOUSING")
        restore = self.plant.server.back_up()
        self.stocked("LOST")
        _, order = self.order_of(1)
        Steps.fault = lambda request, forward: None
        restore()
        self.erp.receive(("PUMP", "FRESH", 7))
        self.assertEqual(self.erp.plan("PUMP", 9, "HOUSING")[1], order)
        Steps.fault = None
        self.kept("restored from a backup")
        self.kept("earlier production with this number")
        self.assertEqual(self.plant.state(f"orders/{order}")["quantity"], "1")
        record, = self.kept("used this key for another movement")
        content = json.loads(self.cluster.get(f"{ENDPOINT}/rejected/{record['id']}")["content"])
        self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/correct", content=json.dumps(content | {"key_reused": False}))
        self.plant.wait_for("batches/FRESH", arrived="7")


class Routes(Steps, unittest.TestCase):
    """Each lot is so large that the tolerance for counts would hide the movement."""

    def discard(self, text):
        record, = self.kept(text)
        self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="traced")

    def test_other_lot_on_a_consumption_of_the_mes_is_linked(self):
        for name, polled in (("READ", True), ("UNREAD", False)):
            first, second = self.stocked(name, 1000, "HOUSING"), self.stocked(f"{name}-2", 1000, "HOUSING")
            _, order = self.order_of(10)
            if not polled:
                self.recall(name)
                Steps.fault = lambda request, forward: None if b"write_date desc" in request.body else forward()  # no poll
            self.consume(order, name, "10")
            self.plant.send("mes", f"orders/{order}/report-production", report="P", batch=f"{name}-P", quantity="10", unit="EA")
            self.plant.wait_for_postings(order, 2)
            if polled:
                self.recall(name)
            line = self.clerk.find("stock.move.line", lot_id=first, location_dest_id=self.erp.location("PROD"))
            self.clerk.write("stock.move.line", line, lot_id=second)
            Steps.fault = None
            self.assertEqual(self.complete_recall(f"{name}-2")[0], [f"{name}-2", f"{name}-P"])
            self.in_millrace(name, 1000)
            self.in_millrace(f"{name}-2", 990)
            self.place(f"{name}-2")
            self.assertRaisesRegex(Refused, "on hold", self.erp.move, "PUMP", self.erp.lot("PUMP", f"{name}-P"), 2, "HOLD", "CUS")

    def test_by_product_that_goes_to_another_warehouse_is_kept(self):
        housings, (production, _) = self.stocked("SIDE", 1000, "HOUSING"), self.order_of(10)
        line = self.erp.line("OIL", self.erp.new_lot("OIL", "SIDE-B"), 3, "PROD", "WH2")
        self.clerk.write("mrp.production", production, move_byproduct_ids=children(
            {name: line[name] for name in ("product_id", "location_id", "location_dest_id")} | {"product_uom_qty": 3}))
        move, = self.clerk.read("mrp.production", production, "move_byproduct_ids")
        planned = [[2, one] for one in self.clerk.read("stock.move", move, "move_line_ids")]
        self.clerk.write("stock.move", move, move_line_ids=planned + children(line | {"picked": True}))
        self.erp.finish(production, self.erp.new_lot("PUMP", "SIDE-P"), 10, self.erp.line("HOUSING", housings, 10, "STO", "PROD"))
        self.assertFalse(self.recall("SIDE")["complete"])
        self.discard("made 3 of lot SIDE-B, which went to WH2")
        self.assertEqual(self.complete_recall("SIDE")[0], ["SIDE", "SIDE-P"])

    def test_input_of_a_product_without_tracked_inventory_is_a_gap(self):
        self.erp.add_product("RESIN")
        self.erp.products["MIX"] = self.admin.create("product.product", name="Mix", default_code="MIX", is_storable=False)
        self.stocked("MIXED", 1000, "RESIN")
        production, order = self.erp.plan("MIX", 10, "RESIN")
        self.clerk.call("mrp.production", "button_mark_done", production, context={"skip_consumption": True})
        self.assertIn(f"the ERP issued 10 EA of lot hamburg/MIXED to order {order}", str(self.recall("MIXED")["incomplete"]))
        self.plant.send("qms", "batches/MIXED/explain-difference", explanation="E", order=order, reason="traced",
                        signature={"meaning": "approval", "reason": "reviewed"})
        self.complete_recall("MIXED")

    def test_every_route_outside_the_warehouse_is_kept(self):
        lot = self.erp.new_lot("PUMP", "ROUTE")
        for quantity, source, target in ((1010, "SUP", "WH2"), (3, "WH2", "CUS")):
            self.erp.move("PUMP", lot, quantity, source, target)
        self.stocked("ROUTE-2")
        self.complete_recall("ROUTE-2")
        self.erp.move("PUMP", lot, 1000, "WH2", "STO")
        self.discard("WH2 has sold 3 EA of lot ROUTE")  # before the plant had the lot
        self.assertFalse(self.recall("ROUTE")["complete"])
        self.discard("Other sites still have 7 of lot ROUTE,")
        for source, target, reason in (("CUS", "WH2", "WH2 has received 7"), ("WH2", "PROD", "WH2 has issued 7 EA of lot ROUTE to Prod")):
            self.erp.move("PUMP", lot, 7, source, target)
            self.assertFalse(self.recall("ROUTE")["complete"])
            self.discard(reason)
        sale = self.line_of(self.erp.move("PUMP", lot, 2, "STO", "CUS", "NORDIC"))
        self.in_millrace("ROUTE", 998)
        self.clerk.write("stock.move.line", sale, location_id=self.erp.location("WH2"))
        self.discard("WH2 has sold 2 EA of lot ROUTE to NORDIC")
        self.in_millrace("ROUTE", 1000)

    def test_when_a_done_transfer_gets_another_partner_both_are_recalled(self):
        lot = self.stocked("PARTY", 1000)
        self.erp.move("PUMP", lot, 10, "STO", "CUS", "NORDIC")
        overlap_ends = time.time() + 31
        eventually("polls no longer read the lines again", lambda: time.time() > overlap_ends)
        self.complete_recall("PARTY")
        for line in self.clerk.search("stock.move.line", [["lot_id", "=", lot]], "picking_id"):
            self.clerk.write("stock.picking", line["picking_id"], partner_id=self.erp.partners["BALTIC"])
        self.assertEqual(sorted(self.complete_recall("PARTY")[1]), [("PARTY", "BALTIC", "10"), ("PARTY", "NORDIC", "10")])
        self.in_millrace("PARTY", 990)
        for supplier in ("ACME", "BALTIC"):
            found = self.cluster.get(f"/v1/views/recall?supplier={supplier}&supplier_lot=PARTY")
            self.assertEqual([one["batch"] for one in found["batches"]], ["PARTY"])


class Habits(Steps, unittest.TestCase):
    """Other set-ups than the guide's: deliveries without lots, replaced products, subcontracting and multi-step routes."""

    def test_move_without_a_lot_cannot_take_a_held_lot(self):
        self.erp.add_product("BOLT", tracking="none")
        self.erp.move("BOLT", None, 5, "SUP", "STO")
        self.admin.write("product.product", self.erp.products["BOLT"], tracking="lot")
        self.stocked("BOLTS", product="BOLT")
        self.place("BOLTS")
        deliveries = self.erp.warehouse["out_type_id"]
        self.admin.write("stock.picking.type", deliveries, use_existing_lots=False, use_create_lots=False)
        self.addCleanup(self.admin.write, "stock.picking.type", deliveries, use_existing_lots=True)
        for quantity, source in ((1, "HOLD"), (6, "STO")):
            self.assertRaisesRegex(Refused, "BOLTS is on hold", self.erp.move, "BOLT", None, quantity, source, "CUS")
        self.erp.move("BOLT", None, 5, "STO", "CUS")
        self.complete_recall("BOLTS")
        self.lift("BOLTS")
        self.erp.move("BOLT", None, 6, "STO", "CUS")
        eventually("it is a gap", lambda: "more BOLT without a lot" in str(self.recall("BOLTS")["incomplete"]))

    def test_lots_of_a_product_that_was_replaced_under_its_reference_are_held(self):
        self.erp.add_product("VALVE")
        only, first = self.stocked("ONLY", product="VALVE"), self.stocked("TWIN", product="VALVE")
        self.admin.write("product.product", self.erp.products["VALVE"], active=False)
        self.erp.add_product("VALVE")
        second, = self.erp.receive(("VALVE", "TWIN", 4))
        self.plant.wait_for("batches/TWIN", arrived="14")

        def blocks():
            return [(self.erp.stock(lot, "HOLD"), self.clerk.read("stock.lot", lot, MARK)) for lot in (only, first, second)]

        self.place("ONLY")
        self.place("TWIN")
        self.clerk.write("stock.lot", second, **{MARK: False})
        eventually("the lapse is recorded", lambda: self.plant.state("holds/TWIN").get("last_lapse"))
        self.plant.wait_for("holds/TWIN", status="enforced")
        self.assertEqual(blocks(), [(10, "all"), (10, "all"), (4, "all")])
        self.lift("ONLY")
        self.lift("TWIN")
        self.assertEqual(blocks(), [(0, False)] * 3)
        self.place("TWIN", "SOME", quantity="3")
        self.assertEqual(blocks()[1:], [(0, False), (3, "3")])
        self.place("TWIN", "MORE", quantity="4")
        self.assertEqual(blocks()[1:], [(3, "3"), (4, "4")])
        path = f"/v1/plants/{PLANT}/holds/MORE/verification"
        eventually("both marks are verified", lambda: self.cluster.get(path)["systems"][0]["proof"] == "verified")
        self.assertFalse(self.plant.state("holds/MORE").get("last_lapse"))
        self.clerk.write("stock.lot", first, **{MARK: False})
        eventually("the mark is set again", lambda: blocks()[1:] == [(3, "3"), (4, "4")])
        self.lift("TWIN", "SOME")
        self.lift("TWIN", "MORE")
        self.assertEqual(blocks(), [(0, False)] * 3)

    def test_report_of_a_by_product_replaces_its_plan_but_not_another_lot(self):
        self.erp.add_product("CHIPS")
        for name, planned, picked in (("PLANNED", 3, False), ("PICKED", 3, True), ("FURTHER", 6, False)):
            self.stocked(name, product="HOUSING")
            production, order = self.order_of(10)
            line = self.erp.line("CHIPS", self.erp.new_lot("CHIPS", f"{name}-Y"), 3, "PROD", "STO")
            self.clerk.write("mrp.production", production, move_byproduct_ids=children(
                {field: line[field] for field in ("product_id", "location_id", "location_dest_id")} | {"product_uom_qty": planned}))
            move = max(self.clerk.read("mrp.production", production, "move_byproduct_ids"))
            old = [[2, one] for one in self.clerk.read("stock.move", move, "move_line_ids")]
            self.clerk.write("stock.move", move, move_line_ids=old + children(line | {"picked": picked}))
            self.consume(order, name, "10")
            self.plant.send("mes", f"orders/{order}/report-production", report="P", batch=f"{name}-P", quantity="10", unit="EA")
            self.plant.send("mes", f"orders/{order}/report-production", report="X", batch=f"{name}-X", quantity="3", unit="EA",
                            material="CHIPS", use="by_product")
            self.plant.wait_for_postings(order, 3)
            self.plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, **{"yield": "10"})
            if name != "PLANNED":
                letter, = eventually("it is refused", lambda: [one for one in self.plant.problems() if f"{name}-Y of CHIPS" in str(one)])
                self.clerk.call("stock.move.line", "unlink", self.clerk.find("stock.move.line", move_id=move))
                self.assertEqual(self.cluster.request("POST", f"/v1/deadletters/{letter['id']}/retry", {}).status, 200)
            self.plant.wait_for_postings(order, 4)

    def test_final_confirmation_keeps_what_a_user_has_entered_on_the_order(self):
        for side, ends in (("move_raw_ids", ("STO", "PROD")), ("move_byproduct_ids", ("PROD", "STO"))):
            self.stocked(side, product="HOUSING")
            oil, (production, order) = self.stocked(f"{side}-O", product="OIL"), self.order_of(10)
            self.consume(order, side, "10")
            self.plant.send("mes", f"orders/{order}/report-production", report="P", batch=f"{side}-P", quantity="10", unit="EA")
            self.plant.wait_for_postings(order, 2)
            line = self.erp.line("OIL", oil, 3, *ends)
            self.clerk.write("mrp.production", production, **{side: children(
                {name: line[name] for name in ("product_id", "location_id", "location_dest_id")} | {"product_uom_qty": 3})})
            move = max(self.clerk.read("mrp.production", production, side))
            planned = [[2, one] for one in self.clerk.read("stock.move", move, "move_line_ids")]
            self.clerk.write("stock.move", move, move_line_ids=planned + children(line | {"picked": True}))
            self.plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", final=True, **{"yield": "10"})
            letter, = eventually("it is refused", lambda: [one for one in self.plant.problems() if f"lot {side}-O of OIL" in str(one)])
            self.clerk.write("mrp.production", production, qty_producing=10,
                             lot_producing_ids=[[6, 0, [self.erp.lot("PUMP", f"{side}-P")]]])
            self.clerk.call("mrp.production", "button_mark_done", production, context={"skip_consumption": True, "skip_backorder": True})
            self.assertEqual(self.erp.stock(oil, "STO"), 7 if side == "move_raw_ids" else 13)
            self.assertEqual(self.cluster.request("POST", f"/v1/deadletters/{letter['id']}/retry", {}).status, 200)
            self.plant.wait_for_postings(order, 3)
            self.assertEqual(self.erp.stock(self.erp.lot("PUMP", f"{side}-P"), "STO"), 10)
        self.assertEqual(self.complete_recall("move_raw_ids-O")[0], ["move_raw_ids-O", "move_raw_ids-P"])

    def test_subcontractor_is_a_supplier_and_a_gap_of_the_components_hold(self):
        self.admin.call("ir.module.module", "button_immediate_install", self.admin.find("ir.module.module", name="mrp_subcontracting"))
        self.erp.locations["SUB"] = self.admin.search("res.company", [], "subcontracting_location_id")[0]["subcontracting_location_id"]
        for product in "BLANK", "COATED":
            self.erp.add_product(product)
        self.erp.add_bom("COATED", {"BLANK": 1})
        self.admin.write("mrp.bom", self.admin.search("mrp.bom", [])[-1]["id"], type="subcontract",
                         subcontractor_ids=[[6, 0, [self.erp.partners["BALTIC"]]]])
        self.erp.move("BLANK", self.stocked("BLANKS", product="BLANK"), 5, "STO", "SUB", "BALTIC")
        ends = {"location_id": self.erp.location("SUP"), "location_dest_id": self.erp.location("STO"),
                "picking_type_id": self.erp.warehouse["in_type_id"]}
        receipt = self.clerk.create("stock.picking", partner_id=self.erp.partners["BALTIC"], **ends,
                                    move_ids=children(ends | {"product_id": self.erp.products["COATED"], "product_uom_qty": 5}))
        self.admin.call("stock.picking", "action_confirm", receipt)
        self.admin.write("stock.move.line", self.line_of(receipt), lot_id=self.erp.new_lot("COATED", "COATS"), quantity=5)
        self.admin.call("mrp.production", "action_assign", self.admin.find("mrp.production", product_id=self.erp.products["COATED"]))
        self.erp.validate(receipt, self.admin)
        self.erp.move("COATED", self.erp.new_lot("COATED", "NAMELESS"), 2, "SUP", "STO")
        self.plant.wait_for("batches/NAMELESS", arrived="2")
        for query, lot in (("supplier=BALTIC&supplier_lot=COATS", "COATS"), ("supplier_lot=NAMELESS", "NAMELESS")):
            self.assertEqual([one["batch"] for one in self.cluster.get(f"/v1/views/recall?{query}")["batches"]], [lot])
        self.place("BLANKS", status="enforced_with_escapes")
        self.erp.move("COATED", self.erp.lot("COATED", "NAMELESS"), 1, "SUP", "CUS")
        record, = self.kept("lot NAMELESS")
        self.assertRegex(str(self.cluster.get("/v1/views/holds/BLANKS")["incomplete"]),
                         "BLANKS went to site/Subcontracting.*has rejected or waiting records")
        self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="traced")

    def test_all_lots_of_a_large_hold_are_refused_before_their_stock_has_moved(self):
        numbers = [f"UNIT-{n}" for n in range(12)]
        lots = self.erp.receive(*(("PUMP", number, 1) for number in numbers))
        self.plant.wait_for(f"batches/{numbers[-1]}", arrived="1")
        pause, proceed = f"/v1/endpoints/{PLANT}/erp/pause", threading.Event()
        self.addCleanup(proceed.set)
        self.cluster.request("POST", pause, {"until": "2090-01-01T00:00:00Z", "reason": "test"})
        for number in numbers:
            self.plant.send("qms", f"batches/{number}/place-hold", hold="UNITS", reason="test")
        self.plant.wait_for("holds/UNITS", lots=12)
        Steps.fault = lambda request, forward: forward() if "stock.picking/create" not in request.path or proceed.wait(60) else None
        self.cluster.request("POST", pause, {})
        eventually("all are marked", lambda: all(self.clerk.read("stock.lot", lot, MARK) == "all" for lot in lots))
        self.assertEqual(sum(self.erp.stock(lot, "HOLD") for lot in lots), 0)
        proceed.set()
        self.plant.wait_for("holds/UNITS", status="enforced")

    def test_moves_of_a_product_without_a_reference_wait_until_it_has_one(self):
        self.erp.add_product("NAMELESS")
        product = self.erp.products["NAMELESS"]
        self.admin.write("product.product", product, default_code=False)
        self.erp.receive(("NAMELESS", "NAMELESS-1", 6))
        self.kept("Give 'Nameless' an internal reference")
        status, output = endpoint_test(self.cluster)
        self.assertEqual((status, "Give 'Nameless'" in output), (1, True), output)
        self.admin.write("product.product", product, default_code="NAMELESS")
        self.in_millrace("NAMELESS-1", 6)
        eventually("no record waits", lambda: "Nameless" not in str(self.cluster.get(f"{ENDPOINT}/rejected")))
        self.place("NAMELESS-1")

    def test_expired_input_from_before_the_connection_is_kept_and_places_no_hold(self):
        def use_expired(name, used):
            lot = self.stocked(f"{name}-IN", product="HOUSING")
            self.plant.send("erp", f"batches/{name}-IN/set-expiry", expires="2020-01-01T00:00:00Z", reason="test")
            Steps.fault = lambda request, forward: None
            order, _ = self.erp.plan("PUMP", 2, "HOUSING")
            self.erp.finish(order, self.erp.new_lot("PUMP", name), 2, self.erp.line("HOUSING", lot, 2, "STO", "PROD"))
            if used:
                line = self.clerk.find("stock.move.line", lot_id=lot, location_dest_id=self.erp.location("PROD"))
                self.admin.write("stock.move.line", line, date=used)
            Steps.fault = None
            self.plant.wait_for(f"batches/{name}", inputs=1, awaiting=[])
            return [one["hold"].partition("-")[0] for one in self.plant.state(f"batches/{name}").get("holds", [])]

        self.assertEqual(use_expired("PAST", "2021-01-01 00:00:00"), [])
        record, = self.kept("PAST-IN had expired when it went into lot PAST")
        self.plant.send("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="sold out long ago")
        self.assertEqual(use_expired("PRESENT", None), ["expired"])

    def test_three_step_routes(self):
        """Runs last, because the routes stay."""
        warehouse = self.erp.warehouse["id"]
        self.admin.write("stock.warehouse", warehouse, reception_steps="three_steps", delivery_steps="pick_pack_ship",
                         manufacture_steps="pbm_sam")
        for code, name in (("IN", "wh_input_stock_loc_id"), ("PACK", "wh_pack_stock_loc_id"), ("PRE", "pbm_loc_id")):
            self.erp.locations[code] = self.admin.read("stock.warehouse", warehouse, name)

        def next_step(product):
            transfer, = self.clerk.search("stock.picking", [["move_ids.product_id", "=", self.erp.products[product]],
                                                            ["state", "not in", ["done", "cancel"]]])
            self.clerk.call("stock.picking", "action_assign", transfer["id"])
            self.erp.validate(transfer["id"])

        for product in "AXLE", "CART":
            self.erp.add_product(product)
        axles = self.erp.new_lot("AXLE", "AXLES")
        self.erp.move("AXLE", axles, 100, "SUP", "IN", "ACME")
        for _ in "quality control", "storage":
            next_step("AXLE")
        _, order = self.erp.plan("CART", 10, "AXLE")
        next_step("AXLE")
        self.plant.wait_for(f"orders/{order}", life="released")
        self.consume(order, "AXLES", "10", "AXLE")
        self.plant.send("mes", f"orders/{order}/report-production", report="P", batch="CARTS", quantity="10", unit="EA")
        self.plant.wait_for_postings(order, 2)
        self.assertEqual((self.erp.stock(axles, "PRE"), self.erp.stock(axles, "STO")), (0, 90))
        next_step("CART")
        carts = self.erp.lot("CART", "CARTS")
        self.erp.move("CART", carts, 4, "STO", "PACK", "NORDIC")

        def open_documents():
            domain = [["product_id", "=", self.erp.products["CART"]], ["picking_id.state", "not in", ["done", "cancel"]],
                      ["picking_id", "!=", False]]
            return self.clerk.search("stock.move", domain, "picking_id partner_id product_uom_qty quantity state location_id")

        waiting = open_documents()
        self.assertEqual([(one["product_uom_qty"], one["state"]) for one in waiting], [(4, "assigned")])
        self.place("AXLES")
        self.assertEqual(self.erp.stock(carts, "HOLD"), 10)
        self.lift("AXLES")
        self.assertEqual(open_documents(), waiting)
        self.assertEqual((self.erp.stock(carts, "PACK"), self.complete_recall("AXLES")), (4, (["AXLES", "CARTS"], [])))


class ReplayingProxy(FaultProxy):
    """Odoo only has a record's latest version, so older ones are added to a poll's response."""

    def __init__(self, target):
        self.products, self.replays = {}, []
        super().__init__(target, lambda request: request.path.endswith("button_validate"))

    def forward(self, request):
        response = super().forward(request)
        if not response or response[0] != 200 or b"bom_ids" not in request.body:
            return response
        body = json.loads(response[1])
        self.products.update({(row["default_code"], row["name"]): row for row in body["records"]})
        while self.replays:
            body["records"].append(self.replays.pop())
        return 200, body, response[2]


class Contract(OutputContract, QuietInputContract, unittest.TestCase):
    env = SECRETS

    @classmethod
    def connect(cls):
        server = Server(cls.cluster.directory)
        cls.addClassCleanup(server.close)
        cls.erp = Company(server)
        cls.erp.add_product("PUMP")
        cls.proxy = cls.enterClassContext(ReplayingProxy(server.url))
        cls.add_endpoint("odoo", url=cls.proxy.url, timeout_ms="60000", poll_interval_ms="1000", overlap_s="15", **SETTINGS)
        set_up(cls.cluster, cls.endpoint)

    def prepare(self, name):
        self.erp.receive(("PUMP", name, 10))
        eventually("the lot arrives", lambda: self.cluster.state(self.plant, f"batches/{name}").get("stock"))

    def bookings(self, name):
        return len(self.erp.moves(["lot_id.name", "=", name], ["location_dest_id", "=", self.erp.location("HOLD")]))

    def send(self, name, version):
        current = self.version(name) or 0
        if version > current:
            if name not in self.erp.products:
                self.erp.add_product(name)
            return self.erp.admin.write("product.product", self.erp.products[name], name=str(version))
        row = json.dumps(self.proxy.products[name, str(current)] | {"name": str(version)})
        self.proxy.replays.append(json.loads(re.sub(r'"write_date": "\d+', '"write_date": "2001', row)))
        eventually("the old version is polled", lambda: not self.proxy.replays)

    def version(self, name):
        description = self.cluster.state(self.plant, f"materials/{name}").get("description", "")
        return int(description) if description.isdigit() else None


class LostHolds(unittest.TestCase):
    def check(self, story):
        plant = self.enterContext(connected_plant(1))
        lot, = plant.erp.receive(("PUMP", "L", 10))
        story(self, plant.cluster, lambda: plant.erp.stock(lot, "HOLD"))

    def test_another_hold_does_not_reduce_the_block(self):
        self.check(lose_a_hold)

    def test_an_issue_does_not_reduce_the_block(self):
        self.check(scrap_under_a_lost_hold)


class CatchUps(CatchUp, unittest.TestCase):
    erp_type = OdooErp


class LifeCycles(LifeCycle, unittest.TestCase):
    erp_type = OdooErp
