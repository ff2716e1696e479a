"""Quality limits stock that it has released: by expiry dates, restrictions and audits. The warehouse tries what a concession forbids."""

import checks
import inspection
import limit_checks
import shipping
from actions import action, handled_lots, pick_lot
from api import timestamp
from limits import EXPIRY, RESTRICTION
from physical import FREE, INSPECTION, RESTRICTED
from script import require
from warehouse import settled_lots


def favouring_parents(lots):
    return lots + [lot for lot in lots if any(part.pieces for part in lot.parts)] * 5


def relatives(h, lot, repacked=False):
    """The lots that a decision may reach. Merged and regraded stock is among them."""
    return [one for one in h.floor.lots.values() if one is lot or h.site.level >= 5 and one in h.floor.receivers(lot, repacked)]


async def stop(h, kind, lot):
    if h.site.level >= 5:
        await limit_checks.takes_effect(h, h.limits.start(kind, lot))


@action(routine=0, rough=1.5)
async def set_expiry(h, c):
    """The date turns out to have passed, or is extended."""
    lot = c.pick("lot", favouring_parents(handled_lots(h)) + [lot for lot in handled_lots(h) if lot.expired] * 5)
    await h.catch_up(*relatives(h, lot))
    extended = [one for one in relatives(h, lot) if lot.expired and (one is lot or not h.limits.is_origin(EXPIRY, one))]
    for hold in filter(None, (h.suspicion.holds.get(f"use of {one}") for one in extended)):
        await checks.escapes_are_listed(h, hold)
    if not await h.ask("qms", lot.plant, f"batches/{lot.name}/set-expiry", {"expires": timestamp(86400 * (500 if extended else -2))}):
        return
    lot.expired = lot.irregular = True
    for one in extended:
        h.suspicion.input_released(one)
        one.expired = False
    if extended:
        h.limits.lift(EXPIRY, lot)
    else:
        await stop(h, EXPIRY, lot)


@action(routine=0, rough=1)
async def restrict(h, c):
    """Starts or ends restricted use of a whole lot."""
    lot = pick_lot(h, c, favouring_parents([lot for lot in settled_lots(h) if not lot.conceded()]))
    await h.catch_up(*relatives(h, lot, repacked=True))
    restricted = not lot.restricted
    if not await h.ask("qms", lot.plant, f"batches/{lot.name}/set-restriction", {"restricted": restricted}):
        return
    old, new = (FREE, RESTRICTED) if restricted else (RESTRICTED, FREE)
    for one in relatives(h, lot, repacked=True):
        if one is lot or one in lot.followers() and not h.limits.is_origin(RESTRICTION, one):
            h.floor.relabel([piece for piece in one.pieces if piece.line.stock == old], new)
            one.restricted = restricted
        one.irregular = one.misplaced = True
    if restricted:
        await stop(h, RESTRICTION, lot)
    else:
        h.limits.lift(RESTRICTION, lot)


@action(routine=0, rough=2.5)
async def audit(h, c):
    """Another characteristic of released stock is inspected, and passes."""
    lots = [lot for lot in settled_lots(h) if any(line.stock == FREE for line in lot.lines())]
    lot = c.pick("lot", favouring_parents(lots) + [lot for lot in lots if lot.conceded()] * 20)
    one = inspection.Inspection(c.new("inspection", "I"), lot, audit=True)
    require(not any(line.stock == INSPECTION for part in lot.family() for line in part.lines()))
    if await inspection.begin(h, one):
        await inspection.measure(h, one)
        if c.flag("decided_at_once", 0.7):
            await inspection.free(h, one, {"decision": "accept"})


@action(routine=0, rough=3)
async def order_conceded(h, c):
    lot = c.pick("lot", [lot for lot in handled_lots(h) if lot.conceded()])
    await shipping.ask_too_much(h, lot, c.pick("customer", shipping.excluded_customers(lot)), c.new("shipment", "D"))
