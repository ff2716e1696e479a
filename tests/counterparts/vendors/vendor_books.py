"""What every mock of a vendor's interface has: its own books, a strict reader of fields, and the steps of its users."""

import base64
import contextlib
import dataclasses
import datetime
import json
import threading
import urllib.parse
from collections.abc import Mapping
from decimal import Decimal
from typing import Any, NamedTuple

from millrace_cluster import Request, Stub

PASSWORD = 'p<&"s wörd+=%41'  # each format has to escape some of this
MATERIALS = {"GLUE": "kg", "RESIN": "kg", "CAP": "piece"}  # with the unit in which a vendor counts them
WITHOUT_LOTS = {"CAP"}
Reply = tuple[Any, ...]


class Refused(Exception):
    """A well-formed message that the system's rules forbid."""


class Invalid(Exception):
    """A message that does not follow the interface."""


class Amount(NamedTuple):
    """In kilograms or pieces, so that equal amounts are equal in whatever unit they came."""
    value: Decimal
    unit: str

    @staticmethod
    def of(value: object, unit: str) -> "Amount":
        return Amount(Decimal(str(value)) / 1000, "kg") if unit == "g" else Amount(Decimal(str(value)), unit)


class Booking(NamedTuple):
    kind: str  # consumption, output, yield or scrap; a reversal has a negative amount
    order: str
    what: str  # a material, or the number of an operation
    lot: str | None
    amount: Amount


class Use(NamedTuple):
    material: str
    lot: str | None
    quantity: str
    unit: str


@dataclasses.dataclass
class Order:
    number: str
    material: str
    quantity: str
    unit: str
    start: datetime.datetime
    due: datetime.datetime
    status: str = "released"  # or draft, done, cancelled
    changed: str = ""


def now() -> str:
    return datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def stamp(time: datetime.datetime) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ")


def time_of(text: object) -> datetime.datetime:
    with contextlib.suppress(ValueError):
        if (time := datetime.datetime.fromisoformat(str(text))).tzinfo:
            return time
    raise Invalid(f"{text!r} is no time with a zone")


def date_of(text: object) -> datetime.date:
    try:
        return datetime.datetime.strptime(str(text), "%Y-%m-%d").date()
    except ValueError as error:
        raise Invalid(f"{text!r} is no date") from error


def parsed(text: str | bytes) -> Any:
    try:
        return json.loads(text, parse_float=Decimal)
    except ValueError as error:
        raise Invalid(f"{text!r} is not JSON") from error


def checked(record: Any, required: Mapping[str, Any], optional: Mapping[str, Any] | None = None) -> Any:
    """Returns the record if it has the required fields and no unknown ones. Each field has a type, or a collection of its values."""
    known = {**required, **(optional or {})}
    if not isinstance(record, dict) or not required.keys() <= record.keys() <= known.keys():
        raise Invalid(f"{record!r} needs {list(required)}, and may have {list(optional or {})}")
    for name, value in record.items():
        if not (value in known[name] if isinstance(known[name], (set, dict)) else isinstance(value, known[name])):
            raise Invalid(f"{name} cannot be {value!r}")
    return record


