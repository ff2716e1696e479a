"""One history on products and lots of its own: what users do in the ERP, and what the MES and the QMS report to Millrace."""

import collections
import dataclasses
import datetime
import itertools
from collections.abc import Callable
from typing import Any

from erp_interface import INSIDE, Movement, Place, Refused
from erp_site import Site


@dataclasses.dataclass
class Order:
    id: str
    product: str
    component: str
    quantity: int
    output: str  # its lot, which may not exist yet
    booked_by: set[str] = dataclasses.field(default_factory=set)  # "mes" and "planner"
    used: int = 0
    made: int = 0
    ended: bool = False


@dataclasses.dataclass
class Report:
    """Accepted from the MES. `change` is what it does to the lot's stock; for a confirmation it is the yield."""

    order: str
    kind: str
    id: str
    lot: str
    change: int
    reversed: bool = False


@dataclasses.dataclass
class Hold:
    id: str
    lot: str
    quantity: int  # 0: the whole lot
    was_covered: bool  # Millrace had that much stock when the hold was placed
    released: bool = False
    ended: bool = False  # seen as `released`
    booked_before: collections.Counter[Movement] | None = None  # the ERP's movements when it was first seen as enforced


@dataclasses.dataclass
class Shipment:
    id: int
    lot: str
    quantity: int


