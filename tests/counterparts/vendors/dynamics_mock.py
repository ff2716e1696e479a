"""The MES integration of Dynamics 365 Supply Chain Management.

From production-control/mes-integration.md and supply-chain-dev/message-processor.md in
github.com/MicrosoftDocs/dynamics-365-unified-operations-public: SendMessage with JSON in a string, the message types and their fields, the
queue, and the business event that repeats a message's content. Public clients report that the event also comes after a success, and that
its MessageState is then still Queued.
Assumed: the token request, the fields of the OData entities, the batch number in a picking list, negative quantities as reversals, and a
flow that forwards the event with a token.
"""

import dataclasses
import re
import urllib.request
import uuid
from decimal import Decimal
from typing import Any

from millrace_cluster import PATIENCE_S, Request, encoded
from vendor_books import (MATERIALS, PASSWORD, Amount, Booking, HttpVendor, Invalid, Order, Refused, Reply, checked, date_of, form_body,
                          json_body, parsed, symbol_of)

UNITS = {"ea": "piece", "kg": "kg", "g": "g"}
STATUSES = {"draft": "Created", "released": "Released", "done": "Completed"}
LINES = {"ProdProductionOrderPickingList": "PickingListLines", "ProdProductionOrderReportFinished": "ReportFinishedLines",
         "ProdProductionOrderRouteCard": "RouteCardLines"}
REAL, YES_NO = (int, Decimal), {"Yes", "No"}
PAGE = 1  # the server chooses


