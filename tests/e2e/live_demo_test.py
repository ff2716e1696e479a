"""The demo ends with a sign-in link, keeps two plants working, and leaves problems that can be resolved."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request

from millrace_cluster import PATIENCE_S, PROGRAM, eventually, free_port, run, tied


def command_lines_with(text):
    """By process id."""
    found = {}
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if text in (words := path.read_text(errors="replace")):
                found[int(path.parent.name)] = words
    return found


class LiveDemo(unittest.TestCase):
    def test_the_printed_suggestions_work(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        log = pathlib.Path(directory, "demo.log")
        with log.open("w") as out:
            demo = subprocess.Popen(tied(PROGRAM, "demo"), stdout=out, stderr=out, env=os.environ | {"TMPDIR": directory})
        self.addCleanup(demo.wait)
        self.addCleanup(demo.terminate)

        def link():
            self.assertIsNone(demo.poll(), log.read_text())
            return re.search(r"(http://\S+)/#token=(\S+)\n", log.read_text())

        url, token = eventually("the link is printed", link, 3 * PATIENCE_S).groups()

        def cli(line):
            done = run(*line.split(), "-o", "json", "--url", url, "--token", token)
            self.assertEqual(done.returncode, 0, done.stderr)
            return json.loads(done.stdout)

        def only_the_failed_posting_differs():
            """Production goes on, and a receipt that is under way differs for one run."""
            found = []
            for plant in "hamburg", "lyon":
                state = cli(f"stock-reconciliation run {plant}/stock")["state"]
                eventually("the run has ended", lambda: cli(f"stock-reconciliation get {plant}/stock")["state"]["status"] == "completed")
                rows = [item["row"] for item in cli(f"stock-reconciliation rows {plant}/stock differences")["items"]]
                found += [(row["system"], row["line"]["batch"], row["line"]["cause"]) for row in rows
                          if row["status"] == "open" and row["seen_run"] == state["run"]]
            lasting = [one for one in found if not one[1].startswith(("CST-", "VLV-"))]
            self.assertEqual(lasting, [("erp", "HSG-0001", "unposted_exception")])
            return found == lasting

        endpoints = cli("endpoint list")["items"]
        self.assertCountEqual([f"{one['plant']}/{one['name']}" for one in endpoints if not one["name"].startswith("config-")],
                              ["hamburg/items", *(f"{plant}/{name}" for plant in ("hamburg", "lyon") for name in ("erp", "mes", "qms"))])
        self.assertEqual(cli("material get hamburg/GREASE")["state"]["description"], "Bearing grease")
        eventually("both plants produce", lambda: len({one["id"].split("/")[0] for one in cli("batch list material=VALVE")["items"]}) == 2)
        eventually("the stock is compared", only_the_failed_posting_differs)
        letter, = [wait for wait in cli("order timeline hamburg/1000043")["waits_for"] if "deadletter" in wait]
        self.assertIn("deficit of stock", letter["what"])
        cli(f"dlq retry {letter['deadletter']}")
        eventually("the ERP has booked it", lambda: cli("production-confirmation get hamburg/1000043")["state"]["backlog"] == "none")
        preview = cli("hold preview supplier_lot=L-17")
        self.assertCountEqual([one["customer"] for one in preview["shipments"] + preview["allocations"]], ["C-77", "C-12", "C-31"])
        self.assertTrue(cli(f"recall L-17 --drill --wait 45 --report {directory}/drill")["passed"])
        key = re.search(r"drill key +(\S+)", log.read_text())[1]
        self.assertEqual(run("recall", "--verify", f"{directory}/drill", "--key", key).returncode, 0)
        self.assertTrue(cli("hold release H-20 reason=reworked")["complete"])

        # The hint names node 3. Node 1 is harder, because the simulators and the demo itself report to it.
        children = command_lines_with(directory)
        self.assertIn("/node-3/", children[int(re.search(r"`kill -9 (\d+)`", log.read_text())[1])])
        os.kill(next(pid for pid, words in children.items() if "/node-1/" in words), signal.SIGKILL)
        url = eventually("the demo notices", lambda: re.search(r"Overview shows it: (\S+)/#", log.read_text()))[1]
        for plant in "hamburg", "lyon":
            def valves():
                return len(cli(f"batch list -p {plant} material=VALVE --limit 0")["items"])
            before = valves()
            eventually(f"{plant} still produces", lambda: valves() > before)
        self.assertEqual(cli("dlq list")["items"] + cli("exception list")["items"], [])
        demo.terminate()
        self.assertEqual(demo.wait(PATIENCE_S), 0, log.read_text())


class Address(unittest.TestCase):
    def test_beyond_loopback_only_the_printed_token_works(self):
        directory, port = self.enterContext(tempfile.TemporaryDirectory()), free_port()
        log, url = pathlib.Path(directory, "demo.log"), f"http://127.0.0.1:{port}"
        options = ("demo", "--nodes", "1", "--scenario", "serial_recall", "--address", "0.0.0.0", "--port", str(port))
        with log.open("w") as out:
            demo = subprocess.Popen(tied(PROGRAM, *options), stdout=out, stderr=out, env=os.environ | {"TMPDIR": directory})
        self.addCleanup(demo.wait)
        self.addCleanup(demo.terminate)

        def link():
            self.assertIsNone(demo.poll(), log.read_text())
            return re.search(f"{url}/#token=(.+)\n", log.read_text())

        token = eventually("the link is printed", link)[1]
        self.assertGreater(len(token), 32)
        self.assertEqual(run("cluster", "status", "--url", url, "--token", token).returncode, 0)
        for known in "dev-console", "dev-ops", "dev-erp":
            self.assertIn("auth", run("cluster", "status", "--url", url, "--token", known).stderr)
        with self.assertRaisesRegex(urllib.error.HTTPError, "401"):
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/metrics")
        self.assertIn("is in use", run(*options, "--once").stderr)

    def test_a_development_node_without_a_secret_stays_on_loopback(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        for secret in "", "short":
            refused = run("node", "--dev", "--data", directory, "--http", f"0.0.0.0:{free_port()}", timeout=PATIENCE_S,
                          env=os.environ | {"MILLRACE_DEV_SECRET": secret})
            self.assertIn("--dev is for loopback only", refused.stderr)


if __name__ == "__main__":
    unittest.main()
