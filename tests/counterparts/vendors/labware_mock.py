"""The web services of LabWare LIMS.

No manual is public. From several independent clients on GitHub: SOAP 1.1, the services labware_weblims_authenticate and
labware_weblims_close with their own namespaces, and a service for each of a site's subroutines, whose `invoke` takes the token and
strings. One client sends JSON in such a string.
Assumed: the three subroutines and their JSON, the SOAP actions, and the fault for an ended session.
"""

import json
import uuid
from typing import Any

from soap_vendor import ServerFault, SoapVendor
from vendor_books import MATERIALS, PASSWORD, Invalid, Refused, checked, now, parsed, time_of

LICENCES = 4  # each open session takes one


class LabWare(SoapVendor):
    secrets = {"labware": PASSWORD, "signing": "whsec_" + "bGFiLWtl" * 4}

    def __init__(self) -> None:
        self.sessions: set[str] = set()
        self.logged: dict[str, str] = {}  # the lot of each sample, by the sender's reference
        self.reviewed: list[dict[str, Any]] = []
        super().__init__("labware", "/WebLIMS/services")

    def end_sessions(self) -> None:
        self.sessions.clear()

    def call(self, operation: str, action: str, arguments: Any) -> Any:
        if action != f'"urn:{operation.removeprefix("labware_weblims_") if operation.startswith("labware") else "invoke"}"':
            raise Invalid(f"the action is {action}")
        if operation == "labware_weblims_authenticate":
            checked(arguments, {"username": {"MILLRACE"}, "password": {PASSWORD}, "limsDSName": {"LIMS"}, "limsServiceName": {"WEB"}})
            if len(self.sessions) >= LICENCES:
                raise Invalid("no licence is free")
            self.sessions.add(token := uuid.uuid4().hex)
            return token
        if arguments["authToken"] not in self.sessions:
            raise ServerFault("Invalid authToken")
        if operation == "labware_weblims_close":
            self.sessions.remove(arguments["authToken"])
            return "true"
        try:
            return json.dumps({"status": "OK"} | self.subroutine(operation, parsed(arguments["dataC"])))
        except Refused as refusal:
            return json.dumps({"status": "ERROR", "message": str(refusal)})

    def subroutine(self, name: str, data: Any) -> dict[str, Any]:
        if name == "MR_GET_SAMPLES":
            since = time_of(checked(data, {"reviewed_since": str})["reviewed_since"])
            return {"samples": [one for one in self.reviewed if time_of(one["reviewed_on"]) >= since]}
        if name == "MR_LOG_SAMPLE":
            checked(data, {"reference": str, "lot": str, "product": MATERIALS, "quantity": str, "unit": str})
            self.logged[data["reference"]] = data["lot"]
        else:
            checked(data, {"lot": str, "product": MATERIALS, "on_hold": {"T", "F"}}, {"reason": str})
            self.set_block(data["lot"], data["on_hold"] == "T", data.get("reason", ""))
        return {}

    def decide(self, lot: str, material: str, is_good: bool) -> None:
        """A reviewer authorizes a sample with a measured and a descriptive result."""
        viscosity = 412.5 if is_good else 530
        with self.lock:
            self.reviewed.append({
                "sample_number": 7001 + len(self.reviewed), "lot": lot, "product": material, "reviewed_on": now(),
                "disposition": "APPROVED" if is_good else "REJECTED", "results": [
                    {"name": "Viscosity", "numeric_entry": viscosity, "formatted_entry": f"{viscosity:.1f}", "min_limit": 350,
                     "max_limit": 450, "in_spec": "T" if is_good else "F"},
                    {"name": "Appearance", "numeric_entry": None, "formatted_entry": "Clear", "min_limit": None, "max_limit": None,
                     "in_spec": "T"}]})
