"""Files in both directions: in a local folder, on OpenSSH and on vsftpd. Outcomes are read from the server's disk."""

import contextlib
import json
import os
import unittest

from b2mml_output_test import reply_to, values
from document_fixture import DocumentCase, document
from file_servers import PASSWORD, FtpServer, LocalFolders, SftpServer
from millrace_cluster import eventually, run

HEADER = b"Lot;Quantity\n"
RECEIPTS = {"rules": [{"commands": [{"kind": "batch", "id": "{/Lot}", "command": "receive",
                                     "body": {"material": "M", "quantity": {"$from": "/Quantity"}, "unit": "EA"}}]}]}
HOLD = {"path": "/HOLD_{/data/batch}.csv", "content": "csv", "on_stored": "booked", "body": [{"Lot": {"$from": "/data/batch"}}]}


def mapping(**hold):
    rule = {name: value for name, value in (HOLD | hold).items() if value is not None}
    return json.dumps({"mapping": "wms", "version": 1, "deliveries": {"quality.hold.place.v1": rule}, "inbound": RECEIPTS})


class FileCase(DocumentCase):
    def serve(self, server):
        self.server = self.enterContext(server)

    def setUp(self):
        super().setUp()
        self.endpoint = f"/v1/plants/{self.plant}/endpoints/erp"
        self.must("erp", "materials/M/define", {"revision": "A", "base_unit": "EA", "routing": [{"operation": "10", "work_center": "W"}]})

    def add_endpoint(self, system, connector, **settings):
        super().add_endpoint(system, connector, **settings)
        self.addCleanup(self.cluster.request, "DELETE", f"/v1/plants/{self.plant}/endpoints/{system}", {})

    def secret(self, name, value):
        self.assertEqual(self.cluster.request("POST", f"/v1/secrets/{self.plant}-{name}", {"value": value}).status, 200)
        return f"{self.plant}-{name}"

    def connection(self):
        return self.server.settings() | {name: self.secret(name, value) for name, value in self.server.secrets().items()}

    def path(self, folder):
        return str(self.server.home / folder) if self.server.connector == "file" else folder

    def connect(self, **changes):
        """None removes a setting."""
        usual = {"directory": self.path("in"), "output_directory": self.path("out"), "mapping": mapping(), "ready": "rename",
                 "poll_interval_ms": 50}
        settings = self.connection() | usual | changes
        self.add_endpoint("erp", self.server.connector, **{name: value for name, value in settings.items() if value is not None})

    def update(self, **settings):
        got = self.cluster.request("PATCH", self.endpoint, {"settings": settings})
        self.assertEqual(got.status, 200, got.body)

    def endpoint_test(self, exit_code):
        done = run("endpoint", "test", "erp", "--plant", self.plant, "--url", self.cluster.url, "--token", "dev-ops")
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def hold(self, lot, name=None):
        path = "batches/" + lot.replace("/", "%2F").replace(" ", "%20")
        self.must("erp", f"{path}/receive", {"material": "M", "quantity": "1", "unit": "EA"})
        self.must("qms", f"{path}/place-hold", {"hold": name or lot, "reason": "crack"})

    def outbox(self):
        return self.cluster.get(f"/v1/endpoints/{self.plant}/erp")

    def output_reports(self, text):
        eventually(f"the output reports {text}", lambda: text in (self.outbox().get("last_error") or ""))

    def input_reports(self, text):
        eventually(f"the input reports {text}", lambda: text in json.dumps(self.cluster.get(self.endpoint)))

    def appears(self, path):
        eventually(f"{path} exists", (self.server.home / path).exists)

    def restart(self):
        self.cluster.live.kill()
        self.cluster.start()

    def assert_exchanges_files(self):
        self.server.put("in/1.csv", HEADER + b"R;7\n")
        self.hold("A")
        self.wait_for("holds/A", status="enforced")
        self.assertEqual(self.server.take("out/HOLD_A.csv"), b"Lot\r\nA\r\n")
        self.appears("in/archive/1.csv")
        self.expect("batches/R", arrived="7")


