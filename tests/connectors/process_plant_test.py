"""The demo of a batch on an OPC UA server."""

import subprocess
import sys
import unittest

from millrace_cluster import ROOT, tied


class ProcessPlant(unittest.TestCase):
    def test_demo(self):
        done = subprocess.run(tied(sys.executable, str(ROOT / "tests/counterparts/opcua/process_plant.py"), "--once"),
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("All checks passed", done.stdout)


if __name__ == "__main__":
    unittest.main()
