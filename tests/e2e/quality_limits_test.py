"""Quality decisions see everything that was reported, on real nodes with pages of two."""

import json
import unittest

from millrace_cluster import Cluster, eventually

COLD = [{"name": "cold", "lower": "-25", "upper": "-18"}]
SIGNED = {"signature": {"meaning": "approval", "reason": "reviewed"}}


def each(quantity):
    return {"quantity": str(quantity), "unit": "EA"}


def measured(value, **more):
    return {"characteristic": "cold", "value": str(value)} | more


class Plant(unittest.TestCase):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(cls.nodes, '[rules]\n"work.page_size" = "2"'))
        cls.cluster.commission("hamburg")
        for material in ("M", "TESTED"):
            cls.must("erp", f"materials/{material}/define", {"revision": "A", "base_unit": "EA"})
        cls.must("qms", "materials/TESTED/set-inspection-plan", {"plan": "P", "revision": "1", "characteristics": COLD})

    @classmethod
    def must(cls, system, path, body=None):
        return cls.cluster.must(system, "hamburg", path, body)

    def state(self, actor):
        return self.cluster.state("hamburg", actor)

    def expect(self, actor, field, value):
        eventually(f"{actor} has {field} {value}", lambda: self.state(actor).get(field) == value)

    def send_all(self, system, address, command, bodies, status=200):
        for start in range(0, len(bodies), 250):
            page = [{"address": f"hamburg/{address}", "command": command, "body": body} for body in bodies[start:start + 250]]
            self.assertEqual({result["status"] for result in self.must(system, "commands", page)["results"]}, {status})


class Quality(Plant):
    def inspect(self, name, **more):
        self.must("erp", f"batches/{name}/receive", {"material": "TESTED"} | each(100))
        self.must("qms", f"inspections/{name}/create", {"batch": name} | more)
        self.must("qms", f"inspections/{name}/record-result", measured(-20, result="R"))

    def record(self, name, result):
        return self.cluster.command("qms", "hamburg", f"inspections/{name}/record-result", result).json

    def decide(self, name, decision="accept"):
        return self.cluster.command("qms", "hamburg", f"inspections/{name}/decide-usage", {"decision": decision}).json.get("code")

    def discard(self, parked):
        got = self.cluster.request("POST", f"/v1/exceptions/{parked['exception']['id']}/discard", {"reason": "wrong lot"})
        self.assertEqual(got.status, 200, got)

    def test_a_failure_after_a_thousand_results_counts(self):
        self.inspect("MANY")
        self.send_all("qms", "inspection/MANY", "record-result", [measured(-20, result=f"R{n}") for n in range(1010)])
        for known in ("R", "R1009"):
            self.assertEqual(self.record("MANY", measured("-20.0", result=known))["events"], [])
            for other in (measured(-2), measured(-20, serial="S")):
                self.assertEqual(self.record("MANY", other | {"result": known})["code"], "inspection.result_differs")
        self.record("MANY", measured(-2))
        self.assertEqual(self.decide("MANY"), "inspection.results_failed")
        state = self.state("inspections/MANY")
        self.assertEqual((state["verdict"], state["characteristics"][0]["results"], state["more_results"]), ("fail", 1012, 12))
        self.assertEqual(len(self.cluster.get("/v1/plants/hamburg/inspections/MANY/more-results")["items"]), 12)

    def test_a_failure_after_a_conditional_release_holds_the_lot(self):
        self.inspect("CONDITIONAL")
        self.assertIsNone(self.decide("CONDITIONAL", "conditional"))
        self.expect("batches/CONDITIONAL", "allocatable", "100")
        self.record("CONDITIONAL", measured(-2))
        self.expect("batches/CONDITIONAL", "allocatable", "0")

    def test_a_parked_result_stops_the_usage_decision_and_the_release(self):
        self.inspect("PARKED")
        parked = self.record("PARKED", {"characteristic": "clod", "value": "-2"})
        for decision in ("accept", "conditional"):
            self.assertEqual(self.decide("PARKED", decision), "inspection.results_parked")
        self.must("qms", "batch-releases/PARKED/start")
        self.expect("batch-releases/PARKED", "status", "quarantined")
        self.discard(parked)
        self.expect("batch-releases/PARKED", "status", "awaiting_signature")
        self.assertIsNone(self.decide("PARKED"))

    def test_a_failure_after_acceptance_holds_the_lot_each_time(self):
        self.inspect("LATE")
        self.assertIsNone(self.decide("LATE"))
        for _ in range(2):
            self.expect("batches/LATE", "allocatable", "100")
            self.assertEqual(self.record("LATE", measured(-2))["exception"]["code"], "inspection.decided")
            holds = eventually("the lot is held", lambda: self.state("batches/LATE")["holds"])
            self.must("qms", "batches/LATE/release-hold", {"hold": holds[0]["hold"], "reason": "probe was broken"})

    def test_a_usage_decision_frees_only_the_inspected_stock(self):
        for name, scope, free in (("ALL", {}, "100"), ("PART", each(30), "30")):
            self.inspect(name, **scope)
            self.must("erp", f"batches/{name}/receive", {"material": "TESTED"} | each(400))
            self.assertIsNone(self.decide(name))
            self.assertEqual(self.state(f"batches/{name}")["allocatable"], free)

    def test_a_release_finds_an_open_nonconformance_on_a_later_page(self):
        self.inspect("PAGED")
        for n in range(5):
            self.must("qms", f"nonconformances/N{n}/raise", {"title": "dent", "lots": [{"batch": "PAGED"}]})
            if n < 4:
                self.must("qms", f"nonconformances/N{n}/cancel", {"reason": "none"})
        self.must("qms", "batch-releases/PAGED/start")
        self.expect("batch-releases/PAGED", "status", "quarantined")
        self.assertIn("Nonconformance N4 is open.", self.state("batch-releases/PAGED")["waits_for"])

    def test_every_task_of_a_disposition_starts(self):
        lots = [{"batch": f"W{n}"} for n in range(7)]
        for lot in lots:
            self.must("erp", f"batches/{lot['batch']}/receive", {"material": "M"} | each(1))
        self.must("qms", "nonconformances/WIDE/raise", {"title": "rust", "lots": lots})
        self.expect("nonconformances/WIDE", "status", "contained")
        self.must("qms", "nonconformances/WIDE/begin-review")
        lines = [lot | each(1) | {"disposition": "rework"} for lot in lots]
        self.must("qms", "nonconformances/WIDE/dispose", {"reason": "rust", "lines": lines} | SIGNED)
        self.must("qms", "nonconformances/WIDE/execute")
        for task in range(1, 8):
            self.expect(f"orders/WIDE-{task}", "type", "rework")

    def test_any_number_of_samples(self):
        self.inspect("SAMPLED")
        for n in range(202):
            self.must("qms", "inspections/SAMPLED/draw-sample", {"sample": f"S{n}"} | each("0.25"))
        again = self.cluster.command("qms", "hamburg", "inspections/SAMPLED/draw-sample", {"sample": "S201"} | each(1))
        self.assertEqual(again.json["code"], "inspection.sample_exists")
        self.assertEqual(self.state("inspections/SAMPLED")["more_samples"], 2)

    def test_byte_order_marks(self):
        text = json.dumps({"revision": "A", "base_unit": "EA"})
        self.must("erp", "materials/MARKED/define", text.encode("utf-8-sig"))
        self.assertIn("UTF-16", self.cluster.command("erp", "hamburg", "materials/MARKED/define", text.encode("utf-16")).json["detail"])


