#!/usr/bin/env python3
"""Compare the recall of one day's production in a plant and in one with ten times the history. Then recall and hold a list of lots."""

import argparse
import datetime
import json
import pathlib
import statistics
import sys
import time
import urllib.parse
import uuid
from collections.abc import Iterable, Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
from millrace_cluster import Cluster, eventually  # noqa: E402

Command = tuple[str, str, dict[str, Any]]  # actor, command, body
LAST_DAY = datetime.date(2025, 12, 31)
PRODUCTS = "BUN", "ROLL"
BULK, RATIO_MAX, ROUNDS = 250, 2, 31
TEN = {"quantity": "10", "unit": "EA"}


def send(cluster: Cluster, system: str, plant: str, commands: Iterable[Command]) -> None:
    entries = [{"address": f"{plant}/{actor}", "command": command, "body": body, "idempotency_key": str(uuid.uuid4())}
               for actor, command, body in commands]
    for first in range(0, len(entries), BULK):
        some = entries[first: first + BULK]
        eventually("the commands are accepted",
                   lambda: all(one["status"] == 200 for one in cluster.command(system, plant, "commands", some).json["results"]))


def commission(cluster: Cluster, plant: str) -> None:
    cluster.commission(plant)
    for material in "FLOUR", *PRODUCTS:
        cluster.must("erp", plant, f"materials/{material}/define", {"revision": "A", "base_unit": "EA", "routing": [{"operation": "10"}]})


def fill(cluster: Cluster, plant: str, days: int, daily: int) -> None:
    """Each day has `daily` orders. Each makes one lot from a delivery of its own, and the lot is sold."""
    commission(cluster, plant)
    runs = [(f"{age}-{n}", LAST_DAY - datetime.timedelta(age), PRODUCTS[n % 2]) for age in reversed(range(days)) for n in range(daily)]
    send(cluster, "erp", plant, ((f"batch/F{name}", "receive", {"material": "FLOUR", "occurred_at": f"{day}T04:00:00Z"} | TEN)
                                 for name, day, _ in runs))
    send(cluster, "erp", plant, ((f"order/{name}", "create", {"material": product} | TEN) for name, _, product in runs))
    send(cluster, "erp", plant, ((f"order/{name}", "release", {}) for name, _, _ in runs))
    reports: dict[str, dict[str, Any]] = {"report-consumption": {"report": "G", "material": "FLOUR"} | TEN,
                                          "confirm-operation": {"confirmation": "C", "operation": "10", "yield": "10", "final": True},
                                          "report-production": {"report": "P"} | TEN}
    for (command, body), prefix in zip(reports.items(), ("F", "", "L")):
        send(cluster, "mes", plant, ((f"order/{name}", command, body | {"occurred_at": f"{day}T10:00:00Z", "equipment": "LINE-1"}
                                      | ({"batch": prefix + name} if prefix else {})) for name, day, _ in runs))
    sales = {name: {"report": "D", "customer": "K", "occurred_at": f"{day}T16:00:00Z", "lines": [{"batch": f"L{name}"} | TEN]}
             for name, day, _ in runs}
    send(cluster, "wms", plant, ((f"shipment/{name}", "report-departure", body) for name, body in sales.items()))


def day_ms(cluster: Cluster, plant: str, query: str, lots: int) -> float:
    start = time.perf_counter()
    found = cluster.get(f"/v1/views/recall?plant={plant}&{query}")
    elapsed = time.perf_counter() - start
    assert found["complete"] and len(found["batches"]) == len(found["shipments"]) == lots, found["incomplete"]
    return 1000 * elapsed


def compare_days(cluster: Cluster, days: int, daily: int) -> bool:
    """Returns whether both ratios meet the target."""
    fill(cluster, "small", days, daily)
    fill(cluster, "large", 10 * days, daily)
    day, ratios = LAST_DAY - datetime.timedelta(days // 2), []
    for query, lots in (f"made={day}", daily), (f"made={day}&material={PRODUCTS[0]}", (daily + 1) // 2):
        rounds = [(day_ms(cluster, "small", query, lots), day_ms(cluster, "large", query, lots)) for _ in range(ROUNDS)]
        small, large = (statistics.median(times) for times in zip(*rounds))
        ratios.append(large / small)
        print(json.dumps({"recall": query, "lots": lots, "small_ms": round(small, 2), "large_ms": round(large, 2),
                          "ratio": round(large / small, 2), "ratio_max": RATIO_MAX, "first_large_ms": round(rounds[0][1], 2)}), flush=True)
    return bool(max(ratios) <= RATIO_MAX)


def recalled(cluster: Cluster, plant: str, lots: list[str]) -> Iterator[str]:
    cursor = ""
    while True:
        got = cluster.request("POST", f"/v1/views/recall?plant={plant}{cursor}", {"batch": lots})
        assert got.status == 200, got.body[:300]
        page = got.json
        yield from (one["batch"] for one in page["batches"])
        if not page.get("next"):
            return
        cursor = "&cursor=" + urllib.parse.quote(page["next"], safe="")


def time_list(cluster: Cluster, count: int) -> None:
    commission(cluster, "list")
    lots = [f"L{n}" for n in range(count)]
    send(cluster, "erp", "list", ((f"batch/{lot}", "receive", {"material": "FLOUR"} | TEN) for lot in lots))
    start = time.perf_counter()
    assert sorted(recalled(cluster, "list", lots)) == sorted(lots)
    listed = time.perf_counter()
    cluster.must("qms", "list", "supplier-containments/H/place-hold", {"batch": lots, "reason": "Benchmark"})
    eventually("the hold is enforced", lambda: bool(cluster.state("list", "supplier-containments/H")["status"] == "enforced"), 1800)
    held = time.perf_counter()
    assert sum(1 for _ in cluster.items("/v1/plants/list/holds/H/lots?limit=500")) == count
    print(json.dumps({"list": count, "recall_ms": round(1000 * (listed - start)), "hold_ms": round(1000 * (held - listed))}))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory of the millrace binary")
    parser.add_argument("--small", action="store_true", help="a quick check: 5 and 50 days of 10 orders, and a list of 500 lots")
    options = parser.parse_args()
    days, daily, listed = (5, 10, 500) if options.small else (36, 50, 10_000)
    with Cluster(program=f"{options.build}/millrace") as cluster:
        meets_target = compare_days(cluster, days, daily)
        time_list(cluster, listed)
    return 0 if meets_target else 1


if __name__ == "__main__":
    sys.exit(main())
