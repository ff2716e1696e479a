"""SAP's lists of movements in which stock is in transit, at a customer or at a subcontractor."""

import collections
import unittest

from history_case import Case
from history_files import recall

HEADINGS = {"day": "Posting Date", "code": "Movement Type", "quantity": "Quantity", "material": "Material", "lot": "Batch",
            "plant": "Plant", "document": "Material Document", "order": "Order", "po": "Purchase Order", "vendor": "Supplier",
            "customer": "Customer", "special": "Special Stock"}
PLANTS = {"1000": "this_plant", "2000": "this_plant", "3000": "ignore"}


def line(day, code, quantity, lot="A1", plant=1000, **more):
    return {"day": f"2025-03-{day:02}", "document": day, "code": code, "quantity": quantity, "material": "A", "lot": lot,
            "plant": plant} | more


def table(lines, without=()):
    return "".join(",".join(str(one.get(name, "")) for name in HEADINGS if name not in without) + "\n"
                   for one in [HEADINGS, *lines]).encode()


BOUGHT = line(1, 101, 100, vendor="ACME", po=45)
SENT = [line(2, 351, -40, po=46), line(2, 351, 40, "", 2000, po=46)]
SOLD = [line(3, 101, 40, plant=2000, po=46), line(4, 601, -30, plant=2000, customer="K1")]
FILLED = [line(2, 631, -40), line(2, 631, 40, special="W", customer="K1")]
PROVIDED = [line(2, 541, -40, vendor="V"), line(2, 541, 40, special="O", vendor="V")]


