"""Starting, checking and replaying a mapping, and delivery types that it ignores."""

import copy
import json
import pathlib
import tempfile
import unittest

from access_tools import call, stock_plant, token_entry
from api_conformance import document, validate
from millrace_cluster import LEVEL_3, ROOT, Cluster, Stub, eventually, run

FAULTY = ROOT / "tests/connectors/files/faulty-mes-mapping.json"
PLACE, LIFT = "quality.hold.place.v1", "quality.hold.lift.v1"
SHOP = {"mapping": "shop", "version": 1,
        "deliveries": {PLACE: {"path": "/locks", "body": {"lot": {"$from": "/data/batch"}}},
                       LIFT: {"path": "/unlocks", "body": {"lot": {"$from": "/data/batch"}}},
                       "*": {"ignore": "The MES gets its orders on paper."}},
        "inbound": {"key": "{/id}", "rules": [{"commands": [
            {"kind": "batch", "id": "{/lot}", "command": "place-hold", "body": {"hold": {"$from": "/id"}, "reason": {"$from": "/why"}}}]}]}}


class WithFiles(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def file(self, mapping):
        (self.folder / "given.json").write_text(json.dumps(mapping))
        return self.folder / "given.json"


class Offline(WithFiles):
    def warnings(self, **members):
        return run("mapping", "check", self.file({"mapping": "m", "version": 1, **members}), "--system", "mes").stdout

    def test_the_starters_cover_every_type_and_map_their_samples(self):
        covered = set()
        for system in ("erp", "mes", "qms", "wms", "ops", "historian"):
            mapping, samples = self.folder / f"{system}.json", self.folder / f"{system}-samples.json"
            self.assertEqual(run("mapping", "new", mapping, "--system", system, "--samples", samples).returncode, 0)
            self.assertEqual(run("mapping", "check", mapping, "--system", system).stdout, "No faults found.\n")
            types = set(json.loads(mapping.read_text())["deliveries"])
            tried = run("mapping", "try", mapping, samples)
            self.assertEqual([json.loads(line)["status"] for line in tried.stdout.splitlines()], ["mapped"] * len(types), tried.stderr)
            covered |= types
        messages = json.loads(document("asyncapi"))["components"]["messages"].values()
        self.assertEqual(covered, {message["x-delivery"] for message in messages if "x-delivery" in message})

    def test_the_starter_of_an_mes_reports_consumption_and_production(self):
        rules = json.loads(run("mapping", "new", "--system", "mes").stdout)["inbound"]["rules"]
        self.assertLessEqual({"report-consumption", "report-production"}, {rule["commands"][0]["command"] for rule in rules})

    def test_a_wrong_command_gets_the_list_of_commands(self):
        wrong = {"rules": [{"commands": [{"kind": "order", "id": "1", "command": "consume"}]}]}
        done = run("mapping", "check", self.file({"mapping": "m", "version": 1, "inbound": wrong}), "--system", "mes")
        self.assertRegex(done.stdout + done.stderr, "not a command of order, which has: .*report-consumption")

    def test_new_overwrites_nothing(self):
        again = run("mapping", "new", self.file("mine"), "--system", "mes")
        self.assertEqual((again.returncode, (self.folder / "given.json").read_text()), (2, '"mine"'))
        self.assertEqual(run("mapping", "new", "--system", "sap").returncode, 2)

    def test_every_delivery_has_a_valid_example_in_the_asyncapi_document(self):
        messages = [one for one in json.loads(document("asyncapi"))["components"]["messages"].values() if "x-delivery" in one]
        lines = [json.dumps({"delivery": one["examples"][0]["payload"]}) + "\n" for one in messages]
        (self.folder / "examples.ndjson").write_text("".join(lines))
        report = validate(self.folder)
        self.assertEqual((report["findings"], len(report["deliveries"])), ([], len(messages)))

    def test_a_command_is_repeated_for_the_lines_of_all_moves(self):
        command = {"kind": "batch", "id": "{@/lot}", "command": "place-hold", "body": {"hold": "H", "reason": "Burrs"}}
        mapping = self.file(SHOP | {"inbound": {"rules": [{"commands": [command | {"each": "/moves/*/lines"}]}]}})
        record = {"moves": [{"lines": [{"lot": "LOT-A"}, {"lot": "LOT-B"}]}, {"lines": []}, {"lines": [{"lot": "LOT-C"}]}]}
        (self.folder / "record.json").write_text(json.dumps(record))
        tried = run("mapping", "try", mapping, self.folder / "record.json")
        self.assertRegex(tried.stdout, "(?s)LOT-A.*LOT-B.*LOT-C", tried.stderr)

    def test_each_kind_of_wrong_pointer_is_named(self):
        def rule(body, path="/"):
            return {"deliveries": {"production.order.dispatch.v1": {"path": path, "body": body}, "*": {"ignore": "unused"}}}

        for members, expected in (
                (rule({"a": {"$from": "/data/job", "optional": True}}), "body/a/$from: production.order.dispatch.v1 has no /data/job"),
                (rule({"$from": "/data/mes_id", "or": "/data/nr"}), "has no /data/nr"),
                (rule({"$text": "{/millrace/ref}"}), "has no /millrace/ref"),
                (rule({}, "/jobs/{/order}"), "path: production.order.dispatch.v1 has no /order"),
                (rule({"$each": "/data/operations", "do": {"$from": "@/number"}}), "has no @/number. @ has: operation,"),
                (rule({"$each": "/data/order", "do": 1}), "/data/order is not a list"),
                (rule({"$from": "/data/operations/operation"}), "read it with $each"),
                (rule({"$from": "/data/due"}), "often has no /data/due"),
                (rule({}) | {"defaults": {"lookup": {"path": "/{/ref}", "document": "/n"}}}, "/defaults/lookup/path"),
                ({"deliveries": {"*": {"path": "", "body": {"$from": "/data/batch"}}}}, "has no /data/batch"),
                ({"deliveries": {"quality.hold.v1": {"ignore": "typo"}}}, "There is no delivery type quality.hold.v1"),
                ({"deliveries": rule({})["deliveries"] | {"production.order.cancel.v1": {"ignore": "never"}}}, "its reversal is ignored"),
                ({"inbound": {"rules": [{"commands": [{"kind": "batch", "id": "B", "command": "place-hold", "body": {"hold": "H"}}]}]}},
                 "place-hold needs the field reason"),
                ({"inbound": {"rules": [{"commands": [{"kind": "order", "id": "O", "command": "release", "body": {"now": 1}}]}]}},
                 "release has no field now"),
                (rule([{"$from": "/data/operations/3/operation"}, {"$from": "/data/mes_id", "or": "/data/order"}]), "No faults found.")):
            self.assertIn(expected, self.warnings(**members))

    def test_an_ignoring_rule_needs_a_reason_and_no_request(self):
        for rule in ({"ignore": True}, {"ignore": ""}, {"ignore": "why", "path": "/"}):
            checked = run("mapping", "check", self.file(SHOP | {"deliveries": {PLACE: rule}}), "--system", "mes")
            self.assertIn("must be a reason", checked.stderr)

    def test_a_block_cannot_be_sent_without_its_release(self):
        sent, ignored = {"path": "", "body": {}}, {"ignore": "no"}
        for rules, is_refused in (({PLACE: sent, LIFT: ignored}, True), ({PLACE: sent, "*": ignored}, True),
                                  ({"*": sent, LIFT: ignored}, True),
                                  ({"quality.supplier.block_procurement.v1": sent, "*": ignored}, True),
                                  ({"quality.supplier.restrict_material.v1": sent, "*": ignored}, True),
                                  ({LIFT: sent, "*": ignored}, False)):
            checked = run("mapping", "check", self.file(SHOP | {"deliveries": rules}), "--system", "mes")
            self.assertEqual("Map both, or ignore both" in checked.stderr, is_refused, rules)

    def test_the_shipped_mappings_have_no_wrong_pointer(self):
        for path in (ROOT / "config/mappings").glob("*.json"):
            system = path.name[:3] if "simulator" in path.name else "ops" if "webhook" in path.name else "mes"
            checked = run("mapping", "check", path, "--system", system)
            self.assertEqual(checked.stderr, "")
            self.assertNotRegex(checked.stdout, r"v1 has no|not a list|no delivery type|needs the field|has no field", path.name)


class OnANode(WithFiles):
    @classmethod
    def setUpClass(cls):
        secrets = {"MILLRACE_SECRET_VALUE": "only-the-value", "MILLRACE_SECRET_LINE": "X-Api-Key: the-whole-line"}
        cls.cluster = cls.enterClassContext(Cluster(settings=token_entry("local", systems=["ops"], plants=["rights"]), env=secrets))

    def start(self, plant):
        self.plant, self.mes = plant, self.enterContext(Stub(lambda _: (200, {"ticket": "T-1"})))
        stock_plant(self.cluster, plant)

    def definition(self, **settings):
        return {"name": "mes", "system": "mes", "connector": "rest", "settings": {"url": self.mes.url, **settings}}

    def post(self, path, body, system="ops"):
        return self.cluster.must(system, self.plant, path, body)

    def cli(self, *words):
        return run(*words, "--plant", self.plant, "--url", self.cluster.url, "--token", "dev-ops")

    def hold(self, name="H", **fields):
        self.post("batches/B/place-hold", {"hold": name, "reason": "burrs", **fields}, "qms")
        return self.enforced(name)

    def enforced(self, name):
        eventually("it is enforced", lambda: self.cluster.state(self.plant, f"holds/{name}").get("status") == "enforced")
        return self.cluster.state(self.plant, f"holds/{name}")

    def not_notified_in_preview(self):
        return [one["system"] for one in self.cluster.get(f"/v1/views/hold-preview?plant={self.plant}&batch=B")["not_notified"]]

    def update(self, mapping):
        return self.cluster.request("PATCH", f"/v1/plants/{self.plant}/endpoints/mes", {"settings": {"mapping": mapping}})

    def test_releases_cannot_be_ignored_while_the_system_blocks_a_lot(self):
        self.start("blocking")
        self.post("endpoints", self.definition(mapping=SHOP))
        self.assertEqual(self.not_notified_in_preview(), ["erp", "wms"])
        self.hold()
        silent = SHOP | {"deliveries": {"*": {"ignore": "No more locks."}}}
        self.assertIn(b"has blocked stock for the hold H", self.update(silent).body)
        self.post("batches/B/release-hold", {"hold": "H", "reason": "fine"}, "qms")
        eventually("it is released", lambda: self.cluster.state(self.plant, "holds/H")["status"] == "released")
        self.assertEqual((self.update(silent).status, [one.path for one in self.mes.requests]), (200, ["/locks", "/unlocks"]))

    def test_a_logon_page_is_no_acknowledgement_unless_the_mapping_says_so(self):
        html = {"Content-Type": "text/html; charset=utf-8"}
        for n, (body, headers, defaults, outcome) in enumerate((
                ("<html><body>Please log on</body></html>", html, None, "retry"), ("Please log on", html, {}, "retry"),
                ("\n<!DOCTYPE HTML><title>Log on</title>", {}, {}, "retry"),
                ("<html><h1>Down for maintenance</h1></html>", html, None, "retry"),
                ("<html><title>Request Rejected</title></html>", html, None, "retry"),
                ("<p>Saved</p><a>Log in</a>", html, {"on_html": "booked"}, "acknowledged"),
                ("<html><h1>Welcome to nginx!</h1></html>", html, None, "retry"), ("<h1>It works!</h1>", {}, None, "retry"),
                ("OK", html, None, "acknowledged"), ('{"note": "<html>"}', html, None, "acknowledged"),
                ("<html><p>Saved</p></html>", html, {}, "acknowledged"), ('[{"login": "x"}]', html, None, "acknowledged"),
                ('{"n": 1}', html, {}, "acknowledged"), ("OK", html, {}, "acknowledged"), ("", html, None, "acknowledged"))):
            with self.subTest(body):
                self.start(f"page-{n}")
                self.mes.respond = lambda _, response=(200, body, headers): response
                self.post("endpoints", self.definition(**({} if defaults is None else {"mapping": SHOP | {"defaults": defaults}})))
                self.post("batches/B/place-hold", {"hold": "H", "reason": "burrs"}, "qms")
                message = eventually("it is sent", lambda: self.cluster.get(f"/v1/messages?plant={self.plant}")["items"])[-1]
                self.assertEqual((message["outcome"], "HTML page" in message.get("detail", "")), (outcome, outcome == "retry"))
                if outcome == "retry":
                    self.assertNotEqual(self.cluster.state(self.plant, "holds/H")["status"], "enforced")
                    self.assertIn("may be a logon page", self.cli("endpoint", "test", "mes").stdout)
                    self.mes.respond = lambda _: (200, {})

    def test_a_replay_hides_credentials_and_names_a_rule_that_it_did_not_try(self):
        def mapping(key):
            body = {"token": f"HUSH-{key}", "k": {"$const": "api_key"}, "lot": {"$from": "/data/batch"}}
            rules = SHOP["deliveries"] | {PLACE: {"path": f"/locks?api_key=HUSH-url-{key}", "body": body}}
            return SHOP | {"constants": {"api_key": f"HUSH-const-{key}"}, "deliveries": rules}

        self.start("masked")
        self.post("endpoints", self.definition(mapping=mapping("a")))
        self.hold()
        report = self.post("endpoints/mes/replay", {"mapping": mapping("b")})
        self.assertNotIn("HUSH", json.dumps(report))
        self.assertEqual({one["pointer"]: one["after"] for one in report["items"][0]["changes"]},
                         {"/path": "/locks?api_key=[secret]", "/body/token": "[secret]", "/body/k": "[secret]"})
        self.cli("config", "export", self.folder)
        exported = self.cli("mapping", "replay", self.folder / "plants/masked/endpoints/mes.mapping.json", "--endpoint", "mes")
        self.assertEqual(exported.returncode, 0, exported.stdout + exported.stderr)
        untried = copy.deepcopy(mapping("a"))
        untried["deliveries"][LIFT]["path"] = "/elsewhere"
        self.assertEqual(self.post("endpoints/mes/replay", {"mapping": untried})["incomplete"],
                         [f"the log has no message that tries the change of /deliveries/{LIFT}"])

    def test_a_replay_names_each_untried_rule_that_a_change_affects(self):
        saved = copy.deepcopy(SHOP) | {"script": "function f() return 1 end", "constants": {"a": "1", "b": "1", "unused": "1"},
                                       "tables": {"t": {"B": "1"}}}
        saved["deliveries"][LIFT]["body"] = {"a": {"$const": "a"}, "t": {"$from": "/data/batch", "table": "t"}}
        hold = saved["inbound"]["rules"][0]["commands"][0]
        rare = hold | {"body": {"hold": "R", "reason": {"$const": "b"}}}
        release = {"when": {"/ok": "yes"}, "kind": "batch", "id": "B", "command": "release-hold", "body": {"hold": "H", "reason": "ok"}}
        saved["inbound"]["rules"] = [{"when": {"/type": "return"}, "commands": [rare]}, {"when": {"/type": "test"}, "ignore": "x"},
                                     {"commands": [hold, release]}]
        self.start("untried")
        self.post("endpoints", self.definition(mapping=saved))
        self.post("endpoints/mes/records", {"id": "H", "lot": "B", "why": "burrs"}, "mes")
        self.enforced("H")
        eventually("both are logged", lambda: self.post("endpoints/mes/replay", {"mapping": saved})["replayed"] == 2)

        def named(**change):
            report = self.post("endpoints/mes/replay", {"mapping": saved | change})
            self.assertEqual((report["changed"], report["complete"]), (0, not report["incomplete"]))
            return sorted({gap.split()[-1] for gap in report["incomplete"]})

        def rules(*listed):
            return saved["inbound"] | {"rules": listed}

        first, second, last = saved["inbound"]["rules"]
        self.assertEqual(named(constants=saved["constants"] | {"unused": "2"}, script="function g() end"), [])
        self.assertEqual(named(constants=saved["constants"] | {"a": "2"}), [f"/deliveries/{LIFT}"])
        self.assertEqual(named(events=[{"types": ["inventory.*"], "path": "", "body": {}}]), ["/events"])
        self.assertEqual(named(constants=saved["constants"] | {"b": "2"}), ["/inbound/rules/0"])
        self.assertEqual(named(tables={"t": {"B": "2"}}), [f"/deliveries/{LIFT}"])
        self.assertEqual(named(inbound=rules({"when": first["when"], "ignore": "x"}, second, last)), ["/inbound/rules/0"])
        self.assertEqual(named(inbound=rules(first, last)), ["/inbound/rules/1"])
        self.assertEqual(named(inbound=rules(second, first, last)), ["/inbound/rules/0", "/inbound/rules/1"])
        self.assertEqual(named(inbound=rules(first, second, {"commands": [hold, release | {"id": "C"}]})), ["/inbound/rules/2/commands/1"])
        saved["deliveries"][LIFT]["body"] = {"$lua": "f()"}
        second_hold = hold | {"when": {"/ok": "no"}}
        first = first | {"commands": [rare, release]}
        saved["inbound"] = rules(first, second, {"commands": [hold, release, second_hold]})
        self.assertEqual(self.cli("endpoint", "update", "mes", "--set", f"mapping={self.file(saved)}").returncode, 0)
        self.assertEqual(named(script="function g() end"), [f"/deliveries/{LIFT}"])
        self.assertEqual(named(inbound=rules(first, second, {"commands": [hold, second_hold]})), ["/inbound/rules/2/commands/1"])
        self.assertEqual(named(inbound=rules(first, second, {"commands": [hold, release, second_hold | {"id": "C"}]})),
                         ["/inbound/rules/2/commands/2"])

    def test_a_faulty_mapping_is_saved_with_warnings(self):
        self.start("faulty")
        added = self.cli("endpoint", "add", "mes", "--system", "mes", "--connector", "rest", "--set", f"url={self.mes.url}",
                         "--set", f"mapping={FAULTY}")
        for done in (added, self.cli("endpoint", "test", "mes")):
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertRegex(done.stdout, r"warning.* quality.hold.place.v1 has no /data/lot\. /data has: hold, batch,")
        pointer, coverage = self.cluster.get("/v1/plants/faulty/endpoints/mes")["warnings"]
        self.assertEqual(pointer["pointer"], f"/deliveries/{PLACE}/body/lot/$from")
        self.assertEqual(coverage["detail"].count(".v1"), 7)
        self.assertEqual(self.cli("config", "export", self.folder).returncode, 0)
        self.assertEqual(self.cli("endpoint", "remove", "mes").returncode, 0)
        self.assertIn("has no /data/lot", self.cli("config", "diff", self.folder).stderr)
        self.assertEqual(run("mapping", "check", FAULTY, "--system", "mes").returncode, 1)

    def test_an_ignored_hold_is_not_notified(self):
        self.start("ignoring")
        mapping = SHOP | {"deliveries": {"*": {"ignore": "The MES has no locks."}}}
        self.assertNotIn("warnings", self.post("endpoints", self.definition(mapping=mapping)))
        self.assertEqual(self.not_notified_in_preview(), ["erp", "mes", "wms"])
        self.assertIn("mes", self.hold()["not_notified"])
        proofs = self.cluster.get("/v1/plants/ignoring/holds/H/verification")["systems"]
        self.assertIn({"system": "mes", "proof": "not_notified"}, proofs)
        [message] = eventually("it is logged", lambda: self.cluster.get("/v1/messages?plant=ignoring")["items"])
        self.assertEqual((message["outcome"], message["detail"]), ("not_sent", f"The mapping ignores {PLACE}: The MES has no locks."))
        previewed = self.cluster.request("POST", "/v1/endpoints/ignoring/mes/preview", {"type": PLACE, "data": {}})
        self.assertIn(b"mapping.ignored", previewed.body)
        self.post("batches/B/release-hold", {"hold": "H", "reason": "fine"}, "qms")
        eventually("it is released", lambda: self.cluster.state(self.plant, "holds/H")["status"] == "released")
        self.assertEqual((self.mes.requests, self.cluster.get("/v1/deadletters?plant=ignoring")["items"]), ([], []))

    def test_an_ignored_hold_that_is_sent_again_is_still_not_notified(self):
        """A hold that overtakes a posting of its lot is repeated after that posting."""
        self.start("again")
        erp = self.enterContext(Stub(lambda _: (423, {})))
        rules = {"*": {"path": "", "body": {"$from": ""}}, PLACE: {"ignore": "No locks."}, LIFT: {"ignore": "No locks."}}
        settings = {"url": erp.url, "mapping": {"mapping": "erp", "version": 1, "deliveries": rules}}
        self.post("endpoints", {"name": "erp", "system": "erp", "connector": "rest", "settings": settings})
        self.post("batches/B/post-movement", {"posting": "P", "movement": "311", "quantity": "1", "unit": "EA", "to_location": "D"}, "wms")
        eventually("the posting is under way", lambda: erp.requests)
        self.post("batches/B/place-hold", {"hold": "H", "reason": "burrs"}, "qms")
        eventually("the hold has overtaken it", lambda: self.cluster.get("/v1/messages?plant=again&outcome=not_sent")["items"])
        erp.respond = lambda _: (200, {})
        self.assertIn("erp", self.enforced("H")["not_notified"])
        self.assertIn({"system": "erp", "proof": "not_notified"}, self.cluster.get("/v1/plants/again/holds/H/verification")["systems"])
        self.assertRegex(run("hold", "get", "again/H", "--url", self.cluster.url).stdout, r"\berp +not_notified")

    def test_an_ignored_supplier_restriction_is_not_the_systems_own_acknowledgement(self):
        self.start("supplied")
        self.cluster.commission("enterprise")
        self.post("endpoints", self.definition(mapping=SHOP | {"deliveries": {"*": {"ignore": "The MES has no locks."}}}))
        self.post("batches/S/receive", {"material": "M", "quantity": "5", "unit": "EA", "supplier": "S", "supplier_lot": "X"}, "erp")
        self.cluster.must("qms", "enterprise", "suppliers/S/report-quality-event", {"event": "E", "supplier_lots": ["X"], "reason": "rust"})

        def restriction():
            steps = self.cluster.state("enterprise", "supplier-containments/E").get("steps", [])
            return [one for one in steps if (one.get("plant"), one["step"], one["status"]) == ("supplied", "material", "done")]

        [step] = eventually("the step ends", restriction)
        self.assertEqual((step["by_platform"], step["reason"], self.mes.requests), (True, "The system was not notified.", []))

    def test_secret_headers_says_what_the_secret_must_hold(self):
        self.start("headers")
        for given in ("X-Api-Key: value", "value"):
            refused = self.cluster.command("ops", self.plant, "endpoints", self.definition(secret_headers=given))
            self.assertEqual(refused.status, 422)
            self.assertRegex(refused.body.decode(), "whole header line.*X-Api-Key: VALUE")
        self.post("endpoints", self.definition(secret_headers="line"))

    def test_settings_are_tested_without_saving_them(self):
        self.start("rights")
        tested = self.post("test-endpoint", self.definition(secret_headers="line", mapping=FAULTY.read_text()))
        self.assertEqual((tested["passed"], [check["result"] for check in tested["checks"]].count("warning")), (True, 2))
        self.assertEqual([(one.method, one.headers["x-api-key"]) for one in self.mes.requests], [("GET", "the-whole-line")])
        self.assertEqual(self.cluster.get("/v1/plants/rights/endpoints")["items"], [])
        self.assertRegex(self.cluster.live.log.read_text(), "dev-ops tests an unsaved rest endpoint with .*line")
        self.assertEqual(call(self.cluster.live, "local", "/v1/plants/rights/test-endpoint", self.definition()).status, 403)

    def test_a_preview_reports_errors_and_maps_samples_of_both_directions(self):
        self.start("preview")
        self.assertTrue(self.post("mappings/preview", {"mapping": "{"})["errors"])
        for system in ("mes", "erp", "qms"):
            starter = self.cluster.get(f"/v1/mappings/new?system={system}")
            for sample in (starter["envelopes"][0], starter["record"]):
                got = self.post("mappings/preview", {"mapping": starter["mapping"], "system": system, "sample": json.dumps(sample)})
                self.assertEqual((got["errors"], got["warnings"], got["results"][0]["status"]), ([], [], "mapped"), got)
        table = {"mapping": SHOP, "connector": "file", "settings": {"separator": "|"}, "sample": "id|lot|why\nH|B|burrs\n"}
        self.assertEqual(self.post("mappings/preview", table)["results"][0]["commands"][0]["body"], {"hold": "H", "reason": "burrs"})
        self.assertIn("sample_error", self.post("mappings/preview", {"mapping": SHOP, "sample": "{"}))
        self.assertIsNone(self.cluster.get("/v1/plants/preview/holds/H"))

    def test_a_replay_shows_what_would_differ_and_sends_nothing(self):
        self.start("replay")
        self.post("endpoints", self.definition(mapping=SHOP))
        empty = self.cli("mapping", "replay", self.file(SHOP), "--endpoint", "mes")
        self.assertEqual((empty.returncode, "was not tried" in empty.stderr), (1, True))
        for _ in range(2):
            self.post("endpoints/mes/records", {"id": "H", "lot": "B", "why": "burrs", "text": "sharp edges"}, "mes")
        self.enforced("H")
        self.post("batches/B/release-hold", {"hold": "H", "reason": "fine"}, "qms")
        eventually("it is released", lambda: self.cluster.state(self.plant, "holds/H")["status"] == "released")
        before = (len(self.mes.requests), self.cluster.get("/v1/plants/replay/endpoints/mes")["input"])
        same = self.cli("mapping", "replay", self.file(SHOP), "--endpoint", "mes")
        self.assertEqual((same.returncode, same.stdout), (0, "0 of 3 messages would differ. Nothing was sent.\n"), same.stderr)
        unseen = copy.deepcopy(SHOP)
        unseen["deliveries"][PLACE]["document"] = "/wrong"
        unseen["inbound"]["records"] = "/items"
        unchecked = self.cli("mapping", "replay", self.file(unseen), "--endpoint", "mes")
        self.assertEqual(unchecked.returncode, 1)
        self.assertRegex(unchecked.stderr, f"(?s)cannot check the change of /deliveries/{PLACE}/document.*/inbound/records")
        self.assertIn("would differ in what could be compared", unchecked.stdout)
        changed = copy.deepcopy(SHOP)
        changed["deliveries"][PLACE]["body"]["lot"] = {"$text": "LOT-{/data/batch}"}
        changed["inbound"]["key"] = "{/lot}/{/id}"
        changed["inbound"]["rules"][0]["commands"][0]["body"]["reason"] = {"$from": "/text"}
        report = self.post("endpoints/mes/replay", {"mapping": changed})
        changes = {one["pointer"]: (one["before"], one["after"]) for item in report["items"] for one in item["changes"]}
        self.assertEqual((report["replayed"], report["changed"], report["more"]), (3, 2, False))
        self.assertEqual([changes[at] for at in ("/body/lot", "/key", "/commands/0/body/reason")],
                         [("B", "LOT-B"), ("H", "B/H"), ("burrs", "sharp edges")])
        printed = self.cli("mapping", "replay", self.file(changed), "--endpoint", "mes")
        self.assertEqual((printed.returncode, '/body/lot: "B" -> "LOT-B"' in printed.stdout), (1, True), printed.stdout)
        self.assertTrue(self.post("endpoints/mes/replay", {"mapping": changed, "limit": 1})["more"])
        self.assertEqual(self.cluster.command("ops", self.plant, "endpoints/mes/replay", {"mapping": "{}"}).status, 422)
        self.assertEqual((len(self.mes.requests), self.cluster.get("/v1/plants/replay/endpoints/mes")["input"]), before)

    def test_a_replay_names_a_changed_constant_that_it_cannot_follow(self):
        self.start("constant")
        mapping = copy.deepcopy(SHOP) | {"constants": {"site": "1"}}
        mapping["inbound"]["rules"][0] |= {"subject": {"$const": "site"}, "version": "{/n}"}
        self.post("endpoints", self.definition(mapping=mapping))
        report = self.post("endpoints/mes/replay", {"mapping": mapping | {"constants": {"site": "2"}}})
        self.assertEqual(report["incomplete"][0], "a replay cannot check how the change of /constants affects /inbound/rules/0/subject")

    def test_rows_of_a_table_file_are_replayed(self):
        self.start("table")
        mapping = {key: copy.deepcopy(value) for key, value in SHOP.items() if key != "deliveries"}
        self.post("endpoints", {"name": "csv", "system": "qms", "connector": "file",
                                "settings": {"mapping": mapping, "encoding": "windows-1252"}})
        self.assertEqual(self.post("endpoints/csv/records", "id;lot;why\nH;B;Rost an Ösen\n".encode("cp1252"))["committed"], 1)
        mapping["inbound"]["rules"][0]["commands"][0]["body"]["reason"] = {"$text": "QMS: {/why}"}
        [item] = self.post("endpoints/csv/replay", {"mapping": mapping})["items"]
        self.assertEqual(item["changes"], [{"pointer": "/commands/0/body/reason", "before": "Rost an Ösen", "after": "QMS: Rost an Ösen"}])


class InANodesFile(WithFiles):
    def test_the_hold_preview_names_a_system_whose_mapping_ignores_holds(self):
        mapping, mes = self.file({"mapping": "m", "version": 1, "deliveries": {"*": {"ignore": "No locks."}}}), self.enterContext(Stub())
        entry = f'[[endpoints]]\nurl = "{mes.url}"\nsystem = '
        with Cluster(settings=f'{entry}"erp"\n{entry}"mes"\nmapping = "{mapping}"\n') as cluster:
            stock_plant(cluster, "hamburg")
            eventually("only the ERP would be notified", lambda: ["mes", "wms"] == [
                one["system"] for one in cluster.get("/v1/views/hold-preview?plant=hamburg&batch=B")["not_notified"]])


class BeforeTheUpgradeIsFinished(unittest.TestCase):
    def test_ignore_is_refused_and_nodes_that_cannot_be_asked_are_named(self):
        with Cluster(3, program=LEVEL_3) as cluster, Stub() as mes:
            cluster.commission("hamburg")
            endpoint = {"name": "mes", "system": "mes", "connector": "rest", "settings": {"url": mes.url, "mapping": SHOP}}
            self.assertIn(b"upgrade --finish", cluster.command("ops", "hamburg", "endpoints", endpoint).body)
            endpoint["settings"] = {"url": mes.url, "ignore_unread": "colour"}
            self.assertIn(b"cannot use this setting", cluster.command("ops", "hamburg", "endpoints", endpoint).body)
            endpoint["settings"] = {"url": mes.url, "concurrency": 2}  # new for the ERPs, but not for rest
            cluster.must("ops", "hamburg", "endpoints", endpoint)
            eventually("both are named", lambda: str(cluster.get("/v1/messages")["incomplete"]).count("upgrade is finished") == 2)


if __name__ == "__main__":
    unittest.main()
