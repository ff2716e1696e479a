"""A recall is not complete while a guess, a late report or a wrong number could hide recalled material."""

import datetime
import itertools
import unittest
import urllib.parse

from millrace_cluster import eventually
from recall_case import Recalls
from shop import Shop, amount, becomes, flushed, line

SHIPMENTS = itertools.count()
SIGNED = {"signature": {"meaning": "approval", "reason": "checked"}}


class BackflushedLots(Recalls):
    """The backflush chooses lot FIRST at LINE, because it expires first. The recall is for lot L."""

    DOUBT = "lot @F may contain recalled C: order O backflushed lot FIRST{} while lot L was there too"

    def setUp(self):
        super().setUp()
        self.gaps()  # The first recall in a plant reads all orders. Those below have to use the index.
        self.shop.receive("FIRST", 10, location="LINE", expires="2090-01-01T00:00:00Z")

    def transfer(self, source, target):
        self.shop.send("wms", "batches/L/transfer-stock", {"from_location": source, "to_location": target} | amount(5))

    def assemble(self, **fields):
        self.shop.confirm("C1", 10, **fields)
        self.shop.produce("F", 10)
        self.shop.settles()
        becomes(lambda: self.shop.inputs("F"), ["FIRST"])

    def set_rule(self, value):
        rules = {"level": "plant", "plant": self.plant, "rules": {"recall.doubt_backflush": value}, "reason": "test"}
        self.assertEqual(self.cluster.request("PUT", "/v1/rules", rules).status, 200)

    def test_a_lot_in_the_same_bin_is_a_gap_until_somebody_signs(self):
        self.transfer("STORE", "LINE")
        self.order(10, flushed("C", location="LINE"))
        self.assemble()
        self.gaps(self.DOUBT.format(" at LINE"))
        self.explain("F", material="C")
        self.gaps()

    def test_a_lot_that_went_back_to_the_store_is_still_a_gap_until_the_lot_is_reported(self):
        self.order(10, flushed("C"))
        self.transfer("STORE", "LINE")
        self.transfer("LINE", "STORE")
        self.assemble(issue_location="LINE")
        self.gaps(self.DOUBT.format(" at LINE"))
        self.shop.send("mes", "orders/O/reverse-consumption", {"report": "C1~1"})
        self.shop.settles()
        self.shop.consume("R", "FIRST", 10)
        self.gaps()

    def test_a_lot_that_was_in_the_bin_before_and_after_the_order_is_no_gap(self):
        self.transfer("STORE", "LINE")
        self.transfer("LINE", "STORE")
        self.order(10, flushed("C", location="LINE"))
        self.assemble()
        self.transfer("STORE", "LINE")
        self.gaps()

    def test_a_lot_with_over_9000_changes_may_have_been_anywhere(self):
        def changes():
            return self.cluster.get(f"/v1/plants/{self.plant}/batches/L")["sequence"]

        def renumber(times):
            lines = [{"address": f"{self.plant}/batch/L", "command": "set-reference", "body": {"erp_id": "E"}}] * times
            got = self.cluster.request("POST", f"/v1/plants/{self.plant}/commands", lines, "erp", {"Prefer": "return=minimal"})
            self.assertEqual(got.status, 200, got.body)

        self.order(10, flushed("C", location="LINE"))
        self.assemble()
        while missing := 9000 - changes():
            renumber(min(missing, 200))
        self.gaps()
        renumber(1)
        self.assertEqual(changes(), 9001)
        self.gaps(self.DOUBT.format(" at LINE"))

    def test_a_held_lot_is_no_gap(self):
        self.transfer("STORE", "LINE")
        self.shop.hold("L")
        self.order(10, flushed("C", location="LINE"))
        self.assemble()
        self.gaps()

    def test_a_prescribed_lot_is_no_guess(self):
        self.transfer("STORE", "LINE")
        self.order(10, flushed("C", location="LINE", batch="FIRST"))
        self.assemble()
        self.gaps()

    def test_the_plant_says_how_far_it_trusts_the_choice(self):
        self.order(10, flushed("C"))
        self.assemble()
        self.gaps()
        becomes(lambda: self.shop.state("orders/O").get("unreported", ""), "")
        self.set_rule("everywhere")
        self.gaps(self.DOUBT.format(""))
        self.set_rule("nowhere")
        self.gaps()


