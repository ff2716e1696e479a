"""The shipped alerts and dashboard against promtool and a real Prometheus, and trace context from request to delivery."""

import json
import re
import shutil
import subprocess
import unittest
import urllib.parse
import urllib.request

from millrace_cluster import ROOT, Cluster, Stub, eventually, free_port, tied

CONFIG = ROOT / "config/monitoring"
RULES = (CONFIG / "alerts.yml").read_text()
FINDINGS = dict(re.findall(r'\{"(\w+)", "\w+", severity::\w+, "(\w+)"\}', (ROOT / "nodes/health/finding_table.hpp").read_text()))
# These findings have an alert on a metric of their own, which needs no examination.
DIRECT = {"replica_differs", "leader_fenced", "damage", "plant_quarantined", "actors_quarantined", "deliveries_failing", "dead_letters",
          "hold_unenforced"}
TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"
ONE = {"quantity": "1", "unit": "EA"}


class Rules(unittest.TestCase):
    def test_every_alert_has_a_runbook_and_passes_its_test(self):
        cases = ROOT / "tests/monitoring/alerts_test.yml"
        alerts = re.findall(r"- alert: (\w+)", RULES)
        self.assertEqual(re.findall(r"^## (\w+)", (ROOT / "docs/operations/runbooks.md").read_text(), re.M), alerts)
        self.assertEqual(re.findall(r"runbooks.md#(\w+)", RULES), [name.lower() for name in alerts])
        self.assertEqual(set(re.findall(r"alertname: (\w+)\n +exp_alerts", cases.read_text())), set(alerts))
        subprocess.run(["promtool", "test", "rules", cases], check=True)

    def test_every_finding_has_an_alert_and_is_documented(self):
        rules = {rule.split()[0]: rule for rule in RULES.split("- alert: ")[1:]}
        selected = {code: name for name, rule in rules.items()
                    for codes in re.findall(r'millrace_doctor_findings\{code=~?"(.*?)"', rule) for code in codes.split("|")}
        self.assertEqual(selected, {code: alert for code, alert in FINDINGS.items() if code not in DIRECT})
        self.assertLessEqual({FINDINGS[code] for code in DIRECT}, set(rules))
        manual = (ROOT / "docs/reference/findings.md").read_text()
        self.assertEqual([code for code in FINDINGS if f"`{code}`" not in manual], [])


