"""Oracle Fusion Manufacturing's REST API.

From docs.oracle.com/en/cloud/saas/supply-chain-and-manufacturing (26b/fasrp/op-materialtransactions-post.html and
24c/fasrp/use_case_perform_orderless_transaction_for_plain_product.html): Basic authentication, the envelope of a transaction, the text
"false" in ErrorsExistFlag, and that transactions cannot be read back. The operation transaction follows public clients.
Assumed: ErrorMessages, the fields of process work orders and lots, the query syntax, the paging, and that a number may come as a string.
"""

import datetime
import re
from decimal import Decimal
from typing import Any

from millrace_cluster import Request
from vendor_books import (PASSWORD, Amount, Booking, HttpVendor, Invalid, Order, Refused, Reply, checked, has_basic, json_body, stamp,
                          symbol_of, time_of)

UNITS = {"Ea": "piece", "KG": "kg", "G": "g"}
STATUSES = {"draft": "UNRELEASED", "released": "RELEASED", "done": "COMPLETED", "cancelled": "CANCELED"}
TYPES = {"MATERIAL_ISSUE": ("consumption", 1), "MATERIAL_RETURN": ("consumption", -1), "PRODUCT_COMPLETION": ("output", 1),
         "PRODUCT_RETURN": ("output", -1)}
NUMBER = int, Decimal, str
DETAIL = {"OrganizationCode": {"M1"}, "WorkOrderNumber": str, "TransactionQuantity": NUMBER, "TransactionUOMCode": UNITS,
          "TransactionDate": str}


class Oracle(HttpVendor):
    base, secrets = "/fscmRestApi/resources/11.13.18.05", {"oracle": PASSWORD}
    keeps_reasons = False

    def __init__(self) -> None:
        super().__init__()
        long_ago = datetime.datetime(2020, 1, 1)
        for number in range(100):  # they fill the first page
            self.orders[f"OLD-{number}"] = Order(f"OLD-{number}", "GLUE", "1", "kg", long_ago, long_ago, "draft", stamp(long_ago))

    def respond(self, request: Request, path: str, query: dict[str, str]) -> Reply:
        if not has_basic(request, "millrace"):
            return 401, b""
        if request.headers.get("rest-framework-version") != "6":
            raise Invalid("this query syntax and @context need a later framework version")
        match request.method, path.split("/")[1:]:
            case "GET", ["processWorkOrders"]:
                return 200, self.work_orders(query)
            case "POST", ["materialTransactions"]:
                return 201, self.transact(json_body(request), "MaterialTransactionDetail")
            case "POST", ["operationTransactions"]:
                return 201, self.transact(json_body(request), "OperationTransactionDetail")
            case "GET", ["inventoryItemLots"]:
                lot, = self.terms(r"ItemNumber='[^']+' and LotNumber='((?:[^']|'')+)'", query)
                return 200, {"items": [{"@context": {"key": lot.replace("''", "'").encode().hex()}}], "count": 1, "hasMore": False}
            case "PATCH", ["inventoryItemLots", key]:
                lot, status = bytes.fromhex(key).decode(), checked(json_body(request), {"StatusCode": {"Hold", "Active"}})["StatusCode"]
                self.set_block(lot, status == "Hold")
                return 200, {"LotNumber": lot, "StatusCode": status}
        raise Invalid("there is no such resource")

    @staticmethod
    def terms(pattern: str, query: dict[str, str]) -> tuple[str, ...]:
        if not (found := re.fullmatch("OrganizationCode='M1' and " + pattern, query.get("q", ""))):
            raise Invalid("q is not valid")
        return found.groups()

    def work_orders(self, query: dict[str, str]) -> dict[str, Any]:
        since = time_of(*self.terms("LastUpdateDate>='(.+)'", query))
        found = [one for one in self.orders.values() if time_of(one.changed) >= since]
        if query.get("orderBy") == "LastUpdateDate":
            found.sort(key=lambda one: time_of(one.changed))
        offset, limit = int(query.get("offset", 0)), int(query.get("limit", 25))
        items = [{"WorkOrderNumber": one.number, "OrganizationCode": "M1", "WorkOrderSystemStatusCode": STATUSES[one.status],
                  "PrimaryProductNumber": one.material, "PrimaryProductQuantity": float(one.quantity),
                  "PrimaryProductUOMCode": symbol_of(one.unit, UNITS), "CompletedQuantity": None, "PlannedStartDate": stamp(one.start),
                  "PlannedCompletionDate": stamp(one.due), "LastUpdateDate": one.changed.replace("Z", "+00:00")}
                 for one in found[offset:offset + limit]]
        return {"items": items, "count": len(items), "hasMore": offset + limit < len(found), "limit": limit, "offset": offset}

    def transact(self, body: Any, child: str) -> dict[str, Any]:
        checked(body, {"SourceSystemCode": str, "SourceSystemType": {"EXTERNAL"}, child: list})
        read = self.material_detail if child == "MaterialTransactionDetail" else self.operation_detail
        try:
            outcome: dict[str, Any] = {"InvTransactionId": self.book([booking for one in body[child] for booking in read(one)])}
        except Refused as refusal:
            outcome = {"InvTransactionId": None, "ErrorMessages": str(refusal)}
        return {"ErrorsExistFlag": "true" if "ErrorMessages" in outcome else "false", child: [outcome] * len(body[child])}

    def material_detail(self, one: Any) -> list[Booking]:
        checked(one, DETAIL | {"TransactionTypeCode": TYPES, "InventoryItemNumber": str, "SubinventoryCode": str},
                {"WoOperationSequenceNumber": int, "TransactionNote": str, "TransactionLot": list})
        time_of(one["TransactionDate"])
        kind, sign = TYPES[one["TransactionTypeCode"]]
        lots = [checked(lot, {"LotNumber": str, "TransactionQuantity": NUMBER}) for lot in one.get("TransactionLot", [])] or [one]
        if sum(Decimal(lot["TransactionQuantity"]) for lot in lots) != Decimal(one["TransactionQuantity"]):
            raise Invalid("the lots do not add up to the quantity")
        return [self.movement(kind, one["WorkOrderNumber"], one["InventoryItemNumber"], lot.get("LotNumber"),
                              Amount.of(sign * Decimal(lot["TransactionQuantity"]), UNITS[one["TransactionUOMCode"]])) for lot in lots]

    def operation_detail(self, one: Any) -> list[Booking]:
        kinds = {"COMPLETE": "yield", "SCRAP": "scrap", "REJECT": "rework"}
        checked(one, DETAIL | {"WoOperationSequenceNumber": int, "FromDispatchState": {"READY"}, "ToDispatchState": kinds},
                {"TransactionNote": str})
        time_of(one["TransactionDate"])
        if Decimal(one["TransactionQuantity"]) <= 0:
            raise Invalid("the quantity must be positive")
        return self.operation(one["WorkOrderNumber"], one["WoOperationSequenceNumber"], UNITS[one["TransactionUOMCode"]],
                              **{kinds[one["ToDispatchState"]]: one["TransactionQuantity"]})
