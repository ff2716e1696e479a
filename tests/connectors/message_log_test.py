"""The message log on real nodes. connector_contract.py checks that every connector writes to it."""

import base64
import itertools
import json
import shutil
import unittest
import urllib.parse

from access_tools import call, stock_plant, token_entry
from millrace_cluster import Cluster, Stub, eventually, run

RECEIPTS = {"mapping": "receipts", "version": 1, "inbound": {"key": "{/document}", "rules": [{"commands": [
    {"kind": "batch", "id": "{/lot}", "command": "receive",
     "body": {"material": {"$from": "/item", "default": "M"}, "quantity": {"$from": "/count"}, "unit": "EA", "supplier_lot": "L-17"}}]}]}}


def booking_erp():
    numbers = itertools.count(4900001001)
    return Stub(lambda request: (422, {"message": "Period closed"}) if b"DEAD" in request.body else (200, {"document": str(next(numbers))}))


class Logged(unittest.TestCase):
    def connect(self, plant, name, system="erp", **settings):
        self.cluster.must("ops", plant, "endpoints", {"name": name, "system": system, "connector": "rest", "settings": settings})

    def hold(self, lot, plant="hamburg", status="enforced"):
        self.cluster.must("erp", plant, f"batches/{lot}/receive", {"material": "M", "quantity": "5", "unit": "EA"})
        self.cluster.must("qms", plant, f"batches/{lot}/place-hold", {"hold": f"H-{lot}", "reason": "burrs"})
        eventually(f"the hold is {status}", lambda: self.cluster.state(plant, f"holds/H-{lot}").get("status") == status)

    def find(self, **query):
        items, cursor = [], ""
        while cursor is not None:
            path = "/v1/messages?" + urllib.parse.urlencode(query | {"cursor": cursor})
            page = eventually("every node responds", lambda: (got := self.cluster.get(path))["complete"] and got)
            items, cursor = items + page["items"], page["next"]
        return items

    def show(self, message):
        return self.cluster.get("/v1/messages/" + urllib.parse.quote(message["id"]))


