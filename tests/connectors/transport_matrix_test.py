"""Every transport with every format, on three nodes. One row runs with an argument such as Matrix.test_sftp.

A cell is a plant whose ERP speaks one format over one transport. The cells of a row take each step together.
matrix_transports.py has the rows, and matrix_formats.py the columns.
"""

import contextlib
import json
import unittest

from matrix_formats import BAD, FORMATS
from matrix_transports import REFERENCE, TRANSPORTS
from millrace_cluster import Cluster, eventually, run

TEXT = """A&B <"x">, 'y'; a=1+2%20 \\101 ]]> Größe €"""
TIMEOUT_MS = "120000"  # a withheld response ends only when the test says so


def mapping(system, kind="entry", unit="EA"):
    """Holds and confirmations go out. Goods receipts and the results of those messages come in."""
    def rule(subject, text):
        return system.rule({"id": REFERENCE, "kind": kind, "subject": {"$from": subject}, "text": {"$from": text}})

    reading, at = system.inbound()
    receive = {"kind": "batch", "id": f"{{{at}/subject}}", "command": "receive",
               "body": {"material": "M", "quantity": {"$from": f"{at}/quantity"}, "unit": unit, "supplier_lot": {"$from": f"{at}/text"}}}
    settle = {"reference": f"{{{at}/subject}}", "outcome": "booked", "document": f"{{{at}/text}}"}
    return {"mapping": "matrix", "version": 1,
            "deliveries": {"quality.hold.place.v1": rule("/data/hold", "/data/reason"),
                           "quality.hold.lift.v1": rule("/data/hold", "/data/reason"),
                           "production.confirmation.post.v1": rule("/data/order", "/data/confirmation/person"),
                           "production.confirmation.cancel.v1": rule("/data/order", "/data/reason"),
                           "*": {"ignore": "The test does not need it."}},
            "inbound": {"key": f"{{{at}/id}}", "rules": [{"when": {f"{at}/kind": "receipt"}, "commands": [receive]},
                                                         {"when": {f"{at}/kind": "result"}, "settle": settle}]} | reading}


class Cell:
    """A plant, and what a user sees of it."""

    def __init__(self, cluster, plant, system):
        self.cluster, self.plant, self.system, self.format = cluster, plant, system, system.format
        self.endpoint, self.outbox, self.records = f"/v1/plants/{plant}/endpoints/erp", f"/v1/endpoints/{plant}/erp", 0
        self.last_message = b""
        self.outbound_text = TEXT + ("\nline two" if self.format.holds_line_breaks else "")

    def must(self, system, path, /, **body):
        return self.cluster.must(system, self.plant, path, body)

    def state(self, actor):
        return self.cluster.state(self.plant, actor)

    def connect(self):
        self.cluster.commission(self.plant)
        self.must("erp", "materials/M/define", revision="A", base_unit="EA", routing=[{"operation": "0010"}])
        settings = self.system.settings | {"mapping": json.dumps(mapping(self.system))}
        if self.system.responds:
            settings["timeout_ms"] = TIMEOUT_MS
        for name, value in self.system.secrets().items():
            settings[name] = f"{self.plant}-{name}"
            assert self.cluster.request("POST", f"/v1/secrets/{settings[name]}", {"value": value}).status == 200
        self.must("ops", "endpoints", name="erp", system="erp", connector=self.system.connector, settings=settings)

    def until(self, what, probe):
        try:
            return eventually(what, probe)
        except AssertionError as failure:
            shown = [self.cluster.get(self.endpoint).get("input"), *map(self.cluster.get, (f"{self.endpoint}/rejected", self.outbox))]
            raise AssertionError(f"{self.plant}: {failure}\n{json.dumps(shown)}") from None

    def report(self, records):
        """Returns the last message."""
        records = [{"id": f"R{self.records + n}"} | record for n, record in enumerate(records)]
        self.records += len(records)
        for part in [records] if self.format.holds_lists and self.system.takes_lists else [[record] for record in records]:
            self.system.send(body := self.format.write("Report", part))
        return body

    def report_receipts(self, *lots):
        return self.report({"kind": "receipt", "subject": lot, "text": TEXT, "quantity": "2.5"} for lot in lots)

    def await_receipts(self, *lots):
        self.until(f"{lots} are received", lambda: all(self.state(f"batches/{lot}") for lot in lots))

    def confirm(self, order):
        self.must("erp", f"orders/{order}/create", material="M", quantity="10", unit="EA")
        self.must("erp", f"orders/{order}/release")
        self.must("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", person=self.outbound_text,
                  **{"yield": "1"})

    def posting(self, order):
        [item] = self.cluster.get(f"/v1/plants/{self.plant}/production-confirmations/{order}/transactions")["items"]
        return item["row"]

    def await_arrival(self, subject):
        self.until(f"the ERP has {subject}", lambda: subject in [record["subject"] for record in self.system.received()])

    def accepted(self):
        return len(self.cluster.get(f"/v1/deliveries?plant={self.plant}&state=accepted")["items"])

    def await_accepted(self, count):
        self.until(f"{count} messages are accepted", lambda: self.accepted() == count)

    def logged(self, query):
        path = f"/v1/messages?plant={self.plant}&endpoint=erp&{query}"
        found = self.until(f"the log has {query}", lambda: self.cluster.get(path)["items"])
        return self.cluster.get(f"/v1/messages/{found[0]['id']}")

    def mapping_file(self, **changes):
        path = self.cluster.directory / f"{self.plant}.json"
        path.write_text(json.dumps(mapping(self.system, **changes)))
        return path

    def cli(self, *words):
        return run(*words, "--plant", self.plant, "--url", self.cluster.url, "--token", "dev-ops")


