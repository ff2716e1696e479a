"""Scheduled backups, pruning, limited rights, and what a bucket's faults do. s3_backup.py uses a real S3 server."""

import os
import re
import signal
import unittest

from access_tools import token_entry
from gaps import close_cluster_gaps
from millrace_cluster import Cluster, Stub, eventually, run
from stocked_plant import LOT, stock


def backups(folder):
    return sorted(file.name for file in folder.glob("millrace-*.backup"))


def warnings(cluster):
    return {one["code"]: one["detail"] for one in cluster.get("/v1/cluster/doctor")["warnings"]}


def configure(node, section):
    node.config.write_text(node.config.read_text().partition("[backup]")[0] + f"[backup]\n{section}\n")
    node.process.send_signal(signal.SIGHUP)


class Schedule(unittest.TestCase):
    def test_one_node_backs_up_plants_that_it_does_not_host(self):
        with Cluster(3) as cluster:
            stock(cluster, "hamburg", 2)
            node, folder = cluster.join(), cluster.directory / "backups"
            (key := node.directory / "backup.key").write_text("ab" * 32)
            key.chmod(0o600)
            section = f'to = "{folder}"\nkey_file = "backup.key"\nkeep = 2\n'
            configure(node, section + "interval_s = 2")
            self.assertIn(str(folder), eventually("the doctor says why", lambda: warnings(cluster).get("backup_failing")))

            folder.mkdir()
            others = {"notes.txt", "millrace-29990101T000000Z.backup"}
            for name in others:
                (folder / name).write_text("not from this schedule")
            configure(node, section + "interval_s = 2")
            first = eventually("there is a backup", lambda: backups(folder)[:-1])[0]
            eventually("it has been pruned", lambda: first not in backups(folder))
            configure(node, section + "interval_s = 31622400")
            eventually("the doctor is content", lambda: not warnings(cluster))
            self.assertEqual(node.stop(), 0)
            self.assertLessEqual(others, {file.name for file in folder.iterdir()})
            self.assertEqual(len(backups(folder)[:-1]), 2)
            for name in backups(folder)[:-1]:
                self.assertRegex(run("cluster", "restore", folder / name, "--check", "--key", key).stdout, "(?s)_system.*hamburg")
                self.assertIn("backup.key", run("cluster", "restore", folder / name, "--check").stderr)

    def test_a_backup_is_replaced_when_it_is_lost_or_its_key_changes_and_a_lost_schedule_is_reported(self):
        with Cluster() as cluster:
            stock(cluster, "hamburg", 1)
            node, folder, key = cluster.live, cluster.directory / "backups", cluster.live.directory / "backup.key"
            folder.mkdir()
            key.touch(0o600)
            for digits in ("ab", "cd"):
                key.write_text(digits * 32)
                configure(node, f'to = "{folder}"\nkey_file = "backup.key"\ninterval_s = 31622400')
                eventually("the key opens a backup", lambda: run("cluster", "restore", folder, "--check", "--key", key).returncode == 0)
            eventually("the doctor is content", lambda: not warnings(cluster))
            folder.rename(cluster.directory / "lost")
            self.assertIn(str(folder), eventually("the doctor notices", lambda: warnings(cluster).get("backup_failing")))
            folder.mkdir()
            eventually("there is a new backup", lambda: backups(folder) and not warnings(cluster))

            configure(node, "")
            eventually("the schedule is missed", lambda: "no running node has a schedule" in warnings(cluster).get("backup_failing", ""))
            run("cluster", "backup", folder / "by-hand", "--url", cluster.url).check_returncode()
            self.assertEqual(warnings(cluster), {})

    def test_a_change_of_the_voters_needs_a_new_backup(self):
        def move(*voters):
            cluster.request("POST", "/v1/cluster/plants/hamburg/move", {"voters": voters, "reason": "test"})

        def recorded():
            return {one["plant"]: one["voters"] for one in cluster.get("/v1/cluster/health")["backups"]}.get("hamburg")

        with Cluster(3) as cluster:
            cluster.commission("hamburg")
            (folder := cluster.directory / "backups").mkdir()
            configure(cluster.live, f'to = "{folder}"\ninterval_s = 31622400')
            eventually("there is a backup", lambda: recorded() == [1, 2, 3])
            move(1)
            eventually("a backup has the new voters", lambda: recorded() == [1] and "backup_old" not in warnings(cluster))
            configure(cluster.live, "")
            eventually("the schedule has ended", lambda: "no running node has a schedule" in warnings(cluster).get("backup_failing", ""))
            move(1, 2, 3)
            eventually("the doctor warns", lambda: "voters of hamburg have changed" in warnings(cluster).get("backup_old", ""))

    def test_an_increment_without_its_base_is_replaced_and_a_backup_with_another_key_neither_counts_nor_goes(self):
        def back_up(*options):
            eventually("a backup is stored", lambda: run("cluster", "backup", folder, "--url", cluster.url, *options).returncode == 0)

        with Cluster() as cluster:
            stock(cluster, "hamburg", 1)
            folder, key = cluster.directory / "backups", cluster.directory / "other.key"
            folder.mkdir()
            configure(cluster.live, f'to = "{folder}"\ninterval_s = 31622400\nkeep = 1')
            eventually("there is a backup", lambda: not warnings(cluster))
            base = backups(folder)[0]
            back_up("--base", folder)
            (folder / base).unlink()
            eventually("the newest can be restored", lambda: run("cluster", "restore", folder, "--check").returncode == 0)

            eventually("the increment is pruned", lambda: len(backups(folder)) == 1)
            key.touch(0o600)
            key.write_text("ab" * 32)
            own = backups(folder)[0]
            back_up("--key", key)
            (folder / own).unlink()
            theirs = backups(folder)
            eventually("the schedule has its own again", lambda: len(backups(folder)) == 2)
            eventually("it has pruned", lambda: f"until you delete them: {theirs[0]} (backup.key)" in cluster.live.log.read_text())
            self.assertEqual(backups(folder)[:-1], theirs)
            self.assertEqual(run("cluster", "restore", folder / backups(folder)[-1], "--check").returncode, 0)

    def test_mistakes_in_the_section_are_named(self):
        cluster = Cluster()
        self.addCleanup(cluster.close)
        config = cluster.nodes[0].config
        before = config.read_text()
        for section, key in (("keep = 3", "to"), ('to = "b"\nkeep = 0', "keep"), ('to = "b"\nat = "25:00"', "at"), ('to = "ftp://b"', "to"),
                             ('to = "s3://b"', "s3_endpoint"), ('to = "b"\ns3_region = "x"', "s3_region")):
            config.write_text(f"{before}[backup]\n{section}\n")
            refused = run("node", "--dev", "--config", config, timeout=120)
            self.assertEqual(refused.returncode, 2)
            self.assertIn(f"/backup/{key}", refused.stderr)