class Spellings(Recalls):
    OTHER = "lot @{} was received as supplier lot {}, which differs only in spelling"

    def unreceived(self, *others, query):
        """The reasons of a recall that finds no receipt in its own spelling."""
        asked = dict(urllib.parse.parse_qsl(query))
        source = f" from {asked['supplier']}" if "supplier" in asked else ""
        self.gaps(*others, f"no receipt of supplier lot {asked['supplier_lot']}{source} was found in {self.plant}", query=query)

    def test_another_letter_case_is_a_gap_until_it_is_added_or_explained(self):
        self.unreceived(self.OTHER.format("L", "X"), query="supplier_lot=x")
        self.shop.receive("SAME", 5, supplier_lot="x")
        self.shop.receive("UNRELATED", 5, supplier_lot="x")
        self.gaps(self.OTHER.format("SAME", "x"), self.OTHER.format("UNRELATED", "x"))
        self.shop.send("qms", "batches/SAME/add-supplier-lot", {"supplier_lot": "X", "reason": "typed in small letters"} | SIGNED)
        self.explain("UNRELATED", material="C")
        self.gaps()
        self.assertEqual([lot["batch"] for lot in self.recall()["batches"]], ["L", "SAME"])

    def test_other_alphabets_and_the_supplier_count_too(self):
        self.shop.receive("OIL", 5, supplier="Acme", supplier_lot="öl-1")
        self.unreceived(self.OTHER.format("OIL", "öl-1"), query="supplier_lot=%C3%96L-1")
        self.unreceived(self.OTHER.format("OIL", "öl-1 of Acme"), query="supplier_lot=%C3%B6l-1&supplier=ACME")
        self.unreceived(query="supplier_lot=%C3%96L-1&supplier=OTHER")

    def test_mixed_case_and_leading_zeros_count_too(self):
        self.shop.receive("MIXED", 5, supplier_lot="Ab-7x")
        self.unreceived(self.OTHER.format("MIXED", "Ab-7x"), query="supplier_lot=AB-7X")
        self.shop.receive("SHORT", 5, supplier="100023", supplier_lot="555")
        self.unreceived(self.OTHER.format("SHORT", "555"), query="supplier_lot=000555")
        self.unreceived(self.OTHER.format("SHORT", "555 of 100023"), query="supplier_lot=555&supplier=0000100023")
        self.shop.receive("PADDED", 5, supplier_lot="0000000556")
        self.unreceived(self.OTHER.format("PADDED", "0000000556"), query="supplier_lot=556")
        self.unreceived(query="supplier_lot=5560")
        for lot, number, wanted in ("INNER", "S-017/2", "S-17/2"), ("LATER", "T-5/2", "T-5/002"), ("ODD", "Ab12cD", "ab12cd"):
            self.shop.receive(lot, 5, supplier_lot=number)
            self.unreceived(self.OTHER.format(lot, number), query="supplier_lot=" + wanted)


class LateUses(Recalls):
    def test_a_use_from_before_the_rest_was_scrapped_holds_its_product(self):
        used_at = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        self.order(5, line("C"))
        self.shop.produce("F", 5)
        self.shop.hold("L")
        self.shop.send("qms", "batches/L/post-movement", {"posting": "S", "movement": "551", "hold": "H"} | amount(90))
        self.shop.send("qms", "batches/L/release-hold", {"hold": "H", "reason": "scrapped", "this_lot_only": True})
        becomes(lambda: (self.shop.state("holds/H")["status"], self.shop.holds("L")), ("released", []))
        self.shop.consume("LATE", "L", 5, occurred_at=used_at)
        becomes(lambda: [hold.split("-")[0] for hold in self.shop.holds("F")], ["unreleased"])
        self.order(5, line("C"), order="NEW")
        self.shop.consume("R", "L", 5, order="NEW")
        self.shop.produce("G", 5, order="NEW")
        self.shop.settles("NEW")
        becomes(lambda: self.shop.inputs("G"), ["L"])
        self.assertEqual((self.shop.holds("G"), len(self.shop.holds("F"))), ([], 1))

    def test_further_output_into_a_freed_lot_holds_it_again(self):
        self.order(100, line("C"))
        self.shop.consume("R", "L", 100)
        self.shop.produce("F", 50)
        self.shop.hold("L")
        becomes(lambda: (self.shop.holds("F"), self.shop.state("holds/H")["status"]), (["H"], "enforced"))
        self.shop.send("qms", "batches/F/release-hold", {"hold": "H", "reason": "tested", "this_lot_only": True})
        self.assertEqual(self.shop.state("batches/F")["allocatable"], "50")
        self.shop.produce("F", 50, report="MORE")
        becomes(lambda: [hold.get("cleared_at") for hold in self.shop.state("batches/F")["holds"]], [None])
        self.assertEqual(self.shop.state("batches/F")["allocatable"], "0")


