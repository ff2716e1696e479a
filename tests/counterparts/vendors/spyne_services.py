"""spyne_services.py aveva|labware PORT BOOKS_URL: a vendor's SOAP 1.1 services, for Debian's Python, which has spyne.

spyne reads, validates and writes all XML. Each valid call goes as JSON to the mock at BOOKS_URL/OPERATION, which answers with the result or
with {"fault": [CODE, TEXT]}. aveva_mock.py and labware_mock.py name the sources of these schemas.
"""

import importlib
import json
import logging
import sys
import urllib.request
from collections.abc import Iterable
from typing import Any
from wsgiref.simple_server import WSGIRequestHandler, make_server

spyne, soap, wsgi = (importlib.import_module(name) for name in ("spyne", "spyne.protocol.soap", "spyne.server.wsgi"))
TEXT, OPTIONAL = spyne.Unicode(min_occurs=1, nillable=False), spyne.Unicode
AMPLA, LABWARE = "http://www.citect.com/Ampla/Data/2008/06", "http://www.labware.com/webservice"


def plain(value: Any) -> Any:
    if isinstance(value, list):
        return [plain(one) for one in value]
    return {name: plain(one) for name, one in value.as_dict().items()} if hasattr(value, "as_dict") else value


def ask_books(context: Any, operation: str, arguments: Any) -> Any:
    call = {"arguments": arguments, "action": context.transport.req_env.get("HTTP_SOAPACTION")}
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{sys.argv[3]}/{operation}", json.dumps(call).encode()) as got:
        answer = json.load(got)
    if "fault" in answer:
        raise spyne.Fault(*answer["fault"])
    return answer["result"]


def application(namespace: str, **methods: Any) -> Any:
    service = type(spyne.ServiceBase)("Service", (spyne.ServiceBase,), methods)
    protocols = {"in_protocol": soap.Soap11(validator="lxml"), "out_protocol": soap.Soap11()}
    return wsgi.WsgiApplication(spyne.Application([service], namespace, **protocols))


def labware_service(name: str, namespace: str, operation: str, *parameters: str) -> Any:
    def call(context: Any, *values: str) -> Any:
        return ask_books(context, name, dict(zip(parameters, values)))

    call.__name__ = operation
    method = spyne.rpc(*[TEXT] * len(parameters), _args=parameters, _returns=OPTIONAL, _out_variable_name="return")(call)
    return application(namespace, **{operation: method})


def labware() -> dict[str, Any]:
    services = {name: labware_service(name, LABWARE, "invoke", "authToken", "dataC")
                for name in ("MR_SET_LOT_HOLD", "MR_LOG_SAMPLE", "MR_GET_SAMPLES")}
    for operation, *parameters in ("authenticate", "username", "password", "limsDSName", "limsServiceName"), ("close", "authToken"):
        name = f"labware_weblims_{operation}"
        services[name] = labware_service(name, name, operation, *parameters)
    return {f"/WebLIMS/services/{name}": one for name, one in services.items()}


def ampla(name: str, **members: Any) -> Any:
    return spyne.ComplexModel.produce(AMPLA, name, list(members.items()))


def many(kind: Any) -> Any:
    return kind.customize(max_occurs="unbounded")


def ampla_method(operation: str, request: Any, response: Any) -> Any:
    def call(context: Any, message: Any) -> Any:
        return ask_books(context, operation, plain(message))

    call.__name__ = operation
    return spyne.rpc(request, _returns=response, _body_style="bare", _in_message_name=f"{operation}RequestMessage",
                     _out_message_name=f"{operation}ResponseMessage")(call)


def aveva() -> dict[str, Any]:
    credentials = ampla("Credentials", Username=TEXT, Password=TEXT, Session=OPTIONAL)
    pairs = many(ampla("Pair", Name=TEXT, Value=TEXT))
    fields = ampla("Fields", Field=pairs)
    record = ampla("Record", Module=TEXT, Location=TEXT, Fields=fields, MergeCriteria=ampla("MergeCriteria", MergeFields=fields))
    submit = ampla("SubmitData", Credentials=credentials, SubmitDataRecords=ampla("SubmitDataRecords", Records=many(record)))
    results = ampla("Results", Result=many(ampla("Result", SetId=TEXT, RecordAction=TEXT)))
    get = ampla("GetData", Credentials=credentials, View=ampla("View", Context=TEXT, Mode=TEXT, Module=TEXT),
                Filter=ampla("Filter", Location=TEXT, Criteria=ampla("Criteria", FilterEntry=pairs)))
    columns = "Sample_x0020_Period ConfirmedDateTime Location Activity_x0020_Id Material_x0020_Use Material Lot Quantity Units".split()
    row = ampla("Row", id=spyne.XmlAttribute(OPTIONAL), **dict.fromkeys(columns, OPTIONAL))
    row_sets = ampla("RowSets", RowSet=ampla("RowSet", Rows=ampla("Rows", Row=many(row))))
    return {"/Ampla/Data/2008/06/Soap11": application(
        AMPLA,
        SubmitData=ampla_method("SubmitData", ampla("SubmitDataIn", SubmitDataRequest=submit),
                                ampla("SubmitDataOut", DataSubmissionResults=ampla("DataSubmissionResults", Results=results))),
        GetData=ampla_method("GetData", ampla("GetDataIn", GetDataRequest=get),
                             ampla("GetDataOut", GetDataResponse=ampla("GetDataResponse", RowSets=row_sets))))}


class QuietHandler(WSGIRequestHandler):
    def log_message(self, *_: Any) -> None:
        """spyne itself logs the messages that it refuses."""


def main() -> None:
    for name in "spyne.application", "spyne.util.appreg":  # the mocks' own faults, and services that share a namespace
        logging.getLogger(name).setLevel(logging.CRITICAL)
    services = {"aveva": aveva, "labware": labware}[sys.argv[1]]()

    def route(environ: dict[str, Any], start: Any) -> Iterable[bytes]:
        if environ["PATH_INFO"] in services:
            return list(services[environ["PATH_INFO"]](environ, start))
        start("404 Not Found", [])
        return []

    with make_server("127.0.0.1", int(sys.argv[2]), route, handler_class=QuietHandler) as server:
        print("ready", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    main()
