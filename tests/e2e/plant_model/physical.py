"""The physical plant: where each piece is and what went into it. It knows nothing of Millrace."""

import collections
import dataclasses
import math

FREE, INSPECTION, BLOCKED, RESTRICTED, RETURNS = "unrestricted", "quality_inspection", "blocked", "restricted", "returns"
LOCATIONS = ("DOCK", "STORE", "LINE")
PURCHASED, PRODUCED, BACKFLUSHED = ("RAW", "CAST", "MOTOR", "GAUGE"), ("MIX", "VALVE", "PUMP"), ("SEAL", "SCREW")
INSPECTED, SERIALISED = ("CAST", "VALVE", "GAUGE"), ("MOTOR", "PUMP", "GAUGE")
SECOND_GRADE = "SECONDS"
thing = dataclasses.dataclass(eq=False)


class Line(collections.namedtuple("Line", "location stock")):
    """A place and the stock type on the label."""

    def __str__(self):
        return self.location if self.stock == FREE else f"{self.location}:{self.stock}"


@thing
class Concession:
    order: str | None
    customer: str | None
    lapsed: bool = False
    quantity: int | None = None
    shipped: set = dataclasses.field(default_factory=set)  # on request

    def allows(self, order=None, customer=None):
        return not (self.lapsed or order and self.order not in (None, order) or customer and self.customer not in (None, customer))

    def left(self):
        return self.quantity - sum(piece.fate == "shipped" for piece in self.shipped) if self.quantity else math.inf


@thing
class Lot:
    plant: str
    name: str
    material: str
    pieces: list = dataclasses.field(default_factory=list)  # in stock
    lines_seen: set = dataclasses.field(default_factory=set)
    shelf_days: int = 1000
    expired: bool = False
    restricted: bool = False
    parts: list = dataclasses.field(default_factory=list)  # the lots that began as a split or a transfer of this one
    repacked: list = dataclasses.field(default_factory=list)  # the lots of the same material that were repacked from this one
    sent_untested: set = dataclasses.field(default_factory=set)  # pieces that left for a part as inspection stock, and have no result
    inspection: object = None  # the open one; it may have begun in the lot that this one is a part of
    mixed: bool = False  # it has had conceded pieces beside others
    raided: bool = False  # packed pieces were taken without naming their pallet, so nobody knows what its pallets carry
    irregular: bool = False  # something happened after which Millrace may rightly stop the lot
    misplaced: bool = False  # the reports do not say which of its lines changed
    put_back_while_held: bool = False  # Millrace posts such a return later, as blocked stock after a decision on this lot only
    condemned: bool = False  # held pieces were scrapped or returned, so a surplus may be those
    unreported: int = 0  # pieces that left, of which no system was told
    uncounted: bool = False  # Millrace carried out a part of a disposition, and nobody knows which

    def __str__(self):
        return f"{self.plant}/{self.name}"

    @property
    def in_bin(self):
        """Backflushed parts stay at the line. A script may name further such materials."""
        return self.material not in (*PURCHASED, *PRODUCED, SECOND_GRADE)

    def lines(self):
        return collections.Counter(piece.line for piece in self.pieces)

    def at(self, line):
        return [piece for piece in self.pieces if piece.line == line]

    def family(self):
        return [self, *(lot for part in self.parts for lot in part.family())]

    def followers(self, without=()):
        """The lots that follow this one's restriction: itself, its parts, what was repacked from them, and so on."""
        return [self, *(lot for one in self.parts + self.repacked if one not in without for lot in one.followers(without))]

    def conceded(self):
        return {piece.concession for piece in self.pieces} - {None}

    def forget_concessions(self):
        for piece in self.pieces:
            piece.concession = None

    def forget_mixed_concessions(self):
        """Pieces are about to move, and no report says whether they are the conceded ones."""
        if len({piece.concession for piece in self.pieces if not piece.serial}) > 1:
            self.forget_concessions()

    def sort_concessions(self, taken, use):
        """Pieces of one line look alike. A use takes the conceded ones that it may, then the free ones. A movement takes free ones."""
        if len({piece.concession for piece in self.pieces if not piece.serial}) < 2:
            return
        self.mixed, taken = True, set(taken)
        if self.misplaced or len(self.conceded()) > 1:
            return self.forget_concessions()
        [terms] = self.conceded()
        for line in {piece.line for piece in taken}:
            there = sorted(self.at(line), key=lambda piece: piece not in taken)
            conceded = sum(bool(piece.concession) for piece in there)
            first = max(0, min(conceded, terms.left())) if use and terms.allows(**use) else 0
            for piece, label in zip(there, [terms] * first + [None] * (len(there) - conceded) + [terms] * (conceded - first)):
                piece.concession = label


@thing
class Use:
    """Pieces that went into production, and the report that says so. The report is None if there never was one."""

    pieces: list
    report: object
    output: str | None = None  # the lot that they went into; None = all later outputs of the order
    unit: str | None = None


@thing
class Piece:
    serial: str | None = None
    supplier_lot: str | None = None
    parts: tuple = ()  # of Use; pieces that were made together share the tuple
    report: object = None  # of its receipt or production
    line: Line | None = None
    fate: str | None = None  # None = in stock
    trail: list = dataclasses.field(default_factory=list)  # the lots that it has been in
    concession: Concession | None = None
    pallet: object = None

    @property
    def lot(self):
        return self.trail[-1]


