#!/usr/bin/env python3
"""Ten counters on node-opcua change up to 10,000 times a second in all, and the leader of three nodes is killed half way.

With history, each change must become exactly one confirmation. Without it, the totals must be exact and the gap must be reported.
The time includes the server and the failover. Memory is the highest anonymous resident memory of a node.
"""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
import counterparts  # noqa: E402,F401
from connectors import memory_mb  # noqa: E402
from millrace_cluster import Cluster, eventually  # noqa: E402
from opcua_line import MAPPING, SECRETS, Line, items  # noqa: E402

PLANT, DEVICES = "bench", [f"PRESS{number}" for number in range(10)]


def connect(cluster: Cluster, line: Line, count: int) -> None:
    cluster.commission(PLANT)
    cluster.must("erp", PLANT, "materials/M/define", {"revision": "A", "base_unit": "EA", "routing": [{"operation": "0010"}]})
    for device in DEVICES:
        cluster.must("erp", PLANT, f"orders/{device}/create", {"material": "M", "quantity": str(count), "unit": "EA"})
        cluster.must("erp", PLANT, f"orders/{device}/release")
        line.set(device, Order=device)
    settings = line.introduce(cluster) | {
        "mapping": json.dumps({name: part for name, part in json.loads(MAPPING).items() if name != "deliveries"}),
        "counters": [one for device in DEVICES for one in items(device, "Good")],
        "states": [one for device in DEVICES for one in items(device, "Order")]}
    added = cluster.command("ops", PLANT, "endpoints", {"name": "line", "system": "mes", "connector": "opcua", "settings": settings})
    assert added.status in (200, 201), added
    eventually("Millrace subscribes", lambda: "server_started" in cluster.state(PLANT, "endpoint-inputs/line").get("cursor", ""))


def measure(program: str, count: int, has_history: bool) -> str:
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        line = stack.enter_context(contextlib.closing(Line(dict.fromkeys(DEVICES, has_history), durable=False, history_values=count)))
        cluster = stack.enter_context(Cluster(3, program=program, env=SECRETS))
        connect(cluster, line, count)
        started, memory = time.monotonic(), []

        def produce() -> None:
            line.ask("count", {"names": [f"{device}.Good" for device in DEVICES], "times": count // len(DEVICES) // 2})

        def total(field: str) -> int:
            memory.append(memory_mb(cluster))
            return sum(int(cluster.state(PLANT, f"orders/{device}").get(field, 0)) for device in DEVICES)

        pool.submit(produce)
        eventually("a quarter are confirmed", lambda: total("yield") >= count // 4, 900)
        second_half = pool.submit(produce)
        cluster.leader(PLANT).kill()
        second_half.result()
        eventually("all are confirmed", lambda: total("yield") >= count, 900)
        seconds, confirmations = time.monotonic() - started, total("confirmations")
        kept = [one["reason"] for one in cluster.get(f"/v1/plants/{PLANT}/endpoints/line/rejected")["items"]]
        assert total("yield") == count, "a change was doubled"
        assert all("Counters and states continue" in reason for reason in kept), kept
        assert (confirmations, kept) == (count, []) if has_history else confirmations == count or kept, (confirmations, kept)
    return f"{count / seconds:7,.0f} changes/s  {confirmations:,} confirmations  total exact  {len(kept)} gaps reported  {max(memory)} MB"


def main() -> None:
    parser = argparse.ArgumentParser(prog="./mill bench opcua", description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--thousands", type=int, default=100, help="value changes in each run")
    options = parser.parse_args()
    for name, has_history in (("history", True), ("no history", False)):
        print(f"{name:10} {measure(f'{options.build}/millrace', options.thousands * 1000, has_history)}", flush=True)


if __name__ == "__main__":
    main()
