#!/usr/bin/env python3
"""Run clang-tidy on the C++ files that were added after the first release.

Usage: tidy.py BUILD_DIR JOBS [--since COMMIT | FILE...]
Most of clang-tidy's time goes to the headers, so sources are checked in unity groups, as they are compiled.
"""

import collections
import concurrent.futures
import json
import pathlib
import re
import shlex
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "cmake"))
import new_files  # noqa: E402
import unity  # noqa: E402

# Clang's analyzer enters an included source only if the main file has this name.
UNIT_NAME = "UnifiedSource"
UNIT_LINES_MAX = 8000
ANALYZER = ["-Xclang", "-analyzer-config", "-Xclang", "mode=shallow,max-nodes=5000"]


def units(build: pathlib.Path, wanted: set[pathlib.Path]) -> list[tuple[str, list[str]]]:
    """The text and the compiler options of each unit. Only sources of one program or library, or tests, share a unit."""
    commands = {pathlib.Path(entry["file"]): entry["command"]
                for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))}
    neighbours = {path.parent: command for path, command in commands.items()}
    kit = neighbours[unity.ROOT.resolve() / "nodes/adapters/kit"]  # for sources that tests build against the installed package
    alike = collections.defaultdict(list)
    for path in sorted(wanted):
        command = commands.get(path) or neighbours.get(path.parent, kit)
        _, *options, _, output, _, _ = shlex.split(command)  # COMPILER OPTIONS -o OUTPUT -c FILE
        target = output.partition(".dir/")[0] if path in commands else str(path)  # this build may have an alternative instead
        is_suite = path.stem.endswith("_test") and unity.ROOT.resolve() / "tests" in path.parent.parents  # as in tests/CMakeLists.txt
        alike["" if is_suite else target, tuple(options)].append(path)
    return [(unity.unit_text(group, not target), list(options))
            for (target, options), paths in alike.items()
            for group in unity.grouped(paths, not target, UNIT_LINES_MAX)]


def changed_sources(commit: str, files: list[pathlib.Path]) -> list[pathlib.Path]:
    """Those of `files` that differ from the commit. A header is checked through one source that includes it."""
    listings = (["diff", "--name-only", commit, "--"], ["ls-files", "--others", "--exclude-standard"])
    names = [name for listing in listings for name in subprocess.check_output(["git", *listing], text=True).splitlines()]
    if ".clang-tidy" in names:
        return files
    changed = [path for name in names if (path := pathlib.Path(name).resolve()) in files]
    sources = [path for path in changed if path.suffix == ".cpp"]
    headers = {str(path.relative_to(unity.ROOT.resolve())) for path in changed if path.suffix == ".hpp"}
    for path in sources + files:
        if headers and path.suffix == ".cpp" and (seen := headers & set(unity.included_headers(path.read_text(encoding="utf-8")))):
            headers -= seen
            sources.append(path)
    return sources


def main() -> None:
    build, jobs = pathlib.Path(sys.argv[1]).resolve(), int(sys.argv[2])
    files = [name.resolve() for name in new_files.with_suffixes([".cpp", ".hpp"])]
    if sys.argv[3:4] != ["--since"]:
        chosen = [pathlib.Path(name).resolve() for name in sys.argv[3:]] or files
    elif len(sys.argv) != 5:
        sys.exit("--since takes one commit")
    elif not (chosen := changed_sources(sys.argv[4], files)):
        print(f"tidy: no file that it checks has changed since {sys.argv[4]}")
        return
    reported = "|".join(re.escape(str(path.relative_to(unity.ROOT.resolve()))) for path in files)

    def check(number: int, unit: tuple[str, list[str]]) -> bool:
        source = build / f"{UNIT_NAME}{number}.cpp"
        source.write_text(unit[0], encoding="utf-8")
        done = subprocess.run(["clang-tidy-19", "--quiet", f"--config-file={unity.ROOT}/.clang-tidy", f"--header-filter=/({reported})$",
                               source, "--", *unit[1], *ANALYZER], capture_output=True, text=True)
        if done.returncode != 0:
            print(done.stdout + done.stderr, flush=True)
        return done.returncode == 0

    work = units(build, {path for path in chosen if path.suffix == ".cpp" and path in files})
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        passed = list(pool.map(check, range(len(work)), work))
    print(f"tidy: {sum(passed)} of {len(passed)} units pass")
    sys.exit(0 if passed and all(passed) else 1)


if __name__ == "__main__":
    main()
