"""The connector contract and failovers, against node-opcua with signing and encryption."""

import json
import unittest

from plant_steps import PlantSteps
from connector_contract import FaultProxy, OutputContract, QuietInputContract
from millrace_cluster import Stub, eventually
from opcua_line import MAPPING, NAMESPACE, SECRETS, Line, items

ORDER, VERSION = ({"$lua": f"split(message.value, ':')[{part}]"} for part in (1, 2))
VERSIONS = {"when": {"/metric": "Text"}, "subject": ORDER, "version": VERSION, "commands": [
    {"kind": "order", "id": ORDER, "command": "confirm-operation", "body": {"confirmation": VERSION, "operation": "0010", "yield": "1"}}]}


class Opcua(PlantSteps, OutputContract, QuietInputContract, unittest.TestCase):
    system, env, sent_at = "mes", SECRETS, {}

    @classmethod
    def connect(cls):
        cls.proxy = cls.keep(FaultProxy(cls.keep(Stub(lambda request: (200, cls.line.ask("perform", request.json["perform"]) or {}))).url))
        cls.line = cls.keep(Line({"PRESS": True}, proxy=cls.proxy.url))
        cls.define()
        mapping = json.loads(MAPPING)
        mapping["inbound"]["rules"] += [{"when": {"/value": ""}, "ignore": "The first value."}, VERSIONS]
        cls.add_endpoint("opcua", **cls.line.introduce(cls.cluster), mapping=json.dumps(mapping), held_lots=NAMESPACE + "Line.HeldLots",
                         counters=items("PRESS", "Good"), states=items("PRESS", "Order"), values=items("PRESS", "Text"),
                         confirm_timeout_ms=500, poll_interval_ms=50)
        eventually("the first values are read", lambda: "server_started" in cls.cluster.state(cls.plant, "endpoint-inputs/contract")
                   .get("cursor", ""))

    def bookings(self, name):
        return self.line.ask("calls").count(["BlockLot", name])

    def send(self, name, version):
        self.released(name)
        changes = [["PRESS.Text", ""], ["PRESS.Text", f"{name}:{version}", self.sent_at.get((name, version))]]
        self.sent_at[name, version] = self.line.ask("set", changes)[-1]

    def test_a_new_leader_reads_the_missed_changes_from_history(self):
        first, second = self.name, next(self.names)
        self.released(first)
        self.released(second)
        self.send_and_wait(next(self.names), 1)  # the source times go forward again
        self.line.set("PRESS", Order=first)
        self.line.ask("count", {"names": ["PRESS.Good"], "times": 40})
        self.kill_leader()
        self.line.ask("count", {"names": ["PRESS.Good"], "times": 40})
        self.line.set("PRESS", Order=second)
        self.line.ask("count", {"names": ["PRESS.Good"], "times": 30})
        self.wait_for(f"orders/{second}", **{"yield": "30", "confirmations": 30})
        self.wait_for(f"orders/{first}", **{"yield": "80", "confirmations": 80})
        self.assertEqual(self.rejected(), [])


if __name__ == "__main__":
    unittest.main()
