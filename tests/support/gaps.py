"""Closes the gaps of a restore or a failover, as docs/operations/gaps.md says."""

import json
import shlex
from collections.abc import Callable
from typing import Any

from millrace_cluster import Cluster, eventually, run


def close_gaps(command: Callable[..., Any], *plants: str) -> None:
    """Close every open gap of these plants, by default of all. `command` runs the command line, and returns its process or output."""
    def output(*words: str) -> Any:
        def attempt() -> Any:
            done = command(*words, "-o", "json")
            return json.loads(getattr(done, "stdout", done) or "null")

        return eventually(f"`millrace {shlex.join(words)}` answers", attempt)

    for plant in plants or [one["plant"] for one in output("cluster", "status")["plants"] if one["plant"] != "_system"]:
        for gap in output("plant", "gaps", plant)["items"]:
            assert output("plant", "gaps", plant, "--close", str(gap["generation"]), "--reason", "checked")["closed"]


def close_cluster_gaps(cluster: Cluster, *plants: str) -> None:
    close_gaps(lambda *words: run(*words, "--url", cluster.url), *plants)


def close_machine_gaps(machine: Any) -> None:
    close_gaps(lambda *words: machine.shell(shlex.join(["millrace", *words])))


def back_up(cluster: Cluster, name: str, *options: str) -> None:
    run("cluster", "backup", cluster.directory / name, "--url", cluster.url, *options).check_returncode()


def restore(cluster: Cluster, name: str, generation: int) -> None:
    for node in cluster.nodes:
        node.kill()
        options = ("--config", node.config, "--generation", generation, "--replace")
        run("cluster", "restore", cluster.directory / name, *options).check_returncode()
    cluster.start()
