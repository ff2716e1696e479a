"""Deliveries and subscriptions with formats, headers, secrets, a logon and conditions. spyne is the SOAP service."""

import base64
import contextlib
import itertools
import json
import pathlib
import tempfile
import unittest
import urllib.error
import urllib.parse
import urllib.request
import xml.etree.ElementTree

from millrace_cluster import PREVIOUS, Cluster, Stub, eventually, free_port, launch, run

PLACE = "quality.hold.place.v1"
PASSWORD = "HUSH &<\"1\"/é>"
SECRETS = {"MILLRACE_SECRET_LIMS": PASSWORD, "MILLRACE_SECRET_WRONG": "HUSH-wrong-1", "MILLRACE_SECRET_KEY": "HUSH-key-2",
           "MILLRACE_SECRET_SIGNING": "whsec_" + base64.b64encode(bytes(32)).decode()}
TOKEN, LOT, REFERENCE = ({"$from": at} for at in ("/login/token", "/data/batch", "/millrace/reference"))
POST = {"path": "/holds", "body": {"lot": LOT}}


def mapping_of(rule, **members):
    return {"mapping": "m", "version": 1, "deliveries": {"*": rule}, **members}


def lims_mapping(version, secret="lims"):
    login = {"body": {"Login": {"user": "millrace", "password": {"$secret": secret}}}, "token": "/LoginResponse/LoginResult",
             "expired": {"/Fault/faultstring" if version == "soap" else "/Fault/Reason/Text/#text": "Token expired"},
             "logout": {"body": {"Logout": {"token": TOKEN}}}}
    rule = {"action": "HoldLot", "document": "/HoldLotResponse/number", "reason": "/HoldLotResponse/text",
            "body": {"HoldLot": {"token": TOKEN, "lot": LOT, "reason": {"$from": "/data/reason"}, "reference": REFERENCE}},
            "booked": {"/HoldLotResponse/state": "HELD"}, "rejected": {"/HoldLotResponse/state": "REFUSED"},
            "lookup": {"body": {"Find": {"token": TOKEN, "reference": REFERENCE}}, "document": "/FindResponse/FindResult"}}
    rules = {PLACE: rule, "quality.hold.lift.v1": {"body": {"Release": {"token": TOKEN, "lot": LOT}}}, "*": {"ignore": "Not needed."}}
    return mapping_of(rule, login=login, defaults={"content": version, "namespace": "urn:lims"}) | {"deliveries": rules}


class OnAPlant(unittest.TestCase):
    plants = (f"p{n}" for n in itertools.count())

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(env=SECRETS))

    def setUp(self):
        self.plant, self.lots = next(self.plants), itertools.count(1)
        self.cluster.commission(self.plant)
        self.must("erp", "materials/M/define", {"revision": "A", "base_unit": "EA"})
        self.path = f"/v1/plants/{self.plant}/endpoints/mes"
        self.addCleanup(self.cluster.request, "DELETE", self.path)

    def must(self, system, path, body):
        return self.cluster.must(system, self.plant, path, body)

    def add(self, mapping, connector="rest", **settings):
        body = {"name": "mes", "system": "mes", "connector": connector, "settings": {"mapping": json.dumps(mapping)} | settings}
        return self.cluster.request("POST", f"/v1/plants/{self.plant}/endpoints", body)

    def connect(self, mapping, **settings):
        got = self.add(mapping, **settings)
        self.assertIn(got.status, (200, 201), got.body)

    def serve(self, mapping, respond, **settings):
        stub = self.enterContext(Stub(respond))
        self.connect(mapping, url=stub.url, **settings)
        return stub

    def hold(self, reason="burrs"):
        """Holds a new lot, whose name is also that of the hold."""
        lot = f"L{next(self.lots)}"
        self.must("erp", f"batches/{lot}/receive", {"material": "M", "quantity": "1", "unit": "EA"})
        self.must("qms", f"batches/{lot}/place-hold", {"hold": lot, "type": "quality", "reason": reason})
        return lot

    def status(self, hold):
        return self.cluster.state(self.plant, f"holds/{hold}").get("status")

    def enforced(self, hold):
        eventually(f"{hold} is enforced", lambda: self.status(hold) == "enforced")

    def dead_letters(self, count=1):
        def read():
            found = self.cluster.get(f"/v1/deadletters?plant={self.plant}")["items"]
            return len(found) >= count and json.dumps(found, ensure_ascii=False)

        return eventually("there are dead letters", read)

    def until_error(self, text):
        eventually(f"it reports {text}", lambda: text in (self.cluster.get(f"/v1/endpoints/{self.plant}/mes").get("last_error") or ""))

    def logged(self, count=1):
        def read():
            found = self.cluster.get(f"/v1/messages?plant={self.plant}&endpoint=mes")["items"]
            return len(found) >= count and found

        return json.dumps([self.cluster.get(f"/v1/messages/{one['id']}") for one in eventually("it is logged", read)])

    def checks(self):
        return {one["name"]: one for one in self.cluster.request("POST", f"{self.path}/test", {}).json["checks"]}

    def assert_nowhere(self, *texts):
        """The journal and the message log are compressed, so they are read through the API."""
        shown = self.logged() + json.dumps([self.cluster.get(f"/v1/{what}") for what in (
            f"deadletters?plant={self.plant}", f"endpoints/{self.plant}/mes")])
        shown += self.cluster.live.log.read_text(errors="replace")  # with --dev, it has the traffic too
        for text in texts:
            self.assertNotIn(text, shown)


