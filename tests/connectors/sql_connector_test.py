"""The sql connector against PostgreSQL, through libpq and through its ODBC driver."""

import contextlib
import json
import select
import socket
import socketserver
import subprocess
import threading
import unittest

from plant_steps import PlantSteps, with_versions
from connector_contract import OutputContract, QuietInputContract
from millrace_cluster import eventually, free_port
from sql_plant import MAPPING, Postgres, SqlMes


class InsertProxy(socketserver.ThreadingTCPServer):
    """The contract's FaultProxy for PostgreSQL's protocol."""

    daemon_threads = True

    def __init__(self, database):
        super().__init__(("127.0.0.1", free_port()), None)
        self.database, self.next_write, self.writes = database, [], 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def lock_out(self, locked):
        self.database.run(f"ALTER ROLE millrace {'NO' * locked}LOGIN;"
                          f"SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'millrace' AND {locked}")

    unauthorized = property(fset=lock_out)

    def finish_request(self, client, _):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.database.port)) as server:
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 20):
                if source is client and b"INSERT INTO" in data:
                    self.writes += 1
                    if self.next_write:
                        source, data = server, self.next_write.pop()(lambda: server.sendall(data) or server.recv(1 << 20))
                if not isinstance(data, bytes):
                    return
                (server if source is client else client).sendall(data)


