import { useGet } from "../api/query";
import type { Get } from "../api/types";
import { count, duration, eventLabel, label } from "../lib/format";
import { setQuery, useRoute } from "../lib/router";
import { Bodies } from "../messages/MessagePage";
import { Card, Page } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { ActorLink, Disclosure, Time, TransactionLink } from "../ui/values";

type Hop = Get<"/v1/transactions/{correlation}">["hops"][number] &
  Partial<Get<"/v1/views/order-timeline">["hops"][number]>;

const OUTCOMES: Record<string, [tone: string, text: string]> = {
  accepted: ["info", "accepted, no result yet"],
  acknowledged: ["good", "acknowledged"],
  attempt: ["warn", "attempted"],
  dead: ["bad", "failed"],
  delivery: ["info", "queued"],
  discarded: ["warn", "discarded"],
  edited: ["info", "edited and retried"],
  exception: ["bad", "parked"],
  retried: ["info", "retried"],
};

const SUBJECTS: Record<string, string> = { order_release: "Order", production_confirmation: "Posting", hold: "Hold" };

/** The steps of the processes repeat what the order's events and the deliveries say. */
function isInternal({ what, type, actor = "", code }: Hop) {
  if (type?.startsWith("quality.hold.system_")) return true;
  if (what === "event") return /^(order_release|production_confirmation)\//.test(actor);
  return code === "dead" || !(what in OUTCOMES || what === "command");
}

function titleOf({ what, type, actor = "", code }: Hop) {
  const outcome = OUTCOMES[what]?.[1];
  if (!outcome) return eventLabel(type ?? what);
  if (what === "exception") return "Report parked";
  if (what === "delivery") return `${eventLabel(type ?? what)}: ${code ?? outcome}`;
  return `${SUBJECTS[actor.split("/")[0]!] ?? "Delivery"} ${outcome}`;
}

/** The receiver of a delivery, or the client that caused the step. The names of actors have slashes. */
function laneOf({ what, system, principal }: Hop) {
  if (system && what in OUTCOMES && what !== "exception") return `To ${label(system)}`;
  return principal && !principal.includes("/") ? `From ${principal.replace(/^endpoint:/, "")}` : "Millrace";
}

/** The parameters that find a step's messages in the log. Only an order's timeline names the delivery. */
function messagesOf({ what, system, actor, principal, correlation, delivery }: Hop, previous?: Hop) {
  if (system && ["accepted", "acknowledged", "attempt", "dead", "delivery"].includes(what))
    return delivery ? { delivery } : correlation && { q: correlation, system, actor };
  const startsRecord = principal?.startsWith("endpoint:") && correlation !== previous?.correlation;
  return startsRecord && correlation && { q: correlation, direction: "in" };
}

export function Timeline({ hops, plant, transaction }: { hops: Hop[]; plant?: string; transaction?: string }) {
  const all = useRoute().query.steps === "all";
  const shown = hops.filter((hop) => all || !isInternal(hop));
  return (
    <Card>
      <div class="toolbar between">
        <span class="muted">{count(shown.length, "step")}, oldest first</span>
        <label class="check">
          <input type="checkbox" checked={all} onChange={() => setQuery({ steps: all ? "" : "all" })} />
          Show internal steps
        </label>
      </div>
      <ol class="timeline" aria-label="Timeline">
        {shown.map((hop, at) => (
          <Step key={at} hop={hop} previous={shown[at - 1]} plant={hop.plant ?? plant} transaction={transaction} />
        ))}
      </ol>
    </Card>
  );
}

function Step({
  hop,
  previous,
  plant,
  transaction,
}: {
  hop: Hop;
  previous?: Hop;
  plant?: string;
  transaction?: string;
}) {
  const failed = hop.what in OUTCOMES && !["accepted", "acknowledged"].includes(hop.what);
  const gap = Date.parse(hop.at ?? "") - Date.parse(previous?.at ?? "");
  const lane = laneOf(hop);
  const messages = messagesOf(hop, previous);
  return (
    <li class={OUTCOMES[hop.what]?.[0]}>
      <div>
        <Time at={hop.at} plant={plant} />
        {gap > 0 && <small>+{duration(gap)}</small>}
      </div>
      <span class="lane" data-system={/\b(erp|mes|qms)\b/.exec(lane.toLowerCase())?.[0]}>
        {lane}
      </span>
      <div>
        <strong>{titleOf(hop)}</strong>
        <small class="row">
          {plant && hop.actor && !/^(order|production_confirmation)/.test(hop.actor) && (
            <ActorLink address={`${plant}/${hop.actor}`} named />
          )}
          {hop.document && <span>Document {hop.document}</span>}
          {!!hop.attempt && <span>{count(hop.attempt, "attempt")}</span>}
          {hop.last_failure && hop.last_failure !== hop.detail && <span>Earlier: {hop.last_failure}</span>}
          {hop.next_attempt && (
            <span>
              Next attempt <Time at={hop.next_attempt} plant={plant} />
            </span>
          )}
          {hop.detail && !failed && <span>{hop.detail}</span>}
          {!transaction && hop.correlation !== previous?.correlation && <TransactionLink id={hop.correlation} />}
        </small>
        {hop.detail && failed && <blockquote>{hop.detail}</blockquote>}
        {messages && (
          <Disclosure summary={<small>{"direction" in messages ? "Inbound record" : "Request and response"}</small>}>
            <Bodies params={{ plant, ...messages }} />
          </Disclosure>
        )}
      </div>
    </li>
  );
}

export function TransactionPage({ correlation }: { correlation: string }) {
  return (
    <Page title="Transaction" note={correlation}>
      <Loaded query={useGet("/v1/transactions/{correlation}", { correlation })}>
        {({ hops, partial }) => (
          <>
            {(partial || hops.some(({ what }) => what === "truncated")) && (
              <Notice tone="warn" title="Some steps of this transaction are not shown" />
            )}
            <Timeline hops={hops.map((hop) => ({ ...hop, correlation }))} transaction={correlation} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
