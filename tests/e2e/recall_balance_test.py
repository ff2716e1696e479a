"""A recall accounts for every piece, and is complete only if no gap could hide the recalled material."""

import datetime
import os
import unittest

from millrace_cluster import LEVEL_3, PROGRAM, Cluster, run
from recall_case import Recalls
from shop import Shop, amount, becomes, line


class Balances(Recalls):
    def test_a_routine_history_adds_up_and_is_complete(self):
        self.order(10, line("C"), line("SCREW", 4))
        self.shop.consume("R", "L", 10)
        self.shop.produce("F", 10)
        self.shop.confirm("C", 10, final=True)
        self.order(20, line("C"), order="RUN")
        self.shop.consume("R", "L", 20, order="RUN")
        self.move("551", 3)
        self.move("333", 1)
        self.move("122", 5, document="D")
        self.shop.send("wms", "batches/L/split", {"posting": "S", "batch": "PART"} | amount(7))
        self.ship("L", 12)
        self.move("311", 4, location="STORE", to_location="LINE")
        self.count(-2, location="STORE")
        self.gaps()
        self.assertEqual(self.balance(), {
            "entered": "100", "in_stock": "40", "consumed": "30", "moved_to_lots": "7", "shipped": "12", "scrapped": "4",
            "returned": "5", "unexplained": "2", "samples": "1", "running_orders": [{"order": "RUN", "quantity": "20"}],
            "stock": [{"location": "STORE", "type": "unrestricted", "quantity": "36"},
                      {"location": "LINE", "type": "unrestricted", "quantity": "4"}]})
        self.assertEqual([self.balance(lot)["in_stock"] for lot in ("F", "PART")], ["10", "7"])
        self.shop.send("wms", "batches/L/reverse-movement", {"posting": "551", "reason": "wrong lot"})
        self.assertEqual(self.balance()["scrapped"], "1")

    def test_the_command_line_prints_the_balance(self):
        self.order(20, line("C"))
        self.shop.consume("R", "L", 20)
        for origin in (["X", "-p", self.plant], ["--lot", f"{self.plant}/L"]):
            done = run("recall", *origin, "--url", self.cluster.url, "--token", "dev-qms")
            rows = [row.split()[1:] for row in done.stdout.splitlines()]
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(["L", "EA", "100", "80", "0", "20", "0", "0", "0", "0", "0"], rows)
            self.assertIn(["L", "STORE", "unrestricted", "80", "EA"], rows)
            self.assertIn(["L", "O", "20", "EA"], rows)
        self.assertEqual(run("recall", "--url", self.cluster.url, "--token", "dev-qms").returncode, 2)

    def test_a_recall_starts_from_a_lot_or_a_supplier_lot(self):
        self.assertEqual(self.recall("batch=L")["batches"], self.recall()["batches"])
        for query, status in (("", 422), ("batch=L&made=yesterday", 422), ("batch=NONE", 404)):
            self.assertEqual(self.cluster.request("GET", f"/v1/views/recall?plant={self.plant}&{query}").status, status, query)

    def test_a_unit_has_its_own_balance(self):
        self.shop.define("U", serial_managed=True)
        self.shop.receive("U", 3, "U", serials=["1", "2", "3"])
        self.ship("U", 1, "U", serials=["1"])
        self.count(-1, "U", serials=["2"])
        self.assertEqual([self.balance("U", f"batch=U&serial={serial}") for serial in "123"],
                         [{"entered": "1", part: "1"} for part in ("shipped", "unexplained", "in_stock")])
        self.gaps(query="batch=U&serial=1")
        self.gaps("a count found 1 EA of lot @U missing", query="batch=U&serial=2")

    def test_a_parked_consumption_is_shown_beside_the_stock(self):
        self.order(150, line("C"))
        self.shop.consume("R", "L", 150, status=202)
        self.shop.produce("F", 150)
        balance = self.balance()
        self.assertEqual((balance["in_stock"], balance["unposted"], "consumed" in balance), ("100", "150", False))
        self.assertEqual(self.balance("F")["entered"], "150")

    def test_departures_count_in_full_unless_they_are_reversed(self):
        for shipment, report, quantity, status in (("S1", "A", 10, 200), ("S1", "B", 20, 200), ("S2", "A", 100, 202)):
            body = {"report": report, "customer": "K", "lines": [{"batch": "L"} | amount(quantity)]}
            self.shop.send("wms", f"shipments/{shipment}/report-departure", body, status)
        self.assertEqual(self.balance(), {"entered": "100", "shipped": "130", "unexplained": "-30"})
        self.assertEqual([one["quantity"] for one in self.recall()["shipments"]], ["10", "20", "100"])
        self.shop.send("wms", "shipments/S1/reverse", {"report": "A", "reason": "never left"})
        becomes(self.balance, {"entered": "100", "shipped": "120", "unexplained": "-20"})
        found = self.recall()
        self.assertEqual(([one["quantity"] for one in found["shipments"]], len(found["parked"])), (["20", "100"], 1))
        self.gaps()

    def test_a_lot_that_was_released_by_itself_is_not_held(self):
        self.order(20, line("C"))
        self.shop.consume("R", "L", 20)
        self.shop.produce("F", 20)
        self.shop.hold("L")
        becomes(lambda: [lot["held"] for lot in self.recall()["batches"]], [True, True])
        self.shop.send("qms", "batches/F/release-hold", {"hold": "H", "reason": "tested", "this_lot_only": True})
        self.assertEqual([lot["held"] for lot in self.recall()["batches"]], [True, False])