class ByHand(unittest.TestCase):
    def setUp(self):
        tokens = token_entry("job", systems=["ops"], read_only=True) + token_entry("dash", read_only=True)
        self.cluster = self.enterContext(Cluster(1, tokens))
        stock(self.cluster, "hamburg", 1)
        self.folder = self.cluster.directory / "backups"
        self.folder.mkdir()

    def back_up(self, *options, to=None, token="job", **more):
        return run("cluster", "backup", to or self.folder, "--url", self.cluster.url, "--token", token, *options, **more)

    def stored(self, *options):
        """Names have a resolution of one second, so a quick successor is refused at first."""
        return eventually("a backup is stored", lambda: (done := self.back_up(*options)).returncode == 0 and done)

    def test_a_read_only_operator_takes_increments_and_pruning_keeps_their_bases(self):
        self.assertIn("command.not_authorised", self.back_up(token="dash").stderr)
        self.assertIn("so this is a full one", self.stored("--base", self.folder).stderr)
        for lot in "AB":
            self.cluster.must("erp", "hamburg", f"batches/{lot}/receive", LOT)
            self.assertRegex(self.stored("--base", self.folder, "--keep", 1).stdout, "hamburg .* increment")
        self.assertEqual(len(backups(self.folder)), 3)
        self.assertEqual(run("cluster", "restore", self.folder, "--check").returncode, 0)
        self.stored("--keep", 1)
        self.assertEqual(len(backups(self.folder)), 1)
        self.assertIn("--keep needs", self.back_up("--keep", 1, "--plant", "hamburg").stderr)

    def test_nothing_is_pruned_in_favour_of_an_increment_whose_chain_is_broken(self):
        for _ in range(3):
            self.stored("--base", self.folder)
        full, lost, _ = backups(self.folder)
        (self.folder / lost).unlink()
        eventually("pruning is refused", lambda: f"removed, because {lost}" in self.back_up("--base", self.folder, "--keep", 1).stderr)
        self.assertIn(full, backups(self.folder))

    def test_only_sound_full_backups_count_for_pruning_and_restore(self):
        self.stored()
        self.assertIn(".backup.partial", self.stored("--plant", "hamburg").stderr)
        self.assertNotIn(".partial", run("cluster", "restore", self.folder, "--check").stderr)
        named = self.folder / "tuesday"
        self.back_up("--base", max(self.folder.glob("millrace-*.backup")), to=named).check_returncode()
        self.stored("--keep", 1)
        self.assertEqual(run("cluster", "restore", named, "--check").returncode, 0)
        (self.folder / "millrace-21000101T000000Z.backup").write_bytes(named.read_bytes())
        self.assertIn("dated in the future", run("cluster", "restore", self.folder, "--check").stderr)

    def test_restore_proposes_a_generation_and_spares_a_running_node(self):
        self.stored()
        node = self.cluster.live
        restore = ["cluster", "restore", self.folder, "--config", node.config]
        generation = re.search(r"Use --generation (\d+)", run(*restore).stderr)[1]
        self.assertIn("Add --replace", run(*restore, "--generation", generation).stderr)
        self.assertIn("Stop the node", run(*restore, "--generation", generation, "--replace").stderr)
        node.stop()
        run(*restore, "--generation", generation, "--replace").check_returncode()
        self.assertIn("restored before", run(*restore, "--generation", generation, "--replace").stderr)
        self.assertTrue((node.data / f"before-{generation}/journal").is_dir())
        self.cluster.start().must("erp", "hamburg", "batches/AFTER/receive", LOT)
        self.assertEqual(self.cluster.get("/v1/plants")["items"][0]["generation"], int(generation))
        close_cluster_gaps(self.cluster)
        eventually("no warning is left", lambda: warnings(self.cluster) == {})
        eventually("a later proposal is higher", lambda: int(re.search(r"--generation (\d+)", run(*restore).stderr)[1]) > int(generation))

    def test_an_interrupted_restore_is_refused_by_the_node_and_can_be_repeated(self):
        node = self.cluster.live
        self.folder = node.data / "own"  # the only place where the packaged service can write
        self.folder.mkdir()
        self.stored()
        node.stop()
        (aside := node.data / "before-5").mkdir()
        for name in ("identity", "journal"):
            (node.data / name).rename(aside / name)
        self.assertEqual(run("node", "--dev", "--config", node.config, timeout=120).returncode, 3)
        run("cluster", "restore", self.folder, "--config", node.config, "--generation", 5, "--replace").check_returncode()
        self.assertEqual(self.cluster.start().state("hamburg", "holds/H")["status"], "enforced")
        self.assertLessEqual({"identity", "journal", "state"}, {entry.name for entry in aside.iterdir()})
        self.assertEqual(len(backups(self.folder)), 1)

    def test_an_upload_that_reads_back_differently_is_removed_and_does_not_count(self):
        def respond(request):
            if request.path.endswith("uploads="):
                return 200, "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>"
            if "list-type" in request.path:
                return 200, "<ListBucketResult/>"
            return 200, "something else" if request.method == "GET" else "<Done/>", {"ETag": '"e"'}

        with Stub(respond) as bucket:
            env = os.environ | {"AWS_ENDPOINT_URL": bucket.url, "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
            failed = self.back_up("--keep", 1, to="s3://backups/works", env=env)
        self.assertEqual(failed.returncode, 1)
        self.assertIn("differs from what was uploaded", failed.stderr)
        self.assertEqual([r.method for r in bucket.requests], ["POST", "PUT", "GET", "POST", "GET", "DELETE"])
        self.assertIn("backup_missing", warnings(self.cluster))


if __name__ == "__main__":
    unittest.main()
