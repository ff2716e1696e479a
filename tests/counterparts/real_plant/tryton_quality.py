"""Tryton's quality module as the QMS, and what its technician does there. Nothing here talks to Millrace."""

import fcntl
import pathlib
import subprocess

import counterparts  # noqa: F401
from tryton_server import CACHE, PASSWORD, Installation, Server, User

ROOT = CACHE / "tryton-7-quality"


def start_server(directory: pathlib.Path) -> Server:
    CACHE.mkdir(parents=True, exist_ok=True)
    with ROOT.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not ROOT.exists():
            print(f"Unpacking Tryton's quality module in {ROOT}.", flush=True)
            subprocess.run([pathlib.Path(__file__).with_name("install_quality.sh"), ROOT], check=True)
    directory.mkdir()
    return Server(directory, Installation(("quality",), ROOT))


class Laboratory:
    """It tests the pressure of pumps. An inspection has no lot, so its number is that of the lot."""

    def __init__(self, server: Server) -> None:
        self.server, admin = server, User(server, "admin")
        euro = admin.create("currency.currency", name="Euro", code="EUR", symbol="€")
        company = admin.create("company.company", party=admin.create("party.party", name="Hamburg Pumps"), currency=euro)
        employer = {"companies": [["add", [company]]], "company": company}
        admin.call("res.user.write", [admin.id], employer)
        admin.company = company
        groups = admin.call("res.group.search", [["name", "in", ["Quality", "Quality Administration"]]])
        for login in "technician", "millrace":
            admin.create("res.user", name=login, login=login, password=PASSWORD, groups=[["add", groups]], **employer)
        point = {"name": "pressure", "string": "Pressure in bar", "type_": "float", "tolerance_lower": 9.5, "tolerance_upper": 10.5}
        admin.create("quality.control", name="PUMP", points=[["create", [point]]])
        self.technician = User(server, "technician", company)

    def inspections(self) -> list[tuple[str, str]]:
        """Each as its lot and its state."""
        return [(one["number"], one["state"]) for one in self.technician.search("quality.inspection", [], "number state")]

    def measure(self, lot: str, pressure: float) -> str:
        """Opens the lot's inspection, also again, and enters the value. Returns Tryton's verdict."""
        found = self.technician.search("quality.inspection", [["number", "=", lot]], "state create_date write_date")
        assert len(found) == 1, f"the QMS's inspections of {lot}: expected one, found {found}"
        inspection = found[0]["id"]
        self.technician.press("quality.inspection", inspection, "pending")
        self.technician.call("quality.inspection.write", [inspection], {"points": {"pressure": pressure}})
        return self.technician.press("quality.inspection", inspection, "process")