class Soap11(OnAPlant):
    version, media_type = "soap", "text/xml"

    def setUp(self):
        super().setUp()
        port, log = free_port(), pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "log"
        script = pathlib.Path(__file__).with_name("soap_lims.py")
        server = launch(["/usr/bin/python3", "-B", script, port, self.version, PASSWORD], log)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.url = f"http://127.0.0.1:{port}"
        eventually("spyne has started", self.lims)

    def lims(self, path="/state"):
        with contextlib.suppress(urllib.error.URLError):
            return json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.url + path))

    def start(self, secret="lims"):
        self.connect(lims_mapping(self.version, secret), url=self.url, mapping_secrets=[secret], settle_ms="100")

    def test_holds_share_a_logon_that_is_renewed_once_and_closed(self):
        self.start()
        for hold in [self.hold("a & <b>") for _ in range(4)]:
            self.enforced(hold)
        self.assertEqual(self.lims("/expire")["logons"], 1)
        for hold in [self.hold() for _ in range(4)]:
            self.enforced(hold)
        state = self.lims()
        self.assertEqual(state["logons"], 2)
        self.assertEqual(sorted((one["lot"], one["reason"]) for one in state["holds"]),
                         [(f"L{n}", "a & <b>" if n <= 4 else "burrs") for n in range(1, 9)])
        self.assertEqual({one.split(";")[0] for one in state["types"]}, {self.media_type})
        self.assertIn("Token expired", self.logged(8))
        self.assert_nowhere("HUSH", *(token[:24] for token in state["tokens"]))
        self.cluster.request("DELETE", self.path)
        eventually("it has logged off", lambda: not self.lims()["open"])

    def test_a_fault_of_the_sender_and_a_refusal_are_rejections(self):
        self.start()
        holds = [self.hold("unknown lot"), self.hold("closed period")]
        letters = self.dead_letters(2)
        self.assertIn("rejected: There is no lot L1", letters)
        self.assertIn("rejected: The period is closed", letters)
        self.assertNotIn("enforced", map(self.status, holds))
        self.assert_nowhere(self.lims()["tokens"][0][:24])

    def test_a_fault_of_the_server_is_looked_up_and_not_sent_again(self):
        self.start()
        self.enforced(self.hold("crash"))
        self.assertEqual(len(self.lims()["holds"]), 1)
        self.assertIn("The database has gone away", self.logged(2))

    def test_a_refused_logon_pauses_and_makes_no_dead_letter(self):
        self.start("wrong")
        holds = [self.hold() for _ in range(8)]
        self.until_error("The logon is refused")
        self.assertLessEqual(self.lims()["refused"], 3)  # the third pause lasts two minutes
        self.assertEqual(self.cluster.get(f"/v1/deadletters?plant={self.plant}")["items"], [])
        self.assertEqual(self.checks()["logon"]["result"], "failed")
        self.assert_nowhere("HUSH")
        settings = {"mapping": json.dumps(lims_mapping(self.version)), "mapping_secrets": ["lims"]}
        self.assertEqual(self.cluster.request("PATCH", self.path, {"settings": settings}).status, 200)
        for hold in holds:
            self.enforced(hold)

    def test_the_endpoints_content_type_replaces_that_of_the_format(self):
        own = f"{self.media_type}; charset=utf-8; site=7"
        self.connect(lims_mapping(self.version), url=self.url, mapping_secrets=["lims"], headers=[f"content-type: {own}"])
        self.enforced(self.hold())
        self.assertEqual(set(self.lims()["types"]), {own})  # of two such headers, the server would read the first

    def test_the_endpoint_test_logs_on_and_off(self):
        self.start()
        checks = self.checks()
        self.assertEqual([checks[name]["result"] for name in ("logon", "lookup")], ["passed", "passed"], checks)
        self.assertEqual([one for one in checks.values() if one["result"] in ("failed", "warning")], [])
        self.assertEqual((self.lims()["open"], self.lims()["holds"]), ([], []))


