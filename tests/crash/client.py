"""A small blocking client of the HTTP API and the process of a node, for the crash tests."""

import http.client
import json
import os
import pathlib
import signal
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "support"))
from millrace_cluster import free_port, launch  # noqa: E402, F401


class Refused(Exception):
    """An expectation of the test did not hold."""


class Client:
    """One keep-alive connection."""

    def __init__(self, address, timeout=20):
        self.connection = http.client.HTTPConnection(address, timeout=timeout)

    def call(self, method, path, token, body=None, headers=None):
        sent = {"Authorization": f"Bearer {token}", **(headers or {})}
        data = None
        if body is not None:
            data = json.dumps(body)
            sent["Content-Type"] = "application/json"
        try:
            self.connection.request(method, path, data, sent)
            response = self.connection.getresponse()
            text = response.read()
        except (http.client.HTTPException, OSError) as failure:
            self.connection.close()
            raise OSError(str(failure)) from failure
        return response.status, json.loads(text) if text else {}, response.headers

    def command(self, plant, request, key):
        path = f"/v1/plants/{plant}/{request['collection']}/{request['id']}/{request['command']}"
        return self.call("POST", path, request["token"], request["body"], {"Idempotency-Key": key})

    def expect(self, status, method, path, token, body=None):
        got, answer, _ = self.call(method, path, token, body)
        if got != status:
            raise Refused(f"{method} {path}: {got} instead of {status}: {answer}")
        return answer

    def get(self, path, token):
        return self.expect(200, "GET", path, token)

    def wait_for(self, condition, what, timeout=30):
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline:
            if condition():
                return
            time.sleep(0.02)
        raise Refused(f"not in {timeout} s: {what}")


class Node:
    """A node process on a fixed port and data directory, started and killed at will."""

    def __init__(self, program, data, port, endpoints):
        self.command = [program, "node", "--dev", "--data", str(data), "--http", f"127.0.0.1:{port}"]
        for system, url in endpoints.items():
            self.command += ["--endpoint", f"{system}={url}"]
        self.http = f"127.0.0.1:{port}"
        self.process = None

    def start(self, timeout=30):
        self.process = launch(self.command, os.devnull)
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline:
            if self.process.poll() is not None:
                raise Refused(f"the node ended with {self.process.returncode} at its start")
            try:
                status, _, _ = Client(self.http).call("GET", "/readyz", "dev-ops")
                if status == 200:
                    return
            except OSError:
                pass
            time.sleep(0.01)
        raise Refused("the node is not ready")

    def kill(self):
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGKILL)
            self.process.wait()

    def terminate(self):
        self.process.send_signal(signal.SIGTERM)
        if self.process.wait(timeout=30) != 0:
            raise Refused(f"the node ended with {self.process.returncode} on SIGTERM")
