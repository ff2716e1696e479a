"""Markdown that several pages share."""

import re
from collections.abc import Iterable, Sequence


def table(head: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    lines = [head, ["---" for _ in head], *rows]
    return "".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |\n" for line in lines)


def table_without_empty_columns(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    used = [column for column in range(len(head)) if any(row[column] for row in rows)]
    return table([head[column] for column in used], [[row[column] for column in used] for row in rows])


def code_list(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def prose(comment: str) -> str:
    """A source comment as Markdown. Outside backticks, `<id>` would be read as HTML, and `~` or `*` as emphasis."""
    parts = " ".join(comment.split()).split("`")
    parts[::2] = [part.replace("<", "&lt;").replace("~", "\\~").replace("*", "\\*") for part in parts[::2]]
    text = "`".join(parts).rstrip(",")
    return text[0].upper() + text[1:] if re.match(r"[a-z']+[,;.]?( |$)", text) else text


def sentence(comment: str) -> str:
    text = prose(comment)
    return text + "." if text and not text.endswith((".", "?")) else text


def blocks(*parts: str) -> str:
    """Headings, paragraphs and tables with a blank line between them. Empty parts are left out."""
    return "\n\n".join(part.strip("\n") for part in parts if part) + "\n"