class Soap12(Soap11):
    version, media_type = "soap12", "application/soap+xml"


class Secrets(OnAPlant):
    def test_a_secret_is_escaped_in_each_place_and_shown_in_none(self):
        secret = {"$secret": "lims"}
        rule = {"path": "/holds?key={/millrace/secrets/lims}", "content": "form",
                "headers": {"X-Site": "{/plant}", "X-Pass": {"$encode": secret, "content": "base64"}},
                "body": {"password": secret, "xml": {"$encode": {"Logon": {"@word": secret}}, "content": "xml"}}}
        stub = self.serve(mapping_of(rule), lambda request: (422, {"detail": f"No: {PASSWORD} in {request.path}"}),
                          mapping_secrets=["lims"])
        self.hold()
        self.assertIn("HTTP 422: No:", self.dead_letters())
        [request] = stub.requests
        form = dict(urllib.parse.parse_qsl(request.body.decode()))
        self.assertEqual([urllib.parse.unquote(request.path.partition("=")[2]), form["password"],
                          xml.etree.ElementTree.fromstring(form["xml"]).get("word"), base64.b64decode(request.headers["x-pass"]).decode()],
                         [PASSWORD] * 4)
        self.assertEqual(request.headers["x-site"], self.plant)
        self.assertEqual(request.headers["content-type"].split(";")[0], "application/x-www-form-urlencoded")
        self.assert_nowhere("HUSH", request.headers["x-pass"])
        preview = self.cluster.request("POST", f"/v1/endpoints/{self.plant}/mes/preview", {"type": PLACE, "data": {}})
        self.assertEqual(preview.json["headers"]["X-Site"], self.plant)
        self.assertNotIn(b"HUSH", preview.body)

    def test_lua_sees_no_secret_that_a_response_echoes(self):
        search = {"name": "lot", "method": "GET", "path": "/lots", "headers": {"X-Who": {"$secret": "key"}}, "document": "/id"}
        write = {"name": "block", "path": "/holds", "body": {"seen": {"$lua": "upper(message.responses.lot.who)"}}}
        stub = self.serve(mapping_of({"requests": [search, write]}), lambda request: (200, {"id": 7, "who": request.headers.get("x-who")}),
                          mapping_secrets=["key"])
        self.enforced(self.hold())
        self.assertEqual((stub.requests[0].headers["x-who"], stub.requests[1].json), ("HUSH-key-2", {"seen": "[SECRET]"}))

    def test_a_secret_must_be_listed(self):
        got = self.add(mapping_of(POST | {"body": {"$secret": "lims"}}), url="http://127.0.0.1:1", mapping_secrets=["key"])
        self.assertIn(b"Add its name to the setting mapping_secrets", got.body)

    def test_a_form_logon_gives_a_token_and_a_cookie_to_deliveries_and_subscriptions(self):
        numbers, sessions = itertools.count(), set()

        def respond(request):
            if request.path == "/auth":
                token, cookie = (f"HUSH-{name}-{next(numbers)}" for name in ("token", "cookie"))
                sessions.add((token, f"route={cookie}"))
                return 200, {"status": "OK", "session": token}, {"Set-Cookie": f"route={cookie}; Path=/"}
            given = request.headers.get("authorization"), request.headers.get("cookie")
            return 200, {"status": "OK" if given in sessions else "NO_SESSION"}

        login = {"path": "/auth", "content": "form", "body": {"password": {"$secret": "key"}}, "token": "/session",
                 "expired": {"/status": "NO_SESSION"}}
        shared = {"login": login, "defaults": {"headers": {"Authorization": "{/login/token}"}, "booked": {"/status": "OK"}}}
        stub = self.serve(mapping_of(POST, **shared), respond, mapping_secrets=["key"])
        self.enforced(self.hold())
        sessions.clear()
        self.enforced(self.hold())
        self.assertEqual([one.path for one in stub.requests], ["/auth", "/holds", "/holds", "/auth", "/holds"])
        self.assertNotIn("authorization", stub.requests[3].headers)
        self.assert_nowhere("HUSH")
        self.cluster.request("DELETE", self.path)
        events = [{"types": ["inventory.batch.received.v1"], "path": "/lots", "content": "xml", "response_content": "json",
                   "body": {"Lot": {"$from": "/actor"}}}]
        other = self.enterContext(Stub(lambda request: (200, {"status": "OK", "session": "HUSH-feed-1"})))
        self.connect({"mapping": "m", "version": 1, "events": events, **shared}, connector="webhook", url=other.url, secrets=["signing"],
                     mapping_secrets=["key"])
        lot = self.hold()
        [sent] = eventually("the event has arrived", lambda: [one for one in other.requests if one.path == "/lots"])
        self.assertEqual((sent.headers["authorization"], xml.etree.ElementTree.fromstring(sent.body).text), ("HUSH-feed-1", lot))


