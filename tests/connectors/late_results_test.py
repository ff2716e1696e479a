"""An ERP that only queues a message. Its result comes by a pushed record or on request, also after the leader is killed."""

import json
import threading
import unittest

from millrace_cluster import Stub, eventually, run
from plant_steps import PlantSteps

SEND = {"path": "/queue", "document": "/ticket", "accepted": {},
        "body": {"type": {"$from": "/type"}, "ref": {"$from": "/millrace/short_reference"}}}
ASK = {"path": "/queue/{/millrace/ticket}", "booked": {"/state": "done"}, "rejected": {"/state": "failed"},
       "document": "/number", "reason": "/text"}
SETTLE = {"reference": "{/ref}", "outcome": {"$from": "/code", "table": "codes"}, "document": "{/doc}", "reason": "{/text}"}


def mapping(settle=SETTLE, **rule):
    return json.dumps({"mapping": "queue", "version": 1, "tables": {"codes": {"53": "booked", "51": "rejected", "64": "open"}},
                       "deliveries": {"*": SEND | rule}, "inbound": {"rules": [{"settle": settle}]}})


class Queue(Stub):
    """It ignores Idempotency-Key, so every POST is another message."""

    def __init__(self):
        self.messages, self.results, self.responding = [], {}, threading.Event()
        self.responding.set()
        super().__init__(self.handle)

    def handle(self, request):
        if request.method != "POST":
            return self.results.get(request.path.rpartition("/")[2], (200, {"state": "queued"}))
        message = request.json | {"ticket": f"T-{len(self.messages) + 1}"}
        self.messages.append(message)
        self.responding.wait()
        return 202, {"ticket": message["ticket"]}


