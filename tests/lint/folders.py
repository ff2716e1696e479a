"""Check the dependency direction between the folders of each layer, and the size of folders."""

import collections
import pathlib
import re
from collections.abc import Iterable, Iterator

# A folder may include only itself and the folders before it. "." is the layer's own folder.
ORDER = {
    "cluster": "base . storage raft api journal transport state cell host snapshot scrub replication runtime control routing",
    "actors": "common policy masterdata inventory maintenance logistics production quality platform system .",
    "nodes": "common tables http client adapters ingress config audit joining backup health services history native console"
    " gateway assembly setup onboarding fallback simulators load demo cli",
}
FILES_PER_FOLDER_MAX = 64


def folder_of(path: pathlib.Path) -> str:
    return path.parts[1] if len(path.parts) > 2 else "."


def direction_findings(path: pathlib.Path, text: str) -> Iterator[str]:
    layer, own = path.parts[0], folder_of(path)
    if layer not in ORDER:
        return
    order = ORDER[layer].split()
    if own not in order:
        if layer != "actors":  # users' kinds may live in folders of their own
            yield f"{path}: add {layer}/{own} to ORDER in tests/lint/folders.py"
        return
    for number, line in enumerate(text.splitlines(), 1):
        match = re.match(rf'#include "({layer}/[^"]+)"', line)
        if match and folder_of(pathlib.Path(match[1])) in order[order.index(own) + 1:]:
            yield f"{path}:{number}: {layer}/{own} may not include {match[1]} (see tests/lint/folders.py)"


def crowding_findings(sources: Iterable[pathlib.Path]) -> Iterator[str]:
    for folder, count in collections.Counter(path.parent for path in sources).items():
        if count > FILES_PER_FOLDER_MAX:
            yield f"{folder}: {count} source files (at most {FILES_PER_FOLDER_MAX}); group them into subfolders"