class Outcomes(OnAPlant):
    def responding(self, rule, *responses, **settings):
        """The Nth lot gets the Nth response."""
        return self.serve(mapping_of(POST | rule), lambda request: responses[int(request.json["lot"][1:]) - 1], **settings)

    def test_a_flag_shows_its_reason_and_the_text_false_is_no_error(self):
        self.responding({"error": "/ErrorsExistFlag"}, (200, {"ErrorsExistFlag": "false"}),
                        (200, {"ErrorsExistFlag": True, "Lines": [{"ErrorExplanation": "The lot is unknown."}]}))
        self.enforced(self.hold())
        self.hold()
        self.assertIn("rejected: The lot is unknown.", self.dead_letters())

    def test_a_response_that_meets_no_condition_is_unknown(self):
        self.responding({"booked": {"/state": "done"}}, (200, {"state": "later"}))
        hold = self.hold()
        self.until_error("meets none of the mapping's conditions (it has \"later\" at /state)")
        self.assertNotEqual(self.status(hold), "enforced")

    def test_a_rule_that_only_queues_books_no_other_response(self):
        self.responding({"accepted": {"/state": "queued"}}, (200, {"state": "failed"}))
        hold = self.hold()
        self.until_error("meets none of the mapping's conditions")
        self.assertNotEqual(self.status(hold), "enforced")

    def test_a_posting_whose_response_meets_no_condition_is_not_repeated(self):
        stub = self.serve(mapping_of({"path": "/postings", "body": {}, "booked": {"/jbo": "J"}}), lambda request: (202, {"job": "J"}))
        self.must("erp", "orders/O/create", {"material": "M", "quantity": "1", "unit": "EA"})
        self.must("erp", "orders/O/release", {})
        letter = self.dead_letters()
        self.assertIn("outcome unknown: HTTP 202 that meets none of the mapping's conditions (it has nothing at /jbo)", letter)
        self.assertEqual(len(stub.requests), 1)

    def test_conditions_read_repeated_elements_and_those_with_attributes(self):
        def rows(*types):
            return 200, "<R>" + "".join(f'<Row><Type code="1">{one}</Type><Text>text {one}</Text></Row>' for one in types) + "</R>"

        rule = {"response_content": "xml", "booked": {"/R/Row/Type": ["S", "W"]}, "rejected": {"/R/Row/Type": "E"}, "reason": "/R/Row/Text"}
        self.responding(rule, rows("S"), rows("S", "W"), rows("S", "E"), rows("S", "A"))
        self.enforced(self.hold())
        self.enforced(self.hold())
        self.hold()
        self.assertIn("rejected: text S; text E", self.dead_letters())
        self.hold()
        self.until_error('it has "A" at /R/Row/Type')

    def test_an_error_and_a_document_may_be_in_repeated_elements(self):
        rule = {"response_content": "xml", "error": "/R/Row/Error", "document": "/R/Number"}
        self.responding(rule, (200, '<R><Number year="2027">N-1</Number><Row><Error/></Row><Row><Error/></Row></R>'),
                        (200, "<R><Row><Error/></Row><Row><Error>No such lot</Error></Row></R>"))
        self.enforced(self.hold())
        self.assertIn("N-1", json.dumps(self.cluster.state(self.plant, "holds/L1")))
        self.hold()
        self.assertIn("rejected: No such lot", self.dead_letters())

    def test_a_condition_judges_an_error_status_only_if_it_names_statuses(self):
        rule = {"booked": {"/millrace/status": [201, 409], "/millrace/headers/X-Result": "held"}, "document": "/millrace/headers/Location",
                "rejected": {"$lua": "message.code ~= nil"}, "reason": "{/code}: {/why}"}
        self.responding(rule, (409, {}, {"x-result": "held", "Location": "/holds/7"}), (200, {"code": 4, "why": "closed"}),
                        (500, {"code": 9}))
        self.enforced(self.hold())
        self.assertIn("/holds/7", json.dumps(self.cluster.state(self.plant, "holds/L1")))
        self.hold()
        self.assertIn("rejected: 4: closed", self.dead_letters())
        self.hold()
        self.until_error("HTTP 500")

    def test_xml_and_a_document_inside_it_are_read_before_the_conditions(self):
        rule = {"response_content": "xml", "decode": {"/R/Json": "json"}, "error": "/R/Code", "document": "/R/Json/number"}
        self.responding(rule, (200, '<R><Code>0</Code><Json>{"number": "N-1"}</Json></R>'), (200, "<R><Code>0</Code><Json>"))
        self.enforced(self.hold())
        self.assertIn("N-1", json.dumps(self.cluster.state(self.plant, "holds/L1")))
        self.hold()
        self.until_error("with a body that cannot be read")

    def test_a_lookup_does_not_turn_a_queued_message_into_a_booking(self):
        results = []

        def respond(request):
            if request.method == "POST":
                return None  # the response is lost
            return 200, {"ticket": "T-1"} if request.path.startswith("/queue?") else {"state": results[0] if results else "queued"}

        rule = {"lookup": {"path": "/queue?reference={/millrace/reference}", "document": "/ticket"},
                "result": {"path": "/queue/{/millrace/ticket}", "booked": {"/state": "done"}}}
        stub = self.serve(mapping_of(POST | rule), respond)
        hold = self.hold()
        eventually("it asks for the result", lambda: stub.requests and stub.requests[-1].path == "/queue/T-1")
        self.assertNotEqual(self.status(hold), "enforced")
        results.append("done")
        self.enforced(hold)
        self.assertEqual([one.method for one in stub.requests].count("POST"), 1)

    def test_the_endpoint_test_releases_a_hold_that_is_only_accepted(self):
        stub = self.serve(mapping_of({"path": "/queue", "body": {"type": {"$from": "/type"}}, "accepted": {}}), lambda _: (200, {}))
        report = self.cluster.request("POST", f"{self.path}/test", {"allow_writes": True}).json
        self.assertTrue(report["passed"], report)
        self.assertEqual([one.json["type"] for one in stub.requests if one.method == "POST"], [PLACE, "quality.hold.lift.v1"])

    def test_a_replay_names_the_element_that_differs(self):
        def mapping(state):
            return mapping_of({"content": "xml", "body": {"Hold": {"Lot": LOT, "State": state}}, "booked": {"/Result": state}})

        self.serve(mapping("Q"), lambda _: (200, "<Result>Q</Result>"))
        self.enforced(self.hold())
        self.logged()
        report = self.cluster.request("POST", f"{self.path}/replay", {"mapping": mapping("S")}).json
        self.assertEqual(report["items"][0]["changes"], [{"pointer": "/body/Hold/State", "before": "Q", "after": "S"}])
        self.assertEqual(report["incomplete"], ["a replay cannot check the change of /deliveries/*/booked"])

    def test_an_endpoint_refuses_what_its_transport_cannot_do(self):
        url, folder = "http://127.0.0.1:1", self.enterContext(tempfile.TemporaryDirectory())
        self.assertIn(b"/deliveries/*/content", self.add(mapping_of(POST | {"content": "xml"}), url=url, batch="5").body)
        self.assertIn(b"only the sql connector", self.add(mapping_of({"sql": "DELETE FROM t"}), url=url).body)
        asking = mapping_of(POST | {"result": {"path": "/r", "booked": {"/a": 1}}})
        self.assertIn(b"/deliveries/*/result", self.add(asking, "file", output_directory=folder).body)


