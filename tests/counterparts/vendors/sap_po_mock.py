"""SAP ERP behind the file channels of SAP PO, on a real FTP server.

From community.sap.com/t5/technology-blogs-by-members/eoio-queue-message-processing-in-sap-po-and-s4hana/ba-p/13309009 and SAP's help on the
sender file adapter: XML files in an FTP folder, which PO takes in the order of their names and processes later.
Assumed: the elements Posting and PostingResult, that PO writes a result at all, and the parameters of the BAPIs. The installation in the
source reports a failure only by e-mail.
"""

import uuid
from decimal import Decimal
from typing import Any
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from file_servers import FtpServer
from vendor_books import Amount, Booking, Invalid, Order, Refused, Vendor, checked, date_of, symbol_of

NAMESPACE = "{urn:millrace:postings}"
UNITS = {"PCE": "piece", "KGM": "kg", "GRM": "g"}
STATUSES = {"draft": "I0001", "released": "I0002", "done": "I0045", "cancelled": "I0076"}
# With the transaction code and the movement indicator that each needs.
MOVEMENTS = {"261": ("consumption", 1, "03", None), "262": ("consumption", -1, "06", None), "101": ("output", 1, "02", "F"),
             "102": ("output", -1, "02", "F")}


def content(node: ElementTree.Element) -> Any:
    """A table is a list of its items, a structure an object, and a field its text."""
    if not node.tag.startswith(NAMESPACE):
        raise Invalid(f"{node.tag} is in the wrong namespace")
    if node.find(f"{NAMESPACE}item") is not None:
        return [content(one) for one in node]
    return {one.tag.removeprefix(NAMESPACE): content(one) for one in node} or node.text or ""


