"""A command's `state` belongs to its `sequence` and ETag, on whichever node the command arrives."""

import concurrent.futures
import unittest

from millrace_cluster import Cluster
from stocked_plant import prefer

ONE = {"material": "M", "quantity": "1", "unit": "EA"}


class CommandState(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(nodes=3))
        cls.cluster.commission("hamburg")
        prefer(cls.cluster, cls.cluster.leader("hamburg"))  # a command that is repeated at a new leader may have no state
        routing = [{"operation": "0010", "work_center": "W"}]
        cls.cluster.must("erp", "hamburg", "materials/M/define", {"revision": "A", "base_unit": "EA", "routing": routing})

    def concurrently(self, system, path, bodies):
        """The state of each result by its rank among the sequences, from 1. Only a replay, as after an election, may have none."""
        def send(number):
            node = self.cluster.nodes[number % 3]
            headers = {"Prefer": "wait=60", "Idempotency-Key": f"{path}-{number}"}
            got = node.request("POST", f"/v1/plants/hamburg/{path}", bodies[number], system, headers)
            self.assertEqual(got.status, 200, got.body)
            self.assertEqual(got.headers["etag"], f'"1.{got.json["sequence"]}"')
            self.assertTrue("state" in got.json or got.headers.get("idempotent-replayed") == "true", got)
            return got.json

        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            results = sorted(pool.map(send, range(len(bodies))), key=lambda result: result["sequence"])
        states = {rank: result["state"] for rank, result in enumerate(results, 1) if "state" in result}
        self.assertGreater(len(states), len(bodies) // 2)
        return states

    def test_twelve_clients_receive_into_one_lot(self):
        states = self.concurrently("erp", "batches/B/receive", [ONE] * 300)
        self.assertEqual([int(state["stock"][0]["quantity"]) for state in states.values()], list(states))

    def test_commands_that_wait_for_another_actor(self):
        self.cluster.must("erp", "hamburg", "orders/O/create", ONE | {"quantity": "100"})
        self.cluster.must("erp", "hamburg", "orders/O/release")
        reports = [{"report": f"R-{number}", "batch": "P", "quantity": "1", "unit": "EA"} for number in range(60)]
        states = self.concurrently("mes", "orders/O/report-production", reports)
        self.assertEqual([int(state["delivered"]) for state in states.values()], list(states))

    def test_a_replay_has_its_own_state_or_none(self):
        def receive(key, **headers):
            return self.cluster.request("POST", "/v1/plants/hamburg/batches/R/receive", ONE, "erp", {"Idempotency-Key": key} | headers)

        first = receive("first")
        self.assertEqual(receive("first").json["state"], first.json["state"])
        self.assertNotIn("state", receive("second", Prefer="return=minimal").json)
        replay = receive("first")
        self.assertEqual((replay.headers["etag"], replay.json["events"]), (first.headers["etag"], first.json["events"]))
        self.assertNotIn("state", replay.json)


if __name__ == "__main__":
    unittest.main()
