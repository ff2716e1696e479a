"""Endpoints as cluster state: the command line, secrets, node files and `cluster doctor`."""

import json
import pathlib
import tempfile
import unittest

from millrace_cluster import PROGRAM, ROOT, Cluster, Stub, eventually, run

BASE = "/v1/plants/hamburg/endpoints"
PREVIOUS = pathlib.Path(PROGRAM).with_name("millrace_previous")


def booking(_):
    return 200, {"document": "D-1"}


def endpoint(cluster, *arguments):
    return run("endpoint", *arguments, "--plant", "hamburg", "--url", cluster.url)


def add(cluster, name, url, *more):
    return endpoint(cluster, "add", name, "--system", "erp", "--connector", "rest", "--set", f"url={url}", *more)


def prepare(cluster):
    cluster.commission("hamburg")
    cluster.must("erp", "hamburg", "materials/M/define", {"revision": "A", "base_unit": "EA"})


def place_hold(cluster, hold):
    cluster.must("erp", "hamburg", f"batches/{hold}/receive", {"material": "M", "quantity": "1", "unit": "EA"})
    cluster.must("qms", "hamburg", f"batches/{hold}/place-hold", {"hold": hold, "type": "quality", "reason": "test"})


def enforced(cluster, hold):
    return cluster.state("hamburg", f"holds/{hold}").get("status") == "enforced"


def enforce(cluster, hold):
    place_hold(cluster, hold)
    eventually(f"{hold} is enforced", lambda: enforced(cluster, hold))


def holds_at(stub):
    return [request.json["data"]["hold"] for request in stub.requests if request.method == "POST"]


def doctor_says(cluster, text):
    def probe():
        got = run("cluster", "doctor", "--url", cluster.url)
        return got if text in got.stdout else None

    return eventually(f"the doctor says {text!r}", probe)


def write_secret(node, value):
    (node.data / "secrets").mkdir(exist_ok=True)
    (node.data / "secrets/erp-token").write_text(value + "\n")


def file_entry(url):
    return f'\n[[endpoints]]\nplant = "*"\nsystem = "erp"\nurl = "{url}"\n'


