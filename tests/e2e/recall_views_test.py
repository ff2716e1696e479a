"""Recalls, genealogy, stock and views are whole at any size and see parked reports."""

import datetime
import itertools
import unittest
import urllib.parse

from millrace_cluster import Cluster, Stub, eventually, run

NUMBERS = itertools.count()
ONE = {"quantity": "1", "unit": "EA"}


class RecallAndViews(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(settings="[limits]\nstock_batches_max = 10\ngenealogy_nodes_max = 10\n").start()
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        self.plant = f"plant-{next(NUMBERS)}"
        self.base = f"/v1/plants/{self.plant}"
        self.recall = f"/v1/views/recall?plant={self.plant}&supplier_lot=X"
        self.cluster.commission(self.plant, "Asia/Tokyo")
        for material in "CP":
            self.send("erp", f"materials/{material}/define", revision="A", base_unit="EA",
                      routing=[{"operation": "10", "work_center": "W"}])

    def send(self, system, path, status=200, **body):
        got = self.cluster.command(system, self.plant, path, body)
        self.assertEqual(got.status, status, got.body)
        return got.json

    def receive(self, lot, **more):
        self.send("erp", f"batches/{lot}/receive",
                  **{"material": "C", "quantity": "50", "unit": "EA", "supplier_lot": "X"} | more)

    def order(self):
        self.send("erp", "orders/1/create", material="P", quantity="50", unit="EA")
        self.send("erp", "orders/1/release")

    def pages(self, path):
        pages = [self.cluster.get(path)]
        while cursor := pages[-1].get("next"):
            pages.append(self.cluster.get(f"{path}&cursor={urllib.parse.quote(cursor, safe='')}"))
        return pages

    def recalled(self, query=""):
        return sorted(lot["batch"] for page in self.pages(self.recall + query) for lot in page["batches"])

    def test_stock_follows_a_lot_that_is_used_up_and_filled_again(self):
        def stock():
            found = self.cluster.get(f"{self.base}/stock?material=C")
            return found["quantity"], [line["batch"] for line in found["items"]], datetime.datetime.fromisoformat(found["as_of"])

        for lot in "AB":
            self.receive(lot)
        self.order()
        full = stock()
        self.send("mes", "orders/1/report-consumption", report="R", material="C", batch="B", quantity="50", unit="EA")
        eventually("the lot is used up", lambda: not self.cluster.state(self.plant, "batches/B").get("stock"))
        used = stock()
        self.receive("B", quantity="7")
        self.assertEqual([one[:2] for one in (full, used, stock())], [("100", ["A", "B"]), ("50", ["A"]), ("57", ["A", "B"])])
        self.assertGreater(used[2], full[2])

    def test_several_filters_find_the_same_lots_in_any_order_and_page_size(self):
        lots = {f"L{n:02}": {"material": "CP"[n % 7 == 0], "supplier": "ST"[10 < n < 30], "supplier_lot": "XY"[n % 3 == 0]}
                for n in range(50)}
        for lot, fields in lots.items():
            self.receive(lot, **fields)
        for values, limit in itertools.product(itertools.product("CP", "ST", "XY"), (1, 4)):
            wanted = dict(zip(("material", "supplier", "supplier_lot"), values))
            for query in (list(wanted.items()), list(wanted.items())[::-1]):
                found = self.cluster.items(f"{self.base}/batches?{urllib.parse.urlencode(query)}&limit={limit}")
                self.assertEqual([one["address"].rpartition("/")[2] for one in found], [lot for lot in lots if lots[lot] == wanted], query)

    def test_totals_are_whole_and_pages_have_every_lot(self):
        lots = [f"L{n:02}" for n in range(25)]
        for lot in lots:
            self.receive(lot, location=lot)
        stock = self.pages(f"{self.base}/stock?material=C")
        self.assertEqual([page.get("quantity") for page in stock], ["1250", None, None])
        self.assertEqual([line["batch"] for page in stock for line in page["items"]], lots)
        self.assertEqual([page["quantity"] for page in self.pages(f"{self.base}/stock?location=L24")], ["50"])
        self.assertEqual(self.recalled(), lots)
        pages = self.pages(self.recall)
        self.assertEqual([(page["received"], page["complete"]) for page in pages], [(25, False), (25, False), (25, True)])
        self.receive("A")
        self.assertEqual(self.cluster.request("GET", f"{self.recall}&cursor={pages[0]['next']}").status, 410)

    def test_a_genealogy_continues_on_further_pages(self):
        self.receive("L")
        for n in range(14):
            self.send("erp", "batches/L/split", posting=f"S{n}", batch=f"S{n:02}", **ONE)
        pages = self.pages(f"{self.base}/batches/L/genealogy?direction=down")
        self.assertEqual([(len(p["nodes"]), len(p["edges"]), p["complete"]) for p in pages], [(10, 9, False), (5, 5, True)])

    def test_every_receipt_counts(self):
        self.receive("L", supplier="S1", supplier_lot="A")
        self.receive("L", supplier="S2", supplier_lot=" X\xa0")
        self.receive("M", supplier_lot="A")
        self.receive("M")
        self.assertEqual(self.recalled("&supplier=S2"), ["L", "M"])
        self.assertEqual(self.recalled("&supplier=S1"), ["M"], "a receipt without a supplier may be any supplier's")
        self.assertEqual(self.recalled(), ["L", "M"])

    def test_a_parked_consumption_leads_to_the_output(self):
        self.receive("L")
        self.order()
        self.send("mes", "orders/1/report-production", report="P", batch="F", **ONE)
        self.send("mes", "orders/1/report-consumption", 202, report="C", material="C", batch="L", operation="99", **ONE)
        self.assertEqual(self.recalled(), ["F", "L"])
        self.assertEqual(len(self.cluster.get(self.recall)["parked"]), 1)

    def test_a_parked_production_is_listed_until_it_is_discarded(self):
        self.receive("L")
        self.order()
        self.send("mes", "orders/1/report-consumption", report="C", material="C", batch="L", **ONE)
        self.send("mes", "orders/1/report-production", 202, report="P", batch="F", operation="99", **ONE)
        found = self.cluster.get(self.recall)
        self.assertEqual((self.recalled(), found["complete"]), (["F", "L"], False))
        self.cluster.request("POST", f"/v1/exceptions/{found['parked'][0]}/discard", {"reason": "typo"}, "mes")
        self.assertEqual((self.recalled(), self.cluster.get(self.recall)["complete"]), (["L"], True))

    def test_a_consumption_without_a_lot_leaves_the_recall_incomplete(self):
        self.receive("L")
        self.order()
        self.send("mes", "orders/1/report-consumption", 202, report="C", material="C", **ONE)
        self.assertIn("consumption of C without a lot", self.cluster.get(self.recall)["incomplete"][0])

    def test_a_recall_right_after_a_backflush_has_every_output(self):
        with Cluster(settings='[rules]\n"work.page_size" = 2\n') as self.cluster:
            self.setUp()
            self.send("erp", "materials/B/define", revision="A", base_unit="EA",
                      routing=[{"operation": "10", "work_center": "W"}],
                      components=[{"material": "C", "operation": "10", "issue": "backflush_platform"} | ONE])
            self.receive("L", quantity="200")
            self.send("erp", "orders/1/create", material="B", quantity="200", unit="EA")
            self.send("erp", "orders/1/request-release")
            outputs = [f"F{n:03}" for n in range(200)]
            for lot in outputs:
                self.send("mes", "orders/1/report-production", report=lot, batch=lot, **ONE)
            self.send("mes", "orders/1/confirm-operation", confirmation="C", operation="10", unit="EA", **{"yield": "200"})
            self.assertEqual(self.recalled(), outputs + ["L"])

    def test_epcis_has_the_plants_offset_and_an_id_for_each_exact_output(self):
        self.receive("L")
        self.order()
        for output in ("F1", "F2"):
            self.send("mes", "orders/1/report-production", report=output, batch=output, **ONE)
            self.send("mes", "orders/1/report-consumption", report=output, material="C", batch="L", output_batch=output, **ONE)
        events = self.cluster.get(f"{self.base}/batches/L/genealogy?direction=down&format=epcis")["epcisBody"]["eventList"]
        self.assertEqual([event["eventTimeZoneOffset"] for event in events], ["+09:00"] * 2)
        self.assertNotEqual(events[0]["transformationID"], events[1]["transformationID"])

    def test_the_hold_board_and_the_unit_show_every_hold(self):
        serials = [f"SN{n}" for n in range(135)]
        self.send("erp", "materials/U/define", revision="A", base_unit="EA", serial_managed=True)
        self.receive("L", material="U", quantity="135", serials=serials)
        for serial in serials:
            self.send("qms", "batches/L/place-hold", hold=serial, reason="x", serials=[serial])
        self.assertEqual([hold["hold"] for hold in self.cluster.get(f"{self.base}/batches/L/serials/SN134")["holds"]], ["SN134"])
        eventually("all are enforced",
                   lambda: len(self.cluster.get(f"{self.base}/holds?status=enforced&limit=200")["items"]) == 135)
        pages = [page["holds"] for page in self.pages(f"/v1/views/hold-board?plant={self.plant}")]
        self.assertEqual([(page["count"], page["total"]) for page in pages], [(100, 135), (35, 135)])
        self.assertIn("erp", pages[1]["items"][0]["not_notified"])

    def test_the_doctor_reports_a_zone_that_an_earlier_version_accepted(self):
        def with_invalid_zone(request):
            got = self.cluster.request("GET", request.path)
            return got.status, got.body.replace(b"Asia/Tokyo", b"Asia/Tokio")

        self.assertNotIn("time zone", run("cluster", "doctor", "--url", self.cluster.url).stdout)
        with Stub(with_invalid_zone) as node:
            doctor = run("cluster", "doctor", "--url", node.url)
        self.assertEqual(doctor.returncode, 1)
        self.assertIn(f'{self.plant} has the unknown time zone "Asia/Tokio"', doctor.stdout)

    def test_time_zones_and_units_are_validated(self):
        self.assertIn("time_zone", self.send("ops", "describe", 422, time_zone="Europe/Hamburg")["detail"])
        self.assertEqual(self.cluster.command("ops", "new", "commission", {"region": "eu", "time_zone": "CEST"}).status, 422)
        for unit in ("59", "Q30", "PS", "G42", "B47", "YRD", "STN", "PCE"):
            self.send("erp", f"materials/{unit}/define", revision="A", base_unit=unit)
        self.send("erp", "materials/KG/define", 422, revision="A", base_unit="KG")


if __name__ == "__main__":
    unittest.main()
