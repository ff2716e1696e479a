export type Params = Record<string, string | string[] | number | boolean | null | undefined>;
export type Fields = Record<string, unknown>;

/** Fills the `{name}` parts of a path. The other parameters that have a value become the query, a list by repetition. */
export function url(template: string, params: Params = {}): string {
  const path = template.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(String(params[name] ?? "")));
  const query = Object.entries(params)
    .flatMap(([name, values]) => [values].flat().map((value) => [name, value] as const))
    .filter(([name, value]) => value != null && value !== "" && !template.includes(`{${name}}`))
    .map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(String(value))}`);
  return query.length ? `${path}?${query.join("&")}` : path;
}

export const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
export const unique = <T>(items: T[]) => [...new Set(items)];
export const sum = (numbers: number[]) => numbers.reduce((total, one) => total + one, 0);
/** Of quantities, which have six decimals. */
export const total = (quantities: (string | undefined)[]) =>
  sum(quantities.map((one) => Math.round(Number(one ?? 0) * 1e6))) / 1e6;
export const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** `crypto.randomUUID` is missing on plain HTTP. */
export function randomHex(bytes: number): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(bytes)), (byte) => byte.toString(16).padStart(2, "0")).join(
    "",
  );
}

export function download(name: string, content: Blob) {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** Splits `plant/kind/id`. The id may contain slashes. */
export function parseAddress(address: string) {
  const [plant = "", kind = "", ...id] = address.split("/");
  return { plant, kind, id: id.join("/") };
}
