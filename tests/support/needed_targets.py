"""Prints the Ninja targets that the chosen tests need: needed_targets.py BUILD_DIRECTORY [CTEST OPTIONS]"""

import json
import os
import subprocess
import sys


def targets_of(test, build):
    files = {one["name"]: one["value"] for one in test.get("properties", [])}.get("REQUIRED_FILES")
    return [os.path.relpath(os.path.realpath(file), build) for file in files] if files else ["millrace", "tests/all"]


def main():
    build = os.path.realpath(sys.argv[1])
    listed = subprocess.run(["ctest", "--show-only=json-v1", *sys.argv[2:]], cwd=build, check=True, stdout=subprocess.PIPE)
    tests = json.loads(listed.stdout)["tests"]
    if not tests:
        sys.exit(f"No test matches. `ctest --test-dir {sys.argv[1]} -N` lists them.")
    print(*sorted({target for test in tests for target in targets_of(test, build)}), sep="\n")


if __name__ == "__main__":
    main()
