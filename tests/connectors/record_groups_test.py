"""Records that are committed in groups end as they would one at a time, also across a change of leader."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import pty
import random
import select
import signal
import subprocess
import tempfile
import threading
import unittest

from document_builders import response, tag
from document_fixture import DocumentCase, columns, document
from epcis_pallets_test import ERROR, OURS, about, event, kg, packing, shipping
from millrace_cluster import PATIENCE_S, PROGRAM, Cluster, Stub, eventually

MATERIAL = ("<MATMAS05><IDOC><EDI_DC40><MESTYP>MATMAS</MESTYP></EDI_DC40>"
            "<E1MARAM><MATNR>{}</MATNR><MEINS>{}</MEINS><XCHPF>X</XCHPF></E1MARAM></IDOC></MATMAS05>\n")
COMPARED = ("material", "stock", "consumed", "life", "quantity", "yield", "scrap", "delivered", "confirmations", "shipped", "sources")


def command(kind, name, fields, **fixed):
    return {"kind": kind, "id": "{/to}", "command": name, "body": {field: {"$from": f"/{field}"} for field in fields.split()} | fixed}


COMMANDS = {
    "define": [command("material", "define", "", revision="A", base_unit="EA")],
    "receive": [command("batch", "receive", "material quantity", unit="EA", location="A")],
    "block": [command("batch", "receive", "material quantity unit", location="A", stock="blocked")],
    "zone": [command("plant", "describe", "time_zone")],
    "pause": [command("plant", "pause", "until", reason="test")],
    "center": [command("work_center", "define", "name")],
    "release": [command("order", "release", "")],
    "move": [command("batch", "transfer-stock", "quantity", unit="EA", from_location="A", to_location="B")],
    "hold": [command("batch", "place-hold", "hold", type="quality", reason="test")],
    "order": [command("order", "create", "quantity", material="P", unit="EA")
              | {"fall_back_on": ["order.exists"], "fallback": [command("order", "change", "quantity")]}, command("order", "release", "")],
    "confirm": [command("order", "confirm-operation", "confirmation yield", operation="0010")],
    "free": [command("batch", "release-hold", "hold", reason="test")],
    "scrap": [command("batch", "post-movement", "posting", movement="551", quantity="1", unit="EA")],
    "decide": [command("inspection", "decide-usage", "decision")],
    "result": [command("inspection", "record-result", "result value", characteristic="t")],
    "source": [command("batch", "add-supplier-lot", "supplier_lot", reason="test")
               | {"signature_meaning": "reported", "signature_reason": "test"}],
    "buy": [command("batch", "receive", "supplier supplier_lot", material="P", quantity="9", unit="EA")],
    "use": [command("order", "report-consumption", "report batch serials", material="U", quantity="1", unit="EA")],
    "unit": [command("batch", "receive", "serials", material="U", quantity="1", unit="EA")],
    "depart": [command("shipment", "report-departure", "report lines", customer="C")],
    "make": [command("order", "report-production", "report batch", quantity="1", unit="EA")],
    "take": [command("order", "report-consumption", "report material quantity", unit="EA")],
    "consume": [command("order", "report-consumption", "report material batch quantity", unit="EA")],
}
RULES = [{"when": {"/type": name}, "commands": commands} | ({"subject": "{/to}", "version": "{/version}"} if name == "order" else {})
         for name, commands in COMMANDS.items()] + [{"when": {"/type": "note"}, "ignore": "Notes are not needed."}]
MAPPING = {"mapping": "test", "version": 1, "inbound": {"key": "{/id}", "rules": RULES}}


def interleaved(chains, dice):
    """A random order that keeps the order within each chain."""
    turns = [number for number, chain in enumerate(chains) for _ in chain]
    dice.shuffle(turns)
    rest = [iter(chain) for chain in chains]
    return [next(rest[number]) for number in turns]


def mapped_records(dice, count):
    """Those of an ERP, then those of an MES. A move or a consumption succeeds only if the ones before it have left enough."""
    ids = (f"R{n}" for n in itertools.count())

    def record(kind, to, **fields):
        return {"id": next(ids), "type": kind, "to": to} | fields

    def step(n):
        lot, order, quantity = f"L{n}", f"O{n}{dice.choice('ab')}", str(dice.randint(1, 9))
        return dice.choice([
            record("receive", lot, material=f"M{n}", quantity=dice.choice([quantity, quantity, "many"])),
            record("receive", f"X{n}", material="never defined", quantity=quantity),
            record("move", lot, quantity=quantity),
            record("move", lot, quantity=quantity),
            record("order", order, quantity=quantity + "0", version=dice.randint(1, 9)),
            record(dice.choice(["note", "unknown"]), lot)])

    def report(n):
        order = f"O{n}{dice.choice('ab')}"
        consume = record("consume", order, report=next(ids), material=f"M{n}", batch=f"K{n}", quantity=str(dice.randint(1, 6)))
        return dice.choice([consume, consume, record("confirm", order, confirmation=next(ids), **{"yield": dice.choice("12x")})])

    chains = []
    for n in range(count):
        chain = [record("define", f"M{n}"), *(record("receive", f"{lot}{n}", material=f"M{n}", quantity="10") for lot in "LK"),
                 *(record("order", f"O{n}{half}", quantity="50", version=3) for half in "ab")]
        chain += [step(n) for _ in range(6)] + [chain[1]]
        if n % 4 == 0:
            chain[9:9] = [record("hold", f"L{n}", hold=f"H{n}"), record("move", f"L{n}", quantity="1")]
        chains.append(chain)
    return interleaved(chains, dice), interleaved([[report(n) for _ in range(6)] for n in range(count)], dice)


def documents(dice, count):
    """Each document of a chain needs the one before it. Some chains have a blocked lot, a bad document or a repeat."""
    chains = []
    for n in range(count):
        steel, order = ("STEEL", f"STEEL{n}"), ("4711", f"{5000 + n}")
        lot = document("lot-v0600.xml", steel, *[("Released", "Blocked")] * (n % 10 == 9))
        chain = [MATERIAL.format(f"STEEL{n}", "KGM"), lot, document("order.idoc.xml", steel, order),
                 document("performance-v0701.xml", steel, order, ("PUMP-1", f"PUMP-{n}"))]
        if n % 4 == 1:
            chain.insert(2, document("lot-v0600.xml", steel, ("100.5", "much")))
        chains.append(chain + [lot] * (n % 4 == 2))
    return [MATERIAL.format("PUMP", "PCE")] + interleaved(chains, dice)


def document_actors(count):
    return [actor for n in range(count) for actor in (f"batches/STEEL{n}-1", f"batches/PUMP-{n}", f"orders/{5000 + n}")]


def epcis_events(dice, count):
    """Each chain makes a lot, packs and ships it, and may repeat or withdraw an event. Chains share inputs and despatch advices."""
    chains = []
    for n in range(count):
        lot, pallet = f"L{n}", f"urn:epc:id:sscc:4012345.{n:010}"
        advice = {"bizTransactionList": [{"type": "desadv", "bizTransaction": f"urn:epcglobal:cbv:bt:4012345000016:D{n // 3}"}]}
        inputs = [kg(dice.choice([f"IN{n % 4}", f"ORE{n}", f"ORE{n // 2}"]), 1)]
        made = event(1, "Transformation", action=None, inputQuantityList=inputs, outputQuantityList=[kg(lot, 1)],
                     readPoint={"id": "urn:epc:id:sgln:5012345.00009.0"})
        loose = shipping(4, kg(lot, dice.randint(1, 9)), eventID=f"urn:loose:{n}", **advice)
        chain = [made, packing(2, pallet, kg(lot, 10)), packing(3, pallet, kg(f"L{(n + 1) % count}", 1)), loose,
                 shipping(5, pallet, **advice)]
        chain += dice.choice([[], [loose | {"bizStep": "departing"}], [loose | ERROR], [shipping(6, pallet, eventID=f"urn:again:{n}")]])
        chains.append(chain + [about(7, pallet, disposition="recalled")] * (n % 10 == 9))
    return chains


def epcis_file(events):
    return json.dumps({"type": "EPCISDocument", "epcisBody": {"eventList": events}})


class GroupCase(DocumentCase):
    def push(self, plant, path, body):
        got = self.cluster.request("POST", f"/v1/plants/{plant}/{path}", body)
        self.assertEqual(got.status, 200, got.body)
        return [(one["status"], one["code"], one["summary"], [(c["id"], c["command"], c["outcome"]) for c in one["commands"]])
                for one in got.json["records"]]

    def states(self, plant, actors):
        def essence(state):
            return {name: state.get(name) for name in COMPARED} | {"holds": len(state.get("holds", []))}

        return {actor: essence(self.cluster.state(plant, actor)) for actor in actors}

    def assert_same_states(self, reference, actors):
        with contextlib.suppress(AssertionError):  # the comparison below shows the difference
            eventually("the states agree", lambda: self.states(self.plant, actors) == self.states(reference, actors))
        self.assertEqual(self.states(self.plant, actors), self.states(reference, actors))

    def ledger(self, plant, endpoint):
        state = self.cluster.state(plant, f"endpoint-inputs/{endpoint}")
        return {name: state.get(name, 0) for name in ("received", "committed", "duplicate", "filtered", "rejected", "waiting")}

    def add_mapped_endpoints(self, plant):
        self.cluster.must("erp", plant, "materials/P/define", {"revision": "A", "base_unit": "EA", "routing": [{"operation": "0010"}]})
        for system in ("erp", "mes", "qms"):
            endpoint = {"name": system, "system": system, "connector": "rest", "settings": {"mapping": MAPPING}}
            self.cluster.must("ops", plant, "endpoints", endpoint)

    def make_chain(self):
        """Each of the lots L1 to L20 is made from the one before, by the order with the number of that input."""
        self.add_mapped_endpoints(self.plant)
        stock = {"material": "P", "quantity": "9", "unit": "EA"}
        for lot in ("L0", "X"):
            self.must("erp", f"batches/{lot}/receive", stock)
        for n in range(21):
            self.must("erp", f"orders/O{n}/create", stock)
            self.must("erp", f"orders/O{n}/release")
        for n in range(20):
            self.must("mes", f"orders/O{n}/report-consumption", stock | {"report": "G", "batch": f"L{n}", "quantity": "1"})
            self.must("mes", f"orders/O{n}/report-production", stock | {"report": "P", "batch": f"L{n + 1}"})
            self.wait_for(f"batches/L{n + 1}", allocatable="9")

    def codes(self, node, system, *records):
        got = node.request("POST", f"/v1/plants/{self.plant}/endpoints/{system}/records", [{"id": str(one)} | one for one in records])
        self.assertEqual(got.status, 200, got.body)
        return [one["code"] for one in got.json["records"]]


class DistantDescendants(GroupCase):
    """A hold takes a commit for each link, and the next record would take only two."""

    USE = {"type": "consume", "to": "O20", "report": "U", "material": "P", "batch": "L20", "quantity": "1"}
    SCRAP = {"type": "scrap", "to": "L20", "posting": "S"}

    def setUp(self):
        super().setUp()
        self.make_chain()
        self.node = self.cluster.live

    def inspect(self):
        self.must("qms", "inspections/I/create", {"batch": "L0", "characteristics": [{"name": "t", "upper": "5"}]})

    def test_a_hold_and_its_release_reach_them_before_the_next_record(self):
        records = [{"type": "hold", "to": "L0", "hold": "H"}, self.SCRAP, {"type": "free", "to": "L0", "hold": "H"},
                   self.SCRAP | {"posting": "T"}]
        self.assertEqual(self.codes(self.node, "qms", *records), ["", "batch.held", "", ""])

    def test_a_hold_reaches_them_before_the_next_message(self):
        self.codes(self.node, "mes", {"type": "hold", "to": "L0", "hold": "H"})
        self.assertEqual(len(self.state("batches/L20").get("holds", [])), 1)

    def test_a_further_or_repeated_hold_does_not_end_the_wait_for_the_first(self):
        holds = [{"type": "hold", "to": lot, "hold": lot} for lot in ("L0", "X", "L0")]
        self.assertEqual(self.codes(self.node, "mes", *holds, self.USE), ["", "", "", "batch.held"])

    def test_a_rejection_reaches_them(self):
        self.inspect()
        self.assertEqual(self.codes(self.node, "qms", {"type": "decide", "to": "I", "decision": "reject"}, self.SCRAP), ["", "batch.held"])

    def test_a_failed_result_after_the_decision_reaches_them(self):
        self.inspect()
        self.must("qms", "inspections/I/record-result", {"result": "1", "characteristic": "t", "value": "1"})
        self.must("qms", "inspections/I/decide-usage", {"decision": "accept"})
        failed = {"type": "result", "to": "I", "result": "2", "value": "9"}
        self.assertEqual(self.codes(self.node, "mes", failed, self.USE)[1], "batch.held")

    def test_the_use_of_a_held_lot_reaches_them(self):
        self.must("qms", "batches/X/place-hold", {"hold": "H", "type": "quality", "reason": "test"})
        self.assertEqual(self.codes(self.node, "mes", self.USE | {"to": "O0", "batch": "X"}, self.USE), ["batch.held"] * 2)


class UnnamedHolds(GroupCase):
    """A record brings a hold that it does not name to the start of the chain, and the next one scraps the distant descendant L20."""

    def setUp(self):
        super().setUp()
        self.make_chain()

    def make_l0_from(self, lot):
        self.must("erp", "batches/L0/made-from",
                  {"report": lot, "inputs": [{"batch": lot, "quantity": "1", "unit": "EA", "already_issued": True}]})

    def expect_scrapping_to_fail(self, *records):
        self.assertEqual(self.codes(self.cluster.live, "erp", *records, DistantDescendants.SCRAP)[-1], "batch.held")

    def hold_supplier_lot(self):
        self.must("qms", "supplier-containments/H/place-hold", {"supplier_lot": "BAD", "type": "quality", "reason": "test"})
        eventually("the plant knows the hold", lambda: self.state("suppliers/*").get("containments"))

    def test_by_a_receipt_from_a_held_supplier_lot(self):
        self.hold_supplier_lot()
        self.expect_scrapping_to_fail({"type": "buy", "to": "L0", "supplier": "S", "supplier_lot": "BAD"})

    def test_by_a_supplier_lot_that_is_added_after_a_receipt(self):
        self.cluster.commission("enterprise")
        self.cluster.must("qms", "enterprise", "suppliers/T/report-quality-event",
                          {"event": "E", "supplier_lots": ["BAD"], "reason": "test", "contain": True})
        stock = {"material": "P", "quantity": "1", "unit": "EA"}
        self.must("erp", "batches/Z/receive", stock | {"supplier": "T", "supplier_lot": "GOOD"})
        eventually("the plant knows the containment", lambda: self.state("suppliers/T").get("containments"))
        self.cluster.command("mes", self.plant, "orders/O0/report-consumption", stock | {"report": "EARLY", "batch": "NEW"})
        self.expect_scrapping_to_fail({"type": "buy", "to": "NEW", "supplier": "T", "supplier_lot": "GOOD"},
                                      {"type": "source", "to": "NEW", "supplier_lot": "BAD"})

    def hold_unit_7(self):
        self.must("erp", "materials/U/define", {"revision": "A", "base_unit": "EA", "batch_managed": True, "serial_managed": True})
        for lot, serials in (("A", "123"), ("B", "789")):
            self.must("erp", f"batches/{lot}/receive", {"material": "U", "quantity": "3", "unit": "EA", "serials": list(serials)})
        self.make_l0_from("A")
        self.must("qms", "batches/B/place-hold", {"hold": "H", "type": "quality", "reason": "test"})

    def test_by_the_departure_of_another_lots_unit(self):
        self.hold_unit_7()
        line = {"batch": "A", "quantity": "1", "unit": "EA", "serials": ["7"]}
        self.expect_scrapping_to_fail({"type": "depart", "to": "D", "report": "R", "lines": [line]})

    def test_by_the_receipt_of_another_lots_unit(self):
        self.hold_unit_7()
        self.expect_scrapping_to_fail({"type": "unit", "to": "A", "serials": ["7"]})

    def hold_the_material_but_not_lot_a(self):
        self.must("erp", "materials/M/define", {"revision": "A", "base_unit": "EA"})
        self.must("erp", "orders/N/create", {"material": "M", "quantity": "9", "unit": "EA"})
        self.must("erp", "orders/N/release")
        self.must("mes", "orders/N/report-production", {"report": "FIRST", "batch": "A", "quantity": "1", "unit": "EA"})
        self.wait_for("batches/A", allocatable="1")
        self.make_l0_from("A")
        self.must("erp", "batches/A/post-movement", {"posting": "ALL", "movement": "551", "quantity": "1", "unit": "EA"})
        self.must("qms", "supplier-containments/H/place-hold", {"material": "M", "type": "quality", "reason": "test"})
        self.wait_for("supplier-containments/H", status="enforced")
        self.assertTrue(self.state("batches/L20").get("holds"))
        self.must("qms", "batches/A/release-hold", {"hold": "H", "reason": "The first output was good."})
        self.wait_for("holds/H", status="released")
        self.assertFalse(self.state("batches/L20").get("holds"))
        self.assertFalse(self.state("batches/A").get("holds"))

    def test_by_a_receipt_of_a_material_that_is_on_hold(self):
        self.hold_the_material_but_not_lot_a()
        self.expect_scrapping_to_fail({"type": "receive", "to": "A", "material": "M", "quantity": "1"})

    def test_by_the_production_of_a_material_that_is_on_hold(self):
        self.hold_the_material_but_not_lot_a()
        made = {"type": "make", "to": "N", "report": "MORE", "batch": "A"}
        self.assertEqual(self.codes(self.cluster.live, "mes", made, DistantDescendants.USE), ["", "batch.held"])

    def test_by_the_use_of_another_lots_unit(self):
        self.hold_unit_7()
        self.must("erp", "orders/N/create", {"material": "P", "quantity": "9", "unit": "EA"})
        self.must("erp", "orders/N/release")
        self.codes(self.cluster.live, "mes", {"type": "use", "to": "N", "report": "R", "batch": "A", "serials": ["7"]},
                   {"type": "confirm", "to": "O20", "confirmation": "C", "yield": "1"})
        self.assertEqual(len(self.state("batches/L20").get("holds", [])), 1)


class IngestCommand(unittest.TestCase):
    """Against a stub node, which answers the first file and lets the second wait."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.waiting, self.answers, self.second, self.posts = threading.Event(), threading.Event(), None, itertools.count()
        self.node = self.enterContext(Stub(self.respond))
        self.addCleanup(self.answers.set)

    def respond(self, request):
        if request.method == "GET":
            return 200, {"state": {"received": 1250 if self.waiting.is_set() else 1000}}
        if next(self.posts):
            self.waiting.set()
            self.answers.wait(PATIENCE_S)
            return self.second
        return 200, {"records": [{"status": "committed", "source": "a.csv, line 2"}]}

    def start(self, stderr=subprocess.PIPE):
        files = [self.folder / f"{name}.csv" for name in "abc"]
        for file in files:
            file.write_text("Lot\nL\n")
        arguments = [PROGRAM, "ingest", *files, "--plant", "p", "--endpoint", "e", "--url", self.node.url]
        process = self.enterContext(subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=stderr, text=True))
        self.addCleanup(process.kill)
        self.assertTrue(self.waiting.wait(PATIENCE_S))
        return process

    def test_progress_of_a_table_is_the_growth_of_the_endpoints_count(self):
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.start(terminal)
        os.close(terminal)
        shown = b""
        while b"file 2 of 3: 250 records done" not in shown:
            self.assertTrue(select.select([screen], [], [], PATIENCE_S)[0], shown)
            shown += os.read(screen, 4096)

    def test_an_interruption_keeps_the_outcomes_and_says_what_to_do(self):
        process = self.start()
        process.terminate()
        out, notes = process.communicate()
        self.assertEqual((process.returncode, out), (-signal.SIGTERM, "committed  a.csv, line 2\n"))
        self.assertIn("The node still applies the request", notes)

    def test_totals_after_a_failure_are_called_partial(self):
        process = self.start()
        self.second = 403, {"code": "auth.forbidden", "detail": "No."}
        self.answers.set()
        out, notes = process.communicate()
        self.assertIn("1 committed", out)
        self.assertIn("Stopped in file 2 of 3", notes)


