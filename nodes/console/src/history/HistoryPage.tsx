// The review of a plant's imported history, and its imports.
import { useEffect, useState } from "preact/hooks";
import { get } from "../api/client";
import { type Query, useGet } from "../api/query";
import type { Schemas } from "../api/types";
import { count, dateTime, moved, number, quantity } from "../lib/format";
import { href, useRoute } from "../lib/router";
import { sum } from "../lib/util";
import { Badge } from "../ui/Badge";
import { PlantFilter, WithPlants } from "../ui/filters";
import { Card, Page, Stat } from "../ui/layout";
import { Empty, Loaded, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { Day } from "../ui/values";
import { Imports, Progress } from "./Imports";
import { StoredLooseEnds } from "./LooseEnds";
import { CAUSES, ReviewCharts } from "./ReviewCharts";

type Review = Schemas["HistoryReview"];
type State = Schemas["history_import.State"];

const LISTED_MAX = 1000;
const KINDS = {
  used_blocked: "Used while blocked",
  shipped_blocked: "Shipped while blocked",
  used_expired: "Used after expiry",
  shipped_expired: "Shipped after expiry",
};

export function HistoryPage() {
  const actions = (
    <>
      <PlantFilter required />
      <button onClick={() => print()}>Print</button>
      <a class="button primary" href={href("/history/import", { plant: useRoute().query.plant })}>
        Import files
      </a>
    </>
  );
  return (
    <Page title="History" note="Could you have recalled each supplier lot?" actions={actions}>
      <WithPlants>{([plant]) => <PlantHistory key={plant} plant={plant} />}</WithPlants>
    </Page>
  );
}

function PlantHistory({ plant }: { plant: string }) {
  const query = useGet("/v1/plants/{plant}/history-imports", { plant });
  const state: Partial<State> = query.data?.items[0]?.state ?? {};
  if (query.data && !state.imports?.length)
    return (
      <Card>
        <Empty icon="history" title={`Nothing has been imported into ${plant} yet`}>
          <a href={href("/history/import", { plant })}>Import last year's spreadsheets</a> to find out.
        </Empty>
      </Card>
    );
  return (
    <Loaded query={query}>
      {() => (
        <>
          {state.imports?.some(({ status }) => status !== "imported") ? (
            <Progress plant={plant} state={state} />
          ) : (
            <PlantReview key={state.revision} plant={plant} />
          )}
          <Imports plant={plant} state={state} />
        </>
      )}
    </Loaded>
  );
}

/** A review reads the whole history, so it is loaded once for each revision. */
function PlantReview({ plant }: { plant: string }) {
  const [query, setQuery] = useState<Query<Review>>({});
  useEffect(() => {
    if (query.data) return;
    const load = () =>
      get("/v1/plants/{plant}/history/review", { plant, limit: LISTED_MAX }).then(
        (data) => setQuery({ data }),
        (error: Error) => setQuery({ error }),
      );
    const timer = setTimeout(() => void load(), query.error ? 3000 : 0);
    return () => clearTimeout(timer);
  }, [plant, query]);
  return (
    <Loaded query={query}>
      {(review) => (
        <>
          <Summary plant={plant} review={review} />
          <StoredLooseEnds plant={plant} found={review} />
          {review.supplier_lots > 0 && <ReviewCharts {...review} />}
          <Incidents plant={plant} review={review} />
          <Gaps plant={plant} review={review} />
        </>
      )}
    </Loaded>
  );
}

interface Props {
  plant: string;
  review: Review;
}

function LastDay({ plant, review: { first_at, last_day, lots } }: Props) {
  const note = (
    <>
      <a href={href("/lots", { plant })}>
        {count(lots, "lot")} of {plant}
      </a>
      {first_at && " since "}
      <Day at={first_at} plant={plant} />
    </>
  );
  // The node has already applied the plant's time zone.
  const day = last_day && dateTime(last_day, "UTC").split(",")[0];
  return <Stat name="Last day covered" value={day ?? "Unknown"} note={note} />;
}

function Summary({ plant, review }: Props) {
  const { supplier_lots, accounted, incident_counts: found, older_lots, unread } = review;
  const [blocked, expired] = [found.used_blocked + found.shipped_blocked, found.used_expired + found.shipped_expired];
  return (
    <>
      <div class="card stats">
        <Stat
          name="Supplier lots accounted for"
          value={supplier_lots ? `${Math.floor((100 * accounted) / supplier_lots)} %` : "None found"}
          note={`${number(accounted)} of ${number(supplier_lots)}`}
          tone={accounted < supplier_lots && "warn"}
        />
        <Stat
          name="Used or shipped while blocked"
          value={number(blocked)}
          note={found.same_day > 0 && `${found.same_day} more on the day of a block`}
          tone={blocked > 0 && "bad"}
        />
        <Stat name="Used or shipped after expiry" value={number(expired)} tone={expired > 0 && "bad"} />
        <LastDay plant={plant} review={review} />
      </div>
      {unread > 0 && (
        <Notice tone="bad" title={`The history lacks ${count(unread, "row")} that could not be read`}>
          Import the corrected files.
        </Notice>
      )}
      {!review.stock_confirmed && (
        <Notice tone="warn" title="No stock list shows the end of the history">
          What the movements leave of a lot counts as in stock. Import a stock list to find what is missing.
        </Notice>
      )}
      {review.left_in_stock > 0 && (
        <Notice tone="info" title={`${count(review.left_in_stock, "supplier lot")} still had stock on the last day`}>
          The history does not show where that stock went afterwards.
        </Notice>
      )}
      {older_lots > review.open_loose_ends && (
        <Notice
          tone="info"
          title={`${count(older_lots, "lot has", "lots have")} no receipt or production in the history`}
        >
          Their supplier lots are not reviewed.
        </Notice>
      )}
    </>
  );
}

const goods = ({ material, description }: { material: string; description: string }) => (
  <div class="muted">{description || material}</div>
);
const cutNote = (listed: number, all: number) =>
  listed < all ? ` The first ${number(listed)} of ${number(all)} are listed.` : "";

function Incidents({ plant, review: { incidents, incident_counts } }: Props) {
  const recall = (batch: string) => (
    <a class="id" href={href("/recall", { plant, batch })}>
      {batch}
    </a>
  );
  return (
    <Card
      title="Used or shipped while blocked or expired"
      note={`The newest first.${cutNote(incidents.length, sum(Object.values(incident_counts)))}`}
    >
      <Table
        stacked
        rows={incidents}
        pageSize={10}
        empty="The history shows none"
        columns={{
          Finding: ({ kind, certain }) => (
            <Badge tone={certain ? "bad" : "warn"}>{certain ? KINDS[kind] : "On the day of the block"}</Badge>
          ),
          Date: ({ at }) => <Day at={at} plant={plant} />,
          Lot: (row) => (
            <>
              {recall(row.batch)}
              {goods(row)}
            </>
          ),
          Quantity: moved,
          Because: ({ kind, batch, stopped_batch, since, reason }) => (
            <>
              {batch === stopped_batch ? "It" : <>Its ingredient {recall(stopped_batch)}</>}{" "}
              {kind.endsWith("blocked") ? "was blocked" : "expired"} on <Day at={since} plant={plant} />
              <div class="muted">{reason}</div>
            </>
          ),
          Customers: ({ customers }) => customers.map((name) => name || "Unknown").join(", "),
        }}
      />
    </Card>
  );
}

function Gaps({ plant, review: { gaps, supplier_lots, accounted } }: Props) {
  return (
    <Card
      title="Supplier lots with a gap"
      note={`The largest share first.${cutNote(gaps.length, supplier_lots - accounted)}`}
    >
      <Table
        stacked
        rows={gaps}
        pageSize={10}
        empty="None"
        columns={{
          "Supplier lot": ({ supplier, supplier_lot, batch, ...row }) => (
            <>
              <a class="id" href={href("/recall", supplier_lot ? { supplier_lot, supplier, plant } : { plant, batch })}>
                {supplier_lot || batch}
              </a>
              {goods(row)}
            </>
          ),
          Supplier: ({ supplier }) => supplier,
          Received: ({ received_at }) => <Day at={received_at} plant={plant} />,
          Gap: ({ cause }) => CAUSES[cause],
          "In lot": ({ where }) => (
            <>
              {where.batch}
              {goods(where)}
            </>
          ),
          Quantity: ({ cause, where }) =>
            !["unread", "returned"].includes(cause) &&
            Number(where.quantity) !== 0 &&
            `${quantity(where)} (${where.percent} %)`,
        }}
      />
    </Card>
  );
}
