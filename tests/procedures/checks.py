"""What must be true when the doctor exits with 0."""

import re

import outcomes
from commands import ENTERPRISE, new_command
from installation import BACKUPS_KEPT, SYSTEM, Failure, Installation, Json, members
from workload import Workload


def wait_for_doctor(site: Installation) -> None:
    def obstacle() -> str | None:
        code, findings = site.doctor()
        return "; ".join(finding["detail"] for finding in findings) if code else None

    site.wait("the doctor rejects a new cluster", obstacle)


def unfinished(site: Installation) -> str | None:
    """Something that is wrong or under way, whatever the doctor says."""
    for machine in site.machines.values():
        if not machine.available or machine.disk_full or machine.leaving:
            return f"node {machine.number} " + ("has a full disk" if machine.disk_full else "is leaving" if machine.leaving else "is down")
        if machine.clock_ahead_s:
            return f"the clock of node {machine.number} is wrong by {machine.clock_ahead_s} s"
    # Every node is asked, because a node may not have read the last change yet.
    return next(filter(None, (unfinished_in(site, site.get("/v1/cluster", machine)) for machine in site.machines.values())), None)


def unfinished_in(site: Installation, cluster: Json) -> str | None:
    if drained := [node["node"] for node in cluster["nodes"] if node["drained"]]:
        return f"node {drained[0]} is drained"
    if (listed := {node["node"] for node in cluster["nodes"]}) != set(site.machines):
        return f"the cluster lists nodes {sorted(listed)}, but {sorted(site.machines)} are running"
    for placement in cluster["plants"]:
        if "move" in placement or "carried_by" in placement:
            return f"{placement['plant']} does not reach its placement: {describe(placement)}"
    return None


def describe(placement: Json) -> str:
    replicas = ", ".join(f"node {r['node']} {r['role']} at {r['applied']}" for r in placement["replicas"])
    move = f"; next: {placement['move']['next']}" if "move" in placement else ""
    return f"voters {placement['voters']}, standbys {placement.get('standbys', [])}; {replicas}{move}"


def check_serving(site: Installation, workload: Workload, kind: str = "a plant does not serve") -> None:
    """Every plant commits a new command, and the system group has a leader that is running."""
    for plant in workload.plants:
        workload.carry_out(new_command(plant), kind=kind)

    def obstacle() -> str | None:
        system = site.placements()[SYSTEM]
        leader = site.machines.get(system.get("leader", 0))
        return None if leader and leader.available else f"{SYSTEM} has no leader: {describe(system)}"

    site.wait(kind, obstacle)


def check_replicas(site: Installation, workload: Workload) -> None:
    """Every voter and standby has all that is committed now, in the log that `region failover` would use."""
    acknowledged, committed = len(workload.acknowledged), {}

    def obstacle() -> str | None:
        logs = {(node, log["plant"]): log for node, m in site.machines.items() for log in site.get("/v1/cluster/logs", m)["plants"]}
        for plant, placement in site.placements().items():
            if not (leader := logs.get((placement.get("leader"), plant))):
                return f"{plant} has no leader: {describe(placement)}"
            wanted = committed.setdefault(plant, (leader["generation"], leader["committed"]))
            for node in members(placement):
                log = logs.get((node, plant), {"generation": 0, "last": 0})
                if (log["generation"], log["last"]) < wanted:
                    return f"{plant} on node {node}: {describe(placement)}"
        return None

    site.wait("a replica has no usable copy", obstacle)
    workload.replicated = acknowledged


def check_failovers(site: Installation) -> None:
    """A standby outside the region of a plant's majority promises a failover, which also needs the system group and `enterprise`."""
    def obstacle() -> str | None:
        placements = site.placements()
        for region in {machine.region for machine in site.machines.values()}:
            inside = {node for node, machine in site.machines.items() if machine.region == region}
            promised = [name for name, p in placements.items() if name not in (SYSTEM, ENTERPRISE)
                        and 2 * len(inside & set(p["voters"])) > len(p["voters"]) and set(p.get("standbys", [])) - inside]
            for needed in (SYSTEM, ENTERPRISE):
                if promised and set(members(placements[needed])) <= inside:
                    return f"{promised[0]} has a standby, but {needed} has no replica outside {region}"
        return None

    site.wait("a promised failover lacks a copy", obstacle)


def check_no_strays(site: Installation) -> None:
    """A node that has left a group drops its replica. Otherwise it keeps reading from that stale copy."""
    def obstacle() -> str | None:
        for plant, placement in site.placements().items():
            if strays := {replica["node"] for replica in placement["replicas"]} - set(members(placement)):
                return f"{plant} on node {min(strays)}: {describe(placement)}"
        return None

    site.wait("a removed member keeps its replica", obstacle)


def check_backups(site: Installation) -> None:
    """A scheduled backup may go only in favour of enough later ones of the same cluster and generation, which all verify."""
    def obstacle() -> str | None:
        present = set(site.scheduled.glob("*.backup"))
        for file in sorted(present - set(site.owners)):
            checked = site.attempt("cluster", "restore", "--check", file, "--key", "backup.key")
            if checked.returncode == 0:
                site.owners[file] = re.findall("it is of (.*)", checked.stderr)[0]
            elif file.exists():
                raise Failure("a scheduled backup does not verify", checked.stderr)
        for file, owner in site.owners.items():
            if file not in present and sum(other > file and site.owners.get(other) == owner for other in present) < BACKUPS_KEPT:
                return f"{file.name} of {owner}"
        return None

    site.wait("a good backup is deleted early", obstacle)


def check_secrets(site: Installation) -> None:
    def obstacle() -> str | None:
        return next((f"{one['name']}: {one['key_missing_on']}" for one in site.get("/v1/secrets")["items"] if one["key_missing_on"]), None)

    site.wait("the doctor overlooks a missing key", obstacle)


def check_all(site: Installation, workload: Workload) -> None:
    check_serving(site, workload)
    workload.check_kept()
    outcomes.check_holds(site, workload)
    outcomes.check_bookings(site, workload)
    outcomes.check_times(site, workload)
    check_replicas(site, workload)
    if site.installed == site.program:  # the previous release is known to fail these
        outcomes.check_recalls(site, workload)
        check_no_strays(site)
        check_failovers(site)
        check_secrets(site)
        check_backups(site)
