"""A restored plant repeats its work against a real Tryton. Bookings are read from Tryton's own records."""

import sys
import unittest

from lost_time import drain, lost_time
from millrace_cluster import ROOT, eventually

sys.path.insert(0, str(ROOT / "tests/counterparts/tryton"))
from connected_plant import PLANT, connected_plant  # noqa: E402
from tryton_server import installed  # noqa: E402


def each(quantity):
    return {"quantity": str(quantity), "unit": "EA"}


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Restore(unittest.TestCase):
    def send(self, system, path, **body):
        got = self.plant.cluster.request("POST", f"/v1/plants/{PLANT}/{path}", body, system, {"Idempotency-Key": path})
        self.assertEqual(got.status, 200, got)

    def work(self, order):
        self.send("wms", "batches/H-1/post-movement", posting="W-1", movement="551", **each(1))
        self.send("wms", "batches/H-1/reverse-movement", posting="W-1", reason="test")
        self.send("wms", "batches/H-1/receive", material="HOUSING", **each(2))
        self.send("wms", "batches/H-1/split", posting="S", batch="PART", **each(3))
        self.send("wms", "shipments/S/report-departure", report="D", customer="NORDIC", lines=[{"batch": "H-1"} | each(4)])
        self.send("mes", f"orders/{order}/report-consumption", report="U", material="HOUSING", batch="H-1", **each(5))
        self.send("mes", f"orders/{order}/report-production", report="P", batch="P-1", **each(5))
        self.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", **{"yield": "5"})
        self.plant.wait_for_postings(order, 3)
        drain(self.plant.cluster, PLANT)

    def test_a_repeated_fact_is_booked_once_and_a_different_one_is_not_lost(self):
        plant = self.plant = self.enterContext(connected_plant(1))
        erp = plant.erp
        erp.receive(("HOUSING", "H-1", 100), ("HOUSING", "H-2", 100), ("OIL", "O-1", 100))
        for lot in ("H-1", "H-2", "O-1"):
            plant.wait_for(f"batches/{lot}", arrived="100")
        production, order = plant.release_pumps(10)
        with lost_time(plant.cluster):
            self.work(order)
            booked, notes = erp.posted_by_millrace(), erp.notes(production)
        self.assertEqual(len(booked), 8)
        plant.send("wms", "batches/H-1/post-movement", posting="W-2", movement="551", **each(1))
        self.work(order)
        self.assertCountEqual(erp.posted_by_millrace(), [*booked, ("H-1", 1, "STO", "lost_found")])
        self.assertEqual(erp.notes(production), notes)
        self.assertEqual((plant.differences(), plant.problems()), ([], []))

        with lost_time(plant.cluster, 3):
            plant.send("mes", f"orders/{order}/report-consumption", report="V", material="HOUSING", batch="H-1", **each(1))
            plant.wait_for_postings(order, 4)
            booked = erp.posted_by_millrace()
        plant.send("mes", f"orders/{order}/report-consumption", report="V", material="HOUSING", batch="H-2", **each(1))
        self.assertIn("another lot or quantity", str(eventually("a dead letter", plant.problems)))
        self.assertEqual(erp.posted_by_millrace(), booked)

    def test_a_counted_backflush_whose_number_tryton_knows_has_an_unknown_outcome(self):
        plant = self.enterContext(connected_plant(1))
        plant.erp.receive(("HOUSING", "H-1", 100), ("OIL", "O-1", 100))
        for lot in ("H-1", "O-1"):
            plant.wait_for(f"batches/{lot}", arrived="100")
        _, order = plant.release_pumps(10)
        report = {"report": "presumed~1~1", "material": "HOUSING", "batch": "H-1"} | each(1)
        with lost_time(plant.cluster):
            plant.send("mes", f"orders/{order}/report-consumption", **report)
            plant.wait_for_postings(order, 1)
        plant.send("mes", f"orders/{order}/report-consumption", **report)
        letter, = eventually("a dead letter", plant.problems)
        self.assertRegex(letter["last_error"], "^outcome unknown: .*another output")
        self.assertEqual(plant.cluster.request("POST", f"/v1/deadletters/{letter['id']}/retry", {}).status, 200)
        plant.wait_for_postings(order, 1)
        self.assertEqual(plant.erp.posted_by_millrace(), [("H-1", 1, "STO", "PROD")])

    def test_each_output_has_one_presumed_backflush_and_its_reversal_finds_it(self):
        def produce(report, postings):
            plant.send("mes", f"orders/{order}/report-production", report=report, batch=report, **each(1))
            plant.wait_for_postings(order, postings)
            return plant.erp.posted_by_millrace().count(("H-1", 1, "STO", "PROD"))

        plant = self.enterContext(connected_plant(1))
        plant.erp.receive(("HOUSING", "H-1", 100), ("OIL", "O-1", 100))
        for lot in ("H-1", "O-1"):
            plant.wait_for(f"batches/{lot}", arrived="100")
        _, order = plant.release_pumps(10)
        plant.send("erp", f"orders/{order}/change", components=[{"material": "HOUSING", "issue": "backflush_platform"} | each(1)])
        with lost_time(plant.cluster):
            self.assertEqual(produce("A", 2), 1)
        self.assertEqual(produce("B", 2), 2)
        self.assertEqual(produce("A", 4), 2)
        plant.send("mes", f"orders/{order}/reverse-production", report="A")
        plant.wait_for_postings(order, 6)
        self.assertEqual((plant.differences(), plant.problems()), ([], []))


if __name__ == "__main__":
    unittest.main()
