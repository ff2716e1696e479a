"""A push that Millrace refuses is visible to the operator, within bounds."""

import unittest

from access_tools import stock_plant
from message_log_test import RECEIPTS
from millrace_cluster import Cluster, eventually, run

ANONYMOUS = {"Authorization": ""}


class Pushing(unittest.TestCase):
    def start(self, plant):
        self.plant, self.path = plant, f"/v1/plants/{plant}/endpoints/in"
        stock_plant(self.cluster, plant)
        endpoint = {"name": "in", "system": "erp", "connector": "rest", "settings": {"mapping": RECEIPTS}}
        self.cluster.must("ops", plant, "endpoints", endpoint)

    def push(self, number, system="erp", headers=None, query="", node=None, **more):
        record = {"document": number, "lot": number, "count": 1} | more
        return (node or self.cluster).request("POST", f"{self.path}/records{query}", record, system, headers).status

    def problems(self):
        return self.cluster.get(self.path)["problems"]

    def messages(self, query):
        return self.cluster.get(f"/v1/messages?plant={self.plant}&limit=1000&{query}")


class OneNode(Pushing):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster())

    def test_each_kind_of_refusal_is_a_problem_until_a_record_arrives(self):
        self.start("kinds")
        for n, (status, sender, how) in enumerate((
                (403, "client dev-qms", {"system": "qms"}),
                (401, "no valid token", {"headers": {"Authorization": "Bearer expired"}}),
                (401, "no valid token", {"headers": ANONYMOUS | {"webhook-signature": "v1,AAAA"}}),
                (415, "client dev-erp", {"headers": {"Content-Encoding": "gzip"}}),
                (422, "client dev-erp", {"query": "?colour=red"}))):
            with self.subTest(how):
                self.assertEqual(self.push(f"LOST-{n}", password="HUSH", **how), status)
                [problem] = eventually("it is a problem", self.problems)
                self.assertRegex(problem, rf"^a push was refused at .*\({sender}; HTTP {status} ")
                [message] = self.messages(f"q=lost-{n}&problems=true")["items"]
                self.assertEqual((message["outcome"], message["endpoint"], message["source"]), ("refused", "in", sender))
                self.assertNotIn("HUSH", str(self.cluster.get("/v1/messages/" + message["id"])))
                self.assertEqual(self.push(f"GOOD-{n}"), 200)
                self.assertEqual(self.problems(), [])
        self.assertTrue(self.messages("q=NEVER-SENT")["complete"])
        self.assertEqual(self.cluster.must("ops", self.plant, "endpoints/in/replay", {"mapping": RECEIPTS})["replayed"], 5)

    def test_a_push_that_is_too_large_hides_its_numbers_and_a_test_clears_it(self):
        self.start("large")
        self.assertEqual(self.push("BIG-1", headers={"Content-Length": str(1 << 30)}), 413)
        self.assertIn("client dev-erp; HTTP 413 request.too_large", eventually("it is a problem", self.problems)[0])
        self.assertIn("large, endpoint in: a push was refused", run("cluster", "doctor", "--url", self.cluster.url).stdout)
        self.assertIn("were refused", str(self.messages("q=BIG-1")["incomplete"]))
        self.cluster.must("ops", self.plant, "endpoints/in/test", {})
        self.assertEqual(self.problems(), [])

    def test_a_dry_run_is_left_out_and_only_a_clients_misspelt_address_is_logged(self):
        self.start("misspelt")
        self.assertEqual(self.push("DRY", "qms", query="?dry_run=true"), 403)
        self.path += "n"
        self.assertEqual((self.push("STRANGER", headers=ANONYMOUS), self.push("TYPO")), (401, 404))
        [message] = eventually("it is logged", lambda: self.messages("")["items"])
        self.assertEqual((message["endpoint"], message["source"]), ("inn", "client dev-erp"))


class Flood(Pushing):
    def test_an_anonymous_sender_fills_neither_the_log_nor_the_journal(self):
        self.cluster = self.enterContext(Cluster(3))
        self.start("hamburg")
        follower = next(node for node in self.cluster.nodes if node is not self.cluster.leader("hamburg"))
        for n in range(60):
            eventually("it is refused", lambda: self.push(f"N-{n}", headers=ANONYMOUS, node=follower, text="x" * 10_000) == 401)
        eventually("a client's push is refused", lambda: self.push("OURS-1", "qms", node=follower) == 403)
        eventually("and still logged", lambda: self.messages("q=OURS-1")["items"])
        anonymous = self.messages("outcome=refused")["items"][1:]
        self.assertEqual(len(anonymous), 7)  # six fit into 64 KiB
        self.assertIn("Too many pushes were refused", anonymous[0]["detail"])
        self.assertIn("were refused", str(self.messages("q=N-59")["incomplete"]))
        for node in self.cluster.nodes:
            eventually("every node shows it", lambda: b"a push was refused" in node.request("GET", "/v1/cluster/endpoints").body)
        self.assertEqual(self.cluster.get("/v1/plants/hamburg/endpoint-inputs/(refusals%20of%20in)")["state"]["cursor_version"], 1)


if __name__ == "__main__":
    unittest.main()
