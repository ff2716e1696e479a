"""Predictable outages are announced: by the doctor at any node, and as a metric. Its advice ends them."""

import datetime
import re
import shlex
import signal
import subprocess
import unittest

from access_tools import token_entry
from millrace_cluster import LEVEL_3, Cluster, Stub, eventually, run
from stocked_plant import LOT, stock

MIB = 1 << 20


def doctor(cluster):
    return run("cluster", "doctor", "--url", cluster.url)


def codes(cluster):
    found = cluster.get("/v1/cluster/doctor")
    return {one["code"]: one for one in found["findings"] + found["warnings"]}


def placement(cluster, plant):
    return next(p for p in cluster.get("/v1/cluster")["plants"] if p["plant"] == plant)


class Warnings(unittest.TestCase):
    def announced(self, cluster, code, exit_code):
        """Wait until the finding is in the API, the metrics and the command's output, and return it."""
        found = eventually(code, lambda: codes(cluster).get(code))
        node = f'.*node="{found["node"]}"' if "node" in found else ""
        series = rf'^millrace_doctor_findings{{code="{code}"{node}.*}} [1-9]'
        eventually(f"{code} is a metric", lambda: re.search(series, cluster.request("GET", "/metrics").body.decode(), re.M))
        done = eventually(f"the doctor exits with {exit_code}", lambda: (d := doctor(cluster)).returncode == exit_code and d)
        self.assertIn(found["command"], done.stdout)
        self.assertNotIn("all is well", done.stdout)
        return found

    def follow(self, cluster, finding):
        done = run(*shlex.split(finding["command"].replace("DIRECTORY", str(cluster.directory)))[1:], "--url", cluster.url)
        self.assertEqual(done.returncode, 0, done.stderr)

    def all_is_well(self, cluster):
        eventually("all is well", lambda: doctor(cluster).stdout == "all is well\n")


class ThreeNodes(Warnings):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(3))
        stock(cls.cluster, "hamburg", 1)
        cls.third = cls.cluster.nodes[2]  # the doctor asks the first
        cls.settings = cls.third.config.read_text()
        eventually("a backup is taken", lambda: run("cluster", "backup", cls.cluster.directory, "--url", cls.third.url).returncode == 0)

    def setUp(self):
        self.all_is_well(self.cluster)

    def configure(self, more, restart=False):
        self.third.config.write_text(self.settings + more)
        if not restart:
            return self.third.process.send_signal(signal.SIGHUP)
        self.third.stop()
        self.third.start()

    def retire(self, endpoint):
        self.cluster.request("DELETE", f"/v1/plants/hamburg/endpoints/{endpoint}")
        self.cluster.must("ops", "hamburg", "endpoint-sets/all/abandon", {"system": "erp", "reason": "retired"})

    def test_a_node_warns_before_its_disk_reserve_and_is_a_fault_at_it(self):
        self.configure(f"[limits]\njournal_map_bytes = {1024 * MIB}\n", restart=True)
        self.assertEqual(self.announced(self.cluster, "disk_low", 0)["node"], 3)
        self.configure(f"[limits]\njournal_map_bytes = {128 * MIB}\n", restart=True)
        found = self.announced(self.cluster, "disk_reserve", 1)
        self.assertEqual(found["node"], 3)
        self.assertIn("journal_map_bytes", found["detail"])
        self.configure("", restart=True)
        self.all_is_well(self.cluster)

    def test_expiring_tokens(self):
        run("client", "add", "erp one", "--systems", "erp", "--expires", "1h", "--url", self.cluster.url).check_returncode()
        self.follow(self.cluster, self.announced(self.cluster, "token_expiring", 0))
        self.all_is_well(self.cluster)  # although the replaced token still expires soon
        tomorrow = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
        self.configure(token_entry("mes", systems=["mes"], expires=f"{tomorrow:%Y-%m-%dT%H:%M:%SZ}"))
        self.assertEqual(self.announced(self.cluster, "token_expiring", 0)["node"], 3)
        self.configure("")

    def test_an_old_backup(self):
        self.configure("[backup]\nwarn_after_s = 1\n")
        self.assertIn("hamburg", self.announced(self.cluster, "backup_old", 0)["detail"])
        self.configure("")

    def test_a_file_of_an_endpoint_that_the_nodes_cannot_read(self):
        def lacking():
            findings = self.cluster.get("/v1/cluster/doctor")["findings"]
            return [one for one in findings if f"cannot read the file {file}" in one["detail"]]

        (file := self.cluster.directory / "erp-ca.pem").touch()
        with Stub() as erp:
            endpoint = {"name": "tls", "system": "erp", "connector": "rest", "settings": {"url": erp.url, "ca_file": str(file)}}
            self.cluster.must("ops", "hamburg", "endpoints", endpoint)
            eventually("the hold is sent", lambda: erp.requests and self.cluster.state("hamburg", "holds/H")["status"] == "enforced")
            file.unlink()
            eventually("each node is named", lambda: len(lacking()) == 3)
            file.touch()
            eventually("the findings end", lambda: not lacking())
            self.retire("tls")

    def test_a_secret_that_was_rotated_on_two_of_three_nodes(self):
        def write(value, nodes):
            for node in nodes:
                (node.data / "secrets").mkdir(exist_ok=True)
                (node.data / "secrets/erp-token").write_text(value)

        with Stub() as erp:
            write("old-value", self.cluster.nodes[:2])
            endpoint = ["--plant", "hamburg", "--url", self.cluster.url]
            run("endpoint", "add", "sap", "--system", "erp", "--connector", "rest", "--set", f"url={erp.url}", "--set", "token=erp-token",
                *endpoint).check_returncode()
            self.assertEqual(self.announced(self.cluster, "secret_missing", 1)["command"], "millrace secret set erp-token")
            write("old-value", [self.third])
            write("new-value", self.cluster.nodes[:2])
            self.assertIn("on node 1,2, another on node 3", self.announced(self.cluster, "secret_differs", 1)["detail"])
            self.assertNotRegex(self.cluster.request("GET", "/v1/cluster/health").body.decode(), "-value|[0-9a-f]{32}")
            write("new-value", [self.third])
            self.all_is_well(self.cluster)
            self.retire("sap")


