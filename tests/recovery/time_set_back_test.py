"""`set-time-back` returns a plant from the future. It loses no command, frees no held stock and completes no recall."""

import datetime
import shlex
import subprocess
import threading
import time
import unittest
import urllib.parse

import wrong_clock_test
from gaps import back_up, restore
from millrace_cluster import PREVIOUS, Cluster, eventually, run
from stocked_plant import LOT
from wrong_clock_test import DAY_S, HOUR_S, PAUSE, from_now, set_clock

MONTH_S = 31 * DAY_S
SET_BACK = "/v1/plants/p/set-time-back"


def lead_s(text):
    return datetime.datetime.fromisoformat(text).timestamp() - time.time()


class Case(wrong_clock_test.Case):
    def boot(self, ahead_s, kill=False):
        for node in self.cluster.nodes:
            node.kill() if kill else node.stop()
            set_clock(node, ahead_s)
        self.cluster.start()

    def set_back(self):
        self.operate(SET_BACK, {"now": from_now(0), "reason": "dead battery"})

    def come_back(self):
        self.boot(0)
        self.set_back()

    def receive(self, lot, **fields):
        got = self.cluster.request("POST", f"/v1/plants/p/batches/{lot}/receive", LOT | fields, "erp", {"Idempotency-Key": lot})
        self.assertEqual(got.status, 200, got.body)

    def free(self, lot):
        return self.cluster.state("p", f"batches/{lot}").get("allocatable", "0")

    def assert_time_is_real(self, lot):
        self.receive(lot, expires=from_now(10 * DAY_S))
        self.assertEqual(self.free(lot), "1")
        self.assertLess(abs(lead_s(self.cluster.get(f"/v1/plants/p/batches/{lot}")["changed_at"])), HOUR_S)


