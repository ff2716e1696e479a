"""Infor ION's inbox and outbox tables, with an ERP behind them.

From docs.infor.com/ion/2022.x/en-us/ioncedg_cloud_osm (lsm1436532222138.html, lsm1436532222213.html, lsm1436532222287.html,
lsm1436532222064.html and isc1444655458546.html): the tables, that an entry and its headers need one transaction, that only ION sets
C_WAS_PROCESSED in the outbox, and the Acknowledge BOD with the original application area.
Assumed: the columns' types, which headers are required, and the content of the nouns.
"""

import uuid
from decimal import Decimal
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from table_vendor import TableVendor, quoted
from vendor_books import PASSWORD, Amount, Invalid, Order, Refused, checked, stamp, symbol_of, time_of

NAMESPACE, MILLRACE, ERP = "http://schema.infor.com/InforOAGIS/2", "lid://infor.millrace.hamburg", "lid://infor.ln.100"
UNITS = {"EA": "piece", "KG": "kg", "GR": "g"}
STATUSES = {"draft": "Planned", "released": "Released", "done": "Completed", "cancelled": "Canceled"}
MOVEMENTS = {"Issue": ("consumption", 1), "IssueReturn": ("consumption", -1), "Receipt": ("output", 1), "ReceiptReturn": ("output", -1)}
SCHEMA = "".join(f"""
CREATE TABLE cor_{box}_entry (
  c_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, c_xml bytea NOT NULL, c_tenant_id varchar(22) NOT NULL, c_logical_id varchar(250),
  c_message_priority int NOT NULL CHECK (c_message_priority BETWEEN 0 AND 9), c_created_date_time timestamp NOT NULL,
  c_was_processed int NOT NULL DEFAULT 0);
CREATE TABLE cor_{box}_headers (
  c_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, c_{box}_id bigint NOT NULL REFERENCES cor_{box}_entry,
  c_header_key varchar(250) NOT NULL, c_header_value varchar(4000));""" for box in ("inbox", "outbox")) + """
GRANT SELECT, INSERT (c_xml, c_tenant_id, c_logical_id, c_message_priority, c_created_date_time) ON cor_outbox_entry TO millrace;
GRANT SELECT, INSERT ON cor_outbox_headers TO millrace;
GRANT SELECT, UPDATE (c_was_processed) ON cor_inbox_entry TO millrace;
GRANT SELECT ON cor_inbox_headers TO millrace;
"""


def element(parent: ElementTree.Element, path: str) -> ElementTree.Element:
    if (found := parent.find(path, {"": NAMESPACE})) is None:
        raise Invalid(f"{ElementTree.tostring(parent)!r} lacks {path}")
    return found


def text(parent: ElementTree.Element, path: str) -> str:
    return element(parent, path).text or ""


