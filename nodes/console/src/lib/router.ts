// The location is in the URL's fragment, so a deep link works on every node.
import { Store, useStore } from "./store";
import { type Params, parseAddress, url } from "./util";

function decode(segment: string) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

function current() {
  const [path = "", ...search] = location.hash.slice(1).split("?");
  const params = new URLSearchParams(search.join("?"));
  const query: Record<string, string | undefined> = Object.fromEntries(params);
  // A repeated parameter has its last value in `query`, and all values in `lists`.
  const lists = Object.fromEntries(Object.keys(query).map((name) => [name, params.getAll(name)]));
  return { path: path || "/", segments: path.split("/").filter(Boolean).map(decode), query, lists };
}

const route = new Store(current());
addEventListener("hashchange", () => route.set(current()));

export const useRoute = () => useStore(route);
export const href = (template: string, params?: Params) => `#${url(template, params)}`;
export const withQuery = (changes: Params) => href(route.value.path, { ...route.value.lists, ...changes });
export const setQuery = (changes: Params) => location.assign(withQuery(changes));

/** Replaces the history entry, and with it any credentials in the URL. */
export function redirect(hash: string) {
  history.replaceState(null, "", location.pathname + hash);
  route.set(current());
}

const OWN_PAGES: Record<string, string> = {
  order: "orders",
  order_release: "orders",
  production_confirmation: "orders",
  batch: "lots",
  hold: "holds",
  shipment: "shipments",
};

export const dataHref = (address: string) => href("/data/{kind}/{plant}/{id}", parseAddress(address));

export function actorHref(address: string): string {
  const { plant, kind, id } = parseAddress(address);
  const page = OWN_PAGES[kind];
  return page ? href(`/${page}/{plant}/{id}`, { plant, id }) : dataHref(address);
}
