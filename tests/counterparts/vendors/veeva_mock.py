"""Veeva Vault's REST API.

From the API reference at developer.veevavault.com/docs/api: the logon with a form, the bare session id in Authorization, and status 200
with a responseStatus and a list of errors for each failure.
Assumed: the three objects with their fields, the upsert with an outcome for each record, and the query with its link to the next page.
"""

import re
import uuid
from typing import Any

from millrace_cluster import Request
from vendor_books import PASSWORD, HttpVendor, Invalid, Refused, Reply, checked, form_body, json_body, now, time_of

OBJECTS: dict[str, dict[str, Any]] = {
    "lot_hold__c": {"lot__c": str, "material__c": str, "held__c": bool, "reason__c": str},
    "nonconformance__c": {"title__c": str, "description__c": str, "severity__c": {"minor__c", "major__c", "critical__c"}, "lots__c": str}}
QUERY = re.compile(r"SELECT (.+) FROM batch_disposition__c WHERE modified_date__v >= '(.+)' AND decision__c != NULL "
                   r"ORDER BY modified_date__v ASC")
PAGE = 1  # the server chooses


def failure(kind: str, message: str) -> dict[str, Any]:
    return {"responseStatus": "FAILURE", "errors": [{"type": kind, "message": message}]}


class Veeva(HttpVendor):
    base, secrets = "/api/v24.1", {"vault": PASSWORD}

    def __init__(self) -> None:
        super().__init__()
        self.sessions: set[str] = set()
        self.records: dict[str, dict[str, Any]] = {name: {} for name in OBJECTS}
        self.dispositions: list[dict[str, Any]] = []
        self.queries: dict[str, list[dict[str, Any]]] = {}

    def end_sessions(self) -> None:
        self.sessions.clear()

    def respond(self, request: Request, path: str, query: dict[str, str]) -> Reply:
        if (request.method, path) == ("POST", "/auth"):
            if "authorization" in request.headers or form_body(request) != {"username": "millrace@example.com", "password": PASSWORD}:
                return 200, failure("USERNAME_OR_PASSWORD_INCORRECT", "Authentication failed.")
            self.sessions.add(session := uuid.uuid4().hex.upper())
            return 200, {"responseStatus": "SUCCESS", "sessionId": session, "userId": 22222, "vaultId": 1776}
        if request.headers.get("authorization") not in self.sessions:
            return 200, failure("INVALID_SESSION_ID", "Invalid or expired session ID.")
        match request.method, path.split("/")[1:]:
            case "POST", ["query"]:
                return 200, self.page(self.select(checked(form_body(request), {"q": str})["q"]), 0)
            case "GET", ["query", key] if key in self.queries:
                return 200, self.page(key, int(query["pageoffset"]))
            case "POST", ["vobjects", name] if name in OBJECTS and query == {"idParam": "external_id__c"}:
                return 200, {"responseStatus": "SUCCESS", "data": [self.upsert(name, one) for one in json_body(request)]}
        raise Invalid("there is no such resource")

    def select(self, statement: str) -> str:
        if not (found := QUERY.fullmatch(statement)):
            raise Invalid(f"{statement} is not valid")
        key = str(uuid.uuid4())
        self.queries[key] = [{name: one[name] for name in found[1].split(", ")} for one in self.dispositions
                             if time_of(one["modified_date__v"]) >= time_of(found[2])]
        return key

    def page(self, key: str, offset: int) -> dict[str, Any]:
        found = self.queries[key]
        details: dict[str, Any] = {"pagesize": PAGE, "pageoffset": offset, "total": len(found)}
        if offset + PAGE < len(found):
            details["next_page"] = f"{self.base}/query/{key}?pagesize={PAGE}&pageoffset={offset + PAGE}"
        return {"responseStatus": "SUCCESS", "responseDetails": details, "data": found[offset:offset + PAGE]}

    def upsert(self, name: str, given: Any) -> dict[str, Any]:
        key = checked(given, {"external_id__c": str}, OBJECTS[name])["external_id__c"]
        record = self.records[name].get(key, {"id": f"V{uuid.uuid4().hex[:14].upper()}"}) | given
        try:
            if name == "lot_hold__c":
                self.set_block(record["lot__c"], record["held__c"], record.get("reason__c", ""))
        except Refused as refusal:
            return failure("OPERATION_NOT_ALLOWED", str(refusal))
        self.records[name][key] = record
        return {"responseStatus": "SUCCESS", "data": {"id": record["id"], "url": f"{self.base}/vobjects/{name}/{record['id']}"}}

    def decide(self, lot: str, material: str, is_good: bool) -> None:
        with self.lock:
            self.dispositions.append({"id": f"V5B{len(self.dispositions) + 1:012}", "lot__c": lot, "material__c": material,
                                      "decision__c": ["released__c" if is_good else "rejected__c"], "decided__c": now(),
                                      "modified_date__v": now()})