class OneNode(Warnings):
    def test_a_missing_backup_is_a_warning_for_each_plant_and_survives_a_restart(self):
        with Cluster() as cluster:
            cluster.commission("hamburg")
            self.follow(cluster, self.announced(cluster, "backup_missing", 0))
            cluster.live.stop()
            self.all_is_well(cluster.start())
            cluster.commission("lyon")
            self.assertIn("no backup of lyon is", codes(cluster)["backup_missing"]["detail"])

    def test_only_a_backup_that_the_client_has_downloaded_is_recorded(self):
        def request(method, path, body=None, token="reader"):
            return cluster.live.request(method, f"/v1/cluster/{path}", body, headers={"Authorization": f"Bearer {token}"})

        def record(token="reader"):
            return request("POST", "last-backup", {"plants": ["hamburg", "lyon"]}, token)

        def reaches(phase):
            return eventually(phase, lambda: (now := request("GET", backup).json)["phase"] == phase and now)

        with Cluster(settings=token_entry("reader", systems=["ops"], read_only=True)) as cluster:
            for plant in ("hamburg", "lyon"):
                cluster.commission(plant)
            self.assertEqual(record().json["code"], "backup.unknown")
            backup = "backups/" + request("POST", "backups", {"plants": ["hamburg"]}).json["backup"]
            reaches("made")
            request("POST", backup, {"cut": request("POST", "cut").json["plants"]})
            size = int(reaches("ready")["plants"][0]["size"])
            self.assertEqual(len(request("GET", f"{backup}/hamburg?offset={size - 1}").body), 1)
            self.assertEqual(record().status, 404)
            self.assertEqual(len(request("GET", f"{backup}/hamburg").body), size)
            self.assertEqual(record("dev-ops").status, 404)
            self.assertIn("hamburg", codes(cluster)["backup_missing"]["detail"])
            self.assertEqual(record().json, {"plants": ["hamburg"]})
            self.assertIn("no backup of lyon is", codes(cluster)["backup_missing"]["detail"])

    def test_a_certificate_is_reported_until_the_node_serves_a_new_one(self):
        cluster = Cluster()
        self.addCleanup(cluster.close)
        node = cluster.nodes[0]
        key, certificate = node.directory / "tls.key", node.directory / "tls.pem"

        def issue(days):
            subprocess.run(["openssl", "req", "-x509", "-key", key, "-out", certificate, "-days", str(days), "-subj", "/CN=company",
                            "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
            trusted.write_text(trusted.read_text() + certificate.read_text())

        def says():
            return run("cluster", "doctor", "--url", f"https://127.0.0.1:{node.port}", env={"MILLRACE_CA_FILE": str(trusted)})

        (trusted := node.directory / "trusted.pem").touch()
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key], check=True)
        issue(1)
        tls = '[http]\ntls_certificate_file = "tls.pem"\ntls_key_file = "tls.key"'
        node.config.write_text(node.config.read_text().replace("[http]", tls))
        node.start()
        done = eventually("the doctor exits with 0", lambda: (d := says()).returncode == 0 and d)
        self.assertIn("warning: the certificate of node 1 expires", done.stdout)
        issue(90)
        self.assertIn("certificate", says().stdout)
        node.process.send_signal(signal.SIGHUP)
        eventually("all is well", lambda: says().stdout == "all is well\n")

    def test_a_failing_input_and_a_kept_record(self):
        with Cluster() as cluster:
            cluster.commission("hamburg")
            (folder := cluster.directory / "in").mkdir()
            run("endpoint", "add", "drop", "--system", "erp", "--connector", "idoc", "--set", f"directory={folder}",
                "--plant", "hamburg", "--url", cluster.url).check_returncode()
            (folder / "bad.xml").write_text("<!DOCTYPE x><x/>")
            self.announced(cluster, "records_kept", 1)
            folder.rename(cluster.directory / "moved")
            self.announced(cluster, "input_failing", 1)


