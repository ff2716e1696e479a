import { ApiError, post } from "../api/client";
import { useGet } from "../api/query";
import type { Item } from "../api/types";
import { Action, OPS } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { capitalize, count, label, number } from "../lib/format";
import { href, useRoute } from "../lib/router";
import { openRecords } from "../api/endpoints";
import { Badge } from "../ui/Badge";
import { PlantFilter, WithPlants } from "../ui/filters";
import { Card, Page } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { Prose } from "../ui/values";
import { FeedActions, feedProgress } from "./Feed";

type Endpoint = Item<"/v1/plants/{plant}/endpoints">;

function pauseForm({ plant, system, name, output }: Endpoint): Form {
  const pause = (fields: object, done: string) =>
    post("/v1/endpoints/{plant}/{system}/pause", { plant, system }, fields).then(() => done);
  if (output?.paused)
    return { title: `Resume ${name} in ${plant}`, verb: "Resume", submit: () => pause({}, "Deliveries are resumed.") };
  return {
    title: `Pause ${name} in ${plant}`,
    verb: "Pause",
    intro: "Deliveries, including holds, wait in the outbox until the pause ends.",
    schema: object({ reason: TEXT, minutes: { type: "number" } }),
    initial: { minutes: 60 },
    async submit({ reason, minutes }) {
      if (!(Number(minutes) > 0)) throw new Error("Minutes must be a positive number.");
      return pause(
        { reason, until: new Date(Date.now() + Number(minutes) * 60_000).toISOString() },
        "Deliveries are paused.",
      );
    },
  };
}

const testForm = ({ plant, name }: Endpoint): Form => ({
  title: `Test ${name} in ${plant}`,
  verb: "Run checks",
  intro: "This node checks the connection. Nothing is written to the other system.",
  async submit() {
    const { passed, checks } = await post("/v1/plants/{plant}/endpoints/{name}/test", { plant, name });
    const results = checks.map((check) => ({ pointer: check.name, detail: `${check.result}. ${check.detail}` }));
    if (!passed) throw new ApiError(409, { detail: "A check failed.", errors: results });
    return `No check of ${name} failed.`;
  },
});

export function Endpoints() {
  const selected = useRoute().query.plant;
  return (
    <Page
      title="Endpoints"
      note="Connections to external systems. Open one to change its settings or its mapping, unless a node's file defines it."
      actions={
        <>
          <PlantFilter />
          <a class="button primary" href={href("/endpoints/new", { plant: selected })}>
            Connect a system
          </a>
        </>
      }
    >
      <WithPlants>{(plants) => plants.map((plant) => <PlantEndpoints key={plant} plant={plant} />)}</WithPlants>
    </Page>
  );
}

/** Dead letters and rejected records have a page of their own. */
const faultsOf = ({ findings }: Endpoint) =>
  findings.filter(({ code }) => !["dead_letters", "records_kept"].includes(code));

const onlyLags = (endpoint: Endpoint) => faultsOf(endpoint).every(({ code }) => code === "feed_lagging");

function Faults(endpoint: Endpoint) {
  const faults = endpoint.output?.paused ? [] : faultsOf(endpoint);
  const items = faults.map(({ detail }) => <Prose text={capitalize(detail)} />);
  return items.length ? (
    <Notice tone={onlyLags(endpoint) ? "warn" : "bad"} title={`Endpoint ${endpoint.name}`} items={items} />
  ) : null;
}

/** For an endpoint's own page. */
export function CurrentProblems({ plant, name }: { plant: string; name: string }) {
  const { data } = useGet("/v1/plants/{plant}/endpoints/{name}", { plant, name });
  if (!data) return null;
  const open = (data.output?.dead ?? 0) + openRecords(data);
  return (
    <>
      <Faults {...data} />
      {data.output?.paused && <Notice tone="warn" title="Deliveries are paused" />}
      {open > 0 && (
        <Notice tone="bad" title={`This endpoint has ${count(open, "open problem")}`}>
          <a href={href("/problems", { plant })}>Show the dead letters and rejected records</a>
        </Notice>
      )}
    </>
  );
}

function Health(endpoint: Endpoint) {
  const { plant, name, output, warnings } = endpoint;
  const open = (output?.dead ?? 0) + openRecords(endpoint);
  if (output?.paused) return <Badge tone="warn">Paused</Badge>;
  if (faultsOf(endpoint).length)
    return onlyLags(endpoint) ? <Badge tone="warn">Lagging</Badge> : <Badge tone="bad">Failing</Badge>;
  if (warnings && !open)
    return (
      <a href={href("/endpoints/{plant}/{name}", { plant, name })}>
        <Badge tone="warn">{count(warnings.length, "mapping warning")}</Badge>
      </a>
    );
  return open ? (
    <a href={href("/problems", { plant })}>
      <Badge tone="bad">{count(open, "problem")}</Badge>
    </a>
  ) : (
    <Badge tone="good">No problems</Badge>
  );
}

function PlantEndpoints({ plant }: { plant: string }) {
  return (
    <Card title={plant}>
      <Loaded query={useGet("/v1/plants/{plant}/endpoints", { plant })}>
        {({ items, problems }) => (
          <>
            {problems.length > 0 && (
              <Notice
                tone="bad"
                title="Deliveries without an endpoint"
                items={problems.map((text) => (
                  <Prose text={text} />
                ))}
              />
            )}
            {items.map((endpoint) => (
              <Faults key={endpoint.name} {...endpoint} />
            ))}
            <Table
              rows={items}
              empty="No system is connected to this plant"
              columns={{
                Endpoint: ({ name, settings }) =>
                  settings ? (
                    <a class="id" href={href("/endpoints/{plant}/{name}", { plant, name })}>
                      {name}
                    </a>
                  ) : (
                    <strong>{name}</strong>
                  ),
                System: ({ system, connector, feed }) => (
                  <>
                    {feed ? "Event feed" : label(system ?? "any")} <small>{connector}</small>
                  </>
                ),
                Health: (endpoint) => <Health {...endpoint} />,
                Waiting: ({ output, feed }) =>
                  feed
                    ? feedProgress(feed)
                    : output &&
                      number(output.waiting) + (output.accepted ? ` (${number(output.accepted)} accepted)` : ""),
                Delivered: ({ output }) => output && number(output.acknowledged),
                Received: ({ input }) => input && number(input.received),
                Actions: (endpoint) => (
                  <>
                    {endpoint.feed ? (
                      <FeedActions {...endpoint} />
                    ) : (
                      <a class="button" href={href("/messages", { plant, endpoint: endpoint.name })}>
                        Messages
                      </a>
                    )}
                    {endpoint.output && (
                      <Action owners={OPS} form={() => pauseForm(endpoint)}>
                        {endpoint.output.paused ? "Resume" : "Pause"}
                      </Action>
                    )}
                    <Action owners={OPS} form={() => testForm(endpoint)}>
                      Test
                    </Action>
                  </>
                ),
              }}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}
