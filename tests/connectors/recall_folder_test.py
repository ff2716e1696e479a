"""A recall waits for a file that has arrived in a drop folder but has not settled yet."""

import unittest

from millrace_cluster import Cluster, eventually

PLANT = "hamburg"


class RecallFolder(unittest.TestCase):
    def test_input_is_not_current_while_a_file_settles(self):
        cluster = self.enterContext(Cluster())
        cluster.commission(PLANT)
        (folder := cluster.directory / "in").mkdir()
        settings = {"directory": str(folder), "ready": "stable", "settle_ms": "60000", "poll_interval_ms": "60000"}
        cluster.must("ops", PLANT, "endpoints", {"name": "erp", "system": "erp", "connector": "b2mml", "settings": settings})
        cluster.must("erp", PLANT, "materials/M/define", {"revision": "A", "base_unit": "EA"})
        cluster.must("erp", PLANT, "batches/A/receive", {"material": "M", "quantity": "1", "unit": "EA", "supplier_lot": "L"})

        def recall():
            return cluster.get(f"/v1/views/recall?plant={PLANT}&supplier_lot=L")

        eventually("the empty folder has been read", lambda: recall()["complete"])
        (folder / "receipt.xml").write_text("<SyncMaterialLot/>")
        got = recall()
        self.assertEqual((got["complete"], got["inputs"][0]["current"]), (False, False))
        self.assertIn("has read its source only up to", got["incomplete"][0])
        cluster.must("qms", PLANT, "batches/A/place-hold", {"hold": "H", "reason": "Wet"})
        view = eventually("the hold has started", lambda: cluster.get("/v1/views/holds/H"))
        self.assertEqual(view["incomplete"], [], "the view of a hold accepts an input that was current in the last minute")
        self.assertIn("has read its source only up to", cluster.get("/v1/views/holds/H?fresh=true")["incomplete"][0])


if __name__ == "__main__":
    unittest.main()
