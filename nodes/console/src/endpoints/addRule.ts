// Adds an inbound rule from lists: first the command, then the sample's value for each of its fields.
import { type Command, loadKind } from "../api/catalog";
import { get } from "../api/client";
import { type Form, openForm } from "../forms/FormDialog";
import { type Schema, TEXT, object } from "../forms/schema";
import { readable } from "../lib/json";
import { type Fields, isFields } from "../lib/util";
import { kindLabel } from "../ui/values";

interface Editing {
  system: string;
  mapping: string;
  sample: string;
  onChange: (mapping: string) => void;
}

function pointersIn(value: unknown, above = ""): string[] {
  if (Array.isArray(value)) return above ? [] : pointersIn(value[0]);
  if (!isFields(value)) return [above];
  return Object.entries(value).flatMap(([key, one]) =>
    pointersIn(one, `${above}/${key.replaceAll("~", "~0").replaceAll("/", "~1")}`),
  );
}

/** Of a JSON record, or of the header of a table. */
function samplePointers(sample: string) {
  try {
    return pointersIn(JSON.parse(sample));
  } catch {
    return sample.trimStart().startsWith("<")
      ? []
      : sample
          .split("\n")[0]!
          .split(/[,;\t]/)
          .flatMap((name) => (name.trim() ? [`/${name.trim()}`] : []));
  }
}

function withRule(mapping: string, rule: Fields) {
  const file = JSON.parse(mapping) as { inbound?: { rules?: Fields[] } };
  file.inbound = { ...file.inbound, rules: [...(file.inbound?.rules ?? []), rule] };
  return readable(JSON.stringify(file));
}

function fieldsForm(kind: string, { name, schema }: Command, { mapping, sample, onChange }: Editing): Form {
  const pointers = samplePointers(sample);
  const choice: Schema = pointers.length ? { ...TEXT, enum: pointers, labels: pointers } : TEXT;
  const names = Object.entries(schema.properties ?? {}).flatMap(([field, { properties, items }]) =>
    properties || items?.properties ? [] : [field],
  );
  const sameName = (field: string) => pointers.find((one) => one.toLowerCase().endsWith(`/${field}`));
  const of = (required: boolean) =>
    Object.fromEntries(
      names.filter((field) => !!schema.required?.includes(field) === required).map((field) => [field, choice]),
    );
  return {
    title: `${kindLabel(kind)}: ${name}`,
    verb: "Add rule",
    intro: `Choose where the record has each value.${pointers.length ? "" : " Without a sample, type pointers such as /order."}`,
    schema: object(
      { $id: { ...choice, title: `Number of the ${kindLabel(kind).toLowerCase()}` }, ...of(true) },
      of(false),
    ),
    initial: {
      $id: sameName(kind === "batch" ? "lot" : kind),
      ...Object.fromEntries(names.map((field) => [field, sameName(field)])),
    },
    submit({ $id, ...fields }) {
      const body = Object.entries(fields).map(
        ([field, $from]) => [field, { $from, ...(!schema.required?.includes(field) && { optional: true }) }] as const,
      );
      onChange(
        withRule(mapping, {
          commands: [{ kind, id: `{${$id as string}}`, command: name, body: Object.fromEntries(body) }],
        }),
      );
      return Promise.resolve("The rule is added at the end. Give it a `when` if it is only for some records.");
    },
  };
}

export async function ruleForm(editing: Editing): Promise<Form> {
  // The editor may show a delivery, whose fields no inbound record has.
  const { envelopes = [], record } = await get("/v1/mappings/new", { system: editing.system, direction: "both" });
  if (envelopes.some(({ type }) => editing.sample.includes(`"${String(type)}"`)))
    editing = { ...editing, sample: JSON.stringify(record ?? {}) };
  const kinds = await Promise.all(
    (await get("/v1/schemas")).items
      .filter(({ domain }) => !["system", "platform"].includes(domain))
      .map(({ kind }) => loadKind(kind)),
  );
  const all = kinds.flatMap(({ kind, commands }) =>
    commands
      .filter(({ owners }) => !owners.length || owners.includes(editing.system))
      .map((command) => ({ kind, command, text: `${kindLabel(kind)}: ${command.name}` })),
  );
  const texts = all.map(({ text }) => text).sort();
  return {
    title: "Add a rule",
    verb: "Next",
    intro: "These are the commands that this system may send.",
    schema: object({ command: { ...TEXT, enum: texts, labels: texts } }),
    submit(fields) {
      const { kind, command } = all.find(({ text }) => text === fields.command)!;
      openForm.set(fieldsForm(kind, command, editing));
      return Promise.resolve("");
    },
  };
}
