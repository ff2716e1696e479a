"""The opcua connector on one node, against node-opcua: set-up, values, deliveries, restarts and history."""

import ctypes.util
import datetime
import json
import os
import pathlib
import signal
import tempfile
import unittest

from plant_steps import PlantSteps
from api_conformance import validate
from millrace_cluster import PROGRAM, Cluster, eventually
from opcua_line import MAPPING, NAMESPACE, SECRETS, Line, items, millrace
from sql_faults_test import MariaDb
from sql_plant import Postgres

DISPATCH, PLACE, LIFT = "production.order.dispatch.v1", "quality.hold.place.v1", "quality.hold.lift.v1"
SERIES = [(-5, 72, True), (10, 85, True), (15, 90, True), (20, 500, False), (30, 75, True), (40, 75, True)]  # second, value, is good
QUERY = "SELECT at, value, quality = 192 FROM samples WHERE tag = ? AND at BETWEEN ? AND ? ORDER BY at"


def utc(milliseconds):
    return datetime.datetime.fromtimestamp(milliseconds / 1000, datetime.timezone.utc)


class OneNode(PlantSteps):
    """Each test has a plant and a device of its own. Devices whose name starts with H have a history."""

    system = "mes"

    @classmethod
    def setUpClass(cls):
        cls.traffic = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.cluster = cls.enterClassContext(Cluster(env=SECRETS | {"MILLRACE_SECRET_WRONG": "x", "MILLRACE_TRAFFIC_DIR": str(cls.traffic)}))
        devices = {f"{kind}{number}": kind == "H" for kind in "HN" for number in range(10)}
        cls.line, cls.devices = cls.keep(Line(devices, history_values=3_000)), iter(range(10))
        cls.connection = cls.line.introduce(cls.cluster)

    def setUp(self):
        super().setUp()
        type(self).plant = self.name.lower()
        self.cluster.commission(self.plant)
        self.define()

    def add(self, **settings):
        self.add_endpoint("opcua", **{name: value for name, value in (self.connection | settings).items() if value is not None})
        self.addCleanup(self.cluster.request, "DELETE", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}", {"reason": "test"})

    def update(self, **settings):
        got = self.cluster.request("PATCH", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}", {"settings": settings})
        self.assertEqual(got.status, 200, got)

    def cli(self, verb, *arguments, code=0):
        done = millrace(self.cluster, "endpoint", verb, self.endpoint, *arguments, "--plant", self.plant)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def read(self, kind, **settings):
        self.device = f"{kind}{next(self.devices)}"
        self.released("O1")
        self.released("O2")
        self.must("erp", f"work-centers/{self.device}/define", name="Press")
        self.set(Order="O1")
        inbound = {name: part for name, part in json.loads(MAPPING).items() if name != "deliveries"}
        self.add(mapping=json.dumps(inbound), counters=items(self.device, "Good"), states=items(self.device, "Order", "Running", "Run"),
                 values=items(self.device, "Temperature"), poll_interval_ms=50, **settings)
        eventually("the first values are read", lambda: "server_started" in self.input().get("cursor", ""))

    def input(self):
        return self.cluster.get(f"/v1/plants/{self.plant}/endpoints/{self.endpoint}")["input"]

    def set(self, **values):
        return self.line.set(self.device, **values)

    def count(self, times):
        self.line.ask("count", {"names": [f"{self.device}.Good"], "times": times})

    def expect_yield(self, order, total, **fields):
        self.wait_for(f"orders/{order}", **{"yield": str(total)}, **fields)

    def while_disconnected(self, work):
        self.update(password="wrong")
        eventually("the input fails", lambda: "rejects the user" in self.input().get("error", ""))
        work()
        self.update(password="line")

    def deliveries(self, **rules):
        example = json.loads(MAPPING)
        example["deliveries"] |= {name: {"path": "", "body": body} for name, body in rules.items()}
        return json.dumps(example)

    def send(self, **rules):
        self.add(mapping=self.deliveries(**rules), held_lots=NAMESPACE + "Line.HeldLots", confirm_timeout_ms=200)
        self.must("erp", f"batches/{self.name}/receive", material="M", quantity="10", unit="EA")

    def hold(self, name):
        self.must("qms", f"batches/{self.name}/place-hold", hold=name, type="quality", reason="test")

    def lift(self, name):
        self.must("qms", f"batches/{self.name}/release-hold", hold=name, reason="test")

    def start_run(self, tag, at):
        self.must("plm", "recipes/R/define", revision="A", material="M", batch_size="1", unit="EA", phases=[{"phase": "COOK"}],
                  parameters=[{"parameter": "temperature", "phase": "COOK", "unit": "CEL", "lower": "70", "upper": "80", "tag": tag,
                               "critical": True}])
        self.must("qms", "recipes/R/approve", revision="A", signature={"meaning": "approval", "reason": "test"})
        self.released("O1")
        self.must("mes", "batch-runs/B/create", order="O1", recipe="R", quantity="1", unit="EA")
        self.must("mes", "batch-runs/B/report-state", report="start", status="running", occurred_at=utc(at).isoformat())

    def end_run(self, at):
        self.must("mes", "batch-runs/B/report-production", report="P", batch="L", quantity="1", unit="EA")
        self.wait_for("batch-runs/B", materials_open=0)
        self.must("mes", "batch-runs/B/report-state", report="end", status="complete", occurred_at=utc(at).isoformat())
        self.must("qms", "batch-releases/L/start")

    def entries(self, what):
        record = self.cluster.get(f"/v1/plants/{self.plant}/batch-runs/B/record")
        return [entry for entry in record["entries"] if entry["entry"] == what]

    def expect_quarantine(self, reason):
        eventually(reason, lambda: (release := self.state("batch-releases/L"))["status"] == "quarantined" and reason in json.dumps(release))

    def expect_summary(self, start):
        """Of 72 for 10 s, 85 and 90 for 5 s each, a bad value for 10 s, 75 for 10 s, and no value from 40 s to the end at 100 s."""
        window = eventually("the window is recorded", lambda: self.entries("window"))[0]
        self.assertEqual([window[name] for name in ("minimum", "maximum", "mean", "samples", "excursions", "gaps")],
                         ["72", "90", "78.166667", "4", "1", "2"])

        def seconds(entry):
            return [(datetime.datetime.fromisoformat(entry[end]) - utc(start)).total_seconds() for end in ("from", "to")]

        self.assertEqual([(seconds(one), one["peak"]) for one in self.entries("excursion")], [([10, 20], "90")])
        self.assertEqual([seconds(one) for one in self.entries("gap")], [[20, 30], [40, 100]])
        self.expect_quarantine("Historian data is missing or bad")


