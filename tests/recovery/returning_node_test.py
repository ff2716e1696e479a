"""A node returns at another address."""

import re
import sys
import unittest

from millrace_cluster import ROOT, Cluster, eventually, free_port, run
from stocked_plant import stock

sys.path.append(str(ROOT / "tests/e2e"))
from machines import SUBNET, Machines, until_done  # noqa: E402


def doctor(node):
    return run("cluster", "doctor", "--url", node.url)


class NewAddress(Machines):
    def test_the_peers_follow_and_remember_it(self):
        first = self.create(1)
        second, third = self.join(first, 2), self.join(first, 3)
        second.type("millrace cluster doctor")
        for machine, new in ((third, f"{SUBNET}13"), (first, f"{SUBNET}11")):
            machine.stop()
            config = machine.etc / "node.toml"
            config.write_text(config.read_text().replace(f"{machine.ip}:", f"{new}:"))
            machine.type(f"millrace certificate renew --tls-name {new}")
            machine.sourced += f"export MILLRACE_URL=https://{new}:8480\n"
            machine.start()
            machine.type("millrace cluster doctor")
            self.assertIn(f"listens on tcp://{new}:", second.log())
        eventually("the addresses are stored", lambda: f"{SUBNET}11:" in (third.data / "joined.json").read_text())
        for machine in (first, second, third):
            machine.kill()
        for machine in (first, third):
            machine.start()
        until_done(third, "millrace cluster invite")

    def test_an_address_in_the_configuration_of_the_peers_is_named(self):
        cluster = self.enterContext(Cluster(3))
        first, second, third = cluster.nodes
        stock(cluster, "hamburg", 1)
        cluster.head("_system", third)
        old = re.findall(r'(?m)^(?:consensus|bulk) = "(.*)"', third.config.read_text())[:2]
        new = [f"tcp://127.0.0.1:{free_port()}" for _ in old]

        def correct(node):
            node.stop()
            node.config.write_text(node.config.read_text().replace(old[0], new[0]).replace(old[1], new[1]))
            node.start()

        correct(third)
        advice = rf"changed.* to {new[0]} and {new[1]}.*\[\[cluster.peers]]"
        eventually("its log names the change", lambda: re.search(advice, third.log.read_text()))
        for node in (first, third):
            found = eventually("the doctor names the change", lambda: re.search(advice, doctor(node).stdout))
            self.assertNotRegex(found.string, "node 3 is down|cluster failover")
        correct(first)
        correct(second)
        eventually("the cluster is healthy", lambda: doctor(third).returncode == 0)


if __name__ == "__main__":
    unittest.main()
