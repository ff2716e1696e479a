"""A real Odoo behind the interface of the ERP model."""

import contextlib
import datetime
import pathlib
import re
from collections.abc import Callable, Collection, Iterator
from typing import Any

import odoo_server
from erp_interface import Erp, Movement, Place, Refused
from erp_plant import PLANT, ErpPlant
from millrace_cluster import Cluster, Request
from odoo_company import Company
from odoo_plant import SECRETS, SETTINGS, set_up, writes

CODES = {Place.STOCK: "STO", Place.BIN: "BIN", Place.DOCK: "DOCK", Place.HOLD: "HOLD", Place.SUPPLIER: "SUP", Place.CUSTOMER: "CUS",
         Place.PRODUCTION: "PROD", Place.LOSS: "LOSS", Place.OTHER_SITE: "WH2"}
PLACES = {code: place for place, code in CODES.items()}
MARK = f"x_hold_{PLANT}"


@contextlib.contextmanager
def refusals() -> Iterator[None]:
    try:
        yield
    except odoo_server.Refused as refusal:
        raise Refused(str(refusal)) from refusal


class OdooErp(Erp):
    connector = "odoo"
    secrets = SECRETS

    def __init__(self, directory: pathlib.Path) -> None:
        self.server = odoo_server.Server(directory)
        self.url, self.company = self.server.url, Company(self.server)
        self.clerk = self.company.clerk
        with Cluster(env=SECRETS) as cluster:  # as an administrator would, before the plant goes live
            cluster.commission(PLANT)
            ErpPlant(cluster).add_endpoint("erp", "odoo", url=self.url, poll_interval_ms="600000", **SETTINGS)
            set_up(cluster)
        self.millrace = self.company.admin.find("res.users", login="millrace")
        self.lots: dict[str, tuple[str, int]] = {}  # first number -> product and id
        self.orders: dict[str, tuple[str, int]] = {}  # id in Millrace -> product and id

    def settings(self) -> dict[str, str]:
        return SETTINGS | {"overlap_s": "20"}

    def is_write(self, request: Request) -> bool:
        return writes(request)

    def close(self) -> None:
        self.server.close()

    def back_up(self) -> Callable[[], None]:
        restore_server, names = self.server.back_up(), (dict(self.lots), dict(self.orders))

        def restore() -> None:
            restore_server()
            self.lots, self.orders = names

        return restore

    def add_product(self, product: str) -> None:
        self.company.add_product(product)

    def add_bom(self, product: str, component: str) -> None:
        self.company.add_bom(product, {component: 1})

    def find(self, lot: str) -> tuple[str, int]:
        """Millrace creates the lots of the MES's outputs."""
        if lot not in self.lots:
            self.name_of(self.clerk.find("stock.lot", name=lot))
        return self.lots[lot]

    def name_of(self, lot: int) -> str:
        with contextlib.suppress(StopIteration):
            return next(name for name, (_, key) in self.lots.items() if key == lot)
        found, = self.clerk.search("stock.lot", [["id", "=", lot]], "name product_id")
        assert found["name"] not in self.lots, f"Odoo has two lots {found['name']}"
        self.lots[found["name"]] = next(code for code, key in self.company.products.items() if key == found["product_id"]), lot
        return str(found["name"])

    def add_lot(self, product: str, lot: str) -> int:
        self.lots[lot] = product, self.company.new_lot(product, lot)
        return self.lots[lot][1]

    def line(self, lot: str, quantity: int, source: Place, target: Place) -> dict[str, Any]:
        return self.company.line(*self.find(lot), quantity, CODES[source], CODES[target])

    def receive(self, product: str, lot: str, quantity: int) -> None:
        if lot not in self.lots:
            self.add_lot(product, lot)
        self.company.book(self.line(lot, quantity, Place.SUPPLIER, Place.STOCK), partner="ACME")

    def move(self, lot: str, quantity: int, source: Place, target: Place) -> None:
        """If a hold takes the stock of a line that is not picked, Odoo reserves another lot, which the clerk would then book."""
        with refusals():
            self.company.book(self.line(lot, quantity, source, target) | {"picked": True})

    def pick(self, lot: str, quantity: int, customer: str) -> int:
        """A picked line keeps its reservation when a hold moves the stock."""
        self.move(lot, quantity, Place.STOCK, Place.DOCK)
        return self.company.enter(self.line(lot, quantity, Place.DOCK, Place.CUSTOMER) | {"picked": True}, partner=customer)

    def ship(self, shipment: int) -> None:
        with refusals():
            self.company.validate(shipment)

    def cancel_shipment(self, shipment: int) -> None:
        self.clerk.call("stock.picking", "action_cancel", shipment)

    def renumber(self, lot: str, number: str) -> None:
        self.clerk.write("stock.lot", self.find(lot)[1], name=number)

    def set_expiry(self, lot: str, day: datetime.date) -> None:
        self.clerk.write("stock.lot", self.find(lot)[1], expiration_date=f"{day} 12:00:00")

    def plan(self, product: str, component: str, quantity: int) -> str:
        key, order = self.company.plan(product, quantity, component)
        self.orders[order] = product, key
        return order

    def change_order(self, order: str, quantity: int) -> None:
        wizard = self.clerk.create("change.production.qty", mo_id=self.orders[order][1], product_qty=quantity)
        with refusals():
            self.clerk.call("change.production.qty", "change_prod_qty", wizard)

    def cancel_order(self, order: str) -> None:
        with refusals():
            self.clerk.call("mrp.production", "action_cancel", self.orders[order][1])

    def consume(self, order: str, lot: str, quantity: int) -> None:
        """Odoo's own button books the inputs together with the output. The model needs them at once, so the clerk uses a transfer."""
        with refusals():
            transfer = self.company.book(self.line(lot, quantity, Place.STOCK, Place.PRODUCTION) | {"picked": True})
        move, = self.clerk.read("stock.picking", transfer, "move_ids")
        self.clerk.write("mrp.production", self.orders[order][1], move_raw_ids=[[4, move]])

    def finish(self, order: str, lot: str, quantity: int) -> None:
        product, key = self.orders[order]
        with refusals():
            self.company.finish(key, self.lots[lot][1] if lot in self.lots else self.add_lot(product, lot), quantity, keep_plan=True)

    def product_clause(self, products: Collection[str]) -> list[Any]:
        return ["product_id", "in", [self.company.products[code] for code in products]]

    def movements(self, products: Collection[str]) -> list[Movement]:
        fields = {"lot_id": {}, "quantity": {}, "location_id": {}, "location_dest_id": {},
                  "picking_id": {"fields": {"create_uid": {}, "partner_id": {}, "origin": {}}},
                  "move_id": {"fields": {"raw_material_production_id": {}, "production_id": {}}}}
        lines = self.clerk.call("stock.move.line", "web_search_read", specification=fields, order="date, id",
                                domain=[["state", "=", "done"], ["quantity", ">", 0], self.product_clause(products)])["records"]
        numbers = {key: order for order, (_, key) in self.orders.items()}
        customers = {key: ref for ref, key in self.company.partners.items() if ref != "ACME"}
        found = []
        for line in lines:
            transfer, move = line["picking_id"] or {}, line["move_id"]
            order = numbers.get(move["raw_material_production_id"] or move["production_id"], "")
            # A reversal and its original are not on the order, so only their source document names it.
            if source := re.search(r"(?:reversal of |: )order (\S+) ", transfer.get("origin") or ""):
                order = order or source[1]
            source_place, target = (PLACES[self.company.code_of(line[name])] for name in ("location_id", "location_dest_id"))
            found.append(Movement(self.name_of(line["lot_id"]), int(line["quantity"]), source_place, target,
                                  transfer.get("create_uid") == self.millrace, customers.get(transfer.get("partner_id", 0), ""), order))
        return found

    def stopped(self, products: Collection[str]) -> set[str]:
        """The clerks' attempts to ship show that the rules do what the mark says."""
        marked = self.clerk.search("stock.lot", [self.product_clause(products), [MARK, "!=", False]], f"{MARK} product_qty")
        if marked and len(self.company.admin.search("base.automation", [["active", "=", True]])) < 2:
            return set()
        return {self.name_of(lot["id"]) for lot in marked if lot[MARK] == "all" or float(lot[MARK]) >= lot["product_qty"]}

    def confirmations(self, order: str) -> list[int]:
        return [int(found) for note in self.company.notes(self.orders[order][1]) for found in re.findall(r"yield: (\d+)", note)]
