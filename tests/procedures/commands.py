"""What happens in a plant, as the commands that report it."""

import dataclasses
import uuid

from installation import Json

ENTERPRISE = "enterprise"
QUANTITY = 5
# Each plant has this lot. It is never held and never runs out, so its movements are valid in any order.
BULK, BULK_QUANTITY = "BULK", 1_000_000


@dataclasses.dataclass(eq=False)
class Command:
    plant: str
    collection: str
    actor: str
    verb: str
    body: Json
    polled: bool = False  # the warehouse only lists it, and never sends it
    key: str = dataclasses.field(default_factory=lambda: str(uuid.uuid4()))

    def __str__(self) -> str:
        return f"{'polled ' * self.polled}{self.verb} {self.plant}/{self.actor} {self.document or self.body.get('hold', '')}".strip()

    @property
    def document(self) -> str:
        """The warehouse's number of a movement, which the ERP has to book. Other commands have none."""
        return self.body.get("document", "")

    @property
    def evidence(self) -> tuple[str, str]:
        """The list that shows the command's effect, and the item in it."""
        if "hold" in self.body:
            return "holds", self.body["hold"]
        if self.verb == "post-movement":
            return f"batches/{self.actor}/movements", f"post\x1f{self.document}\x1f\x1f"
        return self.collection, self.actor

    def took_effect(self, item: Json | None) -> bool:
        """Whether that item shows the command exactly once."""
        if item is None:
            return False
        if self.verb == "receive" and "location" in self.body:
            return sum(float(line["quantity"]) for line in item["stock"] if line.get("location") == self.body["location"]) == QUANTITY
        if self.verb == "report-departure":
            return len(item["departures"]) == 1
        return self.verb != "release-hold" or item["status"].startswith("releas")


def new_id(prefix: str) -> str:
    return f"{prefix}-{uuid.uuid4().hex[:12].upper()}"


def supplier_lot(plant: str) -> str:
    """The supplier lot that the checks recall."""
    return f"S-{plant}"


def definition(plant: str, material: str) -> Command:
    return Command(plant, "materials", material, "define", {"revision": "A", "base_unit": "EA"})


def receipt(plant: str, lot: str, recalled: bool = False) -> Command:
    """It has no `receipt` id, so only its idempotency key tells it from the lot's other receipts."""
    document = new_id("R")
    body = {"material": "M", "quantity": str(QUANTITY), "unit": "EA", "document": document, "location": document}
    return Command(plant, "batches", lot, "receive", body | ({"supplier": "ACME", "supplier_lot": supplier_lot(plant)} if recalled else {}))


def bulk_receipt(plant: str) -> Command:
    command = receipt(plant, BULK, recalled=True)
    command.body["quantity"] = str(BULK_QUANTITY)
    del command.body["location"]
    return command


def scrap(plant: str, polled: bool) -> Command:
    document = new_id("W")
    body = {"posting": document, "document": document, "movement": "551", "quantity": "1", "unit": "EA"}
    return Command(plant, "batches", BULK, "post-movement", body, polled)


def departure(plant: str, polled: bool) -> Command:
    document = new_id("D")
    body = {"report": document, "document": document, "customer": new_id("C"), "lines": [{"batch": BULK, "quantity": "1", "unit": "EA"}]}
    return Command(plant, "shipments", document, "report-departure", body, polled)


def hold(plant: str, lot: str, reason: str) -> Command:
    return Command(plant, "batches", lot, "place-hold", {"hold": new_id("H"), "type": "quality", "reason": reason})


def release(placed: Command) -> Command:
    return Command(placed.plant, "batches", placed.actor, "release-hold", {"hold": placed.body["hold"], "reason": "retested"})


def new_command(plant: str) -> Command:
    """A command that depends on no earlier one."""
    return definition(plant, new_id("M")) if plant == ENTERPRISE else receipt(plant, new_id("L"))
