"""Whole orders whose components nobody reports: Millrace backflushes them, or the report is missing."""

from actions import action, handled_lots, new_pieces, pick_lot, pick_pieces
from api import timestamp
from history import ROUTING, each
from physical import FREE, Line, Use
from production import Issue, Order, consumption_of, floor_report, make, plan, take_for
from receiving import BIN_LOTS
from script import require


def bins(h, plant, material):
    """The lots that the line takes from, earliest expiry first."""
    suspect = h.suspicion.suspects([lot.pieces[0] for lot in h.floor.stocked() if lot.material == material])
    lots = [lot for lot in h.floor.stocked() if (lot.plant, lot.material) == (plant, material) and lot.pieces[0] not in suspect]
    return sorted(lots, key=lambda lot: lot.shelf_days)


def take_from_bins(h, order, material, quantity):
    for lot in bins(h, order.plant, material):
        if pieces := lot.pieces[:quantity]:
            order.issues.append(Issue("", lot, pieces[0].line, Use(pieces, None)))
            h.floor.remove(pieces, "consumed")
            h.suspicion.flow(lot, order)
            quantity -= len(pieces)


async def start(h, order, quantity, components, operations):
    body = {"material": order.material, "components": components, "operations": operations} | each(quantity)
    await plan(h, order, "create", body, due=True)
    await h.report(None, "erp", order.plant, f"orders/{order}/release", {}, (order,))


async def confirm(h, order, name, operation, quantity, **fields):
    body = {"confirmation": name, "operation": operation, "yield": str(quantity), "unit": "EA"} | fields
    return await floor_report(h, None, order, "confirm-operation", body)


@action(routine=4, rough=4)
async def assemble(h, c):
    """Every part that has a bin goes into the product at operation 10, however that operation is confirmed."""
    order = Order(c.variant("plant", "a", *h.plants), c.new("order", "A"), "MIX")
    quantity, per_piece = c.number("quantity", 1, 100, usual=15), c.number("each", 1, 3)
    parts = sorted({lot.material for lot in h.floor.stocked() if lot.plant == order.plant and lot.in_bin})
    parts = [part for part in parts if sum(len(lot.pieces) for lot in bins(h, order.plant, part)) >= (quantity + 1) * per_piece]
    require(parts)
    await h.catch_up(*(lot for lot in h.floor.lots.values() if lot.material in parts))
    how = c.variant("confirmed", "both", "both", "milestone", "not_required", "cancelled_once", "with_scrap", rough=("skipped", "never"))
    operations = [ROUTING[0] | {"confirmation_required": how != "not_required"}, ROUTING[1] | {"milestone": how == "milestone"}]
    line = {"operation": "10", "issue": "backflush_platform"} | each(per_piece)
    place = "LINE" if h.api.has("orders/create", "components.location") and c.flag("named_place", 0.3) else None
    await start(h, order, quantity, [line | {"material": part, "location": place} for part in parts], operations)
    await h.reaches(order.plant, f"order-releases/{order}", lambda state: state["status"] in ("completed", "parked"))
    for part in parts:
        take_from_bins(h, order, part, (quantity + (how == "with_scrap")) * per_piece)
    if how == "cancelled_once":
        await confirm(h, order, "C0", "10", quantity)
        await floor_report(h, None, order, "cancel-confirmation", {"confirmation": "C0"})
        await h.reaches(order.plant, f"orders/{order}", lambda state: not state["movements_open"])
    if how in ("both", "cancelled_once", "with_scrap"):
        await confirm(h, order, "C1", "10", quantity, scrap="1" if how == "with_scrap" else None, final=True, issue_location=place)
    if how != "never":
        await confirm(h, order, "C2", "20", quantity, final=True)
    lot = await make(h, None, order, quantity, "LINE")
    for issue in order.issues:
        issue.use.report = lot.pieces[0].report
    await h.reaches(order.plant, f"orders/{order}", lambda state: not state["movements_open"] and not state.get("backflushes_open"))
    await plan(h, order, "complete-technically", due=True)


