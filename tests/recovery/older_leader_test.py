"""Views on an upgraded node while an older version leads the plant. MILLRACE_PREVIOUS may name a released binary."""

import os
import unittest

from millrace_cluster import LEVEL_1, LEVEL_3, PROGRAM, Cluster

ORDER_TIMELINE_LEVEL = 3  # an older leader lists only dead deliveries


class OlderLeader(unittest.TestCase):
    def test_views_work_under_a_leader_of_the_last_release(self):
        self.check_views(os.environ.get("MILLRACE_PREVIOUS", LEVEL_3))

    def test_views_work_under_a_leader_of_level_1(self):
        self.check_views(LEVEL_1)

    def check_views(self, older):
        cluster = self.enterContext(Cluster(3, program=older))
        cluster.commission("lyon")
        amount = {"material": "M", "quantity": "2", "unit": "EA"}
        cluster.must("erp", "lyon", "materials/M/define",
                     {"revision": "A", "base_unit": "EA", "routing": [{"operation": "10", "work_center": "W"}]})
        cluster.must("erp", "lyon", "batches/L/receive", amount | {"supplier": "ACME", "supplier_lot": "X"})
        cluster.must("erp", "lyon", "orders/1/create", amount)
        upgraded = cluster.live
        upgraded.stop()
        cluster.leader("lyon")
        upgraded.program = PROGRAM
        upgraded.start()
        upgraded.wait_ready()
        for view in "recall", "hold-preview":
            found = cluster.get(f"/v1/views/{view}?supplier_lot=X")
            self.assertEqual(([lot["batch"] for lot in found["batches"]], found["complete"]), (["L"], True))
        self.assertEqual([hit["id"] for hit in cluster.get("/v1/views/search?q=X")["items"]], ["L"])
        self.assertEqual(cluster.get("/v1/views/order-timeline?plant=lyon&order=1")["complete"],
                         cluster.get("/v1/cluster")["level"] >= ORDER_TIMELINE_LEVEL)


if __name__ == "__main__":
    unittest.main()
