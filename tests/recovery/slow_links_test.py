"""One voter in each of three distant regions. `./mill bench regions` times the failover."""

import signal
import unittest

from millrace_cluster import eventually
from slow_links import three_regions
from stocked_plant import LOT


class ThreeRegions(unittest.TestCase):
    def test_a_lost_region_needs_no_operator_and_costs_no_command(self):
        with three_regions(400) as (cluster, line):
            cluster.must("ops", "hamburg", "commission", {"region": "r1", "time_zone": "UTC"})
            cluster.must("erp", "hamburg", "materials/M/define", {"revision": "A", "base_unit": "EA"})
            cluster.must("erp", "hamburg", "batches/BEFORE/receive", LOT)

            def slow_links():
                return [one for one in cluster.get("/v1/cluster/doctor")["warnings"] if one["code"] == "link_slow"]

            eventually("each link is reported once", lambda: len(slow_links()) == 3)
            for node in cluster.get("/v1/cluster/health")["nodes"]:
                self.assertEqual([link["ms"] >= 390 for link in node["round_trips"]], [True, True])
            for node in cluster.nodes:
                node.config.write_text(node.config.read_text() + "\n[limits]\nround_trip_warning_ms = 2000\n")
                node.process.send_signal(signal.SIGHUP)
            eventually("the distance is accepted", lambda: not slow_links())

            lost = cluster.leader("hamburg")
            cluster.must("qms", "hamburg", "batches/BEFORE/place-hold", {"hold": "H", "reason": "cracks"})
            line.cut.add(lost.number)
            cluster.nodes.sort(key=lambda node: node is lost)
            cluster.must("erp", "hamburg", "batches/AFTER/receive", LOT)
            self.assertEqual(len(cluster.state("hamburg", "batches/BEFORE")["holds"]), 1)
            self.assertEqual(lost.request("GET", "/v1/plants/hamburg/batches/BEFORE").status, 503)

            line.cut.clear()
            eventually("the region is back", lambda: lost.request("GET", "/v1/plants/hamburg/batches/AFTER").status == 200)
            eventually("the cluster is healthy", lambda: cluster.get("/v1/cluster/doctor")["healthy"])


if __name__ == "__main__":
    unittest.main()
