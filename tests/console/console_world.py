"""Two plants with work in every state that the console shows, connected to stub systems."""

import hashlib
import itertools
import json
import subprocess
import threading

from millrace_cluster import ROOT, Stub, eventually, tied

MARKUP = "<img src=x onerror=alert(1)>"
RECEIPTS = {"mapping": "receipts", "version": 1, "inbound": {"key": "{/document}", "rules": [{"commands": [
    {"kind": "batch", "id": "{/lot}", "command": "receive",
     "body": {"material": "SEAL", "quantity": {"$from": "/count"}, "unit": "EA"}}]}]}}


def token(name, systems, more=""):
    digest = hashlib.sha256(f"dev-{name}".encode()).hexdigest()
    return f'[[tokens]]\nname = "{name}"\nsha256 = "{digest}"\nsystems = {systems}\n{more}\n'


TOKENS = token("anna", ["ops", "qms", "erp", "mes"]) + token("visitor", ["qms"], 'plants = ["lyon"]\nread_only = true')


def each(quantity):
    return {"quantity": str(quantity), "unit": "EA"}


class Systems(Stub):
    """All external systems. POST /faults replaces the faults, and GET /booked lists the accepted deliveries."""

    def __init__(self):
        super().__init__(self.handle)
        self.faults, self.booked = {}, []
        self.documents = itertools.count(4900001001)

    def handle(self, request):
        if request.path == "/faults":
            self.faults = request.json
            return 200, {}
        if request.method != "POST":
            return 200, self.booked
        endpoint = request.path.split("/")[1]
        if endpoint in self.faults:
            status, reason = self.faults[endpoint]
            return status, {"message": reason}
        self.booked.append({"endpoint": endpoint, **request.json})
        return 200, {"document": str(next(self.documents))}


class CountingSystems(Systems):
    """They also answer a stock query, with Millrace's own stock. Hamburg's MES lacks two housings."""

    cluster = None

    def handle(self, request):
        if request.path.endswith("/down"):
            return 503, {}
        if request.method == "POST" and "stock_query" in request.json.get("type", ""):
            threading.Thread(target=self.report, args=(*request.path.split("/")[1].split("-"), request.json["data"])).start()
        return super().handle(request)

    def report(self, plant, system, query):
        lots = self.cluster.get(f"/v1/plants/{plant}/stock?material={query['material']}")["items"]
        missing = 2 if (plant, system, query["material"]) == ("hamburg", "mes", "HOUSING") else 0
        lines = [{"batch": lot["batch"], **each(int(lot["quantity"]) - missing)} for lot in lots]
        body = {"run": query["run"], "system": system, "part": 1, "last": True, "lines": lines}
        self.cluster.command(system, plant, f"stock-reconciliations/{query['reconciliation']}/report-stock", body)


class Plant:
    def __init__(self, cluster, name, zone, systems, bound):
        self.cluster, self.name = cluster, name
        cluster.commission(name, zone)
        for system in bound:
            self.send("ops", "endpoints", name=system, system=system, connector="rest", settings={"url": f"{systems.url}/{name}-{system}"})
        for material in ("HOUSING", "SEAL"):
            self.send("erp", f"materials/{material}/define", revision="A", base_unit="EA")
        self.send("erp", "materials/SENSOR/define", revision="A", base_unit="EA", serial_managed=True)
        for material, component in (("PUMP-100", "HOUSING"), ("SKID-7", "PUMP-100")):
            self.send("erp", f"materials/{material}/define", revision="A", base_unit="EA",
                      routing=[{"operation": "0010", "work_center": "ASSEMBLY"}],
                      components=[{"material": component, "operation": "0010", **each(1)}])

    def send(self, sender, path, status=200, **body):
        got = self.cluster.command(sender, self.name, path, body)
        assert got.status == status, f"{path}: {got.status} {got.body}"

    def wait(self, actor, **fields):
        eventually(f"{actor} has {fields}", lambda: fields.items() <= self.cluster.state(self.name, actor).items())

    def release(self, order, material, quantity):
        self.send("erp", f"orders/{order}/create", material=material, erp_id=f"00000{order}", due="2027-03-01T12:00:00Z", **each(quantity))
        self.send("erp", f"orders/{order}/request-release")

    def start(self, order, material, quantity):
        self.release(order, material, quantity)
        self.wait(f"order-releases/{order}", status="completed")

    def confirm(self, order, quantity):
        self.send("mes", f"orders/{order}/confirm-operation", confirmation=f"C-{order}", operation="0010", unit="EA", final=True,
                  **{"yield": str(quantity)})

    def make(self, order, material, quantity, source, lot):
        self.start(order, material, quantity)
        component = self.cluster.state(self.name, f"batches/{source}")["material"]
        self.send("mes", f"orders/{order}/report-consumption", report=f"G-{order}", operation="0010", material=component, batch=source,
                  **each(quantity))
        self.confirm(order, quantity)
        self.send("mes", f"orders/{order}/report-production", report=f"P-{order}", material=material, batch=lot, **each(quantity))
        self.wait(f"batches/{lot}", inputs=1, awaiting=[])
        self.wait(f"production-confirmations/{order}", posted=3)

    def ship(self, shipment, customer, lot, quantity, steps=("pick", "ship")):
        material = self.cluster.state(self.name, f"batches/{lot}")["material"]
        self.send("wms", f"shipments/{shipment}/plan", customer=customer, items=[{"item": "10", "material": material, **each(quantity)}])
        self.send("wms", f"shipments/{shipment}/allocate", item="10", batch=lot, **each(quantity))
        for step in steps:
            self.send("wms", f"shipments/{shipment}/{step}")


