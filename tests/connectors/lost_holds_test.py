"""An ERP keeps the block of a hold that a restore of Millrace has lost. Outcomes are read from the ERP."""

import sys
import unittest

from gaps import back_up, close_cluster_gaps, restore
from millrace_cluster import ROOT, eventually
from sap_connector_test import Connected
from s4_erp import BLOCKED

sys.path.insert(0, str(ROOT / "tests/counterparts/tryton"))
from connected_plant import PLANT, connected_plant  # noqa: E402
from tryton_server import Refused, installed  # noqa: E402


def lose_a_hold(test, cluster, blocked, while_open=lambda: None):
    """Lot L has 10 pieces. The backup has holds on 2 and on 3 of them, and lacks a hold on all."""
    def status(hold):
        return cluster.state(PLANT, f"holds/{hold}").get("status")

    def place(hold, **scope):
        cluster.must("qms", PLANT, "batches/L/place-hold", {"hold": hold, "reason": "test"} | scope)
        eventually(f"{hold} is enforced", lambda: status(hold) == "enforced")

    def release(hold):
        cluster.must("qms", PLANT, "batches/L/release-hold", {"hold": hold, "reason": "test"})
        # A verification that finds the kept block reopens the release.
        eventually(f"the ERP has the release of {hold}", lambda: (
            status(hold) == "released" or "blocks more" in str(cluster.state(PLANT, f"holds/{hold}"))))

    eventually("the lot is read", lambda: cluster.state(PLANT, "batches/L").get("arrived") == "10")
    place("TWO", quantity="2", unit="EA")
    place("THREE", quantity="3", unit="EA")
    back_up(cluster, "backup")
    place("ALL")
    restore(cluster, "backup", 2)
    release("TWO")
    test.assertEqual(blocked(), 10)
    while_open()
    cluster.must("ops", PLANT, "stock-reconciliations/gap/run")
    listed = eventually("the block is listed", lambda: cluster.get(f"/v1/plants/{PLANT}/gaps")["blocks"])
    test.assertEqual([(one["batch"], one["quantity"]) for one in listed], [("L", "7")])
    place("ALL")
    close_cluster_gaps(cluster)
    release("ALL")
    test.assertEqual(blocked(), 3)


def scrap_under_a_lost_hold(test, cluster, blocked):
    """Lot L has 10 pieces, and the lost hold has 4. The first posting fits the free stock, and the second does not.

    A new hold then blocks the free piece while that posting waits.
    """
    def waiting():
        found = cluster.get(f"/v1/deliveries?plant={PLANT}&batch=L")["items"]
        return len(found) == 1 and "gaps are closed" in str(found) and not found[0].get("attempts")

    eventually("the lot is read", lambda: cluster.state(PLANT, "batches/L").get("arrived") == "10")
    back_up(cluster, "backup")
    cluster.must("qms", PLANT, "batches/L/place-hold", {"hold": "LOST", "reason": "test", "quantity": "4", "unit": "EA"})
    eventually("it is enforced", lambda: cluster.state(PLANT, "holds/LOST").get("status") == "enforced")
    restore(cluster, "backup", 2)
    for quantity in "5", "3":
        cluster.must("wms", PLANT, "batches/L/post-movement", {"posting": quantity, "movement": "551", "quantity": quantity, "unit": "EA"})
    eventually("the second posting waits without using an attempt", lambda: blocked() != 4 or waiting())
    test.assertEqual(blocked(), 4)
    cluster.must("qms", PLANT, "batches/L/place-hold", {"hold": "NEW", "reason": "test"})
    eventually("the new hold blocks all that is left", lambda: blocked() == 5)
    eventually("the posting still waits", waiting)
    close_cluster_gaps(cluster)
    eventually("it is booked", lambda: blocked() == 2)


class SapIssue(Connected, unittest.TestCase):
    def test_an_issue_does_not_reduce_the_block(self):
        self.sap.clerk("101", "1010", "M", "L", 10)
        scrap_under_a_lost_hold(self, self.cluster, lambda: self.sap.stock("L").get(BLOCKED, 0))


class Sap(Connected, unittest.TestCase):
    def test_another_hold_does_not_reduce_the_block(self):
        self.sap.clerk("101", "1010", "M", "L", 10)
        lose_a_hold(self, self.cluster, lambda: self.sap.stock("L")[BLOCKED])


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Tryton(unittest.TestCase):
    def test_another_hold_does_not_reduce_the_block(self):
        plant = self.enterContext(connected_plant(1))
        erp = plant.erp
        lot = erp.clerk.create("stock.lot", number="L", product=erp.products["PUMP"]["product"])
        erp.move("PUMP", lot, 10, "SUP", "STO")
        lose_a_hold(self, plant.cluster, lambda: erp.stock(lot, "HOLD"),
                    lambda: self.assertRaises(Refused, erp.move, "PUMP", lot, 1, "HOLD", "CUS"))

    def test_an_issue_does_not_reduce_the_block(self):
        plant = self.enterContext(connected_plant(1))
        erp = plant.erp
        lot = erp.clerk.create("stock.lot", number="L", product=erp.products["PUMP"]["product"])
        erp.move("PUMP", lot, 10, "SUP", "STO")
        scrap_under_a_lost_hold(self, plant.cluster, lambda: erp.stock(lot, "HOLD"))

    def test_a_posting_that_waits_for_stock_uses_attempts_while_a_gap_is_open(self):
        plant = self.enterContext(connected_plant(1))
        plant.erp.receive(("HOUSING", "L", 10))
        plant.wait_for("batches/L", arrived="10")
        back_up(plant.cluster, "backup")
        plant.send("wms", "batches/L/post-movement", posting="LOST", movement="551", quantity="8", unit="EA")
        eventually("it is booked", plant.erp.posted_by_millrace)
        restore(plant.cluster, "backup", 2)
        plant.send("wms", "batches/L/post-movement", posting="NEW", movement="551", quantity="5", unit="EA")
        eventually("its attempts count", lambda: any(int(one.get("attempts", 0)) > 1 and "posting needs 5" in str(one)
                                                     for one in plant.cluster.items(f"/v1/deliveries?plant={PLANT}&batch=L")))


if __name__ == "__main__":
    unittest.main()
