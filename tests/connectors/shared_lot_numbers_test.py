"""Two materials have a lot with the same number. Every reader keeps the lots apart, and none guesses."""

import json
import unittest

from document_builders import PRODUCT, StockedCase, idoc, line, lot, order_idoc, prop, quantity, response, tag
from millrace_cluster import eventually


def field(name):
    return {"$from": f"/{name}", "optional": True}


def rule(what, kind, actor, command, **body):
    return {"when": {"/what": what}, "commands": [{"kind": kind, "id": actor, "command": command, "body": body}]}


AMOUNT = {"quantity": field("n"), "unit": "KGM"}
NAMED = {"material": field("item"), "batch": field("lot")}
REPORT = {"$text": "R{/n}"}
RULES = [
    rule("receive", "batch", "{/lot}", "receive", material=field("item"), supplier_lot=field("source"), **AMOUNT),
    rule("scrap", "batch", "{/lot}", "post-movement", material=field("item"), posting=REPORT, movement="551", **AMOUNT),
    rule("hold", "batch", "{/lot}", "place-hold", material=field("item"), hold="H", reason="test"),
    rule("release", "batch", "{/lot}", "release-hold", material=field("item"), hold="H", reason="test"),
    rule("inspect", "inspection", "I", "create", characteristics=[{"name": "look"}], **NAMED),
    rule("complain", "nonconformance", "NC", "raise", title="Dents", lots=[NAMED]),
    rule("consume", "order", "1000042", "report-consumption", report=REPORT, output_batch=field("output"), **NAMED, **AMOUNT),
    rule("produce", "order", "1000042", "report-production", report=REPORT, batch=field("lot"), quantity=field("n"), unit="EA"),
    rule("depart", "shipment", "S", "report-departure", report=REPORT, customer="C", lines=[NAMED | AMOUNT]),
    rule("repack", "batch", "BAG", "made-from", report=REPORT, material="4712", inputs=[NAMED | AMOUNT], **AMOUNT),
    {"when": {"/what": "delivery"}, "commands": [{"each": "/lines", "kind": "batch", "id": "{@/lot}", "command": "receive", "body": {
        "material": {"$from": "@/item"}, "quantity": {"$from": "@/n"}, "unit": "KGM"}}]},
]


class SharedCase(StockedCase):
    """L1 is a lot of 4711 with 500 kg."""

    def setUp(self):
        super().setUp()
        self.must("erp", "materials/4712/define", {"revision": "A", "base_unit": "KGM"})

    def plan_twice(self):
        """Order 7 plans lot B1 for material 816, and then order 1000042 plans it for 815."""
        self.must("erp", "materials/816/define", {"revision": "A", "base_unit": "EA"})
        planned = tag("E1AFPOL", CHARG="B1")
        self.send(order_idoc(7, planned).replace(f">{PRODUCT}<", ">816<") + order_idoc(1000042, planned), *["committed"] * 2)
        self.expect("orders/7", batch="B1", material="816")
        self.expect("orders/1000042", batch="B1@815")

    def held(self):
        return [name for name in ("L1", "L1@4712") if self.holds(name)]


