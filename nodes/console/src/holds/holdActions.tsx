// The dialogs that act on a hold in all its plants.
import { get, post, send } from "../api/client";
import type { Get } from "../api/types";
import { forEach } from "../forms/forEach";
import type { Form } from "../forms/FormDialog";
import { REASON } from "../forms/schema";
import { count } from "../lib/format";
import { Notice } from "../ui/states";
import { openLines } from "./CustomerTable";
import { type WholeHold, scopeOf } from "./wholeHold";

type Preview = Get<"/v1/views/holds/{id}/release-preview">;

function stepName({ plant, batch, order, ...scope }: Preview["steps"][number]) {
  const what = batch ? `Lot ${batch}` : order ? `Order ${order}` : scopeOf(scope);
  return `${what} in ${plant === "enterprise" ? "all plants" : plant}`;
}

function ReleasePreview({ steps, held, other_holds, recall, complete, incomplete }: Preview) {
  return (
    <>
      {!complete && (
        <Notice
          tone="bad"
          title="This will not release the whole hold"
          items={incomplete.map((text) => text.replace("this client's", "your"))}
        />
      )}
      {steps.length > 0 && <Notice tone="info" title="To be released, with all products" items={steps.map(stepName)} />}
      {complete && held.length > 0 && (
        <p>
          The hold ends on {held.map(({ plant, lots }) => `${count(lots, "lot")} in ${plant}`).join(" and ")}.
          {steps.some(({ batch }) => !batch) && " Later receipts and output are free."}
        </p>
      )}
      {other_holds.length > 0 && (
        <Notice
          tone="warn"
          title="These stay under other holds"
          items={other_holds.map(({ plant, batch, holds }) => `${batch} in ${plant}: ${holds.join(", ")}`)}
        />
      )}
      {recall && <p>The recall stays open until you close it.</p>}
    </>
  );
}

export async function releaseForm({ hold, plant }: WholeHold): Promise<Form> {
  const preview = await get("/v1/views/holds/{id}/release-preview", { id: hold, plant });
  const { steps, complete } = preview;
  const [title, intro] = [`Release hold ${hold}`, <ReleasePreview {...preview} />];
  if (!steps.length)
    return { title, intro, verb: "Close", submit: () => Promise.resolve("There was nothing that you can release.") };
  const waiting: string[] = [];
  const release = forEach(
    steps,
    stepName,
    async (step, fields) => {
      const { parked } = await send(step.path, { ...fields, ...((step.batch ?? step.order) && { hold }) });
      if (parked) waiting.push(stepName(step));
    },
    complete ? "The release is accepted for every plant." : "The release covers only a part of the hold.",
  );
  return {
    title,
    intro,
    verb: complete ? "Release everywhere" : "Release this part",
    danger: true,
    schema: REASON,
    async submit(fields) {
      const done = await release(fields);
      return waiting.length ? `Still held, and waiting for approval under Problems: ${waiting.join("; ")}.` : done;
    },
  };
}

export function closeRecallForm(whole: WholeHold): Form {
  const { hold, parts, unavailable } = whole;
  const complete = !unavailable.length && parts.every(({ readable }) => readable);
  const open = openLines(whole);
  const plants = parts.filter(({ recall, readable }) => recall && readable).map(({ plant }) => plant);
  return {
    title: `Close the recall of hold ${hold}`,
    verb: "Close recall",
    intro: (
      <>
        {open.length > 0 && (
          <Notice tone="warn" title="These customers are still open, and the record will name them" items={open} />
        )}
        This records in {plants.join(" and ")} that the shipped stock has been dealt with. The stock in the plants stays
        held until you release it.
      </>
    ),
    schema: REASON,
    submit: forEach(
      plants,
      (plant) => plant,
      (plant, fields) => post("/v1/plants/{plant}/holds/{id}/close-recall", { plant, id: hold }, fields),
      complete ? "The recall is closed." : `The recall is closed only in ${plants.join(" and ")}.`,
    ),
  };
}

export const verifyForm = (id: string, parts: { plant: string }[]): Form => ({
  title: `Verify hold ${id}`,
  verb: "Verify",
  intro: "Millrace reads the blocks back from each system whose connector can do so. A missing block is sent again.",
  submit: forEach(
    parts,
    ({ plant }) => plant,
    ({ plant }) => post("/v1/plants/{plant}/holds/{id}/verify", { plant, id }),
    "The table shows the result for each system.",
  ),
});
