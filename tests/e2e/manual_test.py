"""The manual is true: its generated pages are current, and its links lead somewhere."""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from millrace_cluster import ROOT

sys.path.insert(0, str(ROOT / "docs"))
import generate  # noqa: E402
from catalogues.constants import Constants  # noqa: E402


class Manual(unittest.TestCase):
    def test_generated_pages_are_current(self):
        self.assertEqual(subprocess.run([sys.executable, ROOT / "docs/generate.py", "--check"]).returncode, 0)

    def test_a_missing_changed_or_left_over_page_is_noticed(self):
        with tempfile.TemporaryDirectory() as name:
            folder = pathlib.Path(name)
            pages = {folder / f"{page}.md": generate.NOTICE + page for page in ("current", "changed", "missing")}
            for page, text in {"current": "current", "changed": "edited", "removed": "removed"}.items():
                (folder / f"{page}.md").write_text(generate.NOTICE + text)
            (folder / "by-hand.md").write_text("# By hand\n")
            self.assertEqual(generate.outdated(pages), [folder / "changed.md", folder / "missing.md"])
            self.assertEqual(generate.left_over(pages, folder), [folder / "removed.md"])

    def test_a_limit_needs_its_constant(self):
        with self.assertRaisesRegex(SystemExit, "cell.hpp does not define renamed_max"):
            "{cell.renamed_max}".format(cell=Constants("cluster/cell/cell.hpp"))

    def test_links(self):
        broken = []
        for page in (ROOT / "README.md", *ROOT.glob("*/README.md"), *ROOT.glob("docs/**/*.md")):
            for path, anchor in re.findall(r"\]\((?!http)([^)#\s]*)#?([^)\s]*)\)", page.read_text()):
                target = page.parent / path if path else page
                headings = re.findall(r"^#+ (.*)", target.read_text(), re.M) if anchor and target.exists() else []
                anchors = [re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings]
                if not target.exists() or anchor not in ("", *anchors):
                    broken.append(f"{page.relative_to(ROOT)}: {path}#{anchor}")
        self.assertEqual(broken, [])

    def test_links_work_in_the_installed_copy(self):
        """The package has only README.md and docs/. Name a source file in backticks instead of linking to it."""
        readme, docs = (ROOT / "README.md").resolve(), (ROOT / "docs").resolve()
        outside = []
        for page in (readme, *docs.glob("**/*.md")):
            for path in re.findall(r"\]\((?!http)([^)#\s]+)", page.read_text()):
                target = (page.parent / path).resolve()
                if target != readme and (docs not in target.parents or target.suffix == ".py"):
                    outside.append(f"{page.relative_to(readme.parent)}: {path}")
        self.assertEqual(outside, [])


if __name__ == "__main__":
    unittest.main()
