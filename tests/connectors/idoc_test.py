"""IDocs over HTTP and through `millrace ingest`."""

import unittest

from document_fixture import FILES, DocumentCase, columns, document


def order(*replacements, number=100):
    return document("order.idoc.xml", ("0000000000000100", f"{number:016}"), *replacements)


class IDocs(DocumentCase):
    def test_a_change_without_the_plant_segment_keeps_batch_management(self):
        self.stock_the_plant()
        for view, managed in [("", True), ("<E1MARCM><WERKS>1000</WERKS><XCHPF/></E1MARCM>", False)]:
            self.send(f"<IDOC><E1MARAM><MATNR>STEEL</MATNR><MATKL>RAW</MATKL><XCHPF/>{view}</E1MARAM></IDOC>")
            self.expect("materials/STEEL", batch_managed=managed)

    def test_order_and_master_data(self):
        self.stock_the_plant()
        self.assertIn("CHIPS", self.send(order())["reason"])
        state = self.expect("orders/4711", material="PUMP", quantity="10", unit="EA", life="released", erp_id="000000004711",
                            start="2026-07-01T04:00:00Z", due="2026-10-25T23:00:00Z")
        self.assertEqual(columns(state["operations"], "operation", "work_center"), [("0010", "MILL")])
        self.assertEqual(columns(state["components"], "material", "planned", "unit"), [("STEEL", "12.501", "KGM")])
        self.expect("materials/PUMP", description="Pump", conversions=[{"unit": "CT", "numerator": 12, "denominator": 1}])
        self.expect("materials/STEEL", batch_managed=True, shelf_life_days=720, group=None)
        self.expect("work-centers/MILL", name="Fräse")
        self.send(order(("\n", "\r\n\t")), "duplicate")
        self.send(order(("4711", "4712"), ("<ARBPL>MILL</ARBPL>", "<ARBID>10000001</ARBID>")))
        self.assertEqual(self.state("orders/4712")["operations"][0]["work_center"], "MILL")

    def test_standard_times_are_scaled_from_their_base_quantity(self):
        self.stock_the_plant()
        values = ("<VGW01>0.5</VGW01><VGE01>HUR</VGE01><VGW02>7.5</VGW02><VGE02>MIN</VGE02><VGW03>0.333</VGW03><VGE03>SEC</VGE03>"
                  "<BMSCH>5</BMSCH>")
        self.send(order(("<VORNR>0010</VORNR>", f"<VORNR>0010</VORNR>{values}"), ("10.000", "1000")))
        self.assertEqual(columns(self.state("orders/4711")["operations"], "setup_time", "machine_time", "labour_time"),
                         [("PT30M", "PT25H", "PT1M7S")])
        other_key = order(("<VORNR>0010</VORNR>", f"<VORNR>0010</VORNR><VGWTS>ZPW</VGWTS>{values}"), ("4711", "4712"), number=101)
        self.assertIn("Set standard_values", self.send(other_key)["reason"])
        self.assertEqual(columns(self.state("orders/4712")["operations"], "machine_time"), [(None,)])

    def test_life_cycle_with_a_late_idoc(self):
        self.stock_the_plant()
        self.send(order(("I0002", "I0001")))
        self.expect("orders/4711", life="created")
        self.send(order(("10.000", "30"), ("12.501", "20"), number=102))
        self.send(order(("10.000", "20"), number=101), "filtered")
        self.assertEqual(self.expect("orders/4711", quantity="30", life="released")["components"][0]["planned"], "20")
        steps = [("I0045", "technically_completed"), ("I0046", "closed"), ("I0002", "released"), ("I0076", "cancelled")]
        for number, (status, life) in enumerate(steps, 103):
            self.send(order(("I0002", status), number=number))
            self.expect("orders/4711", life=life)
        self.send(order(number=200), "rejected")

    def test_completion_overtakes_the_release(self):
        self.stock_the_plant()
        self.send(order(("I0002", "I0045"), number=101))
        self.send(order(), "filtered")
        self.assertNotEqual(self.expect("orders/4711", life="technically_completed")["dispatch"], "dispatched")
        self.send(document("performance-v0701.xml"))
        self.wait_for("batches/STEEL-1", consumed="12.5", allocatable="88")

    def test_partial_release(self):
        partly = [("I0002", "I0042"), ("I0013", "I0002")]
        self.send(order(*partly))
        state = self.expect("orders/4711", life="partially_released")
        self.assertEqual(columns(state["operations"], "status"), [("waiting",), ("released",)])
        self.assertEqual(columns(self.send(order(*partly, ("10.000", "11"), number=101))["commands"], "command"), [("change",)])

    def test_locked_order(self):
        lock = ("<STAT>I0076</STAT><INACT>X</INACT>", "<STAT>I0043</STAT>")
        self.send(order(lock))
        self.expect("orders/4711", life="created")
        self.send(order(number=101))
        self.send(order(lock, number=102))
        self.assertEqual(columns(self.state("orders/4711")["holds"], "type"), [("production",)])

    def test_material_update_keeps_what_it_does_not_carry(self):
        self.must("erp", "materials/PUMP/define", {"revision": "C", "base_unit": "EA", "group": "G", "routing": [{"operation": "7"}]})
        self.stock_the_plant()
        self.expect("materials/PUMP", revision="C", group="G", description="Pump")
        self.must("erp", "orders/1/create", {"material": "PUMP", "quantity": "1", "unit": "EA"})
        self.assertEqual(columns(self.state("orders/1")["operations"], "operation"), [("7",)])

    def test_order_waits_for_its_master_data(self):
        self.must("erp", "materials/PUMP/define", {"revision": "A", "base_unit": "EA"})
        self.send(order(("PCE", "KAR")), "waiting")
        self.stock_the_plant()
        self.wait_for("orders/4711", life="released", unit="CT")

    def test_encodings(self):
        forms = [("UTF-8", "utf-8-sig"), ("UTF-16", "utf-16"), ("UTF-16", "utf-16-be"), ("utf-16", "utf-8"),
                 ("ISO-8859-1", "latin-1"), ("IBM850", "cp850"), ("UTF-8", "cp1252")]
        for number, (declared, actual) in enumerate(forms, 5000):
            self.send(order(("UTF-8", declared), ("4711", str(number))).encode(actual), to="documents?encoding=windows-1252")
            self.assertEqual(self.state(f"orders/{number}")["operations"][0]["description"], "Gehäuse fräsen & prüfen")

    def test_bad_input_is_rejected_with_its_cause(self):
        for content, cause in [
            (order(("<ZLOIPRO03>", '<!DOCTYPE ZLOIPRO03 [<!ENTITY e "x">]><ZLOIPRO03>')), "DOCTYPE"),
            (order(("<ZLOIPRO03>", "<!DOCTYPE ZLOIPRO03><ZLOIPRO03>")).encode("utf-16"), "DOCTYPE"),
            ("<a>" * 65 + "</a>" * 65, "deeper than 64"),
            (order()[:-30], "ends inside"),
            (order().encode("cp1252"), "Line 14 is not valid utf-8"),
            (order(("&amp;", "&nbsp;")), "not well-formed"),
            (order(("12.501", "12,501")), "E1RESBL[1]/BDMNG"),
            (order(("12.501", "0.0000001")), "BDMNG"),
            (order(("20260701", "20260231")), "GSTRP"),
            (order(("PCE", "PAL")), "`units`"),
            (order(("E1AFKOL", "E1EDK01"), (">LOIPRO<", ">ORDERS<")), "ORDERS"),
            ("a;b\n1;2\n", "not XML"),
        ]:
            with self.subTest(cause):
                self.assertIn(cause, self.send(content, "rejected")["reason"])
        self.assertEqual(self.state("orders/4711"), {})

    def test_a_bad_idoc_does_not_stop_its_file(self):
        self.send(document("master-data.idoc.xml", ("Pumpe", "A & B")) + order(), "rejected", *["committed"] * 3)

    def test_other_sites_and_other_systems(self):
        self.send(order(), "filtered", to="documents?sites=2000")
        self.cluster.request("POST", f"/v1/plants/{self.plant}/documents", order(), "mes")
        self.assertEqual(self.state("orders/4711"), {})

    def test_command_line(self):
        self.assertEqual(self.ingest(FILES / "order.idoc.xml", "--dry-run")["records"][0]["commands"][0]["body"]["quantity"], "10")
        self.assertEqual(self.state("orders/4711"), {})
        empty = self.folder("in") / "empty.xml"
        empty.touch()
        self.ingest(FILES / "missing.xml", empty, FILES / "order.idoc.xml", "--token", "erp=dev-erp", exit_code=2)
        self.expect("orders/4711", quantity="10")
        many = self.folder("in") / "many.xml"
        lines = [f"<IDOC><E1CRHDL><ARBPL>W{i}</ARBPL></E1CRHDL></IDOC>\n" for i in range(205)]
        many.write_text(f"<LOIWCS03>{''.join(lines)}<IDOC/></LOIWCS03>")
        report = self.ingest(many, exit_code=1)
        self.assertEqual((report["committed"], report["rejected"], report["records"][-1]["source"]), (205, 1, f"{many}, line 206"))


if __name__ == "__main__":
    unittest.main()
