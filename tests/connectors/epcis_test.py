"""EPCIS events of suppliers, subcontractors and warehouses."""

import json
import unittest

from document_builders import StockedCase
from document_fixture import document
from millrace_cluster import eventually

OURS = "documents?sites=4012345000016"


def events():
    return json.loads(document("events.epcis.jsonld"))["epcisBody"]["eventList"]


def file_of(*listed):
    return json.dumps({"type": "EPCISDocument", "epcisBody": {"eventList": listed}})


def amount(number, product="011111"):
    return {"epcClass": f"urn:epc:class:lgtin:4012345.{product}.{number}", "quantity": 1, "uom": "KGM"}


def made(output, *inputs, **fields):
    return {"type": "TransformationEvent", "eventTime": "2026-07-01T08:00:00Z", "inputQuantityList": [amount(one) for one in inputs],
            "outputQuantityList": [amount(output, "044444")]} | fields


def observed(number, disposition):
    return file_of({"type": "ObjectEvent", "eventTime": "2026-07-01T08:00:00Z", "disposition": disposition,
                    "quantityList": [amount(number)]})


class Events(StockedCase):
    def receive(self, lot, **fields):
        self.must("erp", f"batches/{lot}/receive", {"material": "4711", "quantity": "1", "unit": "KGM"} | fields)

    def test_inputs_are_linked_when_they_arrive(self):
        self.receive("OUT")
        self.assertIn("Input lot LATE", self.send(file_of(made("OUT", "L1", "LATE", "S-7")), "waiting")["reason"])
        self.expect_hold_to_reach("L1", "OUT")
        self.receive("LATE")
        self.receive("GR-7", supplier_lot="S-7")
        for lot in ("LATE", "GR-7"):
            self.must("qms", f"batches/{lot}/place-hold", {"hold": f"H-{lot}", "reason": "test"})
        eventually("the holds reach the output", lambda: {hold["hold"] for hold in self.holds("OUT")} == {"H", "H-LATE", "H-GR-7"})

    def test_an_event_that_awaits_an_input_loses_nothing_else(self):
        self.receive("OUT")
        event = made("OUT", "LATE", ilmd={"cbvmda:itemExpirationDate": "2020-01-31"}) | {"acme:colour": "red"}
        self.assertEqual(self.send(file_of(event), "waiting")["unread"], ["TransformationEvent/colour"])
        self.expect("batches/OUT", expires="2020-01-31T22:59:59.999999Z")
        self.assertIn("reworkLot", self.send(file_of(made("OUT", "LATE") | {"acme:reworkLot": "R1"}), "rejected")["reason"])

    def test_a_verdict_in_an_extension_holds_the_lot(self):
        event = json.loads(observed("L1", "in_progress"))["epcisBody"]["eventList"][0]
        self.send(file_of(event | {"acme:qcResult": "pass"}), "filtered")
        self.send(file_of(event | {"acme:qcResult": "fail"}))
        self.expect("batches/L1", allocatable="0")

    def test_only_an_input_that_may_arrive_is_awaited(self):
        self.receive("BOUGHT", supplier="ACME")
        self.receive("OUT")
        self.send(file_of(made("BOUGHT", "A")))
        self.send(file_of(made("OUT", "PART")), "waiting")
        self.send(file_of(made("PART", "RAW")), "waiting")  # OUT has PART as a supplier lot, but was not bought
        self.send(file_of(made("BOUGHT", "B")), "waiting", to="documents?materials=04012345111118%3D4711")
        self.send(file_of(made("OUT", "C", bizLocation={"id": "urn:epc:id:sgln:0614141.00001.0"})), to=OURS)
        self.send(file_of(made("BOUGHT", "D", bizLocation={"id": "urn:epc:id:sgln:4012345.00001.0"})), "waiting", to=OURS)

    def test_every_source_of_a_lot_is_an_input(self):
        self.receive("GR", receipt="R1", supplier_lot="S-1")
        self.receive("GR", receipt="R2", supplier_lot="S-2")
        self.send(file_of(made("S-L2", "S-2")))
        self.expect_hold_to_reach("GR", "L2")

    def test_a_source_that_arrives_between_two_files_is_an_input(self):
        self.receive("OUT")
        self.send(file_of(made("OUT", "L1")))
        self.receive("GR", receipt="R1", supplier_lot="S-1")
        self.receive("GR", receipt="R2", supplier_lot="S-2")
        self.send(file_of(made("OUT", "S-2")))
        self.expect_hold_to_reach("GR", "OUT")

    def test_a_shared_ingredient_links_no_outputs_and_its_recall_holds_both(self):
        for lot in "AB":
            self.receive(lot, supplier="ACME")
            self.send(file_of(made(lot, "FIRST", "SECOND")))
        self.expect_hold_to_reach("A", "A")
        self.send(observed("SECOND", "recalled"), to="documents?materials=04012345111118%3D815")
        self.assertEqual([hold["reason"] for hold in self.holds("B")], ["An EPCIS event reports lot SECOND as recalled."])
        self.send(observed("FIRST", "recalled"))
        self.assertEqual(len(self.holds("A")), 3)

    def test_dispositions(self):
        for terms, status, allocatable in [("non_sellable_other unavailable non_sellable_recalled non_conformant", "committed", "0"),
                                           ("destroyed stolen mismatch_quantity our_own", "rejected", "1"),
                                           ("in_transit sellable_accessible", "filtered", "1")]:
            for term in terms.split():
                with self.subTest(term):
                    self.receive(term)
                    self.send(observed(term, f"urn:epcglobal:cbv:disp:{term}"), status)
                    self.expect(f"batches/{term}", allocatable=allocatable)
        self.send(observed("FOREIGN", "destroyed"), "filtered")

    def test_the_lot_number_of_the_ilmd_names_the_lot_too(self):
        self.receive("V1", supplier="ACME")
        self.send(file_of(made("mix", "L1"), made("v1", ilmd={"lotNumber": "V1"}) | {"inputQuantityList": [amount("mix", "044444")]}),
                  "committed", "committed")
        self.expect_hold_to_reach("L1", "V1")
        self.receive("MID", supplier="ACME")
        self.send(file_of(made("mid", "X", ilmd={"lotNumber": "MID"}), made("S-L2") | {"inputQuantityList": [amount("mid", "044444")]}),
                  "committed", "committed")
        self.must("qms", "batches/MID/place-hold", {"hold": "H2", "reason": "test"})
        self.wait_for("batches/L2", allocatable="0")
        self.assertIn("v2 (lotNumber V2)", self.send(file_of(made("v2", "X", ilmd={"lotNumber": "V2"})), "waiting")["reason"])

    def test_our_lot_is_followed_through_a_partners_intermediate(self):
        self.send(document("events.epcis.jsonld"), "committed", "committed")
        self.send(document("events.epcis.jsonld"), "duplicate", "duplicate")
        self.expect("batches/L1", allocatable="500")
        self.expect_hold_to_reach("L1", "L2")

    def test_a_hold_on_the_partners_input_reaches_our_lot(self):
        self.send(document("events.epcis.jsonld"), "committed", "committed")
        self.must("qms", "supplier-containments/H/place-hold", {"supplier_lot": "ORE/7", "type": "quality", "reason": "test"})
        self.wait_for("batches/L2", allocatable="0")

    def test_two_sides_of_a_transformation(self):
        first, second = (event | {"transformationID": "urn:t:1"} for event in events())
        del first["outputQuantityList"], second["inputQuantityList"]
        self.assertIn("one side", self.send(file_of(first | {"eventID": "alone"}), "rejected")["reason"])
        self.send(file_of(first, second), "committed", "filtered")
        self.expect_hold_to_reach("L1", "L2")

    def test_an_event_waits_for_its_output(self):
        self.send(file_of(events()[1]).replace("S-L2", "S-9"), "waiting")
        self.must("erp", "batches/L9/receive", {"material": "4711", "quantity": "1", "unit": "KGM", "supplier_lot": "S-9"})
        self.wait_for("batches/L9", sources="several")

    def test_shipping_needs_to_start_here(self):
        shipping = document("shipping.epcis.xml")
        self.assertIn("4012345000016. Set `sites`", self.send(shipping, "rejected")["reason"])
        self.send(shipping, "filtered", to="documents?sites=0614141000012")
        self.send(shipping, to=OURS)
        self.wait_for("batches/L1", shipped="12.5")
        self.expect("shipments/D-9", customer="0614141000012")
        self.send(shipping.replace("<epcList/>", "<errorDeclaration><reason>did_not_occur</reason></errorDeclaration>"), to=OURS)
        self.wait_for("batches/L1", shipped="0")

    def test_units_without_a_lot_are_not_dropped(self):
        unit = ("<epcList/>", "<epcList><epc>urn:epc:id:sgtin:4012345.011111.7</epc></epcList>")
        self.assertIn("without a lot number", self.send(document("shipping.epcis.xml", unit), "waiting", to=OURS)["reason"])

    def test_a_recall_holds_the_lot_whatever_else_is_wrong(self):
        event = {"type": "ObjectEvent", "eventTime": "soon", "disposition": "recalled", "quantityList": events()[1]["outputQuantityList"]}
        self.send(file_of(event), "rejected")
        self.expect("batches/L2", allocatable="0")


