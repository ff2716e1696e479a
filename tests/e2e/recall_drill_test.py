"""A recall drill holds nothing, compares each system's stock, and leaves a report that can be verified offline."""

import base64
import json
import subprocess
import threading
import unittest

from millrace_cluster import Cluster, Stub, eventually, run


def each(quantity):
    return {"quantity": str(quantity), "unit": "EA"}


class RecallDrill(unittest.TestCase):
    def setUp(self):
        self.stock = {("hamburg", "erp"): {"A": 70, "UNRELATED": 1}, ("lyon", "erp"): {"B": 40}}
        self.holds_sent, self.unit, self.reports = [], "EA", {}
        self.systems = self.enterContext(Stub(self.answer))
        self.cluster = self.enterContext(Cluster())
        self.folder = self.cluster.directory
        for plant, lot, quantity in ("hamburg", "A", 100), ("lyon", "B", 40):
            self.cluster.commission(plant)
            self.connect(plant, "erp")
            self.cluster.must("erp", plant, "materials/M/define", {"revision": "A", "base_unit": "EA"})
            self.cluster.must("erp", plant, f"batches/{lot}/receive", {"material": "M", "supplier_lot": "L-17", **each(quantity)})
        self.cluster.must("wms", "hamburg", "batches/A/post-movement", {"posting": "P", "movement": "551", **each(30)})
        self.cluster.commission("enterprise")
        for name in "drill", "other":
            self.openssl("genpkey", "-algorithm", "ed25519", "-out", f"{name}.key")
            self.openssl("pkey", "-in", f"{name}.key", "-pubout", "-out", f"{name}.pub")

    def openssl(self, *words):
        subprocess.run(["openssl", *words], cwd=self.folder, check=True, capture_output=True)

    def connect(self, plant, system):
        settings = {"url": f"{self.systems.url}/{plant}/{system}"}
        self.cluster.must("ops", plant, "endpoints", {"name": system, "system": system, "connector": "rest", "settings": settings})

    def answer(self, request):
        plant, system = request.path.split("/")[1:3]
        if "hold" in request.json["type"]:
            self.holds_sent.append(request.json)
        if "stock_query" in request.json["type"] and (plant, system) in self.stock:
            query = request.json["data"]
            lines = [{"batch": lot, **each(quantity), "unit": self.unit} for lot, quantity in self.stock[plant, system].items()]
            report = {"run": query["run"], "system": system, "part": 1, "last": True, "lines": lines}
            path = f"stock-reconciliations/{query['reconciliation']}/report-stock"

            def send():
                for changes in self.reports.get(plant, [{}]):
                    self.cluster.command(system, plant, path, report | changes)
            threading.Thread(target=send).start()
        return 200, {"document": "D"}

    def store_key(self, value):
        stored = self.cluster.request("POST", "/v1/secrets/recall-drill-key", {"value": value, "reason": "Drills"})
        self.assertEqual(stored.status, 200, stored.body)

    def recall(self, line, code):
        done = run("recall", *line.split(), "-o", "json", "--url", self.cluster.url, "--token", "dev-qms", cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.notes = done.stderr
        return json.loads(done.stdout or "null")

    def results(self, report):
        return {(one["plant"], one["system"]): one["result"] for one in report["systems"]}

    def test_a_passed_drill_is_verified_without_the_cluster(self):
        self.assertTrue(self.recall("L-17 --drill --wait 45 --report unsigned", 1)["passed"])
        self.assertIn("is not signed", self.notes)
        self.store_key((self.folder / "drill.key").read_text())
        report = self.recall("L-17 --drill --wait 45 --report signed", 0)
        self.assertEqual(self.results(report), {(plant, system): "agrees" if system == "erp" else "not_connected"
                                                for plant in ("hamburg", "lyon") for system in ("erp", "wms", "mes")})
        self.assertEqual([report["batches"][0]["balance"][name] for name in ("entered", "in_stock", "scrapped")], ["100", "70", "30"])
        self.assertLessEqual(report["trace_ms"], report["duration_ms"])
        self.assertEqual((self.cluster.get("/v1/holds")["items"], self.holds_sent), ([], []))
        self.recall("L-17 --drill --report signed", 2)

        self.cluster.nodes[0].stop()

        def verify(name, key="drill.pub"):
            return run("recall", "--verify", name, "--key", key, cwd=self.folder)
        self.assertEqual(verify("signed").returncode, 0)
        self.assertRegex(verify("signed").stdout, r"result +passed")
        text = (self.folder / "signed").read_text()
        (self.folder / "changed").write_text(text.replace('"in_stock":"70"', '"in_stock":"71"'))
        (self.folder / "longer").write_text(text + text)
        for refused in verify("changed"), verify("longer"), verify("unsigned"), verify("signed", "other.pub"):
            self.assertEqual((refused.returncode, refused.stdout), (1, ""), refused.stderr)
        line, signature = text.splitlines(keepends=True)
        (self.folder / "line").write_text(line)
        (self.folder / "sig").write_bytes(base64.b64decode(json.loads(signature)["ed25519"]))
        self.openssl("pkeyutl", "-verify", "-pubin", "-inkey", "drill.pub", "-rawin", "-in", "line", "-sigfile", "sig")

    def test_differences_silence_and_missing_stock_are_findings(self):
        self.stock["lyon", "erp"] = {"B": 37}
        self.cluster.must("erp", "hamburg", "batches/A/adjust-stock", {"reason": "Count", "document": "I-1", **each(-10)})
        self.stock["hamburg", "erp"] = {"A": 60}
        self.connect("hamburg", "mes")
        report = self.recall("L-17 --drill --wait 45 --systems erp", 1)
        self.assertEqual([(one["batch"], one["millrace"], one["reported"]) for one in report["differences"]], [("B", "40", "37")])
        self.assertIn("10 EA of lot A in hamburg are unexplained.", report["findings"])
        self.assertEqual([self.results(report)["hamburg", system] for system in ("erp", "mes")], ["agrees", "not_asked"])

        report = self.recall("--lot hamburg/A --drill --wait 1 --report silent", 1)
        self.assertEqual((report["passed"], self.results(report)["hamburg", "mes"]), (False, "no_answer"))
        eventually("the run has ended", lambda: self.cluster.state("hamburg", "stock-reconciliations/drill-M")["status"] == "incomplete")
        doubt, empty = self.recall("L-99 --drill --report nothing", 1)["findings"]
        self.assertIn("no receipt of supplier lot L-99 was found", doubt)
        self.assertEqual(empty, "No lot was found, so nothing was checked.")

    def test_a_lot_whose_receipt_is_parked_fails_the_drill(self):
        self.cluster.must("erp", "lyon", "materials/P/define", {"revision": "A", "base_unit": "EA"})
        self.cluster.must("erp", "lyon", "orders/O/create", {"material": "P", **each(5)})
        for name, material, lot in ("consumption", "M", "B"), ("production", "P", "OUT"):
            body = {"report": name, "material": material, "batch": lot, **each(5)}
            self.assertEqual(self.cluster.command("mes", "lyon", f"orders/O/report-{name}", body).status, 202)
        report = self.recall("--lot lyon/B --drill --wait 45 --report parked", 1)
        self.assertIn("Lot OUT in lyon has no mass balance, so its stock was not checked.", report["findings"])

    def test_a_parked_consumption_fails_the_drill(self):
        self.cluster.must("erp", "lyon", "orders/O/create", {"material": "M", **each(50)})
        self.cluster.must("erp", "lyon", "orders/O/release")
        self.cluster.command("mes", "lyon", "orders/O/report-consumption", {"report": "G", "material": "M", "batch": "B", **each(50)})
        parked, = eventually("it is parked", lambda: self.cluster.get("/v1/views/recall?plant=lyon&batch=B")["parked"])
        report = self.recall("L-17 --drill --wait 45 --report parked", 1)
        self.assertEqual((report["passed"], report["parked"]), (False, [parked]))
        self.assertIn("50 EA of lot B in lyon were reported as consumed, but are not posted.", report["findings"])

    def test_a_recalled_lot_in_another_plants_system_differs(self):
        self.stock["hamburg", "erp"]["B"] = 5
        self.cluster.commission("oslo")
        for number, subject in enumerate(("L-17", "--lot lyon/B")):
            report = self.recall(f"{subject} --drill --wait 45 --report elsewhere-{number}", 1)
            self.assertEqual(report["findings"], ["The ERP of hamburg has 5 EA of lot B as unrestricted stock, and Millrace has 0."])
            self.assertEqual([self.results(report)[plant, "erp"] for plant in ("hamburg", "lyon")], ["differs", "agrees"])

    def findings_for(self, *parts):
        """The ERP of lyon sends these parts."""
        self.reports["lyon"] = parts
        (self.folder / "report").unlink(missing_ok=True)
        return self.recall("--lot lyon/B --drill --wait 45 --report report", 1)["findings"]

    def test_several_lines_of_a_lot_are_added_up(self):
        def pallets(*quantities):
            return {"lines": [{"batch": "B", **each(one)} for one in quantities]}
        self.assertEqual(self.findings_for(pallets(25, 15)), [])
        self.assertEqual(self.findings_for(pallets(40, 40)),
                         ["The ERP of lyon has 80 EA of lot B as unrestricted stock, and Millrace has 40."])
        [finding] = self.findings_for(pallets(40) | {"last": False}, pallets(40) | {"part": 2})
        self.assertIn("part 2 repeats a line of lot B", finding)
        self.assertEqual(self.cluster.state("lyon", "stock-reconciliations/drill-M")["status"], "incomplete")

    def test_an_unknown_number_may_recur_in_a_later_part(self):
        unknown = {"batch": "0001", **each(3)}
        first = {"lines": [{"batch": "B", **each(40)}, unknown], "last": False}
        self.assertEqual(self.findings_for(first, {"lines": [unknown], "part": 2}), [])

    def test_a_place_that_the_system_omits_differs(self):
        def at(**places):
            return {"lines": [{"batch": "B", "location": place, **each(quantity)} for place, quantity in places.items()]}
        self.cluster.must("erp", "lyon", "batches/B/transfer-stock", {"to_location": "X", **each(30)})
        self.assertEqual(self.findings_for(at(X=30)), ["The ERP of lyon has 30 EA of lot B as unrestricted stock, and Millrace has 40."])
        self.cluster.must("erp", "lyon", "batches/B/transfer-stock", {"to_location": "Y", **each(10)})
        self.assertEqual(self.findings_for(at(X=30)), ["The ERP of lyon has 0 EA of lot B as unrestricted stock, and Millrace has 10."])
        self.assertEqual(self.findings_for(at(X=30, Y=10)), [])

    def test_stock_of_another_time_is_no_answer(self):
        for day in "2020-01-01", "2099-01-01":
            [finding] = self.findings_for({"as_of": day + "T00:00:00Z"})
            self.assertIn("did not report its stock of M: its report has the stock as of " + day, finding)

    def test_stock_under_another_number_of_the_lot_differs(self):
        self.cluster.must("erp", "lyon", "batches/B/set-reference", {"erp_id": "0000004712"})
        for number in "0000004712", "4712", "b", "L-17":
            self.stock["lyon", "erp"] = {"B": 40, number: 5}
            self.assertEqual(self.findings_for({}), [f"The ERP of lyon has 5 EA of lot {number} as unrestricted stock, and Millrace has 0. "
                                                     "That number may mean lot B."])

    def test_another_unit_needs_a_conversion(self):
        self.unit = "BX"
        report = self.recall("--lot lyon/B --drill --wait 45 --report unknown", 1)
        self.assertEqual(report["findings"],
                         ["The ERP of lyon has 40 BX of lot B as unrestricted stock, and Millrace cannot convert that to EA."])
        approval = {"difference": 1, "reason": "Count", "signature": {"meaning": "approval", "reason": "Count"}}
        refused = self.cluster.command("erp", "lyon", "stock-reconciliations/drill-M/approve-correction", approval)
        self.assertEqual(refused.json["code"], "stock_reconciliation.not_correctable")
        boxes = [{"unit": "BX", "numerator": 10, "denominator": 1}]
        self.cluster.must("erp", "lyon", "materials/M/define", {"revision": "B", "base_unit": "EA", "conversions": boxes})
        self.stock["lyon", "erp"] = {"B": 4}
        self.assertTrue(self.recall("--lot lyon/B --drill --wait 45 --report converted", 1)["passed"])

    def test_no_endpoint_can_use_the_key(self):
        for name, status in ("recall-drill-key", 422), ("erp-key", 200):
            self.assertEqual(self.cluster.request("POST", f"/v1/secrets/{name}", {"value": "X-Key: 1", "reason": "Test"}).status, 200)
            settings = {"url": f"{self.systems.url}/lyon/wms", "secret_headers": [name]}
            endpoint = {"name": "wms", "system": "wms", "connector": "rest", "settings": settings}
            added = self.cluster.command("ops", "lyon", "endpoints", endpoint)
            self.assertEqual(added.status, status, added.body)

    def test_bad_requests_and_keys_start_nothing(self):
        def code(body, system="qms"):
            return self.cluster.request("POST", "/v1/recall-drills", body, system).json["code"]
        lot = {"supplier_lot": "L-17"}
        for body in {}, {"supplier_lot": 17}, lot | {"wait_s": 0}, lot | {"systems": ["qms"]}, {"lot": "A"}:
            self.assertEqual(code(body), "request.invalid", body)
        self.assertEqual(code({"supplier_lot": "L-17"}, "plm"), "command.not_authorised")
        self.store_key("not a key")
        self.assertEqual(code({"supplier_lot": "L-17"}), "config.invalid")
        self.assertEqual(self.cluster.get("/v1/stock-reconciliations")["items"], [])


if __name__ == "__main__":
    unittest.main()