class UnknownDestinations(Recalls):
    def test_a_count_loss_is_a_gap_until_it_is_explained(self):
        self.count(-30, location="STORE")
        self.gaps("a count found 30 EA of lot @L missing")
        self.explain("L", cause="destroyed", **amount(20))
        self.gaps("a count found 10 EA of lot @L missing")
        self.explain("L", cause="miscounted", **amount(10))
        self.gaps()
        self.assertEqual([self.balance().get(name) for name in ("entered", "scrapped", "destroyed", "unexplained")],
                         ["90", "20", "20", None])

    def test_the_tolerance_is_a_rule_of_the_plant(self):
        self.count(-2, location="STORE")
        self.gaps()
        rules = {"level": "plant", "plant": self.plant, "rules": {"recall.count_tolerance_percent": "0"}, "reason": "GMP"}
        self.assertEqual(self.cluster.request("PUT", "/v1/rules", rules).status, 200)
        self.gaps("a count found 2 EA of lot @L missing")

    def test_stock_that_was_counted_into_another_lot_is_found_by_made_from(self):
        self.count(-30, location="STORE")
        self.shop.receive("NEW", 30)
        self.shop.send("erp", "batches/NEW/made-from", {"report": "M", "inputs": [{"batch": "L", "already_issued": True} | amount(30)]})
        self.gaps()
        self.assertEqual((self.balance()["consumed"], self.balance("NEW")["in_stock"]), ("30", "30"))

    def test_an_order_that_ends_without_output_is_a_gap(self):
        self.order(40, line("C"))
        self.shop.consume("R", "L", 40)
        self.gaps()
        self.shop.send("erp", "orders/O/complete-technically")
        self.gaps("order @O consumed 40 EA of lot @L and finished without an output lot or scrap for it")
        self.explain("L", order="O")
        self.gaps()

    def test_scrap_explains_an_order_without_output(self):
        self.order(40, line("C"))
        self.shop.consume("R", "L", 40)
        self.shop.confirm("C", 0, scrap="40", final=True)
        self.gaps()

    def test_scrap_explains_only_its_share(self):
        self.order(100, line("C"))
        self.shop.consume("R", "L", 100)
        self.shop.confirm("C", 0, scrap="1", final=True)
        self.gaps("order @O consumed 99 EA of lot @L and finished without an output lot or scrap for it")

    def test_an_input_whose_output_never_came_recalls_the_other_outputs(self):
        self.order(10)
        self.shop.consume("R", "L", 10, output_batch="TYPO")
        self.shop.produce("F", 10)
        self.shop.confirm("C", 10, final=True)
        self.gaps()
        self.assertEqual([lot["batch"] for lot in self.recall()["batches"]], ["L", "F"])

    def test_a_return_under_a_new_number_is_a_gap_until_it_is_linked_or_explained(self):
        reason = "lot @{} may contain recalled C: a customer returned 5 EA from an unknown lot"
        self.shop.receive("BEFORE", 5, stock="returns")
        self.ship("L", 40)
        for lot in ("BACK", "OTHER"):
            self.shop.receive(lot, 5, stock="returns")
        self.gaps(reason.format("BACK"), reason.format("OTHER"))
        self.shop.send("wms", "batches/BACK/made-from", {"report": "M", "inputs": [{"batch": "L", "already_issued": True} | amount(5)]})
        self.explain("OTHER", material="C")
        self.gaps()
        self.assertEqual([lot["batch"] for lot in self.recall()["batches"]], ["L", "BACK"])

    def test_a_unit_that_returns_under_another_lot_is_held_and_recalled(self):
        def depart(shipment, lot, customer):
            lines = [{"batch": lot, "serials": ["S1"]} | amount(1)]
            self.shop.send("erp", f"shipments/{shipment}/report-departure", {"report": "D", "customer": customer, "lines": lines})

        self.shop.receive("A", 2, serials=["S1", "S2"])
        depart("FIRST", "A", "K1")
        self.shop.send("qms", "batches/A/place-hold", {"hold": "H", "reason": "cracks"})
        self.shop.receive("B", 2, serials=["S1", "S4"])
        becomes(lambda: [hold["hold"] for hold in self.shop.state("batches/B")["holds"]], ["H"])
        self.assertEqual(self.shop.state("batches/B")["allocatable"], "1")
        elsewhere = self.cluster.command("qms", self.plant, "batches/A/place-hold", {"hold": "H2", "reason": "cracks", "serials": ["S4"]})
        self.assertIn("belongs to lot B", elsewhere.json["detail"])
        depart("SECOND", "B", "K2")
        becomes(lambda: sorted(one["customer"] for one in self.recall("batch=A")["shipments"]), ["K1", "K2"])
        becomes(lambda: sorted(one["customer"] for one in self.shop.state("holds/H")["escaped"]), ["K1", "K2"])

    def test_a_return_to_another_plant_is_recalled_and_held(self):
        other = Shop(self.cluster, f"{self.plant}-other")
        self.cluster.commission(other.plant)
        other.define("C")
        self.ship("L", 40)
        self.shop.send("qms", "batches/L/place-hold", {"hold": "H", "reason": "cracks"})
        other.receive("L", 10, stock="returns")
        becomes(lambda: [hold["hold"] for hold in other.state("batches/L")["holds"]], ["H"])
        self.assertEqual([lot["plant"] for lot in self.recall("batch=L")["batches"]], [self.plant, other.plant])

    def test_returns_that_were_put_back_into_stock_count_against_the_shipments(self):
        other = Shop(self.cluster, f"{self.plant}-other")
        self.cluster.commission(other.plant)
        other.define("C")
        other.receive("L", 10)
        self.ship("L", 40)
        other.send("wms", "shipments/T/report-departure", {"report": "T", "customer": "M", "lines": [{"batch": "L"} | amount(5)]})
        self.shop.hold("L")
        other.receive("L", 5, stock="returns", receipt="R1")
        other.send("wms", "batches/L/transfer-stock", {"from_stock": "returns", "to_stock": "unrestricted"} | amount(5))
        other.receive("L", 5, stock="returns", receipt="R2")
        becomes(lambda: other.holds("L"), ["H"])

    def test_a_report_under_the_old_lot_number_is_a_gap_until_it_is_corrected(self):
        for old, new in (("L", "NEW"), ("NEW", "NEWER")):
            self.shop.send("wms", f"batches/{old}/split", {"posting": "S", "batch": new} | amount(100))
            becomes(lambda lot=new: self.cluster.request("GET", f"/v1/plants/{self.plant}/batches/{lot}").status, 200)
        self.order(10)
        self.shop.consume("R", "L", 10, status=202)
        self.shop.produce("F", 10)
        exception = self.recall()["parked"][0]
        self.gaps(f"exception {exception} reports more of lot @L than it has, and may mean its stock in lot NEWER", query="batch=NEWER")
        self.shop.send("mes", "orders/O/reverse-consumption", {"report": "R", "reason": "old label"})
        self.shop.consume("R2", "NEWER", 10)
        self.gaps(query="batch=NEWER")
        self.assertEqual([lot["batch"] for lot in self.recall("batch=NEWER")["batches"]], ["NEWER", "F"])

    def test_a_wrong_supplier_lot_is_corrected_after_use(self):
        self.ship("L", 40)
        self.shop.send("qms", "supplier-containments/H/place-hold", {"supplier_lot": "RIGHT", "type": "quality", "reason": "cracks"})
        body = {"supplier_lot": "RIGHT", "reason": "mistyped", "signature": {"meaning": "correction", "reason": "delivery note"}}
        self.shop.send("qms", "batches/L/add-supplier-lot", body)
        self.assertEqual([one["customer"] for one in self.recall("supplier_lot=RIGHT")["shipments"]], ["K"])
        becomes(lambda: [hold["hold"] for hold in self.shop.state("batches/L")["holds"]], ["H"])

    def test_a_rejected_record_is_a_gap_until_it_is_discarded(self):
        receive = {"kind": "batch", "id": "N", "command": "receive", "body": {"material": "C", "quantity": {"$from": "/n"}, "unit": "EA"}}
        mapping = {"mapping": "in", "version": 1, "inbound": {"key": "{/n}", "rules": [{"commands": [receive]}]}}
        self.shop.send("ops", "endpoints", {"name": "in", "system": "erp", "connector": "rest", "settings": {"mapping": mapping}})
        self.shop.send("erp", "endpoints/in/records", {"n": "1,200"})
        self.gaps("endpoint @in has rejected or waiting records (1)")
        [record] = self.cluster.items(f"/v1/plants/{self.plant}/endpoints/in/rejected")
        self.shop.send("ops", f"endpoints/in/rejected/{record['id']}/discard", {"reason": "test data"})
        self.gaps()


