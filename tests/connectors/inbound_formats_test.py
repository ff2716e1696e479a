"""Messages in each format, pushed, polled and dropped into a folder. zeep is the SOAP client, and spyne the SOAP service."""

import base64
import json
import pathlib
import subprocess
import unittest
import urllib.parse

from document_fixture import DocumentCase, drop
from millrace_cluster import Cluster, Stub, eventually, run

PEERS = ["/usr/bin/python3", "-B", pathlib.Path(__file__).with_name("soap_peers.py")]  # Debian's Python has the modules
SOAP = "http://schemas.xmlsoap.org/soap/envelope/"
PASSWORD = "s3cret & <more>"
BASIC = {"inbound_user": "erp", "inbound_password": "password"}
FIXED = {"format": "fixed", "fields": [{"name": "Lot", "width": 4}, {"name": "Material", "width": 2},
                                       {"name": "Quantity", "width": 5, "decimals": 1}]}
LOGIN = {"body": {"Login": {"password": {"$secret": "password"}}}, "token": "/LoginResponse/LoginResult",
         "expired": {"/Fault/faultstring": "Token expired"}}
TOKEN = {"$from": "/login/token"}


def receive(at="", **more):
    return {"kind": "batch", "id": f"{{{at}/Lot}}", "command": "receive",
            "body": {"material": {"$from": f"{at}/Material"}, "quantity": {"$from": f"{at}/Quantity"}, "unit": "KGM"}} | more


def receipt(number, quantity="2.5"):
    return {"Number": number, "Lot": f"L{number}", "Material": "M", "Quantity": quantity}


def as_xml(tag, values):
    return f"<{tag}>" + "".join(f"<{name}>{value}</{name}>" for name, value in values.items()) + f"</{tag}>"


def envelope(body, header=""):
    return f'<s:Envelope xmlns:s="{SOAP}"><s:Header>{header}</s:Header><s:Body>{body}</s:Body></s:Envelope>'


def mapping(*commands, top=None, **inbound):
    return json.dumps({"mapping": "m", "version": 1, "inbound": {"rules": [{"commands": commands or [receive()]}]} | inbound} | (top or {}))


class InboundCase(DocumentCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(env={"MILLRACE_SECRET_PASSWORD": PASSWORD}))

    def setUp(self):
        super().setUp()
        self.must("erp", "materials/M/define", {"revision": "A", "base_unit": "KGM"})
        self.path = f"/v1/plants/{self.plant}/endpoints/erp"
        self.addCleanup(self.cluster.request, "DELETE", self.path)

    def post(self, content, *statuses, headers=None, source=""):
        headers = {"Millrace-Report": "true"} | (headers or {})
        got = self.cluster.request("POST", f"{self.path}/records?source={source}", content, "erp", headers)
        self.assertEqual(got.status, 200, got.body)
        self.assertEqual([one["status"] for one in got.json["records"]], list(statuses or ["committed"]), got.json)
        return got.json["records"][-1]

    def anonymous(self, body, user=None, media_type="text/xml"):
        authorization = "Basic " + base64.b64encode(user.encode()).decode() if user else ""
        headers = {"Authorization": authorization, "Content-Type": media_type}
        return self.cluster.live.request("POST", f"{self.path}/records", body, headers=headers)

    def status(self):
        return self.cluster.get(self.path)["input"]

    def error(self):
        return self.status().get("error") or ""

    def rejected(self):
        return self.cluster.get(f"{self.path}/rejected")["items"]

    def change(self, text):
        got = self.cluster.request("PATCH", self.path, {"settings": {"mapping": text}})
        self.assertEqual(got.status, 200, got.body)

    def retry(self, kept, content=None):
        got = self.cluster.request("POST", f"{self.path}/rejected/{kept['id']}/{'correct' if content else 'retry'}",
                                   {"content": content} if content else {})
        self.assertEqual(got.status, 200, got.body)
        return [one["status"] for one in got.json["records"]]


