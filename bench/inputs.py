#!/usr/bin/env python3
"""Documents, EPCIS events and mapped webhook records a second over HTTP, as ratios to a baseline binary in the same run.

The documents and events are those of `./mill bench ingest`, in one file. The records are the confirmations of `./mill bench connectors`,
500 a request, without a failover. The reports take turns as confirmations, consumptions and outputs of the same 100 orders.
In a cluster they go to the plant's leader, or to a follower that has to ask the leader.
"""

import argparse
import contextlib
import pathlib
import re
import statistics
import time
from collections.abc import Callable

import connectors
import ingest
from millrace_cluster import Cluster, eventually

PLANT = ingest.PLANT
Workload = Callable[[Cluster, int], float]  # returns seconds
TARGETS = {"node": (1, False), "leader": (3, False), "follower": (3, True)}  # nodes, and whether the client avoids the leader


def documents(cluster: Cluster, count: int) -> float:
    cluster.must("erp", PLANT, "materials/PUMP/define", {"revision": "A", "base_unit": "EA"})
    seconds = ingest.one_file(cluster, ingest.documents(count))
    for n in range(0, count // 4, 25):
        eventually("the report is posted once", lambda: bool(cluster.state(PLANT, f"batches/STEEL{n}-1").get("consumed") == "12.5"))
    return seconds


def transformations(cluster: Cluster, count: int) -> float:
    cluster.must("erp", PLANT, "materials/PUMP/define", {"revision": "A", "base_unit": "EA"})
    seconds = ingest.epcis_events(cluster, [""] * count)
    assert all(cluster.state(PLANT, f"batches/P{n}")["sources"] == "several" for n in range(100))
    return seconds


def departures(cluster: Cluster, count: int) -> float:
    cluster.must("erp", PLANT, "materials/PUMP/define", {"revision": "A", "base_unit": "EA"})
    seconds = ingest.epcis_shipping(cluster, [""] * count)
    assert sum(int(cluster.state(PLANT, f"batches/P{n}")["shipped"]) for n in range(100)) == count
    return seconds


def reports(cluster: Cluster, count: int) -> float:
    connectors.release_orders(cluster, count)
    for order in range(connectors.ORDERS):
        cluster.must("erp", PLANT, f"batches/IN{order}/receive", {"material": "M", "quantity": str(count), "unit": "EA"})
    connectors.records(cluster, contextlib.ExitStack())

    def report(number: int) -> dict[str, object]:
        kind, lot = [("confirmation", ""), ("consumption", "IN"), ("production", "OUT")][number % 3]
        stock = {"material": "M", "lot": f"{lot}{number % connectors.ORDERS}", "unit": "EA"} if lot else {}
        return {"id": number, "kind": kind, "order_no": str(number % connectors.ORDERS), "quantity": 1} | (stock or {"operation": "0010"})

    started = time.monotonic()
    for first in range(0, count, connectors.PAGE):
        page = [report(n) for n in range(first, min(count, first + connectors.PAGE))]
        assert cluster.must("mes", PLANT, "endpoints/mes/records", page)["committed"] == len(page)
    seconds = time.monotonic() - started
    assert sum(int(cluster.state(PLANT, f"batches/IN{n}")["consumed"]) for n in range(connectors.ORDERS)) == count // 3
    return seconds


def records(cluster: Cluster, count: int) -> float:
    connectors.release_orders(cluster, count)
    send, started = connectors.records(cluster, contextlib.ExitStack()), time.monotonic()
    send(count)
    seconds = time.monotonic() - started
    connectors.check_totals(cluster, count)
    return seconds


def rate(program: str, workload: Workload, count: int, target: str) -> float:
    nodes, avoids_leader = TARGETS[target]
    with Cluster(nodes, program=program) as cluster:
        cluster.commission(PLANT)
        leader = cluster.leader(PLANT) if nodes > 1 else cluster.live
        cluster.nodes.sort(key=lambda node: (node is leader) == avoids_leader)  # requests go to the first
        return count / workload(cluster, count)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./mill bench inputs", description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="build directory that holds the millrace binary")
    parser.add_argument("--baseline", help="an older binary; the two take turns")
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--documents", type=int, default=4_000, help="a multiple of 4")
    parser.add_argument("--events", type=int, default=2_000, help="at least 200")
    parser.add_argument("--records", type=int, default=30_000, help="a multiple of 500")
    parser.add_argument("--reports", type=int, default=3_000, help="a multiple of 3")
    parser.add_argument("--only", default="", help='a pattern for lines such as "records to a follower"')
    options = parser.parse_args()
    programs = [str(options.build.resolve() / "millrace")] + ([options.baseline] if options.baseline else [])
    workloads: list[tuple[Workload, int]] = [(documents, options.documents), (transformations, options.events),
                                             (departures, options.events), (records, options.records), (reports, options.reports)]
    for workload, count in workloads:
        for target in TARGETS:
            name = f"{workload.__name__} to a {target}"
            if not re.search(options.only, name):
                continue
            runs = [[rate(program, workload, count, target) for program in programs] for _ in range(options.pairs)]
            line = f"{name:30} {statistics.median(run[0] for run in runs):7,.0f}/s"
            if options.baseline:
                ratios = [new / old for new, old in runs]
                line += (f"  baseline {statistics.median(run[1] for run in runs):7,.0f}/s"
                         f"  ratio {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")
            print(line, flush=True)


if __name__ == "__main__":
    main()