class Dynamics(HttpVendor):
    has_queue, keeps_reasons, secrets = True, False, {"dynamics": PASSWORD}

    def __init__(self) -> None:
        super().__init__()
        self.tokens: set[str] = set()
        self.queue: list[tuple[str, str]] = []
        self.flow: tuple[str, dict[str, str]] = "", {}  # the URL and the headers with which events are forwarded

    def settings(self) -> dict[str, str]:
        return super().settings() | {"token_url": f"{self.server.url}/tenant/oauth2/v2.0/token"}

    def end_sessions(self) -> None:
        self.tokens.clear()

    def waiting(self) -> int:
        return len(self.queue)

    def save(self, order: Order) -> None:
        """An order has no unit of its own."""
        super().save(dataclasses.replace(order, quantity=str(Amount.of(order.quantity, order.unit).value), unit=MATERIALS[order.material]))

    def respond(self, request: Request, path: str, query: dict[str, str]) -> Reply:
        if path == "/tenant/oauth2/v2.0/token":
            checked(form_body(request), {"grant_type": {"client_credentials"}, "client_id": {"millrace"}, "client_secret": {PASSWORD},
                                         "scope": {"https://erp.example.com/.default"}})
            self.tokens.add(token := uuid.uuid4().hex)
            return 200, {"token_type": "Bearer", "expires_in": 3599, "access_token": token}
        if request.headers.get("authorization", "").removeprefix("Bearer ") not in self.tokens:
            return 401, b""
        if (request.method, path) == ("POST", "/api/services/SysMessageServices/SysMessageService/SendMessage"):
            body = checked(json_body(request), {"_companyId": {"usmf"}, "_messageQueue": {"JmgMES3P"}, "_messageType": LINES,
                                                "_messageContent": str})
            self.queue.append((body["_messageType"], body["_messageContent"]))
            return 200, b""
        if (request.method, path) == ("GET", "/data/ProductionOrderHeaders"):
            return 200, self.headers(request, query)
        batch = re.fullmatch(r"/data/ItemBatches\(dataAreaId='usmf',ItemNumber='[^']+',BatchNumber='((?:[^']|'')+)'\)", path)
        if request.method == "PATCH" and batch:
            code = checked(json_body(request), {"BatchDispositionCode": {"Blocked", "Available"}})["BatchDispositionCode"]
            self.set_block(batch[1].replace("''", "'"), code == "Blocked")
            return 204, b""
        raise Invalid("there is no such resource")

    def headers(self, request: Request, query: dict[str, str]) -> dict[str, Any]:
        wanted, skip = re.findall(r"ProdStatus'(\w+)'", query.get("$filter", "")), int(query.get("$skip", 0))
        found = [one for one in self.orders.values() if STATUSES.get(one.status) in wanted]
        page: dict[str, Any] = {"@odata.context": f"{self.server.url}/data/$metadata#ProductionOrderHeaders", "value": [
            {"@odata.etag": f'W/"{one.changed}"', "ProductionOrderNumber": one.number, "ProductionOrderStatus": STATUSES[one.status],
             "ItemNumber": one.material, "ScheduledQuantity": float(one.quantity), "ScheduledStartDate": f"{one.start:%Y-%m-%d}T12:00:00Z",
             "DeliveryDate": f"{one.due:%Y-%m-%d}T12:00:00Z", "ReleasedProductV2": {"InventoryUnitSymbol": symbol_of(one.unit, UNITS)}}
            for one in found[skip:skip + PAGE]]}
        if skip + PAGE < len(found):
            page["@odata.nextLink"] = f"{self.server.url}{request.path.partition('&$skip=')[0]}&$skip={skip + PAGE}"
        return page

    def work(self) -> None:
        while self.queue:
            with self.lock:
                (kind, content), log = self.queue.pop(0), ""
                try:
                    message = checked(parsed(content), {"ProductionOrderNumber": str, LINES[kind]: list})
                    self.book([one for line in message[LINES[kind]] for one in self.line(kind, message["ProductionOrderNumber"], line)])
                except Refused as refusal:
                    log = str(refusal)
            event = {"BusinessEventId": "SysMessageProcessorMessageProcessedBusinessEvent", "EventId": str(uuid.uuid4()),
                     "EventTime": "/Date(1764240678000)/", "ControlNumber": 5637144576, "MessageQueue": "JmgMES3P", "MessageType": kind,
                     "MessageContent": content, "MessageState": "Failed" if log else "Queued", "MessageInfolog": log,
                     "MessageProcessingResult": "Failed" if log else "Processed"}
            push = urllib.request.Request(self.flow[0], encoded(event), self.flow[1] | {"Content-Type": "application/json"})
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(push, timeout=PATIENCE_S).close()

    def line(self, kind: str, order: str, line: Any) -> list[Booking]:
        if kind == "ProdProductionOrderPickingList":
            checked(line, {"ItemNumber": str, "ConsumptionBOMQuantity": REAL, "BOMUnitSymbol": UNITS, "ConsumptionDate": str},
                    {"ItemBatchNumber": str, "OperationNumber": int})
            date_of(line["ConsumptionDate"])
            return [self.movement("consumption", order, line["ItemNumber"], line.get("ItemBatchNumber"),
                                  Amount.of(line["ConsumptionBOMQuantity"], UNITS[line["BOMUnitSymbol"]]))]
        if kind == "ProdProductionOrderReportFinished":  # any other rule would book the components a second time
            checked(line, {"ItemNumber": str, "ReportedGoodQuantity": REAL, "ReportAsFinishedDate": str,
                           "AutomaticBOMConsumptionRule": {"Never"}, "AutomaticRouteConsumptionRule": {"Never"}}, {"ItemBatchNumber": str})
            date_of(line["ReportAsFinishedDate"])
            return [self.movement("output", order, line["ItemNumber"], line.get("ItemBatchNumber"),
                                  Amount.of(line["ReportedGoodQuantity"], MATERIALS[line["ItemNumber"]]))]
        checked(line, {"OperationNumber": int, "GoodQuantity": REAL, "ErrorQuantity": REAL, "BOMConsumption": {"No"},
                       "ReportAsFinished": {"No"}}, {"ConsumptionDate": str, "OperationCompleted": YES_NO})
        return self.operation(order, line["OperationNumber"], self.orders[order].unit, yield_=line["GoodQuantity"],
                              scrap=line["ErrorQuantity"])
