"""Takes a cluster back to a backup, so that it forgets work that the external systems have seen."""

import contextlib
from collections.abc import Iterator

from millrace_cluster import Cluster, eventually, run


def drain(cluster: Cluster, plant: str) -> None:
    """Wait until the ERP has acknowledged or rejected all that is in the outbox."""
    eventually("the outbox is empty", lambda: int(cluster.get(f"/v1/endpoints/{plant}/erp")["waiting"]) == 0)


@contextlib.contextmanager
def lost_time(cluster: Cluster, generation: int = 2) -> Iterator[None]:
    """Takes a backup before the block, and restores it afterwards."""
    backup = cluster.directory / f"backup-{generation}"
    done = run("cluster", "backup", backup, "--url", cluster.url)
    assert done.returncode == 0, done.stderr
    yield
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        done = run("cluster", "restore", backup, "--config", node.config, "--replace", "--generation", generation)
        assert done.returncode == 0, done.stderr
    cluster.start()
