"""Endpoints as cluster state: the command line, secrets, node files and `cluster doctor`."""

import json
import tempfile
import unittest

from millrace_cluster import LEVEL_1, ROOT, Cluster, Stub, eventually, run

BASE = "/v1/plants/hamburg/endpoints"
ONE = {"quantity": "1", "unit": "EA"}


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


def first_sent(stub):
    """Without the open holds that a change between an entry and an endpoint repeats."""
    return [request for request in stub.requests if not request.json["data"].get("again")]


def holds_at(stub):
    return [request.json["data"]["hold"] for request in stub.requests if request.method == "POST"]


def doctor_says(cluster, text):
    def probe():
        got = run("cluster", "doctor", "--url", cluster.url)
        return got if text in got.stdout else None

    return eventually(f"the doctor says {text!r}", probe)


def doctor_finds_no_fault(cluster):
    eventually("the doctor exits with 0", lambda: run("cluster", "doctor", "--url", cluster.url).returncode == 0)


def write_secret(node, value):
    (node.data / "secrets").mkdir(exist_ok=True)
    (node.data / "secrets/erp-token").write_text(value + "\n")


def file_entry(url):
    return f'\n[[endpoints]]\nplant = "*"\nsystem = "erp"\nurl = "{url}"\n'


class OneNode(unittest.TestCase):
    def succeeds(self, process):
        self.assertEqual(process.returncode, 0, process.stdout + process.stderr)
        return process.stdout

    def assert_no_secret_is_stored(self, cluster, directory):
        cluster.live.stop()
        for path in directory.rglob("*"):
            if path.is_file() and path.parent.name != "secrets":
                self.assertFalse(b"hunter-" in path.read_bytes(), path)

    def test_changes_apply_to_the_next_delivery_and_are_kept(self):
        with Cluster() as cluster, Stub(booking) as old, Stub(booking) as new:
            prepare(cluster)
            self.succeeds(add(cluster, "sap", old.url, "--reason", "go-live"))
            enforce(cluster, "H-1")
            for _ in range(2):
                self.succeeds(endpoint(cluster, "update", "sap", "--set", f"url={new.url}", "--reason", "moved"))
            eventually("the new address has the open hold", lambda: holds_at(new) and enforced(cluster, "H-1"))
            eventually("that is recorded", lambda: cluster.state("hamburg", "endpoint-inputs/(open%20holds)").get("cursor"))
            enforce(cluster, "H-2")
            self.assertEqual(cluster.live.stop(), 0)
            cluster.start()
            enforce(cluster, "H-3")
            self.assertRegex(self.succeeds(run("endpoint", "list", "--url", cluster.url)), r"hamburg +sap +erp +rest +out +2")
            self.succeeds(endpoint(cluster, "test", "sap"))
            preview = cluster.request("POST", "/v1/endpoints/hamburg/erp/preview", {"type": new.requests[0].json["type"]})
            self.assertEqual(preview.json["path"], "/inbox")
            self.succeeds(endpoint(cluster, "remove", "sap"))
            cluster.must("ops", "hamburg", "endpoint-sets/all/abandon", {"system": "erp", "reason": "retired"})
            enforce(cluster, "H-4")
            self.assertEqual((holds_at(old), holds_at(new)), (["H-1"], ["H-1", "H-2", "H-3"]))
            history = json.loads(self.succeeds(endpoint(cluster, "show", "sap", "--history", "-o", "json")))["items"]
            self.assertEqual([(v["version"], v["changed_by"], v["reason"]) for v in history],
                             [(1, "dev-ops", "go-live"), (2, "dev-ops", "moved")])
            self.assertIn("platform.endpoint.removed.v1",
                          json.dumps(cluster.get("/v1/audit?plant=hamburg&actor=endpoint_set/all")))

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
                self.assertEqual(cluster.request("POST", BASE, good | {"settings": {"url": erp.url, name: value}}).status, 422,
                                 name)
            self.assertEqual(cluster.request("POST", BASE, good, "erp").status, 403)
            self.assertEqual(cluster.request("POST", BASE, good, headers={"Content-Encoding": "gzip"}).status, 415)
            self.assertEqual(cluster.request("DELETE", BASE + "/sap").json["code"], "endpoint.unknown")
            self.assertEqual(cluster.get(BASE)["items"], [])
            for _ in range(2):
                self.assertEqual(cluster.request("POST", BASE, good, headers={"Idempotency-Key": "k"}).status, 200)
            self.assertEqual(cluster.request("POST", BASE, good).json["code"], "endpoint_set.exists")
            self.assertEqual(cluster.request("POST", BASE, good | {"name": "b"}).json["code"], "endpoint_set.system_taken")
            self.assertEqual(cluster.request("PATCH", BASE + "/sap", {"version": 7}).status, 412)
            self.assertEqual(cluster.request("PUT", BASE + "/sap").headers["allow"], "DELETE, GET, HEAD, PATCH")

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
            doctor_finds_no_fault(cluster)
            self.assertNotIn("hunter-", refused.stderr + doctor.stdout + endpoint(cluster, "show", "sap").stdout)
            self.assert_no_secret_is_stored(cluster, cluster.directory)

    def test_a_system_whose_last_file_entry_is_deleted_is_expected_until_it_is_abandoned(self):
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
                doctor_says(cluster, "nothing has been sent to erp")
                eventually("H-1 waits for the ERP", lambda: not enforced(cluster, "H-1"))
                cluster.must("ops", "hamburg", "endpoint-sets/all/abandon", {"system": "erp", "reason": "retired"})
                enforce(cluster, "H-2")
                self.assertIsNone(cluster.get(BASE + "/config-erp"))
                self.assertEqual(holds_at(erp), ["H-1"])
                doctor_finds_no_fault(cluster)

    def test_deliveries_of_a_removed_endpoint_can_be_abandoned(self):
        with Cluster() as cluster, Stub(lambda _: (503, {})) as erp:
            def abandon():
                return cluster.command("ops", "hamburg", "endpoint-sets/all/abandon", {"system": "erp", "reason": "retired"})

            def dead_letters():
                return cluster.get("/v1/deadletters?plant=hamburg")["items"]

            prepare(cluster)
            self.succeeds(add(cluster, "sap", erp.url))
            place_hold(cluster, "H-1")
            place_hold(cluster, "H-2")
            eventually("both are queued", lambda: cluster.get(BASE + "/sap")["output"]["waiting"] == 2)
            self.assertEqual(abandon().json["code"], "endpoint_set.still_bound")
            self.succeeds(endpoint(cluster, "remove", "sap"))
            doctor_says(cluster, "POST /v1/plants/hamburg/endpoint-sets/all/abandon")
            self.assertEqual(abandon().status, 200)
            eventually("both are dead letters", lambda: len(dead_letters()) == 2)
            letters = {letter["body"]["hold"]: "/v1/deadletters/" + letter["id"] for letter in dead_letters()}
            self.assertEqual(cluster.request("POST", letters["H-1"] + "/discard", {}).status, 200)
            self.assertEqual([cluster.state("hamburg", f"holds/{hold}")["not_notified"][0] for hold in letters], ["erp", "erp"])
            erp.respond = booking
            self.succeeds(add(cluster, "sap", erp.url))
            self.assertFalse(cluster.state("hamburg", "endpoint-sets/all").get("abandoned"))
            self.assertEqual(cluster.request("POST", letters["H-2"] + "/retry", {}).status, 200)
            eventually("H-2 is enforced", lambda: enforced(cluster, "H-2"))

    def test_credentials_in_headers_and_urls_are_never_stored(self):
        def echo(request):
            return 422, {"error": f"{request.headers['x-api-key']} may not use {request.path}"}

        with Cluster() as cluster, Stub(echo) as erp:
            def add_with(**settings):
                return cluster.request("POST", BASE, {"name": "sap", "system": "erp", "connector": "rest", "settings": settings})

            prepare(cluster)
            for name, value in [("headers", "Authorization: Bearer hunter-1"),
                                ("headers", ["Accept: */*", "X-API-Key: hunter-1"]),
                                ("url", erp.url + "/?sap-client=100&sap-password=hunter-1"), ("check_path", "/?token=hunter-1"),
                                ("url", erp.url.replace("//", "//hunter-1@")),
                                ("proxy", erp.url.replace("http://", "a:hunter-1@"))]:
                got = add_with(**{"url": erp.url, name: value})
                self.assertEqual((got.status, got.json["errors"][0]["pointer"]), (422, f"/settings/{name}"))
            write_secret(cluster.live, "X-Api-Key: hunter-2")
            (cluster.live.data / "secrets/erp-url").write_text(erp.url + "/hunter-0123456789")
            self.assertEqual(add_with(secret_url="erp-url", secret_headers="erp-token", headers="sap-client: 100").status, 200)
            place_hold(cluster, "H-1")
            doctor_says(cluster, "dead letters need attention: 1")
            self.assertIn("[secret] may not use /[secret]", json.dumps(cluster.get("/v1/deadletters?plant=hamburg")))
            self.assert_no_secret_is_stored(cluster, cluster.live.data)

    def test_a_quoted_idempotency_key_equals_the_bare_key(self):
        with Cluster() as cluster:
            prepare(cluster)
            for key in ("k", '"k"'):
                got = cluster.request("POST", "/v1/plants/hamburg/batches/B/receive",
                                      {"material": "M", "quantity": "1", "unit": "EA"},
                                      "erp", {"Idempotency-Key": key})
            self.assertEqual(got.headers.get("idempotent-replayed"), "true")

    def test_a_key_that_was_stored_with_its_quotes_replays(self):
        with Cluster() as cluster:
            prepare(cluster)
            for key in ('"k"', r'"DOMAIN\\k"'):
                for sent in (f'"{key}"', key):  # the first stores what release 0.1 stored for the second
                    got = cluster.request("POST", "/v1/plants/hamburg/batches/B/receive", ONE | {"material": "M"},
                                          "erp", {"Idempotency-Key": sent})
                self.assertEqual(got.headers.get("idempotent-replayed"), "true", key)

    def test_the_reference_page_is_current(self):
        self.assertEqual((ROOT / "docs/reference/connectors.md").read_text(),
                         self.succeeds(run("connector", "list", "-o", "markdown")),
                         "run: millrace connector list -o markdown > docs/reference/connectors.md")
        self.assertIn("token (secret name)", self.succeeds(run("connector", "describe", "rest")))
        self.assertEqual(run("connector", "describe", "fax").returncode, 2)

    def test_nothing_new_is_journaled_before_the_upgrade(self):
        with Stub(booking) as erp, Cluster(settings=file_entry(erp.url), program=LEVEL_1) as cluster:
            prepare(cluster)
            enforce(cluster, "H-1")
            self.assertEqual(holds_at(erp), ["H-1"])
            self.assertIn("endpoint_set.upgrade_needed", add(cluster, "sap", erp.url).stderr)
            self.assertEqual(cluster.command("ops", "hamburg", "endpoint-sets/all/remove", {"name": "x"}).status, 409)
            self.assertNotIn("endpoint_set", json.dumps(cluster.get("/v1/audit?plant=hamburg&limit=1000")))


