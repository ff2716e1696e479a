// Everything that a supplier lot, lot or unit has reached.
import { allPages, get } from "../api/client";
import { useQuery } from "../api/query";
import { label } from "../lib/format";
import { useRoute } from "../lib/router";
import { unique } from "../lib/util";

export type Subject = Partial<Record<"supplier_lot" | "supplier" | "plant" | "batch" | "serial", string>>;

export const subjectOf = ({ supplier_lot, supplier, plant, batch, serial }: Subject): Subject => ({
  supplier_lot,
  supplier,
  plant,
  batch,
  serial,
});

export function subjectName({ supplier_lot, supplier, batch, serial }: Subject) {
  if (supplier_lot) return `Supplier lot ${supplier_lot}${supplier ? ` from ${supplier}` : ""}`;
  return serial ? `Serial ${serial} in lot ${batch}` : `Lot ${batch}`;
}

const trace = (subject: Subject) => allPages((cursor) => get("/v1/views/hold-preview", { ...subject, cursor }));
type Trace = Awaited<ReturnType<typeof trace>>;

/** Traces the hold's supplier lot, and then each of its origins that no trace has reached. */
async function traceHold(id: string, plant?: string) {
  const hold = await get("/v1/views/holds/{id}", { id, plant, limit: 1, reasons: false });
  const { supplier_lot, supplier, origins, incomplete, parts } = hold;
  // A preview knows today's endpoints, but a system may have been left out when the hold was placed.
  const skipped = parts.flatMap((part) =>
    part.systems.filter(({ proof }) => proof === "not_notified").map(({ system }) => ({ plant: part.plant, system })),
  );
  const traces: Trace[] = [];
  const reached = new Set<string>();
  for (const subject of [...(supplier_lot ? [{ supplier_lot, supplier }] : []), ...origins] as Subject[]) {
    if (reached.has(`${subject.plant}/${subject.batch}`)) continue;
    traces.push(await trace(subject));
    for (const lot of traces.at(-1)!.pages.flatMap((page) => page.batches))
      if (!lot.serial) reached.add(`${lot.plant}/${lot.batch}`);
  }
  return impactOf(traces, incomplete, skipped);
}

const lotKey = ({ plant, batch, serial }: Subject) => [plant, batch, serial].join("/");

/** Traces can overlap. A lot's rows are taken from the first trace that has the lot. */
function withoutRepeats(traces: Trace[]) {
  const earlier = new Set<string>();
  const isNew = (row: Subject) => !earlier.has(lotKey(row)) && !earlier.has(lotKey({ ...row, serial: undefined }));
  return traces.flatMap(({ pages }) => {
    const fresh = pages.map((page) => ({
      ...page,
      batches: page.batches.filter(isNew),
      shipments: page.shipments.filter(isNew),
      handling_units: page.handling_units.filter(isNew),
      returns: page.returns.filter(isNew),
      allocations: page.allocations.filter(isNew),
      orders: page.orders.filter(isNew),
    }));
    for (const lot of fresh.flatMap((page) => page.batches)) earlier.add(lotKey(lot));
    return fresh;
  });
}

function impactOf(traces: Trace[], otherGaps: string[] = [], skipped: { plant: string; system: string }[] = []) {
  const asOf = new Date().toISOString();
  const pages = withoutRepeats(traces);
  const lots = pages.flatMap((page) => page.batches);
  const goods = new Map(lots.map(({ plant, batch, material, unit }) => [`${plant}/${batch}`, { material, unit }]));
  const withGoods = <T extends { plant: string; batch: string }>(row: T) => ({
    ...row,
    ...goods.get(`${row.plant}/${row.batch}`),
  });
  const shipped = pages.flatMap((page) => page.shipments).map(withGoods);
  const allocated = pages.flatMap((page) => page.allocations).map(withGoods);
  const customers = [...Map.groupBy(shipped, ({ customer }) => customer ?? "")].map(([name, shipments]) => ({
    name,
    shipments,
  }));
  const doubts = pages.flatMap((page) => page.doubts).filter(({ cause }) => cause !== "more_pages");
  const gaps = unique([...otherGaps, ...doubts.flatMap(({ reasons }) => reasons)]);
  const certain = new Set(lots.map(lotKey));
  const once = <T>(rows: T[]) => [...new Map(rows.map((row) => [JSON.stringify(row), row])).values()];
  const possibleLots = once(pages.flatMap((page) => page.possible_batches)).filter((lot) => !certain.has(lotKey(lot)));
  const possibleGoods = new Map(
    possibleLots.map(({ plant, batch, material, unit }) => [`${plant}/${batch}`, { material, unit }]),
  );
  const possiblyShipped = once(pages.flatMap((page) => page.possible_shipments)).flatMap((row) => {
    const of = possibleGoods.get(`${row.plant}/${row.batch}`);
    return of ? [{ ...row, ...of }] : [];
  });
  return {
    asOf,
    lots,
    origins: lots.filter(({ received }) => received),
    links: pages.flatMap((page) => page.edges),
    orders: pages.flatMap((page) => page.orders),
    shipped,
    packed: pages.flatMap((page) => page.handling_units).map(withGoods),
    returns: pages.flatMap((page) => page.returns).map(withGoods),
    allocated,
    possibleLots,
    possiblyShipped,
    customers: customers.sort((a, b) => a.name.localeCompare(b.name)),
    notNotified: unique(
      [...pages.flatMap((page) => page.not_notified), ...skipped].map(
        ({ plant, system }) => `${label(system)} in ${plant}`,
      ),
    ),
    complete: traces.every(({ last }) => last.complete) && !gaps.length,
    gaps,
    parked: unique(traces.flatMap(({ last }) => last.parked)),
  };
}

export type Impact = ReturnType<typeof impactOf>;

/** Reads the subject from the URL. With `hold_plant`, it is everything that the hold was placed on. */
export function useImpact() {
  const { query } = useRoute();
  const { hold = "", hold_plant } = query;
  const subject = subjectOf(query);
  const load = async () => (hold_plant ? traceHold(hold, hold_plant) : impactOf([await trace(subject)]));
  const name = hold_plant ? `Hold ${hold}` : subjectName(subject);
  return { name, query: useQuery(JSON.stringify([name, hold_plant, subject]), load) };
}