class FileRules:
    """What holds for every kind of folder."""

    def test_files_in_both_directions(self):
        self.connect()
        self.endpoint_test(0)
        self.assertEqual([path.name for path in self.server.home.glob("out/*")], [])
        self.assert_exchanges_files()
        self.assertEqual(self.server.names("in") + self.server.names("out"), [])

    def test_default_names_sort_in_order_and_a_written_file_enforces_no_hold(self):
        self.connect(mapping=mapping(path=None, on_stored=None))
        for lot in "CAB":
            self.hold(lot)
        eventually("all are accepted", lambda: self.outbox().get("accepted") == 3)
        names = self.server.names("out")
        self.assertEqual([self.server.read(f"out/{name}").split()[1] for name in names], [b"C", b"A", b"B"])
        self.assertRegex(names[0], r"^\d{8}T\d{6}Z-\d{12}-.+\.csv$")
        self.assertNotEqual(self.state("holds/C")["status"], "enforced")

    def test_a_retry_writes_an_accepted_file_again_only_if_it_is_gone(self):
        def retry():
            [accepted] = eventually("it is accepted", lambda: self.cluster.get(path)["items"])
            self.assertLess(self.cluster.request("POST", f"/v1/deadletters/{accepted['id']}/retry", {}).status, 300)
            eventually("it is accepted again", lambda: [
                one for one in self.cluster.get(path)["items"] if one["accepted_at"] != accepted["accepted_at"]])

        path = f"/v1/deliveries?plant={self.plant}&state=accepted"
        self.connect(mapping=mapping(on_stored=None))
        self.hold("A")
        retry()
        self.assertEqual(self.server.take("out/HOLD_A.csv"), b"Lot\r\nA\r\n")
        retry()
        self.assertEqual(self.server.read("out/HOLD_A.csv"), b"Lot\r\nA\r\n")

    def test_a_value_stays_within_the_name_and_the_marker_follows(self):
        self.connect(mapping=mapping(path="/holds/H%20{/data/batch}.csv"), output_marker="{stem}.ok")
        self.hold("A/1 b", "H")
        self.wait_for("holds/H", status="enforced")
        self.assertEqual(self.server.names("out/holds"), ["H A%2F1 b.csv", "H A%2F1 b.ok"])

    def test_a_name_outside_the_folder_is_a_dead_letter(self):
        self.connect(mapping=mapping(path="/{/data/batch}x/in.csv"))
        self.hold("..A", "H")
        letter = eventually("it is a dead letter", lambda: self.cluster.get(f"/v1/deadletters?plant={self.plant}")["items"])[0]
        self.assertIn("starts with a dot", letter["last_error"])
        self.assertEqual([path for path in self.server.home.rglob("*") if path.is_file()], [])

    def test_a_file_is_never_replaced(self):
        self.server.put("out/HOLD_A.csv", b"not ours")
        self.connect()
        self.hold("A")
        deliveries = f"/v1/deliveries?plant={self.plant}&batch=A"
        eventually("it says why", lambda: "Another file is named" in json.dumps(self.cluster.get(deliveries)))
        self.hold("B")
        self.wait_for("holds/B", status="enforced")
        self.assertEqual(self.outbox()["breaker"], "closed")
        self.assertNotEqual(self.state("holds/A")["status"], "enforced")
        self.assertEqual(self.server.take("out/HOLD_A.csv"), b"not ours")
        self.wait_for("holds/A", status="enforced")
        self.assertEqual(self.server.read("out/HOLD_A.csv"), b"Lot\r\nA\r\n")

    def test_only_old_records_of_sent_files_are_removed(self):
        old, resent = "20200101T000000Z-000000000001-a.sent", "20200101T000000Z-000000000002-b.sent"
        self.server.make_folder("out/.millrace")
        for name in (old, resent):
            self.server.put(f"out/.millrace/{name}", b"")
        os.utime(self.server.home / "out/.millrace" / old, (1.6e9, 1.6e9))
        self.connect()
        self.hold("A")
        self.wait_for("holds/A", status="enforced")
        records = self.server.names("out/.millrace")
        self.assertEqual((records[0], len(records)), (resent, 2))

    def test_finished_files_are_taken_oldest_first(self):
        self.server.make_folder("in/folder.csv")
        for age, (name, row) in enumerate((("a.csv", b"A;2\n"), ("z ü.CSV", b"Z;1\n"), ("b.csv.part", b"X;1\n"), ("c.txt", b"X;1\n"))):
            self.server.put(f"in/{name}", HEADER + row)
            os.utime(self.server.home / "in" / name, (1.6e9 - age, 1.6e9 - age))
        self.connect(pattern="*.csv*")
        eventually("both are archived", lambda: self.server.names("in/archive") == ["a.csv", "z ü.CSV"])
        events = self.cluster.get(f"/v1/events?plant={self.plant}&type=inventory.batch.received.v1")["items"]
        self.assertEqual([event["subject"] for event in events], ["batch/Z", "batch/A"])
        self.assertEqual(self.server.names("in"), ["b.csv.part", "c.txt"])
        self.assertTrue((self.server.home / "in/folder.csv").is_dir())

    def test_a_cut_file_waits_for_its_end(self):
        self.connect(ready="stable", settle_ms=20, incomplete_ms=3_600_000)
        self.server.put("in/slow.csv", HEADER + b"A;12")
        self.server.put("in/later.csv", HEADER + b"B;1\n")
        self.appears("in/archive/later.csv")
        with (self.server.home / "in/slow.csv").open("ab") as file:
            file.write(b"50\n")
        self.appears("in/archive/slow.csv")
        self.expect("batches/A", arrived="1250")

    def test_markers_and_deleting(self):
        self.connect(ready="marker", marker="{stem}.ok", after_reading="delete")
        for name, content in (("first.csv", HEADER + b"A;1\n"), ("second.csv", HEADER + b"B;1\n"), ("second.ok", b"")):
            self.server.put(f"in/{name}", content)
        self.wait_for("batches/B", arrived="1")
        eventually("the file and its marker are gone", lambda: [
            path.name for path in self.server.home.rglob("*") if path.is_file()] == ["first.csv"])

    def test_bad_and_large_files_are_kept_and_reported(self):
        self.server.put("in/bad.csv", HEADER + b"A;many\nB;2\n")
        self.server.put("in/large.csv", HEADER + b"C;1\n")
        os.truncate(self.server.home / "in/large.csv", (64 << 20) + 1)
        self.connect(after_reading="delete")
        for name in ("bad.csv", "large.csv"):
            self.appears(f"in/error/{name}.error.txt")
        self.assertEqual((self.server.home / "in/error/large.csv").stat().st_size, (64 << 20) + 1)
        reasons = {one["source"]: one["reason"] for one in self.cluster.get(f"{self.endpoint}/rejected")["items"]}
        self.assertEqual(sorted(reasons), ["bad.csv, line 2", "large.csv"])
        self.assertIn("larger than 64 MiB", reasons["large.csv"])
        self.expect("batches/B", arrived="2")

    def test_a_subscription_writes_each_event(self):
        self.add_endpoint("ops", f"{self.server.connector}_feed", **self.connection(), output_directory=self.path("out"),
                          types=["inventory.batch.received.v1"])
        for lot in "BA":
            self.must("erp", f"batches/{lot}/receive", {"material": "M", "quantity": "1", "unit": "EA"})
        eventually("both are written", lambda: len(self.server.names("out")) == 2)
        events = [json.loads(self.server.read(f"out/{name}")) for name in self.server.names("out")]
        self.assertEqual([event["subject"] for event in events], ["batch/B", "batch/A"])


