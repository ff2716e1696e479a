"""The external systems. No restore or failover takes them back in time."""

import collections
import threading
import urllib.parse

from commands import Command
from installation import Json
from millrace_cluster import Request, Stub

PLACE, LIFT = "quality.hold.place.v1", "quality.hold.lift.v1"


class Erp:
    """Books each Idempotency-Key once. A lot has one block, which the lift of its `last` hold clears."""

    def __init__(self) -> None:
        self.secrets: list[str] = []  # that it accepts; the newest is last
        self.lock = threading.Lock()
        self.subjects: dict[str, tuple[str, str]] = {}  # by key: the type, and the document or hold
        self.shared_keys: list[str] = []
        self.bookings: dict[str, list[Json]] = collections.defaultdict(list)  # by document
        self.blocks: dict[str, set[str]] = collections.defaultdict(set)  # by lot: the holds that its block stands for
        self.holds_seen: set[str] = set()
        self.releases: set[str] = set()  # holds that quality has decided to release
        self.wrong_lifts: list[str] = []
        self.server = Stub(self.respond)

    def respond(self, request: Request) -> tuple[int, Json]:
        if request.headers.get("authorization", "").removeprefix("Bearer ") not in self.secrets:
            return 401, {}
        if request.method == "POST" and request.body:
            with self.lock:
                self.book(request.headers["idempotency-key"], request.json["type"], request.json["data"])
        return 200, {"document": "D"}

    def book(self, key: str, kind: str, data: Json) -> None:
        subject = data["hold"] if kind in (PLACE, LIFT) else data.get("shipment") or data.get("document", kind)
        if key in self.subjects:
            if self.subjects[key] != (kind, subject):
                self.shared_keys.append(f"{key} is {' '.join(self.subjects[key])}, and also {kind} {subject}")
            return
        self.subjects[key] = kind, subject
        if kind == PLACE:
            self.holds_seen.add(subject)
            self.blocks[data["batch"]].add(subject)
        elif kind == LIFT:
            freed = {subject} | (self.blocks[data["batch"]] if data["last"] else set())
            self.wrong_lifts += [f"{key} lifts {subject}, and frees {data['batch']} of {hold}" for hold in freed - self.releases]
            self.blocks[data["batch"]] -= freed
        else:
            self.bookings[subject].append(data | {"key": key})


def rule(kind: str, verb: str, *fields: str) -> Json:
    body = {field: {"$from": f"/{field}"} for field in fields}
    return {"when": {"/verb": verb}, "commands": [{"kind": kind, "id": "{/actor}", "command": verb, "body": body}]}


class Warehouse:
    """Keeps a numbered list of movements for each plant, which that plant polls."""

    MAPPING = {"mapping": "warehouse", "version": 1, "inbound": {
        "key": "{/number}",
        "poll": {"path": "?since={/cursor}", "start": "0", "cursor": "/number"},
        "rules": [rule("batch", "post-movement", "posting", "document", "movement", "quantity", "unit"),
                  rule("shipment", "report-departure", "report", "document", "customer", "lines")]}}

    def __init__(self) -> None:
        self.lists: dict[str, list[Command]] = collections.defaultdict(list)
        self.server = Stub(self.respond)

    def respond(self, request: Request) -> tuple[int, list[Json]]:
        url = urllib.parse.urlsplit(request.path)
        since = int(dict(urllib.parse.parse_qsl(url.query)).get("since", 0))
        listed = enumerate(self.lists[url.path.strip("/")], 1)
        return 200, [{"number": number, "verb": c.verb, "actor": c.actor} | c.body for number, c in listed if number >= since]