class OneNode(Logged):
    @classmethod
    def setUpClass(cls):
        cls.erp = cls.enterClassContext(booking_erp())
        cls.cluster = cls.enterClassContext(Cluster(settings=token_entry("lyon", plants=["lyon"], read_only=True)))
        for plant in ("hamburg", "lyon"):
            stock_plant(cls.cluster, plant)
            cls.connect(cls, plant, "erp", url=cls.erp.url)
        cls.connect(cls, "hamburg", "receipts", mapping=RECEIPTS)

    def push(self, query="", **record):
        return self.cluster.must("erp", "hamburg", "endpoints/receipts/records" + query, record)

    def test_a_delivery_is_found_by_the_number_of_either_system_with_both_sides(self):
        self.hold("Pmp-0007")
        [message] = self.find(q="pmp-0007")
        self.assertEqual(self.find(q=message["document"]), [message])
        self.assertEqual((message["endpoint"], message["outcome"], message["links"]),
                         ("erp", "acknowledged", [{"kind": "batch", "id": "Pmp-0007"}, {"kind": "hold", "id": "H-Pmp-0007"}]))
        [exchange] = self.show(message)["exchanges"]
        self.assertIn(exchange["request"].encode(), [request.body for request in self.erp.requests])
        self.assertEqual((exchange["target"], exchange["status"], json.loads(exchange["response"])),
                         ("/inbox", "200", {"document": message["document"]}))
        for text, match in ((message["document"], "document"), ("pmp-0007", "id")):
            hits = self.cluster.get(f"/v1/views/search?q={text}")["items"]
            self.assertIn(("batch", "Pmp-0007", match), [(hit["kind"], hit["id"], hit["match"]) for hit in hits])
        listed = run("message", "list", "PMP-0007", "--url", self.cluster.url)
        self.assertEqual(listed.returncode, 0, listed.stderr)
        self.assertIn(message["id"], listed.stdout)
        self.assertIn(exchange["response"], run("message", "show", message["id"], "--url", self.cluster.url).stdout)

    def test_search_says_when_it_has_not_read_every_message_with_the_number(self):
        self.push(document="BURIED", lot="IN-4", count=1)
        self.assertFalse(self.cluster.get("/v1/views/search?q=buried")["more"])
        self.cluster.must("erp", "hamburg", "endpoints/receipts/records",
                          [{"document": f"GR-4-{n}", "lot": f"IN-4-{n}", "count": 1, "remark": "see BURIED"} for n in range(200)])
        self.assertTrue(self.cluster.get("/v1/views/search?q=buried")["more"])

    def test_search_finds_a_supplier_lot_in_lower_case(self):
        self.push(document="GR-1", lot="HSG-1", count=3)
        hits = self.cluster.get("/v1/views/search?q=l-17")["items"]
        self.assertIn(("HSG-1", "supplier_lot", "L-17"), [(hit["id"], hit["match"], hit["supplier_lot"]) for hit in hits])

    def test_a_dead_letter_leads_to_its_attempt(self):
        self.hold("DEAD", status="partially_enforced")
        [letter] = self.cluster.get("/v1/deadletters?plant=hamburg")["items"]
        [message] = self.find(delivery=letter["id"])
        self.assertIn(message, self.find(problems="true", direction="out"))
        self.assertEqual((message["outcome"], self.show(message)["exchanges"][0]["response"]), ("dead", '{"message": "Period closed"}'))

    def test_each_arrival_of_a_record_is_logged_and_dry_runs_are_not(self):
        self.push("?dry_run=true", document="GR-2", lot="IN-2", count="a dozen")
        kept = self.push(document="GR-2", lot="IN-2", count="a dozen")["records"][0]["id"]
        fixed = {"document": "GR-2", "lot": "IN-2", "count": 12}
        self.cluster.must("ops", "hamburg", f"endpoints/receipts/rejected/{kept}/correct", {"content": json.dumps(fixed)})
        self.push(**fixed)
        found = self.find(q="gr-2", limit=1)
        self.assertEqual([message["outcome"] for message in found], ["duplicate", "committed", "rejected"])
        shown = self.show(found[1])
        self.assertEqual((json.loads(shown["input"]), shown["commands"][0]["outcome"], shown["links"]),
                         (fixed, "accepted", [{"kind": "batch", "id": "IN-2"}]))

    def test_a_waiting_record_is_logged_again_only_when_it_ends(self):
        mapping = {"mapping": "holds", "version": 1, "inbound": {"key": "{/id}", "rules": [{"commands": [
            {"kind": "order", "id": "{/id}", "command": "request-release"}]}]}}
        self.connect("hamburg", "releases", mapping=mapping)
        self.cluster.must("erp", "hamburg", "endpoints/releases/records", {"id": "LATE-1"})
        self.cluster.must("erp", "hamburg", "orders/LATE-1/create", {"material": "M", "quantity": "1", "unit": "EA"})
        eventually("it is retried", lambda: self.find(endpoint="releases", outcome="committed"))
        self.assertEqual([message["outcome"] for message in self.find(endpoint="releases")], ["committed", "waiting"])

    def test_a_client_sees_only_its_plants(self):
        for plant in ("hamburg", "lyon"):
            self.hold("SHARED", plant)
        theirs, ours = self.find(q="shared")
        self.assertEqual(call(self.cluster.live, "lyon", "/v1/messages?q=shared").json["items"], [theirs])
        self.assertEqual(call(self.cluster.live, "lyon", f"/v1/views/search?q={ours['document']}").json["items"], [])
        self.assertEqual(call(self.cluster.live, "lyon", f"/v1/views/search?plant=hamburg&q={ours['document']}").status, 403)
        for path, status in ((f"/{theirs['id']}", 200), (f"/{ours['id']}", 403), ("?plant=hamburg", 403),
                             ("/" + ours["id"].replace("hamburg", "lyon"), 404)):
            self.assertEqual(call(self.cluster.live, "lyon", "/v1/messages" + path).status, status, path)

    def test_only_an_operator_who_may_correct_a_rejected_record_sees_its_secrets(self):
        self.connect("lyon", "receipts", mapping=RECEIPTS)
        record = {"document": "GR-9", "lot": "IN-9", "count": "x", "password": "HUSH"}
        kept = self.cluster.must("erp", "lyon", "endpoints/receipts/records", record)["records"][0]["id"]
        path = f"/v1/plants/lyon/endpoints/receipts/rejected/{kept}"
        self.assertEqual(json.loads(self.cluster.get(path)["content"]), record)
        shown = call(self.cluster.live, "lyon", path).json
        for content in (shown["content"], base64.b64decode(shown["content_base64"])):
            self.assertEqual(json.loads(content), record | {"password": "[secret]"})

    def test_a_number_outside_the_records_of_a_message_is_found(self):
        stock_plant(self.cluster, "notices")
        for name, connector, records in ("json", "rest", "/items"), ("file", "file", "/items"), ("xml", "file", "/Notice/Item"):
            settings = {"mapping": RECEIPTS | {"inbound": RECEIPTS["inbound"] | {"records": records}}}
            self.cluster.must("ops", "notices", "endpoints", {"name": name, "system": "erp", "connector": connector, "settings": settings})
        item = "<Item><document>X</document><lot>X</lot><count>1</count></Item>"
        for name, number, body in (
                ("json", "ASN-1", {"id": "ASN-1", "token": "HUSH", "items": [{"document": "J", "lot": "J", "count": 1}]}),
                ("json", "ASN-2", {"items": [], "head": {"id": "ASN-2"}}),
                ("file", "ASN-3", {"id": "ASN-3", "items": [{"document": "F", "lot": "F", "count": 1}]}),
                ("xml", "ASN-4", f'<Notice id="ASN-4"><Head><Truck>HH-77</Truck><Token>HUSH</Token></Head>{item}</Notice>')):
            for query in "?dry_run=true", "":
                self.cluster.must("erp", "notices", f"endpoints/{name}/records{query}", body)
            [message] = self.find(q=number)
            self.assertEqual((message["endpoint"], message["outcome"]), (name, "envelope"))
            self.assertNotIn("HUSH", self.show(message)["input"])
        self.assertEqual(self.find(q="hh-77"), [message])
        self.cluster.must("erp", "notices", "endpoints/json/records", {"items": [{"document": "K", "lot": "K", "count": 1}]})
        self.assertEqual(len(self.find(plant="notices", outcome="envelope")), 4)

    def test_a_number_in_another_encoding_is_found_or_the_search_is_incomplete(self):
        stock_plant(self.cluster, "encodings")
        table = {"name": "in", "system": "erp", "connector": "file", "settings": {"mapping": RECEIPTS}}
        self.cluster.must("ops", "encodings", "endpoints", table)
        self.connect("encodings", "json", mapping=RECEIPTS)

        def search(number):
            return self.cluster.get("/v1/messages?" + urllib.parse.urlencode({"plant": "encodings", "q": number}))

        for encoding in "utf-16", "utf-16-le", "utf-16-be":
            text = f'{{"n": "Öl-{encoding}-9", "password": "HUSH"}}'
            self.cluster.must("erp", "encodings", "endpoints/json/records", text.encode(encoding))
            [message] = search(f"öl-{encoding}-9")["items"]
            self.assertEqual(json.loads(self.show(message)["input"])["password"], "[secret]")
        self.assertTrue(search("ПАРТИЯ-9")["complete"])
        self.cluster.must("erp", "encodings", "endpoints/in/records", "document;lot;count;note\nD;L;4;Šmid-Müller-55\n".encode("cp1252"))
        self.assertEqual(len(search("šmid-MÜLLER-55")["items"]), 1)
        self.assertEqual((search("ПАРТИЯ-9")["complete"], search("PART-9")["complete"]), (False, True))

    def test_a_number_in_a_response_header_is_found(self):
        stock_plant(self.cluster, "headers")
        headers = {"Location": "/docs/4900000123", "X-Request-Id": "REQ-31337", "Server": "erp/7788"}
        self.connect("headers", "erp", url=self.enterContext(Stub(lambda _: (201, {}, headers))).url)
        self.hold("A", "headers")
        self.assertEqual([len(self.find(q=number)) for number in ("4900000123", "req-31337", "7788")], [1, 1, 0])

    def test_the_command_line_names_an_endpoint_that_does_not_exist(self):
        for words, code in (("typo",), 1), (("typo", "--plant", "lyon"), 1), (("receipts", "NEVER-SENT", "--plant", "hamburg"), 0):
            listed = run("message", "list", "--url", self.cluster.url, "--endpoint", *words)
            self.assertEqual((listed.returncode, "there is no endpoint" in listed.stderr), (code, code == 1), listed.stderr)
            self.assertEqual("removed as secrets are not searched" in listed.stderr, code == 0)

    def test_bad_parameters_are_refused(self):
        for query in ("direction=up", "outcome=fine", "system=sap", "from=yesterday", "cursor=x", "limit=0", "q=" + "x" * 201, "plant=no"):
            self.assertIn(self.cluster.request("GET", "/v1/messages?" + query).status, (400, 404, 422), query)
        for name in ("x", "hamburg~1-1", "hamburg~1-9"):
            self.assertEqual(self.cluster.request("GET", "/v1/messages/" + name).status, 404, name)