class ComparedCase(GroupCase):
    def compare(self, path, records, join, actors, records_per_commit=2):
        """Returns the outcomes, which are the same in a plant that gets one record a request."""
        single = [outcome for one in records for outcome in self.push(self.reference, path, join([one]))]
        self.assertEqual(self.push(self.plant, path, join(records)), single)
        self.assert_same_states(self.reference, actors)
        endpoint = path.removeprefix("endpoints/").removesuffix("/records").partition("?")[0]
        self.assertEqual(self.ledger(self.plant, endpoint), self.ledger(self.reference, endpoint))
        events = self.cluster.get(f"/v1/events?plant={self.plant}&actor=endpoint_input/{endpoint}&limit=1000")["items"]
        entries = {event["id"].rpartition(".")[0] for event in events if event["type"] == "platform.input.record_settled.v1"}
        self.assertIn(len(entries), range(1, int(len(records) / records_per_commit)), "the records share commits")
        return single

    def setUp(self):
        super().setUp()
        self.reference = f"{self.plant}-single"
        self.cluster.commission(self.reference)

    def commits(self):
        """The keys of the settled records, by journal entry."""
        events = self.cluster.get(f"/v1/events?plant={self.plant}&type=platform.input.record_settled&limit=1000")["items"]
        return [[event["data"]["note"].split("; ")[1] for event in entry]
                for _, entry in itertools.groupby(events, lambda event: event["id"].rpartition(".")[0])]