class ServerRules(FileRules):
    """What holds for SFTP and FTP."""

    @contextlib.contextmanager
    def lose_the_rename(self, **settings):
        """The file is published and taken, and Millrace restarts without knowing."""
        self.connect(**settings)
        lost = self.server.lose_response(lambda: any(self.server.home.glob("out/*.csv")), stay_away=True)
        yield
        self.assertTrue(lost.wait(120))
        self.server.take(f"out/{next(self.server.home.glob('out/*.csv')).name}")
        self.restart()
        self.server.come_back()

    def test_a_taken_file_is_not_written_again_after_a_lost_response_and_a_restart(self):
        with self.lose_the_rename(output_marker="{name}.ok"):
            self.hold("A")
        self.wait_for("holds/A", status="enforced")
        self.assertEqual(self.server.names("out"), ["HOLD_A.csv.ok"])

    def test_an_interrupted_file_is_written_after_a_restart(self):
        self.connect()
        for lot, step in (("A", "*.tmp"), ("B", "*.sent")):
            with self.subTest(step):
                before = {*self.server.home.glob(f"out/.millrace/{step}")}
                lost = self.server.lose_response(lambda: {*self.server.home.glob(f"out/.millrace/{step}")} - before, stay_away=True)
                self.hold(lot)
                self.assertTrue(lost.wait(120))
                self.restart()
                self.assertEqual(self.server.names("out"), [])
                self.server.come_back()
                self.wait_for(f"holds/{lot}", status="enforced")
                self.assertEqual(self.server.take(f"out/HOLD_{lot}.csv"), f"Lot\r\n{lot}\r\n".encode())

    def test_without_records_a_hold_is_written_again(self):
        with self.lose_the_rename(remember_sent="false"):
            self.hold("A")
        self.wait_for("holds/A", status="enforced")
        self.assertEqual([path.name for path in self.server.home.glob("out/*")], ["HOLD_A.csv"])

    def test_without_records_an_operator_decides_about_a_posting(self):
        rule = {"path": "/MOVE.csv", "content": "csv", "on_stored": "booked", "body": [{"Type": {"$from": "/type"}}]}
        self.must("erp", "orders/1/create", {"material": "M", "quantity": "10", "unit": "EA"})
        self.must("erp", "orders/1/release")
        every = json.dumps({"mapping": "erp", "version": 1, "deliveries": {"*": rule}})
        with self.lose_the_rename(remember_sent="false", mapping=every, directory=None):
            self.must("mes", "orders/1/confirm-operation", {"confirmation": "C", "operation": "10", "yield": "1", "unit": "EA"})
        letter = eventually("it is a dead letter", lambda: self.cluster.get(f"/v1/deadletters?plant={self.plant}")["items"])[0]
        self.assertIn("may have taken it", letter["last_error"])
        self.assertEqual(self.server.names("out"), [])
        self.assertEqual(self.cluster.request("POST", f"/v1/deadletters/{letter['id']}/retry", {}).status, 200)
        self.appears("out/MOVE.csv")

    def test_a_claimed_file_is_read_after_a_lost_response_and_a_restart(self):
        self.connect()
        lost = self.server.lose_response(lambda: any(self.server.home.glob("in/*.lock")), stay_away=True)
        self.server.put("in/1.csv", HEADER + b"A;3\n")
        self.assertTrue(lost.wait(120))
        self.server.put("in/1.csv", HEADER + b"B;4\n")
        self.restart()
        self.server.come_back()
        eventually("both are archived", lambda: len(self.server.names("in/archive")) == 2)
        self.assertEqual([self.state(f"batches/{lot}")["arrived"] for lot in "AB"], ["3", "4"])
        self.assertEqual(self.cluster.get(self.endpoint)["input"]["committed"], 2)

    def test_missing_rights_are_named_and_lose_nothing(self):
        self.serve(type(self.server)(refuses=("mkdir", "delete")))
        self.connect()
        self.server.put("in/1.csv", HEADER + b"R;7\n")
        self.hold("A")
        self.output_reports("refuses to create the folder out/.millrace")
        self.input_reports("refuses to create the folder in/archive")
        self.update(after_reading="delete", remember_sent="false")
        self.input_reports("refuses to delete in/")
        self.wait_for("holds/A", status="enforced")
        self.server.make_folder("in/archive")
        self.update(after_reading="archive")
        self.appears("in/archive/1.csv")
        self.expect("batches/R", arrived="7")

    def test_a_refused_logon_pauses_and_shows_no_secret(self):
        self.connect(password=self.secret("wrong", "not-" + PASSWORD), private_key=None)
        self.hold("A")
        self.output_reports("logons pause")
        self.input_reports("logons pause")
        shown = self.endpoint_test(1) + json.dumps([self.outbox(), self.cluster.get(self.endpoint)]) + self.cluster.live.log.read_text()
        self.assertNotIn(PASSWORD, shown)
        self.update(password=self.secret("right", PASSWORD))
        self.wait_for("holds/A", status="enforced")

    def test_b2mml_without_a_mapping(self):
        self.stock_the_plant()
        self.add_endpoint("mes", self.server.connector, **self.connection(), directory="in", output_directory="out", ready="rename",
                          poll_interval_ms=50, documents="b2mml", output_documents="b2mml")
        for name, action, status in (("H", "Accepted", "enforced"), ("SECOND", "Rejected", "partially_enforced")):
            self.must("qms", "batches/STEEL-1/place-hold", {"hold": name, "reason": "crack"})
            message = self.server.take("out/" + eventually("it is written", lambda: self.server.names("out"))[0])
            self.assertEqual(values(message, "Disposition"), ["Restricted"])
            self.assertNotEqual(self.state(f"holds/{name}")["status"], "enforced")
            self.server.put(f"in/{name}.xml", reply_to(message, action).encode())
            self.wait_for(f"holds/{name}", status=status)
            self.appears(f"in/archive/{name}.xml")

    def test_idocs_without_a_mapping(self):
        self.stock_the_plant()
        self.connect(mapping=None, output_directory=None, documents="idoc")
        self.server.put("in/order.xml", document("order.idoc.xml").encode())
        self.appears("in/archive/order.xml")
        self.expect("orders/4711", quantity="10")

    def assert_refused(self, text, **changes):
        settings = self.connection() | {"directory": "in", "mapping": mapping()} | changes
        body = {"name": "erp", "system": "erp", "connector": self.server.connector, "settings": settings}
        got = self.cluster.command("ops", self.plant, "endpoints", body)
        self.assertIn(text, got.body.decode())
        self.assertGreaterEqual(got.status, 400)

    def test_wrong_settings_are_named(self):
        self.assert_refused("`host` must be only a name", host="sftp://127.0.0.1/in")
        self.assert_refused("`output_directory` must differ", output_directory="in/")
        self.assert_refused("`marker` must be {name} or {stem}", ready="marker", marker=".ok")
        self.connect(directory="missing")
        self.assertIn("refuses to list missing", self.endpoint_test(1))


