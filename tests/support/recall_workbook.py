"""Reads the workbook of a recall with openpyxl."""

import json
import pathlib
import subprocess
from typing import Any

READER = """
import json, sys, openpyxl
print(json.dumps(list(openpyxl.load_workbook(sys.argv[1])["Records"].values), default=lambda at: at.strftime("%Y-%m-%d")))
"""


def records(path: pathlib.Path) -> list[dict[str, Any]]:
    """The rows of the sheet `Records`, with times as days."""
    head, *rows = json.loads(subprocess.check_output(["/usr/bin/python3", "-c", READER, path]))  # Debian's, which has the module
    return [dict(zip(head, row)) for row in rows]
