"""A plant with only spreadsheets passes a drill by a count or a stock list, and is not warned of systems that it never had."""

import datetime
import json
import unittest
import zoneinfo

from access_tools import call
from history_case import Case
from millrace_cluster import Stub, eventually, run


def day(ago):
    return datetime.datetime.now(zoneinfo.ZoneInfo("Europe/Berlin")).date() - datetime.timedelta(ago)


def files(shipped=30):
    return {"in.csv": f"Date,Item,Lot,Supplier,Supplier lot,Qty,Unit\n{day(40)},SEED,SEED-1,ACME,L-17,500,kg\n".encode(),
            "made.csv": f"Date,Batch,Product,Qty made,Ingredient,Ingredient lot,Qty used\n{day(35)},B-1,BUN,1000,SEED,SEED-1,16\n".encode(),
            "out.csv": f"Date,Delivery note,Customer,Product,Batch,Quantity\n{day(shipped)},D-1,Market,BUN,B-1,1000\n".encode()}


def count(quantity, lot="SEED-1"):
    return {"batch": lot, "quantity": str(quantity)}


class WithoutSystems(Case):
    def send_drill(self, **fields):
        return self.cluster.request("POST", "/v1/recall-drills", {"plant": self.plant, "batch": "SEED-1", "wait_s": 1} | fields, "qms")

    def drill(self, **fields):
        got = self.send_drill(**fields)
        self.assertEqual(got.status, 200, got.body)
        return got.json["report"]

    def load_list(self, quantity=484, ago=0):
        choices = [{"name": "stock.csv"} | ({} if ago is None else {"as_of": str(day(ago))})]
        self.load({"stock.csv": f"Item,Lot,Qty\nSEED,SEED-1,{quantity}\n".encode()}, choices=choices)

    def fails(self, text, **fields):
        report = self.drill(**fields)
        self.assertFalse(report["passed"])
        self.assertIn(text, " ".join(report["findings"]))

    def explain(self, **fields):
        signed = {"explanation": "E", "reason": "Checked", "signature": {"meaning": "approved", "reason": "Log"}}
        self.cluster.must("qms", self.plant, "batches/SEED-1/explain-difference", signed | fields)

    def view(self):
        return self.cluster.get(f"/v1/views/holds/H?plant={self.plant}")

    def hold(self):
        self.cluster.must("qms", self.plant, "batches/SEED-1/place-hold", {"hold": "H", "type": "quality", "reason": "Test"})
        path = f"/v1/views/holds/H?plant={self.plant}"
        eventually("it is enforced", lambda: self.cluster.request("GET", path).json["status"] == "enforced_with_escapes")

    def not_notified(self):
        return [one["system"] for one in self.cluster.get(f"/v1/views/hold-preview?plant={self.plant}&batch=SEED-1")["not_notified"]]


