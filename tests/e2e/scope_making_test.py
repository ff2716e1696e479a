"""The field `made`: a period in the plant's local time, and lots whose time of making is not known."""

import datetime
import unittest
import zoneinfo

from recall_workbook import records
from scope_case import Scopes, causes, customers, lots
from scope_shop import days, dec, now
from shop import amount, flushed, line

CHRISTMAS = {"material": ["BUN", "ROLL"], "made": days(23, 25)}


class Making(Scopes):
    def test_the_workbook_has_the_day_of_the_work(self):
        self.shop.deliver("F", dec(1), supplier="MILL", supplier_lot="X")
        self.shop.start("O", "BUN", line("FLOUR"))
        self.shop.use("O", "F", "FLOUR", occurred_at=dec(23, "10:00"))
        self.shop.output("O", "B", dec(23))
        self.shop.sell("B", "K1", at=dec(24))
        self.cli("recall", "X", "--plant", self.plant, "--xlsx", "days.xlsx")
        self.assertEqual([(row["Event"], row["Date"]) for row in records(self.cluster.directory / "days.xlsx")],
                         [("receipt", "2025-12-01"), ("transformation", "2025-12-23"), ("shipment", "2025-12-24")])

    def test_a_sold_out_lot_is_recalled_with_its_customers(self):
        for lot, day, material in ("SOLD", 24, "BUN"), ("ROLLS", 24, "ROLL"), ("CAKES", 24, "CAKE"), ("EARLY", 20, "BUN"):
            self.shop.make(lot, dec(day), material)
            self.shop.sell(lot, f"K-{lot}")
        self.assertEqual(customers(self.assert_recalls("SOLD ROLLS", **CHRISTMAS)), ["K-ROLLS", "K-SOLD"])

    def test_days_are_local_and_both_ends_count(self):
        times = {"A": dec(22, "22:59"), "B": dec(22, "23:00"), "C": dec(22, "23:30"), "D": "2025-12-25T22:59:59.999Z",
                 "E": dec(25, "23:00"), "F": dec(25, "23:30")}
        for lot, at in times.items():
            self.shop.make(lot, at, "ROLL" if lot == "C" else "BUN")
        self.assert_recalls("B C D", **CHRISTMAS)
        # B and E have the time of midnight, which may stand for their whole day.
        periods = {"2025-12-23": ("B C", ""), "2025-12-26..": ("E F", ""), "2025-12-23T00:00..2025-12-23T00:30": ("C", "B"),
                   "2025-12-22T23:30:00Z..2025-12-25T23:30:00Z": ("C D F", "B E"), "2025-12-23T01:30:00+02:00..2025-12-25": ("C D", "B")}
        for period, expected in periods.items():
            with self.subTest(period):
                self.assert_recalls(*expected, made=period)
        self.assert_recalls("A E F", made=["2025-12-22", "2025-12-26"])
        self.assertEqual(lots(self.view(made="..2025-12-22")), ["A"])

    def test_the_ends_of_a_period_are_compared_in_the_plants_zone(self):
        self.shop.make("B", dec(23, "13:15"))
        self.assert_recalls("B", made="2025-12-23T14:00..2025-12-23T13:30:00Z")

    def test_a_day_has_25_hours_when_summer_time_ends(self):
        for lot, at in {"A": "25T21:59", "B": "25T22:00", "C": "26T22:59", "D": "26T23:00"}.items():
            self.shop.make(lot, f"2025-10-{at}:00Z")
        self.assert_recalls("B C", made="2025-10-26")

    def test_a_lot_with_one_output_in_the_period_is_recalled_whole(self):
        for lot, times in {"FORWARD": (dec(22, "21:00"), dec(23, "02:00")), "BACKWARD": (dec(23, "02:00"), dec(22, "21:00"))}.items():
            self.shop.start(lot, quantity=20)
            for at in times:
                self.shop.output(lot, lot, at)
        self.shop.make("ROLLS", dec(20), "ROLL")
        self.assertEqual([one["quantity"] for one in self.assert_recalls("FORWARD BACKWARD", **CHRISTMAS)["batches"]], ["20", "20"])
        self.assert_recalls("FORWARD BACKWARD", made="2025-12-22")

    def test_work_in_the_period_counts_for_a_later_output(self):
        self.shop.make("ROLLS", dec(20), "ROLL")
        for order, day in ("IN", 25), ("OUT", 26):
            self.shop.start(order)
            self.shop.work(order, dec(day, "20:00"), dec(day + 1, "04:00"))
            self.shop.output(order, order, dec(day + 1, "05:00"))
        self.assert_recalls("IN", **CHRISTMAS)

    def test_a_parked_consumption_is_work_too(self):
        self.shop.deliver("F", dec(1))
        self.shop.hold("F")
        self.shop.start("O", "BUN", line("FLOUR"))
        self.shop.use("O", "F", "FLOUR", occurred_at=dec(22), output_batch="B", status=202)
        self.shop.output("O", "B", dec(27))
        found = self.view(made=days(23, 25))
        self.assertIn("B", lots(found) + lots(found, "possible_batches"))

    def test_a_lot_is_in_the_making_between_its_first_work_and_a_much_later_output(self):
        self.shop.deliver("F", dec(1))
        for lot, time in ("TIMED", {"occurred_at": dec(15)}), ("DATED", {"posting_date": "2025-12-15"}):
            self.shop.start(lot, "BUN", line("FLOUR"))
            self.shop.use(lot, "F", "FLOUR", output_batch=lot, **time)
            self.shop.output(lot, lot, dec(28))
        self.assert_recalls("TIMED DATED", made="2025-12-17T06:00..2025-12-17T11:00")

    def test_a_long_order_has_only_some_lots_in_the_period(self):
        self.shop.start("O", quantity=40)
        for day in 21, 24, 27:
            self.shop.work("O", dec(day, "06:00"), dec(day, "11:00"))
            self.shop.output("O", f"B{day}", dec(day))
        self.assert_recalls("B24", made=days(23, 25))

    def test_parts_and_repacked_goods_are_recalled_as_descendants(self):
        self.shop.make("B", dec(24))
        self.shop.make("ROLLS", dec(20), "ROLL")
        self.shop.split("B", "PART")
        self.shop.repack("BOXED", "B", dec(28))
        self.assert_recalls("B PART BOXED", **CHRISTMAS)

    def test_a_part_was_made_when_its_source_was(self):
        self.shop.make("B", dec(24))
        self.shop.split("B", "PART")
        found = self.view(batch="PART", made=days(23, 25))
        self.assertIn("PART", lots(found) + lots(found, "possible_batches"))

    def test_a_part_bears_the_dates_of_its_source(self):
        for day in 20, 25:
            self.shop.deliver("F", dec(1), expires=f"2099-02-{day}T12:00:00Z")
        self.shop.split("F", "PART")
        self.assert_recalls("PART", batch="PART", expires="2099-02-25")
        self.assert_recalls("", batch="PART", expires="2099-02-26")

    def test_a_part_with_a_date_of_its_own_has_the_name_of_its_source(self):
        for number in "X", "Y":
            self.shop.deliver("F", dec(1), expires="2099-02-20T12:00:00Z", supplier="MILL", supplier_lot=number)
        self.shop.split("F", "PART")
        body = {"expires": "2099-02-10T12:00:00Z", "reason": "Opened"}
        self.shop.send("qms", "batches/PART/set-expiry", body)
        self.assert_recalls("PART", batch="F", expires="2099-02-10")
        self.assert_recalls("PART", supplier_lot="Y", expires="2099-02-10")
        self.shop.place(self.hold, batch="F", expires="2099-02-10")
        self.assert_stock(held="PART", free="F")

    def test_a_split_or_transfer_makes_nothing_but_repacking_does(self):
        other, since = self.new_shop(), now()
        self.shop.make("B", dec(20))
        self.shop.split("B", "PART")
        self.shop.split("B", "MOVED", command="transfer-plant", plant=other.plant)
        self.shop.repack("BOXED", "B", now())
        self.assert_recalls("BOXED", made=f"{since}..")
        self.plant = other.plant
        self.assert_recalls("", made=f"{since}..")

    def test_a_report_without_a_time_lies_between_the_release_and_its_arrival(self):
        self.shop.make("FIRST", dec(1), "ROLL")
        before = now()
        self.shop.start("O")
        between = now()
        self.shop.output("O", "B", None)
        after = now()
        self.assert_recalls("", "B", made=f"{before}..{between}")
        self.assert_recalls("", "B", made=f"{between}..")
        self.assert_recalls("B", made=f"{before}..{after}")
        self.assert_recalls("", made=f"2025-12-02..{before}")
        self.assert_recalls("", made=f"{after}..")
        self.assertTrue(self.cli_recall(f"made={before}..{between}", "--hold", self.hold, "--reason", "Glass", code=(0, 1))["all_held"])
        self.assert_stock(held="B", free="FIRST")

    def test_a_component_without_a_time_starts_the_work_unless_a_confirmation_does(self):
        self.shop.deliver("F", dec(1))
        for lot in "UNCONFIRMED", "CONFIRMED":
            self.shop.start(lot, "BUN", line("FLOUR"), op10="OVEN", op20="PACKING")
        period = f"{now()}..{now()}"
        self.shop.work("CONFIRMED", now(), now(), operation="10")
        self.shop.work("UNCONFIRMED", now(), now(), operation="20")
        for lot in "UNCONFIRMED", "CONFIRMED":
            self.shop.use(lot, "F", "FLOUR")
            self.shop.output(lot, lot, now())
        self.assert_recalls("", "UNCONFIRMED", made=period)

    def test_a_posting_date_is_a_whole_local_day(self):
        self.shop.make("FIRST", dec(1), "ROLL")
        self.shop.make("B", None, posting_date="2025-12-23")
        self.shop.sell("B", "K1", 5)
        self.assert_recalls("B", made="2025-12-23")
        self.assertEqual(customers(self.assert_recalls("", "B", made="2025-12-23T14:00.."), "possible_shipments"), ["K1"])
        self.assert_recalls("", "B", made="2025-12-22..2025-12-23T00:30")
        self.assert_recalls("", made=["2025-12-22", "2025-12-24"])

    def test_work_with_only_a_day_may_precede_any_output_of_that_day(self):
        self.shop.deliver("F", dec(1))
        self.shop.start("USED", "BUN", line("FLOUR"))
        self.shop.use("USED", "F", "FLOUR", posting_date="2025-12-23")
        self.shop.output("USED", "A", dec(23))
        self.shop.start("O", quantity=20)
        self.shop.confirm("C", 10, posting_date="2025-12-23")
        self.shop.work("O", dec(23, "10:00"), dec(23, "11:00"))
        self.shop.output("O", "B", dec(23))
        self.shop.output("O", "C", dec(23, "13:00"))
        self.assert_recalls("", "A B C", made=f"{dec(23, '06:00')}..{dec(23, '07:00')}")

    def test_an_unconfirmed_operation_may_have_used_its_component_on_any_equipment(self):
        self.shop.deliver("F", dec(1))
        self.shop.make("A", dec(23), equipment="LINE-2")
        self.shop.start("O", "BUN", line("FLOUR"))
        self.shop.use("O", "F", "FLOUR", occurred_at=dec(23, "06:00"), operation="10")
        self.shop.output("O", "B", dec(23), equipment="LINE-1")
        self.assert_recalls("A", "B", equipment="LINE-2")

    def test_a_component_without_a_time_is_work_on_its_work_center(self):
        self.shop.deliver("F", dec(1))
        self.shop.start("O", "BUN", line("FLOUR"), quantity=20, op10="LINE-1")
        period = f"{now()}..{now()}"
        self.shop.use("O", "F", "FLOUR", 20, operation="10")
        for lot in "A", "B":
            self.shop.output("O", lot, now())
        self.assert_recalls("", "A B", equipment="LINE-1", made=period)

    def test_a_receipt_with_todays_date_may_have_come_before_its_report(self):
        self.shop.deliver("FIRST", dec(1))
        arrived = now()
        today = datetime.datetime.fromisoformat(arrived).astimezone(zoneinfo.ZoneInfo("Europe/Berlin")).date()
        self.shop.receive("F", 10, "FLOUR", posting_date=str(today))
        self.assert_recalls("F", received=str(today))
        self.assert_recalls("", "F", received=f"{today}..{arrived}")
        self.assert_recalls("", received=f"{now()}..")

    def test_a_receipt_with_todays_date_may_be_in_an_earlier_output_that_lacks_its_inputs(self):
        today = datetime.datetime.now(zoneinfo.ZoneInfo("Europe/Berlin")).date()
        self.shop.start("O", "BUN", line("FLOUR"))
        self.shop.output("O", "B", now())
        self.shop.receive("F", 10, "FLOUR", posting_date=str(today))
        self.assertEqual(lots(self.view(batch="F"), "possible_batches"), ["B"])

    def test_a_parked_report_with_only_a_day_stands_for_that_day(self):
        self.shop.make("FIRST", dec(1), "ROLL")
        for day, time in (23, {"occurred_at": dec(22, "23:00")}), (27, {"posting_date": "2025-12-27"}):
            self.shop.start(f"O{day}")
            self.shop.confirm("C", 10, f"O{day}", operation="99", status=202, **time)
            self.assertEqual(causes(self.view(made=f"{dec(day, '13:00')}..{dec(day, '14:00')}")), ["report_undecided"])
        self.assert_recalls("", made=days(24, 26))

    def test_parked_work_without_a_start_may_have_been_on_its_equipment_earlier(self):
        self.shop.make("FIRST", dec(1), "ROLL", equipment="LINE-1")
        self.shop.start("O")
        period = f"{now()}..{now()}"
        self.shop.confirm("C", 10, operation="99", status=202, finished=now(), equipment="LINE-1")
        self.assertEqual(causes(self.view(equipment="LINE-1", made=period)), ["report_undecided"])

    def test_the_shelf_life_of_a_receipt_starts_on_its_posting_date(self):
        self.shop.define("JAM", shelf_life_days=10)
        self.shop.receive("J", 10, "JAM", posting_date="2025-12-20")
        self.assert_recalls("J", material="JAM", expires="2025-12-30")

    def test_a_signature_ends_the_doubt_about_an_undecided_lot(self):
        self.shop.make("FIRST", dec(1), "ROLL")
        self.shop.make("B", None, posting_date="2025-12-23")
        [doubt] = self.view(made="2025-12-23T14:00..")["doubts"]
        body = {"explanation": "E", "reason": "Made in the morning", "signature": {"meaning": "approval", "reason": "Checked"}}
        self.shop.send("qms", f"batches/{doubt['sign_at']['batch']}/explain-difference", body | {"doubt": doubt["id"]})
        self.assert_recalls("", made="2025-12-23T14:00..")
        self.assert_recalls("", "B", made="2025-12-22..2025-12-23T11:00")

    def test_nothing_says_when_bought_stock_was_made(self):
        self.shop.make("FIRST", dec(1), "ROLL")
        self.shop.deliver("BOUGHT", dec(27), "BUN", supplier="ACME")
        self.assert_recalls("", "BOUGHT", material="BUN", made=days(23, 25))
        self.assert_recalls("", made=days(23, 28))

    def test_a_receipt_without_a_supplier_is_bought_unless_the_plant_makes_the_material(self):
        self.shop.make("FIRST", dec(1), "ROLL")
        self.shop.define("JAM", routing=[])
        for material in "JAM", "BUN":
            self.shop.deliver(material, dec(27), material)
        scope = {"material": ["JAM", "BUN"], "made": days(10, 12)}
        self.assert_recalls("", "JAM", **scope)
        body = {"report": "R", "occurred_at": dec(27), "inputs": [{"batch": "FIRST"} | amount(1)]}
        self.shop.send("erp", "batches/JAM/made-from", body)
        self.assert_recalls("", **scope)
        self.shop.send("erp", "batches/JAM/reverse-made-from", {"report": "R", "reason": "Wrong lot"})
        self.assert_recalls("", "JAM", **scope)
        self.shop.repack("JAM", "FIRST", dec(28), "JAM")
        self.assert_recalls("", "JAM", **scope)
        self.assert_recalls("JAM", material="JAM", received=days(27, 27))

    def test_an_output_says_nothing_about_another_receipt_of_the_same_time(self):
        self.shop.make("FIRST", dec(1), "ROLL")
        self.shop.define("JAM", routing=[])
        self.shop.deliver("MIXED", dec(26, "23:00"), "JAM")
        for lot in "MIXED", "MADE":
            self.shop.repack(lot, "FIRST", dec(26, "23:00"), "JAM")
        self.assert_recalls("", "MIXED", material="JAM", made=days(10, 12))

    def test_a_confirmation_of_another_operation_does_not_show_where_a_component_was_used(self):
        shop = self.shop
        shop.deliver("F", dec(1))
        shop.make("A", dec(23), equipment="LINE-2")
        shop.define("PIE", routing=[{"operation": "10"}, {"operation": "20"}])
        shop.start("O", "PIE", line("FLOUR"))
        shop.use("O", "F", "FLOUR", occurred_at=dec(23, "06:00"), operation="10")
        shop.output("O", "B", dec(23), equipment="PACK")
        shop.work("O", dec(23, "10:00"), dec(23, "11:00"), operation="20", equipment="PACK")
        self.assert_recalls("A", "B", equipment="LINE-2")
        shop.work("O", dec(23, "06:00"), dec(23, "07:00"), operation="10", equipment="LINE-1")
        self.assert_recalls("A", equipment="LINE-2")

    def test_the_confirmation_of_one_lot_does_not_show_where_the_next_was_made(self):
        shop = self.shop
        shop.deliver("F", dec(1))
        shop.make("OTHER", dec(23), equipment="LINE-2")
        shop.define("PIE", routing=[{"operation": "10"}, {"operation": "20"}])
        shop.start("O", "PIE", quantity=20)
        shop.work("O", dec(23, "06:00"), dec(23, "07:00"), operation="10", equipment="LINE-1")
        shop.output("O", "A", dec(23, "08:00"), equipment="PACK")
        shop.use("O", "F", "FLOUR", occurred_at=dec(23, "09:00"), operation="10")
        shop.output("O", "B", dec(23, "10:00"), equipment="PACK")
        self.assert_recalls("OTHER", "B", equipment="LINE-2")

    def test_a_milestone_shows_that_the_components_of_earlier_operations_are_used_up(self):
        shop = self.shop
        shop.deliver("F", dec(1))
        shop.define("PIE", routing=[{"operation": "10"}, {"operation": "20", "milestone": True}])
        shop.start("O", "PIE", line("FLOUR"), quantity=20)
        for day, lot in (23, "A"), (24, "B"):
            shop.use("O", "F", "FLOUR", 11, occurred_at=dec(day, "06:00"), operation="10")
            shop.work("O", dec(day, "10:00"), dec(day, "11:00"), operation="20")
            shop.output("O", lot, dec(day))
        self.assert_recalls("A", made=days(23, 23))

    def test_a_release_that_is_booked_after_parked_work_does_not_bound_its_start(self):
        self.shop.make("FIRST", dec(1), "ROLL", equipment="LINE-1")
        self.shop.start("O")
        self.shop.confirm("C", 10, operation="99", status=202, finished=dec(23), equipment="LINE-1")
        self.assertEqual(causes(self.view(equipment="LINE-1", made=f"{dec(23, '08:00')}..{dec(23, '09:00')}")), ["report_undecided"])

    def test_an_output_with_todays_date_may_be_in_an_earlier_output_that_lacks_its_inputs(self):
        today = datetime.datetime.now(zoneinfo.ZoneInfo("Europe/Berlin")).date()
        self.shop.start("O", "BUN", line("FLOUR"))
        self.shop.output("O", "B", now())
        self.shop.make("F", None, "FLOUR", posting_date=str(today))
        self.assertEqual(lots(self.view(batch="F"), "possible_batches"), ["B"])

    def test_a_backflush_may_predate_a_lot_whose_receipt_has_only_that_day(self):
        shop = self.shop
        shop.deliver("OLD", dec(1), expires="2099-01-01T00:00:00Z")
        shop.receive("NEW", 100, "FLOUR", posting_date="2025-12-23", expires="2098-01-01T00:00:00Z")
        for day in 23, 24:
            shop.start(f"O{day}", "BUN", flushed("FLOUR"))
            shop.confirm("C", 10, f"O{day}", occurred_at=dec(day, "08:00"))
            shop.output(f"O{day}", f"B{day}", dec(day))
        self.assertEqual(lots(self.view(batch="OLD"), "possible_batches"), ["B23"])

    def test_an_output_without_a_time_may_be_as_old_as_work_that_precedes_the_release(self):
        self.shop.make("FIRST", dec(1), "ROLL")
        self.shop.start("O", quantity=21)
        self.shop.work("O", dec(23, "10:00"), dec(23, "11:00"))
        self.shop.work("O", dec(25, "10:00"), dec(25, "11:00"))
        self.shop.output("O", "A", dec(25))
        self.shop.output("O", "B", dec(26))
        self.shop.work("O", dec(27, "10:00"), dec(27, "11:00"), 1)
        self.shop.output("O", "LATE", None, 1)
        self.assert_recalls("A", "B LATE", made=days(23, 23))

    def test_any_work_without_a_time_may_be_as_old_as_an_output_that_precedes_the_release(self):
        shop = self.shop
        shop.deliver("F", dec(1))
        shop.start("USED", "BUN", line("FLOUR"), quantity=20)
        shop.start("CONFIRMED", quantity=20)
        shop.start("UNREPORTED", quantity=20, op10="LINE-1")
        for order in "USED", "CONFIRMED", "UNREPORTED":
            shop.output(order, f"EARLY-{order}", dec(22), equipment="PACK")
            shop.output(order, order, dec(25), equipment="PACK")
        shop.use("USED", "F", "FLOUR", 20, equipment="LINE-1")
        shop.confirm("C", 10, "CONFIRMED", equipment="LINE-1", output_batch="CONFIRMED")
        self.assert_recalls("", "USED CONFIRMED", made=days(24, 24))
        self.assert_recalls("", "USED CONFIRMED UNREPORTED", equipment="LINE-1", made=days(24, 24))

    def test_a_period_before_the_opening_stock_is_before_the_history(self):
        self.shop.deliver("OPENING", dec(24), opening_stock=True)
        self.shop.make("B", dec(25))
        found = self.view(material="BUN", made=days(23, 25))
        self.assertEqual((lots(found), causes(found)), (["B"], ["before_history"]))
        self.assert_recalls("B", material="BUN", made="2025-12-25")


if __name__ == "__main__":
    unittest.main()
