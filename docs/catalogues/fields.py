"""Tables of fields, from the JSON Schemas of an API document."""

from .markdown import blocks, code_list, prose, sentence, table_without_empty_columns
from .sources import Declaration, Json, declarations, referenced_name

VALUE_TYPES = {"Decimal": "decimal", "DecimalString": "decimal", "Time": "time", "Hash": "hash"}
PLAIN_TYPES = {"string": "text"}
UNDECLARED = Declaration("", {}, {}, {})  # for an object of the API that no .fbs file has


def value_of(field: Json) -> Json:
    """A field's schema without the `allOf` that separates its type from its annotations."""
    return {**field.get("allOf", [{}])[0], **field}


class FieldTables:
    """The field tables of one page. It collects the objects that they mention, so that the page can describe each once."""

    def __init__(self, schemas: Json, *, is_input: bool) -> None:
        self.schemas = schemas
        self.is_input = is_input  # in an output, `required` and the size limits would mislead
        self.mentioned: list[str] = []

    def of(self, name: str) -> str:
        schema, declared = self.schemas[name], declarations().get(name, UNDECLARED)
        rows: list[tuple[str, ...]] = []
        for field, described in schema["properties"].items():
            value = value_of(described)
            meaning = prose(declared.members.get(field, "") or str(value.get("description", "")))
            if rows and meaning.startswith("Likewise"):
                meaning = meaning.replace("Likewise", f"As for {rows[-1][0]}")
            default = f", by default `{declared.defaults[field]}`" if self.is_input and field in declared.defaults else ""
            required = "yes" if self.is_input and field in schema.get("required", []) else ""
            rows.append((f"`{field}`", self.type_of(value) + default, required, meaning))
        return table_without_empty_columns(("Field", "Type", "Required", "Meaning"), rows) if rows else "It has no fields."

    def objects(self) -> str:
        """The section on the mentioned objects. Call it after the page's other tables."""
        sections = {}
        for name in self.mentioned:  # grows while nested objects are found
            comment = declarations().get(name, UNDECLARED).comment
            sections[name] = blocks(f"### {name}", sentence(comment or self.schemas[name].get("description", "")), self.of(name))
        return blocks("## Objects", *(sections[name] for name in sorted(sections))) if sections else ""

    def type_of(self, value: Json) -> str:
        if value.get("type") == "array":
            count = f", at most {value['maxItems']:,} items" if self.is_input and "maxItems" in value else ""
            return f"list of {self.type_of(value['items'])}{count}"
        if "anyOf" in value:
            return f"{self.type_of(value['anyOf'][0])}, or a list"
        if "enum" in value:
            return "one of " + code_list(value["enum"])
        if "oneOf" in value:
            choices = [choice for one in value["oneOf"] for choice in one["properties"].items()]
            return "object with one of " + ", ".join(f"`{key}`: {self.type_of(schema)}" for key, schema in choices)
        if "x-reference" in value:
            return f"id of a `{value['x-reference']}`"
        name = referenced_name(value)
        if name and name not in VALUE_TYPES:
            if name not in self.mentioned:
                self.mentioned.append(name)
            return f"[{name}](#{name.replace('.', '').lower()})"
        return (VALUE_TYPES[name] if name else PLAIN_TYPES.get(value["type"], str(value["type"]))) + self.bounds_of(value)

    def bounds_of(self, value: Json) -> str:
        forms = {"maxLength": " ({:,})", "minimum": " ≥ {}", "x-minimum": " ≥ {}"}
        forms |= {"exclusiveMinimum": " > {}", "x-exclusive-minimum": " > {}"}
        return "".join(form.format(value[key]) for key, form in forms.items() if self.is_input and key in value)
