"""Certificates renew themselves, and the CA is rotated while a client keeps connecting."""

import concurrent.futures
import socket
import ssl
import threading
import time
import unittest

from gaps import close_machine_gaps
from machines import Machines
from millrace_cluster import PATIENCE_S, eventually

DAY_S = 86_400


def served(machine, trusted, name=None):
    """The node's certificate, or None if the PEM text `trusted` does not vouch for it."""
    tls = ssl.create_default_context(cadata=trusted)
    tls.verify_flags |= ssl.VERIFY_X509_STRICT
    try:
        with socket.create_connection((machine.ip, 8480), PATIENCE_S) as raw, tls.wrap_socket(raw, server_hostname=name or machine.ip) as s:
            return s.getpeercert()
    except ssl.SSLCertVerificationError:
        return None


class Certificates(Machines):
    def days_left(self, machine):
        certificate = served(machine, (machine.etc / "ca.pem").read_text())
        return (ssl.cert_time_to_seconds(certificate["notAfter"]) - time.time()) / DAY_S

    def issue(self, machine, valid_s):
        """Replaces node.pem with a certificate from the cluster's CA that expires after that time."""
        (machine.root / "index").write_text("")
        (machine.root / "ca.cnf").write_text(
            "[test]\ndatabase = index\npolicy = names\nserial = serial\nx509_extensions = more\n[names]\ncommonName = supplied\n"
            f"[more]\nsubjectAltName = IP:{machine.ip}\nauthorityKeyIdentifier = keyid\n")
        end = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + valid_s))
        machine.type("openssl req -new -key etc/node.key -subj /CN=node -out csr")
        machine.type("openssl ca -batch -config ca.cnf -name test -cert etc/ca.pem -keyfile etc/ca.key -md sha256 -rand_serial"
                     f" -outdir . -notext -startdate 200101000000Z -enddate {end} -in csr -out etc/node.pem")

    def test_a_certificate_is_renewed_while_the_node_runs_and_after_a_long_stop(self):
        node = self.create(1)
        self.assertFalse((node.data / "renewed-node.pem").exists())
        self.issue(node, 90 * DAY_S + 5)
        before = node.files()
        node.type("systemctl reload millrace")
        eventually("it is renewed", lambda: "renewed the TLS certificate" in node.log() and self.days_left(node) > 800)
        self.assertEqual(node.files(), before)

        node.stop()
        (node.data / "renewed-node.pem").unlink()
        self.issue(node, -DAY_S)
        node.start()
        self.assertGreater(self.days_left(node), 800)

    def test_a_node_without_its_ca_key_keeps_the_renewed_certificate(self):
        node = self.create(7)
        node.stop()
        self.issue(node, -DAY_S)
        node.start()
        self.assertGreater(self.days_left(node), 800)
        node.stop()
        (node.etc / "ca.key").unlink()
        node.start()
        self.assertGreater(self.days_left(node), 800)
        self.assertIn("ca.key, so the TLS certificate is not renewed", node.log())

    def test_a_company_certificate_is_left_alone(self):
        node = self.create(2)
        node.type(f"openssl req -x509 -days 2 -key etc/node.key -out etc/node.pem -subj /CN=company -addext subjectAltName=IP:{node.ip}")
        node.type("systemctl reload millrace")
        node.sourced += f"export MILLRACE_CA_FILE={node.etc}/node.pem\n"
        eventually("it is served", lambda: "external" in node.shell("millrace certificate status").stdout)
        node.type("millrace certificate rotate-ca && millrace certificate rotate-ca --finish")
        node.stop()
        node.start()
        eventually("it is still served", lambda: "external" in node.shell("millrace certificate status").stdout)

    def test_a_rotation_needs_a_new_backup_also_after_a_restore(self):
        def doctor():
            return node.shell("millrace cluster doctor").stdout

        def rotate():
            both = node.type("millrace certificate rotate-ca")
            (node.etc / "ca.pem").write_text(both + "\n")
            node.type("millrace certificate rotate-ca --finish")

        node = self.create(8)
        node.type("millrace cluster doctor")
        node.type("mkdir backups && millrace cluster backup by-hand")
        node.stop()
        node.type("millrace cluster restore by-hand --config etc/node.toml --replace --generation 5")
        node.start()
        close_machine_gaps(node)
        eventually("all is well", lambda: doctor() == "all is well\n")
        rotate()
        eventually("the doctor warns", lambda: "warning: the CA was rotated since the last backup" in doctor())
        with (node.etc / "node.toml").open("a") as config:
            config.write(f'\n[backup]\nto = "{node.root}/backups"\ninterval_s = 31622400\n')
        node.type("systemctl reload millrace")
        eventually("the schedule has started", lambda: doctor() == "all is well\n")
        before = set(node.root.glob("backups/*.backup"))
        rotate()
        eventually("it takes another", lambda: set(node.root.glob("backups/*.backup")) > before and doctor() == "all is well\n")

    def test_the_ca_is_rotated_without_a_failed_connection(self):
        first = self.create(3)
        second = self.join(first, 4)
        old = (first.etc / "ca.pem").read_text()
        self.refused(first, "millrace certificate rotate-ca --finish", "secret_set.no_rotation", 1)
        both = first.type("millrace certificate rotate-ca") + "\n"
        self.assertEqual(second.type("millrace certificate rotate-ca") + "\n", both)
        self.assertTrue(both.startswith(old))
        new = both.removeprefix(old)

        third = self.join(second, 5)
        first.type("millrace cluster doctor")
        self.assertEqual((third.etc / "ca.pem").read_text(), both)
        for machine in (first, second, third):
            self.assertTrue(served(machine, old))
            (machine.etc / "ca.pem").write_text(both)
        third.stop()
        done = threading.Event()

        def keep_connecting():
            outcomes = []
            while not done.wait(0.02) or not outcomes:
                outcomes += [served(machine, both) is not None for machine in (first, second)]
            return outcomes

        with concurrent.futures.ThreadPoolExecutor() as pool:
            client = pool.submit(keep_connecting)
            try:
                second.type("millrace certificate rotate-ca --finish")
                eventually("the running nodes have switched", lambda: served(first, new) and served(second, new))
            finally:
                done.set()
            self.assertTrue(all(client.result()))
        self.assertEqual(first.shell("millrace certificate status").returncode, 1)
        third.start()
        eventually("the returning node has switched", lambda: first.shell("millrace certificate status").returncode == 0)
        self.assertTrue(served(third, new))
        self.assertEqual(third.type("millrace certificate ca") + "\n", new)

        # A restart, a renewal by hand and a new node all stay with the new CA.
        first.kill()
        first.type("millrace certificate renew --tls-name millrace.example.com")
        self.assertEqual((first.etc / "ca.pem").read_text(), both)
        first.start()
        self.assertTrue(served(first, new, "millrace.example.com"))
        self.assertFalse(served(first, old))
        self.assertTrue(served(self.join(third, 6), new))


if __name__ == "__main__":
    unittest.main()
