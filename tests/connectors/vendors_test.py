"""Ten vendors' interfaces, each connected only by its template and the commands in the template's description.

The other side is a mock in counterparts/vendors. Outcomes are read from its books.
"""

import dataclasses
import datetime
import json
import os
import pathlib
import shlex
import tempfile
import unittest

import counterparts  # noqa: F401
from aveva_mock import Aveva
from dynamics_mock import Dynamics
from ion_mock import Ion
from labware_mock import LabWare
from millrace_cluster import Cluster, eventually, run
from oracle_mock import Oracle
from plex_mock import Plex
from proficy_mock import Proficy
from sap_po_mock import SapPo
from sql_statements_test import CommitProxy
from tulip_mock import Tulip
from veeva_mock import Veeva
from vendor_books import Amount, Booking, HttpVendor, Order, Use

PLANT = "hamburg"
START, DUE = (datetime.datetime(2099, 1, day, 6, 30, tzinfo=datetime.timezone.utc) for day in (5, 7))
UNITS = {"EA": "piece", "KGM": "kg", "GRM": "g"}
REASON = "Größe < 5 & \"matt\", O'Neil \\x41"
REFUSAL = "is frozen for the audit"


def kg(value):
    return Amount.of(value, "kg")


class Connected:
    template = mock = None
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.vendor = cls.mock()
        cls.addClassCleanup(cls.vendor.close)
        secrets = {f"MILLRACE_SECRET_{name.upper()}": value for name, value in cls.vendor.secrets.items()}
        cls.cluster = cls.enterClassContext(Cluster(env=secrets))
        cls.cluster.commission(PLANT, "UTC")
        grams = [{"unit": "GRM", "denominator": 1000}]
        cls.send("erp", "materials/GLUE/define", revision="A", base_unit="KGM", conversions=grams, routing=[{"operation": "10"}])
        cls.send("erp", "materials/RESIN/define", revision="A", base_unit="KGM", conversions=grams)
        cls.send("erp", "materials/CAP/define", revision="A", base_unit="EA", batch_managed=False)
        cls.send("erp", "batches/CAP/receive", material="CAP", quantity="1000", unit="EA")
        cls.connect(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / f"{cls.template}.json")

    @classmethod
    def settings(cls):
        return cls.vendor.settings() | {"poll_interval_ms": "100"} | ({"settle_ms": "100"} if isinstance(cls.vendor, HttpVendor) else {})

    @classmethod
    def connect(cls, file):
        written = run("mapping", "new", file, "--template", cls.template)
        assert written.returncode == 0, written.stderr
        description = json.loads(file.read_text())["description"]
        commands = [shlex.split(line)[1:] for line in description.splitlines() if line.startswith("millrace ")]
        cls.endpoints = [words[2] for words in commands]
        own = cls.settings()
        for words in commands:
            first = words.index("--set")
            pairs = [pair for pair in words[first + 1::2] if pair.partition("=")[0] not in own] + ["=".join(pair) for pair in own.items()]
            cls.millrace(*words[:first], *(word for pair in pairs for word in ("--set", pair)), cwd=file.parent)
        if isinstance(cls.vendor, Dynamics):
            cls.vendor.flow = f"{cls.cluster.url}/v1/plants/{PLANT}/endpoints/erp/records", {"Authorization": "Bearer dev-erp"}

    @classmethod
    def millrace(cls, *words, cwd=None):
        done = run(*words, cwd=cwd, env=os.environ | {"MILLRACE_URL": cls.cluster.url, "MILLRACE_TOKEN": "dev-ops"})
        assert done.returncode == 0, done.stdout + done.stderr

    @classmethod
    def send(cls, system, path, **body):
        cls.cluster.must(system, PLANT, path, body)

    def setUp(self):
        with self.vendor.lock:
            self.vendor.end_sessions()

    def tearDown(self):
        self.assertEqual((self.vendor.faults, self.rejected()), ([], []))

    def rejected(self):
        return [one for name in self.endpoints for one in self.cluster.get(f"/v1/plants/{PLANT}/endpoints/{name}/rejected")["items"]]

    def state(self, actor):
        return self.cluster.state(PLANT, actor)

    def deliveries(self, query):
        return self.cluster.get(f"/v1/deliveries?plant={PLANT}&{query}")["items"]

    def dead_letters(self):
        return self.cluster.get(f"/v1/deadletters?plant={PLANT}")["items"]

    def until(self, what, probe, works=True):
        """Waits while the vendor processes its queue."""
        try:
            return eventually(what, lambda: (works and self.vendor.work()) or probe())
        except AssertionError as error:
            self.fail(f"{error}: {self.vendor.faults} {self.rejected()} {self.dead_letters()} {self.cluster.get('/v1/cluster/endpoints')}")

    def until_queued(self):
        """Afterwards the vendor has the message, and Millrace knows that, but nothing is booked."""
        self.until("the message is accepted", lambda: self.vendor.waiting() and self.deliveries("state=accepted"), works=False)

    def receive(self, lot, **more):
        self.send("erp", f"batches/{lot}/receive", material="RESIN", quantity="100", unit="KGM", **more)

    def expect_refusal(self, name):
        """Returns the dead letter, which has the vendor's reason."""
        reason = f"{name} {REFUSAL}"
        return self.until("there is a dead letter", lambda: [one for one in self.dead_letters() if reason in json.dumps(one)])[0]

    def retry(self, letter):
        self.vendor.locked.clear()
        self.millrace("dlq", "retry", letter["id"])

    def test_the_endpoint_passes_its_test(self):
        for name in self.endpoints:
            self.millrace("endpoint", "test", name, "--plant", PLANT)


