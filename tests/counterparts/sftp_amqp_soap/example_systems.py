"""The ERP, MES and QMS of config/mappings/{sftp_erp,amqp_mes,soap_qms}.json. Each knows only the messages that it has received.

The ERP and the MES act on a message only when they are told to, so that a story can look at Millrace before the result arrives.
"""

import collections
import dataclasses
import itertools
import json
import pathlib
import subprocess
import urllib.request
import uuid
from decimal import Decimal
from typing import Any
from xml.etree import ElementTree

from file_servers import SftpServer
from millrace_cluster import PATIENCE_S, encoded, eventually, free_port, tied
from rabbit_server import RabbitServer

QMS_PASSWORD = "qms-demo-password"


@dataclasses.dataclass
class Received:
    id: str
    type: str
    text: str


class Erp:
    """Writes its files to the folder `in`, and reads Millrace's from `out`. It keeps the stock of each lot by stock type."""

    def __init__(self, server: SftpServer) -> None:
        self.server, self.numbers = server, itertools.count(1)
        self.stock: dict[str, dict[str, Decimal]] = collections.defaultdict(lambda: collections.defaultdict(Decimal))
        self.confirmed: list[tuple[str, str]] = []  # order and yield
        self.blocks: set[tuple[str, str]] = set()  # lot and hold
        self.documents: dict[str, str] = {}  # by the id of the file
        self.inbox: list[Received] = []

    def export(self, kind: str, more: str = "", **elements: object) -> str:
        name = f"E-{next(self.numbers):04}"
        text = f'<Export type="{kind}" id="{name}">{"".join(f"<{tag}>{value}</{tag}>" for tag, value in elements.items())}{more}</Export>'
        self.server.put(f"in/{name}.xml", text.encode())
        return text

    def receive(self, material: str, lot: str, quantity: int) -> str:
        self.stock[lot]["unrestricted"] += quantity
        return self.export("Receipt", Lot=lot, Material=material, Quantity=quantity, Unit="EA")

    def read(self) -> list[Received]:
        """The messages that have no result yet."""
        for name in self.server.names("out"):
            text = self.server.take(f"out/{name}").decode()
            root = ElementTree.fromstring(text)
            self.inbox.append(Received(root.attrib["id"], root.tag, text))
        return list(self.inbox)

    def book(self, message: Received) -> str:
        """Returns the result file."""
        self.inbox.remove(message)
        if message.id not in self.documents:
            self.documents[message.id] = str(4900001 + len(self.documents))
            self.apply(ElementTree.fromstring(message.text))
        return self.export("Result", Reference=message.id, Status="OK", Document=self.documents[message.id])

    def apply(self, root: ElementTree.Element) -> None:
        lot = root.findtext("Lot", "")
        if root.tag == "Confirmation":
            self.confirmed.append((root.findtext("Order", ""), root.findtext("Yield", "")))
        elif root.tag == "OrderMovement":
            sign = 1 if root.findtext("Movement") in ("101", "531", "262") else -1
            for line in root.iter("Line"):
                self.stock[lot][line.attrib["stock"]] += sign * Decimal(line.text or "")
        elif root.tag == "StockMovement" and root.findtext("Movement") in ("321", "322", "343", "344", "349", "350"):
            for side, sign in ("From", -1), ("To", 1):
                self.stock[lot][next(root.iter(side)).attrib["stock"]] += sign * Decimal(root.findtext("Quantity", ""))
        elif root.tag == "Block":
            self.blocks.add((lot, root.findtext("Hold", "")))
        elif root.tag == "Unblock":
            self.blocks.discard((lot, root.findtext("Hold", "")))

    def stock_of(self, lot: str) -> dict[str, Decimal]:
        return {kind: quantity for kind, quantity in self.stock[lot].items() if quantity}


class Mes:
    """Reads the queue `to-mes`, and writes to `from-mes`."""

    def __init__(self, broker: RabbitServer) -> None:
        self.broker = broker
        self.addresses = {"send_to": broker.queue("to-mes"), "receive_from": broker.queue("from-mes")}
        self.jobs: dict[str, Any] = {}
        self.blocked: set[str] = set()
        self.done: set[str] = set()
        self.inbox: list[Received] = []

    def send(self, subject: str, body: dict[str, Any], **properties: str) -> str:
        self.broker.send("from-mes", body, id=str(uuid.uuid4()), subject=subject, **properties)
        return json.dumps(body)

    def read(self) -> list[Received]:
        """The messages that have no result yet."""
        self.inbox += [Received(one["id"], one["subject"], one["body"].decode()) for one in self.broker.take("to-mes")]
        return list(self.inbox)

    def book(self, message: Received) -> str:
        """Returns the result message."""
        self.inbox.remove(message)
        if message.id not in self.done:
            self.done.add(message.id)
            self.apply(message.type, json.loads(message.text))
        return self.send("Result", {"status": "done"}, correlation_id=message.id)

    def apply(self, subject: str, body: dict[str, Any]) -> None:
        if subject == "CreateJob":
            self.jobs[body["job"]] = body
        elif subject == "BlockLot":
            self.blocked.add(body["lot"])
        elif subject == "UnblockLot":
            self.blocked.discard(body["lot"])


class Qms:
    """qms_service.py in a process of its own."""

    def __init__(self) -> None:
        port, script = free_port(), str(pathlib.Path(__file__).with_name("qms_service.py"))
        self.url = f"http://127.0.0.1:{port}"
        self.process = subprocess.Popen(tied("/usr/bin/python3", "-Wignore", script, str(port), QMS_PASSWORD), stdout=subprocess.PIPE)
        assert self.process.stdout and self.process.stdout.readline() == b"ready\n", "spyne did not start"

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()

    def records(self, verdict: dict[str, Any] | None = None) -> Any:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"{self.url}/records", encoded(verdict) or None, PATIENCE_S) as response:
            return json.load(response)

    def decide(self, lot: str, pressure: str, decision: str, **more: object) -> None:
        test = {"Name": "pressure", "Value": pressure, "Unit": "BAR", "Lower": "9.5", "Upper": "10.5"}
        self.records({"Lot": lot, "Decision": decision, "Test": [test]} | more)

    def message_with(self, text: str) -> str:
        """Waits for a SOAP request or response that contains the text."""
        return str(eventually(f"a SOAP message has {text}", lambda: [one for one in self.records()["messages"] if text in one])[0])
