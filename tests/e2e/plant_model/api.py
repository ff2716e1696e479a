"""The commands and fields that a binary offers, from its OpenAPI document. A command is named like "batches/receive"."""

import datetime
import functools
import json
import subprocess

SIGNATURE = {"meaning": "approved", "reason": "plant model"}
TEXTS = """reason person text note description code defect_code scrap_reason equipment instrument carrier mes_id qms_id purchase_order
    reviewer root_cause origin source cause name action title""".split()
SCOPE_FIELDS = {("supplier-containments/place-hold", "equipment")}  # these select lots, so they are more than a text


def timestamp(seconds=0.0):
    moment = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
    return moment.strftime("%Y-%m-%dT%H:%M:%S.%fZ")


class Api:
    def __init__(self, document):
        self.schemas, self.commands, self.owners = document["components"]["schemas"], {}, {}
        for path, methods in document["paths"].items():
            parts = path.split("/")
            if "post" in methods and parts[3:4] == ["{plant}"] and parts[5:6] == ["{id}"] and len(parts) == 7:
                body = methods["post"].get("requestBody", {}).get("content", {}).get("application/json", {})
                self.commands[f"{parts[4]}/{parts[6]}"] = self.resolved(body.get("schema", {}))
                self.owners[f"{parts[4]}/{parts[6]}"] = methods["post"].get("x-owner", "").split(", ")

    def resolved(self, schema):
        """The object that a schema describes, or that its list contains."""
        while inner := self.schemas.get(schema.get("$ref", "").rpartition("/")[2]) or schema.get("items") or schema.get("allOf", [0])[0]:
            schema = inner
        return schema

    def has(self, command, field=None):
        return command in self.commands and (not field or field in self.fields(command))

    @functools.cache
    def fields(self, command):
        """Also those of nested objects, as in "lots.serials"."""

        def walk(schema):
            for name, inner in schema.get("properties", {}).items():
                yield name
                if name != "signature":
                    yield from (f"{name}.{deeper}" for deeper in walk(self.resolved(inner)))

        return set(walk(self.commands[command]))

    def completed(self, command, body, details):
        """The body without its empty fields, and with the texts that are required. `details` adds all texts and dates."""
        schema, extra = self.commands[command], {}
        for name in schema.get("properties", {}) if details else schema.get("required", ()):
            if (command, name) in SCOPE_FIELDS:
                continue
            if name in TEXTS and "enum" not in self.resolved(schema["properties"][name]):
                extra[name] = f"the {name}"
            elif name == "signature":
                extra[name] = SIGNATURE
            elif name in ("occurred_at", "started", "finished", "start", "due"):
                extra[name] = timestamp(86400 if name == "due" else 0)
            elif name == "posting_date":
                extra[name] = timestamp()[:10]
            elif name == "document":
                extra[name] = "DOC-1"
            elif name == "manual":
                extra[name] = True
        return without_empty(extra | body)


def without_empty(value):
    if isinstance(value, dict):
        return {name: without_empty(inner) for name, inner in value.items() if inner is not None and inner != []}
    return [without_empty(inner) for inner in value] if isinstance(value, list) else value


def fields_in(value):
    """The fields that a body sets, named as by `Api.fields`."""
    if isinstance(value, list):
        return {field for inner in value for field in fields_in(inner)}
    if not isinstance(value, dict):
        return set()
    return set(value) | {f"{name}.{field}" for name, inner in value.items() for field in fields_in(inner)}


@functools.cache
def api_of(program):
    return Api(json.loads(subprocess.run([program, "api", "openapi"], check=True, capture_output=True).stdout))
