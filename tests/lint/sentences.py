#!/usr/bin/env python3
"""No decision may depend on the wording of a sentence, because a rewording would silently change it.

Finds searches for a literal of several words. Use a code or a field instead. If the words are a stored or released format,
give them one constant for their writer and one parser.
"""

import re
import sys

from tree import tracked

SEARCH = re.compile(r'\.(?:starts_with|ends_with|r?find|contains|startsWith|endsWith)\(\s*"(?P<words>[^"]*)"'
                    r'|/\^\(?(?P<start>[a-z]+ [a-z]+)')
WORDS = re.compile(r"[A-Za-z]{2,} +\(?[A-Za-z]{2,}")
PARSERS = {
    "nodes/client/api_session.cpp": "libcurl's messages",
    "nodes/adapters/exchange/verdicts.cpp": "other systems' error texts",
    "nodes/adapters/exchange/web_page.hpp": "the start of an HTML page",
    "nodes/adapters/ftp/ftp_transport.cpp": "FTP servers' replies for an empty folder",
    "nodes/adapters/sftp/sftp_transport.cpp": "libcurl's messages",
    "nodes/adapters/sql/database.hpp": "libpq's messages",
    "nodes/adapters/tryton/session.cpp": "Tryton's message for a deleted record",
    "nodes/gateway/domain/read_group.cpp": "the errors of released nodes",
    "schemas/splitgen.cpp": "generated C++",
}


def main() -> None:
    findings = []
    for path in tracked():
        if path.parts[0] not in ("actors", "cluster", "nodes", "schemas") or path.suffix not in (".cpp", ".hpp", ".ts", ".tsx"):
            continue
        text = path.read_text(encoding="utf-8")
        found = [one for one in SEARCH.finditer(text) if WORDS.search(one["words"] or one["start"] or "")]
        if str(path) in PARSERS:
            findings += [] if found else [f"{path}: is listed as a parser, but searches for no sentence"]
            continue
        for one in found:
            line = text.count("\n", 0, one.start()) + 1
            findings.append(f"{path}:{line}: decides by the words of a sentence; use a code or a field")
    print("\n".join(findings), end="\n" if findings else "")
    sys.exit(1 if findings else 0)


if __name__ == "__main__":
    main()