class Counts(WithoutSystems):
    def test_only_a_whole_and_equal_count_passes(self):
        self.load(files())
        self.fails("2 lots in " + self.plant + " was not counted")
        self.fails("1 lot in " + self.plant + " was not counted", counts=[count(0, "B-1")])
        self.fails("The count found 483 KGM of lot SEED-1", counts=[count(483)])
        self.fails("The count found 5 EA of lot B-1", counts=[count(484), count(5, "B-1")])
        self.fails("No system could be asked", counts=[count(484)], systems=["erp"])
        report = self.drill(counts=[count("484.0")])
        self.assertEqual((report["passed"], report["findings"], report["systems"]), (True, [], []))
        self.assertEqual({one["batch"]: one["result"] for one in report["counts"]}, {"SEED-1": "agrees", "B-1": "no_stock"})
        self.assertEqual([one["last_day"] for one in report["history"] if one["plant"] == self.plant], [str(day(30))])
        self.assertEqual((self.stock("SEED-1"), [one["cause"] for one in self.recall()["doubts"]]), (484, ["history_ended"]))

    def test_bad_counts_are_refused(self):
        self.load(files())
        for counts in "484", [484], [count(-1)], [count("4,5")], [count(1, "X")], [count(1)] * 2, [count(1) | {"unit": "GRM"}]:
            self.assertEqual(self.send_drill(counts=counts).json["code"], "request.invalid", counts)

    def test_todays_stock_list_passes_until_stock_moves(self):
        self.load(files())
        self.load_list()
        report = self.drill()
        self.assertEqual((report["findings"], {one["source"] for one in report["counts"]}), ([], {"stock_list"}))
        self.fails("The count found 400", counts=[count(400)])
        scrap = {"posting": "P", "movement": "551", "quantity": "4", "unit": "KGM"}
        self.cluster.must("wms", self.plant, "batches/SEED-1/post-movement", scrap)
        self.fails("reported apart from the stock list")

    def test_a_list_of_another_time_is_no_count(self):
        self.load(files())
        for ago, finding in (None, "has no date"), (10, "older than 7 days"):
            self.load_list(ago=ago)
            self.fails(finding)

    def test_a_list_before_the_last_movement_is_no_count(self):
        self.load(files(shipped=1))
        self.load_list(ago=3)
        self.fails("movements after its stock list")

    def test_last_weeks_list_needs_a_signature(self):
        self.load(files())
        self.load_list(ago=4)
        self.fails("the imported history ends")
        self.explain(doubt=self.recall()["doubts"][0]["id"])
        self.assertEqual(self.drill()["findings"], [])

    def test_a_loss_that_equals_a_use_can_be_explained(self):
        self.load({name: text.replace(b",16\n", b",8\n") for name, text in files().items()})
        self.load_list()
        self.assertEqual(self.causes(), ["history_missing_row"])
        self.explain(quantity="8", unit="KGM")
        self.assertEqual(self.drill()["findings"], [])

    def test_a_surplus_in_the_list_fails(self):
        self.load(files())
        self.load_list(485)
        self.fails("-1 KGM of lot SEED-1")

    def test_a_small_loss_fails_until_it_is_explained(self):
        self.load(files())
        self.load_list(483)
        seed = self.drill()["counts"][0]
        self.assertEqual((seed["millrace"], seed["counted"], seed["result"]), ("484", "483", "differs"))
        self.fails("1 KGM of lot SEED-1")
        self.explain(quantity="1", unit="KGM")
        self.assertEqual(self.drill()["findings"], [])

    def test_an_operator_creates_the_key_once(self):
        self.load(files())
        path = "/v1/recall-drill-key"
        local = self.cluster.request("POST", "/v1/clients", {"name": "local", "systems": ["ops"], "plants": [self.plant]}).json["token"]
        self.assertEqual([call(self.cluster.live, token, path, {}).status for token in ("dev-qms", local)], [403, 403])
        self.assertEqual(self.cluster.get(path), {})
        self.assertTrue(self.cluster.request("POST", path, {}).json["created"])
        (self.cluster.directory / "drill.pub").write_text(call(self.cluster.live, "dev-qms", path).json["public_key"])
        self.assertFalse(self.cluster.request("POST", path, {}).json["created"])
        lot = f"{self.plant}/SEED-1"
        for line in f"--lot {lot} --drill --count {lot}=484 --report report", "--verify report --key drill.pub":
            done = run("recall", *line.split(), "-o", "json", "--url", self.cluster.url, cwd=self.cluster.directory)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertEqual(json.loads(done.stdout)["counts"][0]["counted"], "484")

    def test_a_hold_lists_only_a_declared_system(self):
        self.load(files())
        self.hold()
        view = self.view()
        self.assertEqual((self.not_notified(), view["not_notified"], [one["systems"] for one in view["lots"]]), ([], [], [[], []]))
        self.cluster.must("ops", self.plant, "bind-system", {"system": "erp", "adapter": "sap"})
        self.assertEqual((self.not_notified(), self.view()["not_notified"]), (["erp"], ["erp"]))
        self.fails("No system could be asked", counts=[count(484)])
        self.assertEqual({one["system"] for one in self.drill()["systems"]}, {"erp", "wms", "mes"})

    def test_a_plant_without_history_states_that_it_has_no_systems(self):
        self.cluster.must("erp", self.plant, "materials/SEED/define", {"revision": "A", "base_unit": "KGM"})
        self.cluster.must("erp", self.plant, "batches/SEED-1/receive", {"material": "SEED", "quantity": "9", "unit": "KGM"})
        self.assertEqual(self.not_notified(), ["erp", "mes", "wms"])
        self.assertEqual([one["result"] for one in self.drill(counts=[count(9)])["systems"]], ["not_connected"] * 3)
        self.fails("No system could be asked", counts=[count(9)], systems=["erp"])
        self.cluster.must("ops", self.plant, "bind-system", {"system": "qms", "adapter": "console"})
        self.assertEqual((self.not_notified(), self.drill(counts=[count(9)])["findings"]), ([], []))

    def test_without_quantities_a_call_settles_no_customer(self):
        self.load(files() | {"out.csv": f"Date,Delivery note,Customer,Product,Batch\n{day(30)},D-1,Market,BUN,B-1\n".encode()},
                  choices=[{"name": "out.csv", "content": "shipments", "answers": {"lacks:out.csv:quantity": "none"}}])
        self.fails("were not recorded", counts=[count(484), count(0, "B-1")])
        self.hold()
        for fields, status in ({}, "informed"), ({"on_hand": "40"}, "replied"), ({"destroyed": "40"}, "settled"):
            self.cluster.must("qms", self.plant, "holds/H/inform-customer", {"customer": "Market", "unit": "EA"} | fields)
            own = [one for one in self.view()["customer_table"] if one["plant"] == self.plant]  # other cases have a hold H too
            self.assertEqual([(one["status"], one["not_recorded"]) for one in own], [(status, True)])


class SystemIsDown(WithoutSystems):
    """It has a node of its own, because a drill asks the systems of every plant."""

    def test_no_count_replaces_it(self):
        self.load(files())
        self.load_list()
        erp = self.enterContext(Stub(lambda _: (503, {})))
        endpoint = {"name": "erp", "system": "erp", "connector": "rest", "settings": {"url": erp.url}}
        self.cluster.must("ops", self.plant, "endpoints", endpoint)
        self.fails("did not report its stock", counts=[count(484)])
        self.fails("No system could be asked", counts=[count(484)], systems=["wms"])
        self.assertEqual(self.cluster.request("DELETE", f"/v1/plants/{self.plant}/endpoints/erp").status, 200)
        self.fails("has had no output to erp", counts=[count(484)])
        self.cluster.must("ops", self.plant, "endpoint-sets/all/abandon", {"system": "erp", "reason": "Switched off"})
        eventually("the former system is listed", lambda: "erp" in self.not_notified())


if __name__ == "__main__":
    unittest.main()
