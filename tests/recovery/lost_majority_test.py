"""Two of three nodes are lost, and the third takes over with `millrace cluster failover`."""

import re
import sys
import unittest

from gaps import close_gaps, close_machine_gaps
from millrace_cluster import PATIENCE_S, ROOT, Cluster, eventually, run
from stocked_plant import LOT, stock

sys.path.append(str(ROOT / "tests/e2e"))
from machines import Machines, until_done  # noqa: E402

LOST_HOLD = {"hold": "H-LOST", "type": "quality", "reason": "x"}
GUIDE = (ROOT / "docs/operations/failover.md").read_text().partition("## Take over after a lost majority")[2]


def voters(status):
    """The distinct sets of voters that the plants have now."""
    return {tuple(plant.get("carried_by", plant["voters"])) for plant in status.get("plants", [])}


def logs(node):
    return {log["plant"]: log for log in node.request("GET", "/v1/cluster/logs").json.get("plants", [])}


class Guide(Machines):
    def test_a_restarted_survivor_keeps_the_hold_and_gets_three_voters(self):
        first = self.create(1)
        second, third = self.join(first, 2), self.join(first, 3)
        first.type("millrace cluster doctor")
        until_done(first, "millrace kind plant commission hamburg/hamburg region=eu time_zone=UTC")
        client = "--token " + first.type("millrace client add systems --systems erp,qms")
        until_done(first, f"millrace kind material define hamburg/M revision=A base_unit=EA {client}")
        first.type(f"millrace kind batch receive hamburg/B material=M quantity=5 unit=EA {client}")
        first.type(f"millrace kind batch place-hold hamburg/B hold=H-KEPT type=quality reason=x {client}")
        eventually("all replicas are current", lambda: {tuple(r["lag"] for r in plant["replicas"])
                                                        for plant in first.json("millrace cluster status")["plants"]} == {(0, 0, 0)})
        for machine in (first, second, third):
            machine.kill()
        third.start()
        eventually("the doctor names it", lambda: "millrace cluster failover --lost 1,2 " in third.shell("millrace cluster doctor").stdout)

        preview, take_over, remove = re.findall(r"```sh 10.1.0.3\n(.*?)\n *```", GUIDE, re.S)
        self.assertRegex(third.type(preview), r"(?s)hamburg: node 3 up to entry \d+ \(20.*may be lost")
        self.assertEqual(voters(third.json("millrace cluster status")), {(1, 2, 3)})
        third.type(take_over)
        third.type(f"millrace kind batch receive hamburg/AFTER material=M quantity=5 unit=EA {client}")
        close_machine_gaps(third)
        fourth, _ = self.join(third, 4), self.join(third, 5)
        eventually("the doctor warns", lambda: "erase its data if you can" in third.shell("millrace cluster doctor").stdout)
        third.type(remove)
        third.type("millrace cluster doctor")
        self.assertEqual(voters(third.json("millrace cluster status")), {(3, 4, 5)})
        third.kill()
        eventually("the new nodes have the hold", lambda: "H-KEPT" in fourth.shell("millrace kind batch get hamburg/B -o json").stdout)


