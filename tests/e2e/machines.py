"""Machines for tests that set nodes up with `millrace init` and `join`.

Each machine is a directory and a loopback address. `systemctl` is played from the packaged unit.
"""

import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import unittest
import uuid

from millrace_cluster import PATIENCE_S, PROGRAM, ROOT, eventually, free_port, launch

UNIT = (ROOT / "cmake/package/millrace.service").read_text()
SUBNET = "127.{}.{}.".format(*divmod(free_port(), 256))  # no other test holds this number


def until_done(machine, line):
    eventually(line, lambda: machine.shell(line).returncode == 0)


class Machine:
    def __init__(self, number):
        self.temporary = tempfile.TemporaryDirectory(prefix="millrace-")
        self.root, self.ip, self.process = pathlib.Path(self.temporary.name), f"{SUBNET}{number}", None
        self.etc, self.data = self.root / "etc", self.root / "data"
        (self.root / "millrace").symlink_to(PROGRAM)
        self.env = {"PATH": f"{self.root}:{os.environ['PATH']}", "MILLRACE_CONFIG_DIR": str(self.etc), "MILLRACE_DATA_DIR": str(self.data)}
        self.sourced = ""

    def localized(self, line):
        return line.replace("10.1.0.", SUBNET).replace("/etc/millrace", str(self.etc))

    def shell(self, line):
        command = ["sh", "-ec", self.localized(self.sourced + line)]
        return subprocess.run(command, env=self.env, cwd=self.root, capture_output=True, text=True)

    def type(self, line):
        if line == "systemctl enable --now millrace":
            return self.start()
        if line == "systemctl reload millrace":
            assert "ExecReload=kill -HUP $MAINPID" in UNIT
            return self.process.send_signal(signal.SIGHUP)
        if line == "millrace cluster doctor":
            return eventually("the cluster is healthy", lambda: self.shell(line).returncode == 0)
        done = self.shell(line)
        assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"
        if line.startswith(". "):
            self.sourced += f"{line}\n"
        return done.stdout.strip()

    def start(self, *options):
        command = self.localized(re.search("^ExecStart=(.*)", UNIT, re.M)[1]).split()
        name = str(uuid.uuid4())
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notify:
            notify.bind(f"\0{name}")
            notify.settimeout(PATIENCE_S)
            self.process = launch([*command, *options], self.root / "log", self.env | {"NOTIFY_SOCKET": f"@{name}"})
            while b"READY=1" not in notify.recv(4096):
                pass

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def stop(self):
        self.process.terminate()
        assert self.process.wait(PATIENCE_S) == 0, self.log()

    def log(self):
        return (self.root / "log").read_text()

    def json(self, line):
        """The output of a command as JSON, whatever its exit code; {} if there is none."""
        return json.loads(self.shell(f"{line} -o json").stdout or "{}")

    def close(self):
        self.kill()
        self.temporary.cleanup()

    def files(self):
        return {path: path.read_bytes() for path in self.etc.glob("*")}


class Machines(unittest.TestCase):
    def machine(self, number):
        made = Machine(number)
        self.addCleanup(made.close)
        return made

    def create(self, number, address=None):
        """A running first node, whose shell has the operator's credentials."""
        first = self.machine(number)
        first.type(f"millrace init --region eu --address {address or first.ip}")
        first.start()
        first.type(". /etc/millrace/operator.env")
        # The node creates this plant after it has started. A backup from before that lacks it, and the doctor says so.
        eventually("enterprise exists", lambda: re.search(r"^enterprise .* serving", first.shell("millrace cluster status").stdout, re.M))
        return first

    def join(self, member, number, address=None):
        """One more running node. Its shell uses the operator's token with its own node."""
        new = self.machine(number)
        invitation = eventually("an invitation", lambda: member.shell("millrace cluster invite").stdout.strip())
        new.type(f"millrace join {invitation} --region eu --address {address or new.ip}")
        new.start()
        new.sourced = f"export MILLRACE_URL=https://{address or new.ip}:8480 MILLRACE_CA_FILE={new.etc}/ca.pem\n"
        new.sourced += f"export MILLRACE_TOKEN={member.type('echo $MILLRACE_TOKEN')}\n"
        eventually("the new node knows the operator", lambda: new.shell("millrace client list").returncode == 0)
        return new

    def refused(self, machine, line, message, exit_code):
        before = machine.files()
        done = machine.shell(line)
        self.assertIn(message, done.stderr)
        self.assertEqual(done.returncode, exit_code)
        self.assertEqual({path: text for path, text in machine.files().items() if text}, {p: t for p, t in before.items() if t})
