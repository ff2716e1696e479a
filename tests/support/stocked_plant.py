"""A small plant with a held supplier lot, and the answers that must survive damage, restores and upgrades."""

import uuid
from typing import Any

from millrace_cluster import Cluster, Node, eventually

LOT = {"material": "M", "quantity": "1", "unit": "EA"}
SHORT_JOURNAL = "[limits]\nwindow_ids = 16\njournal_bytes = 30000\n"  # retention cuts a plant of 60 lots, not one of 3


def stock(cluster: Cluster, plant: str, lots: int) -> None:
    cluster.commission(plant)
    cluster.must("erp", plant, "materials/M/define", {"revision": "A", "base_unit": "EA"})
    cluster.must("erp", plant, "batches/X/receive", LOT | {"supplier": "ACME", "supplier_lot": "LOT-4711"})
    hold = {"hold": "H", "type": "quality", "reason": "contaminated"}
    placed = cluster.request("POST", f"/v1/plants/{plant}/batches/X/place-hold", hold, "qms", {"Correlation-Id": f"hold-{plant}"})
    assert placed.status == 200, placed
    eventually("the hold is enforced", lambda: bool(cluster.state(plant, "holds/H").get("status") == "enforced"))
    for lot in range(lots):
        cluster.must("erp", plant, f"batches/B-{lot}/receive", LOT | {"supplier": "ACME", "supplier_lot": f"LOT-{lot % 3}"})


def answer(node: Node, path: str) -> Any:
    """The node's first response that claims to be an answer. Refusals and incomplete recalls are retried."""
    def attempt() -> list[Any] | None:
        got = node.request("GET", path)
        assert node.running, node.log.read_text(errors="replace")[-3000:]
        return None if got.status == 0 or got.status >= 500 or got.json.get("complete") is False else [got.json]

    return eventually(f"node {node.number} answers {path}", attempt)[0]


def without_doubts(state: dict[str, Any]) -> dict[str, Any]:
    """The leader derives a hold's doubts in the background, so they lag behind a repair."""
    return {key: value for key, value in state.items() if key != "doubt_causes"}


def answers(node: Node, plant: str) -> dict[str, Any]:
    """Reads through actor rows and indexes."""
    paths = ["batches?limit=1000", "batches?material=M&limit=1000", "holds?status=enforced", "materials"]
    paths += [f"batches?supplier_lot=LOT-{lot}" for lot in (0, 1, 2, 4711, 5711)]
    found = {p: [[i["address"], without_doubts(i["state"])] for i in answer(node, f"/v1/plants/{plant}/{p}")["items"]] for p in paths}
    return found | {"recall": answer(node, "/v1/views/recall?supplier=ACME&supplier_lot=LOT-4711")["batches"]}


def history(node: Node, plant: str) -> dict[str, Any]:
    """Reads through the journal, which must be complete."""
    return {
        "audit": [r for r in answer(node, f"/v1/audit?plant={plant}&limit=1000")["items"] if r.get("actor", "").startswith("batch/")],
        "events": [[e["id"], e["data"]] for e in answer(node, f"/v1/events?plant={plant}&after=0&limit=1000&type=inventory.")["items"]],
        "hold": sorted([h["what"], h["actor"]] for h in answer(node, f"/v1/transactions/hold-{plant}")["hops"] if h["what"] == "event"),
    }


def wait_truncated(node: Node, plant: str) -> Any:
    """Retention can lag by one checkpoint, and an idle plant writes none, so this keeps sending a command that changes nothing."""
    def truncated() -> dict[str, Any]:
        same = {"revision": "A", "base_unit": "EA"}
        node.request("POST", f"/v1/plants/{plant}/materials/M/define", same, "erp", {"Idempotency-Key": str(uuid.uuid4())})
        return dict(answer(node, f"/v1/audit?plant={plant}&limit=1").get("truncated", {}))

    return eventually("retention cuts the journal", truncated)


def replicas(node: Node) -> dict[str, Any]:
    """The node's own replicas by plant."""
    return {p["plant"]: r for p in answer(node, "/v1/cluster")["plants"] for r in p["replicas"] if r["node"] == node.number}


def prefer(cluster: Cluster, node: Node) -> None:
    """Drain the other nodes, so that this one leads whenever it can."""
    for other in cluster.nodes:
        if other is not node:
            assert cluster.request("POST", f"/v1/cluster/nodes/{other.number}/drain", {"reason": "test"}).status == 200


def wait_repaired(node: Node) -> int:
    """Wait until the node has scrubbed everything, knows no damage and leads every plant. Returns its repairs."""
    def repaired() -> list[Any] | None:
        own = [r for plant, r in replicas(node).items() if plant != "_system" or "damage" in r]
        return own if all(r["scrubs"] and "damage" not in r and r["role"] == "leader" for r in own) else None

    eventually(f"node {node.number} is repaired and leads", repaired)
    return sum(r["repairs"] for r in replicas(node).values())
