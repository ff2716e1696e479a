"""Installs this build, then builds and runs a node with custom kinds as docs/guides/add-a-kind.md describes."""

import re
import shutil
import unittest

from millrace_cluster import PATIENCE_S, PROGRAM, ROOT, Cluster, Node, eventually, free_port, run
from workspace import Workspace, configure, must


class Installed(Workspace):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.install()
        must(cls.prefix / "bin/millrace", "new", "kind", "tool", "--dir", cls.project)
        # The guide's gauge is a second kind, and talks to a built-in one.
        guide = (ROOT / "docs/guides/add-a-kind.md").read_text()
        for path, text in re.findall(r"^```\w+ (\S*gauge\.\w+)\n(.*?)^```$", guide, re.M | re.S):
            (cls.project / path).parent.mkdir(exist_ok=True)
            (cls.project / path).write_text(text)
        configure(cls.project, f"-DCMAKE_PREFIX_PATH={cls.prefix}")
        must("cmake", "--build", "build", "-j1", cwd=cls.project)
        cls.custom = str(cls.project / "build/millrace")

    def assert_stock_binary_is_refused(self, node):
        node.log.write_text("")
        node.program = PROGRAM
        node.start()
        self.assertEqual(node.process.wait(PATIENCE_S), 3)
        self.assertRegex(node.log.read_text(), "lacks a kind that .* uses: .*tool")
        self.start_custom(node)

    def start_custom(self, node):
        node.program = self.custom
        node.start()
        node.wait_ready()

    def test_the_installation_is_complete_and_independent_of_the_checkout(self):
        for path in ("lib/systemd/system/millrace.service", "share/millrace/node.toml", "share/millrace/mappings/rest_example.json"):
            self.assertTrue((self.prefix / path).is_file(), path)
        must("bash", "-ec", ". share/bash-completion/completions/millrace; complete -p millrace", cwd=self.prefix)
        self.assertRegex((self.prefix / "share/doc/millrace/THIRD-PARTY-NOTICES").read_text(), r"(?s)OpenLDAP.*libraft-dev.*\(npm\)")
        self.assertEqual(list(self.prefix.rglob("*.[gp]ch")), [])
        self.assertNotIn(f"{ROOT}/", (self.project / "build/build.ninja").read_text().replace(str(self.work), ""))

    def test_every_released_header_is_installed_with_all_that_it_includes(self):
        include = self.prefix / "include/millrace"
        wanted = (ROOT / "cmake/package/public_headers.txt").read_text().split()
        for header in wanted:
            text = (include / header).read_text() if (include / header).is_file() else ""
            wanted += set(re.findall(r'^#include "((?:schemas|cluster|actors|nodes)/.*)"', text, re.M)) - set(wanted)
        self.assertEqual([header for header in wanted if not (include / header).is_file()], [])

    def test_an_internal_header_is_not_installed(self):
        header = "cluster/replication/clock_vote.hpp"
        self.assertEqual([(root / header).is_file() for root in (ROOT, self.prefix / "include/millrace")], [True, False])

    def test_the_generated_test_passes(self):
        must("ctest", "--test-dir", "build", "--no-tests=error", "--output-on-failure", cwd=self.project)

    def test_the_kinds_work_through_the_api_and_the_command_line(self):
        with Cluster(program=self.custom) as cluster:
            cluster.commission("hamburg")
            self.assertIn("/v1/plants/{plant}/tools/{id}/retire", cluster.get("/openapi.json")["paths"])
            must(self.custom, "tool", "register", "hamburg/T-1", "name=Drill", "--url", cluster.url)
            self.assertEqual(cluster.command("mes", "hamburg", "tools/T-1/register", {"name": "Saw"}).json["code"], "tool.exists")
            cluster.must("mes", "hamburg", "tools/T-1/retire", {"reason": "worn"})
            self.assertIn("T-1", must(PROGRAM, "tool", "list", "--plant", "hamburg", "status=retired", "--url", cluster.url))
            cluster.must("cmms", "hamburg", "gauges/G/register", {"name": "Caliper"})
            cluster.must("qms", "hamburg", "gauges/G/record-calibration", {"calibration": "K", "passed": False})
            eventually("a nonconformance is raised", lambda: cluster.state("hamburg", "nonconformances/gauge~G~K"))

    def test_a_standalone_node_needs_the_kinds_in_its_journal_and_checkpoint(self):
        with Cluster(program=self.custom) as cluster:
            node = cluster.live
            cluster.commission("hamburg")
            cluster.must("mes", "hamburg", "tools/T-1/register", {"name": "Drill"})
            for end in (node.kill, node.stop):
                end()
                self.assert_stock_binary_is_refused(node)
                self.assertEqual(cluster.state("hamburg", "tools/T-1")["name"], "Drill")

    def test_a_cluster_enables_a_kind_once_every_node_has_it(self):
        with Cluster(nodes=3) as cluster:
            cluster.commission("hamburg")
            eventually("all nodes have reported", lambda: all(n.get("version") for n in cluster.get("/v1/cluster")["nodes"]))
            upgrade = ("cluster", "upgrade", "--url", cluster.url)

            def register():
                return cluster.command("mes", "hamburg", "tools/T-1/register", {"name": "Drill"})

            for node in cluster.nodes:
                node.stop()
                self.start_custom(node)
                eventually("the kind is reported", lambda: f"kind tool is installed on {node.number} of 3" in run(*upgrade).stdout)
                self.assertEqual(register().json["code"], "upgrade.kind_not_enabled")
                finished = cluster.request("POST", "/v1/cluster/upgrade", {"reason": "tools"})
                self.assertEqual(finished.json.get("code"), "upgrade.unfinished" if node.number < 3 else None)
            last = cluster.nodes[2]
            last.stop()
            self.assert_stock_binary_is_refused(last)  # no tool exists yet
            last.stop()
            eventually("the kind is enabled", lambda: register().status == 200)
            eventually("the command line says so", lambda: "kind tool is enabled" in run(*upgrade).stdout)
            self.assert_stock_binary_is_refused(last)  # it missed the first tool
            local = "/v1/plants/hamburg/tools/T-1?consistency=local"
            eventually("its replica has the tool", lambda: b"Drill" in last.request("GET", local).body)

    def test_a_binary_without_the_kind_cannot_join_and_the_invitation_stays_valid(self):
        with Cluster(nodes=2, program=self.custom) as cluster:
            invitation = eventually("an invitation", lambda: run("cluster", "invite", "--url", cluster.url).stdout.strip())
            directory = cluster.directory / "node-3"
            directory.mkdir()
            (directory / "node.toml").write_text(
                f'[node]\ndata = "data"\n[http]\naddress = "127.0.0.1:{free_port()}"\n[cluster]\njoin = "{invitation}"\n'
                f'consensus = "tcp://127.0.0.1:{free_port()}"\nbulk = "tcp://127.0.0.1:{free_port()}"\n')
            refused = run("node", "--dev", "--config", directory / "node.toml", timeout=PATIENCE_S)  # node.kind_missing
            self.assertIn("lacks a kind that the cluster uses: gauge, tool", refused.stderr)
            self.assertEqual(len(cluster.get("/v1/cluster")["nodes"]), 2)
            cluster.nodes.append(Node(3, directory, self.custom, {}))
            self.start_custom(cluster.nodes[2])


