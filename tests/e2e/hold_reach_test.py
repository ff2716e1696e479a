"""A hold's status, list entry and release cover its orders and the products of its places, and name the lots that it lacks."""

import concurrent.futures
import json
import unittest

from millrace_cluster import Cluster, Stub, eventually, run
from shop import Shop, amount, becomes


class Case(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(settings='[rules]\n"work.page_size" = 2\n'))
        self.shop = self.plant("hamburg")

    def plant(self, name):
        self.cluster.commission(name)
        shop = Shop(self.cluster, name)
        for material in "C", "P":
            shop.define(material)
        return shop

    def cli(self, line):
        done = run(*line.split(), "--url", self.cluster.url, "--token", "dev-qms")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def view(self, status, hold="H", lots=None):
        def probe():
            got = self.cluster.get(f"/v1/views/holds/{hold}") or {}
            return got.get("status") == status and lots in (None, [one["batch"] for one in got["lots"]]) and got
        return eventually(f"{hold} is {status} with the lots {lots}", probe)

    def listed(self):
        return {one["hold"]: one["status"] for one in self.cluster.get("/v1/views/holds")["items"]}

    def hold(self, actor, hold="H", **fields):
        self.shop.send("qms", f"{actor}/place-hold", {"hold": hold, "type": "quality", "reason": "test"} | fields)


class Places(Case):
    def setUp(self):
        super().setUp()
        for location in "A", "B":
            self.shop.receive("L", 20, location=location, receipt=location)
        for order in "EARLY", "O":
            self.shop.release(10, order=order)
        self.shop.consume("R", "L", 5, order="EARLY", location="B")
        self.shop.produce("E", 5, order="EARLY")

    def depart(self):
        self.cluster.command("wms", "hamburg", "shipments/S/report-departure",
                             {"report": "D", "customer": "K", "lines": [{"batch": "F"} | amount(4)]})

    def expect_product_and_escape(self):
        view = self.view("enforced_with_escapes", lots=["L", "F"])
        self.assertEqual([(one["batch"], one["customer"]) for one in view["escaped"]], [("F", "K")])
        self.view("enforced", "BESIDE", ["L"])
        self.cli("hold release H reason=Retested")
        self.view("released")
        becomes(lambda: self.shop.holds("F"), [])

    def test_a_location_whose_product_is_reported_later(self):
        self.hold("batches/L", location="A")
        self.hold("batches/L", "BESIDE", location="B")
        self.shop.consume("R", "L", 10, location="A", status=202)
        self.shop.produce("F", 10)
        self.depart()
        self.expect_product_and_escape()

    def test_a_pallet_whose_product_has_left_already(self):
        for pallet, hold in ("P1", "H"), ("P2", "BESIDE"):
            self.shop.send("wms", f"handling-units/{pallet}/pack", {"location": "A", "lines": [{"batch": "L"} | amount(10)]})
            self.hold(f"handling-units/{pallet}", hold)
        self.shop.produce("F", 10)
        self.depart()
        self.shop.consume("R", "L", 10, handling_unit="P1", status=202)
        self.expect_product_and_escape()

    def test_a_report_that_is_parked_at_its_order(self):
        self.hold("batches/L", location="A")
        self.shop.consume("R", "L", 10, location="A", operation="99", status=202)
        self.shop.produce("F", 10)
        self.view("enforced", lots=["L", "F"])


