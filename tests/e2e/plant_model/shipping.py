"""Goods go to customers: on request, or as a departure that another system has already booked."""

import limit_checks
import tally
from actions import action, follow, handled_lots, lines_in, pick_list, pick_lot, pick_pieces
from erp import count
from history import Failed, Failure, each, serials
from physical import BLOCKED, FREE, INSPECTION, Departure, thing

CUSTOMERS = ("NORTH", "SOUTH", "WEST")


@thing
class Shipment:
    name: str
    customer: str
    lot: object
    quantity: int
    stock: str
    location: str | None
    units: list  # pieces that were allocated by serial number

    def __str__(self):
        return self.name

    def claims(self, lot):
        return lot is self.lot

    def candidates(self):
        there = [piece for piece in self.lot.pieces if piece.line.stock == self.stock and self.location in (None, piece.line.location)]
        return [piece for piece in there if piece in self.units] if self.units else there


async def tell(h, shipment, command, body=None, due=False):
    return await h.ask("wms", shipment.lot.plant, f"shipments/{shipment.name}/{command}", body, due)


async def plan_and_allocate(h, shipment, due, partial=False):
    item = {"item": "1", "material": shipment.lot.material} | each(shipment.quantity)
    await tell(h, shipment, "plan", {"customer": shipment.customer, "items": [item], "erp_id": shipment.name if h.details else None}, True)
    body = {"item": "1", "batch": shipment.lot.name, "serials": serials(shipment.units), "location": shipment.location}
    if not await tell(h, shipment, "allocate", body | each(shipment.quantity) | {"partial": partial or None}, due):
        return False
    if partial:
        state = await h.state(shipment.lot.plant, f"shipments/{shipment.name}")
        shipment.quantity = sum(count(one["quantity"]) for one in state["items"][0]["allocations"])
    h.records["shipments"].append(shipment)
    return shipment.quantity > 0


async def dispatch(h, shipment, due=False):
    """Picks and ships, or cancels the shipment."""
    lot = shipment.lot
    h.records["shipments"].remove(shipment)
    if h.suspicion.narrowed(lot) or lot.conceded():
        await h.catch_up(lot)
    shipped = False
    if len(shipment.candidates()) >= shipment.quantity and await tell(h, shipment, "pick", {"as_allocated": True}, due):
        state = await h.state(lot.plant, f"shipments/{shipment.name}")
        shipment.quantity = count(state["items"][0]["quantity"])
        async with pick_list(h, lot) as taken:
            shipped = await tell(h, shipment, "ship", {}, due)
    if not shipped:
        await tell(h, shipment, "cancel")
        return
    pieces = follow(lot, taken, shipment.quantity, h.suspicion.best, shipment.candidates())
    h.floor.remove(pieces, "shipped", customer=shipment.customer)
    h.floor.departures.append(Departure(shipment.name, shipment.customer, lot, pieces))
    if shipment.stock != FREE:
        raise Failed(Failure("stock that quality has not released was shipped", f"{shipment} took {len(pieces)} of {lot}"))
    await limit_checks.shipment_was_allowed(h, h.floor.departures[-1])


def excluded_customers(lot):
    return [customer for customer in CUSTOMERS if any(not terms.allows(customer=customer) for terms in lot.conceded())]


async def ask_too_much(h, lot, customer, name):
    """The customer wants one piece more than the lot's concession leaves for that customer."""
    await h.catch_up(lot)
    forbidden = [piece for piece in lot.pieces if piece.concession and not piece.concession.allows(customer=customer)]
    total = max(len(lot.pieces), lines_in(await limit_checks.state_of(h, lot)).total())
    units = forbidden[:1] if forbidden[0].serial else []
    shipment = Shipment(name, customer, lot, len(units) or total - len(forbidden) + 1, FREE, None, units)
    h.tally.judges(tally.LIMITS, lot)
    if await plan_and_allocate(h, shipment, due=False):
        detail = f"{shipment.quantity} of {total} in {lot} for {customer}, who must not get {len(forbidden)}"
        raise Failed(Failure("stock was granted against its concession", detail))


async def choose_shipment(h, c):
    lot = pick_lot(h, c, handled_lots(h) + [lot for lot in handled_lots(h) if lot.pieces[0].parts] * 2)
    never_free = not c.routine and all(line.stock != FREE for line in lot.lines_seen) and not lot.misplaced
    pieces = await pick_pieces(h, c, lot, (INSPECTION, BLOCKED) if never_free else (FREE,), usual=20)
    units = pieces if pieces[0].serial else []  # Millrace does not know where a unit is, so the request has to say it
    location = pieces[0].line.location if h.api.has("shipments/allocate", "location") and (units or c.flag("named_place", 0.5)) else None
    return Shipment(c.new("shipment", "D"), c.variant("customer", *CUSTOMERS), lot, len(pieces), pieces[0].line.stock, location, units)


@action(routine=7, rough=9)
async def ship(h, c):
    shipment = await choose_shipment(h, c)
    due = h.is_calm(shipment.lot)
    if await plan_and_allocate(h, shipment, due):
        await dispatch(h, shipment, due)


@action(routine=2, rough=3)
async def allocate(h, c):
    """The shipment leaves in a later step."""
    shipment = await choose_shipment(h, c)
    partial = not shipment.units and c.flag("partial", 0.3)
    if await plan_and_allocate(h, shipment, h.is_calm(shipment.lot), partial) and c.flag("picked", 0.3):
        await tell(h, shipment, "pick", {"as_allocated": partial or None})


@action(routine=2, rough=3)
async def ship_allocated(h, c):
    shipment = c.pick("shipment", h.records["shipments"])
    if c.flag("give_up", 0.25):
        await tell(h, shipment, "deallocate", {"item": "1", "batch": shipment.lot.name})
        await cancel(h, shipment)
    else:
        await dispatch(h, shipment)


async def cancel(h, shipment):
    h.records["shipments"].remove(shipment)
    await tell(h, shipment, "cancel")
