"""A recall or hold is judged by the materials, lots and units that it was asked for, not by those that it found."""

import json
import unittest

from millrace_cluster import eventually
from scope_case import FREE, HELD, Scopes, causes, customers, lots
from scope_shop import dec
from shop import becomes, line

UNITS = [f"N{number:03}" for number in range(1, 51)]
UNKNOWN_UNIT = "unit_unknown", "name_unmatched"


class Materials(Scopes):
    def setUp(self):
        """All of N1 went into B1, and half of N2 into B2. K1 has 40 of B1, and K2 all of B2."""
        super().setUp()
        for number, used in (1, 100), (2, 50):
            self.shop.deliver(f"N{number}", dec(1), "NUT", supplier="ACME", supplier_lot=f"X{number}")
            self.shop.start(f"O{number}", "BUN", line("NUT"), quantity=used)
            self.shop.use(f"O{number}", f"N{number}", "NUT", used)
            self.shop.output(f"O{number}", f"B{number}", dec(2), used)
        self.shop.sell("B1", "K1", 40)
        self.shop.sell("B2", "K2", 50)
        self.shop.make("OTHER", dec(2), "ROLL")

    def test_a_material_includes_its_used_up_lots(self):
        self.assertEqual(customers(self.assert_recalls("N1 N2 B1 B2", material="NUT")), ["K1", "K2"])
        self.shop.place(self.hold, material="NUT")
        self.assert_stock(held="N2 B1", free="OTHER")
        self.assertEqual(customers(self.hold_view(), "escaped"), ["K1", "K2"])

    def test_the_report_of_a_hold_on_a_product_has_its_sold_out_lots(self):
        self.shop.place(self.hold, material="BUN")
        report = self.view("trace-records", hold=self.hold)
        shipped = [(one["batch"], one["customer"]) for one in report["records"] if one["event"] == "shipment"]
        self.assertEqual((sorted(shipped), report["complete"]), ([("B1", "K1"), ("B2", "K2")], True))

    def test_each_value_of_a_repeated_field_is_recalled(self):
        self.assert_recalls("B1 OTHER", batch=["B1", "OTHER"])
        self.assert_recalls("N1 N2 B1 B2", supplier_lot=["X1", "X2"])
        self.assert_recalls("B1 B2 OTHER", material=["BUN", "ROLL"])
        self.assert_recalls("B1 OTHER", batch=[f"{self.plant}/B1", "OTHER", "B1"])

    def test_all_given_fields_must_match(self):
        self.assert_recalls("N2 B2", supplier="ACME", supplier_lot="X2", material="NUT")
        self.assertEqual(lots(self.view(batch=["B1", "OTHER"], material="ROLL")), ["OTHER"])

    def test_the_number_in_the_erp_counts_with_the_material(self):
        for lot in "B1", "OTHER":
            self.shop.send("erp", f"batches/{lot}/set-reference", {"erp_id": "4711"})
        self.assert_recalls("B1", batch="4711", material="BUN")

    def test_every_view_takes_the_scope_by_get_and_by_post(self):
        for name, field in ("recall", "batches"), ("hold-preview", "batches"), ("trace-records", "lots"):
            with self.subTest(name):
                posted = self.cluster.request("POST", f"/v1/views/{name}?plant={self.plant}", {"batch": ["B2", "OTHER"]})
                self.assertEqual(posted.status, 200, posted.body)
                for found in posted.json, self.view(name, batch=["B2", "OTHER"]):
                    self.assertEqual((lots(found, field), found["complete"]), (["B2", "OTHER"], True))
        self.assertEqual(self.shop.holds("OTHER"), [])

    def test_pages_add_up_to_the_scope(self):
        path = f"/v1/views/recall?plant={self.plant}&material=NUT&material=ROLL&limit=2"
        self.assertFalse(self.cluster.get(path)["complete"])
        self.assertCountEqual([one["batch"] for one in self.cluster.items(path, "batches")], ["N1", "N2", "B1", "B2", "OTHER"])

    def test_a_name_that_matches_nothing_is_a_doubt_beside_those_that_do(self):
        for field, known in {"batch": "B1", "material": "BUN", "supplier": "ACME", "contains": "NUT", "supplier_lot": "X1"}.items():
            with self.subTest(field):
                found = self.view(**{field: [known, "TYPO"]})
                self.assertIn("B1", lots(found))
                self.assert_unmatched(found, "TYPO", ("name_unmatched", "no_receipt"))

    def test_a_hold_keeps_the_doubt_about_a_mistyped_lot(self):
        self.shop.place(self.hold, batch=["B1", "L4Z"])
        self.assert_stock(held="B1", free="OTHER")
        self.assert_unmatched(self.hold_view(), "L4Z")
        report = self.view("trace-records", hold=self.hold)
        self.assertFalse(report["complete"])
        self.assertIn("L4Z", str(report["incomplete"]))

    def test_an_unknown_parameter_is_named(self):
        self.assertEqual(self.view(batch="B1").get("unknown_parameters", []), [])
        posted = self.cluster.request("POST", f"/v1/views/recall?plant={self.plant}", {"batch": ["B1"], "lot": ["B2"]}).json
        for found in self.view(batch="B1", lot="B2"), self.view("hold-preview", batch="B1", lot="B2"), posted:
            self.assertEqual((found["unknown_parameters"], causes(found), lots(found)), (["lot"], ["parameter_unknown"], ["B1"]))
            self.assert_unmatched(found, "lot", ["parameter_unknown"])
        self.assertFalse(self.view("trace-records", batch="B1", lot="B2")["complete"])

    def test_the_response_repeats_the_scope(self):
        [scope] = self.view(batch=["B1", "B2"], material="BUN")["scopes"]
        self.assertEqual([name for name in ("B1", "B2", "BUN", "NUT") if name in json.dumps(scope)], ["B1", "B2", "BUN"])


