"""Postings reach an ERP that checks its stock in an order that it can book, and leave both sides with the same stock."""

import collections
import itertools
import json
import subprocess
import threading
import unittest
import urllib.request
from decimal import Decimal

from millrace_cluster import PROGRAM, ROOT, Cluster, Stub, eventually, free_port, tied
from shop import Shop, amount, becomes, line

RECEIPTS = {"101", "531", "651", "123", "262", "332", "334", "336", "552", "554", "556"}
ISSUES = {"102", "532", "652", "122", "261", "331", "333", "335", "551", "553", "555"}
LIMITS = [{"name": "t", "unit": "CEL", "upper": "10"}]
PLANTS = (f"p{number}" for number in itertools.count())


def lot_movement(plant, data):
    """The changes of one inventory.batch.movement.v1."""
    quantity, kind = Decimal(data["quantity"]), data["movement"]
    own = plant, data["erp_batch"], data.get("location", ""), data.get("held_from", data["from"])
    other = data.get("to_plant", plant), data.get("to_erp_batch", data["erp_batch"]), data.get("to_location", ""), data["to"]
    if kind in RECEIPTS or kind == "352":
        return [(own, quantity)]
    if kind in ISSUES or kind == "351":
        return [(own, -quantity)]
    return [(other, -quantity), (own, quantity)] if kind in ("310", "302") else [(own, -quantity), (other, quantity)]


def changes_of(message):
    kind, plant, data = message["type"], message["plant"], message["data"]
    if kind == "inventory.batch.movement.v1":
        return lot_movement(plant, data)
    if kind == "production.goods_movement.post.v1":
        lot, lines, adds = data["movement"]["batch_erp_id"], data["movement"]["places"], data["movement_type"] in RECEIPTS
    elif kind.startswith("logistics.shipment.goods_issue"):
        lot, lines, adds = data["erp_batch"], data["lines"], "reversal" in kind
    else:
        return []
    return [((plant, lot, one.get("location", ""), one["type"]), Decimal(one["quantity"]) * (1 if adds else -1)) for one in lines]


class StrictErp(Stub):
    """Keeps stock by plant, lot, place and type, and refuses what it lacks. `instead` may return another response."""

    def __init__(self):
        self.stock, self.booked, self.lock = collections.Counter(), {}, threading.Lock()
        self.instead = lambda _: None
        super().__init__(self.handle)

    def handle(self, request):
        message = request.json
        with self.lock:
            if response := self.instead(message):
                return response
            if message["id"] not in self.booked:
                changes = changes_of(message)
                if any(self.stock[at] + change < 0 for at, change in changes):
                    return 422, {"error": "deficit"}
                for at, change in changes:
                    self.stock[at] += change
                self.booked[message["id"]] = message
            return 200, {"document": message["id"]}

    def data(self, plant, prefix):
        with self.lock:
            return [one["data"] for one in self.booked.values() if one["plant"] == plant and one["type"].startswith(prefix)]