class Fetched(Workspace):
    def test_fetch_content_compiles_the_kind_and_plans_the_whole_node(self):
        origin = self.work / "origin"
        for name in ("actors", "cluster", "cmake", "config", "nodes", "schemas", "tests/scenarios"):
            shutil.copytree(ROOT / name, origin / name, ignore=shutil.ignore_patterns("node_modules"))
        shutil.copy(ROOT / "CMakeLists.txt", origin)
        must("sh", "-ec", "git init -b main; git add .; git -c user.name=test -c user.email= commit --no-gpg-sign -m copy", cwd=origin)
        project = self.work / "project"
        must(PROGRAM, "new", "kind", "tool_set", "--dir", project, "--git", origin.as_uri())
        configure(project)
        planned = must("ninja", "-Cbuild", "-t", "commands", "kinds", cwd=project)
        self.assertFalse("unity/hot" in planned, "the kinds wait for Millrace's libraries")
        must("cmake", "--build", "build", "--target", "kinds", "-j1", cwd=project)
        link = must("ninja", "-Cbuild", "-t", "commands", "node", cwd=project).splitlines()[-1]
        self.assertRegex(link, r"tool_set\.cpp\.o.*libmillrace_nodes\.a")


class Scaffold(Workspace):
    def test_unusable_names_are_rejected(self):
        for name in ("Tool", "tool-set", "../tool", "9", "", "_tool", "order", "class", "error", "document"):
            with self.subTest(name):
                self.assertEqual(run("new", "kind", name, "--dir", self.work / "none").returncode, 2)
        self.assertFalse((self.work / "none").exists())

    def test_existing_files_are_kept(self):
        must(PROGRAM, "new", "kind", "tool", "--dir", self.project)
        edited = [self.project / "CMakeLists.txt", self.project / "actors/tool.cpp"]
        for path in edited:
            path.write_text("edited")
        self.assertIn("Nothing was written", run("new", "kind", "tool", "--dir", self.project).stderr)
        must(PROGRAM, "new", "kind", "sub_assembly", "--dir", self.project)
        self.assertIn('"sub-assemblies"', (self.project / "schemas/production/sub_assembly.fbs").read_text())
        self.assertEqual({path.read_text() for path in edited}, {"edited"})


if __name__ == "__main__":
    unittest.main()
