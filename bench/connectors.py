#!/usr/bin/env python3
"""The same confirmations through HTTP, MQTT (JSON, QoS 1) and SQL, each on three new nodes with a leader killed half way.

`records` pushes 500 records a request to a rest endpoint. `bulk` sends 500 ready commands a request, without mapping or ledger.
The time includes the sender and the failover. Memory is the highest anonymous resident memory of a node.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import re
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
import counterparts  # noqa: E402,F401
import mqtt_plant  # noqa: E402
import sql_plant  # noqa: E402
from millrace_cluster import PATIENCE_S, Cluster, eventually  # noqa: E402

PLANT, ORDERS, PAGE = "bench", 100, 500
SAMPLE_S = 0.05
Sender = Callable[[int], object]
Source = Callable[[Cluster, contextlib.ExitStack], Sender]


def connect(cluster: Cluster, connector: str, settings: dict[str, Any]) -> None:
    endpoint = {"name": "mes", "system": "mes", "connector": connector, "direction": "in", "settings": settings}
    added = cluster.command("ops", PLANT, "endpoints", endpoint)
    assert added.status in (200, 201), added


def record(number: int) -> dict[str, Any]:
    order = str(number % ORDERS)
    return {"id": number, "kind": "confirmation", "order": order, "order_no": order, "operation": "0010", "quantity": 1}


def records(cluster: Cluster, _: contextlib.ExitStack) -> Sender:
    connect(cluster, "rest", {"mapping": sql_plant.MAPPING})
    return lambda count: all(cluster.must("mes", PLANT, "endpoints/mes/records", [record(n) for n in range(first, first + PAGE)])
                             for first in range(0, count, PAGE))


def send_commands(cluster: Cluster, numbers: range) -> bool:
    commands = [{"address": f"order/{n % ORDERS}", "command": "confirm-operation", "idempotency_key": f"c{n}",
                 "body": {"confirmation": str(n), "operation": "0010", "yield": "1"}} for n in numbers]
    return all(one["status"] == 200 for one in cluster.must("mes", PLANT, "commands", commands)["results"])


def bulk(cluster: Cluster, _: contextlib.ExitStack) -> Sender:
    return lambda count: all(eventually("the bulk is accepted", lambda: send_commands(cluster, range(first, first + PAGE)))
                             for first in range(0, count, PAGE))


def mqtt(cluster: Cluster, stack: contextlib.ExitStack) -> Sender:
    broker = stack.enter_context(contextlib.closing(mqtt_plant.Broker(durable=False)))
    connect(cluster, "mqtt", broker.settings | {"mapping": mqtt_plant.MAPPING, "topics": "acme/bench/mes/#"})
    eventually("Millrace subscribes", lambda: bool(cluster.state(PLANT, "endpoint-inputs/mes").get("cursor")))

    def send(count: int) -> None:
        for first in range(0, count, 10_000):  # mosquitto_pub cannot queue more than it has packet ids
            lines = "".join(json.dumps(record(n)) + "\n" for n in range(first, min(count, first + 10_000)))
            assert broker.publish("acme/bench/mes/confirmation", lines, "-l")

    return send


def sql(cluster: Cluster, stack: contextlib.ExitStack) -> Sender:
    database = stack.enter_context(contextlib.closing(sql_plant.Postgres()))
    connect(cluster, "sql", database.settings)
    return lambda count: database.run(f"INSERT INTO mes_reports (kind, order_no, operation, quantity) SELECT 'confirmation', n % {ORDERS}, "
                                      f"'0010', 1 FROM generate_series(1, {count}) n; ANALYZE mes_reports")


def memory_mb(cluster: Cluster, field: str = "RssAnon") -> int:
    texts = [pathlib.Path(f"/proc/{node.process.pid}/status").read_text() for node in cluster.nodes if node.process and node.running]
    return max(int(kb) for text in texts for kb in re.findall(rf"{field}:\s*(\d+)", text)) // 1024


def release_orders(cluster: Cluster, quantity: int) -> None:
    cluster.must("erp", PLANT, "materials/M/define", {"revision": "A", "base_unit": "EA", "routing": [{"operation": "0010"}]})
    for order in range(ORDERS):
        cluster.must("erp", PLANT, f"orders/{order}/create", {"material": "M", "quantity": str(quantity), "unit": "EA"})
        cluster.must("erp", PLANT, f"orders/{order}/release")


def confirmed(cluster: Cluster, order: int) -> int:
    return int(cluster.state(PLANT, f"orders/{order}")["yield"])


def check_totals(cluster: Cluster, count: int) -> None:
    rejected = cluster.get(f"/v1/plants/{PLANT}/endpoints/mes/rejected") or {}
    assert not rejected.get("items"), f"a record was rejected: {rejected['items'][0]}"
    totals = {confirmed(cluster, order) for order in range(ORDERS)}
    assert totals == {count // ORDERS}, f"a record was lost or doubled: the orders have {totals}, not {count // ORDERS}"


@dataclasses.dataclass
class Outcome:
    rate: float = 0
    share_at_kill: float = 0
    anonymous_mb: int = 0  # the highest sample of any node
    resident_mb: int = 0  # the kernel's high-water mark, which includes the program and the mapped database

    def note_memory(self, cluster: Cluster) -> None:
        self.anonymous_mb = max(self.anonymous_mb, memory_mb(cluster))
        self.resident_mb = max(self.resident_mb, memory_mb(cluster, "VmHWM"))


def measure(program: str, source: Source, count: int) -> Outcome:
    """Fails if a record is lost, doubled or rejected. The source's stack is closed before the totals are checked."""
    out = Outcome()
    with concurrent.futures.ThreadPoolExecutor() as pool, Cluster(3, program=program) as cluster:
        cluster.commission(PLANT)
        release_orders(cluster, count)

        def committed() -> int:
            ledger = cluster.state(PLANT, "endpoint-inputs/mes")
            return int(ledger["committed"]) if ledger else confirmed(cluster, 0) * ORDERS

        def reach(goal: int, progress: Callable[[], int]) -> int:
            last, deadline = -1, 0.0
            while (now := progress()) < goal:
                if sending.done():
                    sending.result()
                if now > last:
                    last, deadline = now, time.monotonic() + PATIENCE_S
                assert time.monotonic() < deadline, f"a record was lost, or the input stalls at {now} of {goal}"
                out.note_memory(cluster)
                time.sleep(SAMPLE_S)
            out.note_memory(cluster)
            return now

        with contextlib.ExitStack() as stack:
            sending, started = pool.submit(source(cluster, stack), count), time.monotonic()
            out.share_at_kill = reach(count // 2, committed) / count
            cluster.leader(PLANT).kill()
            assert out.share_at_kill < 1, "the input had finished before the failover; send more records"
            for order in range(ORDERS):
                reach(count // ORDERS, lambda: confirmed(cluster, order))
            out.rate = count / (time.monotonic() - started)
            sending.result()
        check_totals(cluster, count)
    return out


def main() -> None:
    parser = argparse.ArgumentParser(prog="./mill bench connectors", description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--thousands", type=int, default=100, help="records per source")
    options, baseline = parser.parse_args(), 0.0
    for source in (records, bulk, mqtt, sql):
        got = measure(f"{options.build}/millrace", source, options.thousands * 1000)
        rate, memory = got.rate, got.anonymous_mb
        baseline = baseline or rate
        print(f"{source.__name__:8} {rate:7,.0f}/s  {rate / baseline:.2f} of records  {memory} MB  none lost or doubled", flush=True)


if __name__ == "__main__":
    main()
