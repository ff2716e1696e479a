"""cli.md: every command's help text."""

import re
from collections.abc import Iterator

from millrace_cluster import run

from .markdown import table

# Help texts of the options that the page describes once. An option with any other text keeps its row.
COMMON_OPTIONS = {
    ("--url", "nodes to try in turn, comma-separated; else MILLRACE_URL"): "`--url`",
    ("--timeout", "seconds to keep trying a request"): "`--timeout`",
    ("--token", "TOKEN or SYSTEM=TOKEN (repeatable); else MILLRACE_TOKEN"): "`--token`",
    ("-o", "output format"): "`-o`",
    ("-o,--output", "output format"): "`-o,--output`",
}
HELP_COLUMN = 30  # where --help starts an option's text


def help_sections(*command: str) -> Iterator[str]:
    text = run(*command, "--help").stdout
    subcommands = re.findall(r"^  ([a-z][\w-]*)", text.partition("\nSubcommands:")[2], re.M)
    if not subcommands:
        description = text.partition("Usage:")[0].strip()
        options = re.findall(r"^  (?!-h,)(\S+)(?:.*\n {8,}|.*?  +)(\S.*)$|^(  (?!-h,)\S.*)", text, re.M)
        # `line` is an option that leaves only one space before its text, or has no text.
        named = [(re.split("[{=]", name or line.split()[0])[0], meaning or line[HELP_COLUMN:]) for name, meaning, line in options]
        rows = [(f"`{name}`", meaning) for name, meaning in named if (name, meaning) not in COMMON_OPTIONS]
        common = ", ".join(COMMON_OPTIONS[option] for option in named if option in COMMON_OPTIONS)
        yield (
            f"## {' '.join(command)}\n\n{description}\n"
            + ("\n" + table(("Option", "Meaning"), rows) if rows else "")
            + (f"\nCommon options: {common}.\n" if common else "")
        )
    for name in subcommands:
        yield from help_sections(*command, name)


def cli() -> str:
    return (
        "# Command line\n\nExit codes of `millrace`: 0 success; 1 the operation failed or found a problem;"
        " 2 wrong options or configuration;\n3 the outcome of a request is unknown, a port, directory or peer is unusable,"
        " or the cluster's feature level"
        " is too new; 70 a storage failure.\n\n## Common options\n\n"
        "Each command lists the ones that it takes. Its `--help` lists the output formats.\n\n"
        + "\n".join([table(("Option", "Meaning"), [(label, meaning) for (_, meaning), label in COMMON_OPTIONS.items()]), *help_sections()])
    )