class Folder(FileRules, FileCase):
    def setUp(self):
        super().setUp()
        self.serve(LocalFolders())


class Sftp(ServerRules, FileCase):
    def setUp(self):
        super().setUp()
        self.serve(SftpServer())

    def test_only_a_pinned_host_key_is_trusted(self):
        self.connect(host_key=None)
        self.assertIn(self.server.host_key, self.endpoint_test(1))
        other = "SHA256:" + "A" * 43
        self.update(host_key=other)
        self.hold("A")
        self.output_reports(f"{self.server.host_key} (ssh-ed25519), which is not in `host_key`")
        self.assertNotIn("millrace", self.server.log.read_text().replace("millrace-files", ""))  # the user's name was never sent
        self.update(host_key=[other, self.server.host_key])
        self.wait_for("holds/A", status="enforced")

    def test_password(self):
        self.serve(SftpServer(by_password=True))
        self.connect()
        self.assert_exchanges_files()

    def test_key_with_a_passphrase_and_absolute_folders(self):
        self.serve(SftpServer(passphrase="open sesame"))
        self.connect(directory=self.server.home / "in", output_directory=self.server.home / "out")
        self.assert_exchanges_files()


class Ftp(ServerRules, FileCase):
    def setUp(self):
        super().setUp()
        self.serve(FtpServer())

    def test_the_certificate_is_verified(self):
        self.connect(ca_file=None)
        self.assertIn("certificate is not trusted", self.endpoint_test(1))
        self.update(ca_file=str(self.server.certificate), host="localhost")
        self.assertIn("certificate is not trusted", self.endpoint_test(1))

    def test_implicit_tls_and_absolute_folders(self):
        self.serve(FtpServer("implicit"))
        self.connect(directory=self.server.home / "in", output_directory=self.server.home / "out")
        self.assert_exchanges_files()

    def test_plain_ftp_needs_its_setting(self):
        self.serve(FtpServer(None))
        self.connect(tls=None)
        self.assertIn("does not offer TLS", self.endpoint_test(1))
        self.update(tls="false")
        self.assert_exchanges_files()


if __name__ == "__main__":
    unittest.main()
