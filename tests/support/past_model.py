"""A plant's past, what a recall of it has to find, and the files that its people would export. It knows nothing of Millrace."""

import collections
import csv
import dataclasses
import datetime
import io
import random

from workbooks import DATE, workbook

Row = list[object]
Move = collections.namedtuple("Move", "what day lot quantity partner reference output", defaults=("", "", None))
Block = collections.namedtuple("Block", "lot start end")
START = datetime.date(2025, 1, 6)
RECIPES = {"DOUGH": ("FLOUR", "YEAST", "SALT"), "FILLING": ("SUGAR", "FRUIT"), "BUN": ("DOUGH", "BAG"), "PIE": ("DOUGH", "FILLING", "BOX")}
BOUGHT = ("FLOUR", "YEAST", "SALT", "SUGAR", "FRUIT", "BAG", "BOX")
COUNTED = ("BUN", "PIE", "BAG", "BOX")
CUSTOMERS = ("Müller & Söhne", "Corner Market", 'Café "Nord"', "K-104", "Hotel; Spa")


@dataclasses.dataclass(eq=False)
class Lot:
    number: str
    material: str
    stock: int
    supplier: str = ""
    expires: datetime.date | None = None
    uses: list[Move] = dataclasses.field(default_factory=list)  # and shipments
    sold_as: str = ""  # the supplier's number, if it is unlike the plant's

    @property
    def supplier_lot(self) -> str:
        return self.sold_as or f"S{self.number}"

    @property
    def unit(self) -> str:
        return "pcs" if self.material in COUNTED else "kg"

    def products(self) -> set["Lot"]:
        return {self} | {lot for move in self.uses if move.output for lot in move.output.products()}

    def shipments(self) -> list[tuple[str, str, int]]:
        return sorted((lot.number, move.partner, move.quantity) for lot in self.products() for move in lot.uses if not move.output)


