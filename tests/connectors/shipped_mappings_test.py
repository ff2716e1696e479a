"""The mappings in config/ without a server: the vendors' templates, and Odoo's ordinary records through `millrace mapping try`."""

import json
import pathlib
import re
import tempfile
import unittest

from millrace_cluster import ROOT, run

TEMPLATES = {path.stem: path.read_text() for path in sorted((ROOT / "config/templates").glob("*.json"))}


class InFolder(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))


class Templates(InFolder):
    def test_they_are_listed_and_in_the_guide(self):
        self.assertEqual(len(TEMPLATES), 10)
        self.assertEqual([one["name"] for one in json.loads(run("mapping", "templates", "-o", "json").stdout)["items"]], list(TEMPLATES))
        self.assertRegex(run("mapping", "templates").stdout, r"\ntulip +Tulip as the MES, over its table API\n")
        self.assertCountEqual(re.findall(r"^\| `(\w+)` \|", (ROOT / "docs/guides/vendor-templates.md").read_text(), re.M), TEMPLATES)

    def test_new_writes_each_and_says_what_comes_next(self):
        for name, text in TEMPLATES.items():
            with self.subTest(name):
                done = run("mapping", "new", self.folder / name, "--template", name)
                self.assertEqual((done.returncode, (self.folder / name).read_text()), (0, text))
                self.assertRegex(done.stderr, r"\nTested against .*(\n.*)*\nmillrace endpoint add ")

    def test_the_check_finds_only_types_without_a_rule(self):
        for name, text in TEMPLATES.items():
            with self.subTest(name):
                done = run("mapping", "check", ROOT / f"config/templates/{name}.json", "--system", re.search(r"--system (\w+)", text)[1])
                self.assertEqual((done.stderr, [line for line in done.stdout.splitlines() if not re.match(
                    r"/deliveries: .*no rule|.*meets no `when`|/events: The pointers .* not checked|No faults found", line)]), ("", []))

    def test_samples_need_the_system(self):
        words = "mapping", "new", "--template", "tulip", "--samples", self.folder / "samples"
        self.assertEqual((run(*words).returncode, run(*words, "--system", "mes").stdout), (2, TEMPLATES["tulip"]))
        self.assertIn("production.order.dispatch.v1", (self.folder / "samples").read_text())

    def test_wrong_usage_writes_nothing(self):
        for words, hint in ((["--template", "sap"], "sap_po"), ([], "--template"),
                            (["--template", "plex", "--direction", "in"], "excludes")):
            done = run("mapping", "new", self.folder / "new", *words)
            self.assertEqual((done.returncode, hint in done.stderr, list(self.folder.iterdir())), (2, True, []), done.stderr)


def line(number, product, lot, quantity):
    return {"id": number, "move_line_ids": [{
        "id": number, "quantity": quantity, "date": "2027-01-04 10:00:00", "lot_id": lot and {"id": number, "name": lot},
        "product_id": {"id": len(product), "default_code": product}, "product_uom_id": {"id": 1, "name": "Units"}}]}


def finished_order(number, parts):
    """`parts` has the state and the end of each part, by its id."""
    return {"id": number, "origin": "42", "write_date": parts[number][1], "date_finished": parts[number][1], "product_id": len("PUMP"),
            "product_uom_id": {"id": 1, "name": "Units"},
            "production_group_id": {"id": 1, "production_ids": [
                {"id": key, "state": state, "date_finished": end} for key, (state, end) in parts.items()]},
            "workorder_ids": [{"id": number, "name": "0010", "qty_produced": 10.0, "date_start": "2027-01-04 09:00:00",
                               "date_finished": parts[number][1], "workcenter_id": {"id": 1, "code": False}}],
            "all_move_raw_ids": [line(1, "HOUSING", "H-1", 10.0), line(2, "SCREW", False, 40.0)],
            "move_finished_ids": [line(3, "PUMP", "P-1", 10.0)]}


class Odoo(InFolder):
    EARLY, LATE = "2027-01-04 10:00:00", "2027-01-04 11:00:00"

    def attempt(self, sample):
        (self.folder / "sample").write_text(json.dumps(sample))
        done = run("mapping", "try", ROOT / "config/mappings/odoo_mes.json", self.folder / "sample", "--time-zone", "Europe/Berlin")
        return json.loads(done.stdout)

    def dispatch(self, quantity, stored):
        data = {"order": "42", "material": "GLUE", "quantity": quantity, "unit": "GRM", "start": "2099-01-05T06:00:00Z",
                "due": "2099-01-07T14:00:00Z"}
        return self.attempt({"type": "production.order.dispatch.v1", "data": data, "responses": {
            "product": [7], "unit": [15], "order": [3], "state": [{"id": 3, "state": "draft", "product_qty": stored}]}})

    def test_a_dispatch_has_its_unit_and_dates(self):
        requests = {one["name"]: one for one in self.dispatch("5000", 5000.0)["requests"]}
        self.assertEqual(requests["unit"]["body"], {"domain": [["name", "=", "g"]]})
        self.assertEqual(requests["order"]["body"]["vals_list"], [{
            "product_id": 7, "origin": "42", "product_qty": 5000, "product_uom_id": 15, "date_start": "2099-01-05 06:00:00",
            "date_deadline": "2099-01-07 14:00:00"}])
        self.assertEqual(requests["confirm"]["status"], "mapped")

    def test_a_rounded_quantity_is_not_confirmed(self):
        self.assertIn("Odoo has rounded 0.125 to 0.13", self.dispatch("0.125", 0.13)["reason"])

    def test_a_component_needs_no_lot(self):
        tried = self.attempt({"records": [finished_order(1, {1: ("done", self.EARLY)})]})
        self.assertEqual(tried["status"], "mapped", tried)
        self.assertEqual([(one["command"], one["body"].get("material"), one["body"].get("batch")) for one in tried["commands"]], [
            ("report-consumption", "HOUSING", "H-1"), ("report-consumption", "SCREW", None), ("report-production", "PUMP", "P-1"),
            ("confirm-operation", None, None)])

    def test_only_the_part_that_is_finished_last_is_final(self):
        for first, second, finals in ((("confirmed", False), ("done", self.EARLY), {2: False}),
                                      (("done", self.LATE), ("done", self.EARLY), {1: True, 2: False}),
                                      (("done", self.EARLY), ("done", self.EARLY), {1: False, 2: True}),
                                      (("done", self.EARLY), ("cancel", self.LATE), {1: True})):
            tried = {part: self.attempt({"records": [finished_order(part, {1: first, 2: second})]}) for part in finals}
            self.assertEqual({part: one["commands"][-1]["body"]["final"] for part, one in tried.items()}, finals)


if __name__ == "__main__":
    unittest.main()
