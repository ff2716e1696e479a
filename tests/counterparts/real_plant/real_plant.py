"""Three Millrace nodes between a real ERP, MES and QMS. Only the mappings in config/ connect the MES and the QMS."""

import contextlib
import dataclasses
import pathlib
import sys
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

import counterparts  # noqa: F401
import odoo_server
import tryton_quality
import tryton_server
from connected_plant import Plant
from erp_plant import PLANT
from millrace_cluster import PATIENCE_S, ROOT, Cluster, Request, Stub, run
from odoo_floor import Floor
from pump_company import Company

SECRETS = {"MILLRACE_SECRET_TRYTON": tryton_server.PASSWORD, "MILLRACE_SECRET_ODOO": odoo_server.KEYS["millrace"],
           "MILLRACE_SECRET_SIGNING": "whsec_" + "ZGVtby1k" * 4}


class LossyLink:
    """Passes requests on to a server, and loses the response to the first one that contains `mark`."""

    def __init__(self, url: str, mark: str) -> None:
        self.url, self.mark, self.has_lost = url, mark, False

    def __call__(self, request: Request) -> tuple[Any, ...] | None:
        headers = {name: value for name, value in request.headers.items() if name in ("authorization", "content-type", "x-odoo-database")}
        try:
            with tryton_server.DIRECT.open(urllib.request.Request(self.url + request.path, request.body, headers),
                                           timeout=PATIENCE_S) as response:
                reply = response.status, response.read()
        except urllib.error.HTTPError as error:
            reply = error.code, error.read()
        except OSError:
            return None
        if self.has_lost or self.mark not in request.path + request.body.decode():
            return reply
        self.has_lost = True
        return None


@dataclasses.dataclass
class RealPlant(Plant):
    mes: Floor
    qms: tryton_quality.Laboratory
    links: dict[str, LossyLink]

    def connect(self, name: str, system: str, connector: str, mapping: str, **settings: str) -> None:
        """As the guide does it."""
        options = [word for key, value in (settings | {"mapping": f"{ROOT}/config/mappings/{mapping}.json"}).items()
                   for word in ("--set", f"{key}={value}")]
        done = run("endpoint", "add", name, "--plant", PLANT, "--system", system, "--connector", connector, *options,
                   "--url", self.cluster.url, "--token", "dev-ops")
        assert done.returncode == 0, done.stdout + done.stderr

    def problems(self) -> list[Any]:
        return super().problems() + [item for name in ("mes", "qms", "qms-lots")
                                     for item in self.cluster.get(f"/v1/plants/{PLANT}/endpoints/{name}/rejected")["items"]]


@contextlib.contextmanager
def real_plant() -> Iterator[RealPlant]:
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="millrace-real-")))
        erp = stack.enter_context(contextlib.closing(tryton_server.Server(directory)))
        mes = stack.enter_context(contextlib.closing(odoo_server.Server(directory)))
        qms = stack.enter_context(contextlib.closing(tryton_quality.start_server(directory / "qms")))
        links = {"mes": LossyLink(mes.url, "mrp.production/create"), "qms": LossyLink(qms.url, "quality.inspection.create")}
        urls = {name: stack.enter_context(Stub(link)).url for name, link in links.items()}
        systems = Company(erp), Floor(mes), tryton_quality.Laboratory(qms)
        plant = RealPlant(stack.enter_context(Cluster(3, env=SECRETS)), erp, *systems, links)
        plant.cluster.commission(PLANT, "UTC")
        rule = {"level": "plant", "plant": PLANT, "rules": {"inspection.later_verdict": "retest"}, "reason": "The QMS reopens inspections."}
        assert plant.cluster.request("PUT", "/v1/rules", rule).status == 200
        plant.add_endpoint("erp", "tryton", url=erp.url, database=tryton_server.DATABASE, username="millrace", password="tryton",
                           poll_interval_ms="1000")
        plant.connect("mes", "mes", "rest", "odoo_mes", url=f"{urls['mes']}/json/2", token="odoo",
                      headers=f"X-Odoo-Database: {odoo_server.DATABASE}", poll_interval_ms="1000", verify_interval_s="5", settle_ms="3000")
        login = {"url": f"{urls['qms']}/{tryton_server.DATABASE}/", "username": "millrace", "password": "tryton"}
        plant.connect("qms", "qms", "rest", "tryton_qms", poll_interval_ms="1000", **login)
        plant.connect("qms-lots", "qms", "webhook", "tryton_qms_lots", secrets="signing", **login)
        try:
            yield plant
        except AssertionError:
            print(*map(plant.diagnosis, (erp.log, mes.log, qms.log)), sep="\n", file=sys.stderr)
            raise
