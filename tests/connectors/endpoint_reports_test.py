"""Endpoints keep secrets from readers and exports, and report only what their systems have done."""

import base64
import json
import pathlib
import tempfile
import unittest

from access_tools import call, open_stream, read_until, stock_plant, token_entry, wait_for_end
from millrace_cluster import Cluster, Stub, eventually, run

IGNORE_ALL = {"mapping": "quiet", "version": 1, "deliveries": {"*": {"ignore": "Booked on paper."}}}
RECEIPTS = {"mapping": "receipts", "version": 1, "inbound": {"key": "{/lot}", "rules": [{"commands": [
    {"kind": "batch", "id": "{/lot}", "command": "receive", "body": {"material": "M", "quantity": {"$from": "/count"}, "unit": "EA"}}]}]}}


class OnANode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        tokens = token_entry("reader", systems=["mes"]) + token_entry("auditor", systems=["ops"], read_only=True)
        cls.cluster = cls.enterClassContext(Cluster(settings=tokens))

    def start(self, plant, name="erp", **settings):
        self.plant, self.erp = plant, self.enterContext(Stub(lambda _: (200, {"document": "D-1"})))
        stock_plant(self.cluster, plant)
        return self.post("endpoints", {"name": name, "system": "erp", "connector": "rest", "settings": {"url": self.erp.url, **settings}})

    def post(self, path, body=None, system="ops"):
        return self.cluster.must(system, self.plant, path, body or {})

    def endpoint(self):
        return self.cluster.get(f"/v1/plants/{self.plant}/endpoints/erp")

    def config(self, *words):
        return run("config", *words, "--plant", self.plant, "--url", self.cluster.url, "--token", "dev-ops")

    def test_a_rejected_record_is_shown_as_it_came_only_to_those_who_may_correct_it(self):
        self.start("raw", mapping=RECEIPTS)
        record = json.dumps({"lot": "L", "count": "x", "password": "HUSH"}).encode()
        self.post("endpoints/erp/records", record, "erp")
        self.post("materials/LAST/define", {"revision": "A", "base_unit": "EA"}, "erp")
        stored, ledger = base64.b64encode(record), "/v1/plants/raw/endpoint-inputs/erp"
        for path in (f"{ledger}/content", f"{ledger}?history=true", "/v1/events?plant=raw&limit=1000", "/v1/export?plant=raw"):
            self.assertIn(stored, call(self.cluster.live, "dev-ops", path).body, path)
            for token in "reader", "auditor":
                got = call(self.cluster.live, token, path)
                self.assertEqual((got.status, stored in got.body), (403 if path.startswith(ledger) else 200, False), path)
        for token in "dev-ops", "auditor":
            trail = call(self.cluster.live, token, "/v1/audit?plant=raw&actor=endpoint_input/erp").body
            self.assertEqual((b"content_stored" in trail.replace(b"-", b"_"), stored in trail), (True, token == "dev-ops"))
        self.assertEqual(call(self.cluster.live, "auditor", f"{ledger}/rejected").status, 403)
        self.assertEqual(call(self.cluster.live, "reader", ledger).json["state"]["rejected"], 1)
        for token in "dev-ops", "reader", "auditor":
            with open_stream(self.cluster.live, token) as stream:
                self.assertEqual(stored in read_until(stream, b"LAST"), token == "dev-ops")

    def test_a_stream_ends_when_its_client_loses_a_right(self):
        for name, rights in (("a", {"systems": ["mes"]}), ("b", {"systems": ["ops"], "read_only": True})):
            token = call(self.cluster.live, "dev-ops", "/v1/clients", {"name": name, "systems": ["ops"]}).json["token"]
            stream = open_stream(self.cluster.live, token)
            self.assertEqual((stream.status, call(self.cluster.live, "dev-ops", f"/v1/clients/{name}/rights", rights).status), (200, 200))
            wait_for_end(stream)

    def test_credentials_in_a_mapping_are_not_exported(self):
        body = {"password": "HUSH-1", "pin": {"name": "api_key", "value": "HUSH-2"}, "token": {"$const": "k"}, "secret": 770077,
                "Authorization": {"$text": "Bearer HUSH-4"}, "login": {"$lua": "{passwd = 'HUSH-5', token = message.id}"},
                "page_token": {"$from": "/id"}, "note": "stays"}
        rule = {"path": "/blocks?api_key=HUSH-6&token={/id}", "body": body}
        mapping = IGNORE_ALL | {"constants": {"k": "HUSH-3"}, "deliveries": {"*": rule}}
        warnings = self.start("export", mapping=mapping)["warnings"]
        self.assertEqual(sum("credential" in one["detail"] for one in warnings), 7, warnings)
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        exported = self.config("export", folder)
        self.assertIn("credential at /constants/k", exported.stderr)
        file = folder / "plants/export/endpoints/erp.mapping.json"
        self.assertNotRegex(file.read_text(), "HUSH|770077")
        self.assertRegex(file.read_text(), r'(?s)token=\{/id\}.*token = message.id.*"\$from": ?"/id".*stays')
        self.assertEqual(self.config("diff", folder).returncode, 0)
        self.assertEqual(self.config("export", folder).stdout, "The files are up to date.\n")

        file.write_text(file.read_text().replace("stays", "changed"))
        applied = self.config("apply", folder)
        self.assertNotIn("HUSH", applied.stdout + applied.stderr)
        body["note"] = "changed"
        self.assertEqual(json.loads(self.endpoint()["settings"]["mapping"]), mapping)

        self.assertEqual(self.cluster.request("DELETE", "/v1/plants/export/endpoints/erp", {}).status, 200)
        refused = self.config("apply", folder)
        self.assertEqual((refused.returncode, self.endpoint()), (1, None))
        self.assertIn("left out the credential at /deliveries/*/body/password", refused.stderr)
        private = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (private / "erp.json").write_text(json.dumps(mapping))
        (private / "own.toml").write_text('[plants.export.endpoints.erp.settings]\nmapping = "erp.json"\n')
        self.assertEqual(self.config("apply", folder, "--overlay", private / "own.toml").returncode, 0)
        self.assertEqual(json.loads(self.endpoint()["settings"]["mapping"]), mapping)

    def test_an_ignored_posting_is_cancelled_and_is_no_contact(self):
        self.start("paper", mapping=IGNORE_ALL)
        recipe = {"routing": [{"operation": "10", "work_center": "W"}],
                  "components": [{"material": "M", "operation": "10", "quantity": "1", "unit": "EA"}]}
        self.post("materials/P/define", {"revision": "A", "base_unit": "EA", **recipe}, "erp")
        self.post("orders/1/create", {"material": "P", "quantity": "5", "unit": "EA"}, "erp")
        self.post("orders/1/request-release", system="erp")
        eventually("it is released", lambda: self.cluster.state("paper", "order-releases/1").get("status") == "completed")
        self.post("orders/1/confirm-operation", {"confirmation": "C", "operation": "10", "yield": "1", "unit": "EA"}, "mes")

        def posting():
            return self.cluster.get("/v1/plants/paper/orders/1/confirmations")["items"][0]["row"]["erp"]

        eventually("the posting ends", lambda: posting()["status"] not in ("accepted", "sent"))
        reason = "The mapping ignores production.confirmation.post.v1: Booked on paper."
        self.assertEqual(posting(), {"status": "cancelled", "reason": reason})
        self.assertEqual((self.erp.requests, self.endpoint()["output"].get("last_success")), ([], None))

    def test_an_ignored_stock_query_fails_at_once(self):
        self.start("counting", mapping=IGNORE_ALL)
        self.post("stock-reconciliations/R/run")
        eventually("the run ends", lambda: self.cluster.state("counting", "stock-reconciliations/R")["status"] != "collecting")
        [source] = self.cluster.state("counting", "stock-reconciliations/R")["sources"]
        self.assertEqual(source["status"], "failed")
        self.assertIn("Booked on paper.", source["reason"])

    def test_a_failed_test_is_a_problem_until_the_endpoint_works_or_changes(self):
        self.start("tested")

        def fail():
            self.erp.respond = lambda _: (503, {})
            self.assertFalse(self.post("endpoints/erp/test")["passed"])
            self.assertIn("its last test failed (connection: GET returned HTTP 503.)", self.endpoint()["problems"][0])
            self.erp.respond = lambda _: (200, {"document": "D-1"})

        self.assertNotIn("last_test", self.endpoint())
        fail()
        self.assertIn("its last test failed", str(self.cluster.get("/v1/cluster/doctor")["findings"]))
        self.post("endpoints/erp/test")
        self.assertEqual((self.endpoint()["problems"], self.endpoint()["last_test"]["result"]), ([], "passed"))
        fail()
        self.post("batches/B/place-hold", {"hold": "H", "reason": "burrs"}, "qms")
        eventually("a delivery clears it", lambda: not self.endpoint()["problems"])
        eventually("it is enforced", lambda: self.cluster.state("tested", "holds/H")["status"] == "enforced")
        fail()
        self.cluster.request("PATCH", "/v1/plants/tested/endpoints/erp", {"settings": {"timeout_ms": 9000}})
        self.assertEqual((self.endpoint()["problems"], self.endpoint().get("last_test")), ([], None))


if __name__ == "__main__":
    unittest.main()
