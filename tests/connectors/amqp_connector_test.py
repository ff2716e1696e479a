"""The connectors amqp and amqp_feed against RabbitMQ, whose queues are written and read with Qpid Proton's Python client and pika."""

import base64
import json
import time
import unittest

from file_servers import Relay
from millrace_cluster import eventually
from queue_contract import MAPPING, QueueContract, confirmation
from rabbit_server import HEARTBEAT_S, OTHER_HOST, PASSWORD, SECRETS, RabbitServer


class Queues(QueueContract, unittest.TestCase):
    env = SECRETS | {"MILLRACE_SECRET_WRONG": "another-s3cret"}

    @classmethod
    def connect(cls):
        cls.rabbit = cls.keep(RabbitServer())
        cls.relay, cls.taken = cls.keep(Relay(cls.rabbit.port)), []
        cls.rabbit.queue("dead")
        inbound = cls.rabbit.queue("in", {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
        cls.define()
        cls.usual = cls.rabbit.settings(tls=True) | {"tls": "true", "send_to": cls.rabbit.queue("out"), "receive_from": inbound}
        cls.add_endpoint("amqp", **cls.usual, mapping=cls.mapping)

    def change(self, **settings):
        self.addCleanup(self.update, **{name: self.usual.get(name) for name in settings})
        self.update(**settings)

    def add(self, connector, system, **settings):
        self.add_further(system, connector, self.rabbit.settings() | settings)

    def put(self, bodies):
        self.rabbit.publish("in", bodies)

    def put_with(self, body, message_id, **headers):
        self.rabbit.send("in", body, id=message_id, properties=headers)

    def sent(self):
        self.taken += self.rabbit.take("out")
        self.assertTrue(all(one["durable"] for one in self.taken))
        return [(one["id"], one["properties"] | {"subject": one["subject"], "content-type": one["content_type"]}, one["body"])
                for one in self.taken]

    def lose_next_confirmation(self):
        def has_stored():
            if is_stored := self.rabbit.status("out")["ready"] > 0:
                self.relay.cuts = lambda: False
            return is_stored

        self.change(**self.rabbit.settings() | {"port": str(self.relay.port)})
        self.await_resent_holds()
        self.sent()
        self.relay.cuts = has_stored

    def await_resent_holds(self):
        """A change of the broker's address sends the open holds again."""
        revision = self.state("endpoint-sets/all")["revision"]
        progress = "endpoint-inputs/(open%20holds)"
        eventually("they are queued", lambda: self.state(progress).get("cursor", "").partition("|")[0].endswith(f" {revision}"))
        eventually("they are sent", lambda: self.outbox().get("waiting", 0) == self.outbox().get("accepted", 0))

    def await_reading(self):
        eventually("the leader holds messages", lambda: self.rabbit.status("in")["ready"] < 599)

    def test_the_broker_restarts(self):
        self.released(self.name)
        self.rabbit.kill()
        self.hold()
        eventually("the outage is seen", lambda: "AMQP broker" in self.outbox().get("last_error", ""))
        self.rabbit.start()
        self.answer(self.copies()[0])
        self.wait_for(f"holds/{self.name}", status="enforced")

    def test_heartbeats_go_on_between_polls(self):
        queue = self.name
        self.add("amqp", "wms", receive_from=self.rabbit.queue(queue), mapping=self.mapping, poll_interval_ms="600000")
        eventually("Millrace reads", lambda: self.rabbit.status(queue)["consumers"])
        self.rabbit.publish(queue, ["<a/>"] * 2)
        time.sleep(4 * HEARTBEAT_S)
        self.assertEqual(self.rabbit.status(queue), {"ready": 0, "consumers": 1})

    def test_text_and_map_bodies_in_a_virtual_host(self):
        self.released(self.name)
        rules = {"mapping": "json", "version": 1, "inbound": {"rules": [{"commands": [confirmation("/order", "/number")]}]}}
        self.add("amqp", "mes", virtual_host=OTHER_HOST, receive_from=self.rabbit.queue("json", host=OTHER_HOST), mapping=json.dumps(rules))
        self.rabbit.send("json", json.dumps({"order": self.name, "number": "text"}), "value", OTHER_HOST)
        self.rabbit.send("json", {"order": self.name, "number": "map"}, "value", OTHER_HOST)
        self.rabbit.send("json", [{"order": self.name, "number": f"item-{n}"} for n in range(2)], "sequence", OTHER_HOST)
        self.wait_for(f"orders/{self.name}", confirmations=4)

    def test_an_unreadable_message_goes_to_the_dead_letter_queue(self):
        self.rabbit.send("in", json.loads("[" * 40 + '"precious"' + "]" * 40), "value", id="deep")
        [kept] = eventually("it is rejected", self.rejected)
        shown = self.cluster.get(f"/v1/plants/{self.plant}/endpoints/{self.endpoint}/rejected/{kept['id']}")
        self.assertIn(b"precious", base64.b64decode(shown["content_base64"]))
        self.assertIn("deep", self.expect_rejected("more than 32 levels")["reason"])
        eventually("the broker has moved it", lambda: self.rabbit.status("dead")["ready"] == 1)

    def test_a_full_queue_confirms_nothing(self):
        full = self.rabbit.queue("full", {"x-max-length": 1, "x-overflow": "reject-publish"})
        self.rabbit.publish("full", ["first"])
        rule = MAPPING["deliveries"]["quality.hold.place.v1"] | {"headers": {"to": full}, "on_stored": "booked"}
        self.addCleanup(self.update, mapping=self.mapping)
        self.update(mapping=json.dumps(MAPPING | {"deliveries": MAPPING["deliveries"] | {"quality.hold.place.v1": rule}}))
        failures = self.outbox().get("failures", 0)
        self.hold()
        eventually("the attempt fails", lambda: self.outbox().get("failures", 0) > failures)
        self.assertNotEqual(self.state(f"holds/{self.name}")["status"], "enforced")
        self.assertEqual([one["body"] for one in self.rabbit.take("full")], [b"first"])
        self.wait_for(f"holds/{self.name}", status="enforced")
        self.assertIn(self.name.encode(), self.rabbit.take("full")[0]["body"])

    def test_a_feed_sends_events_in_order(self):
        queue = self.name
        self.add("amqp_feed", "ops", send_to=self.rabbit.queue(queue), body_type="text", types="production.*",
                 after=self.cluster.head(self.plant))
        self.confirm(range(150))
        events = []

        def has_all():
            events.extend(json.loads(one["body"]) | {"section": one["section"]} for one in self.rabbit.take(queue))
            return len({one["data"]["confirmation"] for one in events if "confirmation" in one["data"]}) == 150

        eventually("the queue has every confirmation", has_all)
        numbers = [int(one["sequence"]) for one in events if one["subject"] == f"order/{self.name}"]
        self.assertEqual((numbers, {one["section"] for one in events}), (sorted(set(numbers)), {"value"}))

    def test_the_check_names_each_fault(self):
        self.assertEqual(self.checks(), "")
        self.endpoint, queue = self.name.lower(), self.name
        self.add("amqp", "wms", **self.rabbit.settings(tls=True) | {"tls": "true"}, receive_from=self.rabbit.address(queue),
                 mapping=self.mapping, poll_interval_ms="600000")
        self.assertIn("not-found", self.checks())
        for wrong, reason in (({"host": "127.0.0.1"}, "certificate verify failed"), ({"host": "localhost", "ca_file": None}, "ca_file"),
                              ({"ca_file": self.rabbit.ca_file, "virtual_host": "missing"}, "virtual_host|unauthorized"),
                              ({"password": "wrong"}, "refuses the logon.*logons pause")):
            self.update(**wrong)
            output = self.checks()
            self.assertRegex(output, reason)
            self.assertNotIn("s3cret", output)
        self.assertFalse([node.log for node in self.cluster.nodes if PASSWORD in node.log.read_text()])

    def test_bad_settings(self):
        settings = self.rabbit.settings() | {"mapping": self.mapping}
        self.assertIn("own messages", self.refused_settings("amqp", **settings, send_to="a", receive_from="a"))
        self.assertIn("both username and password", self.refused_settings("amqp", host="127.0.0.1", username="u", send_to="a"))


if __name__ == "__main__":
    unittest.main()
