"""Search, hold preview and order timeline. Each preview is compared with what the hold then does."""

import hashlib
import itertools
import unittest

from millrace_cluster import Cluster, Stub, eventually

NUMBERS = itertools.count()


def each(count):
    return {"quantity": str(count), "unit": "EA"}


class LookupViews(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.erp = cls.enterClassContext(Stub())
        cls.cluster = cls.enterClassContext(Cluster(settings=f"""
[[endpoints]]
plant = "*"
system = "erp"
adapter = "rest"
url = "{cls.erp.url}"
[[tokens]]
name = "local"
sha256 = "{hashlib.sha256(b"dev-local").hexdigest()}"
systems = ["qms"]
plants = ["mine"]
"""))

    def setUp(self):
        self.erp.respond = lambda _: (200, {"document": "D-1"})
        self.open_plant(f"plant-{next(NUMBERS)}")

    def open_plant(self, name):
        self.plant = name
        self.cluster.commission(name)
        for material, component in ("C", None), ("S", None), ("P", "C"), ("Q", "S"):
            self.send("erp", f"materials/{material}/define", revision="A", base_unit="EA", serial_managed=material == "S",
                      routing=[{"operation": "10", "work_center": "W"}],
                      components=[{"material": component, "operation": "10", **each(1)}] if component else [])

    def send(self, system, path, status=200, **body):
        got = self.cluster.command(system, self.plant, path, body)
        self.assertEqual(got.status, status, got.body)
        return got.json

    def view(self, name, query):
        return self.cluster.get(f"/v1/views/{name}?plant={self.plant}&{query}")

    def release(self, order, count, material="P", **more):
        self.send("erp", f"orders/{order}/create", material=material, **each(count), **more)
        self.send("erp", f"orders/{order}/request-release")
        eventually("it is dispatched", lambda: self.cluster.state(self.plant, f"orders/{order}")["dispatch"] == "dispatched")

    def allocate(self, shipment, material, lot, **more):
        self.send("wms", f"shipments/{shipment}/plan", customer=f"for-{shipment}", items=[{"item": "1", "material": material, **each(1)}])
        self.send("wms", f"shipments/{shipment}/allocate", item="1", batch=lot, **each(1), **more)

    def assert_hold_agrees(self, preview, **scope):
        for lot in preview["batches"]:
            if lot["received"]:
                self.send("qms", f"batches/{lot['batch']}/place-hold", hold="H", type="quality", reason="cracks", **scope)
        eventually("it is enforced", lambda: self.cluster.state(self.plant, "holds/H").get("status", "").startswith("enforced"))
        hold = self.cluster.state(self.plant, "holds/H")

        def events(name):
            return self.cluster.get(f"/v1/events?plant={self.plant}&type=inventory.batch.{name}&limit=1000")["items"]

        self.assertEqual({e["subject"] for e in events("hold_")},
                         {f"batch/{lot['batch']}" for lot in preview["batches"] if lot["linked"]})
        self.assertCountEqual([(e["data"]["order"], e["data"]["quantity"]) for e in events("reservation_revoked")],
                              [(o["order"], o["quantity"]) for o in preview["orders"] if o["relation"] == "reserved"])
        self.assertCountEqual([e["data"]["shipment"] for e in events("allocation_revoked")],
                              [a["shipment"] for a in preview["allocations"]])
        self.assertCountEqual([e["customer"] for e in hold["escaped"]], [s["customer"] for s in preview["shipments"]])
        self.assertCountEqual(hold["not_notified"], [n["system"] for n in preview["not_notified"]])

    def test_search_finds_each_sort_of_number(self):
        self.send("erp", "batches/L-1/receive", material="C", supplier="ACME", supplier_lot="X", **each(5))
        self.send("erp", "batches/L-1/receive", material="C", supplier="OTHER", supplier_lot="Y", **each(5))
        self.send("erp", "batches/L-10/receive", material="S", serials=["SN/1"], **each(1))
        self.release("42", 1, erp_id="000042")

        def found(text):
            return [(hit["kind"], hit["id"], hit["match"]) for hit in self.view("search", f"q={text}")["items"]]

        self.assertEqual(found("+42+"), [("order", "42", "id")])
        self.assertEqual(found("000042"), [("order", "42", "erp_id")])
        self.assertEqual(found("L-1"), [("batch", "L-1", "id"), ("batch", "L-10", "id_prefix")])
        self.assertEqual(found("X") + found("Y"), [("batch", "L-1", "supplier_lot")] * 2)
        self.assertEqual(eventually("the unit is registered", lambda: found("SN/1")), [("batch", "L-10", "serial")])
        self.assertEqual(found("%C3%BC" * 60), [])
        self.assertEqual(self.view("search", "q=42")["items"][0]["status"], "released")
        self.assertEqual([self.view("search", f"q=L&limit={n}")["more"] for n in (1, 2)], [True, False])

    def test_preview_of_a_supplier_lot(self):
        self.send("erp", "batches/L/receive", material="C", supplier_lot="X", **each(20))
        self.release("1", 5)
        self.release("2", 7)
        self.send("mes", "orders/1/report-consumption", report="C", operation="10", material="C", batch="L", **each(5))
        self.send("mes", "orders/1/report-production", report="P", batch="F", **each(5))
        eventually("the output is free", lambda: self.cluster.state(self.plant, "batches/F")["allocatable"] == "5")
        for shipment in "GONE", "OPEN":
            self.allocate(shipment, "P", "F")
        self.send("wms", "shipments/GONE/pick")
        self.send("wms", "shipments/GONE/ship")
        eventually("it has left", lambda: self.cluster.state(self.plant, "batches/F")["shipments"])
        preview = self.view("hold-preview", "supplier_lot=X")
        self.assertTrue(preview["complete"])
        self.assertCountEqual([(o["order"], o["relation"]) for o in preview["orders"]],
                              [("1", "consumed"), ("1", "produced"), ("2", "reserved")])
        self.assertEqual([s["customer"] for s in preview["shipments"] + preview["allocations"]], ["for-GONE", "for-OPEN"])
        for field in "orders", "allocations", "edges":
            paged = self.cluster.items(f"/v1/views/hold-preview?plant={self.plant}&batch=L&limit=1", field)
            self.assertCountEqual(paged, preview[field])
        self.assert_hold_agrees(preview)
        self.assertEqual(self.view("search", "q=F")["items"][0]["status"], "held")

    def test_preview_of_one_unit_revokes_only_the_shortfall(self):
        self.send("erp", "batches/L/receive", material="S", serials=list("abcdef"), **each(6))
        self.allocate("NAMED", "S", "L", serials=["a"])
        self.allocate("SAFE", "S", "L", serials=["b"])
        self.release("1", 2, "Q")
        self.release("2", 2, "Q")
        preview = self.view("hold-preview", "batch=L&serial=a")
        self.assertEqual([a["shipment"] for a in preview["allocations"]], ["NAMED"])
        self.assertTrue(preview["complete"])
        self.assertEqual(self.view("hold-preview", "batch=L&serial=A")["incomplete"], ["serial number A was not found in lot L"])
        self.assert_hold_agrees(preview, serials=["a"])

    def test_preview_includes_reservations_in_child_rows(self):
        self.send("erp", "batches/L/receive", material="C", **each(1020))
        for command, body in ("create", {"material": "P", **each(1)}), ("request-release", {}):
            for first in range(0, 1010, 101):
                self.cluster.must("erp", self.plant, "commands", [
                    {"address": f"{self.plant}/order/{n}", "command": command, "body": body} for n in range(first, first + 101)])
        eventually("all is reserved", lambda: self.cluster.state(self.plant, "batches/L")["allocatable"] == "10")
        self.assertIn("more_reservations", self.cluster.state(self.plant, "batches/L"))
        self.assertCountEqual([int(o["order"]) for o in self.view("hold-preview", "batch=L")["orders"]], range(1010))

    def test_preview_marks_a_lot_that_the_hold_cannot_reach_yet(self):
        self.send("erp", "batches/L/receive", material="C", **each(5))
        self.release("1", 5)
        self.send("mes", "orders/1/report-consumption", report="C", operation="10", material="C", batch="L", **each(5))
        self.send("mes", "orders/1/report-production", 202, report="P", batch="F", operation="99", **each(1))
        preview = self.view("hold-preview", "batch=L")
        self.assertEqual([(lot["batch"], lot["linked"]) for lot in preview["batches"]], [("L", True), ("F", False)])
        self.assertFalse(preview["complete"])
        self.assert_hold_agrees(preview)

    def test_views_keep_to_the_callers_plants(self):
        other = self.plant
        self.open_plant("mine")
        self.send("erp", "batches/MOVED/receive", material="C", **each(5))
        self.send("erp", "batches/MOVED/transfer-plant", posting="T", plant=other, **each(2))
        self.cluster.must("erp", other, "batches/MOVED/split", {"posting": "S", "batch": "MOVED-SECRET", **each(1)})

        def get(path, system="local"):
            return self.cluster.request("GET", f"/v1/{path}", system=system)

        for path in "views/search?q=MOVED", "views/hold-preview?plant=mine&batch=MOVED":
            self.assertIn(b"SECRET", get(path, "ops").body)
            self.assertNotIn(b"SECRET", get(path).body)
        self.assertFalse(get("views/hold-preview?plant=mine&batch=MOVED").json["complete"])
        self.assertEqual(get(f"views/order-timeline?plant={other}&order=1").status, 403)
        self.assertEqual({level["plant"] for level in eventually("it is measured", lambda: get("slas").json["items"])}, {"mine"})

    def test_timeline_follows_a_posting_through_retries_and_rejection(self):
        self.send("erp", "batches/L/receive", material="C", **each(5))
        self.release("1", 5)

        def first(field, wanted):
            return eventually(f"{field} has it", lambda: next(filter(wanted, self.view("order-timeline", "order=1")[field]), None))

        self.assertEqual(first("waits_for", lambda w: "operation 10" in w["what"])["system"], "mes")
        first("hops", lambda h: h["type"] == "production.order_release.completed.v1")
        self.erp.respond = lambda _: (503, {"error": "busy"})
        self.send("mes", "orders/1/confirm-operation", confirmation="K", operation="10", unit="EA", final=True, **{"yield": "5"})
        self.assertIn("503", first("hops", lambda h: h["what"] == "delivery" and h["attempt"] >= 2)["detail"])
        self.erp.respond = lambda _: (422, {"error": "period closed"})
        wait = first("waits_for", lambda w: "deadletter" in w)
        self.assertIn("period closed", wait["what"])
        dead = first("hops", lambda h: h["what"] == "dead")
        self.assertGreaterEqual(dead["attempt"], 2)
        self.assertIn("503", dead["last_failure"])
        self.erp.respond = lambda _: (200, {"document": "D-2"})
        self.cluster.request("POST", f"/v1/deadletters/{wait['deadletter']}/retry", {})
        self.assertEqual(first("hops", lambda h: h["what"] == "acknowledged" and h.get("document") == "D-2")["system"], "erp")
        eventually("nothing is open", lambda: not self.view("order-timeline", "order=1")["waits_for"])
        whole = self.view("order-timeline", "order=1")
        self.assertTrue(whole["complete"])
        paged = list(self.cluster.items(f"/v1/views/order-timeline?plant={self.plant}&order=1&limit=2", "hops"))
        self.assertEqual(paged[:len(whole["hops"])], whole["hops"])

    def test_a_release_that_succeeds_on_retry_no_longer_blocks(self):
        def waits():
            return self.view("order-timeline", "order=1")["waits_for"]

        self.erp.respond = lambda _: (422, {"error": "order locked"})
        self.release("1", 1, "C")
        eventually("it is blocked", lambda: any("erp_release" in w["what"] for w in waits()))
        self.erp.respond = lambda _: (200, {})
        self.cluster.request("POST", f"/v1/deadletters/retry?endpoint={self.plant}~erp")
        eventually("only the MES has to act", lambda: [w.get("system") for w in waits()] == ["mes"])

    def test_parked_reports_are_indexed_and_on_the_timeline(self):
        self.send("erp", "batches/L/receive", material="C", **each(5))
        self.release("1", 5)
        report = {"material": "C", "batch": "L", **each(9)}
        parked = [self.send("mes", "orders/1/report-consumption", 202, report=op, operation=op, **report)["exception"]["id"]
                  for op in ("10", "99")]
        self.assertCountEqual([w["exception"] for w in self.view("order-timeline", "order=1")["waits_for"] if "exception" in w], parked)
        unfinished = f"/v1/plants/{self.plant}/orders?reporting=open"
        self.assertEqual(len(self.cluster.get(unfinished)["items"]), 1)
        self.cluster.request("POST", f"/v1/exceptions/{parked[0]}/correct", {"quantity": "5"})
        eventually("the order leaves the index", lambda: not self.cluster.get(unfinished)["items"])

    def test_service_level_series(self):
        self.release("1", 1, "C")
        path = f"/v1/slas?plant={self.plant}&name=order_release_latency&series=true"
        level = eventually("it is measured", lambda: [one for one in self.cluster.get(path)["items"] if one["series"]])[0]
        self.assertEqual([point["good"] + point["bad"] for point in level["series"] + level["hourly"]], [1, 1])

    def test_a_hold_that_is_released_unenforced_is_no_longer_measured(self):
        def open_holds():
            return [level["open"] for level in self.cluster.get(f"/v1/slas?plant={self.plant}&name=hold_enforcement")["items"]]

        self.erp.respond = lambda _: (503, {})
        self.send("erp", "batches/L/receive", material="C", **each(5))
        self.send("qms", "batches/L/place-hold", hold="H", type="quality", reason="cracks")
        eventually("it is measured", lambda: open_holds() == [1])
        self.send("qms", "batches/L/release-hold", hold="H", reason="mistake")
        self.erp.respond = lambda _: (200, {})
        eventually("the measurement ends", lambda: open_holds() == [0])

    def test_bad_requests(self):
        for query in ("search?q=+", "hold-preview?made=24.12.2025", "order-timeline?order=",
                      "hold-preview?batch=L&serials=a", "hold-preview?batch=L&location=A"):
            self.assertEqual(self.cluster.request("GET", f"/v1/views/{query}&plant={self.plant}").json["code"], "request.invalid")
        self.assertIsNone(self.view("hold-preview", "batch=NONE"))
        self.assertIsNone(self.view("order-timeline", "order=NONE"))


if __name__ == "__main__":
    unittest.main()
