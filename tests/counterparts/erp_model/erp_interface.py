"""What the ERP model and the life-cycle contract need from an ERP. Nothing in an implementation talks to Millrace.

A lot is always named by its first number, which is also its id in Millrace. Lot and product names are unique, in upper case and at most
10 characters long. Every product is counted in pieces and requires lots. Users have no right to override a block.
"""

import abc
import contextlib
import dataclasses
import datetime
import enum
from collections.abc import Callable, Collection

from millrace_cluster import Request

CUSTOMERS = ("NORDIC", "BALTIC")  # the ids under which Millrace knows the ERP's two customers


class Refused(Exception):
    """The ERP has refused a user's action. Earlier steps of that action may be booked."""


class Place(enum.Enum):
    STOCK = "the warehouse's main storage location"
    BIN = "a second storage location"
    DOCK = "any other usable location in the warehouse, such as that of picked goods"
    HOLD = "where the connector blocks stock"
    SUPPLIER = "a supplier"
    CUSTOMER = "a customer"
    PRODUCTION = "a production"
    LOSS = "the other side of a count or of scrap"
    OTHER_SITE = "another warehouse of the company, which is no Millrace plant"


USABLE = (Place.STOCK, Place.BIN, Place.DOCK)
INSIDE = (*USABLE, Place.HOLD)


@dataclasses.dataclass(frozen=True)
class Movement:
    """A booked stock movement, from the ERP's own records."""

    lot: str
    quantity: int
    source: Place
    target: Place
    by_millrace: bool  # booked by the connector's user
    customer: str = ""  # one of CUSTOMERS, if a shipment names it
    order: str = ""  # the production order's number, also on a reversal


class Erp(abc.ABC):
    """The constructor takes an empty directory, starts the server on loopback and seeds a company with one warehouse for the plant."""

    connector: str  # the name of Millrace's connector
    url: str  # of the server, without a path
    secrets: dict[str, str]  # environment of the nodes, such as MILLRACE_SECRET_TRYTON
    adopts_consumption = True  # the connector adopts or refuses the MES's report of a consumption that a planner has booked

    @abc.abstractmethod
    def settings(self) -> dict[str, str]:
        """The endpoint's settings, except `url`, `poll_interval_ms` and `verify_interval_s`."""

    @abc.abstractmethod
    def is_write(self, request: Request) -> bool:
        """Whether a request of the connector can change data. The responses to these are the ones that get lost."""

    def serving(self, request: Request) -> contextlib.AbstractContextManager[object]:
        """Entered for each request of the connector. A user's action that needs several calls can delay a request with it."""
        return contextlib.nullcontext()

    @abc.abstractmethod
    def close(self) -> None:
        """Stop the server."""

    @abc.abstractmethod
    def back_up(self) -> Callable[[], None]:
        """Take a backup. The result restores it, and leaves the server running at the same URL."""

    @abc.abstractmethod
    def add_product(self, product: str) -> None:
        """A product that can be bought, made and sold."""

    def add_bom(self, product: str, component: str) -> None:
        """One piece of the component for each piece. Only needed if `finish` cancels planned inputs that `consume` has replaced."""

    # The clerk's actions. The caller never moves more than the source has.

    @abc.abstractmethod
    def receive(self, product: str, lot: str, quantity: int) -> None:
        """Book a supplier's delivery into STOCK. Create the lot if it is new."""

    @abc.abstractmethod
    def move(self, lot: str, quantity: int, source: Place, target: Place) -> None:
        """Book a movement by hand: a transfer, a count, a return, or a sale without a shipment. Never from or to PRODUCTION."""

    @abc.abstractmethod
    def pick(self, lot: str, quantity: int, customer: str) -> int:
        """Enter a shipment from STOCK and prepare it as far as possible without the goods leaving. Returns its id."""

    @abc.abstractmethod
    def ship(self, shipment: int) -> None:
        """Let the goods leave."""

    @abc.abstractmethod
    def cancel_shipment(self, shipment: int) -> None:
        """Cancel a shipment that has not left."""

    @abc.abstractmethod
    def renumber(self, lot: str, number: str) -> None:
        """Give the lot another number."""

    @abc.abstractmethod
    def set_expiry(self, lot: str, day: datetime.date) -> None:
        """Edit the lot's expiry date. The day is in the future."""

    # The planner's actions.

    @abc.abstractmethod
    def plan(self, product: str, component: str, quantity: int) -> str:
        """Enter and release a production order with one piece of the component for each piece. Returns the order's id in Millrace."""

    @abc.abstractmethod
    def change_order(self, order: str, quantity: int) -> None:
        """Raise the quantity of an order that nothing has been posted to."""

    @abc.abstractmethod
    def cancel_order(self, order: str) -> None:
        """Cancel an order that nothing has been posted to."""

    @abc.abstractmethod
    def consume(self, order: str, lot: str, quantity: int) -> None:
        """Book an input from STOCK on the order."""

    @abc.abstractmethod
    def finish(self, order: str, lot: str, quantity: int) -> None:
        """Book the output as a new lot into STOCK and end the order. What is only planned is not consumed."""

    # The ERP's own records.

    @abc.abstractmethod
    def movements(self, products: Collection[str]) -> list[Movement]:
        """All booked movements of these products, oldest first. The judge computes the stock from them."""

    @abc.abstractmethod
    def stopped(self, products: Collection[str]) -> set[str]:
        """The lots of which the ERP would refuse to ship a single piece, from whichever location."""

    @abc.abstractmethod
    def confirmations(self, order: str) -> list[int]:
        """The yield of each confirmation that Millrace has posted on the order."""
