// One hold across its plants, as the node puts it together.
import { useGet } from "../api/query";
import type { Get, Schemas } from "../api/types";
import { label } from "../lib/format";
import { href } from "../lib/router";
import { unique } from "../lib/util";
import { coversText } from "../lots/scope";
import { Badge, Status } from "../ui/Badge";

export type WholeHold = Get<"/v1/views/holds/{id}">;
export type HoldSummary = Schemas["HoldSummary"];

/** `plant` selects among unrelated holds with the same id. */
export const useHold = (id: string, plant?: string) =>
  useGet("/v1/views/holds/{id}", { id, plant, limit: 10, reasons: false });
/** The reasons cost a recall, so the status does not wait for them. */
export const useReasons = (id: string, plant: string) => useGet("/v1/views/holds/{id}", { id, plant, limit: 1 });
export const holdHref = ({ plant, hold }: HoldSummary) => href("/holds/{plant}/{hold}", { plant, hold });

export function HoldStatus({ status, problems, not_notified }: HoldSummary) {
  return (
    <span class="row">
      <Status value={status} />
      {problems.includes("in_doubt") && <Badge tone="warn">In doubt</Badge>}
      {problems.includes("recall_open") && <Badge tone="bad">Recall open</Badge>}
      {problems.includes("not_notified") && not_notified.length > 0 && (
        <Badge tone="warn">{not_notified.map(label).join(", ")} not notified</Badge>
      )}
    </span>
  );
}

type Covered = Pick<HoldSummary, "supplier_lot" | "material" | "location" | "covers">;

/** What a hold covers besides its lots; empty for a hold that was placed on lots. */
export function scopeOf(hold: Covered) {
  const named = [
    hold.supplier_lot && `Supplier lot ${hold.supplier_lot}`,
    hold.material && `Material ${hold.material}`,
    hold.location && `Location ${hold.location}`,
  ].filter(Boolean);
  const scopes = unique(hold.covers?.split(" | ") ?? []); // Each plant can have the same scope.
  return named.length && scopes.length <= 1 ? named.join(", ") : scopes.map(coversText).join(" + ");
}
