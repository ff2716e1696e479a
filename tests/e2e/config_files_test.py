"""`millrace config` takes a set-up from one cluster to another. Outcomes are read over HTTP and at the ERP stubs."""

import json
import os
import pathlib
import shutil
import tempfile
import unittest

from millrace_cluster import Cluster, Stub, eventually, run

PASSWORD = "never-in-a-file"
MAPPING = {"mapping": "erp", "version": 1, "deliveries": {
    "quality.hold.place.v1": {"path": "/blocks", "body": {"lot": {"$from": "/data/batch"}, "text": "gesperrt für Prüfung"}}}}
SHARE = {"from_event": "inventory.reconciliation.run_completed.v1", "total": "/lines", "good": "/matching", "objective": "99.50"}
NODE_FILE = '[rules]\n"release.timeout_s" = 777\n[[endpoints]]\nplant = "lyon"\nsystem = "qms"\nadapter = "rest"\nurl = "{}"\n'


def send(cluster, method, path, body):
    got = cluster.request(method, path, body)
    assert got.status == 200, got
    return got.json


def set_rules(cluster, rules, **level):
    send(cluster, "PUT", "/v1/rules", level | {"rules": rules, "reason": "set-up"})


def set_up_source(cluster, erp):
    send(cluster, "POST", "/v1/secrets/erp-test", {"value": PASSWORD})
    for plant in "hamburg", "lyon", "closed":
        cluster.must("ops", plant, "commission", {"region": "test", "time_zone": "Europe/Berlin", "name": f'Werk "{plant}" Süd'})
    cluster.must("ops", "closed", "retire", {"reason": "sold"})
    cluster.must("ops", "hamburg", "bind-system", {"system": "wms", "adapter": "file", "endpoint": "C:\\drop"})
    settings = {"url": erp.url, "token": "erp-test", "mapping": MAPPING, "timeout_ms": 20000, "headers": ["X-B: 2", "X-A: 1"]}
    send(cluster, "POST", "/v1/plants/hamburg/endpoints", {"name": "erp", "system": "erp", "connector": "rest", "settings": settings})
    set_rules(cluster, {"approval.regrade": "yes"}, level="enterprise")
    set_rules(cluster, {"masterdata.check_s": 600}, level="region", region="test")
    set_rules(cluster, {"approval.release_hold": "yes"}, level="plant", plant="hamburg")
    cluster.must("ops", "hamburg", "service-levels/count%2F1/define", SHARE)
    cluster.must("ops", "hamburg", "service-levels/hold_containment/withdraw", {"reason": "not measured"})
    cluster.must("ops", "lyon", "stock-reconciliations/nightly/schedule", {"every_s": 86400, "tolerance": "0.5", "systems": ["erp"]})
    for name in "line", "tester":
        send(cluster, "POST", "/v1/clients", {"name": name, "systems": ["qms", "mes"], "plants": ["hamburg"], "rate_per_s": 500})


def edit(file, old, new):
    text = file.read_text()
    assert old in text, text
    file.write_text(text.replace(old, new))


def append(file, text):
    file.write_text(file.read_text() + text)


def contents(directory):
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def positions(cluster):
    """The end of each journal."""
    return {plant["plant"]: max(replica["applied"] for replica in plant["replicas"]) for plant in cluster.get("/v1/cluster")["plants"]}


def site(cluster, plant):
    return cluster.get(f"/v1/plants/{plant}")["state"]


def adopted(cluster, plant):
    return {rule["name"]: rule["value"] for rule in site(cluster, plant)["rules"]}


def token_for(cluster, name, **rights):
    return send(cluster, "POST", "/v1/clients", {"name": name, "systems": ["ops"]} | rights)["token"]


