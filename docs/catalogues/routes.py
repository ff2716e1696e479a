"""routes.md: every HTTP route with the right that it needs."""

from .markdown import blocks, prose, table
from .sources import Json, kind_schemas, operations

HEAD = ("Method", "Path", "Summary", "Right")
RIGHTS = {
    "open": "Anyone, without a token",
    "read": "Any client",
    "write": "A client that is not read-only",
    "operator_read": "A client with the `ops` system",
    "operator_write": "A client with the `ops` system that is not read-only",
}
HEADINGS = {"system": "Cluster", "masterdata": "Master data"}

# By the part of an operation's id that follows the kind.
KIND_ROUTES = {
    "list-everywhere": ("GET", "/v1/{collection}", "List the actors of all plants"),
    "list": ("GET", "/v1/plants/{plant}/{collection}", "List the actors of one plant"),
    "get": ("GET", "/v1/plants/{plant}/{collection}/{id}", "Read an actor's state or history"),
    "rows": ("GET", "/v1/plants/{plant}/{collection}/{id}/{rows}", "List an actor's child rows"),
    "command": ("POST", "/v1/plants/{plant}/{collection}/{id}/{command}", "Send a command as one of the systems that own it"),
}


def rights_of_pattern(pattern: str, of_kinds: list[Json]) -> str:
    """The right that most kinds need, and then the exceptions."""
    kinds_by_right: dict[str, set[str]] = {}
    for one in of_kinds:
        kind, part = one["operationId"].split(".")[:2]
        if pattern == ("command" if "x-owner" in one else part):
            kinds_by_right.setdefault(one["x-access"], set()).add(kind)
    usual, *others = sorted(kinds_by_right, key=lambda right: -len(kinds_by_right[right]))
    exceptions = [f"`{right}` for " + ", ".join(sorted(kinds_by_right[right])) for right in others]
    return "; ".join([f"`{usual}`", *exceptions])


def row(operation: Json) -> tuple[str, ...]:
    sunset = f", and may be removed on {operation['x-sunset']}" if "x-sunset" in operation else ""
    summary = prose(operation["summary"]) + (f". Deprecated{sunset}" if operation.get("deprecated") else "")
    return operation["method"], f"`{operation['path']}`", summary, f"`{operation['x-access']}`"


def routes() -> str:
    prefixes = tuple(f"{kind.name}." for kind in kind_schemas())
    of_kinds = [one for one in operations() if one["operationId"].startswith(prefixes)]
    others = [one for one in operations() if not one["operationId"].startswith(prefixes)]
    patterns = [(method, f"`{path}`", text, rights_of_pattern(name, of_kinds)) for name, (method, path, text) in KIND_ROUTES.items()]
    sections = []
    for tag in sorted({one["tags"][0] for one in others}, key=lambda tag: HEADINGS.get(tag, tag).lower()):
        sections += [f"## {HEADINGS.get(tag, tag.capitalize())}", table(HEAD, [row(one) for one in others if one["tags"][0] == tag])]
    return blocks(
        "# HTTP routes",
        "The [HTTP API](http-api.md) explains the conventions. `/openapi.json` has each route's parameters and responses.",
        table(("Right", "Caller"), [(f"`{right}`", caller) for right, caller in RIGHTS.items()]),
        "## Every kind",
        "[Kinds](kinds.md) lists the collections, with their commands and child rows. A plant's own actor is at `/v1/plants/{plant}`.",
        table(HEAD, patterns),
        *sections,
    )
