"""One request cannot keep a node's scripts busy, and large uploads take turns."""

import concurrent.futures
import json
import socket
import unittest

from access_tools import stock_plant
from millrace_cluster import Cluster

ENDLESS = {"$lua": "local n = 0 repeat n = n + 1 until n < 0"}


def receipts(quantity, **inbound):
    body = {"material": "M", "quantity": quantity, "unit": "EA"}
    rules = [{"commands": [{"kind": "batch", "id": "{/lot}", "command": "receive", "body": body}]}]
    return {"mapping": "m", "version": 1, "inbound": {"rules": rules} | inbound}


def records(count):
    return [{"lot": f"L{n}"} for n in range(count)]


class Budgets(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster())
        stock_plant(self.cluster, "p")

    def connect(self, mapping):
        self.cluster.must("ops", "p", "endpoints", {"name": "in", "system": "erp", "connector": "rest", "settings": {"mapping": mapping}})

    def test_a_preview_names_the_records_that_it_had_no_time_for(self):
        got = self.cluster.must("ops", "p", "mappings/preview", {"mapping": receipts(ENDLESS), "sample": json.dumps(records(2000))})
        statuses = [result["status"] for result in got["results"]]
        self.assertEqual((len(statuses), statuses[0], statuses[-1]), (2000, "rejected", "untried"))
        self.assertIn("10 seconds", got["results"][-1]["reason"])

    def test_a_push_is_refused_once_its_scripts_have_used_their_time(self):
        self.connect(receipts(ENDLESS))
        got = self.cluster.live.request("POST", "/v1/plants/p/endpoints/in/records?dry_run=true", records(2000), "erp")
        self.assertEqual((got.status, "same message again" in got.json["detail"]), (413, True))

    def test_scripts_stop_when_the_client_has_left(self):
        """The body's size allows 70 seconds."""
        self.connect(receipts(ENDLESS))
        body = json.dumps(records(2000)) + " " * 3_000_000
        with socket.create_connection(("127.0.0.1", self.cluster.live.port)) as client:
            client.sendall(f"POST /v1/plants/p/endpoints/in/records HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer dev-erp\r\n"
                           f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
            client.shutdown(socket.SHUT_WR)
            self.assertIn(b"has closed the connection", client.makefile("rb").read())

    def test_concurrent_large_pushes_all_arrive(self):
        self.connect(receipts("1"))

        def push(number):
            return self.cluster.must("erp", "p", "endpoints/in/records", json.dumps([{"lot": f"U{number}"}]) + " " * 2_000_000)

        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            self.assertEqual([got["committed"] for got in pool.map(push, range(16))], [1] * 16)


if __name__ == "__main__":
    unittest.main()
