// The forms that resolve one or more problems with the same cause.
import { loadKind, parkedSchema } from "../api/catalog";
import { ApiError, get, getUrl, post, send } from "../api/client";
import { forEach } from "../forms/forEach";
import type { Form } from "../forms/FormDialog";
import { REASON, type Schema, TEXT, object } from "../forms/schema";
import { count, label } from "../lib/format";
import { type Fields, parseAddress } from "../lib/util";
import { Notice } from "../ui/states";
import { Json } from "../ui/values";
import type { Problem } from "./model";

export type Selection = [Problem, ...Problem[]];
type Act = (problem: Problem, fields: Fields) => Promise<unknown>;

const kindOf = ({ address = "" }: Problem) => parseAddress(address).kind;
const isPosting = (problem: Problem) =>
  problem.source === "dead_letter" && kindOf(problem) === "production_confirmation";

/** A repeat that is parked or rejected again has a successful status, so the body decides. */
const call =
  (verb: string): Act =>
  async ({ path }, fields) => {
    const result = await send<{ detail?: string; reason?: string; records?: { status: string; reason: string }[] }>(
      `${path}/${verb}`,
      fields,
    );
    const again = result.records?.find(({ status }) => ["rejected", "waiting"].includes(status));
    if (again || result.parked)
      throw new ApiError(409, { detail: `It failed again. ${again?.reason ?? result.detail ?? result.reason ?? ""}` });
  };

function form(verb: string, problems: Selection, more: Partial<Form> = {}, act = call(verb)): Form {
  const { source } = problems[0];
  const what = count(problems.length, source === "approval" ? "command" : source.replace("_", " "));
  const done = source === "dead_letter" && verb !== "discard" ? `Queued ${what} again.` : `Resolved ${what}.`;
  const warning = problems.some((one) => one.outcomeUnknown) && (
    <Notice tone="warn" title="The outcome is unknown">
      Check the other system first. If it has booked this, a retry may book it twice.
    </Notice>
  );
  return {
    title: `${label(verb)} ${what}`,
    verb: label(verb),
    submit: forEach(problems, (one) => one.address ?? one.subject, act, done),
    ...more,
    intro: (
      <>
        {more.intro}
        {warning}
      </>
    ),
  };
}

export const retry = (problems: Selection) =>
  form("retry", problems, { intro: "The content stays the same, so remove the cause first." });
export const reject = (problems: Selection) => form("reject", problems, { schema: REASON, danger: true });

export function discard(problems: Selection) {
  const outbound = problems[0].source === "dead_letter";
  const intro = `${outbound || problems[0].isEvent ? "The other system will never receive this" : "Millrace will never apply this"}. Discarding cannot be undone.`;
  return form("discard", problems, { intro, schema: outbound ? undefined : REASON, danger: true });
}

export async function approve(problems: Selection) {
  const { commands } = await loadKind(kindOf(problems[0]));
  const { properties, required } = commands.find(({ name }) => name === problems[0].command)?.schema ?? {};
  const signature = required?.includes("signature") && properties?.signature;
  const intro = problems.map(({ path, address, subject, body }) => (
    <div key={path}>
      {address}: {subject}
      <Json value={body} />
    </div>
  ));
  return form("approve", problems, { intro, schema: object({ reason: TEXT, ...(signature && { signature }) }) });
}

/** Whole messages and records are edited one at a time. */
export const canCorrect = ([first, ...rest]: Selection) =>
  first.source === "exception" ? !!first.command : isPosting(first) || (!rest.length && !first.isEvent);

const correctPosting: Act = async ({ address = "", body }, fields) => {
  const { plant, id } = parseAddress(address);
  const { state } = await get("/v1/plants/{plant}/production-confirmations/{id}", { plant, id });
  const posting = state.open?.find(({ number }) => number === (body as Fields).number);
  if (!posting) throw new Error("The posting is no longer open.");
  await post(
    "/v1/plants/{plant}/production-confirmations/{id}/correct",
    { plant, id },
    { ...fields, kind: posting.kind, report: posting.report },
  );
};

export async function correct(problems: Selection): Promise<Form> {
  const [first, second] = problems;
  const intro = (
    <>
      <blockquote>{first.message}</blockquote>
      {second && <p>The fields that you fill in apply to all of them.</p>}
    </>
  );
  const edit = (schema: Schema, initial?: unknown, act?: Act) =>
    form("correct", problems, { intro, schema, initial }, act);
  if (isPosting(first))
    return edit(
      object({ reason: TEXT }, { posting_date: { ...TEXT, description: "YYYY-MM-DD" }, location: TEXT }),
      {},
      correctPosting,
    );
  if (first.source === "dead_letter")
    return edit(object({ body: { title: "Message" } }), { body: first.body }, call("retry"));
  if (first.source === "rejected_record") {
    const record = await getUrl<Fields>(first.path);
    return edit(
      object({ ["content" in record ? "content" : "content_base64"]: { ...TEXT, format: "multiline" } }),
      record,
    );
  }
  // Fields that are left out keep their parked values.
  const texts = Object.entries(first.body ?? {}).filter(
    ([, value]) => typeof value === "string" || (Array.isArray(value) && value.length),
  );
  return edit(
    { ...(await parkedSchema(kindOf(first), first.command!, first.body)), required: [] },
    second ? {} : Object.fromEntries(texts),
  );
}