class Mappings(SharedCase):
    def setUp(self):
        super().setUp()
        self.mapping = json.dumps({"mapping": "m", "version": 1, "inbound": {"rules": RULES}})
        for system in ("erp", "mes", "qms"):
            self.add_endpoint(system, "file", mapping=self.mapping)
        self.post("receive", item="4712", n=40, source="S-2")

    def post(self, what, status="committed", system="erp", **values):
        record = {"what": what} | ({} if "lines" in values else {"lot": "L1"}) | values
        return self.send(json.dumps(record), status, to=f"endpoints/{system}/records")

    def test_receipts_are_kept_apart_and_found_by_their_numbers(self):
        self.post("receive", item="0004712", n=2, source="S-2")
        self.post("receive", item="4711", n=3)
        self.expect("batches/L1", material="4711", arrived="503")
        self.expect("batches/L1@4712", material="4712", arrived="42", erp_id="L1")
        found = self.cluster.get(f"/v1/views/search?q=L1&plant={self.plant}")["items"]
        self.assertEqual({one["id"] for one in found if one["kind"] == "batch"}, {"L1", "L1@4712"})
        recall = json.dumps(self.cluster.get(f"/v1/views/recall?plant={self.plant}&supplier_lot=S-2"))
        self.assertIn('"L1@4712"', recall)
        self.assertNotIn('"4711"', recall)

    def test_new_lots_in_one_file_and_in_one_record(self):
        rows = "what,lot,item,n,source\nreceive,N,4712,1,\nreceive,N,4711,2,\nreceive,N,4712,4,\n"
        self.send(rows, *["committed"] * 3, to="endpoints/erp/records")
        self.post("delivery", lines=[{"lot": "M", "item": "4712", "n": 5}, {"lot": "M", "item": "4711", "n": 2}])
        for number in "NM":
            self.expect(f"batches/{number}", material="4712", arrived="5")
            self.expect(f"batches/{number}@4711", erp_id=number, arrived="2")

    def test_a_material_chooses_the_lot_in_any_command(self):
        self.post("scrap", item="0004712", n=1)
        self.post("depart", item="4712", n=2)
        self.post("repack", item="4712", n=4)
        self.wait_for("batches/L1@4712", allocatable="33")
        self.post("hold", item="4712")
        self.post("inspect", system="qms", item="4712")
        self.expect("inspections/I", batch="L1@4712")
        self.expect("batches/L1", allocatable="500")

    def test_a_number_alone_moves_nothing(self):
        for what, system in [("scrap", "erp"), ("depart", "erp"), ("repack", "erp"), ("release", "qms"), ("inspect", "qms")]:
            amount = {"n": 1} if system == "erp" else {}
            self.assertIn("Several materials have a lot L1: 4711, 4712.", self.post(what, "rejected", system, **amount)["reason"])
        self.post("scrap", "rejected", item="9999", n=1)
        self.post("scrap", lot="L1@4711", n=1)
        self.expect("batches/L1", allocatable="499")
        self.expect("batches/L1@4712", allocatable="40")

    def test_a_number_alone_holds_every_lot(self):
        self.assertIn("All of these lots are stopped.", self.post("hold")["reason"])
        self.assertEqual(self.held(), ["L1", "L1@4712"])

    def test_a_hold_for_a_material_without_that_lot_holds_every_lot(self):
        self.post("hold", "waiting", item="815")
        self.assertEqual(self.held(), ["L1", "L1@4712"])

    def test_a_nonconformance_reaches_every_lot(self):
        self.post("complain", system="qms")
        eventually("both lots are held", lambda: self.held() == ["L1", "L1@4712"])

    def test_a_nonconformance_for_a_material_without_that_lot_holds_every_lot_and_waits(self):
        self.post("complain", "waiting", system="qms", item="815")
        eventually("both lots are held", lambda: self.held() == ["L1", "L1@4712"])
        self.send(lot("L1", quantity(2, "EA"), MaterialDefinitionID="815"))
        eventually("its own lot is held", lambda: self.holds("L1@815"))

    def test_a_nonconformance_before_both_lots_reaches_its_lot(self):
        self.post("complain", "waiting", system="qms", lot="N", item="4712")
        self.assertEqual(self.state("nonconformances/NC")["status"], "open")
        self.send("what,lot,item,n,source\nreceive,N,4711,5,\nreceive,N,4712,6,\n", *["committed"] * 2, to="endpoints/erp/records")
        eventually("its lot is held", lambda: self.holds("N@4712"))

    def test_a_departure_keeps_its_material(self):
        self.post("depart", lot="N", item="4712", n=2)
        self.post("receive", lot="N", item="4711", n=5)
        self.post("depart", lot="L2", item="9999", n=3)
        self.assertEqual(len(self.parked()), 2)
        self.expect("batches/N", allocatable="5")
        self.expect("batches/L2", allocatable="500")
        self.post("receive", lot="N", item="4712", n=6)
        self.discard_parked()
        self.post("depart", lot="N", item="4712", n="02")
        self.wait_for("batches/N@4712", shipped="2")

    def parked(self):
        return self.cluster.get(f"/v1/exceptions?plant={self.plant}")["items"]

    def discard_parked(self):
        for one in self.parked():
            got = self.cluster.request("POST", f"/v1/exceptions/{one['id']}/discard", {"reason": "other lot"}, "ops")
            self.assertEqual(got.status, 200, got.body)

    def test_a_consumption_before_both_lots_is_parked_and_can_be_reported_again(self):
        self.release_order()
        self.post("consume", system="mes", lot="N", item="4712", n=2)
        self.post("receive", lot="N", item="4711", n=5)
        self.post("receive", lot="N", item="4712", n=6)
        eventually("it is parked", lambda: [one["code"] for one in self.parked()] == ["batch.material_mismatch"])
        self.discard_parked()
        self.post("consume", system="mes", lot="N", item="4712", n="02")
        self.wait_for("batches/N@4712", consumed="2")
        self.expect("batches/N", allocatable="5")

    def test_a_number_that_becomes_shared_is_noticed(self):
        self.post("scrap", lot="L2", n=1)
        rows = "what,lot,item,n,source\nscrap,L2,,2,\nreceive,L2,4712,6,\nscrap,L2,,4,\n"
        self.send(rows, "committed", "committed", "rejected", to="endpoints/erp/records")
        self.expect("batches/L2", allocatable="497")

    def test_an_output_takes_the_lot_that_its_order_plans(self):
        self.plan_twice()
        self.post("consume", system="mes", lot="L2", item="4711", n=7, output="B1")
        self.post("produce", system="mes", lot="B1", n=3)
        self.expect("batches/B1@815", material="815", arrived="3")
        self.post("hold", lot="B1")
        self.assertEqual((self.state("batches/B1")["material"], len(self.holds("B1")), len(self.holds("B1@815"))), ("816", 1, 1))
        self.must("qms", "batches/L2/place-hold", {"hold": "H2", "reason": "test"})
        eventually("the input's hold reaches the output", lambda: len(self.holds("B1@815")) == 2)

    def test_a_planned_shipment_gives_the_material(self):
        item = {"item": "1", "material": "4712", "quantity": "5", "unit": "KGM"}
        self.must("erp", "shipments/S/plan", {"customer": "C", "items": [item]})
        self.post("depart", n=5)
        self.wait_for("batches/L1@4712", shipped="5")

    def test_an_order_gives_the_material_of_its_output(self):
        self.release_order()
        self.post("consume", system="mes", item="4712", n=7, output="L1")
        self.post("produce", system="mes", n=3)
        self.expect("batches/L1@815", material="815", arrived="3", erp_id="L1")
        self.expect("batches/L1@4712", consumed="7")
        self.expect_hold_to_reach("L1@4712", "L1@815")
        self.expect("batches/L1", arrived="500", holds=[])


