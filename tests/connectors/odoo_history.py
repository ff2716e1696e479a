"""A real Odoo's own export of its move lines gives the recalls that Odoo's traceability has. `./mill odoo-test History` runs it."""

import contextlib
import datetime
import json
import pathlib
import re
import tempfile
import unittest
import urllib.parse
import urllib.request

import counterparts  # noqa: F401
from erp_plant import PLANT
from history_files import load, recall, review
from millrace_cluster import Cluster, eventually
from odoo_company import Company
from odoo_plant import connected_plant
from odoo_server import DATABASE, PASSWORD, Server

MOVES = "date reference product_id lot_id location_id location_dest_id picking_partner_id quantity product_uom_id state"
STOCK = "location_id product_id lot_id quantity product_uom_id"
OWN_LOCATIONS = [["location_id.usage", "=", "internal"]]


def export(erp, url, kind, model, fields, domain):
    """What the list's Export button downloads."""
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
    login = json.dumps({"params": {"db": DATABASE, "login": "admin", "password": PASSWORD}}).encode()
    browser.open(urllib.request.Request(f"{url}/web/session/authenticate", login, {"Content-Type": "application/json"})).close()
    with browser.open(f"{url}/odoo") as page:
        token = re.search(r'csrf_token: "(\w+)"', page.read().decode())[1]
    known = erp.admin.call(model, "fields_get", allfields=fields.split(), attributes=["string", "type"])
    data = {"model": model, "ids": False, "domain": domain, "import_compat": False, "groupby": [], "context": {},
            "fields": [{"name": name, "label": known[name]["string"], "type": known[name]["type"]} for name in fields.split()]}
    with browser.open(f"{url}/web/export/{kind}", urllib.parse.urlencode({"data": json.dumps(data), "csrf_token": token}).encode()) as got:
        return got.read()


def work(erp):
    """Two levels of production, a backorder, a bin, scrap, a return, and a transfer that is only reserved."""
    erp.add_pumps()
    erp.add_product("SKID")
    h1, h2, h3, oil = erp.receive(("HOUSING", "H1", 10), ("HOUSING", "H2", 20), ("HOUSING", "007", 5), ("OIL", "007", 30.125))
    erp.move("HOUSING", h2, 8, "STO", "BIN")
    pumps = [erp.new_lot("PUMP", number) for number in ("P1", "P2", "P3")]
    for lot, quantity, housings in zip(pumps, (8, 6, 4), ([(h1, 8)], [(h1, 2), (h2, 4)], [(h3, 4)])):
        order, _ = erp.plan("PUMP", quantity + 2 * (lot == pumps[0]))
        inputs = [erp.line("HOUSING", one, used, "STO", "PROD") for one, used in housings]
        erp.finish(order, lot, quantity, *inputs, erp.line("OIL", oil, quantity / 4, "STO", "PROD"), backorder=lot == pumps[0])
    skid = erp.new_lot("SKID", "K1")
    erp.finish(erp.plan("SKID", 2, "PUMP")[0], skid, 2, erp.line("PUMP", pumps[1], 2, "STO", "PROD"))
    for product, lot, quantity, customer in (("PUMP", pumps[0], 5, "NORDIC"), ("PUMP", pumps[1], 3, "BALTIC"), ("SKID", skid, 1, "NORDIC"),
                                             ("PUMP", pumps[2], 4, "BALTIC")):
        erp.move(product, lot, quantity, "STO", "CUS", customer)
    erp.move("PUMP", pumps[0], 1, "CUS", "STO", "NORDIC")
    erp.move("HOUSING", h2, 2, "STO", "SUP", "ACME")
    erp.scrap("HOUSING", h2, 1)
    erp.enter(erp.line("PUMP", pumps[0], 2, "STO", "CUS"), partner="BALTIC")
    erp.count("HOUSING", h3, 0)
    return {"H1": h1, "H2": h2, "007": h3, "007@OIL": oil}


class HistoryStart(unittest.TestCase):
    def test_a_lot_with_moves_before_the_start_is_older_than_the_history(self):
        today = datetime.date.today()
        plant = self.enterContext(connected_plant(1, moves_from=str(today - datetime.timedelta(7))))
        erp = plant.erp
        plant.cluster.nodes[0].kill()  # it must not see the old moves before they are backdated
        old, new = erp.receive(("PUMP", "OLD", 50))[0], erp.new_lot("PUMP", "NEW")
        erp.move("PUMP", old, 50, "STO", "CUS", "NORDIC")
        for line in erp.admin.search("stock.move.line", []):
            erp.admin.write("stock.move.line", line["id"], date=f"{today - datetime.timedelta(30)} 12:00:00")
        plant.cluster.start()
        erp.book(*(erp.line("PUMP", lot, 20, "SUP", "STO") for lot in (old, new)), partner="ACME")
        for batch in "OLD", "NEW":
            plant.wait_for(f"batches/{batch}", arrived="20")

        def causes(batch):
            return [one["cause"] for one in plant.cluster.get(f"/v1/views/recall?plant={PLANT}&batch={batch}")["doubts"]]

        eventually("only the old lot is in doubt", lambda: (causes("OLD"), causes("NEW")) == (["before_history"], []))


class History(unittest.TestCase):
    def test_exports_give_odoos_own_deliveries_and_stock(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-odoo-")))
        server = self.enterContext(contextlib.closing(Server(directory)))
        erp, cluster = Company(server), self.enterContext(Cluster())
        bought = work(erp)
        for kind in ("xlsx", "csv"):
            cluster.commission(kind, "UTC")
            load(cluster, kind, {
                f"Product Moves (Stock Move Line) (stock.move.line).{kind}": export(erp, server.url, kind, "stock.move.line", MOVES, []),
                f"Quants (stock.quant).{kind}": export(erp, server.url, kind, "stock.quant", STOCK, OWN_LOCATIONS)})
            for number, lot in bought.items():
                got = recall(cluster, kind, batch=number)
                deliveries = erp.admin.search("stock.picking", [["id", "in", erp.admin.read("stock.lot", lot, "delivery_ids")]],
                                              "name partner_id")
                sales = {(one["name"], erp.admin.read("res.partner", one["partner_id"], "name")) for one in deliveries}
                self.assertEqual({(one["shipment"], one["customer"]) for one in got["shipments"]}, sales)
                self.assertTrue(sales)
                for one in got["batches"]:
                    its = erp.lot(one["material"], one["batch"].partition("@")[0])
                    self.assertEqual(float(one["balance"]["in_stock"]), erp.admin.read("stock.lot", its, "product_qty"))
                self.assertEqual([doubt["cause"] for doubt in got["doubts"]], ["count_loss"] * (number == "007"), got["incomplete"])
            self.assertEqual([(gap["batch"], gap["cause"]) for gap in review(cluster, kind)["gaps"]], [("007", "missing")])