class ThreeNodes(unittest.TestCase):
    def test_a_new_plant_is_bound_by_the_file_of_a_node_that_is_down(self):
        cluster = Cluster(nodes=3)
        first = cluster.nodes[0]
        with Stub(booking) as erp:
            first.config.write_text(first.config.read_text() + file_entry(erp.url).replace("*", "hamburg"))
            with cluster:
                first.kill()
                prepare(cluster)
                self.assertEqual(cluster.state("hamburg", "endpoint-sets/all")["file_systems"], ["erp"])
                cluster.commission("bremen")
                self.assertEqual(cluster.state("bremen", "endpoint-sets/all"), {})
                eventually("the node counts as down", lambda: cluster.request("DELETE", BASE + "/config-erp").status == 200)
                cluster.must("ops", "hamburg", "endpoint-sets/all/abandon", {"system": "erp", "reason": "retired"})
                enforce(cluster, "H-1")

    def test_releases_confirmations_and_movements_wait_for_the_system(self):
        cluster = Cluster(nodes=3)
        first = cluster.nodes[0]

        def outcomes():
            confirmation = cluster.get("/v1/plants/hamburg/orders/O/confirmations")["items"][0]["row"]
            return (cluster.state("hamburg", "holds/H-0")["status"] == "released",
                    confirmation.get("erp", {}).get("status") == "posted")

        with Stub(booking) as erp:
            first.config.write_text(first.config.read_text() + file_entry(erp.url))
            with cluster:
                prepare(cluster)
                self.assertEqual(add(cluster, "sap", erp.url).returncode, 0)
                enforce(cluster, "H-0")
                cluster.must("erp", "hamburg", "batches/B/receive", ONE | {"material": "M"})
                cluster.must("erp", "hamburg", "materials/P/define",
                             {"revision": "A", "base_unit": "EA", "routing": [{"operation": "0010", "work_center": "W"}]})
                cluster.must("erp", "hamburg", "orders/O/create", ONE | {"material": "P", "revision": "A"})
                cluster.must("erp", "hamburg", "orders/O/request-release")
                eventually("the order is released", lambda: cluster.state("hamburg", "orders/O")["life"] == "released")
                eventually("the queue is empty", lambda: cluster.get(BASE + "/sap")["output"]["waiting"] == 0)
                self.assertEqual(endpoint(cluster, "remove", "sap").returncode, 0)
                first.kill()
                erp.requests.clear()
                cluster.must("qms", "hamburg", "batches/H-0/release-hold", {"hold": "H-0", "reason": "retested"})
                cluster.must("mes", "hamburg", "orders/O/confirm-operation",
                             {"confirmation": "C", "operation": "0010", "yield": "1"})
                cluster.must("wms", "hamburg", "batches/B/post-movement", ONE | {"posting": "S", "movement": "551"})
                eventually("all are queued", lambda: cluster.get(BASE + "/config-erp").get("output", {}).get("waiting", 0) >= 3)
                self.assertEqual((outcomes(), first_sent(erp)), ((False, False), []))
                self.assertEqual(add(cluster, "sap", erp.url).returncode, 0)
                eventually("the queue is empty", lambda: cluster.get(BASE + "/sap")["output"]["waiting"] == 0)
                self.assertCountEqual([r.json["type"] for r in first_sent(erp)],
                                      ["quality.hold.lift.v1", "production.confirmation.post.v1", "inventory.batch.movement.v1"])
                eventually("the outcomes follow", lambda: all(outcomes()))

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
                self.assertEqual([r.json["data"]["hold"] for r in first_sent(erp)], ["H-1"])
                self.assertEqual(cluster.get(BASE + "/config-erp")["replaced_by"], "sap")


if __name__ == "__main__":
    unittest.main()
