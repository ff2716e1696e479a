#!/usr/bin/env python3
"""Compare the start, everyday views and idle memory of one plant before and after its finished orders have grown tenfold.

The open work is the same at both sizes. Other load on the machine only adds time, so each figure is the best of its repeats.
"""

import argparse
import contextlib
import json
import pathlib
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
from deployment import Deployment, Setup, prepared  # noqa: E402
from life_cycles import ORDERS_AT_ONCE, Step, prepare, steps  # noqa: E402
from millrace_cluster import PATIENCE_S, Cluster, Node, eventually  # noqa: E402

PLANT = "hamburg"
BULK = 250
ORDERS_PER_HOLD = 50
OPEN_ORDERS, OPEN_HOLDS = 160, 10
IDLE_S = 3
REPEATS = 20
VIEWS = {
    "order list": [f"/v1/plants/{PLANT}/orders?limit=50"],
    "released orders": [f"/v1/plants/{PLANT}/orders?life=released&limit=50"],
    "released orders of one product": [f"/v1/plants/{PLANT}/orders?material=P0&life=released&limit=50"],
    "lot list": [f"/v1/plants/{PLANT}/batches?limit=50"],
    "stock of one product": [f"/v1/plants/{PLANT}/stock?material=P0"],
    "hold list": ["/v1/views/holds"],
    "Overview": ["/v1/cluster", "/v1/cluster/doctor", "/v1/views/holds?limit=1000", f"/v1/plants/{PLANT}",
                 f"/v1/views/release-cockpit?plant={PLANT}", f"/v1/views/exceptions?plant={PLANT}", f"/v1/endpoints?plant={PLANT}",
                 f"/v1/slas?plant={PLANT}&series=true", f"/v1/plants/{PLANT}/endpoints",
                 f"/v1/plants/{PLANT}/stock-reconciliations?problem=differences"],
}


@contextlib.contextmanager
def node_on(program: str, data: pathlib.Path) -> Iterator[Deployment]:
    """One node, not started yet, with ERP, MES and QMS bound."""
    with prepared(Setup(program, program, 0), "erp", "mes", "qms") as site:
        site.cluster.nodes[0].data.symlink_to(data.resolve())
        yield site


def send(cluster: Cluster, work: Sequence[tuple[str, list[Step]]]) -> None:
    """Sends the first step of every id, then the second, and so on."""
    for number, stage in enumerate(zip(*(own for _, own in work))):
        bulk = [{"address": f"{PLANT}/{kind}/{name}", "command": command, "body": body,
                 "idempotency_key": f"{name}-{number}-{body.get('hold', kind)}"}
                for (name, _), (_, kind, command, body) in zip(work, stage)]
        response = cluster.request("POST", f"/v1/plants/{PLANT}/commands", bulk, stage[0][0], {"Prefer": "return=minimal"})
        assert response.status == 200 and all(one["status"] == 200 for one in response.json["results"]), (bulk[0], response.body[:1000])


def add_open_work(cluster: Cluster) -> None:
    """Released orders whose accepted output is still in stock, and holds on some of it."""
    prepare(cluster, PLANT)
    names = [f"open-{n}" for n in range(OPEN_ORDERS)]
    send(cluster, [(name, [step for step in steps(name, n % ORDERS_AT_ONCE) if step[1] != "shipment"]) for n, name in enumerate(names)])
    send(cluster, [(name, [("qms", "batch", "place-hold", {"hold": name, "reason": "Benchmark"})]) for name in names[:OPEN_HOLDS]])


def add_history(cluster: Cluster, orders: range) -> None:
    """Whole orders, closed at the end, and released holds."""
    ending: list[Step] = [("mes", "order", "report-dispatch", {"dispatch": "completed"}), ("erp", "order", "close", {})]
    for first in orders[::BULK]:
        numbers = range(first, min(first + BULK, orders.stop))
        send(cluster, [(f"{n:07}", steps(f"{n:07}", n % ORDERS_AT_ONCE) + ending) for n in numbers])
        holds = [{"hold": f"H{n:07}", "reason": "Benchmark"} for n in numbers[::ORDERS_PER_HOLD]]
        lots = [f"open-{OPEN_ORDERS - 1 - n}" for n in range(len(holds))]
        send(cluster, [(lot, [("qms", "batch", "place-hold", hold), ("qms", "batch", "release-hold", hold)])
                       for lot, hold in zip(lots, holds)])


