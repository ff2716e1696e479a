"""Generated pasts, written as the files that people save, give the recalls and the incidents of the model."""

import itertools
import os
import unittest

from history_files import load, recall, review
from millrace_cluster import Cluster
from past_model import Past, as_csv, as_workbook

SEEDS = int(os.environ.get("HISTORY_SEEDS", "1"))


def shuffled(past, tables):
    return {name: [rows[0], *past.random.sample(rows[1:], len(rows) - 1)] for name, rows in tables.items()}


def as_files(tables, style):
    return {f"{name}.csv": as_csv(rows, style) for name, rows in tables.items()}


class Model(unittest.TestCase):
    plants = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster())

    def check(self, uploads_of):
        """`uploads_of` gives the files of each import."""
        for seed, faults in itertools.product(range(SEEDS), (0, 2)):
            with self.subTest(seed=seed, faults=faults):
                plant = f"p{next(self.plants)}"
                past = Past(hash((seed, len(self._testMethodName))), 30, faults)
                self.cluster.commission(plant)
                for files in uploads_of(past):
                    load(self.cluster, plant, files)
                self.compare(plant, past, faults)

    def compare(self, plant, past, faults):
        for lot in past.bought:
            got = recall(self.cluster, plant, supplier_lot=lot.supplier_lot, supplier=lot.supplier)
            self.assertEqual({one["batch"]: int(one["balance"]["in_stock"]) for one in got["batches"]},
                             {one.number: one.stock for one in lot.products()})
            self.assertEqual(sorted((one["batch"], one["customer"], int(one["quantity"])) for one in got["shipments"]), lot.shipments())
            causes = ["count_loss"] * (lot in past.lost) + ["history_ended"] * any(one.stock for one in lot.products())
            self.assertCountEqual([doubt["cause"] for doubt in got["doubts"]], causes, got["incomplete"])
            self.assertEqual(sum(int(one["balance"]["unexplained"]) for one in got["batches"]), 40 * (lot in past.lost))
        found = review(self.cluster, plant)
        self.assertEqual((found["supplier_lots"], found["accounted"]), (len(past.bought), len(past.bought) - len(past.lost)))
        self.assertEqual({gap["supplier_lot"] for gap in found["gaps"]}, {lot.supplier_lot for lot in past.lost})
        self.assertEqual({(one["kind"], one["batch"], one["stopped_batch"]) for one in found["incidents"] if one["certain"]},
                         past.incidents())
        self.assertEqual((bool(past.incidents()), bool(past.lost)), (bool(faults),) * 2)
        self.assertEqual(self.cluster.get(f"/v1/views/holds?plant={plant}")["items"], [])

    def test_one_workbook(self):
        self.check(lambda past: [{"year.xlsx": as_workbook(shuffled(past, past.sheets()))}])

    def test_csv_files_with_american_dates_and_thousands(self):
        self.check(lambda past: [as_files(shuffled(past, past.sheets()), "american")])

    def test_sheets_in_separate_imports(self):
        def uploads(past):
            files = as_files(past.sheets(), "unicode_text")
            groups = (("Items", "Goods in"), ("Production",), ("Dispatch", "Blocks"), ("Stock",))
            return [{f"{name}.csv": files[f"{name}.csv"] for name in group} for group in groups]

        self.check(uploads)

    def test_sap_lists_from_a_german_excel(self):
        self.check(lambda past: [as_files(shuffled(past, past.sap_lists(german=True)), "german")])

    def test_overlapping_sap_lists_with_the_newest_first(self):
        def uploads(past):
            tables = past.sap_lists()
            head, *rows = tables.pop("MB51")
            rows = sorted(rows[:-1], key=lambda row: row[5])
            days = sorted({row[5] for row in rows})
            periods = (days[len(days) // 2:], days[:2 * len(days) // 3], days[3:9])
            parts = [as_workbook({"Sheet1": [head, *(row for row in rows if row[5] in period)]}) for period in periods]
            return [{"export.xlsx": parts[0]}, {"export.xlsx": parts[1], "again.xlsx": parts[2]}, as_files(tables, "plain")]

        self.check(uploads)


if __name__ == "__main__":
    unittest.main()