class Staging(PlantSteps):
    system = "mes"
    mapping = with_versions(MAPPING, "/kind", "")

    @classmethod
    def setUpClass(cls):
        cls.database = cls.keep(Postgres())
        dsn = f"Driver=PostgreSQL Unicode;Server=127.0.0.1;Port={cls.database.port};Database=postgres;Uid=millrace"
        cls.env = {"MILLRACE_SECRET_DSN": dsn}
        cls.mes = cls.keep(SqlMes(cls.database))
        super().setUpClass()
        cls.define()

    def confirmations(self, quantity, count=1):
        self.released(self.name)
        return ("INSERT INTO mes_reports (kind, order_no, operation, quantity) "
                f"SELECT 'confirmation', '{self.name}', '0010', {quantity} FROM generate_series(1, {count});")

    @contextlib.contextmanager
    def uncommitted(self, statement):
        with subprocess.Popen(self.database.psql, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
            print(f"BEGIN; {statement} SELECT 1;", file=session.stdin, flush=True)
            session.stdout.readline()
            yield
            session.communicate("COMMIT;")

    def expect_yield(self, total):
        self.wait_for(f"orders/{self.name}", **{"yield": total})

    def test_decimals_stay_exact(self):
        self.database.run(self.confirmations("1234567890123.456789"))
        self.expect_yield("1234567890123.456789")

    def test_restart_and_failover_lose_and_double_nothing(self):
        self.database.run(self.confirmations(1, 600))
        self.database.kill()
        self.database.start()
        eventually("reading resumes", lambda: self.state(f"orders/{self.name}").get("confirmations"))
        self.kill_leader()
        self.database.run(self.confirmations("0.5"))
        self.expect_yield("600.5")


class WithStatus(Staging, OutputContract, QuietInputContract):
    def bookings(self, name):
        return self.mes.received("quality.hold.place.v1", "batch").count(name)

    def send(self, name, version):
        self.released(name)
        if not self.database.run(f"UPDATE mes_reports SET status = 'new' WHERE lot = '{name}' AND unit = '{version}' RETURNING id"):
            self.database.run(f"INSERT INTO mes_reports (kind, order_no, lot, unit) VALUES ('version', '', '{name}', '{version}')")

    def test_row_that_commits_late(self):
        with self.uncommitted(self.confirmations(1)):
            self.database.run(self.confirmations(2))
            self.expect_yield("2")
        self.expect_yield("3")

    def test_bad_row_is_marked_and_stops_nothing(self):
        self.database.run("BEGIN;" + self.confirmations(1, 2) + self.confirmations(-1) + self.confirmations(2, 2) + "COMMIT")
        self.expect_yield("6")
        rows = f"SELECT status, message LIKE '%yield%' FROM mes_reports WHERE order_no = '{self.name}' ORDER BY id"
        eventually("all rows are marked", lambda: self.database.run(rows) == ["done|", "done|", "rejected|t", "done|", "done|"])
        self.expect_rejected("yield")

    def test_insert_is_no_acknowledgement(self):
        self.prepare(self.name)
        reason = "Größe'); DROP TABLE mes_log; -- ? $1"
        with self.mes.working:
            self.must("qms", f"batches/{self.name}/place-hold", hold=self.name, type="quality", reason=reason)
            eventually("the delivery waits", lambda: "still has the status 'new'" in self.outbox().get("last_error", ""))
            # A new leader inserts a rejected row again, so the MES keeps rejecting it.
            eventually("the MES's rejection is read", lambda: self.database.run(
                "UPDATE mes_commands SET status = 'rejected', message = 'line busy' "
                f"WHERE payload #>> '{{data,hold}}' = '{self.name}' RETURNING id")
                and "line busy" in json.dumps(self.cluster.get(f"/v1/deadletters?plant={self.plant}")))
            letter = self.dead_letter("line busy")
            self.assertFalse(self.acknowledged(self.name))
        self.resolve(letter, "retry")
        self.assert_booked_once()
        self.assertIn(reason, self.mes.received("quality.hold.place.v1", "reason"))


class Libpq(WithStatus, unittest.TestCase):
    @classmethod
    def connect(cls):
        cls.proxy = cls.keep(InsertProxy(cls.database))
        cls.add_endpoint("sql", **cls.database.settings | {"port": str(cls.proxy.server_address[1]), "mapping": cls.mapping})

    def setUp(self):
        super().setUp()
        eventually("earlier dispatches are done", lambda: not self.outbox().get("waiting"))

    def test_dependent_rows_keep_their_order(self):
        body = {"posting": {"$from": "/lot"}, "batch": {"$from": "/order_no"}, "quantity": {"$from": "/quantity"}, "unit": "EA"}
        rule = {"commands": [{"kind": "batch", "id": "{/lot}", "command": "merge", "body": body}]}
        self.update(mapping=json.dumps(json.loads(self.mapping) | {"inbound": {"key": "{/id}", "rules": [rule]}}))
        self.addCleanup(self.update, mapping=self.mapping)
        for n in range(1, 5):
            self.must("erp", f"batches/TANK{n}/receive", material="M", quantity="1", unit="EA")
        self.database.run("INSERT INTO mes_reports (kind, lot, order_no, quantity) "
                          "SELECT 'merge', 'TANK' || n, 'TANK' || n + 1, n FROM generate_series(1, 3) n")
        self.wait_for("batches/TANK4", allocatable="4")

    def test_names_are_checked(self):
        self.assertIn("SQL name", self.refused_settings("sql", **self.database.settings | {"input_table": "t; DROP TABLE t"}))

    def test_mapped_columns_are_never_cut(self):
        self.database.run("CREATE TABLE holds (LIKE mes_commands, lot varchar(1)); ALTER TABLE holds DROP id, DROP type, DROP payload;"
                          "GRANT ALL ON holds TO millrace")
        rule = {"path": "/holds", "body": {"lot": {"$from": "/data/batch"}}}
        self.update(mapping=json.dumps(json.loads(self.mapping) | {"deliveries": {"*": rule}}))
        self.addCleanup(self.update, mapping=self.mapping)
        self.prepare(self.name)
        self.deliver(self.name)
        letter = self.dead_letter("too long")
        self.database.run("ALTER TABLE holds ALTER lot TYPE text")
        self.resolve(letter, "retry")
        self.assertEqual(eventually("the row exists", lambda: self.database.run("UPDATE holds SET status = 'done' RETURNING lot")),
                         [self.name])
        self.wait_for(f"holds/{self.name}", status="enforced")


class Odbc(WithStatus, unittest.TestCase):
    @classmethod
    def connect(cls):
        cls.add_endpoint("sql", **{k: v for k, v in cls.database.settings.items() if k != "host"} | {"odbc": "dsn", "mapping": cls.mapping})


class ByTransaction(Staging, unittest.TestCase):
    @classmethod
    def connect(cls):
        cls.database.run("ALTER TABLE mes_reports DROP status, DROP message, ADD tx xid8 NOT NULL DEFAULT pg_current_xact_id()")
        cls.add_endpoint("sql", **cls.database.settings, transaction_column="tx", page_size="100", timeout_ms="2000")

    def test_row_that_commits_late(self):
        with self.uncommitted(self.confirmations(1)):
            self.database.run(self.confirmations(2))
            eventually("the stall is reported",
                       lambda: "wait until transaction" in self.state("endpoint-inputs/contract").get("failure", ""))
        self.expect_yield("3")


if __name__ == "__main__":
    unittest.main()
