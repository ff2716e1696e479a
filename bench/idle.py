#!/usr/bin/env python3
"""What plants cost that nobody uses: processor time, wake-ups and memory of a node, alone and of each of three, with so many
plants at rest, and how long it takes from the start of all nodes until every plant has a leader.
Usage: idle.py BUILD_DIR [--plants 64,256,1000] [--nodes 1,3] [--seconds 10] [--dir /var/tmp] [--json]"""

import argparse
import concurrent.futures
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "tests" / "crash"))
from client import Client, Refused, free_port, launch  # noqa: E402


class Member:
    """A node process, by its configuration file or its options."""

    def __init__(self, command, http, log):
        self.command, self.http, self.log = command, http, log
        self.process = None

    def start(self):
        self.process = launch(self.command, self.log)

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            self.process.wait(timeout=60)

    def used(self):
        """Seconds of processor time and times that a thread went to sleep."""
        tasks = list(pathlib.Path(f"/proc/{self.process.pid}/task").iterdir())
        sleeps = sum(int(line.split()[1]) for task in tasks for line in (task / "status").read_text().splitlines()
                     if line.startswith("voluntary_ctxt_switches"))
        return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9, sleeps

    def anonymous_mb(self):
        lines = pathlib.Path(f"/proc/{self.process.pid}/smaps_rollup").read_text().splitlines()
        return next(int(line.split()[1]) / 1024 for line in lines if line.startswith("Anonymous:"))


def members_of(program, directory, count):
    base = free_port()
    if count == 1:
        command = [program, "node", "--dev", "--data", directory / "data", "--http", f"127.0.0.1:{base}"]
        return [Member(command, f"127.0.0.1:{base}", directory / "node.log")]
    subprocess.run([program, "cluster", "dev-config", str(count), directory, str(base)], check=True, capture_output=True)
    for file in directory.glob("node-*/node.toml"):
        file.write_text(file.read_text().replace("[cluster]\n", "[cluster]\nfounders = [1, 2, 3]\n", 1))
    return [Member([program, "node", "--dev", "--config", directory / f"node-{n}" / "node.toml"], f"127.0.0.1:{base + n - 1}",
                   directory / f"node-{n}.log") for n in range(1, count + 1)]


def wait_for(condition, what, seconds=180):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise Refused(f"not in {seconds} s: {what}")
        time.sleep(0.05)


def ready(member):
    """200 when the node leads or follows all of its plants."""
    try:
        return Client(member.http).call("GET", "/readyz", "dev-ops")[0] == 200
    except OSError:
        return False


def led(members, plants):
    """Every plant has a leader, as the first node says."""
    try:
        status, answer, _ = Client(members[0].http).call("GET", "/v1/cluster", "dev-ops")
    except OSError:
        return False
    return status == 200 and sum(row["plant"].startswith("idle-") and bool(row.get("leader")) for row in answer["plants"]) >= plants


def commission(members, names):
    def some(part):
        client = Client(members[0].http, timeout=60)
        for name in part:  # 503: it is being opened, or has no leader yet
            while (got := client.call("POST", f"/v1/plants/{name}/commission", "dev-ops",
                                      {"region": "eu", "time_zone": "Europe/Berlin"}))[0] != 200:
                if got[0] != 503:
                    raise Refused(f"{name}: {got[0]} {got[1]}")

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(some, [names[n::16] for n in range(16)]))


def started(members, plants):
    """Seconds from the start of all nodes until each is ready and every plant has a leader."""
    began = time.monotonic()
    for member in members:
        member.start()
    wait_for(lambda: all(ready(m) for m in members) and led(members, plants), f"{plants} plants have leaders")
    return time.monotonic() - began


def measure(members, plants, before, options):
    names = [f"idle-{n}" for n in range(before, plants)]
    began = time.monotonic()
    commission(members, names)
    made = time.monotonic() - began
    for member in members:
        member.stop()
    start = started(members, plants)
    time.sleep(options.settle)
    first = [m.used() for m in members]
    time.sleep(options.seconds)
    last = [m.used() for m in members]
    cpu = [(b[0] - a[0]) / options.seconds * 100 for a, b in zip(first, last)]
    sleeps = [(b[1] - a[1]) / options.seconds for a, b in zip(first, last)]
    return {"nodes": len(members), "plants": plants, "cpu_percent": round(sum(cpu) / len(cpu), 2), "cpu_percent_max": round(max(cpu), 2),
            "sleeps_per_s": round(max(sleeps)),
            "anonymous_mb": round(max(m.anonymous_mb() for m in members)), "start_s": round(start, 2),
            "commissioned_per_s": round(len(names) / made, 1)}


def main():
    parser = argparse.ArgumentParser(prog="./mill bench idle")
    parser.add_argument("build", help=argparse.SUPPRESS)
    parser.add_argument("--plants", default="64,256,1000")
    parser.add_argument("--nodes", default="1,3")
    parser.add_argument("--seconds", type=float, default=10)
    parser.add_argument("--settle", type=float, default=12, help="seconds between the start and the measurement")
    parser.add_argument("--dir", default="/var/tmp")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    program = pathlib.Path(options.build) / "millrace"
    for nodes in map(int, options.nodes.split(",")):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="millrace-idle-", dir=options.dir))
        members = members_of(program, directory, nodes)
        try:
            started(members, 0)
            before = 0
            for plants in map(int, options.plants.split(",")):
                got = measure(members, plants, before, options)
                before = plants
                print(json.dumps(got) if options.json else
                      f"{nodes} node{'s' if nodes > 1 else ' '} {plants:>5} plants: {got['cpu_percent']:5.2f} % of a core (at most {got['cpu_percent_max']}), "
                      f"{got['sleeps_per_s']} sleeps/s, {got['anonymous_mb']} MB a node; all led {got['start_s']} s after the start; "
                      f"{got['commissioned_per_s']} commissioned/s", flush=True)
        finally:
            for member in members:
                member.stop()
            shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    main()
