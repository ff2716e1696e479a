"""Plex's HTTP data sources.

From github.com/plexsystems/plex-http-data-source-android-sdk: Basic authentication, POST /api/datasources/KEY/execute?format=2 for reads
and writes, flat inputs, the response's outputs, rows, rowLimitExceeded and transactionNo, and the list of errors.
Assumed: the five data sources with their keys and fields, and Result_Error among the outputs.
"""

from decimal import Decimal
from typing import Any

from millrace_cluster import Request
from vendor_books import (PASSWORD, Amount, HttpVendor, Invalid, Refused, Reply, checked, has_basic, json_body, stamp, symbol_of, time_of)

UNITS = {"pcs": "piece", "kg": "kg", "g": "g"}
STATUSES = {"draft": "New", "released": "Scheduled", "done": "Completed", "cancelled": "Cancelled"}
ACTIONS = {"Deplete": ("consumption", 1), "Undeplete": ("consumption", -1), "Produce": ("output", 1), "Unproduce": ("output", -1)}
REPORT = {"Reference_No": str, "Job_No": str, "Quantity": (int, Decimal), "Unit": UNITS, "Report_Date": str}
ROWS_MAX = 10


class Plex(HttpVendor):
    base, secrets = "/api/datasources", {"plex": PASSWORD}

    def __init__(self) -> None:
        super().__init__()
        self.calls = 0
        self.references: dict[str, str] = {}

    def respond(self, request: Request, path: str, query: dict[str, str]) -> Reply:
        self.calls += 1
        number = str(3836000 + self.calls)
        if not has_basic(request, "millrace"):
            return 401, {"errors": [{"code": "UNAUTHORIZED", "message": "Authentication failed."}], "transactionNo": number}
        if request.method != "POST" or query != {"format": "2"}:
            raise Invalid("a data source takes a POST with format=2")
        inputs, rows = json_body(request), []
        outputs: dict[str, Any] = {}
        if path == "/900001/execute":
            rows = self.jobs(checked(inputs, {"Updated_Since": str})["Updated_Since"])
        elif path == "/900005/execute":
            found = self.references.get(checked(inputs, {"Reference_No": str})["Reference_No"])
            rows = [{"Transaction_No": found}] if found else []
        else:
            try:
                self.write(path, inputs)
                self.references[inputs.get("Reference_No", "")] = number
                outputs = {"Result_Error": False, "Result_Message": "Success"}
            except Refused as refusal:
                outputs = {"Result_Error": True, "Result_Message": str(refusal)}
        return 200, {"outputs": outputs, "rows": rows[:ROWS_MAX], "rowLimitExceeded": len(rows) > ROWS_MAX, "transactionNo": number}

    def jobs(self, since: str) -> list[dict[str, Any]]:
        return [{"Job_No": one.number, "Job_Status": STATUSES[one.status], "Part_No": one.material, "Quantity": float(one.quantity),
                 "Unit": symbol_of(one.unit, UNITS), "Earliest_Start_Date": stamp(one.start), "Due_Date": stamp(one.due),
                 "Update_Date": one.changed}
                for one in sorted(self.orders.values(), key=lambda one: one.changed) if time_of(one.changed) >= time_of(since)]

    def write(self, path: str, inputs: Any) -> None:
        if path == "/900002/execute":
            checked(inputs, REPORT | {"Action": ACTIONS, "Part_No": str}, {"Lot_No": str, "Location": str})
            kind, sign = ACTIONS[inputs["Action"]]
            self.book([self.movement(kind, inputs["Job_No"], inputs["Part_No"], inputs.get("Lot_No"),
                                     Amount.of(sign * inputs["Quantity"], UNITS[inputs["Unit"]]))])
        elif path == "/900003/execute":
            checked(inputs, REPORT | {"Operation_No": int, "Scrap_Quantity": (int, Decimal), "Complete": bool})
            self.book(self.operation(inputs["Job_No"], inputs["Operation_No"], UNITS[inputs["Unit"]], yield_=inputs["Quantity"],
                                     scrap=inputs["Scrap_Quantity"]))
        elif path == "/900004/execute":
            checked(inputs, {"Part_No": str, "Lot_No": str, "Container_Status": {"Hold", "OK"}}, {"Note": str})
            self.set_block(inputs["Lot_No"], inputs["Container_Status"] == "Hold", inputs.get("Note", ""))
        else:
            raise Invalid("there is no such data source")