class BeforeTheUpgradeIsFinished(OnAPlant):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(program=PREVIOUS, env=SECRETS))

    def test_what_older_nodes_cannot_load_is_refused(self):
        url, folder = "http://127.0.0.1:1", self.enterContext(tempfile.TemporaryDirectory())
        for new in ({"content": "xml"}, {"booked": {"/a": 1}}, {"body": {"$encode": {}, "content": "json"}},
                    {"lookup": {"path": "", "document": "/a", "headers": {"A": "b"}}}):
            self.assertIn(b"upgrade --finish", self.add(mapping_of(POST | new), url=url).body, new)
        self.assertIn(b"upgrade --finish", self.add(mapping_of(POST), url=url, mapping_secrets=["key"]).body)
        events = {"mapping": "m", "version": 1, "events": [{"types": ["inventory.*"], "body": {}}]}
        self.assertIn(b"upgrade --finish", self.add(events, "file_feed", output_directory=folder).body)
        self.connect(mapping_of(POST | {"body": {"content": "a", "headers": "b"}}), url=url)


class Offline(unittest.TestCase):
    def call(self, verb, *contents):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for number, content in enumerate(contents):
            (folder / str(number)).write_text(json.dumps(content))
        options = ["--system", "mes"] if verb == "check" else []
        return run("mapping", verb, *(folder / str(number) for number in range(len(contents))), *options)

    def test_an_error_names_its_place(self):
        statement = {"name": "a", "sql": "DELETE FROM t"}
        for mapping, place in (
            (mapping_of(POST | {"content": "yaml"}), "/deliveries/*/content"),
            (mapping_of(POST | {"headers": {"A B": "c"}}), "/deliveries/*/headers/A B"),
            (mapping_of(POST | {"rejected": {}}), "/deliveries/*/rejected"),
            (mapping_of(POST | {"reason": "text"}), "/deliveries/*/reason"),
            (mapping_of(POST | {"result": {"path": "/r"}}), "/deliveries/*/result/booked"),
            (mapping_of(POST | {"result_within_s": 0}), "/deliveries/*/result_within_s"),
            (mapping_of(POST | {"on_stored": "yes"}), "/deliveries/*/on_stored"),
            (mapping_of(POST | {"ticket": {"$secret": "a"}}), "/deliveries/*/ticket/$secret"),
            (mapping_of(POST | {"when": {"/millrace/secrets/a": "b"}}), "/deliveries/*/when"),
            (mapping_of(POST | {"sql": "DELETE FROM t"}), "/deliveries/*/path"),
            (mapping_of({"requests": [statement, POST | {"name": "b"}]}), "/deliveries/*/requests/1/sql"),
            (mapping_of(POST, login={"path": "/in", "token": "token"}), "/login/token"),
            (mapping_of(POST, login={"path": "/in", "logout": {"path": "out"}}), "/login/logout/path"),
        ):
            got = self.call("check", mapping)
            self.assertNotEqual(got.returncode, 0, place)
            self.assertIn(place, got.stdout + got.stderr)

    def test_a_trial_shows_the_envelope_without_secrets_or_warnings(self):
        mapping = lims_mapping("soap")
        self.assertEqual(self.call("check", mapping).stdout, "No faults found.\n")
        got = self.call("try", mapping, {"type": PLACE, "data": {"batch": "A&B", "reason": "burrs"}})
        self.assertIn("<token>[hidden]</token><lot>A&amp;B</lot>", got.stdout)
        self.assertIn("SOAPAction", got.stdout)


if __name__ == "__main__":
    unittest.main()
