"""A node returns at another address, or with its newest directory after a start from an older copy."""

import os
import re
import shutil
import signal
import sys
import unittest

from millrace_cluster import ROOT, Cluster, eventually, free_port, run
from stocked_plant import LOT, stock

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

    def test_a_proxy_that_is_down_is_no_change_of_address(self):
        cluster = self.enterContext(Cluster(3))
        first, second, third = cluster.nodes
        eventually("the cluster is healthy", lambda: doctor(first).returncode == 0)
        second_at, third_at = (re.findall(r'(?m)^consensus = "(.*)"', node.config.read_text())[0] for node in (second, third))
        first.stop()
        first.config.write_text(first.config.read_text().replace(third_at, f"tcp://127.0.0.1:{free_port()}"))
        first.start()
        eventually("it hears node 3", lambda: [n["up"] for n in cluster.get("/v1/cluster")["nodes"]] == [True] * 3)
        # A real change, which is announced later than the address of node 3.
        second.stop()
        second.config.write_text(second.config.read_text().replace(second_at, f"tcp://127.0.0.1:{free_port()}"))
        second.start()
        eventually("the real change is named", lambda: "node 2 listens on" in first.log.read_text())
        self.assertNotIn("node 3 has changed", doctor(first).stdout)
        self.assertNotIn("node 3 listens on", first.log.read_text())


class OlderCopy(unittest.TestCase):
    def test_the_newest_directory_is_accepted_although_the_copy_has_committed_more(self):
        cluster = self.enterContext(Cluster(3))
        first, second, third = cluster.nodes
        older, newest = cluster.directory / "older", cluster.directory / "newest"
        for plant in ("hamburg", "lyon", "porto"):
            stock(cluster, plant, 1)

        def plants():
            return {p["plant"]: p for p in cluster.get("/v1/cluster")["plants"]}

        def replicate(lot, *names):
            for name in names:
                cluster.must("erp", name, f"batches/{lot}/receive", LOT)
                cluster.head(name, third)

        def refusal():
            return cluster.get("/v1/cluster")["nodes"][2].get("refused", "")

        def pause(node):
            node.process.send_signal(signal.SIGSTOP)
            os.waitpid(node.process.pid, os.WUNTRACED)

        def swap(keep_as, use):
            third.kill()
            third.data.rename(keep_as)
            use.rename(third.data)
            third.start()

        # Only node 2 can recognize the copy. While it is down, lyon commits with the copy alone.
        for plant in sorted(plants().keys() - {"lyon"}):
            voters, standbys = {"hamburg": ([2], [3]), "porto": ([1], [3])}.get(plant, ([1], []))
            cluster.request("POST", f"/v1/cluster/plants/{plant}/move", {"voters": voters, "standbys": standbys, "reason": "test"})
            eventually(f"{plant} has moved", lambda: "move" not in (p := plants()[plant]) and p["voters"] == voters)
        for node in (second, third):
            run("cluster", "drain", node.number, "--reason", "test", "--url", first.url).check_returncode()
        eventually("node 1 leads lyon", lambda: cluster.leader("lyon") is first)
        replicate("COPIED", "lyon", "porto")
        pause(third)
        shutil.copytree(third.data, older)
        third.process.send_signal(signal.SIGCONT)
        for lot in ("NEWEST-1", "NEWEST-2", "NEWEST-3"):
            replicate(lot, "hamburg")
        third.kill()
        second.stop()
        swap(newest, older)
        eventually("node 1 leads lyon", lambda: cluster.leader("lyon") is first)
        replicate("OLDER", "lyon", "porto")
        second.start()
        eventually("the copy is refused", lambda: "older copy" in refusal())
        eventually("node 1 has the notice", lambda: "alarm=node.rolled_back" in first.log.read_text())
        cluster.head("lyon", second)
        swap(older, newest)
        replicate("AFTER", "hamburg", "lyon", "porto")
        eventually("the refusal ends", lambda: not refusal())
        second.kill()
        cluster.must("erp", "lyon", "batches/COUNTED/receive", LOT)
        self.assertTrue(cluster.state("lyon", "batches/OLDER"))


if __name__ == "__main__":
    unittest.main()
