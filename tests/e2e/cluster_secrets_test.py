"""`millrace secret` on real nodes: rotation, joining, restore and upgrade, and redaction of what a system echoes."""

import html
import json
import shlex
import shutil
import unittest
import urllib.parse

from gaps import close_machine_gaps
from machines import Machines
from millrace_cluster import LEVEL_3, PROGRAM, Cluster, Stub, eventually, run

KEY_FILE = "secret-store.key"


class Deployed(Machines):
    def setUp(self):
        self.erp = self.enterContext(Stub(lambda _: (200, {"document": "D"})))

    def connect(self, machine, *more):
        machine.type("millrace kind plant commission hamburg/hamburg region=eu time_zone=UTC")
        self.client = machine.type("millrace client add shop --systems erp,qms")
        self.send(machine, "material define hamburg/M revision=A base_unit=EA")
        settings = " ".join(f"--set {one}" for one in ("allowed=127.0.0.0/8", *more))
        machine.type(f"millrace endpoint add erp --plant hamburg --system erp --connector rest {settings}")

    def send(self, machine, command):
        line = f"MILLRACE_TOKEN={self.client} millrace kind {command} --key {'-'.join(command.split()[1:3])}"
        eventually(command, lambda: machine.shell(line).returncode == 0)

    def hold(self, machine, name):
        self.send(machine, f"batch receive hamburg/{name} material=M quantity=1 unit=EA")
        self.send(machine, f"batch place-hold hamburg/{name} hold={name} type=quality reason=test")

    def token_sent_with(self, name):
        sent = eventually(f"the ERP has {name}", lambda: [one for one in self.erp.requests if f'"{name}"'.encode() in one.body])
        return sent[0].headers["authorization"].removeprefix("Bearer ")

    def set(self, machine, value, name="erp-token"):
        done = machine.shell(f"printf '%s\\n' {shlex.quote(value)} | millrace secret set {name}")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def test_one_command_sets_a_secret_for_present_and_future_nodes(self):
        first = self.create(1)
        second = self.join(first, 2)
        self.assertIn(KEY_FILE, self.set(second, "hunter-1"))
        self.connect(first, f"url={self.erp.url}", "token=erp-token")
        self.hold(first, "H1")
        self.assertEqual(self.token_sent_with("H1"), "hunter-1")

        third = self.join(second, 3)
        first.type("millrace cluster doctor")
        (third.data / "secrets").mkdir()
        (third.data / "secrets/erp-token").write_text("forgotten")
        self.assertEqual(self.set(third, "hunter-2"), "")
        self.assertEqual([(one["name"], one["key_missing_on"]) for one in first.json("millrace secret list")["items"]], [("erp-token", [])])
        self.assertEqual(len({(one.data / KEY_FILE).read_text() for one in (first, second, third)}), 1)
        self.assertEqual((third.data / KEY_FILE).stat().st_mode & 0o077, 0)

        def leader():
            return [one.get("leader") for one in third.json("millrace cluster status").get("plants", []) if one["plant"] == "hamburg"]

        for number in (1, 2):
            first.type(f"millrace cluster drain {number} --reason test")
        eventually("the node that joined last leads", lambda: leader() == [3])
        self.hold(third, "H2")
        self.assertEqual(self.token_sent_with("H2"), "hunter-2")

        self.refused(second, "millrace secret remove erp-token", "hamburg/erp", 1)
        second.type("millrace secret remove erp-token --force")
        self.refused(second, "millrace secret remove erp-token", "secret_set.unknown", 1)
        eventually("the file applies again", lambda: third.shell("millrace endpoint test erp --plant hamburg")
                   and self.erp.requests[-1].headers["authorization"] == "Bearer forgotten")

        # Nothing but the key files has the key, and nothing has a value.
        first.type("millrace cluster backup backup")
        first.type("umask 077; openssl genpkey -algorithm ed25519 -out audit.key")
        audit = first.type("millrace audit export --plant _system --key audit.key audit.ndjson && cat audit.ndjson")
        self.assertIn("secret_set", audit)
        key = (first.data / KEY_FILE).read_text().split()[-1]
        for machine in (first, second, third):
            machine.stop()
        for path in (path for machine in (first, second, third) for path in machine.root.rglob("*")):
            if path.is_file() and not path.is_symlink() and path.name != KEY_FILE:
                content = path.read_bytes()
                self.assertFalse([text for text in (b"hunter-", key.encode(), bytes.fromhex(key)) if text in content], path)

    def test_the_former_key_opens_no_value_after_a_rotation(self):
        node = self.create(5)
        self.set(node, "hunter-1")
        self.connect(node, f"url={self.erp.url}", "token=erp-token")
        node.type("millrace certificate rotate-ca")
        former = (node.data / KEY_FILE).read_text()
        self.assertEqual(node.json("millrace secret rotate-key")["values"], 2)
        self.assertEqual(self.set(node, "hunter-2", "later"), "")
        (new,) = set((node.data / KEY_FILE).read_text().split()) - set(former.split())

        def findings_with(keys):
            node.stop()
            (node.data / KEY_FILE).write_text(keys)
            node.start()
            report = eventually("a report", lambda: node.json("millrace cluster doctor"))
            return sorted(one["command"] for one in report["findings"] if one["code"] == "key_missing")

        self.assertEqual(findings_with(former),
                         ["millrace certificate rotate-ca", "millrace secret set erp-token", "millrace secret set later"])
        self.assertEqual(findings_with(new), [])
        self.hold(node, "H1")
        self.assertEqual(self.token_sent_with("H1"), "hunter-1")

    def test_a_restore_without_the_key_has_two_ways_forward(self):
        node = self.create(4)
        self.set(node, "hunter-1")
        self.set(node, "hunter-2", "other")
        self.connect(node, f"url={self.erp.url}", "token=erp-token")
        node.type("millrace cluster backup backup")
        kept = (node.data / KEY_FILE).read_text()
        node.stop()
        shutil.rmtree(node.data)
        node.type("millrace cluster restore backup --config /etc/millrace/node.toml --generation 9")
        node.start()
        close_machine_gaps(node)

        def missing():
            return [one["name"] for one in node.json("millrace secret list").get("items", [{"name": "?", "key_missing_on": [1]}])
                    if one["key_missing_on"]]

        eventually("both keys are missing", lambda: missing() == ["erp-token", "other"])
        self.refused(node, "millrace secret list", f"Put your copy of {KEY_FILE}", 1)
        self.hold(node, "H1")
        eventually("the endpoint explains it", lambda: "lacks the key" in node.shell("millrace endpoint show erp --plant hamburg").stdout)

        self.assertIn(KEY_FILE, self.set(node, "hunter-3"))
        self.assertEqual(self.token_sent_with("H1"), "hunter-3")
        self.assertEqual(missing(), ["other"])
        eventually("the doctor names only the secret that no endpoint uses", lambda: ["millrace secret set other"] == [
            one["command"] for one in node.json("millrace cluster doctor")["findings"]])
        self.refused(node, "millrace secret rotate-key", "No node can decrypt other", 1)

        def put_back(text):
            (node.data / "copy").write_text(text)
            (node.data / "copy").rename(node.data / KEY_FILE)

        put_back(kept[:-9])
        eventually("the damage is reported", lambda: "is damaged" in node.log())
        self.assertEqual((node.data / KEY_FILE).read_text(), kept[:-9])
        put_back(kept)
        eventually("the old and the new key are in the file", lambda: missing() == [])

    def test_a_new_address_in_a_secret_gets_the_open_holds(self):
        node, other = self.create(9), self.enterContext(Stub(lambda _: (200, {"document": "D"})))
        self.set(node, "hunter-1")
        self.set(node, f"{self.erp.url}/first", "erp-url")
        self.connect(node, "secret_url=erp-url", "token=erp-token")
        self.hold(node, "H1")
        self.token_sent_with("H1")
        ledgers = "millrace kind endpoint_input list --plant hamburg -o json"
        eventually("the first address is on record", lambda: "digests" in node.shell(ledgers).stdout)
        self.set(node, f"{other.url}/second", "erp-url")
        sent = eventually("the new address has the hold", lambda: other.requests)
        self.assertEqual((sent[0].path, sent[0].json["data"]["hold"]), ("/second/inbox", "H1"))

    def test_echoed_secrets_reach_neither_the_log_nor_a_dead_letter(self):
        token, node = 'hunter"quote\\slash/<ü>', self.create(5)
        forms = [json.dumps(token), json.dumps(json.dumps(token)), urllib.parse.quote(token), html.escape(token)]
        self.erp.respond = lambda request: (400, {"error": f"No {request.path} for {token} or {' or '.join(forms)}."})
        self.set(node, token)
        self.set(node, f"{self.erp.url}/hunter-0123456789", "erp-url")
        self.connect(node, "secret_url=erp-url", "token=erp-token")
        self.hold(node, "H1")
        letters = eventually("a dead letter", lambda: node.json("millrace dlq list --plant hamburg").get("items"))
        for text in (json.dumps(letters), node.log()):
            self.assertIn("No /[secret]/inbox for [secret] or", text)
            self.assertNotIn("hunter", text)