def spread_supplier_lot(hamburg, lyon):
    """L-17 reaches six lots in two plants and two customers. A third customer's shipment has not left."""
    hamburg.send("erp", "batches/HSG-0001/receive", material="HOUSING", supplier="ACME", supplier_lot="L-17", **each(100))
    hamburg.make("1000041", "PUMP-100", 20, "HSG-0001", "PMP-0001")
    hamburg.make("1000042", "PUMP-100", 30, "HSG-0001", "PMP-0002")
    hamburg.ship("S-8001", "Nordwasser GmbH", "PMP-0001", 12)
    hamburg.ship("S-8002", "Baltic Marine", "PMP-0002", 5, steps=())
    hamburg.send("wms", "batches/PMP-0002/transfer-plant", posting="T-1", plant="lyon", batch="PMP-L-02", **each(10))
    lyon.wait("batches/PMP-L-02", inputs=1, awaiting=[])
    lyon.make("2000007", "SKID-7", 4, "PMP-L-02", "SKD-0001")
    lyon.make("2000008", "SKID-7", 3, "PMP-L-02", "SKD-0002")
    lyon.ship("S-9001", "Eaux du Rhône, SA", "SKD-0001", 2)


def cause_problems(cluster, hamburg, systems):
    """One blocked release, hold, approval, exception and rejected record, and two dead letters."""
    for lot in ("SEAL-01", "SEAL-02", "SEAL-04"):
        hamburg.send("erp", f"batches/{lot}/receive", material="SEAL", **each(50))
    hamburg.send("erp", "batches/SNS-01/receive", material="SENSOR", serials=["SN-1", "SN-2"], **each(2))
    hamburg.send("qms", "batches/SEAL-02/place-hold", hold="H-100", reason=f"Brittle seals {MARKUP}")
    hamburg.wait("holds/H-100", status="enforced")
    rules = {"level": "plant", "plant": "hamburg", "rules": {"approval.release_hold": "yes"}, "reason": "GMP"}
    assert cluster.request("PUT", "/v1/rules", rules).status == 200
    hamburg.send("qms", "batches/SEAL-02/release-hold", 202, hold="H-100", reason="Retest passed")
    for order in ("1000043", "1000044", "1000045"):
        hamburg.start(order, "PUMP-100", 5)
    hamburg.release("1000046", "PUMP-100", 500)
    hamburg.wait("order-releases/1000046", status="parked")
    hamburg.send("mes", "orders/1000045/report-consumption", 202, report="G-9", operation="0010", material="SEAL", batch="SEAL-01",
                 **each(150))
    hamburg.send("ops", "endpoints", name="receipts", system="erp", connector="rest", settings={"mapping": RECEIPTS})
    hamburg.send("erp", "endpoints/receipts/records", document="R-2", lot="SEAL-03", count="a dozen")
    eventually("the outboxes are empty", lambda: not any(e["waiting"] for e in cluster.get("/v1/endpoints")["items"]))
    systems.faults = {"hamburg-erp": [422, "Posting period 12 is closed"]}
    for order in ("1000043", "1000044"):
        hamburg.confirm(order, 5)
        hamburg.wait(f"orders/{order}", postings_refused=1)
    systems.faults = {}


def populate(cluster, systems):
    hamburg = Plant(cluster, "hamburg", "Europe/Berlin", systems, ("erp", "mes", "qms", "wms"))
    lyon = Plant(cluster, "lyon", "Europe/Paris", systems, ("erp", "mes"))
    spread_supplier_lot(hamburg, lyon)
    cause_problems(cluster, hamburg, systems)
    hamburg.send("ops", "stock-reconciliations/seals/run", systems=["erp"], material="SEAL")
    lines = [{"batch": lot, "material": "SEAL", **each(count)} for lot, count in (("SEAL-01", 50), ("SEAL-02", 50), ("SEAL-04", 47))]
    hamburg.send("erp", "stock-reconciliations/seals/report-stock", run=1, part=1, system="erp", lines=lines, last=True)
    hamburg.wait("stock-reconciliations/seals", status="completed")


def browse(script, cluster, **more):
    """Run the browser cases of a script in this folder."""
    world = {"url": cluster.url, "pids": {node.number: node.process.pid for node in cluster.nodes}, **more}
    subprocess.run(tied("node", str(ROOT / "tests/console" / script), json.dumps(world)), check=True)
