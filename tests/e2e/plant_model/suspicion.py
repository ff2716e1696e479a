"""Which pieces must be stopped, and which lots may be.

A piece is *suspect* if an open hold covers it or one of its parts. Millrace must stop it.
A lot is *doubted* if any report, right or wrong, connects it to a held or irregular lot. Millrace may stop it.
Every other lot is good, and must ship.
"""

import collections
import dataclasses

from physical import LOCATIONS, Search, thing

AUTHORITY = {"quality": "qms", "regulatory": "qms", "production": "mes", "logistics": "wms", "supplier": "sqm"}


@thing
class Scope:
    """What a hold covers at one origin."""

    whole: bool = False
    location: str | None = None
    pieces: set = dataclasses.field(default_factory=set)
    unnamed: set = dataclasses.field(default_factory=set)  # of `pieces`: a quantity, for which any pieces of the lot will do


@thing
class Area:
    """A material or a location of a plant. A hold on it also covers what arrives later."""

    plant: str
    material: str | None = None
    location: str | None = None

    def has(self, piece):
        lot = piece.lot
        return lot.plant == self.plant and (lot.material == self.material or piece.line.location == self.location and not lot.misplaced)

    def may_have(self, lot):
        places = LOCATIONS if lot.misplaced else [line.location for line in lot.lines_seen]
        return lot.plant == self.plant and (lot.material == self.material or self.location in places)


@thing
class Hold:
    name: str
    cause: str  # names the kind of failure
    type: str | None = None  # None = a process placed it, and release-hold does not apply
    scopes: dict = dataclasses.field(default_factory=dict)  # by origin
    supplier_lot: str | None = None
    id: str | None = None  # in Millrace; None = Millrace chooses it
    freed: set = dataclasses.field(default_factory=set)  # pieces that have their own decision
    cleared: set = dataclasses.field(default_factory=set)  # lots that have
    placed_on: set = dataclasses.field(default_factory=set)
    on_pallet: bool = False
    area: object = None

    def __str__(self):
        return self.name

    def marks(self, piece):
        if self.supplier_lot and piece.supplier_lot == self.supplier_lot:
            return True
        return any(piece in scope.pieces or scope.whole and lot in piece.trail for lot, scope in self.scopes.items())

    def marks_any_instead(self, piece):
        """Whether the piece only stands for a held quantity."""
        return any(piece in scope.unnamed for scope in self.scopes.values())

    def search(self):
        return Search(self.marks, True, self.freed)


