#!/usr/bin/env python3
"""Print the notices of the third-party code that is compiled into the program.

Usage: notices.py NPM_DIR   NPM_DIR holds the console's package-lock.json and node_modules; empty if it is not built.
"""

import json
import pathlib
import subprocess
import sys
from collections.abc import Iterator

# Debian packages that are linked statically or have substantial code in their headers.
COMPILED_IN = (
    "cppzmq-dev libboost1.*[0-9]-dev libcaf-dev libcli11-dev libflatbuffers-dev libfmt-dev liblmdb-dev libprotozero-dev"
    " libraft-dev libsimdjson-dev libspdlog-dev libtomlplusplus-dev libxxhash-dev prometheus-cpp-dev"
).split()


def debian_notices() -> Iterator[tuple[str, str]]:
    query = ["dpkg-query", "--show", "--showformat", "${Package} ${Version}\n", *COMPILED_IN]
    for line in subprocess.run(query, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines():
        name, _, version = line.partition(" ")
        if version:  # dpkg also lists names that are only referred to
            yield line, pathlib.Path("/usr/share/doc", name, "copyright").read_text(encoding="utf-8")


def npm_notices(directory: pathlib.Path) -> Iterator[tuple[str, str]]:
    for path, package in json.loads((directory / "package-lock.json").read_bytes())["packages"].items():
        if path and not package.get("dev") and not package.get("optional"):
            files = sorted(f for f in (directory / path).iterdir() if f.name.lower().startswith(("licen", "notice", "copying")))
            text = "\n".join(file.read_text(encoding="utf-8") for file in files) or f"License: {package['license']}"
            yield f"{path.rpartition('node_modules/')[2]} {package['version']} (npm)", text


def main() -> None:
    print("Millrace contains code from the projects below.")
    print("Each shared library that it loads is a separate Debian package with its own copyright file.")
    print("A package for Debian 12 includes Debian 13's open62541 and Mbed TLS; see the files copyright.* beside this one.")
    for title, text in [*debian_notices(), *(npm_notices(pathlib.Path(sys.argv[1])) if sys.argv[1] else ())]:
        print(f"\n{'=' * 78}\n{title}\n{'=' * 78}\n\n{text}")


if __name__ == "__main__":
    main()