class Past:
    """With `faults`, stock is lost, used after its expiry and moved while it is blocked."""

    SHIPPED: tuple[int, ...] = (50, 50, 120, 1250)

    def __init__(self, seed: int, rounds: int, faults: int = 0) -> None:
        self.random = random.Random(seed)
        self.moves: list[Move] = []
        self.lots: list[Lot] = []
        self.blocks: list[Block] = []
        self.lost: set[Lot] = set()
        self.open: dict[str, Lot] = {}
        for number in range(rounds):
            self.day = START + datetime.timedelta(days=number * 300 // rounds)
            self.ship(self.make(self.random.choice(("BUN", "PIE"))))
        self.bought = [lot for lot in self.lots if lot.supplier]
        for lot in self.random.sample(self.bought, 3):  # released on the day of its first use
            self.blocks.append(Block(lot, lot.uses[0].day - datetime.timedelta(days=2), lot.uses[0].day))
        for lot in self.random.sample([lot for lot in self.bought if lot.stock >= 0], 3 * faults):
            self.plant_fault(lot, len(self.blocks) + len(self.lost) + sum(one.expires < START.replace(2027) for one in self.bought))

    def new_lot(self, material: str, quantity: int) -> Lot:
        self.lots.append(Lot(f"{len(self.lots) + 1:07}", material, quantity))
        return self.lots[-1]

    def make(self, material: str) -> Lot:
        inputs = [taken for part in RECIPES[material] for taken in self.take(part, self.random.randint(20, 90))]
        lot = self.new_lot(material, self.random.randint(100, 1400))
        order = f"1{lot.number}"
        self.moves.append(Move("output", self.day, lot, lot.stock, "", order))
        for source, quantity in inputs:
            self.add_use(Move("issue", self.day, source, quantity, "", order, lot))
        return lot

    def take(self, material: str, wanted: int) -> list[tuple[Lot, int]]:
        taken = []
        while wanted:
            if material not in self.open or not self.open[material].stock:
                self.open[material] = self.buy(material) if material in BOUGHT else self.make(material)
            lot = self.open[material]
            taken.append((lot, min(wanted, lot.stock)))
            lot.stock, wanted = lot.stock - taken[-1][1], wanted - taken[-1][1]
        return taken

    def buy(self, material: str) -> Lot:
        lot = self.new_lot(material, self.random.randint(60, 400))
        lot.supplier, lot.expires = f"V-{material[:2]}", START.replace(2030)
        self.moves.append(Move("receipt", self.day, lot, lot.stock, lot.supplier, f"45{lot.number}"))
        return lot

    def add_use(self, move: Move) -> None:
        self.moves.append(move)
        move.lot.uses.append(move)

    def ship(self, lot: Lot) -> None:
        for _ in range(self.random.randint(1, 4)):
            quantity = min(lot.stock, self.random.choice(self.SHIPPED))  # equal rows are no repeats
            if quantity:
                lot.stock -= quantity
                customer = self.random.choice(CUSTOMERS)
                self.add_use(Move("shipment", self.day, lot, quantity, customer, f"80{lot.number}{CUSTOMERS.index(customer)}"))

    def plant_fault(self, lot: Lot, turn: int) -> None:
        last, day = lot.uses[-1].day, datetime.timedelta(days=1)
        if turn % 3 == 0:
            at = next(n for n, move in enumerate(self.moves) if move.lot is lot)
            self.moves[at] = self.moves[at]._replace(quantity=self.moves[at].quantity + 40)
            self.lost.add(lot)
        elif turn % 3 == 1:
            lot.expires = last - day
        else:
            self.blocks.append(Block(lot, last - day, last + day))

    def incidents(self) -> set[tuple[str, str, str]]:
        """The kind, the lot that moved, and the lot that should have stopped it."""
        found = {("used_expired", lot.number, lot.number) for lot in self.bought if lot.uses[-1].day > lot.expires}
        return found | {("used_blocked" if move.output else "shipped_blocked", lot.number, block.lot.number)
                        for block in self.blocks for lot in block.lot.products() for move in lot.uses if block.start < move.day < block.end}

    def with_reversals(self) -> list[Move]:
        """Some movements were first booked wrongly, and taken back."""
        moves = list(self.moves)
        for move in self.random.sample(self.moves, len(self.moves) // 20):
            wrong = move._replace(quantity=move.quantity + 7)
            if move.what == "issue" and self.random.random() < 0.5:
                wrong = wrong._replace(lot=self.random.choice(self.bought))
            moves += [wrong, wrong._replace(quantity=-wrong.quantity, day=wrong.day + datetime.timedelta(days=1))]
        return moves

    def block_rows(self) -> list[Row]:
        return [["Lot", "Blocked on", "Released on", "Reason"], *([one.lot.number, one.start, one.end, "Complaint"] for one in self.blocks)]

    def sheets(self) -> dict[str, list[Row]]:
        """As a small plant keeps them, with one row for each ingredient."""
        def of(what: str) -> list[Move]:
            return [move for move in (self.moves if what == "output" else reversed_too) if move.what == what]

        reversed_too = self.with_reversals()
        made = {move.lot: move.quantity for move in of("output")}
        return {
            "Items": [["Item", "Description", "Unit"], *([name, name.title(), Lot("", name, 0).unit] for name in (*BOUGHT, *RECIPES))],
            "Goods in": [["Date", "Item", "Lot no.", "Supplier", "Supplier lot", "Qty", "Best before"],
                         *([m.day, m.lot.material, m.lot.number, m.partner, m.lot.supplier_lot, m.quantity, m.lot.expires]
                           for m in of("receipt"))],
            "Production": [["Date", "Batch", "Product", "Qty made", "Ingredient lot", "Qty used"],
                           *([m.day, m.output.number, m.output.material, made[m.output], m.lot.number, m.quantity] for m in of("issue"))],
            "Dispatch": [["Date", "Delivery note", "Customer", "Batch", "Quantity"],
                         *([m.day, m.reference, m.partner, m.lot.number, m.quantity] for m in of("shipment"))],
            "Stock": [["Item", "Lot", "Quantity"], *([lot.material, lot.number, lot.stock] for lot in self.lots if lot.stock)],
            "Blocks": self.block_rows()}

    def sap_lists(self, german: bool = False) -> dict[str, list[Row]]:
        """MB51 and MB52, each with rows of another plant and with sums."""
        rows: list[Row] = []
        for number, m in enumerate(self.with_reversals()):
            code, sign = {"receipt": (101, 1), "output": (101, 1), "issue": (261, -1), "shipment": (601, -1)}[m.what]
            is_order, is_receipt, is_sale = m.what in ("output", "issue"), m.what == "receipt", m.what == "shipment"
            rows.append([m.lot.material, "1000", "0001", str(code + (m.quantity < 0)), f"49{number:08}", m.day, float(sign * m.quantity),
                         "ST" if m.lot.unit == "pcs" else "KG", m.lot.number, m.reference * is_order, m.reference * is_receipt,
                         m.partner * is_receipt, m.lot.supplier_lot * is_receipt, m.partner * is_sale, m.reference * is_sale,
                         m.lot.expires if is_receipt else ""])
            if number % 40 == 0:
                for place, quantity in (("0001", -5.0), ("0002", 5.0)):
                    rows.append([m.lot.material, "1000", place, "311", f"48{number:08}", m.day, quantity, *rows[-1][7:9], *[""] * 7])
        headings = ("Material;Werk;Lagerort;Bewegungsart;Materialbeleg;Buchungsdatum;Menge in ErfassME;ErfassungsMngEinh;Charge;Auftrag;"
                    "Bestellung;Lieferant;Lieferantencharge;Kunde;Referenz;Verfallsdatum/MHD" if german else
                    "Material;Plant;Storage Location;Movement Type;Material Document;Posting Date;Qty in Un. of Entry;Unit of Entry;Batch;"
                    "Order;Purchase Order;Vendor;Vendor Batch;Customer;Reference;SLED/BBD")
        stock: list[Row] = [[lot.material, "1000", "0001", lot.number, float(lot.stock), 0.0, 0.0] for lot in self.lots if lot.stock]
        sums = [[name, "1000", "", "", float(total), 0.0, 0.0] for name in (*BOUGHT, *RECIPES)
                if (total := sum(lot.stock for lot in self.lots if lot.material == name))]
        listed = ("Material;Werk;Lagerort;Charge;Frei verwendbar;In Qualitätsprüfung;Gesperrt" if german else
                  "Material;Plant;Storage Location;Batch;Unrestricted;In Quality Insp.;Blocked")
        return {"MB51": [list(headings.split(";")), *rows, [*[""] * 6, 12.0, *[""] * 9]], "MB52": [list(listed.split(";")), *stock, *sums],
                "Blocks": self.block_rows()}


def as_workbook(sheets: dict[str, list[Row]]) -> bytes:
    def cell(value: object) -> object:
        return ((value - datetime.date(1899, 12, 30)).days, DATE) if isinstance(value, datetime.date) else value or None

    return workbook({name: [[cell(value) for value in row] for row in rows] for name, rows in sheets.items()})


def as_csv(rows: list[Row], style: str = "plain") -> bytes:
    """`style` is plain, german, american or unicode_text, as Excel saves them."""
    def cell(value: object) -> object:
        if isinstance(value, datetime.date):
            return value.strftime({"german": "%d.%m.%Y", "american": "%m/%d/%Y"}.get(style, "%Y-%m-%d"))
        if isinstance(value, float) and style == "german":
            return f"{abs(value):,.3f}".translate(str.maketrans(",.", ".,")) + "-" * (value < 0)
        return f"{value:,.2f}" if isinstance(value, (int, float)) and style == "american" else value

    text = io.StringIO()
    csv.writer(text, delimiter={"german": ";", "unicode_text": "\t"}.get(style, ",")).writerows([map(cell, row) for row in rows])
    return text.getvalue().encode({"german": "cp1252", "unicode_text": "utf-16", "american": "utf-8-sig"}.get(style, "utf-8"))