class Connector(OneNode, unittest.TestCase):
    def test_trust_is_set_up_by_commands_whose_errors_name_the_remedy(self):
        self.assertIn("millrace certificate opcua", self.refused_settings("opcua", host="127.0.0.1"))
        file = self.line.directory / "second.der"
        self.assertEqual(millrace(self.cluster, "certificate", "opcua", "second", "--out", file).returncode, 0)
        self.assertIn("--replace", millrace(self.cluster, "certificate", "opcua", "second", "--out", file).stderr)
        self.add(identity="second", server_certificate=None, password="wrong")
        self.assertIn("not trusted yet. Run `millrace endpoint trust contract", self.cli("test", code=1))
        self.assertIn(f"--fingerprint {self.line.fingerprint()}", self.cli("trust", code=1))
        self.assertNotEqual(millrace(self.cluster, "endpoint", "trust", "contract", "--plant", self.plant, "--fingerprint", "0" * 64)
                            .returncode, 0)
        self.cli("trust", "--fingerprint", self.line.fingerprint(), "--export", exported := self.line.directory / "exported.der")
        self.assertEqual(exported.read_bytes(), file.read_bytes())
        self.assertIn("Trust Millrace's certificate there", self.cli("test", code=1))
        self.line.ask("trust", str(exported))
        self.assertIn("rejects the user", self.cli("test", code=1))
        for security, policy in (("sign_and_encrypt", "Aes256_Sha256_RsaPss"), ("sign_and_encrypt", "Basic256Sha256"), ("sign", None)):
            self.update(password="line", security=security, security_policy=policy)
            self.cli("test")
        self.update(security_policy="Aes128_Sha256_RsaOaep")
        self.assertIn("It offers: none with None", self.cli("test", code=1))
        self.update(security_policy=None, server_certificate="0" * 64)
        self.assertIn("certificate has changed", self.cli("test", code=1))
        self.update(security="none", username=None, password=None, server_certificate=None)
        self.cli("test")

    def test_browse(self):
        self.add()
        self.assertRegex(self.cli("browse"), rf"Line +object .*{NAMESPACE}Line ")
        nodes = {one["name"]: one for one in json.loads(self.cli("browse", NAMESPACE + "H9", "-o", "json"))["items"]}
        self.assertEqual(nodes["Good"], {"node": NAMESPACE + "H9.Good", "name": "Good", "class": "variable", "type": "UInt32",
                                         "access": "read write history", "value": 100})
        self.assertRegex(self.cli("browse", NAMESPACE + "Line"), r"BlockLot +method")
        unknown = self.cluster.command("ops", self.plant, "endpoints/contract/browse", {"node": "s=X"})
        self.assertIn("BadNodeIdUnknown", unknown.json["detail"])
        self.cli("trust")
        report = validate(self.traffic)
        self.assertEqual(report["findings"], [])
        for route in ("browse", "certificates"):
            self.assertIn("POST /v1/plants/{plant}/endpoints/{name}/" + route, report["operations"])

    def test_bad_settings(self):
        for problem, settings in {
            "DEVICE/METRIC=NODE": {"counters": "Good=ns=2;s=Good"},
            "is not DEVICE": {"counters": "P/Good=Press.Good"},
            "repeats P/Good": {"counters": "P/Good=i=1", "states": "Q/Good=i=2"},
            "inbound": {"counters": "P/Good=i=1"},
            "Set held_lots": {"mapping": MAPPING},
            "nothing proves who the server is": {"security": "none"},
            "SHA-256": {"server_certificate": "abc"},
            "must be PEM": {"identity": "wrong"},
            "into port and path": {"host": "opc.tcp://127.0.0.1"},
            "the system historian": {"history": True},
        }.items():
            self.assertIn(problem, self.refused_settings("opcua", **self.connection | settings))

    def test_values_keep_their_source_times_and_bad_ones_count_for_nothing(self):
        self.read("N")
        self.start_run("", self.set(Run="B"))
        good, temperature = f"{self.device}.Good", f"{self.device}.Temperature"
        times = self.line.ask("set", [[good, 105], [good, 900, None, "BadSensorFailure"], [temperature, 500, None, "UncertainSubNormal"],
                                      [good, 107], [temperature, 72.3], [f"{self.device}.Running", False]])
        self.expect_yield("O1", 7, confirmations=2)
        sample = eventually("the sample is recorded", lambda: self.entries("parameter"))
        self.assertEqual([(one["actual"], datetime.datetime.fromisoformat(one["at"])) for one in sample], [("72.3", utc(times[4]))])
        eventually("the machine is down", lambda: self.state(f"work-centers/{self.device}").get("downs"))
        filtered = f"/v1/messages?plant={self.plant}&outcome=filtered"
        eventually("the bad value is logged", lambda: "Good has the status BadSensorFailure" in json.dumps(self.cluster.get(filtered)))
        self.assertEqual(self.rejected(), [])

    def test_a_missing_or_unreadable_node_stops_the_input_until_it_is_corrected(self):
        self.read("H")
        for node, problem in (("Nothing", "BadNodeIdUnknown"), ("Line.Orders", "array or a structure")):
            self.update(values=f"X/Y={NAMESPACE}{node}")
            self.assertIn(problem, self.cli("test", code=1))
        eventually("the input fails", lambda: self.input().get("error"))
        self.count(5)
        self.update(values=None)
        self.expect_yield("O1", 5, confirmations=5)

    def test_without_history_a_count_that_spans_two_orders_is_kept_for_a_person(self):
        self.read("N")
        self.while_disconnected(lambda: (self.count(3), self.set(Order="O2"), self.count(4)))
        self.assertIn(f"{self.device}/Good", self.expect_rejected("gives no history")["reason"])
        self.expect_rejected("spans the orders")
        self.count(2)
        self.expect_yield("O2", 2)

    def test_a_history_that_has_dropped_the_start_is_a_gap(self):
        self.read("H")
        self.while_disconnected(lambda: self.line.ask("set", [[f"{self.device}.Good", 101 + step] for step in range(3_001)]))
        self.expect_rejected("does not cover that time")
        self.expect_yield("O1", 3_001, confirmations=1)

    def test_an_overflow_is_filled_from_history(self):
        self.read("H", queue_size=5)
        at = self.set(Good=101)
        self.line.ask("set", [[f"{self.device}.Good", 102 + step, at + 1 + step // 3] for step in range(59)])  # three share a time
        self.expect_yield("O1", 60, confirmations=60)
        self.assertEqual(self.rejected(), [])

    def test_an_overflow_without_history_is_reported(self):
        self.read("N", queue_size=5)
        self.line.ask("set", [[f"{self.device}.Good", 101 + step] for step in range(60)])
        self.expect_rejected("has dropped values")
        self.expect_yield("O1", 60)

    def test_a_silent_server_is_noticed(self):
        self.read("H")
        self.update(timeout_ms=3_000)
        self.count(1)
        self.expect_yield("O1", 1)
        self.line.process.send_signal(signal.SIGSTOP)
        try:
            eventually("the input fails", lambda: self.input().get("error"))
        finally:
            self.line.process.send_signal(signal.SIGCONT)
        self.update(timeout_ms=None)
        self.count(4)
        self.expect_yield("O1", 5, confirmations=5)

    def test_a_restart_with_other_namespace_numbers_is_reported_and_survived(self):
        self.read("H")
        self.line.options["namespaces"] = ["urn:acme:other"]
        self.while_disconnected(lambda: (self.count(3), self.line.kill(), self.line.start()))
        self.expect_rejected("the server has restarted")
        self.expect_yield("O1", 3, confirmations=3)
        self.count(2)
        self.expect_yield("O1", 5, confirmations=5)
        eventually("the input works", lambda: not self.input().get("error"))
        self.line.kill()
        try:
            self.assertIn("was lost", eventually("the input fails", lambda: self.input().get("error")))  # not a timeout
        finally:
            self.line.start()
        self.count(1)
        self.expect_yield("O1", 6)

    def test_a_hold_is_verified_and_placed_again_if_the_machine_loses_it(self):
        self.send()
        self.cli("test", "--allow-writes")
        self.assertNotIn("MILLRACE-TEST", self.line.held_lots())

        def proof():
            return {one["system"]: one["proof"] for one in self.must("qms", "holds/H/verify")["systems"]}["mes"]

        self.hold("H")
        self.wait_for("holds/H", status="enforced")
        eventually("the hold is verified", lambda: proof() == "verified")
        self.line.ask("perform", ["UnblockLot", self.name])
        eventually("the lapse is repaired", lambda: proof() == "verified" and self.state("holds/H").get("last_lapse"))
        self.assertEqual(self.state("holds/H")["last_lapse"]["system"], "mes")
        self.hold("H2")
        self.lift("H")
        self.wait_for("holds/H", status="released")
        self.assertIn(self.name, self.line.held_lots())
        self.lift("H2")
        self.wait_for("holds/H2", status="released")
        self.assertNotIn(self.name, self.line.held_lots())

    def test_a_lift_never_starts_the_machine(self):
        call = {"object": NAMESPACE + "Line", "method": NAMESPACE + "Line.Unhold", "arguments": [{"$from": "/data/batch"}]}
        self.send(**{LIFT: {"call": call}})
        self.hold("H")
        self.wait_for("holds/H", status="enforced")
        self.lift("H")
        self.dead_letter("must not start a machine")
        self.assertIn(self.name, self.line.held_lots())
        self.assertNotIn(["Unhold", self.name], self.line.ask("calls"))

    def test_a_call_without_effect_enforces_nothing(self):
        self.send(**{PLACE: {"call": {"object": NAMESPACE + "Line", "method": NAMESPACE + "Line.Forget", "arguments": [self.name]}}})
        self.hold("H")
        eventually("it is sent again", lambda: self.line.ask("calls").count(["Forget", self.name]) > 1)
        self.assertNotEqual(self.state("holds/H")["status"], "enforced")

    def test_orders_by_call_and_by_write(self):
        self.send()
        self.released("O1")
        self.wait_for("orders/O1", dispatch="dispatched")
        self.assertIn(["Dispatch", "O1", 9e12], self.line.ask("calls"))
        self.must("qms", "orders/O1/place-hold", hold="H", type="quality", reason="test")
        eventually("the order is held", lambda: self.line.ask("get", "Line.HeldOrders") == ["O1", ""])
        self.must("qms", "orders/O1/release-hold", hold="H", reason="test")
        eventually("the order is free", lambda: self.line.ask("get", "Line.HeldOrders") == ["", ""])
        writes = [{"node": f"{NAMESPACE}Line.{name}", "value": {"$from": f"/data/{name.lower()}"}} for name in ("Quantity", "Order")]
        self.update(mapping=self.deliveries(**{DISPATCH: {"write": writes}}))
        self.released("O2")
        self.dead_letter("is not a valid UInt16")
        self.must("erp", "orders/O3/create", material="M", quantity="500", unit="EA")
        self.must("erp", "orders/O3/release")
        self.wait_for("orders/O3", dispatch="dispatched")
        self.assertEqual([self.line.ask("get", f"Line.{name}") for name in ("Order", "Quantity")], ["O3", 500])


class Historian(OneNode, unittest.TestCase):
    system = "historian"

    def series(self, changes):
        """Start a run after all that the server has stored, and store values at these seconds from its start."""
        self.device = f"H{next(self.devices)}"
        start = self.set(Text="") + 100_000
        self.line.ask("set", [[f"{self.device}.Temperature", value, start + round(second * 1000), "Good" if good else "BadSensorFailure"]
                              for second, value, good in changes])
        self.add(history=True, tag_prefix=NAMESPACE, history_delay_s=0, history_gap_s=30)
        return start

    def test_excursions_and_gaps_keep_the_lot_in_quarantine(self):
        start = self.series(SERIES)
        self.start_run(f"{self.device}.Temperature", start)
        self.end_run(start + 100_000)
        self.expect_summary(start)

    def test_a_phase_with_good_data_passes_on_several_pages(self):
        start = self.series([(-1, 20, True)] + [(step / 100, 72 + 2 * (step % 2), True) for step in range(2_500)] + [(25.01, 20, True)])
        self.start_run(f"{self.device}.Temperature", start - 1_000)
        for status, at in (("running", start), ("completed", start + 25_000)):
            self.must("mes", "batch-runs/B/report-phase", report=status, phase="COOK", status=status, occurred_at=utc(at).isoformat())
        window = eventually("the window is recorded", lambda: self.entries("window"))[0]
        self.assertEqual([window[name] for name in ("minimum", "maximum", "mean", "samples")], ["72", "74", "73", "2500"])
        self.end_run(start + 60_000)
        self.must("mes", "batch-runs/B/close")
        self.wait_for("batch-releases/L", status="awaiting_signature")

    def test_a_tag_without_history_waits_for_a_person(self):
        start = self.series([])
        self.start_run("N0.Temperature", start)
        self.end_run(start + 1_000)
        letter = self.dead_letter("Cannot read the history of N0.Temperature")
        self.expect_quarantine("has not given the values of temperature")
        self.assertEqual(self.cluster.command("mes", self.plant, "batch-runs/B/close").json["code"], "batch_run.window_awaited")
        self.resolve(letter, "discard")
        self.expect_quarantine("Historian data is missing or bad")
        self.must("mes", "batch-runs/B/close")

    def test_sql_query(self):
        database, start = self.keep(Postgres()), 1_700_000_000_000
        rows = ", ".join(f"('TI-1', '{utc(start + second * 1000)}', {value}, {192 * good})" for second, value, good in SERIES)
        database.run("CREATE TABLE samples (tag text, at timestamptz, value float8, quality int); GRANT SELECT ON samples TO millrace;"
                     f"ALTER ROLE millrace SET timezone = 'Asia/Kolkata'; INSERT INTO samples VALUES {rows}")
        connection = {name: database.settings[name] for name in ("host", "port", "tls", "database", "username")}
        self.assertIn("three ?", self.refused_settings("sql", **connection, history_query="SELECT 1"))
        self.add_endpoint("sql", **connection, history_delay_s=1, history_gap_s=30, history_query=QUERY)
        self.cli("test")
        database.kill()
        self.start_run("TI-1", start)
        self.end_run(start + 100_000)
        self.expect_quarantine("has not given the values of temperature")
        database.start()
        self.expect_summary(start)

    def test_sql_query_through_odbc(self):
        database, start = self.keep(MariaDb()), 1_700_000_000_000
        rows = ", ".join(f"('TI-1', '{utc(start + second * 1000):%F %T}', {value}, {192 * good})" for second, value, good in SERIES)
        database.run(f"CREATE TABLE samples (tag text, at datetime(3), value double, quality int)$$ INSERT INTO samples VALUES {rows}")
        dsn = f"Driver=MariaDB Unicode;SERVER=127.0.0.1;PORT={database.port};DATABASE=mes;USER=millrace"
        self.assertEqual(self.cluster.request("POST", "/v1/secrets/dsn", {"value": dsn}).status, 200)
        self.add_endpoint("sql", odbc="dsn", history_delay_s=0, history_gap_s=30, history_query=QUERY)
        self.start_run("TI-1", start)
        self.end_run(start + 100_000)
        self.expect_summary(start)


@unittest.skipIf(ctypes.util.find_library("open62541") or os.path.exists("/usr/lib/millrace/open62541"), "open62541 is installed")
class WithoutTheLibrary(unittest.TestCase):
    def test_the_node_runs_and_says_that_the_connector_is_absent(self):
        with tempfile.TemporaryDirectory(dir=pathlib.Path(PROGRAM).parent) as folder:
            os.link(PROGRAM, program := f"{folder}/millrace")
            with Cluster(program=program) as cluster:
                cluster.commission("lyon")
                endpoint = {"name": "line", "system": "mes", "connector": "opcua", "settings": {"host": "127.0.0.1"}}
                self.assertIn("The opcua connector is absent", cluster.command("ops", "lyon", "endpoints", endpoint).body.decode())


if __name__ == "__main__":
    unittest.main()