class Holds(Connected):
    def test_a_hold_and_its_release_go_out(self):
        self.receive("H-1")
        self.send("qms", "batches/H-1/place-hold", hold="H", type="quality", reason=REASON)
        if self.vendor.queues_holds:
            self.until_queued()
            self.assertNotEqual(self.state("holds/H")["status"], "enforced")
        self.until("the hold is enforced", lambda: self.state("holds/H").get("status") == "enforced")
        self.assertEqual(self.vendor.blocked["H-1"], REASON if self.vendor.keeps_reasons else "")
        self.send("qms", "batches/H-1/release-hold", hold="H", reason="Tested again.")
        self.until("the hold is released", lambda: self.state("holds/H")["status"] == "released")
        self.assertNotIn("H-1", self.vendor.blocked)


class Erp(Holds):
    def release(self, number):
        order = Order(number, "GLUE", "5000", "g", START, DUE)
        self.vendor.save(order)
        self.until("the order is released", lambda: self.state(f"orders/{number}").get("life") == "released")
        return order

    def amount(self, number):
        order = self.state(f"orders/{number}")
        return Amount.of(order["quantity"], UNITS[order["unit"]])

    def consumption(self, order):
        """The ERP's side of the first one."""
        return self.cluster.get(f"/v1/plants/{PLANT}/orders/{order}/consumptions")["items"][0]["row"]["movement"].get("erp", {})

    def booked(self, order):
        return [one for one in self.vendor.bookings if one.order == order]

    def test_an_order_comes_in_with_its_unit_dates_and_changes(self):
        self.vendor.save(Order("1001", "GLUE", "1", "kg", START, DUE, "draft"))
        self.release("1002")
        order = self.release("1003")
        self.assertEqual((self.amount("1003"), self.state("orders/1003")["start"][:10], self.state("orders/1003")["due"][:10]),
                         (kg(5), "2099-01-05", "2099-01-07"))
        self.assertNotEqual(self.state("orders/1001").get("life"), "released")
        self.vendor.save(dataclasses.replace(order, quantity="6500"))
        self.until("the order is changed", lambda: self.amount("1003") == kg("6.5"))
        if not isinstance(self.vendor, Dynamics):  # its poll sees only the orders that are open
            self.vendor.save(dataclasses.replace(order, number="1001", status="cancelled"))
            self.vendor.save(dataclasses.replace(order, number="1002", status="cancelled"))
            self.vendor.save(dataclasses.replace(order, quantity="6500", status="done"))
            self.until("the orders end", lambda: [self.state(f"orders/{number}")["life"] for number in ("1002", "1003")] == [
                "cancelled", "technically_completed"])

    def test_postings_go_out_and_are_posted_only_when_booked(self):
        self.release("2001")
        self.receive("R-1")
        self.send("mes", "orders/2001/report-consumption", report="1", material="RESIN", batch="R-1", quantity="2500", unit="GRM")
        if self.vendor.has_queue:
            self.until_queued()
            self.assertNotEqual(self.consumption("2001").get("status"), "posted")
        self.until("it is posted", lambda: self.consumption("2001").get("status") == "posted")
        wanted = [Booking("consumption", "2001", "RESIN", "R-1", kg("2.5"))]
        self.assertEqual(self.booked("2001"), wanted)
        self.send("mes", "orders/2001/report-consumption", report="2", material="CAP", quantity="40", unit="EA")
        self.send("mes", "orders/2001/reverse-consumption", report="1", reason="Wrong lot")
        self.send("mes", "orders/2001/report-production", report="3", batch="G-1", quantity="4500", unit="GRM")
        self.send("mes", "orders/2001/confirm-operation", confirmation="4", operation="10", scrap="500", unit="GRM", **{"yield": "4500"})
        wanted += [Booking("consumption", "2001", "CAP", None, Amount.of(40, "piece")),
                   Booking("consumption", "2001", "RESIN", "R-1", kg("-2.5")), Booking("output", "2001", "GLUE", "G-1", kg("4.5")),
                   Booking("yield", "2001", "10", None, kg("4.5")), Booking("scrap", "2001", "10", None, kg("0.5"))]
        self.until("all is booked", lambda: len(self.booked("2001")) >= len(wanted) and not self.deliveries("key=order/2001"))
        self.assertCountEqual(self.booked("2001"), wanted)

    def test_a_refused_posting_is_seen_as_refused(self):
        self.release("3001")
        self.receive("R-3")
        self.vendor.locked.add("3001")
        self.send("mes", "orders/3001/report-consumption", report="1", material="RESIN", batch="R-3", quantity="1", unit="KGM")
        letter = self.expect_refusal("3001")
        self.until("it is refused", lambda: self.consumption("3001").get("status") == "refused")
        self.assertEqual(self.booked("3001"), [])
        self.retry(letter)
        self.until("it is posted", lambda: self.consumption("3001").get("status") == "posted")
        self.assertEqual(self.booked("3001"), [Booking("consumption", "3001", "RESIN", "R-3", kg(1))])


