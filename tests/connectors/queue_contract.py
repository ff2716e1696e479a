"""What the connectors amqp and kafka_topics have in common: XML in both directions, with results that arrive later."""

import json
import xml.etree.ElementTree as xml

from connector_contract import OutputContract, QuietInputContract
from millrace_cluster import eventually
from plant_steps import PlantSteps


def confirmation(order, number):
    return {"kind": "order", "id": f"{{{order}}}", "command": "confirm-operation",
            "body": {"confirmation": {"$from": number}, "operation": "0010", "yield": "1"}}


MAPPING = {
    "mapping": "queues", "version": 1,
    "deliveries": {
        "quality.hold.place.v1": {"content": "xml", "headers": {"subject": "hold", "lot": {"$from": "/data/batch"}},
                                  "body": {"Hold": {"@id": {"$from": "/id"}, "Lot": {"$from": "/data/batch"}}}},
        "quality.hold.lift.v1": {"content": "xml", "body": {"Release": {"Lot": {"$from": "/data/batch"}}}},
        "*": {"ignore": "The test sends only holds."}},
    "inbound": {"content": "xml", "rules": [
        {"when": {"/Message/@type": "version"}, "subject": "{/Message/Order}", "version": "{/Message/Number}",
         "commands": [confirmation("/Message/Order", "/Message/Number")]},
        {"when": {"/Message/@type": "tick"}, "commands": [confirmation("/Message/Order", "/millrace/message_id")]},
        {"when": {"/Message/@type": "result"},
         "settle": {"reference": "{/millrace/headers/answers}", "outcome": "{/Message/Outcome}", "reason": "{/Message/Text}"}}]}}


def message(kind, **elements):
    return f'<Message type="{kind}">{"".join(f"<{name}>{text}</{name}>" for name, text in elements.items())}</Message>'


class QueueContract(PlantSteps, QuietInputContract):
    system, mapping = "mes", json.dumps(MAPPING)

    def put(self, bodies):
        """Send these messages to Millrace."""
        raise NotImplementedError

    def put_with(self, body, message_id, **headers):
        raise NotImplementedError

    def sent(self):
        """The id, headers and body of everything that Millrace has sent."""
        raise NotImplementedError

    def lose_next_confirmation(self):
        """The broker stores the next message, but Millrace does not learn that."""
        raise NotImplementedError

    def send(self, name, version):
        self.released(name)
        self.put([message("version", Order=name, Number=version)])

    def confirm(self, numbers):
        self.released(self.name)
        self.put([message("version", Order=self.name, Number=f"{number:05}") for number in numbers])

    def add_further(self, system, connector, settings):
        """An endpoint for this test, which has the test's name in lower case."""
        name = self.name.lower()
        self.cluster.must("ops", self.plant, "endpoints", {"name": name, "system": system, "connector": connector, "settings": settings})
        self.addCleanup(self.cluster.request, "DELETE", f"/v1/plants/{self.plant}/endpoints/{name}")

    def update(self, **settings):
        got = self.cluster.request("PATCH", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}", {"settings": settings})
        self.assertEqual(got.status, 200, got)

    def checks(self):
        """The output of `endpoint test` if it fails, and else nothing."""
        done = OutputContract.endpoint_test(self)
        return done.returncode and done.stdout + done.stderr or ""

    def outbox(self):
        return self.cluster.get(f"/v1/endpoints/{self.plant}/{self.system}") or {}

    def hold(self):
        self.must("erp", f"batches/{self.name}/receive", material="M", quantity="10", unit="EA")
        self.must("qms", f"batches/{self.name}/place-hold", hold=self.name, type="quality", reason="test")

    def copies(self):
        """Those of this test's hold, once the broker's confirmation is committed."""
        path = f"/v1/deliveries?plant={self.plant}&state=accepted"
        eventually("the hold is accepted", lambda: self.name in json.dumps(self.cluster.get(path)["items"]))
        return [one for one in self.sent() if one[1].get("lot") == self.name]

    def answer(self, copy, outcome="booked"):
        self.put_with(message("result", Outcome=outcome, Text="line busy"), f"result-{self.name}", answers=copy[0])

    def test_a_hold_is_enforced_only_by_its_result(self):
        self.hold()
        [(message_id, headers, body)] = copies = self.copies()
        self.assertEqual((xml.fromstring(body).get("id"), xml.fromstring(body).findtext("Lot")), (message_id, self.name))
        self.assertEqual((headers["subject"], headers["content-type"].partition(";")[0]), ("hold", "application/xml"))
        self.kill_leader()
        self.assertNotEqual(self.state(f"holds/{self.name}")["status"], "enforced")
        self.answer(copies[0])
        self.wait_for(f"holds/{self.name}", status="enforced")
        self.assertEqual([one for one in self.sent() if one[1].get("lot") == self.name], copies)

    def test_a_rejection_is_a_dead_letter(self):
        self.hold()
        self.answer(self.copies()[0], "rejected")
        self.resolve(self.dead_letter("line busy"), "discard")
        self.assertNotEqual(self.state(f"holds/{self.name}")["status"], "enforced")

    def test_a_lost_confirmation_repeats_the_message_under_its_id(self):
        self.lose_next_confirmation()
        self.hold()
        copies = self.copies()
        self.assertGreater(len(copies), 1)
        self.assertEqual(copies, [copies[0]] * len(copies))
        self.answer(copies[0])
        self.wait_for(f"holds/{self.name}", status="enforced")

    def test_messages_survive_a_leader_that_cannot_commit(self):
        self.confirm([0])
        self.wait_for(f"orders/{self.name}", confirmations=1)
        leader = self.cluster.leader(self.plant)
        for node in set(self.cluster.nodes) - {leader}:
            node.kill()
        self.put([message("version", Order=self.name, Number=f"{number:05}") for number in range(1, 600)])
        self.await_reading()
        leader.kill()
        self.cluster.start()
        self.wait_for(f"orders/{self.name}", **{"yield": "600"})

    def await_reading(self):
        """Wait until the leader has taken messages, if the broker shows that."""

    def test_equal_messages_with_different_ids_both_count(self):
        self.released(self.name)
        for number in range(2):
            self.put_with(message("tick", Order=self.name), f"{self.name}-{number}")
        self.wait_for(f"orders/{self.name}", confirmations=2)

    def test_a_malformed_message_is_kept_and_stops_nothing(self):
        self.put(["<Message><Order></Message>"])
        self.confirm([1])
        self.wait_for(f"orders/{self.name}", confirmations=1)
        self.expect_rejected("line 1")
