"""Check the direction of includes between the folders of a layer, and that each folder is listed and described."""

import functools
import pathlib
import re
from collections.abc import Iterable, Iterator

# One entry for each parent folder. A folder may include only itself and the folders before it. "." is the parent's own files.
ORDER = {
    "cluster": "base . storage raft api journal transport state cell host snapshot scrub replication runtime control routing",
    "actors": "common policy masterdata inventory maintenance logistics production quality platform system . compat",
    "actors/common": ". scope",
    "actors/inventory": ". model evolve rules effects commands history stock_reconciliation",
    "actors/inventory/evolve": "replay .",
    "actors/inventory/model": ". history scopes",
    "actors/production": ". work",
    "actors/quality": "reasons balance doubts recall .",
    "nodes": "common tables http client adapters ingress config audit joining backup health services history native console"
    " gateway assembly setup onboarding fallback simulators load demo cli compat",
    "nodes/adapters": ". kit format mirror mapping transport exchange feed folder sftp ftp rest file sql mqtt amqp"
    " opcua b2mml epcis idoc documents sap odoo tryton kafka sql_feed subscriptions authoring",
    "nodes/adapters/kit": "xml . servers http files machines",
    "nodes/adapters/opcua": ". stack",
    "nodes/cli": ". everyday config_files setup workbench",
    "nodes/gateway": ". routes holds endpoint_state feeds upkeep domain lists access messages quality history lookup endpoints admin api",
    "nodes/history": "model reading review changes",
    "nodes/services": "gaps engine . secrets messages endpoints",
}
ORDERED_AT_EVERY_DEPTH = ("actors", "nodes")
CONNECTOR_TABLES = ("nodes/adapters/connector_table.cpp", "nodes/adapters/transport_table.cpp")  # they include every connector
ROOT = pathlib.Path(__file__).resolve().parents[2]
HERE = "tests/lint/folders.py"


@functools.cache
def moves(listing: str) -> dict[str, str]:
    """Current paths by released path."""
    lines = (ROOT / "cmake" / listing).read_text(encoding="utf-8").splitlines()
    return {old: new for old, new in (line.split() for line in lines if not line.startswith("#"))}


@functools.cache
def released_files() -> set[str]:
    """The current paths of the files of the first release (e5f5f55)."""
    return {*(ROOT / "tests/lint/released_files.txt").read_text(encoding="utf-8").split(), *moves("moved_files.txt").values()}


def places_of(path: pathlib.Path) -> list[tuple[str, str]]:
    """(parent, folder) at each depth that has an order, from the top. The folder is "." for the parent's own files."""
    names = [*path.parts[:-1], "."]
    if names[0] not in ORDER:
        return []
    if names[0] == "actors" and names[1] not in ORDER["actors"].split():  # users' kinds may live in folders of their own
        return []
    places = [("/".join(names[:depth]), names[depth]) for depth in range(1, len(names))]
    if names[0] not in ORDERED_AT_EVERY_DEPTH:
        return places[:1]
    return [(parent, folder) for parent, folder in places if folder != "." or parent in ORDER]


def wrong_direction(path: pathlib.Path, header: pathlib.Path) -> str | None:
    """The folder of `path` that comes before the folder of `header`, if there is one."""
    is_exempt = str(path) in CONNECTOR_TABLES or str(path) in released_files()
    own, other = places_of(path)[:1 if is_exempt else None], dict(places_of(header))
    for parent, folder in own:
        order = ORDER.get(parent, "").split()
        if folder in order and other.get(parent) in order[order.index(folder) + 1:]:
            return f"{parent}/{folder}"
    return None


def direction_findings(path: pathlib.Path, text: str) -> Iterator[str]:
    for number, line in enumerate(text.splitlines(), 1):
        match = re.match(r'#include ["<]((?:cluster|actors|nodes)/[^">]+)', line)
        if not match:
            continue
        header = pathlib.Path(match[1])
        current = moves("moved_headers.txt").get(match[1]) or moves("moved_files.txt").get(match[1])
        if "compat" in header.parts and "compat" not in path.parts:
            yield f"{path}:{number}: only a compat folder may include {header}"
        elif current and path.parts[0] in ORDER:  # a forwarding header would hide the direction
            yield f"{path}:{number}: {header} has moved to {current}"
        elif folder := wrong_direction(path, header):
            yield f"{path}:{number}: {folder} may not include {header} (see {HERE})"


def is_described(parent: pathlib.Path, folder: str) -> bool:
    readme = parent / "README.md"
    text = readme.read_text(encoding="utf-8") if readme.is_file() else ""
    return (parent / folder / "README.md").is_file() or f"`{folder}`" in text or f"`{folder}/`" in text


def listing_findings(sources: Iterable[pathlib.Path], root: pathlib.Path = ROOT) -> Iterator[str]:
    """Compares ORDER with the folders that have sources, and with the READMEs."""
    found = {place for path in sources for place in places_of(path)}
    listed = {(parent, folder) for parent, order in ORDER.items() for folder in order.split()}
    for parent, folder in sorted(found - listed):
        yield f"{parent}/{folder}: add it to ORDER in {HERE}"
    for parent, folder in sorted(listed):
        if folder == ".":
            continue
        if (parent, folder) not in found:
            yield f"{parent}/{folder}: it has no sources; remove it from ORDER in {HERE}"
        elif not is_described(root / parent, folder):
            yield f"{parent}/{folder}: give it a README.md, or describe `{folder}` in {parent}/README.md"
