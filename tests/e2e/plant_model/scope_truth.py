"""Which pieces a scope physically means, and which lots a recall with full evidence may list for it."""

from scope_floor import BOUGHT

PERIODS = "made", "received", "expires"
IDENTIFIERS = "batch", "serial", "supplier_lot"


class Scope:
    def __init__(self, clock, words):
        """`words` has each field as a script writes it, such as {"material": "MIX,PART", "made": "d2..h90"}."""
        self.clock, self.words = clock, words
        names = {field: text.split(",") for field, text in words.items()}
        self.values = {field: list(map(clock.period, some)) if field in PERIODS else some for field, some in names.items()}
        self.fields = {field: list(map(clock.period_text, some)) if field in PERIODS else some for field, some in names.items()}

    def __str__(self):
        return " ".join(f"{field}={value}" for field, values in self.fields.items() for value in values)

    def names(self, field, candidates):
        return field not in self.values or any(value in candidates for value in self.values[field])

    def overlaps(self, field, first, last):
        return field not in self.values or any(start <= last and first <= end for start, end in self.values[field])

    def matches_making(self, facts):
        if "equipment" in self.values:
            return any(self.names("equipment", [work.line]) and self.overlaps("made", work.started, work.finished) for work in facts.works)
        if "made" not in self.values:
            return True
        # A period alone means the plant's own production. With a named material, it also means what a supplier made then.
        counts = facts.material not in BOUGHT or "material" in self.values
        return counts and bool(facts.times) and self.overlaps("made", min(facts.times), max(facts.times))

    def matches_receipt(self, facts):
        return not self.values.keys() & {"supplier", "supplier_lot", "received"} or any(
            self.names("supplier", [one.supplier]) and self.names("supplier_lot", [one.supplier_lot])
            and self.overlaps("received", one.at, one.at) for one in facts.receipts)

    def matches(self, facts):
        return (self.names("material", [facts.material]) and self.names("batch", facts.names) and self.names("serial", facts.serials)
                and self.names("contains", facts.components) and self.matches_making(facts) and self.matches_receipt(facts)
                and ("expires" not in self.values or any(self.overlaps("expires", date, date) for date in facts.dates)))

    def pieces(self, lots, reported_only=False):
        """The pieces that match or contain one that does. `reported_only` follows no input that was never reported."""
        pieces = [piece for lot in lots for piece in lot.pieces if piece.lots and piece.lots[-1] is lot]
        origins = {piece for piece in pieces if self.matches(piece.facts())}
        return [piece for piece in pieces if piece in origins or origins.intersection(piece.ancestors(reported_only))]

    def lots(self, lots):
        """The lots that match as a whole, and their descendants. No unit is an input, so a scope of units has no other lots."""
        origins = {lot for lot in lots if self.matches(lot.facts())}
        return origins if "serial" in self.values else with_descendants(origins, lots)

    def has_stray_name(self, lots):
        """Whether it names a lot, unit or supplier lot that does not exist together with its other names."""
        names = {field: text for field, text in self.words.items() if field in ("material", "supplier", *IDENTIFIERS)}
        singles = [Scope(self.clock, names | {field: value}) for field in IDENTIFIERS for value in self.values.get(field, ())]
        return not all(any(single.matches(lot.facts()) for lot in lots) for single in singles)

    def undecidable(self, lots):
        """`made-from` has no field for equipment, so even full evidence leaves open on which line a lot was repacked."""
        if "equipment" not in self.values:
            return set()
        rest = Scope(self.clock, {field: text for field, text in self.words.items() if field != "equipment"})
        return with_descendants({lot for lot in lots if lot.lineage()[-1].is_repacked and rest.matches(lot.facts())}, lots)


def with_descendants(origins, lots):
    return {lot for lot in lots if lot in origins or origins & lot.ancestors()}
