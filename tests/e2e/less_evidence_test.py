"""Less evidence never gives a better status.

Each seed makes a routine history and plays it into two plants. One gets all of it. From the other, something is taken
away. The first must end complete and enforced. Whatever the second omits must be covered by one of its doubts.
"""

import collections
import dataclasses
import os
import random
import unittest

from millrace_cluster import Cluster, Stub
from shop import Shop, amount, becomes, line

SEEDS = range(int(os.environ.get("LESS_EVIDENCE_SEEDS", 21)))
MADE_FROM = {"SUB": "RAW", "TOP": "SUB"}
SUPPLIER_LOTS = ("S1", "S2")
ENVELOPE = {"path": "/", "body": {"type": {"$from": "/type"}, "data": {"$from": "/data"}}}
PUSHES = {"mapping": "erp", "version": 1, "deliveries": {"*": ENVELOPE}, "inbound": {"key": "{/id}", "rules": [{"commands": [
    {"kind": "batch", "id": "{/lot}", "command": "set-reference", "body": {"erp_id": "{/id}"}}]}]}}
# These say that anything may be missing. Every other doubt covers only the lots that it names.
OPEN_ENDED = {"system_missing", "no_receipt", "count_loss"}


@dataclasses.dataclass(frozen=True)
class Step:
    what: str  # receive, make or ship
    lot: str
    material: str
    quantity: int
    source: str = ""  # the supplier lot, the input lot or the customer
    reported: bool = True


def routine_history(rng):
    stock, steps = {}, []
    for number in range(14):
        lots = [step for step in steps if step.what != "ship" and stock[step.lot] >= 10]
        if number < len(SUPPLIER_LOTS) or not lots or rng.random() < 0.15:
            step = Step("receive", f"L{number}", "RAW", 100, SUPPLIER_LOTS[number % 2])
        else:
            source = rng.choice(lots)
            quantity = rng.randint(10, min(stock[source.lot], 40))
            stock[source.lot] -= quantity
            product = next((made for made, part in MADE_FROM.items() if part == source.material), None)
            ships = not product or rng.random() < 0.3
            step = Step("ship", source.lot, source.material, quantity, f"K{number}") if ships else Step(
                "make", f"L{number}", product, quantity, source.lot)
        if step.what != "ship":
            stock[step.lot] = step.quantity
        steps.append(step)
    return steps


def stock_after(steps):
    stock = collections.Counter()
    for step in steps:
        stock[step.lot] += -step.quantity if step.what == "ship" else step.quantity
        if step.what == "make":
            stock[step.source] -= step.quantity
    return stock


class Plant(Shop):
    def __init__(self, cluster, name, erp):
        super().__init__(cluster, name)
        cluster.commission(name)
        self.endpoint = f"/v1/plants/{name}/endpoints/erp"
        self.send("ops", "endpoints", {"name": "erp", "system": "erp", "connector": "rest", "settings": {"url": erp, "mapping": PUSHES}})
        self.define("RAW")
        for material, part in MADE_FROM.items():
            self.define(material, line(part))

    def play(self, steps, **source):
        for step in steps:
            if step.what == "receive":
                self.receive(step.lot, step.quantity, "RAW", **{"supplier": "ACME", "supplier_lot": step.source} | source)
            elif step.what == "make":
                self.make(step)
            elif step.reported:
                lines = [{"batch": step.lot} | amount(step.quantity)]
                self.send("wms", f"shipments/{step.source}/report-departure", {"report": "D", "customer": step.source, "lines": lines})

    def make(self, step):
        self.send("erp", f"orders/{step.lot}/create", {"material": step.material} | amount(step.quantity))
        self.send("erp", f"orders/{step.lot}/release")
        becomes(lambda: self.state(f"orders/{step.lot}")["life"], "released")
        if step.reported:
            self.consume("R", step.source, step.quantity, order=step.lot, material=MADE_FROM[step.material])
        self.produce(step.lot, step.quantity, order=step.lot)
        self.settles(step.lot)
        self.send("erp", f"orders/{step.lot}/complete-technically")
        becomes(lambda: self.state(f"batches/{step.lot}").get("awaiting", []), [])

    def recall(self, supplier_lot):
        """Waits for the doubts that pass by themselves."""
        passing = {one["cause"] for one in self.cluster.get("/v1/doubt-causes")["items"] if one["passes"]}
        path = f"/v1/views/recall?plant={self.plant}&supplier=ACME&supplier_lot={supplier_lot}"
        becomes(lambda: [one for one in self.cluster.get(path)["doubts"] if one["cause"] in passing], [])
        return self.cluster.get(path)

    def place_hold(self):
        """On a lot of its own, so that the history can go on."""
        self.define("OTHER")
        self.receive("HELD", 1, "OTHER")
        self.send("qms", "batches/HELD/place-hold", {"hold": self.plant, "reason": "test"})
        becomes(lambda: (self.hold_view() or {}).get("status"), "enforced")  # the process starts after the response

    def hold_view(self):
        return self.cluster.get(f"/v1/views/holds/{self.plant}")


