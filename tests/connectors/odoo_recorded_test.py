"""The odoo connector against exchanges recorded from a real Odoo 19. After a change to its requests, run `./mill odoo-test --record`.

Input and output take turns, so that every run makes the same requests in the same state of Odoo.
"""

import contextlib
import threading
import unittest

import counterparts  # noqa: F401
from erp_plant import PLANT, ErpPlant
from millrace_cluster import ROOT, Cluster, Stub, eventually
from odoo_company import Company
from odoo_plant import SECRETS, SETTINGS, endpoint_test, set_up
from odoo_server import Refused, Server
from odoo_tape import Tape

FILE = ROOT / "tests/connectors/files/odoo-exchanges.jsonl"
OUTBOX = f"/v1/endpoints/{PLANT}/erp"
MARK = f"x_hold_{PLANT}"


class Recorded(unittest.TestCase):
    recording = False

    def setUp(self):
        self.cluster = self.enterContext(Cluster(env=SECRETS))
        self.plant, self.erp, url = ErpPlant(self.cluster), None, ""
        if self.recording:
            server = self.enterContext(contextlib.closing(Server(self.cluster.directory)))
            self.erp, url = Company(server), server.url
        self.tape = Tape(FILE, url)
        self.gate, self.polls, self.parked, self.lose = threading.Condition(), None, False, set()
        self.addCleanup(self.allow_polls, None)
        self.cluster.commission(PLANT, "UTC")
        self.url = self.enterContext(Stub(self.respond)).url

    def respond(self, request):
        """Each poll starts by reading the line that changed last, and waits there for its turn."""
        if b"write_date desc" in request.body:
            with self.gate:
                self.parked = True
                self.gate.wait_for(lambda: self.polls != 0)
                self.parked, self.polls = False, self.polls and self.polls - 1
        reply = self.tape(request)
        method = request.path.rpartition("/")[2]
        return self.lose.remove(method) if method in self.lose else reply

    def allow_polls(self, count):
        """None is any number."""
        with self.gate:
            self.polls = count
            self.gate.notify_all()

    def until(self, what, probe):
        def checked():
            self.assertEqual(self.tape.unknown[:1], [], "This request was not recorded. Run ./mill odoo-test --record.")
            return probe()

        eventually(what, checked)

    def read(self):
        """Enough for a poll with records, and for both readings of a hold that they have disturbed."""
        self.allow_polls(5)
        self.until("the input has had its turn", lambda: self.polls == 0 and self.parked)

    def write(self, actor, **fields):
        """Lets the deliveries out until the actor has these fields."""
        self.cluster.request("POST", f"{OUTBOX}/pause", {})
        self.until(f"{actor} has {fields}",
                   lambda: fields.items() <= self.plant.state(actor).items() and not self.cluster.get(OUTBOX)["waiting"])
        self.pause()

    def pause(self):
        self.assertEqual(self.cluster.request("POST", f"{OUTBOX}/pause", {"until": "2099-01-01T00:00:00Z", "reason": "test"}).status, 200)

    def odoo(self, action):
        return self.tape.user(lambda: action(self.erp))

    def refusal(self, *move):
        def attempt(erp):
            with self.assertRaises(Refused) as refused:
                erp.move(*move)
            return str(refused.exception)

        return self.odoo(attempt)

    def connect(self):
        self.odoo(lambda erp: erp.add_pumps())
        settings = SETTINGS | {"url": self.url, "poll_interval_ms": "250", "timeout_ms": "600000", "overlap_s": "1000000",
                               "verify_interval_s": "86400", "concurrency": "1"}
        self.plant.cluster.command("ops", PLANT, "endpoints",
                                   {"name": "erp", "system": "erp", "connector": "odoo", "direction": "out", "settings": settings})
        status, output = endpoint_test(self.cluster)
        self.assertEqual((status, "--set-up" in output), (1, True), output)
        set_up(self.cluster)
        self.allow_polls(0)
        self.assertEqual(self.cluster.request("PATCH", f"/v1/plants/{PLANT}/endpoints/erp", {"direction": "both"}).status, 200)
        self.pause()
        self.until("the input waits", lambda: self.parked)

    def produce(self):
        housings, oil = self.odoo(lambda erp: erp.receive(("HOUSING", "HSG", 100), ("OIL", "OIL-1", 20)))
        production, order = self.odoo(lambda erp: erp.plan("PUMP", 10))
        self.read()
        self.assertEqual(self.plant.state("batches/HSG")["supplier"], "ACME")
        self.write(f"orders/{order}", life="released", dispatch="dispatched")
        self.lose = {"create", "button_validate", "load"}
        reports = (("report-consumption", {"report": "R1", "material": "HOUSING", "batch": "HSG", "quantity": "10", "unit": "EA"}),
                   ("report-consumption", {"report": "R2", "material": "OIL", "batch": "OIL-1", "quantity": "250", "unit": "GRM"}),
                   ("reverse-consumption", {"report": "R2"}),
                   ("report-production", {"report": "R3", "batch": "PMP", "quantity": "10", "unit": "EA"}),
                   ("confirm-operation", {"confirmation": "C", "operation": "0010", "yield": "10", "final": True}))
        for posted, (command, body) in enumerate(reports, 1):
            self.plant.send("mes", f"orders/{order}/{command}", **body)
            self.write(f"production-confirmations/{order}", posted=posted)
        self.assertEqual(self.lose, set())
        self.assertEqual(self.odoo(lambda erp: (erp.moves_on(production), erp.stock(oil, "STO"), len(erp.notes(production)))),
                         [[["HSG", 10, "STO", "PROD"], ["PMP", 10, "PROD", "STO"]], 20, 1])
        self.read()
        self.plant.wait_for(f"orders/{order}", life="technically_completed")
        return housings

    def hold(self):
        pumps = self.odoo(lambda erp: erp.lot("PUMP", "PMP"))
        sale = self.odoo(lambda erp: erp.move("PUMP", pumps, 2, "STO", "CUS", "NORDIC"))
        self.read()
        self.odoo(lambda erp: erp.admin.write("stock.move.line", erp.clerk.find("stock.move.line", picking_id=sale), quantity=3))
        self.read()
        self.plant.wait_for("batches/PMP", shipped="3")
        self.plant.send("qms", "batches/PMP/place-hold", hold="H", reason="test")
        self.write("holds/H", status="enforced_with_escapes")
        self.assertIn("PMP is on hold", self.refusal("PUMP", pumps, 1, "HOLD", "CUS"))
        self.odoo(lambda erp: erp.clerk.write("stock.lot", pumps, name="PMP-NEW", **{MARK: False}))
        self.read()
        self.plant.wait_for("holds/H", status="partially_enforced")
        self.assertEqual(self.plant.state("batches/PMP")["erp_id"], "PMP-NEW")
        self.write("holds/H", status="partially_enforced")
        self.until("the new block is read back", lambda: self.read() or self.plant.state("holds/H")["status"] == "enforced_with_escapes")
        self.assertIn("PMP-NEW is on hold", self.refusal("PUMP", pumps, 1, "HOLD", "CUS"))
        self.plant.send("qms", "batches/PMP/release-hold", hold="H", reason="test")
        self.write("holds/H", status="released")
        self.assertEqual(self.odoo(lambda erp: (erp.stock(pumps, "STO"), erp.clerk.read("stock.lot", pumps, MARK))), [7, False])

    def make_by_hand(self, housings):
        def make(erp):
            erp.finish(erp.plan("PUMP", 4, "HOUSING")[0], erp.new_lot("PUMP", "HAND"), 4, erp.line("HOUSING", housings, 4, "STO", "PROD"))

        self.odoo(make)
        self.read()
        self.plant.send("wms", "batches/HSG/post-movement", posting="S", movement="551", quantity="1", unit="EA")
        self.write("batches/HSG", allocatable="85")
        self.plant.send("ops", "stock-reconciliations/ALL/run", systems=["erp"])
        self.write("stock-reconciliations/ALL", status="completed")
        self.assertEqual(self.cluster.get(f"/v1/plants/{PLANT}/stock-reconciliations/ALL/differences")["items"], [])
        reached = self.cluster.get(f"/v1/views/hold-preview?plant={PLANT}&batch=HSG")
        self.assertEqual({lot["batch"] for lot in reached["batches"]}, {"HSG", "PMP", "HAND"})
        self.assertEqual({line["customer"] for line in reached["shipments"]}, {"NORDIC"})
        self.assertEqual(self.plant.problems(), [])

    def test_life_cycle(self):
        self.connect()
        housings = self.produce()
        self.hold()
        self.make_by_hand(housings)
        self.tape.finish()


if __name__ == "__main__":
    unittest.main()
