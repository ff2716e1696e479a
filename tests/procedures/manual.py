"""The procedures of docs/operations, with the commands that the pages give. Arguments are the words of a script line."""

import contextlib
import dataclasses
import datetime
import json
import pathlib
import re
import secrets
import shutil
import signal
import time
from collections.abc import Iterator

import checks
import outcomes
from commands import ENTERPRISE
from installation import BACKUPS_KEPT, SHORT_JOURNAL, Failure, Installation, Json, Machine, members
from workload import Workload

REASON = ("--reason", "procedure test")
FREE_BYTES_WHEN_FULL = 100 * 2**20  # below the node's reserve


@dataclasses.dataclass
class Backup:
    file: pathlib.Path
    acknowledged: int  # commands before it started
    client_token: str
    surroundings: object


def numbers(text: str) -> list[int]:
    return [int(word) for word in text.split(",") if word]


@contextlib.contextmanager
def empty_disk(machine: Machine, kept: list[str]) -> Iterator[None]:
    """Leave only `joined.json` in the data directory. The other kept files come back afterwards, which release 0.2 also accepts."""
    def put_back(names: list[str]) -> None:
        for name in names:
            if (old / name).exists():
                (old / name).rename(machine.data / name)

    old = machine.data.rename(machine.directory / "lost")
    machine.data.mkdir(mode=0o700)
    put_back(["joined.json"])
    yield
    put_back(kept)
    shutil.rmtree(old)


