"""Scopes over imported history, whose rows have days, seldom times, and no equipment."""

import datetime
import unittest

from history_files import load
from scope_case import Scopes, causes, customers, lots
from scope_shop import days, dec
from shop import becomes

FILES = {"in.csv": b"""Date,Item,Lot,Supplier,Supplier lot,Qty,Unit
2025-12-01,FLOUR,F1,MILL,M-1,20,pcs
2025-12-22,FLOUR,F2,MILL,M-2,10,pcs
2025-12-22,NUT,N1,ACME,A-1,10,pcs
""", "made.csv": b"""Date,Batch,Product,Qty made,Ingredient lot,Qty used,Best before
2025-12-20,B20,BUN,10,F1,10,2099-02-21
2025-12-23,B23,BUN,10,F1,10,2099-02-22
2025-12-26,B26,BUN,10,F2,10,2099-02-24
2025-12-25,R25,ROLL,10,N1,10,2099-02-23
""", "out.csv": b"""Date,Delivery note,Customer,Batch,Quantity
2025-12-27,D-1,K20,B20,4
2025-12-27,D-2,K23,B23,10
2025-12-27,D-3,K25,R25,4
"""}
TIMED = {"timed.csv": b"""Date,Time,Batch,Product,Qty made,Ingredient lot,Qty used
2025-12-23,13:30,NOON,CAKE,10,F1,10
2025-12-23,23:30,NIGHT,CAKE,10,F1,10
"""}


class ImportedHistory(Scopes):
    def load(self, files=FILES, left=b"B20,6\nB26,10\nR25,6\n"):
        """With today's stock list, because what an old history leaves is in doubt."""
        load(self.cluster, self.plant, files | {"stock.csv": b"Lot,Qty\n" + left}, accept=True,
             choices=[{"name": "stock.csv", "content": "stock", "as_of": str(datetime.datetime.now(datetime.UTC).date())}])

    def test_each_field_finds_imported_lots(self):
        self.load()
        self.assertEqual(customers(self.assert_recalls("B23 R25", material=["BUN", "ROLL"], made=days(23, 25))), ["K23", "K25"])
        self.assert_recalls("B23 R25", material=["BUN", "ROLL"], expires="2099-02-22..2099-02-23")
        self.assert_recalls("F2 B26", supplier="MILL", received=days(22, 24))
        self.assert_recalls("R25", contains="NUT")
        self.assert_recalls("B20 R25", batch=["B20", "R25"])

    def test_days_are_local_in_a_zone_behind_utc(self):
        self.plant = self.new_shop("America/Los_Angeles").plant
        self.load()
        self.assert_recalls("B23", made="2025-12-23")
        self.assert_recalls("B23", material="BUN", expires="2099-02-22")
        self.assert_recalls("F2 B26", supplier="MILL", received="2025-12-22")

    def test_a_row_with_only_a_day_is_in_doubt_for_a_part_of_that_day(self):
        self.load()
        self.assert_recalls("", "B23", made="2025-12-23T14:00..2025-12-24T10:00")
        self.assert_recalls("", "B23", made="2025-12-22T14:00..2025-12-23T10:00")
        self.assert_recalls("", "N1 R25", material="NUT", received="2025-12-22T14:00..")

    def test_a_row_with_a_time_is_decided(self):
        self.load({"in.csv": FILES["in.csv"]} | TIMED, b"F2,10\nN1,10\nNOON,10\nNIGHT,10\n")
        self.assert_recalls("NOON", material="CAKE", made="2025-12-23T13:00..2025-12-23T14:00")

    def test_imported_production_may_have_run_on_any_line(self):
        self.load()
        self.shop.make("LIVE", dec(28), equipment="LINE-2")
        self.assert_recalls("", "B23 R25", equipment="LINE-2", made=days(23, 25))

    def test_a_period_that_starts_before_the_history_is_a_doubt(self):
        self.load()
        for period in "2025-11-20..2025-12-20", "..2025-12-20":
            found = self.view(material="BUN", made=period)
            self.assertEqual((lots(found), causes(found), found["complete"]), (["B20"], ["before_history"], False))
        self.assertEqual(causes(self.view(supplier="MILL", received="2025-11-01..2025-11-30")), ["before_history"])

    def test_the_report_of_a_hold_on_a_product_has_sold_out_lots(self):
        self.load()
        self.shop.place(self.hold, material="BUN")
        report = self.view("trace-records", hold=self.hold)
        self.assertEqual(sorted(one["customer"] for one in report["records"] if one["event"] == "shipment"), ["K20", "K23"])
        self.assertTrue(report["complete"], report["incomplete"])

    def test_a_standing_hold_reaches_a_later_import(self):
        self.shop.place(self.hold, made="2025-12-23..2025-12-25T12:00")
        self.load()
        self.assert_stock(held="R25", free="B20 B26")
        becomes(lambda: customers(self.hold_view(), "escaped"), ["K23", "K25"])


if __name__ == "__main__":
    unittest.main()