class History:
    def __init__(self, site: Site, prefix: str) -> None:
        self.site, self.erp, self.prefix, self.numbers = site, site.erp, prefix, itertools.count(1)
        self.products = [prefix + level for level in "ABC"]  # each is made from the one before
        self.lots: dict[str, str] = {}  # lot -> product
        self.on_hand: collections.Counter[str] = collections.Counter()  # the pieces that are really in the plant
        self.orders: list[Order] = []
        self.reports: list[Report] = []
        self.holds: list[Hold] = []
        self.picked: list[Shipment] = []
        self.touched: set[str] = set()  # lots that a user has worked on since their last hold was placed
        self.read: set[str] = set()  # lots that the input has seen in the ERP
        self.log: list[str] = []
        for product in self.products:
            self.erp.add_product(product)
        for component, product in itertools.pairwise(self.products):
            self.erp.add_bom(product, component)

    def name(self, letter: str) -> str:
        return f"{self.prefix}{letter}{next(self.numbers)}"

    def in_erp(self, action: Callable[..., Any], *arguments: Any) -> Any:
        """Returns the action's result or True, and None if the ERP refuses."""
        self.log.append(" ".join([action.__name__, *(one.name if isinstance(one, Place) else str(one) for one in arguments)]))
        self.touched |= self.lots.keys() & set(arguments)
        try:
            return action(*arguments) or True
        except Refused as refusal:
            self.log[-1] += f"  # refused: {refusal}"
            return None

    def send(self, system: str, path: str, **body: Any) -> int:
        """Returns 200, or 202 for a parked fact, or the status of a rejection."""
        got = self.site.command(system, path, **body)
        self.log.append(f"{system} {path} {body}" + (f"  # {got.status} {got.json.get('code')}" if got.status != 200 else ""))
        return got.status

    def must(self, system: str, path: str, **body: Any) -> None:
        assert self.send(system, path, **body) in (200, 202), self.log[-1]

    def receive(self, quantity: int, lot: str = "") -> str:
        lot = lot or self.name("L")
        if self.in_erp(self.erp.receive, self.lots.setdefault(lot, self.products[0]), lot, quantity):
            self.on_hand[lot] += quantity
        return lot

    def move(self, lot: str, quantity: int, source: Place, target: Place) -> bool:
        if done := bool(self.in_erp(self.erp.move, lot, quantity, source, target)):
            self.on_hand[lot] += quantity * ((target in INSIDE) - (source in INSIDE))
        return done

    def pick(self, lot: str, quantity: int, customer: str) -> Shipment | None:
        if not (shipment := self.in_erp(self.erp.pick, lot, quantity, customer)):
            return None
        self.picked.append(Shipment(shipment, lot, quantity))
        return self.picked[-1]

    def ship(self, shipment: Shipment) -> bool:
        self.touched.add(shipment.lot)
        if done := bool(self.in_erp(self.erp.ship, shipment.id)):
            self.on_hand[shipment.lot] -= shipment.quantity
            self.picked.remove(shipment)
        return done

    def cancel_shipment(self, shipment: Shipment) -> None:
        self.in_erp(self.erp.cancel_shipment, shipment.id)
        self.picked.remove(shipment)

    def renumber(self, lot: str) -> None:
        if lot not in self.read:  # a lot's id is the number that the input reads first
            self.read = {one.lot for one in self.erp.movements(self.products)}
            self.site.catch_up()
        self.in_erp(self.erp.renumber, lot, self.name("N"))

    def set_expiry(self, lot: str, days: int) -> None:
        self.in_erp(self.erp.set_expiry, lot, datetime.date.today() + datetime.timedelta(days))

    def plan(self, component: str, quantity: int) -> Order:
        product = self.products[self.products.index(component) + 1]
        self.orders.append(Order(self.in_erp(self.erp.plan, product, component, quantity), product, component, quantity, self.name("L")))
        self.log[-1] += f"  # order {self.orders[-1].id}"
        return self.orders[-1]

    def change_order(self, order: Order, quantity: int) -> None:
        if self.in_erp(self.erp.change_order, order.id, quantity):
            order.quantity = quantity

    def cancel_order(self, order: Order) -> None:
        order.ended |= bool(self.in_erp(self.erp.cancel_order, order.id))

    def planner_consumes(self, order: Order, lot: str, quantity: int) -> bool:
        if done := bool(self.in_erp(self.erp.consume, order.id, lot, quantity)):
            order.booked_by.add("planner")
            order.used += quantity
            self.on_hand[lot] -= quantity
        return done

    def planner_finishes(self, order: Order, quantity: int) -> str:
        lot = self.name("L")
        if self.in_erp(self.erp.finish, order.id, lot, quantity):
            order.booked_by.add("planner")
            order.made, order.ended = order.made + quantity, True
            self.lots[lot], self.on_hand[lot] = order.product, quantity
        return lot

    def report(self, order: Order, kind: str, lot: str, change: int, **body: Any) -> Report:
        report = Report(order.id, kind, self.name("R"), lot, change)
        self.must("mes", f"orders/{order.id}/report-{kind}", report=report.id, batch=lot, quantity=str(abs(change)), unit="EA", **body)
        self.reports.append(report)
        order.booked_by.add("mes")
        return report

    def mes_consumes(self, order: Order, lot: str, quantity: int, booked_by_planner: bool = False) -> Report:
        if not booked_by_planner:
            order.used += quantity
            self.on_hand[lot] -= quantity
        return self.report(order, "consumption", lot, -quantity, material=order.component)

    def mes_produces(self, order: Order, quantity: int) -> Report:
        order.made += quantity
        self.lots[order.output] = order.product
        self.on_hand[order.output] += quantity
        return self.report(order, "production", order.output, quantity)

    def mes_reverses(self, report: Report) -> None:
        order = next(one for one in self.orders if one.id == report.order)
        self.must("mes", f"orders/{order.id}/reverse-{report.kind}", report=report.id)
        report.reversed = True
        self.reports.append(Report(order.id, f"reverse_{report.kind}", report.id, report.lot, -report.change))
        self.on_hand[report.lot] -= report.change
        order.used += min(report.change, 0)
        order.made -= max(report.change, 0)

    def mes_finishes(self, order: Order) -> None:
        report = Report(order.id, "confirmation", self.name("R"), "", order.made)
        self.must("mes", f"orders/{order.id}/confirm-operation", confirmation=report.id, operation="0010", unit="EA", final=True,
                  **{"yield": str(order.made)})
        self.reports.append(report)
        order.ended = True

    def scrap(self, lot: str, quantity: int) -> None:
        """A request, which Millrace may reject."""
        if self.send("wms", f"batches/{lot}/post-movement", posting=self.name("S"), movement="551", quantity=str(quantity),
                     unit="EA") == 200:
            self.on_hand[lot] -= quantity

    def place_hold(self, lot: str, quantity: int = 0) -> Hold:
        hold = Hold(self.name("H"), lot, quantity, self.site.stock(lot) >= max(quantity, 1))
        scope = {"quantity": str(quantity), "unit": "EA"} if quantity else {}
        self.must("qms", f"batches/{lot}/place-hold", hold=hold.id, reason="test", **scope)
        self.holds.append(hold)
        self.touched.discard(lot)
        return hold

    def release_hold(self, hold: Hold) -> None:
        self.must("qms", f"batches/{hold.lot}/release-hold", hold=hold.id, reason="test")
        hold.released = True
