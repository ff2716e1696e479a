"""What older command lines need from today's cluster. `./mill released-cli-test` runs the released binaries themselves."""

import contextlib
import http.client
import json
import subprocess
import unittest

from gaps import restore
from millrace_cluster import PREVIOUS, Cluster, Stub, run
from released_cli import check
from stocked_plant import stock

# All that the releases 0.1 to 0.4 send, besides Host.
RELEASED_HEADERS = {"Accept": "*/*", "Authorization": "Bearer dev-ops"}


def levels(cluster, headers):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", cluster.live.port)) as connection:
        for _ in range(2):
            connection.putrequest("GET", "/v1/cluster", skip_accept_encoding=True)
            for name, value in headers.items():
                connection.putheader(name, value)
            connection.endheaders()
            yield json.load(connection.getresponse())["level"]


class OlderCommandLines(unittest.TestCase):
    def test_only_a_released_backup_sees_a_level_that_it_can_read_back(self):
        with Cluster() as cluster:
            level = cluster.get("/v1/cluster")["level"]
            printed, repeated = levels(cluster, RELEASED_HEADERS)
            self.assertEqual((printed, repeated % 2**32), (level, 3))
            self.assertGreaterEqual(repeated, level, "a released doctor would leave out checks")
            self.assertEqual(list(levels(cluster, RELEASED_HEADERS | {"User-Agent": "any"})), [level, level])

    def test_a_command_line_with_a_lower_feature_level_works(self):
        check(PREVIOUS, 3)

    def test_a_restore_takes_the_level_from_the_data(self):
        def understate(request):
            got = cluster.live.request(request.method, request.path, request.body)
            return got.status, got.json | {"level": 3} if request.path == "/v1/cluster" else got.body

        with Cluster(3) as cluster, Stub(understate) as proxy:
            stock(cluster, "p", 1)
            run("cluster", "backup", cluster.directory / "backup", "--url", proxy.url).check_returncode()
            (node := cluster.live).kill()
            words = ["cluster", "restore", cluster.directory / "backup", "--config", node.config, "--generation", "2", "--replace"]
            refused = subprocess.run([PREVIOUS, *words], capture_output=True, text=True, check=False)
            self.assertIn("Restore it with the version that the cluster ran", refused.stderr)
            restore(cluster, "backup", 2)
            self.assertEqual(cluster.state("p", "holds/H")["status"], "enforced")


if __name__ == "__main__":
    unittest.main()
