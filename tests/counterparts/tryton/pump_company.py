"""A pump maker's data in Tryton, and what its clerk does there. Nothing here talks to Millrace."""

from collections.abc import Mapping
from typing import Any

from tryton_server import PASSWORD, Server, User

PRICE = {"__class__": "Decimal", "decimal": "10"}
BOM = {"HOUSING": 1, "OIL": 0.25}
GROUPS = {"clerk": ["Stock", "Production"], "millrace": ["Stock", "Production", "Stock Force Expiration"]}


class Company:
    def __init__(self, server: Server) -> None:
        self.unit_field = "uom" if server.version.startswith("6.") else "unit"
        admin = self.admin = User(server, "admin")
        self.currency = admin.create("currency.currency", name="Euro", code="EUR", symbol="€")
        company = admin.create("company.company", party=admin.create("party.party", name="Hamburg Pumps"), currency=self.currency)
        employer = {"companies": [["add", [company]]], "company": company}
        admin.call("res.user.write", [admin.id], employer)
        admin.company = company
        for login, names in GROUPS.items():
            groups = admin.call("res.group.search", [["name", "in", names]])
            admin.create("res.user", name=login, login=login, password=PASSWORD, groups=[["add", groups]], **employer)
        self.clerk = User(server, "clerk", company)
        self.locations = {row["code"] or row["type"]: row["id"] for row in admin.search("stock.location", [], "code type")}
        self.add_location("HOLD", parent="WH")
        self.supplier = admin.create("party.party", name="Acme Castings", code="ACME")
        self.customer = admin.create("party.party", name="Nordic Water", code="NORDIC")
        self.address = admin.create("party.address", party=self.customer)
        self.products: dict[str, dict[str, int]] = {}
        for code, unit in (("HOUSING", "u"), ("OIL", "kg"), ("PUMP", "u")):
            self.add_product(code, unit)
        self.bom = self.add_bom("PUMP", BOM)

    def add_bom(self, product: str, components: Mapping[str, float]) -> int:
        inputs = [self.products[code] | {"quantity": quantity} for code, quantity in components.items()]
        bom = self.admin.create("production.bom", name=product.title(), inputs=[["create", inputs]],
                                outputs=[["create", [self.products[product] | {"quantity": 1}]]])
        self.admin.create("product.product-production.bom", product=self.products[product]["product"], bom=bom)
        return bom

    def add_location(self, code: str, parent: str) -> None:
        self.locations[code] = self.admin.create("stock.location", name=code, code=code, type="storage", parent=self.locations[parent])

    def add_warehouse(self, code: str) -> None:
        """Its only zone has the code CODE-STO."""
        zone = self.locations[f"{code}-STO"] = self.admin.create("stock.location", name=code, code=f"{code}-STO", type="storage")
        self.locations[code] = self.admin.create("stock.location", name=code, code=code, type="warehouse", input_location=zone,
                                                 output_location=zone, storage_location=zone, production_location=self.locations["PROD"])

    def add_product(self, code: str, symbol: str, lots: bool = True) -> None:
        unit = self.admin.call("product.uom.search", [["symbol", "=", symbol]])[0]
        template = self.admin.create(
            "product.template", name=code.title(), code=code, type="goods", producible=True, default_uom=unit, list_price=PRICE,
            shelf_life_state="optional", lot_required=["storage"] if lots else [], products=[["create", [{"cost_price": PRICE}]]])
        self.products[code] = {"product": self.admin.read("product.template", template, "products")[0], self.unit_field: unit}

    def lot(self, product: str, number: str) -> int:
        return int(self.clerk.call("stock.lot.search", [["number", "=", number], ["product.code", "=", product]])[0])

    def line(self, product: str, lot: int | None, quantity: float, source: str, target: str) -> dict[str, Any]:
        return {**self.products[product], "lot": lot, "quantity": quantity, "unit_price": PRICE, "currency": self.currency,
                "from_location": self.locations[source], "to_location": self.locations[target]}

    def move(self, product: str, lot: int | None, quantity: float, source: str, target: str) -> None:
        move = self.clerk.create("stock.move", **self.line(product, lot, quantity, source, target))
        assert self.clerk.press("stock.move", move, "do") == "done"

    def zones(self, **codes: str) -> dict[str, int]:
        """The warehouse fields of a shipment. Tryton 6.0 derives the zones itself."""
        given = codes if self.unit_field == "unit" else {}
        return {"warehouse": self.locations["WH"]} | {f"warehouse_{zone}": self.locations[code] for zone, code in given.items()}

    def receive(self, *items: tuple[str, str, float]) -> list[int]:
        """Book a supplier shipment of (product, lot number, quantity) and return the new lots."""
        lots = self.clerk.call("stock.lot.create", [{"product": self.products[item[0]]["product"], "number": item[1]} for item in items])
        lines = [self.line(product, lot, quantity, "SUP", "IN") for lot, (product, _, quantity) in zip(lots, items)]
        shipment = self.clerk.create("stock.shipment.in", supplier=self.supplier, moves=[["create", lines]],
                                     **self.zones(input="IN", storage="STO"))
        assert self.clerk.press("stock.shipment.in", shipment, "receive", "done") == "done"
        return list(lots)

    def plan_pumps(self, quantity: int) -> tuple[int, str]:
        """Enter a draft production and return its id and number."""
        inputs = [self.line(code, None, each * quantity, "STO", "PROD") for code, each in BOM.items()]
        production = self.clerk.create(
            "production", quantity=quantity, bom=self.bom, warehouse=self.locations["WH"], location=self.locations["PROD"],
            inputs=[["create", inputs]], outputs=[["create", [self.line("PUMP", None, quantity, "PROD", "STO")]]], **self.products["PUMP"])
        return production, self.clerk.read("production", production, "number")

    def start_pumps(self, quantity: int, housings: int, output: int) -> tuple[int, str]:
        """Enter a production from the lot `housings` into the lot `output`, up to waiting. Returns its id and number."""
        production = self.clerk.create(
            "production", quantity=quantity, warehouse=self.locations["WH"], location=self.locations["PROD"],
            inputs=[["create", [self.line("HOUSING", housings, quantity, "STO", "PROD")]]],
            outputs=[["create", [self.line("PUMP", output, quantity, "PROD", "STO")]]], **self.products["PUMP"])
        self.clerk.press("production", production, "wait")
        return production, self.clerk.read("production", production, "number")

    def assign_shipment(self, product: str, lot: int, quantity: float) -> int:
        shipment = self.clerk.create(
            "stock.shipment.out", customer=self.customer, delivery_address=self.address,
            moves=[["create", [self.line(product, lot, quantity, "OUT", "CUS")]]], **self.zones(storage="STO", output="OUT"))
        self.clerk.press("stock.shipment.out", shipment, "wait", "assign_try")
        return shipment

    def ship(self, shipment: int) -> str:
        return self.clerk.press("stock.shipment.out", shipment, "assign_try", "pick", "pack", "done")

    def stock(self, lot: int, location: str) -> float:
        return float(self.clerk.read("stock.lot", lot, "quantity", locations=[self.locations[location]]))

    def moves(self, *domain: list[Any]) -> list[tuple[str, float, str, str]]:
        """The done moves as sorted (lot, quantity, from, to)."""
        names = {location: code for code, location in self.locations.items()}
        found = self.clerk.search("stock.move", [["state", "=", "done"], *domain], "lot.number quantity from_location to_location")
        return sorted(((move["lot."] or {}).get("number", ""), move["quantity"], names[move["from_location"]], names[move["to_location"]])
                      for move in found)

    def posted_by_millrace(self) -> list[tuple[str, float, str, str]]:
        """Without picking moves, which Tryton re-creates in the name of the user who puts a shipment back."""
        return self.moves(["create_uid.login", "=", "millrace"], ["shipment", "=", None])

    def notes(self, production: int) -> list[str]:
        return [note["message"] for note in self.clerk.search("ir.note", [["resource", "=", f"production,{production}"]], "message")]
