"""The sql_feed connector against PostgreSQL and MariaDB. The views are compared with Millrace's HTTP API."""

import contextlib
import datetime
import decimal
import json
import re
import select
import socket
import socketserver
import subprocess
import sys
import threading
import unittest
import urllib.parse

import feed_contract
import sql_faults_test
from millrace_cluster import ROOT, eventually, free_port, run
from sql_plant import Postgres
from stocked_plant import SHORT_JOURNAL, wait_truncated

sys.path.append(str(ROOT / "tests/recovery"))
from damage import ACTORS, damage  # noqa: E402

# Columns whose field has another name.
FIELDS = {"orders": {"start_at": "start", "due_at": "due"}, "lots": {"order_id": "order", "expires_at": "expires"},
          "holds": {"lot_id": "batch"}}
VIEWS = ("orders", "lots", "stock", "holds", "lot_holds", "genealogy", "unreadable", "status")


class Relay(socketserver.ThreadingTCPServer):
    """Forwards to the test's database. It closes the next connection that writes events once `cut_when` returns true."""

    daemon_threads = True

    def __init__(self, target):
        super().__init__(("127.0.0.1", free_port()), None)
        self.target, self.port, self.cut_when = target, self.server_address[1], None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def finish_request(self, client, _):
        is_writing = False
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 20):
                is_writing |= bool(self.cut_when) and b"INSERT INTO contract_events" in data
                if is_writing and self.cut_when(source is server):
                    self.cut_when = None
                    return
                (server if source is client else client).sendall(data)


def plain(value):
    """A value of either database or of the API, in a form that can be compared."""
    if isinstance(value, str) and re.fullmatch(r"\d{4}-\d\d-\d\d[T ][\d:.]+(Z|\+00:00)?", value):
        return datetime.datetime.fromisoformat(value).replace(tzinfo=None)
    if isinstance(value, str) and re.fullmatch(r"-?\d+(\.\d+)?", value):
        return decimal.Decimal(value)
    return value.replace("\0", "\ufffd") or None if isinstance(value, str) else value


class Tables(feed_contract.FeedSteps):
    connector, only_events = "sql_feed", {"views": "false"}

    def select(self, table, where="TRUE"):
        """The rows as dictionaries."""
        raise NotImplementedError

    def objects(self, query):
        return [json.loads(line, parse_float=decimal.Decimal) for line in self.database.run(query)]

    def stored(self, name):
        rows = sorted(self.select(f"{name}_events"), key=lambda row: (row["generation"], row["entry"], row["ordinal"]))
        return [row | {"id": row["event_id"], "subject": f"{row['kind']}/{row['actor_id']}", "sequence": str(row["sequence"])}
                for row in rows]

    def actors(self, collection):
        found = self.cluster.items(f"/v1/plants/{self.plant}/{collection}?limit=1000")
        return {item["address"].split("/", 2)[2]: item["state"] for item in found}

    def differences(self, name):
        """Between all views and the API."""
        wrong, states = [], {"orders": self.actors("orders"), "lots": self.actors("batches"), "holds": self.actors("holds")}
        in_force = {lot: {hold["hold"] for hold in state["holds"] if hold["status"] != "future" and "cleared_at" not in hold}
                    for lot, state in states["lots"].items()}
        for lot, state in states["lots"].items():
            state |= {"on_hand": sum(plain(line["quantity"]) for line in state["stock"]), "held": bool(in_force[lot])}
        for state in states["orders"].values():
            state["hold_id"] = next((one["hold"] for one in state.get("holds", ())), None)
        for view, actors in states.items():
            rows = {row.pop(f"{view[:-1]}_id"): row for row in self.select(f"{name}_{view}") if row.pop("plant") == self.plant}
            wrong += [(view, one) for one in rows.keys() ^ actors.keys()]
            wrong += [(view, one, column, value) for one in rows.keys() & actors.keys() for column, value in rows[one].items()
                      if plain(value) != plain(actors[one].get(FIELDS[view].get(column, column)))]

        def compare(view, columns, expected, where="TRUE"):
            got = [tuple(plain(row[column]) for column in columns.split())
                   for row in self.select(f"{name}_{view}", f"plant = '{self.plant}' AND {where}")]
            wanted = [tuple(map(plain, row)) for row in expected]
            wrong.extend((view, row) for row in got + wanted if got.count(row) != wanted.count(row))

        compare("stock", "lot_id location type quantity", [(lot, line.get("location"), line["type"], line["quantity"])
                                                           for lot, state in states["lots"].items() for line in state["stock"]])
        compare("lot_holds", "lot_id hold_id", [(lot, hold) for lot, holds in in_force.items() for hold in holds], "in_force")
        edges = [edge for lot, state in states["lots"].items() if state["inputs"] for edge in self.cluster.get(
            f"/v1/plants/{self.plant}/batches/{urllib.parse.quote(lot)}/genealogy?direction=up&depth=1")["edges"]]
        compare("genealogy", "lot_id input_lot_id quantity unit order_id linked_at",
                [(e["to"], e["from"], e["quantity"], e["unit"], e.get("order"), e["at"]) for e in edges])
        return wrong

    def assert_views_equal(self, name=None):
        try:
            eventually("the views equal the API", lambda: self.wait_caught_up(name) or not self.differences(name or self.endpoint))
        except AssertionError:
            self.fail(self.differences(name or self.endpoint))
        status = f"{name or self.endpoint}_status"
        eventually("the copy has ended", lambda: self.select(status, f"plant = '{self.plant}'")[0]["views_complete"])