class Suspicion:
    def __init__(self, floor):
        self.floor, self.holds = floor, {}
        self.flows = collections.defaultdict(set)  # between lots and orders

    def open(self, name, cause, **fields):
        return self.holds.setdefault(name, Hold(name, cause, **{"id": name} | fields))

    def cover(self, hold, lot, scope):
        hold.scopes[lot] = scope
        hold.placed_on.add(lot)

    def cover_quantity(self, hold, lot, quantity):
        """Nobody knows which pieces are meant, so those that were used before are covered too."""
        chosen = set(self.best(lot.pieces, quantity))
        used = {piece for piece in self.floor.pieces if piece.fate == "consumed" and piece.lot is lot}
        self.cover(hold, lot, Scope(pieces=chosen | used, unnamed=chosen))

    def cover_area(self, hold, pieces):
        for piece in [piece for piece in pieces if hold.area.has(piece)]:
            if piece.lot not in hold.scopes:
                self.cover(hold, piece.lot, Scope(location=hold.area.location))
            hold.scopes[piece.lot].pieces.add(piece)

    def release(self, hold, lot=None):
        """At one origin, or at all."""
        hold.scopes.pop(lot, None)
        if not lot or not hold.scopes:
            self.holds.pop(hold.name, None)

    def clear(self, hold, lot):
        """The lot's own decision. What was made from it before stays suspect, unless the hold was only on a place."""
        if lot in hold.scopes and hold.scopes[lot].location:
            hold.freed |= {piece for piece in hold.scopes[lot].pieces if piece.lot is lot}
        hold.cleared.add(lot)
        lot.misplaced |= lot.put_back_while_held
        hold.freed |= {piece for piece in self.floor.pieces if piece.lot is lot and piece.fate != "consumed"}
        self.pin(hold, hold.freed)
        lot.irregular = True

    def arrived(self, pieces):
        for hold in self.holds.values():
            self.cover_area(hold, pieces if hold.area else ())
            hold.freed |= {piece for piece in pieces if piece.lot in hold.cleared}
            for lot, scope in hold.scopes.items():
                scope.pieces |= {piece for piece in pieces if piece.lot is lot and piece.line.location == scope.location}

    def used_unreleased(self, pieces):
        lot = pieces[0].lot
        hold = self.open(f"use of {lot}", "product of unreleased input", id=None)
        hold.scopes.setdefault(lot, Scope()).pieces.update(pieces)
        lot.irregular = True

    def input_released(self, lot):
        self.holds.pop(f"use of {lot}", None)

    def suspects(self, pieces):
        """{piece: a hold that covers it}"""
        return {piece: hold for hold in self.holds.values() for piece in filter(hold.search(), pieces)}

    def best(self, pieces, count, worst=False):
        """Those that a careful worker takes: the clean ones first, then those for which others can stand in."""
        suspect = self.suspects(pieces)
        if worst or not suspect:
            # A held pallet keeps its pieces, also when the floor has lost track of the lot's pallets.
            on_held = {piece for hold in self.holds.values() if hold.on_pallet for piece in filter(hold.marks, suspect)}
            return sorted(pieces, key=lambda piece: (piece not in suspect, bool(piece.pallet) or piece in on_held))[:count]
        firm = {piece for hold in self.holds.values() for piece in filter(hold.search(), suspect) if not hold.marks_any_instead(piece)}
        chosen = sorted(pieces, key=lambda piece: (piece in suspect, piece in firm, bool(piece.pallet)))[:count]
        self.exchange_unnamed(chosen, self.holds.values(), onto=False)
        return chosen

    def held_by(self, hold, pieces, count):
        """Up to `count` of the pieces that the hold covers."""
        chosen = sorted(pieces, key=lambda piece, covers=hold.search(): not covers(piece))[:count]
        self.exchange_unnamed(chosen, [hold], onto=True)
        self.exchange_unnamed(chosen, [other for other in self.holds.values() if other is not hold], onto=False)
        return list(filter(hold.search(), chosen))

    def exchange_unnamed(self, chosen, holds, onto):
        """Shifts holds on a quantity off the chosen pieces, or onto them, as far as the rest of the lot allows."""
        lot, taken = chosen[0].lot, set(chosen)
        others = [piece for piece in lot.pieces if piece not in taken]
        for scope in [scope for hold in holds for scope in hold.scopes.values() if scope.unnamed]:
            sources, targets = (others, chosen) if onto else (chosen, others)
            for old, new in zip([p for p in sources if p in scope.unnamed], [p for p in targets if p not in scope.pieces]):
                scope.pieces ^= {old, new}
                scope.unnamed ^= {old, new}

    def pin(self, hold, pieces):
        """Pieces that were moved under a hold are no longer just any of their lot."""
        for scope in hold.scopes.values():
            scope.unnamed -= set(pieces)

    def narrowed(self, lot):
        return any(lot in hold.scopes and not hold.scopes[lot].whole for hold in self.holds.values())

    def flow(self, source, target):
        self.flows[source].add(target)

    def downstream(self, lots):
        found, rest = set(lots), list(lots)
        while rest:
            more = self.flows[rest.pop()] - found
            found |= more
            rest += more
        return found

    def doubted(self):
        origins = [lot for hold in self.holds.values() for lot in hold.placed_on]
        origins += [source for source in self.flows if any(hold.supplier_lot == source for hold in self.holds.values())]
        origins += [lot for hold in self.holds.values() if hold.area for lot in self.floor.lots.values() if hold.area.may_have(lot)]
        return self.downstream(origins + [lot for lot in self.floor.lots.values() if lot.irregular])