class Secrets(Logged):
    def test_a_fetched_token_is_removed_from_every_part_of_an_exchange(self):
        token, session = "9f2c41d07be35a68", "c0ffee00c0ffee00c0ffee00c0ffee"

        def respond(request):
            if request.path == "/token":
                return 200, {"access_token": token, "token_type": "Bearer", "expires_in": 3600}
            return 401, {"error": f"{token} in {session}"}, {
                "WWW-Authenticate": f'Bearer error_description="Invalid access token: {token}"', "X-Debug": f"{token} {session}",
                "Set-Cookie": f"SID={session}; Path=/"}

        erp = self.enterContext(Stub(respond))
        self.cluster = self.enterContext(Cluster(env={"MILLRACE_SECRET_CLIENT": "the-client-secret"}))
        stock_plant(self.cluster, "hamburg")
        self.connect("hamburg", "erp", url=erp.url, token_url=f"{erp.url}/token", client_id="id", client_secret="client")
        self.hold("B", status="contained")
        shown = json.dumps(self.show(eventually("an attempt is logged", lambda: self.find(direction="out"))[0]))
        self.assertIn("Invalid access token: [secret]", shown)
        self.assertNotRegex(shown, f"{token}|{session}")

    def test_no_secret_reaches_the_log_and_no_body_the_journal(self):
        values = {"MILLRACE_SECRET_KEY": "X-Odd-Name: HUSH-header", "MILLRACE_SECRET_TOKEN": "HUSH-token"}

        def echo(request):
            if request.path == "/sign-in":
                return 200, {"result": [1, "HUSH-session"]}
            body = {"document": "D-1", "remark": "ONLY-ON-THE-WIRE", "you_sent": [request.headers, request.path], "next_token": "HUSH-next"}
            return 200, body, {"Set-Cookie": "session=HUSH-cookie"}

        erp = self.enterContext(Stub(echo))
        in_file = f'[[endpoints]]\nsystem = "mes"\nurl = "{erp.url}/HUSH-in-the-path?pass=HUSH-in-the-query"\nheaders.X-Odd = "HUSH-file"\n'
        self.cluster = self.enterContext(Cluster(settings=in_file, env=values))
        stock_plant(self.cluster, "hamburg")
        self.connect("hamburg", "erp", url=erp.url, token="token", secret_headers="key")
        self.connect("hamburg", "receipts", mapping=RECEIPTS)
        signing_in = {"mapping": "wms", "version": 1, "deliveries": {"*": {"path": "/sign-in", "body": {"password": "HUSH-password"}}}}
        self.connect("hamburg", "wms", "wms", url=erp.url, mapping=signing_in)
        self.hold("A")
        self.cluster.must("erp", "hamburg", "endpoints/receipts/records", {"document": "1", "lot": "C", "count": 1, "password": "HUSH-in"})
        shown = [self.show(message) for message in self.find()]
        self.assertEqual({message["endpoint"] for message in shown}, {"erp", "config-mes", "receipts", "wms"})
        self.assertEqual(self.cluster.live.stop(), 0)
        stored = {path: path.read_bytes() for path in self.cluster.nodes[0].data.rglob("*") if path.is_file()}
        self.assertNotRegex(json.dumps(shown) + str([data for path, data in stored.items() if path.parent.name == "messages"]), "HUSH")
        self.assertEqual({path.parent.name for path, data in stored.items() if b"ONLY-ON-THE-WIRE" in data}, {"messages"})