class OnPostgres(Tables):
    @classmethod
    def setUpClass(cls):
        cls.database = cls.keep(Postgres())
        cls.database.run("GRANT CREATE ON SCHEMA public TO millrace; ALTER DATABASE postgres SET timezone = 'UTC'")
        cls.relay = cls.keep(Relay(int(cls.database.port)))
        dsn = f"Driver=PostgreSQL Unicode;Server=127.0.0.1;Port={cls.database.port};Database=postgres;Uid=millrace"
        cls.env = {"MILLRACE_SECRET_DSN": dsn}
        super().setUpClass()

    @classmethod
    def new_target(cls, name):
        return {"host": "127.0.0.1", "port": cls.relay.port, "tls": "false", "database": "postgres", "username": "millrace",
                "table_prefix": f"{name}_"}

    def unreachable(self):
        return {"port": free_port()}

    def select(self, table, where="TRUE"):
        return self.objects(f"SELECT to_json(t) FROM {table} t WHERE {where}")

    def refuse(self, is_refusing):
        self.database.run(f"ALTER ROLE millrace {'NO' * is_refusing}LOGIN;"
                          f"SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'millrace' AND {is_refusing}")


class OnMariaDb(Tables):
    @classmethod
    def setUpClass(cls):
        cls.database = cls.keep(sql_faults_test.MariaDb())
        cls.database.closed.set()  # no MES is needed
        cls.database.client += ["--default-character-set=utf8mb4", "--raw"]
        cls.relay = cls.keep(Relay(cls.database.port))
        dsn = f"Driver=MariaDB Unicode;SERVER=127.0.0.1;PORT={cls.relay.port};DATABASE=mes;USER=millrace"
        cls.env = {"MILLRACE_SECRET_DSN": f"{dsn};CHARSET=utf8mb4", "MILLRACE_SECRET_LATIN": f"{dsn};CHARSET=latin1"}
        super().setUpClass()

    @classmethod
    def new_target(cls, name):
        return {"odbc": "dsn", "table_prefix": f"{name}_"}

    def select(self, table, where="TRUE"):
        columns = [line.split("\t")[0] for line in self.database.run(f"SHOW COLUMNS FROM {table}")]
        members = ", ".join(f"'{column}', {column}" for column in columns)
        return self.objects(f"SELECT JSON_OBJECT({members}) FROM {table} WHERE {where}")

    def refuse(self, is_refusing):
        for table in self.database.run("SHOW TABLES LIKE '%_events'"):
            self.database.run(f"CREATE OR REPLACE TRIGGER no_{table} BEFORE INSERT ON {table} FOR EACH ROW SIGNAL SQLSTATE '42000'"
                              if is_refusing else f"DROP TRIGGER IF EXISTS no_{table}")


