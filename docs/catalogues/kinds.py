"""kinds.md and kinds/<kind>.md: each kind's states, commands and rejections."""

import re
from collections.abc import Iterator

from .fields import FieldTables, value_of
from .markdown import blocks, code_list, prose, sentence, table, table_without_empty_columns
from .sources import Json, KindSchema, api_document, declarations, kind_schemas, operations, referenced_name

DOMAINS = {
    "production": "Production",
    "inventory": "Inventory",
    "quality": "Quality",
    "logistics": "Logistics",
    "maintenance": "Maintenance",
    "masterdata": "Master data",
    "platform": "Platform",
    "system": "Cluster",
}

# A page starts with the comment at the top of the kind's schema, unless that comment needs knowledge of the source.
INTRODUCTIONS = {
    "branch": "The acknowledged commands that a plant lost in a failover, as a returning node still has them. "
    "The id is the generation that accepted them. Nothing is replayed automatically: an operator sends each command again or gives it up.",
    "erp_migration": "A plant's migration from one ERP to the next. Postings go to both, and their responses and stock are compared "
    "before the plant cuts over. Each plant has one, with the id `erp`.",
    "failover": "The record of a plant's failover: who ordered it, and from which journal entry the plant continued. "
    "The id is the plant's name, and the actor lives in the system group.",
    "hold": "The process that takes a hold from the lots on which it was placed to all their descendants and to the external systems. "
    "Its id is the hold's id. Each plant that the hold reaches has a process with that id, which informs that plant's systems.",
    "node": "A node of the cluster, with its addresses and its key. It lives in the system group. "
    "Operators add, drain, resume and remove nodes.",
    "order": "A production, process or rework order, with its plan and the MES's reports. "
    "As in SAP, an order has several statuses at once: `life`, `confirmation`, `delivery` and `dispatch`.",
    "ownership": "A plant's delegations, which let one system act for another for a limited time. It also records attempts without one. "
    "Each plant has one, with the id `plant`.",
    "placement": "The nodes that host a plant's replicas. A move names other nodes, and the plant's leader goes there step by step. "
    "The id is the plant's name, and the actor lives in the system group.",
    "production_confirmation": "The process that posts an order's reports in the ERP, one by one, in the order of their acceptance. "
    "A report that Millrace has accepted is not posted until the ERP has confirmed it.",
    "service_level": "A business service level of a plant, such as the time from one event to another. "
    "It is measured from the event stream, and its burn-rate alerts are events of this actor.",
    "supplier": "A supplier, with its status and its quality events. The master is in the plant `enterprise`. Each plant has a "
    "versioned copy under the same id, which its checks use and which knows every lot that the plant received from the supplier.",
    "upgrade": "The cluster's feature level, and the levels that its nodes support. The system group has one, with the id `cluster`.",
}

INDEX = """# Kinds

Every order, lot or hold is an actor of one [kind](../concepts.md). A kind's page lists its states, the commands that external systems
and operators may send, and its rejections. The [HTTP API](http-api.md) explains how to send a command.

- **Sent by** names the systems that own the command. `ops` stands for the operators.
- A **fact** reports something that has already happened. If it cannot be posted yet, it is parked as an exception.
- A command that **can create the actor** may be the first one for its id.
- A **signed** command needs the field `signature`.
- `text (80)` is a string of at most 80 bytes. A `decimal` is exact, with up to six fractional digits, and is sent as a string or a number.
  A `time` is in RFC 3339 format.
"""


def introduction(kind: KindSchema) -> str:
    return prose(INTRODUCTIONS.get(kind.name, kind.comment))


