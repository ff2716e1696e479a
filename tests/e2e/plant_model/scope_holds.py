"""The standing hold of a scopes history, and the checks that it stops the pieces in its scopes."""

import tally
from history import Failed, Failure, amount, each
from scope_drawing import pick_scope
from scope_floor import HOME
from scope_history import action

LIST_NAMES = {"material": "materials", "supplier": "suppliers", "supplier_lot": "supplier_lots"}


@action(0, 0)
async def hold(h, c):
    """Places the hold, or widens it."""
    scope, path = pick_scope(h, c, is_open=True), f"supplier-containments/{h.hold}"
    if c.routine or "serial" in scope.fields:  # a hold may reject a unit that it does not know
        await h.catch_up()
    fields = {field: values[0] if len(values) == 1 else values for field, values in scope.fields.items()}
    if h.held:  # a widening uses the other names of these fields
        fields = {LIST_NAMES.get(field, field): values for field, values in scope.fields.items()}
    await h.must("qms", HOME, f"{path}/place-hold", fields | ({"widen": True} if h.held else {}))
    h.held.append(scope)
    if not await h.reaches(HOME, path, lambda state: state["status"].startswith("enforced")):
        raise Failed(Failure("a hold on a scope is not enforced", f"{scope}: {await h.state(HOME, path)}"))


def must_be_held(h):
    """A hold follows only reported links. The recall's doubts cover the others."""
    return {piece: scope for scope in h.held for piece in scope.pieces(h.lots, reported_only=True)}


async def is_granted(h, lot, piece):
    path = f"shipments/TRY{next(h.spare_numbers)}"
    await h.must("wms", lot.plant, f"{path}/plan", {"customer": "K", "items": [{"item": "1", "material": lot.material} | each(1)]})
    return await h.ask("wms", lot.plant, f"{path}/allocate", {"item": "1", "batch": lot.name} | amount([piece]))


async def check_arrival(h, lot, pieces):
    """A new lot in the scope is never free, not even for a moment."""
    if not h.held or h.reports or len(lot.stock) != len(pieces) or len(lot.dates) > 1:
        return
    for piece, scope in [(piece, scope) for piece in pieces for scope in h.held if scope.matches(piece.facts())][:1]:
        h.tally.judges(tally.SCOPE_ARRIVALS, lot)
        if await is_granted(h, lot, piece):
            raise Failed(Failure("a new lot in a held scope can be allocated on arrival", f"{lot}: {scope}"))


def stops(state, piece):
    return any(not one["serials"] or piece.serial in one["serials"] for one in state.get("holds", ()))


async def check_stock(h):
    held = must_be_held(h)
    for lot in h.lots:
        pieces = [piece for piece in lot.stock if piece in held]
        if pieces:
            h.tally.judges(tally.SCOPE_HOLDS, lot)
            await h.reaches(lot.plant, f"batches/{lot.name}", lambda state: all(stops(state, piece) for piece in pieces))
        for piece in [piece for piece in pieces if piece.serial] or pieces[:1]:
            if await is_granted(h, lot, piece):
                raise Failed(Failure("a piece in a held scope can be allocated", f"{lot} {piece.serial or ''}: {held[piece]}"))
    if h.setup.is_routine():
        suspect = h.may_be_held()
        for lot in [lot for lot in h.lots if lot.stock and lot not in suspect]:
            h.tally.judges(tally.SCOPE_GOOD_STOCK, lot)
            if not await h.until(lambda: is_granted(h, lot, lot.stock[0])):
                raise Failed(Failure("a lot outside the held scopes cannot be allocated", f"{lot}: {'; '.join(map(str, h.held))}"))
