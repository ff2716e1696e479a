"""The kafka connector against librdkafka's mock cluster, read with kcat."""

import collections
import contextlib
import json
import select
import socket
import socketserver
import ssl
import subprocess
import threading
import unittest
import xml.etree.ElementTree

import feed_contract
import kafka_mock
from millrace_cluster import LEVEL_3, PROGRAM, Cluster, eventually, free_port, run


class TlsRelay(socketserver.ThreadingTCPServer):
    """Terminates TLS in front of one mock broker, which has none."""

    daemon_threads = True

    def __init__(self, broker, folder):
        super().__init__(("127.0.0.1", free_port()), None)
        self.broker, self.certificate, self.context = broker, str(folder / "broker.pem"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=broker",
                        "-addext", "subjectAltName=DNS:localhost", "-keyout", folder / "broker.key", "-out", self.certificate],
                       check=True, capture_output=True)
        self.context.load_cert_chain(self.certificate, folder / "broker.key")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def finish_request(self, plain, _):
        with contextlib.suppress(OSError), self.context.wrap_socket(plain, server_side=True) as client, \
                socket.create_connection(self.broker.split(":")) as server:
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 20):
                (server if source is client else client).sendall(data)


class Kafka(feed_contract.FeedSteps):
    connector, repeats = "kafka", True

    @classmethod
    def setUpClass(cls):
        cls.kafka = cls.keep(kafka_mock.KafkaMock())
        super().setUpClass()

    @classmethod
    def new_target(cls, name):
        return cls.kafka.topic(name)

    def stored(self, name):
        return [record.event for record in self.kafka.records(name)]

    def unreachable(self):
        return {"brokers": f"127.0.0.1:{free_port()}"}

    def refuse(self, is_refusing):
        self.kafka.fail_writes(*[kafka_mock.TOPIC_AUTHORIZATION_FAILED] * 2000 * is_refusing)


