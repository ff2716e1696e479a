"""Which pieces quality has limited without a hold: by a concession, an expiry date, a restriction or an open inspection."""

import dataclasses

from physical import thing

EXPIRY, RESTRICTION, OPEN_INSPECTION, CONCESSION = "expiry", "restriction", "open inspection", "concession"


@thing
class Stop:
    """Covers the pieces of a lot, also those that were split off or transferred. A restriction also covers repacked lots."""

    kind: str
    origin: object
    lifted: set = dataclasses.field(default_factory=set)  # lots that have their own, later decision

    def lots(self):
        return self.origin.followers() if self.kind == RESTRICTION else self.origin.family()

    def covers(self, piece):
        sources = self.origin.followers(self.lifted) if self.kind == RESTRICTION else ()
        roots = self.origin, *(lot for source in sources for lot in source.repacked)
        return self.lifted.isdisjoint(piece.trail) and any(root in piece.trail and piece.lot in root.family() for root in roots)


class Limits:
    def __init__(self):
        self.stops = []

    def start(self, kind, lot):
        self.end(kind, lot)
        self.stops.append(stop := Stop(kind, lot))
        return stop

    def end(self, kind, lot):
        self.stops = [stop for stop in self.stops if (stop.kind, stop.origin) != (kind, lot)]

    def lift(self, kind, lot):
        """A decision on a part also overrules the one that the part has inherited."""
        self.end(kind, lot)
        for stop in self.stops:
            if stop.kind == kind:
                stop.lifted.add(lot)

    def is_origin(self, kind, lot):
        return any((stop.kind, stop.origin) == (kind, lot) for stop in self.stops)

    def reaches(self, lot):
        return any(lot in stop.lots() for stop in self.stops)

    def against(self, piece, **use):
        """The kind of decision that forbids the use by an `order` or a `customer`, or None."""
        if piece.lot.expired:
            return EXPIRY
        if piece.concession and not piece.concession.allows(**use):
            return CONCESSION
        return next((stop.kind for stop in self.stops if stop.covers(piece)), None)
