"""Sparkplug B against Mosquitto and Eclipse Tahu's client, whose encoder also makes the scripted messages."""

import gzip
import json
import subprocess
import unittest
import zlib

from plant_steps import PlantSteps
from millrace_cluster import ROOT, eventually, tied
from mqtt_plant import Broker, Subscriber
from stocked_plant import prefer


class EdgeNode(PlantSteps):
    system = "mes"

    @classmethod
    def connect(cls):
        cls.broker = cls.keep(Broker(durable=False))
        cls.define()
        cls.must("plm", "recipes/R/define", revision="A", material="M", batch_size="1", unit="EA", phases=[{"phase": "COOK"}],
                 parameters=[{"parameter": "temperature", "unit": "CEL"}])
        cls.must("qms", "recipes/R/approve", revision="A", signature={"meaning": "approval", "reason": "test"})
        cls.add_endpoint("mqtt", **cls.broker.settings, sparkplug_group="lyon", host_id="millrace", counters="Good", values="Temperature",
                         states=["Running", "Order", "Run"], mapping=(ROOT / "config/mappings/sparkplug_example.json").read_text())

    def setUp(self):
        super().setUp()
        self.released(self.name)
        eventually("the host is online", lambda: self.broker.retained("spBv1.0/STATE/millrace").get("online"))
        command = tied("node", str(ROOT / "tests/connectors/edge_node.mjs"), str(self.broker.port), self.name)
        self.edge = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        eventually("the baseline is stored", lambda: f"/{self.name}" in self.state("endpoint-inputs/contract").get("cursor", ""))

    def ask(self, **request):
        print(json.dumps(request), file=self.edge.stdin, flush=True)
        return bytes.fromhex(next(line for line in self.edge.stdout if line.startswith("= "))[2:])

    def script(self, kind, seq, *metrics):
        topic = f"spBv1.0/lyon/{kind}/scripted-{self.name}" + "/press" * kind.startswith("D")
        self.broker.publish(topic, self.ask(encode={"seq": seq, "metrics": metrics}))

    def expect_yield(self, total):
        self.wait_for(f"orders/{self.name}", **{"yield": str(total)})

    def start_run(self):
        self.must("mes", f"batch-runs/{self.name}/create", order=self.name, recipe="R", quantity="1", unit="EA")
        self.must("mes", f"batch-runs/{self.name}/report-state", report="S", status="running")

    def expect_recorded(self, *values):
        record = f"/v1/plants/{self.plant}/batch-runs/{self.name}/record"
        eventually(f"{values} are recorded", lambda: all(f'"{value}"' in json.dumps(self.cluster.get(record)) for value in values))


class ChangeOfLeader(EdgeNode, unittest.TestCase):
    def test_load_balancing_leaves_the_subscription_alone(self):
        first = self.cluster.nodes[0]
        prefer(self.cluster, first)
        eventually("node 1 leads all", lambda: self.cluster.leader(self.plant) is self.cluster.leader("_system") is first)
        for node in self.cluster.nodes[1:]:
            self.assertEqual(self.cluster.request("POST", f"/v1/cluster/nodes/{node.number}/resume", {}).status, 200)
        eventually("the load is balanced", lambda: self.cluster.leader("_system") is not first)
        self.assertIs(self.cluster.leader(self.plant), first)
        self.assertNotIn(f"plant={self.plant} transfers leadership", first.log.read_text())

    def test_values_that_a_failover_may_lose_are_reported(self):
        self.start_run()
        before = self.rejected()
        self.kill_leader()
        added = eventually("the gap is reported", lambda: [one for one in self.rejected() if one not in before])
        self.assertIn("subscription was interrupted", added[0]["reason"])
        self.ask(set={"Run": self.name, "Temperature": 72.3})
        self.expect_recorded("72.3")