class Contract(Kafka, feed_contract.FeedContract, unittest.TestCase):
    def lose_request(self):
        self.kafka.fail_writes(kafka_mock.CLOSED, kafka_mock.NOT_ENOUGH_REPLICAS, kafka_mock.NOT_LEADER)
        return lambda: True  # no write succeeds before these are used up

    def lose_response(self):
        self.update(timeout_ms="2000")
        self.addCleanup(self.update, timeout_ms=None)
        self.wait_caught_up()
        self.kafka.delay_next_write(4000)

        def has_repeat():
            ids = [event["id"] for event in self.stored(self.endpoint) if event["subject"].endswith(f"/{self.name}")]
            return len(ids) > len(set(ids))

        return has_repeat

    def test_messages_are_structured_cloud_events_keyed_by_actor(self):
        for lot in range(6):
            self.work(f"{self.name}-{lot}")
        self.assert_has(self.published)
        events, partitions = {event["id"]: event for event in self.published()}, {}
        for record in self.kafka.records(self.endpoint):
            self.assertEqual(record.event, events[record.event["id"]])
            self.assertEqual((record.key, record.headers),
                             (f"{self.plant}/{record.event['subject']}", "content-type=application/cloudevents+json; charset=UTF-8"))
            self.assertEqual(partitions.setdefault(record.key, record.partition), record.partition)
        self.assertGreater(len(set(partitions.values())), 1)

    def test_partition_without_leader_does_not_flood_the_others(self):
        start = self.added_at(name := self.own_feed(after="now", timeout_ms="3000"))
        self.wait_caught_up(name)
        self.kafka.call("partition_set_leader", name, 0, -1)
        for lot in range(12):
            self.receive(f"{self.name}-{lot}")
        eventually("the failure is reported", lambda: "error" in self.status(name))
        self.kafka.call("partition_set_leader", name, 0, 2)
        self.assert_has(lambda: self.published(start), name)
        # Three attempts would send each event three times. One repeat can be due to a busy machine.
        sent = collections.Counter(record.event["id"] for record in self.kafka.records(name) if record.partition != 0)
        self.assertLess(max(sent.values()), 3)

    def test_only_another_cluster_gets_the_events_again(self):
        name = self.own_feed(after="now", types="inventory.batch.received.v1")
        self.receive(self.name)
        eventually("it arrives", lambda: self.stored(name) and self.status(name)["caught_up"])
        sent = self.stored(name)
        self.update(name, brokers=self.kafka.addresses[1:])
        self.wait_caught_up(name)
        self.assertEqual(self.stored(name), sent)
        with contextlib.closing(kafka_mock.KafkaMock()) as other:
            self.update(name, **other.topic(name))
            self.wait_caught_up(name)
            self.assertEqual({record.event["id"] for record in other.records(name)}, {sent[0]["id"]})

    def test_idle_feed_notices_that_the_brokers_are_down(self):
        with contextlib.closing(kafka_mock.KafkaMock()) as other:
            name = self.own_feed(after="now", timeout_ms="1000", types="inventory.batch.received.v1", **other.topic("idle"))
            self.wait_caught_up(name)
            other.set_up(False)
            eventually("the failure is reported", lambda: "No broker responds" in self.status(name).get("error", ""))
            self.assertFalse(self.status(name)["caught_up"])
            other.set_up(True)
            self.wait_caught_up(name)

    def test_large_event_links_to_its_data(self):
        name = self.own_feed(after="now", max_message_bytes="4096", types="masterdata.*")
        self.must("erp", f"materials/{self.name}/define", revision="A", base_unit="EA",
                  routing=[{"operation": f"{number:04}", "description": "Assemble"} for number in range(1, 200)])
        sent = eventually("it arrives", lambda: [event for event in self.stored(name) if "dataref" in event])[0]
        path = sent.pop("dataref")
        whole, = eventually("the node's replica has it", lambda: self.cluster.get(path)["items"])
        self.assertGreater(len(str(whole.pop("data"))), 4096)
        self.assertEqual(sent, whole)

    def test_broker_with_a_lower_limit_names_the_setting(self):
        self.wait_caught_up()
        self.kafka.fail_writes(*[kafka_mock.MESSAGE_TOO_LARGE] * 2000)
        self.addCleanup(self.kafka.fail_writes)
        self.work(self.name)
        eventually("the remedy is shown", lambda: "Set max_message_bytes" in self.status().get("error", ""))
        self.kafka.fail_writes()
        self.assert_has(self.published)

    def test_missing_right_names_the_remedy(self):
        self.wait_caught_up()
        self.refuse(True)
        self.addCleanup(self.refuse, False)
        self.work(self.name)
        eventually("the remedy is shown", lambda: "failed. Allow the user Describe and Write" in self.status().get("error", ""))
        self.refuse(False)
        self.assert_has(self.published)

    def check(self, **settings):
        body = {"name": "x", "system": "ops", "connector": "kafka",
                "settings": {"brokers": self.kafka.addresses, "topic": self.endpoint, "tls": "false"} | settings}
        return self.cluster.must("ops", self.plant, "test-endpoint", body)["checks"][0]

    def test_check_finds_a_missing_topic_and_creates_none(self):
        self.assertIn("does not exist", self.check(topic="typo")["detail"])
        self.assertNotIn("typo", self.kafka.kcat("-L"))
        self.assertIn("No broker responds", self.check(brokers=f"127.0.0.1:{free_port()}", timeout_ms="300")["detail"])

    def test_certificate_and_name_are_verified(self):
        with contextlib.closing(TlsRelay(self.kafka.addresses[0], self.cluster.directory)) as relay:
            secure = {"tls": "true", "brokers": f"localhost:{relay.server_address[1]}"}
            self.assertEqual(self.check(**secure, ca_file=relay.certificate)["result"], "passed")
            for wrong in ({}, {"ca_file": relay.certificate, "brokers": f"127.0.0.1:{relay.server_address[1]}"}):
                eventually("it is refused", lambda: "certificate verify failed" in self.check(**secure | wrong, timeout_ms="500")["detail"])

    def test_bad_settings(self):
        good = {"brokers": self.kafka.addresses, "topic": "events"}
        for text, bad in (("HOST:PORT", {"brokers": "localhost"}), ("HOST:PORT", {"brokers": "localhost:1,localhost:2"}),
                          ("HOST:PORT", {"brokers": "ssl://localhost:1"}), ("1-249", {"topic": "a b"}), ("is required", {"topic": None}),
                          ("username and password", {"username": "u"}), ("client_key_file", {"client_cert_file": "c"}),
                          ("NAME of a secret", {"username": "u", "password": "plain-text"}), ("one of", {"sasl_mechanism": "GSSAPI"})):
            self.assertIn(text, self.refused_settings("kafka", **good | bad))