class SingleNode(Case):
    def setUp(self):
        self.start(0, timeout_s=HOUR_S)

    def test_the_time_stays_real_after_a_crash_a_restart_and_a_restore(self):
        self.boot(MONTH_S)
        self.hold("A")
        self.come_back()
        back_up(self.cluster, "backup")
        self.assert_time_is_real("B")
        for lot, step in ("C", lambda: self.boot(0, kill=True)), ("D", lambda: self.boot(0)), \
                ("E", lambda: restore(self.cluster, "backup", 2)):
            step()
            self.assert_time_is_real(lot)
            self.assertEqual(self.findings("plant_time_ahead"), [])
            self.await_status("A", "enforced")
            self.assertEqual(self.free("A"), "0")

    def test_a_repeated_receipt_is_booked_once(self):
        self.receive("A")
        steps = [lambda: self.boot(MONTH_S), lambda: self.boot(0), self.set_back, lambda: self.boot(0)]
        for number, step in enumerate(steps):
            step()
            self.receive(f"other-{number}")
            for lot in "A", "other-0":
                self.receive(lot)
                self.assertEqual(self.free(lot), "1")

    def test_a_lot_that_expired_early_can_be_freed_and_expires_on_its_date(self):
        expires = from_now(10 * DAY_S)
        self.receive("A", expires=expires)
        self.receive("B", expires=from_now(MONTH_S + DAY_S))
        self.boot(MONTH_S)
        eventually("A expires", lambda: self.free("A") == "0")
        self.cluster.must("ops", "p", "pause", {"reason": "holidays", "until": from_now(MONTH_S + DAY_S)})
        self.come_back()
        self.cluster.must("qms", "p", "batches/A/set-expiry", {"expires": expires, "reason": "wrong clock"})
        self.assertEqual(self.free("A"), "1")
        self.boot(11 * DAY_S)
        eventually("A expires again", lambda: self.free("A") == "0")
        self.assertEqual((self.free("B"), self.cluster.get("/v1/plants/p")["state"]["life"]), ("1", "paused"))
        self.boot(MONTH_S + 2 * DAY_S)
        eventually("B expires", lambda: self.free("B") == "0")
        eventually("the plant resumes", lambda: self.cluster.get("/v1/plants/p")["state"]["life"] == "active")

    def test_a_timeout_keeps_its_duration(self):
        self.erp.respond = lambda _: (503, {})
        self.boot(MONTH_S)
        self.hold("A")
        self.await_status("A", "contained")
        self.come_back()
        self.assert_time_is_real("B")
        self.await_status("A", "contained")
        self.boot(2 * HOUR_S)
        self.await_status("A", "partially_enforced")

    def test_an_endpoint_that_was_resumed_in_the_future_delivers(self):
        self.boot(MONTH_S)
        self.operate(PAUSE, {"until": from_now(MONTH_S + HOUR_S), "reason": "maintenance"})
        self.operate(PAUSE, {})
        self.come_back()
        self.hold("A")
        eventually("the ERP has the hold", lambda: self.erp_has("A"))

    def test_a_later_hold_on_a_part_reaches_what_was_split_off_in_the_future(self):
        self.receive("A", quantity="10")
        self.boot(MONTH_S)
        self.cluster.must("erp", "p", "batches/A/split", {"posting": "S", "batch": "B", "quantity": "4", "unit": "EA"})
        eventually("B has the stock", lambda: self.free("B") == "4")
        self.come_back()
        hold = {"hold": "H", "type": "quality", "reason": "cracks", "quantity": "2", "unit": "EA"}
        self.cluster.must("qms", "p", "batches/A/place-hold", hold)
        self.await_status("H", "enforced")
        self.assertEqual(self.free("B"), "0")

    def test_a_shipment_does_not_predate_a_hold_from_the_future(self):
        self.receive("A")
        self.cluster.must("erp", "p", "shipments/S/plan", {"customer": "C", "items": [LOT | {"item": "1"}]})
        self.cluster.must("wms", "p", "shipments/S/allocate", {"item": "1", "batch": "A", "quantity": "1", "unit": "EA"})
        self.cluster.must("wms", "p", "shipments/S/pick")
        self.boot(MONTH_S)
        self.hold("A")
        eventually("the allocation is revoked", lambda: self.cluster.state("p", "shipments/S").get("revoked"))
        self.come_back()
        self.assertEqual(self.cluster.command("wms", "p", "shipments/S/ship", {"occurred_at": from_now(0)}).status, 409)
        self.assertFalse(self.cluster.state("p", "batches/A").get("shipments"))

    def test_an_inspection_plan_from_the_future_stays_in_effect(self):
        self.boot(MONTH_S)
        self.cluster.must("qms", "p", "materials/M/set-inspection-plan", {"plan": "P", "revision": "1", "characteristics": [{"name": "x"}]})
        self.come_back()
        self.receive("A")
        self.assertEqual([line["type"] for line in self.cluster.state("p", "batches/A")["stock"]], ["quality_inspection"])

    def test_a_plan_from_the_future_does_not_end_the_plan_of_another_revision(self):
        path, plan = "materials/M/set-inspection-plan", {"revision": "1", "characteristics": [{"name": "x"}]}
        self.cluster.must("erp", "p", "materials/M/define", {"revision": "B", "base_unit": "EA"})
        self.cluster.must("qms", "p", path, plan | {"plan": "P", "effective_to": from_now(DAY_S)})
        self.boot(MONTH_S)
        self.cluster.must("qms", "p", path, plan | {"plan": "Q", "material_revision": "A"})
        self.come_back()
        self.receive("A")
        self.assertEqual(self.free("A"), "0")

    def test_a_recall_across_the_change_is_incomplete_until_it_is_signed(self):
        def recall(lot):
            return self.cluster.get(f"/v1/views/recall?supplier=ACME&supplier_lot=S-{lot}")

        for lot, step in ("before", lambda: None), ("during", lambda: self.boot(MONTH_S)), ("after", self.come_back):
            step()
            self.receive(lot, supplier="ACME", supplier_lot=f"S-{lot}")
        self.assertTrue(recall("after")["complete"])
        for lot in "before", "during":
            got = recall(lot)
            self.assertEqual((got["complete"], [one["cause"] for one in got["doubts"]]), (False, ["wrong_clock"]))
            signed = {"explanation": "E", "reason": "checked", "signature": {"meaning": "approval", "reason": "checked"}}
            self.cluster.must("qms", "p", f"batches/{lot}/explain-difference", signed | {"doubt": got["doubts"][0]["id"]})
            self.assertTrue(recall(lot)["complete"])

    def test_each_change_is_recorded_and_the_audit_trail_stays_whole(self):
        leads = {3_650 * DAY_S: 40, MONTH_S: 1}
        for ahead_s, lots in leads.items():
            self.boot(ahead_s)
            for number in range(lots):
                self.receive(f"{ahead_s}-{number}")
            self.come_back()
        self.assert_time_is_real("last")
        for ahead_s, times in zip(leads, self.cluster.get("/v1/plants/p")["state"]["wrong_times"], strict=True):
            for end in "from", "until":
                self.assertAlmostEqual(lead_s(times[end]), ahead_s, delta=HOUR_S)
        records = list(self.cluster.items(f"/v1/audit?plant=p&limit=1000&to={urllib.parse.quote(from_now(HOUR_S))}"))
        self.assertIn("batch/last", [one.get("actor") for one in records])
        self.assertEqual([one["principal"] for one in records if one.get("code") == "plant.time_set_back"], ["dev-ops"] * 2)
        for words in "genpkey -algorithm ed25519 -out key", "pkey -in key -pubout -out key.pub":
            subprocess.run(["openssl", *words.split()], cwd=self.cluster.directory, check=True)
        for words in f"export --url {self.cluster.url} --plant p --key key audit", "verify --key key.pub audit":
            done = run("audit", *words.split(), cwd=self.cluster.directory)
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_refusals_change_nothing(self):
        def code(system="ops", headers=None):
            got = self.cluster.request("POST", SET_BACK, body, system, headers)
            return got.json.get("code") if got.status != 200 else "accepted"

        body = {"now": from_now(0), "reason": "test"}
        self.assertEqual(code(), "plant.not_ahead")
        self.boot(-MONTH_S)
        self.assertEqual(code(), "plant.clock_differs")
        self.boot(MONTH_S)
        self.receive("A")
        self.boot(0)
        self.assertEqual(code("erp"), "command.not_owner")
        self.assertEqual([code(headers={"Idempotency-Key": "once"}) for _ in range(2)], ["accepted"] * 2)
        self.assertEqual(code(), "plant.not_ahead")


