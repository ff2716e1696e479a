import type { ComponentChildren } from "preact";

interface Props {
  name: string;
  value?: string;
  options: Record<string, string>;
  onChange: (value: string) => void;
}

export function Select({ name, value = "", options, onChange }: Props) {
  return (
    <select aria-label={name} value={value} onChange={(event) => onChange(event.currentTarget.value)}>
      {Object.entries(options).map(([key, text]) => (
        <option key={key} value={key}>
          {text}
        </option>
      ))}
    </select>
  );
}

export function LabelledSelect({ hint, ...select }: Props & { hint?: ComponentChildren }) {
  return (
    <label class="choice">
      <span>{select.name}</span>
      <Select {...select} />
      <small>{hint}</small>
    </label>
  );
}