class OneNode(unittest.TestCase):
    def succeeds(self, process):
        self.assertEqual(process.returncode, 0, process.stdout + process.stderr)
        return process.stdout

    def test_changes_apply_to_the_next_delivery_and_are_kept(self):
        with Cluster() as cluster, Stub(booking) as old, Stub(booking) as new:
            prepare(cluster)
            self.succeeds(add(cluster, "sap", old.url, "--reason", "go-live"))
            enforce(cluster, "H-1")
            for _ in range(2):
                self.succeeds(endpoint(cluster, "update", "sap", "--set", f"url={new.url}", "--reason", "moved"))
            enforce(cluster, "H-2")
            self.assertEqual(cluster.live.stop(), 0)
            cluster.start()
            enforce(cluster, "H-3")
            self.assertRegex(self.succeeds(run("endpoint", "list", "--url", cluster.url)), r"hamburg +sap +erp +rest +out +2")
            self.succeeds(endpoint(cluster, "test", "sap"))
            preview = cluster.request("POST", "/v1/endpoints/hamburg/erp/preview", {"type": new.requests[0].json["type"]})
            self.assertEqual(preview.json["path"], "/inbox")
            self.succeeds(endpoint(cluster, "remove", "sap"))
            enforce(cluster, "H-4")
            self.assertEqual((holds_at(old), holds_at(new)), (["H-1"], ["H-2", "H-3"]))
            history = json.loads(self.succeeds(endpoint(cluster, "show", "sap", "--history", "-o", "json")))["items"]
            self.assertEqual([(v["version"], v["changed_by"], v["reason"]) for v in history],
                             [(1, "dev-ops", "go-live"), (2, "dev-ops", "moved")])
            self.assertIn("platform.endpoint.removed.v1", json.dumps(cluster.get("/v1/audit?plant=hamburg&actor=endpoint_set/all")))

    def test_bad_definitions_change_nothing(self):
        with Cluster() as cluster, Stub() as erp:
            prepare(cluster)
            good = {"name": "sap", "system": "erp", "connector": "rest", "settings": {"url": erp.url}}
            for field, value in [("name", "a/b"), ("name", "documents"), ("system", "sap"), ("connector", "fax"),
                                 ("direction", "in"), ("direction", "up"), ("settings", []), ("colour", "red")]:
                got = cluster.request("POST", BASE, good | {field: value})
                self.assertEqual((got.status, got.json["errors"][0]["pointer"]), (422, f"/{field}"))
            for name, value in [("ulr", "x"), ("batch", 0), ("batch", [1, 2]), ("token", "../identity"), ("mapping", "{"),
                                ("url", erp.url.replace("//", "//ann:pw@"))]:
                self.assertEqual(cluster.request("POST", BASE, good | {"settings": {"url": erp.url, name: value}}).status, 422, name)
            self.assertEqual(cluster.request("POST", BASE, good, "erp").status, 403)
            self.assertEqual(cluster.request("POST", BASE, good, headers={"Content-Encoding": "gzip"}).status, 415)
            self.assertEqual(cluster.request("DELETE", BASE + "/sap").json["code"], "endpoint.unknown")
            self.assertEqual(cluster.get(BASE)["items"], [])
            for _ in range(2):
                self.assertEqual(cluster.request("POST", BASE, good, headers={"Idempotency-Key": "k"}).status, 200)
            self.assertEqual(cluster.request("POST", BASE, good).json["code"], "endpoint_set.exists")
            self.assertEqual(cluster.request("POST", BASE, good | {"name": "b"}).json["code"], "endpoint_set.system_taken")
            self.assertEqual(cluster.request("PATCH", BASE + "/sap", {"version": 7}).status, 412)
            self.assertEqual(cluster.request("PUT", BASE + "/sap").headers["allow"], "GET, PATCH, DELETE")

    def test_a_secret_is_rotated_without_a_restart_and_never_stored(self):
        def check_token(request):
            given = request.headers["authorization"]
            return booking(request) if given == "Bearer hunter-new" else (401, {"error": f"{given} has expired"})

        with Cluster() as cluster, Stub(check_token) as erp:
            prepare(cluster)
            refused = add(cluster, "sap", erp.url, "--set", "token=hunter-typed")
            self.assertIn("NAME of a secret", refused.stderr)
            write_secret(cluster.live, "hunter-old")
            self.succeeds(add(cluster, "sap", erp.url, "--set", "token=erp-token"))
            place_hold(cluster, "H-1")
            doctor = doctor_says(cluster, "hamburg, endpoint sap: deliveries fail")
            self.assertEqual((doctor.returncode, endpoint(cluster, "test", "sap").returncode), (1, 1))
            write_secret(cluster.live, "hunter-new")
            eventually("the hold is enforced", lambda: enforced(cluster, "H-1"))
            doctor_says(cluster, "all is well")
            self.assertNotIn("hunter-", refused.stderr + doctor.stdout + endpoint(cluster, "show", "sap").stdout)
            cluster.live.stop()
            for path in cluster.directory.rglob("*"):
                if path.is_file() and path.name != "erp-token":
                    self.assertFalse(b"hunter-" in path.read_bytes(), path)

    def test_a_file_binding_lasts_until_it_is_removed(self):
        with Stub(booking) as erp, tempfile.NamedTemporaryFile("w") as token:
            print("from-file", file=token, flush=True)
            entry = file_entry(erp.url) + f'token_file = "{token.name}"\ntimeout_ms = 60000\n'
            with Cluster(settings=entry) as cluster:
                node = cluster.live
                prepare(cluster)
                enforce(cluster, "H-1")
                self.succeeds(endpoint(cluster, "test", "config-erp"))
                self.assertEqual({(r.method, r.headers["authorization"]) for r in erp.requests},
                                 {("POST", "Bearer from-file"), ("GET", "Bearer from-file")})
                eventually("the binding is replicated", lambda: cluster.get(BASE + "/config-erp"))
                self.assertIn("endpoint_set.in_node_file", endpoint(cluster, "remove", "config-erp").stderr)
                node.stop()
                node.config.write_text(node.config.read_text().replace(entry, ""))
                cluster.start()
                place_hold(cluster, "H-2")
                eventually("the delivery is queued", lambda: cluster.get(BASE + "/config-erp")["output"]["waiting"])
                doctor_says(cluster, "millrace endpoint remove config-erp --plant hamburg")
                self.succeeds(endpoint(cluster, "remove", "config-erp"))
                enforce(cluster, "H-3")
                self.assertFalse(enforced(cluster, "H-2"))
                doctor_says(cluster, "wait for erp, which has no endpoint")

    def test_a_quoted_idempotency_key_equals_the_bare_key(self):
        with Cluster() as cluster:
            prepare(cluster)
            for key in ("k", '"k"'):
                got = cluster.request("POST", "/v1/plants/hamburg/batches/B/receive", {"material": "M", "quantity": "1", "unit": "EA"},
                                      "erp", {"Idempotency-Key": key})
            self.assertEqual(got.headers.get("idempotent-replayed"), "true")

    def test_the_reference_page_is_current(self):
        self.assertEqual((ROOT / "docs/reference/connectors.md").read_text(), self.succeeds(run("connector", "list", "-o", "markdown")),
                         "run: millrace connector list -o markdown > docs/reference/connectors.md")
        self.assertIn("token (secret name)", self.succeeds(run("connector", "describe", "rest")))
        self.assertEqual(run("connector", "describe", "fax").returncode, 2)

    @unittest.skipUnless(PREVIOUS.exists(), "millrace_previous is not built")
    def test_nothing_new_is_journaled_before_the_upgrade(self):
        with Stub(booking) as erp, Cluster(settings=file_entry(erp.url), program=str(PREVIOUS)) as cluster:
            prepare(cluster)
            enforce(cluster, "H-1")
            self.assertEqual(holds_at(erp), ["H-1"])
            self.assertIn("endpoint_set.upgrade_needed", add(cluster, "sap", erp.url).stderr)
            self.assertEqual(cluster.command("ops", "hamburg", "endpoint-sets/all/remove", {"name": "x"}).status, 409)
            self.assertNotIn("endpoint_set", json.dumps(cluster.get("/v1/audit?plant=hamburg&limit=1000")))