class Stalls(Warnings):
    def test_a_replica_with_data_that_stops_a_few_entries_behind(self):
        """At this feature level the nodes do not report their disks, so only the stall gives the replica away."""
        with Cluster(3, program=LEVEL_3) as cluster:
            stock(cluster, "hamburg", 1)
            third = cluster.nodes[2]
            third.stop()
            cluster.must("erp", "hamburg", "batches/MISSED/receive", LOT)
            third.config.write_text(third.config.read_text() + f"[limits]\njournal_map_bytes = {128 * MIB}\n")
            third.start()
            eventually("the stall is seen", lambda: "hamburg on node 3 is not catching up" in doctor(cluster).stdout)
            self.assertEqual(self.announced(cluster, "replica_stalled", 1)["node"], 3)


class Regions(Warnings):
    def test_enterprise_needs_no_step_of_its_own_for_a_failover(self):
        cluster = Cluster(3)
        for node, region in zip(cluster.nodes, ("east", "west", "north")):
            node.config.write_text(node.config.read_text().replace('region = "local"', f'region = "{region}"', 1))
        with cluster:
            east = [cluster.nodes[0], cluster.join("east"), cluster.join("east")]
            eventually("node 1 knows all nodes", lambda: sum(node["up"] for node in cluster.get("/v1/cluster")["nodes"]) == 5)
            for plant in ("hamburg", "enterprise"):
                cluster.must("ops", plant, "commission", {"region": "east", "time_zone": "UTC"})
                self.assertEqual(placement(cluster, plant)["voters"], [1, 4, 5])
                cluster.must("erp", plant, "materials/M/define", {"revision": "A", "base_unit": "EA"})
            found = self.announced(cluster, "standby_missing", 0)
            self.assertEqual(found["plant"], "hamburg")
            self.follow(cluster, found)
            eventually("enterprise has a standby", lambda: placement(cluster, "enterprise").get("standbys"))
            eventually("only the backup is missing", lambda: set(codes(cluster)) == {"backup_missing"})

            for node in east:
                node.kill()
            eventually("the region is down", lambda: sum(n["up"] for n in cluster.get("/v1/cluster")["nodes"]) == 2)
            urls = [word for node in cluster.nodes[1:3] for word in ("--url", node.url)]
            eventually("the failover succeeds", lambda: run("region", "failover", "east", *urls, "--reason", "test").returncode == 0)
            self.assertEqual(cluster.state("enterprise", "materials/M")["revision"], "A")
            cluster.must("erp", "enterprise", "materials/N/define", {"revision": "A", "base_unit": "EA"})
            cluster.must("erp", "hamburg", "batches/AFTER/receive", LOT)


if __name__ == "__main__":
    unittest.main()
