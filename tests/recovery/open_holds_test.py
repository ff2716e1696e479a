"""Open holds are sent again when an external system may not have them."""

import unittest

from millrace_cluster import Cluster, Stub, eventually, run
from stocked_plant import prefer, stock

PLANT = "hamburg"


class OpenHolds(unittest.TestCase):
    def setUp(self):
        self.erp = self.enterContext(Stub(lambda _: (200, {"document": "D"})))
        self.cluster = self.enterContext(Cluster())
        self.cluster.commission(PLANT)
        self.cluster.must("erp", PLANT, "materials/M/define", {"revision": "A", "base_unit": "EA"})
        self.cluster.must("erp", PLANT, "batches/B/receive", {"material": "M", "quantity": "5", "unit": "EA"})

    def bind(self):
        endpoint = {"name": "erp", "system": "erp", "connector": "rest", "settings": {"url": self.erp.url}}
        self.cluster.must("ops", PLANT, "endpoints", endpoint)

    def hold(self):
        self.cluster.must("qms", PLANT, "batches/B/place-hold", {"hold": "H", "type": "quality", "reason": "cracks"})
        self.wait_for("enforced")

    def wait_for(self, status):
        eventually(f"the hold is {status}", lambda: self.cluster.state(PLANT, "holds/H").get("status") == status)

    def sent(self):
        return [request.json["type"].split(".")[2] for request in self.erp.requests]

    def proof(self):
        return self.cluster.get(f"/v1/plants/{PLANT}/holds/H/verification")["systems"][0]["proof"]

    def test_system_that_is_bound_later_gets_the_hold(self):
        self.hold()
        self.assertEqual(self.proof(), "not_notified")
        self.erp.respond = lambda _: (503, {})
        self.bind()
        eventually("the hold waits for the ERP", lambda: self.proof() == "pending")
        self.assertNotEqual(self.cluster.state(PLANT, "holds/H")["status"], "enforced")
        self.erp.respond = lambda _: (200, {"document": "D"})
        self.wait_for("enforced")
        self.assertEqual((self.proof(), self.cluster.state(PLANT, "holds/H")["not_notified"]), ("acknowledged", ["mes", "wms"]))
        self.assertTrue(self.erp.requests[-1].json["data"]["first"])

    def test_new_address_and_new_endpoint_get_the_hold(self):
        self.bind()
        self.hold()
        endpoint = f"/v1/plants/{PLANT}/endpoints/erp"
        with Stub() as second, Stub() as third:
            self.cluster.request("PATCH", endpoint, {"settings": {"url": second.url}})
            eventually("the new address has the hold", lambda: second.requests)
            self.wait_for("enforced")
            self.cluster.request("DELETE", endpoint)
            self.erp = third
            self.bind()
            eventually("the new endpoint has the hold", lambda: "place" in self.sent())
            self.wait_for("enforced")

    def test_release_that_an_unbound_system_missed_is_sent_later(self):
        self.bind()
        self.hold()
        self.cluster.request("DELETE", f"/v1/plants/{PLANT}/endpoints/erp")
        self.wait_for("partially_enforced")
        self.cluster.must("ops", PLANT, "endpoint-sets/all/abandon", {"system": "erp", "reason": "retired"})
        self.wait_for("enforced")
        self.cluster.must("qms", PLANT, "batches/B/release-hold", {"hold": "H", "reason": "fine"})
        self.wait_for("released")
        self.assertEqual(self.cluster.state(PLANT, "holds/H")["not_notified"], ["erp", "mes", "wms"])
        self.bind()
        eventually("the ERP has the release", lambda: self.sent() == ["place", "lift"])
        self.assertTrue(self.erp.requests[-1].json["data"]["last"])
        eventually("it is acknowledged", lambda: not self.cluster.state(PLANT, "holds/H").get("systems_open"))
        state = self.cluster.state(PLANT, "holds/H")
        self.assertEqual((state["status"], state["not_notified"]), ("released", ["mes", "wms"]))

    def test_release_waits_for_a_system_whose_endpoint_is_removed(self):
        self.bind()
        self.hold()
        self.cluster.request("DELETE", f"/v1/plants/{PLANT}/endpoints/erp")
        self.cluster.must("qms", PLANT, "batches/B/release-hold", {"hold": "H", "reason": "fine"})
        self.wait_for("releasing")
        self.bind()
        self.wait_for("released")
        self.assertEqual(self.sent()[-1], "lift")

    def test_hold_whose_release_a_restore_has_lost_is_placed_again(self):
        self.bind()
        self.hold()
        backup = self.cluster.directory / "backup"
        self.assertEqual(run("cluster", "backup", backup, "--url", self.cluster.url).returncode, 0)
        self.cluster.must("qms", PLANT, "batches/B/release-hold", {"hold": "H", "reason": "fine"})
        self.wait_for("released")
        self.cluster.live.stop()
        self.cluster = Cluster()
        self.assertEqual(run("cluster", "restore", backup, "--config", self.cluster.nodes[0].config, "--generation", 2).returncode, 0)
        self.enterContext(self.cluster)
        eventually("the ERP has the hold again", lambda: self.sent() == ["place", "lift", "place"])
        self.wait_for("enforced")
        self.assertTrue(self.erp.requests[-1].json["data"]["again"])
        self.assertEqual(len({request.headers["idempotency-key"] for request in self.erp.requests}), 3)


