"""A bakery's reports in short form, for the tests of recall scopes."""

import datetime
import itertools
import urllib.parse

from millrace_cluster import eventually
from shop import Shop, amount

NUMBERS = itertools.count(1)
MATERIALS = "FLOUR", "NUT", "BUN", "ROLL", "CAKE", "BOX", "LOCK-A", "LOCK-B", "AXLE"


def dec(day, time="12:00"):
    """A time in December 2025, in UTC. Berlin is one hour ahead."""
    return f"2025-12-{day:02}T{time}:00Z"


def days(first, last):
    return f"2025-12-{first:02}..2025-12-{last:02}"


def now():
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def query(**fields):
    return urllib.parse.urlencode(fields, doseq=True)


class Bakery(Shop):
    def open(self, zone="Europe/Berlin"):
        self.cluster.commission(self.plant, zone)
        for material in MATERIALS:
            self.define(material)
        self.define("TRAILER", serial_managed=True)
        return self

    def start(self, order, material="BUN", *components, quantity=10, **work_centers):
        """Creates and releases an order. `op10="LINE-1"` plans operation 10 on that work center."""
        operations = [{"operation": name[2:], "work_center": center} for name, center in work_centers.items()]
        self.create(quantity, *components, order=order, material=material, **({"operations": operations} if operations else {}))
        self.send("erp", f"orders/{order}/release")

    def make(self, lot, at, material="BUN", **fields):
        """Makes 10 pieces in an order of their own."""
        self.start(f"O-{lot}", material)
        self.output(f"O-{lot}", lot, at, **fields)

    def output(self, order, lot, at, quantity=10, **fields):
        self.produce(lot, quantity, order, report=f"P{next(NUMBERS)}", **({"occurred_at": at} if at else {}), **fields)

    def work(self, order, started, finished, quantity=10, **fields):
        self.confirm(f"C{next(NUMBERS)}", quantity, order, started=started, finished=finished, **fields)

    def use(self, order, lot, material, quantity=10, **fields):
        self.consume(f"G{next(NUMBERS)}", lot, quantity, order, material=material, **fields)

    def deliver(self, lot, at, material="FLOUR", quantity=100, **fields):
        self.receive(lot, quantity, material, receipt=f"R{next(NUMBERS)}", occurred_at=at, **fields)

    def repack(self, lot, source, at, material="BOX", quantity=5, **fields):
        body = {"report": lot, "material": material, "occurred_at": at, "inputs": [{"batch": source} | amount(quantity)]}
        self.send("wms", f"batches/{lot}/made-from", body | amount(quantity) | fields)

    def split(self, lot, part, quantity=2, command="split", **fields):
        self.send("wms", f"batches/{lot}/{command}", {"posting": part, "batch": part} | amount(quantity) | fields)
        eventually("the part has arrived", lambda: self.cluster.state(fields.get("plant", self.plant), f"batches/{part}").get("stock"))

    def sell(self, lot, customer, quantity=10, at=dec(29), **fields):
        name = f"S{next(NUMBERS)}"
        body = {"report": name, "customer": customer, "occurred_at": at, "lines": [{"batch": lot} | amount(quantity) | fields]}
        self.send("wms", f"shipments/{name}/report-departure", body)

    def allocation(self, lot, serial=None):
        """Tries to allocate one piece. Returns "free", or the code of the rejection."""
        path, material = f"shipments/TRY{next(NUMBERS)}", self.state(f"batches/{lot}")["material"]
        self.send("wms", f"{path}/plan", {"customer": "K", "items": [{"item": "1", "material": material} | amount(1)]})
        body = {"item": "1", "batch": lot} | amount(1) | ({"serials": [serial]} if serial else {})
        got = self.cluster.command("wms", self.plant, f"{path}/allocate", body)
        self.send("wms", f"{path}/cancel", {"reason": "Only a trial"})
        return "free" if got.status == 200 else got.json["code"]

    def place(self, hold, **scope):
        """Places or widens a standing hold, and waits until it is enforced."""
        self.send("qms", f"supplier-containments/{hold}/place-hold", {"reason": "Glass"} | scope)
        eventually("the hold is enforced", lambda: self.state(f"supplier-containments/{hold}")["status"].startswith("enforced"))
