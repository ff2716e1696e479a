"""The SOAP service of transport_matrix_test.py, on spyne. Runs with Debian's Python: `matrix_soap_service.py PORT soap|soap12`.

spyne validates each request against its schema. A GET lists the records that were submitted.
"""

import json
import logging
import socketserver
import sys
import wsgiref.simple_server

from spyne import Application, ComplexModel, ServiceBase, Unicode, rpc
from spyne.protocol.soap import Soap11, Soap12
from spyne.server.wsgi import WsgiApplication

from matrix_formats import FIELDS, NAMESPACE

SUBMITTED = []


class Record(ComplexModel):
    __namespace__ = NAMESPACE
    _type_info = [(field, Unicode) for field in FIELDS]


class Inbox(ServiceBase):
    @rpc(Record, _returns=Record, _in_variable_names={"record": "Record"}, _out_variable_name="Record")
    def Submit(context, record):
        SUBMITTED.append(record.as_dict())
        return Record(id=f"T-{record.id}")

    @rpc(Record, _returns=Record, _in_variable_names={"record": "Record"}, _out_variable_name="Record")
    def Find(context, record):
        return next((Record(id=f"T-{record.id}") for one in SUBMITTED if one["id"] == record.id), None)


def serve(environment, respond):
    if environment["REQUEST_METHOD"] != "GET":
        return service(environment, respond)
    respond("200 OK", [("Content-Type", "application/json")])
    return [json.dumps(SUBMITTED).encode()]


class Server(socketserver.ThreadingMixIn, wsgiref.simple_server.WSGIServer):
    request_queue_size = 64


if __name__ == "__main__":
    logging.disable(logging.CRITICAL)
    protocol = Soap12 if sys.argv[2] == "soap12" else Soap11
    service = WsgiApplication(Application([Inbox], NAMESPACE, in_protocol=protocol(validator="lxml"), out_protocol=protocol()))
    wsgiref.simple_server.make_server("127.0.0.1", int(sys.argv[1]), serve, Server).serve_forever()