class ConfiguredByHand(unittest.TestCase):
    def set(self, node, value, name="erp-token"):
        return run("secret", "set", name, "--url", node.url, input=value)

    def test_upgraded_nodes_get_the_key(self):
        with Cluster(3, program=LEVEL_3) as cluster:
            for node in cluster.nodes:
                node.stop()
                node.program = PROGRAM
                node.start()
                node.wait_ready()
            self.assertIn("secret_set.not_enabled", self.set(cluster.live, "hunter-1").stderr)
            finish = ("cluster", "upgrade", "--finish", "--reason", "test", "--url", cluster.url)
            eventually("the upgrade is finished", lambda: run(*finish).returncode == 0)
            absent = cluster.nodes[2]
            absent.stop()
            stored = eventually("it is stored", lambda: (done := self.set(cluster.live, "hunter-1")).returncode == 0 and done)
            self.assertIn("Not confirmed by node 3", stored.stderr)
            absent.start()
            eventually("the returning node has the key", (absent.data / KEY_FILE).exists)
            self.assertEqual(len({(node.data / KEY_FILE).read_text() for node in cluster.nodes}), 1)

    def test_a_standalone_node_keeps_secrets_and_rejects_bad_input(self):
        with Cluster() as cluster, Stub() as erp:
            for body in ({}, {"value": ""}, {"value": 5}, {"value": "x" * 16385}, {"value": "a\0b"}, {"value": "v", "name": "n"}):
                self.assertEqual(cluster.request("POST", "/v1/secrets/erp-token", body).status, 422, body)
            for name, value in (("erp-token", ""), ("two words", "v"), ("..", "v"), ("erp-token", "x" * 200_000)):
                self.assertEqual(self.set(cluster.live, value, name).returncode, 2, name)
            self.assertEqual(cluster.get("/v1/secrets")["items"], [])
            self.assertIn("no certificate authority", run("certificate", "rotate-ca", "--url", cluster.url).stderr)
            for name, value in (("large", "x" * 16384), ("erp-token", "hunter-1\n")):
                self.assertEqual(self.set(cluster.live, value, name).returncode, 0)
            cluster.live.kill()
            cluster.start()
            cluster.commission("hamburg")
            endpoint = {"name": "erp", "system": "erp", "connector": "rest", "settings": {"url": erp.url, "token": "erp-token"}}
            cluster.must("ops", "hamburg", "endpoints", endpoint)
            cluster.must("ops", "hamburg", "endpoints/erp/test")
            self.assertEqual(erp.requests[0].headers["authorization"], "Bearer hunter-1")

    def test_an_endpoint_in_a_nodes_file_is_redacted_too(self):
        with Stub(lambda request: (400, f"Cannot POST {request.path}")) as erp:
            with Cluster(settings=f'[[endpoints]]\nsystem = "erp"\nurl = "{erp.url}/hunter-0123456789"\n') as cluster:
                cluster.commission("hamburg")
                cluster.must("erp", "hamburg", "materials/M/define", {"revision": "A", "base_unit": "EA"})
                cluster.must("erp", "hamburg", "batches/B/receive", {"material": "M", "quantity": "1", "unit": "EA"})
                cluster.must("qms", "hamburg", "batches/B/place-hold", {"hold": "H", "type": "quality", "reason": "test"})
                letters = eventually("a dead letter", lambda: cluster.get("/v1/deadletters?plant=hamburg")["items"])
                for text in (json.dumps(letters), cluster.live.log.read_text()):
                    self.assertIn("Cannot POST /[secret]/inbox", text)
                    self.assertNotIn("hunter", text)

    def test_a_document_id_keeps_the_path_of_a_file_endpoint_but_not_its_credential(self):
        with Stub(lambda request: (200, {"document": f"{request.path}('7')?key={request.headers['x-api-key']}"})) as erp:
            entry = f'system = "erp"\nurl = "{erp.url}/sap/opu/odata/postings"\nheaders = {{X-Api-Key = "hunter-0123456789abcdef"}}\n'
            with Cluster(settings=f"[[endpoints]]\n{entry}") as cluster:
                cluster.commission("hamburg")
                cluster.must("erp", "hamburg", "materials/M/define", {"revision": "A", "base_unit": "EA"})
                cluster.must("erp", "hamburg", "orders/1/create", {"material": "M", "quantity": "10", "unit": "EA"})
                cluster.must("erp", "hamburg", "orders/1/release")
                cluster.must("mes", "hamburg", "orders/1/confirm-operation",
                             {"confirmation": "C", "operation": "0010", "yield": "1", "unit": "EA"})

                def document():
                    page = cluster.get("/v1/plants/hamburg/production-confirmations/1/transactions") or {"items": []}
                    return next((item["row"].get("document") for item in page["items"]), None)

                self.assertEqual(eventually("it is posted", document), "/sap/opu/odata/postings/inbox('7')?key=[secret]")


if __name__ == "__main__":
    unittest.main()
