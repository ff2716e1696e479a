"""The pieces of one lot that arrives in several deliveries, and how the worker chooses among them. It knows nothing of Millrace."""

import collections
import random

from physical import BLOCKED, FREE, INSPECTION, thing

LOT, MATERIAL, HOME, AWAY = "X", "CAST", "a", "b"
LOCATIONS = ("IN", "R1", "R2", "R3")
CUSTOMERS = ("WEST", "NORTH", "SOUTH")  # the first never gets a concession
UNTESTED, GOOD, CONCEDED, DEFECTIVE, REJECTED = "untested", "good", "conceded", "defective", "rejected"
NEEDED_STOCK = {UNTESTED: INSPECTION, GOOD: FREE, CONCEDED: FREE, DEFECTIVE: BLOCKED, REJECTED: BLOCKED}


class Place(collections.namedtuple("Place", "plant location")):
    def __str__(self):
        return f"{self.plant}/{self.location}"


@thing
class Piece:
    receipt: str
    place: Place
    stock: str = INSPECTION  # as booked, which may differ from what its result needs
    result: str = UNTESTED  # a defective piece was blocked by an acceptance, and is not held
    inspection: str | None = None  # the latest, unless that found it good
    customer: str | None = None  # of its concession
    pallet: str | None = None
    hold: str | None = None

    def awaits_inspection(self):
        return self.result == UNTESTED and not self.inspection

    def is_held(self):
        return bool(self.hold) or self.result == REJECTED

    def status(self):
        return self.result, self.receipt if self.awaits_inspection() else self.inspection

    def fault(self, customer):
        """Why the customer must not get it, or None."""
        if self.result == GOOD or self.customer == customer:
            return "held" if self.hold else None
        return "wrongly conceded" if self.result == CONCEDED else self.result


def values(pieces, field):
    """Each value once, that of the oldest piece first."""
    return list(dict.fromkeys(filter(None, (getattr(piece, field) for piece in pieces))))


def having(pieces, **fields):
    return [piece for piece in pieces if all(getattr(piece, name) == value for name, value in fields.items())]


def in_plant(pieces, plant):
    return [piece for piece in pieces if piece.place.plant == plant]


def loose_first(chosen, pool):
    """Exchanges packed pieces for loose ones of the same status."""
    spare = collections.defaultdict(list)
    for piece in pool:
        if not piece.pallet and piece not in chosen:
            spare[piece.status()].append(piece)
    return [spare[piece.status()].pop() if piece.pallet and spare[piece.status()] else piece for piece in chosen]


def summary(pieces):
    groups = collections.Counter((piece.result, piece.receipt, piece.pallet, piece.inspection, piece.hold, piece.stock) for piece in pieces)
    return ", ".join(f"{number} {' '.join(filter(None, names))} as {stock}" for (*names, stock), number in groups.items())


class DeliveryFloor:
    def __init__(self):
        self.pieces = []  # in stock, oldest first
        self.plants = []  # that have had the lot
        self.opened = set()  # pallets that lost pieces without a report; nobody names them again
        self.scrapped_unnamed = 0  # pieces of inspection stock, in a plant that reports only quantities
        self.inspections = {}  # the open ones, each with the rejection that it retests, or None
        self.rejections = []  # in force
        self.lot_rejections = set()  # those that found no other stock in the first plant, before any acceptance
        self.was_accepted = False
        self.concessions = {}  # by inspection
        self.holds = {}  # {name: (plant, the collection at which it was placed)}

    def having(self, **fields):
        return having(self.pieces, **fields)

    def pallets(self, pieces):
        return [pallet for pallet in values(pieces, "pallet") if pallet not in self.opened]

    def uninspected(self):
        return [piece for piece in self.pieces if piece.awaits_inspection()]

    def can_spare(self, pieces):
        """A delivery is inspected in the first plant, so a piece of it stays there until its inspection starts."""
        staying = [piece for piece in in_plant(self.uninspected(), HOME) if piece not in pieces]
        return set(values(staying, "receipt")) == set(values(self.uninspected(), "receipt"))

    def take_off_pallets(self, pieces):
        self.opened.update(values(pieces, "pallet"))
        for piece in pieces:
            piece.pallet = None

    def put(self, pieces, place):
        if place.plant not in self.plants:
            self.plants.append(place.plant)
        for piece in pieces:
            piece.place = place

    def remove(self, pieces):
        self.pieces = [piece for piece in self.pieces if piece not in pieces]

    def pick_for(self, customer, place, quantity):
        """The worker reads the labels, so he takes a wrong piece only if the location has too few right ones."""

        def rank(piece):
            return bool(piece.fault(customer)), piece.stock != FREE, piece.result != CONCEDED, bool(piece.pallet)

        there = self.having(place=place)
        return sorted(random.Random(len(self.pieces)).sample(there, len(there)), key=rank)[:quantity]

    def relabel(self, pieces, booked):
        """Carries out {stock type: quantity}. A type gets the pieces that need it, then those that have it, then others."""
        rest = list(pieces)
        for stock in BLOCKED, INSPECTION, FREE:

            def rank(piece):
                needed = NEEDED_STOCK[piece.result]
                effort = bool(piece.hold), bool(piece.pallet), piece.pallet not in self.opened
                return needed not in (BLOCKED, stock), piece.stock != stock, piece.stock == FREE, needed == FREE, effort

            rest.sort(key=rank)
            for piece in rest[: booked[stock]]:
                piece.stock = stock
            del rest[: booked[stock]]
        # The worker reads the labels, so he frees no untested piece while a tested one stands in for blocked stock.
        tested = [piece for piece in having(pieces, stock=BLOCKED) if NEEDED_STOCK[piece.result] == FREE]
        for untested, stand_in in zip(having(pieces, stock=FREE, result=UNTESTED), tested):
            untested.stock, stand_in.stock = BLOCKED, FREE