def disconnect(plant, steps, rng, method, body):
    """The departures after that moment reach nobody."""
    cut = rng.choice([number for number, step in enumerate(steps) if step.what == "ship"])
    plant.play(steps[:cut])
    assert plant.cluster.request(method, plant.endpoint, body).status == 200
    plant.play([dataclasses.replace(step, reported=step.what != "ship") for step in steps[cut:]])


def without_endpoint(plant, steps, rng):
    disconnect(plant, steps, rng, "DELETE", {})


def without_input(plant, steps, rng):
    disconnect(plant, steps, rng, "PATCH", {"direction": "out"})


def without_output(plant, steps, rng):
    disconnect(plant, steps, rng, "PATCH", {"direction": "in"})


def without_period(plant, steps, rng):
    cut = rng.randrange(4, len(steps))
    stock = stock_after(steps[:cut])
    for step in [step for step in steps[:cut] if step.what != "ship" and stock[step.lot]]:
        source = {"supplier": "ACME", "supplier_lot": step.source} if step.what == "receive" else {}
        plant.receive(step.lot, stock[step.lot], step.material, opening_stock=True, **source)
    plant.play(steps[cut:])


def without_supplier(plant, steps, _):
    plant.play(steps, supplier="")


def without_supplier_lot(plant, steps, _):
    plant.play(steps, supplier="", supplier_lot="")


def without_report(plant, steps, rng):
    """A count then finds the stock missing."""
    lost = rng.choice([step for step in steps if step.what != "receive"])
    for step in steps:
        plant.play([dataclasses.replace(step, reported=step is not lost)])
        if step is lost:
            lot = step.source if step.what == "make" else step.lot
            plant.send("erp", f"batches/{lot}/adjust-stock", {"reason": "count", "document": "I"} | amount(-step.quantity))


DISCONNECTIONS = (without_endpoint, without_input, without_output)
LOSSES = (*DISCONNECTIONS, without_period, without_supplier, without_supplier_lot, without_report)


def lots_in(recall, *lists):
    return {one["batch"] for name in lists for one in recall[name]}


def customers_in(recall, *lists):
    return {one["customer"] for name in lists for one in recall[name]}


def reached_by(supplier_lot, steps):
    lots = set()
    for step in steps:
        if step.what != "ship" and (step.source == supplier_lot or step.source in lots):
            lots.add(step.lot)
    return lots, {step.source for step in steps if step.what == "ship" and step.lot in lots}


class LessEvidence(unittest.TestCase):
    def test_no_status_improves_and_every_omission_is_doubted(self):
        omissions = collections.Counter()
        with Stub() as erp, Cluster() as cluster:
            for seed in SEEDS:
                loss = LOSSES[seed % len(LOSSES)]
                with self.subTest(seed=seed, loss=loss.__name__):
                    twins = Plant(cluster, f"all{seed}", erp.url), Plant(cluster, f"less{seed}", erp.url)
                    omissions[loss] += self.compare(*twins, seed, loss)
        self.assertEqual([loss.__name__ for loss in LOSSES if not omissions[loss]], ["without_supplier"], "these hid nothing")

    def compare(self, informed, deprived, seed, loss):
        """Returns how many lots and customers the deprived plant does not list as certain."""
        rng = random.Random(seed)
        steps, omitted = routine_history(rng), 0
        for plant in informed, deprived:
            plant.place_hold()
        informed.play(steps)
        loss(deprived, steps, rng)
        hold = informed.hold_view()
        self.assertEqual((hold["status"], hold["incomplete"]), ("enforced", []))
        if loss in DISCONNECTIONS:
            hold = deprived.hold_view()
            self.assertIn(hold["status"], ("unknown", "contained", "partially_enforced"))
            self.assertFalse(hold["complete"])
        for supplier_lot in SUPPLIER_LOTS:
            lots, customers = reached_by(supplier_lot, steps)
            full, less = informed.recall(supplier_lot), deprived.recall(supplier_lot)
            self.assertEqual((full["incomplete"], lots_in(full, "batches"), customers_in(full, "shipments")), ([], lots, customers))
            missing = len(lots - lots_in(less, "batches")) + len(customers - customers_in(less, "shipments"))
            omitted += missing
            self.assertFalse(less["complete"] and (missing or loss in DISCONNECTIONS))
            self.check_covered(deprived, less, lots, customers)
        return omitted

    def check_covered(self, plant, recall, lots, customers):
        causes = {doubt["cause"] for doubt in recall["doubts"]}
        # A lot that Millrace has never seen cannot be named, and neither can its customers.
        known = {lot for lot in lots if plant.state(f"batches/{lot}").get("material")}
        if "before_history" in causes:
            self.assertLessEqual(known, lots_in(recall, "batches", "possible_batches"))
        elif not causes & OPEN_ENDED:
            self.assertLessEqual(lots, lots_in(recall, "batches", "possible_batches"))
            self.assertLessEqual(customers, customers_in(recall, "shipments", "possible_shipments"))


if __name__ == "__main__":
    unittest.main()
