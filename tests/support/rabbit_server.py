"""A real RabbitMQ with every port on loopback. A start costs about 7 s of processor time, so share one among tests.

    with RabbitServer() as rabbit:
        settings = rabbit.settings() | {"send_to": rabbit.queue("out"), "receive_from": rabbit.queue("in")}
        rabbit.send("in", b"<Order/>", id="1")
        bodies = [message["body"] for message in rabbit.take("out")]

The nodes need the environment `SECRETS`. Installing Debian's packages would start services on every interface, so they are only
unpacked, into build/rabbitmq. MILLRACE_RABBITMQ names another installation's prefix, such as one from conda-forge.
"""

import fcntl
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import threading
from typing import Any

from access_tools import make_certificate
from file_servers import output_of
from millrace_cluster import ROOT, encoded, eventually, free_port, launch, tied

USER, PASSWORD, OTHER_HOST = "millrace", "rabbit-s3cret", "plant"
SECRETS = {"MILLRACE_SECRET_RABBIT": PASSWORD}
HEARTBEAT_S = 2
UNPACKED = ROOT / "build/rabbitmq"


def unpack(work: pathlib.Path) -> None:
    """Put RabbitMQ and its Erlang into work/root."""
    needed = output_of("apt-cache", "depends", "--recurse", "--important", "rabbitmq-server")
    output_of("apt-get", "-qq", "download", "rabbitmq-server", *re.findall(r"(?m)^erlang-(?!base-hipe)\S+", needed), cwd=str(work))
    for package in work.glob("*.deb"):
        output_of("dpkg-deb", "--extract", package, work / "root")
    script = work / "root/usr/lib/erlang/bin/erl"
    script.write_text(script.read_text().replace("/usr/lib/erlang", f"{UNPACKED}/usr/lib/erlang"))


