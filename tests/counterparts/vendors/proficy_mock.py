"""The ERP integration tables of Proficy Plant Applications, on PostgreSQL in place of SQL Server, and reached through ODBC.

From gevernova.com/software/documentation/proficy-plant-applications/version82 (t_send_messages_to_erp.html, r_erp_intg_woid_example.html,
r_erp_intg_export_service_tables.html and r_erp_intg_outbound_messages_structure.html) and version81/r_erp_intg_response_codes.html: both
tables, the response codes, a work order without a unit, and the event of a completed operation.
Assumed: the columns' types, the statuses of a lot, a lot's update without its quantity, and the fields of a used component.
"""

import json
from decimal import Decimal
from typing import Any

from table_vendor import TableVendor, quoted
from vendor_books import MATERIALS, Order, Refused, Use, checked, now, parsed, symbol_of, time_of

UNITS = {"EA": "piece", "KG": "kg", "G": "g"}
INBOUND, OUTBOUND = "erp.erp_integration_inbound_messages", "erp.erp_outbound_integration_standard_messages"
SCHEMA = f"""
CREATE SCHEMA erp;
CREATE TABLE {INBOUND} (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, inserted_date timestamp NOT NULL, inserted_by varchar(50) NOT NULL,
  message_type text NOT NULL CHECK (message_type IN ('workOrder', 'processOrder', 'material', 'materialLot')),
  media_type text NOT NULL CHECK (media_type IN ('application/json', 'application/xml')), message text NOT NULL, key_data text,
  process_start_date timestamp, process_complete_date timestamp, response_code int, response_message text);
CREATE TABLE {OUTBOUND} (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, event_type text, message text, message_type text, inserted_by text,
  inserted_date timestamp DEFAULT now(), process_start_date timestamp, process_completion_date timestamp, response_code int,
  response_message text);
GRANT USAGE ON SCHEMA erp TO millrace;
GRANT SELECT, INSERT (inserted_date, message_type, media_type, message, inserted_by) ON {INBOUND} TO millrace;
GRANT SELECT, UPDATE (process_start_date, process_completion_date, response_code, response_message) ON {OUTBOUND} TO millrace;
"""


class Proficy(TableVendor):
    keeps_reasons = False

    def __init__(self) -> None:
        super().__init__(SCHEMA)
        self.secrets = {"proficy": f"Driver=PostgreSQL Unicode;Server=127.0.0.1;Port={self.database.port};Database=postgres;Uid=millrace"}

    def settings(self) -> dict[str, str]:
        return {}

    def waiting(self) -> int:
        """The scheduler takes the new rows, and marks them as accepted."""
        self.database.run(f"UPDATE {INBOUND} SET response_code = 202, response_message = 'Accepted' WHERE response_code IS NULL")
        return len(self.rows(f"SELECT id FROM {INBOUND} WHERE response_code = 202"))

    def work(self) -> None:
        for row in self.rows(f"SELECT * FROM {INBOUND} WHERE coalesce(response_code, 202) = 202 ORDER BY id"):
            code, text = 200, "OK"
            try:
                (self.work_order if row["message_type"] == "workOrder" else self.material_lots)(parsed(row["message"]))
            except Refused as refusal:
                code, text = 422, str(refusal)
            self.database.run(f"UPDATE {INBOUND} SET response_code = {code}, response_message = {quoted(text)} WHERE id = {row['id']}")

    def work_order(self, document: Any) -> None:
        checked(document, {"schemaVersion": {6}, "workOrderName": str, "producedMaterialName": MATERIALS, "plannedLineName": {"Line1"},
                           "routeDefinitionName": str, "materialLots": list}, {"plannedStartDate": str, "plannedEndDate": str})
        self.check_open(document["workOrderName"])
        quantity = sum(checked(lot, {"lotIdentifier": str, "plannedQuantity": (int, Decimal)})["plannedQuantity"]
                       for lot in document["materialLots"])
        material = document["producedMaterialName"]
        self.save(Order(document["workOrderName"], material, str(quantity), MATERIALS[material], time_of(document["plannedStartDate"]),
                        time_of(document["plannedEndDate"])))

    def material_lots(self, document: Any) -> None:
        for lot in checked(document, {"schemaVersion": {4}, "materialLot": list})["materialLot"]:
            checked(lot, {"lotIdentifier": str, "productName": MATERIALS, "status": {"Hold", "Accept"}})
            self.set_block(lot["lotIdentifier"], lot["status"] == "Hold")

    def produce(self, order: str, inputs: list[Use], output: Use) -> None:
        """An operator completes the last operation. The table also gets events that do not concern Millrace."""
        used = [{"materialName": one.material, "lotIdentifier": one.lot, "quantity": float(one.quantity),
                 "unitOfMeasureName": symbol_of(one.unit, UNITS)} for one in inputs]
        event = {"workOrderName": order, "lotIdentifier": output.lot, "publishedDate": now(), "operationInfo": {
            "name": "10", "startTime": now(), "endTime": now(), "unitName": "Mixer", "productionLine": "Line1", "status": "Complete",
            "completedBy": "anna", "producedMaterial": output.material, "unitOfMeasure": symbol_of(output.unit, UNITS),
            "completedQuantity": float(output.quantity), "billOfMaterials": used, "properties": []}}
        self.database.run(f"""INSERT INTO {OUTBOUND} (event_type, message_type, message) VALUES
            ('mes.route.releasedRoutes.RouteReleasedEvent', 'application/JSON', '{{"name": "GLUE"}}'),
            ('mes.erp.outbound.messages.OperationCompletedEvent', 'application/JSON', {quoted(json.dumps(event))})""")
