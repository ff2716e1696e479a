"""Installs this build, then builds and runs a node with custom connectors as docs/guides/write-a-connector.md describes."""

import re
import shutil
import unittest

from millrace_cluster import PATIENCE_S, PROGRAM, ROOT, Cluster, eventually, run
from workspace import Workspace, configure, must

GUIDE = (ROOT / "docs/guides/write-a-connector.md").read_text()
PIN = "pin-4711-0815"
FAULTY = "/v1/plants/hamburg/endpoints/faulty"


class Installed(Workspace):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.install()
        must(cls.prefix / "bin/millrace", "new", "connector", "acme", "--dir", cls.project)
        [(path, text)] = re.findall(r"^```cpp (\S+)\n(.*?)^```$", GUIDE, re.M | re.S)
        headers = re.findall(r"^\| `(\S+\.hpp)` \|", GUIDE, re.M)
        assert len(headers) > 10, headers
        (cls.project / path).parent.mkdir()
        (cls.project / path).write_text("".join(f'#include "{header}"\n' for header in headers) + text)
        shutil.copy(ROOT / "tests/package/faulty_connector.cpp", cls.project / "connectors/scale")
        configure(cls.project, f"-DCMAKE_PREFIX_PATH={cls.prefix}")
        output = must("cmake", "--build", "build", "-j1", cwd=cls.project)
        assert "missing-field-initializers" not in output, output
        cls.custom = str(cls.project / "build/millrace")

    def add_scale(self, cluster):
        log = cluster.directory / "scale.log"
        log.write_text("L-1 STEEL 12.5\n")
        body = {"name": "scale", "system": "wms", "connector": "scale", "settings": {"path": str(log)}}
        return cluster.request("POST", "/v1/plants/hamburg/endpoints", body)

    def assert_lot_is_received(self, cluster):
        cluster.must("erp", "hamburg", "materials/STEEL/define", {"revision": "1", "base_unit": "KGM"})  # the record waits for it
        eventually("the lot is received", lambda: cluster.state("hamburg", "batches/L-1").get("material") == "STEEL")

    def test_the_generated_connector_passes_the_contract(self):
        output = must("ctest", "--test-dir", "build", "--no-tests=error", "--verbose", cwd=self.project)
        self.assertRegex(output, r"Ran \d\d tests.*\n.*\n.*OK\n")  # and none was skipped

    def test_the_connectors_appear_and_work_on_a_standalone_node(self):
        self.assertIn("settle_ms", must(self.custom, "connector", "describe", "acme"))
        with Cluster(program=self.custom) as cluster:
            cluster.commission("hamburg")
            self.assertLessEqual({"acme", "scale", "rest"}, {one["name"] for one in cluster.get("/v1/connectors")["items"]})
            must(PROGRAM, "endpoint", "add", "acme", "--plant", "hamburg", "--system", "mes", "--connector", "acme", "--direction", "out",
                 "--set", f"url={cluster.url}", "--url", cluster.url)
            self.assertLess(self.add_scale(cluster).status, 300)
            self.assert_lot_is_received(cluster)

    def test_a_cluster_accepts_an_endpoint_once_every_node_has_its_connector(self):
        with Cluster(nodes=3) as cluster:
            cluster.commission("hamburg")
            eventually("all nodes have reported", lambda: all(n.get("version") for n in cluster.get("/v1/cluster")["nodes"]))
            for node in cluster.nodes:
                node.stop()
                node.program = self.custom
                node.start()
                node.wait_ready()
                reported = f"connector scale is installed on {node.number} of 3"
                eventually(reported, lambda: reported in run("cluster", "upgrade", "--url", cluster.url).stdout)
                early = self.add_scale(cluster)
                self.assertEqual((early.status, early.json["code"]), (409, "upgrade.kind_not_enabled"))
                finished = cluster.request("POST", "/v1/cluster/upgrade", {"reason": "scales"})
                self.assertEqual(finished.json.get("code"), "upgrade.unfinished" if node.number < 3 else None)
            self.assertLess(self.add_scale(cluster).status, 300)
            self.assert_lot_is_received(cluster)
            last = cluster.nodes[2]
            last.stop()
            last.program = PROGRAM
            last.start()
            self.assertEqual(last.process.wait(PATIENCE_S), 3)
            self.assertIn("connector that the cluster uses: connector:acme, connector:faulty, connector:scale", last.log.read_text())

    def start_faulty(self, nodes=1):
        self.cluster = self.enterContext(Cluster(nodes=nodes, program=self.custom, env={"MILLRACE_SECRET_PIN": PIN}))
        self.switch = self.cluster.directory / "switch"
        self.cluster.commission("hamburg")
        settings = {"switch": str(self.switch), "pin": "pin", "site": "north", "verify_interval_s": 1}
        body = {"name": "faulty", "system": "wms", "connector": "faulty", "settings": settings}
        self.assertLess(self.cluster.request("POST", "/v1/plants/hamburg/endpoints", body).status, 300)
        self.cluster.must("erp", "hamburg", "materials/M/define", {"revision": "1", "base_unit": "EA"})
        self.cluster.must("erp", "hamburg", "batches/L/receive", {"material": "M", "quantity": "1", "unit": "EA"})

    def place_hold(self, name):
        self.cluster.must("qms", "hamburg", "batches/L/place-hold", {"hold": name, "type": "quality", "reason": "test"})

    def await_finding(self, code, text):
        def found():
            return any(one["code"] == code and text in one["detail"] for one in self.cluster.get("/v1/cluster/doctor")["findings"])

        eventually(f"the doctor reports {text}", found)

    def await_health(self):
        eventually("the doctor finds nothing", lambda: self.cluster.get("/v1/cluster/doctor")["healthy"])

    def proof(self):
        [only] = (one for one in self.cluster.get("/v1/plants/hamburg/holds/H/verification")["systems"] if one["system"] == "wms")
        return f"{only['proof']}: {only.get('problem')}"

    def calls(self):
        log = self.switch.with_suffix(".log")
        return log.read_text().splitlines() if log.exists() else []

    def start_with_verified_hold(self):
        self.start_faulty()
        self.place_hold("H")
        eventually("it is verified", lambda: self.proof() == "verified: None")

    def restart(self, node):
        node.kill()
        node.start()
        node.wait_ready()

    def test_an_input_that_throws_spins_or_hangs_fails_until_it_works_again(self):
        self.start_faulty()
        thrown = {name: f"{name}: no login with [secret]" for name in ("poll", "acknowledge", "open_input")}
        for fault, text in (thrown | {"spin": "returned before", "cycle": "returned before", "hang": "has not returned"}).items():
            self.switch.write_text(fault)
            if fault == "open_input":
                self.restart(self.cluster.live)
            self.await_finding("input_failing", text)
            self.switch.write_text("")
            self.await_health()
        self.assertNotIn(PIN, self.cluster.live.log.read_text())

    def test_an_input_with_many_slow_pages_does_not_fail(self):
        self.start_faulty()
        self.switch.write_text("slow")
        eventually("the last page is read", lambda: self.switch.read_text() == "done")
        self.assertNotIn("input fails", self.cluster.live.log.read_text())

    def test_a_backlog_makes_the_verification_overdue(self):
        self.start_with_verified_hold()
        self.switch.write_text("backlog")
        eventually("it is overdue", lambda: self.proof().startswith("acknowledged: The verification is overdue"))
        self.await_finding("input_failing", "has had a backlog")
        self.switch.write_text("")
        eventually("it is verified again", lambda: self.proof() == "verified: None")

    def test_a_system_that_forgets_every_block_leaves_the_hold_unenforced(self):
        self.start_with_verified_hold()
        client = self.cluster.request("POST", "/v1/clients", {"name": "both", "systems": ["erp", "wms"], "plants": ["hamburg"]}).json
        unclear = self.cluster.request("POST", "/v1/plants/hamburg/holds/H/report-lapse", {"batch": "L", "reason": "gone"},
                                       headers={"Authorization": f"Bearer {client['token']}"})
        self.assertIn("a token of only the system", unclear.json["detail"])
        self.switch.write_text("forget")
        self.await_finding("hold_unenforced", "The lot has no block")
        seen = set()

        def has_lapsed_thrice():
            hold = self.cluster.state("hamburg", "holds/H")
            seen.add(hold["status"])
            return hold["last_lapse"]["number"] >= 3

        eventually("it is sent again and again", has_lapsed_thrice)
        self.assertEqual(seen, {"partially_enforced"})
        self.assertEqual(self.cluster.state("hamburg", "holds/H")["last_lapse"]["system"], "wms")
        self.switch.write_text("")
        eventually("it is verified again", lambda: self.proof() == "verified: None")
        self.assertEqual(self.cluster.state("hamburg", "holds/H")["status"], "enforced")

    def test_a_failing_read_back_is_no_gap_in_a_recall(self):
        self.start_with_verified_hold()
        self.switch.write_text("short")
        self.await_finding("input_failing", "one reading for each lot")
        eventually("the recall is complete", lambda: self.cluster.get("/v1/views/recall?plant=hamburg&batch=L")["complete"])

    def update(self, *options):
        return run("endpoint", "update", "faulty", "--plant", "hamburg", "--url", self.cluster.url, *options)

    def test_a_setting_that_may_name_another_system_needs_a_confirmation_and_repeats_the_holds(self):
        self.start_with_verified_hold()
        self.assertEqual(self.update("--set", "poll_interval_ms=200").returncode, 0)
        self.assertIn("--keep-cursor", self.update("--set", "site=south").stderr)
        self.assertEqual(self.update("--set", "site=south", "--keep-cursor").returncode, 0)
        eventually("the new site has the hold", lambda: "start at south" in self.calls())
        self.assertEqual(self.update("--set", "site=west", "--reset-cursor").returncode, 0)
        eventually("that site is read from the start", lambda: "first page of west" in self.calls())
        self.assertEqual([one for one in self.calls() if "first" in one], ["first page of north", "first page of west"])
        self.assertEqual(self.update("--direction", "out").returncode, 0)
        self.assertIn("--keep-cursor", self.update("--set", "site=east").stderr)

    def test_a_retry_waits_for_the_call_that_it_repeats(self):
        self.start_faulty()
        self.switch.write_text("stuck")
        self.place_hold("H")

        def failures():
            return self.cluster.get("/v1/endpoints/hamburg/wms")["failures"]

        eventually("a retry has timed out too", lambda: failures() >= 2)
        self.assertEqual(self.update("--set", "poll_interval_ms=200").returncode, 0)
        before = failures()
        eventually("the new output has tried too", lambda: failures() >= before + 2)
        self.assertNotIn("end", self.calls())
        self.switch.write_text("")
        eventually("it is enforced", lambda: self.cluster.state("hamburg", "holds/H")["status"] == "enforced")

    def test_a_delivery_that_throws_is_repeated_as_unknown(self):
        self.start_faulty()
        for fault in ("deliver", "open_output"):
            self.switch.write_text(fault)
            if fault == "open_output":
                self.restart(self.cluster.live)
            self.place_hold(fault)
            self.await_finding("deliveries_failing", "no login with [secret]")
            self.switch.write_text("")
            eventually("it is enforced", lambda: self.cluster.state("hamburg", f"holds/{fault}")["status"] == "enforced")
        self.assertIn("looked-up", str(self.cluster.state("hamburg", "holds/deliver")))
        self.assertNotIn(PIN, self.cluster.live.log.read_text())

    def test_an_exception_in_a_request_is_named_and_the_record_is_kept(self):
        self.start_faulty()
        self.assertIn(b"exception in check", self.cluster.request("POST", f"{FAULTY}/test", {}).body)
        delivery = {"type": "quality.hold.place.v1", "data": {"hold": "H", "batch": "L"}}
        self.assertIn(b"exception in preview", self.cluster.request("POST", "/v1/endpoints/hamburg/wms/preview", delivery).body)
        for fault, reason in (("", "failed on this record"), ("split", "exception in split")):
            self.switch.write_text(fault)
            self.cluster.request("POST", f"{FAULTY}/records", {"fault": fault}, "wms")
            self.assertIn(reason, str(self.cluster.get(f"{FAULTY}/rejected")))

    def test_a_refusal_in_another_encoding_stays_readable(self):
        self.start_faulty()
        self.switch.write_text("latin1")
        self.place_hold("H")
        self.await_finding("hold_unenforced", "gest?rt")
        self.assertIn("gest?rt", str(self.cluster.get("/v1/deadletters?plant=hamburg")))

    def test_a_follower_with_a_renamed_setting_is_reported_until_it_is_unset(self):
        self.start_faulty(nodes=3)
        follower = next(node for node in self.cluster.nodes if node is not self.cluster.leader("hamburg"))
        follower.env = follower.env | {"FAULTY_RENAMED": "1"}
        self.restart(follower)
        self.await_finding("endpoint_misconfigured", f"node {follower.number} lacks the connector faulty or rejects its settings")
        must(PROGRAM, "endpoint", "update", "faulty", "--plant", "hamburg", "--unset", "site", "--url", follower.url)
        self.await_health()


class Scaffold(Workspace):
    def test_unusable_names_are_rejected(self):
        for name in ("Acme", "acme-wms", "../acme", "9", "", "rest"):
            with self.subTest(name):
                self.assertEqual(run("new", "connector", name, "--dir", self.work / "none").returncode, 2)
        self.assertFalse((self.work / "none").exists())

    def test_a_project_that_would_not_build_the_connector_is_kept_and_named(self):
        self.project.mkdir()
        (self.project / "CMakeLists.txt").write_text("edited")
        self.assertIn("does not call millrace_add_connectors", run("new", "connector", "acme", "--dir", self.project).stderr)
        self.assertIn("Nothing was written", run("new", "connector", "acme", "--dir", self.project).stderr)
        self.assertEqual((self.project / "CMakeLists.txt").read_text(), "edited")


if __name__ == "__main__":
    unittest.main()
