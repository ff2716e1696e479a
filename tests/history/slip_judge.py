"""Compares a recall with the true past. Whatever it misses must be covered by a doubt at the place where the trace breaks."""

import collections

from slip_clerk import LOTS

BLANKET = {"history_ended"}  # true of any old history, so it warns of no slip


def doubts_of(recall):
    return [doubt for doubt in recall["doubts"] if doubt["cause"] not in BLANKET]


class Judge:
    """`unread` has the cells of the rows that the preview listed as unread, both as they were written and as they were meant."""

    def __init__(self, past, slips, unread, recall):
        self.past, self.slips, self.unread, self.recall, self.doubts = past, slips, unread, recall, doubts_of(recall)

    def written(self, value, columns):
        return {value} | {slip.written.strip() for slip in self.slips if slip.column in columns and slip.meant == value} - {""}

    def is_among(self, lot, ids):
        """A lot also counts under the number that the clerk gave it, or else its supplier's. An id may end with the material."""
        names = self.written(lot.number, LOTS)
        if lot.supplier and any(slip.kind == "empty" and slip.meant == lot.number for slip in self.slips):
            names.add(lot.supplier_lot)
        return not names.isdisjoint(one.partition("@")[0] for one in ids)

    def is_listed(self, lot, member):
        """A pie that the clerk gave the yeast's number is not listed just because the yeast is."""
        others = {(one.number, one.material) for one in self.past.lots if one.material != lot.material}
        listed = {(one["batch"].partition("@")[0], one["material"]) for one in self.recall[member]}
        return self.is_among(lot, [number for number, _ in listed - others])

    def has_cause(self, cause):
        return any(doubt["cause"] == cause for doubt in self.doubts)

    def is_doubted(self, lot):
        if self.has_cause("history_unread") and lot.number in self.unread:
            return True
        local = [doubt for doubt in self.doubts if doubt["cause"] not in ("history_unread", "history_no_customer")]
        return self.is_among(lot, [one["batch"] for doubt in local for one in (doubt.get("sign_at"), *doubt["lots"]) if one])

    def is_suspected(self, lot):
        return self.is_doubted(lot) or bool(self.doubts) and self.is_listed(lot, "possible_batches")

    def shipped(self, lot, customers):
        listed = self.recall["shipments"] + self.recall["possible_shipments"] * bool(self.doubts)
        return sum(float(one["quantity"]) for one in listed if one.get("customer", "") in customers and self.is_among(lot, [one["batch"]]))

    def misses(self, deliveries):
        """Yields what is missed, and whether a doubt covers it. A covered lot also covers what was made from it."""
        true = [lot for lot in self.past.lots if any(lot in one.products() for one in deliveries)]
        covered = set()
        for lot in true:  # sources come first
            if self.is_listed(lot, "batches"):
                yield from self.missed_customers(lot)
                if self.is_doubted(lot):
                    covered.add(lot)
                continue
            by_source = any(move.output is lot for source in covered for move in source.uses)
            if by_source or self.is_suspected(lot) or self.has_cause("no_receipt"):
                covered.add(lot)
            yield f"lot {lot.number}", lot in covered

    def missed_customers(self, lot):
        sent = collections.Counter()
        for move in lot.uses:
            sent[move.partner] += 0 if move.output else move.quantity
        for customer, quantity in sent.items():
            if (lacking := quantity - self.shipped(lot, self.written(customer, ("Customer",)))) > 0:
                nameless = self.has_cause("history_no_customer") and self.shipped(lot, {""}) >= lacking
                yield f"{lacking:g} of {lot.number} at {customer}", nameless or self.is_doubted(lot)
