// What a recall starts from. The URL has the same repeatable parameters as the API.
import { request } from "../api/client";
import type { Schemas } from "../api/types";
import { capitalize, count } from "../lib/format";
import { useRoute } from "../lib/router";
import { type Params, url } from "../lib/util";

export type Scope = Schemas["Scope"];
export type Subject = Scope & { plant?: string };

/** The singular and the plural of each list. */
const LISTS = {
  material: ["product", "products"],
  equipment: ["equipment", "equipment"],
  serial: ["serial", "serials"],
  batch: ["lot", "lots"],
  supplier_lot: ["supplier lot", "supplier lots"],
  supplier: ["supplier", "suppliers"],
  contains: ["component", "components"],
} as const;
const PERIODS = { made: "made", received: "received", expires: "expiring" } as const;

export type ListField = keyof typeof LISTS;
export type PeriodField = keyof typeof PERIODS;
export const LIST_FIELDS = Object.keys(LISTS) as ListField[];
export const PERIOD_FIELDS = Object.keys(PERIODS) as PeriodField[];
const FIELDS = [...LIST_FIELDS, ...PERIOD_FIELDS];

export function subjectOf(source: Partial<Record<keyof Subject, string | string[]>>): Subject {
  const listOf = (name: keyof Subject) => [source[name] ?? []].flat().filter(Boolean);
  const given = FIELDS.filter((name) => listOf(name).length);
  return { plant: listOf("plant")[0], ...Object.fromEntries(given.map((name) => [name, listOf(name)])) };
}

export const useSubject = () => subjectOf(useRoute().lists);
export const isEmpty = (scope: Scope) => FIELDS.every((name) => !scope[name]?.length);

/** It has one value of `needed`, at most one of `optional`, and nothing else. */
const namesOne = (scope: Scope, needed: ListField, optional: ListField) =>
  scope[needed]?.length === 1 &&
  FIELDS.every((name) => (scope[name]?.length ?? 0) <= Number(name === needed || name === optional));

export const isOneSupplierLot = (scope: Scope) => namesOne(scope, "supplier_lot", "supplier");
export const isOneLot = (subject: Subject) => !!subject.plant && namesOne(subject, "batch", "serial");

/** The fields of a request. A single value is sent as a text, which every feature level takes. */
export const fieldsOf = (scope: Scope) =>
  Object.fromEntries(FIELDS.map((name) => [name, scope[name]?.length === 1 ? scope[name][0] : scope[name]]));

const NAMED_MAX = 4;
const DAY = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeZone: "UTC" });

function endText(end: string) {
  const [day = "", time] = end.split("T");
  return Number.isNaN(Date.parse(day)) ? end : [DAY.format(new Date(day)), time].filter(Boolean).join(" ");
}

function periodText(period: string) {
  const [from = "", until = from] = period.split("..");
  if (from === until) return `on ${endText(from)}`;
  return [from && `from ${endText(from)}`, until && `until ${endText(until)}`].filter(Boolean).join(" ");
}

/** Such as "Products BUN, ROLL; made from 23 Dec 2026". A long list is counted. */
export function scopeText(scope: Scope) {
  const lists = LIST_FIELDS.flatMap((name) => {
    const [values = [], [one, several]] = [scope[name], LISTS[name]];
    if (values.length > NAMED_MAX) return count(values.length, one, several);
    return values.length ? `${values.length > 1 ? several : one} ${values.join(", ")}` : [];
  });
  const periods = PERIOD_FIELDS.flatMap((name) =>
    scope[name]?.length ? `${PERIODS[name]} ${scope[name].map(periodText).join(" or ")}` : [],
  );
  return capitalize([...lists, ...periods].join("; "));
}

const END = String.raw`\d{4}-\d\d-\d\d(?:T[\d:+Z-]+)?`;
const PERIOD = new RegExp(String.raw`(?<= )(?:${END}\.\.(?:${END})?|\.\.${END})`, "g");

/** Spells out the periods in a text from the node. */
export const withPeriods = (text: string) => text.replace(PERIOD, periodText);

/** The node's words for a scope, with the console's names of lots. */
export const coversText = (covers: string) =>
  capitalize(
    withPeriods(covers)
      .replace(/(?<=^|; )batch /, "lot ")
      .replace(/(?<=^|; )supplier_lot /, "supplier lot "),
  );

export function subjectName(subject: Subject) {
  const { supplier_lot, supplier, batch, serial } = subject;
  if (isOneSupplierLot(subject)) return `Supplier lot ${supplier_lot![0]}${supplier ? ` from ${supplier[0]}` : ""}`;
  return isOneLot(subject) && serial ? `Serial ${serial[0]} in lot ${batch![0]}` : scopeText(subject);
}

const URL_MAX = 2000;

/** Reads a view that takes a scope. A scope that is too long for a URL goes into the body. */
export function requestView(path: "/v1/views/hold-preview" | "/v1/views/trace-records", params: Params) {
  if (url(path, params).length <= URL_MAX) return request(url(path, params));
  const inBody = Object.groupBy(Object.entries(params), ([name]) => String((FIELDS as string[]).includes(name)));
  return request(url(path, Object.fromEntries(inBody.false ?? [])), {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(Object.fromEntries(inBody.true ?? [])),
  });
}
