"""Runs released command lines against today's cluster, and restores their backups with today's version."""

import argparse
import json
import subprocess

from gaps import restore
from millrace_cluster import Cluster, eventually
from stocked_plant import LOT, stock


def check(program: str, nodes: int) -> None:
    with Cluster(nodes) as cluster:
        def attempt(*words: object) -> "subprocess.CompletedProcess[str]":
            return subprocess.run([program, *map(str, words), "--url", cluster.url], capture_output=True, text=True, check=False)

        def cli(*words: object) -> str:
            done = attempt(*words)
            assert done.returncode == 0, f"{program} {words}: {done.stdout}{done.stderr}"
            return done.stdout

        stock(cluster, "p", 3)
        level = cluster.get("/v1/cluster")["level"]
        assert f"feature level {level}\n" in cli("cluster", "status")
        eventually("the released doctor finds no fault", lambda: attempt("cluster", "doctor").returncode == 0)
        has_everyday_commands = "--base" in cli("cluster", "backup", "--help")  # both came with 0.2
        others = [word for node in cluster.nodes[1:] for word in ("--url", node.url)]
        cli("cluster", "backup", cluster.directory / "first", *others)
        cluster.must("erp", "p", "batches/LATE/receive", LOT)
        if has_everyday_commands:
            assert json.loads(cli("hold", "get", "p/H", "-o", "json"))["state"]["status"] == "enforced"
            assert "p/X" in cli("recall", "LOT-4711") or " X " in cli("recall", "LOT-4711")
            cli("kind", "batch", "receive", "p/LATE", "material=M", "quantity=1", "unit=EA")
        base = ["--base", cluster.directory / "first"] if has_everyday_commands else []
        cli("cluster", "backup", cluster.directory / "second", *base)
        before = [cluster.state("p", f"batches/{lot}") for lot in ("X", "LATE")]
        restore(cluster, "second", 2)
        assert [cluster.state("p", f"batches/{lot}") for lot in ("X", "LATE")] == before
        assert cluster.get("/v1/cluster")["level"] == level


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", nargs="+", metavar="OLD_BINARY")
    for binary in parser.parse_args().binaries:
        for size in 1, 3:
            check(binary, size)
        print(f"{binary}: passed")
