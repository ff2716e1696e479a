#!/usr/bin/env python3
"""Compare delivered confirmations with and without the message log, in pairs that take turns going first."""

import argparse
import dataclasses
import pathlib
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
from deployment import Deployment, Setup  # noqa: E402
from workloads import Figures, delivered  # noqa: E402

WITHOUT_LOG = "[limits]\nmessage_log_bytes = 0\n"


def log_figures(site: Deployment, count: int) -> Figures:
    site.cluster.get("/v1/messages?limit=1")  # waits for the log's writer
    stored = sum(file.stat().st_size for file in site.cluster.live.data.glob("messages/*"))
    return {"log_bytes": stored / count, "log_dropped": site.metric("message_log_dropped_total")}


def describe(name: str, key: str, unit: str, runs: dict[str, list[Figures]]) -> str:
    ratios = [on[key] / off[key] for on, off in zip(runs[""], runs[WITHOUT_LOG])]
    with_log, without = (statistics.median(run[key] for run in runs[side]) for side in ("", WITHOUT_LOG))
    ratio = f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
    return f"  {name}: {ratio}  {with_log:,.0f}{unit}, without {without:,.0f}{unit}"


def main() -> None:
    parser = argparse.ArgumentParser(prog="./mill bench message_log", description=__doc__)
    parser.add_argument("build", help="the directory of the millrace binary")
    parser.add_argument("--seconds", type=float, default=3)
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--batch", type=int, default=100, help="deliveries in one request")
    options = parser.parse_args()
    program = f"{options.build}/millrace"
    setup = Setup(program, program, options.seconds, options.batch)
    runs: dict[str, list[Figures]] = {"": [], WITHOUT_LOG: []}
    for pair in range(options.pairs):
        for settings in sorted(runs, reverse=pair % 2 == 1):
            runs[settings].append(delivered(dataclasses.replace(setup, settings=settings), log_figures))
    print("ratio with the log to without it, median (range):")
    print(describe("delivered confirmations", "rate", "/s", runs))
    print(describe("node CPU for each", "cpu_us", " µs", runs))
    print(f"  log size: {statistics.median(run['log_bytes'] for run in runs['']):,.0f} bytes each")
    print(f"  dropped: {sum(run['log_dropped'] for run in runs['']):,.0f}")


if __name__ == "__main__":
    main()
