"""Stopped pieces keep their status when a fact takes them out of their lot."""

import unittest

from quality_shop import PAST, Warehouse, small_pages
from shop import amount, becomes

QI, BLOCKED = "quality_inspection", "blocked"


def setUpModule():
    global cluster
    cluster = unittest.enterModuleContext(small_pages('"inspection.stops" = "covered_stock"\n'))


class Case(unittest.TestCase):
    def setUp(self):
        """Returns are claimed in every plant, so each test has a lot number of its own."""
        self.s = Warehouse(cluster)
        self.x = f"X-{self.s.plant}"

    def held_as(self, lot, shop=None):
        return [hold.split("-")[0] for hold in (shop or self.s).holds(lot)]

    def repack(self, quantity, status=200, lot="N", report="R", **fields):
        body = {"report": report, "material": "C", "inputs": [{"batch": self.x} | amount(quantity) | fields]} | amount(quantity)
        self.s.send("wms", f"batches/{lot}/made-from", body, status)
        self.s.has_arrived(lot)

    def issue(self, quantity, document="erp-order/8", **fields):
        self.s.send("erp", f"batches/{self.x}/adjust-stock", {"reason": "issued", "document": document} | amount(-quantity) | fields)


class Departures(Case):
    """The lot has 50 accepted pieces at IN, and 20 untested ones at Q."""

    def setUp(self):
        super().setUp()
        self.s.untested(self.x, 50, receipt="G1", location="IN")
        self.s.accept("I1", self.x)
        self.s.untested(self.x, 20, receipt="G2", location="Q")

    def depart(self, quantity, name="S", when=None, **fields):
        goods = {"batch": self.x, "location": "Q", "stock": QI} | amount(quantity) | fields
        body = {"report": "GI", "customer": "K1", "lines": [goods]} | ({"occurred_at": when} if when else {})
        self.s.send("wms", f"shipments/{name}/report-departure", body, 202)

    def escapes(self):
        view = cluster.request("GET", f"/v1/views/holds/I2?plant={self.s.plant}&reasons=false").json
        return view["status"], [one["customer"] for one in view.get("escaped", [])]

    def take_back(self, quantity, shop=None):
        """Returns whether the warehouse can free the return."""
        shop = shop or self.s
        shop.receive(self.x, quantity, stock="returns", customer="K1", location="RET")
        if shop is not self.s:
            becomes(lambda: shop.inputs(self.x), [self.x])
        return self.can_free_return(shop, quantity)

    def can_free_return(self, shop, quantity):
        body = {"from_stock": "returns", "from_location": "RET", "to_location": "RET"} | amount(quantity)
        return shop.outcome("wms", f"batches/{self.x}/transfer-stock", body) == "ok"

    def test_the_return_of_untested_pieces_is_held_until_quality_releases_it(self):
        self.depart(20)
        self.assertFalse(self.take_back(20))
        self.assertEqual(self.s.ship(self.x, 50, location="IN"), "ok")
        self.assertEqual(self.held_as(self.x), ["unreleased"])
        self.s.free(self.x, self.s.holds(self.x)[0])
        self.s.send("wms", f"batches/{self.x}/transfer-stock", {"from_stock": "returns", "from_location": "RET"} | amount(20))

    def test_so_is_a_return_to_another_plant(self):
        other = Warehouse(cluster)
        self.depart(20)
        self.assertFalse(self.take_back(20, other))
        self.assertEqual(self.held_as(self.x, other), ["unreleased"])

    def test_the_acceptance_of_another_receipt_does_not_end_the_exception(self):
        self.depart(20)
        self.s.untested(self.x, 5, receipt="G3", location="Q")
        self.s.accept("I3", self.x)
        waiting = self.s.exceptions()[0]["id"]
        cluster.request("POST", f"/v1/exceptions/{waiting}/retry", {})
        self.assertEqual(self.s.codes(), ["batch.not_released"])
        self.assertFalse(self.take_back(5))

    def test_the_acceptance_of_their_receipt_releases_the_pieces_that_have_left(self):
        self.depart(5, "BEFORE")
        self.s.inspect("I2", self.x)
        self.depart(5, "DURING")
        self.s.decide("I2", "accept")
        becomes(self.s.codes, [])
        self.assertTrue(self.take_back(10))

    def test_a_rejection_lists_its_pieces_that_have_left_and_no_others(self):
        self.s.ship(self.x, 10, "K2", location="IN")
        self.s.inspect("I2", self.x)
        self.depart(10)
        self.s.decide("I2", "reject")
        becomes(self.escapes, ("enforced_with_escapes", ["K1"]))
        self.assertFalse(self.take_back(10))

    def test_the_rest_of_the_receipt_may_be_in_a_part(self):
        self.depart(5)
        self.s.split(self.x, "PART", 15, location="Q", stock=QI)
        self.s.inspect("I2", self.x)
        self.s.decide("I2", "reject")
        becomes(self.escapes, ("enforced_with_escapes", ["K1"]))
        self.assertEqual(self.s.ship(self.x, 50), "ok")

    def test_the_retest_of_another_receipt_releases_nothing(self):
        self.depart(20)
        self.s.untested(self.x, 10, receipt="G3", location="Q")
        self.s.split(self.x, "PART", 5, location="Q", stock=QI)
        self.s.inspect("I3", self.x, receipt="G3")
        self.s.decide("I3", "reject")
        self.s.accept("I4", self.x, retest_of="I3")
        self.assertFalse(self.take_back(5))

    def test_a_part_may_have_no_stock_left(self):
        self.s.split(self.x, "PART", 5, location="Q", stock=QI)
        self.depart(5, batch="PART")
        self.s.inspect("I2", self.x)
        self.s.decide("I2", "reject")
        becomes(self.escapes, ("enforced_with_escapes", ["K1"]))

    def test_a_decision_that_keeps_pieces_back_releases_none_that_have_left(self):
        self.depart(15)
        self.s.inspect("I2", self.x)
        self.s.decide("I2", "accept", quantities=[{"stock": BLOCKED, "location": "Q"} | amount(5)])
        self.assertFalse(self.take_back(15))

    def test_a_return_that_is_reported_before_its_departure_is_held_then(self):
        self.s.receive(self.x, 20, stock="returns", customer="K1", location="RET")
        self.depart(5, "LATER")
        self.assertEqual(self.s.holds(self.x), [])
        self.depart(15, when=PAST)
        self.assertEqual(self.held_as(self.x), ["unreleased"])
        self.assertFalse(self.can_free_return(self.s, 20))

    def test_an_inspection_whose_own_stock_has_gone_releases_no_other(self):
        self.depart(20)
        self.s.untested(self.x, 5, receipt="G3", location="Q")
        self.s.inspect("I3", self.x, receipt="G3")
        self.s.send("erp", f"batches/{self.x}/reverse-receipt", {"receipt": "G3", "reason": "wrong lot"})
        self.s.decide("I3", "accept")
        self.assertFalse(self.take_back(5))

    def test_a_reversed_departure_stops_no_return(self):
        self.s.ship(self.x, 10, location="IN")
        self.depart(20)
        self.s.send("wms", "shipments/S/reverse", {"reason": "never left"})
        self.assertTrue(self.take_back(10))

    def test_a_held_pallet_that_comes_back_is_held_as_long_as_its_hold_lasts(self):
        self.s.pack("P", location="IN", **{self.x: 20})
        self.assertEqual(self.s.do("P", "place-hold", "qms", hold="H", reason="dropped"), "ok")
        self.s.send("wms", "shipments/S/report-departure", {"report": "GI", "customer": "K1", "handling_units": ["P"]})
        self.assertFalse(self.take_back(20))
        self.s.free(self.x)
        self.assertEqual(self.s.holds(self.x), [])


