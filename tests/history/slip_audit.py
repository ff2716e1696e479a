"""Finds the inconsistencies in a plant's tables, as an auditor would who knows neither the truth nor Millrace."""

import collections
import itertools
import re

Entry = collections.namedtuple("Entry", "what material lot quantity work row")  # `material` is None if the table has no such column
NEEDED = {"receipt": ("Supplier", "Supplier lot"), "shipment": ("Customer",)}


def entries(tables):
    for row in tables.get("Goods in", ()):
        yield Entry("receipt", row["Item"], row["Lot"], row["Qty"], None, row)
    for product, batch, made in {(row["Product"], row["Batch"], row["Qty made"]) for row in tables.get("Production", ())}:
        yield Entry("output", product, batch, made, batch, {})
    for row in tables.get("Production", ()):
        yield Entry("issue", row.get("Ingredient"), row["Ingredient lot"], row["Qty used"], row["Batch"], row)
    for row in tables.get("Dispatch", ()):
        yield Entry("shipment", row.get("Product"), row["Batch"], row["Quantity"], None, row)
    for row in tables.get("MB51", ()):
        what = {"101": "output" if row["Order"] else "receipt", "261": "issue", "601": "shipment"}.get(row["Movement Type"], "")
        yield Entry(what, row["Material"], row["Batch"], str(row["Quantity"]).removeprefix("-"), row["Order"] or None, row)
    for row in tables.get("Stock", ()):
        yield Entry("stock", row["Item"], row["Lot"], row["Qty"], None, row)


def bad_cells(rows):
    for one in rows:
        if "" in (one.what, one.material, one.lot, *(one.row[column] for column in NEEDED.get(one.what, ()))):
            yield "empty cell", one.lot
        if not str(one.quantity).isdigit() or one.row.get("Unit", "kg") not in ("kg", "pcs"):
            yield "odd quantity", one.lot


def bad_lots(rows, has_stock_list):
    for lot in {one.lot for one in rows}:
        own = [one for one in rows if one.lot == lot]
        arrivals = [one for one in own if one.what in ("receipt", "output")]
        left = sum(int(one.quantity) * (1 if one in arrivals else -1) for one in own if str(one.quantity).isdigit())
        if not arrivals:
            yield "never arrived", lot
        if len({one.material for one in own} - {None}) > 1:
            yield "two materials", lot
        if sum(not one.row for one in arrivals) > 1:
            yield "the rows of a batch disagree", lot
        if left < 0 or left and has_stock_list:
            yield "out of balance", lot


def bad_work(rows):
    """A recipe is what all other batches of the product have."""
    material_of = {one.lot: one.material for one in rows if one.what in ("receipt", "output")}
    outputs, used = [one for one in rows if one.what == "output"], collections.defaultdict(set)
    for one in rows:
        if one.what == "issue":
            used[one.work].add(one.material or material_of.get(one.lot))
    yield from (("no output", work) for work in set(used) - {one.work for one in outputs})
    for one in outputs:
        others = [used[other.work] for other in outputs if other.material == one.material and other is not one]
        if not used[one.work] or others and set.intersection(*others) - used[one.work]:
            yield "lacks an ingredient", one.lot


def bad_deliveries(rows):
    def plain(text):
        return re.sub(r"\W", "", text.upper()).replace("O", "0")

    delivered = {(one.material, one.row["Supplier lot"], one.row["Supplier"]) for one in rows if one.what == "receipt"}
    for one, other in itertools.combinations(sorted(delivered), 2):
        if one[0] == other[0] and plain(one[1]) == plain(other[1]):
            yield "a supplier lot is written in two ways", plain(one[1])


def inconsistencies(tables):
    rows = list(entries(tables))
    return {*bad_cells(rows), *bad_lots(rows, "Stock" in tables), *bad_work(rows), *bad_deliveries(rows)}