class Documents(SharedCase):
    def setUp(self):
        super().setUp()
        self.send(lot("L1", quantity(40), MaterialDefinitionID="4712"))

    def test_a_lot_and_its_status(self):
        self.expect("batches/L1@4712", arrived="40", erp_id="L1")
        self.send(lot("L1", MaterialDefinitionID="4712", Status="Blocked"))
        self.assertEqual(self.held(), ["L1@4712"])
        self.send(lot("L1", MaterialDefinitionID="4712", Status="Released"))
        self.assertEqual(self.held(), [])

    def test_a_blocked_receipt_holds_no_other_lot(self):
        self.send(lot("L1", quantity(2, "EA"), MaterialDefinitionID="815", Status="Blocked"))
        self.assertEqual((len(self.holds("L1@815")), self.held()), (1, []))

    def test_a_number_alone_is_kept_and_holds_every_lot(self):
        kept = self.send(tag("MaterialLot", prop("ExpiryDate", "2042-01-31"), ID="L1", Status="Blocked"), "rejected")
        self.assertIn("Several materials have a lot L1", kept["reason"])
        self.assertEqual(self.held(), ["L1", "L1@4712"])
        self.expect("batches/L1", expires="2040-01-31T22:59:59.999999Z")

    def test_a_failed_test_holds_every_lot(self):
        self.send(tag("TestResult", ID="T", TestableObjectID="L1", EvaluatedCriterionResult="Fail"), "rejected")
        self.assertEqual(self.held(), ["L1", "L1@4712"])

    def test_a_response_takes_the_material_from_the_line_or_the_order(self):
        self.release_order()
        lines = [line("MaterialActual", "Consumed", "4712", quantity(7), MaterialLotID="L1"),
                 tag("MaterialActual", quantity(9), MaterialLotID="L1", MaterialUse="Consumed"),
                 tag("MaterialActual", quantity(3, "EA"), MaterialLotID="L1", MaterialUse="Produced")]
        self.send(response(tag("SegmentResponse", *lines, ID="0010")))
        self.expect("batches/L1@4712", consumed="7")
        self.expect("batches/L1", consumed="9", arrived="500")
        self.expect("batches/L1@815", arrived="3", erp_id="L1")
        self.expect_hold_to_reach("L1@4712", "L1@815")

    def test_two_orders_plan_one_number(self):
        self.plan_twice()
        self.send(idoc(tag("E1BATMAS", tag("E1BPBATCHSTATUS", RESTRICTED="X"), MATERIAL=PRODUCT, BATCH="B1")), "waiting")
        self.assertEqual((self.state("batches/B1@815")["material"], len(self.holds("B1@815"))), ("815", 1))
        self.must("qms", "batches/B1/place-hold", {"hold": "H", "reason": "test"})
        self.expect("batches/B1", material="816")

    def test_a_cancelled_order_gives_its_number_back(self):
        self.must("erp", "materials/816/define", {"revision": "A", "base_unit": "EA"})
        self.must("erp", "orders/7/create", {"material": "816", "quantity": "5", "unit": "EA", "batch": "B1"})
        self.must("erp", "orders/7/cancel", {"reason": "wrong material"})
        self.send(order_idoc(1000042, tag("E1AFPOL", CHARG="B1")))
        self.expect("orders/1000042", batch="B1")

    def test_the_second_order_makes_its_lot_first(self):
        self.plan_twice()
        for order, material, made in [("1000042", "815", 3), ("7", "816", 4)]:
            output = line("MaterialActual", "Produced", material, quantity(made, "EA"), MaterialLotID="B1")
            self.send(response(tag("SegmentResponse", output, ID="0010"), order=order))
        self.expect("batches/B1@815", material="815", arrived="3", erp_id="B1")
        self.expect("batches/B1", material="816", arrived="4")

    def test_an_assembly(self):
        self.send(lot("BAG", quantity(5), tag("AssemblyLot", quantity(5), ID="L1", MaterialDefinitionID="4712")))
        self.expect_hold_to_reach("L1@4712", "BAG")

    def test_idocs(self):
        def restricted(material):
            return idoc(tag("E1BATMAS", tag("E1BPBATCHSTATUS", RESTRICTED="X"), MATERIAL=material, BATCH="L1"))

        self.send(restricted("4712"))
        self.assertEqual(self.held(), ["L1@4712"])
        self.send(restricted(PRODUCT), "waiting")
        self.assertEqual(self.held(), ["L1", "L1@4712"])
        self.send(order_idoc(7, tag("E1AFPOL", CHARG="L1"), statuses=(), CHARG="L1").replace("4711", "4712"))
        order = self.expect("orders/7", batch="L1@815")
        self.assertEqual(order["components"][0]["batch"], "L1@4712")


if __name__ == "__main__":
    unittest.main()
