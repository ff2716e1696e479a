"""Flips one bit per seed in the live data of a stopped replica, starts it and makes it lead.

It must answer as before, or refuse to start and name the remedy. A seed selects file, table and position;
the files differ from run to run, so a failure keeps the damaged directory.
"""

import argparse
import collections
import concurrent.futures
import pathlib
import random
import shutil
import tempfile
from typing import Any

from lmdb_pages import flip, live_spans
from millrace_cluster import Cluster, Node, eventually, run
from stocked_plant import LOT, SHORT_JOURNAL, answers, history, prefer, stock, wait_repaired, wait_truncated

SEEDS_PER_CLUSTER = 20  # elections add entries, and retention must not reach Hamburg's journal


def flip_seeded(data: pathlib.Path, seed: int) -> str:
    choose = random.Random(seed)
    environment, what = ("state", "journal", "state")[seed % 3], ("key", "value", "structure")[seed // 3 % 3]
    path = data / environment / "data.mdb"
    spans = [s for s in live_spans(path) if s.what == what]
    if choose.random() < 0.5:  # small tables would otherwise hardly be hit
        table = choose.choice(sorted({s.table for s in spans}))
        spans = [s for s in spans if s.table == table]
    span = choose.choice(spans)
    offset, bit = span.offset + choose.randrange(len(span.content)), choose.randrange(8)
    flip(path, offset, bit)
    return f"{environment} table {span.table} {what} {span.key[:40]!r} at {offset} bit {bit}"


def everything(node: Node) -> list[Any]:
    return [answers(node, "hamburg"), answers(node, "lyon"), history(node, "hamburg")]


def start_and_judge(cluster: Cluster, node: Node, expected: list[Any]) -> str:
    node.log.write_text("")
    node.start()
    eventually("the node is ready or exits", lambda: not node.running or node.request("GET", "/readyz").status == 200)
    if not node.running:
        assert node.stop() == 3 and "`millrace cluster invite`" in node.log.read_text(errors="replace"), "it names no remedy"
        return "refused"
    assert everything(node) == expected, "wrong answer right after the start"
    wait_repaired(node)
    assert everything(node) == expected, "wrong answer as the leader"
    for plant in ("hamburg", "lyon"):
        again = cluster.request("POST", f"/v1/plants/{plant}/batches/K/receive", LOT, "erp", {"Idempotency-Key": "k"})
        assert again.status == 200 and again.headers.get("idempotent-replayed") == "true", again
    eventually("the journal is intact", lambda: run("journal", "verify", "--data", node.data).returncode == 0)
    log = node.log.read_text(errors="replace")
    return "repaired" if "repaired:" in log or "rewriting" in log else "harmless"


def run_seeds(seeds: range) -> list[str]:
    """Hamburg can recover from its journal; Lyon's journal is cut, so it needs a peer."""
    outcomes = []
    with Cluster(3, SHORT_JOURNAL) as cluster:
        node = cluster.nodes[2]
        intact = node.directory / "intact"
        for plant, lots in (("lyon", 60), ("hamburg", 3)):
            stock(cluster, plant, lots)
            if plant == "lyon":
                wait_truncated(node, plant)  # first, because its commands would push the next key out of the window
            cluster.request("POST", f"/v1/plants/{plant}/batches/K/receive", LOT, "erp", {"Idempotency-Key": "k"})
        prefer(cluster, node)
        cluster.head("hamburg", node)
        expected = everything(node)
        for seed in seeds:
            if seed % 4 == 0:
                node.kill()
            node.stop()
            shutil.copytree(node.data, intact)
            where = flip_seeded(node.data, seed)
            try:
                outcomes.append(start_and_judge(cluster, node, expected))
            except (AssertionError, KeyError) as error:
                kept = shutil.copytree(node.directory, tempfile.mkdtemp(prefix="millrace-flip-"), dirs_exist_ok=True)
                raise AssertionError(f"seed {seed}: {where}; the node's directory is kept in {kept}") from error
            print(f"seed {seed}: {where}: {outcomes[-1]}", flush=True)
            if not node.running:
                shutil.rmtree(node.data)
                shutil.copytree(intact, node.data)
            shutil.rmtree(intact)
    return outcomes


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=300)
    parser.add_argument("--first", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=5, help="clusters side by side; each mostly waits")
    given = parser.parse_args()
    seeds = range(given.first, given.first + given.seeds)
    shares = [seeds[at:at + SEEDS_PER_CLUSTER] for at in range(0, len(seeds), SEEDS_PER_CLUSTER)]
    with concurrent.futures.ThreadPoolExecutor(given.jobs) as pool:
        counts = collections.Counter(outcome for share in pool.map(run_seeds, shares) for outcome in share)
    print(f"{given.seeds} flips, no wrong answer:", ", ".join(f"{count} {outcome}" for outcome, count in counts.most_common()))


if __name__ == "__main__":
    main()
