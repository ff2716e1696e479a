"""An operator who knows nothing about the cluster's state and does what `millrace cluster doctor` says."""

import functools
import json
import re
import shlex
import time
from collections.abc import Callable

import checks
import outcomes
from installation import Failure, Json
from manual import REASON, Operator

# A finding must last this long before the operator changes the cluster for it. Most end by themselves.
PERSISTENCE_S = 4.0
CHANGES = ("plant move", "cluster resume", "cluster remove-node", "cluster rebalance", "cluster upgrade --finish")
ACTIONS_MAX = 30
Action = tuple[str, Callable[[], object]]


class Advice:
    def __init__(self, operator: Operator, note: Callable[[str], None]) -> None:
        self.operator, self.site, self.note = operator, operator.site, note
        self.first_seen: dict[str, float] = {}
        self.typed: set[str] = set()  # a command that has succeeded is not repeated

    def settle(self) -> None:
        """Follow the advice until the doctor exits with 0 and nothing is under way."""
        self.typed = set()
        for _ in range(ACTIONS_MAX):
            if not (action := self.next_action()):
                return
            self.note(action[0])
            self.typed.add(action[0])
            action[1]()
        raise Failure("the doctor's advice goes in circles", f"{ACTIONS_MAX} actions did not lead to exit code 0")

    def next_action(self) -> Action | None:
        self.first_seen = {}
        code, action = 0, None

        def obstacle() -> str | None:
            nonlocal code, action
            self.retire_removed_machines()
            code, findings = self.site.doctor()
            if code == 0:
                outcomes.check_nothing_lost(self.operator.workload)
                if not findings:
                    return checks.unfinished(self.site)
            action = self.choose(findings)
            return None if action else "; ".join(finding["detail"] for finding in findings)

        try:
            self.site.wait("", obstacle)
        except Failure as failure:
            if failure.kind:
                raise
            kind = "the doctor's advice does not lead to exit code 0" if code else "the doctor exits with 0 too early"
            groups = "".join(f"\n{plant}: {checks.describe(placement)}" for plant, placement in self.site.placements().items())
            raise Failure(kind, failure.detail + groups) from None
        return action

    def retire_removed_machines(self) -> None:
        for machine in [machine for machine in self.site.machines.values() if machine.leaving]:
            if machine.number not in (node["node"] for node in self.site.get("/v1/cluster")["nodes"]):
                self.site.destroy(machine)

    def choose(self, findings: list[Json]) -> Action | None:
        now = time.monotonic()
        self.first_seen = {finding["command"]: self.first_seen.get(finding["command"], now) for finding in findings}
        for finding in findings:
            if action := self.repair(finding):
                return action
        if any(machine.paused_until for machine in self.site.machines.values()):
            self.first_seen = {}
            return None
        lasting = [finding for finding in findings if now - self.first_seen[finding["command"]] > PERSISTENCE_S]
        return next(filter(None, map(self.change, lasting)), None) or next(filter(None, map(self.gap, lasting)), None)

    def repair(self, finding: Json) -> Action | None:
        """Advice that is safe to follow at once."""
        command, named = finding["command"], re.search(r"[Nn]ode (\d+)", finding["detail"])
        machine = self.site.machines.get(int(named[1])) if named else None
        if machine and command.startswith("systemctl start") and not machine.process:
            return f"start node {machine.number}", lambda: self.site.start(machine)
        if machine and machine.disk_full and command.startswith("df "):
            return f"free disk space on node {machine.number}", lambda: machine.set_free_space(0)
        if machine and machine.clock_ahead_s and machine.available and finding.get("code") == "clock_differs":
            return f"correct the clock of node {machine.number}", functools.partial(self.operator.correct_clock, machine)
        if command.startswith("millrace plant conflicts"):
            return command, lambda: self.resolve_conflicts(finding["plant"])
        return None

    def change(self, finding: Json) -> Action | None:
        command, detail = finding["command"], finding["detail"]
        if down := re.fullmatch(r"systemctl start .* node (\d+)", command):
            if int(down[1]) in self.site.machines:
                return None
            command = next(iter(re.findall(r"`(millrace [^`]*)`", detail)), "")  # the machine is gone, so take the alternative
        if "when they are gone for good" in detail and not self.lost_voters(finding["plant"]):
            return None
        if upgrade := re.fullmatch(r"millrace cluster drain (\d+) --reason upgrade", command):
            return f"upgrade node {upgrade[1]}", functools.partial(self.operator.upgrade, upgrade[1])
        if finding.get("code") == "key_missing" and command not in self.typed:
            return command, self.operator.rotate_ca if "rotate-ca" in command else self.operator.rotate_secret
        if "set-time-back" in command and self.site.ran_ahead and command not in self.typed:
            return command, lambda: self.operator.set_time_back(finding["plant"])
        if command.removeprefix("millrace ").startswith(CHANGES) and command not in self.typed:
            return command, lambda: self.site.run(*shlex.split(command, comments=True)[1:])
        if re.search(r"add (or resume )?(one|a node)", detail):
            return "add a node", lambda: self.operator.join(self.site.reachable()[0].region)
        return None

    def gap(self, finding: Json) -> Action | None:
        """Gaps are closed last. If the lost nodes return, their conflicts alone must bring the lost commands back."""
        workload = self.operator.workload
        if not finding["command"].startswith("millrace plant gaps") or checks.unfinished(self.site):
            return None
        if workload.lost_nodes_return and workload.missing(workload.lost):
            return None
        if json.loads(self.site.run("plant", "gaps", finding["plant"], "-o", "json"))["conflicts"]:
            return None
        return finding["command"], lambda: self.close_gaps(finding["plant"])

    def close_gaps(self, plant: str) -> None:
        outcomes.check_recalls(self.site, self.operator.workload, after_loss=True)
        self.operator.workload.repeat_lost(plant)
        for gap in json.loads(self.site.run("plant", "gaps", plant, "-o", "json"))["items"]:
            self.site.run("plant", "gaps", plant, "--close", gap["generation"], *REASON)

    def lost_voters(self, plant: str) -> set[int]:
        return set(self.site.placements()[plant]["voters"]) - set(self.site.machines)

    def already_repeated(self, conflict: Json) -> bool:
        """Inspect the actor. A client's repeat counts as `duplicate` only while its key is in the deduplication window."""
        workload, body = self.operator.workload, conflict.get("body") or {}
        named = conflict.get("command"), conflict["actor"].rpartition("/")[2], body.get("document", ""), body.get("hold")
        same = [c for c in workload.acknowledged[:] if not c.polled and (c.verb, c.actor, c.document, c.body.get("hold")) == named]
        return bool(same) and not workload.missing(same)

    def resolve_conflicts(self, plant: str) -> None:
        """Resend each command. If the plant did not keep its body, the sender repeats it, as failover.md says."""
        workload = self.operator.workload
        for conflict in json.loads(self.site.run("plant", "conflicts", plant, "-o", "json"))["items"]:
            resend, discard = (["plant", "conflicts", plant, how, conflict["id"], *REASON] for how in ("--resend", "--discard"))
            if conflict["type"] == "diverged" and self.already_repeated(conflict):
                self.site.run(*discard)
                continue
            output = self.site.run(*resend, unless="branch.body_unknown|endpoint_input.cursor_moved|`--force`")
            if "`--force`" in output:
                output = self.site.run(*(discard if self.already_repeated(conflict) else [*resend, "--force"]),
                                       unless="endpoint_input.cursor_moved")
            if "endpoint_input.cursor_moved" in output:
                self.site.run(*discard)
            if "branch.body_unknown" in output:
                actor = conflict["actor"].rpartition("/")[2]
                for command in workload.missing([c for c in workload.acknowledged[:] if c.actor == actor]):
                    workload.carry_out(command, again=True)
                self.site.run(*discard)
