// The dialog that holds what a recall has found, under a new hold or by widening one.
import { post } from "../api/client";
import { forEach } from "../forms/forEach";
import type { Form } from "../forms/FormDialog";
import { count } from "../lib/format";
import { href, setQuery } from "../lib/router";
import type { Fields } from "../lib/util";
import type { Impact } from "../lots/impact";
import { Warnings } from "../lots/ImpactTables";
import { type Subject, fieldsOf, isOneLot, isOneSupplierLot, subjectName } from "../lots/scope";
import { type HoldName, holdFields } from "./holdFields";

interface Step {
  name: string;
  send: (fields: Fields) => Promise<unknown>;
}

/** Known receipts are held directly, which also works while `enterprise` is unavailable. */
function holdLots({ origins }: Impact): Step[] {
  return origins.map(({ plant, batch, serial }) => ({
    name: `${batch} in ${plant}`,
    send: (fields) =>
      post(
        "/v1/plants/{plant}/batches/{id}/place-hold",
        { plant, id: batch },
        { ...fields, ...(serial && { serials: [serial] }) },
      ),
  }));
}

const nameOf = (home: string) => (home === "enterprise" ? "every plant" : home);

function holdScope(subject: Subject, homes: string[], widen: boolean): Step[] {
  return homes.map((plant) => ({
    name: `Standing hold in ${nameOf(plant)}`,
    send: ({ hold, ...fields }) =>
      post(
        "/v1/plants/{plant}/supplier-containments/{id}/place-hold",
        { plant, id: hold as string },
        { ...fields, ...fieldsOf(subject), ...(widen && { widen }) },
      ),
  }));
}

/** `plants` are those that the user may reach. Without `enterprise`, each of them keeps the scope itself. */
function planHold(impact: Impact, subject: Subject, plants: string[], widen: boolean) {
  const everywhere = plants.includes("enterprise") ? ["enterprise"] : plants;
  if (!widen && isOneLot(subject) && impact.origins.length)
    return { steps: holdLots(impact), reach: "Other lots of the same supplier lot stay free." };
  if (!widen && isOneSupplierLot(subject))
    return {
      steps: [...holdLots(impact), ...holdScope(subject, everywhere, false)],
      reach: `Later receipts of it are held too, in ${everywhere.map(nameOf).join(", ")}.`,
    };
  const homes = subject.plant ? [subject.plant] : everywhere;
  return {
    steps: holdScope(subject, homes, widen),
    reach: `Undecided lots are held too, and so is each lot that a later report brings into this scope in ${homes.map(nameOf).join(", ")}.`,
  };
}

export async function holdForm(impact: Impact, subject: Subject, plants: string[], widened?: HoldName): Promise<Form> {
  const { schema, initial, fixed } = await holdFields(widened);
  const { steps, reach } = planHold(impact, subject, plants, !!widened);
  const place = forEach(
    steps,
    (step) => step.name,
    (step, fields) => step.send({ ...fields, ...fixed }),
    widened ? "The hold is widened." : "The hold is placed.",
  );
  const reached = impact.lots.filter(({ linked }) => linked).length;
  return {
    title: widened ? `Widen hold ${widened.id}` : "Place a hold",
    verb: widened ? "Widen hold" : reached ? `Hold ${count(reached, "lot")}` : "Hold this scope",
    danger: true,
    intro: (
      <>
        <strong>{subjectName(subject)}</strong>
        <p>This stock is stopped, with everything made from it in all plants. {reach}</p>
        <Warnings {...impact} listed />
      </>
    ),
    schema,
    initial,
    async submit(fields) {
      const done = await place(fields);
      if (widened) location.assign(href("/holds/{plant}/{id}", { ...widened }));
      else setQuery({ hold: fields.hold as string });
      return done;
    },
  };
}
