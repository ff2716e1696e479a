"""A production line on node-opcua on loopback, and the steps that connect a plant to it as the manual does."""

import base64
import hashlib
import json
import pathlib
import shutil
import subprocess
import tempfile
import threading
from typing import Any

from millrace_cluster import ROOT, Cluster, free_port, run, tied

PASSWORD = "line-password"
SECRETS = {"MILLRACE_SECRET_LINE": PASSWORD}
MAPPING = (ROOT / "config/mappings/opcua_example.json").read_text()
NAMESPACE = "nsu=urn:acme:line;s="


def items(device: str, *metrics: str) -> list[str]:
    return [f"{device}/{metric}={NAMESPACE}{device}.{metric}" for metric in metrics]


def millrace(cluster: Cluster, *arguments: object) -> "subprocess.CompletedProcess[str]":
    return run(*arguments, "--url", cluster.url, "--token", "dev-ops")


class Line:
    """`devices` says for each whether the server keeps its history. Change `options` for the next start."""

    def __init__(self, devices: dict[str, bool], **options: Any) -> None:
        self.directory, self.lock = pathlib.Path(tempfile.mkdtemp(prefix="millrace-opcua-")), threading.Lock()
        self.options = {"directory": str(self.directory), "port": free_port(), "password": PASSWORD, "pki": "pki", "namespaces": [],
                        "devices": devices, "history_values": 100_000, "durable": True} | options
        self.start()

    def start(self) -> None:
        # Debian 12's Node.js 18 needs this flag, and the `hexy` override in package.json because it cannot require an ES module.
        node = ("node", "--experimental-global-webcrypto")
        command = tied(*node, str(pathlib.Path(__file__).with_name("line_server.mjs")), json.dumps(self.options))
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.response()

    def kill(self) -> None:
        with self.process:
            self.process.kill()

    def close(self) -> None:
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def response(self) -> Any:
        for text in self.process.stdout or ():
            if text.startswith("= "):
                return json.loads(text[2:])
        raise AssertionError("the OPC UA server has exited")

    def ask(self, request: str, argument: Any = None) -> Any:
        with self.lock:
            print(json.dumps({request: argument}), file=self.process.stdin, flush=True)
            return self.response()

    def set(self, device: str, **values: Any) -> int:
        """Change the values one after the other. Returns the time of the last change, in milliseconds."""
        return int(self.ask("set", [[f"{device}.{name}", value] for name, value in values.items()])[-1])

    def held_lots(self) -> list[str]:
        return [lot for lot in self.ask("get", "Line.HeldLots") if lot]

    def fingerprint(self) -> str:
        return hashlib.sha256(base64.b64decode(self.ask("certificate"))).hexdigest()

    def introduce(self, cluster: Cluster) -> dict[str, Any]:
        """Create Millrace's certificate and let both sides trust each other. Returns the settings of a connection."""
        created = millrace(cluster, "certificate", "opcua", "opcua", "--out", self.directory / "millrace.der")
        assert created.returncode == 0, created.stderr
        self.ask("trust", str(self.directory / "millrace.der"))
        return {"host": "127.0.0.1", "port": self.options["port"], "username": "millrace", "password": "line", "identity": "opcua",
                "server_certificate": self.fingerprint()}