class Contract(Tables, feed_contract.FaultContract):
    def cut(self, when):
        self.relay.cut_when = when
        return lambda: not self.relay.cut_when

    def lose_request(self):
        return self.cut(lambda is_response: True)

    def lose_response(self):
        count = len(self.stored(self.endpoint))
        return self.cut(lambda is_response: is_response and len(self.stored(self.endpoint)) > count)

    def test_views_equal_the_api(self):
        order, each = self.name, {"quantity": "0.125", "unit": "KGM"}
        self.must("erp", "materials/RAW/define", revision="A", base_unit="KGM")
        for lot in ("lot", "LOT", "l%C3%B6t%F0%9F%8F%AD'%5C"):
            self.receive(lot, material="RAW", quantity="1234567890123.456789", unit="KGM", location="DOCK", supplier="ACME",
                         supplier_lot="S-1", expires="2099-01-01T01:02:03.000004+01:00")
        self.must("erp", f"orders/{order}/create", material="M", quantity="10", unit="EA", due="2099-01-01T00:00:00Z")
        self.must("erp", f"orders/{order}/release")
        for lot in ("lot", "LOT"):
            self.must("mes", f"orders/{order}/report-consumption", report=lot, material="RAW", batch=lot, **each)
        self.must("mes", f"orders/{order}/confirm-operation", confirmation="C", operation="0010", scrap="1", **{"yield": "4"})
        self.must("mes", f"orders/{order}/report-production", report="P", batch="MADE", quantity="4", unit="EA")
        self.must("qms", "batches/lot/place-hold", hold="WIDE", type="quality", reason="It's \"wet\" \\u0000?")
        self.must("qms", f"orders/{order}/place-hold", hold="STOP", type="quality", reason="test")
        self.wait_for("holds/WIDE", status="enforced", lots=2)
        self.assert_views_equal()
        self.assertEqual([row["order_id"] for row in self.select("contract_orders", "hold_id = 'STOP'")], [order])
        self.assertEqual({row["lot_id"] for row in self.select("contract_lot_holds", "hold_id = 'WIDE' AND in_force")}, {"lot", "MADE"})
        self.assertEqual(len(self.select("contract_genealogy", "lot_id = 'MADE'")), 2)
        page = (ROOT / "docs/connectors/sql-feed.md").read_text().replace("millrace_", "contract_").replace("HSG-1", "LOT")
        held, made = (self.database.run(query.strip(";\n")) for query in re.findall(r"```sql\n(.*?)```", page, re.S))
        self.assertEqual((sum(row.startswith("WIDE") for row in held), len(made)), (2, 2))
        self.must("mes", f"orders/{order}/reverse-consumption", report="LOT")
        self.must("qms", "batches/lot/release-hold", hold="WIDE", reason="dry")
        self.wait_for("holds/WIDE", status="released")
        eventually("the link is removed", lambda: len(self.select("contract_genealogy", "lot_id = 'MADE'")) == 1)
        self.assert_views_equal()
        self.assert_has(self.published)
        # A later feed copies the state, whatever its events are.
        self.assert_views_equal(name := self.own_feed(after="now", types="maintenance.*"))
        self.assertEqual(self.stored(name), [])
        self.update(name, views="false")
        eventually("the views are empty", lambda: not self.select(f"{name}_lots"))

    def test_manual_lists_every_column(self):
        self.wait_caught_up()
        page = (ROOT / "docs/connectors/sql-feed.md").read_text()
        for view in (*VIEWS, "events", "gaps"):
            row = next(line for line in page.splitlines() if line.startswith(f"| `millrace_{view}`"))
            self.assertEqual(set(re.findall(r"`(\w+)`", row.split("|")[3])), set(self.columns(f"contract_{view}")) - {"plant"})

    def assert_test_fails(self, remedy, settings):
        body = {"name": self.endpoint, "system": "ops", "connector": "sql_feed", "settings": settings}
        report = self.cluster.must("ops", self.plant, "test-endpoint", body)
        self.assertEqual((report["passed"], remedy in str(report)), (False, True), report)

    def columns(self, table):
        return self.database.run(f"SELECT column_name FROM information_schema.columns WHERE table_name = '{table}'")

    def test_emptied_database_is_filled_again(self):
        name = self.own_feed()
        self.work(self.name)
        self.assert_has(self.published, name)
        self.database.run(f"DROP TABLE {name}_events")
        self.work(f"{self.name}-2")
        eventually("the table is back", lambda: self.columns(f"{name}_events"))
        self.assert_has(self.published, name)
        self.assert_views_equal(name)
        self.database.run(f"DROP VIEW {name}_holds")
        eventually("the view is back, although the plant is idle", lambda: self.columns(f"{name}_holds"))

    def test_truncated_tables_are_filled_again(self):
        name = self.own_feed()
        self.work(self.name)
        self.assert_has(self.published, name)
        self.database.run(f"TRUNCATE {name}_events")
        self.work(f"{self.name}-2")
        self.assert_has(self.published, name)
        for table in ("lot_rows", "lot_hold_rows"):
            self.database.run(f"TRUNCATE {name}_{table}")
            self.assert_views_equal(name)

    def test_lot_that_was_unreadable_is_copied_in_full(self):
        self.work(self.name)
        self.assert_views_equal(name := self.own_feed())
        self.database.run(f"""DELETE FROM {name}_lot_hold_rows WHERE lot_id = '{self.name}';
            INSERT INTO {name}_unreadable_rows VALUES ('{self.plant}', 'batch', '{self.name}', 0)""")
        self.update(name, page_size="400")  # the feed counts these rows when it connects
        self.assert_views_equal(name)

    def test_second_feed_of_a_plant_needs_its_own_tables(self):
        self.wait_caught_up()
        name = self.own_feed(table_prefix="contract_")
        self.assertIn("Another feed, named contract", eventually("it is refused", lambda: self.status(name).get("error")))
        self.assertIn("Another feed, named contract", (result := self.endpoint_test(name)).stdout)
        self.assertEqual(result.returncode, 1)
        self.work(self.name)
        self.assert_has(self.published)


