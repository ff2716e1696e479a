"""Brings a history to its end, waits until everything has settled, and checks it."""

import asyncio
import time

import checks
import endpoints
import faults
import holds
import inspection
import production
import shipping
from actions import action
from erp import CLOSED
from history import Failed, Failure
from millrace_cluster import PATIENCE_S
from physical import FREE
from receiving import BIN_LOTS, SUPPLIER_LOTS

BACKLOG_PATIENCE_S = 45  # more than the longest pause of an open breaker


@action(routine=1, rough=1.5)
async def recall(h, c):
    if failures := await checks.recall_faults(h, c.pick("supplier_lot", SUPPLIER_LOTS + BIN_LOTS), final=False):
        raise Failed(*failures)


async def decide_on_good_lots(h):
    """An open inspection stops its lot and the parts, because a rejection would hold them. Released stock must ship after the decision."""
    doubted = h.suspicion.doubted()
    good = {lot for lot in h.floor.stocked() if lot not in doubted and any(line.stock == FREE for line in lot.lines())}
    for one in [one for one in h.records["inspections"] if one.lot not in doubted and good & h.floor.receivers(one.lot)]:
        await (inspection.reject(h, one) if one.failed else inspection.free(h, one, {"decision": "accept"}, due=True))


async def finish_work(h):
    h.erp.issues_to_refuse = h.erp.responses_to_lose = 0  # each further failure would keep an open breaker open for up to 30 s
    await endpoints.bring_back(h)
    await faults.restore(h)
    await h.send(lambda report: True)
    for shipment in list(h.records["shipments"]):
        await shipping.cancel(h, shipment)
    for order in list(h.records["orders"]):
        await production.finish(h, order)
    if not h.setup.routine:
        return await decide_on_good_lots(h)
    for hold in holds.holds_of_people(h):
        for lot in list(hold.scopes):
            await holds.release_at(h, hold, lot)
    for number, lot in enumerate(filter(inspection.awaits_inspection, h.floor.stocked())):
        await inspection.begin(h, one := inspection.Inspection(f"LAST{number}", lot), due=True)
        await inspection.measure(h, one)
    for one in list(h.records["inspections"]):
        await inspection.free(h, one, {"decision": "accept"}, due=True)


async def settle(h):
    """Raises the failures that remain when nothing changes any more."""
    previous, changed, pause = None, time.monotonic(), 0.02
    deadline = changed + PATIENCE_S
    while True:
        if time.monotonic() > deadline:
            raise Failed(Failure("Millrace does not come to rest", str(previous)))
        books, failures = await checks.Books.read(h), None
        for letter in books.dead_letters:
            if h.abandoned == "erp" or CLOSED in letter["last_error"]:
                await h.site.client.request("POST", f"/v1/deadletters/{letter['id']}/{'retry' if h.has_output() else 'discard'}", {})
        if books != previous:
            previous, changed = books, time.monotonic()
        elif not books.waiting and not (failures := await checks.at_the_end(h, books)):
            return
        if time.monotonic() - changed > (BACKLOG_PATIENCE_S if books.waiting and not books.dead_letters else h.site.patience_s):
            if failures := failures or await checks.at_the_end(h, books):
                raise Failed(*failures)
            return
        await asyncio.sleep(pause)
        pause = min(pause * 2, 0.5)


async def ship_good_stock(h):
    """The newest good lots must leave when they are asked for."""
    doubted = h.suspicion.doubted()
    named = (await checks.Books.read(h)).named_in_problems() if not h.setup.routine else ()
    good = [lot for lot in h.floor.stocked() if lot not in doubted and not lot.misplaced and lot.name not in named]
    for lot in [lot for lot in good if any(line.stock == FREE for line in lot.lines())][-2:]:
        pieces = [piece for piece in lot.pieces if piece.line.stock == FREE]
        shipment = shipping.Shipment(f"LAST-{lot.name}", "NORTH", lot, len(pieces), FREE, None, pieces if pieces[0].serial else [])
        await shipping.plan_and_allocate(h, shipment, due=True)
        await shipping.dispatch(h, shipment, due=True)


async def end(h):
    h.details, h.tally.step = False, "end"
    await finish_work(h)
    h.floor.forget_raided_pallets()
    await settle(h)
    await ship_good_stock(h)