class Site(Shop):
    """A plant with the component C and the inspected product P."""

    def __init__(self, cluster, url, **settings):
        super().__init__(cluster, next(PLANTS))
        cluster.commission(self.plant, "UTC")
        body = {"name": "erp", "system": "erp", "connector": "rest", "settings": {"url": url} | settings}
        self.assert_ok(cluster.command("ops", self.plant, "endpoints", body))
        self.define("C")
        self.define("P")
        self.send("qms", "materials/P/set-inspection-plan", {"plan": "IP", "revision": "1", "characteristics": LIMITS})
        self.receive_by_wms("PROBE", 1)
        self.numbers = itertools.count()
        for order in ("O", "O2"):
            self.create(1000, order=order)
            self.send("erp", f"orders/{order}/release")

    @staticmethod
    def assert_ok(got):
        assert got.status in (200, 201), got

    def pause(self, paused=True):
        body = {"until": "2999-01-01T00:00:00Z", "reason": "test", "drain_per_s": 10000} if paused else {}
        self.assert_ok(self.cluster.request("POST", f"/v1/endpoints/{self.plant}/erp/pause", body))

    def set_rule(self, name, value):
        body = {"level": "plant", "plant": self.plant, "rules": {name: value}, "reason": "test"}
        self.assert_ok(self.cluster.request("PUT", "/v1/rules", body))
        eventually("the rule is adopted", lambda: self.cluster.get(f"/v1/plants/{self.plant}")["state"].get("rules"))

    def receive_by_wms(self, lot, quantity, **fields):
        self.send("wms", f"batches/{lot}/receive", {"material": "C"} | amount(quantity) | fields)

    def move(self, lot, verb, quantity, system="wms", **fields):
        posting = fields.pop("posting", f"M{next(self.numbers)}")
        self.send(system, f"batches/{lot}/{verb}", {"posting": posting} | amount(quantity) | fields)

    def accept(self, lot):
        self.send("qms", f"inspections/{lot}/create", {"batch": lot})
        self.send("qms", f"inspections/{lot}/record-result", {"characteristic": "t", "value": "1", "unit": "CEL"})
        self.send("qms", f"inspections/{lot}/decide-usage", {"decision": "accept"})

    def ship(self, lot, quantity, material="P", **fields):
        item = {"item": "1"} | amount(quantity)
        self.send("wms", f"shipments/{lot}/plan", {"customer": "K", "items": [item | {"material": material}]})
        self.send("wms", f"shipments/{lot}/allocate", item | {"batch": lot} | fields)
        self.send("wms", f"shipments/{lot}/pick")
        self.send("wms", f"shipments/{lot}/ship")

    def lift(self, lot):
        self.send("qms", f"batches/{lot}/release-hold", {"hold": "H", "reason": "test"})

    def open(self, lot):
        return self.cluster.get(f"/v1/deliveries?plant={self.plant}&batch={lot}")["items"]

    def dead(self):
        return self.cluster.get(f"/v1/deadletters?plant={self.plant}")["items"]

    def drain(self, *lots):
        self.pause(False)
        eventually("the postings are booked", lambda: self.dead() or not any(self.open(lot) for lot in lots))
        assert self.dead() == [], self.dead()

    def lines_of(self, lot):
        state = self.state(f"batches/{lot}")
        return {(self.plant, state.get("erp_id") or lot, one.get("location", ""), one["type"]): Decimal(one["quantity"])
                for one in state.get("stock", [])}

    def produce_and_ship(self, count):
        lots = [f"F{number}" for number in range(count)]
        for lot in lots:
            self.produce(lot, 10, stock="unrestricted", location="LINE")
            self.accept(lot)
            self.ship(lot, 6)
        return lots

    def work_under_holds(self):
        """Returns the lots, which end without holds."""
        self.receive_by_wms("A", 100, location="DOCK", erp_id="4711")
        self.receive_by_wms("B", 5, location="DOCK", erp_id="4712")
        self.move("A", "post-movement", 40, movement="311", location="DOCK", to_location="WIP")
        self.consume("G", "A", 70, order="O2")
        self.send("mes", "orders/O2/reverse-consumption", {"report": "G", "reason": "test"})
        self.consume("G2", "A", 10, order="O2", location="WIP")
        self.move("B", "merge", 5, batch="A", to_location="WIP", posting="J")
        self.send("wms", "batches/B/reverse-movement", {"posting": "J", "reason": "test"})
        self.move("B", "split", 2, batch="B2", to_location="BIN")
        self.hold("A")
        self.move("A", "post-movement", 30, "qms", movement="311", location="DOCK", to_location="CAGE", hold="H")
        self.move("A", "post-movement", 10, "qms", movement="344", location="CAGE", hold="H")
        self.move("A", "post-movement", 5, "qms", movement="551", location="CAGE", hold="H", posting="S")
        self.move("A", "post-movement", 4, "qms", movement="551", location="CAGE", hold="H")
        self.send("qms", "batches/A/reverse-movement", {"posting": "S", "reason": "test"})
        self.lift("A")
        self.ship("A", 25, "C", location="DOCK")
        self.send("qms", "batches/B2/set-restriction", {"restricted": True, "reason": "test"})
        self.receive_by_wms("R", 3, stock="returns", receipt="back")
        self.receive_by_wms("R", 2, stock="returns", receipt="wrong")
        self.send("wms", "batches/R/reverse-receipt", {"receipt": "wrong", "reason": "test"})
        self.send("wms", "batches/K/made-from", {"report": "K", "material": "C", "inputs": [{"batch": "B"} | amount(2)]} | amount(2))
        return ["A", "B", "B2", "R", "K"]


