import { useId, useState } from "preact/hooks";
import { label } from "../lib/format";
import { isFields } from "../lib/util";
import { type Schema, isJson } from "./schema";

interface Props {
  schema: Schema;
  draft: unknown;
  onChange: (draft: unknown) => void;
  required?: boolean;
}

type Named = Props & { name: string };
const UNFOLDED_MAX = 6;
const INPUT_TYPES = ["password", "datetime-local"];

/** In a long form, the optional fields without a value are folded away. */
export function ObjectFields({ schema, draft, onChange, required, unfolded }: Props & { unfolded?: boolean }) {
  const values = isFields(draft) ? draft : {};
  const fields = Object.entries(schema.properties ?? {});
  const [folded] = useState(() => {
    const rest = fields.map(([name]) => name).filter((name) => !schema.required?.includes(name) && !(name in values));
    return !unfolded && fields.length > UNFOLDED_MAX && rest.length < fields.length ? rest : [];
  });
  const render = ([name, field]: [string, Schema]) => (
    <Field
      key={name}
      name={field.title ?? label(name)}
      schema={field}
      draft={values[name]}
      required={required && schema.required?.includes(name)}
      onChange={(value) => onChange({ ...values, [name]: value })}
    />
  );
  return (
    <div class="fields">
      {fields.filter(([name]) => !folded.includes(name)).map(render)}
      {folded.length > 0 && (
        <details class="wide">
          <summary>More fields</summary>
          <div class="fields">{fields.filter(([name]) => folded.includes(name)).map(render)}</div>
        </details>
      )}
    </div>
  );
}

function Field(props: Named) {
  const { items, properties } = props.schema;
  if (!items && !properties) return <Input {...props} />;
  const Group = properties ? ObjectFields : items?.enum ? Choices : List;
  return (
    <fieldset class="wide">
      <legend>{props.name}</legend>
      <Group {...props} />
    </fieldset>
  );
}

function Choices({ schema, draft = [], onChange }: Props) {
  const chosen = draft as string[];
  const toggle = (choice: string) =>
    onChange(chosen.includes(choice) ? chosen.filter((one) => one !== choice) : [...chosen, choice]);
  return (
    <div class="row">
      {schema.items?.enum?.map(String).map((choice, at) => (
        <label key={choice} class="check">
          <input type="checkbox" checked={chosen.includes(choice)} onChange={() => toggle(choice)} />
          {schema.items?.labels?.[at] ?? label(choice)}
        </label>
      ))}
    </div>
  );
}

function List({ name, schema, draft = [], onChange }: Named) {
  const items = draft as unknown[];
  return (
    <>
      {items.map((item, at) => (
        <div key={at} class="list-item">
          <Field
            name={`${name} ${at + 1}`}
            schema={schema.items!}
            draft={item}
            required
            onChange={(value) => onChange(items.with(at, value))}
          />
          <button type="button" onClick={() => onChange(items.toSpliced(at, 1))}>
            Remove
          </button>
        </div>
      ))}
      <button type="button" aria-label={`Add to ${name}`} onClick={() => onChange([...items, undefined])}>
        Add
      </button>
    </>
  );
}

function Input({ name, schema, draft = "", required, onChange }: Named) {
  const id = useId();
  const hint = schema.format === "date-time" ? "Such as 2027-03-01T14:00:00+01:00" : schema.description;
  const choices = schema.type === "boolean" ? ["true", "false"] : schema.enum?.map(String);
  const multiline = isJson(schema) || schema.format === "multiline";
  const control = {
    id,
    required,
    value: draft as string,
    "aria-describedby": hint && `${id}-hint`,
    onInput: (event: Event) => onChange((event.target as HTMLInputElement).value),
  };
  return (
    <div class={multiline || name === "Reason" ? "field wide" : "field"}>
      <label for={id} class={required ? "required" : ""}>
        {name}
      </label>
      {choices && (
        <select {...control}>
          <option value="">Not set</option>
          {choices.map((choice) => (
            <option key={choice} value={choice}>
              {label(choice)}
            </option>
          ))}
        </select>
      )}
      {!choices &&
        (multiline ? (
          <textarea {...control} rows={10} spellcheck={false} />
        ) : (
          <input {...control} type={INPUT_TYPES.find((type) => type === schema.format) ?? "text"} autocomplete="off" />
        ))}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}
