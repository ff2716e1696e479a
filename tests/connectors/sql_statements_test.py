"""A mapping's statements on a vendor's interface tables in PostgreSQL, through libpq and through its ODBC driver."""

import contextlib
import json
import select
import socket
import socketserver
import threading
import unittest
import xml.etree.ElementTree as xml

from millrace_cluster import eventually, free_port, run
from plant_steps import PlantSteps
from sql_plant import Postgres

TABLES = """
    CREATE TABLE inbox (id serial PRIMARY KEY, ref text NOT NULL, status int NOT NULL, error text);
    CREATE TABLE inbox_data (id int REFERENCES inbox, document bytea, lot text CONSTRAINT known_lot CHECK (lot NOT LIKE '%-X'));
    CREATE TABLE outbox (id serial PRIMARY KEY, document bytea, status text, reason text);
    GRANT ALL ON inbox, inbox_data, outbox, inbox_id_seq TO millrace"""
REFERENCE = [{"$from": "/millrace/reference"}]
DOCUMENT = {"$encode": {"Hold": {"Lot": {"$from": "/data/batch"}, "Reason": {"$from": "/data/reason"}}}, "content": "xml"}
WRITE = {
    "requests": [
        {"name": "head", "sql": "INSERT INTO inbox (ref, status, error) VALUES (?, 0, 'why?') RETURNING id", "parameters": REFERENCE,
         "document": "/rows/0/id"},
        {"name": "data", "sql": "INSERT INTO inbox_data VALUES (?, ?, ?)",
         "parameters": [{"$from": "/responses/head/rows/0/id"}, {"binary": DOCUMENT}, {"$from": "/data/batch"}]}],
    "lookup": {"sql": "SELECT id FROM inbox WHERE ref = ? AND status <> 3", "parameters": REFERENCE, "document": "/rows/0/id"},
    "result": {"sql": "SELECT status, error FROM inbox WHERE id = ?", "parameters": [{"$from": "/millrace/ticket"}],
               "booked": {"/rows/0/status": "2"}, "rejected": {"/rows/0/status": "3"}, "reason": "/rows/0/error"}}
MARK = {"sql": "SELECT id, document FROM outbox WHERE status IS NULL ORDER BY id",
        "acknowledge": {"sql": "UPDATE outbox SET status = ?, reason = ? WHERE id = ?",
                        "parameters": [{"$from": "/status"}, {"$from": "/reason"}, {"$from": "/row/id"}]}}
DELETE = {"sql": MARK["sql"], "acknowledge": {"sql": "DELETE FROM outbox WHERE id = ?", "parameters": [{"$from": "/row/id"}]}}
CONFIRM = {"kind": "order", "id": "{/document/Report/Order}", "command": "confirm-operation",
           "body": {"confirmation": {"$from": "/id"}, "operation": "0010", "yield": {"$from": "/document/Report/Yield"}}}


def mapping(poll=MARK):
    return json.dumps({"mapping": "vendor", "version": 1,
                       "deliveries": {"quality.hold.place.v1": WRITE, "quality.hold.lift.v1": WRITE, "*": {"ignore": "not needed"}},
                       "inbound": {"key": "{/id}", "decode": {"/document": "xml"}, "poll": poll, "rules": [{"commands": [CONFIRM]}]}})


class CommitProxy(socketserver.ThreadingTCPServer):
    """Loses the response to the commit of the next transaction that inserts."""

    daemon_threads = True

    def __init__(self, database):
        super().__init__(("127.0.0.1", free_port()), None)
        self.database, self.loses = database, False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def finish_request(self, client, _):
        inserted = False
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.database.port)) as server:
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 20):
                (server if source is client else client).sendall(data)
                inserted |= b"INSERT INTO" in data
                if self.loses and inserted and source is client and b"COMMIT" in data:
                    self.loses = False
                    server.recv(1 << 20)
                    return


