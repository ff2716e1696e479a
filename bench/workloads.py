"""The workloads that a comparison repeats. Each starts new nodes, checks its result and returns its figures."""

import functools
import statistics
import time
from collections.abc import Callable

from deployment import Deployment, Setup, await_settled_leaders, deployed
from millrace_cluster import Cluster, eventually

Figures = dict[str, float]


@functools.cache
def prepared_bytes(program: str, generator: str, is_typical: bool) -> float:
    """The size of the plants and orders before the measurement."""
    with deployed(Setup(program, generator, 0, via="http", is_typical=is_typical), "erp") as site:
        site.prepare_orders()
        return site.stop()[1]


def delivered(setup: Setup, inspect: Callable[[Deployment, int], Figures] = lambda *_: {}) -> Figures:
    """The time runs until the ERP has booked the last confirmation, so a backlog in the outbox gains nothing."""
    empty = prepared_bytes(setup.program, setup.generator, setup.is_typical)
    with deployed(setup, "erp") as site:
        site.prepare_orders()
        await_settled_leaders([site])
        cpu_before = site.cpu_seconds()
        count, seconds = site.confirm(setup.seconds)
        more = inspect(site, count)
        cpu, stored = site.stop()
        return {"rate": count / seconds, "cpu_us": (cpu - cpu_before) / count * 1e6,
                "disk_bytes": (stored - empty) / count} | more


def unbound(setup: Setup) -> Figures:
    with deployed(setup) as site:
        return {"rate": site.load("commands", "--warm-up", 0.3, "--seconds", setup.seconds)["rate"]}


def holds(setup: Setup) -> Figures:
    """Until ERP, MES and QMS have acknowledged, beside 3,000 delivered confirmations a second."""
    with deployed(setup, "erp", "mes", "qms") as site:
        got = site.load("holds", "--rate", 3000, "--holds", 100, "--warm-up", 0.5, "--seconds", setup.seconds)
        return {"p50_ms": got["all_p50_us"] / 1e3, "p99_ms": got["all_p99_us"] / 1e3}


def replicated(cluster: Cluster) -> bool:
    replicas = [replica for plant in cluster.get("/v1/cluster")["plants"] if plant["plant"] == "p" for replica in plant["replicas"]]
    return sum(1 for replica in replicas if replica["lag"] == 0 and replica["applied"] > 0) == len(cluster.nodes)


def failover(setup: Setup) -> Figures:
    """From SIGKILL of the leader to the next acknowledged command, three times."""
    with deployed(setup) as site:
        cluster, times = site.cluster, []
        cluster.commission("p")
        for number in range(3):
            eventually("all replicas have caught up", lambda: replicated(cluster))
            leader = cluster.leader("p")
            started = time.monotonic()
            leader.kill()
            cluster.must("erp", "p", f"materials/M{number}/define", {"revision": "A", "base_unit": "EA"})
            times.append(time.monotonic() - started)
            leader.start()
            leader.wait_ready()
        return {"p50_ms": statistics.median(times) * 1e3}
