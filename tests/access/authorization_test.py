"""Every operation of the OpenAPI document with no token, another plant's token and a read-only token.

The exceptions are listed here, not read from the route table, so that a wrong declaration fails.
tests/nodes/client_port_test.cpp does the same for every command on the native port.
"""

import base64
import hashlib
import itertools
import json
import re
import unittest
import urllib.parse

from access_tools import call, connect, exchange, open_stream, read_until, stock_plant, token_entry
from millrace_cluster import ROOT, Cluster, Stub, eventually
from native_client import send_native

SYSTEMS = ["erp", "mes", "qms", "wms", "tms", "cmms", "plm", "sqm", "aps", "historian", "ops"]
PUBLIC = {"/healthz", "/readyz", "/metrics", "/openapi.json", "/asyncapi.json", "/v1/auth", "/v1/cluster/join"}
READING_POSTS = ("/check-release", "/rules/dry-run", "/preview", "/replay")
SCOPE_VIEWS = ("/views/recall", "/views/hold-preview", "/views/trace-records")  # a POST carries a long scope
READING_POSTS += SCOPE_VIEWS
READING_POSTS += ("/cluster/cut", "/cluster/backups", "/cluster/backups/{id}", "/cluster/last-backup")  # the steps of a backup
PLANT_IN_BODY = {"/v1/rules": {"level": "plant", "plant": "lyon"}, "/v1/rules/dry-run": {"plant": "lyon"},
                 "/v1/recall-drills": {"plant": "lyon", "batch": "SECRET"}}
SECRET = "SECRET"  # occurs only in lyon's data
QUERY = {"supplier_lot": "SL", "material": "M", "q": "SECRE", "level": "enterprise"}

# Commands in which a node records its own work.
RUNTIME = {"endpoint-inputs": ["settle", "settle-all", "store-content", "move-cursor", "report-failure", "look-up"],
           "endpoint-sets": ["report-node"], "branches": ["report"], "ownerships": ["note-violation"], "plants": ["adopt-rules"],
           "holds": ["report-doubts"], "supplier-containments": ["report-doubts"], "service-levels": ["raise-alert", "clear-alert"]}
# Every other command of a platform kind that `ops` owns alone. Before you add one, check what a plant's operator can do with it.
OPERATOR_COMMANDS = {
    "branch": "resolve", "endpoint_set": "put remove unbind abandon", "ownership": "delegate end-delegation", "rule_set": "set",
    "erp_migration": "plan set-terms begin-dual-run cut-over roll-back complete cancel retire-interface",
    "onboarding": "begin record-checks waive-check enter-stage", "service_level": "define withdraw",
    "plant": "commission activate pause resume retire describe bind-system unbind-system report-cut-off report-reconnected set-time-back"}


def fill(cluster, plant, name):
    """A held lot, an order, two exceptions and a dead letter."""
    stock_plant(cluster, plant, name)
    cluster.must("erp", plant, f"orders/{name}/create", {"material": "M", "quantity": "1", "unit": "EA"})
    hold = {"hold": name, "type": "quality", "reason": name}
    cluster.request("POST", f"/v1/plants/{plant}/batches/{name}/place-hold", hold, "qms", {"Correlation-Id": "shared"})
    for order in ("A", name + "-2"):
        report = {"confirmation": name, "operation": "1", "yield": "1", "unit": "EA"}
        cluster.command("mes", plant, f"orders/{order}/confirm-operation", report)
    eventually("there is a dead letter", lambda: cluster.get(f"/v1/deadletters?plant={plant}")["items"])


