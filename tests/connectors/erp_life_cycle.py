"""The life cycles that every ERP connector passes while people work in the ERP.

    class Mine(LifeCycle, unittest.TestCase):
        erp_type = MyErp  # implements counterparts/erp_model/erp_interface.py

Each case ends with the judge of the ERP model, which reads the ERP's own records.
"""

import contextlib
import itertools
import time

import counterparts  # noqa: F401
from erp_books import Books
from erp_history import History
from erp_interface import Place
from erp_judge import false_recall, verdicts
from erp_site import ENDPOINT, connected_site
from millrace_cluster import PATIENCE_S, eventually


class LifeCycle:
    erp_type = None
    prefixes = (f"K{n:02}" for n in itertools.count(1))

    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(connected_site(cls.erp_type, poll_interval_ms="2000", verify_interval_s="5"))

    def setUp(self):
        self.h = History(self.site, next(self.prefixes))
        self.lot = self.h.receive(10)
        self.site.catch_up()
        self.addCleanup(self.discard_kept_records)

    def discard_kept_records(self):
        """They would make the next case's recalls incomplete."""
        for record in self.site.kept_records():
            self.site.command("ops", f"endpoints/erp/rejected/{record['id']}/discard", reason="end of the case")

    def judge(self, routine=True):
        self.assertEqual(verdicts([self.h], routine, True, PATIENCE_S)[self.h], [], "\n".join(self.h.log))

    def wait_for(self, actor, **fields):
        try:
            eventually(actor, lambda: fields.items() <= self.site.state(actor).items())
        except AssertionError:
            self.fail(f"{actor} lacks {fields}: {self.site.state(actor)} {self.site.problems()} {self.site.outbox()}")

    def hold(self, quantity=0, status="enforced"):
        hold = self.h.place_hold(self.lot, quantity)
        second = int(time.time())
        eventually("a clock with whole seconds shows that later steps are later", lambda: int(time.time()) > second)
        self.wait_for(f"holds/{hold.id}", status=status)
        return hold

    def release(self, hold):
        self.h.release_hold(hold)
        self.wait_for(f"holds/{hold.id}", status="released")

    def escapes(self, hold):
        self.wait_for(f"holds/{hold.id}", status="enforced_with_escapes")
        return [(one["batch"], one.get("customer", ""), int(one["quantity"])) for one in self.site.state(f"holds/{hold.id}")["escaped"]]

    def released_order(self, quantity):
        order = self.h.plan(self.h.products[0], quantity)
        self.wait_for(f"orders/{order.id}", life="released")
        return order

    def sell(self, lot, quantity, customer="NORDIC"):
        shipment = self.h.pick(lot, quantity, customer)
        return bool(shipment) and self.h.ship(shipment)

    def stock(self, place):
        return Books(self.h).stock[self.lot, place]

    def wait_for_stock(self, place, quantity):
        eventually(f"the ERP has {quantity} in {place.name}", lambda: self.stock(place) == quantity)

    def wait_for_postings(self, order, count):
        self.wait_for(f"production-confirmations/{order.id}", posted=count)

    @contextlib.contextmanager
    def disconnected(self):
        """Neither side hears of the other."""
        self.site.intercept = lambda request, forward: None
        try:
            yield
        finally:
            self.site.intercept = self.site.faults

    def refused_consumption(self, lot, quantity):
        """The planner cancels the order before its release and the MES's report have reached the ERP."""
        with self.site.paused():
            order = self.released_order(quantity)
            self.h.mes_consumes(order, lot, quantity)
            self.h.cancel_order(order)
        eventually("the posting is refused", lambda: [
            row["status"] for row in self.site.rows(f"production-confirmations/{order.id}/transactions")] == ["refused"])

    def test_posting_behind_the_release_of_a_cancelled_order_is_an_open_problem(self):
        self.refused_consumption(self.lot, 4)
        self.judge(routine=False)
        self.assertEqual((self.site.stock(self.lot), self.stock(Place.STOCK)), (6, 10))

    def test_hold_that_is_larger_than_the_lot_blocks_what_the_erp_has_of_a_refused_consumption(self):
        self.refused_consumption(self.lot, 8)
        used_up = self.h.receive(3)
        self.site.catch_up()
        self.refused_consumption(used_up, 3)
        for lot in (used_up, self.lot):
            hold = self.h.place_hold(lot, 3)
            self.wait_for(f"holds/{hold.id}", status="enforced")
            self.assertGreaterEqual(Books(self.h).stock[lot, Place.HOLD], 3)
        self.assertFalse(self.h.move(used_up, 1, Place.HOLD, Place.CUSTOMER))
        self.judge(routine=False)

    def test_order_is_changed_posted_and_finished_and_another_is_cancelled(self):
        order, other = self.released_order(4), self.released_order(1)
        self.h.change_order(order, 6)
        self.h.cancel_order(other)
        self.wait_for(f"orders/{order.id}", quantity="6")
        self.wait_for(f"orders/{other.id}", life="cancelled")
        wrong = self.h.mes_consumes(order, self.lot, 5)
        self.wait_for_postings(order, 1)
        self.h.mes_reverses(wrong)
        self.h.mes_consumes(order, self.lot, 6)
        self.h.mes_produces(order, 2)
        self.wait_for_postings(order, 4)
        self.h.renumber(order.output)
        self.h.mes_produces(order, 4)
        self.h.mes_finishes(order)
        self.wait_for_postings(order, 6)
        self.judge()
        self.assertEqual((self.stock(Place.STOCK), self.h.erp.confirmations(order.id)), (4, [6]))

    def test_goods_that_a_planner_made_are_recalled_and_held(self):
        order = self.released_order(6)
        self.h.planner_consumes(order, self.lot, 6)
        made = self.h.planner_finishes(order, 6)
        self.assertTrue(self.sell(made, 2))
        self.assertTrue(self.h.move(self.lot, 1, Place.LOSS, Place.STOCK))  # must not unbalance the written-off input
        self.wait_for(f"orders/{order.id}", life="technically_completed")
        self.site.catch_up()
        self.assertEqual(self.escapes(self.hold(status="enforced_with_escapes")), [(made, "NORDIC", 2)])
        self.judge()
        self.assertFalse(self.sell(made, 4))

    def unbooked(self, lot):
        """A poll that crosses a booking can read an output's links before its lot, and those records wait for a moment."""
        self.site.catch_up()
        eventually("no record waits for its lot", lambda: "not been received yet" not in str(self.site.cluster.get(f"{ENDPOINT}/rejected")))
        recall = eventually("the input is current", lambda: (got := self.site.recall(lot))["inputs"][0]["current"] and got)
        return sorted(reason.split(";")[0] for reason in recall.get("incomplete", []))

    def test_output_that_a_planner_books_with_too_few_inputs_is_a_gap(self):
        other, component = self.h.receive(10), self.h.products[0]
        full, bare, short = (self.released_order(5) for _ in range(3))
        self.h.planner_consumes(full, other, 3)
        self.h.planner_finishes(full, 3)
        self.assertEqual(self.unbooked(self.lot), [])
        self.h.planner_consumes(short, other, 2)
        made = [(self.h.planner_finishes(order, 5), order, lacking) for order, lacking in ((bare, 5), (short, 3))]
        gaps = [f"lot hamburg/{lot} may contain recalled {component}: order {order.id} did not report {lacking} EA of {component}"
                for lot, order, lacking in made]
        self.assertEqual(self.unbooked(self.lot), sorted(gaps))
        self.assertEqual(self.unbooked(other), gaps[:1])  # the other output is in this recall
        self.h.must("mes", f"batches/{made[1][0]}/made-from", report="late",
                    inputs=[{"batch": other, "quantity": "3", "unit": "EA", "already_issued": True}])
        self.assertEqual(self.unbooked(self.lot), gaps[:1])

    def test_inputs_of_one_order_do_not_close_the_gap_of_another_that_fills_the_same_lot(self):
        other, component = self.h.receive(20), self.h.products[0]
        by_planner, by_mes, bare, short = (self.released_order(5) for _ in range(4))
        self.h.planner_consumes(by_planner, other, 5)
        made = self.h.planner_finishes(by_planner, 5)
        self.site.catch_up()
        self.h.mes_consumes(by_mes, other, 5)
        self.wait_for_postings(by_mes, 1)
        self.assertTrue(self.h.planner_consumes(short, other, 2), self.h.log[-1])
        self.h.erp.finish(by_mes.id, made, 5)
        self.assertEqual(self.unbooked(self.lot), [])
        for order in (bare, short):
            self.h.erp.finish(order.id, made, 5)

        def lacking():
            return sorted(int(reason.partition("did not report ")[2].removesuffix(f" EA of {component}"))
                          for reason in self.unbooked(self.lot))

        eventually("the last order's input is linked", lambda: "2" in (
            row["link"]["quantity"] for row in self.site.rows(f"batches/{made}/genealogy-up")))
        self.assertEqual(lacking(), [3, 5], self.site.rows(f"batches/{made}/genealogy-up"))
        for report, quantity, left in (("late", 5, 3), ("later", 3, 0)):
            self.h.must("mes", f"batches/{made}/made-from", report=report,
                        inputs=[{"batch": other, "quantity": str(quantity), "unit": "EA", "already_issued": True}])
            self.assertEqual(sum(lacking()), left)

    def test_order_that_a_planner_enters_and_finishes_between_two_polls_with_too_few_inputs_is_a_gap(self):
        with self.disconnected():
            order = self.h.plan(self.h.products[0], 5)
            self.h.planner_consumes(order, self.h.receive(1), 1)
            made = self.h.planner_finishes(order, 5)
        self.assertIn(f"lot hamburg/{made} may contain recalled", str(self.unbooked(self.lot)))

    def test_order_that_the_mes_and_a_planner_share_links_all_its_inputs_and_outputs(self):
        other, order = self.h.receive(10), self.released_order(6)
        hold = self.hold()
        self.h.mes_consumes(order, self.lot, 3)  # parked, so the ERP never gets it
        self.h.planner_consumes(order, other, 3)
        self.site.catch_up()
        self.h.mes_produces(order, 1)
        self.wait_for_postings(order, 1)
        made = self.h.planner_finishes(order, 5)
        self.h.place_hold(other)
        self.judge(routine=False)
        self.assertIn(hold.id, str(self.site.state(f"batches/{made}")["holds"]))

    def test_consumptions_of_a_planner_and_the_mes_that_both_fit_the_plan_are_not_counted_once(self):
        order = self.released_order(8)
        self.h.planner_consumes(order, self.lot, 3)
        self.h.mes_consumes(order, self.lot, 2)
        eventually("the report is posted or refused", lambda: any(
            row["status"] in ("posted", "refused") for row in self.site.rows(f"production-confirmations/{order.id}/transactions")))
        self.judge(routine=False)
        self.assertEqual(self.site.stock(self.lot), 5)

    def test_an_earlier_report_is_not_taken_for_the_consumption_that_a_planner_and_the_mes_both_report(self):
        order = self.released_order(5)
        with self.disconnected():
            self.h.mes_consumes(order, self.lot, 1)
            self.h.planner_consumes(order, self.lot, 4)
            self.h.mes_consumes(order, self.lot, 4, booked_by_planner=self.h.erp.adopts_consumption)
        self.judge(routine=False)

    def test_lot_that_a_planner_reworks_is_linked_to_the_other_inputs(self):
        first = self.released_order(4)
        self.h.planner_consumes(first, self.lot, 4)
        made, other = self.h.planner_finishes(first, 4), self.h.receive(10)
        rework = self.released_order(4)
        self.h.planner_consumes(rework, made, 4)
        self.h.planner_consumes(rework, other, 4)
        self.h.erp.finish(rework.id, made, 4)
        self.site.catch_up()
        hold = self.h.place_hold(other)
        self.wait_for(f"holds/{hold.id}", status="enforced", lots=2)
        self.assertEqual(Books(self.h).stock[made, Place.HOLD], 4)
        self.assertNotIn("the ERP issued", str(self.unbooked(made)))

    def test_small_input_without_an_output_is_a_gap_that_no_count_hides(self):
        lot, order = self.h.receive(1000), self.released_order(5)
        self.h.planner_consumes(order, lot, 5)
        self.assertTrue(self.h.move(lot, 5, Place.LOSS, Place.STOCK))
        reason, = self.unbooked(lot)
        self.assertIn(f"the ERP issued 5 EA of lot hamburg/{lot} to ", reason)
        made = self.h.planner_finishes(order, 5)
        self.assertEqual(self.unbooked(lot), [])
        first, second = self.site.recall(lot)["batches"]
        self.assertEqual((first["balance"]["entered"], first["balance"]["consumed"], second["batch"]), ("1005", "5", made))

    def test_sale_during_an_outage_is_an_escape_and_recalls_wait_for_it(self):
        with self.disconnected():
            self.assertTrue(self.sell(self.lot, 4, "BALTIC"))
            self.assertFalse(self.site.recall(self.lot)["complete"])
            hold = self.h.place_hold(self.lot)
        self.assertEqual(self.escapes(hold), [(self.lot, "BALTIC", 4)])
        self.judge()

    def test_held_pieces_that_a_clerk_frees_or_writes_off_are_escapes(self):
        hold = self.hold(4)
        with self.disconnected():
            lost = [(self.lot, "", 1)] if self.h.move(self.lot, 1, Place.HOLD, Place.LOSS) else []  # an ERP may refuse it
            self.assertTrue(self.h.move(self.lot, 3, Place.HOLD, Place.STOCK))
            self.assertTrue(self.sell(self.lot, 2))
        self.site.catch_up()
        self.wait_for_stock(Place.HOLD, 4)
        self.assertEqual(self.escapes(hold), [*lost, (self.lot, "NORDIC", 2)])
        self.assertTrue(self.sell(self.lot, 1))
        self.judge(routine=False)
        self.assertEqual(len(self.escapes(hold)), len(lost) + 1)

    def test_receipt_under_a_hold_that_is_larger_than_the_lot_is_blocked(self):
        self.hold(12)
        self.h.receive(1, self.lot)  # an ERP may refuse it
        self.h.move(self.lot, 3, Place.LOSS, Place.STOCK)
        self.judge(routine=False)
        self.assertEqual(self.stock(Place.HOLD), 12)

    def test_overlapping_holds_and_the_sale_of_the_free_rest_raise_no_lapse(self):
        part = self.hold(3)
        self.release(self.hold())
        self.assertTrue(self.sell(self.lot, 7))
        self.site.catch_up()
        eventually("the hold is verified",
                   lambda: self.site.command("qms", f"holds/{part.id}/verify").json["systems"][0]["proof"] == "verified")
        self.judge()
        self.assertEqual((self.site.state(f"holds/{part.id}")["status"], self.stock(Place.HOLD)), ("enforced", 3))
        self.release(part)
        self.assertTrue(self.sell(self.lot, 3))

    def test_stock_that_a_clerk_blocks_after_a_release_is_left_alone(self):
        hold = self.hold()
        self.release(hold)
        self.assertTrue(self.h.move(self.lot, 2, Place.STOCK, Place.HOLD))
        self.site.catch_up()
        self.assertEqual(self.site.command("ops", f"holds/{hold.id}/verify").status, 200)
        self.assertEqual((self.site.state(f"holds/{hold.id}")["status"], self.stock(Place.HOLD)), ("released", 2))

    def test_counts_returns_and_edits_end_in_equal_stock(self):
        self.h.scrap(self.lot, 1)
        self.wait_for_stock(Place.STOCK, 9)
        self.h.renumber(self.lot)
        self.h.set_expiry(self.lot, 100)
        for quantity, source, target in ((2, Place.LOSS, Place.STOCK), (3, Place.STOCK, Place.BIN), (3, Place.BIN, Place.LOSS),
                                         (1, Place.STOCK, Place.SUPPLIER), (4, Place.STOCK, Place.CUSTOMER),
                                         (2, Place.CUSTOMER, Place.STOCK)):
            self.assertTrue(self.h.move(self.lot, quantity, source, target))
        self.judge()
        self.assertEqual(self.site.state(f"batches/{self.lot}")["allocatable"], "5")

    def test_reserved_stock_that_goes_back_to_the_supplier_is_accounted_for(self):
        self.released_order(8)
        self.assertTrue(self.h.move(self.lot, 5, Place.STOCK, Place.SUPPLIER))
        self.judge()
        self.assertEqual(self.site.recall(self.lot)["batches"][0]["balance"]["returned"], "5")

    def test_return_to_the_supplier_that_is_read_after_a_hold_is_an_escape(self):
        with self.disconnected():
            self.assertTrue(self.h.move(self.lot, 6, Place.STOCK, Place.SUPPLIER))
            hold = self.h.place_hold(self.lot)
        self.assertEqual([one[2] for one in self.escapes(hold)], [6])
        self.judge()
        self.assertEqual(self.site.recall(self.lot)["batches"][0]["balance"]["returned"], "6")

    def test_movements_that_are_read_after_a_hold_or_a_release_leave_no_problem(self):
        with self.disconnected():
            self.assertTrue(self.h.move(self.lot, 9, Place.STOCK, Place.BIN))
            hold = self.h.place_hold(self.lot, 4)
        self.judge()
        with self.disconnected():
            self.h.receive(5, self.lot)
            self.h.release_hold(hold)
        self.judge()
        self.assertEqual(self.stock(Place.HOLD), 0)

    def test_stock_at_another_site_is_a_gap(self):
        self.assertTrue(self.h.move(self.lot, 6, Place.STOCK, Place.OTHER_SITE))
        self.h.move(self.lot, 2, Place.OTHER_SITE, Place.CUSTOMER)
        self.site.catch_up()
        self.assertEqual(list(false_recall(self.h, self.lot, Books(self.h))), [])
        self.assertIn("went to site/", str(self.site.recall(self.lot)["incomplete"]))
        self.hold(status="enforced_with_escapes")
        self.judge()

    def test_with_a_restored_backup_holds_are_placed_again_and_vanished_postings_listed(self):
        """Runs last, because the ERP hands out its ids again afterwards."""
        order = self.released_order(6)
        kept = self.h.mes_consumes(order, self.lot, 1)
        self.wait_for_postings(order, 1)
        whole, part = self.h.receive(4), self.h.receive(8)
        self.site.catch_up()
        *released, stays = (self.h.place_hold(lot, quantity) for lot, quantity in ((whole, 0), (part, 2), (part, 3)))
        for one in *released, stays:
            self.wait_for(f"holds/{one.id}", status="enforced")
        restore = self.h.erp.back_up()
        for one in released:
            self.release(one)
        lost = self.h.mes_consumes(order, self.lot, 2)
        self.wait_for_postings(order, 2)
        hold = self.hold(3)
        self.site.catch_up()
        with self.disconnected():
            restore()
        record, = eventually("a record is kept", lambda: [one for one in self.site.kept_records() if "from a backup" in one["reason"]])
        self.assertIn(f"order {order.id} consumption {lost.id}", record["reason"])
        self.assertNotIn(kept.id, record["reason"])
        self.assertFalse(self.site.recall(self.lot)["complete"])
        eventually("the block is placed again", lambda: self.stock(Place.HOLD) >= 3)
        self.wait_for(f"holds/{hold.id}", status="enforced")
        self.wait_for(f"holds/{released[1].id}", status="releasing")  # its lot is still held, so a person decides
        self.assertEqual(Books(self.h).stock[part, Place.HOLD], 5)
        self.assertEqual(self.site.command("ops", f"holds/{released[1].id}/send-again").status, 200)
        eventually("the released blocks are gone again", lambda: [Books(self.h).stock[lot, Place.HOLD] for lot in (whole, part)] == [0, 3])
        for one in released:
            self.wait_for(f"holds/{one.id}", status="released")
        self.assertNotIn(whole, self.h.erp.stopped(self.h.products))
