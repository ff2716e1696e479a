import type { ComponentChildren } from "preact";
import { get } from "../api/client";
import { useQuery } from "../api/query";
import { count, duration, label } from "../lib/format";
import { indented } from "../lib/json";
import { href } from "../lib/router";
import type { Params } from "../lib/util";
import { Status } from "../ui/Badge";
import { Card, Facts, Page } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { ActorLink, Disclosure, Time, TransactionLink } from "../ui/values";
import { Gaps, Links, Outcome } from "./MessageList";
import { type MessageDetails, OUTCOMES, isMapped, messageHref, partyOf, titleOf } from "./model";

const ATTEMPTS_SHOWN = 5;

function Side({
  title,
  line,
  headers,
  children,
}: {
  title: string;
  line?: string;
  headers?: string;
  children?: ComponentChildren;
}) {
  return (
    <div>
      <p>
        <strong>{title}</strong> {line && <code>{line}</code>}
      </p>
      {children}
      {headers && (
        <Disclosure summary={<small>Headers</small>}>
          <Body text={headers} />
        </Disclosure>
      )}
    </div>
  );
}

const Body = ({ text }: { text?: string }) =>
  text ? <pre tabIndex={0}>{indented(text)}</pre> : <small>No body</small>;

function Exchange({ exchange }: { exchange: MessageDetails["exchanges"][number] }) {
  const { method, target, status, cut } = exchange;
  return (
    <>
      {cut && <Notice tone="info" title="A body is cut at 64 KiB" />}
      <div class="sides">
        <Side title="Request" line={`${method} ${target}`} headers={exchange.request_headers}>
          <Body text={exchange.request} />
        </Side>
        <Side title="Response" line={status ?? "none"} headers={exchange.response_headers}>
          <Body text={exchange.response} />
        </Side>
      </div>
    </>
  );
}

function Inbound({ input, commands = [], plant, outcome: result }: MessageDetails) {
  if (!isMapped({ outcome: result }))
    return (
      <Side title="Content">
        <Body text={input} />
      </Side>
    );
  return (
    <div class="sides">
      <Side title="Record">
        <Body text={input} />
      </Side>
      <Side title="Commands">
        {!commands.length && <small>None</small>}
        {commands.map(({ kind, id, command, outcome, detail, correlation }, at) => (
          <div key={at} class="row">
            <Status value={outcome} /> {label(command)}
            <ActorLink address={`${plant}/${kind}/${id}`} named />
            <TransactionLink id={correlation} />
            {detail && <small>{detail}</small>}
          </div>
        ))}
      </Side>
    </div>
  );
}

/** An ERP connector makes many requests for one delivery, so only its last is open. */
function BothSides(message: MessageDetails) {
  const { direction, exchanges, omitted_exchanges: omitted, cut } = message;
  const last = exchanges.at(-1);
  return (
    <div class="stack">
      {cut && <Notice tone="info" title="This message is not logged in full" />}
      {omitted && <Notice tone="info" title={`The log omits ${count(omitted, "earlier request")}`} />}
      {direction === "in" && <Inbound {...message} />}
      {direction === "out" && !last && <p class="muted">No request was made.</p>}
      {exchanges.slice(0, -1).map((exchange, at) => (
        <Disclosure key={at} summary={`${exchange.method} ${exchange.target}: ${exchange.status ?? "no response"}`}>
          <Exchange exchange={exchange} />
        </Disclosure>
      ))}
      {last && <Exchange exchange={last} />}
    </div>
  );
}

const useMessage = (id: string) => useQuery(id, () => get("/v1/messages/{id}", { id }), Infinity);

function LoadedSides({ id }: { id: string }) {
  return <Loaded query={useMessage(id)}>{(message) => <BothSides {...message} />}</Loaded>;
}

/** The bodies of the newest messages that match, for a step of a timeline. */
export function Bodies({ params }: { params: Params }) {
  const query = useQuery(JSON.stringify(params), () => get("/v1/messages", { ...params, limit: ATTEMPTS_SHOWN }), 5000);
  return (
    <Loaded query={query}>
      {({ items, next, incomplete }) => (
        <div class="stack bodies">
          <Gaps incomplete={incomplete} />
          {!items.length && <p class="muted">The message log has nothing for this step.</p>}
          {items.map((message) => (
            <div key={message.id}>
              <p class="row">
                <a href={messageHref(message)}>{titleOf(message)}</a>
                <Outcome {...message} />
                {items.length > 1 && <Time at={message.at} plant={message.plant} />}
              </p>
              <LoadedSides id={message.id} />
            </div>
          ))}
          {next && (
            <a href={href("/messages", { plant: params.plant, q: params.delivery ?? params.q })}>Earlier messages</a>
          )}
        </div>
      )}
    </Loaded>
  );
}

function Details(message: MessageDetails) {
  const { plant, endpoint, direction, detail, delivery, attempt, duration_ms, correlation } = message;
  const isEditable = endpoint && endpoint !== "documents" && !endpoint.startsWith("config-");
  const actions = (
    <>
      {delivery && (
        <a class="button" href={href("/messages", { plant, q: delivery })}>
          All attempts
        </a>
      )}
      {isEditable && (
        <a class="button" href={href("/endpoints/{plant}/{endpoint}", { plant, endpoint, sample: message.id })}>
          Open in the endpoint's editor
        </a>
      )}
    </>
  );
  return (
    <Page
      title={titleOf(message)}
      badge={<Outcome {...message} />}
      note={`${partyOf(message)} in ${plant}`}
      actions={actions}
    >
      {detail && (
        <Notice tone={OUTCOMES[message.outcome][0] === "good" ? "info" : OUTCOMES[message.outcome][0]} title={detail} />
      )}
      <Card>
        <Facts
          items={{
            Time: <Time at={message.at} plant={plant} />,
            Endpoint: endpoint,
            About: message.links.length > 0 && <Links message={message} />,
            Document: message.document,
            [direction === "out" ? "Reference" : "Key"]: message.key,
            Source: message.source,
            Attempt: attempt && `${attempt}, took ${duration(duration_ms ?? 0)}`,
            Node: message.node,
            Cause: correlation && <TransactionLink id={correlation} />,
          }}
        />
      </Card>
      <Card>
        <div class="padded stack">
          <BothSides {...message} />
          {direction === "out" && (
            <Disclosure summary="The delivery before it was mapped">
              <Body text={message.input} />
            </Disclosure>
          )}
        </div>
      </Card>
    </Page>
  );
}

export function MessagePage({ id }: { id: string }) {
  return <Loaded query={useMessage(id)}>{(message) => <Details {...message} />}</Loaded>;
}
