"""The rest connector against the contract: deliveries with a lookup, and paged polling."""

import unittest

from connector_contract import FaultProxy, OutputContract, QuietInputContract
from millrace_cluster import eventually
from rest_erp import EXAMPLE, MATERIAL, Erp, order


class Rest(OutputContract, QuietInputContract, unittest.TestCase):
    @classmethod
    def connect(cls):
        cls.erp = cls.enterClassContext(Erp())
        cls.proxy = cls.enterClassContext(FaultProxy(cls.erp.url))
        cls.cluster.must("erp", cls.plant, "materials/M/define", MATERIAL)
        cls.add_endpoint("rest", url=cls.proxy.url, mapping=EXAMPLE, settle_ms="100", poll_interval_ms="200")

    def bookings(self, name):
        return sum(posting["object"] == name for posting in self.erp.postings)

    def send(self, name, version):
        self.erp.changes.append(order(name, version))

    def version(self, name):
        return int(self.cluster.state(self.plant, f"orders/{name}").get("quantity", 0))

    def test_slow_system(self):
        """Only this test has a short timeout. The response is withheld until a lookup has found the booking."""
        self.update(timeout_ms="1000", settle_ms="30000")
        self.addCleanup(self.update, timeout_ms="30000", settle_ms="100")

        def withhold(forward):
            response = forward()
            eventually("the booking is found", lambda: self.acknowledged(self.name))
            return response

        self.deliver_through(withhold)

    def test_endpoint_test_places_and_releases_one_hold_when_told_to(self):
        result = self.endpoint_test("--allow-writes")
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        self.assertEqual([p["action"] for p in self.erp.postings if p["object"] == "MILLRACE-TEST"], ["block", "unblock"])

    def test_endpoint_test_finds_a_misspelt_delivery_type(self):
        self.update(mapping=EXAMPLE.replace("quality.hold.place.v1", "quality.hold.placed.v1"))
        self.addCleanup(self.update, mapping=EXAMPLE)
        result = self.endpoint_test()
        self.assertEqual(result.returncode, 1)
        self.assertIn("There is no delivery type quality.hold.placed.v1", result.stdout)


if __name__ == "__main__":
    unittest.main()