class Lists(Case):
    def book(self, *lines, name="mb51.csv", without=(), **values):
        got = self.load({name: table(lines, without)}, choices=[{"name": name, "values": {"plant": PLANTS} | values}])
        self.assertEqual(got["remarks"], [])

    def outcome(self, lot="A1"):
        """The lot's stock, and how much each recipient got."""
        sent = collections.Counter()
        for one in recall(self.cluster, self.plant, batch=lot)["shipments"]:
            sent[one["customer"]] += int(one["quantity"])
        return self.stock(lot), dict(sent)

    def test_a_factory_and_its_warehouse(self):
        seed = {"lot": "S1", "material": "SEED"}
        self.book(BOUGHT | seed, line(1, 261, -100, order=7, **seed), line(1, 101, 40, order=7), *SENT, *SOLD,
                  line(5, 601, -10, plant=2000, customer="K2"))
        self.assertEqual((self.outcome("S1"), self.causes("S1"), self.balance("A1")),
                         ((0, {"K1": 30, "K2": 10}), [], {"entered": "40", "shipped": "40"}))

    def test_each_way_between_two_plants(self):
        def ways(lot):
            def there(day, code, quantity, **more):
                return line(day, code, quantity, lot, 2000, **more)

            return {"301": [line(2, 301, -40, lot), there(2, 301, 40)],
                    "303": [line(2, 303, -40, lot), there(2, 303, 40), there(3, 305, 15), there(4, 305, 25)],
                    "352": [line(2, 351, -50, lot, po=5), line(3, 352, 10, lot, po=5), there(3, 352, -10, po=5), there(4, 101, 40, po=5)],
                    "102": [line(2, 641, -40, lot, po=6), there(3, 101, 40, po=6), there(4, 102, -40, po=6), there(5, 101, 40, po=6)],
                    "643": [line(2, 643, -40, lot, po=7), there(3, 101, 40, po=7, vendor="FACTORY")],
                    "647": [line(2, 647, -40, lot, po=8), there(2, 647, 40, po=8), there(2, 101, 40, po=8)],
                    "Z51": [line(2, "Z51", -40, lot), there(2, "Z51", 40), there(3, 101, 40)]}

        self.book(*(one for lot in ways("") for one in (BOUGHT | {"lot": lot}, *ways(lot)[lot], SOLD[1] | {"lot": lot})),
                  movement={"Z51": "351"})
        for lot in ways(""):
            self.assertEqual((self.outcome(lot), self.balance(lot)["entered"]), ((70, {"K1": 30}), "100"), lot)

    def test_no_order_or_supplier_column(self):
        self.book(BOUGHT, *SENT, *SOLD, without=("po", "vendor", "document"))
        self.assertEqual(self.outcome(), (70, {"K1": 30}))

    def test_a_supplier_column_but_no_orders(self):
        self.book(BOUGHT, *SENT, *SOLD, without=("po", "order"))
        self.assertEqual((self.outcome(), self.balance("A1")["entered"]), ((70, {"K1": 30}), "100"))

    def test_the_receipt_in_a_later_import(self):
        self.book(BOUGHT, *SENT)
        self.assertEqual(self.outcome(), (60, {"site/other": 40}))
        self.book(*SOLD, name="next.csv")
        self.assertEqual(self.outcome(), (70, {"K1": 30}))
        self.assertNotIn("other_site", self.causes("A1"))
        self.remove(2)
        self.assertEqual(self.outcome(), (60, {"site/other": 40}))

    def test_a_purchase_ends_no_transfer(self):
        self.book(BOUGHT, *SENT, line(3, 101, 35, plant=2000, po=46), line(4, 303, -20), line(5, 305, 20, plant=3000),
                  line(6, 101, 20, plant=2000, po=47, vendor="ACME"))
        self.assertEqual(self.outcome(), (95, {"site/other": 25}))
        self.assertIn("other_site", self.causes("A1"))

    def test_another_batch_in_the_warehouse(self):
        self.book(BOUGHT, line(2, 301, -40), line(2, 301, 40, "A2", 2000), SOLD[1] | {"lot": "A2"})
        self.assertEqual(self.outcome(), (60, {"K1": 30}))

    def test_consignment_leaves_once(self):
        self.book(BOUGHT, *FILLED, without=("special",))
        self.assertEqual(self.outcome(), (60, {"K1": 40}))
        there = {"special": "W", "customer": "K1"}
        self.book(line(3, 633, -25, **there), line(4, 634, 5, **there), line(5, 551, -2, **there), line(6, 632, 10),
                  line(6, 632, -10, **there), name="next.csv")
        self.assertEqual(self.outcome(), (70, {"K1": 40}))

    def test_a_use_without_its_fill_up(self):
        self.book(BOUGHT, *FILLED, line(3, 633, -5, special="W", customer="K2"))
        self.assertEqual(self.outcome(), (55, {"K1": 40, "K2": 5}))

    def test_choices_that_version_0_4_saved(self):
        self.book(BOUGHT, *FILLED, movement={"101": "goods_receipt", "631": "transfer"})
        self.assertEqual(self.outcome(), (60, {"K1": 40}))

    def test_a_stock_list_with_special_stock(self):
        stock = b"Material,Batch,Special Stock,Unrestricted\nA,A1,,60\nA,A1,W,40\n"
        self.load({"mb51.csv": table([BOUGHT, *FILLED]), "mb52.csv": stock})
        self.assertEqual(self.outcome(), (60, {"K1": 40}))

    def test_lines_that_lack_their_other_half(self):
        self.assertEqual([one[:2] for one in self.remarks({"a.csv": table([BOUGHT, line(2, 551, -1), FILLED[1], line(3, 321, 9)])})],
                         [("unread", 4), ("ambiguous", 5)])
        self.assertEqual([one[:2] for one in self.remarks({"a.csv": table([BOUGHT, line(2, 351, 40)])})], [("unread", 3)])

    def test_an_outflow_to_nobody_that_names_a_production_order(self):
        product = {"lot": "P1", "material": "P", "order": 71}
        made, used = line(2, 101, 10, **product), line(2, 261, -5, order=71)
        for rows, unread in (([made, line(2, 621, -40, order=71)], [4]), ([used, line(2, 161, -40, order=71)], [4]),
                             ([made, line(2, 601, -40, order=71, customer="n/a")], [4]),
                             ([made, line(2, 601, -40, order=71, customer="K1")], []), ([made, line(2, 601, -40, order=99)], []),
                             ([made, used, line(3, 601, -10, **product)], []), ([made, line(2, 551, -40, order=71)], []),
                             ([line(2, 261, -5, order="NULL"), line(2, 601, -40, order="NULL")], [])):
            with self.subTest(rows[-1]):
                self.assertEqual([row for level, row, _ in self.remarks({"a.csv": table([BOUGHT, *rows])}) if level == "unread"], unread)
        self.load({"a.csv": table([BOUGHT, made, used, line(2, 161, -40, order=71)])}, accept=True)
        self.assertIn("history_unread", [one["cause"] for one in recall(self.cluster, self.plant, batch="A1")["doubts"]])

    def test_subcontracting(self):
        there, product = {"special": "O", "vendor": "V", "po": 48}, {"lot": "P1", "material": "P"}
        self.book(BOUGHT, *PROVIDED, line(3, 543, -30, **there), line(3, 101, 3, vendor="V", po=48, **product),
                  line(4, 601, -3, customer="K1", **product))
        self.assertEqual(self.outcome(), (60, {"site/V": 10, "K1": 3}))
        self.book(line(5, 551, -2, **there), line(6, 542, 8, vendor="V"), line(6, 542, -8, **there), name="next.csv")
        self.assertEqual((self.outcome(), self.balance("A1")),
                         ((68, {"K1": 3}), {"entered": "100", "consumed": "30", "scrapped": "2", "in_stock": "68"}))

    def test_a_delivery_to_the_subcontractor(self):
        self.book(BOUGHT | {"special": "O"}, line(3, 543, -30, special="O", vendor="V", po=48))
        self.assertEqual(self.outcome(), (0, {"site/other": 70}))


if __name__ == "__main__":
    unittest.main()
