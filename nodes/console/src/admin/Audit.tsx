import { useMemo, useState } from "preact/hooks";
import { allPages, get } from "../api/client";
import { useQuery } from "../api/query";
import type { Get, Item } from "../api/types";
import { eventLabel, label } from "../lib/format";
import { useRoute } from "../lib/router";
import { Status } from "../ui/Badge";
import { Filter, PeriodFilter, PlantFilter, WithPlants, usePeriod } from "../ui/filters";
import { Card, Page } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { type Columns, Paged, Table } from "../ui/Table";
import { ActorLink, Disclosure, Json, Time, TransactionLink } from "../ui/values";

const PERIOD_MINUTES: Record<string, number> = {
  last_5_minutes: 5,
  last_hour: 60,
  last_day: 1440,
  last_30_days: 43_200,
};

export function Audit() {
  const isFiltered = Object.entries(useRoute().query).some(([name, value]) => name !== "plant" && value);
  return (
    <Page
      title="Audit"
      note="What people and systems have sent, newest first. With a filter, every record, oldest first."
      actions={<PlantFilter required />}
    >
      <Card>
        <div class="toolbar">
          <Filter name="period" choices={Object.keys(PERIOD_MINUTES)} />
          <Filter name="actor" hint="Actor, such as order/4711" />
          <Filter name="principal" />
          <PeriodFilter name="Recorded" />
        </div>
        <WithPlants>
          {([plant]) => (isFiltered ? <Records plant={plant} /> : <Latest key={plant} plant={plant} />)}
        </WithPlants>
      </Card>
    </Page>
  );
}

const summary = ({ command, events, source }: Item<"/v1/audit">) =>
  command ? label(command) : eventLabel(events?.[0]?.type ?? source);

const columnsFor = (plant: string): Columns<Item<"/v1/audit">> => ({
  Time: ({ at }) => <Time at={at} plant={plant} />,
  Action: (record) => (
    <Disclosure summary={summary(record)}>
      <Json value={record} />
      <TransactionLink id={record.correlation} />
    </Disclosure>
  ),
  Outcome: ({ outcome }) => <Status value={outcome} />,
  Actor: (record) => record.actor && <ActorLink address={`${plant}/${record.actor}`} named />,
  By: (record) =>
    record.on_behalf_of ? (
      <>
        {record.on_behalf_of} <small>via {record.principal}</small>
      </>
    ) : (
      record.principal
    ),
});

const [POSITIONS_PER_READ, READS_PER_PAGE, RECORDS_PER_PAGE] = [250, 20, 50];

/** The journal is read forwards, so this reads one stretch of positions after another, from its end. */
async function latestRecords(plant: string, start?: number) {
  let to = start ?? (await get("/v1/plants")).items.find((one) => one.plant === plant)?.applied ?? 0;
  const items: Item<"/v1/audit">[] = [];
  for (let read = 0; to > 0 && read < READS_PER_PAGE && items.length < RECORDS_PER_PAGE; read++) {
    const from = Math.max(1, to - POSITIONS_PER_READ + 1);
    const { pages } = await allPages((cursor) =>
      get("/v1/audit", { plant, from, to, cursor, clients: true, limit: 1000 }),
    );
    items.push(...pages.flatMap((page) => page.items).reverse());
    to = pages[0]!.truncated ? 0 : from - 1;
  }
  return { items, earlier: to };
}

function Latest({ plant }: { plant: string }) {
  const [start, setStart] = useState<number>();
  return (
    <Loaded query={useQuery(`${start}`, () => latestRecords(plant, start), 3000)}>
      {({ items, earlier }) => (
        <>
          <Table
            rows={items}
            empty={earlier ? "Nothing in this stretch" : "No command was sent"}
            columns={columnsFor(plant)}
          />
          <div class="pager">
            <button disabled={!start} onClick={() => setStart(undefined)}>
              Newest
            </button>
            <button disabled={!earlier} onClick={() => setStart(earlier)}>
              Earlier
            </button>
          </div>
        </>
      )}
    </Loaded>
  );
}

function Records({ plant }: { plant: string }) {
  const { actor, principal, period = "" } = useRoute().query;
  const minutes = PERIOD_MINUTES[period];
  const days = usePeriod();
  const recent = useMemo(() => minutes && new Date(Date.now() - minutes * 60_000).toISOString(), [minutes]);
  return (
    <Paged<Get<"/v1/audit">>
      path="/v1/audit"
      params={{ plant, actor, principal, from: days.from ?? recent, to: days.before }}
    >
      {({ items, truncated, next }) => (
        <>
          {truncated && (
            <Notice tone="warn" title="Earlier history is not retained">
              The journal starts at <Time at={truncated.since} plant={plant} />.
            </Notice>
          )}
          <Table
            rows={items}
            pageSize={Infinity}
            empty={next ? "No match so far. Continue with the next page." : "No record matches"}
            columns={columnsFor(plant)}
          />
        </>
      )}
    </Paged>
  );
}
