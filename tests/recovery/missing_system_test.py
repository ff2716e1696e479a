"""A system that was connected stays expected until a person declares that it is gone."""

import json
import unittest

from millrace_cluster import Cluster, Stub, eventually, run

PLANT = "hamburg"
ENDPOINT = f"/v1/plants/{PLANT}/endpoints/erp"
ONE = {"quantity": "1", "unit": "EA"}
ENVELOPE = {"path": "/", "body": {"type": {"$from": "/type"}, "data": {"$from": "/data"}}}
PUSHES = {"mapping": "erp", "version": 1, "deliveries": {"*": ENVELOPE}, "inbound": {"key": "{/id}", "rules": [{"commands": [
    {"kind": "batch", "id": "{/lot}", "command": "set-reference", "body": {"erp_id": "{/id}"}}]}]}}


class MissingSystem(unittest.TestCase):
    def setUp(self):
        self.erp = self.enterContext(Stub(lambda _: (200, {"document": "D"})))
        self.cluster = self.enterContext(Cluster())
        self.cluster.commission(PLANT)
        self.cluster.must("erp", PLANT, "materials/M/define", {"revision": "A", "base_unit": "EA", "routing": [{"operation": "10"}]})
        for lot in "B", "C":
            self.cluster.must("erp", PLANT, f"batches/{lot}/receive", {"material": "M", "quantity": "5", "unit": "EA"})
        self.connect()
        self.hold("B", "H")
        self.becomes("enforced")

    def connect(self):
        settings = {"url": self.erp.url, "mapping": PUSHES}
        self.cluster.must("ops", PLANT, "endpoints", {"name": "erp", "system": "erp", "connector": "rest", "settings": settings})

    def hold(self, lot, name):
        self.cluster.must("qms", PLANT, f"batches/{lot}/place-hold", {"hold": name, "reason": "cracks"})

    def listed(self, name="H"):
        return next(one for one in self.cluster.get("/v1/views/holds")["items"] if one["hold"] == name)

    def becomes(self, status, name="H"):
        eventually(
            f"{name} is {status}",
            lambda: self.cluster.state(PLANT, f"holds/{name}").get("status") == status == self.listed(name)["status"],
        )

    def recall_causes(self):
        return {one["cause"] for one in self.cluster.get(f"/v1/views/recall?plant={PLANT}&batch=B")["doubts"]}

    def faults(self):
        return json.loads(run("cluster", "doctor", "-o", "json", "--url", self.cluster.url).stdout)["findings"]

    def sent(self, what):
        return [request.json["data"] for request in self.erp.requests if what in request.json["type"]]

    def declare_gone(self):
        """By the command that the doctor prints."""
        [command] = {one["command"] for one in self.faults() if "abandon hamburg/all" in one["command"]}
        done = run(*command.split()[1:], "--url", self.cluster.url)
        self.assertEqual(done.returncode, 0, done.stderr)

    def release(self, lot, name):
        self.cluster.must("qms", PLANT, f"batches/{lot}/release-hold", {"hold": name, "reason": "retested"})

    def is_released(self, name):
        eventually(f"{name} is released", lambda: self.cluster.state(PLANT, f"holds/{name}")["status"] == "released")

    def test_a_release_does_not_wait_for_a_block_that_the_system_refused(self):
        self.erp.respond = lambda request: (422, {}) if "place" in request.json["type"] else (200, {"document": "D"})
        self.hold("C", "REFUSED")
        [letter] = eventually("a dead letter", lambda: self.cluster.get("/v1/deadletters")["items"])
        self.assertEqual(self.cluster.request("POST", f"/v1/deadletters/{letter['id']}/retry", {}).status, 200)
        eventually("it is refused again", lambda: len(self.sent("place")) == 3 and self.cluster.get("/v1/deadletters")["items"])
        self.release("C", "REFUSED")
        self.is_released("REFUSED")
        pause = f"/v1/endpoints/{PLANT}/erp/pause"
        self.cluster.request("POST", pause, {"until": "2090-01-01T00:00:00Z", "reason": "test"})
        self.hold("C", "LATE")
        self.release("C", "LATE")
        eventually("the release waits", lambda: self.cluster.state(PLANT, "holds/LATE").get("status") == "releasing")
        self.cluster.request("POST", pause, {})
        self.is_released("LATE")
        self.assertEqual([one["hold"] for one in self.sent("lift")], ["REFUSED", "LATE"])
        self.assertEqual(self.cluster.get("/v1/deadletters")["items"], [])

    def test_a_surplus_waits_for_a_person_also_at_a_new_target_and_ends_with_its_system(self):
        self.hold("C", "H")
        self.cluster.must("qms", PLANT, "batches/C/release-hold", {"hold": "H", "reason": "retested", "this_lot_only": True})
        eventually("the ERP has the release", lambda: self.sent("lift"))
        surplus = {"batch": "C", "reason": "restored", "keep_block": True}
        eventually("it is reported", lambda: self.cluster.command("erp", PLANT, "holds/H/report-surplus", surplus).status == 200)
        self.becomes("partially_enforced")
        self.cluster.request("DELETE", ENDPOINT)
        self.connect()
        eventually("the hold is sent again", lambda: [one for one in self.sent("place") if one["again"]])
        self.release("B", "H")
        self.becomes("releasing")
        eventually("the ERP has the other release", lambda: [one for one in self.sent("lift") if one["batch"] == "B"])
        self.assertEqual([one["batch"] for one in self.sent("lift")], ["C", "B"])
        self.cluster.request("DELETE", ENDPOINT)
        self.declare_gone()
        self.is_released("H")

    def test_a_refused_release_is_a_finding(self):
        self.erp.respond = lambda _: (422, {})
        self.release("B", "H")
        eventually("the doctor says so", lambda: {one["code"] for one in self.faults()} == {"dead_letters", "release_unconfirmed"})
        [finding] = self.cluster.get(ENDPOINT)["findings"]
        self.assertEqual((finding["code"], finding["command"]), ("dead_letters", f"millrace dlq list --plant {PLANT}"))

    def test_postings_wait_and_no_status_is_good_until_the_endpoint_is_back(self):
        self.cluster.must("erp", PLANT, "orders/O/create", {"material": "M"} | ONE)
        self.cluster.must("erp", PLANT, "orders/O/release")
        eventually("the order is released", lambda: self.cluster.state(PLANT, "orders/O")["life"] == "released")
        self.cluster.request("DELETE", ENDPOINT)
        self.assertNotEqual(self.listed()["status"], "enforced")
        self.assertEqual(self.recall_causes(), {"system_missing"})
        self.becomes("partially_enforced")
        self.cluster.must("mes", PLANT, "orders/O/report-consumption", {"report": "R", "material": "M", "batch": "C"} | ONE)
        eventually("the posting waits", lambda: self.cluster.get(f"/v1/endpoints/{PLANT}/erp")["waiting"])
        [row] = self.cluster.get(f"/v1/plants/{PLANT}/orders/O/consumptions")["items"]
        self.assertNotEqual(row["row"]["movement"]["erp"]["status"], "posted")
        self.assertIn("nothing has been sent to erp", json.dumps(self.faults()))
        self.connect()
        eventually("the ERP has the consumption", lambda: self.sent("goods_movement"))
        self.becomes("enforced")
        self.assertEqual(self.recall_causes(), set())
        eventually("the doctor finds no fault", lambda: not self.faults())

    def test_a_hold_is_unknown_without_the_input_until_that_is_declared_gone(self):
        self.cluster.request("PATCH", ENDPOINT, {"direction": "out"})
        view = self.cluster.get("/v1/views/holds/H?reasons=false")
        verification = self.cluster.get(f"/v1/plants/{PLANT}/holds/H/verification")
        self.assertEqual({self.listed()["status"], view["status"], view["parts"][0]["status"], verification["status"]}, {"unknown"})
        self.assertEqual((view["complete"], self.recall_causes()), (False, {"system_missing"}))
        self.assertIn("hold_unproven", [one["code"] for one in self.faults()])
        self.declare_gone()
        self.becomes("enforced")
        self.assertEqual((self.recall_causes(), self.faults()), (set(), []))

    def test_holds_stop_waiting_for_a_system_that_is_gone_and_reach_its_successor(self):
        self.cluster.request("DELETE", ENDPOINT)
        self.becomes("partially_enforced")
        self.hold("C", "LATER")
        self.becomes("contained", "LATER")
        self.declare_gone()
        for name in "H", "LATER":
            self.becomes("enforced", name)
            self.assertIn("erp", self.listed(name)["not_notified"])
        [letter] = eventually("the later hold is a dead letter", lambda: self.cluster.get(f"/v1/deadletters?plant={PLANT}")["items"])
        self.cluster.request("POST", f"/v1/deadletters/{letter['id']}/discard", {})
        self.assertEqual(self.recall_causes(), set())
        eventually("the doctor finds no fault", lambda: not self.faults())
        self.erp.requests.clear()
        self.connect()
        eventually("the new system has both holds", lambda: {one["hold"] for one in self.sent("hold.place")} == {"H", "LATER"})

    def test_a_plant_that_declares_its_systems_is_not_warned_of_others(self):
        self.assertEqual((self.listed()["not_notified"], self.listed()["problems"]), (["mes", "wms"], ["not_notified"]))
        self.cluster.must("ops", PLANT, "bind-system", {"system": "erp", "adapter": "rest"})
        view = self.cluster.get("/v1/views/holds/H")
        self.assertEqual((view["not_notified"], view["problems"]), ([], []))
        self.assertEqual([one["system"] for one in view["lots"][0]["systems"] + view["parts"][0]["systems"]], ["erp", "erp"])
        self.assertEqual(self.cluster.get(f"/v1/views/hold-preview?plant={PLANT}&batch=C")["not_notified"], [])
        self.cluster.must("ops", PLANT, "bind-system", {"system": "mes", "adapter": "rest"})
        self.assertEqual(self.listed()["not_notified"], ["mes"])


if __name__ == "__main__":
    unittest.main()