@action(routine=0, rough=1, needs="batches/receive opening_stock")
async def share_bin(h, c):
    """Two lots lie in one bin until orders have used both up. The line starts with the one that Millrace does not choose."""
    plant, material, quantity = c.variant("plant", "a", *h.plants), c.new("material", "CLIP"), c.number("quantity", 1, 10)
    await h.define(plant, material)
    lots = [h.floor.new_lot(plant, f"{material}-{supplier_lot}", material) for supplier_lot in BIN_LOTS]
    for days, (lot, supplier_lot) in enumerate(zip(lots, BIN_LOTS), 100):
        pieces = new_pieces(lot, quantity, "", supplier_lot=supplier_lot)
        body = {"material": material, "location": "LINE", "supplier": h.supplier, "supplier_lot": h.shared(supplier_lot)}
        h.floor.add(pieces, lot, Line("LINE", FREE))
        h.suspicion.flow(supplier_lot, lot)
        receipt = body | each(quantity) | {"expires": timestamp(days * 86400)}
        report = await h.report(None, "wms", plant, f"batches/{lot.name}/receive", receipt, (lot,))
        for piece in pieces:
            piece.report = report
    for number, lot in enumerate(reversed(lots)):
        order = Order(plant, f"{material}-A{number}", "MIX")
        line = {"material": material, "operation": "10", "issue": "backflush_platform", "location": "LINE"} | each(1)
        await start(h, order, quantity, [line], ROUTING)
        await h.reaches(plant, f"order-releases/{order}", lambda state: state["status"] in ("completed", "parked"))
        order.issues.append(Issue("", lot, Line("LINE", FREE), Use(list(lot.pieces), None)))
        h.floor.remove(lot.pieces, "consumed")
        for either in lots:
            h.suspicion.flow(either, order)
        await confirm(h, order, "C1", "10", quantity, final=True)
        await make(h, None, order, quantity, "LINE")
        await h.reaches(plant, f"orders/{order}", lambda state: not state["movements_open"] and not state.get("backflushes_open"))
        await plan(h, order, "complete-technically", due=True)


@action(routine=0.3, rough=0.3)
async def empty_bin(h, c):
    lot = pick_lot(h, c, [lot for lot in h.floor.stocked() if lot.in_bin])
    await h.catch_up(lot)
    if await h.ask("wms", lot.plant, f"batches/{lot.name}/post-movement", {"posting": "rest", "movement": "551"} | each(len(lot.pieces))):
        h.floor.remove(lot.pieces, "scrapped")


@action(routine=0.3, rough=0.3, needs="batches/explain-difference")
async def leave_out_component(h, c):
    """A planned component is not used after all, and quality confirms that."""
    order = Order(c.variant("plant", "a", *h.plants), c.new("order", "A"), "MIX")
    await start(h, order, 2, [{"material": "RAW", "operation": "10"} | each(1)], ROUTING)
    lot = await make(h, None, order, 2, "LINE")
    await plan(h, order, "complete-technically", due=True)
    await h.must("qms", lot.plant, f"batches/{lot.name}/explain-difference", {"explanation": "left-out", "material": "RAW"})


@action(routine=0.3, rough=0.3, needs="batches/explain-difference order")
async def spoil_order(h, c):
    """An order uses material and makes nothing, and quality confirms that."""
    lot = pick_lot(h, c, [lot for lot in handled_lots(h) if lot.material == "RAW" and not lot.irregular])
    pieces, order = await pick_pieces(h, c, lot, usual=10), Order(lot.plant, c.new("order", "A"), "MIX")
    await h.catch_up(lot)
    await start(h, order, 1, [], ROUTING)
    take_for(h, order, pieces)
    await floor_report(h, None, order, "report-consumption", consumption_of(c, "R", lot, pieces), lot)
    await plan(h, order, "complete-technically", due=True)
    body = {"explanation": order.name, "order": order.name}
    await h.ask("qms", lot.plant, f"batches/{lot.name}/explain-difference", body, due=c.routine)


@action(routine=0, rough=0.6)
async def forget_consumption(h, c):
    """A planned component goes into the product, and no system is told."""
    lot = pick_lot(h, c, [lot for lot in handled_lots(h) if lot.material == "RAW"])
    require(not h.suspicion.narrowed(lot))
    pieces = await pick_pieces(h, c, lot, (FREE,), usual=10)
    order = Order(lot.plant, c.new("order", "A"), "MIX")
    await start(h, order, len(pieces), [{"material": "RAW", "operation": "10"} | each(1)], ROUTING)
    order.issues.append(Issue("", lot, pieces[0].line, Use(pieces, None)))
    h.floor.remove(pieces, "consumed")
    lot.unreported += len(pieces)
    lot.misplaced = True
    await make(h, None, order, len(pieces), "LINE")
    await plan(h, order, "complete-technically", due=True)