def states(kind: KindSchema, schemas: Json) -> str:
    name, rows = kind.namespace + "State", []
    state = declarations()[name]
    for field, described in schemas[name]["properties"].items():
        if values := value_of(described).get("enum"):
            type_name = state.types[field]
            enum = declarations()[type_name.removeprefix("millrace.") if "." in type_name else kind.namespace + type_name]
            notes = [sentence(state.members[field]), sentence(enum.comment)]
            notes += [f"`{value}`: {sentence(comment)}" for value, comment in enum.members.items() if comment]
            rows.append((f"`{field}`", code_list(values), " ".join(filter(None, notes))))
    return blocks("## States", table_without_empty_columns(("Field", "Values", "Meaning"), rows)) if rows else ""


def command_name(command: Json) -> str:
    return str(command["path"]).rpartition("/")[2]


def command_section(command: Json, fields: FieldTables) -> str:
    request = referenced_name(command["requestBody"]["content"]["application/json"]["schema"])
    description = fields.schemas[request].get("description", "").strip()
    if not description:
        raise SystemExit(
            f"The command {command['operationId']} has no description. Add a /// comment above its table in schemas/, and build again."
        )
    owners = "any system" if command["x-owner"] == "any" else code_list(command["x-owner"].split(", "))
    marks = {"x-fact": "It is a fact.", "x-creates": "It can create the actor.", "x-signed": "It is signed."}
    marks["deprecated"] = "It is deprecated."
    return blocks(
        f"### {command_name(command)}",
        sentence(description),
        " ".join([f"Sent by {owners}.", *(text for mark, text in marks.items() if command.get(mark))]),
        fields.of(request),
    )


def rejections(kind: KindSchema) -> str:
    refusal = declarations().get(kind.namespace + "Refusal")
    if refusal is None:
        return ""
    return blocks(
        "## Rejections",
        "A rejected command has status 409, and a parked fact 202. The [platform's errors](../errors.md) apply too.",
        table(("Code", "Meaning"), [(f"`{kind.name}.{code}`", prose(meaning)) for code, meaning in refusal.members.items()]),
    )


def kind_page(kind: KindSchema, own: list[Json]) -> str:
    schemas = api_document("openapi")["components"]["schemas"]
    fields = FieldTables(schemas, is_input=True)
    actor = next(one["path"] for one in own if one["operationId"] == f"{kind.name}.get")
    commands = [one for one in own if "x-owner" in one]
    rows = [one["path"].rpartition("/")[2] for one in own if one["operationId"].startswith(f"{kind.name}.rows.")]
    rows_path = f"/v1/plants/{{plant}}/{kind.collection}/{{id}}/{{rows}}"
    routes = [
        f"- Read one with `GET {actor}`.",
        f"- Send a command with `POST {actor}/{{command}}`." if commands else "- It takes no commands from clients.",
        f"- List its child rows with `GET {rows_path}`: {code_list(rows)}." if rows else "",
    ]
    links = ", ".join(f"[{name}](#{name})" for name in map(command_name, commands))
    return blocks(
        f"# Kind `{kind.name}`",
        introduction(kind),
        "\n".join(filter(None, routes)),
        "[Kinds](../kinds.md) explains the notation.",
        states(kind, schemas),
        blocks("## Commands", links, *(command_section(command, fields) for command in commands)) if commands else "",
        fields.objects(),
        rejections(kind),
    )


def index(kinds: list[KindSchema]) -> str:
    sections = []
    for domain in dict.fromkeys([*DOMAINS, *(kind.domain for kind in kinds)]):
        rows = [
            (f"[{kind.name}](kinds/{kind.name}.md)", f"`{kind.collection}`", re.split(r"(?<=\.) (?=[A-Z`])", introduction(kind))[0])
            for kind in kinds
            if kind.domain == domain
        ]
        sections += [f"## {DOMAINS.get(domain, domain)}", table(("Kind", "Collection", "Meaning"), rows)]
    return blocks(INDEX, *sections)


def pages() -> Iterator[tuple[str, str]]:
    kinds, everything = kind_schemas(), operations()
    yield "kinds.md", index(kinds)
    for kind in kinds:
        yield f"kinds/{kind.name}.md", kind_page(kind, [one for one in everything if one["operationId"].startswith(f"{kind.name}.")])
