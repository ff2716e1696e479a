// Explaining missing stock corrects the mass balance, which signing its doubt does not.
import { post } from "../api/client";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { quantity } from "../lib/format";
import { randomHex } from "../lib/util";

export function explainForm(missing: { plant: string; batch: string; quantity?: string; unit?: string }): Form {
  const { plant, batch, unit } = missing;
  const explanation = `E-${randomHex(4).toUpperCase()}`;
  return {
    title: `Explain the missing stock of lot ${batch}`,
    verb: "Sign",
    intro: `${quantity(missing)} are missing. You state that this stock is in no product and has reached no customer. If it was used or shipped, correct the records instead.`,
    schema: object({
      quantity: TEXT,
      cause: { ...TEXT, enum: ["destroyed", "sampled", "miscounted"] },
      reason: { ...TEXT, description: "Which records did you check, and what do they show?" },
    }),
    initial: missing,
    submit: (fields) =>
      post(
        "/v1/plants/{plant}/batches/{id}/explain-difference",
        { plant, id: batch },
        { ...fields, explanation, unit, signature: { meaning: "approved", reason: fields.reason } },
      ).then(({ parked }) => (parked ? "The signature waits under Problems." : "The explanation is signed.")),
  };
}
