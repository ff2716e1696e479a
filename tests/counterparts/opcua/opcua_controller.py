"""Builds and runs controller.c, with the open62541 that the build uses."""

import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from typing import Any

from millrace_cluster import PROGRAM, free_port, tied


class Controller:
    """`clock` shifts its clock, as "+1h" does."""

    def __init__(self, clock: str = "") -> None:
        self.directory, self.port = pathlib.Path(tempfile.mkdtemp(prefix="millrace-controller-")), free_port()
        build, source = pathlib.Path(PROGRAM).parent, pathlib.Path(__file__).with_name("controller.c")
        env = os.environ | {"LD_LIBRARY_PATH": str(build / "open62541")}
        for command in (["cc", str(source), f"-I{build}/gen", f"-L{build}/open62541", "-lopen62541", "-o", "controller"],
                        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=Controller -keyout key.pem -outform DER -out server.der "
                        "-addext subjectAltName=URI:urn:acme:controller,DNS:localhost -addext basicConstraints=CA:FALSE "
                        "-addext keyUsage=digitalSignature,nonRepudiation,keyEncipherment,dataEncipherment".split(),
                        "openssl rsa -in key.pem -outform DER -out key.der".split()):
            done = subprocess.run(command, cwd=self.directory, env=env, capture_output=True, text=True)
            assert done.returncode == 0, done.stderr
        if clock:
            library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketime.so.1"))
            env |= {"LD_PRELOAD": str(library), "FAKETIME": clock, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        self.process = subprocess.Popen(tied("./controller", str(self.port), "server.der", "key.der"), cwd=self.directory, env=env,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, errors="replace")
        self.response()
        self.connection: dict[str, Any] = {
            "host": "127.0.0.1", "port": self.port, "username": "millrace", "password": "line", "identity": "opcua",
            "server_certificate": hashlib.sha256((self.directory / "server.der").read_bytes()).hexdigest()}

    def response(self) -> list[str]:
        for text in self.process.stdout or ():
            if text.startswith("="):
                return text.split()[1:]
        raise AssertionError("the controller has exited")

    def ask(self, *words: object) -> list[str]:
        print(*words, file=self.process.stdin, flush=True)
        return self.response()

    def set(self, name: str, value: object, status: int = 0, at_ms: int = 0) -> None:
        self.ask("set", name, value, status, at_ms)

    def close(self) -> None:
        with self.process:
            self.process.kill()
        shutil.rmtree(self.directory)
