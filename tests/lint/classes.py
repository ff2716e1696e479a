#!/usr/bin/env python3
"""Report the largest classes: lines of the declaration plus all methods, across source files."""

import collections
import pathlib
import re

DECLARATION = re.compile(r"^(?:class|struct) ([\w:]*\w)[^;{]*\{$.*?^\};", re.M | re.S)
METHOD = re.compile(r"^(?:\w[^(;{}=\n]*[ &*])?([\w:]+)::~?\w+\([^;{]*\{(?:[^\n]*\}$|$.*?^\})", re.M | re.S)
SHOWN = 10


def main() -> None:
    lines: collections.Counter[str] = collections.Counter()
    files: dict[str, set[pathlib.Path]] = collections.defaultdict(set)
    for layer in ("schemas", "cluster", "actors", "nodes"):
        for path in pathlib.Path(layer).rglob("*.[ch]pp"):
            text = path.read_text(encoding="utf-8")
            for match in (*DECLARATION.finditer(text), *METHOD.finditer(text)):
                name = f"{path.parent}: {match[1]}"
                lines[name] += match[0].count("\n") + 1
                files[name].add(path)
    for name, count in lines.most_common(SHOWN):
        print(f"{count:6} lines in {len(files[name]):2} files  {name}")


if __name__ == "__main__":
    main()