class EpcisEvents(ComparedCase):
    LOTS = [f"L{n}" for n in range(20)] + [f"IN{n}" for n in range(4)]

    def setUp(self):
        super().setUp()
        for plant in (self.plant, self.reference):
            self.cluster.must("erp", plant, "materials/M/define", {"revision": "A", "base_unit": "KGM"})
            for lot in self.LOTS:
                self.cluster.must("erp", plant, f"batches/{lot}/receive", {"material": "M", "quantity": "99", "unit": "KGM"})

    def compare_events(self, events, records_per_commit):
        outcomes = self.compare(OURS, events, epcis_file, [f"batches/{lot}" for lot in self.LOTS], records_per_commit)
        self.assertLessEqual({"committed", "duplicate"}, {one[0] for one in outcomes})
        for n in range(7):
            shipments = [self.cluster.state(plant, f"shipments/D{n}") for plant in (self.plant, self.reference)]
            self.assertEqual(*(columns(one["departures"], "batch", "quantity", "status") for one in shipments))

    def test_events_in_any_order_end_as_one_at_a_time(self):
        dice = random.Random(4)
        self.compare_events(interleaved(epcis_events(dice, 20), dice), 1.1)

    def test_events_in_the_order_of_their_times_end_as_one_at_a_time(self):
        self.compare_events(sorted(itertools.chain(*epcis_events(random.Random(5), 20)), key=lambda one: one["eventTime"]), 2)

    def transformations(self, *pairs):
        return [event(1, "Transformation", action=None, inputQuantityList=[kg(source, 1)], outputQuantityList=[kg(lot, 1)],
                      readPoint={"id": "urn:epc:id:sgln:5012345.00009.0"}) for source, lot in pairs]

    def test_independent_transformations_share_a_commit(self):
        self.push(self.plant, OURS, epcis_file(self.transformations(*((f"ORE{n}", f"L{n}") for n in range(20)))))
        self.assertEqual([len(keys) for keys in self.commits()], [20])

    def test_more_reads_than_are_remembered_miss_no_lot(self):
        """The last two events are mapped together. Each asks about 700 unknown lots in several ways, and then about a known one."""
        events = self.transformations(*((f"IN{n}", f"L{n}") for n in range(4)))
        for n in (2, 3):
            events[n]["inputQuantityList"][:0] = [kg(f"ORE{n}-{ore}", 1) for ore in range(700)]
        self.push(self.plant, OURS, epcis_file(events))
        self.assertEqual([self.state(f"batches/L{n}")["inputs"] for n in range(4)], [1] * 4)

    def test_no_event_passes_a_supplier_lot_that_may_be_on_hold(self):
        self.must("qms", "supplier-containments/H/place-hold", {"supplier_lot": "ORE0", "type": "quality", "reason": "test"})
        eventually("the plant knows the hold", lambda: self.state("suppliers/*").get("containments"))
        self.push(self.plant, OURS, epcis_file(self.transformations(("ORE0", "L0"), ("ORE1", "L1"))))
        self.assertEqual([len(keys) for keys in self.commits()], [1, 1])
        self.assertEqual([len(self.state(f"batches/L{n}").get("holds", [])) for n in (0, 1)], [1, 0])

    def test_a_withdrawal_waits_for_the_output_whose_link_is_parked(self):
        [made] = self.transformations(("L0", "LATE"))
        self.assertEqual([one[0] for one in self.push(self.plant, OURS, epcis_file([made, made | ERROR]))], ["committed", "waiting"])
        self.must("erp", "batches/LATE/receive", {"material": "M", "quantity": "1", "unit": "KGM"})
        eventually("the withdrawal is applied", lambda: not self.ledger(self.plant, "documents")["waiting"])
        self.assertNotIn("LATE", str(self.cluster.get(f"/v1/views/recall?plant={self.plant}&batch=L0")["batches"]))

    def test_a_withdrawal_waits_with_its_event_for_a_late_input(self):
        [made] = self.transformations(("LATE", "L0"))
        made["readPoint"] = {"id": "urn:epc:id:sgln:4012345.00001.0"}
        self.assertEqual([one[0] for one in self.push(self.plant, OURS, epcis_file([made, made | ERROR]))], ["waiting", "waiting"])
        self.must("erp", "batches/LATE/receive", {"material": "M", "quantity": "1", "unit": "KGM"})
        eventually("both are applied", lambda: not self.ledger(self.plant, "documents")["waiting"])
        self.assertNotIn("L0", str(self.cluster.get(f"/v1/views/recall?plant={self.plant}&batch=LATE")["batches"]))

    def test_a_withdrawal_waits_with_its_event_if_no_lot_has_arrived(self):
        [made] = self.transformations(("LATE", "LATER"))
        self.assertEqual([one[0] for one in self.push(self.plant, OURS, epcis_file([made, made | ERROR]))], ["waiting", "waiting"])
        for lot in ("LATE", "LATER"):
            self.must("erp", f"batches/{lot}/receive", {"material": "M", "quantity": "1", "unit": "KGM"})
        eventually("both are applied", lambda: not self.ledger(self.plant, "documents")["waiting"])
        recall = f"/v1/views/recall?plant={self.plant}&batch=LATE"
        eventually("no link stays", lambda: "LATER" not in str(self.cluster.get(recall)["batches"]))

    def test_a_withdrawal_that_overtakes_its_event_stops_it(self):
        [made] = self.transformations(("IN0", "L0"))
        outcomes = self.push(self.plant, OURS, epcis_file([made | ERROR, made]))
        self.assertEqual([one[:2] for one in outcomes], [("committed", ""), ("rejected", "batch.posting_differs")])
        self.assertEqual(self.state("batches/L0")["inputs"], 0)

    def test_one_value_of_materials_may_name_several_products(self):
        for n, value in enumerate(["4012345111118%3DM,2%3DB", "1%3DA,B,+4012345111118%3DM"]):
            self.push(self.plant, f"{OURS}&materials={value}", epcis_file([shipping(4, kg(f"L{n}", 1))]))
            self.expect(f"batches/L{n}", shipped="1")
            self.push(self.plant, f"{OURS}&materials={value}", epcis_file([about(5, kg(f"L{n}", 1), disposition="recalled")]))
            self.assertEqual(len(self.state(f"batches/L{n}").get("holds", [])), 1)

    def test_only_departures_that_give_no_allocation_back_share_a_commit(self):
        line = {"item": "1", "quantity": "3", "unit": "KGM"}
        self.must("wms", "shipments/D0/plan", {"customer": "C", "items": [line | {"material": "M"}]})
        self.must("wms", "shipments/D0/allocate", line | {"batch": "L9"})
        advices = [[{"type": "desadv", "bizTransaction": f"urn:epcglobal:cbv:bt:4012345000016:D{n}"}] for n in range(4)]
        self.push(self.plant, OURS, epcis_file([shipping(4, kg(f"L{n}", 3), bizTransactionList=one) for n, one in enumerate(advices)]))
        self.assertEqual([len(keys) for keys in self.commits()], [1, 3])


