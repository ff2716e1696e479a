#!/usr/bin/env python3
"""Cuts off the leader's region, with one voter in each of three, and times the next command at another node.

Fails if that takes more than 5 s, or if an acknowledged command is lost. Usage: ./mill bench regions [--times 5]
"""

import argparse
import pathlib
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
from millrace_cluster import Cluster, eventually  # noqa: E402
from slow_links import Line, three_regions  # noqa: E402

RESUME_S_MAX = 5
LOT = {"material": "M", "quantity": "1", "unit": "EA"}


def timed_receipt(cluster: Cluster, lot: str) -> float:
    start = time.monotonic()
    cluster.must("erp", "p", f"batches/{lot}/receive", LOT)
    return time.monotonic() - start


def lose_region(cluster: Cluster, line: Line, name: str) -> tuple[float, float]:
    """Seconds for a command at the leader, and for the first one after its loss."""
    eventually("the cluster is healthy", lambda: bool(cluster.get("/v1/cluster/doctor")["healthy"]))
    leader = cluster.leader("p")
    cluster.nodes.sort(key=lambda node: node is not leader)
    usual_s = timed_receipt(cluster, f"before-{name}")
    line.cut.add(leader.number)
    cluster.nodes.reverse()
    resumed_s = timed_receipt(cluster, f"after-{name}")
    assert cluster.state("p", f"batches/before-{name}"), "an acknowledged command is lost"
    line.cut.clear()
    eventually("the region is back", lambda: leader.request("GET", f"/v1/plants/p/batches/after-{name}").status == 200)
    return usual_s, resumed_s


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory of the millrace binary")
    parser.add_argument("--times", type=int, default=5)
    parser.add_argument("--round-trip", type=int, action="append", metavar="MS", help="0, 90, 250 and 400 by default")
    options = parser.parse_args()
    longest_s = 0.0
    print("round trip  command  resumed: median  longest")
    for round_trip_ms in options.round_trip or (0, 90, 250, 400):
        with three_regions(round_trip_ms, f"{options.build}/millrace") as (cluster, line):
            cluster.commission("p")
            cluster.must("erp", "p", "materials/M/define", {"revision": "A", "base_unit": "EA"})
            usual, resumed = zip(*(lose_region(cluster, line, str(n)) for n in range(options.times)))
        longest_s = max(longest_s, *resumed)
        print(f"{round_trip_ms:7} ms {statistics.median(usual):6.2f} s {statistics.median(resumed):14.2f} s {max(resumed):6.2f} s")
    return 0 if longest_s <= RESUME_S_MAX else 1


if __name__ == "__main__":
    sys.exit(main())
