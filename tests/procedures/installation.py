"""Machines on loopback that are set up as docs/operations/deploy.md describes: `init`, `join`, TLS and an operator token."""

import contextlib
import functools
import http.client
import json
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import ssl
import struct
import subprocess
import tempfile
import time
import uuid
from collections.abc import Callable
from typing import Any

from millrace_cluster import ROOT, Response, encoded, free_port, launch, tied

SYSTEM = "_system"
SHORT_JOURNAL = "journal_bytes = 30000\nwindow_ids = 64\n"
BACKUPS_KEPT = 2
Json = dict[str, Any]


class Failure(AssertionError):
    """The product broke a promise. `kind` is the same for all failures of one check."""

    def __init__(self, kind: str, detail: str) -> None:
        super().__init__(f"{kind}: {detail}")
        self.kind, self.detail = kind, detail


@functools.cache
def port_of_machine(_: int) -> int:
    """Later installations reuse the ports, because a claim lasts as long as the process."""
    return free_port(10, 11)


def members(placement: Json) -> list[int]:
    return [*placement["voters"], *placement.get("standbys", [])]


class Machine:
    def __init__(self, directory: pathlib.Path, port: int, region: str, program: str) -> None:
        self.directory, self.port, self.region, self.program = directory, port, region, program
        self.etc, self.data, self.log = directory / "etc", directory / "data", directory / "node.log"
        self.config, self.url = self.etc / "node.toml", f"https://127.0.0.1:{port}"
        self.number = 0
        self.process: subprocess.Popen[bytes] | None = None  # None: stopped on purpose
        self.paused_until = 0.0
        self.leaving = False
        self.clock_ahead_s = 0
        directory.mkdir()
        self.set_free_space(0)

    @property
    def available(self) -> bool:
        return self.process is not None and not self.paused_until

    def start(self) -> None:
        faults = {"LD_PRELOAD": str(self.directory.parent / "faulty.so"), "CHAOS_CONTROL": str(self.directory / "control")}
        self.process = launch([self.program, "node", "--config", self.config], self.log, os.environ | faults)

    def signal(self, number: int) -> None:
        assert self.process
        self.process.send_signal(number)

    def kill(self) -> None:
        process, self.process, self.paused_until = self.process, None, 0.0
        if process:
            process.kill()
            process.wait()

    def certificate(self) -> bytes:
        """The certificate that the node presents, as DER."""
        return ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(("127.0.0.1", self.port)))

    def set_free_space(self, free_bytes: int) -> None:
        """0 shows the real disk."""
        self.free_bytes, self.disk_full = free_bytes, free_bytes != 0
        self.write_control()

    def set_clock(self, ahead_s: int) -> None:
        self.clock_ahead_s = ahead_s
        self.write_control()

    def write_control(self) -> None:
        """Write `struct control` of tests/chaos/faulty.c in place."""
        (control := self.directory / "control").touch()
        with control.open("r+b") as file:
            file.write(struct.pack("<qqqq", self.clock_ahead_s, 0, 0, self.free_bytes))