class OneNode(ComparedCase):
    def test_mapped_records_end_as_one_at_a_time(self):
        for plant in (self.plant, self.reference):
            self.add_mapped_endpoints(plant)
        actors = [actor for n in range(20) for actor in (f"batches/L{n}", f"batches/K{n}", f"orders/O{n}a", f"orders/O{n}b")]
        from_erp, from_mes = mapped_records(random.Random(1), 20)
        outcomes = self.compare("endpoints/erp/records", from_erp, list, actors)
        self.assertEqual({one[0] for one in outcomes}, {"committed", "duplicate", "filtered", "rejected", "waiting"})
        outcomes += self.compare("endpoints/mes/records", from_mes, list, actors)
        for name in ("transfer-stock", "report-consumption"):  # otherwise their order would not matter
            self.assertGreater(len({line[2] for one in outcomes for line in one[3] if line[1] == name}), 1, name)

    def test_documents_end_as_one_at_a_time(self):
        outcomes = self.compare("documents", documents(random.Random(2), 20), "".join, document_actors(20))
        self.assertEqual({one[0] for one in outcomes}, {"committed", "duplicate", "rejected"})
        self.expect("batches/STEEL0-1", consumed="12.5")

    def test_a_backflush_does_not_pass_the_receipt_of_a_lot_that_it_does_not_name(self):
        self.send(MATERIAL.format("PUMP", "PCE") + MATERIAL.format("STEEL", "KGM"), "committed", "committed")
        steel = {"material": "STEEL", "quantity": "5", "unit": "KGM", "operation": "0010", "issue": "backflush_platform"}
        self.must("erp", "orders/O/create",
                  {"material": "PUMP", "quantity": "5", "unit": "EA", "operations": [{"operation": "0010"}], "components": [steel]})
        self.must("erp", "orders/O/release")
        confirmation = response(tag("SegmentResponse", tag("SegmentData", tag("Value", ValueString=1), ID="Yield"), ID="0010"), order="O")
        self.send(document("lot-v0600.xml") + confirmation, "committed", "committed")
        types = [event["type"] for event in self.cluster.get(f"/v1/events?plant={self.plant}&limit=1000")["items"]]
        between = types[types.index("inventory.batch.received.v1"):types.index("production.operation.confirmed.v1")]
        self.assertIn("platform.input.record_settled.v1", between)
        self.wait_for("batches/STEEL-1", consumed="5")

    def test_no_record_passes_a_hold(self):
        self.add_mapped_endpoints(self.plant)
        records = [{"id": 1, "type": "define", "to": "M"}, {"id": 2, "type": "receive", "to": "L", "material": "M", "quantity": "3"},
                   {"id": 3, "type": "hold", "to": "L", "hold": "H"}, {"id": 4, "type": "define", "to": "UNRELATED"}]
        self.push(self.plant, "endpoints/erp/records", records)
        events = self.cluster.get(f"/v1/events?plant={self.plant}&type=platform.input.record_settled")["items"]
        self.assertEqual([event["data"]["note"].split("; ")[1] for event in events], ["1", "2", "3", "4"])

    def send_mapped(self, system, *records):
        return self.push(self.plant, f"endpoints/{system}/records", [{"id": f"R{n}"} | one for n, one in enumerate(records)])

    def test_a_refused_blocked_receipt_holds_the_lot_that_the_record_before_it_received(self):
        self.add_mapped_endpoints(self.plant)
        receipt = {"to": "L", "material": "P", "quantity": "3"}
        outcomes = self.send_mapped("erp", receipt | {"type": "receive"}, receipt | {"type": "block", "unit": "KGM"})
        self.assertEqual([one[0] for one in outcomes], ["committed", "rejected"])
        self.assertEqual(len(self.state("batches/L").get("holds", [])), 1)

    def make_products(self):
        """O1 has made X, which is not its planned lot. O2 has made Y from X, and O3 has made nothing."""
        self.add_mapped_endpoints(self.plant)
        for lot in "HK":
            self.must("erp", f"batches/{lot}/receive", {"material": "P", "quantity": "9", "unit": "EA"})
        for order in ("O1", "O2", "O3"):
            self.must("erp", f"orders/{order}/create", {"material": "P", "quantity": "9", "unit": "EA"})
            self.must("erp", f"orders/{order}/release")
        for order, report, lot in (("O1", "production", "X"), ("O2", "consumption", "X"), ("O2", "production", "Y")):
            quantity = "9" if report == "production" else "1"
            self.must("mes", f"orders/{order}/report-{report}",
                      {"report": report, "material": "P", "batch": lot, "quantity": quantity, "unit": "EA"})

    def consume(self, *pairs):
        return self.send_mapped("mes", *({"type": "consume", "to": order, "report": f"C{n}", "material": "P", "batch": lot, "quantity": "1"}
                                         for n, (order, lot) in enumerate(pairs)))

    def test_the_use_of_an_output_waits_for_an_earlier_input_of_its_order(self):
        self.make_products()
        self.consume(("O1", "K"), ("O3", "X"))
        self.assertEqual(self.commits(), [["R0"], ["R1"]])

    def test_no_record_passes_the_use_of_a_held_lot(self):
        self.make_products()
        self.must("qms", "batches/H/place-hold", {"hold": "H", "type": "quality", "reason": "test"})
        self.consume(("O1", "H"), ("O3", "Y"), ("O2", "X"))
        self.assertEqual(self.commits()[0], ["R0"])
        self.expect("batches/X", consumed="1")

    def test_no_record_passes_the_use_of_a_held_anonymous_lot(self):
        self.make_products()
        self.must("erp", "materials/OIL/define", {"revision": "A", "base_unit": "EA", "batch_managed": False})
        self.must("erp", "batches/OIL/receive", {"material": "OIL", "quantity": "9", "unit": "EA"})
        self.must("qms", "batches/OIL/place-hold", {"hold": "H", "type": "quality", "reason": "test"})
        self.send_mapped("mes", {"type": "take", "to": "O1", "report": "C0", "material": "OIL", "quantity": "1"},
                         {"type": "consume", "to": "O3", "report": "C1", "material": "P", "batch": "Y", "quantity": "1"})
        self.assertEqual(self.commits(), [["R0"], ["R1"]])

    def test_no_record_passes_the_use_of_a_lot_that_an_earlier_record_may_change(self):
        self.make_products()
        self.must("erp", "orders/O4/create", {"material": "P", "quantity": "9", "unit": "EA"})
        self.must("erp", "orders/O4/release")
        self.consume(("O4", "K"), ("O1", "K"), ("O3", "Y"))
        self.assertEqual(self.commits()[0], ["R0"])

    def test_repeated_reports_of_one_order_share_a_commit(self):
        self.make_products()
        self.consume(*[("O1", "K")] * 4)
        confirmations = [{"id": f"C{n}", "type": "confirm", "to": "O1", "confirmation": f"C{n}", "yield": "1"} for n in range(4)]
        self.send_mapped("mes", *confirmations)
        self.assertEqual([len(keys) for keys in self.commits()], [4, 4])

    def test_a_release_waits_for_the_definition_of_its_work_center(self):
        self.add_mapped_endpoints(self.plant)
        operations = [{"operation": "0010", "work_center": "W"}]
        self.must("erp", "orders/O/create", {"material": "P", "quantity": "9", "unit": "EA", "operations": operations})
        outcomes = self.send_mapped("erp", {"type": "center", "to": "W", "name": "Press"}, {"type": "release", "to": "O"})
        self.assertEqual([one[0] for one in outcomes], ["committed"] * 2)
        self.assertEqual(self.commits(), [["R0"], ["R1"]])

    def test_a_record_is_mapped_in_the_time_zone_that_the_record_before_it_set(self):
        self.add_mapped_endpoints(self.plant)
        self.must("ops", "endpoints", {"name": "ops", "system": "ops", "connector": "rest", "settings": {"mapping": MAPPING}})
        self.send_mapped("ops", {"type": "zone", "to": self.plant, "time_zone": "Asia/Tokyo"},
                         {"type": "pause", "to": self.plant, "until": "2099-01-01T12:00:00"})
        self.assertIn("2099-01-01T03:00:00", str(self.cluster.get(f"/v1/events?plant={self.plant}&actor=plant/{self.plant}")["items"]))

    def test_ingest_shows_progress_only_on_a_terminal(self):
        file = self.folder("in") / "materials.xml"
        file.write_text("".join(MATERIAL.format(f"M{n}", "KGM") for n in range(201)))
        arguments = [PROGRAM, "ingest", file, "--plant", self.plant, "--url", self.cluster.url]
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        done = subprocess.run(arguments, stdout=subprocess.PIPE, stderr=terminal, text=True)
        os.close(terminal)
        shown = b""
        with contextlib.suppress(OSError):  # the end of a terminal's output
            while part := os.read(screen, 4096):
                shown += part
        self.assertTrue(shown.endswith(b"file 1 of 1: 200 of 201 documents done\r\033[K"), shown)
        self.assertIn("\n201 committed", done.stdout)
        self.assertEqual(subprocess.run(arguments, capture_output=True, text=True).stderr, "")


