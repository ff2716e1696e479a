"""One hold across plants: its view, its list entry and its release. Also sorted and filtered lists."""

import json
import unittest

from access_tools import connect, exchange, token_entry
from millrace_cluster import Cluster, Stub, eventually, run


def each(quantity):
    return {"quantity": str(quantity), "unit": "EA"}


class World(unittest.TestCase):
    nodes = 1

    def setUp(self):
        self.erp = self.enterContext(Stub(lambda _: (200, {"document": "D"})))
        self.cluster = self.enterContext(Cluster(self.nodes, token_entry("lyon", systems=["qms"], plants=["lyon"])))
        for plant in "hamburg", "lyon":
            self.commission(plant)

    def commission(self, plant):
        self.cluster.commission(plant)
        endpoint = {"name": "erp", "system": "erp", "connector": "rest", "settings": {"url": self.erp.url}}
        self.cluster.must("ops", plant, "endpoints", endpoint)
        self.cluster.must("erp", plant, "materials/M/define", {"revision": "A", "base_unit": "EA"})

    def receive(self, plant, lot, quantity=10, **more):
        self.cluster.must("erp", plant, f"batches/{lot}/receive", {"material": "M", **each(quantity), **more})

    def hold(self, plant, lot, hold="H", reason="Porous"):
        self.cluster.must("qms", plant, f"batches/{lot}/place-hold", {"hold": hold, "type": "quality", "reason": reason})

    def cli(self, line, code=0, token="dev-qms"):
        done = run(*line.split(), "--url", self.cluster.url, "--token", token)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def view(self, status, path="H"):
        return eventually(f"{path} is {status}",
                          lambda: (got := self.cluster.get(f"/v1/views/holds/{path}") or {}).get("status") == status and got)

    def free(self, plant, lot):
        return self.cluster.state(plant, f"batches/{lot}")["allocatable"] != "0"