class PostgresContract(OnPostgres, Contract, feed_contract.FeedContract, unittest.TestCase):
    def test_through_odbc(self):
        self.work(self.name)
        self.assert_has(self.published, name := self.own_feed(host=None, odbc="dsn"))
        self.assert_views_equal(name)

    def test_changed_secret_leads_to_another_database(self):
        def store(database):
            dsn = self.env["MILLRACE_SECRET_DSN"].replace("Database=postgres", f"Database={database}")
            self.assertEqual(self.cluster.request("POST", "/v1/secrets/moving", {"value": dsn}).status, 200)

        store("postgres")
        eventually("the secret is there", lambda: self.cluster.command("ops", self.plant, "test-endpoint", {
            "name": "x", "system": "ops", "connector": "sql_feed", "settings": {"odbc": "moving"}}).status == 200)
        self.wait_caught_up(name := self.own_feed(host=None, odbc="moving"))
        self.database.run("CREATE DATABASE moved OWNER millrace")
        store("moved")
        self.assertTrue(eventually("it is written", lambda: self.database.run(
            f"\\connect moved\nSELECT 1 FROM pg_tables WHERE tablename = '{name}_events'")))

    def test_failed_test_ends_with_the_next_write(self):
        self.refuse(True)
        self.addCleanup(self.refuse, False)
        self.assertEqual(self.endpoint_test().returncode, 1)
        self.assertIn("its last test failed", str(self.cluster.get(self.path())["problems"]))
        self.refuse(False)
        self.work(self.name)
        eventually("no problem is left", lambda: not self.cluster.get(self.path())["problems"])

    def test_bad_settings(self):
        good = self.new_target("bad")
        for text, bad in (("either host", {"host": None}), ("either host", {"odbc": "dsn"}), ("table_prefix", {"table_prefix": "a; b"}),
                          ("table_prefix", {"table_prefix": "Upper_"}), ("table_prefix", {"table_prefix": ""})):
            self.assertIn(text, self.refused_settings("sql_feed", **good | bad))
        self.database.run("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0")
        for text, settings in (("Use one with UTF8", good | {"database": "latin"}), ("'passed': True", good)):
            body = {"name": "x", "system": "ops", "connector": "sql_feed", "settings": settings}
            self.assertIn(text, str(self.cluster.must("ops", self.plant, "test-endpoint", body)))
        self.assertEqual(self.columns("bad_events") + self.columns("bad_probe"), [])

    def test_missing_rights_fail_the_test_and_name_the_remedy(self):
        self.wait_caught_up()
        self.database.run("CREATE ROLE guest LOGIN; CREATE ROLE standby LOGIN SUPERUSER; GRANT SELECT ON ALL TABLES IN SCHEMA public "
                          "TO guest; ALTER ROLE standby SET default_transaction_read_only = on")
        for user, remedy in (("guest", "Grant the user CREATE"), ("standby", "the primary server")):
            for prefix in ("contract", "new"):
                self.assert_test_fails(remedy, self.new_target(prefix) | {"username": user})
        name = self.own_feed(username="standby")
        self.assertIn("the primary server", eventually("the feed fails", lambda: self.status(name).get("error")))


