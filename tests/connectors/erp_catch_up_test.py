"""Parallel deliveries to the real Tryton server and the strict SAP simulator."""

import threading
import time
import unittest

from erp_catch_up import CatchUp
from millrace_cluster import eventually
from odata_server import PASSWORD
from sap_erp import SapErp
from tryton_erp import TrytonErp
from tryton_server import installed

LOCKED = 400, {"error": {"code": "M3/897", "message": {"value": "The plant data of the material is locked by the user MILLRACE"}}}


class Overlap:
    """Finds how many writes are under way together. It slows them down, so that they overlap if they can."""

    def __init__(self):
        self.lock, self.now, self.most = threading.Lock(), 0, 0

    def __call__(self, request, forward):
        if request.method == "GET":
            return forward()
        with self.lock:
            self.now += 1
            self.most = max(self.most, self.now)
        time.sleep(0.5)
        reply = forward()
        with self.lock:
            self.now -= 1
        return reply


class Sap(CatchUp, unittest.TestCase):
    erp_type = SapErp

    def scrap_together(self, lots, quantity, refusal=None):
        gate = self.gate(len(lots), refusal)
        for lot in lots:
            self.h.scrap(lot, quantity)
        gate.wait_until_full()
        return gate

    def test_lock_conflicts_halve_the_connections_until_postings_pass_again(self):
        lots = self.lots(8)
        gate = self.scrap_together(lots, 1, LOCKED)
        overlap = self.site.intercept = Overlap()
        gate.opened.set()
        self.wait_until_delivered()
        self.assertIn(overlap.most, range(1, 5))
        self.site.intercept = self.site.faults
        for quantity in range(2, 7):  # each further connection takes ten postings
            for lot in lots:
                self.h.scrap(lot, quantity)
        self.wait_until_delivered()
        self.scrap_together(lots, 7).opened.set()
        self.wait_until_delivered()
        self.judge()
        self.assertEqual([self.booked(lot=lot) for lot in lots], [[-1, -2, -3, -4, -5, -6, -7]] * 8)

    def test_password_that_changes_under_parallel_requests_does_not_lock_the_user(self):
        lots, sap = self.lots(8), self.site.erp.sap
        gate = self.scrap_together(lots, 1)
        with sap.lock:
            sap.password = "changed"
            sap.sessions.clear()
        gate.opened.set()
        eventually("the deliveries stop", lambda: "refused the logon" in self.site.outbox().get("last_error", ""))
        eventually("all eight have failed", lambda: all(
            one.get("last_error") for lot in lots for one in self.site.cluster.get(f"/v1/deliveries?plant=hamburg&batch={lot}")["items"]))
        self.assertIn(sap.failed_logons, range(1, sap.fails_to_user_lock))
        sap.password = PASSWORD
        self.reconnect()
        self.wait_until_delivered()
        self.assertEqual([self.booked(lot=lot) for lot in lots], [[-1]] * 8)


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Tryton(CatchUp, unittest.TestCase):
    erp_type = TrytonErp


if __name__ == "__main__":
    unittest.main()