class ThreeNodes(GroupCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(nodes=3))

    def test_a_leader_that_is_killed_in_a_group_loses_and_doubles_nothing(self):
        reference, sent = f"{self.plant}-undisturbed", "".join(documents(random.Random(3), 40))
        self.cluster.commission(reference)
        expected = self.push(reference, "documents", sent)
        leader = self.cluster.leader(self.plant)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(leader.request, "POST", f"/v1/plants/{self.plant}/documents", sent)
            eventually("reports are being posted", lambda: self.cluster.get(
                f"/v1/events?plant={self.plant}&type=production.consumption.reported")["items"])
            leader.kill()
        self.addCleanup(leader.wait_ready)
        self.addCleanup(leader.start)
        again = self.push(self.plant, "documents", sent)
        self.assertEqual([one[0] == "rejected" for one in again], [one[0] == "rejected" for one in expected])
        self.assert_same_states(reference, document_actors(40))
        eventually("nothing waits", lambda: not self.ledger(self.plant, "documents")["waiting"])
        self.assertEqual(self.ledger(self.plant, "documents")["rejected"], self.ledger(reference, "documents")["rejected"])

    def test_a_file_at_a_follower_ends_as_its_documents_do_one_at_a_time(self):
        reference, sent = f"{self.plant}-single", documents(random.Random(6), 10)
        self.cluster.commission(reference)
        expected = [self.push(reference, "documents", one)[0][0] for one in sent]
        follower = next(node for node in self.cluster.nodes if node is not self.cluster.leader(self.plant))
        got = follower.request("POST", f"/v1/plants/{self.plant}/documents", "".join(sent))
        self.assertEqual([one["status"] for one in got.json["records"]], expected)
        self.assert_same_states(reference, document_actors(10))

    def test_a_page_that_a_follower_takes_waits_for_its_hold_to_spread(self):
        self.make_chain()
        follower = next(node for node in self.cluster.nodes if node is not self.cluster.leader(self.plant))
        self.assertEqual(self.codes(follower, "mes", {"type": "hold", "to": "L0", "hold": "H"}, DistantDescendants.USE), ["", "batch.held"])

    def test_a_single_use_delta_token_survives_a_failed_poll_and_an_idle_input_is_quiet(self):
        poll = {"path": "/changes?token={/cursor}", "response_cursor": "/token", "start": "0"}
        token, expired, records = 0, [], []
        script = iter([200, 200, 200, 503, 500, 200, 200])  # afterwards, an empty page keeps its token

        def respond(request):
            nonlocal token
            if request.path != f"/changes?token={token}":
                expired.append(request.path)
                return 410, {}
            status = next(script, None)
            if status in (500, 503):
                return status, {}
            token += status == 200
            return 200, {"token": str(token), "items": [records.pop()] if records else []}

        def stays_quiet():
            before, polls = self.cluster.head(self.plant), len(source.requests)
            eventually("the source is polled ten times", lambda: len(source.requests) >= polls + 10)
            return self.cluster.head(self.plant) == before

        with Stub(respond) as source:
            mapping = MAPPING | {"inbound": MAPPING["inbound"] | {"records": "/items", "poll": poll}}
            self.must("ops", "endpoints", {"name": "erp", "system": "erp", "connector": "rest", "direction": "in",
                                           "settings": {"url": source.url, "mapping": mapping, "poll_interval_ms": 100}})
            eventually("the script ends", lambda: expired or token == 5)
            self.assertEqual(expired, [])
            self.wait_for("endpoint-inputs/erp", cursor="5")
            eventually("the journal stops growing", stays_quiet)
            records.append({"id": 1, "type": "define", "to": "M"})
            self.wait_for("materials/M", base_unit="EA")


if __name__ == "__main__":
    unittest.main()
