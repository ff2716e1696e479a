"""A batch runs on an OPC UA server. An excursion in its history quarantines the lot, at the machine and in the ERP."""

import argparse
import contextlib
import signal
import sys
import time
from decimal import Decimal
from typing import Any

import counterparts  # noqa: F401
from erp_plant import exit_code, expect, tell
from millrace_cluster import Cluster, eventually
from odata_server import PASSWORD, USER
from opcua_line import MAPPING, NAMESPACE, SECRETS, Line, items
from s4_erp import BLOCKED, FREE, S4
from sql_plant import Postgres

PLANT, ORDER, RUN, LOT = "basel", "1000", "BR-1", "SYR-1"
HOLD = f"release~{LOT}~1"
STORY = """SELECT type, coalesce(data->>'to', data->>'system', data#>>'{deviation,text}', data#>>'{decision,decision}', '')
FROM millrace_events WHERE type ~ 'run.state_changed|deviation_found|batch_release.decided|hold.system_acknowledged|hold.enforced'
ORDER BY generation, entry, ordinal"""
HELD = """SELECT l.lot_id, h.status, g.input_lot_id FROM millrace_holds h JOIN millrace_lots l USING (plant, lot_id)
JOIN millrace_genealogy g USING (plant, lot_id) WHERE l.held"""


