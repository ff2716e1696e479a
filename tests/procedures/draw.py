"""Draws the next line of a script from the steps that the cluster's present state allows."""

import random
from collections.abc import Callable, Iterator

from installation import SYSTEM, members
from manual import Operator

REGIONS = ("east", "west", "north")
NODES_MAX = 6
CLOCK_ERRORS_S = (2 * 3_600, 31 * 86_400, -2 * 3_600)
# Procedures that return while the cluster is still changing, so that another step can overlap them.
OVERLAPPING = {"move": 8, "move-system": 5, "add-standby": 4, "join": 4, "drain": 3, "remove": 3, "rebalance": 2, "backup": 3,
               "rotate-token": 1, "rotate-secret": 4}
# Procedures that start from a healthy cluster.
EXCLUSIVE = {"prepare-failover": 5, "failover": 10, "restore": 6, "replace": 4, "evacuate": 8, "lose": 2, "commission": 2,
             "restart": 1, "renew-certificate": 1, "rotate-ca": 3, "upgrade": 30, "roll-back": 8,
             "empty-disk": 6, "remove-key": 5, "rotate-key": 3, "total-loss": 6,
             "lose-majority": 10, "wrong-clock": 6, "wrong-time-server": 3, "pause-erp": 1}
FAULTS = {"kill": 4, "pause": 3, "fill-disk": 3, "power-cut": 1}
# The previous release has faults of its own, so a cluster that still runs it gets only these steps.
BEFORE_UPGRADE = {"move", "add-standby", "join", "drain", "backup", "rotate-token", "kill", "pause", "upgrade", "roll-back"}
# Some faults need a procedure to be repeated, or to meet one kind of fault. So each seed draws a few steps much more often.
FAVOURED_PROCEDURES, FAVOUR = 3, 6
NAMES = sorted(OVERLAPPING | EXCLUSIVE | FAULTS)


def listed(nodes: list[int]) -> str:
    return ",".join(map(str, sorted(nodes)))


