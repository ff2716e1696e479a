"""What the pages are made from: the program's output, its API documents and the comments in the schemas."""

import dataclasses
import functools
import json
import re
import sys
from typing import Any

from millrace_cluster import ROOT, run

Json = dict[str, Any]


def output_of(*arguments: str) -> str:
    done = run(*arguments)
    if done.returncode != 0:
        sys.exit(f"millrace {' '.join(arguments)} failed: {done.stderr}")
    return done.stdout


def source_text(path: str) -> str:
    if not (ROOT / path).is_file():
        sys.exit(f"{path} does not exist; correct its name in docs/catalogues")
    return (ROOT / path).read_text(encoding="utf-8")


@functools.cache
def api_document(name: str) -> Json:
    document: Json = json.loads(output_of("api", name))
    return document


def operations() -> list[Json]:
    """The OpenAPI operations, each with its `method` and `path`."""
    paths = api_document("openapi")["paths"]
    return [{"method": method.upper(), "path": path, **one} for path, methods in paths.items() for method, one in methods.items()]


def referenced_name(schema: Json) -> str:
    return str(schema.get("$ref", "")).rpartition("/")[2]


@dataclasses.dataclass(frozen=True)
class Declaration:
    """A table or enum of a .fbs file. The API documents lack the `//` comments behind fields, and all comments of enums."""

    comment: str
    members: dict[str, str]  # the comment of each field or value
    types: dict[str, str]  # the type of each field, as written
    defaults: dict[str, str]  # of the fields that declare one


@dataclasses.dataclass(frozen=True)
class KindSchema:
    name: str
    namespace: str
    collection: str
    domain: str
    comment: str  # at the top of the file


def member_comments(body: str) -> dict[str, str]:
    """The `///` lines above a member belong to it, and so does the `//` comment behind it with its continuation lines."""
    comments: dict[str, str] = {}
    above, last = "", ""
    for line in body.splitlines():
        code, _, comment = line.partition("//")
        names = re.findall(r"(\w+)(?::[\w.[\]]+(?: *=)?| *=)", re.sub(r"\(.*?\)", "", code))
        for last in names:
            comments[last], above = above, ""
        if comment.startswith("/"):
            above += comment[1:]
        elif last and (names or len(code) > len("  ")):
            comments[last] += comment
    return comments


@functools.cache
def schema_files() -> dict[str, str]:
    """The text of each schema by its namespace, with a dot: `batch.`. That of common.fbs is empty."""
    paths = sorted(path for path in ROOT.glob("schemas/**/*.fbs") if path.parent.name != "engine")
    texts = [path.read_text(encoding="utf-8") for path in paths]
    return {f"{name}.".lstrip("."): text for text in texts for name in re.findall(r"^namespace millrace([\w.]*);", text, re.M)}


@functools.cache
def declarations() -> dict[str, Declaration]:
    """By the name that the API documents use, such as `batch.Receive`."""
    pattern = re.compile(r"^((?:///.*\n)*)(?:table|enum) (\w+)[^{]*\{((?://.*\n|[^}])*)\}", re.M)
    return {
        namespace + name: Declaration(
            comment=comment.replace("///", ""),
            members=member_comments(body),
            types=dict(re.findall(r"(\w+):([\w.]+)[ ;]", body)),
            defaults=dict(re.findall(r"(\w+):[\w.]+ = (?!null\b)([\w.-]+)", body)),
        )
        for namespace, text in schema_files().items()
        for comment, name, body in pattern.findall(text)
    }


def kind_schemas() -> list[KindSchema]:
    found = []
    for namespace, text in schema_files().items():
        for attributes in re.findall(r"^table State \((.*?)\)", text, re.M | re.S):
            values = dict(re.findall(r'(\w+):"(.*?)"', attributes))
            comment = re.sub(r"^//", "", text.partition("\n\n")[0], flags=re.M)
            found.append(KindSchema(values["kind"], namespace, values["collection"], values["domain"], comment))
    return sorted(found, key=lambda kind: kind.name)
