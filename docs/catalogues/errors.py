"""errors.md: every error code."""

import re

from millrace_cluster import ROOT

from .markdown import table


def errors() -> str:
    entry = re.compile(r'\{\d+,\s*"([^"]+)",\s*([\w:]+),\s*((?:"[^"]*"\s*)+)\}')

    def entries(pattern: str) -> list[tuple[str, str, str]]:
        found = [match for path in sorted(ROOT.glob(pattern)) for match in entry.findall(path.read_text(encoding="utf-8"))]
        return [(f"`{code}`", status, "".join(re.findall(r'"([^"]*)"', title))) for code, status, title in found]

    refusals = [
        (f"`{path.stem}.{name}`", " ".join(title.replace("///", "").split()))
        for path in sorted(ROOT.glob("schemas/*/*.fbs"))
        for body in re.findall(r"^enum Refusal\b.*?^\}", path.read_text(encoding="utf-8"), re.M | re.S)
        for title, name in re.findall(r"((?: *///.*\n)+) *(\w+) *=", body)
    ]
    return (
        "# Error codes\n\nCodes are stable. The `detail` of an error describes the single case.\n\n## Platform\n\n"
        + table(("Code", "HTTP status", "Meaning"), entries("schemas/errors.hpp"))
        + "\n## Command line and connectors\n\n"
        + table(("Code", "Meaning"), [(code, title) for code, _, title in entries("nodes/**/*_errors.hpp")])
        + "\n## Kinds\n\nA rejected command has status 409, a parked fact 202.\n\n"
        + table(("Code", "Meaning"), refusals)
    )
