"""An order, its confirmation and a hold, with an ERP over SFTP files, an MES over AMQP and a QMS over SOAP.

The servers are OpenSSH, RabbitMQ and spyne. Only the example mappings connect them. Exits with 0 only if every check passes.
"""

import argparse
import contextlib
import re
import shlex
import signal
import sys
import textwrap
import time
from collections.abc import Callable
from decimal import Decimal
from typing import Any

import counterparts  # noqa: F401
import rabbit_server
from erp_plant import PLANT, ErpPlant, exit_code, expect, tell
from example_systems import QMS_PASSWORD, Erp, Mes, Qms, Received
from file_servers import SftpServer
from millrace_cluster import ROOT, Cluster, eventually, run

ORDER, HOUSINGS, PUMPS, REPORT, HOLD = "1000042", "HSG-1", "PMP-1", "R-1", "QI-1"


def quote(text: str, lines: int = 3) -> None:
    """Print the start of a message below its step. Of a SOAP message, that is the start of the Body."""
    content = re.sub(r"(?s)^.*?<[\w-]+:Body>|</[\w-]+:Body>.*|<\?xml.*?\?>", "", text).replace("><", ">\0<")
    words, rows = re.split(r"\0|(?<!--set )(?<=[ ,])(?! )", content.strip()), [""]
    for word in words:
        if len(rows[-1] + word) > 110:
            rows.append("")
        rows[-1] += word
    print(textwrap.indent("\n".join(rows[:lines]) + (" ..." if rows[lines:] else ""), " " * 21 + "| "), flush=True)


def step(who: str, what: str, message: str) -> None:
    tell(who, what)
    quote(message)