class EarlyUses(Case):
    """G1 is under inspection, and the untested G2 lies beside it."""

    def setUp(self):
        super().setUp()
        self.s.untested(self.x, 50, receipt="G1", location="IN")
        self.s.inspect("I1", self.x)
        self.s.untested(self.x, 50, receipt="G2", location="IN")

    def posts(self, quantity):
        becomes(lambda: (self.s.consumed(self.x), self.s.codes()), ([str(quantity)], []))

    def use(self, **fields):
        self.s.release(40)
        self.s.consume("R", self.x, 40, status=202, **fields)
        self.s.produce("F", 40)
        becomes(lambda: self.held_as("F"), ["unreleased"])
        self.s.decide("I1", "accept")
        self.posts(40)

    def test_a_repacked_lot_waits_for_every_receipt_that_it_may_contain(self):
        self.repack(40, 202, location="IN")
        self.s.decide("I1", "accept")
        self.posts(40)
        self.assertEqual(self.s.ship("N", 1), "batch.held")
        self.s.accept("I2", self.x)
        becomes(lambda: self.s.holds("N"), [])

    def test_a_repacked_lot_gets_a_later_concession(self):
        self.repack(40, 202, location="IN")
        self.s.decide("I1", "conditional", concession={"concession": "CN", "customer": "K1"})
        becomes(lambda: len(self.s.lot("N").get("portions", [])), 1)
        self.s.free("N", self.s.holds("N")[0])
        self.assertEqual((self.s.ship("N", 1, "K9"), self.s.ship("N", 40, "K1")), ("batch.concession", "ok"))

    def test_a_product_stays_held_if_the_other_receipt_is_rejected(self):
        self.use()
        self.s.inspect("I2", self.x)
        self.s.decide("I2", "reject")
        self.s.produce("LATER", 1)
        self.s.has_arrived("LATER")
        self.assertEqual((self.held_as("F"), self.held_as("LATER")), (["unreleased"], ["unreleased"]))

    def test_a_report_that_names_its_receipt_waits_only_for_that(self):
        self.use(receipt="G1")
        becomes(lambda: self.s.holds("F"), [])

    def test_pieces_that_a_decision_keeps_back_may_be_in_a_repacked_lot(self):
        self.s.accept("I2", self.x)
        self.repack(60, 202)
        self.s.decide("I1", "accept", quantities=[{"stock": BLOCKED} | amount(5)])
        self.posts(60)
        self.assertEqual(self.s.ship("N", 60), "batch.held")


