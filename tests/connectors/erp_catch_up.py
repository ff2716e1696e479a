"""Parallel deliveries, which every ERP connector passes. The proxy holds writes back, so no case depends on speed.

    class Mine(CatchUp, unittest.TestCase):
        erp_type = MyErp
"""

import itertools
import threading

import counterparts  # noqa: F401
from erp_books import Books, change_of
from erp_history import History
from erp_interface import Place
from erp_judge import verdicts
from erp_site import ENDPOINT, connected_site
from millrace_cluster import PATIENCE_S, eventually


class Gate:
    """Holds the next `count` writes until it is opened. They then get `refusal`, if that is given.

    Until then, other requests pass one at a time, because lock conflicts could leave fewer than `count` connections in use.
    """

    def __init__(self, site, count, refusal=None):
        self.is_write, self.count, self.refusal = site.erp.is_write, count, refusal
        self.lock, self.turn, self.opened, self.arrived = threading.Lock(), threading.Lock(), threading.Event(), 0
        site.intercept = self

    def __call__(self, request, forward):
        if self.opened.is_set():
            return forward()
        with self.lock:
            self.arrived += self.is_write(request)
            held = self.is_write(request) and self.arrived <= self.count
        if held:
            self.opened.wait()
            return self.refusal or forward()
        with self.turn:
            return forward()

    def wait_until_full(self):
        eventually(f"{self.count} writes are under way together", lambda: self.arrived >= self.count)


class CatchUp:
    erp_type = None
    prefixes = (f"U{n:02}" for n in itertools.count(1))
    timeouts_ms = itertools.count(599_000)

    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(connected_site(cls.erp_type, poll_interval_ms="2000", timeout_ms="600000", concurrency="8"))

    def setUp(self):
        self.h = History(self.site, next(self.prefixes))

    def gate(self, count, refusal=None):
        gate = Gate(self.site, count, refusal)
        self.addCleanup(gate.opened.set)
        return gate

    def lots(self, count):
        lots = [self.h.receive(100) for _ in range(count)]
        self.site.catch_up()
        return lots

    def wait_until_delivered(self):
        eventually("the outbox is empty", lambda: not self.site.outbox().get("waiting"))

    def orders(self, count):
        orders = [self.h.plan(self.h.products[0], 10) for _ in range(count)]
        for order in orders:
            eventually("the order is released", lambda: self.site.state(f"orders/{order.id}").get("life") == "released")
        self.wait_until_delivered()
        self.reconnect()  # the releases may have collided with the planner
        return orders

    def reconnect(self):
        """A changed endpoint starts with new sessions and all its connections."""
        change = {"settings": {"timeout_ms": str(next(self.timeouts_ms))}}
        self.assertEqual(self.site.cluster.request("PATCH", ENDPOINT, change).status, 200)

    def status(self, actor):
        return self.site.state(actor).get("status")

    def booked(self, **fields):
        """What Millrace's postings have done to the stock, in the ERP's order."""
        return [change_of(one) for one in Books(self.h).movements
                if one.by_millrace and change_of(one) and fields.items() <= vars(one).items()]

    def judge(self):
        self.assertEqual(verdicts([self.h], True, False, PATIENCE_S)[self.h], [], "\n".join(self.h.log))

    def test_backlog_is_posted_in_parallel_once_and_in_order(self):
        lots = self.lots(3)
        orders = self.orders(4)
        with self.site.paused():
            for order, lot in zip(orders, itertools.cycle(lots)):  # the first and the last share a lot
                self.h.mes_consumes(order, lot, 1)
                self.h.mes_consumes(order, lot, 2)
                self.h.mes_produces(order, 3)
                self.h.scrap(order.output, 1)
            gate = self.gate(3)
        gate.wait_until_full()
        gate.opened.set()
        self.wait_until_delivered()
        self.judge()
        for order in orders:
            self.assertEqual((self.booked(order=order.id), self.booked(lot=order.output)), ([-1, -2, 3], [3, -1]))
        self.assertEqual([sorted(self.booked(lot=lot)) for lot in lots], [[-2, -2, -1, -1], [-2, -1], [-2, -1]])

    def test_a_posting_delays_a_count_and_the_hold_of_its_lot_but_no_other_hold(self):
        busy, other = self.lots(2)
        order, = self.orders(1)
        gate = self.gate(1)
        self.h.mes_consumes(order, busy, 4)
        gate.wait_until_full()
        run = f"stock-reconciliations/{self.h.prefix}"
        self.h.must("ops", f"{run}/run", systems=["erp"])
        waiting, passing = self.h.place_hold(busy), self.h.place_hold(other)
        eventually("the other lot's hold is enforced", lambda: self.status(f"holds/{passing.id}") == "enforced")
        self.assertEqual((Books(self.h).stock[busy, Place.HOLD], self.status(run)), (0, "collecting"))
        gate.opened.set()
        eventually("both follow", lambda: (self.status(f"holds/{waiting.id}"), self.status(run)) == ("enforced", "completed"))
        self.judge()
        self.assertEqual((Books(self.h).stock[busy, Place.HOLD], self.site.rows(f"{run}/differences")), (96, []))
