"""The sql connector reads a vendor's table through a query, with read rights alone. The servers run on local time."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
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

    def test_late_rows_count_once_within_the_overlap_and_the_limit_is_stated(self):
        self.insert(*((number, "10:00") for number in range(1, 11)))
        self.read()
        self.expect(55)
        self.insert((100, "09:00"), (1000, "08:59"))
        self.expect(155)
        self.cluster.live.kill()
        self.cluster.start()
        self.insert((200, "30:00"))
        self.expect(355)
        self.assertEqual(self.rejected(), [])
        self.must("erp", "batches/L/receive", material="M", quantity="1", unit="EA")
        inputs = self.cluster.get(f"/v1/views/recall?plant={self.plant}&batch=L")["inputs"]
        self.assertIn("more than 60", inputs[0]["may_miss"])
        self.assertIn("more than 60", json.dumps(self.cluster.get(f"/v1/views/trace-records?plant={self.plant}&batch=L")["limits"]))
        self.assertIn("It can miss", run("endpoint", "test", self.endpoint, "--plant", self.plant, "--url", self.cluster.url).stdout)

    def test_a_number_as_watermark_and_a_start(self):
        self.insert((5, "00:00"), (100, "00:00"))
        self.read(watermark_column="id", watermark_start="10", overlap="20")
        self.expect(100)
        self.insert((79, "00:00"), (80, "00:00"))
        self.expect(180)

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


if __name__ == "__main__":
    unittest.main()