class ThreeNodes(unittest.TestCase):
    def test_a_leader_without_the_file_entry_queues_the_delivery(self):
        cluster = Cluster(nodes=3)
        first, second, third = cluster.nodes
        with Stub(booking) as erp:
            first.config.write_text(first.config.read_text() + file_entry(erp.url))
            with cluster:
                prepare(cluster)
                self.assertEqual(doctor_says(cluster, "node 2: missing, node 3: missing").returncode, 1)
                first.kill()
                place_hold(cluster, "H-1")
                eventually("the leader has tried", lambda: "has no endpoint for erp" in json.dumps(cluster.get(BASE)))
                self.assertFalse(enforced(cluster, "H-1"))
                self.assertEqual(holds_at(erp), [])

                write_secret(second, "hunter-2")
                self.assertEqual(add(cluster, "sap", erp.url, "--set", "token=erp-token").returncode, 0)
                doctor_says(cluster, "node 3 lacks the secret erp-token")
                write_secret(third, "hunter-2")
                eventually("the hold is enforced", lambda: enforced(cluster, "H-1"))
                self.assertEqual(holds_at(erp), ["H-1"])
                self.assertEqual(cluster.get(BASE + "/config-erp")["replaced_by"], "sap")


if __name__ == "__main__":
    unittest.main()
