#!/usr/bin/env python3
"""Print the public headers, and those that they include, as a CMake list of NAME;FILE pairs. Usage: headers.py FORWARDING_DIR

Programs may use every installed header in all later releases. So public_headers.txt names only the released headers
and additions that the manual documents. The headers that are generated from the schemas are installed separately.
"""

import pathlib
import re
import sys

HERE = pathlib.Path(__file__).resolve().parent
INCLUDE = re.compile(r'^#include ["<]((?:schemas|cluster|actors|nodes)/[^">]+)', re.M)
GENERATED = re.compile(r"schemas/(.*_generated\.h|.*/.*_kind\.hpp)")


def main() -> None:
    forwarding = pathlib.Path(sys.argv[1])
    found: dict[str, pathlib.Path] = {}
    wanted = (HERE / "public_headers.txt").read_text(encoding="utf-8").split()
    for header in wanted:
        if GENERATED.fullmatch(header) or header in found:
            continue
        source = next((root / header for root in (HERE.parents[1], forwarding) if (root / header).is_file()), None)
        if source is None:
            sys.exit(f"The public header {header} is missing. If it has moved, add it to cmake/moved_headers.txt.")
        found[header] = source
        wanted += INCLUDE.findall(source.read_text(encoding="utf-8"))
    print(";".join(f"{header};{source}" for header, source in found.items()), end="")


if __name__ == "__main__":
    main()