class MariaDbContract(OnMariaDb, Contract, unittest.TestCase):
    def test_read_only_server_fails_the_test(self):
        self.wait_caught_up()
        self.assertEqual(self.endpoint_test().returncode, 0)
        body = {"name": "x", "system": "ops", "connector": "sql_feed", "settings": self.new_target("new")}
        self.assertTrue(self.cluster.must("ops", self.plant, "test-endpoint", body)["passed"])
        self.assertEqual(self.columns("new_probe"), [])
        self.database.run("SET GLOBAL read_only = 1")
        self.addCleanup(self.database.run, "SET GLOBAL read_only = 0")
        self.assert_test_fails("the primary server", self.new_target("new"))

    def test_connection_must_carry_unicode(self):
        body = {"name": "x", "system": "ops", "connector": "sql_feed", "settings": {"odbc": "latin"}}
        self.assertIn("CHARSET=utf8mb4", str(self.cluster.must("ops", self.plant, "test-endpoint", body)))


class History(Tables, feed_contract.RestoreContract):
    def assert_gap_is_marked(self, name, gap):
        rows = self.select(f"{name}_gaps")
        self.assertIn(gap["after"], [row["after_position"] for row in rows])
        self.assertIn(gap["resumed"], [row["resumed_position"] for row in rows])
        self.assert_views_equal(name)

    def assert_restore_is_marked(self, name, lost, generation):
        self.assertEqual({event["id"] for event in self.stored(name) if event["superseded"]}, lost)
        self.assert_views_equal(name)

    def test_unreadable_lot_stops_nothing(self):
        self.start_plant(SHORT_JOURNAL)
        self.work("BAD")
        for lot in range(60):
            self.receive(f"B-{lot}")
        node = self.cluster.live
        wait_truncated(node, self.plant)  # the node can no longer rebuild the lot
        node.stop()
        damage(node, "state", ACTORS, "value", f"{self.plant}\0batch/BAD".encode())
        self.cluster.start()
        name = self.own_feed(after="now")
        eventually("the copy ends", lambda: (feed := self.status(name)).get("unreadable") == 1 and not feed["copying"])
        self.receive("LAST")
        eventually("the feed continues", lambda: self.select(f"{name}_lots", "lot_id = 'LAST'"))
        self.assertEqual(self.select(f"{name}_unreadable"), [{"plant": self.plant, "kind": "batch", "actor_id": "BAD"}])
        self.assertEqual(len(self.select(f"{name}_lots")), 61)
        self.assertFalse(self.select(f"{name}_status")[0]["views_complete"] or self.status(name)["caught_up"])
        self.assertIn("feed_lagging", self.findings())

    def test_nul_character_stops_nothing(self):
        self.start_plant()
        name = self.own_feed()
        self.receive("B")
        self.must("qms", "batches/B/place-hold", hold="H", type="quality", reason="a\0b")
        self.wait_for("holds/H", status="enforced")
        self.assert_views_equal(name)
        reasons = {event["data"]["reason"] for event in self.stored(name) if event["type"] == "quality.hold.requested.v1"}
        self.assertEqual(reasons, {"a\ufffdb"})


class MariaDbHistory(OnMariaDb, History, unittest.TestCase):
    pass