class FileEntries(unittest.TestCase):
    def setUp(self):
        self.old, self.new = self.enterContext(Stub()), self.enterContext(Stub())
        self.entry = f'[[endpoints]]\nplant = "{PLANT}"\nsystem = "erp"\nurl = "{self.old.url}"'

    def start(self, nodes):
        self.cluster = self.enterContext(Cluster(nodes, self.entry))
        stock(self.cluster, PLANT, 0)
        self.old.requests.clear()

    def restart(self, node, before, after):
        node.stop()
        node.config.write_text(node.config.read_text().replace(before, after))
        node.start()
        node.wait_ready()

    def add_endpoint(self, system, stub):
        self.cluster.must("ops", PLANT, "endpoints", {"name": system, "system": system, "connector": "rest", "settings": {"url": stub.url}})

    def sent(self, stub):
        return [request.json["type"].split(".")[2] for request in stub.requests if ".hold." in request.json["type"]]

    def wait_for(self, status):
        eventually(f"the hold is {status}", lambda: self.cluster.state(PLANT, "holds/H")["status"] == status)

    def test_each_new_target_gets_the_hold_once(self):
        self.start(1)
        self.restart(self.cluster.live, "", "")
        self.restart(self.cluster.live, self.old.url, self.new.url)
        eventually("the new address has the hold", lambda: self.sent(self.new))
        self.wait_for("enforced")
        self.assertEqual((self.sent(self.old), self.sent(self.new)), ([], ["place"]))
        self.add_endpoint("erp", self.old)
        eventually("the endpoint that replaces the entry has the hold", lambda: self.sent(self.old))
        self.wait_for("enforced")
        self.cluster.request("DELETE", f"/v1/plants/{PLANT}/endpoints/erp")
        eventually("the entry has it again", lambda: self.sent(self.new) == ["place", "place"])

    def test_a_leader_with_the_new_entry_sends_the_hold_before_the_other_files_change(self):
        self.start(3)
        node = next(node for node in self.cluster.nodes if node is not self.cluster.leader(PLANT))
        self.restart(node, self.old.url, self.new.url)
        prefer(self.cluster, node)
        eventually("the new address has the hold", lambda: self.sent(self.new))

    def test_a_leader_that_lacks_the_entry_repeats_nothing(self):
        self.start(3)
        node = next(node for node in self.cluster.nodes if node is not self.cluster.leader(PLANT))
        self.restart(node, self.entry, "")
        prefer(self.cluster, node)
        eventually("it leads", lambda: self.cluster.leader(PLANT) is node)
        # The leader's scan is over once a system that is bound afterwards has the hold.
        self.add_endpoint("mes", self.new)
        eventually("the MES has the hold", lambda: self.sent(self.new))
        self.wait_for("enforced")

    def test_a_leader_that_keeps_the_entry_repeats_nothing_when_another_node_drops_it(self):
        self.start(3)
        leader = self.cluster.leader(PLANT)
        dropping, keeping = (node for node in self.cluster.nodes if node is not leader)
        self.restart(dropping, self.entry, "")
        eventually("the change is reported", lambda: any(one["problems"] for one in self.cluster.get("/v1/cluster/endpoints")["items"]))
        prefer(self.cluster, keeping)
        eventually("it leads", lambda: self.cluster.leader(PLANT) is keeping)
        self.add_endpoint("mes", self.new)
        eventually("the MES has the hold", lambda: self.sent(self.new))
        self.wait_for("enforced")
        self.assertEqual(self.sent(self.old), [])

    def test_an_entry_that_is_added_again_gets_the_release_that_it_missed(self):
        self.start(1)
        self.restart(self.cluster.live, self.entry, "# no entry")
        self.cluster.must("qms", PLANT, "batches/X/release-hold", {"hold": "H", "reason": "fine"})
        self.wait_for("releasing")
        self.restart(self.cluster.live, "# no entry", self.entry)
        eventually("the ERP has the release", lambda: self.sent(self.old) == ["lift"])
        self.wait_for("released")


if __name__ == "__main__":
    unittest.main()
