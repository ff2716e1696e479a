"""Receivers for subscriptions, on loopback: an SMTP server, Node-RED, and a reader of Mosquitto's topics."""

import base64
import dataclasses
import email.message
import email.parser
import email.policy
import hashlib
import hmac
import json
import pathlib
import shutil
import subprocess
import tempfile
import threading
from typing import Any

from millrace_cluster import ROOT, Request, eventually, free_port, tied
from mqtt_plant import Broker

SIGNING_KEY = b"a key of thirty-two bytes, or so"
SECRETS = {"MILLRACE_SECRET_HOOK": "whsec_" + base64.b64encode(SIGNING_KEY).decode(), "MILLRACE_SECRET_MAIL": "mail-password"}


def is_signed(request: Request) -> bool:
    """As the Standard Webhooks specification verifies it."""
    text = f"{request.headers['webhook-id']}.{request.headers['webhook-timestamp']}.".encode() + request.body
    expected = "v1," + base64.b64encode(hmac.digest(SIGNING_KEY, text, hashlib.sha256)).decode()
    return expected in request.headers.get("webhook-signature", "").split()


@dataclasses.dataclass
class Received:
    id: str
    path: str
    body: Any


class Program:
    process: "subprocess.Popen[Any]"

    def __init__(self) -> None:
        self.directory, self.port = pathlib.Path(tempfile.mkdtemp(prefix="millrace-receiver-")), free_port()

    def close(self) -> None:
        with self.process:
            self.process.kill()
        shutil.rmtree(self.directory)


class MailServer(Program):
    def __init__(self, mode: str = "starttls") -> None:
        super().__init__()
        subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail -keyout server.key "
                       "-addext subjectAltName=DNS:localhost -out server.pem".split(), cwd=self.directory, check=True, capture_output=True)
        script = str(pathlib.Path(__file__).with_name("smtp_server.py"))
        self.process = subprocess.Popen(tied("/usr/bin/python3", "-B", script, str(self.directory), str(self.port), mode),
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        assert self.process.stdout and self.process.stdout.readline(), "the SMTP server has exited; is python3-aiosmtpd installed?"
        self.fault = self.directory / "fault"
        self.settings = {"host": "localhost", "port": str(self.port), "ca_file": str(self.directory / "server.pem"), "username": "millrace",
                         "password": "mail", "from": "millrace@example.com", "gather_ms": "100"}

    def messages(self, recipient: str) -> list[email.message.Message]:
        parser = email.parser.BytesParser(policy=email.policy.strict)
        return [parser.parsebytes(file.read_bytes()) for file in sorted(self.directory.glob(f"{recipient}-*.eml"))]


class NodeRed(Program):
    """One flow, which appends each request to a file before it responds."""

    def __init__(self) -> None:
        super().__init__()
        self.url, self.log = f"http://127.0.0.1:{self.port}", self.directory / "received.jsonl"
        self.log.touch()
        describe = "msg.payload = JSON.stringify({id: msg.req.get('webhook-id'), path: msg.req.path, body: msg.payload}); return msg;"
        flow: list[dict[str, Any]] = [
            *({"id": f"in-{verb}", "type": "http in", "url": "/:system/*", "method": verb, "wires": [["describe"]]}
              for verb in ("post", "put")),
            {"id": "describe", "type": "function", "func": describe, "outputs": 1, "wires": [["store"]]},
            {"id": "store", "type": "file", "filename": str(self.log), "filenameType": "str", "appendNewline": True,
             "overwriteFile": "false", "wires": [["respond"]]},
            {"id": "respond", "type": "http response", "statusCode": "200", "wires": []}]
        (self.directory / "flows.json").write_text(json.dumps([{"id": "tab", "type": "tab"}, *(node | {"z": "tab"} for node in flow)]))
        settings = {"uiHost": "127.0.0.1", "uiPort": self.port, "httpAdminRoot": False, "flowFile": "flows.json",
                    "telemetry": {"enabled": False}, "externalModules": {"palette": {"allowInstall": False}}}
        (self.directory / "settings.js").write_text(f"module.exports = {json.dumps(settings)};")
        program = str(ROOT / "tests/node_modules/node-red/red.js")
        self.process = subprocess.Popen(tied("node", program, "--userDir", str(self.directory)), stdout=subprocess.DEVNULL)

        def has_flow() -> bool:
            assert self.process.poll() is None, "Node-RED has exited"
            probe = ["curl", "-sf", "--noproxy", "*", "-H", "webhook-id: probe", "-d", "", f"{self.url}/test/probe"]
            return subprocess.run(probe, capture_output=True).returncode == 0

        eventually("Node-RED runs the flow", has_flow)

    def received(self) -> list[Received]:
        return [Received(**json.loads(line)) for line in self.log.read_text().split("\n")[:-1]]


class TopicReader:
    """All that Mosquitto's own client gets below `root`."""

    def __init__(self, broker: Broker, root: str) -> None:
        self.messages: list[Received] = []
        command = ["mosquitto_sub", *broker.address, "-t", f"{root}/#", "-c", "-i", f"reader-{root}"]
        subprocess.run([*command, "-E"], check=True)  # the session exists from here on
        self.process = subprocess.Popen(tied(*command, "-F", "%t %x"), stdout=subprocess.PIPE, text=True)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        assert self.process.stdout
        with self.process.stdout as lines:
            for line in lines:
                topic, _, payload = line.rpartition(" ")
                body = json.loads(bytes.fromhex(payload) or b"{}")
                self.messages.append(Received(body.get("id", ""), topic, body))

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