class Postings(unittest.TestCase):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(cls.nodes))

    def setUp(self):
        self.erp = self.enterContext(StrictErp())
        self.site = self.another_site()

    def another_site(self):
        site = Site(self.cluster, self.erp.url)
        site.drain("PROBE")
        return site

    def assert_equal_stock(self, *lots, site=None):
        site = site or self.site
        site.drain(*lots)
        ours = {at: quantity for lot in lots for at, quantity in site.lines_of(lot).items()}
        self.assertEqual({at: n for at, n in self.erp.stock.items() if n and at[0] == site.plant and at[1] != "PROBE"}, ours)

    def refuse(self, text):
        self.erp.instead = lambda message: (422, {"error": "period closed"}) if text in json.dumps(message["data"]) else None


class OneNode(Postings):
    def test_a_backlog_of_receipts_decisions_and_issues_is_booked(self):
        self.site.pause()
        lots = self.site.produce_and_ship(20)
        receipt, decision, issue = eventually("all three are enqueued", lambda: (
            found if len(found := self.site.open("F0")) == 3 and all(one["type"] for one in found) else None))
        self.assertEqual([receipt["state"], decision["blocked_by"], issue["blocked_by"]], ["waiting", receipt["id"], decision["id"]])
        self.assert_equal_stock(*lots)
        first = self.erp.data(self.site.plant, "production.goods_movement")[0]["movement"]
        self.assertEqual((first["stock"], first["location"]), ("quality_inspection", "LINE"))

    def test_the_first_posting_of_a_lot_with_a_shared_number_has_the_number_alone(self):
        self.site.produce("F@P", 10, stock="unrestricted")
        self.site.drain("F@P")
        self.assertEqual(self.erp.data(self.site.plant, "production.goods_movement")[0]["movement"]["batch_erp_id"], "F")

    def test_a_restart_keeps_the_order(self):
        self.site.pause()
        lots = self.site.produce_and_ship(3)
        node = self.cluster.live
        node.stop()
        node.start()
        node.wait_ready()
        self.assert_equal_stock(*lots)

    def test_a_usage_decision_waits_for_a_receipt_that_waits_for_the_final_confirmation(self):
        self.site.set_rule("inventory.recognised_at", "final_confirmation")
        self.site.produce("F", 10)
        self.site.accept("F")
        self.assertEqual([one["state"] for one in self.site.open("F")], ["expected", "blocked"])
        self.site.confirm("C", 10, final=True)
        self.assert_equal_stock("F")

    def test_what_the_erp_backflushes_is_not_awaited(self):
        self.site.receive("L", 10)
        self.site.create(5, line("C", issue="backflush_erp"), order="O3")
        self.site.send("erp", "orders/O3/release")
        self.site.consume("G", "L", 5, order="O3")
        self.site.send("mes", "orders/O3/reverse-consumption", {"report": "G", "reason": "test"})
        self.assertEqual(self.site.open("L"), [])
        self.assertEqual(self.erp.data(self.site.plant, "production.goods_movement"), [])

    def test_movements_under_a_hold_leave_both_sides_equal(self):
        self.site.pause()
        self.assert_equal_stock(*self.site.work_under_holds())
        posted = self.erp.data(self.site.plant, "inventory.batch.movement")
        self.assertCountEqual([one["movement"] for one in posted if one["batch"] == "R"], ["651", "651", "652"])
        self.assertCountEqual([one["movement"] for one in posted if one.get("hold")], ["311", "344", "555", "555"])
        self.assertEqual([one["to_erp_batch"] for one in posted if one.get("to_batch") == "A"], ["4711", "4711"])
        becomes(lambda: self.site.state("holds/H")["status"], "released")
        lift, = self.erp.data(self.site.plant, "quality.hold.lift")
        self.assertIn("CAGE", [one["location"] for one in lift["stock"]])

    def test_a_dead_letter_on_a_shared_lot_stops_only_what_needs_its_stock(self):
        self.site.receive_by_wms("L", 100)
        self.refuse("STUCK")
        self.site.receive_by_wms("L", 50, document="STUCK")
        self.site.consume("STUCK", "L", 10)
        self.site.consume("G1", "L", 80, order="O2")
        self.site.consume("G2", "L", 20, order="O2")
        becomes(lambda: len(self.site.dead()), 2)
        becomes(lambda: self.site.state("production-confirmations/O2").get("posted"), 1)
        receipt, = [one for one in self.site.dead() if one["actor"] == "batch/L"]
        timeline = f"/v1/views/order-timeline?plant={self.site.plant}&order=O2"
        wait, = eventually("it waits", lambda: [one for one in self.cluster.get(timeline)["waits_for"] if one.get("deadletter")])
        self.assertEqual(wait["deadletter"], receipt["id"])
        self.assertIn("waits for the delivery of batch/L", wait["what"])
        self.refuse("nothing")
        self.cluster.request("POST", f"/v1/deadletters/retry?endpoint={self.site.plant}~erp", {})
        becomes(self.site.dead, [])
        self.assert_equal_stock("L")

    def test_a_refused_receipt_keeps_its_followers_until_it_is_corrected_or_cancelled(self):
        self.refuse("2020-01-01")
        for lot, order in (("F", "O"), ("G", "O2")):
            self.site.produce(lot, 10, order=order, posting_date="2020-01-01")
            self.site.accept(lot)
        becomes(lambda: [one["state"] for lot in "FG" for one in self.site.open(lot)], ["dead", "blocked"] * 2)
        self.site.send("erp", "production-confirmations/O/correct",
                       {"kind": "production", "report": "F", "posting_date": "2020-02-01", "reason": "test"})
        self.erp.stock[self.site.plant, "G", "", "quality_inspection"] += 10  # booked by hand
        self.site.send("erp", "production-confirmations/O2/cancel", {"kind": "production", "report": "G", "reason": "test"})
        self.assert_equal_stock("F", "G")

    def correct_location(self, kind, report, location):
        becomes(lambda: len(self.site.dead()), 1)
        self.site.pause()
        self.site.send("erp", "production-confirmations/O/correct", {"kind": kind, "report": report, "location": location, "reason": "t"})

    def places_of(self, lot):
        return {place: quantity for (_, _, place, _), quantity in self.site.lines_of(lot).items()}

    def test_a_corrected_location_moves_the_output_before_its_next_posting(self):
        self.refuse("NOWHERE")
        self.site.produce("F", 10, location="NOWHERE")
        self.correct_location("production", "F", "LINE")
        becomes(lambda: self.places_of("F"), {"LINE": 10})
        self.site.accept("F")
        becomes(lambda: [one["state"] for one in self.site.open("F")], ["waiting", "expected", "blocked"])
        self.assert_equal_stock("F")

    def test_a_corrected_location_moves_what_is_left_of_an_output_that_was_accepted(self):
        self.refuse("NOWHERE")
        self.site.produce("F", 10, location="NOWHERE")
        self.site.accept("F")
        self.site.send("wms", "batches/F/post-movement", {"posting": "S", "movement": "551", "quantity": "3", "unit": "EA"})
        self.correct_location("production", "F", "LINE")
        becomes(lambda: self.places_of("F"), {"LINE": 7})

    def test_a_corrected_location_moves_an_issue_also_in_a_held_lot(self):
        for place in ("DOCK", "STORE"):
            self.site.receive_by_wms("L", 10, location=place)
        self.site.drain("L")
        self.refuse("WRONG")
        self.site.consume("WRONG", "L", 4, location="DOCK")
        becomes(lambda: len(self.site.dead()), 1)
        self.site.hold("L")
        self.correct_location("consumption", "WRONG", "STORE")
        self.refuse("nothing")
        becomes(lambda: self.places_of("L"), {"DOCK": 10, "STORE": 6})
        self.assert_equal_stock("L")
        becomes(lambda: {line["location"]: line["quantity"] for line in self.erp.data(self.site.plant, "quality.hold.place")[-1]["stock"]},
                {"DOCK": "10", "STORE": "6"})

    def test_a_hold_that_overtakes_a_receipt_is_sent_again_before_it_is_enforced(self):
        self.refuse("STUCK")
        self.site.receive_by_wms("L", 10, document="STUCK")
        self.site.send("qms", "batches/L/place-hold", {"hold": "H", "type": "quality", "reason": "test"} | amount(4))
        becomes(lambda: sorted(one["state"] for one in self.site.open("L")), ["blocked", "dead"])
        self.assertEqual(len(self.erp.data(self.site.plant, "quality.hold.place")), 1)
        self.assertEqual(self.site.state("holds/H")["status"], "contained")
        self.refuse("nothing")
        self.cluster.request("POST", f"/v1/deadletters/{self.site.dead()[0]['id']}/retry", {})
        becomes(lambda: self.site.state("holds/H")["status"], "enforced")
        self.assertEqual([(one.get("movement"), one.get("again"), one["quantity"]) for one in self.erp.data(self.site.plant, "")[-3:]],
                         [(None, False, "4"), ("101", None, "10"), (None, True, "4")])

    def test_stock_from_another_plant_waits_for_the_transfer(self):
        other = self.another_site()
        self.site.receive_by_wms("L", 10)
        self.site.pause()
        for lot, two_steps in (("ONE", False), ("TWO", True)):
            self.site.move("L", "transfer-plant", 4, plant=other.plant, batch=lot, two_steps=two_steps)
            becomes(lambda lot=lot: other.state(f"batches/{lot}").get("awaiting", []), [])
            other.move(lot, "post-movement", 1, movement="551")
            self.assertEqual([one["state"] for one in other.open(lot)], ["expected"] + ["blocked"] * (1 + two_steps))
        self.assert_equal_stock("L")
        self.assert_equal_stock("ONE", "TWO", site=other)

    def test_what_the_erp_reported_or_a_lot_refused_leaves_nothing_open(self):
        self.site.receive("L", 10)
        self.site.move("L", "split", 2, "erp", batch="L2")
        self.site.send("wms", "batches/L/split", {"posting": "X", "batch": "PROBE"} | amount(1), 409)
        self.assertEqual([self.site.open(lot) for lot in ("L", "L2", "PROBE")], [[], [], []])
        self.assertEqual(self.cluster.request("GET", f"/v1/deliveries?plant={self.site.plant}").json["code"], "request.invalid")

    def test_the_simulator_books_everything(self):
        address = f"127.0.0.1:{free_port()}"
        command = tied(PROGRAM, "simulator", "erp", "--http", address, "--platform", self.cluster.url)
        simulator = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(simulator.kill)
        site = Site(self.cluster, f"http://{address}", mapping=(ROOT / "config/mappings/erp_simulator.json").read_text())
        site.pause()
        lots = site.produce_and_ship(5) + site.work_under_holds()
        site.send("wms", "shipments/F0/reverse", {"reason": "test"})
        site.drain(*lots)
        with urllib.request.urlopen(f"http://{address}/state") as response:
            theirs = json.load(response)["stock"]
        for lot in lots:
            totals = collections.Counter()
            for (_, number, place, kind), quantity in site.lines_of(lot).items():
                totals.update({kind.removesuffix("_inspection"): quantity} | ({place: quantity} if place else {}))
            shown = theirs[number]["places"] | {kind: theirs[number][kind] for kind in ("unrestricted", "blocked", "returns", "restricted")}
            self.assertEqual({name: Decimal(value) for name, value in shown.items() if value != "0"}, totals, lot)


class Failover(Postings):
    nodes = 3

    def test_a_new_leader_keeps_the_order(self):
        self.site.pause()
        lots = self.site.produce_and_ship(5)
        for node in self.cluster.nodes:
            found = node.request("GET", f"/v1/deliveries?plant={self.site.plant}&batch=F0").json["items"]
            self.assertEqual([one.get("blocked_by") for one in found], [None, found[0]["id"], found[1]["id"]])
        self.cluster.leader(self.site.plant).kill()
        self.assert_equal_stock(*lots)


if __name__ == "__main__":
    unittest.main()
