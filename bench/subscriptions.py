#!/usr/bin/env python3
"""Delivered confirmations and the time to enforce a hold, with no subscriber, with five over HTTP, and with a dead one.

Every plant has the subscribers. Of the five, planning hears of every confirmed order: after --gather-ms, or with 0 at once. The clock runs
until the ERP and the living subscribers have everything, less that wait.
Exits with 1 if five subscribers cost more than a fifth of the rate.
"""

import argparse
import base64
import contextlib
import pathlib
import socket
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
from booking_server import BookingServer  # noqa: E402
from deployment import Deployment, Setup, deployed  # noqa: E402
from millrace_cluster import eventually  # noqa: E402

PLANTS = [f"bench-{number}" for number in range(16)]
TEMPLATES = ["master_data", "lots_to_inspect", "warehouse", "planning", "holds_transport"]
RATIO_MIN = 0.8


def subscribe(site: Deployment, port: int, templates: list[str], gather_ms: int) -> None:
    site.cluster.request("POST", "/v1/secrets/hook", {"value": "whsec_" + base64.b64encode(b"k" * 32).decode()})
    for plant in PLANTS:
        for template in templates:
            settings = {"url": f"http://127.0.0.1:{port}", "secrets": "hook", "gather_ms": str(gather_ms * (template == "planning"))}
            settings |= {"template": template} if template != "all" else {}
            site.cluster.must("ops", plant, "endpoints", {"name": template, "system": "ops", "connector": "webhook", "settings": settings})


def caught_up(site: Deployment) -> bool:
    return all(one["feed"]["caught_up"] for one in site.cluster.get("/v1/cluster/endpoints")["items"] if "feed" in one)


def hold_ms(site: Deployment) -> float:
    times = []
    site.cluster.must("erp", PLANTS[0], "materials/M/define", {"revision": "A", "base_unit": "EA"})
    for number in range(20):
        site.cluster.must("erp", PLANTS[0], f"batches/L{number}/receive", {"material": "M", "quantity": "1", "unit": "EA"})
        started = time.monotonic()
        site.cluster.must("qms", PLANTS[0], f"batches/L{number}/place-hold", {"hold": f"H{number}", "type": "quality", "reason": "test"})
        while site.cluster.state(PLANTS[0], f"holds/H{number}").get("status") != "enforced":
            assert time.monotonic() < started + 60, "the hold is not enforced"
        times.append((time.monotonic() - started) * 1000)
    return statistics.median(times)


def measure(setup: Setup, case: str, gather_ms: int) -> tuple[float, float]:
    with deployed(setup, "erp") as site, contextlib.closing(BookingServer()) as living, socket.create_server(("127.0.0.1", 0)) as silent:
        site.prepare_orders()
        if case == "five":
            subscribe(site, living.port, TEMPLATES, gather_ms)
            eventually("the subscribers have started", lambda: caught_up(site))
        if case == "dead":
            subscribe(site, silent.getsockname()[1], ["all"], 0)
        erp, sent, started = site.systems["erp"], site.commands_received(), time.monotonic()
        booked = len(erp.documents)
        site.load("commands", "--prepared", "--warm-up", 0, "--seconds", setup.seconds)
        count = site.commands_received() - sent
        eventually("all have everything", lambda: len(erp.documents) - booked >= count and (case != "five" or caught_up(site)))
        return count / (max(erp.last_booking, living.last_booking - gather_ms / 1000) - started), hold_ms(site)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./mill bench subscriptions", description=__doc__)
    parser.add_argument("build", help="the directory of the millrace binary")
    parser.add_argument("--seconds", type=float, default=15)
    parser.add_argument("--gather-ms", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    setup = Setup(f"{options.build}/millrace", f"{options.build}/millrace", options.seconds)
    rounds = [{case: measure(setup, case, options.gather_ms) for case in ("none", "five", "dead")} for _ in range(options.rounds)]
    ratios = {case: [statistics.median(one[case][i] / one["none"][i] for one in rounds) for i in (0, 1)] for case in ("five", "dead")}
    print(f"no subscriber: {statistics.median(one['none'][0] for one in rounds):,.0f} confirmations/s")
    for case, (rate, hold) in ratios.items():
        print(f"{case}: {rate:.2f} of that rate, and {hold:.2f} of the time to enforce a hold")
    return int(ratios["five"][0] < RATIO_MIN)


if __name__ == "__main__":
    sys.exit(main())