class UnreportedInputs(Recalls):
    LACKS = "lot @F may contain recalled C: order O did not report {} EA of C"

    def setUp(self):
        super().setUp()
        self.gaps()  # The first recall in a plant reads all orders. Those below have to use the index.

    def test_an_output_without_reported_inputs_is_a_gap_until_they_are_reported(self):
        self.shop.receive("OTHER", 100)
        self.order(20, line("C", 2))
        self.shop.produce("F", 20)
        self.gaps(self.LACKS.format(40))
        self.shop.consume("R1", "OTHER", 10)
        self.gaps(self.LACKS.format(30))
        self.shop.consume("R2", "OTHER", 30)
        self.gaps()
        self.assertEqual(list(self.cluster.items(f"/v1/plants/{self.plant}/orders?unreported=inputs")), [])
        self.shop.send("mes", "orders/O/reverse-consumption", {"report": "R2"})
        self.gaps(self.LACKS.format(30))
        self.shop.consume("R3", "L", 1)
        self.gaps()
        self.assertEqual([lot["batch"] for lot in self.recall()["batches"]], ["L", "F"])

    def test_an_alternative_counts_and_a_signature_clears_the_output(self):
        self.order(20, line("D", alternatives=["C"]))
        self.shop.produce("F", 20)
        self.gaps("lot @F may contain recalled C: order O did not report 20 EA of D")
        self.explain("F", material="C")
        self.gaps()

    def test_made_from_supplies_the_inputs(self):
        self.shop.receive("OTHER", 100)
        self.order(20, line("C"))
        self.shop.produce("F", 20)
        self.shop.send("erp", "batches/F/made-from", {"report": "M", "inputs": [{"batch": "OTHER"} | amount(20)]})
        self.gaps()

    def test_only_outputs_from_the_time_of_the_lot_count(self):
        self.shop.receive("EARLY", 5, supplier_lot="EARLY")
        self.shop.scrap("EARLY", 5)
        self.order(20, line("C"))
        before = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        self.shop.produce("F", 20)
        self.shop.receive("LATE", 5, supplier_lot="LATE")
        self.gaps(self.LACKS.format(20))
        for query in ("supplier_lot=EARLY", "supplier_lot=LATE", f"supplier_lot=X&at={before}"):
            self.gaps(query=query)

    def test_a_receipt_that_is_reported_late_counts_from_its_own_time(self):
        self.order(20, line("C"))
        self.shop.produce("F", 20)
        earlier = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days=2)
        self.shop.receive("TIMED", 5, supplier_lot="TIMED", occurred_at=earlier.strftime("%Y-%m-%dT%H:%M:%SZ"))
        self.shop.receive("DATED", 5, supplier_lot="DATED", posting_date=earlier.strftime("%Y-%m-%d"))
        for number in ("TIMED", "DATED"):
            self.gaps(self.LACKS.format(20), query=f"supplier_lot={number}")


