"""One node per test class and one plant per test, with helpers to send documents."""

import itertools
import json
import os
import pathlib
import unittest

from millrace_cluster import ROOT, Cluster, encoded, eventually, run

FILES = pathlib.Path(__file__).parent / "files"
SAMPLES = pathlib.Path(os.environ.get("MILLRACE_SAMPLES", ROOT / "build/samples"))
_numbers = itertools.count(1)


def document(name, *replacements):
    """A file of ours, with each (old, new) pair replaced."""
    text = (FILES / name).read_text(encoding="utf-8")
    for old, new in replacements:
        assert old in text, old
        text = text.replace(old, new)
    return text


def columns(rows, *names):
    return [tuple(row.get(name) for name in names) for row in rows]


def drop(folder, name, content):
    temporary = folder / f"{name}.tmp"
    temporary.write_bytes(encoded(content))
    temporary.rename(folder / name)


class DocumentCase(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster().start()
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        self.plant = f"plant{next(_numbers)}"
        self.cluster.commission(self.plant)

    def folder(self, name):
        path = self.cluster.directory / self.plant / name
        path.mkdir(parents=True, exist_ok=True)
        return path

    def add_endpoint(self, system, connector, **settings):
        values = {name: value if isinstance(value, list) else str(value) for name, value in settings.items()}
        body = {"name": system, "system": system, "connector": connector, "settings": values}
        got = self.cluster.command("ops", self.plant, "endpoints", body)
        self.assertIn(got.status, (200, 201), got.body)

    def send(self, content, *statuses, to="documents", system="ops"):
        """Post a file, check the status of each record (default: one, committed), and return the last record."""
        got = self.cluster.request("POST", f"/v1/plants/{self.plant}/{to}", content, system, {"Content-Type": "text/xml"})
        self.assertEqual(got.status, 200, got.body)
        records = got.json["records"]
        self.assertEqual([record["status"] for record in records], list(statuses or ["committed"]), records)
        return records[-1]

    def ingest(self, *arguments, exit_code=0):
        done = run("ingest", *arguments, "--plant", self.plant, "--url", self.cluster.url, "-o", "json")
        self.assertEqual(done.returncode, exit_code, done.stdout[-3000:] + done.stderr)
        return json.loads(done.stdout)

    def must(self, system, path, body=None):
        return self.cluster.must(system, self.plant, path, body)

    def state(self, actor):
        return self.cluster.state(self.plant, actor)

    def expect(self, actor, **fields):
        state = self.state(actor)
        self.assertEqual({name: state.get(name) for name in fields}, fields)
        return state

    def wait_for(self, actor, **fields):
        eventually(f"{actor} has {fields}", lambda: fields.items() <= self.state(actor).items())

    def stock_the_plant(self):
        self.send(document("master-data.idoc.xml"), *["committed"] * 3)
        self.send(document("lot-v0600.xml"))
