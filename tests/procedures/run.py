"""Plays random sequences of the manual's procedures, mixed with faults, on real nodes. See docs/testing.md."""

import argparse
import collections
import contextlib
import itertools
import os
import pathlib
import random
import shutil
import sys
import time
from collections.abc import Callable, Iterable

import checks
from advice import Advice
from draw import NAMES, Draw
from installation import Failure, Installation
from manual import Operator
from millrace_cluster import PATIENCE_S, PROGRAM
from workload import Workload


class Sequence:
    """One installation and the script that has been played on it."""

    def __init__(self, program: str, previous: str | None = None, patience_s: float = PATIENCE_S, verbose: bool = False) -> None:
        self.script: list[str] = []
        self.verbose, self.began = verbose, time.monotonic()
        self.site = Installation(program, previous, patience_s, self.trace)
        self.workload = Workload(self.site)
        self.operator = Operator(self.site, self.workload)
        self.advice = Advice(self.operator, lambda action: self.note(f"    # doctor: {action}"))

    def close(self, keep_files: bool = False) -> None:
        self.site.close()
        self.workload.close()
        if not keep_files:
            shutil.rmtree(self.site.directory)

    def trace(self, text: str) -> None:
        with (self.site.directory / "commands.log").open("a") as log:
            print(time.strftime("%H:%M:%S", time.gmtime()), text, file=log)

    def note(self, line: str) -> None:
        self.script.append(line)
        self.trace(line)
        if self.verbose:
            print(f"{time.monotonic() - self.began:6.1f} s  {line}", flush=True)

    def play(self, line: str) -> None:
        """Take the steps of a line without waiting in between, let the cluster settle, and check it."""
        self.note(line)
        old = self.site.installed != self.site.program
        for step in line.split("&"):
            name, *words = step.split()
            method: Callable[..., None] = getattr(self.operator, name.replace("-", "_"))
            method(**dict(word.split("=", 1) for word in words))
            self.operator.healthy = False
        self.advice.settle()
        if old:
            self.operator.before_upgrade = len(self.workload.begun)
        checks.check_all(self.site, self.workload)
        self.operator.healthy = True

    def play_with_kills(self, lines: Iterable[str], seed: int) -> None:
        """Test the doctor's promise by killing one node after each line, and every node in turn at the end."""
        for index, line in enumerate(lines):
            self.play(line)
            self.play(f"kill node={random.Random(f'{seed}/{index}/kill').choice(sorted(self.site.machines))}")
        for node in sorted(self.site.machines):
            self.play(f"kill node={node}")


def play(given: argparse.Namespace, seed: int, deadline: float, steps: collections.Counter[str]) -> Failure | None:
    sequence = Sequence(given.program, given.previous, given.patience, given.verbose)
    failure = None
    try:
        if given.replay:
            for line in given.replay.read_text().splitlines():
                if line := line.partition("#")[0].strip():
                    sequence.play(line)
        else:
            lines = Draw(sequence.operator, seed, set(given.without)).lines(given.steps)
            sequence.play_with_kills(itertools.takewhile(lambda _: not sequence.script or time.monotonic() < deadline, lines), seed)
    except Failure as found:
        failure = found
    finally:
        sequence.close(keep_files=failure is not None)
    lines = [line for line in sequence.script if not line.startswith(" ")]
    steps.update(step.split()[0] for line in lines for step in line.split("&"))
    name = given.replay or f"seed {seed}"
    if failure:
        report = [*sequence.script, "# FAILED: " + str(failure).replace("\n", "\n# ")]
        (script := sequence.site.directory / "script.txt").write_text("\n".join(report) + "\n")
        print(f"{name} failed:", *report, f"# Logs and data are in {script.parent}. Repeat with --replay {script}", sep="\n  ", flush=True)
    else:
        took_s = time.monotonic() - sequence.began
        print(f"{name}: {len(lines)} lines, {len(sequence.workload.acknowledged)} commands, {took_s:.0f} s", flush=True)
    return failure


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./mill procedures", description=__doc__)
    parser.add_argument("--minutes", type=float, help="play one seed after the other for this long; without it, play one")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="the first seed; a new one by default")
    parser.add_argument("--steps", type=int, default=10, help="drawn lines in each sequence (10)")
    parser.add_argument("--program", type=executable, default=PROGRAM, help="the binary to test")
    parser.add_argument("--previous", type=executable, help="the binary to upgrade from; millrace_previous beside the program by default")
    parser.add_argument("--without", action="append", default=[], choices=NAMES, metavar="STEP", help="never draw: " + ", ".join(NAMES))
    parser.add_argument("--replay", type=pathlib.Path, metavar="FILE", help="play a script instead of a seed")
    parser.add_argument("--patience", type=float, default=PATIENCE_S, metavar="SECONDS", help="how long a check waits (120)")
    parser.add_argument("--keep-going", action="store_true", help="continue after a failure, and list the failures by kind")
    parser.add_argument("--verbose", action="store_true", help="print each step as it starts")
    given = parser.parse_args()
    with contextlib.suppress(argparse.ArgumentTypeError):
        given.previous = given.previous or executable(str(pathlib.Path(given.program).with_name("millrace_previous")))
    return given


def executable(path: str) -> str:
    if not os.path.isfile(path) or not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{path} is not an executable file")
    return os.path.abspath(path)


def main() -> int:
    given = arguments()
    if not given.previous:
        print("No upgrades are drawn, because there is no --previous binary.")
    deadline = time.monotonic() + 60 * given.minutes if given.minutes else float("inf")
    steps: collections.Counter[str] = collections.Counter()
    failures = collections.defaultdict(list)
    for seed in itertools.count(given.seed):
        if failure := play(given, seed, deadline, steps):
            failures[failure.kind].append(seed)
        if not given.minutes or time.monotonic() > deadline or (failures and not given.keep_going):
            break
    print("Played:", ", ".join(f"{count} {name}" for name, count in steps.most_common()))
    for kind, seeds in failures.items():
        print(f"FAILED: {kind}" + ("" if given.replay else f" (seeds {', '.join(map(str, seeds))})"))
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