def installation() -> tuple[pathlib.Path, str]:
    """The folder that has sbin and plugins, and a PATH that has its Erlang. The first call downloads them."""
    if prefix := os.environ.get("MILLRACE_RABBITMQ"):
        return pathlib.Path(prefix, "lib/rabbitmq"), f"{prefix}/bin:{os.environ['PATH']}"
    UNPACKED.parent.mkdir(exist_ok=True)
    with open(f"{UNPACKED}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not UNPACKED.is_dir():
            with tempfile.TemporaryDirectory(dir=UNPACKED.parent) as work:
                unpack(pathlib.Path(work))
                os.rename(f"{work}/root", UNPACKED)
    return next(UNPACKED.glob("usr/lib/rabbitmq/lib/rabbitmq_server-*")), f"{UNPACKED}/usr/lib/erlang/bin:{os.environ['PATH']}"


class RabbitServer:
    """It has the virtual hosts "/" and OTHER_HOST. Its certificate is for the name localhost."""

    def __init__(self) -> None:
        self.home, path = installation()
        self.version = int(next((self.home / "plugins").glob("rabbit-*")).name.split("-")[1].split(".")[0])
        self.directory = folder = pathlib.Path(tempfile.mkdtemp(prefix="millrace-rabbit-"))
        self.port, self.tls_port, mapper_port = free_port(), free_port(), free_port()
        self.ca_file, self.lock = str(folder / "ca.crt"), threading.Lock()
        self.configure()
        self.env = os.environ | {
            "PATH": path, "HOME": str(folder), "ERL_EPMD_PORT": str(mapper_port), "RABBITMQ_NODENAME": "test@localhost",
            "RABBITMQ_DIST_PORT": str(free_port()), "RABBITMQ_CONFIG_FILE": f"{folder}/rabbitmq.conf",
            "RABBITMQ_CONF_ENV_FILE": f"{folder}/none", "RABBITMQ_PLUGINS_DIR": f"{self.home}/plugins",
            "RABBITMQ_ENABLED_PLUGINS_FILE": f"{folder}/plugins", "RABBITMQ_MNESIA_BASE": f"{folder}/db",
            "RABBITMQ_LOG_BASE": str(folder), "RABBITMQ_PID_FILE": f"{folder}/pid",
            "RUNNING_UNDER_SYSTEMD": "true",  # the script then becomes the server, which so ends with this thread
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+S 1 +sbwt none -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}"}
        self.mapper = launch(["epmd", "-address", "127.0.0.1", "-port", mapper_port], folder / "epmd.log", self.env)
        command = tied("/usr/bin/python3", "-B", str(ROOT / "tests/support/amqp_peer.py"), str(self.port), USER, PASSWORD)
        self.peer = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.start()

    def configure(self) -> None:
        folder, hosts = self.directory, ("/", OTHER_HOST)
        make_certificate(folder, "ca")
        make_certificate(folder, "localhost", "ca")
        (folder / "plugins").write_text("[rabbitmq_amqp1_0]." if self.version < 4 else "[].")
        (folder / "definitions.json").write_text(json.dumps({
            "users": [{"name": USER, "password": PASSWORD, "tags": ""}], "vhosts": [{"name": host} for host in hosts],
            "permissions": [{"user": USER, "vhost": host, "configure": ".*", "write": ".*", "read": ".*"} for host in hosts]}))
        (folder / "rabbitmq.conf").write_text(
            f"listeners.tcp.1 = 127.0.0.1:{self.port}\nlisteners.ssl.1 = 127.0.0.1:{self.tls_port}\n"
            f"distribution.listener.interface = 127.0.0.1\nheartbeat = {HEARTBEAT_S}\nload_definitions = {folder}/definitions.json\n"
            f"ssl_options.cacertfile = {self.ca_file}\nssl_options.certfile = {folder}/localhost.crt\n"
            f"ssl_options.keyfile = {folder}/localhost.key\nssl_options.verify = verify_none\n")

    def start(self) -> None:
        log = self.directory / "output"
        log.write_text("")
        self.process = launch([self.home / "sbin/rabbitmq-server"], log, self.env)

        def is_ready() -> bool:
            assert self.process.poll() is None, log.read_text()
            return "completed with" in log.read_text()

        eventually("RabbitMQ has started", is_ready, 600)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def close(self) -> None:
        for process in (self.process, self.mapper, self.peer):
            process.kill()
            process.communicate()
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self) -> "RabbitServer":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def settings(self, tls: bool = False) -> dict[str, str]:
        """Those of an endpoint's connection. The password is the name of a secret in `SECRETS`."""
        logon = {"username": USER, "password": "rabbit"}
        if tls:
            return logon | {"host": "localhost", "port": str(self.tls_port), "ca_file": self.ca_file}
        return logon | {"host": "127.0.0.1", "port": str(self.port), "tls": "false"}

    def call(self, *call: Any) -> Any:
        assert self.peer.stdin and self.peer.stdout
        with self.lock:
            print(json.dumps(call), file=self.peer.stdin, flush=True)
            outcome = json.loads(self.peer.stdout.readline())
        assert "error" not in outcome, outcome
        return outcome["result"]

    def address(self, queue: str) -> str:
        return f"/amq/queue/{queue}" if self.version < 4 else f"/queues/{queue}"

    def queue(self, name: str, arguments: dict[str, Any] | None = None, host: str = "/") -> str:
        """Declare a durable queue, and return its address."""
        self.call("declare", host, name, arguments or {})
        return self.address(name)

    def status(self, queue: str, host: str = "/") -> Any:
        """The number of its `consumers`, and of the messages that are `ready`, which no consumer holds."""
        return self.call("status", host, queue)

    def send(self, queue: str, body: Any, section: str = "data", host: str = "/", **properties: Any) -> None:
        """Send over AMQP 1.0. `section` is data, value or sequence, and `properties` are those of a proton.Message."""
        self.call("send", host, self.address(queue), encoded(body).decode("latin-1") if section == "data" else body, section, properties)

    def publish(self, queue: str, bodies: list[Any], host: str = "/") -> None:
        """Send many messages without ids over AMQP 0-9-1."""
        self.call("publish", host, queue, [encoded(body).decode("latin-1") for body in bodies])

    def take(self, queue: str, host: str = "/") -> list[dict[str, Any]]:
        """Remove and return the messages that are ready, with their properties. A data section's `body` is bytes."""
        taken = self.call("take", host, self.address(queue), queue)
        return [one | {"body": one["body"].encode("latin-1")} if one["section"] == "data" else one for one in taken]
