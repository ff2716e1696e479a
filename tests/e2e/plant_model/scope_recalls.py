"""Recalls the scopes of a history, and compares the responses with the physical truth."""

import urllib.parse

import tally
from history import Failed, Failure
from scope_drawing import pick_scope
from scope_floor import HOME
from scope_history import action
from scope_holds import check_stock
from scope_production import finish_work


def keys(h, lots):
    return {(h.plants[lot.plant], lot.name) for lot in lots}


def omissions(h, found, pieces):
    listed = {(one["plant"], one["batch"], one.get("serial")) for one in found["batches"]}
    doubted = {(lot["plant"], lot["batch"]) for doubt in found["doubts"] for lot in doubt["lots"]}
    possible = {(one["plant"], one["batch"]) for one in found["possible_batches"]}
    shipments = {one["shipment"] for one in found["shipments"] + found["possible_shipments"]}
    for piece in pieces:
        lot = piece.lots[-1]
        key = h.plants[lot.plant], lot.name
        # A doubt names the first lot in question. What was made from it must then be among the possible lots.
        is_doubted = key in doubted or key in possible and keys(h, lot.ancestors()) & doubted
        if not is_doubted and not {(*key, None), (*key, piece.serial)} & listed:
            yield "a recall omits a piece in its scope", f"{lot} {piece.serial or ''}"
        elif piece.shipment and piece.shipment not in shipments:
            yield "a recall omits a shipment in its scope", f"{piece.shipment} of {lot}"


def excesses(h, found, scopes, is_hold):
    """Only for a history with full evidence. A hold also takes the lots that no report can decide."""
    allowed = keys(h, [lot for scope in scopes for lot in scope.lots(h.lots)])
    undecidable = keys(h, [lot for scope in scopes for lot in scope.undecidable(h.lots)])
    first = min((piece.receipt.at for lot in h.lots for piece in lot.pieces if piece.receipt), default=h.clock.now())
    is_early = any(start < first for scope in scopes for field in ("made", "received") for start, _ in scope.values.get(field, ()))
    for one in found["batches"]:
        if (one["plant"], one["batch"]) not in (allowed | undecidable if is_hold else allowed):
            yield "a routine recall has an extra lot", one["batch"]
        elif not any(scope.names("serial", [one.get("serial")]) for scope in scopes):
            yield "a routine recall has an extra unit", f"{one['batch']} {one.get('serial')}"
    # Histories share a cluster and its materials, so a parked report in another history's plant can be a doubt here.
    for doubt in [one for one in found["doubts"] if one.get("plant", h.plants[HOME]) in h.plants.values()]:
        is_due = {"lot_undecided": {(lot["plant"], lot["batch"]) for lot in doubt["lots"]} <= undecidable, "before_history": is_early}
        if doubt["cause"] in ("name_unmatched", "no_receipt", "unit_unknown") and any(one.has_stray_name(h.lots) for one in scopes):
            continue
        if not is_due.get(doubt["cause"]):
            yield f"a routine recall has the doubt {doubt['cause']}", str(doubt["reasons"])


async def check_recall(h, query, scopes):
    pieces, faults = [piece for scope in scopes for piece in scope.pieces(h.lots)], []
    path = "/v1/views/recall?" + urllib.parse.urlencode({"plant": h.plants[HOME]} | query, doseq=True)

    async def is_right():
        status, found = await h.site.client.request("GET", path)
        if status != 200:
            raise Failed(Failure(f"a recall returned {status}", f"{path}: {found}"))
        faults[:] = [*omissions(h, found, pieces), *(excesses(h, found, scopes, "hold" in query) if h.setup.is_routine() else ())]
        if found["complete"] == bool(found["doubts"]):
            faults.append(("a recall's doubts contradict its status", str(found["doubts"])))
        return not faults

    for lot in {piece.lots[-1] for piece in pieces}:
        h.tally.judges(tally.SCOPE_RECALLS, lot)
    if h.setup.is_routine():
        h.tally.judges(tally.SCOPE_EXACT, path)
    if not await h.until(is_right):
        raise Failed(*(Failure(kind, f"{detail}: {'; '.join(map(str, scopes))}") for kind, detail in dict.fromkeys(faults)))


@action(0, 0)
async def recall(h, c):
    await finish_work(h)
    await h.catch_up()
    scope = pick_scope(h, c)
    await check_recall(h, scope.fields, [scope])


async def end(h):
    await finish_work(h)
    await h.catch_up()
    if h.held:
        for order in h.orders:  # otherwise its reservations would stop stock that the hold has missed
            await h.must("erp", HOME, f"orders/{order}/complete-technically")
        await check_stock(h)
        await check_recall(h, {"hold": h.hold}, h.held)
