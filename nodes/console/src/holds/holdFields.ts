// What a dialog asks in order to place a hold, or to add to one.
import { get } from "../api/client";
import type { Schemas } from "../api/types";
import { REASON, TEXT, object } from "../forms/schema";
import { randomHex } from "../lib/util";

/** `plant` selects among unrelated holds with the same id. */
export interface HoldName {
  id: string;
  plant?: string;
}

const TYPES: NonNullable<Schemas["hold.State"]["type"]>[] = [
  "quality",
  "supplier",
  "regulatory",
  "production",
  "logistics",
];

/** A hold that has been placed keeps its id and type, which are then `fixed`. */
export async function holdFields(placed?: HoldName) {
  if (placed) {
    const { hold, type, reason } = await get("/v1/views/holds/{id}", { ...placed, limit: 1, reasons: false });
    return { schema: REASON, initial: { reason }, fixed: { hold, type } };
  }
  const day = new Date().toISOString().slice(2, 10).replaceAll("-", "");
  return {
    schema: object({
      reason: TEXT,
      type: { ...TEXT, enum: TYPES, description: "Decides which system may release it." },
      hold: { ...TEXT, title: "Hold ID" },
    }),
    initial: { type: "quality", hold: `H-${day}-${randomHex(3).toUpperCase()}` },
    fixed: {},
  };
}