class ConfigFiles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.erp = cls.enterClassContext(Stub())
        cls.source = cls.enterClassContext(Cluster(settings=NODE_FILE.format(cls.erp.url)))
        set_up_source(cls.source, cls.erp)

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.files = self.root / "config"
        self.hamburg, self.endpoint = self.files / "plants/hamburg/plant.toml", self.files / "plants/hamburg/endpoints/erp.toml"
        self.mapping = self.endpoint.with_name("erp.mapping.json")
        self.exported = self.config("export", self.source)

    def config(self, verb, cluster, *words, code=0):
        done = run("config", verb, self.files, "--url", cluster.url, *words, env=os.environ | {"MILLRACE_TOKEN": ""})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def changes(self, cluster, *words):
        done = run("config", "diff", self.files, "--url", cluster.url, "-o", "json", *words)
        changes = {change["path"]: change["action"] for change in json.loads(done.stdout or self.fail(done.stderr))["changes"]}
        self.assertEqual(done.returncode, 1 if changes else 0, done.stderr)
        return changes

    def target(self, applied=True, nodes=1):
        cluster = self.enterContext(Cluster(nodes))
        send(cluster, "POST", "/v1/secrets/erp-test", {"value": "another"})
        if applied:
            self.config("apply", cluster)
        return cluster

    def test_an_export_applied_to_an_empty_cluster_leaves_no_difference(self):
        self.assertEqual(set(contents(self.files)), {
            "millrace.toml", "rules.toml", "clients.toml", "plants/hamburg/plant.toml", "plants/lyon/plant.toml",
            "plants/hamburg/endpoints/erp.toml", "plants/hamburg/endpoints/erp.mapping.json"})
        self.assertEqual(json.loads(self.mapping.read_text()), MAPPING)
        self.assertGreater(self.mapping.read_text().count("\n"), 5)
        self.assertNotRegex(b"".join(contents(self.files).values()).decode(), f"{PASSWORD}|[0-9a-f]{{64}}")
        target = self.target(applied=False, nodes=3)
        self.assertIn("+ plants/hamburg/endpoints/erp", self.config("diff", target, code=1).stdout)
        self.config("apply", target, "--reason", "CHG-17")
        self.assertEqual(self.config("diff", target).stdout, "")

        self.assertEqual(target.get("/v1/plants/hamburg/endpoints/erp")["reason"], "CHG-17")
        self.assertEqual((site(target, "lyon")["life"], site(target, "lyon")["name"]), ("active", 'Werk "lyon" Süd'))
        self.assertEqual(site(target, "hamburg")["systems"][0]["endpoint"], "C:\\drop")
        self.assertEqual(adopted(target, "hamburg"), adopted(self.source, "hamburg"))
        self.assertEqual(target.state("lyon", "stock-reconciliations/nightly")["tolerance"], "0.5")
        eventually("the service levels are measured as at the source", lambda: {"count/1"} == {"count/1", "hold_containment"} & {
            level["name"] for level in target.leader("hamburg").request("GET", "/v1/slas?plant=hamburg").json["items"]})

        def quiet_apply():
            before = positions(target)  # a node's own reports may still arrive
            self.assertIn("Nothing was changed", self.config("apply", target, "--prune").stdout)
            return "_system" in before and positions(target) == before

        eventually("a second apply writes no journal entry", quiet_apply, 60)
        first = contents(self.files)
        self.assertEqual(self.config("export", target).stdout, "wrote millrace.toml\n")
        self.assertEqual(contents(self.files) | {"millrace.toml": b""}, first | {"millrace.toml": b""})

    def test_production_has_its_own_url_secret_and_region(self):
        erp, target = self.enterContext(Stub()), self.target(applied=False)
        overlay = self.root / "production.toml"
        overlay.write_text(f'skip = ["clients/tester"]\n[rename_regions]\ntest = "eu"\n'
                           f'[plants.hamburg.endpoints.erp.settings]\nurl = "{erp.url}"\ntoken = "erp-live"\nheaders = []\n')
        report = json.loads(self.config("apply", target, "--overlay", overlay, "-o", "json", code=1).stdout)
        self.assertEqual((report["missing_secrets"], report["applied"]), (["erp-live"], False))
        self.assertIn("millrace secret set erp-live", self.config("diff", target, "--overlay", overlay, code=1).stderr)
        self.assertIsNone(target.get("/v1/plants/hamburg"))
        send(target, "POST", "/v1/secrets/erp-live", {"value": "live-token"})
        self.assertIn("millrace client rotate line", self.config("apply", target, "--overlay", overlay).stderr)
        self.assertIn(f"url would change from {erp.url} to {self.erp.url}", self.config("apply", target, code=1).stderr)
        self.assertNotIn("would change from", self.config("diff", target, "--allow-new-address", code=1).stderr)
        self.assertEqual(self.changes(target, "--overlay", overlay), {})

        self.assertEqual((site(target, "hamburg")["region"], adopted(target, "hamburg")["masterdata.check_s"]), ("eu", "600"))
        self.assertEqual([c["name"] for c in target.get("/v1/clients")["items"] if c["source"] == "replicated"], ["line"])
        line = {"Authorization": "Bearer " + run("client", "rotate", "line", "--url", target.url).stdout.strip()}
        self.assertEqual(target.request("GET", "/v1/plants/lyon", headers=line).status, 403)
        target.must("erp", "hamburg", "materials/M/define", {"revision": "A", "base_unit": "EA"})
        target.must("erp", "hamburg", "batches/B/receive", {"material": "M", "quantity": "1", "unit": "EA"})
        hold = {"hold": "H", "type": "quality", "reason": "cracks"}
        self.assertEqual(target.request("POST", "/v1/plants/hamburg/batches/B/place-hold", hold, headers=line).status, 200)
        block = eventually("the hold reaches the ERP", lambda: next((r for r in erp.requests if r.path == "/blocks"), None))
        self.assertEqual(block.json, {"lot": "B", "text": "gesperrt für Prüfung"})
        self.assertEqual((block.headers["authorization"], block.headers.get("x-a")), ("Bearer live-token", None))
        self.assertEqual(self.erp.requests, [])
        release = target.request("POST", "/v1/plants/hamburg/batches/B/release-hold", {"hold": "H", "reason": "fine"}, headers=line)
        self.assertEqual(release.json["exception"]["code"], "approval.needed")

        for old, new, text in ("tester", "testr", "clients/testr"), ("test =", "tset =", "tset"), (".hamburg.", ".hambrug.", "hambrug"):
            (typo := self.root / "typo.toml").write_text(overlay.read_text().replace(old, new))
            done = run("config", "apply", self.files, "--url", target.url, "--overlay", typo)
            self.assertEqual((done.returncode != 0, text in done.stderr, "Applied" in done.stdout), (True, True, False), done.stderr)

    def test_a_copied_folder_makes_the_next_plant(self):
        target = self.target()
        shutil.copytree(self.hamburg.parent, self.files / "plants/gdansk")
        edit(self.files / "plants/gdansk/plant.toml", "Europe/Berlin", "Europe/Warsaw")
        append(self.files / "rules.toml", '"release.timeout_s" = 5\n')
        self.assertIn("same settings as plants/hamburg/endpoints/erp", self.config("apply", target, "--plant", "gdansk").stderr)
        self.assertEqual(site(target, "gdansk")["time_zone"], "Europe/Warsaw")
        self.assertEqual(adopted(target, "gdansk"), adopted(self.source, "hamburg"))
        self.assertEqual(self.changes(target), {"regions/test/rules/release.timeout_s": "add"})

    def test_a_plant_takes_the_rules_of_its_new_region(self):
        append(self.files / "rules.toml", '[regions.north.rules]\nmasterdata.check_s = 900\n')
        target = self.target()
        edit(self.hamburg, 'region = "test"', 'region = "north"')
        self.config("apply", target)
        eventually("the plant adopts them", lambda: adopted(target, "hamburg")["masterdata.check_s"] == "900")

    def test_changes_are_applied_and_a_client_keeps_its_token(self):
        target = self.target()
        line = {"Authorization": "Bearer " + send(target, "POST", "/v1/clients/line/rotate", {"expires": "2099-01-01T00:00:00Z"})["token"]}
        edit(self.files / "clients.toml", '["hamburg"]', '["lyon"]')
        edit(self.mapping, "/blocks", "/stops")
        edit(self.hamburg, "withdrawn = true", "target_ms = 3000")
        edit(self.hamburg, '"99.5"', "97.25")
        shown = self.config("diff", target, code=1).stdout
        self.assertIn('~ settings/mapping /deliveries/quality.hold.place.v1/path = "/blocks" -> "/stops"', shown)
        self.config("apply", target)
        self.assertEqual(self.changes(target), {})
        me = target.request("GET", "/v1/me", headers=line).json
        self.assertEqual((me["plants"], me["expires"]), (["lyon"], "2099-01-01T00:00:00Z"))
        self.assertEqual(target.get("/v1/plants/hamburg/endpoints/erp")["settings"]["mapping"], self.mapping.read_text())
        level = target.state("hamburg", "service-levels/hold_containment")
        self.assertEqual((level["withdrawn"], level["definition"]["target_ms"], level["definition"]["objective"]), (False, 3000, "99.9"))
        self.assertEqual(target.state("hamburg", "service-levels/count%2F1")["definition"]["objective"], "97.25")

        send(target, "POST", "/v1/clients/line/rotate", {"overlap_s": 3600})
        edit(self.files / "clients.toml", '["lyon"]', '["hamburg"]')
        self.config("apply", target)
        self.assertEqual(target.request("GET", "/v1/me", headers=line).json["plants"], ["hamburg"])  # the previous token
        self.assertEqual(target.request("POST", "/v1/clients/nobody/rights", {"systems": ["erp"]}).json["code"], "client_set.unknown")
        self.assertEqual(target.request("POST", "/v1/clients", {"name": "line", "systems": ["ops"], "sha256": "same"}).status, 422)

    def test_nothing_is_removed_unless_asked(self):
        target = self.target()
        self.hamburg.write_text(self.hamburg.read_text().partition("[rules]")[0])
        edit(self.endpoint, "timeout_ms = 20000\n", "")
        edit(self.files / "rules.toml", '"approval.regrade" = "yes"', "")
        (clients := self.files / "clients.toml").write_text(clients.read_text().partition("[clients.tester]")[0])
        shutil.rmtree(self.files / "plants/lyon")
        extra = self.changes(target)
        self.assertEqual((len(extra), set(extra.values())), (8, {"keep"}), extra)
        self.assertIn("Nothing was changed", self.config("apply", target).stdout)
        self.assertEqual(self.changes(target), extra)
        self.config("apply", target, "--prune")
        self.assertEqual(self.changes(target), {"plants/lyon": "keep"})
        self.assertEqual((adopted(target, "hamburg"), site(target, "hamburg")["systems"]), ({"masterdata.check_s": "600"}, []))
        self.assertNotIn("timeout_ms", target.get("/v1/plants/hamburg/endpoints/erp")["settings"])
        withdrawn = [target.state("hamburg", "service-levels/" + name)["withdrawn"] for name in ("count%2F1", "hold_containment")]
        self.assertEqual(withdrawn, [True, False])
        self.assertEqual(target.state("lyon", "stock-reconciliations/nightly")["every_s"], 86400)

        (self.files / "plants/lyon").mkdir()
        shutil.copy(self.hamburg, self.files / "plants/lyon")
        self.endpoint.rename(self.endpoint.with_name("a-new.toml"))
        self.assertIn("would both deliver to erp", self.config("apply", target, code=1).stderr)
        self.config("apply", target, "--prune")
        self.assertEqual([one["name"] for one in target.get("/v1/plants/hamburg/endpoints")["items"]], ["a-new"])
        self.assertEqual(target.state("lyon", "stock-reconciliations/nightly")["every_s"], 0)

    def test_every_fault_is_found_before_the_first_change(self):
        target, lyon, clients = self.target(applied=False), self.files / "plants/lyon/plant.toml", self.files / "clients.toml"
        before = positions(target)
        for file, old, new, code, text in (
                (lyon, "Europe/Berlin", "Europe/Lyon", 2, "time_zone"), (lyon, "region =", "regoin =", 2, "regoin"),
                (lyon, 'region = "test"', 'region = ""', 2, "region: must not"), (self.mapping, "1,", "1,,", 1, "line 3"),
                (lyon, "every_s = 86400", "every_s = 86400\n<<<<<<< HEAD", 2, "lyon/plant.toml: line"),
                (self.hamburg, '= "yes"', '= "perhaps"', 2, "approval.release_hold"), (self.hamburg, "run_completed", "ran", 2, "no event"),
                (self.hamburg, '"99.5"', "100", 2, "no budget"), (clients, '"qms"', '"lims"', 2, "systems"),
                (clients, "plants =", "plant =", 2, "clients/line: plant"), (self.endpoint, "timeout_ms", "timeout", 2, "unknown setting"),
                (self.endpoint, "20000", "2.0", 2, "in quotes"), (self.endpoint, "20000", '"soon"', 1, "timeout_ms"),
                (self.endpoint, '"erp-test"', f'"{PASSWORD}!"', 2, "name of a secret"),
                (self.endpoint, "http://", f"http://me:{PASSWORD}@", 2, "password"),
                (self.endpoint, "erp.mapping.json", "gone.json", 2, "no such file"),
                (self.endpoint, "erp.mapping.json", "../../../../outside.json", 2, "outside the configuration"),
                (self.mapping, "$from", "$form", 1, "endpoints/erp"),
                (self.files / "millrace.toml", "format = 1", "format = 2", 2, "format"),
                (self.files / "millrace.toml", "format = 1", "format = 1\nincomplete = true", 2, "did not finish")):
            with self.subTest(new):
                original = file.read_text()
                edit(file, old, new)
                done = run("config", "apply", self.files, "--url", target.url)
                file.write_text(original)
                self.assertEqual((done.returncode, text in done.stderr), (code, True), done.stderr)
                self.assertNotIn(PASSWORD, done.stdout + done.stderr)
        for file, name in (self.endpoint, "erp.toml.txt"), (self.endpoint, "erp - Copy.toml"), (clients, "client.toml"):
            file.rename(file.with_name(name))
            self.config("apply", target, "--prune", code=2)
            file.with_name(name).rename(file)
        self.assertEqual(positions(target), before)

    def test_an_apply_that_fails_half_way_is_finished_by_the_next(self):
        target = self.target(applied=False)

        def forward_all_but_endpoints(request):
            if request.method == "POST" and request.path.endswith("/endpoints"):
                return 409, {"code": "command.precondition", "detail": "Refused."}
            got = target.request(request.method, request.path, request.body)
            return got.status, got.body

        with Stub(forward_all_but_endpoints) as failing:
            self.assertRegex(self.config("apply", failing, code=1).stderr, "plants/hamburg/endpoints/erp: .*Stopped after 5 of")
        self.assertEqual(site(target, "hamburg")["life"], "commissioned")  # it would run without its ERP
        self.config("apply", target)
        self.assertEqual((self.changes(target), site(target, "hamburg")["life"]), ({}, "active"))
        self.assertEqual(target.state("hamburg", "rule-sets/plant")["version"], 1)

    def test_files_edited_on_windows_mean_the_same(self):
        append(self.hamburg, "# geprüft\n")
        self.mapping.write_text(json.dumps(MAPPING, indent=4))
        (self.files / "mappings").mkdir()
        self.mapping.rename(self.files / "mappings/shared.json")
        edit(self.endpoint, '"erp.mapping.json"', r"'..\..\..\mappings\shared.json'")
        texts = {self.files / name: content.decode() for name, content in contents(self.files).items()}
        (self.files / "plants/Thumbs.db").touch()
        for encoding in "utf-8", "utf-8-sig", "utf-16":
            for file, text in texts.items():
                file.write_text(text.rstrip(), encoding, newline="\r\n")
            self.assertEqual(self.changes(self.source), {})
            edited = contents(self.files)
            self.assertIn("up to date", self.config("export", self.source).stdout)
            self.assertEqual(contents(self.files), edited)
        self.hamburg.write_text(texts[self.hamburg], "cp1252")
        self.assertIn("not UTF-8", self.config("diff", self.source, code=2).stderr)

    def test_an_export_does_not_leave_stale_files_or_remove_them_unasked(self):
        first = contents(self.files)
        shutil.copytree(self.hamburg.parent, self.files / "plants/old")
        shutil.copy(self.endpoint, self.endpoint.with_name("old.toml"))
        shutil.copy(self.mapping, self.endpoint.with_name("old.mapping.json"))
        edit(self.endpoint, "20000", "30000")
        (self.files / "README.md").write_text("ours")
        stale = contents(self.files)
        self.assertIn("plants/hamburg/endpoints/old.toml", self.config("export", self.source, code=2).stderr)
        self.assertIn("up to date", self.config("export", self.source, "--plant", "lyon", "--prune").stdout)
        self.assertEqual(contents(self.files), stale)
        self.config("export", self.source, "--prune")
        self.assertEqual(contents(self.files), first | {"README.md": b"ours"})
        self.assertEqual(self.changes(self.source), {})
        (self.files / "millrace.toml").unlink()
        self.assertIn("not from an export", self.config("export", self.source, code=2).stderr)

    def test_an_export_deletes_no_unapplied_entry_of_a_file(self):
        first = contents(self.files)
        for file, text, named in (
                (self.files / "clients.toml", '\n[clients.new]\nsystems = ["wms"]\n', "clients/new"),
                (self.files / "clients.toml", '\n[clients.new]\nsystems = wms\n', "clients.toml"),
                (self.files / "rules.toml", '\n[regions.eu.rules]\n"approval.regrade" = "yes"\n', "regions/eu/rules/approval.regrade"),
                (self.hamburg, "\n[reconciliations.weekly]\nevery_s = 604800\n", "plants/hamburg/reconciliations/weekly"),
                (self.endpoint, 'check_path = "/ping"\n', "no setting check_path")):
            with self.subTest(text):
                append(file, text)
                edited = contents(self.files)
                self.assertIn(named, self.config("export", self.source, code=2).stderr)
                self.assertEqual(contents(self.files), edited)
                self.config("export", self.source, "--prune")
                self.assertEqual(contents(self.files), first)
        edit(self.mapping, "/blocks", "/locks")
        self.assertIn("cluster's value in plants/hamburg/endpoints/erp: mapping", self.config("export", self.source).stderr)

    def test_access_to_every_plant_is_not_given_unnoticed(self):
        clients = self.files / "clients.toml"
        edit(clients, '["hamburg"]', "[]")
        self.assertIn("at least one plant", self.config("apply", self.source, code=2).stderr)
        edit(clients, "plants = []\n", "")
        self.assertIn('~ plants = ["hamburg"] -> (every plant)', self.config("diff", self.source, code=1).stdout)

    def export_with_mapping(self, **members):
        target = self.target()
        send(target, "PATCH", "/v1/plants/hamburg/endpoints/erp", {"settings": {"mapping": MAPPING | members}})
        self.config("export", target)
        return target

    def test_a_placeholder_never_gets_another_users_password(self):
        def rules(body):
            return {"*": {"path": "/x", "body": body}}

        def login(user, password="[secret]"):
            return {"user": user, "password": password}

        saved = {"logins": [login("a", "HUSH-a"), login("b", "HUSH-b")], "tokens": {"token": ["HUSH-1", "HUSH-2"]}} | login("c", "HUSH-c")
        target = self.export_with_mapping(deliveries=rules(saved))
        exported = json.loads(self.mapping.read_text())["deliveries"]["*"]["body"]
        for edits in ({"logins": [login("x"), login("b")]}, {"logins": [login("b") | {"n": 1}]}, {"tokens": {"token": ["[secret]"]}},
                      {"user": "d"}):
            self.mapping.write_text(json.dumps(MAPPING | {"deliveries": rules(exported | edits)}))
            self.assertIn("no value that is certain", self.config("apply", target, code=1).stderr)
        self.mapping.write_text(json.dumps(MAPPING | {"deliveries": rules(exported | {"logins": [login("b")], "n": 1})}))
        self.config("apply", target)
        stored = json.loads(target.get("/v1/plants/hamburg/endpoints/erp")["settings"]["mapping"])
        self.assertEqual(stored["deliveries"], rules(saved | {"logins": [login("b", "HUSH-b")], "n": 1}))

    def test_credentials_in_lua_are_not_exported(self):
        hidden = ["local token = 'HUSH'", "t = {['api_key']='HUSH', site = 'kept-1'}", "password = [[HUSH]]", "secret = [==[HUSH",
                  "HUSH]==]", "pwd =", '  "HU\\"SH"', "authorization = 'Bearer ' .. 'HUSH' mode = 'kept-2'", "passwd = 43219876",
                  "user, password = 'bob', 'HUSH'", "url = '/x?api_key=HUSH' -- old: password=HUSH", "t.token = t['kept-3'] or 'HUSH'"]
        target = self.export_with_mapping(script=hidden)
        text = self.mapping.read_text()
        self.assertNotRegex(text, "HU|SH|43219876")
        self.assertEqual(text.count("kept-"), 3)
        self.assertEqual(run("mapping", "check", self.mapping, "--system", "erp").stderr, "")
        self.assertEqual(self.changes(target), {})

    def test_what_the_files_lack_is_named(self):
        target = self.target()
        for text in "rules/release.timeout_s=777", "plants/lyon/endpoints/config-qms":
            self.assertIn(text, self.exported.stderr)
            self.assertIn(text, self.config("diff", target).stderr)
            self.assertNotIn(text, self.config("diff", self.source).stderr)
        self.assertIn("retired: closed", self.exported.stderr)

    def test_a_plant_that_cannot_be_read_fails_the_export(self):
        def forward(request):
            got = self.source.request(request.method, request.path)
            return (status, body) if "/lyon/service-levels" in request.path else (got.status, got.body)

        shutil.rmtree(self.files)
        for status, body in (503, {"code": "plant.not_leader"}), (200, {"items": [], "unreadable": ["lyon/service_level/x"]}):
            with Stub(forward) as node:
                self.assertIn("lyon", self.config("export", node, "--timeout", "5", code=3).stderr)
        self.assertFalse(self.files.exists())

    def test_the_calling_client_is_no_difference(self):
        target = self.target()
        own = token_for(target, "operator")
        self.assertEqual(self.changes(target, "--token", own), {})
        self.config("apply", target, "--prune", "--token", own)
        self.config("diff", target, "--token", own)

    def test_the_callers_rights(self):
        target = self.target()
        local, reader = token_for(target, "local", plants=["hamburg"]), token_for(target, "ci", read_only=True)
        for verb in "export", "diff", "apply":
            self.assertIn("only to hamburg", self.config(verb, target, "--token", local, code=2).stderr)
            self.config(verb, target, "--token", local, "--plant", "hamburg,lyon", code=2)
            self.config(verb, target, "--token", "dev-erp", code=2)

        shutil.rmtree(self.files)
        self.assertIn("Only hamburg", self.config("export", target, "--token", local, "--plant", "hamburg").stderr)
        self.assertEqual(self.changes(target, "--prune"), {})
        edit(self.hamburg, '= "yes"', '= "no"')
        edit(self.endpoint, "20000", "30000")
        self.assertEqual(len(self.changes(target, "--token", reader)), 2)
        self.assertIn("read-only", self.config("apply", target, "--token", reader, code=1).stderr)
        self.assertIn("access to every plant", self.config("apply", target, "--token", local, code=1).stderr)
        self.assertEqual(adopted(target, "hamburg")["approval.release_hold"], "yes")
        edit(self.endpoint, "30000", "20000")
        self.config("apply", target, "--token", local)
        self.assertEqual(adopted(target, "hamburg")["approval.release_hold"], "no")


if __name__ == "__main__":
    unittest.main()
