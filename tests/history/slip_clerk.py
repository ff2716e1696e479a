"""A small plant's true past, its tables, and the slips that a clerk makes in them. A table is a list of rows, each by heading."""

import dataclasses
import datetime

from past_model import Past

LOTS = ("Lot", "Batch", "Ingredient lot")
MATERIALS = ("Item", "Product", "Ingredient", "Material")
PARTNERS = ("Supplier", "Customer")
NUMBERINGS = ("{material}-{of_material}", "{running:04}", "L25-{running:02}")  # swapped digits often give another lot's number


class SmallPlant(Past):
    """One use of salt, or the smallest shipment, is under 2 % of its lot. Some supplier lots arrive in several deliveries."""

    SHIPPED = (15, 50, 50, 120, 1250)

    def __init__(self, seed):
        self.numbering = NUMBERINGS[seed % len(NUMBERINGS)]
        super().__init__(seed, 9)

    def new_lot(self, material, quantity):
        lot = super().new_lot(material, {"SALT": quantity * 25, "DOUGH": quantity // 10 + 50}.get(material, quantity))
        count = sum(one.material == material for one in self.lots)
        lot.number = self.numbering.format(material=material, of_material=count, running=len(self.lots))
        return lot

    def take(self, material, wanted):
        if material == "SALT" and self.random.random() < 0.3:
            self.open.pop(material, None)  # somebody opens a new sack early
        return super().take(material, wanted // 3 if material == "SALT" else wanted)

    def buy(self, material):
        earlier = [lot for lot in self.lots if lot.material == material]
        lot = super().buy(material)
        lot.sold_as = earlier[-1].sold_as if earlier and self.random.random() < 0.35 else f"{material[:2]}-{700 + 13 * len(self.lots)}"
        return lot

    def tables(self):
        """Hand-kept sheets or SAP's list, with or without a stock list."""
        tables = self.movement_list() if self.random.random() < 0.3 else self.kept_by_hand(self.random.random() < 0.7)
        stock = [{"Item": lot.material, "Lot": lot.number, "Qty": lot.stock} for lot in self.lots if lot.stock]
        return tables | ({"Stock": stock} if self.random.random() < 0.65 else {})

    def kept_by_hand(self, names_materials):
        made = {move.lot: move.quantity for move in self.moves if move.what == "output"}
        tables = {"Goods in": [], "Production": [], "Dispatch": []}
        for m in self.moves:
            lot = m.lot
            if m.what == "receipt":
                tables["Goods in"].append({"Date": m.day, "Item": lot.material, "Lot": lot.number, "Supplier": m.partner,
                                           "Supplier lot": lot.supplier_lot, "Qty": m.quantity, "Unit": lot.unit})
            elif m.what == "issue":
                named = {"Ingredient": lot.material} if names_materials else {}
                tables["Production"].append({"Date": m.day, "Batch": m.output.number, "Product": m.output.material,
                                             "Qty made": made[m.output], **named, "Ingredient lot": lot.number, "Qty used": m.quantity})
            elif m.what == "shipment":
                named = {"Product": lot.material} if names_materials else {}
                tables["Dispatch"].append({"Date": m.day, "Delivery note": m.reference, "Customer": m.partner, **named,
                                           "Batch": lot.number, "Quantity": m.quantity})
        return tables

    def movement_list(self):
        rows = []
        for number, m in enumerate(self.moves):
            code, sign = {"receipt": ("101", 1), "output": ("101", 1), "issue": ("261", -1), "shipment": ("601", -1)}[m.what]
            bought, sold = m.what == "receipt", m.what == "shipment"
            rows.append({"Date": m.day, "Material Document": f"49{number:04}", "Movement Type": code, "Material": m.lot.material,
                         "Batch": m.lot.number, "Quantity": sign * m.quantity, "Unit": m.lot.unit,
                         "Order": "" if bought or sold else m.reference, "Supplier": m.partner * bought,
                         "Supplier lot": m.lot.supplier_lot * bought, "Customer": m.partner * sold, "Delivery note": m.reference * sold})
        return {"MB51": rows}


@dataclasses.dataclass(frozen=True)
class Slip:
    kind: str
    table: str
    rows: tuple
    column: str = ""
    meant: object = None
    written: object = None


def spellings(column, value):
    if isinstance(value, datetime.date):
        return [value.strftime(form) for form in ("%d.%m.%Y", "%d %b %Y", "%Y/%m/%d")]
    if isinstance(value, int):
        return [f"{value}.0", f"ca. {value}", f"{value}?"]
    found = [value.lower(), value.upper(), value.title(), value.replace("-", ""), value.replace("-", " "), value.lstrip("0"),
             value.replace("0", "O", 1), f"{value} ", f"{value}."]
    if column in LOTS:
        return found + [f"Lot {value}", value + value[-1], f"{value}/2", "n/a"]
    if column in MATERIALS:
        return found + [f"Fine {value.lower()}", f"{value}S"]
    return found + [f"{value} Ltd"] * (column in PARTNERS)


def swaps(column, value):
    text = str(value)
    return [text[:at] + text[at + 1] + text[at] + text[at + 2:] for at in range(len(text) - 1)]


CELL_SLIPS = {"spelling": spellings, "swap": swaps, "empty": lambda column, value: [""]}


def draw_slip(chance, tables):
    """Any filled cell may be hit. A habit repeats the slip in all rows of the table that have the same value."""
    name = chance.choices(list(tables), [len(rows) ** 0.5 for rows in tables.values()])[0]
    rows, kind = tables[name], chance.choices((*CELL_SLIPS, "missing", "doubled"), (6, 6, 4, 3, 1))[0]
    at = chance.randrange(len(rows))
    if kind not in CELL_SLIPS:
        return Slip(kind, name, (at,))
    column = chance.choice([column for column, value in rows[at].items() if value for _ in range(3 if column in LOTS else 1)])
    meant = rows[at][column]
    options = [text for text in CELL_SLIPS[kind](column, meant) if text != str(meant)]
    if not options:
        return draw_slip(chance, tables)
    habit = kind == "spelling" and chance.random() < 0.25
    hit = tuple(number for number, row in enumerate(rows) if number == at or habit and row[column] == meant)
    return Slip(kind, name, hit, column, meant, chance.choice(options))


def with_slips(tables, slips):
    """The tables as they were written. No two slips may share a row."""
    by_row = {(slip.table, at): slip for slip in slips for at in slip.rows}
    written = {name: [] for name in tables}
    for name, rows in tables.items():
        for at, row in enumerate(rows):
            slip = by_row.get((name, at))
            for _ in range({"missing": 0, "doubled": 2}.get(slip and slip.kind, 1)):
                written[name].append(row | ({slip.column: slip.written} if slip and slip.column else {}))
    return written
