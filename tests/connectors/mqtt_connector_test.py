"""The mqtt connector's topics against Mosquitto, over TLS with a password."""

import contextlib
import json
import pathlib
import select
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import unittest
import xml.etree.ElementTree as xml

from plant_steps import PlantSteps, with_versions
from connector_contract import OutputContract, QuietInputContract
from millrace_cluster import eventually, free_port
from mqtt_plant import MAPPING, Broker, MqttMes, Subscriber


class FaultyMes(MqttMes):
    """Stands in for the contract's FaultProxy."""

    next_write, writes, passwords = [], 0, None

    def book(self, command):
        self.writes += 1
        fault = self.next_write.pop() if self.next_write else lambda forward: forward()
        return fault(lambda: MqttMes.book(self, command))

    def lock_out(self, locked):
        subprocess.run(["mosquitto_passwd", "-b", self.passwords, "millrace", "other" if locked else "s3cret-word"], check=True)
        if not locked:
            return self.broker.process.send_signal(signal.SIGHUP)
        self.broker.kill()
        self.broker.start()

    unauthorized = property(fset=lock_out)


class Topics(PlantSteps, OutputContract, QuietInputContract, unittest.TestCase):
    system, env = "mes", {"MILLRACE_SECRET_BROKER": "s3cret-word"}

    @classmethod
    def connect(cls):
        files, port = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())), free_port()
        subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=broker "
                       "-addext subjectAltName=IP:127.0.0.1"
                       "&& mosquitto_passwd -c -b passwords millrace s3cret-word", shell=True, check=True, capture_output=True, cwd=files)
        cls.broker = cls.keep(Broker(f"listener {port} 127.0.0.1\ncertfile {files}/cert\nkeyfile {files}/key\n"
                                     f"password_file {files}/passwords\nallow_zero_length_clientid false\n"))
        cls.mes = cls.proxy = cls.keep(FaultyMes(cls.broker, "acme/lyon"))
        cls.mes.passwords, cls.trusted = files / "passwords", f"{files}/cert"
        cls.define()
        cls.add_endpoint("mqtt", **cls.mes.settings | {"port": str(port), "tls": "true",
                                                       "mapping": with_versions(MAPPING, "/levels/3", "/payload")},
                         ca_file=cls.trusted, username="millrace", password="broker", timeout_ms="2000")
        eventually("Millrace subscribes", lambda: cls.cluster.state(cls.plant, "endpoint-inputs/contract").get("cursor"))

    def setUp(self):
        super().setUp()
        eventually("earlier dispatches are done", lambda: not self.outbox().get("waiting"))

    def bookings(self, name):
        return self.mes.received("quality.hold.place.v1", "batch").count(name)

    def send(self, name, version):
        self.released(name)
        self.assertTrue(self.broker.publish("acme/lyon/mes/version", {"id": f"{name}-{version}", "lot": name, "unit": str(version)}))

    def confirm(self, numbers, site="lyon"):
        lines = (json.dumps({"id": f"{self.name}-{n}", "order": self.name, "operation": "0010", "quantity": 1}) for n in numbers)
        self.assertTrue(self.broker.publish(f"acme/{site}/mes/confirmation", "\n".join(lines) + "\n", "-l"))

    def test_messages_survive_a_leader_that_cannot_commit(self):
        self.released(self.name)
        self.confirm([0])
        self.wait_for(f"orders/{self.name}", confirmations=1)
        leader = self.cluster.leader(self.plant)
        for node in set(self.cluster.nodes) - {leader}:
            node.kill()
        self.confirm(range(200))
        leader.kill()
        self.cluster.start()
        self.wait_for(f"orders/{self.name}", **{"yield": "200"})

    def test_messages_wait_at_the_broker_while_all_nodes_are_down(self):
        self.released(self.name)
        eventually("the status is complete", lambda: self.broker.retained("acme/lyon/status/online"))
        for node in self.cluster.nodes:
            node.kill()
        eventually("the broker has noticed", lambda: self.broker.retained("acme/lyon/status/online") is False)
        self.confirm(range(20))
        self.cluster.start()
        self.wait_for(f"orders/{self.name}", **{"yield": "20"})

    def relay(self, listener, on_acknowledgement):
        """Terminates TLS for one connection. Unlike Mosquitto, it puts many packets into one TLS record."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.trusted, pathlib.Path(self.trusted).with_name("key"))
        with (contextlib.suppress(OSError), context.wrap_socket(listener.accept()[0], server_side=True) as client,
              socket.create_connection(("127.0.0.1", self.broker.port)) as server):
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 20):
                if source is client and data.startswith(b"\x40\x02"):  # PUBACK
                    on_acknowledgement(int.from_bytes(data[2:4], "big"))
                (server if source is client else client).sendall(data)

    def test_messages_are_acknowledged_only_after_the_commit(self):
        self.released(self.name)
        committed = {}  # at the time of each acknowledgement, by packet id; Mosquitto counts these from 1

        def note(packet):
            committed[packet] = self.state(f"orders/{self.name}").get("confirmations", 0)

        def serve():
            while listener.fileno() >= 0:
                self.relay(listener, note)

        listener = self.enterContext(socket.create_server(("127.0.0.1", free_port())))
        threading.Thread(target=serve, daemon=True).start()
        settings = {"host": "127.0.0.1", "port": str(listener.getsockname()[1]), "ca_file": self.trusted, "mapping": MAPPING,
                    "topics": "acme/relayed/mes/#"}
        added = self.cluster.command("ops", self.plant, "endpoints",
                                     {"name": "relayed", "system": "mes", "connector": "mqtt", "settings": settings})
        self.assertLess(added.status, 300, added)
        eventually("Millrace subscribes", lambda: self.state("endpoint-inputs/relayed").get("cursor"))
        self.confirm(range(100), "relayed")
        eventually("all are acknowledged", lambda: 100 in committed)
        self.assertEqual({packet: count for packet, count in committed.items() if count < packet}, {})

    def test_bad_message_is_kept_and_stops_nothing(self):
        self.released(self.name)
        self.broker.publish("acme/lyon/mes/confirmation", b"\xff{")
        self.confirm([1, 1, 2])
        self.wait_for(f"orders/{self.name}", **{"yield": "2"})
        self.assertEqual(self.expect_rejected("not valid JSON")["source"], "acme/lyon/mes/confirmation")

    def test_rejection_by_the_mes(self):
        self.prepare(self.name)
        self.mes.book = lambda command: {"id": command["id"], "status": "rejected", "message": "line busy"}
        self.deliver(self.name)
        letter = self.dead_letter("line busy")
        self.assertFalse(self.acknowledged(self.name))
        del self.mes.book
        self.resolve(letter, "retry")
        self.assert_booked_once()

    def test_a_lot_that_was_released_on_its_own_is_not_shown_as_held(self):
        def held(name):
            return self.broker.retained(f"acme/lyon/status/lots/{name}").get("held")

        product = f"{self.name}-product"
        self.prepare(self.name)
        self.prepare(product)
        self.cluster.must("erp", self.plant, f"batches/{product}/made-from",
                          {"report": "R", "inputs": [{"batch": self.name, "quantity": "1", "unit": "EA", "already_issued": True}]})
        self.deliver(self.name)
        eventually("both lots are held", lambda: held(self.name) and held(product))
        self.cluster.must("qms", self.plant, f"batches/{self.name}/release-hold",
                          {"hold": self.name, "reason": "test", "this_lot_only": True})
        eventually("the lot is free", lambda: held(self.name) is False)
        self.assertTrue(held(product))

    def test_broker_loses_its_state(self):
        self.prepare(self.name)
        self.released(self.name)
        lot, order = (f"acme/lyon/status/{kind}/{self.name}" for kind in ("lots", "orders"))
        eventually("the lot is retained", lambda: self.broker.retained(lot).get("allocatable") == "10")
        self.deliver(self.name)
        eventually("the hold is retained", lambda: self.broker.retained(lot).get("held"))
        self.broker.kill()
        (self.broker.directory / "mosquitto.db").unlink()
        self.broker.start()
        eventually("the status is complete", lambda: self.broker.retained("acme/lyon/status/online"))
        eventually("both are back", lambda: self.broker.retained(lot).get("held") and self.broker.retained(order).get("life") == "released")
        self.expect_rejected("lost Millrace's session")

    def test_untrusted_broker(self):
        def holds_were_queued_again():
            revision = self.state("endpoint-sets/all")["revision"]
            return self.state("endpoint-inputs/(open%20holds)").get("cursor", "").partition("|")[0].endswith(f" {revision}")

        self.addCleanup(eventually, "the change of host cannot repeat a hold of the next test", holds_were_queued_again)
        self.addCleanup(self.update, host="127.0.0.1", ca_file=self.trusted)
        for host, trusted in (("127.0.0.1", None), ("localhost", self.trusted)):
            self.update(host=host, ca_file=trusted)
            self.assertRegex(self.endpoint_test().stdout, "verif")

    def test_output_must_say_who_acknowledges(self):
        self.assertIn("reply_topic", self.refused_settings("mqtt", **self.broker.settings, command_topic="a"))


class OtherFormats(PlantSteps, unittest.TestCase):
    system = "mes"
    hold_rule = {"path": "/hold", "body": {"Hold": {"@id": {"$from": "/id"}, "Lot": {"$from": "/data/batch"}}}}

    @classmethod
    def connect(cls):
        cls.broker = cls.keep(Broker())

    def add(self, parts, **settings):
        """Returns the list that gets the endpoint's publications. In a used plant, a new endpoint would send the holds again."""
        type(self).plant = self.name.lower()
        self.cluster.commission(self.plant)
        self.define()
        got = []
        self.addCleanup(Subscriber(self.broker, f"{self.name}/out/#", lambda body: got.append(xml.fromstring(body))).close)
        deliveries = {"quality.hold.place.v1": self.hold_rule}
        mapping = json.dumps({"mapping": "own", "version": 1, "deliveries": deliveries} | parts)
        self.add_endpoint("mqtt", **self.broker.settings, command_topic=f"{self.name}/out", mapping=mapping, **settings)
        self.addCleanup(self.cluster.request, "DELETE", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}")
        return got

    def hold(self, lot, got):
        """Returns the id of its message."""
        self.must("erp", f"batches/{lot}/receive", material="M", quantity="10", unit="EA")
        self.must("qms", f"batches/{lot}/place-hold", hold=lot, type="quality", reason="test")
        return eventually("it is published", lambda: [one.get("id") for one in list(got) if one.findtext("Lot") == lot])[0]

    def test_replies_in_xml_find_their_deliveries_in_any_order(self):
        defaults = {"content": "xml", "booked": {"/Ack/Code": "0"}, "rejected": {"/Ack/Code": "9"}, "reason": "/Ack/Text"}
        got = self.add({"defaults": defaults}, reply_topic=f"{self.name}/replies", timeout_ms="600000")
        ids = [self.hold(f"{self.name}-{n}", got) for n in range(2)]
        for message_id, code in ((ids[0], 1), (ids[1], 0), (ids[0], 9)):
            self.broker.publish(f"{self.name}/replies", f'<Ack id="{message_id}"><Code>{code}</Code><Text>line busy</Text></Ack>')
        self.wait_for(f"holds/{self.name}-1", status="enforced")
        self.resolve(self.dead_letter("line busy"), "discard")
        self.assertNotEqual(self.state(f"holds/{self.name}-0")["status"], "enforced")

    def test_a_row_on_an_input_topic_settles_a_hold(self):
        inbound = {"content": "csv", "key": "{/payload/ref}", "rules": [
            {"when": {"/levels/1": "results"}, "settle": {"reference": "{/payload/ref}", "outcome": "{/payload/outcome}"}}]}
        got = self.add({"defaults": {"content": "xml"}, "inbound": inbound}, topics=f"{self.name}/results", client_id=self.name)
        eventually("Millrace subscribes", lambda: self.state(f"endpoint-inputs/{self.endpoint}").get("cursor") == self.name)
        message_id = self.hold(self.name, got)
        path = f"/v1/deliveries?plant={self.plant}&state=accepted"
        eventually("it is accepted", lambda: self.name in json.dumps(self.cluster.get(path)["items"]))
        self.assertNotEqual(self.state(f"holds/{self.name}")["status"], "enforced")
        self.broker.publish(f"{self.name}/results", f"ref,outcome\n{message_id},booked\n")
        self.wait_for(f"holds/{self.name}", status="enforced")


if __name__ == "__main__":
    unittest.main()
