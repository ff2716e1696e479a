"""The records of a recall, read with openpyxl, and the command line and search on a plant's own data."""

import json
import os
import shlex
import subprocess
import unittest

from history_files import load
from millrace_cluster import Cluster, eventually, run
from past_model import as_workbook

READER = """
import json, sys, openpyxl
book = openpyxl.load_workbook(sys.argv[1])
print(json.dumps({"report": list(book["Report"].values), "rows": list(book["Records"].values), "filter": book["Records"].auto_filter.ref,
                  "formulas": sum(cell.data_type == "f" for row in book["Records"] for cell in row)},
                 default=lambda at: [at.month, at.day]))
"""
FILES = {"in.csv": b"""Date,Item,Description,Lot,Supplier,Supplier lot,Qty,Unit,Delivery note
2025-03-01,SEED,=1+1 sesame,SEED-1,ACME,L-17,20.5,kg,0071
2025-03-01,DOUGH,Wheat dough,DOUGH-1,MILL,M-1,480,kg,DN-2
""", "made.csv": b"""Date,Batch,Product,Qty made,Ingredient lot,Qty used
2025-03-02,B-1,BUN,1000,DOUGH-1,480
2025-03-02,B-1,BUN,1000,SEED-1,20.5
""", "out.csv": b"""Date,Delivery note,Customer,Customer name,Address,Batch,Quantity
2025-03-04,D-1,C-1,Corner Market,1 High Street,B-1,600
2025-03-05,D-2,C-2,Hotel,,B-1,400
"""}


class Records(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster())
        cls.cluster.commission("a")
        load(cls.cluster, "a", FILES)

    def cli(self, line, code=0):
        done = run(*shlex.split(line), env=os.environ | {"MILLRACE_URL": self.cluster.url, "MILLRACE_TOKEN": ""})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def workbook(self, subject):
        path = self.cluster.directory / "records.xlsx"
        self.cli(f"recall {subject} --xlsx {path}")
        book = json.loads(subprocess.check_output(["/usr/bin/python3", "-c", READER, path]))  # Debian's, which has the module
        head, *rows = book["rows"]
        return book, [dict(zip(head, row)) for row in rows]

    def test_the_workbook_has_a_row_for_each_event(self):
        book, rows = self.workbook("L-17")
        self.assertEqual([(row["Event"], row["Date"], row["Lot"], row["Quantity"], row["Reference document"]) for row in rows], [
            ("receipt", [3, 1], "SEED-1", 20.5, "0071"),
            ("transformation", [3, 2], "B-1", 1000, None),
            ("shipment", [3, 4], "B-1", 600, "D-1"), ("shipment", [3, 5], "B-1", 400, "D-2")])
        self.assertEqual((rows[1]["Input lot"], rows[1]["Quantity used"], rows[2]["Customer address"]), ("SEED-1", 20.5, "1 High Street"))
        self.assertEqual((rows[0]["Product description"], book["formulas"], book["filter"]), ("=1+1 sesame", 0, "A1:V5"))
        self.assertIn(["Missing in the data", "Customer address: 1 row"], book["report"])

    def test_a_product_is_traced_to_its_suppliers_lots(self):
        _, rows = self.workbook("--lot a/B-1 --backward")
        self.assertCountEqual([(row["Supplier"], row["Supplier lot"]) for row in rows if row["Event"] == "receipt"],
                              [("ACME", "L-17"), ("MILL", "M-1")])
        self.assertRegex(self.cli("recall --lot a/B-1 --backward"), "MILL +M-1")

    def test_search_finds_customers_descriptions_and_delivery_notes(self):
        shipment, lot = "a/shipment/D-1", "a/batch/DOUGH-1"
        for text, found in {"C-1": shipment, "corner": shipment, "wheat": lot, "DN-2": lot}.items():
            self.assertIn(found, ["{plant}/{kind}/{id}".format(**hit) for hit in self.cluster.get(f"/v1/views/search?q={text}")["items"]])

    def test_a_discarded_file_puts_no_search_in_doubt(self):
        book = as_workbook({"Lots": [["Lot"], ["X"]]})
        [record] = self.cluster.request("POST", "/v1/plants/a/documents", book, "erp").json["records"]
        self.cluster.must("ops", "a", f"endpoints/documents/rejected/{record['id']}/discard", {"reason": "A mistake"})
        self.cli("search nothing")

    def test_mistyped_commands_and_lots_get_a_hint(self):
        self.assertIn("a/B-1", self.cli("lot list"))
        self.assertIn("resembles the lot a/B-1", self.cli("recall B-1", 1))
        self.cli("recall L-99", 1)
        self.assertIn("Did you mean `recall`?", self.cli("recal L-17", 2))
        self.assertIn("Did you mean `list`?", self.cli("order lst", 2))
        self.assertRegex(self.cli("--help"), r"(?s)Daily work:\s+order, lot, hold.*recall.*Connecting systems")

    def test_a_drill_over_several_plants_is_not_for_a_reader_of_some(self):
        with Cluster() as cluster:
            for plant in "a", "b":
                cluster.commission(plant)
                load(cluster, plant, FILES)
            drill = cluster.request("POST", "/v1/recall-drills", {"supplier_lot": "L-17", "wait_s": 1}).json
            token = cluster.request("POST", "/v1/clients", {"name": "n", "systems": ["qms"], "plants": ["a", "enterprise"]}).json["token"]
            path = f"/v1/plants/{drill['kept_in']}/drills/{drill['report']['drill']}/file"
            self.assertEqual(cluster.get(path)["items"][0]["row"]["text"], drill["file"])
            self.assertEqual(cluster.request("GET", path, headers={"Authorization": f"Bearer {token}"}).status, 403)

    def test_a_customer_is_recorded_as_informed_only_if_goods_reached_it(self):
        self.cluster.commission("c")
        load(self.cluster, "c", {name: content.replace(b"-1", b"-9") for name, content in FILES.items()})
        self.cluster.must("qms", "c", "batches/B-9/place-hold", {"hold": "H", "reason": "Glass"})
        eventually("both have escaped", lambda: len((self.cluster.get("/v1/views/holds/H") or {}).get("escaped", [])) == 2)
        refused = self.cluster.command("qms", "c", "holds/H/inform-customer", {"customer": "C-3"})
        self.assertEqual(refused.json["code"], "hold.customer_unknown")
        self.cluster.must("qms", "c", "holds/H/inform-customer", {"customer": "C-2", "returned": "7", "unit": "EA"})
        self.assertEqual([(one["customer"], one["returned"]) for one in self.cluster.get("/v1/views/holds/H")["customers"]], [("C-2", "7")])


if __name__ == "__main__":
    unittest.main()