class Operator:
    """A method that draw.py lists is a step of a script. Most return before the cluster has settled."""

    def __init__(self, installation: Installation, workload: Workload) -> None:
        self.site, self.workload = installation, workload
        self.backups: list[Backup] = []
        self.healthy = False  # nothing has happened since the doctor exited with 0
        self.secret_in_files = True
        self.key_changes = 0
        self.before_upgrade = 0  # this many commands may have been posted at the previous feature level

    def machine(self, node: str | int) -> Machine:
        return self.site.machines[int(node)]

    # deploy.md and scale.md

    def install(self, regions: str, version: str = "current", journal: str = "default") -> None:
        if version == "previous":
            assert self.site.previous, "this script needs --previous"
            self.site.installed = self.site.previous
        self.site.limits = SHORT_JOURNAL if journal == "short" else ""
        self.workload.erp.secrets = [secrets.token_hex(16)]
        for region in regions.split(","):
            self.join(region)
        checks.wait_for_doctor(self.site)
        self.workload.token = self.site.run("client", "add", "works", "--systems", "erp,qms").split()[0]
        self.workload.warehouse_token = self.site.run("client", "add", "warehouse", "--systems", "wms").split()[0]
        self.commission("hamburg", self.machine(1).region)
        if version == "current" and self.site.offers("secret"):  # release 0.2 lacks both this command and an automatic `enterprise`
            for machine in self.site.machines.values():
                self.site.wait_for(machine, f"/v1/plants/{ENTERPRISE}/materials")
            self.workload.add_plant(ENTERPRISE)
        else:
            self.commission(ENTERPRISE, self.machine(1).region)

    def commission(self, plant: str, region: str) -> None:
        self.site.run("kind", "plant", "commission", f"{plant}/{plant}", f"region={region}", "time_zone=Europe/Berlin")
        if plant != ENTERPRISE:
            warehouse = self.workload.warehouse
            (mapping := self.site.directory / "warehouse.json").write_text(json.dumps(warehouse.MAPPING))
            self.connect(plant, "erp", f"url={self.workload.erp.server.url}", "token=erp-token")
            self.connect(plant, "wms", f"url={warehouse.server.url}/{plant}", f"mapping={mapping}", "poll_interval_ms=500")
        self.workload.add_plant(plant)

    def connect(self, plant: str, system: str, *settings: str) -> None:
        options = [f"--set={setting}" for setting in (*settings, "allowed=127.0.0.1/32")]
        self.site.run("endpoint", "add", system, "--plant", plant, "--system", system, "--connector", "rest", *options, *REASON)

    def join(self, region: str, port: int | None = None, backup: pathlib.Path | None = None) -> None:
        machine = self.site.add_machine(region, port, backup)
        self.write_secret(machine)
        self.site.start(machine)
        self.site.wait_for(machine, "/readyz")

    def write_secret(self, machine: Machine) -> None:
        if not self.secret_in_files:
            return
        (folder := machine.data / "secrets").mkdir(mode=0o700, exist_ok=True)
        (new := folder / "erp-token.new").write_text(self.workload.erp.secrets[-1])
        new.replace(folder / "erp-token")

    def move(self, plant: str, to: str, standby: str = "") -> None:
        self.site.run("plant", "move", plant, "--to", to, *(["--standby", standby] if standby else []), *REASON)

    def rebalance(self) -> None:
        self.site.run("cluster", "rebalance", *REASON)

    def drain(self, node: str) -> None:
        self.site.run("cluster", "drain", node, *REASON)

    def remove(self, node: str) -> None:
        """The machine is retired when the cluster no longer lists it. A refusal is right if a plant has nowhere to go."""
        cluster = self.site.get("/v1/cluster")
        usable = {n["node"] for n in cluster["nodes"] if not n["drained"] and not n["leaving"]}
        needed = any(int(node) in p["voters"] and (len(p["voters"]) < 3 or usable <= set(members(p))) for p in cluster["plants"])
        output = self.site.run("cluster", "remove-node", node, *REASON, unless="node.needed" if needed else None)
        if "node.needed" not in output and int(node) in self.site.machines:
            self.machine(node).leaving = True

    def restart(self, node: str) -> None:
        self.site.stop(self.machine(node))
        self.site.start(self.machine(node))

    # troubleshoot.md

    def replace(self, node: str, address: str = "new") -> None:
        self.site.destroy(old := self.machine(node))
        self.join(old.region, old.port if address == "same" else None)
        self.remove(node)

    # backup.md

    def backup_key(self) -> pathlib.Path:
        if not (key := self.site.directory / "backup.key").exists():
            key.touch(mode=0o600)
            key.write_text(secrets.token_hex(32))
        return key

    def schedule(self) -> None:
        """Give every present and future node a short schedule with one shared folder, and wait for its first backup."""
        if self.site.schedule:
            return
        self.site.scheduled.mkdir()
        self.site.schedule = f'\n[backup]\nto = "{self.site.scheduled}"\nkey_file = "{self.backup_key()}"\n' \
                             f"interval_s = 10\nkeep = {BACKUPS_KEPT}\n"
        for machine in self.site.machines.values():
            machine.config.write_text(machine.config.read_text() + self.site.schedule)
            machine.signal(signal.SIGHUP)
        self.site.wait("a scheduled backup is not taken", lambda: None if any(self.site.scheduled.glob("*.backup")) else "none")
        checks.check_backups(self.site)

    def backup(self, mode: str = "full") -> None:
        key = self.backup_key()
        file = self.site.directory / f"backup-{len(self.backups) + 1}"
        made = Backup(file, len(self.workload.acknowledged), self.workload.token, self.surroundings())
        if mode == "scheduled":
            self.schedule_backup(file, key)
        else:
            options = ["--base", self.backups[-1].file] if mode == "incremental" else [] if mode == "full" else [f"--{mode}"]
            self.site.run("cluster", "backup", file, "--key", key, *self.urls(), *options)
        self.site.run("cluster", "restore", "--check", file, "--key", key)
        self.backups.append(made)

    def schedule_backup(self, file: pathlib.Path, key: pathlib.Path) -> None:
        """Give one node a schedule until it has taken its first backup."""
        machine, folder = self.site.reachable()[-1], file.with_suffix(".scheduled")
        folder.mkdir()
        self.site.wait_for(machine, "/readyz")
        config = machine.config.read_text()
        machine.config.write_text(f'{config}\n[backup]\nto = "{folder}"\nkey_file = "{key}"\ninterval_s = 86400\n')
        machine.signal(signal.SIGHUP)
        self.site.wait("a scheduled backup is not taken", lambda: None if any(folder.glob("*.backup")) else f"node {machine.number}")
        machine.config.write_text(config)
        machine.signal(signal.SIGHUP)
        shutil.copy(min(folder.glob("*.backup")), file)

    def urls(self) -> list[str]:
        return [word for machine in self.site.reachable() for word in ("--url", machine.url)]

    def surroundings(self) -> object:
        """The operator takes a new backup after one of these changes, because a restore would undo it."""
        credentials = self.workload.erp.secrets[-1], self.site.trusted.read_text(), self.key_changes
        return set(self.site.machines), self.workload.plants[:], credentials

    def current_backup(self) -> Backup:
        if not self.backups or self.backups[-1].surroundings != self.surroundings():
            self.backup()
        return self.backups[-1]

    def work_beyond(self, count: int) -> None:
        """Work a shift that builds on the first `count` commands, and wait until the ERP has it."""
        self.workload.shift(count)
        outcomes.check_holds(self.site, self.workload)
        outcomes.check_bookings(self.site, self.workload)

    def resume_from(self, backup: Backup) -> None:
        self.workload.token = backup.client_token
        self.workload.rekeyed |= {c.document for c in self.workload.acknowledged[backup.acknowledged:self.before_upgrade]}
        self.resume_after_loss(backup.acknowledged)

    def resume_after_loss(self, count: int, nodes_return: bool = False) -> None:
        """Nobody repeats a lost command until the doctor reports the loss."""
        self.workload.note_loss(count, nodes_return)
        outcomes.check_recalls(self.site, self.workload, after_loss=True)
        self.workload.work_unaware()

    def total_loss(self) -> None:
        """Only a backup and its key are left. The doctor's advice then brings the cluster's secrets back."""
        self.schedule()
        backup, lost = self.current_backup(), list(self.site.machines.values())
        self.work_beyond(backup.acknowledged)
        with self.workload.paused():
            for machine in lost:
                self.site.destroy(machine)
            self.join(lost[0].region, backup=backup.file)
            for machine in lost[1:]:
                self.join(machine.region)
            self.resume_from(backup)

    def restore(self, disks: str = "kept") -> None:
        """Restore the last backup with `--replace`, or onto empty disks with the files that the guide says to keep."""
        backup, machines = self.current_backup(), list(self.site.machines.values())
        options = [backup.file, "--key", "backup.key"]
        options += ["--generation", self.choose_generation(self.site.run("cluster", "restore", *options, "--check"))]
        self.work_beyond(backup.acknowledged)
        with self.workload.paused():
            for machine in machines:
                self.site.stop(machine)
            for machine in machines:
                command = ["cluster", "restore", *options, "--config", machine.config]
                if disks == "kept":
                    self.site.run(*command, "--replace", on=machine)
                    continue
                # One node's copy of the key is enough.
                with empty_disk(machine, ["peers.json", "secrets"] + ["secret-store.key"] * (machine is machines[-1])):
                    self.site.run(*command, on=machine)
            self.site.start(*machines)
            self.resume_from(backup)

    def choose_generation(self, check_output: str) -> int:
        if proposed := re.search(r"--generation (\d+)", check_output):
            return int(proposed[1])
        logs = [log for machine in self.site.machines.values() for log in self.site.get("/v1/cluster/logs", machine)["plants"]]
        return 1 + max(log["generation"] for log in logs)

    # failover.md

    def failover(self, region: str, site: str = "returns") -> None:
        """Lose a region and fail over. The doctor's advice then brings its nodes back, or replaces them if the site is `lost`."""
        checks.check_replicas(self.site, self.workload)
        self.work_beyond(self.workload.replicated)
        for machine in [machine for machine in self.site.machines.values() if machine.region == region]:
            self.site.destroy(machine) if site == "lost" else machine.kill()
        self.take_over(["region", "failover", region], site)

    def lose_majority(self, nodes: str, site: str = "returns", behind: str = "") -> None:
        """Lose these nodes, and take over with the others. The survivor `behind` was down during the last shift."""
        def unnamed() -> str | None:
            findings = self.site.doctor()[1]
            named = any(finding["command"].startswith(f"millrace {' '.join(command)} ") for finding in findings)
            return None if named else "; ".join(f"{finding['detail']} ({finding['command']})" for finding in findings)

        region = self.machine(numbers(nodes)[0]).region
        is_whole_region = {number for number, machine in self.site.machines.items() if machine.region == region} == set(numbers(nodes))
        command = ["region", "failover", region] if is_whole_region else ["cluster", "failover", "--lost", nodes]
        checks.check_replicas(self.site, self.workload)
        late = [self.machine(node) for node in numbers(behind)]
        for machine in late:
            machine.kill()
        self.work_beyond(self.workload.replicated)
        for machine in map(self.machine, numbers(nodes)):
            self.site.destroy(machine) if site == "lost" else machine.kill()
        self.site.start(*late)
        self.site.wait("the doctor names no way to take over", unnamed)
        self.take_over(command, site)

    def take_over(self, command: list[str], site: str) -> None:
        command = [*command, *self.urls(), *REASON]
        if "--site-stopped" in self.site.run(*command, "--dry-run"):
            command += ["--site-stopped", "shift lead, by telephone"]
        self.site.run(*command)
        checks.check_serving(self.site, self.workload, "a plant does not serve after a failover")
        self.resume_after_loss(self.workload.replicated, nodes_return=site != "lost")

    # deliveries.md

    def pause_erp(self) -> None:
        """Holds wait during a maintenance window, which ends when the doctor reports a fault."""
        def set_pause(body: Json) -> None:
            for path in (f"/v1/endpoints/{plant}/erp/pause" for plant in self.workload.factories):
                self.site.post(path, body)

        def unnoticed() -> str | None:
            outcomes.check_waiting_holds(self.site, self.workload)
            return None if any(finding.get("check") == "hold" for finding in self.site.doctor()[1]) else "the ERP's endpoint is paused"

        set_pause({"until": (datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)).isoformat(), "reason": "maintenance"})
        self.workload.shift(self.workload.replicated)
        self.site.wait("the doctor overlooks a waiting hold", unnoticed)
        set_pause({})

    # clocks.md

    def set_time_back(self, plant: str) -> None:
        now = datetime.datetime.now(datetime.UTC).isoformat()
        self.site.run("kind", "plant", "set-time-back", f"{plant}/{plant}", f"now={now}", "reason=procedure test")

    def correct_clock(self, machine: Machine) -> None:
        machine.set_clock(0)
        self.restart(str(machine.number))

    # upgrade.md

    def upgrade(self, nodes: str) -> None:
        """Upgrade these nodes. The doctor's advice leads through the others, and to `upgrade --finish`."""
        self.site.installed = self.site.program
        for node in numbers(nodes):
            self.install_binary(self.machine(node), self.site.program)

    def roll_back(self) -> None:
        assert self.site.previous, "this script needs --previous"
        self.site.installed = self.site.previous
        for machine in self.site.machines.values():
            if machine.program != self.site.previous:
                self.install_binary(machine, self.site.previous)

    def install_binary(self, machine: Machine, program: str) -> None:
        def still_leads() -> str | None:
            placements = self.site.placements().values()
            led = [p["plant"] for p in placements if p.get("leader") == machine.number and len(p["voters"]) > 1]
            return f"node {machine.number} leads {', '.join(led)}" if led else None

        self.site.run("cluster", "drain", machine.number, "--reason", "upgrade")
        self.site.wait("a drained node keeps leading", still_leads)
        self.site.stop(machine)
        machine.program = program
        self.site.start(machine)
        self.site.wait_for(machine, "/readyz")
        self.site.run("cluster", "resume", machine.number)

    # security.md

    def rotate_token(self) -> None:
        self.workload.token = self.site.run("client", "rotate", "works", "--overlap", "1h").split()[0]

    def rotate_secret(self, store: str = "cluster") -> None:
        self.workload.erp.secrets.append(secrets.token_hex(16))
        self.secret_in_files = store == "files"
        if store == "cluster":
            self.site.run("secret", "set", "erp-token", stdin=self.workload.erp.secrets[-1])
        for machine in self.site.machines.values():
            self.write_secret(machine) if store == "files" else shutil.rmtree(machine.data / "secrets", ignore_errors=True)
        del self.workload.erp.secrets[:-1]

    def rotate_key(self) -> None:
        self.key_changes += 1
        self.site.run("secret", "rotate-key")

    def renew_certificate(self, node: str) -> None:
        machine, name = self.machine(node), f"{secrets.token_hex(4)}.example.com"
        self.site.run("certificate", "renew", "--tls-name", name, on=machine)
        machine.signal(signal.SIGHUP)
        self.site.wait("a renewed certificate is not used", lambda: None if name.encode() in machine.certificate() else f"node {node}")

    def rotate_ca(self) -> None:
        self.site.trust(self.site.run("certificate", "rotate-ca"))
        self.site.run("certificate", "rotate-ca", "--finish")
        self.site.run("certificate", "status")
        self.site.trust(self.site.run("certificate", "ca"))

    # Faults. Each lasts until the doctor's advice ends it, except a pause.

    def kill(self, node: str) -> None:
        self.machine(node).kill()
        self.check_survived("the loss of one node stops a plant")

    def lose(self, node: str) -> None:
        self.site.destroy(self.machine(node))
        self.check_survived("the loss of one node stops a plant")

    def empty_disk(self, node: str) -> None:
        """The service starts on a new disk, with its configuration and its backup schedule. It must refuse, and is replaced."""
        self.schedule()
        (machine := self.machine(node)).kill()
        shutil.rmtree(machine.data)
        machine.data.mkdir(mode=0o700)
        if (started := self.site.attempt("node", "--config", machine.config, on=machine)).returncode != 3:
            raise Failure("a node without its data does not refuse to start", started.stderr)
        self.replace(node, "same")

    def remove_key(self, nodes: str) -> None:
        """The nodes start without secret-store.key. If no node has it any more, the doctor has to name what is lost."""
        self.key_changes += 1
        machines = [self.machine(node) for node in numbers(nodes)]
        for machine in machines:
            machine.kill()
        for machine in machines:
            (machine.data / "secret-store.key").unlink(missing_ok=True)
        self.site.start(*machines)

    def pause(self, node: str, seconds: str) -> None:
        self.machine(node).signal(signal.SIGSTOP)
        self.machine(node).paused_until = time.monotonic() + float(seconds)

    def fill_disk(self, node: str) -> None:
        self.machine(node).set_free_space(FREE_BYTES_WHEN_FULL)
        self.check_survived("one full disk stops a plant")

    def wrong_clock(self, node: str, seconds: str, when: str = "boot") -> None:
        """One machine boots with a wrong clock, or its clock steps while the node is `running`. The plants must not be affected."""
        machine = self.machine(node)
        if when == "boot":
            machine.kill()
        machine.set_clock(int(seconds))
        if when == "boot":
            self.site.start(machine)
        others = [other for other in self.site.machines if other != machine.number]
        for other in others:  # so that only its clock speaks against this node as a leader
            self.site.run("cluster", "drain", other, *REASON, unless="stays drained")
        self.wait("5")
        self.workload.shift(self.workload.replicated)
        outcomes.check_times(self.site, self.workload)
        outcomes.check_holds(self.site, self.workload)
        for other in others:
            self.site.run("cluster", "resume", other)

    def wrong_time_server(self, seconds: str) -> None:
        """All nodes work one shift with the same wrong clock, which none of them can notice, and one more after its correction."""
        self.site.ran_ahead |= int(seconds) > 0
        for ahead_s in int(seconds), 0:
            for machine in self.site.machines.values():
                machine.kill()
                machine.set_clock(ahead_s)
            self.site.start(*self.site.machines.values())
            self.work_beyond(self.workload.replicated)

    def power_cut(self) -> None:
        for machine in self.site.machines.values():
            machine.kill()
        self.site.start(*self.site.machines.values())

    def wait(self, seconds: str) -> None:
        """The operator is away, so faults last and procedures run on."""
        end = time.monotonic() + float(seconds)
        while time.monotonic() < end:
            self.site.watch_processes()
            time.sleep(0.1)

    def check_survived(self, kind: str) -> None:
        if self.healthy:
            checks.check_serving(self.site, self.workload, kind)