class Authorization(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        erp = cls.enterClassContext(Stub(lambda _: (422, {})))
        settings = token_entry("hamburg", systems=SYSTEMS, plants=["hamburg"]) + token_entry("reader", systems=SYSTEMS, read_only=True)
        settings += token_entry("both", read_only=True, plants=["hamburg", "lyon"]) + token_entry("no-ops", systems=SYSTEMS[:-1])
        cls.cluster = cls.enterClassContext(Cluster(settings=settings + f'[[endpoints]]\nsystem = "erp"\nurl = "{erp.url}"\n'))
        fill(cls.cluster, "hamburg", "OWN")
        fill(cls.cluster, "lyon", SECRET)
        paths = cls.cluster.get("/openapi.json")["paths"]
        cls.operations = [(method.upper(), path, operation) for path, item in paths.items() for method, operation in item.items()
                          if method != "parameters" and path not in PUBLIC]
        assert len(cls.operations) > 300

    def setUp(self):
        self.connection = connect(self.cluster.live)
        self.addCleanup(self.connection.close)

    def get(self, token, path):
        return exchange(self.connection, token, "GET", path)

    def at_lyon(self, token, method, path, query="plant=lyon"):
        values = {"plant": "lyon", "system": "erp", "correlation": "shared", "id": SECRET if "{plant}" in path else "lyon~1"}
        target = re.sub(r"\{(\w+)\}", lambda name: values.get(name[1], "1"), path)
        return exchange(self.connection, token, method, f"{target}?{query}", None if method == "GET" else PLANT_IN_BODY.get(path, {}))

    def assert_all(self, token, code, selected, **options):
        tried = [(method, path, self.at_lyon(token, method, path, **options)) for method, path, op in self.operations
                 if selected(method, path, op)]
        self.assertTrue(tried)
        self.assertEqual([(method, path, got.status) for method, path, got in tried if f'"code":"{code}'.encode() not in got.body], [])

    def test_no_token(self):
        for token in (None, "unknown"):
            self.assert_all(token, "auth.", lambda *_: True)

    def test_another_plants_token(self):
        self.assert_all("hamburg", "command.not_authorised", lambda method, path, op: op["x-plant-scope"] != "none")
        self.assert_all("hamburg", "command.not_authorised",
                        lambda method, path, op: method != "GET" and not path.endswith(SCOPE_VIEWS) or "{plant}" in path, query="")

    def test_read_only_token(self):
        self.assert_all("reader", "command.not_authorised", lambda method, path, op: method != "GET" and not path.endswith(READING_POSTS))
        denied = [path for method, path, op in self.operations if method == "GET" and self.at_lyon("reader", method, path).status == 403]
        self.assertEqual([path for path in denied if not re.search(r"/backups|/endpoint-inputs/\{id\}/", path)], [])

    def test_operator_routes_need_ops(self):
        self.assert_all("no-ops", "command.not_authorised", lambda method, path, op: op["x-access"].startswith("operator"))

    def test_no_cross_plant_read_shows_another_plant(self):
        shown = {"reader": [], "hamburg": []}
        for method, path, operation in self.operations:
            if method != "GET" or "{plant}" in path or "{id}" in path:
                continue
            query = {p["name"]: QUERY[p["name"]] for p in operation.get("parameters", []) if p.get("required") and p["name"] in QUERY}
            for token, paths in shown.items():
                body = self.at_lyon(token, method, path, urllib.parse.urlencode(query)).body.decode("latin-1")
                if re.search(f"{SECRET}|lyon(?! is outside)", body):
                    paths.append(path)
        self.assertGreater(len(shown["reader"]), 12)
        self.assertEqual(shown["hamburg"], [])

    def test_own_data_stays_visible(self):
        for path in ("batches", "events", "export", "exceptions", "deadletters", "views/hold-board", "transactions/shared"):
            self.assertIn(b"OWN", self.get("hamburg", "/v1/" + path).body, path)
        self.assertTrue(self.get("hamburg", "/v1/transactions/shared").json["partial"])
        self.assertNotIn("partial", self.get("both", "/v1/transactions/shared").json)

    def test_paging_over_several_plants_loses_nothing(self):
        for name in ("exceptions", "deadletters"):
            expected = {item["id"] for item in self.get("reader", f"/v1/{name}").json["items"]}
            seen, cursor = set(), ""
            while cursor is not None:
                page = self.get("both", f"/v1/{name}?limit=1&cursor={urllib.parse.quote(cursor)}").json
                seen |= {item["id"] for item in page["items"]}
                cursor = page["next"]
            self.assertLessEqual(expected, seen)

    def test_another_plant_named_indirectly(self):
        letter = self.cluster.get("/v1/deadletters?plant=lyon")["items"][0]["id"]
        self.assertEqual(call(self.cluster.live, "hamburg", "/v1/endpoints/hamburg/erp/preview", {"deadletter": letter}).status, 404)
        self.assertEqual(exchange(self.connection, "hamburg", "PUT", "/v1/rules", {"level": "enterprise"}).status, 403)
        bulk = [{"address": f"lyon/batch/{SECRET}", "command": "release-hold", "body": {"hold": SECRET, "reason": "x"}}]
        self.assertEqual(call(self.cluster.live, "hamburg", "/v1/plants/hamburg/commands", bulk).json["results"][0]["status"], 404)
        cursor = urllib.parse.quote(self.get("reader", "/v1/events?limit=1").json["next"])
        for path in ("/v1/export?plant=hamburg,lyon", f"/v1/export?from={cursor}", f"/v1/events?limit=1000&after={cursor}"):
            self.assertNotIn(SECRET.encode(), self.get("hamburg", path).body, path)

    def test_a_live_stream_leaves_other_plants_out(self):
        with open_stream(self.cluster.live, "hamburg") as stream:
            stock_plant(self.cluster, "turin", SECRET)
            for plant, name in (("lyon", SECRET), ("hamburg", "LAST")):
                self.cluster.must("erp", plant, f"materials/{name}/define", {"revision": "A", "base_unit": "EA"})
            self.assertNotIn(SECRET.encode(), read_until(stream, b"LAST"))


class SideDoors(unittest.TestCase):
    """Data that one route denies to a client must not reach it through any other route, with any combination of parameters."""

    DIGEST = hashlib.sha256(b"digest").hexdigest()
    VALUES = {"level": ["enterprise", "region", "plant"], "region": ["local"], "history": ["true"], "supplier_lot": ["SL"],
              "material": ["M"], "q": ["H", "all"], "direction": ["down"], "correlation": ["shared"]}

    @classmethod
    def setUpClass(cls):
        erp = cls.enterClassContext(Stub(lambda _: (422, {"detail": f"{SECRET}-ERROR"})))
        settings = token_entry("hamburg", systems=SYSTEMS, plants=["hamburg"]) + token_entry("no-ops", systems=SYSTEMS[:-1])
        settings += token_entry("enterprise", systems=SYSTEMS, plants=["enterprise"])
        settings += f'[[endpoints]]\nsystem = "erp"\nplant = "lyon"\nurl = "{erp.url}"\n'
        cluster = cls.cluster = cls.enterClassContext(Cluster(settings=settings))
        stock_plant(cluster, "hamburg")
        stock_plant(cluster, "lyon", "L")
        shared = {"Correlation-Id": "shared"}
        client = {"name": "HIDDEN-CLIENT", "read_only": True, "sha256": cls.DIGEST}
        assert cluster.request("POST", "/v1/clients", client, headers=shared).status == 200
        for level in {"level": "enterprise"}, {"level": "region", "region": "local"}:
            rules = level | {"rules": {"approval.release_hold": "yes"}, "reason": f"{SECRET}-RULES"}
            assert cluster.request("PUT", "/v1/rules", rules, headers=shared).status == 200
        cluster.must("erp", "hamburg", "batches/B/transfer-plant", {"posting": "P", "plant": "lyon", "quantity": "5", "unit": "EA"})
        eventually("the lot has arrived", lambda: cluster.state("lyon", "batches/B"))
        for plant, name in ("lyon", SECRET), ("hamburg", "OWN"):
            departure = {"report": "R", "customer": f"{name}-CUSTOMER", "lines": [{"batch": "B", "quantity": "1", "unit": "EA"}]}
            cluster.must("wms", plant, f"shipments/{name}-SHIPMENT/report-departure", departure)
        cluster.request("POST", "/v1/plants/hamburg/batches/B/place-hold", {"hold": "H", "type": "quality", "reason": "x"}, "qms", shared)
        eventually("the hold knows lyon's customer and error",
                   lambda: all(f"{SECRET}-{what}" in json.dumps(cluster.state("hamburg", "holds/H")) for what in ("CUSTOMER", "ERROR")))
        cls.paths = cluster.get("/openapi.json")["paths"]

    def targets(self, plant):
        """Every read operation, for each actor id of interest and each combination of the parameters that select data."""
        for path, item in self.paths.items():
            if "get" not in item or path in PUBLIC:
                continue
            names = [p["name"] for p in item["get"].get("parameters", []) if p.get("in") == "query"]
            choices = [[(name, value) for value in values] + [None]
                       for name, values in (self.VALUES | {"plant": [plant]}).items() if name in names]
            for actor, chosen in itertools.product(("all", "H", "B", "enterprise"), itertools.product(*choices)):
                values = {"plant": plant, "id": actor, "correlation": "shared", "system": "erp"}
                query = [pair for pair in chosen if pair] + [("limit", "1000")] * ("limit" in names)
                yield re.sub(r"\{(\w+)\}", lambda name: values.get(name[1], "1"), path) + "?" + urllib.parse.urlencode(query)

    def showing(self, token, plant, pattern):
        connection = connect(self.cluster.live)
        self.addCleanup(connection.close)
        bodies = {target: exchange(connection, token, "GET", target).body.decode("latin-1") for target in set(self.targets(plant))}
        return sorted(target for target, body in bodies.items() if re.search(pattern, body))

    def streamed(self, token, plant):
        self.cluster.must("erp", plant, f"materials/END-{token}/define", {"revision": "A", "base_unit": "EA"})
        with open_stream(self.cluster.live, token) as stream:
            return read_until(stream, f"END-{token}".encode()).decode()

    def test_clients_are_shown_to_operators_of_every_plant_only(self):
        pattern = f"HIDDEN-CLIENT|{self.DIGEST}"
        self.assertGreater(len(self.showing("dev-ops", "enterprise", pattern)), 8)
        for token in "no-ops", "enterprise":
            self.assertEqual(self.showing(token, "enterprise", pattern), [], token)
            self.assertNotRegex(self.streamed(token, "enterprise"), pattern)

    def test_a_filtered_audit_export_withholds_the_clients_instead_of_failing(self):
        def export(query):
            return call(self.cluster.live, "enterprise", f"/v1/audit/entries?plant=enterprise{query}")

        self.assertEqual(export("").status, 403)
        filtered = export("&actor=rule_set/enterprise")
        self.assertEqual(filtered.status, 200)
        payloads = b"".join(base64.b64decode(entry.get("payload", "")) for entry in filtered.json["entries"])
        self.assertIn(f"{SECRET}-RULES".encode(), payloads)
        self.assertNotIn(b"HIDDEN-CLIENT", payloads + filtered.body)
        self.assertNotIn(b"HIDDEN-CLIENT", export("&actor=client_set/all").body)

    def test_nothing_of_another_plant_is_shown(self):
        for what in "RULES", "CUSTOMER", "ERROR":
            self.assertGreater(len(self.showing("dev-ops", "hamburg", f"{SECRET}-{what}")), 2, what)
        # An audit export proves the journal's bytes, so it cannot leave anything out.
        self.assertEqual({target.partition("?")[0] for target in self.showing("hamburg", "hamburg", SECRET)}, {"/v1/audit/entries"})
        self.assertNotIn(SECRET, self.streamed("hamburg", "hamburg"))

    def test_a_hold_keeps_its_own_details_and_counts_the_others(self):
        hold = call(self.cluster.live, "hamburg", "/v1/plants/hamburg/holds/H").json["state"]
        self.assertEqual({(one.get("plant"), one.get("customer"), one["quantity"]) for one in hold["escaped"]},
                         {(None, "OWN-CUSTOMER", "1"), ("lyon", None, "1")})
        self.assertIn("erp for batch/B at lyon", hold["waits_for"])

    def test_conflicts_need_ops_on_every_route(self):
        for path in "plants/hamburg/conflicts", "plants/hamburg/branches", "plants/hamburg/branches/1/conflicts", "branches":
            self.assertEqual(call(self.cluster.live, "no-ops", f"/v1/{path}").status, 403, path)

    def test_no_client_sends_a_runtime_command(self):
        node = self.cluster.live
        for token, (collection, commands) in itertools.product(("hamburg", "dev-ops"), RUNTIME.items()):
            for command in commands:
                single = call(node, token, f"/v1/plants/hamburg/{collection}/hamburg/{command}", {})
                bulk = call(node, token, "/v1/plants/hamburg/commands", [{"address": f"{collection}/hamburg", "command": command}])
                self.assertEqual([single.json["code"], bulk.json["results"][0]["problem"]["code"]], ["command.not_authorised"] * 2, command)
        self.assertEqual(call(node, "dev-ops", "/v1/plants/hamburg/adopt-rules", {}).status, 403)
        self.assertEqual(send_native(node, "dev-ops", "hamburg/endpoint_input/erp", "MoveCursor", {"cursor": "x"})["status"], 403)

    def test_every_operator_command_has_been_reviewed(self):
        kinds = {path.stem for path in ROOT.glob("schemas/platform/*.fbs")}
        public = {item["post"]["operationId"] for item in self.paths.values() if item.get("post", {}).get("x-owner") == "ops"}
        self.assertEqual({name for name in public if name.partition(".")[0] in kinds},
                         {f"{kind}.{command}" for kind, commands in OPERATOR_COMMANDS.items() for command in commands.split()})


class Traceability(unittest.TestCase):
    def test_a_trace_cut_short_by_rights_is_incomplete(self):
        with Cluster(settings=token_entry("hamburg", read_only=True, plants=["hamburg"])) as cluster:
            stock_plant(cluster, "hamburg")
            stock_plant(cluster, "lyon", SECRET)

            def assert_cut(path):
                eventually("the full trace is complete", lambda: cluster.get(path)["complete"] and "lyon" in json.dumps(cluster.get(path)))
                got = cluster.request("GET", path, headers={"Authorization": "Bearer hamburg"})
                self.assertEqual((got.json["complete"], got.json["incomplete"]), (False, ["plant lyon is outside this client's rights"]))
                self.assertNotIn(SECRET.encode(), got.body)

            assert_cut("/v1/views/recall?supplier_lot=SL")
            cluster.must("erp", "hamburg", "batches/B/transfer-plant", {"posting": "P", "plant": "lyon", "quantity": "5", "unit": "EA"})
            assert_cut("/v1/views/recall?supplier_lot=SL&plant=hamburg")
            assert_cut("/v1/plants/hamburg/batches/B/genealogy?direction=down")


if __name__ == "__main__":
    unittest.main()