def generate(program: str, data: pathlib.Path, orders: range, base: pathlib.Path | None) -> None:
    """Writes `data` as `base` plus these orders. An interrupted run leaves no `data`."""
    draft = data.with_suffix(".unfinished")
    shutil.rmtree(draft, ignore_errors=True)
    if base:
        shutil.copytree(base, draft)
    draft.mkdir(parents=True, exist_ok=True)
    with node_on(program, draft) as site:
        cluster = site.cluster.start()
        if not base:
            add_open_work(cluster)
        add_history(cluster, orders)
        eventually("only the open holds are left", lambda: bool(cluster.get("/v1/views/holds")["total"] == OPEN_HOLDS))
        eventually("all deliveries are acknowledged", lambda: site.metric("outbox_depth") == 0)
        assert site.metric("plant_open_exceptions") + site.metric("deadletters") == 0
        assert cluster.live.stop() == 0
    draft.rename(data)


def stored_bytes(environment: pathlib.Path) -> int:
    return (environment / "data.mdb").stat().st_size


def time_ms(node: Node, paths: list[str]) -> float:
    start = time.perf_counter()
    for path in paths:
        response = node.request("GET", path)
        assert response.status == 200, (path, response)
    return 1000 * (time.perf_counter() - start)


def start_ms(node: Node) -> float:
    """Until the plant answers a read. It polls more often than `eventually`."""
    start = time.perf_counter()
    node.start()
    while node.request("GET", f"/v1/plants/{PLANT}/orders/open-0").status != 200:
        assert node.running and time.perf_counter() < start + PATIENCE_S, node.log.read_text()
        time.sleep(0.005)
    return 1000 * (time.perf_counter() - start)


def anonymous_mb(node: Node) -> float:
    assert node.process
    return int(re.findall(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[0]) / 1024


def measure(program: str, data: pathlib.Path) -> dict[str, float]:
    with node_on(program, data) as site:
        node = site.cluster.nodes[0]
        costs = {"start, ms": start_ms(node)}
        costs["start, CPU ms"] = 1000 * site.cpu_seconds()
        time.sleep(IDLE_S)
        costs["idle memory, MB"] = anonymous_mb(node)
        costs["first hold list, ms"] = time_ms(node, VIEWS["hold list"])
        for name, paths in VIEWS.items():
            costs[f"{name}, ms"] = min(time_ms(node, paths) for _ in range(REPEATS))
        assert node.stop() == 0
        return costs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory of the millrace binary")
    parser.add_argument("--orders", type=int, default=10_000, help="finished orders of the smaller plant")
    parser.add_argument("--rounds", type=int, default=5, help="starts at each size")
    parser.add_argument("--keep", type=pathlib.Path, help="a folder that keeps the data directories for later runs")
    options = parser.parse_args()
    program, few, many = f"{options.build}/millrace", options.orders, 10 * options.orders
    with tempfile.TemporaryDirectory(prefix="millrace-history-") as temporary:
        small, large = ((options.keep or pathlib.Path(temporary)) / str(count) for count in (few, many))
        if not small.exists():
            generate(program, small, range(few), None)
        if not large.exists():
            generate(program, large, range(few, many), small)
        growth = {part: stored_bytes(large / part) - stored_bytes(small / part) for part in ("journal", "state")}
        print(json.dumps({f"{part}_bytes_per_order": size // (many - few) for part, size in growth.items()}))
        rounds = [(measure(program, small), measure(program, large)) for _ in range(options.rounds)]
    for name in rounds[0][0]:
        before, after = (min(costs[name] for costs in size) for size in zip(*rounds))
        print(json.dumps({"cost": name, "small": round(before, 1), "large": round(after, 1), "ratio": round(after / before, 2)}))


if __name__ == "__main__":
    main()
