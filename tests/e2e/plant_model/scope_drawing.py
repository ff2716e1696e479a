"""Draws a scope around one piece, so that it has something in it, and boundaries near that piece's times."""

from scope_clock import HOUR, TODAY
from scope_floor import BOUGHT, HOME, LINES, LOCKS
from scope_truth import PERIODS, Scope
from script import require

CHANCES = {  # of each field, for a piece that was bought or made
    True: {"material": 0.4, "batch": 0.12, "supplier": 0.5, "supplier_lot": 0.3, "received": 0.6, "expires": 0.2, "made": 0.1},
    False: {"material": 0.4, "batch": 0.1, "serial": 0.25, "made": 0.65, "equipment": 0.4, "contains": 0.25, "expires": 0.15},
}
FIELDS = sorted({*CHANCES[True], *CHANCES[False]})


def known(h, field, is_bought=None):
    """The values that the plant has. A routine scope names only those that a report has named too."""
    lots = [lot for lot in h.lots if lot.plant == HOME and (lot.dates or lot.source) and is_bought in (None, lot.material in BOUGHT)]
    receipts = [piece.receipt for lot in lots for piece in lot.pieces if piece.receipt]
    values = {"material": {lot.material for lot in lots}, "batch": {lot.name for lot in lots},
              "serial": {piece.serial for lot in lots for piece in lot.pieces if piece.serial and piece.lots},
              "supplier": {one.supplier for one in receipts}, "supplier_lot": {one.supplier_lot for one in receipts} - {"none"},
              "equipment": {line for lines in LINES.values() for line in lines},
              "contains": {lot.material for lot in h.lots} & {"RAW", "MIX", "PART", *LOCKS}}[field]
    return sorted(value for value in values if field != "equipment" or not h.setup.is_routine() or (field, value) in h.named)


def draw_period(h, rng, moment, is_open):
    """`is_open` favours a period without an end, so that later work meets a hold."""
    clock, day = h.clock, h.clock.day(moment)
    hour = (moment - clock.midnight(0)) // HOUR
    if day < TODAY and rng.random() < 0.6:
        first = f"h{max(0, hour + rng.choice((-20, -5, -2, -1, 0, 0, 1)))}"
        ends = [first, f"h{int(first[1:]) + rng.choice((0, 1, 2, 5, 12, 40))}"]
    elif TODAY <= day <= TODAY + 1 and clock.marks and rng.random() < 0.8:
        marks = list(clock.marks)
        first = max(0, sum(clock.marks[mark] <= moment for mark in marks) - rng.choice((1, 1, 2, 4)))
        ends = [marks[first], marks[min(len(marks) - 1, first + rng.choice((1, 1, 2, 4)))]]
    else:
        first = max(0, day + rng.choice((-1, 0, 0, 0, 1)))
        ends = [f"d{first}", f"d{first + rng.choice((0, 0, 1, 2))}"]
    if rng.random() < (0.5 if is_open else 0.1):
        ends[1] = ""
    elif rng.random() < 0.1:
        ends[0] = ""
    return ends[0] if ends[0] == ends[1] and ends[0][0] == "d" else "..".join(ends)


def draw_words(h, rng, is_open):
    lots = [lot for lot in h.lots if lot.plant == HOME and any(piece.lots for piece in lot.pieces)]
    require(lots)
    lot = rng.choices(lots, [1 if lot.material in BOUGHT else 2 for lot in lots])[0]
    facts, is_bought = rng.choice([piece for piece in lot.pieces if piece.lots]).facts(), lot.material in BOUGHT
    own = {"material": [facts.material], "batch": [lot.name], "serial": facts.serials, "contains": facts.components,
           "equipment": [work.line for work in facts.works], "supplier": [one.supplier for one in facts.receipts],
           "supplier_lot": [one.supplier_lot for one in facts.receipts], "made": facts.times, "expires": facts.dates,
           "received": [one.at for one in facts.receipts]}
    words = {}
    while not words:
        for field in [field for field, chance in CHANCES[is_bought].items() if rng.random() < chance]:
            if field in PERIODS:
                if not (field == "made" and is_bought and h.setup.is_routine()):  # nothing says when a supplier made it
                    moments = [rng.choice(own[field])] + [h.clock.now() - 50 * HOUR] * (field != "expires" and rng.random() < 0.1)
                    words[field] = ",".join(draw_period(h, rng, moment, is_open) for moment in moments)
            elif mine := [value for value in known(h, field, is_bought) if value in own[field]]:
                others = rng.choices(known(h, field, is_bought), k=rng.choice((0, 0, 1, 2)))
                words[field] = ",".join(sorted({rng.choice(mine), *others}))
    return words


def pick_scope(h, c, is_open=False):
    words = draw_words(h, c.rng, is_open) if c.rng else {field: c.given[field] for field in FIELDS if field in c.given}
    require(words and all(set(text.split(",")) <= set(known(h, field)) for field, text in words.items() if field not in PERIODS))
    scope = Scope(h.clock, words)
    c.made.update(words)
    return scope
