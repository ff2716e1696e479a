"""findings.md: what `millrace cluster doctor` can report."""

import re
import sys

from .markdown import blocks, table
from .sources import source_text

TABLE = "nodes/health/finding_table.hpp"
ROW = re.compile(r'(?:// (.*)\n *)?\{"(\w+)",\s*"(\w+)",\s*severity::(\w+),\s*"(\w+)"\}')
SEVERITIES = {
    "fault": ("Faults", "Something does not work now, or would stop a plant at the next failure. The doctor exits with 1."),
    "warning": ("Warnings", "Everything works, but something needs attention soon. With only warnings, the doctor exits with 0."),
}


def findings() -> str:
    rows: dict[str, list[tuple[str, ...]]] = {severity: [] for severity in SEVERITIES}
    for meaning, code, check, severity, alert in ROW.findall(source_text(TABLE)):
        if not meaning:
            sys.exit(f"{TABLE}: {code} needs a one-line comment with its meaning above its row")
        rows[severity].append((f"`{code}`", f"`{check}`", meaning, f"[{alert}](../operations/runbooks.md#{alert.lower()})"))
    return blocks(
        "# Findings of the doctor",
        "`millrace cluster doctor` prints each finding with the next command to run; see [Troubleshoot](../operations/troubleshoot.md).\n"
        "Its JSON output has the `code` and the `check` below. Each runbook has the name of the finding's alert.",
        *(
            blocks(f"## {heading}", text, table(("Code", "Check", "Meaning", "Runbook"), rows[severity]))
            for severity, (heading, text) in SEVERITIES.items()
        ),
    )