class Pushed(InboundCase):
    def zeep(self, *calls, version="soap"):
        usual = {"url": f"{self.cluster.url}{self.path}/records", "version": version, "user": ["erp", PASSWORD]}
        return json.loads(subprocess.check_output([*PEERS, "call"], input=json.dumps([usual | one for one in calls]).encode()))

    def test_a_soap_client_gets_a_response_or_a_fault(self):
        def call(*receipts, **more):
            return {"operation": "Receive", "arguments": {"receipts": {"Receipt": receipts}}} | more

        self.add_endpoint("erp", "rest", mapping=mapping(), **BASIC)
        for number, version, senders in ((10, "soap", "Client"), (20, "soap12", "Sender")):
            self.change(mapping(content=version, namespace="urn:erp", records="/Receive/receipts/Receipt", key="{/Number}"))
            first, second, bad = receipt(number), receipt(number + 1), receipt(number + 2) | {"Material": None}
            one, again, none, refused, stranger = self.zeep(
                call(first), call(first, second), call(), call(second, bad), call(receipt(99), user=["erp", "wrong"]), version=version)
            self.assertEqual([one, again, none], [{"result": None}] * 3)
            self.assertRegex(refused["fault"], "^1 of 2 records were rejected.*/Material")
            self.assertRegex(stranger["fault"], "user name or password")
            self.assertEqual([fault["code"].split(":")[1] for fault in (refused, stranger)], [senders] * 2)
            self.expect(f"batches/L{number}", arrived="2.5")
            self.expect(f"batches/L{number + 1}", arrived="2.5")
        self.assertEqual((len(self.rejected()), self.state("batches/L99")), (2, {}))
        eventually("the refused push is logged", lambda: any(
            "password" in one.get("detail", "") for one in self.cluster.get(f"/v1/messages?plant={self.plant}&problems=true")["items"]))

    def test_a_response_of_the_mappings_own(self):
        response = {"ReportResponse": {"Id": {"$from": "/request/Report/id"}, "State": {"$from": "/outcome"},
                                       "Text": {"$from": "/reason", "optional": True}}}
        self.add_endpoint("erp", "rest", **BASIC, mapping=mapping(
            receive("/Report/receipt"), top={"defaults": {"content": "soap", "namespace": "urn:erp"}}, response=response))
        good, bad = self.zeep(*[{"operation": "Report", "arguments": {"id": name, "receipt": one}}
                                for name, one in (("a<1>", receipt(1)), ("b", receipt(2) | {"Material": None}))])
        self.assertEqual(good["result"], {"Id": "a<1>", "State": "accepted", "Text": None})
        self.assertEqual((bad["result"]["State"], "/Material" in bad["result"]["Text"]), ("rejected", True))
        self.expect("batches/L1", arrived="2.5")

    def test_a_soap_message_is_known_by_its_id_and_not_by_its_security_header(self):
        def message(message_id, nonce):
            header = f"<MessageID>{message_id}</MessageID><Security><Nonce>{nonce}</Nonce></Security>"
            return envelope(as_xml("Receipt", receipt(1)), header)

        self.add_endpoint("erp", "rest", mapping=mapping(receive("/Receipt"), content="soap"))
        for message_id, nonce, status in (("a", 1, "committed"), ("a", 2, "duplicate"), ("b", 3, "committed")):
            self.assertNotIn("Header", self.post(message(message_id, nonce), status)["reason"])
        self.expect("batches/L1", arrived="5")

    def test_a_malformed_soap_message_is_kept_and_can_be_corrected(self):
        self.add_endpoint("erp", "rest", mapping=mapping(content="soap", records="/Receive/Receipt"), **BASIC)
        whole = envelope("<Receive>\n" + as_xml("Receipt", receipt(1)) + "\n" + as_xml("Receipt", receipt(2)) + "</Receive>")
        got = self.anonymous(whole.replace("L2</Lot>", "L2</lot>"), f"erp:{PASSWORD}")
        self.assertEqual((got.status, got.headers["content-type"].split(";")[0]), (500, "text/xml"))
        self.assertRegex(got.body.decode(), "soap:Client.*[Ll]ine 3")
        self.assertEqual(self.state("batches/L1"), {})
        self.assertEqual(self.retry(self.rejected()[0], whole), ["committed"] * 2)

    def test_a_soap_message_is_kept_without_its_password(self):
        header = '<w:Security xmlns:w="urn:w"><w:UsernameToken><w:Password>HUSH</w:Password></w:UsernameToken></w:Security>'
        other = envelope(f"<Other><Security>high</Security>{as_xml('Receipt', receipt(1))}</Other>", header)
        self.add_endpoint("erp", "rest", mapping=mapping(content="soap", records="/Receive/Receipt"))
        cut = other[:other.index("</w:Password>")]
        for message in (other, cut):
            self.post(message, "rejected")
        kept = [self.cluster.get(f"{self.path}/rejected/{one['id']}") for one in self.rejected()]
        self.assertNotIn("HUSH", json.dumps(kept))
        [whole] = [one for one in kept if "<Security>high</Security>" in one["content"]]
        self.change(mapping(content="soap", records="/Other/Receipt"))
        self.assertEqual(self.retry(whole), ["committed"])

    def test_a_form_with_basic_authentication(self):
        self.add_endpoint("erp", "file", **BASIC, mapping=mapping(content="form", response="OK", response_content="text"))
        form = "application/x-www-form-urlencoded"
        body = urllib.parse.urlencode(receipt(1) | {"Lot": "Ä+1"})
        for user in (None, "erp:", f"mes:{PASSWORD}"):
            got = self.anonymous(body, user, form)
            self.assertEqual((got.status, got.headers["www-authenticate"].split()[0]), (401, "Basic"))
        got = self.anonymous(body, f"erp:{PASSWORD}", form)
        self.assertEqual((got.status, got.body), (200, b"OK"))
        self.expect("batches/" + urllib.parse.quote("Ä+1"), arrived="2.5")
        self.assertEqual(self.anonymous("Lot=L2", f"erp:{PASSWORD}", form).status, 422)  # "OK" would hide the rejection

    def test_ingest_shows_the_outcomes_of_a_soap_endpoint(self):
        self.add_endpoint("erp", "rest", mapping=mapping(receive("/Receipt"), content="soap"))
        drop(self.folder("files"), "one.xml", envelope(as_xml("Receipt", receipt(1))))
        self.assertIn("committed", json.dumps(self.ingest(self.folder("files") / "one.xml", "--endpoint", "erp")))
        self.expect("batches/L1", arrived="2.5")

    def test_source_and_headers_are_read_and_kept_for_a_retry(self):
        def rules(material):
            command = receive(id="{/millrace/source}-{/millrace/headers/X-Line}")
            return mapping(command | {"body": command["body"] | {"material": {"$from": material}}})

        self.add_endpoint("erp", "rest", mapping=rules("/Item"))
        body = json.dumps({"Material": "M", "Quantity": "1"})
        for line in "12":
            self.post(body, "rejected", headers={"X-Line": line}, source="A")
        self.post(body[:-1], "rejected", headers={"X-Line": "3"}, source="A")
        self.change(rules("/Material"))
        first, second, broken = self.rejected()
        self.assertEqual([self.retry(first), self.retry(second), self.retry(broken), self.retry(broken, body)],
                         [["committed"], ["committed"], ["rejected"], ["committed"]])
        for line in "123":
            self.post(body, "duplicate", headers={"X-Line": line}, source="A")
            self.expect(f"batches/A-{line}", arrived="1")

    def test_documents_inside_a_field_and_a_column(self):
        def document(*lines):
            return "<Note>" + "".join(as_xml("Line", line) for line in lines) + "</Note>"

        self.add_endpoint("erp", "file", mapping=mapping(receive("@", each="/Payload/Note/Line"), key="{/Id}", decode={"/Payload": "xml"}))
        forms = (lambda name, text: json.dumps({"Id": name, "Payload": text}), lambda name, text: f"Id;Payload\n{name};{text}\n")
        for base, form in zip((10, 20), forms):
            self.post(form(base, document(receipt(base))))
            self.post(form(base + 1, document(receipt(base + 1), receipt(base + 2))))
            self.expect(f"batches/L{base + 2}", arrived="2.5")
            self.post(form(base + 3, document()), "filtered")
            blocked = self.post(form(base + 4, document(receipt(base + 4) | {"QCStatus": "BLOCKED"})), "rejected")
            self.assertIn("/Payload/Note/Line/QCStatus", blocked["reason"])
            self.assertRegex(self.post(form(base + 5, "<Note><Line></Note>"), "rejected")["reason"], "/Payload.*[Ll]ine 1")

    def test_a_misspelt_list_is_not_an_empty_one(self):
        self.add_endpoint("erp", "rest", mapping=mapping(receive("@", each="/Note/Lines/Line"), content="xml"))
        self.post("<Note><Lines/></Note>", "filtered")
        self.post("<Note><Lines>" + as_xml("Item", receipt(1)) + "</Lines></Note>", "rejected")
        self.post("<Note><Lines><Lot>L1</Lot></Lines></Note>", "rejected")


