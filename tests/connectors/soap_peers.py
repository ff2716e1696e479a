"""zeep as a SOAP client and spyne as a SOAP service, for inbound_formats_test.py. Runs with Debian's Python.

`serve STATE` prints its URL, and reads its data from that JSON file for each request. `call` takes a JSON list of calls.
"""

import io
import json
import logging
import pathlib
import sys
import wsgiref.simple_server

from spyne import Application, Array, Boolean, ComplexModel, Decimal, Fault, Integer, ServiceBase, Unicode, rpc
from spyne.protocol.soap import Soap11, Soap12
from spyne.server.wsgi import WsgiApplication


class Receipt(ComplexModel):
    __namespace__ = "urn:erp"
    _type_info = [("Number", Integer), ("Lot", Unicode), ("Material", Unicode), ("Quantity", Decimal)]


class Block(ComplexModel):
    __namespace__ = "urn:erp"
    _type_info = [("Lot", Unicode), ("Blocked", Boolean)]


def state(token=None):
    data = json.loads(pathlib.Path(sys.argv[2]).read_text())
    if token is not None and token != data["token"]:
        raise Fault("Client.Session", "Token expired")
    if token is not None and data.get("fault"):
        raise Fault("Server", data["fault"])
    return data


class Erp(ServiceBase):
    @rpc(Unicode(min_occurs=1), _returns=Unicode)
    def Login(context, password):
        if password != state()["password"]:
            raise Fault("Client", "Wrong password")
        return state()["token"]

    @rpc(Unicode(min_occurs=1), Integer(min_occurs=1), _returns=Array(Receipt))
    def Receipts(context, token, after):
        return [Receipt(**one) for one in state(token)["receipts"] if one["Number"] > after][:2]

    @rpc(Unicode(min_occurs=1), Integer(min_occurs=1), _returns=Unicode)
    def ReceiptsAsJson(context, token, after):
        return json.dumps({"rows": [one for one in state(token)["receipts"] if one["Number"] > after]})

    @rpc(Unicode(min_occurs=1), Unicode(min_occurs=1))
    def Hold(context, token, lot):
        state(token)

    @rpc(Unicode(min_occurs=1), Unicode(max_occurs="unbounded"), _returns=Array(Block))
    def Blocks(context, token, lot):
        return [Block(Lot=name, Blocked=blocked) for name, blocked in state(token)["blocks"].items() if name in lot]

    # Millrace serves these two. They are here for their WSDL.
    @rpc(Array(Receipt))
    def Receive(context, receipts):
        pass

    @rpc(Unicode, Receipt, _returns=(Unicode, Unicode, Unicode), _out_variable_names=("Id", "State", "Text"))
    def Report(context, id, receipt):
        pass


def application(version="soap"):
    protocol = Soap12 if version == "soap12" else Soap11
    return WsgiApplication(Application([Erp], "urn:erp", in_protocol=protocol(validator="lxml"), out_protocol=protocol()))


def call(url, version, operation, arguments, user=None):
    """Gives {"result": ...} or {"fault": ..., "code": ...}."""
    import requests
    import zeep
    import zeep.helpers

    wsdl = application(version).doc.wsdl11
    wsdl.build_interface_document(url)
    session = requests.Session()
    session.trust_env = False
    session.auth = tuple(user) if user else None
    client = zeep.Client(io.BytesIO(wsdl.get_interface_document()), transport=zeep.Transport(session=session))
    try:
        return {"result": zeep.helpers.serialize_object(client.service[operation](**arguments))}
    except zeep.exceptions.Fault as fault:
        return {"fault": fault.message, "code": fault.code}


class Quiet(wsgiref.simple_server.WSGIRequestHandler):
    def log_message(self, *_):
        pass


if __name__ == "__main__":
    logging.disable(logging.CRITICAL)
    if sys.argv[1] == "call":
        print(json.dumps([call(**one) for one in json.load(sys.stdin)]))
    else:
        server = wsgiref.simple_server.make_server("127.0.0.1", 0, application(), handler_class=Quiet)
        print(f"http://127.0.0.1:{server.server_port}", flush=True)
        server.serve_forever()
