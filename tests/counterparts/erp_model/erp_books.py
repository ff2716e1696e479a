"""What follows from the ERP's own records: stock, genealogy and departures. Shares no logic with Millrace."""

import collections
from collections.abc import Iterable

from erp_history import History
from erp_interface import INSIDE, Movement, Place


def change_of(movement: Movement) -> int:
    return movement.quantity * ((movement.target in INSIDE) - (movement.source in INSIDE))


class Books:
    def __init__(self, history: History) -> None:
        self.history, self.movements = history, history.erp.movements(history.products)
        self.stock: collections.Counter[tuple[str, Place]] = collections.Counter()
        for one in self.movements:
            self.stock[one.lot, one.source] -= one.quantity
            self.stock[one.lot, one.target] += one.quantity

    def inside(self, lot: str, places: Iterable[Place] = INSIDE) -> int:
        return sum(self.stock[lot, place] for place in places)

    def of_productions(self, by_millrace: bool) -> list[Movement]:
        return [one for one in self.movements if Place.PRODUCTION in (one.source, one.target) and one.by_millrace == by_millrace]

    def used_and_made(self) -> tuple[set[tuple[str, str]], set[tuple[str, str]]]:
        """Pairs of order and lot. The MES's reports count at once; the judge checks separately that the ERP books them."""
        changes = [(one.order, one.lot, change_of(one)) for one in self.of_productions(by_millrace=False)]
        changes += [(one.order, one.lot, one.change) for one in self.history.reports
                    if one.kind in ("consumption", "production") and not one.reversed]
        return ({(order, lot) for order, lot, change in changes if change < 0},
                {(order, lot) for order, lot, change in changes if change > 0})

    def with_descendants(self, lot: str) -> set[str]:
        (used, made), found = self.used_and_made(), {lot}
        while True:
            orders = {order for order, source in used if source in found}
            if not (more := {output for order, output in made if order in orders} - found):
                return found
            found |= more

    def departures(self, lot: str, *targets: Place) -> list[Movement]:
        """What users have booked out of the plant."""
        return [one for one in self.movements if one.lot == lot and one.source in INSIDE and one.target in targets and not one.by_millrace]

    def counted(self, lot: str) -> int:
        return sum(change_of(one) for one in self.movements if one.lot == lot and Place.LOSS in (one.source, one.target)
                   and not one.by_millrace)

    def missing(self, lot: str) -> int:
        return -self.counted(lot)

    def unlinked(self, lot: str) -> int:
        """The users' inputs to orders that have neither an output nor a report of the MES."""
        explained = {order for order, _ in self.used_and_made()[1]} | {one.order for one in self.history.reports}
        return -sum(change_of(one) for one in self.of_productions(by_millrace=False) if one.lot == lot and one.order not in explained)

    def entered(self, lot: str) -> int:
        """An upper bound, with the reports that the ERP may not have yet."""
        booked = sum(max(0, change_of(one)) for one in self.movements if one.lot == lot)
        return booked + sum(max(0, one.change) for one in self.history.reports if one.lot == lot)

    def gaps(self, lots: set[str]) -> list[str]:
        """Stock that went where the plant's records do not follow it. The default rules tolerate that counts miss 2 % of a lot."""
        return ([f"{lot} is at another site" for lot in lots if self.stock[lot, Place.OTHER_SITE] > 0]
                + [f"{self.unlinked(lot)} of {lot} are in no output" for lot in lots if self.unlinked(lot) > 0]
                + [f"{self.missing(lot)} of {lot} are missing" for lot in lots if self.missing(lot) > 0.02 * self.entered(lot)])
