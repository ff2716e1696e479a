"""`./mill demo --scenario sftp_amqp_soap`, which checks each outcome itself, and its three example mappings."""

import subprocess
import sys
import unittest

from millrace_cluster import ROOT, run, tied


class SftpAmqpSoap(unittest.TestCase):
    def test_demo(self):
        script = ROOT / "tests/counterparts/sftp_amqp_soap/sftp_amqp_soap.py"
        done = subprocess.run(tied(sys.executable, str(script), "--once"), capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, '(?s)<Export type="Order".*"job":.*<Confirmation .*only `sent`.*now `posted`.*FAILED.*<Block '
                                      ".*now `enforced`.*<Unblock .*is `released`.*All checks passed")

    def test_the_mappings_have_no_warning(self):
        for name in "sftp_erp", "amqp_mes", "soap_qms":
            with self.subTest(name):
                done = run("mapping", "check", ROOT / f"config/mappings/{name}.json", "--system", name[-3:])
                self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
                self.assertRegex(done.stdout, r"\ANo faults found")


if __name__ == "__main__":
    unittest.main()