class OlderOrders(Recalls):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(program=os.environ.get("MILLRACE_PREVIOUS", LEVEL_3)).start()
        cls.addClassCleanup(cls.cluster.close)

    def test_an_order_that_the_last_release_stored_is_found(self):
        self.order(20, line("C"))
        self.shop.produce("F", 20)
        self.cluster.live.stop()
        self.cluster.nodes[0].program = PROGRAM
        self.cluster.start()
        self.assertEqual(self.shop.state("orders/O").get("unreported", ""), "")
        self.gaps(UnreportedInputs.LACKS.format(20))
        self.shop.consume("R", "L", 20)
        self.gaps()


class MadeFrom(Recalls):
    def made_from(self, quantity, status=200, **fields):
        body = {"report": "M", "material": "P", "inputs": [{"batch": "L"} | amount(quantity)]} | amount(5) | fields
        self.shop.send("erp", "batches/F/made-from", body, status)

    def test_the_output_is_recalled_and_no_order_is_invented(self):
        self.made_from(30)
        self.gaps()
        self.assertEqual((self.balance()["consumed"], "running_orders" in self.balance(), self.balance("F")["entered"]), ("30", False, "5"))
        self.assertEqual(self.cluster.get(f"/v1/views/hold-preview?plant={self.plant}&batch=L")["orders"], [])
        [event] = self.cluster.get(f"/v1/plants/{self.plant}/batches/F/genealogy?format=epcis")["epcisBody"]["eventList"]
        self.assertEqual((event["transformationID"], "bizTransactionList" in event), (f"urn:millrace:made-from:{self.plant}:F", False))

    def test_a_parked_report_leads_to_its_output(self):
        self.made_from(30, 202, material="UNDEFINED")
        found = self.recall()
        self.assertEqual(([lot["batch"] for lot in found["batches"]], len(found["parked"]), found["complete"]), (["L", "F"], 1, False))

    def test_a_report_that_is_parked_in_another_plant_is_found(self):
        other = f"{self.plant}-other"
        self.cluster.commission(other)
        source = {"batch": "L", "plant": self.plant, "already_issued": True} | amount(30)
        body = {"report": "M", "material": "UNDEFINED", "inputs": [source]} | amount(5)
        Shop(self.cluster, other).send("erp", "batches/F/made-from", body, 202)
        found = self.recall("batch=L")
        self.assertEqual(([lot["batch"] for lot in found["batches"]], len(found["parked"]), found["complete"]), (["L", "F"], 1, False))


if __name__ == "__main__":
    unittest.main()
