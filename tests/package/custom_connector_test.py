"""Installs this build, then builds and runs a node with custom connectors as docs/guides/write-a-connector.md describes."""

import re
import unittest

from millrace_cluster import PATIENCE_S, PROGRAM, ROOT, Cluster, eventually, run
from workspace import Workspace, configure, must

GUIDE = (ROOT / "docs/guides/write-a-connector.md").read_text()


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
        configure(cls.project, f"-DCMAKE_PREFIX_PATH={cls.prefix}")
        must("cmake", "--build", "build", "-j1", cwd=cls.project)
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
            self.assertIn("connector that the cluster uses: connector:acme, connector:scale", last.log.read_text())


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
