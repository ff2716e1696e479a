#!/usr/bin/env python3
"""Steady load on three nodes with short retention. Fails if a node's memory or journal keeps growing.

One plant makes whole orders, with ERP, MES and QMS bound. Another polls the SAP simulator, and holds and releases its lots,
which are verified every 15 s. Usage: ./mill bench steady_load [--minutes 60]
"""

import argparse
import contextlib
import dataclasses
import itertools
import pathlib
import re
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
import counterparts  # noqa: E402, F401
import life_cycles  # noqa: E402
from erp_site import PLANT, Site, connected_site  # noqa: E402
from millrace_cluster import Cluster, Node, Stub, eventually  # noqa: E402
from sap_erp import SapErp  # noqa: E402

FACTORY = "lyon"
LIMITS = "[limits]\njournal_bytes = 1000000\nwindow_ids = 1000\nresident_bytes_max = 16777216\nmessage_log_bytes = 8000000\n"
ROUND_S, ORDERS_A_ROUND, OPEN_HOLDS = 2.0, 4, 30
GROWTH_MAX = 1.1  # of the last quarter over the second; the first fills caches and budgets


@dataclasses.dataclass
class Sample:
    memory_mb: float
    journal_mb: float


def sample(node: Node) -> Sample:
    assert node.process and node.running, node.log.read_text()[-4000:]
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return Sample(int(re.findall(r"RssAnon:\s+(\d+)", status)[0]) / 1024, (node.data / "journal/data.mdb").stat().st_size / 2**20)


def make_orders(cluster: Cluster, round_number: int) -> None:
    names = [f"O{round_number}-{n}" for n in range(ORDERS_A_ROUND)]
    for stage in zip(*(life_cycles.steps(name, n) for n, name in enumerate(names))):
        bulk = [{"address": f"{FACTORY}/{kind}/{name}", "command": command, "body": body, "idempotency_key": f"{name}-{kind}-{command}"}
                for name, (_, kind, command, body) in zip(names, stage)]
        got = cluster.request("POST", f"/v1/plants/{FACTORY}/commands", bulk, stage[0][0])
        assert got.status == 200 and all(result["status"] in (200, 202) for result in got.json["results"]), got.body[:1000]


def hold_and_release(site: Site, round_number: int) -> None:
    """A lot arrives, an earlier one is held, and a still earlier one is released."""
    site.erp.receive("M", f"L{round_number}", 10)
    if (held := round_number - 10) >= 0:
        eventually("the lot has arrived", lambda: site.stock(f"L{held}"))
        assert site.command("qms", f"batches/L{held}/place-hold", hold=f"H{held}", reason="soak").status == 200
    if (released := held - OPEN_HOLDS) >= 0:
        eventually("the hold is enforced", lambda: site.state(f"holds/H{released}").get("status") == "enforced")
        assert site.command("qms", f"batches/L{released}/release-hold", hold=f"H{released}", reason="soak").status == 200


def report(cluster: Cluster, samples: list[list[Sample]]) -> bool:
    quarter, is_flat = len(samples) // 4, True
    for index, node in enumerate(cluster.nodes):
        for figure in ("memory_mb", "journal_mb"):
            medians = [statistics.median(getattr(row[index], figure) for row in samples[n * quarter:(n + 1) * quarter]) for n in range(4)]
            is_flat &= medians[3] <= GROWTH_MAX * medians[1]
            print(f"node {node.number} {figure:10} by quarter:", *(f"{value:7.1f}" for value in medians))
    for plant in (PLANT, FACTORY):
        first = cluster.get(f"/v1/audit?plant={plant}&limit=1").get("truncated", {}).get("first", 1)
        last = max(log["last"] for log in cluster.get("/v1/cluster/logs")["plants"] if log["plant"] == plant)
        print(f"{plant}: the journal keeps entries {first} to {last}")
        is_flat &= first > last / 2
    return is_flat


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory of the millrace binary")
    parser.add_argument("--minutes", type=float, default=60)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        site = stack.enter_context(connected_site(SapErp, 3, program=f"{options.build}/millrace", node_settings=LIMITS))
        receiver = stack.enter_context(Stub(lambda _: (200, {"document": "D"})))
        site.erp.add_product("M")
        site.cluster.commission("enterprise")
        life_cycles.prepare(site.cluster, FACTORY)
        for system in ("erp", "mes", "qms"):
            endpoint = {"name": system, "system": system, "connector": "rest", "settings": {"url": receiver.url}}
            assert site.cluster.command("ops", FACTORY, "endpoints", endpoint).status in (200, 201)
        samples, start = [], time.monotonic()
        for round_number in itertools.takewhile(lambda _: time.monotonic() < start + 60 * options.minutes, itertools.count()):
            make_orders(site.cluster, round_number)
            hold_and_release(site, round_number)
            receiver.requests.clear()
            samples.append([sample(node) for node in site.cluster.nodes])
            time.sleep(max(0, start + ROUND_S * len(samples) - time.monotonic()))
        print(f"{ORDERS_A_ROUND * len(samples)} orders and {len(samples) - 10} holds")
        is_flat = report(site.cluster, samples)
    return 0 if is_flat else 1


if __name__ == "__main__":
    sys.exit(main())
