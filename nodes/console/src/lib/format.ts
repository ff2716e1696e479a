import { total } from "./util";

const ACRONYMS = /\b(erp|mes|qms|wms|tms|cmms|plm|sqm|aps|mrb|capa|id|url)(?=s?\b)/g;

/** `erp_id` becomes "ERP ID", and `place-hold` "Place hold". */
export function label(name: string): string {
  if (name === "life") return "Lifecycle";
  return capitalize(name.replace(/[_.-]/g, " ").replace(ACRONYMS, (word) => word.toUpperCase()));
}

export const capitalize = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

/** `production.order.released.v1` becomes "Order released". */
export function eventLabel(type: string): string {
  if (type === "production.report.posted.v1") return "Posting outcome recorded"; // also raised for a refusal
  return label(type.replace(/^\w+\.(.*)\.v\d+$/, "$1"));
}

export const number = (value: number) => value.toLocaleString("en");
export const count = (value: number, noun: string, plural = `${noun}s`) =>
  `${number(value)} ${value === 1 ? noun : plural}`;

/** The symbols of everyday UN/ECE codes. Other codes are shown as they are. */
const UNITS: Record<string, string> = {
  EA: "pcs",
  PCE: "pcs",
  H87: "pcs",
  KGM: "kg",
  GRM: "g",
  MGM: "mg",
  TNE: "t",
  LBR: "lb",
  ONZ: "oz",
  LTR: "l",
  MLT: "ml",
  HLT: "hl",
  MTR: "m",
  CMT: "cm",
  MMT: "mm",
  MTK: "m²",
  MTQ: "m³",
};
export const quantity = ({ quantity = 0, unit = "" }: { quantity?: string | number; unit?: string }) =>
  `${quantity} ${UNITS[unit] ?? unit}`.trim();

/** Such as "40 pcs, 2.5 kg". */
export const totalByUnit = (rows: { quantity?: string; unit?: string }[]) =>
  [...Map.groupBy(rows, ({ unit }) => unit)]
    .map(([unit, same]) => quantity({ quantity: total(same.map((one) => one.quantity)), unit }))
    .join(", ");

/** A movement that was imported without a quantity has 0. */
export function movedTotal(rows: { quantity?: string; unit?: string }[]) {
  const recorded = rows.filter((row) => Number(row.quantity));
  if (recorded.length === rows.length) return totalByUnit(rows);
  return recorded.length ? `More than ${totalByUnit(recorded)}` : "Not recorded";
}
export const moved = (row: { quantity?: string | number; unit?: string }) =>
  Number(row.quantity) ? quantity(row) : "Not recorded";

export function duration(ms: number): string {
  const units = [
    ["d", 86_400_000],
    ["h", 3_600_000],
    ["min", 60_000],
    ["s", 1000],
  ] as const;
  const [name, size] = units.find(([, unit]) => ms >= unit) ?? ["ms", 1];
  return `${Number((ms / size).toFixed(ms < 10 * size ? 1 : 0))} ${name}`;
}

const formats = new Map<string, Intl.DateTimeFormat>();

function formatFor(timeZone: string): Intl.DateTimeFormat {
  const two = "2-digit";
  const fields = { year: "numeric", month: "short", day: "numeric", hour: two, minute: two, second: two } as const;
  try {
    return new Intl.DateTimeFormat("en-GB", { ...fields, timeZone, timeZoneName: "short" });
  } catch {
    return formatFor("UTC"); // The browser does not know this zone.
  }
}

export function dateTime(at: string | number, zone: string): string {
  const format = formats.get(zone) ?? formatFor(zone);
  formats.set(zone, format);
  const date = new Date(at);
  return Number.isNaN(date.getTime()) ? String(at) : format.format(date);
}
