"""An ERP that keeps stock by lot, place and type, refuses what it lacks, and is sometimes down.

It reads deliveries as docs/operations/deliveries.md describes them. A hold is a mark on top of its stock.
"""

import asyncio
import collections
import decimal

from physical import BLOCKED, FREE, INSPECTION, Line
from wire import Reply

ADDS = {"101", "651", "531", "123", "262", "332", "334", "336", "552", "554", "556"}
TAKES = {"102", "652", "532", "122", "261", "331", "333", "335", "551", "553", "555"}
NUMBER_PREFIX = "ERP-"  # of its own lot numbers
CLOSED = "the posting period is closed"
# Its endpoint has both directions, so that it can lose one. The ERP's reports are commands, and do not use the inbound rule.
MAPPING = {
    "mapping": "erp",
    "version": 1,
    "deliveries": {"*": {"path": "/", "document": "/document",
                         "body": {name: {"$from": f"/{name}"} for name in ("id", "plant", "type", "data")}}},
    "inbound": {"key": "{/id}", "rules": [{"commands": [
        {"kind": "batch", "id": "{/lot}", "command": "set-reference", "body": {"erp_id": {"$from": "/id"}}}]}]},
}


class Refused(Exception):
    pass


def count(text):
    value = decimal.Decimal(text)
    return int(value) if value == int(value) else value