class Matrix(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(nodes=3))

    def play(self, name):
        transport, row = TRANSPORTS[name], self.enterContext(contextlib.ExitStack())
        server, self.cells = transport.start_server(row.enter_context), []
        for syntax in FORMATS:
            plant = f"{name}-{syntax.name}"
            self.cells.append(cell := Cell(self.cluster, plant, transport(server, self.cluster, plant, syntax, row.enter_context)))
            cell.connect()
            self.addCleanup(self.cluster.request, "DELETE", cell.endpoint)
        self.gather_leaders()
        self.exchange_messages()
        self.check_each(self.check_tools)
        self.keep_malformed_messages()
        self.lose_a_response()
        self.kill_the_leader()
        self.report_results()
        self.check_each(self.check_outcome)

    def check_each(self, check):
        for cell in self.cells:
            with self.subTest(check.__name__, cell=cell.plant):
                check(cell)

    def exchange_messages(self):
        for cell in self.cells:
            cell.report_receipts("FIRST-1", "FIRST-2")
        for cell in self.cells:
            cell.await_receipts("FIRST-1", "FIRST-2")
            cell.must("qms", "batches/FIRST-1/place-hold", hold="HOLD-1", type="quality", reason=cell.outbound_text)
        for cell in self.cells:
            cell.await_accepted(1)

    def check_tools(self, cell):
        for done in (run("mapping", "check", cell.mapping_file(), "--system", "erp"), cell.cli("endpoint", "test", "erp")):
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

        inbound, outbound = cell.logged("direction=in&q=FIRST-2"), cell.logged("direction=out&q=HOLD-1")
        self.assertEqual((inbound["outcome"], inbound["links"]), ("committed", [{"kind": "batch", "id": "FIRST-2"}]))
        self.assertIn("FIRST-2", inbound["input"])
        self.assertIn("HOLD-1", "".join(one.get("request", "") for one in outbound["exchanges"]))

        same = cell.cluster.request("POST", f"{cell.endpoint}/replay", {"mapping": json.dumps(mapping(cell.system))}).json
        gaps = [gap for gap in same["incomplete"] if "did not stop cleanly" not in gap]  # an earlier row has killed that node
        self.assertEqual((same["replayed"], same["changed"], gaps), (3, 0, []))
        done = cell.cli("mapping", "replay", cell.mapping_file(kind="other", unit="KGM"), "--endpoint", "erp", "-o", "json")
        self.assertEqual(done.returncode, 1, done.stderr)
        changes = [(item["message"]["direction"], item["changes"]) for item in json.loads(done.stdout)["items"]]
        self.assertEqual(sorted(direction for direction, _ in changes), ["in", "in", "out"], done.stdout)
        for direction, differences in changes:
            before, after = ("EA", "KGM") if direction == "in" else ("entry", "other")
            self.assertEqual(len(differences), 1, differences)
            self.assertIn(before, str(differences[0]["before"]))
            self.assertIn(after, str(differences[0]["after"]))

    def keep_malformed_messages(self):
        for cell in self.cells:
            cell.system.send(cell.format.malformed)
        self.check_each(self.check_kept_message)

    def check_kept_message(self, cell):
        [kept] = cell.until("the message is kept", lambda: cell.cluster.get(f"{cell.endpoint}/rejected")["items"])
        whole = cell.cluster.get(f"{cell.endpoint}/rejected/{kept['id']}")
        cell.must("ops", f"endpoints/erp/rejected/{kept['id']}/discard", reason="It is malformed.")
        self.assertRegex(f"{kept['source']}: {kept['reason']}", f"(?i){cell.format.place}")
        self.assertIn(BAD, whole["content"])

    def withhold_responses(self, order):
        """Returns when each ERP has the order's confirmation, and Millrace does not know that."""
        before = [cell.accepted() for cell in self.cells]
        for cell in self.cells:
            if cell.system.responds:
                cell.system.withhold_response(order)
            cell.confirm(order)
        for cell, count in zip(self.cells, before):
            cell.await_arrival(order)
            if cell.system.responds:
                self.assertEqual(cell.accepted(), count, cell.plant)

    def lose_a_response(self):
        self.withhold_responses("LOST")
        for cell in self.cells:
            cell.system.restore()
        for cell in self.cells:
            cell.await_accepted(2)

    def tell_other_nodes(self, verb, **body):
        for node in self.cluster.nodes[:-1]:
            got = self.cluster.request("POST", f"/v1/cluster/nodes/{node.number}/{verb}", body)
            self.assertLess(got.status, 300, got)

    def gather_leaders(self):
        """The last node leads every plant, until the others resume."""
        self.addCleanup(self.tell_other_nodes, "resume")
        self.tell_other_nodes("drain", reason="test")
        eventually("the last node leads", lambda: self.leaders() == {self.cluster.nodes[-1]})

    def leaders(self):
        return {self.cluster.leader(cell.plant) for cell in self.cells}

    def kill_the_leader(self):
        """It has committed a receipt without acknowledging it, and may be reading more. It waits for a response and two results."""
        for cell in self.cells:
            if cell.system.is_acknowledged:
                cell.system.withhold_acknowledgement("COMMITTED")
            cell.report_receipts("COMMITTED")
        for cell in self.cells:
            cell.await_receipts("COMMITTED")
        self.withhold_responses("KILLED")
        for cell in self.cells:
            cell.report_receipts("LATE-1", "LATE-2")
        killed = self.leaders()  # more than one only after an unplanned election
        for node in killed:
            node.kill()
        if len(killed) == 1:
            self.leaders()  # the survivors take over before it returns
        for node in killed:
            node.start()
        self.tell_other_nodes("resume")
        for cell in self.cells:
            cell.system.restore()
        for node in killed:
            node.wait_ready()
        for cell in self.cells:
            cell.await_receipts("LATE-1", "LATE-2")
            cell.await_accepted(3)

    def report_results(self):
        for cell in self.cells:
            self.assertNotEqual(cell.state("holds/HOLD-1")["status"], "enforced", cell.plant)
            self.assertEqual([cell.posting(order)["status"] for order in ("LOST", "KILLED")], ["sent", "sent"], cell.plant)
            references = {record["id"] for record in cell.system.received()}
            cell.report({"kind": "result", "subject": reference, "text": TEXT} for reference in references)
        for cell in self.cells:
            cell.until("the hold is enforced", lambda: cell.state("holds/HOLD-1")["status"] == "enforced")
            cell.until("both are posted", lambda: all(cell.posting(order)["status"] == "posted" for order in ("LOST", "KILLED")))
            cell.last_message = cell.report_receipts("LAST")  # once it is committed, all earlier ones are acknowledged

    def check_outcome(self, cell):
        cell.await_receipts("LAST")
        copies = [(record["subject"], record["text"], record["id"]) for record in cell.system.received()]
        messages = sorted(set(copies) if cell.system.repeats else copies)
        self.assertEqual([one[:2] for one in messages], [(subject, cell.outbound_text) for subject in ("HOLD-1", "KILLED", "LOST")])
        self.assertEqual([one[0] for one in copies].count("HOLD-1"), 1, "an accepted message is not sent again")
        self.assertEqual([cell.posting(order)["document"] for order in ("LOST", "KILLED")], [TEXT, TEXT])
        outbox = cell.cluster.get(cell.outbox)
        self.assertFalse(outbox.get("waiting") or outbox.get("dead"), outbox)

        for lot in ("FIRST-1", "FIRST-2", "COMMITTED", "LATE-1", "LATE-2", "LAST"):
            state = cell.state(f"batches/{lot}")
            self.assertEqual((lot, state["arrived"], state["supplier_lot"]), (lot, "2.5", TEXT))
        self.assertEqual(cell.cluster.get(f"{cell.endpoint}/rejected")["items"], [])
        if cell.system.is_acknowledged:
            self.assertGreater(cell.cluster.get(cell.endpoint)["input"]["duplicate"], 0, "the unacknowledged receipt came again")
        self.assertEqual([body for body in cell.system.unacknowledged() if body != cell.last_message], [])


for row_name in TRANSPORTS:
    setattr(Matrix, f"test_{row_name}", lambda self, name=row_name: self.play(name))

if __name__ == "__main__":
    unittest.main()
