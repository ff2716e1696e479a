#!/usr/bin/env python3
"""100,000 records through each transport with a failover, XML against JSON, and JSON mappings against an older binary.

An input runs on three new nodes, whose leader is killed half way. It fails if a record is lost or doubled, if its source is not drained,
or if a node's resident memory reaches 300 MB. In a comparison, two single nodes take turns with the same records.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import sys
import time
from collections.abc import Callable, Iterator

import connectors
import transport_sources as sources
from bursts import Tally, interleave
from connectors import PAGE, PLANT
from deployment import Deployment, Setup, deployed
from millrace_cluster import ROOT, eventually

MEMORY_MAX_MB, XML_RATE_MIN, CPU_RATIO_MAX = 300, 0.5, 1.05
WARM_UP_ROUNDS = 4


@dataclasses.dataclass(frozen=True)
class Workload:
    send: Callable[[Deployment, range], object]  # returns once these records are done
    size: int = PAGE  # of one turn
    inbound_mapping: str = ""
    outbound_mapping: pathlib.Path | None = None


def push_xml(site: Deployment, numbers: range) -> None:
    sources.push(site.cluster, sources.xml_list(numbers), "application/xml")


def push_json(site: Deployment, numbers: range) -> None:
    sources.push(site.cluster, json.dumps(list(map(sources.report, numbers))), "application/json")


def push_each(site: Deployment, numbers: range) -> None:
    for number in numbers:
        sources.push(site.cluster, json.dumps(sources.report(number)), "application/json")


def deliver(site: Deployment, numbers: range) -> None:
    assert connectors.send_commands(site.cluster, numbers)
    eventually("the ERP has every confirmation", lambda: len(site.systems["erp"].documents) == numbers.stop)


XML = Workload(push_xml, inbound_mapping=sources.mapping(content="xml", records="/Reports/Report"))
JSON_MAPPINGS = {"records": Workload(push_json, inbound_mapping=sources.mapping()),
                 "webhooks": Workload(push_each, 25, sources.mapping()),
                 "deliveries": Workload(deliver, outbound_mapping=ROOT / "config/mappings/erp_simulator.json")}


@dataclasses.dataclass
class Side(Deployment):
    """Each turn has the same number of records, so that both sides hold the same data."""

    workload: Workload
    sent: int = 0

    def confirm(self, seconds: float) -> tuple[int, float]:
        first, started = self.sent, time.monotonic()
        self.sent += self.workload.size
        self.workload.send(self, range(first, self.sent))
        return self.workload.size, time.monotonic() - started


@contextlib.contextmanager
def side(program: str, workload: Workload, count: int) -> Iterator[Side]:
    systems, settings = (["erp"], f'mapping = "{workload.outbound_mapping}"\n') if workload.outbound_mapping else ([], "")
    with deployed(Setup(program, program, 0, batch=1, settings=settings), *systems) as site:
        site.cluster.commission(PLANT)
        connectors.release_orders(site.cluster, count)
        if workload.inbound_mapping:
            connectors.connect(site.cluster, "rest", {"mapping": workload.inbound_mapping})
        site.drain()
        for server in site.systems.values():
            server.documents.clear()
        yield Side(site.setup, site.cluster, site.systems, workload)
        connectors.check_totals(site.cluster, count)


def compare(first: tuple[str, Workload], second: tuple[str, Workload], rounds: int) -> list[Tally]:
    count = (WARM_UP_ROUNDS + rounds) * first[1].size
    with side(*first, count) as one, side(*second, count) as other:
        interleave([one, other], WARM_UP_ROUNDS)
        return interleave([one, other], rounds)


def verdict(name: str, text: str, is_met: bool) -> bool:
    print(f"{name:13}{text}{'' if is_met else '  MISSED'}", flush=True)
    return is_met


def measure_input(name: str, program: str, count: int) -> bool:
    source = sources.SOURCES[name]
    got = connectors.measure(program, lambda cluster, stack: stack.enter_context(source(cluster)), count)
    return verdict(name, f"{got.rate:6,.0f}/s  {got.anonymous_mb:3} MB ({got.resident_mb} with mapped files)  leader killed at "
                         f"{got.share_at_kill:.0%}, none lost or doubled  ({source.__doc__})", got.resident_mb < MEMORY_MAX_MB)


def measure_xml(program: str, rounds: int) -> bool:
    xml, plain = (tally.figures() for tally in compare((program, XML), (program, JSON_MAPPINGS["records"]), rounds))
    ratio = xml["rate"] / plain["rate"]
    return verdict("xml", f"{ratio:.2f} of JSON's rate: {xml['rate']:,.0f}/s and {xml['cpu_us']:.0f} µs CPU each, "
                          f"JSON {plain['rate']:,.0f}/s and {plain['cpu_us']:.0f} µs", ratio >= XML_RATE_MIN)


def measure_mapping(name: str, program: str, baseline: str, rounds: int) -> bool:
    new, old = (tally.figures()["cpu_us"] for tally in compare((program, JSON_MAPPINGS[name]), (baseline, JSON_MAPPINGS[name]), rounds))
    return verdict(name, f"{new / old:.3f} of the baseline's CPU time: {new:.0f} µs each, baseline {old:.0f} µs",
                   new / old <= CPU_RATIO_MAX)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./mill bench transports", description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="build directory that holds the millrace binary")
    parser.add_argument("--baseline", help=f"an older binary; adds {', '.join(JSON_MAPPINGS)}")
    parser.add_argument("--only", action="append", choices=[*sources.SOURCES, "xml", *JSON_MAPPINGS], help="may be repeated")
    parser.add_argument("--small", action="store_true", help="5,000 records and 4 turns: a quick check, whose ratios are not judged")
    options = parser.parse_args()
    parts = options.only or [*sources.SOURCES, "xml", *(JSON_MAPPINGS if options.baseline else [])]
    if not options.baseline and JSON_MAPPINGS.keys() & parts:
        parser.error(f"{', '.join(JSON_MAPPINGS)} need --baseline")
    program, is_met = str(options.build.resolve() / "millrace"), True
    count, rounds = (5_000, 4) if options.small else (100_000, 200)
    for name in parts:
        if name in sources.SOURCES:
            is_met &= measure_input(name, program, count)
        elif name == "xml":
            is_met &= measure_xml(program, rounds) or options.small
        else:
            is_met &= measure_mapping(name, program, options.baseline, rounds) or options.small
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
