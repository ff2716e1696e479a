"""The opcua connector against a second server: open62541's, set up as a small controller."""

import datetime
import json
import time
import unittest

from opcua_connector_test import INBOUND, OneNode
from millrace_cluster import Cluster, eventually
from opcua_controller import Controller
from opcua_line import NAMESPACE, SECRETS, items, millrace

LOCAL_OVERRIDE, EXTRA_DATA, AT_HIGH_LIMIT = 0x00960000, 0x0408, 0x0600


class OnController(OneNode):
    clock = ""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(env=SECRETS | {"MILLRACE_SECRET_WRONG": "x"}))
        cls.controller, cls.devices = cls.keep(Controller(cls.clock)), (f"D{number}" for number in range(16))
        millrace(cls.cluster, "certificate", "opcua", "opcua", "--out", cls.cluster.directory / "own.der").check_returncode()
        cls.connection = cls.controller.connection

    def setUp(self):
        super().setUp()
        self.device = next(self.devices)

    def count_on(self, **settings):
        self.released("O1")
        self.add(mapping=INBOUND, counters=items(self.device, "Good"), states=items(self.device, "Order"), poll_interval_ms=50, **settings)
        eventually("the first values are read", lambda: "server_started" in self.input().get("cursor", ""))

    def expect_count_of_today(self):
        self.expect_yield("O1", 5)
        row, = self.cluster.get(f"/v1/plants/{self.plant}/orders/O1/confirmations")["items"]
        at = datetime.datetime.fromisoformat(row["row"]["occurred_at"])
        self.assertLess(abs(at.timestamp() - time.time()), 600)


class Machine(OnController, unittest.TestCase):
    def test_more_nodes_than_one_call_takes_and_a_last_change_before_a_long_keep_alive(self):
        self.count_on(values=[one for number in range(16) for one in items(f"D{number}", "Temperature")]
                      + [f"Spare{number}/Temperature={NAMESPACE}D{number}.Temperature" for number in range(16)])
        self.cli("test")
        self.controller.set(f"{self.device}.Good", 80)
        self.expect_count_of_today()  # the keep-alive would come after 250 s
        self.assertEqual(self.rejected(), [])

    def test_a_count_with_a_time_of_long_ago_counts_on_arrival_and_is_reported(self):
        self.count_on()
        self.controller.set(f"{self.device}.Good", 80, at_ms=1_325_376_000_000)
        self.expect_count_of_today()
        self.expect_rejected("disagrees with Millrace's")

    def test_a_forced_count_is_no_count(self):
        self.count_on(node_check_ms=200)
        self.controller.set(f"{self.device}.Good", 999, LOCAL_OVERRIDE)
        self.expect_rejected("GoodLocalOverride")
        self.controller.set(f"{self.device}.Good", 80)
        self.expect_yield("O1", 5)

    def test_a_wrong_password_locks_nobody_out(self):
        self.released("O1")
        self.add(mapping=INBOUND, counters=items(self.device, "Good"), password="wrong", poll_interval_ms=50)
        eventually("the input fails", lambda: "logons pause" in self.input().get("error", ""))
        time.sleep(10)  # the input tries five times in this period
        self.assertIn(int(self.controller.ask("logons")[0]), (1, 2, 3, 4))

    def test_a_shortened_lot_number_is_a_dead_letter_and_takes_one_place(self):
        self.name = "LOT-2026-0017"
        item = {"node": NAMESPACE + "Line.HeldLots", "item": {"$from": "/data/batch"}}
        self.send(**{"quality.hold.place.v1": {"write": [item | {"listed": True}]},
                     "quality.hold.lift.v1": {"write": [item | {"listed": False}]}})
        self.hold("H")
        self.resolve(self.dead_letter("instead of"), "retry")
        self.assertIn('stored \\"LOT-2026\\"', json.dumps(self.dead_letter("instead of")))
        self.assertEqual(self.controller.ask("held"), ["LOT-2026"])
        self.assertNotEqual(self.state("holds/H")["status"], "enforced")


class History(OnController, unittest.TestCase):
    system = "historian"

    def test_marked_values_are_gaps(self):
        start, tag = int(time.time() - 100) * 1000, f"{self.device}.Temperature"
        for second, value, status in ((-1, 75, 0), (5, 76, EXTRA_DATA), (10, 90, 0), (15, 77, AT_HIGH_LIMIT), (20, 75, 0), (31, 75, 0)):
            self.controller.set(tag, value, status, start + second * 1000)
        self.add(history=True, tag_prefix=NAMESPACE, history_delay_s=0, history_gap_s=30)
        self.start_run(tag, start)
        self.end_run(start + 30_000)
        self.assertEqual(eventually("the window is recorded", lambda: self.entries("window"))[0]["maximum"], "90")
        self.assertEqual([one["reason"] for one in self.entries("gap")], ["Good, ExtraData", "Good, at a limit"])


class OnLocalTime(OnController, unittest.TestCase):
    system, clock = "historian", "+1h"

    def test_no_window_while_the_clocks_disagree(self):
        start, tag = int(time.time() - 100) * 1000, f"{self.device}.Temperature"
        for second in (-1, 10, 21):
            self.controller.set(tag, 75, 0, start + second * 1000)
        self.add(history=True, tag_prefix=NAMESPACE, history_delay_s=0, history_gap_s=30)
        self.assertRegex(self.cli("test", code=1), r"clock is 3[56]\d\d s ahead")
        self.start_run(tag, start)
        self.end_run(start + 20_000)
        self.dead_letter("s ahead of Millrace's")
        self.assertEqual(self.entries("window"), [])


if __name__ == "__main__":
    unittest.main()
