#!/usr/bin/env python3
"""Delivered confirmations on three nodes with a feed for each of 16 plants. The node that leads most plants is killed half way.

Each run sends the same number of confirmations as fast as it can. A feed keeps up if its lag stays within 5 s. Memory is the highest
anonymous resident memory of a node, and may be 100 MB above the run without a feed. Exits with 1 if a limit is exceeded.
"""

import argparse
import collections
import contextlib
import dataclasses
import pathlib
import re
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
import counterparts  # noqa: E402,F401
from connectors import memory_mb  # noqa: E402
from deployment import Deployment, Setup, deployed  # noqa: E402
from kafka_mock import KafkaMock  # noqa: E402
from millrace_cluster import Node, eventually  # noqa: E402
from sql_plant import Postgres  # noqa: E402

PLANTS = [f"bench-{number}" for number in range(16)]
CONFIRMED = "production.operation.confirmed.v1"
LAG_MAX_S, EXTRA_MEMORY_MAX_MB = 5.0, 100
# A receiver adds its feeds, and returns a function that counts its distinct events and, among them, the confirmations.
Counter = Callable[[], tuple[int, int]]
Receiver = Callable[[Deployment, contextlib.ExitStack], Counter]


@dataclasses.dataclass
class Figures:
    rate: float = 0
    memory_mb: int = 0
    lag_s: float = 0
    drain_s: float = 0
    events: int = 0


def add_feed(site: Deployment, plant: str, connector: str, settings: dict[str, Any]) -> None:
    site.cluster.must("ops", plant, "endpoints", {"name": "feed", "system": "ops", "connector": connector, "settings": settings})


def postgres(site: Deployment, stack: contextlib.ExitStack) -> Counter:
    database = stack.enter_context(contextlib.closing(Postgres()))
    settings = {"host": "127.0.0.1", "port": database.port, "tls": "false", "database": "postgres", "username": "mes"}
    for plant in PLANTS:
        add_feed(site, plant, "sql_feed", settings)

    def count() -> tuple[int, int]:
        events, confirmed, in_view = map(int, database.run(f"""
            SELECT count(*) FROM millrace_events; SELECT count(*) FROM millrace_events WHERE type = '{CONFIRMED}';
            SELECT sum(confirmations) FROM millrace_orders"""))
        assert confirmed == in_view, f"{confirmed} events, but {in_view} confirmations in the view"
        return events, confirmed

    return count


def kafka(site: Deployment, stack: contextlib.ExitStack) -> Counter:
    brokers = stack.enter_context(contextlib.closing(KafkaMock()))
    for plant in PLANTS:
        add_feed(site, plant, "kafka", brokers.topic(plant, 6))

    def count() -> tuple[int, int]:
        types = {record.event["id"]: record.event["type"] for plant in PLANTS for record in brokers.records(plant)}
        return len(types), list(types.values()).count(CONFIRMED)

    return count


def start_load(site: Deployment, node: Node, in_flight: int) -> "subprocess.Popen[bytes]":
    client = re.findall(r'\[client_port\]\s+address = "(.*)"', node.config.read_text())[0]
    return subprocess.Popen([site.setup.generator, "bench", "commands", "--http", f"127.0.0.1:{node.port}", "--client", client,
                             "--prepared", "--warm-up", "0", "--seconds", "3600", "--in-flight", str(in_flight)])


def measure(program: str, receiver: Receiver | None, count: int, in_flight: int) -> Figures:
    with contextlib.ExitStack() as stack:
        site = stack.enter_context(deployed(Setup(program, program, 0, nodes=3), "erp"))
        site.prepare_orders()
        cluster, erp, out = site.cluster, site.systems["erp"], Figures()
        counter = receiver(site, stack) if receiver else None

        def caught_up() -> bool:
            listed = cluster.get("/v1/cluster/endpoints")  # lacks a plant that has no leader
            status = [item["feed"] for item in listed["items"] if "feed" in item]
            out.memory_mb = max(out.memory_mb, memory_mb(cluster))
            out.lag_s = max([out.lag_s, *(one["lag_ms"] / 1000 for one in status)])
            return listed["complete"] and all(one["caught_up"] for one in status)

        eventually("the feeds have started", caught_up)
        out.lag_s = 0
        victim = collections.Counter(cluster.leader(plant) for plant in PLANTS).most_common(1)[0][0]
        booked, started = len(erp.documents), time.monotonic()
        load = start_load(site, next(node for node in cluster.nodes if node is not victim), in_flight)
        stack.callback(load.kill)
        while (done := len(erp.documents) - booked) < count:
            assert load.poll() is None, "the load generator has stopped"
            if done >= count / 2:
                victim.kill()
            caught_up()
            time.sleep(0.5)
        load.kill()
        load.wait()
        out.rate = done / (time.monotonic() - started)
        site.drain()
        ended = time.monotonic()
        eventually("the feeds have caught up", caught_up, 600)
        out.drain_s = time.monotonic() - ended
        if counter:
            orders = (order["state"] for plant in PLANTS for order in cluster.items(f"/v1/plants/{plant}/orders?limit=1000"))
            expected = sum(order["confirmations"] for order in orders)
            out.events, confirmed = counter()
            assert confirmed == expected, f"Millrace has {expected} confirmations, and the receiver {confirmed}"
    return out


def main() -> int:
    parser = argparse.ArgumentParser(prog="./mill bench feed", description=__doc__)
    parser.add_argument("build", help="the directory of the millrace binary")
    parser.add_argument("--confirmations", type=int, default=50_000)
    parser.add_argument("--in-flight", type=int, default=256, help="commands at a time")
    options = parser.parse_args()
    program, status = f"{options.build}/millrace", 0
    without = measure(program, None, options.confirmations, options.in_flight)
    print(f"no feed   {without.rate:6,.0f}/s  {without.memory_mb} MB", flush=True)
    for receiver in (postgres, kafka):
        got = measure(program, receiver, options.confirmations, options.in_flight)
        extra = got.memory_mb - without.memory_mb
        exceeds = got.lag_s > LAG_MAX_S or extra > EXTRA_MEMORY_MAX_MB
        print(f"{receiver.__name__:9} {got.rate:6,.0f}/s ({got.rate / without.rate:.2f})  {extra:+} MB  highest lag {got.lag_s:.1f} s  "
              f"caught up {got.drain_s:.1f} s after the last delivery  {got.events:,} events, no confirmation lost"
              f"{'  EXCEEDS A LIMIT' * exceeds}", flush=True)
        status |= exceeds
    return status


if __name__ == "__main__":
    sys.exit(main())