class Replicated(Plant):
    nodes = 3

    def test_a_containment_asks_plants_that_have_not_registered(self):
        self.must("erp", "batches/X/receive", {"material": "M", "supplier": "ACME", "supplier_lot": "L"} | each(1))
        self.cluster.commission("lyon")
        self.cluster.commission("enterprise")
        self.cluster.must("sqm", "enterprise", "suppliers/ACME/report-quality-event", {"event": "Q", "reason": "porosity"})
        eventually("it is enforced", lambda: self.cluster.state("enterprise", "supplier-containments/Q").get("status") == "enforced")
        self.assertEqual(self.state("batches/X")["allocatable"], "0")
        path = "/v1/events?plant=enterprise&actor=supplier_containment/Q"
        eventually("the event is listed", lambda: "supplier_containment.enforced" in json.dumps(self.cluster.get(path)))
        events = json.dumps(self.cluster.get(path))
        self.assertIn("plant_checked", events)
        self.assertEqual(events.count("supplier_containment.enforced"), 1)

    def test_parked_facts_and_a_large_decision_survive_a_failover(self):
        self.must("erp", "batches/BIG/receive", {"material": "M"} | each(1))
        self.send_all("qms", "inspection/I", "record-result", [measured(-20)] * 1100, 202)
        wordy = [{"name": f"{n:080}", "text": "x" * 500} for n in range(2000)]
        self.must("qms", "inspections/BIG/create", {"batch": "BIG", "characteristics": wordy})
        self.must("qms", "inspections/I/create", {"batch": "BIG", "characteristics": COLD})
        self.cluster.leader("hamburg").kill()
        self.expect("inspections/I", "more_results", 100)
        self.assertEqual(self.cluster.get("/v1/exceptions?plant=hamburg")["items"], [])
        self.assertEqual(len(self.state("inspections/BIG")["characteristics"]), 2000)


class Suppliers(Plant):
    def test_two_suppliers_with_one_event_id_are_contained_separately(self):
        def master(actor):
            return self.cluster.state("enterprise", actor)

        def containments(supplier):
            return [one["containment"] for one in master(f"suppliers/{supplier}")["containments"]]

        self.cluster.commission("enterprise")
        for name in ("S1", "S2"):
            self.must("erp", f"batches/{name}/receive", {"material": "M", "supplier": name} | each(1))
            self.cluster.must("sqm", "enterprise", f"suppliers/{name}/report-quality-event", {"event": "E", "reason": "rust"})
        eventually("the second has its own id", lambda: "E" not in containments("S2"))
        for name in ("S1", "S2"):
            (own,) = containments(name)
            eventually("it is enforced", lambda: master(f"supplier-containments/{own}").get("status") == "enforced")
            self.assertEqual(master(f"supplier-containments/{own}")["supplier"], name)
            self.assertEqual([one["hold"] for one in self.state(f"batches/{name}")["holds"]], [own])


if __name__ == "__main__":
    unittest.main()
