"""qms_service.py PORT PASSWORD: the quality system of config/mappings/soap_qms.json, for Debian's Python, which has spyne.

spyne validates each request against its schema. /records is the technician's side: a POST adds a verdict, and a GET has the held lots
and the SOAP messages that were exchanged.
"""

import importlib
import io
import json
import secrets
import signal
import sys
from collections.abc import Iterable
from typing import Any
from wsgiref.simple_server import WSGIRequestHandler, make_server

spyne, soap, wsgi = (importlib.import_module(name) for name in ("spyne", "spyne.protocol.soap", "spyne.server.wsgi"))
NAMESPACE, SESSION = "urn:example:qms", secrets.token_hex(4)
TEXT = spyne.Unicode(min_occurs=1, nillable=False)
TEST = spyne.ComplexModel.produce(NAMESPACE, "Test", [(name, TEXT) for name in ("Name", "Value", "Unit", "Lower", "Upper")])
VERDICT = spyne.ComplexModel.produce(NAMESPACE, "Verdict", [
    ("Number", spyne.Integer), ("Lot", TEXT), ("Decision", TEXT), ("RetestOf", spyne.Integer), ("Remark", spyne.Unicode),
    ("Test", TEST.customize(max_occurs="unbounded"))])
verdicts: list[dict[str, Any]] = []
held: dict[str, bool] = {}
references: set[str] = set()
messages: dict[str, None] = {}  # in order, and without the repeats of a poll


def check(session: str) -> None:
    if session != SESSION:
        raise spyne.Fault("Client.Session", "The session has expired")


def set_flag(session: str, reference: str, lot: str, is_held: bool) -> str:
    check(session)
    if reference not in references:
        references.add(reference)
        held[lot] = is_held
    return "HELD" if is_held else "FREE"


def Login(context: Any, User: str, Password: str) -> str:
    if (User, Password) != ("millrace", sys.argv[2]):
        raise spyne.Fault("Client", "The user or the password is wrong")
    return SESSION


def GetVerdicts(context: Any, Session: str, After: int) -> list[dict[str, Any]]:
    check(Session)
    return verdicts[After:]


def HoldLot(context: Any, Session: str, Reference: str, Lot: str, Reason: str | None) -> str:
    return set_flag(Session, Reference, Lot, True)


def ReleaseLot(context: Any, Session: str, Reference: str, Lot: str) -> str:
    return set_flag(Session, Reference, Lot, False)


SERVICE = wsgi.WsgiApplication(spyne.Application([type(spyne.ServiceBase)("Qms", (spyne.ServiceBase,), {
    "Login": spyne.rpc(TEXT, TEXT, _returns=TEXT, _out_variable_name="Session")(Login),
    "GetVerdicts": spyne.rpc(TEXT, spyne.Integer(min_occurs=1), _returns=spyne.Array(VERDICT), _out_variable_name="Verdicts")(GetVerdicts),
    "HoldLot": spyne.rpc(TEXT, TEXT, TEXT, spyne.Unicode, _returns=TEXT, _out_variable_name="State")(HoldLot),
    "ReleaseLot": spyne.rpc(TEXT, TEXT, TEXT, _returns=TEXT, _out_variable_name="State")(ReleaseLot),
})], NAMESPACE, in_protocol=soap.Soap11(validator="lxml"), out_protocol=soap.Soap11()))


def route(environ: dict[str, Any], start: Any) -> Iterable[bytes]:
    request = environ["wsgi.input"].read(int(environ.get("CONTENT_LENGTH") or 0))
    if environ["PATH_INFO"] == "/records":
        if request:
            verdicts.append(json.loads(request) | {"Number": len(verdicts) + 1})
        start("200 OK", [("Content-Type", "application/json")])
        return [json.dumps({"held": [lot for lot in held if held[lot]], "messages": list(messages)}).encode()]
    response = b"".join(SERVICE(environ | {"wsgi.input": io.BytesIO(request)}, start))
    if request:
        messages.update(dict.fromkeys((request.decode(), response.decode())))
    return [response]


class QuietHandler(WSGIRequestHandler):
    def log_message(self, *_: Any) -> None:
        """spyne itself logs the messages that it refuses."""


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # no traceback when Ctrl-C ends the demo
    with make_server("127.0.0.1", int(sys.argv[1]), route, handler_class=QuietHandler) as server:
        print("ready", flush=True)
        server.serve_forever()
