"""Numbers from the source, for `str.format`: `{cell.command_bytes_max:bytes}` gives `2 MiB`."""

import math
import re
import sys

from .fields import value_of
from .sources import api_document, source_text

BYTE_UNITS = {"GiB": 1 << 30, "MiB": 1 << 20, "MB": 10**6, "KiB": 1 << 10, "kB": 10**3, "bytes": 1}
MICROSECONDS_PER_DAY = 86_400 * 10**6


class Number(int):
    def __format__(self, unit: str) -> str:
        if unit == "bytes":
            return next(f"{self // size:,} {name}" for name, size in BYTE_UNITS.items() if self % size == 0)
        if unit == "days":
            return f"{self / MICROSECONDS_PER_DAY:g} days"
        return format(int(self), unit or ",")


def evaluated(expression: str) -> int | None:
    """The value of a product of C++ integer literals, with an optional left shift. None for any other expression."""
    match = re.fullmatch(r"(\d+(?:\*\d+)*)(?:<<(\d+))?", re.sub(r"[' \n]|(?<=\d)[uUlL]+", "", expression))
    return math.prod(map(int, match[1].split("*"))) << int(match[2] or 0) if match else None


class Constants:
    """The named numbers of one source file, as attributes. Generation fails if one is missing or ambiguous."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._code = re.sub(r"//.*", "", source_text(path))

    def __getattr__(self, name: str) -> Number:
        values = {evaluated(text) for text in re.findall(rf"(?<![\w.]){name}(?: =\s|\{{)([^,;}}#]+)", self._code)}
        value = values.pop() if len(values) == 1 else None
        if value is None:
            sys.exit(f"{self._path} does not define {name} as one number; correct docs/catalogues/limits.py")
        return Number(value)

    def element(self, name: str, position: int) -> Number:
        """A literal in the initializer of an array."""
        lists = re.findall(rf"\b{name}\{{(.*?)\}}", self._code)
        value = evaluated(lists[0].split(",")[position]) if lists else None
        if value is None:
            sys.exit(f"{self._path} does not define {name}[{position}] as a number; correct docs/catalogues/limits.py")
        return Number(value)


class ListLimits:
    """The most items of a command's list: `{items[order.Create.operations]}`."""

    def __getitem__(self, path: str) -> Number:
        name, _, field = path.rpartition(".")
        described = api_document("openapi")["components"]["schemas"].get(name, {}).get("properties", {}).get(field, {})
        if "maxItems" not in value_of(described):
            sys.exit(f"{path} is not a list with a limit; correct docs/catalogues/limits.py")
        return Number(value_of(described)["maxItems"])
