// How far each customer of a recall has been dealt with, by product.
import { post } from "../api/client";
import { Action } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { type Schema, TEXT, object } from "../forms/schema";
import { movedTotal, quantity, totalByUnit } from "../lib/format";
import { unique } from "../lib/util";
import { saveCsv } from "../lots/csv";
import { Badge } from "../ui/Badge";
import { Card } from "../ui/layout";
import { Table } from "../ui/Table";
import { Time } from "../ui/values";
import type { WholeHold } from "./wholeHold";

type Line = WholeHold["customer_table"][number];
type Amount = "sent" | "on_hand" | "returned" | "destroyed" | "open";

const CSV_COLUMNS: (keyof Line)[] = [
  "customer",
  "plant",
  "material",
  "unit",
  "sent",
  "informed_at",
  "method",
  "by",
  "replied_at",
  "on_hand",
  "returned",
  "returned_as_recorded",
  "destroyed",
  "open",
  "status",
  "note",
  "not_recorded",
];

const amount = (name: Amount) => (line: Line) =>
  line[name] && <span class="nowrap">{quantity({ quantity: line[name], unit: line.unit })}</span>;

const sentText = ({ sent, unit, not_recorded }: Line) =>
  movedTotal([{ quantity: sent, unit }, ...(not_recorded ? [{}] : [])]);
const isUnknown = ({ not_recorded, on_hand }: Line) => not_recorded && !on_hand;

/** A sentence for each line that is not settled. */
export const openLines = ({ customer_table }: WholeHold) =>
  customer_table
    .filter(({ status }) => status !== "settled")
    .map(
      (line) =>
        `${line.customer ?? "Unknown customer"}: ${isUnknown(line) ? "an unknown quantity" : quantity({ ...line, quantity: line.open })} of ${line.material} open${line.status === "not_informed" ? ", not informed" : ""}`,
    );

function recordForm({ hold, customer_table }: WholeHold, line: Line): Form {
  const { plant, customer, material, unit } = line;
  const hasSeveral = customer_table.filter((one) => one.plant === plant && one.customer === customer).length > 1;
  const time = (title: string, empty: string): Schema => ({
    ...TEXT,
    title,
    format: "datetime-local",
    description: `In this browser's time zone. If empty: ${empty}.`,
  });
  const instant = (local: unknown) => local && new Date(local as string).toISOString();
  return {
    title: `${customer}: ${material}`,
    verb: line.informed_at ? "Save" : "Record as informed",
    intro: `Sent: ${sentText(line)}. Enter totals in ${quantity({ quantity: "", unit })}. This moves no stock: the warehouse receives returns as usual.`,
    schema: object(
      {},
      {
        method: { ...TEXT, title: "Informed how", description: "Such as phone, email or letter" },
        informed_at: time("Informed at", line.informed_at ? "as recorded" : "now"),
        on_hand: { ...TEXT, description: "What the customer still had when informed" },
        replied_at: time("Replied at", line.replied_at ? "as recorded" : "now, with On hand or Destroyed"),
        destroyed: { ...TEXT, description: "By the customer" },
        returned: { ...TEXT, title: "Returned in all", description: "Only if the warehouse does not book it" },
        note: TEXT,
      },
    ),
    unfolded: true,
    initial: { ...line, informed_at: undefined, replied_at: undefined, returned: line.returned_as_recorded },
    submit: (fields) =>
      post(
        "/v1/plants/{plant}/holds/{id}/inform-customer",
        { plant, id: hold },
        {
          ...fields,
          informed_at: instant(fields.informed_at) || (line.informed_at ? undefined : new Date().toISOString()),
          replied_at: instant(fields.replied_at),
          customer,
          unit,
          ...(hasSeveral && { material }),
        },
      ).then(() => "Recorded."),
  };
}

function Informed({ informed_at, plant, method, by }: Line) {
  if (!informed_at) return <Badge tone="warn">Not yet</Badge>;
  return (
    <>
      <Time at={informed_at} plant={plant} />
      <div class="muted">{[method, `recorded by ${by}`].filter(Boolean).join(", ")}</div>
    </>
  );
}

function Returned(line: Line) {
  const { returned_as_recorded: recorded, unit } = line;
  return (
    <>
      {amount("returned")(line)}
      {recorded && <div class="muted">{quantity({ quantity: recorded, unit })} recorded</div>}
    </>
  );
}

function totalsOf(lines: Line[]) {
  const customers = (of: Line[]) => unique(of.map(({ customer }) => customer)).length;
  const having = (has: (line: Line) => unknown) => customers(lines) - customers(lines.filter((one) => !has(one)));
  const share = (has: (line: Line) => unknown) => `${having(has)} of ${customers(lines)}`;
  const sumOf = (name: Amount) =>
    totalByUnit(lines.flatMap((one) => (one[name] ? { quantity: one[name], unit: one.unit } : []))).replace(
      /(?<=\d) /g,
      "\u00a0",
    );
  return {
    Customer: "Total",
    Sent: lines.some((one) => one.not_recorded) ? "Not recorded" : sumOf("sent"),
    Informed: share(({ informed_at }) => informed_at),
    Replied: share(({ replied_at }) => replied_at),
    "On hand": sumOf("on_hand"),
    Returned: sumOf("returned"),
    Destroyed: sumOf("destroyed"),
    Open: lines.some(isUnknown) ? "Unknown" : sumOf("open"),
  };
}

export function CustomerTable({ hold, pageSize }: { hold: WholeHold; pageSize?: number }) {
  const lines = hold.customer_table;
  if (!lines.length) return null;
  const hasPlants = unique(lines.map(({ plant }) => plant)).length > 1;
  // Recorded before quantities named their product, and for a customer with several.
  const unassigned = hold.customers.filter(
    ({ plant, customer, returned }) =>
      returned && !lines.some((one) => one.plant === plant && one.customer === customer && one.returned_as_recorded),
  );
  return (
    <Card
      title="State of each customer"
      note="Returned is what the warehouse has booked. Open is what was sent, less what was returned or destroyed."
      actions={
        <button onClick={() => saveCsv(`Customers of hold ${hold.hold}`, CSV_COLUMNS, lines)}>Export customers</button>
      }
    >
      <Table
        stacked
        rows={lines}
        pageSize={pageSize}
        columns={{
          Customer: ({ customer, note }) => (
            <>
              <strong>{customer ?? "Unknown"}</strong> <div class="muted">{note}</div>
            </>
          ),
          Product: ({ material, plant }) => (
            <>
              {material} {hasPlants && <div class="muted">from {plant}</div>}
            </>
          ),
          Sent: (line) => (line.not_recorded ? sentText(line) : amount("sent")(line)),
          Informed,
          Replied: ({ replied_at, plant }) => <Time at={replied_at} plant={plant} />,
          "On hand": amount("on_hand"),
          Returned,
          Destroyed: amount("destroyed"),
          Open: (line) =>
            line.status === "settled" ? (
              <Badge tone="good">Settled</Badge>
            ) : (
              <strong>{isUnknown(line) ? "Unknown" : amount("open")(line)}</strong>
            ),
          Actions: (line) =>
            line.customer && (
              <Action owners={["qms"]} form={() => recordForm(hold, line)}>
                Record…
              </Action>
            ),
        }}
        totals={totalsOf(lines)}
      />
      {unassigned.map(({ plant, customer, returned, unit }) => (
        <p key={`${plant}/${customer}`} class="toolbar muted">
          {customer} has returned {quantity({ quantity: returned, unit })} of no named product. Record it by product.
        </p>
      ))}
    </Card>
  );
}