class Live(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.erp = cls.enterClassContext(Stub())
        endpoint = f'[[endpoints]]\nplant = "*"\nsystem = "erp"\nadapter = "rest"\nurl = "{cls.erp.url}"\n'
        cls.cluster = cls.enterClassContext(Cluster(3, endpoint))
        for plant in "hamburg", "lyon":
            cls.cluster.commission(plant)
            cls.cluster.must("erp", plant, "materials/M/define", {"revision": "A", "base_unit": "EA"})

    def setUp(self):
        self.erp.respond = lambda _: (200, {})
        for node in self.cluster.nodes:
            if not node.running:
                node.start()
                node.wait_ready()

    def receive(self, lot):
        self.cluster.must("erp", "hamburg", f"batches/{lot}/receive", {"material": "M", "quantity": "5", "unit": "EA"})

    def hold(self, lot, headers=None):
        body = {"hold": lot, "type": "quality", "reason": "cracks"}
        got = self.cluster.request("POST", f"/v1/plants/hamburg/batches/{lot}/place-hold", body, "qms", headers)
        self.assertEqual(got.status, 200, got.body)
        return got.json

    def deliveries(self, hold):
        return [r for r in self.erp.requests if r.json["data"].get("hold") == hold]

    def start_prometheus(self):
        directory, address = self.cluster.directory, f"127.0.0.1:{free_port()}"
        targets = json.dumps([f"127.0.0.1:{node.port}" for node in self.cluster.nodes])
        text, replaced = re.subn(r"targets: .*", f"targets: {targets}", (CONFIG / "prometheus.yml").read_text())
        self.assertEqual(replaced, 1)
        (directory / "prometheus.yml").write_text(text.replace("15s", "2s"))
        shutil.copy(CONFIG / "alerts.yml", directory)
        server = subprocess.Popen(tied("prometheus", f"--config.file={directory}/prometheus.yml", "--log.level=error",
                                       f"--storage.tsdb.path={directory}/tsdb", f"--web.listen-address={address}"))
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def query(expression):
            for name, value in ("$job", "millrace"), ("$plant", ".*"), ("$__rate_interval", "5m"):
                expression = expression.replace(name, value)
            try:
                with opener.open(f"http://{address}/api/v1/query?query={urllib.parse.quote(expression)}") as response:
                    return json.load(response)["data"]["result"]
            except OSError as error:
                self.assertNotIn(getattr(error, "code", 0), (400, 422), expression)
                return []

        return query

    def test_prometheus_serves_every_panel_and_sees_real_faults(self):
        query = self.start_prometheus()
        self.erp.respond = lambda r: (422, {"error": "locked"}) if r.json["data"].get("hold") == "DEAD" else (200, {})
        self.receive("DEAD")
        self.hold("DEAD")
        subprocess.run(["promtool", "check", "metrics"], input=self.cluster.request("GET", "/metrics").body, check=True)
        dashboard = json.loads((CONFIG / "dashboard.json").read_text())
        panels = {panel["title"]: [target["expr"] for target in panel.get("targets", [])] for panel in dashboard["panels"]}
        for expression in sum(panels.values(), []) + re.findall(r"millrace_\w+(?:\{sla.*?\})?", RULES):
            eventually(f"{expression} has data", lambda: query(expression))
        for variable in dashboard["templating"]["list"][1:]:
            selector, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
            eventually(f"{label} has values", lambda: any(label in row["metric"] for row in query(selector)))

        def expect(panel, value):
            eventually(f"{panel} is {value}", lambda: [row["value"][1] for row in query(panels[panel][0])] == [value])

        def alerts():
            return {row["metric"]["alertname"].removeprefix("Millrace") for row in query("ALERTS")}

        self.assertEqual({row["metric"]["code"] for row in query("millrace_doctor_findings")}, set(FINDINGS))
        expect("Dead letters", "1")  # each of the three nodes reports it
        expect("Plants without a leader", "0")
        self.cluster.nodes[2].kill()
        pending = {"DeadLetters", "NodeDown", "VoterDown", "RedundancyLost", "BackupOverdue"}
        eventually("the alerts are pending", lambda: alerts() >= pending)
        self.cluster.nodes[1].kill()
        expect("Plants without a leader", "2")
        eventually("the outage is seen", lambda: "PlantUnavailable" in alerts())

    def test_a_trace_reaches_other_plants_and_survives_the_leader(self):
        self.receive("T")
        self.cluster.must("erp", "hamburg", "batches/T/transfer-plant", {"posting": "P", "plant": "lyon", **ONE})
        self.erp.respond = lambda _: (503, {})
        headers = {"traceparent": TRACE, "tracestate": "a=1, b=2", "Correlation-Id": "mine", "Idempotency-Key": "traced"}
        self.assertEqual(self.hold("T", headers)["correlation"], "mine")
        eventually("it was attempted", lambda: self.deliveries("T"))
        self.cluster.leader("hamburg").kill()
        self.erp.respond = lambda _: (200, {})
        eventually("it is enforced", lambda: self.cluster.state("hamburg", "holds/T").get("status") == "enforced")
        self.assertEqual({r.json["plant"] for r in self.deliveries("T")}, {"hamburg", "lyon"})
        for request in self.deliveries("T"):
            self.assertRegex(request.headers["traceparent"], f"^{TRACE[:36]}(?!{TRACE[36:52]})[0-9a-f]{{16}}-00$")
            self.assertEqual((request.headers["tracestate"], request.headers["correlation-id"]), ("a=1, b=2", "mine"))
        self.assertEqual(self.hold("T", headers)["correlation"], "mine")
        self.assertIn("acknowledged", [hop["what"] for hop in self.cluster.get("/v1/transactions/mine")["hops"]])
        self.assertEqual({e["correlationid"] for e in self.cluster.get("/v1/events?correlation=mine")["items"]}, {"mine"})

    def test_an_invalid_traceparent_starts_a_new_trace(self):
        cases = {TRACE.upper(): False, "ff" + TRACE[2:]: False, TRACE + "-x": False, TRACE[:36] + "0" * 16 + "-01": False,
                 "01" + TRACE[2:] + "-future": True}
        for number, (header, kept) in enumerate(cases.items()):
            self.receive(f"I{number}")
            self.hold(f"I{number}", {"traceparent": header, "tracestate": "a=1,b=" + "x" * 600})
            sent = eventually("it is delivered", lambda: self.deliveries(f"I{number}"))[0].headers
            self.assertRegex(sent["traceparent"], "^00-[0-9a-f]{32}-[0-9a-f]{16}-0[01]$")
            self.assertEqual((TRACE[:36] in sent["traceparent"], sent.get("tracestate")), (kept, "a=1" if kept else None))


if __name__ == "__main__":
    unittest.main()