class IssuedInputs(Case):
    def setUp(self):
        super().setUp()
        self.s.untested(self.x, 50, location="IN")
        self.s.inspect("I", self.x)

    def test_pieces_that_a_decision_has_blocked_stay_stopped_in_the_new_lot(self):
        self.s.decide("I", "accept", quantities=[{"stock": BLOCKED} | amount(10)])
        self.issue(10, stock=BLOCKED, location="IN")
        self.repack(10, already_issued=True)
        self.assertEqual(self.held_as("N"), ["unreleased"])

    def test_an_issue_without_an_order_may_be_that_of_any_order(self):
        self.s.decide("I", "accept", quantities=[{"stock": BLOCKED} | amount(10)])
        self.issue(10, "erp-order/none", stock=BLOCKED, location="IN")
        self.repack(10, report="loss/1/8", already_issued=True)
        self.issue(10, "erp-order/9", location="IN")
        self.repack(10, lot="NEXT", report="loss/2/9", already_issued=True)
        self.assertEqual((self.held_as("N"), self.held_as("NEXT")), (["unreleased"], []))

    def test_an_issue_that_was_taken_back_stops_nothing(self):
        self.issue(10, stock=QI, location="IN")
        self.issue(-10, stock=QI, location="IN")
        self.repack(10, report="loss/1/8", already_issued=True)
        self.assertEqual(self.s.holds("N"), [])

    def test_blocked_stock_that_comes_back_is_not_the_untested_stock_that_was_issued(self):
        self.issue(10, stock=QI, location="IN")
        self.issue(-10, stock=BLOCKED, location="IN")
        self.repack(10, report="loss/1/8", already_issued=True)
        self.assertEqual(self.held_as("N"), ["unreleased"])

    def test_missing_blocked_pieces_are_suspect_only_if_released_stock_does_not_cover_the_link(self):
        self.s.decide("I", "accept", quantities=[{"stock": BLOCKED} | amount(2)])
        self.issue(2, "count", stock=BLOCKED, location="IN")
        self.repack(2, lot="RELABELLED", already_issued=True)
        self.repack(10, lot="EARLY", already_issued=True)
        self.issue(10, location="IN")
        self.repack(10, already_issued=True)
        self.assertEqual([self.held_as(lot) for lot in ("RELABELLED", "EARLY", "N")], [["unreleased"], [], []])

    def test_a_loss_of_stock_that_has_passed_since_stops_nothing(self):
        self.issue(10, "count", stock=QI, location="IN")
        self.s.decide("I", "accept")
        self.repack(10, already_issued=True)
        self.assertEqual(self.s.ship("N", 10), "ok")

    def test_repacking_does_not_multiply_the_quantity_of_a_concession(self):
        self.s.decide("I", "conditional", concession={"concession": "CN", "customer": "K"} | amount(20))
        self.assertEqual(self.s.ship(self.x, 5), "ok")
        self.issue(40, location="IN")
        for lot in "N", "N2":
            self.repack(20, lot=lot, already_issued=True)
        self.assertEqual([self.s.ship(*asked) == "ok" for asked in (("N", 1), ("N2", 1), (self.x, 5))], [False, False, True])

    def test_a_quantity_that_allows_all_pieces_allows_the_repacked_ones(self):
        self.s.decide("I", "conditional", concession={"concession": "CN", "customer": "K"} | amount(50))
        self.issue(20, location="IN")
        self.repack(20, already_issued=True)
        self.assertEqual((self.s.ship("N", 20), self.s.ship(self.x, 30)), ("ok", "ok"))


if __name__ == "__main__":
    unittest.main()