class Sparkplug(EdgeNode, unittest.TestCase):
    def test_counter_with_reset_gap_and_sequence_wrap(self):
        self.ask(set={"Good": 105})
        self.ask(set={"Good": 2})
        self.expect_yield(7)
        self.ask(set={"Good": 10}, skip=3)
        self.expect_yield(15)
        self.expect_rejected("were lost")
        for total in range(11, 311):
            self.ask(set={"Good": total})
        self.expect_yield(315)

    def test_counts_survive_a_failover_and_a_broker_restart(self):
        for total in range(101, 200):
            self.ask(set={"Good": total})
        eventually("counting has begun", lambda: self.state(f"orders/{self.name}").get("confirmations"))
        self.kill_leader()
        self.ask(set={"Good": 1200})
        self.expect_yield(1100)
        self.broker.kill()
        self.ask(set={"Good": 2200})
        self.broker.start()
        self.expect_yield(2100)

    def test_error_value_is_no_baseline(self):
        good = {"name": "Good", "type": "Int32"}
        self.script("NBIRTH", 0)
        self.script("DBIRTH", 1, good | {"value": 500}, {"name": "Order", "type": "String", "value": self.name})
        self.script("DDATA", 2, good | {"value": -1})
        self.script("DDATA", 3, good | {"value": 502})
        self.expect_yield(2)
        self.expect_rejected("delta")

    def count(self, *totals, first=2):
        """A total may come with its quality."""
        for seq, total in enumerate(totals, first):
            value, quality = total if isinstance(total, tuple) else (total, None)
            properties = {} if quality is None else {"properties": {"engUnit": {"type": "String", "value": "pcs"},
                                                                    "Quality": {"type": "Int32", "value": quality}}}
            self.script("DDATA" if seq > 1 else "DBIRTH", seq, {"name": "Good", "type": "Int32", "value": value} | properties,
                        *[{"name": "Order", "type": "String", "value": self.name}] * (seq == 1))

    def born(self, *totals):
        self.script("NBIRTH", 0)
        self.count(*totals, first=1)

    def test_a_reading_that_is_not_good_is_no_baseline(self):
        self.born((0, 0), 5000, (5010, 192), (0, 0), (7000, 500), 5012)
        self.expect_yield(12)

    def test_a_step_back_needs_a_person(self):
        self.born(5000, 5010, 5009, 5012)
        self.expect_yield(12)
        self.expect_rejected("from 5010 to 5009, which is implausible")

    def test_counting_continues_after_a_dropout_and_a_jump(self):
        self.born(5000, 5010, 0, 5012, 5015, 2_000_000_000, 5016, 2400, 2405)
        self.expect_yield(10 + 3 + 1 + 5)
        for step in ("0 to 5012", "5015 to 2000000000", "5016 to 2400"):
            self.expect_rejected(step)

    def test_an_overflow_counts_only_if_the_type_settles_it(self):
        self.born(65_530, 4, 6)
        self.expect_rejected("from 65530 to 4")
        self.expect_yield(2)
        self.script("DBIRTH", 4, {"name": "Order", "type": "String", "value": self.name},
                    {"name": "Good", "type": "UInt16", "value": 65_530})
        self.script("DDATA", 5, {"name": "Good", "type": "UInt16", "value": 3})
        self.expect_yield(2 + 65_524 + 9)

    def test_each_metric_has_its_own_time(self):
        self.released("SECOND")
        self.born(0)
        good, start = {"name": "Good", "type": "Int32"}, 1_700_000_000_000
        self.script("DDATA", 2, good | {"value": 10, "timestamp": start}, good | {"value": 11, "timestamp": start + 2000},
                    {"name": "Order", "type": "String", "value": "SECOND", "timestamp": start + 1000})
        self.expect_yield(10)
        self.wait_for("orders/SECOND", **{"yield": "1"})

    def test_a_long_gap_is_reported(self):
        self.born(0, 1)
        self.count(5, first=153)
        self.expect_rejected("were lost")
        self.expect_yield(1)

    def test_compressed_payloads(self):
        self.born(0)
        for seq, compress in ((2, zlib.compress), (3, gzip.compress)):
            inner = self.ask(encode={"seq": seq, "metrics": [{"name": "Good", "type": "Int32", "value": 5 * seq}]})
            self.broker.publish(f"spBv1.0/lyon/DDATA/scripted-{self.name}/press",
                                self.ask(encode={"uuid": "SPBV1.0_COMPRESSED", "body": list(compress(inner))}))
        self.expect_yield(15)

    def test_count_across_two_orders_is_left_to_the_operator(self):
        self.ask(set={"Good": 110, "Order": "NEXT"})
        self.expect_rejected("spans the orders")

    def test_downtime_but_not_from_a_death(self):
        machine = f"work-centers/{self.name}"
        self.must("erp", f"{machine}/define", name="Press")
        self.ask(set={"Running": False})
        eventually("it is down", lambda: self.state(machine).get("downs"))
        self.ask(set={"Running": True})
        eventually("it is up", lambda: not self.state(machine).get("downs"))
        filtered = int(self.state("endpoint-inputs/contract")["filtered"])
        self.edge.kill()
        eventually("the death is noted", lambda: int(self.state("endpoint-inputs/contract")["filtered"]) > filtered)
        self.assertFalse(self.state(machine).get("downs"))

    def test_process_values_enter_the_batch_record(self):
        self.start_run()
        self.ask(set={"Run": self.name, "Temperature": 72.3})
        self.script("NBIRTH", 0)
        self.script("DBIRTH", 1, {"name": "Run", "type": "String", "value": self.name},
                    {"name": "Temperature", "type": "Int16", "value": -12})
        self.expect_recorded("72.3", "-12")

    def test_stale_death_reordering_repeat_and_unknown_alias(self):
        commands = []
        self.addCleanup(Subscriber(self.broker, f"spBv1.0/lyon/NCMD/scripted-{self.name}", commands.append).close)
        good, session = {"alias": 1, "type": "UInt32"}, {"name": "bdSeq", "type": "UInt64"}
        self.script("NBIRTH", 0, session | {"value": 5})
        self.script("DBIRTH", 1, good | {"name": "Good", "value": 0}, {"name": "Order", "type": "String", "value": self.name})
        self.script("NDEATH", None, session | {"value": 4})
        self.broker.publish("spBv1.0/lyon/DDATA/other/press", b"\xff\xff")
        for seq, metric in ((3, {"value": 8}), (2, {"value": 5}), (2, {"value": 5}), (4, {"alias": 9, "value": 1}), (5, {"value": 20})):
            self.script("DDATA", seq, good | metric)
        self.expect_yield(20)
        self.assertIn(b"Node Control/Rebirth", eventually("a rebirth is requested", lambda: commands)[0])
        self.expect_rejected("not a Sparkplug B payload")


if __name__ == "__main__":
    unittest.main()
