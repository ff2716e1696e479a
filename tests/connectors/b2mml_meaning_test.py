"""B2MML as other systems write it: what a message says is applied, or its outcome names what was left out."""

import unittest

from document_builders import RAW, StockedCase, line, lot, prop, quantity, response, tag
from document_fixture import columns

PLAN = {"plan": "P", "revision": "1", "characteristics": [{"name": "lead", "upper": "0.05", "unit": "NA"}]}
MAKES_TEN = line("MaterialRequirement", "Produced", "815", quantity(10, "EA"))


def uses(*children, kind="MaterialActual", use="Consumed"):
    return line(kind, use, "4711", *children, MaterialLotID="L1")


def result_of(value, unit="mg/kg", *more, name="L1", **fields):
    measured = tag("PropertyMeasurement", tag("Value", ValueString=value, UnitOfMeasure=unit), TestableObjectPropertyID="lead")
    return tag("TestResult", measured, *more, ID="T", TestableObjectID=name, **fields)


def segment(name, *children, kind="SegmentRequirement", **fields):
    return tag(kind, *children, ID=name, **fields)


class Meaning(StockedCase):
    def test_inputs_in_an_assembly_are_consumed_once_and_linked(self):
        self.release_order()
        made = line("MaterialActual", "Produced", "815", quantity(10, "EA"), uses(quantity(100), kind="AssemblyActual"), MaterialLotID="F1")
        self.send(response(segment("0010", made, uses(quantity(100)), kind="SegmentResponse")))
        self.wait_for("batches/L1", consumed="100")
        self.wait_for("batches/F1", allocatable="10")
        self.expect_hold_to_reach("L1", "F1")

    def test_assemblies_in_requests_and_lots(self):
        product = line("MaterialRequirement", "Produced", "815", quantity(10, "EA"), uses(quantity(7), kind="AssemblyRequirement"))
        self.send(tag("OperationsRequest", segment("10", product), ID="O"))
        self.assertEqual(columns(self.state("orders/O")["components"], "material", "planned", "batch"), [("4711", "7", "L1")])
        self.send(lot("BLEND", quantity(9), tag("AssemblyLot", quantity(9), ID="L2")))
        self.expect_hold_to_reach("L2", "BLEND")

    def test_lot_properties_are_read_mapped_or_named(self):
        self.send(lot("L5", prop("SupplierLotID", "S-78"), prop("SLED", "2020-01-31"), quantity(50)))
        self.expect("batches/L5", supplier_lot="S-78", allocatable="0", expires="2020-01-31T22:59:59.999999Z")
        foreign = lot("L6", prop("Frist", "2020-01-31"), prop("Colour", "red"), quantity(50))
        unread = self.send(foreign, "rejected")["unread"]
        self.assertEqual(unread, ["MaterialLot/MaterialLotProperty(Frist)", "MaterialLot/MaterialLotProperty(Colour)"])
        self.assertEqual(self.state("batches/L6"), {})
        self.assertIn("(Colour)", self.send(foreign, to="documents?lot_properties=Frist%3Dexpires")["reason"])
        self.expect("batches/L6", arrived="50", allocatable="0")
        counts = self.cluster.request("GET", f"/v1/plants/{self.plant}/endpoints/documents", None, "ops").json["input"]["unread"]
        self.assertEqual(counts, {"MaterialLot/MaterialLotProperty(Frist)": 1, "MaterialLot/MaterialLotProperty(Colour)": 2})
        self.send(foreign.replace("L6", "L7"), to="documents?ignore_unread=MaterialLot/*")

    def test_a_failed_verdict_holds_the_lot(self):
        stops = ["UsageDecision=reject", "UsageDecision=Rejected", "QC=Fail", "QC=NOK", "InspectionResult=Failed", "QCPassed=false",
                 "Recalled=Y", "Released=no", "INSMK=3"]
        for number, pair in enumerate(stops + ["UsageDecision=accept", "QC=OK", "Currency=NOK"]):
            with self.subTest(pair):
                self.send(lot(f"V{number}", prop(*pair.split("=")), quantity(5)))
                self.expect(f"batches/V{number}", allocatable="0" if pair in stops else "5")
        self.send(lot("L1", prop("QC", "Fail"), prop("UsageDecision", "reject"), Status="Released"))
        self.expect("batches/L1", allocatable="0")

    def produce(self, name, *children, beside="", status="committed", **fields):
        made = line("MaterialActual", "Produced", "815", quantity(1, "EA"), *children, MaterialLotID=name, **fields)
        return self.send(response(segment("0010", made, beside, kind="SegmentResponse")), status)

    def test_a_failed_test_counts_in_any_property(self):
        def tested(kind, verdict="Fail"):
            return tag(kind, tag("TestResult", ID="T", EvaluatedCriterionResult=verdict), ID="pH")

        self.release_order()
        self.produce("F1", tested("MaterialActualProperty"))
        self.wait_for("batches/F1", arrived="1", allocatable="0")
        self.assertEqual(self.produce("F2", tested("MaterialActualProperty", "Pass"))["unread"],
                         ["MaterialActual/MaterialActualProperty(pH)"])
        self.wait_for("batches/F2", allocatable="1")
        self.produce("F3", uses(quantity(1), tested("MaterialActualProperty"), kind="AssemblyActual"))
        self.wait_for("batches/L1", allocatable="0")
        self.send(lot("PART", quantity(9)))
        self.send(lot("BLEND", quantity(9), tag("AssemblyLot", quantity(9), tested("MaterialLotProperty"), ID="PART")))
        self.expect("batches/PART", allocatable="0")
        self.send(lot("L2", tag("MaterialLotProperty", tested("MaterialLotPropertyChild"), ID="Lab")))
        self.expect("batches/L2", allocatable="0")

    def test_unread_parts_of_a_report(self):
        self.release_order()
        self.assertIn("(Frist)", self.produce("F1", prop("Frist", "2020-01-31", "MaterialActualProperty"), status="rejected")["reason"])
        self.assertEqual(self.state("batches/F1"), {})
        usual = [prop(name, "2020-01-31", "MaterialActualProperty") for name in ("ProductionDate", "PostingDate", "Timestamp")]
        usual.append(prop("Box", "1234567890", "MaterialActualProperty"))
        taken = self.produce("F1", *usual, beside=prop("QC", "OK", "SegmentData"), MaterialSubLotID="S1")
        self.assertIn("MaterialActual/MaterialSubLotID", taken["unread"])
        self.wait_for("batches/F1", allocatable="1")

    def test_the_hold_of_a_rejected_record_has_its_own_sentence(self):
        kept = self.send(lot("L1", prop("ExpiryDate", "03/04/2027"), Status="Blocked"), "rejected")
        self.assertIn("ymd. The hold on batch L1 is placed.", kept["reason"])

    def test_dates_in_a_lot(self):
        self.send(lot("OLD", quantity(5), prop("ProductionDate", "2019-01-31"), ExpirationTime="2020-01-31"))
        self.expect("batches/OLD", allocatable="0", expires="2020-01-31T22:59:59.999999Z")
        for part in [tag("EndTime", "2020-01-31"), tag("Dates", Limit="2020-01-31"), prop("ProductValidUntil", "2020-01-31")]:
            with self.subTest(part):
                self.assertIn("Not read", self.send(lot("NEW", quantity(5), part), "rejected")["reason"])

    def report(self, number, kg, *statuses, verb="Process", name="L1", to="documents", **times):
        used = line("MaterialActual", "Consumed", "4711", quantity(kg), MaterialLotID=name)
        content = tag("OperationsResponse", segment("0010", used, kind="SegmentResponse", **times), ID="1000042")
        return self.send(tag("Message", tag("ApplicationArea", BODID=number), tag("DataArea", tag(verb), content)), *statuses, to=to)

    def test_a_response_without_an_id_may_be_a_correction(self):
        self.release_order()
        for number, hour in enumerate(("08", "09")):
            self.report(number, 40, ActualEndTime=f"2026-07-01T{hour}:00:00Z")
        self.report(2, 41, "rejected", ActualEndTime="2026-07-01T08:00:00Z")
        self.report(3, 40, "rejected", ActualEndTime="2026-07-01T09:00:00Z")
        kept = self.report(4, 1, "rejected", verb="Change", name="L2")
        self.assertIn("may repeat or correct", kept["reason"])
        self.wait_for("batches/L1", consumed="80")
        self.must("ops", f"endpoints/documents/rejected/{kept['id']}/retry")
        self.wait_for("batches/L2", consumed="1")

    def test_further_reports_without_an_id_post(self):
        self.release_order()
        end = {"ActualEndTime": "2026-07-01T08:00:00Z"}
        self.report(1, 25, verb="Change", **end)
        self.report(2, 25, name="L2", **end)
        self.report(3, 25)
        self.report(4, 25)
        self.report(5, 25, verb="Change", to="documents?report_ids=message", **end)
        self.wait_for("batches/L1", consumed="100")
        self.wait_for("batches/L2", consumed="25")

    def test_a_verdict_of_a_segment_holds_its_outputs(self):
        self.release_order()
        failed = tag("TestResult", ID="T", EvaluatedCriterionResult="Fail")
        for number, verdict in enumerate([prop("QC", "NOK", "SegmentData"), tag("QCResult", "Fail"), tag("SegmentData", failed, ID="pH")]):
            with self.subTest(verdict):
                self.assertIn("outputs are held", self.produce(f"F{number}", beside=uses(quantity(1)) + verdict)["reason"])
                self.wait_for(f"batches/F{number}", arrived="1", allocatable="0")
        made = line("MaterialActual", "Produced", "815", quantity(1, "EA"), MaterialLotID="LATER")
        checked = segment("0010", prop("QC", "NOK", "SegmentData"), kind="SegmentResponse")
        self.send(response(checked, segment("0010", made, kind="SegmentResponse")))
        self.wait_for("batches/LATER", arrived="1", allocatable="0")
        self.assertIn("SegmentData(QC)", self.send(response(checked), "rejected")["reason"])
        sampled = segment("0010", line("MaterialActual", "Sample", "815", quantity(1, "EA"), MaterialLotID="SAMPLE"),
                          prop("QC", "NOK", "SegmentData"), kind="SegmentResponse")
        self.send(response(sampled, made.replace("LATER", "SAMPLED")))
        self.wait_for("batches/SAMPLED", arrived="1", allocatable="0")
        self.assertIn("SegmentData(QC)", self.send(response(sampled), "rejected")["reason"])
        free = segment("0010", made.replace("LATER", "FREE"), kind="SegmentResponse")
        self.send(response(checked, free), to="documents?ignore_unread=Seg*")
        self.wait_for("batches/FREE", allocatable="1")
        self.assertEqual(self.holds("L1"), [])

    def test_attributes(self):
        def with_attribute(name, text):
            return lot(name, quantity(5)).replace("<MaterialLot>", f"<MaterialLot {text}>").replace("<ID>", '<ID schemeID="x">')

        self.assertEqual(self.send(with_attribute("A", 'colour="red"'))["unread"], ["MaterialLot/@colour"])
        for text in ('expiryDate="2020-01-31"', 'supplierLot="S-1"'):
            self.assertIn("MaterialLot/@" + text.split("=")[0], self.send(with_attribute("B", text), "rejected")["reason"])
        self.send(with_attribute("C", 'status="Blocked"'))
        self.expect("batches/C", arrived="5", allocatable="0")

    def test_a_unit_in_another_place(self):
        for number, amount in enumerate(['<Quantity unitCode="GRM">500</Quantity>', tag("Quantity", "500") + tag("UnitOfMeasure", "G")]):
            reason = self.send(lot(f"U{number}", amount), "rejected")["reason"]
            self.assertIn("GRM has no conversion to KGM", reason)

    def test_an_input_without_a_quantity_is_named(self):
        self.release_order()
        self.assertIn("L1 has the quantity 0", self.produce("F1", beside=uses(quantity(0)))["reason"])

    def test_a_later_supplier_lot_is_applied(self):
        self.send(lot("L1", prop("SupplierLot", "S-1")))
        self.expect("batches/L1", supplier_lot="S-1")

    def test_a_part_between_two_documents_is_not_lost(self):
        self.send(tag("MaterialInformation", lot("A", quantity(1)), tag("Recall", Lot="A"), lot("B", quantity(1))), "committed", "rejected")

    def test_a_stop_gets_through(self):
        fail = {"EvaluatedCriterionResult": "Fail"}
        for number, message in enumerate([
            result_of("3.1", "furlong", **fail), result_of("", **fail), result_of("3.1", EvaluationDate="soon", **fail),
            lot("L1", prop("ExpiryDate", "someday"), Status="Blocked"), lot("L1", Status="Blocked", MaterialDefinitionID="815"),
            lot("L1", Status="Blocked", Description="R & D"), lot("L1", tag("MaterialSubLot", ID="1", Status="?"), Status="Blocked"),
            response(segment("0010", uses(quantity("much"), tag("TestResult", **fail)), kind="SegmentResponse")),
            lot("L1", tag("Quality", Result="Fail", Inspector="Kim")), result_of("0.01", Status="Failed"),
            response(segment("0010", line("MaterialActual", "Consumed", "4711", tag("MaterialLotID", "L1"), quantity(1),
                                          MaterialLotID="L2", Status="Blocked"), kind="SegmentResponse")),
        ]):
            with self.subTest(message):
                self.send(lot(f"N{number}", quantity(5)))
                status = "waiting" if ">815<" in message else "rejected"  # a lot of 815 with that number may still arrive
                self.assertIn("is placed", self.send(message.replace(">L1<", f">N{number}<"), status)["reason"])
                self.expect(f"batches/N{number}", allocatable="0")

    def test_a_stop_waits_for_its_lot_and_respects_the_site(self):
        self.send(lot("LATE", prop("ExpiryDate", "someday"), Status="Blocked"), "waiting")
        self.send(lot("LATE", quantity(5)))
        self.wait_for("batches/LATE", allocatable="0")
        elsewhere = lot("L1", tag("HierarchyScope", EquipmentID="2", EquipmentLevel="Site"), Status="Blocked")
        self.send(elsewhere, "filtered", to="documents?sites=1")
        self.assertEqual(self.holds("L1"), [])

    def test_results_against_limits(self):
        self.must("qms", "materials/4711/set-inspection-plan", PLAN)
        self.must("qms", "inspections/I/create", {"batch": "L1"})
        self.send(result_of("&lt;0.01"))
        self.assertIn("does not say", self.send(result_of("&lt;1"), "rejected")["reason"])
        self.assertEqual(columns(self.state("inspections/I")["results"], "value", "verdict"), [("0.01", "pass")])
        self.send(result_of("3.1234567", "mg/kg", tag("RetestLot", ID="L2"), EvaluatedCriterionResult="Fail"), "rejected")
        self.assertEqual(columns(self.holds("L1"), "reason"), [("Test T failed.",)])

    def test_padded_numbers_name_one_object(self):
        self.release_order()
        self.send(lot("L2", Status="Blocked", MaterialDefinitionID=RAW))
        self.expect("batches/L2", allocatable="0")
        self.send(response(segment("0010", uses(quantity(3)), kind="SegmentResponse"), order="000001000042"))
        self.wait_for("batches/L1", consumed="3")
        self.send(tag("OperationsRequest", ID="000001000042", EndTime="2040-01-01T00:00:00Z"))
        self.expect("orders/1000042", due="2040-01-01T00:00:00Z")

    def test_a_partial_request_changes_only_what_it_states(self):
        self.send(tag("OperationsRequest", segment("10"), segment("20", MAKES_TEN), ID="O", RequestState="Forecast"))
        self.send(tag("OperationsRequest", segment("10", SegmentState="Cancelled"), ID="O"), "rejected")
        self.send(tag("OperationsRequest", ID="O", EndTime="2040-01-01T00:00:00Z"))
        self.expect("orders/O", life="created")
        self.send(tag("OperationsRequest", segment("10", SegmentState="Cancelled"), segment("20", SegmentState="Cancelled"), ID="O"))
        self.expect("orders/O", life="cancelled")

    def test_doubtful_quantities(self):
        self.release_order()
        self.send(response(segment("0010", uses(quantity(100, Key="Target"), quantity(97.2, Key="Actual")), kind="SegmentResponse")))
        self.wait_for("batches/L1", consumed="97.2")
        self.send(lot("L3", quantity(26, Key="Gross"), quantity(25, Key="Net")))
        self.expect("batches/L3", arrived="25")
        self.send(lot("L4", quantity(5), Disposition="Planned"), "filtered")
        shares = [segment(n, uses(quantity(n)), kind="SegmentResponseChild") for n in (10, 20)]
        self.send(response(segment("0010", uses(quantity(31)), *shares, kind="SegmentResponse")), "rejected")
        self.send(response(segment("0010", uses(quantity(30)), *shares, kind="SegmentResponse")))
        self.wait_for("batches/L1", consumed="127.2")

    def test_containers(self):
        def containers(name):
            return "".join(lot(name, tag("MaterialSubLot", quantity(kg), ID=f"{name}-{kg}", Status="Valid")) for kg in (24.9, 25.1))
        self.assertIn("`sublots`", self.send(containers("A"), "committed", "rejected")["reason"])
        self.send(containers("B") * 2, *["committed"] * 4, to="documents?sublots=receipts")
        self.expect("batches/B", arrived="50")

    def test_phases_are_the_operations(self):
        need = line("MaterialRequirement", "Consumed", "4711", quantity("12.699999999999999"), acme_BackFlushInd="X")
        mixing = segment("0100", tag("EquipmentRequirement", EquipmentID="MIX"), segment("0110", need), segment("0120"))
        self.send(tag("OperationsRequest", segment("HEAD", MAKES_TEN, need, mixing, acme_SegmentState="Ready"), ID="O"))
        state = self.expect("orders/O", life="released")
        self.assertEqual(columns(state["operations"], "operation", "work_center"), [("0110", "MIX"), ("0120", "MIX")])
        self.assertEqual(columns(state["components"], "planned", "operation", "issue"), [("12.7", "0110", "backflush_erp")])

        def done(name, *children):
            return segment(name, *children, kind="SegmentResponse", SegmentState="Completed")
        made = line("MaterialActual", "Produced", "815", quantity(10, "EA"), MaterialLotID="F1")
        self.send(response(done("HEAD", made, done("0100", done("0110"), done("0120"))), tag("ResponseState", "Completed"), order="O"))
        self.wait_for("orders/O", confirmation="final", dispatch="completed", delivered="10", **{"yield": "10"})

    def test_standard_uses(self):
        self.release_order()
        lines = [uses(quantity(kg), use=use) for kg, use in [(1, "Destructive Sample"), (2, "Returned Sample"), (400, "Inventoried")]]
        self.send(response(segment("0010", *lines, kind="SegmentResponse")))
        self.wait_for("batches/L1", consumed="1", arrived="500")

    def test_messages_name_the_cause_and_the_line(self):
        two = '<?xml version="1.0"?>\n<MaterialInformation>\n' + lot("A", quantity(1)) + "\n" + lot("B", "\n", tag("Description", "R & D"))
        self.assertIn("line 5: a bare &", self.send(two + "</MaterialInformation>", "committed", "rejected")["reason"])
        self.assertIn("workbook", self.send(b"PK\x03\x04\xff\xfe", "rejected")["reason"])
        self.assertRegex(self.send(tag("Invoice", No=1), "rejected")["reason"], "<Invoice>.*mapping")


if __name__ == "__main__":
    unittest.main()
