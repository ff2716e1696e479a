import type { Get } from "../api/types";
import { capitalize, number } from "../lib/format";
import { setQuery, useRoute } from "../lib/router";
import type { Params } from "../lib/util";
import { Badge } from "../ui/Badge";
import { Filter, PeriodFilter, PlantFilter, usePeriod } from "../ui/filters";
import { Card, Page } from "../ui/layout";
import { Empty, Notice } from "../ui/states";
import { Paged, Table } from "../ui/Table";
import { ActorLink, Time } from "../ui/values";
import { type Message, OUTCOMES, messageHref, partyOf, titleOf } from "./model";

type MessagePage = Get<"/v1/messages">;
const LINKS_SHOWN = 3;

export function Outcome({ outcome }: Message) {
  const [tone, text] = OUTCOMES[outcome];
  return <Badge tone={tone}>{text}</Badge>;
}

export function Links({ message: { plant, links }, most = Infinity }: { message: Message; most?: number }) {
  return (
    <span class="row">
      {links.slice(0, most).map(({ kind, id }) => (
        <ActorLink key={kind + id} address={`${plant}/${kind}/${id}`} named />
      ))}
      {links.length > most && <small>and {number(links.length - most)} more</small>}
    </span>
  );
}

export function Gaps({ incomplete }: { incomplete: string[] }) {
  return incomplete.length ? (
    <Notice tone="warn" title="Some messages may be missing" items={incomplete.map(capitalize)} />
  ) : null;
}

function NoMessages({ next, logs, isSearch }: MessagePage & { isSearch: boolean }) {
  const oldest = logs.flatMap((log) => log.oldest ?? []).sort()[0];
  if (next) return <Empty title="None so far">Older messages are on the next page.</Empty>;
  return (
    <Empty icon="messages" title="No messages">
      {oldest ? (
        <>
          The log reaches back to <Time at={oldest} />.
          {isSearch && " Values that were removed as secrets are not searched."}
        </>
      ) : (
        "Records and deliveries appear here once a system is connected."
      )}
    </Empty>
  );
}

/** The logged messages that match the parameters of `/v1/messages`. */
export function MessageTable({ params }: { params: Params }) {
  return (
    <Paged<MessagePage> path="/v1/messages" params={params}>
      {(page) => (
        <>
          <Gaps {...page} />
          {page.items.length ? (
            <Table
              rows={page.items}
              columns={{
                Time: ({ at, plant }) => <Time at={at} plant={plant} />,
                Message: (message) => (
                  <div class="lines">
                    <a href={messageHref(message)}>{titleOf(message)}</a>
                    <small>
                      {partyOf(message)} in {message.plant}
                    </small>
                  </div>
                ),
                About: (message) => <Links message={message} most={LINKS_SHOWN} />,
                Outcome: (message) => (
                  <div class="lines">
                    <Outcome {...message} />
                    <small class="clamped">{message.document ? `Document ${message.document}` : message.detail}</small>
                  </div>
                ),
              }}
            />
          ) : (
            <NoMessages {...page} isSearch={!!params.q} />
          )}
        </>
      )}
    </Paged>
  );
}

export function MessagesAbout({ plant, number: q }: { plant: string; number: string }) {
  return (
    <Card>
      <MessageTable params={{ plant, q }} />
    </Card>
  );
}

export function MessageList() {
  const { q, plant, endpoint, direction, problems } = useRoute().query;
  const { from, before } = usePeriod();
  return (
    <Page title="Messages" note="Every inbound record and delivery attempt, newest first. Secrets are removed.">
      <Card>
        <div class="toolbar">
          <input
            aria-label="Number"
            placeholder="A number from either system"
            size={28}
            defaultValue={q}
            onChange={({ currentTarget }) => setQuery({ q: currentTarget.value.trim() })}
          />
          <PlantFilter />
          <Filter name="endpoint" />
          <Filter name="direction" choices={["in", "out"]} />
          <PeriodFilter name="Logged" />
          <label class="check">
            <input
              type="checkbox"
              checked={!!problems}
              onChange={() => setQuery({ problems: problems ? "" : "true" })}
            />
            Only problems
          </label>
        </div>
        <MessageTable params={{ q, plant, endpoint, direction, problems, from, to: before }} />
      </Card>
    </Page>
  );
}