def pallet(number, step="shipping", time="10:00", kg=10, advice="D1", customer="00777", **fields):
    event = {"type": "AggregationEvent", "eventTime": f"2026-07-01T{time}:00Z", "bizStep": step,
             "readPoint": {"id": "urn:epc:id:sgln:4012345.00001.0"}, "childQuantityList": [amount("L1") | {"quantity": kg}],
             "destinationList": [{"type": "owning_party", "destination": f"urn:epc:id:pgln:0614141.{customer}"}]}
    if number:
        event["parentID"] = f"urn:epc:id:sscc:0614141.123456789{number}"
    if advice:
        event["bizTransactionList"] = [{"type": "desadv", "bizTransaction": f"urn:epcglobal:cbv:bt:4012345000016:{advice}"}]
    return event | fields


class Departures(StockedCase):
    def ship(self, event, outcome, total):
        record = self.send(file_of(event), outcome, to=OURS)
        self.wait_for("batches/L1", shipped=str(total))
        return record

    def test_each_pallet_leaves_once(self):
        for base, first, second, advice in ((0, 1, 2, "D1"), (20, 3, 4, None)):
            self.ship(pallet(first, advice=advice), "committed", base + 10)
            self.ship(pallet(second, advice=advice), "committed", base + 20)
            self.ship(pallet(first, "departing", "10:30", advice=advice), "duplicate", base + 20)
        self.ship(pallet(1, parentID="https://id.gs1.org/00/106141412345678915"), "duplicate", 40)
        recall = self.cluster.get(f"/v1/views/recall?plant={self.plant}&batch=L1")
        self.assertEqual([one["quantity"] for one in recall["shipments"]], ["10"] * 4)

    def test_loads_without_an_sscc(self):
        self.ship(pallet(None), "committed", 10)
        self.ship(pallet(None, customer="00888"), "committed", 20)
        self.ship(pallet(None, time="10:01"), "committed", 30)
        self.ship(pallet(None, "departing", "10:30"), "duplicate", 30)
        self.assertIn("several departures", self.ship(pallet(None, "void_shipping", "11:00"), "rejected", 30)["reason"])

    def test_a_known_identifier_with_other_goods_is_kept(self):
        self.ship(pallet(None, eventID="urn:uuid:1"), "committed", 10)
        self.ship(pallet(None, eventID="urn:uuid:1", recordTime="2026-07-01T10:05:00Z"), "duplicate", 10)
        self.assertIn("same eventID", self.ship(pallet(None, eventID="urn:uuid:1", customer="00888"), "rejected", 10)["reason"])
        self.assertIn("same eventID", self.ship(pallet(None, eventID="urn:uuid:1", advice="D2"), "rejected", 10)["reason"])
        kept = self.ship(pallet(None, eventID="urn:uuid:1", kg=9), "rejected", 10)
        self.ship(pallet(None, eventID="urn:uuid:1", errorDeclaration={"reason": "incorrect_data"}), "committed", 0)
        self.must("ops", f"endpoints/documents/rejected/{kept['id']}/retry")
        self.wait_for("batches/L1", shipped="9")
        self.ship(pallet(1), "committed", 19)
        self.assertIn("same SSCC", self.ship(pallet(1, "departing", kg=8), "rejected", 19)["reason"])
        self.assertIn("same SSCC", self.ship(pallet(1, "departing", advice=None), "rejected", 19)["reason"])

    def test_void_shipping_reverses_its_departure(self):
        self.assertIn("no departure", self.ship(pallet(1, "void_shipping", "11:00"), "rejected", 0)["reason"])
        self.ship(pallet(1), "committed", 10)
        self.ship(pallet(2), "committed", 20)
        void = pallet(1, "void_shipping", "11:00", childQuantityList=[], destinationList=[])
        self.ship(void, "committed", 10)
        self.assertIn("booked and reversed", self.ship(pallet(1, recordTime="2026-07-01T11:30:00Z"), "rejected", 10)["reason"])
        self.ship(pallet(1, time="12:00"), "committed", 20)
        self.ship(void | {"recordTime": "2026-07-01T13:00:00Z"}, "duplicate", 20)
        self.ship(pallet(None, kg=7, advice="D2"), "committed", 27)
        self.ship(pallet(None, "void_shipping", "11:00", kg=3, advice="D2"), "rejected", 27)
        self.ship(pallet(None, "void_shipping", "11:00", kg=7, advice="D2"), "committed", 20)


if __name__ == "__main__":
    unittest.main()