class PostgresHistory(OnPostgres, History, feed_contract.HistoryContract, unittest.TestCase):
    def test_restored_database_or_table_catches_up_while_the_plant_is_idle(self):
        self.start_plant()
        name = self.own_feed()
        self.work("EARLY")

        def mark():
            return self.select(f"{name}_feeds")[0]["mark"]

        for number, tables in enumerate(("*", "events", "hold_rows")):
            self.assert_has(self.published, name)
            dump = subprocess.run([self.database.programs / "pg_dump", "-h", "127.0.0.1", "-p", self.database.port, "-U", "mes",
                                   "--clean" if tables == "*" else "--data-only", "-t", f"{name}_{tables}", "postgres"],
                                  check=True, capture_output=True, text=True).stdout
            before = mark()
            self.work(lot := f"LATE-{number}")
            self.assert_has(self.published, name)
            self.update(name, page_size=str(100 + number))  # connects again, which changes the mark
            eventually("the feed has marked its tables", lambda: self.status(name)["caught_up"] and mark() != before)
            self.refuse(True)
            self.database.run(dump if tables == "*" else f"TRUNCATE {name}_{tables}; {dump}")
            self.assertFalse(self.select(f"{name}_events", f"actor_id = '{lot}'") and self.select(f"{name}_holds", f"hold_id = '{lot}'"))
            self.refuse(False)
            self.assert_has(self.published, name)
            self.assert_views_equal(name)

    def test_earlier_generation_is_refused_and_the_manual_repairs_a_trial_restore(self):
        self.start_plant()
        name, live, backup = self.name.lower(), self.cluster, self.cluster.directory / "backup"
        self.add_feed(name)
        self.work("KEPT")
        self.wait_caught_up(name)
        run("cluster", "backup", backup, "--url", live.url).check_returncode()
        self.do_work_to_lose(name)
        self.restore(backup, 7)
        self.work("TRIAL")
        eventually("the first is refused", lambda: "later generation 7" in live.get(self.path(name))["feed"].get("error", ""))
        self.assert_views_equal(name)
        self.cluster.live.kill()
        type(self).cluster = live
        repair = re.search(r"^    (DELETE.*\n.*;)", (ROOT / "docs/connectors/sql-feed.md").read_text(), re.M)[1]
        self.database.run(repair.replace("millrace_", f"{name}_").replace("hamburg", self.plant).replace("GENERATION", "7"))
        self.assert_has(self.published, name)
        self.assert_views_equal(name)
        self.assertEqual(self.select(f"{name}_events", "superseded"), [])

    def test_later_backup_makes_superseded_events_valid_again(self):
        self.start_plant()
        name, folder = self.name.lower(), self.cluster.directory
        self.add_feed(name)
        self.work("KEPT")
        self.wait_caught_up(name)
        run("cluster", "backup", folder / "early", "--url", self.cluster.url).check_returncode()
        self.do_work_to_lose(name)
        run("cluster", "backup", folder / "late", "--url", self.cluster.url).check_returncode()
        for generation, backup in ((7, "early"), (9, "late")):
            kept = self.published()[0]["id"].split("/")[1]
            self.cluster.live.kill()
            self.restore(folder / backup, generation)
            self.assert_feed_continues(name, kept, generation)

    def test_plants_share_the_tables(self):
        self.start_plant()
        plants = [f"site{number}" for number in range(4)]
        for plant in plants:
            self.cluster.commission(plant)
            self.cluster.must("erp", plant, "materials/M/define", {"revision": "A", "base_unit": "EA"})
            self.cluster.must("erp", plant, "batches/B/receive", {"material": "M", "quantity": "1", "unit": "EA"})
        feed = {"name": "bi", "system": "ops", "connector": "sql_feed", "settings": self.new_target("all")}
        for plant in plants:
            self.cluster.must("ops", plant, "endpoints", feed)
        eventually("all are done", lambda: all(one["feed"]["caught_up"] for one in self.cluster.get("/v1/cluster/endpoints")["items"]))
        self.assertEqual(sorted(row["plant"] for row in self.select("all_lots")), plants)

    def test_lag_is_a_warning_and_a_metric(self):
        self.start_plant()
        name = self.own_feed(lag_warning_s="1", timeout_ms="600000")
        self.wait_caught_up(name)
        with subprocess.Popen(self.database.psql, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
            print(f"BEGIN; LOCK {name}_events; SELECT 1;", file=session.stdin, flush=True)
            session.stdout.readline()
            self.work("B")
            eventually("the doctor warns", lambda: self.findings() == {"feed_lagging"})
            series = rf'millrace_feed_lag_seconds{{plant="{self.plant}",endpoint="{name}"}} [1-9]'
            eventually("the metric shows it", lambda: re.search(series, self.cluster.request("GET", "/metrics").body.decode()))
            session.communicate("COMMIT;")
        self.assert_has(self.published, name)