class Ion(TableVendor):
    secrets = {"ion": PASSWORD}

    def __init__(self) -> None:
        super().__init__(SCHEMA)
        self.variation = 8  # soon has two digits

    def settings(self) -> dict[str, str]:
        return {"host": "127.0.0.1", "port": self.database.port, "tls": "false", "database": "postgres"}

    def waiting(self) -> int:
        return len(self.rows("SELECT c_id FROM cor_outbox_entry WHERE c_was_processed = 0"))

    def deliver(self, verb: str, noun: str, data: str) -> None:
        xml = (f'<?xml version="1.0" encoding="UTF-8"?><{verb}{noun} xmlns="{NAMESPACE}" releaseID="9.2"><ApplicationArea><Sender>'
               f"<LogicalID>{ERP}</LogicalID></Sender></ApplicationArea><DataArea>{data}</DataArea></{verb}{noun}>")
        self.database.run(f"""
            WITH entry AS (INSERT INTO cor_inbox_entry (c_xml, c_tenant_id, c_logical_id, c_message_priority, c_created_date_time)
                           VALUES (convert_to({quoted(xml)}, 'UTF8'), 'infor', '{MILLRACE}', 4, now()) RETURNING c_id)
            INSERT INTO cor_inbox_headers (c_inbox_id, c_header_key, c_header_value) SELECT c_id, k, v FROM entry,
              (VALUES ('BODType', '{verb}.{noun}'), ('MessageId', '{uuid.uuid4()}'), ('FromLogicalId', '{ERP}')) AS h (k, v)""")

    def save(self, order: Order) -> None:
        super().save(order)
        self.variation += 1
        self.deliver("Sync", "ProductionOrder", f"""<Sync><TenantID>infor</TenantID></Sync><ProductionOrder><ProductionOrderHeader>
            <DocumentID><ID accountingEntity="100" variationID="{self.variation}">{order.number}</ID></DocumentID>
            <Status><Code listID="ProductionOrderStatus">{STATUSES[order.status]}</Code></Status><ItemID><ID>{order.material}</ID></ItemID>
            <OrderQuantity unitCode="{symbol_of(order.unit, UNITS)}">{order.quantity}</OrderQuantity>
            <ForecastedTimePeriod><StartDateTime>{stamp(order.start)}</StartDateTime></ForecastedTimePeriod>
            <DueDateTime>{stamp(order.due)}</DueDateTime></ProductionOrderHeader></ProductionOrder>""")

    def work(self) -> None:
        for row in self.rows("""SELECT c_id, c_logical_id, convert_from(c_xml, 'UTF8') AS xml,
                (SELECT jsonb_object_agg(c_header_key, c_header_value) FROM cor_outbox_headers WHERE c_outbox_id = e.c_id) AS headers
                FROM cor_outbox_entry e WHERE c_was_processed = 0 ORDER BY c_id"""):
            headers = checked(row["headers"], {"BODType": {"Process.ProductionOrder", "Process.InventoryHold"}, "MessageId": str,
                                               "TenantId": {"infor"}, "FromLogicalId": {row["c_logical_id"]}, "ToLogicalId": {ERP}})
            noun, bod = headers["BODType"].partition(".")[2], ElementTree.fromstring(row["xml"].encode())
            if bod.tag != f"{{{NAMESPACE}}}Process{noun}":
                raise Invalid(f"{bod.tag} is no {headers['BODType']}")
            response = '<ResponseExpression actionCode="Accepted"/>'
            try:
                (self.hold if noun == "InventoryHold" else self.report)(element(bod, "DataArea"))
            except Refused as refusal:
                reason = escape(str(refusal))
                response = f'<ResponseExpression actionCode="Rejected"/><ChangeStatus><Reason>{reason}</Reason></ChangeStatus>'
            self.database.run(f"UPDATE cor_outbox_entry SET c_was_processed = 1 WHERE c_id = {row['c_id']}")
            self.deliver("Acknowledge", noun, f"<Acknowledge><OriginalApplicationArea><BODID>{text(bod, 'ApplicationArea/BODID')}</BODID>"
                                              f"</OriginalApplicationArea><ResponseCriteria>{response}</ResponseCriteria></Acknowledge>")

    def hold(self, data: ElementTree.Element) -> None:
        action = checked(element(data, "Process/ActionCriteria/ActionExpression").attrib, {"actionCode": {"Add", "Delete"}})["actionCode"]
        self.set_block(text(data, "InventoryHold/Lot/LotIDs/ID"), action == "Add", text(data, "InventoryHold/Note"))

    def report(self, data: ElementTree.Element) -> None:
        order, detail = text(data, "ProductionOrder/ProductionOrderHeader/DocumentID/ID"), element(data, "*/ProductionOrderDetail/*")
        time_of(text(detail, "TransactionDateTime"))
        unit = UNITS[checked(element(detail, "*[@unitCode]").attrib, {"unitCode": UNITS})["unitCode"]]
        if detail.tag.endswith("}Operations"):
            self.book(self.operation(order, text(detail, "ID"), unit, yield_=text(detail, "CompletedQuantity"),
                                     scrap=text(detail, "RejectedQuantity")))
            return
        kind, sign = MOVEMENTS[text(detail, "Type")]
        self.book([self.movement(kind, order, text(detail, "ItemID/ID"), detail.findtext("Lot/LotIDs/ID", None, {"": NAMESPACE}),
                                 Amount.of(sign * Decimal(text(detail, "Quantity")), unit))])
