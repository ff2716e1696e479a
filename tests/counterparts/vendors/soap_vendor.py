"""A vendor whose interface is SOAP. spyne_services.py speaks it in a process of its own, and hands the valid calls to this class."""

import pathlib
import subprocess
from typing import Any

from millrace_cluster import Request, Stub, free_port, tied
from vendor_books import Invalid, Refused, Reply, Vendor


class ServerFault(Exception):
    """A fault with the code Server."""


class SoapVendor(Vendor):
    def __init__(self, services: str, base: str) -> None:
        super().__init__()
        port, books = free_port(), self.resources.enter_context(Stub(self.serve))
        self.url, script = f"http://127.0.0.1:{port}{base}", str(pathlib.Path(__file__).with_name("spyne_services.py"))
        process = self.resources.enter_context(
            subprocess.Popen(tied("/usr/bin/python3", "-Wignore", script, services, str(port), books.url), stdout=subprocess.PIPE))
        self.resources.callback(process.kill)
        assert process.stdout and process.stdout.readline() == b"ready\n", "spyne did not start"

    def settings(self) -> dict[str, str]:
        return {"url": self.url}

    def call(self, operation: str, action: str, arguments: Any) -> Any:
        raise NotImplementedError

    def serve(self, request: Request) -> Reply:
        with self.lock:
            try:
                return 200, {"result": self.call(request.path[1:], request.json["action"], request.json["arguments"])}
            except (Invalid, Refused, ServerFault) as error:
                if isinstance(error, Invalid):
                    self.faults.append(f"{request.path}: {error}")
                return 200, {"fault": ["Server" if isinstance(error, ServerFault) else "Client", str(error)]}