class HttpErp(Erp):
    def test_a_lost_response_books_nothing_twice(self):
        self.release("4001")
        self.receive("R-4")
        self.vendor.loses_a_response = True
        self.send("mes", "orders/4001/report-consumption", report="1", material="RESIN", batch="R-4", quantity="1", unit="KGM")
        if isinstance(self.vendor, Plex):  # only it can be asked
            self.until("it is posted", lambda: self.consumption("4001").get("status") == "posted")
        else:
            self.until("it waits for a person", lambda: self.booked("4001") and "order/4001" in json.dumps(self.dead_letters()))
            self.assertNotEqual(self.consumption("4001").get("status"), "refused")
        self.assertEqual((self.vendor.loses_a_response, len(self.booked("4001"))), (False, 1))


class TableErp(Erp):
    @classmethod
    def settings(cls):
        cls.proxy = CommitProxy(cls.vendor.database)
        cls.addClassCleanup(cls.proxy.close)
        return super().settings() | {"port": str(cls.proxy.server_address[1])}

    def test_a_lost_commit_is_looked_up(self):
        self.release("4001")
        self.receive("R-4")
        self.proxy.loses = True
        self.send("mes", "orders/4001/report-consumption", report="1", material="RESIN", batch="R-4", quantity="1", unit="KGM")
        self.until_queued()
        self.until("it is posted", lambda: self.consumption("4001").get("status") == "posted")
        self.assertEqual((self.proxy.loses, len(self.booked("4001"))), (False, 1))


