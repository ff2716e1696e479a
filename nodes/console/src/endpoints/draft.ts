// An endpoint while it is being edited. Every setting is the text of its field; a list has one value a line.
import type { Get, Item } from "../api/types";
import { readable } from "../lib/json";

export type Endpoint = Get<"/v1/plants/{plant}/endpoints/{name}">;
export type Connector = Item<"/v1/connectors">;
export type Setting = Connector["settings"][number];

export interface Draft {
  plant: string;
  name: string;
  system: string;
  connector: string;
  values: Record<string, string>;
}

export const ENDPOINT = "/v1/plants/{plant}/endpoints/{name}";
export const SYSTEMS = ["erp", "mes", "qms", "wms", "tms", "cmms", "plm", "sqm", "aps", "historian", "ops"];

export const isFeed = ({ settings }: Connector) => settings.some(({ name }) => name === "accepted_gap");

export function draftOf({ plant, name, system = "", connector, settings = {} }: Endpoint): Draft {
  const values = Object.entries(settings).map(
    ([key, value]) => [key, Array.isArray(value) ? value.join("\n") : value] as const,
  );
  const shown = values.map(
    ([key, text]) => [key, key === "mapping" ? readable(text.replaceAll("\r", "")) : text] as const,
  );
  return { plant, name, system, connector, values: Object.fromEntries(shown) };
}

/** The connector's settings that have a value. */
export function settingsOf({ values }: Draft, connector: Connector) {
  const settings: Record<string, string | string[]> = {};
  for (const { name, type } of connector.settings) {
    const text = values[name] ?? "";
    const lines = text.split("\n").map((line) => line.trim());
    if (text.trim()) settings[name] = type === "list" ? lines.filter(Boolean) : type === "file" ? text : text.trim();
  }
  return settings;
}

/** Only what the user has changed, as a merge patch. Showing a mapping indented is no change. */
export function changesOf(draft: Draft, saved: Endpoint, connector: Connector) {
  const [before, after] = [draftOf(saved).values, settingsOf(draft, connector)];
  const changed = connector.settings.filter(({ name }) => (draft.values[name] ?? "") !== (before[name] ?? ""));
  return Object.fromEntries(changed.map(({ name }) => [name, after[name] ?? null]));
}
