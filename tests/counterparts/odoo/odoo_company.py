"""A pump maker's data in Odoo, and what its clerk does there. Nothing here talks to Millrace."""

from collections.abc import Mapping
from typing import Any

from odoo_server import Refused, Server, User

BOM = {"HOUSING": 1, "OIL": 0.25}
# Short names for Odoo's locations. Millrace's set-up creates the hold location.
LOCATIONS = {"SUP": "Vendors", "CUS": "Customers", "STO": "WH/Stock", "HOLD": "WH/HOLD", "LOSS": "Inventory adjustment",
             "PROD": "Production", "BIN": "WH/Stock/Bin", "DOCK": "WH/Dock", "WH2": "WH2/Stock"}


def children(*values: dict[str, Any]) -> list[Any]:
    return [[0, 0, one] for one in values]


class Company:
    def __init__(self, server: Server) -> None:
        self.admin, self.clerk = User(server, "admin"), User(server, "clerk")
        self.warehouse = self.admin.search("stock.warehouse", [], "view_location_id lot_stock_id in_type_id out_type_id int_type_id")[0]
        self.admin.call("stock.location", "create", vals_list=[{"name": "Bin", "location_id": self.warehouse["lot_stock_id"]},
                                                               {"name": "Dock", "location_id": self.warehouse["view_location_id"]}])
        names = {"ACME": "Acme Castings", "NORDIC": "Nordic Water", "BALTIC": "Baltic Shipyards"}
        self.partners: dict[str, int] = dict(zip(names, self.admin.call(
            "res.partner", "create", vals_list=[{"ref": ref, "name": name, "is_company": True} for ref, name in names.items()])))
        self.products: dict[str, int] = {}
        self.locations: dict[str, int] = {}

    def add_pumps(self) -> None:
        for code, unit in (("HOUSING", "Units"), ("OIL", "kg"), ("PUMP", "Units")):
            self.add_product(code, unit)
        self.add_bom("PUMP", BOM)

    def add_bom(self, product: str, components: Mapping[str, float]) -> None:
        lines = [{"product_id": self.products[code], "product_qty": quantity} for code, quantity in components.items()]
        self.admin.create("mrp.bom", product_tmpl_id=self.admin.read("product.product", self.products[product], "product_tmpl_id"),
                          product_uom_id=self.admin.read("product.product", self.products[product], "uom_id"),
                          bom_line_ids=children(*lines))

    def add_product(self, code: str, unit: str = "Units", tracking: str = "lot") -> None:
        other_unit = {} if unit == "Units" else {"uom_id": self.admin.find("uom.uom", name=unit)}
        self.products[code] = self.admin.create("product.product", name=code.title(), default_code=code, is_storable=True,
                                                tracking=tracking, **other_unit)

    def location(self, code: str) -> int:
        if code not in self.locations:
            if code == "WH2" and not self.admin.search("stock.warehouse", [["code", "=", code]]):
                self.admin.create("stock.warehouse", name="Second", code=code)
            self.locations[code] = self.admin.find("stock.location", complete_name=LOCATIONS[code])
        return self.locations[code]

    def code_of(self, location: int) -> str:
        if location not in self.locations.values():
            name = self.admin.read("stock.location", location, "complete_name")
            self.locations[next(code for code, its in LOCATIONS.items() if its == name)] = location
        return next(code for code, key in self.locations.items() if key == location)

    def new_lot(self, product: str, number: str, **values: Any) -> int:
        return self.clerk.create("stock.lot", name=number, product_id=self.products[product], **values)

    def lot(self, product: str, number: str) -> int:
        return self.clerk.find("stock.lot", name=number, product_id=self.products[product])

    def line(self, product: str, lot: int | None, quantity: float, source: str, target: str) -> dict[str, Any]:
        return {"product_id": self.products[product], "lot_id": lot or False, "quantity": quantity,
                "location_id": self.location(source), "location_dest_id": self.location(target)}

    def enter(self, *lines: dict[str, Any], partner: str = "") -> int:
        """Enter a transfer, which reserves its lines."""
        ends = {name: lines[0][name] for name in ("location_id", "location_dest_id")}
        kind = "in" if ends["location_id"] == self.location("SUP") else "out" if ends["location_dest_id"] == self.location("CUS") else "int"
        ends["picking_type_id"] = self.warehouse[f"{kind}_type_id"]
        moves = [ends | {"product_id": line["product_id"], "product_uom_qty": line["quantity"]} for line in lines]
        return self.clerk.create("stock.picking", partner_id=self.partners.get(partner, False), move_ids=children(*moves),
                                 move_line_ids=children(*lines), **ends)

    def validate(self, transfer: int, user: User | None = None) -> None:
        """The clerk confirms the dialogue about expired lots."""
        got = (user or self.clerk).call("stock.picking", "button_validate", transfer, context={"skip_expired": True, "skip_sms": True})
        if got is not True:
            raise Refused(f"Odoo responds with the dialogue {got.get('name')}")

    def book(self, *lines: dict[str, Any], partner: str = "") -> int:
        transfer = self.enter(*lines, partner=partner)
        try:
            self.validate(transfer)
        except Refused:
            self.clerk.call("stock.picking", "unlink", transfer)
            raise
        return transfer

    def move(self, product: str, lot: int | None, quantity: float, source: str, target: str, partner: str = "") -> int:
        return self.book(self.line(product, lot, quantity, source, target), partner=partner)

    def receive(self, *items: tuple[str, str, float]) -> list[int]:
        """Book a supplier's delivery of (product, lot number, quantity) and return the new lots."""
        lots = [self.new_lot(product, number) for product, number, _ in items]
        self.book(*(self.line(product, lot, quantity, "SUP", "STO") for lot, (product, _, quantity) in zip(lots, items)), partner="ACME")
        return lots

    def count(self, product: str, lot: int, quantity: float, location: str = "STO") -> None:
        """Apply a physical inventory."""
        context = {"inventory_mode": True}
        quant = self.admin.call("stock.quant", "create", context=context, vals_list=[
            {"product_id": self.products[product], "lot_id": lot, "location_id": self.location(location), "inventory_quantity": quantity}])
        self.admin.call("stock.quant", "action_apply_inventory", *quant, context=context)

    def scrap(self, product: str, lot: int, quantity: float, location: str = "STO") -> None:
        self.clerk.call("stock.scrap", "do_scrap", self.clerk.create(
            "stock.scrap", product_id=self.products[product], lot_id=lot, scrap_qty=quantity, location_id=self.location(location)))

    def plan(self, product: str, quantity: int, component: str = "", confirm: bool = True) -> tuple[int, str]:
        """Enter a manufacturing order, from the product's BOM or from one component. Returns its id and its id in Millrace."""
        inputs = {"bom_id": False, "move_raw_ids": children({"product_id": self.products[component], "product_uom_qty": quantity})} \
            if component else {}
        order = self.clerk.create("mrp.production", product_id=self.products[product], product_qty=quantity, **inputs)
        if confirm:
            self.clerk.call("mrp.production", "action_confirm", order)
        return order, self.clerk.read("mrp.production", order, "name").replace("/", "-")

    def planned(self, order: int) -> list[dict[str, Any]]:
        """The inputs that are not booked."""
        domain = [["raw_material_production_id", "=", order], ["state", "not in", ["done", "cancel"]]]
        return self.clerk.search("stock.move", domain, "product_id product_uom_qty move_line_ids")

    def finish(self, order: int, lot: int, quantity: float, *inputs: dict[str, Any], backorder: bool = False,
               keep_plan: bool = False) -> None:
        """Press Mark as Done. It books these lines as the inputs, and `quantity` more of the product into the lot.

        The demand for a component without a line is set to zero. With `keep_plan` it stays, and Odoo cancels that move.
        """
        changes = []
        for move in self.planned(order):
            lines = [line | {"picked": True} for line in inputs if line["product_id"] == move["product_id"]]
            commands = [[2, reserved] for reserved in move["move_line_ids"]] + children(*lines)
            changes.append([1, move["id"], {"move_line_ids": commands} | ({} if lines or keep_plan else {"product_uom_qty": 0})])
        self.clerk.write("mrp.production", order, move_raw_ids=changes, lot_producing_ids=[[6, 0, [lot]]],
                         qty_producing=quantity + self.clerk.read("mrp.production", order, "qty_produced"))
        for move in self.planned(order) if keep_plan and not inputs else ():  # Odoo has filled in what the output should have used
            self.clerk.write("stock.move", move["id"], quantity=0, picked=False)
        confirmed = {"skip_consumption": True, "skip_backorder": True, "mo_ids_to_backorder": [order] * backorder}
        self.clerk.call("mrp.production", "button_mark_done", order, context=confirmed)
        assert self.clerk.read("mrp.production", order, "state") == "done"

    def stock(self, lot: int, location: str) -> float:
        quants = self.clerk.search("stock.quant", [["lot_id", "=", lot], ["location_id", "=", self.location(location)]], "quantity")
        return round(float(sum(quant["quantity"] for quant in quants)), 6)

    def moves(self, *domain: Any) -> list[tuple[str, float, str, str]]:
        """The done lines as sorted (lot, quantity, from, to)."""
        found = self.clerk.call("stock.move.line", "search_read", domain=[["state", "=", "done"], *domain],
                                fields=["lot_id", "quantity", "location_id", "location_dest_id"])
        return sorted((line["lot_id"][1] if line["lot_id"] else "", line["quantity"], self.code_of(line["location_id"][0]),
                       self.code_of(line["location_dest_id"][0])) for line in found)

    def moves_on(self, order: int) -> list[tuple[str, float, str, str]]:
        return self.moves("|", ["move_id.raw_material_production_id", "=", order], ["move_id.production_id", "=", order])

    def posted_by_millrace(self) -> list[tuple[str, float, str, str]]:
        return self.moves(["picking_id.create_uid.login", "=", "millrace"])

    def notes(self, order: int) -> list[str]:
        domain = [["model", "=", "mrp.production"], ["res_id", "=", order], ["subject", "=like", "Millrace %"]]
        return [note["body"] for note in self.clerk.search("mail.message", domain, "body")]