class Vendor:
    """Units are piece, kg and g here. Each mock has the vendor's own symbols for them."""

    has_queue = queues_holds = False  # such a message is booked only by `work`
    keeps_reasons = True  # of holds
    secrets: Mapping[str, str] = {}  # by the names in the template's description

    def __init__(self) -> None:
        self.orders: dict[str, Order] = {}
        self.bookings: list[Booking] = []
        self.blocked: dict[str, str] = {}  # the lots, with the reason if the interface has one
        self.locked: set[str] = set()  # orders and lots that a user has open, so that the system refuses their messages
        self.faults: list[str] = []  # of messages that did not follow the interface
        self.lock, self.resources = threading.RLock(), contextlib.ExitStack()

    def settings(self) -> dict[str, str]:
        """Those that say where the mock is, in place of the template's examples."""
        raise NotImplementedError

    def close(self) -> None:
        self.resources.close()

    def work(self) -> None:
        """Processes the messages that wait."""

    def waiting(self) -> int:
        return 0

    def end_sessions(self) -> None:
        """As after a restart."""

    def save(self, order: Order) -> None:
        """A planner enters or changes an order."""
        with self.lock:
            self.orders[order.number] = dataclasses.replace(order, changed=now())

    def check_open(self, name: str) -> None:
        if name in self.locked:
            raise Refused(f"{name} is frozen for the audit")

    def movement(self, kind: str, order: str, material: str, lot: str | None, amount: Amount) -> Booking:
        """Checks it, and books nothing yet."""
        self.check_open(order)
        if order not in self.orders or material not in MATERIALS:
            raise Invalid(f"the order {order} or the material {material} is unknown")
        if amount.unit != MATERIALS[material] or (lot is None) != (material in WITHOUT_LOTS):
            raise Invalid(f"{material} cannot be booked in {amount.unit} with the lot {lot}")
        return Booking(kind, order, material, lot, amount)

    def operation(self, order: str, number: object, unit: str, **quantities: object) -> list[Booking]:
        self.check_open(order)
        if order not in self.orders:
            raise Invalid(f"the order {order} is unknown")
        return [Booking(kind.rstrip("_"), order, str(int(str(number))), None, Amount.of(quantity, unit))
                for kind, quantity in quantities.items() if Decimal(str(quantity))]

    def book(self, bookings: list[Booking]) -> int:
        """Returns the document's number."""
        self.bookings += bookings
        return 4900 + len(self.bookings)

    def set_block(self, lot: str, is_blocked: bool, reason: str = "") -> None:
        self.check_open(lot)
        if is_blocked:
            self.blocked[lot] = reason
        else:
            self.blocked.pop(lot, None)


class HttpVendor(Vendor):
    base = ""  # the path in the template's URL

    def __init__(self) -> None:
        super().__init__()
        self.loses_a_response = False  # that to the next request which changes the books or the queue
        self.server = self.resources.enter_context(Stub(self.serve))

    def settings(self) -> dict[str, str]:
        return {"url": self.server.url + self.base}

    def respond(self, request: Request, path: str, query: dict[str, str]) -> Reply:
        raise NotImplementedError

    def serve(self, request: Request) -> Reply | None:
        target = urllib.parse.urlsplit(request.path)
        if (request.method, target.path.rstrip("/")) == ("GET", self.base):  # `endpoint test` asks whether anything is there
            return 404, b""
        with self.lock:
            before = len(self.bookings), len(self.orders), self.waiting()
            try:
                if not target.path.startswith(self.base):
                    raise Invalid("there is no such resource")
                reply = self.respond(request, urllib.parse.unquote(target.path).removeprefix(self.base),
                                     dict(urllib.parse.parse_qsl(target.query)))
            except Invalid as error:
                self.faults.append(f"{request.method} {request.path}: {error}")
                return 400, {"error": str(error)}
            if self.loses_a_response and before != (len(self.bookings), len(self.orders), self.waiting()):
                self.loses_a_response = False
                return None
            return reply


def has_basic(request: Request, user: str) -> bool:
    return request.headers.get("authorization") == "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()


def json_body(request: Request) -> Any:
    if request.headers.get("content-type", "").partition(";")[0] != "application/json":
        raise Invalid(f"the body is {request.headers.get('content-type')}")
    return parsed(request.body)


def form_body(request: Request) -> dict[str, str]:
    if request.headers.get("content-type", "").partition(";")[0] != "application/x-www-form-urlencoded":
        raise Invalid(f"the body is {request.headers.get('content-type')}")
    return dict(urllib.parse.parse_qsl(request.body.decode()))


def symbol_of(unit: str, symbols: Mapping[str, str]) -> str:
    return next(symbol for symbol, its in symbols.items() if its == unit)
