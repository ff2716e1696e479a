"""Backups keep the audit trail, and queries say when retention has removed part of it."""

import hashlib
import io
import json
import subprocess
import unittest

from damage import ENTRIES, damage
from gaps import close_cluster_gaps
from millrace_cluster import Cluster, eventually, run
from stocked_plant import LOT, SHORT_JOURNAL, answers, history, replicas, stock, wait_truncated


class BackupHistory(unittest.TestCase):
    def back_up(self, cluster, name, *options):
        done = run("cluster", "backup", cluster.directory / name, "--url", cluster.url, *options)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.printed = done.stdout + done.stderr
        return cluster.directory / name

    def restored(self, file, *options, nodes=1):
        cluster = Cluster(nodes)
        for node in cluster.nodes:
            done = run("cluster", "restore", file, "--config", node.config, "--generation", 2, *options)
            self.assertEqual(done.returncode, 0, done.stderr)
        return cluster

    def test_history_older_than_the_deduplication_window_is_restored(self):
        with Cluster(1, "[limits]\nwindow_ids = 16") as cluster:
            stock(cluster, "hamburg", 60)
            cluster.live.stop()
            before = history(cluster.start().live, "hamburg")
            self.assertTrue(all(before.values()))
            with self.restored(full := self.back_up(cluster, "full")) as copy:
                self.assertEqual(history(copy.live, "hamburg"), before)
                self.assertNotIn("truncated", copy.get("/v1/audit?plant=hamburg"))
            with self.restored(self.back_up(cluster, "short", "--without-history")) as copy:
                self.assertIn("truncated", copy.get("/v1/audit?plant=hamburg"))
            with self.restored(self.back_up(cluster, "next", "--base", cluster.directory / "short")) as copy:
                self.assertEqual(history(copy.live, "hamburg"), before)
                self.assertNotIn("warning", self.printed)
            content = io.BytesIO(full.read_bytes()[39:])  # after the headers of the file and its only chunk
            content.readline()
            part = json.loads(content.readline())
            frame = content.read(int.from_bytes(content.read(4), "little"))
            self.assertEqual(hashlib.sha256(subprocess.check_output(["zstd", "-d"], input=frame)).hexdigest(), part["sha256"])
            self.assertLess(len(frame), part["size"] / 2)

    def test_a_chain_of_encrypted_increments_restores_a_cluster(self):
        with Cluster(3) as cluster:
            key = cluster.directory / "key"
            key.touch(0o600)
            key.write_text("ab" * 32)
            stock(cluster, "hamburg", 30)
            full = self.back_up(cluster, "full", "--key", key)
            idle = self.back_up(cluster, "idle", "--key", key, "--base", full)
            self.assertLess(idle.stat().st_size, full.stat().st_size / 3)
            cluster.must("erp", "hamburg", "batches/LATER/receive", LOT)
            stock(cluster, "lyon", 1)
            cluster.nodes[0].stop()  # any replica can continue the chain
            last = self.back_up(cluster, "last", "--key", key, "--base", idle)
            self.assertRegex(self.printed, "hamburg .* increment from")
            self.assertRegex(self.printed, "lyon .* history from entry 1\n")
            with self.restored(last, "--key", key, nodes=3) as copy:
                for plant in ("hamburg", "lyon"):
                    close_cluster_gaps(copy)
                    self.assertEqual(answers(copy.live, plant), answers(cluster.live, plant))
                    self.assertEqual(history(copy.live, plant), history(cluster.live, plant))
            for spoil, why in ((lambda: idle.write_bytes(full.read_bytes()), "another backup"), (idle.unlink, "No such file")):
                spoil()
                refused = run("cluster", "restore", "--check", last, "--key", key)
                self.assertNotEqual(refused.returncode, 0)
                self.assertRegex(refused.stderr, f"is incremental and needs .*{idle}.*{why}")

    def test_an_entry_that_every_replica_has_lost_can_be_left_out(self):
        with Cluster(3, "[limits]\nwindow_ids = 16") as cluster:
            cluster.commission("enterprise")
            stock(cluster, "hamburg", 60)
            for node in cluster.nodes:
                eventually("the replica has all lots", lambda: node.request(
                    "GET", "/v1/plants/hamburg/batches/B-59?consistency=local").status == 200)
            for node in cluster.nodes:
                node.stop()
                damage(node, "journal", ENTRIES, "value", b"", b"hold-hamburg")
            cluster.start()
            eventually("the damage is found", lambda: "damage" in replicas(cluster.live)["hamburg"])
            self.assertIn("damaged", run("cluster", "backup", cluster.directory / "full", "--url", cluster.url).stderr)
            with self.restored(self.back_up(cluster, "short", "--without-history"), nodes=3) as copy:
                close_cluster_gaps(copy)
                self.assertEqual(answers(copy.live, "hamburg"), answers(cluster.live, "hamburg"))

    def test_ranges_before_the_retained_history_say_so(self):
        with Cluster(1, SHORT_JOURNAL) as cluster:
            cluster.commission("enterprise")  # otherwise messages that wait for it keep the journal
            stock(cluster, "hamburg", 0)
            early = self.back_up(cluster, "early")
            for lot in range(150):
                cluster.must("erp", "hamburg", f"batches/B-{lot}/receive", LOT)
            eventually("retention passes the hold", lambda: wait_truncated(cluster.live, "hamburg")["first"] > 30)
            for path in ("audit?plant=hamburg&actor=batch/X", "audit?plant=hamburg&to=3", "plants/hamburg/batches/X?history=true"):
                self.assertIn("truncated", cluster.get(f"/v1/{path}"), path)
            self.assertNotIn("truncated", cluster.get("/v1/audit?plant=hamburg&from=2100-01-01T00:00:00Z"))
            self.assertEqual(cluster.request("GET", "/v1/events?plant=hamburg&after=0").status, 410)
            self.assertIn("retention", cluster.request("GET", "/v1/transactions/hold-hamburg").json["detail"])
            cluster.request("POST", "/v1/plants/hamburg/batches/Y/receive", LOT, "erp", {"Correlation-Id": "hold-hamburg"})
            self.assertEqual(cluster.get("/v1/transactions/hold-hamburg")["hops"][0]["what"], "truncated")
            key, public, file = (cluster.directory / name for name in ("key", "public", "audit"))
            subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key], check=True)
            subprocess.run(["openssl", "pkey", "-in", key, "-pubout", "-out", public], check=True)
            for options, code in (([], 0), (["--from", "2020-01-01T00:00:00Z"], 1)):
                export = run("audit", "export", "--plant", "hamburg", "--key", key, "--url", cluster.url, *options, file)
                self.assertEqual((export.returncode, "truncated" in export.stderr), (code, True))
                self.assertIn("truncated", run("audit", "verify", "--key", public, file).stdout)
            with self.restored(self.back_up(cluster, "late", "--base", early)) as copy:  # retention has passed the base
                self.assertRegex(self.printed, r"warning: plant hamburg .* Entries \d+ to \d+ are in neither backup")
                close_cluster_gaps(copy)
                self.assertEqual(answers(copy.live, "hamburg"), answers(cluster.live, "hamburg"))


if __name__ == "__main__":
    unittest.main()
