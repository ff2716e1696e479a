"""Goods that have left before Millrace was asked, and shipments that were booked in error."""

import shipping
from actions import action, handled_lots, key_of, named_location, pick_lot, pick_pieces
from api import timestamp
from history import amount
from physical import BLOCKED, FREE, INSPECTION, Departure
from script import require
from suspicion import Scope


def leave(h, name, customer, pieces):
    lot = pieces[0].lot
    lot.irregular |= pieces[0].line.stock != FREE or bool(lot.conceded()) or h.limits.reaches(lot)
    h.floor.remove(pieces, "shipped", customer=customer)
    h.floor.departures.append(Departure(name, customer, lot, pieces))
    return h.floor.departures[-1]


@action(routine=3, rough=4, needs="shipments/report-departure")
async def depart(h, c):
    """In a rough history, nobody looks at holds or at the quality status."""
    lot = pick_lot(h, c, handled_lots(h))
    types = {line.stock for line in lot.lines_seen}
    pieces = await pick_pieces(h, c, lot, (FREE,) if c.routine or len(types) > 1 else (FREE, INSPECTION, BLOCKED), usual=10)
    line, system = pieces[0].line, c.variant("by", "wms", "erp")
    if line.stock != FREE:
        await h.catch_up(lot)  # Until the lot has this stock, it takes that of any receipt that overtakes it.
    if system == "erp":
        require(line.stock == FREE)
        # An issue and its return wait at an unreleased order. The ERP would have to refuse the issue after this departure.
        await h.send(lambda report: report.path.startswith("orders/") and report.path.endswith("/release"))
        await h.catch_up(lot)
        require(await h.erp_is_current() and h.erp.stock[key_of(lot)][line] >= len(pieces))
        h.erp.book([(key_of(lot), line, -len(pieces))])
    departure = leave(h, c.new("shipment", "D"), c.variant("customer", *shipping.CUSTOMERS), pieces)
    goods = {"batch": lot.name, "location": line.location} | amount(pieces) | ({"item": "1", "material": lot.material} if h.details else {})
    untyped = line.stock != FREE and c.flag("untyped", 0.4)  # Such a report can be understood only if nothing overtakes it.
    if not untyped and (h.details or line.stock != FREE):
        goods["stock"] = line.stock
    body = {"report": "gone", "customer": departure.customer, "lines": [goods], "erp_id": departure.shipment if h.details else None}
    if not h.reports and not named_location(c, lot, line):
        goods["location"], c = None, None
    path = f"shipments/{departure.shipment}/report-departure"
    departure.report = await h.report(None if untyped else c, system, lot.plant, path, body, (lot,))


@action(routine=1, rough=2, needs="shipments/report-departure")
async def depart_allocated(h, c):
    """The truck leaves with what was allocated, whatever has happened to the lot since."""
    shipment = c.pick("shipment", [one for one in h.records["shipments"] if one.location or len(one.lot.lines_seen) == 1])
    lot, how = shipment.lot, c.variant("as", "departure", "fact", rough=("before_hold",))
    await h.catch_up(lot)
    require(len(shipment.candidates()) >= shipment.quantity)
    if how == "before_hold":
        require(lot not in h.suspicion.doubted() and await shipping.tell(h, shipment, "pick", {"as_allocated": True}))
    h.records["shipments"].remove(shipment)
    departure, left_at = leave(h, shipment.name, shipment.customer, h.suspicion.best(shipment.candidates(), shipment.quantity)), timestamp()
    if how == "before_hold":
        # A node follows the machine's clock only slowly, so only the node's own time is certainly before the hold.
        left_at = (await h.get(f"/v1/plants/{h.plants[lot.plant]}/shipments/{shipment}"))["changed_at"]
        await h.must("qms", lot.plant, f"batches/{lot.name}/place-hold", {"hold": c.new("hold", "H")})
        h.suspicion.cover(h.suspicion.open(c.made["hold"], "hold on a lot", type="quality"), lot, Scope(whole=True))
    command, body = {"departure": ("report-departure", {"report": "gone"}), "fact": ("ship", {"fact": True})}.get(how, ("ship", {}))
    departure.report = await h.report(None, "wms", lot.plant, f"shipments/{shipment}/{command}", body | {"occurred_at": left_at}, (lot,))


@action(routine=1, rough=1.5, needs="shipments/reverse")
async def reverse_shipment(h, c):
    """The goods never left."""
    gone = {one.shipment: one for one in h.floor.departures if not one.pallet and all(piece.fate == "shipped" for piece in one.pieces)}
    departure = gone[c.pick("shipment", gone)]
    lot, report = departure.lot, departure.report
    require((not report or report.system == "wms") and not lot.inspection and not lot.irregular and not h.suspicion.narrowed(lot))
    await h.catch_up(lot)
    body = {"item": "1", "batch": lot.name, "report": report and report.body.get("report")} if h.details and not report else {}
    body |= {"report": report.body.get("report")} if report else {}
    if await h.ask("wms", lot.plant, f"shipments/{departure.shipment}/reverse", body):
        h.floor.departures.remove(departure)
        for piece in departure.pieces:
            h.floor.put([piece], lot, piece.line)
        h.suspicion.arrived(departure.pieces)
