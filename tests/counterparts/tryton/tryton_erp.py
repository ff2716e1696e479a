"""A real Tryton behind the interface of the ERP model."""

import contextlib
import datetime
import pathlib
import threading
from collections.abc import Callable, Collection
from typing import Any

import tryton_server
from connected_plant import writes
from erp_interface import CUSTOMERS, Erp, Movement, Place, Refused
from millrace_cluster import Request
from pump_company import Company

CODES = {Place.STOCK: "STO", Place.BIN: "BIN", Place.DOCK: "OUT", Place.HOLD: "HOLD", Place.SUPPLIER: "SUP", Place.CUSTOMER: "CUS",
         Place.PRODUCTION: "PROD", Place.LOSS: "lost_found", Place.OTHER_SITE: "WH2-STO"}
SHELF_LIFE = "shelf_life_expiration_date"


def tryton_date(day: datetime.date) -> dict[str, Any]:
    return {"__class__": "date", "year": day.year, "month": day.month, "day": day.day}


class TrytonErp(Erp):
    connector = "tryton"
    secrets = {"MILLRACE_SECRET_TRYTON": tryton_server.PASSWORD}

    def __init__(self, directory: pathlib.Path) -> None:
        self.server = tryton_server.Server(directory)
        self.url, self.company = self.server.url, Company(self.server)
        self.clerk, admin = self.company.clerk, self.company.admin
        self.company.add_location("BIN", parent="STO")
        self.company.add_warehouse("WH2")
        self.places = {self.company.locations[code]: place for place, code in CODES.items()}
        second = admin.create("party.party", name="Baltic Shipyards", code=CUSTOMERS[1])
        self.customers = {CUSTOMERS[0]: (self.company.customer, self.company.address),
                          CUSTOMERS[1]: (second, admin.create("party.address", party=second))}
        self.lots: dict[str, tuple[str, int]] = {}  # first number -> product and id
        self.orders: dict[str, tuple[str, int]] = {}  # number -> product and id
        self.shipments: dict[str, str] = {}  # reference -> customer
        self.plans = threading.Lock()  # held while a production's plan is read, or has an input that is about to be posted

    def settings(self) -> dict[str, str]:
        return {"database": tryton_server.DATABASE, "username": "millrace", "password": "tryton", "overlap_s": "10"}

    def is_write(self, request: Request) -> bool:
        return writes(request)

    def serving(self, request: Request) -> contextlib.AbstractContextManager[object]:
        if request.json["method"] == "model.production.search_read" and b"inputs." in request.body:
            return self.plans
        return contextlib.nullcontext()

    def close(self) -> None:
        self.server.close()

    def back_up(self) -> Callable[[], None]:
        backup, names = self.server.back_up(), (dict(self.lots), dict(self.orders))

        def restore() -> None:
            self.server.close()
            self.server.restore(backup)
            self.server.start()
            self.lots, self.orders = names

        return restore

    def add_product(self, product: str) -> None:
        self.company.add_product(product, "u")

    def add_bom(self, product: str, component: str) -> None:
        self.company.add_bom(product, {component: 1})

    def press(self, model: str, record: int, *buttons: str) -> None:
        try:
            for button in buttons:
                self.clerk.call(f"{model}.{button}", [record])
        except tryton_server.Refused as refusal:
            raise Refused(str(refusal)) from refusal

    def reach(self, model: str, record: int, state: str, *buttons: str) -> None:
        """Tryton reports success for a step that it skips."""
        self.press(model, record, *buttons)
        if (found := self.clerk.read(model, record, "state")) != state:
            raise Refused(f"{model} {record} is {found}, not {state}")

    def find(self, lot: str) -> tuple[str, int]:
        """Millrace creates the lots of the MES's outputs."""
        if lot not in self.lots:
            found, = self.clerk.search("stock.lot", [["number", "=", lot]], "product.code")
            self.lots[lot] = found["product."]["code"], found["id"]
        return self.lots[lot]

    def add_lot(self, product: str, lot: str) -> None:
        self.lots[lot] = product, self.clerk.create("stock.lot", number=lot, product=self.company.products[product]["product"])

    def line(self, lot: str, quantity: int, source: Place, target: Place) -> dict[str, Any]:
        return self.company.line(*self.find(lot), quantity, CODES[source], CODES[target])

    def book(self, **values: Any) -> None:
        move = self.clerk.create("stock.move", **values)
        try:
            self.press("stock.move", move, "do")
        except Refused:
            self.clerk.call("stock.move.delete", [move])
            raise

    def receive(self, product: str, lot: str, quantity: int) -> None:
        if lot not in self.lots:
            self.add_lot(product, lot)
        self.move(lot, quantity, Place.SUPPLIER, Place.STOCK)

    def move(self, lot: str, quantity: int, source: Place, target: Place) -> None:
        self.book(**self.line(lot, quantity, source, target))

    def pick(self, lot: str, quantity: int, customer: str) -> int:
        party, address = self.customers[customer]
        shipment = self.clerk.create(
            "stock.shipment.out", customer=party, delivery_address=address, **self.company.zones(storage="STO", output="OUT"),
            moves=[["create", [self.line(lot, quantity, Place.DOCK, Place.CUSTOMER)]]])
        self.shipments[f"stock.shipment.out,{shipment}"] = customer
        try:
            self.reach("stock.shipment.out", shipment, "picked", "wait", "assign_try", "pick")
        except Refused:
            self.cancel_shipment(shipment)
            raise
        return shipment

    def ship(self, shipment: int) -> None:
        self.reach("stock.shipment.out", shipment, "done", "pack", "done")

    def cancel_shipment(self, shipment: int) -> None:
        self.press("stock.shipment.out", shipment, "cancel")

    def renumber(self, lot: str, number: str) -> None:
        self.clerk.call("stock.lot.write", [self.find(lot)[1]], {"number": number})

    def set_expiry(self, lot: str, day: datetime.date) -> None:
        self.clerk.call("stock.lot.write", [self.find(lot)[1]], {SHELF_LIFE: tryton_date(day)})

    def plan(self, product: str, component: str, quantity: int) -> str:
        company = self.company
        production = self.clerk.create(
            "production", quantity=quantity, warehouse=company.locations["WH"], location=company.locations["PROD"],
            inputs=[["create", [company.line(component, None, quantity, "STO", "PROD")]]],
            outputs=[["create", [company.line(product, None, quantity, "PROD", "STO")]]], **company.products[product])
        self.press("production", production, "wait")
        number = str(self.clerk.read("production", production, "number"))
        self.orders[number] = product, production
        return number

    def planned_moves(self, order: str) -> list[int]:
        sides = [[side, "=", self.orders[order][1]] for side in ("production_input", "production_output")]
        return list(self.clerk.call("stock.move.search", [["OR", *sides], ["state", "in", ["draft", "assigned"]]]))

    def change_order(self, order: str, quantity: int) -> None:
        self.clerk.call("stock.move.write", self.planned_moves(order), {"quantity": quantity})
        self.clerk.call("production.write", [self.orders[order][1]], {"quantity": quantity})

    def cancel_order(self, order: str) -> None:
        self.reach("production", self.orders[order][1], "cancelled", "cancel")

    def consume(self, order: str, lot: str, quantity: int) -> None:
        """Tryton needs a draft input first. A poll that saw it would raise the order's plan, which is no part of this action."""
        with self.plans:
            self.book(production_input=self.orders[order][1], **self.line(lot, quantity, Place.STOCK, Place.PRODUCTION))

    def finish(self, order: str, lot: str, quantity: int) -> None:
        product, production = self.orders[order]
        if lot not in self.lots:
            self.add_lot(product, lot)
        self.clerk.call("stock.move.cancel", self.planned_moves(order))
        self.clerk.create("stock.move", production_output=production, **self.line(lot, quantity, Place.PRODUCTION, Place.STOCK))
        self.reach("production", production, "done", "assign_try", "run", "done")

    def product_clause(self, products: Collection[str]) -> list[Any]:
        return ["product", "in", [self.company.products[code]["product"] for code in products]]

    def name_of(self, lot: int) -> str:
        with contextlib.suppress(StopIteration):
            return next(name for name, (_, key) in self.lots.items() if key == lot)
        found, = self.clerk.search("stock.lot", [["id", "=", lot]], "number product.code")
        self.lots.setdefault(found["number"], (found["product."]["code"], lot))
        return str(found["number"])

    def movements(self, products: Collection[str]) -> list[Movement]:
        fields = "lot quantity from_location to_location create_uid shipment origin production_input production_output"
        moves = self.clerk.search("stock.move", [["state", "=", "done"], self.product_clause(products)], fields)
        numbers = {production: number for number, (_, production) in self.orders.items()}
        orders = {f"stock.move,{move['id']}": numbers.get(move["production_input"] or move["production_output"], "") for move in moves}
        return [Movement(self.name_of(move["lot"]), int(move["quantity"]), self.places[move["from_location"]],
                         self.places[move["to_location"]], move["create_uid"] != self.clerk.id and not move["shipment"],
                         self.shipments.get(move["shipment"], ""), orders[f"stock.move,{move['id']}"] or orders.get(move["origin"], ""))
                for move in moves if move["quantity"]]

    def stopped(self, products: Collection[str]) -> set[str]:
        expired = [self.product_clause(products), [SHELF_LIFE, "<", tryton_date(datetime.date.today())]]
        return {self.name_of(lot) for lot in self.clerk.call("stock.lot.search", expired)}

    def confirmations(self, order: str) -> list[int]:
        lines = [line for note in self.company.notes(self.orders[order][1]) for line in note.splitlines()]
        return [int(line.removeprefix("yield: ")) for line in lines if line.startswith("yield: ")]
