"""A laboratory system on spyne, for outbound_formats_test.py. Runs with Debian's Python: `soap_lims.py PORT soap|soap12 PASSWORD`.

spyne validates each request against its schema. GET /state shows what it has booked, and GET /expire ends all sessions.
"""

import json
import logging
import secrets
import socketserver
import sys
import wsgiref.simple_server

from spyne import Application, Fault, ServiceBase, Unicode, rpc
from spyne.protocol.soap import Soap11, Soap12
from spyne.server.wsgi import WsgiApplication

STATE = {"logons": 0, "refused": 0, "tokens": [], "open": [], "holds": [], "types": []}
TEXT = Unicode(min_occurs=1)


def check(token):
    if token not in STATE["open"]:
        raise Fault("Client.Session", "Token expired")


class Lims(ServiceBase):
    @rpc(TEXT, TEXT, _returns=Unicode)
    def Login(context, user, password):
        if password != sys.argv[3]:
            STATE["refused"] += 1
            raise Fault("Client", f"The password {password} is wrong")
        STATE["logons"] += 1
        token = secrets.token_hex(12) + "&<"
        STATE["tokens"].append(token)
        STATE["open"].append(token)
        return token

    @rpc(TEXT)
    def Logout(context, token):
        check(token)
        STATE["open"].remove(token)

    @rpc(TEXT, TEXT, TEXT, TEXT, _returns=(Unicode, Unicode, Unicode), _out_variable_names=("state", "number", "text"))
    def HoldLot(context, token, lot, reason, reference):
        check(token)
        if reason == "unknown lot":
            raise Fault("Client.UnknownLot", f"There is no lot {lot}")
        if reason == "closed period":
            return "REFUSED", None, f"The period is closed for session {token}"
        STATE["holds"].append({"lot": lot, "reason": reason, "reference": reference})
        if reason == "crash":
            raise Fault("Server", "The database has gone away")
        return "HELD", f"N-{len(STATE['holds'])}", None

    @rpc(TEXT, TEXT, _returns=Unicode)
    def Find(context, token, reference):
        check(token)
        return next((f"N-{number}" for number, one in enumerate(STATE["holds"], 1) if one["reference"] == reference), None)


def serve(environment, respond):
    if environment["PATH_INFO"] not in ("/state", "/expire"):
        STATE["types"].append(environment.get("CONTENT_TYPE"))
        return service(environment, respond)
    if environment["PATH_INFO"] == "/expire":
        STATE["open"].clear()
    respond("200 OK", [("Content-Type", "application/json")])
    return [json.dumps(STATE).encode()]


class Server(socketserver.ThreadingMixIn, wsgiref.simple_server.WSGIServer):
    request_queue_size = 64


if __name__ == "__main__":
    logging.disable(logging.CRITICAL)
    protocol = Soap12 if sys.argv[2] == "soap12" else Soap11
    service = WsgiApplication(Application([Lims], "urn:lims", in_protocol=protocol(validator="lxml"), out_protocol=protocol()))
    wsgiref.simple_server.make_server("127.0.0.1", int(sys.argv[1]), serve, Server).serve_forever()