class Dropped(InboundCase):
    def watch(self, text):
        self.inbox = self.folder("in")
        self.add_endpoint("erp", "file", mapping=text, directory=self.inbox, poll_interval_ms=20, settle_ms=20, incomplete_ms=20)

    def drop(self, name, content, outcome):
        drop(self.inbox, name, content)
        eventually(f"{name} is in {outcome}", (self.inbox / outcome / name).exists)

    def test_fixed_width_text(self):
        self.watch(mapping(content=FIXED))
        self.drop("a.txt", "L1  M 00125\r\nL1  M 00125\r\nL2  M\r\n", "error")
        self.drop("b.txt", "L3  M 00125\r\nL4  M 001x5\r\n", "error")
        self.expect("batches/L1", arrived="25")
        self.assertEqual(([one["source"] for one in self.rejected()], self.state("batches/L3")), (["a.txt, line 3", "b.txt"], {}))
        self.assertIn("Line 2", self.rejected()[1]["reason"])

    def test_a_last_line_that_may_be_cut_off_waits_for_a_person(self):
        self.watch(mapping(content={"format": "csv", "header": False, "columns": ["Lot", "Material", "Quantity"]}))
        self.drop("a.csv", "L1,M,12\nL2,M,1", "error")
        self.assertEqual((self.state("batches/L1")["arrived"], self.state("batches/L2")), ("12", {}))
        self.assertEqual(self.retry(self.rejected()[0]), ["committed"])

    def test_a_file_that_the_mapping_could_not_split_is_retried_whole(self):
        self.watch(mapping(records="/Export/Row"))
        self.drop("a.xml", "<Export>" + as_xml("Receipt", receipt(1)) + as_xml("Receipt", receipt(2)) + "</Export>", "error")
        self.assertIn("/Export/Receipt", self.rejected()[0]["reason"])
        self.change(mapping(records="/Export/Receipt"))
        self.assertEqual((self.retry(self.rejected()[0]), self.rejected()), (["committed"] * 2, []))