class Mes(Connected):
    def dispatch(self, number):
        self.send("erp", f"orders/{number}/create", material="GLUE", quantity="5000", unit="GRM", start=START.isoformat(),
                  due=DUE.isoformat())
        self.send("erp", f"orders/{number}/release")

    def test_an_order_goes_out_and_its_work_comes_in(self):
        if isinstance(self.vendor, Tulip):  # its lookup must find the order, because a second one is refused
            self.vendor.loses_a_response = True
        self.dispatch("1001")
        if self.vendor.has_queue:
            self.until_queued()
            self.assertNotEqual(self.state("orders/1001")["dispatch"], "dispatched")
        self.until("the order is dispatched", lambda: self.state("orders/1001")["dispatch"] == "dispatched")
        order = self.vendor.orders["1001"]
        self.assertEqual((order.material, Amount.of(order.quantity, order.unit), order.start, order.due), ("GLUE", kg(5), START, DUE))
        self.receive("R-1")
        self.vendor.produce("1001", [Use("RESIN", "R-1", "2500", "g"), Use("CAP", None, "40", "piece")], Use("GLUE", "G-1", "4.5", "kg"))
        self.until("the work is booked", lambda: [self.state(f"batches/{lot}").get("allocatable") for lot in ("R-1", "CAP", "G-1")] == [
            "97.5", "960", "4.5"])
        if not isinstance(self.vendor, Aveva):  # it has no operations
            self.until("the operation is confirmed", lambda: self.state("orders/1001").get("yield") == "4500")

    def test_a_refused_order_is_seen_as_refused(self):
        self.vendor.locked.add("3001")
        self.dispatch("3001")
        letter = self.expect_refusal("3001")
        self.assertNotIn("3001", self.vendor.orders)
        self.assertNotEqual(self.state("orders/3001")["dispatch"], "dispatched")
        self.retry(letter)
        self.until("it is dispatched", lambda: self.state("orders/3001")["dispatch"] == "dispatched")
        self.assertIn("3001", self.vendor.orders)


class RefusedHolds(Holds):
    def test_a_refused_hold_is_not_enforced(self):
        self.receive("H-2")
        self.vendor.locked.add("H-2")
        self.send("qms", "batches/H-2/place-hold", hold="REFUSED", type="quality", reason=REASON)
        letter = self.expect_refusal("H-2")
        self.assertNotIn("H-2", self.vendor.blocked)
        self.assertNotEqual(self.state("holds/REFUSED")["status"], "enforced")
        self.retry(letter)
        self.until("it is enforced", lambda: self.state("holds/REFUSED")["status"] == "enforced")
        self.assertIn("H-2", self.vendor.blocked)


class MesWithHolds(Mes, RefusedHolds):
    """Tulip and Proficy can block a lot."""


class Qms(RefusedHolds):
    def test_verdicts_come_in(self):
        for lot, is_good in ("GOOD", True), ("BAD", False):
            self.receive(lot, stock="quality_inspection")
            self.vendor.decide(lot, "RESIN", is_good)
        self.until("one lot is free", lambda: self.state("batches/GOOD")["allocatable"] == "100")
        self.until("the other is held", lambda: self.state("batches/BAD").get("holds"))
        self.assertEqual(self.state("batches/BAD")["allocatable"], "0")


class Laboratory(Qms):
    def test_a_lot_in_inspection_stock_gets_a_sample(self):
        self.receive("FREE")
        self.receive("NEW", stock="quality_inspection")
        self.until("a sample is logged", lambda: "NEW" in self.vendor.logged.values())
        self.assertNotIn("FREE", self.vendor.logged.values())


class QmsWithEvents(Qms):
    def test_a_nonconformance_goes_out(self):
        self.send("mes", "nonconformances/N-1/raise", title=REASON, severity="major")
        record = self.until("it arrives", lambda: self.vendor.records["nonconformance__c"].get(f"{PLANT}/N-1"))
        self.assertEqual((record["title__c"], record["severity__c"]), (REASON, "major__c"))


INTERFACES = {"oracle_fusion": (Oracle, HttpErp), "plex": (Plex, HttpErp), "dynamics_365": (Dynamics, HttpErp),
              "infor_ion": (Ion, TableErp), "sap_po": (SapPo, Erp), "tulip": (Tulip, MesWithHolds), "proficy": (Proficy, MesWithHolds),
              "aveva": (Aveva, Mes), "labware": (LabWare, Laboratory), "veeva_vault": (Veeva, QmsWithEvents)}
for template, (mock, story) in INTERFACES.items():
    globals()[template] = type(template, (story, unittest.TestCase), {"template": template, "mock": mock})


if __name__ == "__main__":
    unittest.main()
