"""Backups to a real S3 server: `./mill s3-test`. It needs SeaweedFS's `weed` on the PATH, for example from conda-forge."""

import os
import pathlib
import random
import shutil
import signal
import subprocess
import tempfile
import unittest
from typing import Any

from gaps import close_cluster_gaps
from millrace_cluster import Cluster, eventually, free_port, run, tied
from stocked_plant import answers, stock

KEYS = {"AWS_ACCESS_KEY_ID": "millrace", "AWS_SECRET_ACCESS_KEY": "s3cret/with+signs"}
PORTS = ["master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port", "s3.port.grpc"]


class S3Backups(unittest.TestCase):
    def setUp(self) -> None:
        self.assertTrue(shutil.which("weed"), "SeaweedFS is not installed: `weed` is not on the PATH")
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        ports = {name: free_port() for name in PORTS}
        command = tied("weed", "server", f"-dir={self.directory}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-filer", "-s3",
                       "-master.telemetry=false", "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=64", "-volume.max=50",
                       *(f"-{name}={port}" for name, port in ports.items()))
        log = self.enterContext((self.directory / "log").open("wb"))
        server = subprocess.Popen(command, env=os.environ | KEYS, cwd=self.directory, stdout=log, stderr=log)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.endpoint = f"http://127.0.0.1:{ports['s3.port']}"
        self.env = os.environ | KEYS | {"AWS_ENDPOINT_URL": self.endpoint}
        eventually("the bucket exists", lambda: self.curl("-X", "PUT", f"{self.endpoint}/backups").returncode == 0)

    def curl(self, *arguments: str) -> "subprocess.CompletedProcess[str]":
        signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", ":".join(KEYS.values()), "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
        return subprocess.run(["curl", "-sf", "--noproxy", "*", *signed, *arguments], capture_output=True, text=True, check=False)

    def objects(self) -> dict[str, int]:
        """Keys and sizes, as the server lists them."""
        listing = self.curl(f"{self.endpoint}/backups?list-type=2")
        listing.check_returncode()
        return {field(item, "Key"): int(field(item, "Size")) for item in listing.stdout.split("<Contents>")[1:]}

    def test_a_schedule_prunes_the_bucket_and_the_newest_backup_restores(self) -> None:
        with Cluster() as cluster:
            stock(cluster, "hamburg", 3)
            node, expected = cluster.live, answers(cluster.live, "hamburg")
            (secret := node.directory / "s3.secret").write_text("wrong")
            secret.chmod(0o600)
            node.config.write_text(node.config.read_text() + f"""
                [backup]
                to = "s3://backups/works/eu"
                interval_s = 2
                keep = 2
                s3_endpoint = "{self.endpoint}"
                s3_access_key_id = "{KEYS['AWS_ACCESS_KEY_ID']}"
                s3_secret_access_key_file = "s3.secret"
            """)
            assert node.process
            node.process.send_signal(signal.SIGHUP)
            eventually("the doctor says why", lambda: "SignatureDoesNotMatch" in run("cluster", "doctor", "--url", node.url).stdout)
            secret.write_text(KEYS["AWS_SECRET_ACCESS_KEY"])
            node.process.send_signal(signal.SIGHUP)
            first = min(eventually("there is a backup", self.objects))
            self.assertRegex(first, r"^works/eu/millrace-\w+\.backup$")
            eventually("two later ones remain", lambda: len(now := self.objects()) == 2 and first not in now)
            self.assertEqual(run("cluster", "doctor", "--url", node.url).stdout, "all is well\n")
            self.assertEqual(node.stop(), 0)
            shutil.rmtree(node.data)
            without_variables = {"PATH": os.environ["PATH"]}
            done = run("cluster", "restore", "s3://backups/works/eu", "--config", node.config, "--generation", 2, env=without_variables)
            self.assertEqual(done.returncode, 0, done.stderr)
            close_cluster_gaps(cluster.start())
            self.assertEqual(answers(cluster.live, "hamburg"), expected)

    def test_a_backup_of_several_parts_in_a_bucket_of_several_pages(self) -> None:
        for day in range(1001):  # a page has 1,000 keys
            name = f"millrace-{2000 + day // 300}{day // 25 % 12 + 1:02}{day % 25 + 1:02}T000000Z.backup"
            self.curl("-X", "PUT", "-d", "old", f"{self.endpoint}/backups/{name}").check_returncode()
        with Cluster() as cluster:
            stock(cluster, "hamburg", 0)
            for batch in range(30):
                commands: list[Any] = [{"address": f"material/M-{batch}-{n}", "command": "define", "body": {
                    "revision": "A", "base_unit": "EA", "description": random.randbytes(250).hex()}} for n in range(1000)]
                cluster.must("erp", "hamburg", "commands", {"commands": commands})
            done = run("cluster", "backup", "s3://backups", "--keep", 1, "--url", cluster.url, env=self.env)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("NoSuchBucket", run("cluster", "restore", "s3://absent", "--check", env=self.env).stderr)
        (name, size), = self.objects().items()
        self.assertGreater(size, 8 << 20)
        checked = run("cluster", "restore", f"s3://backups/{name}", "--check", env=self.env)
        self.assertEqual((checked.returncode, checked.stdout), (0, done.stdout), checked.stderr)


def field(item: str, name: str) -> str:
    return item.partition(f"<{name}>")[2].partition("<")[0]


if __name__ == "__main__":
    unittest.main()