class ProcessPlant:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.erp = stack.enter_context(contextlib.closing(S4()))
        self.line = stack.enter_context(contextlib.closing(Line({"KETTLE": True})))
        self.database = stack.enter_context(contextlib.closing(Postgres()))
        self.cluster = stack.enter_context(Cluster(3, env=SECRETS | {"MILLRACE_SECRET_SAP": PASSWORD}))

    def must(self, system: str, path: str, **body: Any) -> Any:
        return self.cluster.must(system, PLANT, path, body)

    def state(self, actor: str) -> Any:
        return self.cluster.state(PLANT, actor)

    def wait_for(self, actor: str, field: str, value: str) -> None:
        eventually(f"{actor} is {value}", lambda: bool(self.state(actor).get(field) == value))

    def add(self, name: str, system: str, connector: str, **settings: Any) -> None:
        endpoint = {"name": name, "system": system, "connector": connector, "settings": settings}
        got = self.cluster.command("ops", PLANT, "endpoints", endpoint)
        assert got.status in (200, 201), got

    def connect(self) -> None:
        self.cluster.commission(PLANT)
        self.add("erp", "erp", "sap_s4", url=self.erp.url, username=USER, password="sap", sap_plant="1710", storage_location="0001",
                 poll_interval_ms="500", settle_ms="1000")
        connection = self.line.introduce(self.cluster)
        self.add("line", "mes", "opcua", **connection, mapping=MAPPING, states=items("KETTLE", "Run", "Status"),
                 held_lots=NAMESPACE + "Line.HeldLots")
        self.add("history", "historian", "opcua", **connection, history=True, tag_prefix=NAMESPACE, history_delay_s=1, history_gap_s=600)
        self.add("analytics", "ops", "sql_feed", host="127.0.0.1", port=self.database.port, tls="false", database="postgres",
                 username="mes")
        eventually("Millrace subscribes", lambda: "server_started" in self.state("endpoint-inputs/line").get("cursor", ""))
        tell("Millrace", "Three nodes connect the ERP, PostgreSQL, and the kettle's OPC UA server with signing and encryption.")

    def start_batch(self) -> None:
        for material in ("SUGAR", "SYRUP"):
            self.erp.product(material, "1710")
        self.erp.clerk("101", "1710", "SUGAR", "SUG-1", 100)
        eventually("the plant has its sugar", lambda: bool(self.state("batches/SUG-1")))
        self.erp.order(ORDER, "1710", "SYRUP", 40, "SUGAR", OrderIsReleased="X")
        self.wait_for(f"orders/{ORDER}", "dispatch", "dispatched")
        expect("orders at the line", [order for order in self.line.ask("get", "Line.Orders") if order], [ORDER])
        tell("ERP", f"Order {ORDER} for 40 drums of syrup is released. The line's own list shows it.")
        self.must("plm", "recipes/SYRUP/define", revision="A", material="SYRUP", batch_size="40", unit="EA", phases=[{"phase": "COOK"}],
                  parameters=[{"parameter": "temperature", "unit": "CEL", "lower": "80", "upper": "95", "tag": "KETTLE.Temperature"}])
        self.must("qms", "recipes/SYRUP/approve", revision="A", signature={"meaning": "approval", "reason": "validated"})
        self.must("mes", f"batch-runs/{RUN}/create", order=ORDER, recipe="SYRUP", quantity="40", unit="EA")
        self.must("mes", f"batch-runs/{RUN}/report-consumption", report="G-1", material="SUGAR", batch="SUG-1", quantity="40", unit="EA")
        self.line.set("KETTLE", Temperature=85, Run=RUN, Status="running")
        self.wait_for(f"batch-runs/{RUN}", "status", "running")
        tell("Kettle", f"Run {RUN} starts. Its recipe allows 80 to 95 °C.")

    def heat(self, *temperatures: float) -> None:
        for temperature in temperatures:
            self.line.set("KETTLE", Temperature=temperature)
            time.sleep(0.2)

    def cook(self) -> None:
        self.heat(86, 87.5, 88)
        self.line.kill()
        self.line.start()
        tell("Fault", "The OPC UA server is killed, and starts again.")
        rejected = f"/v1/plants/{PLANT}/endpoints/line/rejected"
        gap = eventually("the interruption is reported", lambda: list(self.cluster.get(rejected)["items"]))[0]
        expect("the restart is named", "the server has restarted" in gap["reason"], True)
        self.must("ops", f"endpoints/line/rejected/{gap['id']}/discard", reason="The batch kept running.")
        tell("Millrace", "It subscribes again, and reports the interruption. An operator checks the batch and discards the report.")
        self.must("mes", f"batch-runs/{RUN}/report-production", report="P-1", batch=LOT, quantity="40", unit="EA")
        eventually("the ERP has the syrup", lambda: self.erp.stock(LOT) == {FREE: Decimal(40)})
        leader = self.cluster.leader(PLANT)
        leader.kill()
        self.line.set("KETTLE", Status="pausing")
        self.line.set("KETTLE", Status="paused", Temperature=96.5)
        self.line.set("KETTLE", Temperature=98.2, Status="running")
        self.heat(97, 90, 88)
        self.line.set("KETTLE", Status="complete", Temperature=87)
        tell("Fault", f"Node {leader.number}, the leader, is killed. Meanwhile the kettle pauses, overheats and completes the run.")
        eventually("the historian has answered", lambda: bool(self.state(f"batch-runs/{RUN}").get("windows")))
        leader.start()
        leader.wait_ready()

    def review(self) -> None:
        self.must("mes", f"batch-runs/{RUN}/close")
        entries = self.cluster.get(f"/v1/plants/{PLANT}/batch-runs/{RUN}/record")["entries"]
        expect("states in the record", [one["to"] for one in entries if one["entry"] == "state"],
               ["running", "pausing", "paused", "running", "complete"])
        expect("further gaps", self.cluster.get(f"/v1/plants/{PLANT}/endpoints/line/rejected")["items"], [])
        tell("Millrace", "The new leader has read the missed changes from the server's history.")
        expect("excursions", [one["peak"] for one in entries if one["entry"] == "excursion"], ["98.2"])
        window = next(one for one in entries if one["entry"] == "window")
        tell("Record", f"The temperature was {window['minimum']} to {window['maximum']} °C, with one excursion above the limit.")
        self.must("qms", f"batch-releases/{LOT}/start")
        self.wait_for(f"batch-releases/{LOT}", "status", "quarantined")
        findings = self.state(f"batch-releases/{LOT}")["decision"]["findings"]
        expect("reasons", [one["what"] for one in findings if one["verdict"] != "pass"], ["deviation"])
        tell("QMS", f"The batch release quarantines lot {LOT} for that deviation alone.")

        def is_verified() -> bool:
            proofs = {one["system"]: one["proof"] for one in self.must("qms", f"holds/{HOLD}/verify")["systems"]}
            return proofs.get("erp") == proofs.get("mes") == "verified"

        self.wait_for(f"holds/{HOLD}", "status", "enforced")
        eventually("both systems' blocks are read back", is_verified)
        expect("ERP stock", self.erp.stock(LOT), {BLOCKED: 40})
        expect("lots held at the line", self.line.held_lots(), [LOT])
        expect("dead letters", self.cluster.get(f"/v1/deadletters?plant={PLANT}")["items"], [])
        tell("Millrace", f"The hold is enforced and verified: the ERP has blocked 40 drums, and the line lists {LOT}.")

    def query(self) -> None:
        eventually("the feed has the hold", lambda: self.database.run(HELD) == [f"{LOT}|enforced|SUG-1"])
        eventually("the feed has its events", lambda: any("hold.enforced" in row for row in self.database.run(STORY)))
        story = [row.split("|") for row in self.database.run(STORY)]
        tell("SQL", f"The views show {LOT}, made from SUG-1, under an enforced hold. The events say:")
        for event, detail in story:
            print(f"{'':22}{event:44}{detail}")
        details = [detail for _, detail in story if detail]
        expect("the run in SQL", details[:7], ["running", "pausing", "paused", "running", "complete",
                                               "temperature is 98.2 CEL, allowed are 80 to 95", "quarantine"])
        expect("confirmations in SQL", {"erp", "mes"} <= set(details[7:]), True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./mill demo --scenario process_plant", description=__doc__)
    parser.add_argument("--once", action="store_true", help="stop everything after the story")
    once = parser.parse_args().once
    with contextlib.ExitStack() as stack:
        plant = ProcessPlant(stack)
        try:
            plant.connect()
            plant.start_batch()
            plant.cook()
            plant.review()
            plant.query()
        except AssertionError:
            print(plant.cluster.get("/v1/cluster/doctor"), file=sys.stderr)
            raise
        print("\nAll checks passed.")
        if not once:
            print(f"\nOpen {plant.cluster.url}/#token=dev-ops for the console. Press Ctrl-C to stop.", flush=True)
            with contextlib.suppress(KeyboardInterrupt):
                signal.pause()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(exit_code(main))
