"""The physical plant: where each piece is and what went into it. It knows nothing of Millrace."""

import collections
import dataclasses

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
    concession: Concession | None = None
    inspection: object = None  # the open one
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

    def usable(self, order=None, customer=None):
        """Whether expiry and concession allow this use."""
        terms = self.concession
        if terms and (terms.lapsed or order and terms.order not in (None, order) or customer and terms.customer not in (None, customer)):
            return False
        return not self.expired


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
        self.lots, self.pieces, self.departures = {}, [], []

    def new_lot(self, plant, name, material, like=None):
        lot = self.lots[plant, name] = Lot(plant, name, material)
        if like:
            lot.shelf_days, lot.expired, lot.concession, lot.restricted = like.shelf_days, like.expired, like.concession, like.restricted
        return lot

    def stocked(self):
        return [lot for lot in self.lots.values() if lot.pieces]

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

    def remove(self, pieces, fate):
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

    def recall(self, supplier_lot, reported, without=()):
        """The (lot, serial number or None) and the departures that contain the supplier lot, other than by the uses `without`."""
        contains = Search(lambda piece: piece.supplier_lot == supplier_lot, reported)
        contains.seen |= dict.fromkeys(without, False)
        lots = {(lot, piece.serial) for piece in self.pieces if piece.fate != "void" and contains(piece) for lot in piece.trail}
        left = [one for one in self.departures if not reported or not one.report or is_known(one)]
        return lots, [one for one in left if any(map(contains, one.pieces))]
