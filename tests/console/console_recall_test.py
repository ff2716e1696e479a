"""A quality manager's recall in Chromium: from a failed metal-detector check to its closing."""

import subprocess
import unittest

from console_world import TOKENS, CountingSystems, Plant, browse, each
from gaps import back_up, restore
from millrace_cluster import Cluster, eventually


def pack(plant, order, material, lot, line=None, started=None, finished=None):
    """Without a line, the reports do not show where the lot was packed. The times are days of November and hours."""
    where = {"equipment": line} if line else {}
    started, finished = (f"2025-11-{at}:00:00+01:00" for at in (started, finished))
    plant.start(order, material, 100)
    plant.send("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", unit="EA", final=True, started=started,
               finished=finished, **where, **{"yield": "100"})
    plant.send("mes", f"orders/{order}/report-production", report="P", batch=lot, occurred_at=finished, **where, **each(100))
    plant.wait(f"batches/{lot}", allocatable="100")


def bake(cluster, systems):
    """The detector of LINE-2 passed on the 3rd at 14:00. BUN-1 was packed before that, and BUN-3 on LINE-1."""
    plant = Plant(cluster, "hamburg", "Europe/Berlin", systems, ("erp", "mes", "wms"))
    for material, step in (("BUN", {"work_center": "PACKING"}), ("ROLL", {"work_center": "PACKING"}), ("LOAF", {})):
        plant.send("erp", f"materials/{material}/define", revision="A", base_unit="EA", routing=[{"operation": "0010", **step}])
    pack(plant, "7001", "BUN", "BUN-1", "LINE-2", "03T08", "03T12")
    pack(plant, "7002", "BUN", "BUN-2", "LINE-2", "03T13", "03T17")
    pack(plant, "7003", "ROLL", "ROLL-1", "LINE-2", "04T06", "04T09")
    pack(plant, "7004", "BUN", "BUN-3", "LINE-1", "04T06", "04T09")
    pack(plant, "7005", "LOAF", "LOAF-1", None, "04T06", "04T09")
    shipments = (("Corner Market", "BUN-2", 30), ("Corner Market", "BUN-2", 10), ("Corner Market", "ROLL-1", 20),
                 ("Harbour Hotel", "ROLL-1", 25), ("Park Kiosk", "BUN-3", 15), ("School Canteen", "BUN-1", 50))
    for number, shipment in enumerate(shipments, 1):
        plant.ship(f"S-{number}", *shipment)
        plant.wait(f"shipments/S-{number}", life="shipped")
    eventually("the outboxes are empty", lambda: not any(one["waiting"] for one in cluster.get("/v1/endpoints")["items"]))


class Recall(unittest.TestCase):
    def test_from_a_failed_check_to_a_closed_recall(self):
        with CountingSystems() as systems, Cluster(settings=TOKENS) as cluster:
            systems.cluster = cluster
            bake(cluster, systems)
            browse("recall.mjs", cluster)
            words = [cluster.nodes[0].program, "hold", "show", "H-20", "--url", cluster.url, "--token", "dev-qms"]
            shown = subprocess.run(words, capture_output=True, text=True, check=False)
            self.assertRegex(shown.stdout, r"Corner Market +hamburg +BUN +EA +40 +\S+ +phone +\S+ +40 +30 +10 +0\n", shown.stderr)
            self.assertIn("Still open when hamburg closed the recall: Harbour Hotel, Park Kiosk", shown.stdout)
            back_up(cluster, "backup")
            restore(cluster, "backup", 2)
            browse("gap.mjs", cluster)


if __name__ == "__main__":
    unittest.main()
