import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useZone } from "../api/session";
import { dateTime, label } from "../lib/format";
import { actorHref, href } from "../lib/router";
import { type Fields, isFields, parseAddress, unique } from "../lib/util";
import { Facts } from "./layout";
import { type Columns, Table } from "./Table";

export function Time({ at, plant }: { at?: string; plant?: string }) {
  const zone = useZone(plant);
  return at ? (
    <time dateTime={at} title={at}>
      {/* A source that has only the day gives its midnight. */}
      {dateTime(at, zone).replace(/, 00:00:00.*/, "")}
    </time>
  ) : null;
}

export function Day({ at, plant }: { at?: string; plant?: string }) {
  const zone = useZone(plant);
  return at ? (
    <time class="nowrap" dateTime={at}>
      {dateTime(at, zone).split(",")[0]}
    </time>
  ) : null;
}

export const kindLabel = (kind: string) =>
  kind === "batch" ? "Lot" : kind === "production_confirmation" ? "Order" : label(kind);

export function ActorLink({ address, named }: { address: string; named?: boolean }) {
  const { kind, id } = parseAddress(address);
  return (
    <a class="id" href={actorHref(address)}>
      {named ? `${kindLabel(kind)} ${id}` : id}
    </a>
  );
}

export function TransactionLink({ id }: { id?: string }) {
  return id ? <a href={href("/transactions/{id}", { id })}>Transaction</a> : null;
}

/** Text from the node, in which backticks mark commands. */
export function Prose({ text }: { text: string }) {
  return <>{text.split("`").map((part, at) => (at % 2 ? <code key={at}>{part}</code> : part))}</>;
}

/** Renders its content only while it is open. */
export function Disclosure({ summary, children }: { summary: ComponentChildren; children: ComponentChildren }) {
  const [open, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{summary}</summary>
      {open && children}
    </details>
  );
}

export const Json = ({ value }: { value: unknown }) => <pre>{JSON.stringify(value, null, 2)}</pre>;

const isBlank = (value: unknown) => value == null || value === "" || (Array.isArray(value) && !value.length);
const isNested = (value: unknown) => isFields(value) || (Array.isArray(value) && value.some(isFields));

/** Any JSON value, in the space of a table cell. */
export function Value({ value, plant }: { value: unknown; plant: string }) {
  if (isBlank(value)) return null;
  if (isNested(value))
    return (
      <Disclosure summary="Show">
        <Json value={value} />
      </Disclosure>
    );
  if (typeof value === "boolean") return <>{value ? "Yes" : "No"}</>;
  const text = Array.isArray(value) ? value.join(", ") : String(value);
  return /^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(text) ? <Time at={text} plant={plant} /> : <>{text}</>;
}

export function FieldsTable({ rows, plant }: { rows: Fields[]; plant: string }) {
  const columns: Columns<Fields> = {};
  for (const name of unique(rows.flatMap((row) => Object.keys(row).filter((key) => !isBlank(row[key]))))) {
    columns[label(name)] = (row) => <Value value={row[name]} plant={plant} />;
  }
  return <Table rows={rows} columns={columns} />;
}

/** Any JSON object: simple fields first, then a section for each list or object. */
export function FieldsView({ fields, plant }: { fields: Fields; plant: string }) {
  const entries = Object.entries(fields).filter(([, value]) => !isBlank(value));
  const simple = entries.filter(([, value]) => !isNested(value));
  return (
    <>
      <Facts
        items={Object.fromEntries(simple.map(([name, value]) => [label(name), <Value value={value} plant={plant} />]))}
      />
      {entries
        .filter(([, value]) => isNested(value))
        .map(([name, value]) => (
          <div key={name}>
            <h2 class="subheading">{label(name)}</h2>
            {isFields(value) ? (
              <FieldsView fields={value} plant={plant} />
            ) : (
              <FieldsTable rows={value as Fields[]} plant={plant} />
            )}
          </div>
        ))}
    </>
  );
}