class Orders(Case):
    def test_an_order_without_output_is_listed_and_released(self):
        self.assertEqual(self.listed(), {})
        self.shop.create(10)
        self.hold("orders/O")
        self.assertEqual([(one["order"], one["status"]) for one in self.view("enforced")["orders"]], [("O", "enforced")])
        self.assertEqual(self.listed(), {"H": "enforced"})
        self.assertRegex(self.cli("hold show H"), r"hamburg +O +enforced")
        self.cli("hold release H reason=Checked")
        self.view("released")
        self.assertEqual((self.shop.state("orders/O").get("holds", []), self.listed()), ([], {}))
        self.shop.receive("L", 1)
        self.hold("batches/L")
        self.assertEqual(self.view("enforced")["orders"], [])

    def connect_mes(self, response, **settings):
        mes = self.enterContext(Stub(lambda _: (response[0], {})))
        endpoint = {"name": "mes", "system": "mes", "connector": "rest", "settings": {"url": mes.url} | settings}
        self.assertEqual(self.cluster.request("POST", "/v1/plants/hamburg/endpoints", endpoint).status // 100, 2)
        self.shop.release(10)
        end = "acknowledged" if response[0] == 200 else "dead"
        eventually(f"the dispatch is {end}", lambda: self.shop.state("order-releases/O")["mes"] == end)
        return mes

    def resolve_dead_letter(self, verb):
        letter = eventually("there is a dead letter", lambda: self.cluster.get("/v1/deadletters?plant=hamburg")["items"])[0]
        self.assertEqual(run("dlq", verb, letter["id"], "--url", self.cluster.url).returncode, 0)

    def test_a_stop_follows_a_dispatch_that_is_retried(self):
        response = [422]
        mes = self.connect_mes(response)
        self.hold("orders/O")
        self.view("contained")
        response[0] = 200
        self.resolve_dead_letter("retry")
        self.view("enforced")
        self.assertIn(b'"held":true', mes.requests[-1].body)

    def test_an_mes_whose_mapping_ignores_the_stop_is_not_notified(self):
        rules = {"production.order.dispatch.v1": {"path": "/orders", "body": {}}, "*": {"ignore": "It takes only orders."}}
        self.connect_mes([200], mapping=json.dumps({"mapping": "mes", "version": 1, "deliveries": rules}))
        self.hold("orders/O")
        self.assertEqual(self.view("enforced")["not_notified"], ["mes"])

    def test_a_discarded_stop_does_not_count_for_a_later_one(self):
        response = [200]
        mes = self.connect_mes(response)
        response[0] = 422
        self.hold("orders/O")
        self.view("partially_enforced")
        self.shop.send("qms", "orders/O/release-hold", {"hold": "H", "reason": "Fine"})
        self.hold("orders/O")
        mes.respond = lambda request: (503 if b'"held":true' in request.body else 200, {})
        self.resolve_dead_letter("discard")
        eventually("the second stop is tried", lambda: sum(b'"held":true' in one.body for one in mes.requests) > 1)
        self.assertEqual(self.view("contained")["waits_for"], ["mes"])

    def test_an_order_is_enforced_when_the_mes_has_stopped_it(self):
        response = [200]
        mes = self.connect_mes(response)
        response[0] = 503
        self.hold("orders/O")
        eventually("the MES has been asked", lambda: any(b'"held":true' in one.body for one in mes.requests))
        self.assertEqual(self.view("contained")["waits_for"], ["mes"])
        response[0] = 200
        self.view("enforced")

    def hold_order_with_output(self):
        self.shop.release(10)
        self.hold("orders/O")
        self.shop.produce("F", 5)
        self.view("enforced", lots=["F"])

    def test_the_release_ends_the_hold_on_the_order_and_its_output(self):
        self.hold_order_with_output()
        self.cli("hold release H reason=Checked")
        self.view("released")
        self.shop.produce("G", 5)
        self.assertEqual((self.shop.holds("F"), self.shop.holds("G")), ([], []))

    def test_the_status_says_that_the_order_is_left(self):
        self.hold_order_with_output()
        self.shop.send("qms", "batches/F/release-hold", {"hold": "H", "reason": "Checked"})
        self.view("partly_released")
        self.assertEqual([one["order"] for one in self.cluster.get("/v1/views/holds/H/release-preview")["steps"]], ["O"])

    def test_a_planned_lot_can_be_held_as_soon_as_the_order_has_responded(self):
        def plan_and_hold(n):
            self.shop.create(10, order=f"O{n}", batch=f"F{n}")
            self.hold(f"batches/F{n}", f"H{n}")
            self.shop.send("erp", f"orders/O{n}/change", {"batch": f"G{n}"})
            self.hold(f"batches/G{n}", f"H{n}")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(plan_and_hold, range(60)))


class Releases(Case):
    def test_an_origin_in_another_plant_is_released_while_an_output_is_linked(self):
        """The link takes one decision for every two origins, and that of the other plant comes last."""
        lyon = self.plant("lyon")
        for n in range(4):
            hold, origins = f"H{n}", [f"A{n}-{i}" for i in range(40)]
            for lot in origins:
                self.shop.receive(lot, 1)
                self.hold(f"batches/{lot}", hold)
            lyon.receive(f"B{n}", 2)
            lyon.send("qms", f"batches/B{n}/place-hold", {"hold": hold, "type": "quality", "reason": "test"})
            inputs = [{"batch": lot} for lot in origins] + [{"batch": f"B{n}", "plant": "lyon"}]
            self.link(f"M{n}", inputs)
            becomes(lambda: [len(one["origins"]) for one in self.shop.state(f"batches/M{n}")["holds"] if one["hold"] == hold], [41])
            self.view("enforced", hold)
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                linked = pool.submit(self.link, f"N{n}", [{"batch": f"M{n}"}])
                eventually("the link has begun", lambda: self.shop.state(f"batches/N{n}"))
                lyon.send("qms", f"batches/B{n}/release-hold", {"hold": hold, "reason": "Checked"})
                linked.result()
            becomes(lambda: self.shop.inputs(f"N{n}"), [f"M{n}"])
            self.cli(f"hold release {hold} reason=Checked")
            self.view("released", hold)

    def link(self, lot, inputs):
        inputs = [one | amount(1) | {"already_issued": True} for one in inputs]
        self.shop.send("mes", f"batches/{lot}/made-from", {"report": "R", "material": "P", "inputs": inputs} | amount(1))


class Nonconformances(Case):
    def setUp(self):
        super().setUp()
        self.shop.receive("L41", 10)
        self.shop.send("qms", "nonconformances/N/raise", {"title": "Dents", "lots": [{"batch": "L41"}, {"batch": "L4Z"}]})
        self.expect("listed_lot_not_held")

    def expect(self, *causes):
        becomes(lambda: [one["cause"] for one in self.view("enforced", "N")["doubts"]], list(causes))
        for document in self.view("enforced", "N"), self.cluster.get("/v1/views/trace-records?hold=N"):
            self.assertEqual((document["complete"], "lot hamburg/L4Z" in str(document["incomplete"])), (not causes, bool(causes)))

    def test_a_mistyped_lot_is_a_doubt_until_it_is_signed_for(self):
        becomes(lambda: [one["hold"] for one in self.cluster.get("/v1/views/holds?problem=in_doubt")["items"]], ["N"])
        doubt, = self.view("enforced", "N")["doubts"]
        self.shop.send("qms", "batches/L41/explain-difference", {"explanation": "E", "doubt": doubt["id"], "reason": "Typing error",
                                                                 "signature": {"meaning": "approval", "reason": "checked"}})
        self.expect()

    def test_a_late_lot_is_a_doubt_until_it_is_held(self):
        self.shop.receive("L4Z", 10)
        self.expect("listed_lot_not_held")
        self.shop.send("qms", "nonconformances/N/add-lots", {"lots": [{"batch": "L4Z"}]})
        self.expect()


if __name__ == "__main__":
    unittest.main()
