"""The idoc, b2mml and file connectors against the contract."""

import itertools
import json
import re
import unittest

from connector_contract import FaultProxy, OutputContract, QuietInputContract
from millrace_cluster import ROOT, Stub

CONFIRMATION = (ROOT / "tests/connectors/files/confirm-v0701.xml").read_text()
MATERIAL = {"revision": "A", "base_unit": "EA"}


def confirm(message):
    return CONFIRMATION.replace("ORIGINAL", re.findall("<BODID>(.*?)<", message)[0])


class FolderInput(QuietInputContract):
    """The object is a material, and its description is the version."""

    numbers = itertools.count()

    @classmethod
    def folder(cls, name):
        (cls.cluster.directory / name).mkdir(exist_ok=True)
        return cls.cluster.directory / name

    @classmethod
    def watch(cls, connector, **settings):
        cls.add_endpoint(connector, directory=str(cls.folder("in")), ready="rename", poll_interval_ms="100", **settings)

    def drop(self, folder, text):
        file = self.folder(folder) / f"{next(self.numbers):04}.tmp"
        file.write_text(text)
        file.rename(file.with_suffix(".txt"))

    def send(self, name, version):
        self.drop("in", self.form.format(name=name, version=version))

    def version(self, name):
        return int(self.cluster.state(self.plant, f"materials/{name}").get("description", 0))


class IDoc(FolderInput, unittest.TestCase):
    form = ("<IDOC><EDI_DC40><DOCNUM>{version}</DOCNUM></EDI_DC40>"
            "<E1MARAM><MATNR>{name}</MATNR><MEINS>ST</MEINS><E1MAKTM><MAKTX>{version}</MAKTX></E1MAKTM></E1MARAM></IDOC>")

    @classmethod
    def connect(cls):
        cls.watch("idoc")


class File(FolderInput, unittest.TestCase):
    form = "name,version\n{name},{version}\n"

    @classmethod
    def connect(cls):
        define = {"kind": "material", "id": "{/name}", "command": "define", "body": MATERIAL | {"description": {"$from": "/version"}}}
        rule = {"subject": "{/name}", "version": "{/version}", "commands": [define]}
        cls.watch("file", mapping=json.dumps({"mapping": "m", "version": 1, "inbound": {"rules": [rule]}}))


class B2mmlFolders(OutputContract, FolderInput, unittest.TestCase):
    """The receiver takes each file and books it without looking for repeats."""

    form = ("<MaterialDefinition><ID>{name}</ID><Description>{version}</Description>"
            "<PublishedDate>2026-01-0{version}T00:00:00Z</PublishedDate></MaterialDefinition>")
    taken = []

    @classmethod
    def connect(cls):
        cls.cluster.must("erp", cls.plant, "materials/M/define", MATERIAL)
        cls.watch("b2mml", base_unit="EA", output_directory=str(cls.folder("out")), reply_directory=str(cls.folder("replies")))

    def bookings(self, name):
        for file in self.folder("out").glob("*.xml"):
            self.taken.append(file.read_text())
            file.unlink()
            self.drop("replies", confirm(self.taken[-1]))
        return sum(f"<ID>{name}</ID>" in message for message in self.taken)

    def acknowledged(self, name):
        self.bookings(name)
        return super().acknowledged(name)


class B2mmlHttp(OutputContract, unittest.TestCase):
    """B2MML has no lookup of a message. The receiver ignores a message that it has seen, so repeats must be identical."""

    @classmethod
    def connect(cls):
        cls.mes = cls.enterClassContext(Stub(lambda request: (200, confirm(request.body.decode()) if request.body else "")))
        cls.proxy = cls.enterClassContext(FaultProxy(cls.mes.url))
        cls.cluster.must("erp", cls.plant, "materials/M/define", MATERIAL)
        cls.add_endpoint("b2mml", url=cls.proxy.url)

    def bookings(self, name):
        return len({request.body for request in self.mes.requests if f"<ID>{name}</ID>".encode() in request.body})


if __name__ == "__main__":
    unittest.main()
