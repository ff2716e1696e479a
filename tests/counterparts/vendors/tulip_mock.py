"""Tulip's table API.

From support.tulip.co/apidocs/list-records-of-a-tulip-table and certified-connectors/Tulip in github.com/microsoft/PowerPlatformConnectors:
Basic authentication with an API key, the routes of records, their unique id, and lists of at most 100 with an offset.
Assumed: the three tables with their columns, the form of a filter, and the body of an error.
"""

import json
from decimal import Decimal
from typing import Any

from millrace_cluster import Request
from vendor_books import (PASSWORD, HttpVendor, Invalid, Order, Refused, Reply, Use, checked, has_basic, json_body, now, parsed, symbol_of,
                          time_of)

UNITS = {"pcs": "piece", "kg": "kg", "g": "g"}
COLUMNS: dict[str, dict[str, Any]] = {
    "ORDERS": {"id": str, "material": str, "lot": str, "quantity": (int, Decimal), "unit": UNITS, "start": str, "due": str,
               "status": {"released", "cancelled"}, "held": bool},
    "LOTS": {"id": str, "material": str, "held": bool, "reason": str}}


class Tulip(HttpVendor):
    base, secrets = "/api/v3", {"tulip": PASSWORD}

    def __init__(self) -> None:
        super().__init__()
        self.tables: dict[str, dict[str, dict[str, Any]]] = {"ORDERS": {}, "LOTS": {}, "REPORTS": {}}

    def respond(self, request: Request, path: str, query: dict[str, str]) -> Reply:
        if not has_basic(request, "apikey.2_millrace"):
            return 401, {"errorCode": "Unauthorized"}
        try:
            match request.method, path.split("/")[1:]:
                case "GET", ["tables", "REPORTS", "records"]:
                    return 200, self.reports(query)
                case "POST", ["tables", table, "records"] if table in COLUMNS:
                    record = checked(json_body(request), {"id": str}, COLUMNS[table])
                    if record["id"] in self.tables[table]:
                        raise Refused("A record with this id exists")
                    return 201, self.store(table, record)
                case "GET" | "PUT", ["tables", table, "records", key] if table in COLUMNS:
                    if key not in self.tables[table]:
                        return 404, {"errorCode": "NotFound", "details": "There is no such record"}
                    if request.method == "GET":
                        return 200, json.dumps(self.tables[table][key], default=float)
                    return 200, self.store(table, self.tables[table][key] | checked(json_body(request), {}, COLUMNS[table]))
        except Refused as refusal:
            return 422, {"errorCode": "UnprocessableEntity", "details": str(refusal)}
        raise Invalid("there is no such resource")

    def store(self, table: str, record: dict[str, Any]) -> str:
        self.check_open(record["id"])
        if table == "LOTS":
            self.set_block(record["id"], record["held"], record.get("reason", ""))
        else:
            self.save(Order(record["id"], record["material"], str(record["quantity"]), UNITS[record["unit"]], time_of(record["start"]),
                            time_of(record["due"]), record["status"]))
        self.tables[table][record["id"]] = record
        return json.dumps(record, default=float)

    def reports(self, query: dict[str, str]) -> list[dict[str, Any]]:
        found, limit, offset = list(self.tables["REPORTS"].values()), int(query.get("limit", 10)), int(query.get("offset", 0))
        if limit > 100:
            raise Invalid("the limit is too high")
        for one in parsed(query.get("filters", "[]")):
            checked(one, {"field": {"complete", "_updatedAt"}, "functionType": {"equal", "greaterThanOrEqual"}, "arg": (str, bool)})
            found = [record for record in found if (record[one["field"]] == one["arg"] if one["functionType"] == "equal"
                                                    else time_of(record[one["field"]]) >= time_of(one["arg"]))]
        found.sort(key=lambda record: str(record[query.get("sortBy", "id")]), reverse=query.get("sortDir") != "asc")
        return found[offset:offset + limit]

    def produce(self, order: str, inputs: list[Use], output: Use) -> None:
        """An app writes a record for each step. It has started a further one, and has not filled it in yet."""
        with self.lock:
            reports = self.tables["REPORTS"]
            for kind, use in [*(("consumption", one) for one in inputs), ("output", output), ("confirmation", output), (None, output)]:
                is_operation, key = kind == "confirmation", f"R{len(reports) + 1}"
                reports[key] = {
                    "id": key, "_sequenceNumber": len(reports) + 1, "_createdAt": now(), "_updatedAt": now(), "type": kind, "order": order,
                    "material": None if is_operation else use.material, "lot": None if is_operation else use.lot,
                    "quantity": float(use.quantity), "unit": symbol_of(use.unit, UNITS), "operation": "10" if is_operation else None,
                    "scrap": None, "final": False, "complete": kind is not None}
