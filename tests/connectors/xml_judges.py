"""lxml and spyne as judges for formats_test.py. Runs with Debian's Python: a JSON list of calls in, their results out."""

import base64
import io
import json
import logging
import sys
import wsgiref.util

from lxml import etree
from spyne import Application, Array, ComplexModel, Decimal, Fault, ServiceBase, Unicode, XmlAttribute, rpc
from spyne.protocol.soap import Soap11, Soap12
from spyne.server.wsgi import WsgiApplication

WSSE = "http://docs.oasis-open.org/wss/2004/01/oasis-200401-wss-wssecurity-secext-1.0.xsd"


def parse(document):
    """Takes base64, and gives [tag, attributes, text, children], with namespaces in braces."""
    def plain(element):
        return [element.tag, dict(element.attrib), element.text, [plain(child) for child in element]]
    return plain(etree.fromstring(base64.b64decode(document)))


def write(values, encoding):
    """Gives base64."""
    root = etree.Element("{urn:lots}Lots", nsmap={"l": "urn:lots"})
    for value in values:
        etree.SubElement(root, "{urn:lots}Lot", id=value).text = value
    return base64.b64encode(etree.tostring(root, encoding=encoding, xml_declaration=True, pretty_print=True)).decode()


class UsernameToken(ComplexModel):
    __namespace__ = WSSE
    _type_info = [("Username", Unicode), ("Password", Unicode)]


class Security(ComplexModel):
    __namespace__ = WSSE
    _type_info = [("UsernameToken", UsernameToken)]


class Part(ComplexModel):
    __namespace__ = "urn:lims"
    _type_info = [("unit", XmlAttribute(Unicode)), ("quantity", Decimal(min_occurs=1)), ("note", Unicode(nillable=True))]


class Lims(ServiceBase):
    __in_header__ = Security

    @rpc(Unicode(min_occurs=1), Part.customize(max_occurs="unbounded"), _returns=Array(Unicode))
    def HoldLot(context, lot, part):
        if lot in ("Client", "Server"):
            raise Fault(lot + ".Lot", "No <lot> & no hold")
        token = context.in_header.UsernameToken
        return [token.Username, token.Password, lot] + [f"{one.quantity} {one.unit} {one.note}" for one in part]


def soap(version, body):
    """Calls the service through WSGI, and gives the status and the response."""
    protocol, media_type = {"soap": (Soap11, "text/xml"), "soap12": (Soap12, "application/soap+xml")}[version]
    service = WsgiApplication(Application([Lims], "urn:lims", in_protocol=protocol(validator="lxml"), out_protocol=protocol()))
    request = {"REQUEST_METHOD": "POST", "QUERY_STRING": "", "CONTENT_TYPE": media_type + "; charset=utf-8",
               "CONTENT_LENGTH": str(len(body.encode())), "wsgi.input": io.BytesIO(body.encode())}
    wsgiref.util.setup_testing_defaults(request)
    statuses = []
    response = b"".join(service(request, lambda status, headers: statuses.append(int(status[:3]))))
    return statuses[0], response.decode()


if __name__ == "__main__":
    logging.disable()
    judges = {"parse": parse, "write": write, "soap": soap}
    json.dump([judges[name](*arguments) for name, *arguments in json.load(sys.stdin)], sys.stdout)
