"""The connector contract against the real Tryton server."""

import json
import re
import sys
import unittest

from connector_contract import FaultProxy, OutputContract, QuietInputContract
from millrace_cluster import ROOT, eventually

sys.path.insert(0, str(ROOT / "tests/counterparts/tryton"))
from pump_company import Company  # noqa: E402
from tryton_server import DATABASE, PASSWORD, Server, installed  # noqa: E402


class ReplayingProxy(FaultProxy):
    """Tryton only has a record's latest version, so older ones are added to a poll's response."""

    def __init__(self, target):
        self.products, self.replays = {}, []
        self.after_draft = []  # each is called once, with the ids of a new move
        self.search_errors = []  # each replaces one response to a delivery's search for its drafts
        self.create_errors = []  # each replaces one creation of a move
        super().__init__(target, lambda request: request.json["method"] == "model.stock.move.do")

    def forward(self, request):
        if self.create_errors and b"model.stock.move.create" in request.body:
            return 200, {"id": 1, "error": ["UserError", [self.create_errors.pop(), ""]]}, {}
        response = super().forward(request)
        if self.search_errors and all(word in request.body for word in (b"stock.move.search_read", b'"draft"', b'"create_uid"')):
            return 200, {"id": 1, "error": ["UserError", [self.search_errors.pop(), ""]]}, response[2]
        if self.after_draft and b"model.stock.move.create" in request.body and (ids := json.loads(response[1]).get("result")):
            self.after_draft.pop()(ids)
        if not response or response[0] != 200 or b"boms.bom" not in request.body:
            return response
        body = json.loads(response[1])
        rows = body.get("result", [])
        self.products.update({(row["code"], row["name"]): row for row in rows})
        while self.replays:
            rows.append(self.replays.pop())
        return 200, body, response[2]


@unittest.skipUnless(installed(), "Tryton is not installed (./mill setup test)")
class Tryton(OutputContract, QuietInputContract, unittest.TestCase):
    env = {"MILLRACE_SECRET_TRYTON": PASSWORD}

    @classmethod
    def connect(cls):
        server = Server(cls.cluster.directory)
        cls.addClassCleanup(server.close)
        cls.erp = Company(server)
        cls.proxy = cls.enterClassContext(ReplayingProxy(server.url))
        cls.add_endpoint("tryton", url=cls.proxy.url, database=DATABASE, username="millrace", password="tryton",
                         timeout_ms="60000", poll_interval_ms="1000", overlap_s="15")

    def prepare(self, name):
        lot = self.erp.clerk.create("stock.lot", number=name, product=self.erp.products["PUMP"]["product"])
        self.erp.move("PUMP", lot, 10, "SUP", "STO")
        eventually("the lot arrives", lambda: self.cluster.state(self.plant, f"batches/{name}").get("stock"))

    def bookings(self, name):
        return len(self.erp.moves(["lot.number", "=", name], ["to_location.code", "=", "HOLD"]))

    def send(self, name, version):
        current = self.version(name) or 0
        if version > current:
            if name not in self.erp.products:
                self.erp.add_product(name, "u")
            template = self.erp.admin.call("product.template.search", [["code", "=", name]])
            self.erp.admin.call("product.template.write", template, {"name": str(version)})
            return
        older = re.sub(r'"year": \d+', '"year": 2001', json.dumps(self.proxy.products[name, str(current)] | {"name": str(version)}))
        self.proxy.replays.append(self.proxy.products.get((name, str(version)), json.loads(older)))
        eventually("the old version is polled", lambda: not self.proxy.replays)

    def version(self, name):
        description = self.cluster.state(self.plant, f"materials/{name}").get("description", "")
        return int(description) if description.isdigit() else None

    def assert_survives(self, faults, fault):
        self.prepare(self.name)
        faults.append(fault)
        self.deliver(self.name)
        eventually("the delivery ends", lambda: self.acknowledged(self.name) or self.outbox().get("dead"))
        self.assertFalse(self.outbox().get("dead"), self.outbox().get("last_error"))
        self.assert_booked_once()
        self.assertEqual(faults, [])

    def test_a_draft_that_is_deleted_before_it_has_its_note_is_made_again(self):
        self.assert_survives(self.proxy.after_draft, lambda ids: self.erp.admin.call("stock.move.delete", ids))

    def test_a_search_that_meets_a_deleted_move_is_repeated(self):
        self.assert_survives(self.proxy.search_errors, "The record no longer exists.")

    def test_any_call_that_meets_a_deleted_move_is_repeated(self):
        self.assert_survives(self.proxy.create_errors, """You are trying to read records "13" of "Stock Move" that don't exist anymore.""")


if __name__ == "__main__":
    unittest.main()
