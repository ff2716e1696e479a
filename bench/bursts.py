"""Compares the cost of a delivered confirmation in two binaries.

A shared machine changes its speed within seconds, so whole runs do not repeat. Here both deployments stay running and take turns
under short bursts of load, which gives both the same machine.
"""

import dataclasses
from collections.abc import Sequence

from deployment import Deployment, Setup, await_settled_leaders, deployed, terms
from workloads import Figures, prepared_bytes

BURST_S = 0.25
WARM_UP_ROUNDS = 10


@dataclasses.dataclass
class Tally:
    bookings: int = 0
    seconds: float = 0
    cpu_seconds: float = 0

    def __add__(self, other: "Tally") -> "Tally":
        return Tally(self.bookings + other.bookings, self.seconds + other.seconds, self.cpu_seconds + other.cpu_seconds)

    def figures(self) -> Figures:
        return {"cpu_us": self.cpu_seconds / self.bookings * 1e6, "rate": self.bookings / self.seconds}


def interleave(sites: Sequence[Deployment], rounds: int) -> list[Tally]:
    """Each round reverses the order. The processor time includes the checkpoint that follows the last burst."""
    tallies, order = [Tally() for _ in sites], list(range(len(sites)))
    cpu_before = [site.cpu_seconds() for site in sites]
    for _ in range(rounds):
        for side in order:
            tallies[side] += Tally(*sites[side].confirm(BURST_S))
        order.reverse()
    for site in sites:
        site.await_checkpoints()
    return [tally + Tally(cpu_seconds=site.cpu_seconds() - before) for tally, site, before in zip(tallies, sites, cpu_before)]


def compare_in_bursts(setup: Setup, baseline: str, rounds: int) -> tuple[list[Figures], int]:
    """The figures of the new binary and of the baseline, and how often a leader changed during the measurement."""
    sizes = [prepared_bytes(program, setup.generator, setup.is_typical) for program in (setup.program, baseline)]
    with deployed(setup, "erp") as new, deployed(dataclasses.replace(setup, program=baseline), "erp") as old:
        sites = [new, old]
        for site in sites:
            site.prepare_orders()
        await_settled_leaders(sites)
        warm_ups = interleave(sites, WARM_UP_ROUNDS)
        terms_before = sum(terms(sites))
        tallies = interleave(sites, rounds)
        elections = sum(terms(sites)) - terms_before
        return [tally.figures() | {"disk_bytes": (site.stop()[1] - size) / (warm_up + tally).bookings}
                for site, size, warm_up, tally in zip(sites, sizes, warm_ups, tallies)], elections