class Limits(Logged):
    def test_deliveries_continue_when_the_log_cannot_be_written(self):
        self.cluster = self.enterContext(Cluster())
        shutil.rmtree(self.cluster.live.data / "messages")
        (self.cluster.live.data / "messages").write_text("a file where the folder should be")
        stock_plant(self.cluster, "hamburg")
        self.connect("hamburg", "erp", url=self.enterContext(booking_erp()).url)
        self.hold("A")
        eventually("the loss is reported", lambda: "node 1 dropped 1 messages" in str(self.cluster.get("/v1/messages")["incomplete"]))
        eventually("it is counted", lambda: b"\nmillrace_message_log_dropped_total 1\n" in self.cluster.request("GET", "/metrics").body)

    def test_a_large_record_is_marked_as_cut_and_a_search_admits_it(self):
        self.cluster = self.enterContext(Cluster())
        for plant in ("hamburg", "lyon"):
            stock_plant(self.cluster, plant)
        self.connect("hamburg", "receipts", mapping=RECEIPTS)
        record = {"document": "GR-3", "lot": "IN-3", "count": 1, "remark": "x" * 300_000, "tail": "TAIL-991"}
        self.cluster.must("erp", "hamburg", "endpoints/receipts/records", record)
        [message] = self.find(q="GR-3")
        self.assertTrue(message["cut"])
        self.assertLess(len(self.show(message)["input"]), 270_000)
        self.assertIn("too large to be logged in full", str(self.cluster.get("/v1/messages?q=TAIL-991")["incomplete"]))
        self.assertEqual(self.find(q="TAIL-991", plant="lyon"), [])

    def test_a_crash_leaves_a_gap_and_a_clean_stop_does_not(self):
        self.cluster = self.enterContext(Cluster())
        node = self.cluster.live

        def gaps_after(stop):
            stop()
            node.start()
            node.wait_ready()
            return self.cluster.get("/v1/messages")["incomplete"]

        self.assertEqual(gaps_after(node.stop), [])
        [gap] = gaps_after(node.kill)
        self.assertRegex(gap, r"^node 1 may have lost messages between .* \(it did not stop cleanly\)$")
        self.assertEqual(gaps_after(node.stop), [gap])
        for query in ("from=2099-01-01T00:00:00Z", "to=2020-01-01T00:00:00Z"):
            self.assertTrue(self.cluster.get("/v1/messages?" + query)["complete"], query)

    def test_messages_in_compressed_files_are_found_after_a_restart(self):
        self.cluster = self.enterContext(Cluster(settings="[limits]\nmessage_log_bytes = 1048576\n"))
        node = self.cluster.live
        stock_plant(self.cluster, "hamburg")
        self.connect("hamburg", "receipts", mapping=RECEIPTS)
        numbers = itertools.count()

        def fills_a_file():
            record = {"document": f"GR-{next(numbers)}", "lot": "IN", "count": 1, "remark": "x" * 70_000}
            self.cluster.must("erp", "hamburg", "endpoints/receipts/records", record)
            return self.find() and list(node.data.glob("messages/*.zst"))

        eventually("a file is compressed", fills_a_file)
        before = self.find()
        self.assertEqual(node.stop(), 0)
        node.start()
        node.wait_ready()
        self.assertEqual(self.find(), before)
        self.assertIn("x" * 70_000, self.show(before[1])["input"])

    def test_a_node_without_a_log_says_so(self):
        self.cluster = self.enterContext(Cluster(settings="[limits]\nmessage_log_bytes = 0\n"))
        stock_plant(self.cluster, "hamburg")
        self.connect("hamburg", "erp", url=self.enterContext(booking_erp()).url)
        self.hold("A")
        self.assertEqual(self.cluster.get("/v1/messages")["incomplete"], ["node 1 keeps no message log"])
        self.assertFalse((self.cluster.live.data / "messages").exists())