class History(Kafka, feed_contract.HistoryContract, unittest.TestCase):
    def assert_gap_is_marked(self, name, gap):
        notices = self.notices(name, "gap")
        self.assertEqual((notices[0]["after"], notices[-1]["resumed"]), (gap["after"], gap["resumed"]))

    def assert_restore_is_marked(self, name, lost, generation):
        notice = self.notices(name, "generation_changed")[0]
        self.assertEqual((notice["from"], notice["to"]), (1, generation))
        old = {event["id"] for event in self.stored(name) if event["id"].startswith(f"{self.plant}/1.")}
        self.assertEqual({one for one in old if int(one.split(".")[1]) > notice["last_kept_entry"]}, lost)

    def test_feed_waits_for_the_end_of_an_upgrade(self):
        self.use(Cluster(3, program=LEVEL_3))
        self.cluster.commission(self.plant)
        self.define()
        self.work("OLD")
        for node in self.cluster.nodes:
            node.stop()
            node.program = PROGRAM
            node.start()
            node.wait_ready()
            if node.number == 1:
                self.assertIn("upgrade --finish", self.refused_settings("kafka", **self.new_target("early")))
        finish = ("cluster", "upgrade", "--finish", "--reason", "test", "--url", self.cluster.url)
        eventually("the upgrade is finished", lambda: run(*finish).returncode == 0)
        body = {"name": "late", "system": "ops", "connector": "kafka", "settings": self.new_target("late")}
        eventually("the feed is added", lambda: self.cluster.command("ops", self.plant, "endpoints", body).status == 200)
        self.assert_has(self.published, "late")


class Mapped(unittest.TestCase):
    def test_a_subscription_writes_events_in_the_mappings_format(self):
        def lots():
            bodies = kafka.kcat("-C", "-e", "-t", "lots", "-o", "beginning", "-f", "%s\t").split("\t")[:-1]
            return [xml.etree.ElementTree.fromstring(one).text for one in bodies]

        kafka = self.enterContext(contextlib.closing(kafka_mock.KafkaMock(brokers=1)))
        kafka.topic("lots")
        cluster = self.enterContext(Cluster())
        cluster.commission("hamburg")
        events = [{"types": ["inventory.batch.received.v1"], "content": "xml", "body": {"Lot": {"$from": "/actor"}}}]
        cluster.must("ops", "hamburg", "endpoints", {"name": "lots", "system": "ops", "connector": "kafka_topics_feed", "settings": {
            "brokers": kafka.addresses, "tls": "false", "send_to": "lots",
            "mapping": json.dumps({"mapping": "m", "version": 1, "events": events})}})
        cluster.must("erp", "hamburg", "materials/M/define", {"revision": "A", "base_unit": "EA"})
        for lot in ("L1", "L2"):
            cluster.must("erp", "hamburg", f"batches/{lot}/receive", {"material": "M", "quantity": "1", "unit": "EA"})
        eventually("the topic has both lots", lambda: set(lots()) == {"L1", "L2"})
