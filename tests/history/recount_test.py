"""A stock list or a row that overlaps with live reports counts once."""

import datetime
import itertools
import random
import unittest

from history_case import Case
from history_files import preview, review, send, settle
from millrace_cluster import Cluster, eventually
from stocked_plant import SHORT_JOURNAL, wait_truncated

NUMBERS = itertools.count()


def now(days_ago=0):
    return datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=days_ago)


BOUGHT, BEFORE, DAY = (str(now(ago).date()) for ago in (30, 20, 2))
IN = {"in.csv": f"Date,Item,Lot,Supplier,Supplier lot,Qty,Unit\n{BOUGHT},BUN,B,ACME,L-17,700,pcs\n".encode()}


def listed(quantity, when=DAY, more=""):
    return {"stock.csv": f"Date,Item,Lot,Qty,Status\n{when},BUN,B,{quantity},OK\n{more}".encode()}


def shipped(*rows):
    return {"out.csv": ("Date,Delivery note,Customer,Batch,Quantity\n" + "".join(f"{row}\n" for row in rows)).encode()}


class Recount(Case):
    def setUp(self):
        super().setUp()
        self.load(IN)

    def use_own_cluster(self, *settings):
        self.cluster = self.enterContext(Cluster(1, *settings))
        self.cluster.commission("enterprise")
        self.setUp()

    def outlast_retention(self):
        audit = f"/v1/audit?plant={self.plant}&actor=batch/B"
        for number in range(150):
            self.cluster.must("erp", self.plant, f"materials/M{number}/define", {"revision": "A", "base_unit": "EA"})
        eventually("the reports are gone", lambda: wait_truncated(self.cluster.live, self.plant) and not self.cluster.get(audit)["items"])

    def upload(self, files, query="replace=none"):
        got = send(self.cluster, self.plant, files, query).json
        self.assertEqual(got.get("outcome"), "started", got.get("remarks") or got)
        settle(self.cluster, self.plant)
        return got["import"]

    def report(self, what, quantity, **more):
        """Returns the change of the stock."""
        name, amount = more.pop("name", f"N{next(NUMBERS)}"), {"quantity": str(quantity), "unit": "EA"}
        lines, receipt = [{"batch": "B"} | amount], amount | {"material": "BUN"}
        sign, path, body = {
            "ship": (-1, f"shipments/{name}/report-departure", {"report": "R", "customer": "Kiosk", "lines": lines}),
            "use": (-1, f"batches/{name}/made-from", receipt | {"report": "R", "inputs": lines}),
            "scrap": (-1, "batches/B/post-movement", amount | {"posting": name, "movement": "551"}),
            "count": (-1, "batches/B/adjust-stock", amount | {"quantity": str(-quantity), "reason": "Count", "document": name}),
            "receive": (1, "batches/B/receive", receipt | {"supplier": "ACME", "supplier_lot": "L-17"}),
            "return": (1, "batches/B/receive", receipt | {"stock": "returns", "customer": "Kiosk"})}[what]
        expected = self.stock("B") + sign * quantity
        self.cluster.must("erp", self.plant, path, body | more)
        eventually("the lot has booked it", lambda: self.stock("B") == expected)
        return sign * quantity

    def ship(self, quantity=200, hour=10, **more):
        self.report("ship", quantity, occurred_at=f"{DAY}T{hour}:00:00Z", **more)

    def has(self, in_stock, unexplained=0, **others):
        balance, expected = self.balance("B"), {"in_stock": in_stock, "unexplained": unexplained} | others
        self.assertEqual({name: int(balance.get(name, 0)) for name in expected}, expected)

    def warns(self, files, text):
        (level, _, cause), = self.remarks(files)
        self.assertRegex(f"{level} {cause}", f"^ambiguous .*{text}")

    def test_todays_count(self):
        first = self.upload(listed(700, BEFORE))
        self.report("ship", 200)
        second = self.upload(listed(500, now().date()))
        self.assertEqual((self.recall()["doubts"], review(self.cluster, self.plant)["gaps"]), ([], []))
        for number in first, second:
            self.has(500, entered=700, shipped=200)
            self.remove(number)
        self.has(500, entered=700, shipped=200)

    def test_a_replaced_list_is_held(self):
        self.use_own_cluster()  # the hold would reach returns of B in other plants
        first = self.upload(listed(700, BEFORE))
        self.ship(600)
        self.upload(listed(100), f"replace={first}")
        self.remove(1)
        self.cluster.must("qms", self.plant, "batches/B/place-hold", {"hold": "H", "reason": "Glass"})
        self.has(100, shipped=600)
        self.assertEqual(self.cluster.state(self.plant, "batches/B")["allocatable"], "0")

    def test_an_older_list_shows_a_loss(self):
        self.ship()
        self.upload(listed(500, BEFORE))
        self.has(300, 200)

    def test_quantities_give_the_order(self):
        self.ship()
        self.ship(50, 14)
        for files in listed(700), listed(500), listed(450), {"stock.csv": b"Item,Lot,Qty\nBUN,B,500\n"}:
            number = self.upload(files)
            self.has(450)
            self.remove(number)

    def test_an_unknown_order(self):
        self.ship()
        self.warns(listed(450), "before or after this count.* 200 too high")
        number = self.upload(listed(450), "accept=true")
        self.has(450, 50)
        self.assertIn("history_overlap", self.causes())
        self.upload({"more.csv": IN["in.csv"].replace(b",B,ACME,L-17", b",C,ACME,L-99")})
        self.assertIn("history_overlap", self.causes())
        self.upload(listed(450, f"{DAY} 08:00"), f"replace={number}")
        self.has(250, 250)
        self.assertNotIn("history_overlap", self.causes())

    def test_another_file_is_replaced(self):
        number = self.upload(listed(400, now().date()) | shipped(f"{BEFORE},D-1,Harbour,B,200"))
        self.report("ship", 200)
        self.upload(shipped(f"{BEFORE},D-1,Harbor,B,200"), f"replace={number}")
        self.has(200, 100)

    def test_a_repeated_shipment(self):
        self.ship(name="D-1")
        for files in {}, listed(470):
            number = self.upload(shipped(f"{DAY},D-1,Kiosk,B,200", f"{DAY},D-2,Hotel,B,30") | files)
            self.has(470, shipped=230)
            self.assertEqual(self.causes(), [])
            self.remove(number)
            self.has(500, shipped=200)
        self.warns(shipped(f"{DAY},D-9,Kiosk,B,200"), "except for its reference")
        self.warns(shipped(f"{DAY},D-1,Hotel,B,200"), "counts twice")

    def test_a_second_equal_shipment(self):
        self.upload(shipped(f"{DAY},D-1,Kiosk,B,200"))
        self.ship()
        self.upload(listed(300))
        self.has(300, shipped=400)

    def test_a_repeated_production(self):
        self.report("use", 100, name="P", occurred_at=f"{DAY}T10:00:00Z")
        for counted, cause in (90, "count_loss"), (110, "history_excess"):
            number = self.upload(listed(600, more=f"{DAY},BUN,P,{counted},OK\n"))
            self.assertEqual((self.stock("P"), self.causes()), (counted, [cause]))
            self.remove(number)
        files = listed(600, more=f"{DAY},BUN,P,100,OK\n")
        self.assertEqual(preview(self.cluster, self.plant, files)["loose_ends"], [])
        self.upload(files | {"made.csv": f"Date,Batch,Product,Qty made,Ingredient lot,Qty used\n{DAY},P,BUN,100,B,100\n".encode()})
        self.has(600, consumed=100)
        self.assertEqual((self.balance("P"), self.causes()), ({"entered": "100", "in_stock": "100"}, []))

    def test_a_loss_of_reported_stock(self):
        self.report("receive", 300, occurred_at=f"{BEFORE}T10:00:00Z")
        number = self.upload(listed(100))
        self.has(100, 900)
        self.remove(number)
        self.has(1000)

    def test_a_recount_blocks_once(self):
        self.ship()
        self.report("return", 50, occurred_at=f"{DAY}T12:00:00Z")
        self.upload(listed(470, more=f"{DAY},BUN,B,80,Blocked\n"))
        self.has(550)
        self.assertEqual(self.cluster.state(self.plant, "batches/B")["allocatable"], "470")

    def free(self, lot):
        return int(self.cluster.state(self.plant, f"batches/{lot}")["allocatable"])

    def create(self, **more):
        self.cluster.must("erp", self.plant, "batches/N/receive", {
            "material": "BUN", "quantity": "100", "unit": "EA", "supplier": "ACME", "supplier_lot": "L-40",
            "occurred_at": f"{BEFORE}T10:00:00Z"} | more)

    def test_rows_after_a_receipt(self):
        self.report("receive", 300)
        self.report("return", 50)
        number = self.upload(shipped(f"{now().isoformat()},D-2,Hotel,B,900"))
        self.has(150, shipped=900)
        self.assertEqual(self.free("B"), 100)
        self.assertIn("Hotel", str(self.recall()))
        self.remove(number)
        self.has(1050)

    def test_rows_of_a_reported_lot(self):
        self.create()
        number = self.upload(shipped(f"{now().isoformat()},D-2,Hotel,N,30"))
        self.assertEqual(self.balance("N"), {"entered": "100", "shipped": "30", "in_stock": "70"})
        self.assertEqual(([one["cause"] for one in self.recall("L-40")["doubts"]], self.causes()), (["history_ended"], []))
        self.remove(number)
        self.assertEqual((self.balance("N"), self.free("N"), self.causes("L-40")), ({"entered": "100", "in_stock": "100"}, 100, []))

    def test_rows_after_opening_stock(self):
        self.report("ship", 200)
        self.cluster.must("erp", self.plant, "batches/B/receive",
                          {"material": "BUN", "quantity": "500", "unit": "EA", "opening_stock": True})
        known, unknown = (f"{now().isoformat()},D-{name},{name},B,200" for name in ("Kiosk", "Hotel"))
        self.assertEqual([one[:2] for one in self.remarks(shipped(known, unknown))], [("unread", 3)])
        self.warns(listed(400, now().date(), f"{now().date()},BUN,B,100,Blocked\n"), "Place a hold")
        self.upload(IN | shipped(known, unknown), "accept=true")
        self.assertIn("history_unread", self.causes())

    def test_reports_account_for_late_rows_only_once(self):
        self.ship(70, name="OLD")
        self.cluster.must("erp", self.plant, "batches/B/receive",
                          {"material": "BUN", "quantity": "630", "unit": "EA", "opening_stock": True})
        at = now().isoformat()
        self.report("ship", 200, name="D1", occurred_at=at)

        def file(rows):
            return shipped(*(f"{at},{row.replace(':', ',Kiosk,B,')}" for row in rows.split()))

        for rows, unread in {"D1:200": [], "D1:120 D1:80": [], "D1:120": [], "X:200": [], "X:120 Y:80": [], "OLD:70": [],
                             "X:250 X:-50": [], "X:200 X:-200 Y:200": [], "X:200 Y:150": [3], "X:150 D1:200": [2],
                             "X:200 D1:200": [2], "D1:200 D1:150": [3], "D1:350": [2], "X:150": [2], "X:70": [2]}.items():
            with self.subTest(rows):
                self.assertEqual([row for level, row, _ in self.remarks(file(rows)) if level == "unread"], unread)
        self.assertEqual(self.remarks(file("X:200") | {"copy.csv": file("X:200")["out.csv"] + b"\n"}), [])
        self.upload(IN | file("X:200 Y:150"), "accept=true")
        self.assertIn("history_unread", self.causes())

    def open_stock(self):
        self.cluster.must("erp", self.plant, "batches/B/receive",
                          {"material": "BUN", "quantity": "700", "unit": "EA", "opening_stock": True})

    def unread_movements(self, rows, at=None):
        file = "Posting Date,Material,Unit,Batch,Movement Type,Quantity,Reference,Customer,Supplier,Supplier lot,Order\n"
        file += "".join(f"{(at or now()).isoformat()},BUN,EA,{row}\n" for row in rows.split())
        return sorted(row for level, row, _ in self.remarks({"mb51.csv": file.encode()}) if level == "unread")

    def test_a_late_row_needs_a_report_with_its_partner_and_order(self):
        self.open_stock()
        self.cluster.commission("depot")
        self.cluster.must("erp", "depot", "materials/BUN/define", {"revision": "A", "base_unit": "EA"})
        self.cluster.must("erp", self.plant, "batches/B/transfer-plant", {"posting": "P", "plant": "depot", "quantity": "50", "unit": "EA"})
        self.report("ship", 200, name="D1")
        self.report("receive", 100)
        self.report("use", 25, name="N")
        self.report("scrap", 7)
        self.cluster.must("erp", self.plant, "batches/B/split", {"posting": "S", "batch": "B2", "quantity": "30", "unit": "EA"})
        for rows, unread in {
                "B,601,-200,D1,Kiosk,,,": [], "B,601,-200,D1,,,,": [], "B,601,-200,D1,Hotel,,,": [2], "B,601,-200,C7,,,,": [2],
                "B,601,-120,D1,Kiosk,,, B,601,-80,D1,Hotel,,,": [3],
                "B,351,-50,,,,,": [], "B,351,-30,,,,,": [2], "B,601,-50,D9,Hotel,,,": [2], "B,601,-50,C7,,,,": [2],
                "B,101,100,,,ACME,L-17,": [], "B,101,100,,,ACME,L-41,": [2], "B,101,100,,,OTHER,L-17,": [2],
                "B,101,60,,,ACME,L-17, B,101,40,,,ACME,L-17,": [], "B,101,60,,,ACME,L-17, B,101,40,,,ACME,L-41,": [2, 3],
                "B,261,-25,,,,,O1 N,101,25,,,,,O1": [], "B,261,-25,,,,,O1 X,101,25,,,,,O1": [2], "B,261,-25,,,,,O2": [2],
                "B,101,100,,,ACME,L-41, B,102,-100,,,ACME,L-17, B,101,100,,,ACME,L-17,": [2, 3],
                "B,653,100,,Kiosk,,,": [2], "B,551,-7,,,,,": [], "B,702,-7,,,,,": []}.items():
            with self.subTest(rows):
                self.assertEqual(self.unread_movements(rows), unread)

    def test_a_late_row_matches_a_supplier_lot_that_was_added(self):
        self.open_stock()
        self.report("receive", 100, supplier_lot="")
        self.assertEqual(self.unread_movements("B,101,100,,,ACME,L-41,"), [2])
        self.cluster.must("erp", self.plant, "batches/B/add-supplier-lot",
                          {"supplier_lot": "L-41", "reason": "On the label", "signature": {"meaning": "reported", "reason": "test"}})
        self.assertEqual([self.unread_movements(f"B,101,100,,,ACME,{lot},") for lot in ("L-41", "L-42")], [[], [2]])

    def test_a_late_use_does_not_match_a_link_that_was_removed(self):
        self.open_stock()
        amount, rows = {"material": "BUN", "quantity": "25", "unit": "EA"}, "B,261,-25,,,,,O1 N,101,25,,,,,O1"
        self.cluster.must("erp", self.plant, "orders/O1/create", amount)
        self.cluster.must("erp", self.plant, "orders/O1/release")
        self.cluster.must("mes", self.plant, "orders/O1/report-consumption", amount | {"report": "U", "batch": "B"})
        self.cluster.must("mes", self.plant, "orders/O1/report-production", {"report": "P", "batch": "N", "quantity": "25", "unit": "EA"})
        eventually("the use is accounted for", lambda: self.unread_movements(rows) == [])
        self.cluster.must("mes", self.plant, "orders/O1/reverse-production", {"report": "P", "reason": "Wrong lot"})
        eventually("it is no longer", lambda: self.unread_movements(rows) == [2])
        self.assertEqual((self.stock("B"), self.unread_movements("B,261,-25,,,,,O1")), (675, []))
        self.cluster.must("mes", self.plant, "orders/O1/report-production", {"report": "Q", "batch": "M", "quantity": "25", "unit": "EA"})
        eventually("the corrected output accounts for it", lambda: self.unread_movements(f"{rows} N,102,-25,,,,,O1 M,101,25,,,,,O1") == [])

    def test_a_late_reversal_needs_a_reported_correction(self):
        def unread(*quantities):
            return self.unread_movements(" ".join(f"B,102,-{one},R{number},,ACME,L-17," for number, one in enumerate(quantities)))

        self.open_stock()
        self.report("receive", 100, receipt="R")
        self.assertEqual(unread(100), [2])
        self.cluster.must("erp", self.plant, "batches/B/reverse-receipt", {"receipt": "R", "reason": "Wrong lot"})
        self.assertEqual([len(unread(*rows)) for rows in ((100,), (60, 40), (100, 100), (130,))], [0, 0, 1, 1])
        self.report("count", 60)
        self.assertEqual([len(unread(*rows)) for rows in ((130,), (60, 100), (100, 60), (100, 100))], [0, 0, 0, 1])

    def reverse_receipt(self, receipt):
        self.cluster.must("erp", self.plant, "batches/B/reverse-receipt", {"receipt": receipt, "reason": "Wrong lot"})

    def test_a_reported_row_does_not_cancel_its_unreported_reversal(self):
        def pair(document):
            return f"B,101,100,{document},,ACME,L-17, B,102,-100,{document},,ACME,L-17,"

        self.open_stock()
        self.assertEqual(self.unread_movements(pair("R1")), [])
        for name in "R1", "R2":
            self.report("receive", 100, receipt=name, document=name)
        self.assertEqual([self.unread_movements(pair(document)) for document in ("R1", "")], [[3], [3]])
        self.reverse_receipt("R1")
        self.assertEqual(self.unread_movements(pair("R1")), [])
        self.assertEqual(self.unread_movements(f"{pair('R2')} {pair('R1')}"), [3])
        self.assertEqual(self.unread_movements(f"{pair('X1')} {pair('X2')}"), [5])
        for document in "R1", "":
            self.assertEqual(self.unread_movements(f"{pair(document)} B,102,-100,R2,,ACME,L-17,"), [4])

    def test_a_shipment_of_an_earlier_export_may_be_cancelled_and_posted_again(self):
        self.ship(name="D1")
        self.open_stock()
        self.assertEqual(self.unread_movements("B,602,200,D1,Kiosk,,, B,601,-200,D1,Kiosk,,,"), [])

    def test_a_shipment_accounts_for_a_reversed_return_that_names_it(self):
        self.open_stock()
        before = now()
        self.report("ship", 10, name="D1")
        self.report("return", 6)
        self.report("return", 4)
        rows, at = "B,651,10,C1,Kiosk,,, B,652,-10,C1,Kiosk,,,", now()
        self.assertEqual([self.unread_movements(rows.replace("C1", name), at) for name in ("C1", "D1")], [[3], [3]])
        self.assertEqual(self.unread_movements("B,652,-10,D1,Kiosk,,,", before), [2])
        self.report("ship", 10, name="C1")
        self.assertEqual(self.unread_movements(rows, at), [])

    def test_another_reversal_does_not_account_for_a_return_that_stands(self):
        self.ship()
        self.open_stock()
        self.report("return", 100, receipt="WRONG", document="C1")
        self.reverse_receipt("WRONG")
        self.report("return", 10, document="C1", occurred_at=f"{DAY}T12:00:00Z")
        self.assertEqual(self.unread_movements("B,651,10,C1,Kiosk,,, B,652,-10,C1,Kiosk,,,"), [3])
        self.assertEqual(self.unread_movements("B,651,100,C1,Kiosk,,, B,652,-100,C1,Kiosk,,, B,651,10,C1,Kiosk,,,"), [])

    def test_any_standing_return_of_the_customer_may_be_the_reversed_one(self):
        self.ship()
        self.open_stock()
        rows = "B,651,10,C1,Kiosk,,, B,652,-10,C1,Kiosk,,,"
        self.assertEqual(self.unread_movements(rows), [])
        self.report("return", 6, document="OTHER", occurred_at=f"{DAY}T12:00:00Z")
        self.assertEqual([self.unread_movements(rows.replace("Kiosk", name)) for name in ("Kiosk", "Hotel")], [[3], []])

    def test_a_reversed_return_after_retention(self):
        self.use_own_cluster(SHORT_JOURNAL)
        self.ship()
        self.open_stock()
        self.report("return", 10, document="C1")
        self.outlast_retention()
        rows = "B,651,10,C1,Kiosk,,, B,652,-10,C1,Kiosk,,,"
        self.assertEqual(self.unread_movements(rows, at := now()), [3])
        self.report("ship", 10, name="C1")
        self.assertEqual(self.unread_movements(rows, at), [])

    def test_a_use_that_was_partly_returned_accounts_for_its_row(self):
        self.open_stock()
        amount = {"material": "BUN", "quantity": "25", "unit": "EA"}
        self.cluster.must("erp", self.plant, "orders/O1/create", amount)
        self.cluster.must("erp", self.plant, "orders/O1/release")
        self.cluster.must("mes", self.plant, "orders/O1/report-consumption", amount | {"report": "U", "batch": "B"})
        self.cluster.must("mes", self.plant, "orders/O1/return-consumption",
                          {"report": "V", "consumption": "U", "quantity": "5", "unit": "EA"})
        eventually("the lot has the rest again", lambda: self.stock("B") == 680)
        self.assertEqual([self.unread_movements(f"B,261,-25,,,,,O1 B,262,{back},,,,,O1") for back in (5, 25)], [[], [3]])

    def test_a_reversed_return_needs_the_reversal_of_that_customers_return(self):
        self.open_stock()
        self.report("ship", 10)
        self.report("return", 10, receipt="R")
        self.report("count", 10)
        self.assertEqual(self.unread_movements("B,652,-10,,Kiosk,,,"), [2])
        self.reverse_receipt("R")
        self.assertEqual([self.unread_movements(f"B,652,-10,,{name},,,") for name in ("Kiosk", "Hotel")], [[], [2]])

    def test_stock_from_another_lot_is_no_reversal(self):
        self.open_stock()
        self.cluster.must("erp", self.plant, "batches/B/split", {"posting": "S", "batch": "B2", "quantity": "50", "unit": "EA"})
        self.cluster.must("erp", self.plant, "batches/B2/merge", {"posting": "M", "batch": "B", "quantity": "50", "unit": "EA"})
        self.assertEqual((self.stock("B"), self.unread_movements("B,552,50,,,,,")), (700, [2]))

    def test_a_later_list_lacks_the_lot(self):
        self.create()
        self.upload(listed(700, more=f"{DAY},BUN,N,100,OK\n"))
        self.upload(listed(700, now().date()))
        self.assertEqual((self.stock("N"), self.causes("L-40")), (0, ["count_loss"]))

    def test_a_list_stops_a_reported_lot(self):
        self.create()
        self.upload(listed(700, more=f"{DAY},BUN,N,60,OK\n{DAY},BUN,N,40,Blocked\n"))
        self.assertEqual((self.stock("N"), self.free("N"), self.causes("L-40")), (100, 60, []))
        self.upload(listed(700, now().date(), f"{now().date()},BUN,N,100,Blocked\n"))
        self.assertEqual((self.stock("N"), self.free("N")), (100, 0))

    def test_a_block_stops_reported_stock(self):
        self.create()
        self.report("receive", 300)
        self.upload({"blocks.csv": f"Lot,Blocked on,Released on\nN,{DAY},\nB,{DAY},\n".encode()})
        self.assertEqual([(self.stock(lot), self.free(lot)) for lot in "NB"], [(100, 0), (1000, 0)])

    def test_a_return_after_the_count(self):
        self.ship()
        self.report("return", 50)
        self.upload(listed(420, more=f"{DAY},BUN,B,80,Blocked\n"))
        self.assertEqual((self.stock("B"), self.free("B")), (550, 420))

    def test_a_loss_of_stopped_stock(self):
        self.create(stock="blocked")
        self.upload(listed(700, more=f"{DAY},BUN,N,60,Blocked\n"))
        self.assertEqual((self.stock("N"), self.free("N"), self.causes("L-40")), (100, 0, ["history_overlap"]))

    def test_a_late_report_of_a_loss(self):
        self.upload(listed(500))
        self.ship()
        self.assertEqual(self.causes(), ["count_loss"])

    def test_a_late_report_of_a_row(self):
        self.upload(listed(500) | shipped(f"{DAY},D-1,Kiosk,B,200"))
        self.ship()
        self.assertEqual(self.causes(), ["history_overlap"])

    def test_a_late_report_of_a_use(self):
        self.upload({"made.csv": f"Date,Batch,Product,Qty made,Ingredient lot,Qty used\n{DAY},P,BUN,100,B,100\n".encode()})
        self.report("use", 100, name="P", occurred_at=f"{DAY}T10:00:00Z")
        eventually("the recall doubts it", lambda: "history_overlap" in self.causes())

    def test_a_late_report_of_scrap_hides_no_loss(self):
        self.upload({"scrap.csv": f"Date,Item,Lot,Qty\n{DAY},BUN,B,100\n".encode()})
        self.report("scrap", 100, posting_date=DAY)
        self.upload(listed(500, now().isoformat()))
        self.assertEqual(self.causes(), ["history_overlap"])

    def onboard(self):
        self.plant += "-new"
        self.cluster.must("ops", self.plant, "commission", {"region": "local", "time_zone": "UTC", "activate": False})
        self.load(IN)
        self.cluster.must("ops", self.plant, "onboardings/plant/begin", {})
        self.cluster.must("ops", self.plant, "onboardings/plant/note-import",
                          {"file": {"name": "stock.csv", "content": "stock", "accepted": 1}})
        self.cluster.must("erp", self.plant, "batches/B/receive",
                          {"material": "BUN", "quantity": "700", "unit": "EA", "opening_stock": True})
        self.create(occurred_at=now().isoformat())

    def test_a_late_release_offsets_only_an_earlier_stop(self):
        self.onboard()
        first, second = now(-1 / 1440).isoformat(), now(-2 / 1440).isoformat()
        block, unblock, accept = 344, 343, 321
        for rows, warns in (([(first, unblock), (second, block)], True), ([(second, block), (first, unblock)], True),
                            ([(first, block), (first, unblock)], True), ([(first, block), (second, accept)], True),
                            ([(first, block), (second, unblock)], False), ([(second, unblock), (first, block)], False),
                            ([(second, block)], True)):
            with self.subTest(rows=rows):
                text = "Posting Date,Material,Batch,Movement Type,Quantity\n" + "".join(
                    f"{at},BUN,B,{code},{quantity}\n" for at, code in rows for quantity in (-100, 100))
                self.assertEqual("Place a hold on lot B" in str(self.remarks({"mb51.csv": text.encode()})), warns)

    def test_stops_in_an_onboarded_plant(self):
        self.onboard()
        receipt = "Date,Item,Lot,Supplier,Supplier lot,Qty,Unit,Stock type\n{},BUN,N,ACME,L-40,100,pcs,Q\n"
        self.warns({"late.csv": receipt.format(now().isoformat()).encode()}, "Place a hold on lot N")
        self.warns({"stock.csv": b"Item,Lot,Qty,Status\nBUN,N,100,Blocked\n"}, "Place a hold on lot N")
        self.assertNotIn("Place a hold", str(self.remarks({"early.csv": receipt.format(BOUGHT).encode()})))

    def test_a_possible_repeat(self):
        self.ship()
        self.upload(shipped(f"{DAY},D-1,The Kiosk Ltd,B,200"), "accept=true")
        self.assertEqual(self.causes(), ["history_overlap"])

    def test_a_repeat_after_retention(self):
        self.use_own_cluster(SHORT_JOURNAL)
        self.report("scrap", 100)
        files = {"scrap.csv": f"Date,Item,Lot,Qty\n{now().date()},BUN,B,100\n".encode()}
        self.outlast_retention()
        self.upload(files)
        self.assertEqual(self.causes(), ["history_overlap"])

    def test_against_a_physical_count(self):
        """The shelf also loses stock unnoticed. Millrace must know the losses up to the latest count that it has."""
        for seed in range(2):
            self.plant = f"shelf-{seed}"
            self.cluster.commission(self.plant)
            self.load(IN)
            rng, shelf, stolen, written_off, counts, lists = random.Random(seed), 700 + self.report("ship", 200), 0, 0, [], {}
            for step in range(14):
                what, quantity = rng.choice(["ship", "use", "scrap", "count", "receive", "return"]), rng.randint(1, 15)
                theft = rng.choice([0, 0, 7])
                shelf += self.report(what, quantity) - theft
                stolen += theft
                written_off += quantity * (what == "count")
                counts.append((step, stolen, listed(shelf, now().isoformat())))
                if lists and rng.random() < .3:
                    self.remove(number := rng.choice(list(lists)))
                    del lists[number]
                else:
                    count, replaced = counts.pop(rng.randrange(len(counts))), rng.choice(["none", *lists])
                    lists.pop(replaced, None)
                    lists[self.upload(count[2], f"replace={replaced}")] = count[:2]
                known = max(lists.values(), default=(0, 0))[1]
                with self.subTest(seed=seed, step=step):
                    self.has(shelf + stolen - known, known + written_off)


if __name__ == "__main__":
    unittest.main()