@thing
class Departure:
    shipment: str
    customer: str
    lot: Lot
    pieces: list
    report: object = None  # None = Millrace shipped it on request
    pallet: object = None


@thing
class Pallet:
    name: str
    plant: str
    location: str
    pieces: list = dataclasses.field(default_factory=list)
    inner: list = dataclasses.field(default_factory=list)
    parent: object = None
    lot_of: dict = dataclasses.field(default_factory=dict)  # each piece's, when it was packed

    def __str__(self):
        return self.name

    def nested(self):
        return [self, *(one for inner in self.inner for one in inner.nested())]

    def contents(self):
        return [piece for one in self.nested() for piece in one.pieces]


def is_known(record):
    return record.report is not None and record.report.acknowledged


class Search:
    """Finds the pieces that are or contain a `marked` piece, without looking into `cleared` ones.

    With `reported`, it follows only the links that Millrace has been told of.
    """

    def __init__(self, marked, reported, cleared=()):
        self.marked, self.reported, self.cleared, self.seen = marked, reported, cleared, {}

    def __call__(self, piece):
        if piece in self.cleared or self.reported and not is_known(piece):
            return False
        return self.marked(piece) or any(map(self.in_use, piece.parts))

    def in_use(self, use):
        if use not in self.seen:
            self.seen[use] = (not self.reported or is_known(use)) and any(map(self, use.pieces))
        return self.seen[use]


class Floor:
    def __init__(self):
        self.lots, self.pieces, self.departures, self.pallets = {}, [], [], []

    def new_lot(self, plant, name, material, like=None):
        lot = self.lots[plant, name] = Lot(plant, name, material)
        if like:
            lot.shelf_days, lot.expired, lot.mixed, lot.restricted = like.shelf_days, like.expired, like.mixed, like.restricted
        return lot

    def stocked(self):
        return [lot for lot in self.lots.values() if lot.pieces]

    def receivers(self, lot, repacked=False):
        """The lots that have had pieces of this one, and so on."""
        steps = {step for piece in self.pieces for step in zip(piece.trail, piece.trail[1:])}
        steps |= {(source, target) for source in self.lots.values() for target in source.repacked if repacked}
        found = set(lot.family())
        while more := {target for source, target in steps if source in found} - found:
            found |= more
        return found

    def add(self, pieces, lot, line):
        self.pieces += pieces
        self.put(pieces, lot, line)

    def put(self, pieces, lot, line):
        for piece in pieces:
            piece.line, piece.fate = line, None
            if not piece.trail or piece.lot is not lot:
                piece.trail.append(lot)
        lot.pieces += pieces
        lot.lines_seen.add(line)

    def remove(self, pieces, fate, **use):
        """`use` names the `order` or the `customer` that gets them."""
        for lot in {piece.lot for piece in pieces if not piece.fate}:
            lot.sort_concessions([piece for piece in pieces if piece.lot is lot], use)
        for piece in pieces:
            piece.fate = fate
        for lot in {piece.lot for piece in pieces}:
            lot.pieces = [piece for piece in lot.pieces if not piece.fate]

    def move(self, pieces, lot, line):
        self.remove(pieces, "moving")
        self.put(pieces, lot, line)

    def relabel(self, pieces, stock):
        for piece in pieces:
            piece.line = Line(piece.line.location, stock)
            piece.lot.lines_seen.add(piece.line)

    def pack(self, pallet, pieces, inner):
        self.pallets += [pallet] * (pallet not in self.pallets)
        pallet.pieces += pieces
        for piece in pieces:
            piece.pallet, pallet.lot_of[piece] = pallet, piece.lot
        if inner:
            pallet.inner.append(inner)
            inner.parent = pallet

    def unpack(self, pallet, pieces, inner):
        for piece in pieces:
            piece.pallet = None
        for one in inner:
            one.parent = None
        pallet.pieces, pallet.inner = [piece for piece in pallet.pieces if piece.pallet], [one for one in pallet.inner if one.parent]

    def forget(self, pallet):
        self.pallets = [one for one in self.pallets if one not in pallet.nested()]
        for piece in pallet.contents():
            piece.pallet = None

    def forget_raided_pallets(self):
        """A pallet is known as long as all its lots' packed pieces stand where they were put, and with one stock type."""
        for pallet in self.pallets:
            types = {}
            for piece in pallet.pieces:
                lot, mixed = pallet.lot_of[piece], types.setdefault(piece.lot, piece.line.stock) != piece.line.stock
                lot.raided |= bool(piece.fate or piece.lot is not lot or piece.line.location != pallet.location or lot.misplaced or mixed)
        while raided := [one for one in self.pallets if any(one.lot_of[piece].raided for piece in one.pieces)]:
            pallet = raided[0]
            while pallet.parent:
                pallet = pallet.parent
            for piece in pallet.contents():
                piece.pallet.lot_of[piece].raided = True
            self.forget(pallet)

    def recall(self, supplier_lot, reported, without=()):
        """The (lot, serial number or None) and the departures that contain the supplier lot, other than by the uses `without`."""
        contains = Search(lambda piece: piece.supplier_lot == supplier_lot, reported)
        contains.seen |= dict.fromkeys(without, False)
        lots = {(lot, piece.serial) for piece in self.pieces if piece.fate != "void" and contains(piece) for lot in piece.trail}
        left = [one for one in self.departures if not reported or not one.report or is_known(one)]
        return lots, [one for one in left if any(map(contains, one.pieces))]