class Polled(InboundCase):
    def serve(self, top=None, **inbound):
        self.data = {"password": PASSWORD, "token": "token-one", "receipts": [], "blocks": {}}
        self.update()
        server = self.enterContext(subprocess.Popen([*PEERS, "serve", self.folder("erp") / "state"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(server.kill)
        usual = {"defaults": {"content": "soap", "namespace": "urn:erp"}, "login": LOGIN}
        text = mapping(top=usual | (top or {}), key="{/Number}", **inbound)
        self.add_endpoint("erp", "rest", url=server.stdout.readline().strip(), mapping=text, mapping_secrets=["password"],
                          poll_interval_ms=50, verify_interval_s=1)

    def update(self, **data):
        self.data |= data
        drop(self.folder("erp"), "state", json.dumps(self.data))

    def reaches(self, number):
        eventually(f"the cursor is {number}", lambda: self.status().get("cursor") == str(number))
        self.assertEqual((self.status().get("committed", 0), self.rejected()), (number, []))

    def test_soap_pages_with_no_one_or_several_records(self):
        self.serve(poll={"body": {"Receipts": {"token": TOKEN, "after": {"$from": "/cursor"}}}, "start": "0", "cursor": "/Number",
                         "records": "/ReceiptsResponse/ReceiptsResult/Receipt"})
        self.reaches(0)
        self.update(receipts=[receipt(n) for n in range(1, 6)])
        self.reaches(5)
        self.update(token="token-two", receipts=[receipt(6)])
        self.reaches(6)
        self.update(fault="The database is offline")
        eventually("the fault fails the poll", lambda: "The database is offline" in self.error())
        self.update(fault=None, receipts=[receipt(7)])
        self.reaches(7)
        self.expect("batches/L7", arrived="2.5")

    def test_json_inside_a_soap_response(self):
        inner = "/ReceiptsAsJsonResponse/ReceiptsAsJsonResult"
        self.serve(poll={"body": {"ReceiptsAsJson": {"token": TOKEN, "after": {"$from": "/cursor"}}}, "start": "0", "cursor": "/Number",
                         "decode": {inner: "json"}, "records": inner + "/rows"})
        self.update(receipts=[receipt(1), receipt(2)])
        self.reaches(2)

    def test_blocks_are_read_back_by_soap(self):
        def proof():
            systems = self.cluster.get(f"/v1/plants/{self.plant}/holds/H/verification")["systems"]
            return [one["proof"] for one in systems if one["system"] == "erp"]

        self.must("erp", "batches/L1/receive", {"material": "M", "quantity": "1", "unit": "KGM"})
        self.serve({"deliveries": {"quality.hold.place.v1": {"body": {"Hold": {"token": TOKEN, "lot": {"$from": "/data/batch"}}}}},
                    "read_blocks": {"body": {"Blocks": {"token": TOKEN, "lot": {"$each": "/lots", "do": {"$from": "@/batch"}}}},
                                    "records": "/BlocksResponse/BlocksResult/Block", "match": {"/Lot": "batch"},
                                    "blocked": {"/Blocked": "true"}}})
        self.update(blocks={"L1": True})
        self.must("qms", "batches/L1/place-hold", {"hold": "H", "reason": "test"})
        eventually("the block is verified", lambda: proof() == ["verified"])

    def test_csv_pages_with_a_secret_header_and_a_link(self):
        def respond(request):
            if request.headers.get("x-key") != PASSWORD:
                return 401, ""
            header = "Number;Lot;Material;Quantity\n"
            if request.path == "/2":
                return 200, header + "2;L2;M;3\n"
            return (200, header + "1;L1;M;2\n", {"Link": '</2>; rel="next"'}) if request.path == "/?after=0" else (200, header)

        poll = {"path": "/?after={/cursor}", "start": "0", "cursor": "/Number", "headers": {"X-Key": {"$secret": "password"}}}
        self.add_endpoint("erp", "rest", url=self.enterContext(Stub(respond)).url, mapping_secrets=["password"], poll_interval_ms=50,
                          mapping=mapping(content="csv", key="{/Number}", poll=poll))
        self.reaches(2)
        self.expect("batches/L2", arrived="3")

    def test_lua_judges_a_logon_without_its_token(self):
        def respond(request):
            return (200, {"token": next(tokens, "HUSH-token"), "state": "open"}) if request.path == "/auth" else (200, [])

        tokens = iter(["DENIED"])
        login = {"path": "/auth", "body": {}, "token": "/token", "rejected": {"/token": "DENIED"},
                 "booked": {"$lua": "message.state == 'open' and sub(message.token, 1, 4) ~= 'HUSH'"}}
        stub = self.enterContext(Stub(respond))
        self.add_endpoint("erp", "rest", url=stub.url, poll_interval_ms=50,
                          mapping=mapping(top={"login": login}, poll={"path": "/query", "headers": {"X-Token": TOKEN}}))
        polls = eventually("it polls", lambda: [one for one in stub.requests if one.path == "/query"])
        self.assertEqual(polls[0].headers["x-token"], "HUSH-token")

    def test_a_failure_inside_a_200_is_not_an_empty_page(self):
        poll = {"path": "/query", "content": "form", "body": {"q": "all"}, "records": "/data",
                "rejected": {"/status": "FAILURE"}, "reason": "/why"}
        stub = self.enterContext(Stub(lambda _: (200, {"status": "FAILURE", "why": "No such field", "data": []})))
        self.add_endpoint("erp", "rest", url=stub.url, mapping=mapping(poll=poll), poll_interval_ms=50)
        eventually("the poll fails", lambda: "No such field" in self.error())
        self.assertEqual(stub.requests[0].body, b"q=all")


class Tried(DocumentCase):
    def lots(self, text, sample, *flags):
        folder = self.folder("try")
        drop(folder, "mapping.json", text)
        drop(folder, "sample", sample)
        done = run("mapping", "try", folder / "mapping.json", folder / "sample", *flags)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return [command["id"] for line in done.stdout.splitlines() for command in json.loads(line)["commands"]]

    def test_samples_in_their_own_format(self):
        self.assertEqual(self.lots(mapping(content=FIXED), "L1  M 00125\nL2  M 00010\n"), ["L1", "L2"])
        by_header = mapping(receive(id="{/millrace/headers/lot}"), content="form")
        self.assertEqual(self.lots(by_header, "Material=M&Quantity=1", "--header", "Lot=A"), ["A"])
        both = mapping(top={"defaults": {"content": "soap"}, "login": LOGIN}, records="/Receive/Receipt",
                       poll={"body": {"List": {"token": TOKEN}}, "records": "/ListResponse/Receipt"})
        for operation in ("Receive", "ListResponse"):
            self.assertEqual(self.lots(both, envelope(f"<{operation}>{as_xml('Receipt', receipt(1))}</{operation}>")), ["L1"])


if __name__ == "__main__":
    unittest.main()
