"""Runs the workloads on one binary, or in turn with a baseline so that both meet the same machine."""

import dataclasses
import statistics
from collections.abc import Callable, Iterator
from typing import Any

from bursts import compare_in_bursts
from deployment import Setup
from life_cycles import life_cycles
from workloads import Figures, delivered, failover, holds, unbound

Workload = Callable[[Setup], Figures]
Line = tuple[str, str, dict[str, Any]]  # name, text, figures

# By the value of --only: title, workload, cluster sizes.
WORKLOADS: dict[str, tuple[str, Workload, list[int]]] = {
    "delivered": ("delivered confirmations", delivered, [1, 3]),
    "typical": ("delivered, typical order", delivered, [1, 3]),
    "native": ("delivered, native port", delivered, [1, 3]),
    "orders": ("order life cycles", life_cycles, [1, 3]),
    "speed": ("confirmations, no ERP", unbound, [1]),
    "holds": ("holds under load", holds, [1]),
    "failover": ("failover", failover, [3]),
}
# The workloads that are compared in bursts, with what they change in the setup. The others need new nodes for each run.
IN_BURSTS: dict[str, dict[str, Any]] = {"delivered": {"via": "http"}, "typical": {"via": "http", "is_typical": True}, "native": {}}
ROUNDS = 120  # with 20, a binary differed from itself by up to 8 % on a noisy machine
NEXT_LINE = "\n" + " " * 35
FORMATS = {"rate": "{:,.0f}/s", "cpu_us": "{:,.0f} µs CPU each", "disk_bytes": "{:,.0f} bytes each",
           "p50_ms": "p50 {:.1f} ms", "p99_ms": "p99 {:.1f} ms"}


def compare(workload: Workload, setup: Setup, baseline: str, pairs: int) -> dict[str, Figures]:
    """Medians per figure. Ratios are new to baseline within a pair, and the binaries take turns going first."""
    new: list[Figures] = []
    old: list[Figures] = []
    sides = [(old, dataclasses.replace(setup, program=baseline)), (new, setup)]
    for _ in range(pairs):
        for runs, side in sides:
            runs.append(workload(side))
        sides.reverse()
    return summarize(new, old)


def summarize(new: list[Figures], old: list[Figures]) -> dict[str, Figures]:
    summary = {}
    for key in new[0]:
        ratios = [a[key] / b[key] for a, b in zip(new, old)]
        summary[key] = {"value": statistics.median(run[key] for run in new), "baseline": statistics.median(run[key] for run in old),
                        "ratio": statistics.median(ratios), "ratio_min": min(ratios), "ratio_max": max(ratios)}
    return summary


def describe(key: str, summary: Figures) -> str:
    value, baseline = (FORMATS[key].format(summary[side]) for side in ("value", "baseline"))
    spread = f" ({summary['ratio_min']:.2f} to {summary['ratio_max']:.2f})" if summary["ratio_min"] < summary["ratio_max"] else ""
    return f"{summary['ratio']:.3f}{spread}  {value}, baseline {baseline}"


def report(part: str, setup: Setup, baseline: str | None, pairs: int, rounds: int = ROUNDS,
           only_sizes: list[int] | None = None) -> Iterator[Line]:
    title, workload, sizes = WORKLOADS[part]
    for nodes in (size for size in sizes if len(sizes) == 1 or size in (only_sizes or sizes)):
        name, sized = f"{title}, {nodes} node{'s' * (nodes > 1)}", dataclasses.replace(setup, nodes=nodes, **IN_BURSTS.get(part, {}))
        if baseline and part in IN_BURSTS:
            (new, old), elections = compare_in_bursts(sized, baseline, rounds)
            summary = summarize([new], [old])
            warnings = [f"changes of leader during the measurement: {elections}"] if elections else []
            yield name, NEXT_LINE.join([describe(*item) for item in summary.items()] + warnings), {**summary, "elections": elections}
        elif baseline:
            summary = compare(workload, sized, baseline, pairs)
            yield name, NEXT_LINE.join(describe(*item) for item in summary.items()), summary
        else:
            figures = workload(sized)
            yield name, "   ".join(FORMATS[key].format(value) for key, value in figures.items()), figures