class Units(Scopes):
    def setUp(self):
        super().setUp()
        self.shop.deliver("U", dec(1), "TRAILER", len(UNITS), serials=UNITS)

    def assert_units(self, held, free):
        expected = dict.fromkeys(held, HELD) | dict.fromkeys(free, FREE)
        becomes(lambda: {unit: self.shop.allocation("U", unit) for unit in expected}, expected)

    def test_a_second_recall_adds_its_unit_to_the_hold(self):
        for unit in "N001", "N002":
            done = self.cli("recall", "--lot", f"{self.plant}/U", "--serial", unit, "--hold", self.hold, "--reason", "Crack", "-o", "json")
            self.assertTrue(json.loads(done.stdout)["all_held"])
        self.assertEqual([self.shop.allocation("U", unit) for unit in UNITS[:3]], [HELD, HELD, FREE])

    def test_a_repeated_recall_names_a_unit_that_was_released(self):
        words = "serial=N001", "serial=N002", "--hold", self.hold, "--reason", "Crack"
        self.assertTrue(self.cli_recall(*words)["all_held"])
        self.shop.send("qms", "batches/U/release-hold", {"hold": self.hold, "reason": "Fine", "serials": ["N001"]})
        got = self.cli_recall(*words, code=(0, 1))
        self.assertEqual((got["all_held"], self.shop.allocation("U", "N001")), (False, FREE))

    def test_an_unknown_unit_is_rejected_or_a_doubt(self):
        for number, unit in enumerate(("N010-N020", "N030,N031")):
            for path, field in ("batches/U", "serials"), ("supplier-containments/{}", "serial"):
                with self.subTest(unit=unit, field=field):
                    self.hold = f"H-{self.plant}-{number}-{field}"
                    body = {"reason": "Crack", field: [unit]} | ({"hold": self.hold} if field == "serials" else {})
                    got = self.cluster.command("qms", self.plant, f"{path.format(self.hold)}/place-hold", body)
                    if got.status == 200:
                        self.assert_unmatched(self.hold_view(), unit, UNKNOWN_UNIT)
                    else:
                        self.assertIn(got.status, (400, 409, 422))
                        self.assertIn(unit, got.json["detail"])

    def test_a_recall_names_an_unknown_unit(self):
        for scope in {}, {"batch": "U"}, {"material": "TRAILER"}:
            found = self.view(serial=["N001", "N999"], **scope)
            self.assertEqual([(one["batch"], one.get("serial")) for one in found["batches"]], [("U", "N001")])
            self.assert_unmatched(found, "N999", UNKNOWN_UNIT)

    def test_a_unit_is_recalled_after_it_has_left_its_lot(self):
        self.shop.split("U", "PART", serials=["N001", "N002"])
        self.shop.sell("PART", "K1", 1, serials=["N001"])
        self.shop.sell("PART", "K2", 1, serials=["N002"])
        self.assertEqual(customers(self.view(serial="N001")), ["K1"])

    def assert_report_has_only_k1(self):
        eventually("the hold lists K1", lambda: customers(self.hold_view(), "escaped") == ["K1"])
        shipped = [one for one in self.view("trace-records", hold=self.hold)["records"] if one["event"] == "shipment"]
        self.assertEqual([(one["customer"], one["quantity"]) for one in shipped], [("K1", "1")])
        self.assertIn("N045", json.dumps(shipped))
        self.assert_units(held=["N040", "N049"], free=["N039", "N050"])

    def sell_two_units(self):
        self.shop.sell("U", "K1", 1, serials=["N045"])
        self.shop.sell("U", "K2", 1, serials=["N001"])

    def test_the_report_of_a_hold_on_units_has_only_their_customers(self):
        self.sell_two_units()
        self.shop.send("qms", "batches/U/place-hold", {"hold": self.hold, "reason": "Crack", "serials": UNITS[39:49]})
        self.assert_report_has_only_k1()

    def test_the_report_of_a_standing_hold_on_units_has_only_their_customers(self):
        self.sell_two_units()
        self.shop.place(self.hold, serial=UNITS[39:49])
        self.assert_report_has_only_k1()

    def test_a_standing_hold_gains_units_and_whole_lots(self):
        self.shop.place(self.hold, serial="N001")
        self.shop.place(self.hold, serial="N002", widen=True)
        self.assert_units(held=["N001", "N002"], free=["N003"])
        self.shop.place(self.hold, batch="U", widen=True)
        self.assert_units(held=["N001", "N003", "N050"], free=[])


if __name__ == "__main__":
    unittest.main()
