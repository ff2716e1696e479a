// How a table's numbers, dates and codes are read. It opens for an unknown code, and for a stock list's date.
import { count, label } from "../lib/format";
import { Badge } from "../ui/Badge";
import type { Choices, PreviewTable } from "./reading";
import { LabelledSelect } from "./Select";

const DECIMALS = { "": "As the values show", false: "1,234.5", true: "1.234,5" };
const ORDERS = { "": "As the values show", dmy: "Day, month, year", mdy: "Month, day, year", ymd: "Year, month, day" };
const ENCODINGS = {
  "windows-1252": "Western Europe",
  "windows-1250": "Central Europe",
  "windows-1251": "Cyrillic",
  "windows-1254": "Turkish",
};

interface Props {
  table: PreviewTable;
  onChange: (choices: Choices) => void;
}

function Codes({ table: { choices, codes, fields }, onChange }: Props) {
  return codes.map(({ field, distinct, options, values }) => (
    <div key={field} class="padded">
      <strong>
        {fields.find((one) => one.field === field)?.title}: {count(distinct, "value")}
        {distinct > values.length && `, of which the ${values.length} most frequent are listed`}
      </strong>
      <div class="choices">
        {values.map(({ value, meaning, rows }) => (
          <LabelledSelect
            key={value}
            name={value}
            value={meaning}
            hint={count(rows, "row")}
            options={Object.fromEntries(["", meaning, ...options].map((one) => [one, one ? label(one) : "Unknown"]))}
            onChange={(chosen) =>
              onChange({
                ...choices,
                values: { ...choices.values, [field]: { ...choices.values?.[field], [value]: chosen } },
              })
            }
          />
        ))}
      </div>
    </div>
  ));
}

function Formats({ table: { choices, further_inputs }, onChange }: Props) {
  const change = (changes: Partial<Choices>) => onChange({ ...choices, ...changes });
  return (
    <>
      {further_inputs.length > 0 && (
        <LabelledSelect
          name="Further ingredients"
          value={String(choices.further_inputs)}
          hint={further_inputs.join(", ")}
          options={{ true: "Read them", false: "Ignore them" }}
          onChange={(read) => change({ further_inputs: read === "true" })}
        />
      )}
      <LabelledSelect
        name="Numbers"
        value={String(choices.decimal_comma ?? "")}
        options={DECIMALS}
        onChange={(comma) => change({ decimal_comma: comma ? comma === "true" : undefined })}
      />
      <LabelledSelect
        name="Dates"
        value={choices.date_order}
        options={ORDERS}
        onChange={(order) => change({ date_order: order || undefined })}
      />
      {choices.encoding && (
        <LabelledSelect
          name="Characters"
          value={choices.encoding}
          options={ENCODINGS}
          onChange={(encoding) => change({ encoding })}
        />
      )}
      {choices.content === "stock" && (
        <label class="choice">
          <span>Stock as of</span>
          <input
            type="date"
            value={choices.as_of}
            min="1900-01-01"
            // A year that is still being typed, such as 0002, is not valid.
            onChange={({ currentTarget: { value, validity } }) => validity.valid && change({ as_of: value })}
          />
          <small>Else after the last movement</small>
        </label>
      )}
    </>
  );
}

export function SheetFormats(props: Props) {
  const { codes, choices, further_inputs } = props.table;
  const unknown = codes.flatMap(({ values }) => values).filter(({ meaning }) => !meaning).length;
  return (
    <details class="fold" open={unknown > 0 || choices.content === "stock"}>
      <summary>
        Formats{codes.length > 0 && " and codes"}
        {further_inputs.length > 0 && ", further ingredients"}{" "}
        {unknown > 0 && <Badge tone="warn">{count(unknown, "unknown code")}</Badge>}
      </summary>
      <div class="choices padded">
        <Formats {...props} />
      </div>
      <Codes {...props} />
    </details>
  );
}
