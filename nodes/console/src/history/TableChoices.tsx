// How one table is read. Every choice is a list, and a change asks the node for a new preview.
import { count, label } from "../lib/format";
import { Badge } from "../ui/Badge";
import { Card } from "../ui/layout";
import { Notice } from "../ui/states";
import type { Choices, Preview } from "./upload";

type Table = Preview["tables"][number];

const CONTENTS = {
  none: "Do not import",
  materials: "Materials",
  receipts: "Goods received",
  production: "Production",
  shipments: "Shipments",
  stock: "Stock list",
  blocks: "Blocks",
  movements: "Goods movements",
  customer_returns: "Returns from customers",
  supplier_returns: "Returns to suppliers",
  scrap: "Scrap",
};
const DECIMALS = { "": "As the values show", false: "1,234.5", true: "1.234,5" };
const ORDERS = { "": "As the values show", dmy: "Day, month, year", mdy: "Month, day, year", ymd: "Year, month, day" };
const ENCODINGS = {
  "windows-1252": "Western Europe",
  "windows-1250": "Central Europe",
  "windows-1251": "Cyrillic",
  "windows-1254": "Turkish",
};

const FIRST_FIELDS = ["date", "material", "lot", "quantity", "unit"];
const rank = (field: string) => (FIRST_FIELDS.includes(field) ? FIRST_FIELDS.indexOf(field) : FIRST_FIELDS.length);

interface SelectProps {
  name: string;
  value?: string;
  options: Record<string, string> | [string, string][];
  hint?: string;
  onChange: (value: string) => void;
}

function Select({ name, value = "", options, hint, onChange }: SelectProps) {
  return (
    <label class="choice">
      <span>{name}</span>
      <select aria-label={name} value={value} onChange={(event) => onChange(event.currentTarget.value)}>
        {(Array.isArray(options) ? options : Object.entries(options)).map(([key, text]) => (
          <option key={key} value={key}>
            {text}
          </option>
        ))}
      </select>
      <small>{hint}</small>
    </label>
  );
}

interface Props {
  table: Table;
  onChange: (choices: Choices) => void;
}

function Codes({ table: { choices, codes, fields }, onChange }: Props) {
  return codes.map(({ field, distinct, options, values }) => (
    <details key={field} open={values.some(({ meaning }) => !meaning)} class="padded">
      <summary>
        {fields.find((one) => one.field === field)?.title}: {count(distinct, "value")}
        {distinct > values.length && `, of which the ${values.length} most frequent are listed`}
      </summary>
      <div class="choices">
        {values.map(({ value, meaning, rows }) => (
          <Select
            key={value}
            name={value}
            value={meaning}
            hint={count(rows, "row")}
            options={[...new Set(["", meaning, ...options])].map((one): [string, string] => [
              one,
              one ? label(one) : "Unknown",
            ])}
            onChange={(chosen) =>
              onChange({
                ...choices,
                values: { ...choices.values, [field]: { ...choices.values?.[field], [value]: chosen } },
              })
            }
          />
        ))}
      </div>
    </details>
  ));
}

function Formats({ table: { choices, further_inputs }, onChange }: Props) {
  const change = (changes: Partial<Choices>) => onChange({ ...choices, ...changes });
  return (
    <>
      {further_inputs.length > 0 && (
        <Select
          name="Further ingredients"
          value={String(choices.further_inputs)}
          hint={further_inputs.join(", ")}
          options={{ true: "Read them", false: "Ignore them" }}
          onChange={(read) => change({ further_inputs: read === "true" })}
        />
      )}
      <Select
        name="Numbers"
        value={String(choices.decimal_comma ?? "")}
        options={DECIMALS}
        onChange={(comma) => change({ decimal_comma: comma ? comma === "true" : undefined })}
      />
      <Select
        name="Dates"
        value={choices.date_order}
        options={ORDERS}
        onChange={(order) => change({ date_order: order || undefined })}
      />
      {choices.encoding && (
        <Select
          name="Characters"
          value={choices.encoding}
          options={ENCODINGS}
          onChange={(encoding) => change({ encoding })}
        />
      )}
      {choices.content === "stock" && (
        <label class="choice">
          <span>Stock as of</span>
          <input type="date" value={choices.as_of} onChange={(event) => change({ as_of: event.currentTarget.value })} />
          <small>Else after the last movement</small>
        </label>
      )}
    </>
  );
}

export function TableChoices({ table, onChange }: Props) {
  const { choices, fields, samples, rows, problem } = table;
  const { name, headings = [], columns = {}, content = "none" } = choices;
  const change = (changes: Partial<Choices>) => onChange({ ...choices, ...changes });
  const contentList = (
    <Select
      name="Content"
      value={choices.content}
      options={choices.content ? CONTENTS : { "": "Not recognized", ...CONTENTS }}
      onChange={(chosen) => change({ content: (chosen || undefined) as Choices["content"], columns: undefined })}
    />
  );
  return (
    <Card
      title={name}
      note={count(rows, "row")}
      badge={content === "none" && <Badge tone="warn">Not imported</Badge>}
      actions={contentList}
    >
      {problem && <Notice tone="bad" title={problem} />}
      {content !== "none" && (
        <div class="choices padded">
          {fields
            .toSorted((a, b) => rank(a.field) - rank(b.field))
            .map(({ field, title }) => (
              <Select
                key={field}
                name={title}
                value={columns[field]}
                hint={samples[headings.indexOf(columns[field] ?? "")]}
                options={[["", "No column"], ...headings.map((one): [string, string] => [one, one])]}
                onChange={(heading) => change({ columns: { ...columns, [field]: heading } })}
              />
            ))}
          <Formats table={table} onChange={onChange} />
        </div>
      )}
      <Codes table={table} onChange={onChange} />
    </Card>
  );
}