class Installation:
    """`machines` has the nodes that the operator still has, by number."""

    def __init__(self, program: str, previous: str | None, patience_s: float, trace: Callable[[str], None]) -> None:
        self.program, self.previous, self.patience_s, self.trace = program, previous, patience_s, trace
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="millrace-procedures-"))
        self.machines: dict[int, Machine] = {}
        self.machines_made = 0
        self.installed = program  # the binary that a new machine gets
        self.limits = ""
        self.ran_ahead = False  # all clocks have been ahead together, which alone excuses a plant's time in the future
        self.schedule = ""  # the [backup] section of every node, once there is one
        self.scheduled = self.directory / "scheduled"
        self.owners: dict[pathlib.Path, str] = {}  # of the backups that were seen there
        self.token = ""
        self.trusted = self.directory / "trusted.pem"  # the CAs that clients trust
        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.directory / "faulty.so", ROOT / "tests/chaos/faulty.c", "-ldl"], check=True)

    def close(self) -> None:
        for machine in self.machines.values():
            machine.kill()

    def wait(self, kind: str, obstacle: Callable[[], str | None]) -> None:
        """Poll until there is no obstacle. Fails with the last one, or as soon as a node exits by itself."""
        begin = max([time.monotonic(), *(machine.paused_until for machine in self.machines.values())])
        deadline, pause_s = begin + self.patience_s, 0.05
        while True:
            self.watch_processes()
            if not (found := obstacle()):
                return
            if time.monotonic() > deadline:
                raise Failure(kind, found)
            time.sleep(pause_s)
            pause_s = min(2 * pause_s, 0.5)

    def watch_processes(self) -> None:
        for machine in self.machines.values():
            if machine.paused_until and time.monotonic() > machine.paused_until:
                machine.signal(signal.SIGCONT)
                machine.paused_until = 0.0
            if machine.process and (code := machine.process.poll()) is not None:
                if machine.leaving and (machine.data / "removed").exists():
                    continue  # it has missed its removal, and was told of it
                tail = "\n".join(machine.log.read_text(errors="replace").splitlines()[-5:])
                raise Failure("a node exited", f"node {machine.number}, with {code}:\n{tail}")

    def reachable(self) -> list[Machine]:
        return [machine for machine in list(self.machines.values()) if machine.available and not machine.leaving]

    def request(self, machine: Machine, path: str, body: Any = None, headers: dict[str, str] | None = None) -> Response:
        """One GET, or one POST if there is a body."""
        sent = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"} | (headers or {})
        try:
            tls = ssl.create_default_context(cafile=self.trusted)
            with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", machine.port, timeout=15, context=tls)) as connection:
                connection.request("GET" if body is None else "POST", path, encoded(body) or None, sent)
                got = connection.getresponse()
                return Response({}, got.read(), got.status)
        except (OSError, http.client.HTTPException) as error:
            return Response({}, encoded({"detail": str(error)}), 0)

    def get(self, path: str, machine: Machine | None = None) -> Json:
        responses = []

        def obstacle() -> str | None:
            asked = machine or random.choice(self.reachable())
            responses.append(got := self.request(asked, path))
            return None if got.status == 200 else f"GET {path} at node {asked.number}: {got.status} {got.body.decode()}"

        self.wait("a read fails", obstacle)
        return responses[-1].json

    def post(self, path: str, body: Json) -> None:
        def obstacle() -> str | None:
            got = self.request(random.choice(self.reachable()), path, body, {"Idempotency-Key": key})
            return None if got.status == 200 else f"POST {path}: {got.status} {got.body.decode()}"

        key = str(uuid.uuid4())
        self.wait("a command of the manual fails", obstacle)

    def placements(self) -> dict[str, Json]:
        return {plant["plant"]: plant for plant in self.get("/v1/cluster")["plants"]}

    def attempt(self, *arguments: object, on: Machine | None = None, stdin: str = "") -> "subprocess.CompletedProcess[str]":
        """Run `millrace` once on a machine, with the operator's credentials."""
        machine = on or random.choice(self.reachable())
        env = os.environ | {"MILLRACE_CONFIG_DIR": str(machine.etc), "MILLRACE_DATA_DIR": str(machine.data)}
        if machine.number:
            env |= {"MILLRACE_URL": machine.url, "MILLRACE_TOKEN": self.token, "MILLRACE_CA_FILE": str(self.trusted)}
        words = [str(argument) for argument in arguments]
        with subprocess.Popen(tied(machine.program, *words), env=env, cwd=self.directory, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            output, errors = self.finish(process, stdin, shlex.join(words))
        self.trace(f"node {machine.number}$ millrace {shlex.join(words)} -> {process.returncode}\n{output}{errors}".strip())
        return subprocess.CompletedProcess(words, process.returncode, output, errors)

    def finish(self, process: "subprocess.Popen[str]", stdin: str | None, command: str) -> tuple[str, str]:
        """Wait for a command, and end pauses meanwhile, because it may be waiting for a paused node."""
        deadline = time.monotonic() + 2 * self.patience_s
        try:
            while time.monotonic() < deadline:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    return process.communicate(stdin, timeout=0.5)
                stdin = None
                self.watch_processes()
            raise Failure("a command of the manual hangs", f"millrace {command}")
        finally:
            process.kill()

    def run(self, *arguments: object, on: Machine | None = None, stdin: str = "", unless: str | None = None) -> str:
        """Repeat a command until it succeeds or its error matches `unless`. Returns its output, then its messages."""
        results = []

        def obstacle() -> str | None:
            results.append(done := self.attempt(*arguments, on=on, stdin=stdin))
            if done.returncode == 0 or (unless and re.search(unless, done.stderr)):
                return None
            return f"`millrace {shlex.join(done.args)}` exits with {done.returncode}: {done.stderr.strip()}"

        self.wait("a command of the manual fails", obstacle)
        return results[-1].stdout + results[-1].stderr

    def doctor(self) -> tuple[int, list[Json]]:
        """The exit code, and the faults. Of the warnings, the operator acts only on a plant's wrong time."""
        done = self.attempt("cluster", "doctor", "-o", "json")
        report = json.loads(done.stdout) if done.stdout else {"findings": [{"detail": done.stderr, "command": ""}]}
        return done.returncode, report["findings"] + [one for one in report.get("warnings", []) if one.get("code") == "plant_time_ahead"]

    def add_machine(self, region: str, port: int | None = None, backup: pathlib.Path | None = None) -> Machine:
        """Run `init` on the first machine and `join` on the others. The node is not started."""
        self.machines_made += 1
        directory = self.directory / f"machine-{self.machines_made}"
        machine = Machine(directory, port or port_of_machine(self.machines_made), region, self.installed)
        where = ["--region", region, "--address", f"127.0.0.1:{machine.port}"]
        if self.token and not backup:
            invitation = self.run("cluster", "invite").split()[0]
            output = self.run("join", "-", *where, on=machine, stdin=invitation)
        else:
            origin = ["--from-backup", str(backup), "--key", "backup.key"] if backup else ["--name", "works"]
            output = self.run("init", *origin, *where, on=machine)
            self.token = re.findall(r"MILLRACE_TOKEN='?([^'\n]+)", (machine.etc / "operator.env").read_text())[0]
            self.trust((machine.etc / "ca.pem").read_text())
        machine.config.write_text(machine.config.read_text().replace("[limits]\n", f"[limits]\n{self.limits}") + self.schedule)
        machine.number = int(re.findall(r"Node (\d+) of cluster", output)[0])
        self.machines[machine.number] = machine
        return machine

    def trust(self, text: str) -> None:
        certificates = re.findall(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n", text, re.DOTALL)
        (new := self.trusted.with_suffix(".new")).write_text("".join(certificates))
        new.replace(self.trusted)

    def offers(self, word: str, *command: str) -> bool:
        """Whether the installed release has a subcommand or an option."""
        return word in subprocess.run([self.installed, *command, "--help"], capture_output=True, text=True, check=True).stdout.split()

    def start(self, *machines: Machine) -> None:
        """Start the nodes and wait until they listen. Readiness may depend on nodes that are still down."""
        for machine in machines:
            machine.start()
        for machine in machines:
            self.wait_for(machine, "/healthz")

    def wait_for(self, machine: Machine, path: str) -> None:
        def obstacle() -> str | None:
            got = self.request(machine, path)
            return None if got.status == 200 else f"node {machine.number}: {path} returns {got.status} {got.body.decode()}"

        self.wait("a node does not get ready", obstacle)

    def stop(self, machine: Machine) -> None:
        """What `systemctl stop millrace` does."""
        process, machine.process = machine.process, None
        assert process
        try:
            process.terminate()
            self.wait("a node does not stop", lambda: f"node {machine.number}" if process.poll() is None else None)
        finally:
            process.kill()
        if process.returncode != 0:
            raise Failure("a node does not stop", f"node {machine.number} exits with {process.returncode} after SIGTERM")

    def destroy(self, machine: Machine) -> None:
        """The machine and its disk are gone. Only its log is kept."""
        machine.kill()
        del self.machines[machine.number]
        shutil.rmtree(machine.data)
