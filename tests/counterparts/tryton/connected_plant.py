"""A Millrace cluster whose plant uses a real Tryton as its ERP."""

import contextlib
import dataclasses
import pathlib
import sys
import tempfile
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import counterparts  # noqa: F401
from erp_plant import PLANT, ErpPlant, exit_code, expect, tell
from millrace_cluster import PATIENCE_S, PROGRAM, Cluster, Request, Stub
from pump_company import Company
from tryton_server import DATABASE, DIRECT, PASSWORD, Server

__all__ = ["PLANT", "Plant", "Reply", "connected_plant", "exit_code", "expect", "tell", "writes"]
Reply = tuple[Any, ...] | None
Proxy = Callable[[Request, Callable[[], Reply]], Reply]  # gets a request and a function that passes it on to Tryton


def writes(request: Request) -> bool:
    method: str = request.json["method"]
    return method.startswith("model.") and not method.endswith(".search_read")


def forward(server: Server, request: Request) -> Reply:
    headers = {name: value for name, value in request.headers.items() if name in ("authorization", "content-type")}
    try:
        with DIRECT.open(urllib.request.Request(server.url + request.path, request.body, headers), timeout=PATIENCE_S) as response:
            return response.status, response.read(), {"Date": response.headers["Date"]}
    except urllib.error.HTTPError as error:
        return error.code, error.read()
    except OSError:
        return None


@dataclasses.dataclass
class Plant(ErpPlant):
    server: Server
    erp: Company

    def release_pumps(self, quantity: int) -> tuple[int, str]:
        production, number = self.erp.plan_pumps(quantity)
        self.erp.clerk.press("production", production, "wait")
        self.wait_for(f"orders/{number}", life="released", dispatch="dispatched")
        return production, number


@contextlib.contextmanager
def connected_plant(nodes: int, proxy: Proxy | None = None, program: str = PROGRAM, **settings: str) -> Iterator[Plant]:
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="millrace-tryton-")))
        server = stack.enter_context(contextlib.closing(Server(directory)))
        erp, url = Company(server), server.url
        if proxy:
            intercept: Proxy = proxy
            url = stack.enter_context(Stub(lambda request: intercept(request, lambda: forward(server, request)))).url
        plant = Plant(stack.enter_context(Cluster(nodes, program=program, env={"MILLRACE_SECRET_TRYTON": PASSWORD})), server, erp)
        plant.cluster.commission(PLANT, "UTC")
        plant.add_endpoint("erp", "tryton", url=url, database=DATABASE, username="millrace", password="tryton",
                           **{"poll_interval_ms": "1000"} | settings)
        try:
            yield plant
        except AssertionError:
            print(plant.diagnosis(server.log), file=sys.stderr)
            raise
