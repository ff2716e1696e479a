"""The sql connector reads a vendor's table through a query, with read rights alone. The servers run on local time."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest

from plant_steps import PlantSteps
from millrace_cluster import Cluster, eventually, free_port, run, tied
from sql_faults_test import MariaDb
from sql_plant import MAPPING, Postgres

QUERY = "SELECT nr AS id, 'confirmation' AS kind, job AS order_no, '0010' AS operation, good AS quantity, changed FROM vendor"


class Vendor(PlantSteps):
    system = "mes"

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(env=cls.start_database()))

    def setUp(self):
        super().setUp()
        type(self).plant = self.name.lower()
        self.cluster.commission(self.plant)
        self.define()
        self.released("O")
        self.database.run("DELETE FROM vendor")

    def read(self, **settings):
        self.add_endpoint("sql", **self.connection | {"input_query": QUERY, "watermark_column": "changed", "overlap": "60",
                                                      "mapping": MAPPING, "poll_interval_ms": "50", "page_size": "3"} | settings)
        self.addCleanup(self.cluster.request, "DELETE", f"/v1/plants/{self.plant}/endpoints/{self.endpoint}", {"reason": "test"})

    def insert(self, *rows):
        """Each is a number, which is also its quantity, and its minute and second."""
        values = (f"({nr}, 'O', {nr}, " + (f"'2026-03-01 10:{at}')" if at else "NULL)") for nr, at in rows)
        self.database.run("INSERT INTO vendor VALUES " + ", ".join(values))

    def expect(self, total):
        self.wait_for("orders/O", **{"yield": str(total)})

    def cli(self, *arguments):
        done = run(*arguments, "--plant", self.plant, "--url", self.cluster.url)
        return done.stdout + done.stderr

    def input(self):
        return self.cluster.get(f"/v1/plants/{self.plant}/endpoints/{self.endpoint}")["input"]

    def catch_up(self):
        """Returns the recall of lot L, which waits for the input."""
        if not self.state("batches/L"):
            self.must("erp", "batches/L/receive", material="M", quantity="1", unit="EA")
        path = f"/v1/views/recall?plant={self.plant}&batch=L"
        return eventually("the input is current", lambda: (got := self.cluster.get(path))["inputs"][0]["current"] and got)

    def test_late_rows_count_once_and_the_limit_is_stated(self):
        self.insert(*((number, "10:00") for number in range(1, 11)))
        self.read()
        self.expect(55)
        self.insert((100, "09:00"), (1000, "08:59"))
        self.expect(1155)
        self.cluster.live.kill()
        self.insert((200, "30:00"), (2000, "01:00"))
        self.cluster.start()
        self.expect(3355)
        self.assertEqual(self.rejected(), [])
        self.assertIn("more than 60", self.catch_up()["inputs"][0]["may_miss"])
        self.assertIn("more than 60", self.cli("recall", "--batch", "L"))
        self.assertIn("more than 60", json.dumps(self.cluster.get(f"/v1/views/trace-records?plant={self.plant}&batch=L")["limits"]))
        self.assertIn("It can miss", run("endpoint", "test", self.endpoint, "--plant", self.plant, "--url", self.cluster.url).stdout)
        self.must("qms", "batches/L/place-hold", hold="H", type="quality", reason="test")
        eventually("the hold states the limit", lambda: "more than 60" in self.cli("hold", "show", "H"))

    def test_a_number_as_watermark_and_a_start(self):
        self.insert((5, "00:00"), (100, "00:00"))
        self.read(watermark_column="id", watermark_start="10", overlap="20")
        self.expect(100)
        self.insert((6, "00:00"), (79, "00:00"), (80, "00:00"))
        self.expect(259)

    def test_a_purge_hides_no_late_row_and_known_rows_are_not_taken_again(self):
        self.database.run("INSERT INTO vendor VALUES (1, 'O', 1, '2025-01-01 00:00:00'), (2, 'O', 2, '2025-01-01 00:00:00')")
        self.insert(*((number, "20:00") for number in range(3, 11)), (100, "30:00"))
        self.read()
        self.expect(155)
        self.database.run("UPDATE vendor SET nr = 1000, good = 1000, changed = '2026-03-01 10:21:00' WHERE nr = 1")
        self.expect(1155)
        self.assertTrue(self.catch_up()["complete"])
        self.assertEqual(int(self.input()["received"]), 12)

    def test_a_late_row_that_reuses_a_key_is_a_doubt(self):
        self.insert((1, "30:00"))
        self.read()
        self.expect(1)
        self.database.run("UPDATE vendor SET good = 7, changed = '2026-03-01 10:00:00'")
        self.assertEqual([one["cause"] for one in self.catch_up()["doubts"]], ["records_kept"])
        self.expect_rejected("committed before with other values")

    def test_a_row_from_the_future_hides_no_later_row(self):
        self.database.run("INSERT INTO vendor VALUES (1, 'O', 1, '2037-01-01 00:00:00')")
        self.read()
        self.expect(1)
        self.insert((2, "00:00"))
        self.expect(3)

    def test_rows_that_share_an_id_across_pages_are_reported(self):
        self.insert(*[(1, "00:00")] * 7)
        self.read()
        self.expect_rejected("Make id_column unique")

    def test_a_row_without_a_watermark_is_reported(self):
        self.insert((1, "00:00"), (2, None))
        self.read()
        self.expect(1)
        self.expect_rejected("without changed or id: 1")


class OnPostgres(Vendor, unittest.TestCase):
    @classmethod
    def start_database(cls):
        cls.database = cls.keep(Postgres())
        cls.database.run("CREATE TABLE vendor (nr int, job text, good int, changed timestamptz); GRANT SELECT ON vendor TO millrace;"
                         "ALTER ROLE millrace SET timezone = 'America/Chicago'; ALTER ROLE millrace SET default_transaction_read_only = on")
        cls.connection = {name: cls.database.settings[name] for name in ("host", "port", "tls", "database", "username")}
        return {}

    def test_infinity_is_a_future_time(self):
        self.database.run("INSERT INTO vendor VALUES (1, 'O', 1, 'infinity')")
        self.read()
        self.expect(1)
        self.insert((2, "00:00"))
        self.expect(3)

    def read_stamps(self, kind, first, **settings):
        """From a table whose watermark has that type. The first row has the quantity 1."""
        self.database.run(f"CREATE TABLE {self.plant} (nr int, job text, good int, changed {kind});"
                          f"GRANT SELECT ON {self.plant} TO millrace")
        self.stamp(1, first)
        self.read(input_query=QUERY.replace("vendor", self.plant), overlap="300", **settings)
        self.expect(1)

    def stamp(self, number, mark):
        self.database.run(f"INSERT INTO {self.plant} VALUES ({number}, 'O', {number}, '{mark}')")

    def test_a_counter_with_leading_zeros(self):
        self.read_stamps("char(10)", "0000004711")
        self.stamp(2, "0000004712")
        self.expect(3)
        self.assertEqual(json.loads(self.input()["cursor"])["counted"][-1][0][:8], "00000044")

    def test_a_text_counter_that_gains_a_digit(self):
        self.read_stamps("text", "999")
        self.stamp(2, "1000")
        self.expect(3)

    def test_seconds_since_1970_and_a_clock_that_is_a_year_ahead(self):
        now = int(time.time())
        self.read_stamps("bigint", now + 365 * 86400)
        self.stamp(2, now - 20)
        self.expect(3)
        self.stamp(4, now - 10)
        self.expect(7)
        self.assertLess(int(json.loads(self.input()["cursor"])["highest"]), now)

    def test_milliseconds_and_a_row_that_is_five_seconds_late(self):
        self.read_stamps("bigint", 1_772_359_200_000)
        self.stamp(2, 1_772_359_195_000)
        self.expect(3)

    def test_a_recall_has_a_lot_whose_row_is_ten_minutes_late(self):
        made_from = {"kind": "batch", "id": "F{/id}", "command": "made-from", "body": {
            "report": "R", "material": "M", "quantity": "1", "unit": "EA", "inputs": [{"batch": "L", "quantity": "1", "unit": "EA"}]}}
        self.must("erp", "batches/L/receive", material="M", quantity="9", unit="EA")
        self.insert((1, "30:00"))
        self.read(input_query="SELECT nr AS id, changed FROM vendor", poll_interval_ms="3600000",
                  mapping=json.dumps({"mapping": "m", "version": 1, "inbound": {"key": "{/id}", "rules": [{"commands": [made_from]}]}}))
        self.catch_up()
        self.insert((2, "20:00"))
        self.assertEqual(sorted(one["batch"] for one in self.catch_up()["batches"]), ["F1", "F2", "L"])
        self.must("qms", "batches/L/place-hold", hold=self.plant, type="quality", reason="test")
        self.insert((3, "10:00"))
        view = self.cluster.get(f"/v1/views/holds/{self.plant}?fresh=true")
        self.assertTrue("F3" in [one["batch"] for one in view["lots"]] or view["status"] == "placing" or view["doubts"], view)

    def test_a_count_that_times_out_is_a_doubt_and_new_rows_are_still_read(self):
        self.database.run("CREATE FUNCTION slow(nr int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS "
                          "'BEGIN IF nr = 0 THEN PERFORM pg_sleep(600); END IF; RETURN true; END';"
                          "CREATE TABLE large (LIKE vendor); CREATE INDEX ON large (changed); GRANT SELECT ON large TO millrace;"
                          "INSERT INTO large VALUES (1, 'O', 1, '2026-03-01 10:30:00')")
        self.read(input_query=QUERY.replace("vendor", "large WHERE slow(nr)"), timeout_ms="2000")
        self.expect(1)
        self.database.run("INSERT INTO large VALUES (0, 'O', 100, '2020-01-01')")
        eventually("the count fails", self.rejected)
        self.database.run("INSERT INTO large VALUES (2, 'O', 2, '2026-03-01 10:31:00')")
        self.expect(3)
        self.must("erp", "batches/L/receive", material="M", quantity="1", unit="EA")
        self.must("qms", "batches/L/place-hold", hold="H", type="quality", reason="test")
        self.wait_for("holds/H", status="enforced")
        self.assertIn("records_kept", self.cli("hold", "show", "H"))
        self.expect_rejected("late rows are not found")
        self.assertIn("input_behind", self.cli("recall", "--batch", "L"))

    def test_bad_settings(self):
        good = self.connection | {"input_query": QUERY, "watermark_column": "changed", "mapping": MAPPING}
        for text, bad in (("Set both", {"watermark_column": None}), ("must not end", {"input_query": QUERY + " LIMIT 5"}),
                          ("replaces input_table", {"input_table": "t"})):
            self.assertIn(text, self.refused_settings("sql", **good | bad))

    @contextlib.contextmanager
    def pooler(self):
        folder, port = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())), str(free_port())
        folder.chmod(0o755)
        (folder / "users").write_text('"millrace" ""\n')
        (folder / "ini").write_text(f"[databases]\npostgres = host=127.0.0.1 port={self.database.port}\n[pgbouncer]\n"
                                    f"listen_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\nauth_type = trust\n"
                                    f"auth_file = {folder}/users\npool_mode = transaction\ndefault_pool_size = 1\n")
        owner = self.database.owner if os.geteuid() == 0 else tied()
        with subprocess.Popen([*owner, "/usr/sbin/pgbouncer", "-q", folder / "ini"]) as process:
            try:
                yield port
            finally:
                process.kill()

    def test_no_setting_leaks_to_other_clients_of_pgbouncer(self):
        with self.pooler() as port:
            psql = [self.database.psql[0], "-XAt", "-h", "127.0.0.1", "-p", port, "-c", "SHOW statement_timeout", "postgres", "millrace"]
            eventually("PgBouncer listens", lambda: subprocess.run(psql, capture_output=True).returncode == 0)
            self.insert((1, "00:00"))
            self.read(port=port)
            self.expect(1)
            self.assertEqual(subprocess.run(psql, capture_output=True, text=True).stdout, "0\n")


class OnMariaDb(Vendor, unittest.TestCase):
    @classmethod
    def start_database(cls):
        cls.database, cls.connection = cls.keep(MariaDb()), {"odbc": "dsn"}
        cls.database.run("SET GLOBAL time_zone = '-06:00'$$ CREATE TABLE vendor (nr int, job text, good int, changed timestamp NULL)")
        return {"MILLRACE_SECRET_DSN": f"Driver=MariaDB Unicode;SERVER=127.0.0.1;PORT={cls.database.port};DATABASE=mes;USER=millrace"}

    def test_a_time_is_bound_in_the_form_that_no_language_misreads(self):
        log = pathlib.Path(self.database.directory, "statements.log")
        self.database.run("CREATE DATABASE IF NOT EXISTS mysql$$ CREATE TABLE mysql.general_log (unused int NOT NULL) ENGINE = CSV")
        self.database.run(f"SET GLOBAL general_log_file = '{log}', general_log = 1")
        self.addCleanup(self.database.run, "SET GLOBAL general_log = 0")
        self.insert((1, "30:00"))
        self.read()
        self.expect(1)
        self.catch_up()
        sent = "".join(line for line in log.read_text().splitlines() if "t.changed" in line)
        self.assertIn("2026-03-01T10:29:00", sent)
        self.assertNotIn("2026-03-01 ", sent)


if __name__ == "__main__":
    unittest.main()