class Draw:
    """Each method named after a step returns that step with its arguments, or None if it is not possible now."""

    def __init__(self, operator: Operator, seed: int, without: set[str]) -> None:
        self.operator, self.site, self.seed, self.without = operator, operator.site, seed, without

    def lines(self, count: int) -> Iterator[str]:
        """The caller plays each line before it takes the next."""
        self.random = random.Random(self.seed)
        yield self.install()
        self.favoured = {*self.random.sample(sorted(OVERLAPPING | EXCLUSIVE), FAVOURED_PROCEDURES), self.random.choice(sorted(FAULTS))}
        for index in range(count):
            self.random = random.Random(f"{self.seed}/{index}")  # a race in one step does not shift the later ones
            self.placements = self.site.placements()
            self.regions = {number: machine.region for number, machine in sorted(self.site.machines.items())}
            self.nodes = list(self.regions)
            self.involved: list[int] = []  # nodes that earlier steps of the line affect
            self.secret_in_files = self.operator.secret_in_files
            yield self.line()

    def line(self) -> str:
        shape = self.random.choices(["procedure", "then a fault", "during a fault", "two procedures", "fault"], [9, 4, 5, 2, 1])[0]
        procedures = OVERLAPPING | EXCLUSIVE
        tables = {"procedure": [procedures], "then a fault": [procedures, FAULTS], "during a fault": [FAULTS, OVERLAPPING],
                  "two procedures": [OVERLAPPING, OVERLAPPING], "fault": [FAULTS]}[shape]
        steps = list(filter(None, map(self.step, tables)))
        # An operator who repairs at once hides what a node misses while it is away.
        if FAULTS in tables and self.random.random() < 0.5:
            steps.append(f"wait seconds={self.random.choice([5, 5, 20])}")
        return " & ".join(steps)

    def step(self, weights: dict[str, int]) -> str | None:
        old = self.site.installed != self.site.program
        left = {name: weight * (FAVOUR if name in self.favoured else 1) for name, weight in weights.items()
                if name not in self.without and (not old or name in BEFORE_UPGRADE)}
        while left:
            name = self.random.choices(list(left), list(left.values()))[0]
            arguments: Callable[[], str | None] = getattr(self, name.replace("-", "_"), lambda: name)
            if step := arguments():
                return step
            del left[name]
        return None

    def node(self, takes_it_away: bool = False) -> int:
        """Leaders are likelier. A later step of the line does not name a node that an earlier one takes away."""
        leaders = [p["leader"] for p in self.placements.values() if p.get("leader") in self.nodes]
        node = self.pick(self.nodes + leaders)
        if takes_it_away:
            self.nodes.remove(node)
        return node

    def pick(self, nodes: list[int]) -> int:
        """Overlapping steps interfere most when they concern the same node, so they often do."""
        again = [node for node in nodes if node in self.involved]
        self.involved.append(node := self.random.choice(again if again and self.random.random() < 0.6 else nodes))
        return node

    def plant(self) -> str:
        return self.random.choice(self.operator.workload.plants)

    def install(self) -> str:
        regions = self.random.choice(["east,east,east", "east,east,east,west", "east,west,north", *2 * ["east,east,east,west,north"]])
        journal = self.random.choice(["", "", " journal=short"])
        old = self.random.random() < 0.3 and self.site.previous and "upgrade" not in self.without
        return f"install regions={regions}{journal}" + (" version=previous" if old else "")

    def commission(self) -> str | None:
        return None if "lyon" in self.placements else f"commission plant=lyon region={self.regions[self.node()]}"

    def join(self) -> str | None:
        return f"join region={self.random.choice(REGIONS)}" if len(self.regions) < NODES_MAX else None

    def voters(self, plant: str, sizes: list[int]) -> list[int]:
        """Half of the moves replace one voter. That usually needs no election, and an election can repair a stale replica."""
        now = self.placements[plant]["voters"]
        free = [node for node in self.nodes if node not in now]
        if free and set(now) <= set(self.nodes) and len(now) in sizes and self.random.random() < 0.5:
            leaving = self.pick(now)
            return [self.pick(free), *(node for node in now if node != leaving)]
        return self.random.sample(self.nodes, self.random.choice([size for size in sizes if size <= len(self.nodes)]))

    def move(self) -> str | None:
        if len(self.nodes) < 3:
            return None
        plant = self.plant()
        voters = self.voters(plant, [1, 3, 3, 3, 3, 5])
        others = [node for node in self.nodes if node not in voters]
        standby = f" standby={self.random.choice(others)}" if others and self.random.random() < 0.4 else ""
        return f"move plant={plant} to={listed(voters)}{standby}" if standby or sorted(voters) != members(self.placements[plant]) else None

    def move_system(self) -> str | None:
        return f"move plant={SYSTEM} to={listed(self.voters(SYSTEM, [3, 3, 3, 5]))}" if len(self.nodes) > 3 else None

    def add_standby(self) -> str | None:
        placement = self.placements[self.plant()]
        others = [node for node in self.nodes if node not in members(placement)]
        if not others or not set(members(placement)) <= set(self.nodes):
            return None
        standbys = [*placement.get("standbys", []), self.random.choice(others)]
        return f"move plant={placement['plant']} to={listed(placement['voters'])} standby={listed(standbys)}"

    def prepare_failover(self) -> str | None:
        """The commands under "Prepare" in failover.md, for every plant."""
        by_region = [nodes for region in REGIONS if (nodes := [node for node in self.nodes if self.regions[node] == region])]
        home = max(by_region, key=len)
        if len(home) < 3 or len(by_region) < 2:
            return None
        voters, standby = self.random.sample(home, 3), self.random.choice([node for node in self.nodes if node not in home])
        system = [self.random.choice(nodes) for nodes in by_region]
        system += self.random.sample([node for node in home if node not in system], 3 - len(system))
        moves = [f"move plant={plant} to={listed(voters)} standby={standby}" for plant in self.operator.workload.plants]
        return " & ".join([*moves, f"move plant={SYSTEM} to={listed(system)}"])

    def failover(self) -> str | None:
        """A region that has the majority of some plant, while every plant has a replica elsewhere."""
        def qualifies(region: str) -> bool:
            inside = {node for node in self.nodes if self.regions[node] == region}
            placements = self.placements.values()
            loses_majority = any(2 * len(inside & set(p["voters"])) > len(p["voters"]) for p in placements)
            return loses_majority and all(set(members(p)) - inside for p in placements)

        if not (regions := list(filter(qualifies, REGIONS))):
            return None
        region = self.random.choice(regions)
        self.nodes = []  # too few may be left for another step
        return f"failover region={region} site={self.random.choice(['returns', 'returns', 'lost'])}"

    def lose_majority(self) -> str | None:
        """Most voters of some plant, while every plant has a replica elsewhere."""
        voters = self.placements[self.plant()]["voters"]
        lost = self.random.sample(voters, len(voters) // 2 + 1)
        if not all(set(members(p)) - set(lost) for p in self.placements.values()):
            return None
        survivors = [node for node in voters if node not in lost]
        behind = f" behind={self.random.choice(survivors)}" if survivors and self.random.random() < 0.7 else ""
        self.nodes = []
        return f"lose-majority nodes={listed(lost)} site={self.random.choice(['returns', 'lost'])}{behind}"

    def wrong_clock(self) -> str:
        when = self.random.choice(["boot", "boot", "running"])
        return f"wrong-clock node={self.node()} seconds={self.random.choice(CLOCK_ERRORS_S)} when={when}"

    def wrong_time_server(self) -> str:
        return f"wrong-time-server seconds={self.random.choice(CLOCK_ERRORS_S)}"

    def drain(self) -> str:
        return f"drain node={self.node(takes_it_away=True)}"

    def remove(self) -> str | None:
        return f"remove node={self.node(takes_it_away=True)}" if len(self.nodes) > 3 else None

    def replace(self) -> str:
        step = f"replace node={self.node()} address={self.random.choice(['new', 'same'])}"
        self.nodes = []  # a second failure may cost a majority that cannot come back
        return step

    def evacuate(self) -> str | None:
        """The doctor's advice for a node that stays down: move its plants away. The node returns after that."""
        node, moves = self.random.choice(self.nodes), []
        for plant, placement in sorted(self.placements.items()):
            free = [other for other in self.nodes if other not in members(placement)]
            if node in placement["voters"] and len(placement["voters"]) > 2 and free:
                voters = [self.random.choice(free) if voter == node else voter for voter in placement["voters"]]
                standby = f" standby={listed(placement['standbys'])}" if placement.get("standbys") else ""
                moves.append(f"move plant={plant} to={listed(voters)}{standby}")
        if not moves:
            return None
        self.nodes.remove(node)
        return " & ".join([f"kill node={node}", *moves, "wait seconds=5"])

    def lose(self) -> str:
        step = f"lose node={self.node()}"
        self.nodes = []
        return step

    def empty_disk(self) -> str:
        step = f"empty-disk node={self.node()}"
        self.nodes = []
        return step

    def remove_key(self) -> str:
        return f"remove-key nodes={listed(self.random.choice([self.nodes, [self.node()]]))}"

    def total_loss(self) -> str:
        self.nodes = []  # the new nodes have other numbers
        return "total-loss"

    def restart(self) -> str:
        return f"restart node={self.node()}"

    def renew_certificate(self) -> str:
        return f"renew-certificate node={self.node()}"

    def backup(self) -> str | None:
        if len(self.nodes) < len(self.regions):
            return None
        modes = ["full", "without-history"] + (["incremental"] * 2 if self.operator.backups else [])
        if self.site.installed == self.site.program and self.site.offers("--keep", "cluster", "backup") and not self.site.schedule:
            modes.append("scheduled")
        return f"backup mode={self.random.choice(modes)}"

    def restore(self) -> str:
        kept = self.random.random() < 0.5 and self.site.offers("--replace", "cluster", "restore")
        return f"restore disks={'kept' if kept else 'lost'}"

    def rotate_secret(self) -> str:
        """A secret of the cluster hides the files, also if an earlier step of this line stores it."""
        self.secret_in_files = not self.site.offers("secret") or (self.secret_in_files and self.random.random() < 0.3)
        return f"rotate-secret store={'files' if self.secret_in_files else 'cluster'}"

    def rotate_ca(self) -> str | None:
        return "rotate-ca" if self.site.offers("rotate-ca", "certificate") else None

    def upgrade(self) -> str | None:
        if self.site.installed == self.site.program:
            return None
        return f"upgrade nodes={listed(self.random.sample(self.nodes, self.random.randint(1, len(self.nodes))))}"

    def roll_back(self) -> str | None:
        return f"{step} & roll-back" if (step := self.upgrade()) else None

    def kill(self) -> str | None:
        return f"kill node={self.node()}" if self.nodes else None

    def pause(self) -> str | None:
        return f"pause node={self.node()} seconds={self.random.choice([2, 5, 20])}" if self.nodes else None

    def fill_disk(self) -> str | None:
        return f"fill-disk node={self.node()}" if self.nodes else None