class WholeHold(World):
    def hold_two_receipts(self):
        for plant, lot in ("hamburg", "A"), ("lyon", "B"):
            self.receive(plant, lot, supplier_lot="L-17")
            items = [{"item": "1", "material": "M", **each(2)}]
            self.cluster.must("wms", plant, "shipments/S/plan", {"customer": f"C-{plant}", "items": items})
            self.cluster.must("wms", plant, "shipments/S/allocate", {"item": "1", "batch": lot, **each(2)})
            for step in "pick", "ship":
                self.cluster.must("wms", plant, f"shipments/S/{step}")
            eventually("the lot has shipped", lambda: self.cluster.state(plant, f"batches/{lot}")["shipped"] == "2")
            self.hold(plant, lot)
        return eventually("both plants enforce it", lambda: len((got := self.view("enforced_with_escapes"))["parts"]) == 2 and got)

    def test_one_view_and_one_release_cover_all_plants(self):
        view = self.hold_two_receipts()
        self.assertEqual([one["customer"] for one in sorted(view["escaped"], key=lambda e: e["plant"])], ["C-hamburg", "C-lyon"])
        self.assertEqual([(one["hold"], one["plants"]) for one in self.cluster.get("/v1/views/holds")["items"]],
                         [("H", ["hamburg", "lyon"])])
        self.assertEqual([(one["quantity"], one["unit"]) for one in view["escaped"]], [("2", "EA")] * 2)
        for part in view["parts"]:
            self.assertEqual({one["system"]: one["proof"] for one in part["systems"]},
                             {"erp": "acknowledged", "mes": "not_notified", "wms": "not_notified"})
        self.assertRegex(self.cli("hold get hamburg/H"), r"A +mes +not_notified")
        self.assertRegex(self.cli("hold show H"), r"lyon +B +M +yes +held +acknowledged +not_notified")
        first = self.cluster.get("/v1/views/holds/H?limit=1")
        second = self.cluster.get(f"/v1/views/holds/H?limit=1&cursor={first['next']}")
        self.assertEqual([one["batch"] for one in first["lots"] + second["lots"]], ["A", "B"])
        self.assertNotIn("next", second)
        self.assertEqual((first["complete"], "complete" in second), (True, False))

        self.hold("lyon", "B", "OTHER")
        self.assertRegex(self.cli("hold preview-release H"), r"lyon +B +OTHER")
        self.assertIn("is not released: command.not_owner", self.cli("hold release H reason=x", 1, "dev-mes"))
        self.assertFalse(self.free("hamburg", "A"))
        self.assertIn("accepted for every plant", self.cli("hold release H reason=Retested"))
        self.view("released")
        self.assertEqual((self.free("hamburg", "A"), self.free("lyon", "B")), (True, False))
        self.assertIn("Nothing is left", self.cli("hold release H reason=Again"))

        def open_holds():
            return {one["hold"]: one["problems"] for one in self.cluster.get("/v1/views/holds")["items"]}
        self.assertEqual(open_holds()["H"], ["recall_open"])
        for plant in "hamburg", "lyon":
            self.cluster.must("qms", plant, "holds/H/close-recall", {"reason": "Customers told"})
        self.assertNotIn("H", open_holds())
        self.assertEqual([one["hold"] for one in self.cluster.get("/v1/views/holds?show=closed")["items"]], ["H"])

    def test_a_hold_names_what_it_may_not_reach(self):
        def reasons():
            view = self.view("enforced")
            self.assertEqual(view["complete"], not view["incomplete"])
            return [reason.split(";")[0] for reason in view["incomplete"]]

        for lot in "A", "OTHER":
            self.receive("hamburg", lot, 100)
        self.cluster.must("wms", "hamburg", "batches/A/split", {"posting": "S", "batch": "B", **each(50)})
        self.hold("hamburg", "A")
        eventually("the hold reaches everything", lambda: reasons() == [])
        for lot in "B", "OTHER":
            self.cluster.must("erp", "hamburg", f"batches/{lot}/adjust-stock", {"reason": "count", "document": "I", **each(-30)})
        eventually("the loss shows", lambda: reasons() == ["a count found 30 EA of lot hamburg/B missing"])
        self.assertRegex(self.cli("hold show H", 1), r"(?s)may not reach everything.*30 EA of lot hamburg/B missing")
        self.assertEqual(len(self.cluster.get("/v1/views/holds/H?limit=1")["incomplete"]), 1)
        unchecked = self.view("enforced", "H?reasons=false")
        self.assertEqual((unchecked["incomplete"], "complete" in unchecked), ([], False))
        self.cli("hold release H reason=Retested")
        self.assertEqual(self.view("released")["incomplete"], [])

    def test_a_hold_on_a_supplier_lot_names_another_spelling(self):
        self.cluster.commission("enterprise")
        self.receive("hamburg", "A", supplier_lot="L-17")
        self.receive("lyon", "B", supplier_lot="l-17")
        self.cli("hold place enterprise/H supplier_lot=L-17 reason=Porous")
        reason, = self.view("enforced")["incomplete"]
        self.assertIn("lot lyon/B was received as supplier lot l-17", reason)

    def test_a_hold_on_a_supplier_lot_names_a_receipt_that_it_lacks(self):
        self.commission("oslo")
        for plant in "hamburg", "lyon", "oslo":
            self.receive(plant, "A", supplier_lot="L-17")
        for plant in "hamburg", "lyon":
            self.cli(f"hold place {plant}/H supplier_lot=L-17 reason=Porous")
        eventually("only oslo is named", lambda: self.view("enforced")["incomplete"] == [
            "lot oslo/A has the held supplier lot, but not the hold; place the hold on that lot"])
        self.hold("oslo", "A")
        eventually("it is complete", lambda: self.view("enforced", "H?plant=hamburg")["complete"])
        self.receive("hamburg", "B", supplier_lot="l-17")
        self.cli("hold place oslo/H supplier_lot=L-18 reason=Porous")
        self.receive("oslo", "C", supplier_lot="l-18")
        wanted = ["lot hamburg/B was received as supplier lot l-17", "lot oslo/C was received as supplier lot l-18",
                  "no receipt of supplier lot L-18 was found in oslo; check the number"]
        eventually("both supplier lots are searched", lambda: wanted == [
            reason.split(",")[0] for reason in self.view("enforced")["incomplete"]])

    def test_a_hold_on_units_has_only_the_gaps_of_those_units(self):
        self.cluster.must("erp", "hamburg", "materials/U/define", {"revision": "A", "base_unit": "EA", "serial_managed": True})
        self.cluster.must("erp", "hamburg", "batches/A/receive", {"material": "U", **each(3), "serials": ["1", "2", "3"]})
        self.cluster.must("wms", "hamburg", "batches/A/split", {"posting": "S", "batch": "B", **each(2), "serials": ["2", "3"]})
        eventually("the units have arrived", lambda: self.cluster.state("hamburg", "batches/B").get("allocatable") == "2")
        self.cluster.must("erp", "hamburg", "batches/B/adjust-stock", {"reason": "count", "document": "I", **each(-1)})
        self.cluster.must("qms", "hamburg", "batches/A/place-hold", {"hold": "H", "reason": "Porous", "serials": ["1"]})
        self.hold("hamburg", "A", "ALL")
        self.assertIn("lot hamburg/B missing", self.view("enforced", "ALL")["incomplete"][0])
        self.assertEqual(self.view("enforced")["incomplete"], [])

    def test_the_list_keeps_the_facts_of_each_plant_apart(self):
        mes = {"name": "mes", "system": "mes", "connector": "rest", "settings": {"url": self.erp.url}}
        self.cluster.must("ops", "hamburg", "endpoints", mes)
        self.hold_two_receipts()
        self.cluster.must("qms", "lyon", "holds/H/close-recall", {"reason": "Customers told"})
        expected = {"hamburg": (["recall_open", "not_notified"], ["wms"]), "lyon": (["not_notified"], ["mes", "wms"])}
        eventually("each plant has its own", lambda: expected == {
            one["plant"]: (one["problems"], one["not_notified"]) for one in self.cluster.get("/v1/views/holds")["items"][0]["by_plant"]})

    def test_the_list_finds_what_changed_among_many_released_holds(self):
        def listed():
            return {one["hold"]: (one["status"], one["problems"]) for one in self.cluster.get("/v1/views/holds")["items"]}
        self.receive("hamburg", "OLD")
        for number in range(24):
            self.hold("hamburg", "OLD", f"OLD-{number}")
            self.cluster.must("qms", "hamburg", "batches/OLD/release-hold", {"hold": f"OLD-{number}", "reason": "Retested"})
        eventually("all are released", lambda: len(self.cluster.get("/v1/holds?status=released")["items"]) == 24)
        self.assertEqual(listed(), {})

        # The list never sees this hold in force.
        self.hold_two_receipts()
        self.cli("hold release H reason=Retested")
        self.view("released")
        for _ in range(2):
            self.assertEqual(listed(), {"H": ("released", ["recall_open"])})
        for plant in "hamburg", "lyon":
            self.cluster.must("qms", plant, "holds/H/close-recall", {"reason": "Customers told"})
        self.assertEqual(listed(), {})

        self.hold("lyon", "B", "OLD-3")
        self.view("partly_released", "OLD-3")
        self.assertEqual(listed()["OLD-3"][0], "partly_released")
        self.assertEqual(self.cluster.get("/v1/views/holds?show=all")["total"], 25)

    def test_a_release_within_one_plants_rights_says_so(self):
        self.hold_two_receipts()
        self.assertIn("hamburg is outside", self.cli("hold release H reason=Retested", 1, "lyon"))
        eventually("lyon has released", lambda: self.cluster.state("lyon", "holds/H")["status"] == "released")
        connection = connect(self.cluster.live)
        self.addCleanup(connection.close)
        seen = exchange(connection, "lyon", "GET", "/v1/views/holds/H")
        self.assertEqual((seen.json["status"], seen.json["complete"]), ("partly_released", False))
        self.assertNotIn(b"C-hamburg", seen.body)
        self.assertEqual([one["plant"] for one in seen.json["lots"]], ["lyon"])
        self.assertEqual(seen.json["parts"][0], {"plant": "hamburg", "readable": False, "status": "enforced_with_escapes", "systems": []})
        self.cluster.must("qms", "lyon", "holds/H/close-recall", {"reason": "Customers told"})
        self.assertEqual(exchange(connection, "lyon", "GET", "/v1/views/holds").json["items"][0]["problems"], ["release_unfinished"])
        preview = exchange(connection, "lyon", "GET", "/v1/views/holds/H/release-preview").json
        self.assertEqual((preview["held"], preview["recall"], preview["complete"]), ([], False, False))
        self.assertEqual((self.free("hamburg", "A"), self.free("lyon", "B")), (False, True))

    def test_a_hold_that_spread_to_another_plant_is_released_at_its_origin(self):
        self.receive("hamburg", "A")
        self.cluster.must("wms", "hamburg", "batches/A/transfer-plant", {"posting": "T", "plant": "lyon", "batch": "B", **each(4)})
        eventually("the stock has arrived", lambda: self.cluster.state("lyon", "batches/B").get("allocatable") == "4")
        self.hold("hamburg", "A")
        self.view("enforced")
        self.assertEqual([(one["batch"], one["origin"]) for one in self.view("enforced", "H?plant=lyon")["lots"]],
                         [("A", True), ("B", False)])
        self.assertIn("hamburg is outside", self.cli("hold release H reason=Retested", 1, "lyon"))
        self.assertFalse(self.free("lyon", "B"))
        self.cli("hold release lyon/H reason=Retested")
        self.assertEqual(self.view("released")["origins"], [{"plant": "hamburg", "batch": "A"}])
        self.assertTrue(self.free("lyon", "B"))

    def test_a_preview_counts_the_lots_that_it_frees_outside_the_clients_rights(self):
        self.receive("lyon", "A")
        self.cluster.must("wms", "lyon", "batches/A/transfer-plant", {"posting": "T", "plant": "hamburg", "batch": "B", **each(4)})
        eventually("the stock has arrived", lambda: self.cluster.state("hamburg", "batches/B").get("allocatable") == "4")
        self.hold("lyon", "A")
        self.view("enforced")
        preview = json.loads(self.cli("hold preview-release H -o json", token="lyon"))
        self.assertEqual(preview["held"], [{"plant": "hamburg", "lots": 1}, {"plant": "lyon", "lots": 1}])

    def test_an_origin_that_was_freed_alone_is_released_for_its_products(self):
        self.receive("hamburg", "A")
        self.cluster.must("wms", "hamburg", "batches/A/transfer-plant", {"posting": "T", "plant": "lyon", "batch": "B", **each(4)})
        eventually("the stock has arrived", lambda: self.cluster.state("lyon", "batches/B").get("allocatable") == "4")
        self.hold("hamburg", "A")
        self.view("enforced")
        self.cluster.must("qms", "hamburg", "batches/A/release-hold", {"hold": "H", "reason": "Sorted", "this_lot_only": True})
        eventually("only the product is held",
                   lambda: [one["status"] for one in self.cluster.get("/v1/views/holds/H")["lots"]] == ["released", "held"])
        preview = self.cluster.get("/v1/views/holds/H/release-preview")
        self.assertEqual(([one["batch"] for one in preview["steps"]], preview["held"]), (["A"], [{"plant": "lyon", "lots": 1}]))
        self.cli("hold release H reason=Retested")
        self.view("released")
        self.assertTrue(self.free("lyon", "B"))

    def test_unrelated_holds_with_one_id_stay_apart(self):
        for plant, reason in ("hamburg", "Wet"), ("lyon", "Cracked"):
            self.receive(plant, "A")
            self.hold(plant, "A", reason=reason)
            self.view("enforced", f"H?plant={plant}")
        self.assertIn("Name the plant", self.cli("hold release H reason=Dry", 1))
        self.cli("hold release hamburg/H reason=Dry")
        self.view("released", "H?plant=hamburg")
        self.assertEqual((self.free("hamburg", "A"), self.free("lyon", "A")), (True, False))

    def test_a_supplier_lot_is_released_by_one_command_that_may_need_approval(self):
        self.cluster.commission("enterprise")
        self.receive("hamburg", "A", supplier_lot="L-17")
        self.cli("hold place enterprise/H supplier_lot=L-17 reason=Porous")
        self.view("enforced")
        self.receive("lyon", "LATER", supplier_lot="L-17")
        self.receive("lyon", "EXTRA")
        self.hold("lyon", "EXTRA")
        eventually("all lots show", lambda: len(self.view("enforced")["lots"]) == 3)
        steps = self.cluster.get("/v1/views/holds/H/release-preview")["steps"]
        self.assertEqual([(one["plant"], one.get("batch")) for one in steps], [("enterprise", None), ("lyon", "EXTRA")])
        rules = {"level": "plant", "plant": "lyon", "rules": {"approval.release_hold": "yes"}, "reason": "GMP"}
        self.assertEqual(self.cluster.request("PUT", "/v1/rules", rules).status, 200)
        self.assertIn("EXTRA in lyon is not released: it waits", self.cli("hold release H reason=Retested", 1))
        eventually("the receipts are free", lambda: self.free("hamburg", "A") and self.free("lyon", "LATER"))
        self.view("partly_released")
        self.assertFalse(self.free("lyon", "EXTRA"))

    def test_lists_are_sorted_and_filtered_over_all_pages(self):
        lots = [(plant, f"{plant[0]}{n}", (n * 7) % 12 + offset) for plant, offset in (("hamburg", 1), ("lyon", 1.5)) for n in range(12)]
        for lot in lots:
            self.receive(*lot)

        def ids(query, path="/v1/batches"):
            return [one["address"].split("/")[2] for one in self.cluster.items(f"{path}?limit=5&{query}")]
        by_quantity = [lot for _, lot, _ in sorted(lots, key=lambda one: one[2])]
        self.assertEqual(ids("sort=allocatable"), by_quantity)
        self.assertEqual(ids("sort=-allocatable&material=M"), by_quantity[::-1])
        self.assertEqual(ids("sort=-id", "/v1/plants/lyon/batches"), sorted((f"l{n}" for n in range(12)), reverse=True))
        listed = json.loads(self.cli("batch list sort=-allocatable --limit 0 -o json"))["items"]
        self.assertEqual([one["id"].split("/")[1] for one in listed], by_quantity[::-1])
        self.assertEqual(ids("problem=any"), [])
        self.hold("lyon", "l9")
        self.hold("hamburg", "h3", "H2")
        self.assertEqual(ids("problem=hold&sort=id"), ["h3", "l9"])
        early = {"confirmation": "C", "operation": "1", "yield": "1", "unit": "EA"}
        parked = self.cluster.command("mes", "lyon", "orders/O/confirm-operation", early)
        self.assertEqual(parked.status, 202)
        self.assertEqual(ids("problem=exception"), [])
        self.cluster.must("erp", "lyon", "orders/O/create", {"material": "M", **each(1)})
        self.cluster.must("erp", "lyon", "orders/P/create", {"material": "M", **each(1)})
        self.assertEqual(ids("problem=exception", "/v1/orders"), ["O"])

        self.view("enforced", "H2")
        placed = self.view("enforced")["placed_at"]
        self.assertEqual([one["hold"] for one in self.cluster.items("/v1/views/holds?limit=1")], ["H2", "H"])
        self.assertEqual(self.cluster.get(f"/v1/views/holds?placed_before={placed}")["items"], [])
        changed = self.cluster.get("/v1/plants/lyon/batches/l11")["changed_at"]
        self.assertEqual(ids(f"changed_from={changed}&sort=id"), ["h3", "l11", "l9"])
        self.assertEqual(len(ids(f"changed_before={changed}")), 21)
        for query in "sort=holds", "sort=nothing", "problem=blocked", "changed_from=yesterday":
            self.assertEqual(self.cluster.request("GET", f"/v1/batches?{query}").json["code"], "request.invalid", query)
        self.assertEqual(self.cluster.request("GET", "/v1/batches?sort=id&cursor=x").json["code"], "cursor.invalid")
        for query in "sort=lots", "problem=late", "show=some":
            self.assertEqual(self.cluster.request("GET", f"/v1/views/holds?{query}").json["code"], "request.invalid", query)


