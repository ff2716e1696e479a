"""Stock that a file shows as stopped is blocked, or the preview warns that it becomes free."""

import unittest

from history_case import GOODS_IN, Case
from history_files import send
from millrace_cluster import eventually

IN = {"in.csv": GOODS_IN}
MB51 = b"Posting Date,Material,Batch,Movement Type,Quantity,Stock Type\n2025-03-01,SEED,SEED-1,101,20,%s\n"


def listed(heading="Shelf", cell="", day="2025-04-01"):
    return {f"stock-{day}.csv": f"Date,Item,Lot,Qty,{heading}\n{day},SEED,SEED-1,20,{cell}\n".encode()}


def holds(lot, released=""):
    return {"holds.csv": f"Date,Lot,Reason,Released\n2025-03-02,{lot},Metal,{released}\n".encode()}


class Stopped(Case):
    def free(self):
        return [self.cluster.state(self.plant, f"batches/{lot}")["allocatable"] for lot in ("SEED-1", "BAG-1", "DOUGH-1")]

    def warns(self, files, text, query=""):
        got = send(self.cluster, self.plant, files, query).json
        self.assertEqual(got["outcome"], "refused")
        self.assertIn(text, " ".join(one["cause"] for one in got["remarks"]))

    def test_marks_in_a_stock_list(self):
        for heading, cell, harmless in (("Qty on hold", "20", "0"), ("Location", "Quarantine cage", "Holding tank"),
                                        ("Comments", "ON HOLD - metal found", "Household")):
            self.warns(IN | listed(heading, cell), f'{heading}: "{cell}" may mean that lot SEED-1')
            self.assertEqual(self.remarks(IN | listed(heading, harmless)), [])

    def test_marks_in_movements(self):
        for files in ({"mb51.csv": MB51 % b"X"},
                      {"mb51.csv": MB51 % b"" + b"2025-03-02,SEED,SEED-1,344,-20,\n2025-03-02,SEED,SEED-1,344,20,\n"},
                      {"production.csv": b"Date,Batch,Product,Qty made,Metal check\n2025-03-01,SEED-1,SEED,20,FAIL\n"},
                      IN | {"returns.csv": b"Date,Customer,Batch,Qty,Reason\n2025-03-09,Hotel,SEED-1,5,Mould\n"}):
            self.warns(files, "free for use")
            self.warns(files | listed(), "lot SEED-1 is stopped")
            self.assertEqual(self.remarks(files | listed("Status", "OK")), [])

    def test_a_later_list_without_a_status(self):
        self.load(IN | listed("Status", "Blocked"))
        self.warns(listed(day="2025-05-01"), "without a release: SEED-1")
        self.warns(listed("Held at", "Store", "2025-05-01"), "without a release: SEED-1")
        self.warns(listed(), "without a release: SEED-1", "replace=1")
        self.assertEqual(self.remarks(listed(day="2025-03-20")), [])
        self.load(listed("Status", "OK", "2025-05-01"))
        self.assertEqual(self.free()[0], "20")

    def test_a_pending_release(self):
        self.load(IN | holds("SEED-1", "pending"))
        self.assertEqual(self.free(), ["0", "1000", "500"])
        self.warns(holds("BAG-1"), "without a release: SEED-1", "replace=1")
        self.warns(holds("BAG-1", "ask Jo"), "the block stays open")

    def test_a_release_ends_no_later_block(self):
        ended = holds("SEED-1", "2025-03-03")
        self.load(IN | {"holds.csv": ended["holds.csv"] + b"2025-03-20,SEED-1,Glass,\n"})
        self.warns(ended, "without a release: SEED-1", "replace=1")

    def test_a_block_of_two_lots(self):
        self.load(IN | holds("SEED-1 & BAG-1"), accept=True)
        self.assertEqual(self.free(), ["0", "0", "500"])

    def test_a_corrected_name_is_no_second_shipment(self):
        out = b"Date,Customer,Lot,Qty\n2025-03-04,Harbour,SEED-1,5\n"
        self.load(IN | {"out.csv": out})
        self.cluster.must("wms", self.plant, "shipments/D-2/report-departure", {
            "report": "R", "customer": "Kiosk", "lines": [{"batch": "SEED-1", "quantity": "5", "unit": "KGM"}]})
        eventually("it has left", lambda: self.stock("SEED-1") == 10)
        self.warns({"out.csv": out + b"2025-03-04,Kiosk,SEED-1,5\n"}, "counts twice", "replace=1")
        self.assertEqual(send(self.cluster, self.plant, {"out.csv": out.replace(b"our", b"or")}, "replace=1").json["remarks"], [])

    def test_a_best_before_month(self):
        self.load(IN | listed("BBE", "Feb-28"))
        self.assertEqual(self.stock("SEED-1"), 20)
        self.assertIn("2028-02-29T", str(self.cluster.state(self.plant, "batches/SEED-1")))


if __name__ == "__main__":
    unittest.main()
