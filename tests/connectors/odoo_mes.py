"""config/mappings/odoo_mes.json against the real server, with records that the demo does not have. Part of odoo_live.py."""

import contextlib
import json
import pathlib
import tempfile
import unittest

import counterparts  # noqa: F401
from millrace_cluster import ROOT, Cluster, eventually
from odoo_company import children
from odoo_floor import OPERATION, Floor
from odoo_server import DATABASE, KEYS, Server

PLANT, DAY = "hamburg", "2099-01-05 06:00:00"


class MesMapping(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        server = cls.enterClassContext(contextlib.closing(Server(directory)))
        cls.floor = Floor(server)
        cls.company, cls.operator = cls.floor.company, cls.floor.operator
        cls.company.add_product("SCREW", tracking="none")
        cls.company.add_product("GLUE", "kg")
        cls.company.add_bom("GLUE", {"OIL": 0.5})
        cls.company.admin.write("mrp.bom", cls.company.admin.search("mrp.bom", [])[0]["id"],
                                bom_line_ids=children({"product_id": cls.company.products["SCREW"], "product_qty": 4}))
        cls.floor.stage(("HOUSING", "HSG", 100), ("OIL", "OIL", 100))
        cls.company.move("SCREW", None, 1000, "SUP", "STO")
        old, _ = cls.company.plan("PUMP", 1)
        cls.operator.write("mrp.production", old, origin="S00042")
        cls.finish(old, "OLD", 1)
        cls.cluster = cls.enterClassContext(Cluster(env={"MILLRACE_SECRET_ODOO": KEYS["millrace"]}))
        cls.cluster.commission(PLANT, "Europe/Berlin")
        cls.send("erp", "materials/PUMP/define", revision="A", base_unit="EA", routing=[{"operation": OPERATION}])
        cls.send("erp", "materials/GLUE/define", revision="A", base_unit="GRM", conversions=[{"unit": "EA", "numerator": 250}])
        for material, lot in ("HOUSING", "HSG"), ("SCREW", "SCREW"):
            cls.send("erp", f"materials/{material}/define", revision="A", base_unit="EA", batch_managed=lot != material)
            cls.send("erp", f"batches/{lot}/receive", material=material, quantity="1000", unit="EA")
        cls.cluster.must("ops", PLANT, "endpoints", {"name": "mes", "system": "mes", "connector": "rest", "settings": {
            "url": f"{server.url}/json/2", "token": "odoo", "headers": f"X-Odoo-Database: {DATABASE}", "poll_interval_ms": "500",
            "mapping": (ROOT / "config/mappings/odoo_mes.json").read_text()}})

    @classmethod
    def send(cls, system, path, **body):
        cls.cluster.must(system, PLANT, path, body)

    @classmethod
    def finish(cls, production, lot, quantity):
        company = cls.company
        company.finish(production, company.new_lot("PUMP", lot), quantity,
                       company.line("HOUSING", company.lot("HOUSING", "HSG"), quantity, "STO", "PROD"),
                       company.line("SCREW", None, 4 * quantity, "STO", "PROD"))

    def tearDown(self):
        self.assertEqual(self.cluster.get(f"/v1/plants/{PLANT}/endpoints/mes/rejected")["items"], [])

    def order(self, name):
        return self.cluster.state(PLANT, f"orders/{name}")

    def release(self, name, material, quantity, unit, **more):
        self.send("erp", f"orders/{name}/create", material=material, quantity=quantity, unit=unit, **more)
        self.send("erp", f"orders/{name}/release")

    def dispatch(self, name, *what, **more):
        self.release(name, *what, **more)
        eventually("it is dispatched", lambda: self.order(name)["dispatch"] == "dispatched")
        return self.operator.find("mrp.production", origin=name)

    def test_an_order_keeps_its_unit_and_dates(self):
        production = self.dispatch("GRAMS", "GLUE", "5000", "GRM", start="2099-01-05T06:00:00Z", due="2099-01-07T14:00:00Z")
        found, = self.operator.search("mrp.production", [["id", "=", production]], "product_uom_qty date_start date_deadline state")
        self.assertEqual(found, {"id": production, "product_uom_qty": 5, "date_start": "2099-01-05 06:00:00",
                                 "date_deadline": "2099-01-07 14:00:00", "state": "confirmed"})
        self.assertEqual([one["product_uom_qty"] for one in self.company.planned(production)], [2.5])

    def test_an_order_that_odoo_would_change_is_a_dead_letter(self):
        for name, quantity, unit, reason in ("PIECES", "20", "EA", "product"), ("FINE", "0.125", "GRM", "has rounded"):
            self.release(name, "GLUE", quantity, unit)
            eventually(f"{name} is a dead letter", lambda: any(
                name in json.dumps(one) and reason in json.dumps(one) for one in self.cluster.get("/v1/deadletters")["items"]))
            self.assertEqual(self.operator.search("mrp.production", [["origin", "=", name], ["state", "!=", "draft"]]), [])

    def test_screws_without_a_lot_and_scrap_are_booked_and_the_past_is_not(self):
        production = self.dispatch("PLAIN", "PUMP", "10", "EA")
        self.operator.call("stock.scrap", "do_scrap", self.operator.create(
            "stock.scrap", production_id=production, product_id=self.company.products["HOUSING"], lot_id=self.company.lot("HOUSING", "HSG"),
            scrap_qty=3, location_id=self.company.location("STO")))
        self.finish(production, "P-1", 10)
        eventually("it is final", lambda: self.order("PLAIN")["confirmation"] == "final")
        eventually("all is booked", lambda: self.order("PLAIN").get("delivered") == "10" and {
            one["material"]: one["consumed"] for one in self.order("PLAIN")["components"]} == {"HOUSING": "13", "SCREW": "40"})
        self.assertEqual(self.cluster.get(f"/v1/exceptions?plant={PLANT}")["items"], [])

    def test_a_split_order_is_final_after_its_last_part(self):
        first = self.dispatch("SPLIT", "PUMP", "10", "EA")
        wizard = self.operator.create("mrp.production.split", production_id=first,
                                      production_detailed_vals_ids=children({"quantity": 5, "date": DAY}, {"quantity": 5, "date": DAY}))
        self.operator.call("mrp.production.split", "action_split", wizard)
        second = self.operator.search("mrp.production", [["origin", "=", "SPLIT"]])[1]["id"]
        for part, lot, wanted in (second, "S-2", ("5", "partial")), (first, "S-1", ("10", "final")):
            self.finish(part, lot, 5)
            eventually("the part is confirmed", lambda: self.order("SPLIT").get("yield") == wanted[0])
            self.assertEqual(self.order("SPLIT")["confirmation"], wanted[1])
