"""New nodes with stand-ins for their external systems, and the counters that the workloads read."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import time
from collections.abc import Iterator, Sequence
from typing import Any

from booking_server import BookingServer
from millrace_cluster import Cluster, eventually

SETTLED_S = 14  # balancing starts when a node has been up for 10 s, and takes a step every 2 s


@dataclasses.dataclass(frozen=True)
class Setup:
    program: str  # the nodes' binary
    generator: str  # the load generator's binary, the same on both sides of a comparison
    seconds: float
    batch: int = 100
    nodes: int = 1
    settings: str = ""  # TOML for every node
    via: str = "native"  # or "http", with one command in flight on each of 256 connections
    is_typical: bool = False  # orders have 8 operations and 30 components, and HTTP requests get the default response


@dataclasses.dataclass
class Deployment:
    setup: Setup
    cluster: Cluster
    systems: dict[str, BookingServer]

    def load(self, workload: str, *arguments: object, check: bool = True) -> Any:
        """Runs `millrace bench` against the first node: 16 plants, 1,000 orders, 256 commands in flight."""
        node = self.cluster.live
        client = re.findall(r'\[client_port\]\s+address = "(.*)"', node.config.read_text())[0]
        command = [self.setup.generator, "bench", workload, "--http", f"127.0.0.1:{node.port}", "--client", client, "--json"]
        if self.setup.via == "http":
            command += ["--via", "http", "--connections", "256"]
        if self.setup.is_typical:
            command += ["--operations", "8", "--components", "30", "--full-response"]
        done = subprocess.run([*command, *map(str, arguments)], capture_output=True, text=True, check=False)
        if not done.stdout or check and done.returncode != 0:
            raise RuntimeError(f"the load generator failed: {done.stderr}")
        return json.loads(done.stdout)

    def prepare_orders(self) -> None:
        """The generator has no mode for set-up alone, and fails a run that is too short for any response."""
        self.load("commands", "--seconds", 0.1, "--warm-up", 0, "--in-flight", 1, check=False)
        self.drain()

    def confirm(self, seconds: float) -> tuple[int, float]:
        """Sends confirmations for that long. Returns their number, and the time until the ERP had booked each of them once."""
        erp = self.systems["erp"]
        booked, sent, started = len(erp.documents), self.commands_received(), time.monotonic()
        # The generator's exit code is also bad if a short burst ends before its first response.
        outcome = self.load("commands", "--prepared", "--warm-up", 0, "--seconds", seconds, check=False)
        assert outcome["refused"] == outcome["violations"] == 0, outcome
        count = self.commands_received() - sent
        eventually("the ERP has every confirmation", lambda: len(erp.documents) - booked >= count)
        self.drain()
        assert len(erp.documents) - booked == count, f"{count} confirmations, but {len(erp.documents) - booked} bookings"
        return count, erp.last_booking - started

    def await_checkpoints(self) -> None:
        def stored() -> bool:
            plants = [plant for node in self.cluster.nodes for plant in node.request("GET", "/v1/plants").json["items"]]
            return all(plant["checkpoint"] >= plant["applied"] for plant in plants)

        eventually("every replica has stored a checkpoint", stored)

    def metrics(self, *names: str) -> list[int]:
        """The sums over all nodes and labels. One request serves all names, because rendering the page costs the nodes processor time."""
        text = "\n".join(node.request("GET", "/metrics").body.decode() for node in self.cluster.nodes)
        return [sum(map(int, re.findall(rf"^millrace_{name}(?:{{.*}})? (\d+)", text, re.M))) for name in names]

    def metric(self, name: str) -> int:
        return self.metrics(name)[0]

    def commands_received(self) -> int:
        return self.metric("command_outcomes_total" if self.setup.via == "http" else "client_port_commands_total")

    def drain(self) -> None:
        """Waits until the outboxes are empty and the plants write no more entries."""
        def idle() -> bool:
            applied, *waiting = self.metrics("plant_applied_index", "outbox_depth", "plant_commands_in_flight")
            return not any(waiting) and applied == self.metric("plant_applied_index")

        eventually("all deliveries are acknowledged", idle)

    def cpu_seconds(self) -> float:
        stats = [pathlib.Path(f"/proc/{node.process.pid}/stat").read_text() for node in self.cluster.nodes if node.process]
        return sum(int(ticks) for stat in stats for ticks in stat.rpartition(")")[2].split()[11:13]) / os.sysconf("SC_CLK_TCK")

    def stop(self) -> tuple[float, float]:
        """CPU seconds of all nodes and mean bytes of one, after the final checkpoint. The write-ahead log is reused and not counted."""
        processes = [node.process for node in self.cluster.nodes if node.process]
        for process in processes:
            process.terminate()
        for process in processes:
            os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)  # keeps its counters in /proc
        stored = sum(file.stat().st_size for node in self.cluster.nodes
                     for pattern in ("*/data.mdb", "messages/*") for file in node.data.glob(pattern))
        return self.cpu_seconds(), stored / self.setup.nodes


def terms(sites: Sequence[Deployment]) -> list[int]:
    """The term of every plant. It grows with each change of leader."""
    return [max(replica["term"] for replica in plant["replicas"]) for site in sites for plant in site.cluster.get("/v1/cluster")["plants"]]


def await_settled_leaders(sites: Sequence[Deployment]) -> None:
    def unchanged() -> bool:
        before = terms(sites)
        time.sleep(SETTLED_S)
        return terms(sites) == before

    if any(site.setup.nodes > 1 for site in sites):
        eventually("leadership has settled", unchanged)


@contextlib.contextmanager
def prepared(setup: Setup, *systems: str) -> Iterator[Deployment]:
    """The nodes are configured, but not started."""
    with contextlib.ExitStack() as stack:
        servers = {system: stack.enter_context(contextlib.closing(BookingServer())) for system in systems}
        settings = "".join(f'[[endpoints]]\nsystem = "{system}"\nurl = "http://127.0.0.1:{server.port}"\nbatch = {setup.batch}\n'
                           for system, server in servers.items())
        cluster = stack.enter_context(contextlib.closing(Cluster(setup.nodes, settings + setup.settings, setup.program)))
        yield Deployment(setup, cluster, servers)


@contextlib.contextmanager
def deployed(setup: Setup, *systems: str) -> Iterator[Deployment]:
    with prepared(setup, *systems) as site:
        site.cluster.start()
        yield site
