"""A Millrace plant that is connected to an ERP through a proxy, and what an operator can read there."""

import contextlib
import http.client
import pathlib
import tempfile
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

from erp_interface import Erp
from millrace_cluster import PATIENCE_S, PROGRAM, Cluster, Request, Response, Stub, eventually
from write_faults import Faults, Reply

PLANT = "hamburg"
ENDPOINT = f"/v1/plants/{PLANT}/endpoints/erp"


class Site:
    def __init__(self, erp: Erp, cluster: Cluster, faults: Faults) -> None:
        self.erp, self.cluster, self.faults = erp, cluster, faults
        self.intercept: Callable[[Request, Callable[[], Reply]], Reply] = faults

    def forward(self, request: Request) -> Reply:
        address = urllib.parse.urlsplit(self.erp.url).netloc
        with self.erp.serving(request), contextlib.closing(http.client.HTTPConnection(address, timeout=PATIENCE_S)) as connection:
            try:
                connection.request(request.method, request.path, request.body or None, request.headers)
                got = connection.getresponse()
                framing = ("content-length", "transfer-encoding", "connection")
                return got.status, got.read(), {name.title(): value for name, value in got.getheaders() if name.lower() not in framing}
            except (OSError, http.client.HTTPException):
                return None

    def command(self, system: str, path: str, /, **body: Any) -> Response:
        return self.cluster.command(system, PLANT, path, body)

    def state(self, actor: str) -> dict[str, Any]:
        return dict(self.cluster.state(PLANT, actor))

    def stock(self, lot: str) -> int:
        return sum(int(line["quantity"]) for line in self.state(f"batches/{lot}").get("stock", []))

    def rows(self, path: str) -> list[dict[str, Any]]:
        """The child rows of an actor, or none if it does not exist."""
        if not self.state(path.rpartition("/")[0]):
            return []
        return [item["row"] for item in self.cluster.items(f"/v1/plants/{PLANT}/{path}?limit=100")]

    def recall(self, lot: str) -> dict[str, Any]:
        """Also makes the input catch up. Empty if Millrace does not have the lot."""
        return dict(self.cluster.get(f"/v1/views/recall?plant={PLANT}&batch={lot}") or {})

    def catch_up(self) -> None:
        """Waits for a complete poll that starts after this call."""
        path = f"/v1/views/recall?plant={PLANT}&supplier_lot=none"
        eventually("the input catches up", lambda: bool(self.cluster.get(path)["inputs"][0]["current"]))

    def kept_records(self) -> list[dict[str, Any]]:
        return [record | self.cluster.get(f"{ENDPOINT}/rejected/{record['id']}")
                for record in self.cluster.items(f"{ENDPOINT}/rejected?limit=100")]

    def problems(self) -> list[dict[str, Any]]:
        """Exceptions, dead letters and kept records."""
        lists = (self.cluster.items(f"/v1/{name}?plant={PLANT}") for name in ("exceptions", "deadletters"))
        return [item for items in lists for item in items] + self.kept_records()

    def end_cancelled_orders(self) -> None:
        """A planner has cancelled an order with reports. The kept record would make every recall incomplete, so follow its advice."""
        for record in self.cluster.items(f"{ENDPOINT}/rejected?limit=100"):
            if record.get("code") == "order.has_reports":
                order = record["reason"].removeprefix("order ").partition(",")[0]
                if self.command("erp", f"orders/{order}/complete-technically").status == 200:
                    self.command("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="completed technically")

    def outbox(self) -> dict[str, Any]:
        return dict(self.cluster.get(f"/v1/endpoints/{PLANT}/erp") or {})

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Deliveries wait, and the input goes on."""
        path = f"/v1/endpoints/{PLANT}/erp/pause"
        assert self.cluster.request("POST", path, {"until": "2090-01-01T00:00:00Z", "reason": "test"}).status == 200
        try:
            yield
        finally:
            self.cluster.request("POST", path, {})

    def kill_leader_soon(self) -> None:
        self.restart_nodes()
        self.faults.kill_soon(self.cluster.leader(PLANT))

    def restart_nodes(self) -> None:
        with self.faults.lock:
            self.faults.victim = None
        for node in self.cluster.nodes:
            if not node.running:
                assert node.process and node.process.returncode == -9, f"node {node.number} exited:\n{node.log.read_text()[-4000:]}"
                node.start()
                node.wait_ready()


@contextlib.contextmanager
def connected_site(start_erp: Callable[[pathlib.Path], Erp], nodes: int = 1, loss: float = 0, seed: int = 0, program: str = PROGRAM,
                   node_settings: str = "", **settings: str) -> Iterator[Site]:
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="millrace-erp-")))
        erp = stack.enter_context(contextlib.closing(start_erp(directory)))

        def relay(request: Request) -> Reply:
            proxy.requests.clear()
            return site.intercept(request, lambda: site.forward(request))

        proxy = stack.enter_context(Stub(relay))
        site = Site(erp, stack.enter_context(Cluster(nodes, node_settings, program, erp.secrets)), Faults(erp.is_write, loss, seed))
        site.cluster.commission(PLANT, "UTC")
        settings = erp.settings() | {"url": proxy.url, "poll_interval_ms": "5000", "verify_interval_s": "15"} | settings
        settings = {name: value for name, value in settings.items() if value}  # an older program lacks some
        got = site.command("ops", "endpoints", name="erp", system="erp", connector=erp.connector, settings=settings)
        assert got.status in (200, 201), got
        yield site