class ThreeNodes(Logged):
    def test_any_node_reads_the_messages_of_an_earlier_leader_or_names_it(self):
        self.cluster = self.enterContext(Cluster(3))
        stock_plant(self.cluster, "hamburg")
        self.connect("hamburg", "erp", url=self.enterContext(booking_erp()).url)
        self.hold("FIRST")
        before = self.find(q="first")
        earlier = self.cluster.nodes[before[0]["node"] - 1]
        self.assertEqual(earlier.stop(), 0)
        self.hold("SECOND")
        missing = f"the messages of node {earlier.number} are missing"
        self.assertIn(missing, str(self.cluster.get("/v1/messages?q=first")["incomplete"]))
        self.assertEqual(self.cluster.live.request("GET", f"/v1/messages/{before[0]['id']}").status, 503)
        listed = run("message", "list", "--url", self.cluster.url)
        self.assertEqual((listed.returncode, missing in listed.stderr), (1, True), listed.stderr)
        earlier.start()
        earlier.wait_ready()
        whole = self.find()
        self.assertEqual(list(dict.fromkeys(message["links"][0]["id"] for message in whole)), ["SECOND", "FIRST"])
        self.assertEqual(self.find(limit=1), whole)
        for node in self.cluster.nodes:
            eventually("each node has all", lambda: node.request("GET", "/v1/messages").json.get("items") == whole)
            eventually("and the bodies", lambda: b"exchanges" in node.request("GET", f"/v1/messages/{before[0]['id']}").body)


if __name__ == "__main__":
    unittest.main()