class VendorTables(PlantSteps):
    system = "mes"

    @classmethod
    def setUpClass(cls):
        cls.database = cls.keep(Postgres())
        cls.database.run(TABLES)
        cls.proxy = cls.keep(CommitProxy(cls.database))
        cls.port = str(cls.proxy.server_address[1])
        cls.env = {"MILLRACE_SECRET_DSN": f"Driver=PostgreSQL Unicode;Server=127.0.0.1;Port={cls.port};Database=postgres;Uid=millrace"}
        super().setUpClass()
        cls.define()

    @classmethod
    def connect(cls):
        cls.add_endpoint("sql", **cls.server(), mapping=mapping(), poll_interval_ms="100", page_size="20")

    def use(self, text):
        got = self.cluster.request("PATCH", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}", {"settings": {"mapping": text}})
        self.assertLess(got.status, 300, got)

    def hold(self, lot, reason="x"):
        self.must("erp", f"batches/{lot}/receive", material="M", quantity="5", unit="EA")
        self.must("qms", f"batches/{lot}/place-hold", hold=lot, type="quality", reason=reason)

    def entries(self, lot):
        return self.database.run(f"SELECT id FROM inbox_data WHERE lot = '{lot}' ORDER BY id")

    def accepted(self, lot):
        """The row that Millrace waits for."""
        path = f"/v1/deliveries?plant={self.plant}&key=batch/{lot}"
        return eventually("it is accepted", lambda: [d for d in self.cluster.get(path)["items"] if d["state"] == "accepted"])[0]["document"]

    def book(self, lot):
        self.database.run(f"UPDATE inbox SET status = 2 WHERE id = {self.accepted(lot)}")
        self.wait_for(f"holds/{lot}", status="enforced")

    def report(self, *documents, count=1):
        self.released(self.name)
        return self.database.run(";".join(
            f"INSERT INTO outbox (document) SELECT convert_to('{one}', 'UTF8') FROM generate_series(1, {count}) RETURNING id"
            for one in documents))

    def confirmation(self, quantity):
        return f"<Report><!-- Größe \\ {'x' * 9000} --><Order>{self.name}</Order><Yield>{quantity}</Yield></Report>"

    def test_an_update_that_changes_no_row_books_nothing(self):
        rule = {"sql": "UPDATE inbox SET status = 9 WHERE ref = ?", "parameters": [{"$from": "/data/batch"}], "on_stored": "booked"}
        self.addCleanup(self.use, mapping())
        self.use(json.dumps(json.loads(mapping()) | {"deliveries": {"*": rule}}))
        self.hold(self.name)
        letter = self.dead_letter("has changed no row")
        self.assertNotEqual(self.state(f"holds/{self.name}")["status"], "enforced")
        self.database.run(f"INSERT INTO inbox (ref, status) VALUES ('{self.name}', 0)")
        self.addCleanup(self.database.run, f"DELETE FROM inbox WHERE ref = '{self.name}'")
        self.resolve(letter, "retry")
        self.wait_for(f"holds/{self.name}", status="enforced")

    def test_document_arrives_unchanged_and_is_enforced_by_its_result(self):
        reason = "Größe'); DROP TABLE inbox; -- ? \\101 \\\\ <&>"
        self.hold(self.name, reason)
        entry = self.accepted(self.name)
        stored, = self.database.run(f"SELECT encode(document, 'hex') FROM inbox_data WHERE id = {entry}")
        self.assertEqual(xml.fromstring(bytes.fromhex(stored)).findtext("Reason"), reason)
        self.kill_leader()
        self.assertNotEqual(self.state(f"holds/{self.name}")["status"], "enforced")
        self.book(self.name)
        self.assertEqual(self.entries(self.name), [entry])

    def test_violated_constraint_is_a_refusal_and_leaves_no_header(self):
        self.hold(self.name + "-X")
        letter = self.dead_letter("known_lot")
        self.assertNotIn("outcome_unknown", letter)
        self.assertEqual(self.database.run("SELECT id FROM inbox EXCEPT SELECT id FROM inbox_data"), [])
        self.resolve(letter, "discard")

    def test_late_rejection_is_sent_again_by_an_operator(self):
        self.hold(self.name)
        self.database.run(f"UPDATE inbox SET status = 3, error = 'line busy' WHERE id = {self.accepted(self.name)}")
        self.resolve(self.dead_letter("line busy"), "retry")
        self.book(self.name)
        self.assertEqual(len(self.entries(self.name)), 2)

    def test_endpoint_test_runs_the_poll(self):
        def test():
            return run("endpoint", "test", self.endpoint, "--plant", self.plant, "--url", self.cluster.url)

        self.assertEqual((done := test()).returncode, 0, done)
        self.use(mapping(MARK | {"sql": "SELECT id FROM no_such_table"}))
        self.addCleanup(self.use, mapping())
        self.assertIn("no_such_table", test().stdout)

    def test_lost_commit_is_looked_up(self):
        self.proxy.loses = True
        self.hold(self.name)
        self.book(self.name)
        self.assertFalse(self.proxy.loses)
        self.assertEqual(len(self.entries(self.name)), 1)

    def test_rows_are_marked_with_their_outcome(self):
        ids = ",".join(self.report(self.confirmation(1), "<Report><Order>", self.confirmation(2)))
        self.wait_for(f"orders/{self.name}", **{"yield": "3"})
        rows = f"SELECT status FROM outbox WHERE id IN ({ids}) ORDER BY id"
        eventually("all rows are marked", lambda: self.database.run(rows) == ["done", "rejected", "done"])
        self.expect_rejected("/document")

    def test_rows_are_deleted_and_a_failover_doubles_none(self):
        self.use(mapping(DELETE))
        self.addCleanup(self.use, mapping())
        first = self.report(self.confirmation(1), count=100)[0]
        eventually("reading has begun", lambda: self.state(f"orders/{self.name}").get("confirmations"))
        self.kill_leader()
        eventually("all rows are gone", lambda: not self.database.run(f"SELECT id FROM outbox WHERE id >= {first}"))
        self.wait_for(f"orders/{self.name}", **{"yield": "100"})


class Libpq(VendorTables, unittest.TestCase):
    @classmethod
    def server(cls):
        return {"host": "127.0.0.1", "port": cls.port, "tls": "false", "database": "postgres", "username": "millrace"}

    def test_cursor_needs_no_right_to_write(self):
        start, = self.database.run("SELECT coalesce(max(id), 0) FROM outbox")
        self.use(mapping({"sql": "SELECT id, document FROM outbox WHERE id > ? ORDER BY id", "parameters": [{"$from": "/cursor"}],
                          "cursor": "/id", "start": start}))
        self.addCleanup(self.use, mapping())
        self.report(self.confirmation(1), count=30)
        self.wait_for(f"orders/{self.name}", **{"yield": "30"})

    def test_poll_that_cannot_advance_is_refused(self):
        self.assertIn("acknowledge", self.refused_settings("sql", **self.server(), mapping=mapping({"sql": MARK["sql"]})))

    def test_wrong_statement_is_named(self):
        for poll, place in (MARK | {"parameters": ["x"]}, "/inbound/poll/sql"), (MARK | {"sqll": ""}, "/inbound/poll/sqll"):
            self.assertIn(place, self.refused_settings("sql", **self.server(), mapping=mapping(poll)))


class Odbc(VendorTables, unittest.TestCase):
    @classmethod
    def server(cls):
        return {"odbc": "dsn"}


if __name__ == "__main__":
    unittest.main()
