"""Drop folders, and the CSV and JSON readers of the file connector."""

import json
import unittest

from document_fixture import DocumentCase, document, drop
from millrace_cluster import eventually

HEADER = "Lot;Material;Quantity;Expiry\r\n"


class Folders(DocumentCase):
    def watch(self, connector, **settings):
        self.inbox = self.folder("in")
        if connector == "file":
            self.must("erp", "materials/M/define", {"revision": "A", "base_unit": "KGM"})
            settings |= {"mapping": document("receipts.mapping.json"), "number_columns": ["Quantity"], "expiry_columns": ["Expiry"]}
        defaults = {"poll_interval_ms": 20, "settle_ms": 20, "incomplete_ms": 3_600_000}
        self.add_endpoint("erp", connector, directory=self.inbox, **defaults | settings)

    def arrives(self, path):
        eventually(f"{path} exists", (self.inbox / path).exists)

    def test_unfinished_xml_is_left_alone(self):
        self.watch("idoc")
        order = document("order.idoc.xml").encode()
        (self.inbox / "order.xml").write_bytes(order[:700])
        (self.inbox / "other.xml.part").write_bytes(order)
        drop(self.inbox, "later.xml", document("master-data.idoc.xml"))
        self.arrives("archive/later.xml")
        self.assertEqual(sorted(file.name for file in self.inbox.glob("o*")), ["order.xml", "other.xml.part"])
        with (self.inbox / "order.xml").open("ab") as file:
            file.write(order[700:])
        self.arrives("archive/order.xml")
        self.expect("orders/4711", quantity="10")
        drop(self.inbox, "order.xml", order.replace(b"4711", b"4712"))
        eventually("both files are archived", lambda: len(list(self.inbox.glob("archive/*order.xml"))) == 2)
        self.expect("orders/4712", quantity="10")

    def test_a_writer_that_pauses_within_a_row(self):
        self.watch("file")
        with (self.inbox / "slow.csv").open("wb", buffering=0) as file:
            file.write(b"Lot;Material;Expiry;Quantity\nA;M;;12")
            drop(self.inbox, "later.csv", HEADER + "B;M;1;\n")
            self.arrives("archive/later.csv")
            file.write(b"50\n")
        self.arrives("archive/slow.csv")
        self.expect("batches/A", arrived="1250")

    def test_a_last_row_that_may_be_cut_off_waits_for_a_person(self):
        self.watch("file", incomplete_ms=50)
        whole, rejected = "Lot;Material;Expiry;Quantity\nA;M;;1\nB;M;;1250\n", f"/v1/plants/{self.plant}/endpoints/erp/rejected"
        drop(self.inbox, "upload.csv", whole[:-3])
        kept, = eventually("the row is kept", lambda: self.cluster.get(rejected)["items"])
        self.assertIn("may be cut off", kept["reason"])
        self.assertEqual((self.state("batches/A")["arrived"], self.state("batches/B")), ("1", {}))
        drop(self.inbox, "upload.csv", whole)
        self.wait_for("batches/B", arrived="1250")
        self.expect("batches/A", arrived="1")
        drop(self.inbox, "other.csv", f"{HEADER}C;M;7;")
        last, = eventually("that row is kept too", lambda: [one for one in self.cluster.get(rejected)["items"] if one["id"] != kept["id"]])
        self.must("ops", f"endpoints/erp/rejected/{last['id']}/retry")
        self.wait_for("batches/C", arrived="7")

    def test_a_cut_file_is_not_read_if_its_repeat_would_count_again(self):
        self.watch("file", incomplete_ms=50, duplicates="file")
        drop(self.inbox, "upload.csv", f"{HEADER}A;M;7;\nB;M;1")
        self.arrives("error/upload.csv")
        self.assertEqual(self.state("batches/A"), {})

    def test_a_sender_that_writes_no_final_line_break(self):
        self.watch("file", incomplete_ms=50, final_line_break="false")
        drop(self.inbox, "upload.csv", f"{HEADER}A;M;7;")
        self.wait_for("batches/A", arrived="7")

    def test_marker_files(self):
        self.watch("file", ready="marker")
        for name in "AB":
            drop(self.inbox, f"{name}.csv", f"{HEADER}{name};M;1;")
        (self.inbox / "B.csv.done").touch()
        self.arrives("archive/B.csv")
        self.assertEqual([file.name for file in self.inbox.glob("?.csv*")], ["A.csv"])

    def test_recovery_removes_the_marker_of_a_claimed_file(self):
        drop(self.folder(f"in/.processing/{self.plant}.erp"), "1-A.csv", f"{HEADER}A;M;1;")
        (self.folder("in") / "A.csv.done").touch()
        self.watch("file", ready="marker")
        self.arrives("archive/A.csv")
        self.assertFalse((self.inbox / "A.csv.done").exists())

    def test_bad_files_go_to_the_error_folder(self):
        self.watch("idoc", incomplete_ms=50)
        drop(self.inbox, "cut.xml", "<LOIPRO05><IDOC>")
        with (self.inbox / "huge.tmp").open("wb") as file:
            file.truncate(65 << 20)
        (self.inbox / "huge.tmp").rename(self.inbox / "huge.xml")
        for name, cause in [("cut", "ends inside <IDOC>"), ("huge", "64 MiB")]:
            self.arrives(f"error/{name}.xml.error.txt")
            eventually("the cause is given", lambda: cause in (self.inbox / f"error/{name}.xml.error.txt").read_text())

    def test_a_corrected_file_posts_only_its_bad_row(self):
        self.watch("file", encoding="windows-1252", decimal_comma="true")
        text = 'Receipts\r\n\r\nlot;MATERIAL;Quantity;Expiry;Note\r\nÄ;M;1.234,5;31.01.2099;"two\r\nlines"\r\nB;M;many;;\r\n'
        text += "C;M;1;;\r\n" * 2
        drop(self.inbox, "a.csv", text.encode("cp1252"))
        self.arrives("error/a.csv.error.txt")
        drop(self.inbox, "a.csv", text.replace("many", "7").encode("utf-16"))
        self.arrives("archive/a.csv")
        self.assertIn("a.csv, line 6: Column Quantity", (self.inbox / "error/a.csv.error.txt").read_text())
        self.expect("batches/%C3%84", arrived="1234.5", expires="2099-01-31T22:59:59.999999Z")
        self.expect("batches/B", arrived="7")
        self.expect("batches/C", arrived="2")

    def test_json_and_json_lines(self):
        self.watch("file")
        a, b, c = ({"Lot": name, "Material": "M", "Quantity": 0.1} for name in "ABC")
        self.send(json.dumps([a, b], indent=2).encode("utf-8-sig"), "committed", "committed", to="endpoints/erp/records")
        self.send(f"{json.dumps(b)}\n{{oops\n{json.dumps(c)}\n", "duplicate", "rejected", "committed", to="endpoints/erp/records")
        self.expect("batches/C", arrived="0.1")
        self.send(json.dumps(a | {"Lot": "A\u0308"}), to="endpoints/erp/records")
        self.expect("batches/%C3%84", arrived="0.1")

    def test_a_crash_in_the_middle_of_a_file(self):
        self.watch("file")
        drop(self.inbox, "big.csv", HEADER + "A;M;1;\n" * 250)
        eventually("the file is being read", lambda: self.state("batches/A"))
        self.cluster.live.kill()
        self.cluster.start()
        self.arrives("archive/big.csv")
        self.expect("batches/A", arrived="250")


if __name__ == "__main__":
    unittest.main()
