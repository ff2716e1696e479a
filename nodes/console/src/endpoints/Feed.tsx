// The status and the actions of an event feed.
import { send } from "../api/client";
import { useGet } from "../api/query";
import { Action, OPS } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { capitalize, duration } from "../lib/format";
import { url } from "../lib/util";
import { Card, Facts } from "../ui/layout";
import { Loaded } from "../ui/states";
import { Prose, Time } from "../ui/values";
import { ENDPOINT, type Endpoint } from "./draft";

export function feedProgress({ caught_up, copying, lag_ms, error, unreadable }: NonNullable<Endpoint["feed"]>) {
  if (caught_up) return "Caught up";
  if (lag_ms) return `${duration(lag_ms)} behind`;
  return error ? "Stopped" : copying ? "Filling the views" : unreadable ? "Views incomplete" : "Catching up";
}

function updateForm({ plant, name, version }: Endpoint, change: object, done: string) {
  return {
    schema: object({}, { reason: TEXT }),
    submit: ({ reason }) =>
      send(url(ENDPOINT, { plant, name }), { ...change, version, reason }, "PATCH").then(() => done),
  } satisfies Partial<Form>;
}

function restartForm(endpoint: Endpoint): Form {
  const after = String(endpoint.settings?.after ?? "0");
  const start = { "0": "the oldest event in the journal", now: "the next event, and skips those that wait" }[after];
  return {
    title: `Restart ${endpoint.name} in ${endpoint.plant}`,
    verb: "Restart",
    danger: true,
    intro: `The feed starts again with ${start ?? `the event after ${after}`}. The setting After decides that.`,
    ...updateForm(endpoint, { reset_cursor: true }, "The feed restarts."),
  };
}

export function FeedActions(endpoint: Endpoint) {
  const gap = endpoint.feed?.gap;
  const acceptForm = (): Form => ({
    title: `Accept the gap of ${endpoint.name}`,
    verb: "Accept",
    intro: `The receiver lacks the events between ${gap?.after} and ${gap?.resumed}. Tell its readers first.`,
    ...updateForm(endpoint, { settings: { accepted_gap: gap?.resumed } }, "The gap is accepted."),
  });
  return (
    <>
      {gap?.resumed && (
        <Action owners={OPS} form={acceptForm}>
          Accept gap
        </Action>
      )}
      <Action owners={OPS} form={() => restartForm(endpoint)}>
        Restart
      </Action>
    </>
  );
}

export function FeedStatus({ plant, name }: { plant: string; name: string }) {
  return (
    <Card title="Feed">
      <Loaded query={useGet(ENDPOINT, { plant, name })}>
        {({ feed, problems }) => (
          <>
            {problems.map((text) => (
              <p key={text} class="padded">
                <Prose text={capitalize(text)} />
              </p>
            ))}
            <Facts
              items={{
                Progress: feed && feedProgress(feed),
                Position: feed?.position,
                "Last write": feed?.last_success && <Time at={feed.last_success} plant={plant} />,
              }}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}
