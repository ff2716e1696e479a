"""docs/start/quality-manager.md works as printed: its command, its link, its example files, and the labels and results that it names."""

import re
import subprocess
import tempfile
import types
import unittest

from console_world import browse
from millrace_cluster import PROGRAM, ROOT, eventually, free_port, run, tied

PAGE = ROOT / "docs/start/quality-manager.md"


def block(page, language):
    return re.search(rf"^```{language}\n(.*?)^```", page, re.M | re.S)[1]


def follow_page(**more):
    port = free_port()
    url, page = f"http://127.0.0.1:{port}", PAGE.read_text().replace("8480", str(port))
    files = [str(PAGE.parent / name) for name in re.findall(r"\]\((example/.*?)\)", page)]
    with tempfile.TemporaryDirectory(prefix="millrace-") as directory:
        node = subprocess.Popen(tied(PROGRAM, *block(page, "sh").split()[1:]), cwd=directory)
        try:
            eventually("the node is ready", lambda: run("cluster", "status", "--url", url).returncode == 0)
            browse("quality_manager.mjs", types.SimpleNamespace(url=url, nodes=[]), page=page, files=files, **more)
        finally:
            node.kill()
            node.wait()


class QualityManager(unittest.TestCase):
    def test_the_steps(self):
        follow_page()

    def test_the_excerpt_is_from_the_example(self):
        self.assertIn(block(PAGE.read_text(), "csv"), (PAGE.parent / "example/production.csv").read_text())


if __name__ == "__main__":
    unittest.main()