class Takeover(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(3))
        *self.lost, self.survivor = self.cluster.nodes
        stock(self.cluster, "hamburg", 1)
        for plant in ("_system", "hamburg"):
            self.cluster.head(plant, self.survivor)

    def cli(self, *words):
        return run(*words, "--url", self.survivor.url)

    def failover(self, lost="1,2", stopped=("--site-stopped", "test")):
        return self.cli("cluster", "failover", "--lost", lost, "--reason", "test", *stopped)

    def await_advice(self):
        eventually("the doctor names the command", lambda: "majority of _system,hamburg" in self.cli("cluster", "doctor").stdout)

    def take_over_without_a_hold(self):
        self.survivor.kill()
        self.cluster.must("qms", "hamburg", "batches/B-0/place-hold", LOST_HOLD)
        for node in self.lost:
            node.kill()
        self.survivor.start()
        self.await_advice()
        done = self.failover()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.must("erp", "hamburg", "batches/AFTER/receive", LOT)

    def return_together(self):
        for node in self.lost:
            node.start()
        conflicts = "/v1/plants/hamburg/conflicts"
        (lost,) = eventually("there is a conflict", lambda: self.survivor.request("GET", conflicts).json.get("items"))
        self.assertEqual((lost["command"], lost["type"]), ("place-hold", "missing"))
        for node in self.lost:
            eventually("it serves the new generation", lambda: node.request("GET", "/v1/plants/hamburg/batches/AFTER").status == 200)
            eventually("it has left the old one", lambda: all(log["generation"] > 1 for log in logs(node).values()))
        resent = self.cluster.request("POST", f"{conflicts}/{lost['id']}/resend", {"reason": "test"})
        self.assertEqual(resent.json["code"], "branch.body_unknown")
        self.cluster.must("qms", "hamburg", "batches/B-0/place-hold", LOST_HOLD)
        self.cli("plant", "conflicts", "hamburg", "--discard", lost["id"], "--reason", "repeated").check_returncode()
        self.assertEqual(len(self.cluster.state("hamburg", "batches/B-0")["holds"]), 1)

    def test_mistakes_change_nothing_and_an_interrupted_takeover_continues(self):
        def refused(done, message):
            self.assertIn(message, done.stderr)
            self.assertEqual(done.returncode, 1)

        refused(self.failover(), "node 1 is up")
        self.lost[0].kill()
        refused(self.failover("1"), "node 2 survives")
        self.lost[1].kill()
        self.await_advice()
        refused(self.failover("1"), "node 2 is down too")
        refused(self.failover("1,2,3"), "node 3 is up")
        refused(self.failover("1,2,7"), "node 7 is not in this cluster")
        refused(self.failover(stopped=()), "--site-stopped")
        self.assertEqual({log["generation"] for log in logs(self.survivor).values()}, {1})

        first_step = {"plant": "_system", "generation": 2, "reason": "test", "site_stopped": "test"}
        self.assertEqual(self.cluster.request("POST", "/v1/cluster/found", first_step).status, 200)
        self.survivor.kill()
        self.survivor.start()
        eventually("the doctor names the rest", lambda: "majority of hamburg" in self.cli("cluster", "doctor").stdout)
        for _ in range(2):
            done = self.failover()
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual({log["generation"] for log in logs(self.survivor).values()}, {2})
        self.assertEqual(len(self.cluster.state("hamburg", "batches/X")["holds"]), 1)

    def test_both_lost_nodes_return_and_vote_again(self):
        self.take_over_without_a_hold()
        close_gaps(self.cli)
        self.return_together()
        eventually("the cluster is healthy", lambda: self.cli("cluster", "doctor").returncode == 0)
        self.assertEqual(voters(self.cluster.get("/v1/cluster")), {(1, 2, 3)})

    def test_both_return_under_leaders_that_they_have_never_met(self):
        self.take_over_without_a_hold()
        for _ in range(2):
            self.cluster.join()
        for plant in logs(self.survivor):
            self.cli("plant", "move", plant, "--to", "3,4,5", "--reason", "test").check_returncode()
        eventually("the plants have moved", lambda: voters(self.cluster.get("/v1/cluster")) == {(3, 4, 5)})
        self.cli("cluster", "drain", 3, "--reason", "test").check_returncode()
        self.return_together()

    def test_removed_nodes_that_return_exit_and_never_start_again(self):
        self.take_over_without_a_hold()
        for _ in range(2):
            self.cluster.join()
        for node in self.lost:
            self.cli("cluster", "remove-node", node.number, "--reason", "test").check_returncode()
        eventually("they are removed", lambda: [n["node"] for n in self.cluster.get("/v1/cluster")["nodes"]] == [3, 4, 5])

        def start_lost_nodes():
            for node in self.lost:
                node.log.write_text("")
                node.start()

        def both_exit():
            for node in self.lost:
                self.assertGreater(node.process.wait(PATIENCE_S), 0)
                self.assertIn("was removed from the cluster", node.log.read_text())

        self.survivor.kill()
        start_lost_nodes()
        eventually("they form a second cluster", lambda: self.lost[0].request("GET", "/readyz").status == 200)
        self.survivor.start()
        both_exit()
        self.cluster.must("erp", "hamburg", "batches/LATER/receive", LOT)
        self.assertTrue(self.cluster.state("hamburg", "batches/AFTER"))
        self.survivor.kill()
        start_lost_nodes()
        both_exit()

    def test_the_replaced_side_cannot_remove_the_survivor(self):
        self.take_over_without_a_hold()
        self.survivor.kill()
        for node in self.lost:
            node.start()
        for node in self.lost:
            node.wait_ready()
        self.cluster.join()
        run("cluster", "remove-node", 3, "--reason", "test", "--url", self.cluster.url).check_returncode()
        eventually("it is removed", lambda: all([n["node"] for n in node.request("GET", "/v1/cluster").json["nodes"]] == [1, 2, 4]
                                                for node in self.lost))
        self.survivor.start()
        eventually("it ignores the notice", lambda: "second cluster" in self.survivor.log.read_text())
        eventually("it works", lambda: self.survivor.request("GET", "/v1/plants/hamburg/batches/AFTER").status == 200)
        self.assertFalse((self.survivor.data / "removed").exists())


if __name__ == "__main__":
    unittest.main()