class LateResults(PlantSteps, unittest.TestCase):
    @classmethod
    def connect(cls):
        cls.erp = cls.keep(Queue())
        cls.define()
        cls.add_endpoint("rest", url=cls.erp.url, mapping=mapping())

    def setUp(self):
        super().setUp()
        self.use(mapping())
        self.seen = len(self.erp.messages)

    def use(self, text):
        got = self.cluster.request("PATCH", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}", {"settings": {"mapping": text}})
        self.assertLess(got.status, 300, got)

    def sent(self, count):
        eventually(f"the ERP has {count} messages", lambda: len(self.erp.messages) >= self.seen + count)
        self.assertEqual(len(self.erp.messages), self.seen + count, self.erp.messages[self.seen:])
        return self.erp.messages[-1]

    def accepted(self, message):
        path = f"/v1/deliveries?plant={self.plant}&state=accepted"
        return eventually("it is accepted", lambda: [d for d in self.cluster.get(path)["items"] if d["document"] == message["ticket"]])[0]

    def confirm(self, report="C-1"):
        self.released(self.name)
        self.must("mes", f"orders/{self.name}/confirm-operation", confirmation=report, operation="0010", **{"yield": "1"})

    def posting(self, report="C-1"):
        page = self.cluster.get(f"/v1/plants/{self.plant}/production-confirmations/{self.name}/transactions") or {"items": []}
        return next((item["row"] for item in page["items"] if item["row"]["report"] == report), {})

    def until(self, status, report="C-1"):
        eventually(f"{report} is {status}", lambda: self.posting(report).get("status") == status)
        return self.posting(report)

    def push(self, ref, code="53", **more):
        follower = next(node for node in self.cluster.nodes if node.running and node is not self.cluster.leader(self.plant))
        got = follower.request("POST", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}/records", {"ref": ref, "code": code} | more)
        return got.json["records"][0]["status"]

    def cli(self, *words):
        return run(*words, "--url", self.cluster.url)

    def test_new_leader_waits_for_the_pushed_result(self):
        self.confirm()
        first = self.sent(1)
        self.accepted(first)
        self.confirm("C-2")
        self.kill_leader()
        self.assertEqual(self.accepted(first)["state"], "accepted")
        self.assertEqual(self.push(first["ref"], "64"), "filtered")
        self.assertEqual(self.posting()["status"], "sent")
        self.assertEqual(self.push(first["ref"], doc="D-1"), "committed")
        self.assertEqual(self.until("posted")["document"], "D-1")
        second = self.sent(2)
        self.assertNotEqual(second["ref"], first["ref"])
        self.assertEqual(self.push(first["ref"], doc="D-1", text="once more"), "duplicate")
        self.assertEqual(self.push(first["ref"], "51"), "rejected")
        self.expect_rejected("booked before")
        self.accepted(second)
        self.assertEqual(self.push(second["ticket"]), "committed")
        self.assertEqual(self.until("posted", "C-2")["document"], second["ticket"])

    def test_new_leader_only_asks(self):
        self.use(mapping(result=ASK))
        self.confirm()
        message = self.sent(1)
        self.accepted(message)
        self.erp.results[message["ticket"]] = 404, {}
        self.kill_leader()
        eventually("the failed question is shown", lambda: "404" in self.accepted(message).get("last_error", ""))
        self.erp.results[message["ticket"]] = 200, {"state": "done", "number": "D-7"}
        self.assertEqual(self.until("posted")["document"], "D-7")
        self.sent(1)

    def test_rejection_refuses_the_posting_until_the_erp_books_it(self):
        self.confirm()
        message = self.sent(1)
        self.accepted(message)
        self.assertEqual(self.push(message["ticket"], "51", text="period closed"), "committed")
        self.assertEqual(self.until("refused")["reason"], "period closed")
        self.dead_letter("period closed")
        self.assertEqual(self.push(message["ticket"], doc="D-2"), "committed")
        self.assertEqual(self.until("posted")["document"], "D-2")
        self.assertEqual(self.cluster.get(f"/v1/deadletters?plant={self.plant}")["items"], [])

    def test_result_that_is_faster_than_the_acceptance(self):
        self.erp.responding.clear()
        self.addCleanup(self.erp.responding.set)
        self.confirm()
        self.assertEqual(self.push(self.sent(1)["ticket"], doc="D-3"), "waiting")
        self.erp.responding.set()
        self.assertEqual(self.until("posted")["document"], "D-3")

    def test_a_record_that_runs_again_settles_no_further_message_with_its_ticket(self):
        self.use(mapping(SETTLE | {"each": "/all", "reference": "{@/ref}"}, ticket=f"{self.name}-{{/data/order}}"))
        self.confirm()
        ticket = {"ticket": f"{self.name}-{self.name}"}
        first = self.accepted(ticket)
        self.confirm("C-2")
        self.assertEqual(self.push("", all=[{"ref": ticket["ticket"]}, {"ref": "nobody"}]), "rejected")
        self.until("posted")
        eventually("the second is accepted", lambda: self.accepted(ticket)["id"] != first["id"])
        [kept] = self.rejected()
        self.cluster.request("POST", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}/rejected/{kept['id']}/retry", {})
        self.expect_rejected("No open message")
        self.assertEqual(self.posting("C-2")["status"], "sent")
        self.assertEqual(self.push("", all=[{"ref": ticket["ticket"]}]), "committed")
        self.until("posted", "C-2")

    def test_result_that_names_nothing(self):
        self.assertEqual(self.push("nobody"), "rejected")
        self.expect_rejected("No open message")
        self.use(mapping(SETTLE | {"on_unknown": "filter"}))
        self.assertEqual(self.push("another sender"), "filtered")
        self.assertIn("/inbound/rules/0/settle/outcome",
                      self.refused_settings("rest", url=self.erp.url, mapping=mapping(SETTLE | {"outcome": "fine"})))

    def test_overdue_result_is_a_finding_for_an_operator(self):
        self.use(mapping(result_within_s=1))
        self.confirm()
        first = self.sent(1)
        delivery = self.accepted(first)
        eventually("the doctor reports it", lambda: "dlq list state=accepted" in self.cli("cluster", "doctor").stdout)
        self.assertIn(first["ticket"], self.cli("dlq", "list", "state=accepted", "--plant", self.plant).stdout)
        self.assertEqual(self.cli("dlq", "retry", delivery["id"]).returncode, 0)
        second = self.sent(2)
        self.assertEqual(second["ref"], first["ref"])
        self.accepted(second)
        self.assertEqual(self.cli("dlq", "discard", delivery["id"]).returncode, 0)
        self.until("cancelled")
        self.assertNotIn("overdue", self.cli("cluster", "doctor").stdout)

    def test_hold_passes_an_accepted_hold_and_is_enforced_by_its_own_result(self):
        self.must("erp", f"batches/{self.name}/receive", material="M", quantity="5", unit="EA")
        self.must("qms", f"batches/{self.name}/place-hold", hold="H-1", type="quality", reason="x")
        first = self.sent(1)
        self.accepted(first)
        self.must("qms", f"batches/{self.name}/place-hold", hold="H-2", type="quality", reason="x")
        copy = self.sent(2)
        self.assertEqual(self.push(copy["ref"]), "duplicate")
        self.assertNotEqual(self.state("holds/H-1")["status"], "enforced")
        self.assertEqual(self.push(first["ref"]), "committed")
        self.wait_for("holds/H-1", status="enforced")
        own = self.sent(3)
        self.accepted(own)
        self.assertNotEqual(self.state("holds/H-2")["status"], "enforced")
        self.assertEqual(self.push(own["ref"]), "committed")
        self.wait_for("holds/H-2", status="enforced")


if __name__ == "__main__":
    unittest.main()
