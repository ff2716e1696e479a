"""Stock without a lot is one lot for ever. An input is not in what had left that stock before it arrived."""

import datetime
import unittest

from millrace_cluster import Cluster
from shop import Shop, amount, becomes


def hour(number):
    """Of yesterday."""
    day = datetime.datetime.now(datetime.timezone.utc).date() - datetime.timedelta(1)
    return f"{day}T{number:02}:00:00Z"


class Kitchen(Shop):
    """Sugar lots become syrup, which has no lots, and that becomes lots of jam."""

    def __init__(self, cluster, plant):
        super().__init__(cluster, plant)
        cluster.commission(plant)
        for material in "SUGAR", "SYRUP", "JAM":
            self.define(material, batch_managed=material != "SYRUP")

    def cook(self, lot, material, source, at, status=200):
        body = {"report": f"{source}-{at}".replace(":", ""), "material": material, "inputs": [{"batch": source} | amount(10)]} | amount(10)
        self.send("mes", f"batches/{lot}/made-from", body | ({"occurred_at": at} if at else {}), status)

    def syrup(self, sugar, at):
        self.receive(sugar, 10, "SUGAR", occurred_at=hour(0))
        self.cook("SYRUP", "SYRUP", sugar, at)

    def sell(self, lot, quantity, customer, at):
        body = {"report": "D", "customer": customer, "occurred_at": at, "lines": [{"batch": lot} | amount(quantity)]}
        self.send("wms", f"shipments/{customer}/report-departure", body)

    def reach_of(self, *sugars):
        """The lots and customers of one hold on these lots, after checking that the last one's recall has the same."""
        for sugar in sugars:
            self.send("qms", f"batches/{sugar}/place-hold", {"hold": self.plant, "reason": "test"})
            becomes(lambda: self.state(f"holds/{self.plant}").get("status", "").startswith("enforced"), True)
        recall = self.cluster.get(f"/v1/views/recall?plant={self.plant}&batch={sugars[-1]}")
        assert recall["incomplete"] == [], recall["incomplete"]
        lots = sorted(one["batch"] for one in recall["batches"] if one["material"] != "SUGAR")
        customers = sorted(one["customer"] for one in recall["shipments"])
        becomes(lambda: [lot for lot in ("J1", "J2", "SYRUP") if self.holds(lot)], lots)
        becomes(lambda: sorted(one["customer"] for one in self.state(f"holds/{self.plant}")["escaped"]), customers)
        return lots, customers

    def ancestors(self, lot):
        nodes = self.cluster.get(f"/v1/plants/{self.plant}/batches/{lot}/genealogy?direction=up")["nodes"]
        return sorted(one["batch"] for one in nodes if one["material"] == "SUGAR")


class StockWithoutLot(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster())

    def two_rounds(self, plant, second_syrup_at):
        kitchen = Kitchen(self.cluster, plant)
        kitchen.syrup("S0", hour(1))
        kitchen.syrup("S1", hour(2))
        kitchen.cook("J1", "JAM", "SYRUP", hour(3))
        kitchen.sell("J1", 2, "JAM-EARLY", hour(4))
        kitchen.sell("SYRUP", 2, "EARLY", hour(4))
        kitchen.syrup("S2", second_syrup_at)
        kitchen.cook("J2", "JAM", "SYRUP", hour(6))
        kitchen.sell("SYRUP", 2, "LATE", hour(7))
        return kitchen

    def test_a_later_input_is_not_in_earlier_products_and_sales(self):
        kitchen = self.two_rounds("later", hour(5))
        self.assertEqual(kitchen.reach_of("S2"), (["J2", "SYRUP"], ["LATE"]))
        self.assertEqual((kitchen.ancestors("J1"), kitchen.ancestors("J2")), (["S0", "S1"], ["S0", "S1", "S2"]))
        self.assertEqual(self.cluster.get("/v1/views/holds/later")["incomplete"], [])

    def test_the_same_hold_on_an_earlier_input_reaches_the_rest_once(self):
        kitchen = self.two_rounds("widened", hour(5))
        self.assertEqual(kitchen.reach_of("S2", "S1"), (["J1", "J2", "SYRUP"], ["EARLY", "JAM-EARLY", "LATE"]))

    def test_the_same_hold_on_the_stock_itself_reaches_everything(self):
        kitchen = self.two_rounds("itself", hour(5))
        self.assertEqual(kitchen.reach_of("S2", "SYRUP"), (["J1", "J2", "SYRUP"], ["EARLY", "JAM-EARLY", "LATE"]))

    def test_a_recall_takes_the_earliest_of_two_ways(self):
        kitchen = Kitchen(self.cluster, "ways")
        kitchen.syrup("S0", hour(1))
        kitchen.receive("S1", 20, "SUGAR", occurred_at=hour(0))
        kitchen.cook("FINE", "SUGAR", "S1", hour(1))
        kitchen.cook("SYRUP", "SYRUP", "FINE", hour(2))
        kitchen.cook("J1", "JAM", "SYRUP", hour(3))
        kitchen.cook("SYRUP", "SYRUP", "S1", hour(4))
        self.assertEqual(kitchen.reach_of("S1"), (["J1", "SYRUP"], []))

    def test_an_arrival_that_is_undated_or_reported_late_may_be_in_anything(self):
        for plant, at in ("undated", None), ("backdated", hour(2)), ("at-once", hour(4)):
            self.assertEqual(self.two_rounds(plant, at).reach_of("S2"), (["J1", "J2", "SYRUP"], ["EARLY", "JAM-EARLY", "LATE"]))

    def test_a_use_that_waited_for_the_arrival_contains_it(self):
        kitchen = Kitchen(self.cluster, "short")
        kitchen.receive("SYRUP", 4, "SYRUP", occurred_at=hour(1))
        kitchen.cook("J1", "JAM", "SYRUP", hour(2), status=202)
        kitchen.syrup("S2", hour(3))
        becomes(kitchen.codes, [])
        self.assertEqual(kitchen.reach_of("S2"), (["J1", "SYRUP"], []))

    def test_an_order_may_report_its_earlier_output_last(self):
        kitchen = Kitchen(self.cluster, "order")
        kitchen.syrup("S1", hour(1))
        kitchen.cook("J1", "JAM", "SYRUP", hour(2))
        kitchen.receive("S2", 10, "SUGAR")
        kitchen.release(20, material="SYRUP")
        kitchen.consume("R", "S2", 10, material="SUGAR")
        kitchen.produce("SYRUP", 10, occurred_at=hour(3))
        kitchen.produce("SYRUP", 10, report="EARLIER", occurred_at=hour(1))
        kitchen.settles()
        self.assertEqual(kitchen.reach_of("S2"), (["J1", "SYRUP"], []))


if __name__ == "__main__":
    unittest.main()
