"""The kafka_topics connector against librdkafka's mock cluster, written and read with kcat."""

import json
import subprocess
import unittest

import counterparts  # noqa: F401
from kafka_mock import MESSAGE_TOO_LARGE, KafkaMock
from millrace_cluster import eventually
from queue_contract import QueueContract, message


class Topics(QueueContract, unittest.TestCase):
    @classmethod
    def connect(cls):
        cls.kafka = cls.keep(KafkaMock(brokers=1))
        for topic in ("in", "out"):
            cls.kafka.topic(topic)
        cls.define()
        cls.usual = {"brokers": cls.kafka.addresses, "tls": "false", "mapping": cls.mapping}
        cls.add_endpoint("kafka_topics", **cls.usual, send_to="out", receive_from="in", timeout_ms="5000")

    def produce(self, topic, bodies, *options):
        subprocess.run(["kcat", "-P", "-b", self.kafka.addresses[0], "-t", topic, *options], input="\n".join(bodies), text=True, check=True)

    def put(self, bodies):
        self.produce("in", bodies, "-p", "0")

    def put_with(self, body, message_id, **headers):
        self.produce("in", [body], "-p", "1", *(f"-H{name}={value}" for name, value in headers.items()))

    def sent(self):
        text = self.kafka.kcat("-C", "-e", "-t", "out", "-o", "beginning", "-X", "fetch.wait.max.ms=10", "-f", "%h\t%s\t")
        fields = text.split("\t")
        headers = [dict(pair.split("=", 1) for pair in one.split(",")) for one in fields[:-1:2]]
        return [(own["message-id"], own, body) for own, body in zip(headers, fields[1::2])]

    def lose_next_confirmation(self):
        self.kafka.delay_next_write(8000)

    def own_input(self, topic, **settings):
        """Returns once it has stored a position."""
        self.endpoint = self.name.lower()
        self.add_further("mes", "kafka_topics", self.usual | {"receive_from": topic} | settings)
        eventually("it has a position", self.offsets)

    def offsets(self):
        return json.loads(self.state(f"endpoint-inputs/{self.endpoint}").get("cursor") or "{}").get("topics")

    def test_start_at_latest_leaves_out_earlier_records(self):
        self.released(self.name)
        self.kafka.topic(self.name, 2)
        self.produce(self.name, [message("tick", Order=self.name)] * 3, "-p", "0")
        self.own_input(self.name, start_at="latest")
        self.assertEqual(self.offsets(), {self.name: [3, 0]})
        for partition in "01":
            self.produce(self.name, [message("tick", Order=self.name)], "-p", partition)
        eventually("both are read", lambda: self.offsets() == {self.name: [4, 1]})
        self.assertEqual(self.state(f"orders/{self.name}")["confirmations"], 2)

    def test_records_that_retention_has_removed_are_reported(self):
        """The mock keeps 5 MB of a partition."""
        self.released(self.name)
        self.kafka.topic(self.name, 1)
        self.own_input(self.name)
        for node in self.cluster.nodes:
            node.kill()
        self.produce(self.name, [message("tick", Order=self.name) + " " * 100_000] * 80)
        first = int(self.kafka.kcat("-C", "-t", self.name, "-o", "beginning", "-c", "1", "-f", "%o"))
        self.cluster.start()
        self.expect_rejected(f"removed the records 0 to {first - 1} of partition 0")
        self.wait_for(f"orders/{self.name}", confirmations=80 - first)

    def test_a_record_that_the_broker_refuses_is_a_dead_letter(self):
        self.kafka.delay_next_write(0, MESSAGE_TOO_LARGE)
        self.hold()
        self.resolve(self.dead_letter("max.message.bytes"), "retry")
        [copy] = self.copies()
        self.answer(copy)
        self.wait_for(f"holds/{self.name}", status="enforced")

    def test_the_check_names_a_missing_topic(self):
        self.assertEqual(self.checks(), "")
        self.addCleanup(self.update, receive_from="in")
        self.update(receive_from=["in", "missing"])
        self.assertIn("The topic missing does not exist", self.checks())

    def test_bad_settings(self):
        self.assertIn("receive_from must be", self.refused_settings("kafka_topics", **self.usual, receive_from="a/b"))
        self.assertIn("own messages", self.refused_settings("kafka_topics", **self.usual, send_to="a", receive_from="a"))


if __name__ == "__main__":
    unittest.main()
