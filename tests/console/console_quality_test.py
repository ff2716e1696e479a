"""A quality engineer's and an operator's work in Chromium: one hold in two plants, a drill, the overview and the lists."""

import gzip
import subprocess
import unittest

import counterparts  # noqa: F401
from console_world import TOKENS, CountingSystems, Plant, browse, each, token
from millrace_cluster import Cluster, eventually
from odata_server import PASSWORD, USER
from s4_erp import BLOCKED, S4


def spread(cluster, systems):
    """Each plant has a receipt of L-17 and a customer. Of hamburg's 100 housings, 10 are in pumps and 20 in a running order."""
    cluster.commission("enterprise")
    hamburg = Plant(cluster, "hamburg", "Europe/Berlin", systems, ("erp", "mes", "wms"))
    lyon = Plant(cluster, "lyon", "Europe/Paris", systems, ("erp", "mes", "wms"))
    for number, (plant, customer) in enumerate(((hamburg, "Nordwasser GmbH"), (lyon, "Eaux du Rhône")), 1):
        plant.send("erp", f"batches/HSG-000{number}/receive", material="HOUSING", supplier="ACME", supplier_lot="L-17", location="RACK-1",
                   **each(100))
        plant.make(f"{number}000041", "PUMP-100", 10, f"HSG-000{number}", f"PMP-000{number}")
        plant.ship(f"S-{number}", customer, f"PMP-000{number}", 4)
    hamburg.start("1000042", "PUMP-100", 20)
    hamburg.send("mes", "orders/1000042/report-consumption", report="G", operation="0010", material="HOUSING", batch="HSG-0001", **each(20))
    hamburg.wait("batches/HSG-0001", consumed="30")


class Quality(unittest.TestCase):
    def test_in_the_browser(self):
        settings = TOKENS + token("louis", ["qms"], 'plants = ["lyon"]')
        with CountingSystems() as systems, Cluster(nodes=3, settings=settings) as cluster:
            systems.cluster = cluster
            spread(cluster, systems)
            key = subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519"], check=True, capture_output=True).stdout
            public = cluster.directory / "drill.pub"
            subprocess.run(["openssl", "pkey", "-pubout", "-out", public], input=key, check=True)
            self.assertEqual(cluster.request("POST", "/v1/secrets/recall-drill-key", {"value": key.decode(), "reason": "Test"}).status, 200)
            browse("quality.mjs", cluster, kill=True, program=cluster.nodes[0].program, public_key=str(public))

    def test_a_block_that_was_read_back_is_verified(self):
        sap = S4()
        self.addCleanup(sap.close)
        sap.product("M", "1010")
        sap.clerk("101", "1010", "M", "B", 10)
        with Cluster(settings=TOKENS, env={"MILLRACE_SECRET_SAP": PASSWORD}) as cluster:
            cluster.commission("hamburg")
            settings = {"url": sap.url, "username": USER, "password": "sap", "sap_plant": "1010", "storage_location": "0001",
                        "poll_interval_ms": "200", "settle_ms": "500", "overlap_s": "2", "verify_interval_s": "1"}
            cluster.must("ops", "hamburg", "endpoints", {"name": "erp", "system": "erp", "connector": "sap_s4", "settings": settings})
            eventually("the lot is read", lambda: cluster.state("hamburg", "batches/B").get("arrived") == "10")
            cluster.must("qms", "hamburg", "batches/B/place-hold", {"hold": "H", "type": "quality", "reason": "Porous"})
            eventually("the hold is enforced", lambda: cluster.state("hamburg", "holds/H").get("status") == "enforced")
            browse("verified.mjs", cluster)
            self.assertEqual(sap.stock("B"), {BLOCKED: 10})

    def test_stock_that_waits_is_located(self):
        with Cluster(settings=TOKENS) as cluster:
            cluster.commission("hamburg")
            browse("locate.mjs", cluster)

    def test_the_first_page_load_is_small(self):
        with Cluster() as cluster:
            files = [cluster.request("GET", path) for path in ("/", "/console/main.js", "/console/main.css", "/console/icon.svg")]
            fonts = {part.split(")")[0].strip('"./') for part in files[2].body.decode().split("url(")[1:] if ".woff2" in part.split(")")[0]}
            files += [cluster.request("GET", f"/console/{name}") for name in fonts]
            self.assertEqual({one.status for one in files}, {200})
            self.assertLess(sum(len(gzip.compress(one.body)) for one in files), 250_000)


if __name__ == "__main__":
    unittest.main()
