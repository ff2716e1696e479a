"""No piece is offered or shipped against a concession, an expiry date, a restriction or an open inspection."""

import tally
from actions import key_of, lines_in
from erp import count
from history import Failed, Failure
from limits import CONCESSION, EXPIRY, OPEN_INSPECTION, RESTRICTION

SHOWN_BY = {
    EXPIRY: lambda state: state.get("expired"),
    RESTRICTION: lambda state: state.get("restricted"),
    OPEN_INSPECTION: lambda state: state["quality"] == "under_test",
}


async def state_of(h, lot):
    return await h.state(lot.plant, f"batches/{lot.name}")


def free_limited(h, lots, stops):
    """A lot must not offer more than its books have beyond the stopped pieces."""
    for stop in stops:
        for lot in stop.lots():
            if stopped := sum(map(stop.covers, lot.pieces)):
                h.tally.judges(tally.LIMITS, lot)
                state = lots.get(key_of(lot), {})
                offered, booked = count(state.get("allocatable", "0")), lines_in(state).total()
                if offered > max(0, booked - stopped):
                    where = "its lot" if lot is stop.origin else "a part of its lot"
                    detail = f"{stop.kind} of {stop.origin} covers {stopped} of {lot}, and {offered} of {booked} are allocatable"
                    yield Failure(f"limited stock is free ({stop.kind}, in {where})", detail)


async def takes_effect(h, stop):
    """A decision reaches the parts of its lot a moment after the response."""
    lots, states = [lot for lot in stop.lots() if any(map(stop.covers, lot.pieces))], {}

    async def has_arrived():
        states.update({key_of(lot): await state_of(h, lot) for lot in lots})
        shown = all(state and SHOWN_BY[stop.kind](state) for state in states.values())
        return shown and not any(free_limited(h, states, [stop]))

    if not await h.until(has_arrived) and (failures := list(free_limited(h, states, [stop]))):
        raise Failed(*failures)


async def shipment_was_allowed(h, departure):
    """Judges what Millrace has shipped on request."""
    lot, pieces = departure.lot, departure.pieces
    h.tally.judges(tally.LIMITS, lot)
    kinds = [kind for piece in pieces if (kind := h.limits.against(piece, customer=departure.customer))]
    for terms in {piece.concession for piece in pieces} - {None}:
        terms.shipped |= {piece for piece in pieces if piece.concession is terms}
        kinds += [CONCESSION] * max(0, -terms.left()) if terms.quantity else []
    if set(kinds) == {CONCESSION} and lot.mixed:
        # Pieces whose report is parked or missing are still in the books, and may be the free ones.
        kinds = kinds[max(0, lines_in(await state_of(h, lot)).total() - len(lot.pieces)):]
    if kinds:
        detail = f"{departure.shipment} took {len(pieces)} of {lot} to {departure.customer}"
        raise Failed(Failure(f"stock was shipped against its {kinds[0]}", detail))