class Story:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        tell("Setup", "Starts OpenSSH, RabbitMQ, a SOAP service and three Millrace nodes. The first run downloads the servers.")
        self.erp = Erp(stack.enter_context(SftpServer()))
        self.mes = Mes(stack.enter_context(rabbit_server.RabbitServer()))
        self.qms = stack.enter_context(contextlib.closing(Qms()))
        self.cluster = stack.enter_context(Cluster(3))
        self.plant = ErpPlant(self.cluster)

    def millrace(self, *words: str, secret: str | None = None) -> None:
        done = run(*words, "--url", self.cluster.url, "--token", "dev-ops", input=secret, cwd=ROOT)
        assert done.returncode == 0, f"millrace {shlex.join(words)}\n{done.stdout}{done.stderr}"
        quote(f"millrace {shlex.join(words)}", lines=5)

    def add(self, system: str, connector: str, mapping: str, secret: tuple[str, str], settings: dict[str, str]) -> None:
        settings = settings | {"mapping": f"config/mappings/{mapping}.json"}
        options = [word for key, value in settings.items() for word in ("--set", f"{key}={value}")]
        self.millrace("secret", "set", secret[0], secret=secret[1])
        self.millrace("endpoint", "add", system, "--plant", PLANT, "--system", system, "--connector", connector, *options)
        self.millrace("endpoint", "test", system, "--plant", PLANT)

    def connect(self) -> None:
        self.cluster.commission(PLANT)
        files, often = self.erp.server, {"poll_interval_ms": "500"}
        tell("Setup", "Connects the ERP, which exchanges XML files on the SFTP server.")
        self.add("erp", "sftp", "sftp_erp", ("erp-key", files.secrets()["private_key"]),
                 files.settings() | {"private_key": "erp-key", "directory": "in", "output_directory": "out", "ready": "rename"} | often)
        tell("Setup", "Connects the MES, which exchanges JSON over two queues.")
        self.add("mes", "amqp", "amqp_mes", ("rabbit", rabbit_server.PASSWORD), self.mes.broker.settings() | self.mes.addresses)
        tell("Setup", "Connects the QMS, which has a SOAP service with a logon.")
        self.add("qms", "rest", "soap_qms", ("qms", QMS_PASSWORD), {"url": self.qms.url, "mapping_secrets": "qms"} | often)

    def arrival(self, system: Erp | Mes, kind: str, book_others: bool = False) -> Received:
        """Wait for a message of this type, which stays without a result."""
        def found() -> Received | None:
            for message in system.read():
                if message.type == kind:
                    return message
                if book_others:
                    self.book(system, message)
            return None

        return eventually(f"{kind} arrives", found)

    def book(self, system: Erp | Mes, message: Received) -> None:
        system.book(message)
        step(type(system).__name__.upper(), f"Gets the message {message.type}, books it and sends its result.", message.text)

    def book_all(self) -> None:
        systems: list[Erp | Mes] = [self.erp, self.mes]
        for system in systems:
            for message in system.read():
                self.book(system, message)

    def outputs(self) -> list[Any]:
        return list(self.cluster.get(f"/v1/endpoints?plant={PLANT}")["items"])

    def await_accepted(self, kind: str, *systems: str) -> None:
        """Wait until messages of this type are stored and lack a result for exactly these systems."""
        path = f"/v1/deliveries?plant={PLANT}&state=accepted"
        eventually(f"only {systems} owe a result of {kind}", lambda: list(systems) == sorted(
            one["system"] for one in self.cluster.get(path)["items"] if one["type"] == kind))

    def book_until(self, what: str, condition: Callable[[], bool]) -> None:
        def is_met() -> bool:
            self.book_all()
            return condition()

        eventually(what, is_met)

    def await_pumps(self, stock: str) -> None:
        self.book_until(f"the ERP has 10 pumps as {stock} stock", lambda: self.erp.stock_of(PUMPS) == {stock: Decimal(10)})

    def posting(self) -> dict[str, Any]:
        rows = self.cluster.get(f"/v1/plants/{PLANT}/production-confirmations/{ORDER}/transactions")["items"]
        return dict(next(item["row"] for item in rows if item["row"]["report"] == REPORT))

    def hold_status(self) -> str:
        return str(self.plant.state(f"holds/{HOLD}")["status"])

    def order(self) -> None:
        print("\nThe order")
        self.erp.export("Material", Material="HOUSING", Revision="A", Unit="EA")
        self.erp.export("Material", Material="PUMP", Revision="A", Unit="EA")
        step("ERP", "Drops files with two materials and a receipt of 100 housings.", self.erp.receive("HOUSING", HOUSINGS, 100))
        self.plant.wait_for(f"batches/{HOUSINGS}", allocatable="100")
        plan = '<Operation number="0010" text="Assemble"/><Component material="HOUSING" each="1" unit="EA"/>'
        step("ERP", "Drops an order for 10 pumps.", self.erp.export("Order", plan, Order=ORDER, Material="PUMP", Quantity=10, Unit="EA"))
        dispatch = self.arrival(self.mes, "CreateJob")
        step("MES", "Gets the order from its queue, with the lot that Millrace has reserved.", dispatch.text)
        step("MES", "Creates the job, and sends its result.", self.mes.book(dispatch))
        self.plant.wait_for(f"orders/{ORDER}", dispatch="dispatched")
        job = self.mes.jobs[ORDER]
        expect("the MES's job", (job["product"], job["quantity"], job["steps"], job["parts"]),
               ("PUMP", "10", ["0010"], [{"part": "HOUSING", "quantity": "10", "unit": "EA", "lots": [HOUSINGS]}]))

    def confirm(self) -> None:
        print("\nThe confirmation")
        step("MES", f"Reports 10 untested pumps in lot {PUMPS}, made from 10 housings.", self.mes.send("StepReport", {
            "report": REPORT, "job": ORDER, "step": "0010", "good": 10, "final": True,
            "used": [{"line": 1, "part": "HOUSING", "lot": HOUSINGS, "quantity": 10, "unit": "EA"}],
            "made": [{"line": 1, "lot": PUMPS, "quantity": 10, "unit": "EA", "status": "untested"}]}))
        confirmation = self.arrival(self.erp, "Confirmation", book_others=True)
        step("ERP", "Finds the confirmation in its folder, but does not book it yet.", confirmation.text)
        self.await_accepted("production.confirmation.post.v1", "erp")
        expect("the posting before the ERP's result", self.posting()["status"], "sent")
        tell("Millrace", "The posting is only `sent`: a written file does not prove that the ERP has booked it.")
        step("ERP", "Books the confirmation, and drops its result file.", self.erp.book(confirmation))
        eventually("the posting is posted", lambda: bool(self.posting()["status"] == "posted"))
        expect("the posting's document", self.posting()["document"], self.erp.documents[confirmation.id])
        tell("Millrace", f"The posting is now `posted`, with the ERP's document {self.posting()['document']}.")
        self.await_pumps("quality_inspection")
        self.book_until("the ERP has 90 housings", lambda: self.erp.stock_of(HOUSINGS) == {"unrestricted": Decimal(90)})
        tell("ERP", "Has 90 housings left, and 10 pumps in inspection stock.")

    def hold(self) -> None:
        print("\nThe hold")
        self.qms.decide(PUMPS, "11.2", "FAILED", Remark="Pressure too high")
        step("QMS", f"Measures 11.2 bar (allowed: 9.5 to 10.5) and rejects {PUMPS}. Millrace polls the verdict.",
             self.qms.message_with("FAILED"))
        step("QMS", "Gets the hold, and confirms it in its response.", self.qms.message_with("<HoldLot"))
        in_erp, in_mes = self.arrival(self.erp, "Block"), self.arrival(self.mes, "BlockLot")
        step("ERP", "Finds the hold in its folder.", in_erp.text)
        step("MES", "Gets the hold from its queue.", in_mes.text)
        self.await_accepted("quality.hold.place.v1", "erp", "mes")
        expect("enforced without a result", self.hold_status() == "enforced", False)
        tell("Millrace", f"The hold is only `{self.hold_status()}`: neither the ERP nor the MES has sent a result.")
        step("ERP", "Blocks the lot, and drops its result file.", self.erp.book(in_erp))
        self.await_accepted("quality.hold.place.v1", "mes")
        expect("enforced without the MES's result", self.hold_status() == "enforced", False)
        tell("Millrace", f"The hold is still `{self.hold_status()}`: the MES's result is missing.")
        step("MES", "Blocks the lot, and sends its result.", self.mes.book(in_mes))
        self.plant.wait_for(f"holds/{HOLD}", status="enforced")
        expect("the blocks in the ERP, MES and QMS", self.blocks(), ({(PUMPS, HOLD)}, {PUMPS}, [PUMPS]))
        tell("Millrace", f"The hold is now `enforced`. The records of all three systems show {PUMPS} as blocked.")
        self.await_pumps("blocked")

    def blocks(self) -> tuple[object, ...]:
        return self.erp.blocks, self.mes.blocked, self.qms.records()["held"]

    def release(self) -> None:
        print("\nThe hold release")
        self.qms.decide(PUMPS, "10.1", "PASSED", RetestOf=1)
        step("QMS", "Tests again, measures 10.1 bar and accepts the lot.", self.qms.message_with("PASSED"))
        step("QMS", "Gets the hold release.", self.qms.message_with("<ReleaseLot"))
        self.book_until("the hold is released", lambda: self.hold_status() == "released")
        expect("the blocks in the ERP, MES and QMS", self.blocks(), (set(), set(), []))
        self.await_pumps("unrestricted")
        self.plant.wait_for(f"batches/{PUMPS}", allocatable="10")
        tell("Millrace", "The hold is `released`. No system has a block, and the ERP has 10 free pumps.")

    def problems(self) -> list[Any]:
        return self.plant.problems() + [item for name in ("mes", "qms")
                                        for item in self.cluster.get(f"/v1/plants/{PLANT}/endpoints/{name}/rejected")["items"]]

    def audit(self) -> None:
        self.book_until("every message has its result", lambda: not any(one["waiting"] for one in self.outputs()))
        eventually("Millrace has taken every file", lambda: not self.erp.server.names("in"))
        expect("the ERP's confirmations", self.erp.confirmed, [(ORDER, "10")])
        expect("files in the error folder", self.erp.server.names("in/error"), [])
        expect("failed messages", self.problems(), [])
        tell("Audit", "The ERP has the confirmation once. There is no dead letter and no rejected record.")


def play(once: bool) -> None:
    with contextlib.ExitStack() as stack:
        story = Story(stack)
        try:
            for chapter in (story.connect, story.order, story.confirm, story.hold, story.release, story.audit):
                chapter()
        except AssertionError:
            print(story.cluster.get("/v1/cluster/doctor"), *story.outputs(), file=sys.stderr, sep="\n")
            raise
        print("\nAll checks passed.")
        if once:
            return
        print("\nEverything is still running, and the three systems respond to further messages, such as a hold. Press Ctrl-C to stop.\n"
              f"  Console   {story.cluster.url}/#token=dev-ops\n"
              f"  ERP       its files are in {story.erp.server.home}/in/archive\n"
              f"  QMS       {story.qms.url}/?wsdl\n", flush=True)
        with contextlib.suppress(KeyboardInterrupt):
            while True:
                story.book_all()
                time.sleep(1)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="./mill demo --scenario sftp_amqp_soap", description=__doc__)
    parser.add_argument("--once", action="store_true", help="stop everything after the story")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(exit_code(lambda: play(parser.parse_args().once)))
