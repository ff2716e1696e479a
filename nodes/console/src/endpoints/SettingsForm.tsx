// The fields come from the connector's own declaration, so a new connector needs no console code.
import { useId, useState } from "preact/hooks";
import { post } from "../api/client";
import { Action, OPS } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { label } from "../lib/format";
import { Prose } from "../ui/values";
import type { Connector, Setting } from "./draft";

/** Shown at once, besides the required settings and those with a value. */
const USUAL = [
  "url",
  "host",
  "port",
  "database",
  "username",
  "password",
  "token",
  "secret_headers",
  "allowed",
  "directory",
  "topics",
  "command_topic",
  "input_table",
  "output_table",
  "output_directory",
  "types",
  "after",
];

function secretForm({ name, help }: Setting, onStored: (secret: string) => void): Form {
  return {
    title: `Store a secret for ${label(name)}`,
    verb: "Store",
    intro: "The value reaches every node, encrypted, and is never shown again. A secret of the same name is replaced.",
    schema: object({ name: TEXT, value: { type: "string", format: "password", description: help } }),
    async submit({ name: secret, value }) {
      const { new_key, key_file } = await post("/v1/secrets/{name}", { name: String(secret) }, { value });
      onStored(String(secret));
      return new_key
        ? `Stored. A restore needs the key in ${key_file}, so keep a copy of it.`
        : "The secret is stored.";
    },
  };
}

function SettingField({
  setting,
  value,
  onChange,
}: {
  setting: Setting;
  value: string;
  onChange: (value: string) => void;
}) {
  const { name, type, required, secret, help } = setting;
  const id = useId();
  const choices = type === "boolean" ? ["true", "false"] : setting.choices;
  const isList = type === "list";
  const control = {
    id,
    value,
    placeholder: secret ? "Name of a secret" : isList ? "One value a line" : setting.default,
    "aria-describedby": `${id}-hint`,
    "aria-required": required,
    onInput: (event: Event) => onChange((event.target as HTMLInputElement).value),
  };
  const addSecret = (stored: string) => onChange(isList && value.trim() ? `${value.trim()}\n${stored}` : stored);
  return (
    <div class="field">
      <label for={id} class={required ? "required" : ""}>
        {label(name)}
      </label>
      <div class="with-button">
        {choices && !isList ? (
          <select {...control}>
            <option value="">{setting.default ? `Default (${setting.default})` : "Not set"}</option>
            {choices.map((choice) => (
              <option key={choice}>{choice}</option>
            ))}
          </select>
        ) : isList || type === "file" ? (
          <textarea {...control} rows={Math.min(value.split("\n").length, 12)} spellcheck={false} />
        ) : (
          <input
            {...control}
            autocomplete="off"
            spellcheck={false}
            inputMode={type === "integer" ? "numeric" : "text"}
          />
        )}
        {secret && (
          <Action owners={OPS} form={() => secretForm(setting, addSecret)}>
            New secret<span class="sr-only"> for {label(name)}</span>
          </Action>
        )}
      </div>
      <small id={`${id}-hint`}>
        <Prose text={help} />
      </small>
    </div>
  );
}

interface Props {
  connector: Connector;
  values: Record<string, string>;
  onChange: (name: string, value: string) => void;
}

export function SettingsForm({ connector, values, onChange }: Props) {
  const settings = connector.settings.filter(({ name }) => name !== "mapping");
  const [rare] = useState(() =>
    settings.filter(({ name, required }) => !required && !values[name] && !USUAL.includes(name)),
  );
  const isRare = ({ name }: Setting) => rare.some((one) => one.name === name);
  const field = (setting: Setting) => (
    <SettingField
      key={setting.name}
      setting={setting}
      value={values[setting.name] ?? ""}
      onChange={(value) => onChange(setting.name, value)}
    />
  );
  return (
    <div class="fields settings">
      {settings.filter((setting) => !isRare(setting)).map(field)}
      {rare.length > 0 && (
        <details class="wide">
          <summary>{rare.length} more settings</summary>
          <div class="fields settings">{settings.filter(isRare).map(field)}</div>
        </details>
      )}
    </div>
  );
}
