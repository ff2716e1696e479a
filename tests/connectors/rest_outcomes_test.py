"""What Millrace reports, and what the other system ends up with, for each kind of HTTP response.

One node serves all tests. Each has its own plant and stub, bound by [[endpoints]] in the node's file.
"""

import base64
import json
import pathlib
import ssl
import subprocess
import tempfile
import threading
import time
import unittest

from millrace_cluster import ROOT, Cluster, eventually
from rest_erp import MATERIAL, Erp

BOOKED = 201, {"document": "D-1"}
REPORT = {"kind": "confirmation", "report": "C-1"}


def endpoint(mapping="erp_simulator", **settings):
    """In the settings, {url} and {port} are the test's stub, {pem} a key with its certificate, {secret} a password file."""

    def decorate(test):
        test.settings = {"system": "erp", "url": "{url}", "mapping": f"{ROOT}/config/mappings/{mapping}.json"} | settings
        if not mapping:
            del test.settings["mapping"]
        return test

    return decorate


def basic(credentials):
    return "Basic " + base64.b64encode(credentials.encode()).decode()


class Outcomes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pem = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "both.pem"
        command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout -"
        cls.pem.write_bytes(subprocess.run(command.split(), check=True, capture_output=True).stdout)
        secret = cls.pem.with_name("secret")
        secret.touch(0o600)
        secret.write_text("p:w\n")
        cls.plants, toml = {}, ""
        for number, name in enumerate(unittest.defaultTestLoader.getTestCaseNames(cls)):
            erp, settings = cls.enterClassContext(Erp()), {"plant": f"p{number}"} | getattr(cls, name).settings
            cls.plants[name] = settings["plant"], erp
            lines = "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items())
            toml += "[[endpoints]]\n" + lines.format(url=erp.url, port=erp.server.server_port, pem=cls.pem, secret=secret)
        cls.cluster = cls.enterClassContext(Cluster(settings=toml))

    def setUp(self):
        self.plant, self.erp = self.plants[self._testMethodName]
        self.answer(*BOOKED)
        self.cluster.commission(self.plant, "Asia/Tokyo")
        self.must("erp", "materials/M/define", MATERIAL)
        self.must("erp", "batches/B/receive", {"material": "M", "quantity": "100", "unit": "EA", "erp_id": "L1"})

    def answer(self, *response):
        self.erp.respond = lambda _: response or None

    def must(self, system, path, body=None):
        return self.cluster.must(system, self.plant, path, body)

    def confirm(self, order=1, report="C-1", **more):
        if report == "C-1":
            self.must("erp", f"orders/{order}/create", {"material": "M", "quantity": "10", "unit": "EA"})
            self.must("erp", f"orders/{order}/release")
        body = {"confirmation": report, "operation": "0010", "yield": "1", "unit": "EA"}
        self.must("mes", f"orders/{order}/confirm-operation", body | more)

    def hold(self):
        self.must("qms", "batches/B/place-hold", {"hold": "H", "type": "quality", "reason": "x"})

    def enforced(self):
        return self.cluster.state(self.plant, "holds/H").get("status") == "enforced"

    def posting(self, order=1, report="C-1"):
        page = self.cluster.get(f"/v1/plants/{self.plant}/production-confirmations/{order}/transactions") or {"items": []}
        return next((item["row"] for item in page["items"] if item["row"]["report"] == report), {})

    def until(self, status, order=1, report="C-1"):
        eventually(f"{report} is {status}", lambda: self.posting(order, report).get("status") == status)
        return self.posting(order, report)

    def outbox(self, field):
        return (self.cluster.get(f"/v1/endpoints/{self.plant}/erp") or {}).get(field)

    def until_error(self, text):
        eventually(f"the endpoint reports {text}", lambda: text in (self.outbox("last_error") or ""))

    def keys(self):
        return [request.headers["idempotency-key"] for request in self.erp.requests]

    @endpoint()
    def test_success_without_the_document_is_not_booked(self):
        self.answer(200, "<html>Please sign in</html>")
        self.confirm()
        self.hold()
        eventually("both were sent twice", lambda: sum(self.keys().count(key) > 1 for key in set(self.keys())) == 2)
        self.assertEqual((self.posting()["status"], self.enforced()), ("sent", False))
        self.answer(*BOOKED)
        self.assertEqual(self.until("posted")["document"], "D-1")
        eventually("the hold is enforced", self.enforced)

    @endpoint(system="wms")
    def test_unreadable_response_is_not_booked_when_only_an_error_is_mapped(self):
        mapping = {"mapping": "m", "version": 1, "deliveries": {"*": {"path": "", "body": {}, "error": "/error"}}}
        settings = {"url": self.erp.url, "mapping": json.dumps(mapping)}
        self.must("ops", "endpoints", {"name": "erp", "system": "erp", "connector": "rest", "settings": settings})
        self.answer(200, "<html>Please sign in</html>")
        self.confirm()
        self.until_error("not valid JSON")
        self.answer(200, "ok")
        self.until("posted")

    @endpoint()
    def test_correction_takes_the_place_of_the_dead_letter(self):
        self.answer(200, {"error": {"message": "period closed"}})
        self.confirm(occurred_at="2020-12-01T07:30:00+09:00")
        self.assertEqual(self.until("refused")["reason"], "HTTP 200 rejected: period closed")
        self.confirm(report="C-2", posting_date="2021-01-02")
        self.until("sent", report="C-2")
        self.answer(*BOOKED)
        self.must("erp", "production-confirmations/1/correct", REPORT | {"posting_date": "2021-01-01", "reason": "new period"})
        self.until("posted", report="C-2")
        self.assertEqual([r.json["BUDAT"] for r in self.erp.requests], ["2020-12-01", "2021-01-01", "2021-01-02"])
        self.assertEqual((len(set(self.keys())), self.outbox("dead")), (3, 0))

    @endpoint()
    def test_cancelling_removes_the_dead_letter(self):
        self.erp.respond = lambda request: (422, {}) if request.json["RUECK"] == "C-1" else BOOKED
        self.confirm()
        self.confirm(report="C-2")
        self.until("refused")
        self.must("erp", "production-confirmations/1/cancel", REPORT | {"reason": "booked by hand"})
        self.until("posted", report="C-2")
        self.assertEqual((len(self.erp.requests), self.outbox("dead")), (2, 0))

    @endpoint()
    def test_202_waits_for_the_report(self):
        self.answer(202, {})
        self.confirm()
        eventually("the delivery has left the outbox", lambda: self.outbox("acknowledged"))
        self.assertEqual(self.posting()["status"], "sent")
        self.must("erp", "production-confirmations/1/report-posting", REPORT | {"status": "refused"})
        self.answer(*BOOKED)
        self.must("erp", "production-confirmations/1/correct", REPORT | {"reason": "again"})
        self.until("posted")

    @endpoint(None)
    def test_a_stated_failure_is_not_booked_without_a_mapping(self):
        failures = (({"success": False, "error": "locked"}, "locked"), ({"Success": "false"}, "Success is false"),
                    ({"ok": False, "message": "closed"}, "closed"), ({"status": "ERROR"}, "status is ERROR"),
                    ({"error": {"message": "no stock"}}, "no stock"), ({"errors": ["late"]}, '["late"]'))
        for order, (body, reason) in enumerate(failures, 1):
            self.answer(200, body)
            self.confirm(order)
            self.assertEqual(self.until("refused", order)["reason"], f"HTTP 200 rejected: {reason}")
        self.hold()
        eventually("the hold is a dead letter", lambda: self.outbox("dead") == len(failures) + 1)
        self.assertFalse(self.enforced())

    @endpoint(None)
    def test_an_ordinary_response_is_booked_without_a_mapping(self):
        for order, body in enumerate(("", "ok", {}, [], {"success": True, "error": "none"}, {"error": None, "errors": []},
                                      {"status": "blocked", "data": {"ok": False}}), 1):
            self.answer(200, body)
            self.confirm(order)
            self.until("posted", order)

    @endpoint(None)
    def test_erp_refuses_after_a_202_without_a_mapping(self):
        self.answer(202, "")
        self.confirm()
        self.assertIn("HTTP 202", self.until("posted")["reason"])
        self.must("erp", "production-confirmations/1/report-posting", REPORT | {"status": "refused"})
        self.assertEqual(self.posting()["status"], "refused")
        self.answer(*BOOKED)
        self.must("erp", "production-confirmations/1/correct", REPORT | {"reason": "again"})
        self.assertEqual(self.until("posted")["document"], "D-1")

    @endpoint()
    def test_retried_posting_cannot_be_corrected_or_cancelled(self):
        self.answer(422, {})
        self.confirm()
        self.until("refused")
        self.answer(423, {})
        body = self.cluster.get(f"/v1/deadletters?plant={self.plant}")["items"][0]["body"]
        body["confirmation"]["posting_date"] = "2021-01-01"
        self.assertEqual(self.cluster.request("POST", f"/v1/deadletters/{self.plant}~1/retry", {"body": body}).status, 200)
        self.assertEqual(self.posting()["status"], "sent")
        for command in ("correct", "cancel"):
            got = self.cluster.command("erp", self.plant, f"production-confirmations/1/{command}", REPORT | {"reason": "x"})
            self.assertEqual(got.json["code"], "production_confirmation.not_refused")
        self.answer(422, {})
        self.until("refused")
        self.assertEqual(self.erp.requests[-1].json["BUDAT"], "2021-01-01")
        self.answer(*BOOKED)
        self.must("erp", "production-confirmations/1/correct", REPORT | {"posting_date": "2021-02-01", "reason": "x"})
        self.until("posted")
        self.assertEqual(self.erp.requests[-1].json["BUDAT"], "2021-02-01")

    @endpoint()
    def test_posting_booked_by_hand_leaves_the_middle_of_the_queue(self):
        self.answer(423, {})
        for report in ("C-1", "C-2", "C-3"):
            self.confirm(report=report)
        self.until("sent", report="C-3")
        self.must("erp", "production-confirmations/1/report-posting", REPORT | {"report": "C-2", "status": "posted"})
        self.answer(*BOOKED)
        self.until("posted", report="C-3")
        self.assertEqual({request.json["RUECK"] for request in self.erp.requests}, {"C-1", "C-3"})

    @endpoint()
    def test_movements_carry_the_type_lot_and_date_that_the_erp_posts_by(self):
        def sent(movement):
            bodies = eventually(movement, lambda: [r.json for r in self.erp.requests if r.json.get("BWART") == movement])
            return bodies[0]["CHARG"], bodies[0].get("BUDAT")

        one = {"quantity": "1", "unit": "EA"}
        self.must("erp", "batches/R/receive", one | {"material": "M", "stock": "returns"})
        self.must("wms", "batches/R/transfer-stock", one | {"from_stock": "returns", "to_stock": "unrestricted"})
        self.assertEqual(sent("453")[0], "R")
        self.must("wms", "batches/B/post-movement", one | {"posting": "S", "movement": "551", "posting_date": "2020-11-30"})
        self.assertEqual(sent("551"), ("L1", "2020-11-30"))
        self.confirm()
        consumption = {"report": "G", "material": "M", "batch": "B", "occurred_at": "2020-11-30T22:30:00Z"}
        self.must("mes", "orders/1/report-consumption", one | consumption)
        self.assertEqual(sent("261"), ("L1", "2020-12-01"))

    @endpoint()
    def test_slow_system_gets_one_request(self):
        self.erp.respond = lambda _: time.sleep(6) or BOOKED
        self.confirm()
        self.until("posted")
        self.assertEqual(len(self.erp.requests), 1)

    @endpoint(timeout_ms=1000)
    def test_409_after_a_timeout_is_retried_under_the_same_key(self):
        done = threading.Event()
        self.addCleanup(done.set)
        self.erp.respond = lambda _: done.wait() and None if len(self.erp.requests) == 1 else (409, {})
        self.confirm()
        self.until_error("HTTP 409")
        self.answer(*BOOKED)
        self.until("posted")
        self.assertEqual(len(set(self.keys())), 1)

    @endpoint()
    def test_rejected_repeat_is_unknown_until_the_erp_reports(self):
        self.erp.respond = lambda _: None if len(self.erp.requests) == 1 else (400, {"detail": "already confirmed"})
        self.confirm()
        eventually("the outcome is unknown", lambda: self.posting().get("outcome_unknown"))
        self.assertEqual(self.posting()["status"], "sent")
        correction = self.cluster.command("erp", self.plant, "production-confirmations/1/correct", REPORT | {"reason": "x"})
        self.assertIn("may have booked", correction.json["detail"])
        self.must("erp", "production-confirmations/1/report-posting", REPORT | {"status": "posted", "document": "D-9"})
        self.assertEqual((self.posting()["document"], self.outbox("dead")), ("D-9", 0))

    @endpoint(on_unknown="stop")
    def test_only_an_operator_resends_when_told_to_stop(self):
        self.answer()
        self.confirm()
        eventually("the outcome is unknown", lambda: self.posting().get("outcome_unknown"))
        self.assertEqual(len(self.erp.requests), 1)
        self.answer(*BOOKED)
        self.cluster.request("POST", f"/v1/deadletters/{self.plant}~1/retry", {})
        self.until("posted")

    @endpoint("rest_example", settle_ms=600_000)
    def test_request_that_is_still_running_is_not_sent_again(self):
        self.erp.respond = lambda request: (504, "") if request.method == "POST" else self.erp.handle(request)
        self.confirm()
        self.until_error("not booked so far")
        self.erp.handle(self.erp.requests[0])
        self.until("posted")
        self.assertEqual([request.method for request in self.erp.requests].count("POST"), 1)

    @endpoint()
    def test_failures_of_the_endpoint_make_no_dead_letters(self):
        for order, status in enumerate((401, 403, 404, 423), 1):
            self.answer(status, {})
            self.confirm(order)
            self.until_error(f"HTTP {status}")
            eventually("the breaker opens", lambda: status == 423 or self.outbox("breaker") == "open")
            self.answer(*BOOKED)
            self.until("posted", order)
        self.assertIn(f"plant={self.plant} alarm=endpoint.failing", self.cluster.live.log.read_text())

    @endpoint()
    def test_404_for_one_message_is_a_rejection(self):
        self.erp.respond = lambda request: (404, {}) if int(request.json["AUFNR"]) == 1 else BOOKED
        self.confirm()
        self.until_error("HTTP 404")
        for order in range(2, 5):
            self.confirm(order)
            self.until("posted", order)
        self.until("refused")

    @endpoint()
    def test_only_holds_leave_before_retry_after(self):
        self.answer(429, {}, {"Retry-After": "3000"})
        self.confirm()
        self.until_error("HTTP 429")
        self.answer(*BOOKED)
        self.confirm(2)
        self.until("sent", 2)
        self.hold()
        eventually("the hold is enforced", self.enforced)
        self.assertEqual([request.path for request in self.erp.requests], ["/api/confirmations", "/api/stock-blocks"])
        self.assertEqual(self.erp.requests[1].json["CHARG"], "L1")

    @endpoint(rate_per_s=2)
    def test_rate(self):
        start = time.monotonic()
        for order in range(1, 5):
            self.confirm(order)
        eventually("all are booked", lambda: self.outbox("acknowledged") == 4)
        self.assertGreater(time.monotonic() - start, 1.3)

    @endpoint(plant="a.b", url="{url}/base/?sap-client=100", quote_idempotency_key=True, username="mill", password_file="{secret}")
    def test_query_ids_and_basic_authentication(self):
        self.confirm()
        self.until("posted")
        request = self.erp.requests[0]
        self.assertEqual(request.path, "/base/api/confirmations?sap-client=100")
        # External systems store this key, so no later version may derive another one.
        self.assertEqual((request.headers["webhook-id"], self.keys()), ("msg_a%2Eb_F3JMHHY7YCFMJT9R4", ['"msg_a.b_F3JMHHY7YCFMJT9R4"']))
        self.assertEqual(request.headers["authorization"], basic("mill:p:w"))

    @endpoint(username="mill", password_file="{secret}")
    def test_a_refused_password_is_not_repeated_at_once(self):
        times = []

        def respond(_):
            times.append(time.monotonic())
            return (401, {}) if len(times) == 1 else BOOKED

        self.erp.respond = respond
        self.confirm()
        self.until("posted")
        self.assertGreaterEqual(times[1] - times[0], 2)  # a slow machine only lengthens this

    @endpoint(token_url="{url}/token", client_id="mill", client_secret_file="{secret}", csrf_path="/csrf")
    def test_oauth2_and_csrf_tokens_are_reused_and_renewed(self):
        def respond(request):
            if request.path == "/token":
                valid = (request.headers["authorization"], request.body) == (basic("mill:p%3Aw"), b"grant_type=client_credentials")
                return (200, {"access_token": token, "expires_in": 3600}) if valid else (401, {})
            if request.headers["authorization"] != f"Bearer {token}":
                return 401, {}
            if request.headers["x-csrf-token"] == "Fetch":
                return 200, {}, {"X-CSRF-Token": "c", "Set-Cookie": "session=1; Path=/"}
            return BOOKED if (request.headers["x-csrf-token"], request.headers["cookie"]) == ("c", "session=1") else (403, {})

        self.erp.respond = respond
        for order, token in enumerate(("first", "first", "second"), 1):
            self.confirm(order)
            self.until("posted", order)
        self.assertEqual(([request.path for request in self.erp.requests].count("/token"), self.outbox("failures")), (2, 0))

    @endpoint(proxy="{url}", proxy_username="u", proxy_password_file="{secret}")
    def test_forward_proxy(self):
        self.confirm()
        self.until("posted")
        request = self.erp.requests[0]
        self.assertEqual((request.path, request.headers["proxy-authorization"]), (f"{self.erp.url}/api/confirmations", basic("u:p:w")))

    @endpoint(url="https://127.0.0.1:{port}", ca_file="{pem}", client_cert_file="{pem}", client_key_file="{pem}")
    def test_client_certificate(self):
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.pem)
        tls.load_cert_chain(self.pem)
        tls.verify_mode = ssl.CERT_REQUIRED
        self.erp.server.socket = tls.wrap_socket(self.erp.server.socket, server_side=True)
        self.confirm()
        self.assertEqual(self.until("posted")["document"], "D-1")

    @endpoint(system="wms")
    def test_report_says_that_no_erp_was_notified(self):
        self.confirm()
        self.assertIn("none was notified", json.dumps(self.cluster.get(f"/v1/plants/{self.plant}/orders/1/confirmations")))

    @endpoint("chat_webhook", system="ops", url="{url}/T/B/X?sig=hidden")
    def test_chat_gets_escaped_text_at_the_exact_url(self):
        self.erp.respond = lambda request: (500, f"Cannot POST {request.path}") if len(self.erp.requests) == 1 else (200, "ok")
        self.must("qms", "nonconformances/N/raise", {"title": "gap <0.2 mm & burr >1 mm <!channel>"})
        eventually("the alert is sent again", lambda: len(self.erp.requests) == 2)
        self.assertEqual(self.erp.requests[1].path, "/T/B/X?sig=hidden")
        self.assertIn("gap &lt;0.2 mm &amp; burr &gt;1 mm &lt;!channel&gt;", self.erp.requests[1].json["text"])
        self.assertNotIn("hidden", self.cluster.live.log.read_text())


if __name__ == "__main__":
    unittest.main()