class WrongNumbers(Recalls):
    UNKNOWN = "names the unknown lot {}, which may be a recalled lot"
    RETURNED = "lot @{} may contain recalled {}: a customer returned {} EA from an unknown lot"

    def depart(self, lot, quantity, shop=None, **fields):
        body = {"report": "D", "customer": "K", "lines": [{"batch": lot} | amount(quantity) | fields]}
        got = self.cluster.command("wms", (shop or self.shop).plant, f"shipments/S{next(SHIPMENTS)}/report-departure", body)
        self.assertIn(got.status, (200, 202), got.body)

    def has_gap(self, text, query="supplier_lot=X"):
        eventually(f"the recall says: {text}", lambda: any(text in reason for reason in self.recall(query)["incomplete"]))

    def units(self, *serials):
        self.shop.define("UNIT", serial_managed=True)
        self.shop.receive("U", len(serials), "UNIT", serials=serials)

    def other_plant(self, *materials, **fields):
        other = Shop(self.cluster, self.plant + "-b")
        self.cluster.commission(other.plant)
        for material in materials:
            other.define(material, **fields)
        return other

    def test_output_into_a_lot_of_another_material_is_linked_until_it_is_discarded(self):
        self.shop.receive("OTHER", 5, "D")
        self.order(10, line("C"))
        self.shop.consume("R", "L", 10)
        self.shop.produce("OTHER", 10, status=202)
        becomes(lambda: self.shop.inputs("OTHER"), ["L"])
        self.shop.hold("L")
        becomes(lambda: self.shop.holds("OTHER"), ["H"])
        self.shop.resolve("batch.material_mismatch", "discard", reason="wrong lot")
        becomes(lambda: self.shop.inputs("OTHER"), [])

    def test_a_departure_of_an_unknown_lot_is_a_gap_for_its_material(self):
        self.depart("ELSE", 5, material="D")
        becomes(self.shop.codes, ["batch.unknown"])
        self.gaps()
        self.depart("TYPO", 5, material="C")
        self.has_gap(self.UNKNOWN.format(f"{self.plant}/TYPO"))

    def test_a_lot_that_another_plant_ships_before_its_transfer_is_a_gap(self):
        other = self.other_plant("C")
        self.shop.receive("MOVED", 10, supplier_lot="Y")
        self.depart("MOVED", 5, other)
        self.has_gap(self.UNKNOWN.format(f"{other.plant}/MOVED"), "supplier_lot=Y")
        self.gaps()

    def test_the_product_of_such_a_lot_is_named_and_can_join_the_hold(self):
        other = self.other_plant("C", "P")
        self.shop.receive("EARLY", 10, supplier_lot="Z")
        other.create(5)
        other.send("erp", "orders/O/release")
        becomes(lambda: other.state("orders/O")["life"], "released")
        other.consume("R", "EARLY", 5, status=202)
        other.produce("F", 5)
        self.shop.hold("EARLY")
        self.has_gap(f"no hold reaches what was made from it: {other.plant}/F", "supplier_lot=Z")
        other.hold("F")
        self.assertEqual(other.state("batches/F")["allocatable"], "0")

    def test_a_transfer_that_is_reported_after_a_hold_takes_the_hold_to_the_customer(self):
        other = self.other_plant("C")
        self.shop.receive("LATE", 10)
        self.depart("LATE", 5, other)
        self.shop.send("wms", "batches/LATE/place-hold", {"hold": "T", "type": "logistics", "reason": "test"})
        self.shop.send("wms", "batches/LATE/transfer-plant", {"posting": "T", "plant": other.plant, "hold": "T"} | amount(10))
        becomes(lambda: [one["customer"] for one in other.state("holds/T").get("escaped", [])], ["K"])

    def test_a_return_into_a_lot_that_never_shipped_is_a_gap_until_its_departure_is_reported(self):
        self.depart("L", 100)
        becomes(lambda: self.shop.state("batches/L")["shipped"], "100")
        self.shop.receive("M", 50, receipt="G1")
        self.shop.receive("M", 20, receipt="G2", stock="returns")
        self.gaps(self.RETURNED.format("M", "C", 20))
        self.depart("M", 20)
        self.gaps()

    def test_a_return_that_overtakes_its_departure_in_another_plant_is_linked(self):
        other = self.other_plant("C")
        self.shop.receive("OVERTAKEN", 10)
        other.receive("OVERTAKEN", 5, stock="returns")
        becomes(lambda: other.inputs("OVERTAKEN"), ["OVERTAKEN"])

    def test_a_link_from_a_lot_that_never_shipped_does_not_explain_a_return(self):
        other = self.other_plant("C")
        self.depart("L", 100)
        becomes(lambda: self.shop.state("batches/L")["shipped"], "100")
        self.shop.receive("UNSHIPPED", 10)
        other.receive("UNSHIPPED", 5, receipt="G", stock="returns")
        becomes(lambda: other.inputs("UNSHIPPED"), ["UNSHIPPED"])
        self.has_gap(f"lot {other.plant}/UNSHIPPED may contain recalled C")

    def test_a_unit_that_returns_under_an_unknown_number_may_be_the_recalled_one(self):
        self.units("1")
        self.depart("U", 1, serials=["1"])
        becomes(lambda: self.shop.state("batches/U")["shipped"], "1")
        self.shop.receive("U", 1, "UNIT", receipt="G", stock="returns", serials=["9"])
        self.gaps(self.RETURNED.format("U", "UNIT", 1), query="batch=U&serial=1")
        self.gaps(query="batch=U")

    def test_a_part_that_is_salvaged_in_another_plant_is_linked(self):
        self.units("SALVAGED")
        self.order(1, line("UNIT"))
        self.shop.consume("R", "U", 1, material="UNIT", serials=["SALVAGED"])
        other = self.other_plant("UNIT", serial_managed=True)
        other.receive("V", 1, "UNIT", serials=["SALVAGED"])
        becomes(lambda: other.inputs("V"), ["U"])

    def test_a_found_unit_does_not_explain_a_missing_one(self):
        self.units("A1", "A2", "A3")
        self.depart("U", 1, serials=["A1"])
        becomes(lambda: self.shop.state("batches/U")["shipped"], "1")
        self.count(1, "U", serials=["A1"])
        self.count(-1, "U", serials=["A3"])
        self.gaps("a count found 1 EA of lot @U missing", query="batch=U&serial=A3")
        self.explain("U", material="UNIT")
        self.gaps(query="batch=U&serial=A3")

    def test_the_return_of_a_swapped_unit_is_recorded_and_doubts_the_booked_one(self):
        self.units("C1", "C2", "C3")
        self.depart("U", 1, serials=["C1"])
        becomes(lambda: self.shop.state("batches/U")["shipped"], "1")
        self.shop.receive("U", 1, "UNIT", receipt="G", stock="returns", serials=["C3"])
        self.gaps(self.RETURNED.format("U", "UNIT", 1), query="batch=U&serial=C1")
        self.gaps(query="batch=U")

    def test_a_unit_that_leaves_twice_was_swapped(self):
        self.units("B1", "B2", "B3")
        self.depart("U", 1, serials=["B1"])
        self.depart("U", 1, serials=["B1"])
        self.has_gap("may have taken a recalled unit in its place", "batch=U&serial=B3")


if __name__ == "__main__":
    unittest.main()