class UnavailablePlant(World):
    nodes = 3

    def test_a_release_names_the_plant_that_it_cannot_reach(self):
        for plant in "hamburg", "lyon":
            self.receive(plant, "A")
            self.hold(plant, "A")
        eventually("both plants enforce it", lambda: len(self.view("enforced")["parts"]) == 2)
        self.receive("hamburg", "SENT")
        self.cluster.must("wms", "hamburg", "batches/SENT/transfer-plant", {"posting": "T", "plant": "lyon", "batch": "B", **each(4)})
        self.hold("hamburg", "SENT", "SPREAD")
        eventually("it has spread", lambda: len(self.view("enforced", "SPREAD")["parts"]) == 2)
        moved = self.cluster.request("POST", "/v1/cluster/plants/lyon/move", {"voters": [3], "reason": "One replica"})
        self.assertEqual(moved.status, 200, moved.body)
        eventually("node 3 alone has lyon", lambda: any(
            one["plant"] == "lyon" and one["voters"] == [3] and "move" not in one and one.get("leader") == 3
            for one in self.cluster.get("/v1/cluster")["plants"]))
        self.cluster.nodes[2].kill()
        eventually("only lyon is missing", lambda: self.cluster.get("/v1/views/holds")["missing"] == ["lyon"])
        self.assertEqual(self.cluster.get("/v1/views/holds/SPREAD")["incomplete"], ["plant lyon is unavailable"])
        self.assertIn("Plant lyon is unavailable", self.cli("hold release H reason=Retested", 1))
        self.assertEqual(self.view("unknown")["incomplete"], ["plant lyon is unavailable"])
        self.cluster.nodes[2].start()
        self.view("partly_released")
        self.assertFalse(self.free("lyon", "A"))
        self.cli("hold release H reason=Retested")
        self.view("released")


if __name__ == "__main__":
    unittest.main()
