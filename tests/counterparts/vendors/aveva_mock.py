"""The data web service of AVEVA Production Management.

From docs.aveva.com/bundle/production-management/page (906338.html, 920388.html, 920406.html, 920669.html, 920684.html and 1029018.html):
SOAP 1.1, the address and namespace, credentials in each body, GetData with its rows, SubmitData with its records and results, and that
merge criteria update a record.
Assumed: the outer elements of SubmitData, the SOAP actions, the form of filter and merge criteria, the modules' fields, and that a refusal
is a client's fault.
"""

from typing import Any

from soap_vendor import SoapVendor
from vendor_books import MATERIALS, PASSWORD, Invalid, Order, Use, checked, now, stamp, symbol_of, time_of

UNITS = {"Each": "piece", "Kilograms": "kg", "Grams": "g"}
PLANNING = {"Activity Id": str, "Product": MATERIALS, "Required Quantity": str, "Required Quantity Units": UNITS, "Planned Start Time": str,
            "Planned End Time": str}


def by_name(pairs: list[dict[str, str]]) -> dict[str, str]:
    return {one["Name"]: one["Value"] for one in pairs}


class Aveva(SoapVendor):
    secrets = {"aveva_user": "interface-7", "aveva": PASSWORD}

    def __init__(self) -> None:
        self.plans: dict[str, dict[str, str]] = {}
        self.rows: list[dict[str, str | None]] = []
        super().__init__("aveva", "/Ampla/Data/2008/06/Soap11")

    def call(self, operation: str, action: str, arguments: Any) -> Any:
        if action != f'"http://www.citect.com/Ampla/Data/2008/06/IDataWebService/{operation}"':
            raise Invalid(f"the action is {action}")
        request = arguments[f"{operation}Request"]
        checked(request["Credentials"], {"Username": {"interface-7"}, "Password": {PASSWORD}})
        if operation == "SubmitData":
            return {"DataSubmissionResults": {"Results": {"Result": [self.submit(one) for one in request["SubmitDataRecords"]["Records"]]}}}
        checked(request["View"], {"Context": {"Plant"}, "Mode": {"Location"}, "Module": {"Production"}})
        criteria = checked(by_name(request["Filter"]["Criteria"]["FilterEntry"]), {"IsConfirmed": {"True"}, "ConfirmedDateTime": str})
        since = time_of(criteria["ConfirmedDateTime"].removeprefix(">= "))
        rows = [row for row in self.rows if time_of(row["ConfirmedDateTime"]) >= since]
        return {"GetDataResponse": {"RowSets": {"RowSet": {"Rows": {"Row": rows}}}}}

    def submit(self, record: Any) -> dict[str, str]:
        checked(record, {"Module": {"Planning"}, "Location": {"Enterprise.Site.Line1.Planning"}, "Fields": dict, "MergeCriteria": dict})
        number = checked(by_name(record["MergeCriteria"]["MergeFields"]["Field"]), {"Activity Id": str})["Activity Id"]
        self.check_open(number)
        action = "Update" if number in self.plans else "Insert"
        plan = checked(self.plans.get(number, {}) | by_name(record["Fields"]["Field"]), PLANNING, {"State": {"Cancelled"}})
        self.plans[number] = plan
        self.save(Order(number, plan["Product"], plan["Required Quantity"], UNITS[plan["Required Quantity Units"]],
                        time_of(plan["Planned Start Time"]), time_of(plan["Planned End Time"]), plan.get("State", "released").lower()))
        return {"SetId": str(11250 + list(self.plans).index(number)), "RecordAction": action}

    def produce(self, order: str, inputs: list[Use], output: Use) -> None:
        """A supervisor confirms the records of a run."""
        with self.lock:
            for use in *inputs, output:
                self.rows.append({
                    "id": str(437 + len(self.rows)), "Sample_x0020_Period": stamp(time_of(now())), "ConfirmedDateTime": now(),
                    "Location": "Enterprise.Site.Line1.Production", "Activity_x0020_Id": order, "Material": use.material,
                    "Material_x0020_Use": "Produced" if use is output else "Consumed", "Lot": use.lot or "",
                    "Quantity": f"{float(use.quantity):.14f}", "Units": symbol_of(use.unit, UNITS)})
