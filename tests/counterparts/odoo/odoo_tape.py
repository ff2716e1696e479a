"""Records the connector's exchanges with a real Odoo, and replays them without one.

An epoch is the time between two changes of Odoo's data: a write of the connector, or an action of a user. A request is replayed only
if it was recorded, in every detail, in the same epoch. So each write must come in its turn, and each read gets what Odoo had then.
"""

import datetime
import json
import pathlib
import re
import threading
from collections.abc import Callable
from typing import Any

from millrace_cluster import Request
from odoo_plant import Reply, forward, writes

TIME = re.compile(r"\b20[2-7]\d-\d\d-\d\d \d\d:\d\d:\d\d")  # later years are expiry dates, which must not move
TRANSFER = re.compile(r"MR/hamburg/[0-9a-f]{16}")
ALIAS = re.compile(r"MR/hamburg/#(\d+)")
# These differ between runs, and Odoo does not interpret them.
MASKS = ((TIME, "TIME"), (re.compile(r"millrace_[0-9a-f]{32}"), "millrace_HASH"), (re.compile(r"msg_hamburg_\w+"), "msg_ID"),
         (re.compile(r"posting_date: \d{4}-\d\d-\d\d"), "posting_date: DATE"))


class Tape:
    """With the URL of a server it records, else it replays the file."""

    def __init__(self, path: pathlib.Path, url: str = "") -> None:
        self.path, self.url, self.lock = path, url, threading.Lock()
        self.epoch = 0
        self.transfers: list[str] = []  # their names depend on the ids of deliveries
        self.unknown: list[str] = []  # requests that the file lacks
        self.exchanges: dict[str, dict[int, list[Any]]] = {}  # request -> epoch -> status and body
        self.results: dict[str, Any] = {}  # of users' actions, by epoch
        if not url:
            header, *lines = map(json.loads, path.read_text().splitlines())
            self.results, self.epochs = header["results"], header["epochs"]
            self.shift = datetime.datetime.now(datetime.timezone.utc) - datetime.datetime.fromisoformat(header["ended"])
            for line in lines:
                self.exchanges.setdefault(json.dumps(line["request"]), {}).update(dict.fromkeys(line["epochs"], line["response"]))

    def aliased(self, text: str) -> str:
        self.transfers += [name for name in dict.fromkeys(TRANSFER.findall(text)) if name not in self.transfers]
        return TRANSFER.sub(lambda found: f"MR/hamburg/#{self.transfers.index(found[0])}", text)

    def key_of(self, request: Request) -> str:
        text = self.aliased(request.body.decode())
        for pattern, mask in MASKS:
            text = pattern.sub(mask, text)
        return json.dumps([request.path, request.headers["authorization"], json.loads(text)])

    def played(self, body: Any) -> str:
        """The recording appears to have ended when the replay began."""
        text = ALIAS.sub(lambda found: self.transfers[int(found[1])], json.dumps(body))
        return TIME.sub(lambda found: f"{datetime.datetime.fromisoformat(found[0]) + self.shift:%Y-%m-%d %H:%M:%S}", text)

    def __call__(self, request: Request) -> Reply:
        with self.lock:
            key = self.key_of(request)
            if self.url:
                if not (reply := forward(self.url, request)):
                    return None
                body = json.loads(self.aliased(reply[1].decode()))
                if reply[0] != 200:
                    body = {name: body[name] for name in ("name", "message")}  # without the stack trace
                self.exchanges.setdefault(key, {})[self.epoch] = [reply[0], body]
            elif self.epoch in self.exchanges.get(key, {}):
                status, body = self.exchanges[key][self.epoch]
                reply = status, self.played(body)
            else:
                self.unknown.append(f"epoch {self.epoch}: {key}")
                return 503, {}
            self.epoch += writes(request)
            return reply

    def user(self, action: Callable[[], Any]) -> Any:
        """Something that a user does or reads in Odoo. A replay only returns its recorded result."""
        with self.lock:
            if self.url:
                self.results[str(self.epoch)] = json.loads(json.dumps(action()))
            assert str(self.epoch) in self.results, f"the connector has not made the recorded write of epoch {self.epoch}"
            self.epoch += 1
            return self.results[str(self.epoch - 1)]

    def finish(self) -> None:
        if not self.url:
            assert self.epoch == self.epochs, f"the replay ends in epoch {self.epoch} of {self.epochs}"
            return
        lines: list[dict[str, Any]] = []
        for key, responses in self.exchanges.items():
            same: dict[str, list[int]] = {}
            for epoch, response in responses.items():
                same.setdefault(json.dumps(response), []).append(epoch)
            lines += [{"epochs": epochs, "request": json.loads(key), "response": json.loads(text)} for text, epochs in same.items()]
        header = {"ended": datetime.datetime.now(datetime.timezone.utc).isoformat(), "epochs": self.epoch, "results": self.results}
        lines.sort(key=lambda line: int(line["epochs"][0]))
        self.path.write_text("".join(json.dumps(line, separators=(",", ":")) + "\n" for line in [header, *lines]))
