"""Receipts, splits, transfers, repacking, sales and new expiry dates in a scopes history."""

from history import amount
from scope_clock import HOUR, stamp
from scope_floor import AWAY, BOUGHT, HOME, MADE, Input, Lot, Piece, Receipt
from scope_history import action
from scope_holds import check_arrival
from script import require

SUPPLIERS, SUPPLIER_LOTS = ("ACME", "MILL"), ("X", "Y", "Z")


@action(3, 3)
async def receive(h, c):
    lacking = [material for material in BOUGHT if not h.usable(material)] if c.rng else []
    at, material = h.clock.begin_step(c), c.pick("material", lacking[:1] or BOUGHT)
    lot = c.maybe("into", 0.5, [lot for lot in h.lots if lot.material == material and not lot.source]) or h.new_lot(c, material)
    receipt = Receipt(c.pick("supplier", SUPPLIERS), c.pick("supplier_lot", [*SUPPLIER_LOTS, *["none"] * (not c.routine)]), at)
    pieces = [Piece(material, receipt=receipt, made_at=at - 30 * HOUR) for _ in range(c.number("quantity", 8, 20))]
    names = {"supplier": not c.risk("no_supplier", 0.25) and receipt.supplier, "supplier_lot": receipt.supplier_lot}
    names = {field: value for field, value in names.items() if value and value != "none"}
    h.named |= set(names.items())
    time = h.time_evidence(c, "time", at)
    body = {"material": material, "receipt": c.new("receipt", "R")} | amount(pieces) | names | time | h.expiry_evidence(c, lot, pieces)
    lot.add(pieces)
    # A receipt without a time says that the goods have just arrived.
    await h.tell(c, "late", "erp", f"batches/{lot.name}/receive", body, may_be_late=bool(time))
    await check_arrival(h, lot, pieces)


async def move(h, c, command, plant):
    h.clock.begin_step(c)
    lot = c.pick("lot", h.usable(*BOUGHT, *MADE))
    quantity, name = c.number("quantity", 1, len(lot.stock), usual=5), c.new("new", "L")
    body = {"posting": name, "batch": name} | amount(lot.stock[-quantity:]) | ({"plant": h.plants[plant]} if plant != HOME else {})
    await h.catch_up(lot)
    if await h.ask("wms", HOME, f"batches/{lot.name}/{command}", body):
        h.lots.append(part := Lot(plant, name, lot.material, lot.date, lot.is_dated, source=lot))
        part.add(lot.take(quantity, newest=True))
        await h.reaches(plant, f"batches/{name}", lambda state: state.get("stock"))


@action(2, 2)
async def split(h, c):
    await move(h, c, "split", HOME)


@action(1, 1)
async def transfer_plant(h, c):
    require(AWAY in h.plants)
    await move(h, c, "transfer-plant", AWAY)


@action(1.5, 1.5)
async def repack(h, c):
    at, source = h.clock.begin_step(c), c.pick("lot", h.usable("MIX", "PART", "BOX"))
    used = source.take(c.number("quantity", 1, len(source.stock)))
    lot = h.new_lot(c, c.variant("material", "BOX", source.material))
    pieces = [Piece(lot.material, made_at=at, inputs=[Input(piece, True)]) for piece in used]
    lot.is_repacked = lot.is_dated = True
    lot.label(pieces)
    lot.add(pieces)
    time = h.time_evidence(c, "time", at, days=False)
    body = {"report": lot.name, "material": lot.material, "expires": stamp(lot.date), "inputs": [{"batch": source.name} | amount(used)]}
    await h.tell(c, "late", "wms", f"batches/{lot.name}/made-from", body | amount(pieces) | time, may_be_late=bool(time))
    await check_arrival(h, lot, pieces)


@action(2, 2)
async def sell(h, c):
    at, lot = h.clock.begin_step(c), c.pick("lot", h.usable(*MADE, plants=(HOME, AWAY)))
    pieces, shipment = lot.take(c.number("quantity", 1, len(lot.stock))), c.new("shipment", "S")
    for piece in pieces:
        piece.shipment = shipment
    body = {"report": shipment, "customer": f"K-{shipment}", "occurred_at": stamp(at), "lines": [{"batch": lot.name} | amount(pieces)]}
    await h.tell(c, "late", "wms", f"shipments/{shipment}/report-departure", body, lot.plant)


@action(1, 1)
async def set_expiry(h, c):
    """The packs keep their old date too. For a lot without a reported date, quality enters the one on the packs."""
    h.clock.begin_step(c)
    lot = c.pick("lot", h.usable(*BOUGHT, *MADE))
    date = h.pick_date(c) if lot.is_dated else lot.date
    await h.catch_up()
    if await h.ask("qms", HOME, f"batches/{lot.name}/set-expiry", {"expires": stamp(date)}, due=c.routine):
        lot.date, lot.is_dated = date, True
        lot.label(lot.stock)


@action(0, 0)
async def reach_the_present(h, c):
    require(not h.clock.is_live)
    h.clock.is_live = True
