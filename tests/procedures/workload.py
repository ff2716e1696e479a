"""A light load, and the record of what has happened in the plants."""

import contextlib
import random
import threading
import time
import urllib.parse
from collections.abc import Iterator

from commands import BULK, ENTERPRISE, Command, bulk_receipt, definition, departure, hold, new_command, new_id, receipt, release, scrap
from installation import Failure, Installation, Json
from millrace_cluster import Response
from systems import Erp, Warehouse

PAUSE_S = 0.3
# The reasons of holds. The background load and the script's shifts each release only their own.
LOAD, SHIFT = "load", "shift"


def is_final(response: Response) -> bool:
    """A 401 is repeated because a node may not have read a rotated token yet."""
    return response.status not in (0, 202, 401, 429) and response.status < 500 and b"request.in_flight" not in response.body


class Workload:
    """One client for each plant. It repeats a command under its key, at any node, until the outcome is known."""

    def __init__(self, installation: Installation) -> None:
        self.installation = installation
        self.plants: list[str] = []
        self.token = self.warehouse_token = ""
        self.begun: set[Command] = set()
        self.acknowledged: list[Command] = []  # or listed by the warehouse
        self.replicated = 0  # this many of them are known to be on every replica
        self.holds_since: dict[Command, float] = {}
        self.lost: list[Command] = []  # by the last restore or failover
        self.lost_nodes_return = False
        self.rekeyed: set[str] = set()  # documents that were posted before an upgrade, and lost by a restore after it
        self.rejections: list[str] = []
        self.erp, self.warehouse = Erp(), Warehouse()
        self.stopping = threading.Event()
        self.clients: list[tuple[threading.Thread, threading.Lock]] = []

    def close(self) -> None:
        self.stopping.set()
        for thread, _ in self.clients:
            thread.join()
        self.erp.server.close()
        self.warehouse.server.close()

    @property
    def factories(self) -> list[str]:
        return [plant for plant in self.plants if plant != ENTERPRISE]

    def add_plant(self, plant: str) -> None:
        self.plants.append(plant)
        if plant != ENTERPRISE:
            self.carry_out(definition(plant, "M"))
            self.carry_out(bulk_receipt(plant))
            self.hold_new_lots(plant)
        busy = threading.Lock()
        self.clients.append((thread := threading.Thread(target=self.work, args=(plant, busy)), busy))
        thread.start()

    def work(self, plant: str, busy: threading.Lock) -> None:
        while not self.stopping.wait(PAUSE_S * (5 if plant == ENTERPRISE else 1)):
            if not busy.acquire(blocking=False):
                continue
            command = self.draw(plant)
            while self.send(command) and not self.stopping.wait(PAUSE_S):
                pass
            busy.release()

    def draw(self, plant: str) -> Command:
        """Holds and releases depend only on replicated commands, because a failover may set the others aside."""
        if plant == ENTERPRISE:
            return new_command(plant)
        kind = random.choices(["hold", "release", "movement", "receipt"], [4, 1, 5, 6])[0]
        lots = [c.actor for c in self.acknowledged[:self.replicated]
                if (c.plant, c.verb) == (plant, "receive") and "supplier_lot" not in c.body]
        held = {c.actor for c in list(self.holds_since)}
        if kind == "hold" and (lot := next((lot for lot in lots if lot not in held), None)):
            return hold(plant, lot, LOAD)
        if kind == "release" and (holds := self.open_holds(plant, LOAD, self.replicated)):
            return release(random.choice(holds))
        return random.choice([scrap, departure])(plant, random.random() < 0.5) if kind == "movement" else new_command(plant)

    def open_holds(self, plant: str, reason: str, count: int) -> list[Command]:
        placed = (c for c in self.acknowledged[:count] if (c.plant, c.verb, c.body.get("reason")) == (plant, "place-hold", reason))
        return [c for c in placed if c.body["hold"] not in self.erp.releases]

    def hold_new_lots(self, plant: str) -> None:
        for lot in (new_id("L") for _ in range(3)):
            self.carry_out(receipt(plant, lot, recalled=True))
            self.carry_out(hold(plant, lot, SHIFT))

    def shift(self, count: int) -> None:
        """Do each kind of work. Of three holds among the first `count` commands, one gets a second, one ends, and one is replaced."""
        for plant in self.factories:
            self.carry_out(receipt(plant, BULK, recalled=True))
            for polled in (True, False):
                self.carry_out(scrap(plant, polled))
                self.carry_out(departure(plant, polled))
            for placed, change in zip(reversed(self.open_holds(plant, SHIFT, count)), ("second", "end", "replace")):
                if change != "second":
                    self.carry_out(release(placed))
                if change != "end":
                    self.carry_out(hold(plant, placed.actor, SHIFT))
            self.hold_new_lots(plant)

    def send(self, command: Command, again: bool = False) -> str | None:
        """One attempt. Returns why the outcome is still unknown."""
        self.begun.add(command)
        if command.verb == "release-hold":
            self.erp.releases.add(command.body["hold"])
        if command.polled:
            if not again:
                self.warehouse.lists[command.plant].append(command)
                self.acknowledged.append(command)
            return None
        if not (machines := self.installation.reachable()):
            return "no node is running"
        machine = random.choice(machines)
        path = f"/v1/plants/{command.plant}/{command.collection}/{command.actor}/{command.verb}"
        headers = {"Authorization": f"Bearer {self.warehouse_token if command.document else self.token}", "Idempotency-Key": command.key}
        got = self.installation.request(machine, path, command.body, headers)
        outcome = f"{command} at node {machine.number}: {got.status} {got.body.decode()}"
        if not is_final(got):
            return outcome
        if got.status != 200:
            self.rejections.append(outcome)
            return None
        if command.verb == "place-hold":
            self.holds_since[command] = time.monotonic()
        if not again:
            self.acknowledged.append(command)
        return None

    def carry_out(self, command: Command, again: bool = False, kind: str = "a plant does not serve") -> None:
        self.installation.wait(kind, lambda: self.send(command, again))
        if self.rejections:
            raise Failure("a valid command was rejected", self.rejections[0])

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            for _, busy in self.clients:
                self.installation.wait("a plant does not serve", lambda: None if busy.acquire(timeout=1) else "a client gets no response")
                stack.callback(busy.release)
            yield

    def states(self, plant: str, collection: str) -> dict[str, Json]:
        found: dict[str, Json] = {}
        cursor = ""
        while True:
            page = self.installation.get(f"/v1/plants/{plant}/{collection}?limit=1000{cursor}")
            for item in page["items"]:
                found |= {item["key"]: item["row"]} if "row" in item else {item["address"].rpartition("/")[2]: item["state"]}
            if not page.get("next"):
                return found
            cursor = "&cursor=" + urllib.parse.quote(page["next"], safe="")

    def missing(self, commands: list[Command]) -> list[Command]:
        states = {where: self.states(*where) for where in {(c.plant, c.evidence[0]) for c in commands}}
        return [c for c in commands if not c.took_effect(states[c.plant, c.evidence[0]].get(c.evidence[1]))]

    def check_kept(self, count: int | None = None) -> None:
        """All acknowledged commands, or the first `count`, are in effect."""
        commands = self.acknowledged[:count]

        def obstacle() -> str | None:
            lost = self.missing(commands)
            return f"{len(lost)} of {len(commands)}, first {lost[0]}" if lost else None

        self.installation.wait("acknowledged commands are lost", obstacle)

    def note_loss(self, count: int, nodes_return: bool = False) -> None:
        """After a restore or a failover, the first `count` commands must have survived. The plant has to poll its list again by itself."""
        self.check_kept(count)
        self.replicated, self.lost_nodes_return = min(self.replicated, count), nodes_return
        self.lost = self.missing([c for c in self.acknowledged[count:] if not c.polled])

    def work_unaware(self) -> None:
        """Before anything is repeated, a receipt takes a lost one's number, and quality releases what seems to be a lot's last hold."""
        also_held = {c.actor for c in self.lost if c.verb == "place-hold"}
        for plant in self.factories:
            self.carry_out(receipt(plant, BULK, recalled=True))
            for placed in self.open_holds(plant, SHIFT, self.replicated):
                if placed.actor in also_held:
                    self.carry_out(release(placed))

    def repeat_lost(self, plant: str) -> None:
        for command in self.missing([c for c in self.lost if c.plant == plant]):
            self.carry_out(command, again=True)