class SapPo(Vendor):
    has_queue = queues_holds = True
    keeps_reasons = False

    def __init__(self) -> None:
        super().__init__()
        self.server = self.resources.enter_context(FtpServer())
        for folder in "postings", "results", "idocs":
            self.server.make_folder(folder)
        self.secrets, self.idocs = {"sap_po": self.server.secrets()["password"]}, 0

    def settings(self) -> dict[str, str]:
        return self.server.settings()

    def postings(self) -> list[str]:
        return sorted(name for name in self.server.names("postings") if name.endswith(".xml"))

    def waiting(self) -> int:
        return len(self.postings())

    def save(self, order: Order) -> None:
        super().save(order)
        self.idocs += 1
        self.server.put(f"idocs/LOIPRO_{self.idocs:04}.xml", f"""<?xml version="1.0" encoding="UTF-8"?><LOIPRO03><IDOC BEGIN="1">
            <EDI_DC40 SEGMENT="1"><DOCNUM>{self.idocs:016}</DOCNUM><MESTYP>LOIPRO</MESTYP><SNDPRN>ERP100</SNDPRN></EDI_DC40>
            <E1AFKOL SEGMENT="1"><AUFNR>{order.number:0>12}</AUFNR><MATNR>{order.material}</MATNR>
            <GAMNG>{Decimal(order.quantity):.3f}</GAMNG><GMEIN>{symbol_of(order.unit, UNITS)}</GMEIN><WERKS>1000</WERKS>
            <GSTRP>{order.start:%Y%m%d}</GSTRP><GSUZP>{order.start:%H%M%S}</GSUZP>
            <GLTRP>{order.due:%Y%m%d}</GLTRP><GLUZP>{order.due:%H%M%S}</GLUZP>
            <E1JSTKL SEGMENT="1"><STAT>{STATUSES[order.status]}</STAT></E1JSTKL>
            <E1AFFLL SEGMENT="1"><FLGAT>0</FLGAT><E1AFVOL SEGMENT="1"><VORNR>10</VORNR></E1AFVOL></E1AFFLL>
            </E1AFKOL></IDOC></LOIPRO03>""".encode())

    def work(self) -> None:
        for name in self.postings():
            posting = checked(content(ElementTree.fromstring(self.server.take(f"postings/{name}"))), {"Reference": str},
                              {"BAPI_GOODSMVT_CREATE": dict, "BAPI_PRODORDCONF_CREATE_TT": dict, "BAPI_BATCH_CHANGE": dict})
            try:
                result = f"<Document>{self.call(posting)}</Document><RETURN><TYPE/><MESSAGE/></RETURN>"
            except Refused as refusal:
                result = f"<Document/><RETURN><TYPE>E</TYPE><MESSAGE>{escape(str(refusal))}</MESSAGE></RETURN>"
            self.server.put(f"results/{name}", f'<ns0:PostingResult xmlns:ns0="{NAMESPACE[1:-1]}"><MessageId>{uuid.uuid4()}</MessageId>'
                                               f"<Reference>{posting['Reference']}</Reference>{result}</ns0:PostingResult>".encode())

    def call(self, posting: Any) -> str:
        if change := posting.get("BAPI_BATCH_CHANGE"):
            checked(change, {"MATERIAL": str, "BATCH": str, "PLANT": {"1000"}, "BATCHSTATUS": dict, "BATCHSTATUSX": dict})
            checked(change["BATCHSTATUSX"], {"RESTRICTED": {"X"}})
            self.set_block(change["BATCH"], checked(change["BATCHSTATUS"], {"RESTRICTED": {"X", ""}})["RESTRICTED"] == "X")
            return ""
        if confirmation := posting.get("BAPI_PRODORDCONF_CREATE_TT"):
            return str(self.book([one for ticket in confirmation["TIMETICKETS"] for one in self.time_ticket(ticket)]))
        movement = checked(posting["BAPI_GOODSMVT_CREATE"], {"GOODSMVT_CODE": dict, "GOODSMVT_HEADER": dict, "GOODSMVT_ITEM": list})
        date_of(checked(movement["GOODSMVT_HEADER"], {"PSTNG_DATE": str}, {"REF_DOC_NO": str})["PSTNG_DATE"])
        return str(self.book([self.item(movement["GOODSMVT_CODE"]["GM_CODE"], one) for one in movement["GOODSMVT_ITEM"]]))

    @staticmethod
    def order_in(record: Any) -> str:
        if len(record["ORDERID"]) != 12:
            raise Invalid("a BAPI needs the leading zeros of an order")
        return str(record["ORDERID"].lstrip("0"))

    def time_ticket(self, one: Any) -> list[Booking]:
        checked(one, {"ORDERID": str, "OPERATION": {"0010"}, "POSTG_DATE": str, "CONF_QUAN_UNIT_ISO": UNITS, "YIELD": str, "SCRAP": str},
                {"FIN_CONF": {"X"}, "CONF_TEXT": str, "REWORK": str})
        return self.operation(self.order_in(one), one["OPERATION"], UNITS[one["CONF_QUAN_UNIT_ISO"]], yield_=one["YIELD"],
                              scrap=one["SCRAP"])

    def item(self, code: str, one: Any) -> Booking:
        checked(one, {"MATERIAL": str, "PLANT": {"1000"}, "STGE_LOC": str, "MOVE_TYPE": MOVEMENTS, "ENTRY_QNT": str, "ENTRY_UOM_ISO": UNITS,
                      "ORDERID": str}, {"BATCH": str, "MVT_IND": str, "STCK_TYPE": {"X", "S"}, "EXPIRYDATE": str})
        kind, sign, its_code, indicator = MOVEMENTS[one["MOVE_TYPE"]]
        if (code, one.get("MVT_IND")) != (its_code, indicator):
            raise Invalid(f"{one['MOVE_TYPE']} does not go with GM_CODE {code} and MVT_IND {one.get('MVT_IND')}")
        return self.movement(kind, self.order_in(one), one["MATERIAL"], one.get("BATCH"),
                             Amount.of(sign * Decimal(one["ENTRY_QNT"]), UNITS[one["ENTRY_UOM_ISO"]]))