class Erp:
    """`exact` is false for a binary whose postings may omit the place or the type. The ERP then takes any."""

    def __init__(self, plants, exact):
        self.plants, self.exact = plants, exact  # {name in the cluster: name in the model}
        self.stock = collections.defaultdict(collections.Counter)  # {(plant, lot): {Line: quantity}}
        self.marks = collections.defaultdict(dict)  # {(plant, lot): {hold: (location, quantity)}}
        self.own_numbers = set()  # lots that it knows only by its own number
        self.ahead = set()  # lots for which it has booked something that Millrace has parked
        self.booked, self.refusals, self.log = {}, [], []
        self.down = self.responses_to_lose = self.issues_to_refuse = 0  # numbers of requests
        self.open = asyncio.Event()  # cleared while it reports its stock or a movement
        self.open.set()

    async def respond(self, delivery):
        await self.open.wait()
        if self.down:
            self.down -= 1
            return Reply(503, {})
        reply = self.booked.get(delivery["id"]) or self.decide(self.plants[delivery["plant"]], delivery["type"], delivery["data"])
        if reply.status == 200:
            self.booked[delivery["id"]] = reply
        if self.responses_to_lose:
            self.responses_to_lose -= 1
            return None
        return reply

    def documents(self):
        return {reply.json["document"] for reply in self.booked.values()}

    def decide(self, plant, kind, data):
        if kind == "logistics.shipment.goods_issue.v1" and self.issues_to_refuse:
            self.issues_to_refuse -= 1
            return Reply(422, {"error": CLOSED})
        try:
            if kind.startswith("quality.hold."):
                self.mark(plant, data, placed=kind == "quality.hold.place.v1")
            elif changes := self.changes(plant, kind, data):
                self.book(changes)
                self.log.append(f"{data.get('movement_type') or data.get('movement', 'goods issue')} {shown(changes)}")
                self.reduce_mark(plant, data)
        except Refused as refusal:
            if (plant, data.get("batch") or data["movement"]["batch"]) not in self.ahead:
                self.refusals.append(f"{refusal}: {kind} {data}")
            return Reply(422, {"error": str(refusal)})
        return Reply(200, {"document": f"D{len(self.booked)}"})

    def lot(self, plant, number):
        if (plant, number) in self.own_numbers and self.exact:
            raise Refused(f"lot {number} is known here as {NUMBER_PREFIX}{number}")
        return plant, number.removeprefix(NUMBER_PREFIX)

    def changes(self, plant, kind, data):
        """[(lot, Line, signed quantity)]"""
        if kind == "inventory.batch.movement.v1":
            return self.movement(plant, data)
        if kind == "production.goods_movement.post.v1":
            movement, sign = data["movement"], 1 if data["movement_type"] in ADDS else -1
            return self.lines(self.lot(plant, movement["batch_erp_id"]), movement.get("places"), movement, sign)
        if kind.startswith("logistics.shipment.goods_issue"):
            sign = 1 if data.get("reversal") or "reversal" in kind else -1
            return self.lines(self.lot(plant, data["erp_batch"]), data.get("lines"), data, sign)
        return []

    def lines(self, lot, lines, whole, sign):
        if lines:
            return [(lot, Line(one.get("location", ""), one.get("type", FREE)), sign * count(one["quantity"])) for one in lines]
        stock, rest, changes = whole.get("stock", FREE).replace("by_plan", FREE), count(whole["quantity"]), []
        if sign < 0 and not whole.get("location"):
            for line, there in self.stock[lot].items():
                if line.stock == stock and (taken := min(rest, there)):
                    changes.append((lot, line, -taken))
                    rest -= taken
        return changes + [(lot, Line(whole.get("location", ""), stock), sign * rest)] * bool(rest)

    def movement(self, plant, data):
        if "movement" not in data:
            raise Refused("the movement type is missing")
        code, lot, quantity = data["movement"], self.lot(plant, data["erp_batch"]), count(data["quantity"])
        place = data.get("location", "")
        source = Line(place, data.get("held_from", data["from"]))
        target = Line(data.get("to_location", "" if self.exact else place), data["to"])
        if not self.exact and source.stock == BLOCKED and not self.stock[lot][source] and self.marks[lot]:
            source = next((line for line, there in self.stock[lot].items() if line.location == place and there >= quantity), source)
        if code in ADDS:
            return [(lot, Line(place, data["to"]), quantity)]
        if code in TAKES or code == "351":
            return [(lot, source, -quantity)]
        if code == "352":
            return [(lot, source, quantity)]
        other = lot
        if "to_batch" in data:
            other = self.lot(self.plants.get(data.get("to_plant"), plant), data.get("to_erp_batch", data["to_batch"]))
        sign = -1 if code in ("310", "302") else 1
        if sign < 0 and not self.exact:
            target = next((line for line, there in self.stock[other].items() if there >= quantity), target)
        return [(lot, source, -sign * quantity), (other, target, sign * quantity)]

    def book(self, changes):
        total = collections.Counter()
        for lot, line, quantity in changes:
            total[lot, line] += quantity
        for (lot, line), quantity in total.items():
            if self.stock[lot][line] + quantity < 0:
                raise Refused(f"{'/'.join(lot)} has {self.stock[lot][line]} at '{line}', and {-quantity} are needed")
        for (lot, line), quantity in total.items():
            self.stock[lot][line] += quantity

    def mark(self, plant, data, placed):
        marks, quantity = self.marks[plant, data["batch"]], count(data["quantity"]) if "quantity" in data else None
        before = marks.pop(data["hold"], (None, 0))[1] or 0
        if placed:
            marks[data["hold"]] = data.get("location"), quantity if quantity is None or data.get("again") else before + quantity
        elif quantity is not None and quantity < before:
            marks[data["hold"]] = data.get("location"), before - quantity

    def reduce_mark(self, plant, data):
        marks = self.marks[plant, data.get("batch")]
        location, quantity = marks.get(data.get("hold"), (None, None))
        if quantity and data["movement"] != "311":
            marks[data["hold"]] = location, max(0, quantity - count(data["quantity"]))

    def report(self, lot):
        """Its stock of the lot, with what is marked shown as blocked."""
        seen = +self.stock[lot]
        for location, quantity in self.marks[lot].values():
            for line in [line for line in seen if line.stock in (FREE, INSPECTION) and location in (None, line.location)]:
                moved = seen[line] if quantity is None else min(seen[line], quantity)
                quantity = quantity and quantity - moved
                seen[line] -= moved
                seen[Line(line.location, BLOCKED)] += moved
        return +seen


def shown(changes):
    return ", ".join(f"{quantity:+} {'/'.join(lot)} {line}" for lot, line, quantity in changes)