class ThreeNodes(Case):
    def test_the_doctors_commands_work_under_load_and_on_every_replica(self):
        self.start(MONTH_S, MONTH_S, MONTH_S)
        self.boot(0)
        stop, accepted = threading.Event(), []

        def load():
            while not stop.is_set():
                accepted.append(self.cluster.command("erp", "p", "batches/L/receive", LOT).status)

        clients = [threading.Thread(target=load, daemon=True) for _ in range(4)]
        self.addCleanup(stop.set)
        for client in clients:
            client.start()
        for plant in "p", "_system":
            finding, = eventually("the doctor names it", lambda: [f for f in self.findings("plant_time_ahead") if f["plant"] == plant])
            done = run(*shlex.split(finding["command"].replace("TIME", from_now(0)))[1:], "--url", self.cluster.url)
            self.assertEqual(done.returncode, 0, done.stderr)
        stop.set()
        for client in clients:
            client.join()
        self.assertEqual((set(accepted), self.free("L")), ({200}, str(len(accepted))))
        for lot in "A", "B":
            (leader := self.cluster.leader("p")).kill()
            self.assert_time_is_real(lot)
            leader.start()
            leader.wait_ready()
        self.assertEqual(self.findings("plant_time_ahead") + self.findings("replica_differs"), [])

    def test_it_needs_a_finished_upgrade(self):
        with Cluster(program=PREVIOUS) as cluster:
            cluster.commission("p")
            self.assertIn("feature level 6", cluster.request("POST", SET_BACK, {"now": from_now(0), "reason": "test"}).json["detail"])


if __name__ == "__main__":
    unittest.main()
