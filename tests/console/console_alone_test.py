"""A quality manager who has only spreadsheets and a phone runs a drill, and finishes a recall under her own name."""

import unittest

from console_world import browse
from history_files import load
from millrace_cluster import Cluster, run

CUSTOMERS = ["Airport Catering Services", "Bistro Nord", "Corner Market", "Deli 24", "Elm School", "Ferry Kiosk", "Grand Hotel", "Hospital"]


def sheets():
    """20 batches in 60 shipments. 30 kg of SEED-1 are missing, and SEED-2 has another spelling of the supplier lot."""
    product = ["BUN", "ROLL", "BAGEL"]
    return {
        "goods-in.csv": ["Date,Item,Lot,Supplier,Supplier lot,Qty,Unit",
                         "2025-11-03,SEED,SEED-1,ACME,L-17,500,kg", "2025-11-03,SEED,SEED-2,ACME,l-17,25,kg"],
        "production.csv": ["Date,Batch,Product,Qty made,Ingredient,Ingredient lot,Qty used",
                           *(f"2025-11-04,B-{n},{product[n % 3]},300,SEED,SEED-1,8" for n in range(20))],
        "dispatch.csv": ["Date,Delivery note,Customer,Product,Batch,Quantity",
                         *(f"2025-11-07,D-{n},{CUSTOMERS[n % 8]},{product[n // 3 % 3]},B-{n // 3},100" for n in range(60))],
        "stock.csv": ["Item,Lot,Qty", "SEED,SEED-1,310", "SEED,SEED-2,25"]}


class Alone(unittest.TestCase):
    def test_the_whole_job(self):
        with Cluster() as cluster:
            cluster.commission("bakery")
            load(cluster, "bakery", {name: "\n".join(rows).encode() for name, rows in sheets().items()})
            browse("alone.mjs", cluster, customers=CUSTOMERS, folder=str(cluster.directory))
            verified = run("recall", "--verify", "drill.ndjson", "--key", "drill.pub", cwd=cluster.directory)
            self.assertEqual(verified.returncode, 0, verified.stderr)
            self.assertRegex(verified.stdout, r"(?s)by +Zoë Berg.*result +passed")
            hold = cluster.get("/v1/views/holds/H-1")
            self.assertEqual((hold["status"], hold["problems"]), ("released", []))
            self.assertEqual({one["by"] for one in hold["decisions"]}, {"Zoë Berg"})
            self.assertEqual(cluster.state("bakery", "batches/SEED-1")["allocatable"], "310")
            self.assertEqual(cluster.command("ops", "bakery", "holds/H-1/close-recall", {"reason": "Not quality"}).status, 403)


if __name__ == "__main__":
    unittest.main()
