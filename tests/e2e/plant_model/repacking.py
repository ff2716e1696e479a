"""Lots that are made without an order in Millrace: by a subcontractor, by repacking, or in the ERP."""

from accounting import erp_counts
from actions import action, handled_lots, key_of, new_pieces, pick_lot, pick_pieces
from api import timestamp
from erp import NUMBER_PREFIX
from history import amount, serials
from physical import FREE, LOCATIONS, RESTRICTED, Line, Use
from production import Order, choose_input, take_for
from script import require


def source_of(lot, pieces):
    return {"batch": lot.name, "location": pieces[0].line.location} | amount(pieces)


@action(routine=3, rough=3, needs="batches/made-from")
async def repack(h, c):
    source, used = await choose_input(h, c, [lot for lot in handled_lots(h) if {line.stock for line in lot.lines_seen} == {FREE}
                                             or c.routine or len(lot.lines_seen) == 1])
    system, taken, entry = c.variant("by", "wms", "mes", "erp"), used[0].line, source_of(source, used)
    plant, material, line = source.plant, "PUMP" if used[0].serial else "MIX", Line(c.variant("location", *LOCATIONS), FREE)
    name, quantity = c.new("new", "K"), len(used) if used[0].serial else c.number("made", 1, 100, usual=30)
    if taken.stock == FREE and not h.suspicion.narrowed(source) and c.risk("counted_out", 0.25):
        plant, body = c.variant("plant", plant, *reversed(h.plants)), await erp_counts(h, source, taken, used, -1)
        await h.report(None, "erp", source.plant, f"batches/{source.name}/adjust-stock", body, (source,))
        entry |= {"already_issued": True, "plant": h.plants[source.plant] if plant != source.plant else None}
    elif system == "erp":
        require(taken.stock == FREE)
        await h.catch_up(source)
        require(await h.erp_is_current() and h.erp.stock[key_of(source)][taken] >= len(used))
        h.erp.book([(key_of(source), taken, -len(used))])
    lot, work = h.floor.new_lot(plant, name, material), Order(plant, name, material)
    if system == "erp":
        h.erp.book([(key_of(lot), line, quantity)])
    take_for(h, work, used)
    source.misplaced |= taken.stock != FREE  # the report has no field for the input's stock type
    h.suspicion.flow(work, lot)
    uses = [Use([piece], None) for piece in used] if used[0].serial else [Use(used, None)]
    pieces = new_pieces(lot, quantity, h.shared(name))
    for number, piece in enumerate(pieces):
        piece.parts = (uses[number % len(uses)],)
    h.floor.add(pieces, lot, line)
    if material == source.material and h.site.level >= 6:
        source.repacked.append(lot)
        if source.restricted:
            h.floor.relabel(pieces, RESTRICTED)
            lot.restricted = lot.misplaced = True  # as in `restrict`
    h.suspicion.arrived(pieces)
    body = {"report": "made", "material": material, "location": line.location, "inputs": [entry | {"output_serials": serials(pieces)}]}
    body |= {"stock": FREE, "expires": timestamp(90 * 86400), "erp_id": NUMBER_PREFIX + name} if h.details else {}
    report = await h.report(c, system, plant, f"batches/{name}/made-from", body | amount(pieces), (lot, source))
    for record in (*uses, *pieces):
        record.report = report


@action(routine=0.5, rough=0.7, needs="batches/made-from")
async def misreport_origin(h, c):
    """Somebody reports an input that was not used, and takes it back."""
    source = pick_lot(h, c, [lot for lot in handled_lots(h) if not lot.irregular and not h.suspicion.narrowed(lot)])
    pieces = await pick_pieces(h, c, source, usual=5)
    lot = c.pick("of", [lot for lot in handled_lots(h) if lot.plant == source.plant and lot.material == "MIX" and lot is not source])
    await h.catch_up(lot, source)
    require(await h.state(lot.plant, f"batches/{lot.name}"))
    body = {"report": c.new("report", "X")}
    # A hold on the product of unreleased stock now reaches that stock, and only quality can end it.
    lot.irregular |= source in h.suspicion.downstream([lot]) and source in h.suspicion.doubted()
    h.suspicion.flow(source, lot)
    await h.report(None, "wms", lot.plant, f"batches/{lot.name}/made-from", body | {"inputs": [source_of(source, pieces)]}, (lot,))
    await h.must("wms", lot.plant, f"batches/{lot.name}/reverse-made-from", body)
