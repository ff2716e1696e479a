"""Material that comes back: from an order, out of an assembly, or from a customer."""

import unittest

from quality_shop import QualityShop, small_pages
from shop import amount, becomes, line


def setUpModule():
    global cluster
    cluster = unittest.enterModuleContext(small_pages())


class Returns(unittest.TestCase):
    def setUp(self):
        self.s = QualityShop(cluster)

    def test_all_of_an_issue_returns_to_another_location(self):
        self.s.receive("X", 10, location="A")
        self.s.release(10, line("C"))
        self.s.consume("R", "X", 10)
        self.s.produce("F", 10)
        for report, quantity in ("B1", 4), ("B2", 6), ("B2", 6):
            self.s.send("mes", "orders/O/return-consumption", {"report": report, "consumption": "R", "location": "B"} | amount(quantity))
        self.assertEqual(self.s.stock("X"), {("B", "unrestricted"): 10})
        becomes(lambda: self.s.inputs("F"), [])

    def test_a_recall_says_what_each_customer_has_returned(self):
        self.s.receive("X", 100)
        for customer in "K1", "K2":
            self.s.ship("X", 50, customer)
        for receipt, customer, quantity in ("R1", "K1", 5), ("R2", "K1", 7), ("R3", "K2", 9):
            self.s.receive("X", quantity, stock="returns", customer=customer, receipt=receipt)
        self.s.send("erp", "batches/X/reverse-receipt", {"receipt": "R3", "reason": "test"})
        self.assertEqual([(one["customer"], one["quantity"]) for one in self.s.recall("X")["returns"]], [("K1", "12")])
        self.assertEqual(self.s.outcome("erp", "batches/X/receive", {"material": "C", "customer": "K1"} | amount(1)), "request.invalid")


class ExchangedParts(unittest.TestCase):
    def setUp(self):
        self.s = s = QualityShop(cluster)
        s.define("P", serial_managed=True)
        s.receive("PARTS", 3, "U", serials=["C1", "C2", "C3"])
        s.release(2, line("U"))
        self.build_in("R", "O", ["C1", "C2"], ["S1", "S2"])
        s.produce("F", 2, serials=["S1", "S2"])
        becomes(lambda: self.parts("S2"), (["C2"], []))

    def build_in(self, report, order, parts, assemblies):
        self.s.consume(report, "PARTS", len(parts), order, material="U", serials=parts, output_batch="F", output_serials=assemblies)

    def parts(self, assembly):
        unit = cluster.get(f"/v1/plants/{self.s.plant}/batches/F/serials/{assembly}")
        return tuple([one["serial"] for one in unit[field] if one.get("serial", "S").startswith("C")] for field in ("as_built", "replaced"))

    def repair(self):
        self.s.release(1, order="REPAIR")
        self.s.consume("IN", "F", 1, "REPAIR", material="P", serials=["S2"])
        self.build_in("NEW", "REPAIR", ["C3"], ["S2"])
        self.s.send("mes", "orders/REPAIR/report-production", {"report": "OUT", "batch": "F", "serials": ["S2"]} | amount(1))

    def is_exchanged(self):
        becomes(lambda: (self.parts("S2"), self.parts("S1")), ((["C3"], ["C2"]), (["C1"], [])))

    def test_by_a_return(self):
        self.s.send("mes", "orders/O/return-consumption", {"report": "B", "consumption": "R", "serials": ["C2"]} | amount(1))
        self.build_in("NEW", "O", ["C3"], ["S2"])
        self.is_exchanged()
        self.build_in("AGAIN", "O", ["C2"], ["S1"])
        becomes(lambda: (self.parts("S2"), self.parts("S1")), ((["C3"], ["C2"]), (["C1", "C2"], [])))

    def test_by_a_repair_that_receives_the_part_back(self):
        self.repair()
        self.s.receive("PARTS", 1, "U", serials=["C2"], stock="blocked")
        self.is_exchanged()

    def test_by_a_repair_with_the_part_as_a_by_product(self):
        self.repair()
        self.s.produce("USED", 1, "REPAIR", material="U", use="by_product", serials=["C2"])
        self.is_exchanged()


if __name__ == "__main__":
    unittest.main()
