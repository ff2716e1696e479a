// The review of a plant's imported history, and its imports.
import { useEffect, useState } from "preact/hooks";
import { get, post } from "../api/client";
import { type Query, useGet } from "../api/query";
import type { Schemas } from "../api/types";
import { Action } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { REASON } from "../forms/schema";
import { count, number, quantity } from "../lib/format";
import { href, useRoute } from "../lib/router";
import { sum } from "../lib/util";
import { Badge } from "../ui/Badge";
import { PlantFilter, WithPlants } from "../ui/filters";
import { Card, Page, Stat } from "../ui/layout";
import { Empty, Loaded, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { Day, Time } from "../ui/values";
import { IMPORTERS } from "./ImportPage";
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
            <Card title="Updating the lots" note="This continues if you leave the page, and after a restart.">
              <div class="padded">
                <progress aria-label="Progress" value={state.done} max={state.total || 1} />
              </div>
            </Card>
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
        <Stat
          name={`Lots of ${plant}`}
          value={number(review.lots)}
          href={href("/lots", { plant })}
          note={
            review.first_at && (
              <>
                <Day at={review.first_at} plant={plant} /> to <Day at={review.last_at} plant={plant} />
              </>
            )
          }
        />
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
      {older_lots > 0 && (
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
          Quantity: quantity,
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
            !["unread", "returned"].includes(cause) && `${quantity(where)} (${where.percent} %)`,
        }}
      />
    </Card>
  );
}

const removeForm = (plant: string, number?: number): Form => ({
  title: `Remove import ${number}`,
  verb: "Remove",
  intro: "Its movements are taken back, unless another import has them too. Its materials and the empty lots stay.",
  schema: REASON,
  danger: true,
  submit: (fields) =>
    post("/v1/plants/{plant}/history-imports/{id}/remove", { plant, id: "all" }, { ...fields, number }).then(
      () => "The import is being removed.",
    ),
});

function Imports({ plant, state: { imports = [], failures = [] } }: { plant: string; state: Partial<State> }) {
  return (
    <Card title="Imports">
      {failures.length > 0 && <Notice tone="bad" title="Not everything could be applied" items={failures} />}
      <Table
        rows={imports}
        columns={{
          Number: (row) => row.number,
          Files: ({ files }) => files?.join(", "),
          Movements: ({ movements = 0, unread }) => (
            <>
              {number(movements)} {!!unread && <Badge tone="bad">{count(unread, "unread row")}</Badge>}
            </>
          ),
          Imported: ({ at, by }) => (
            <>
              <Time at={at} plant={plant} /> <div class="muted">by {by}</div>
            </>
          ),
          Actions: (row) => (
            <Action owners={IMPORTERS} form={() => removeForm(plant, row.number)}>
              Remove
            </Action>
          ),
        }}
      />
    </Card>
  );
}
