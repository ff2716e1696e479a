// One hold with all its plants, receipts and systems.
import { ApiError } from "../api/client";
import { Action } from "../forms/Action";
import { count, label, moved } from "../lib/format";
import { dataHref, href } from "../lib/router";
import { sum, unique } from "../lib/util";
import { Doubts, doubtText } from "../lots/Doubts";
import { OnlyHere } from "../lots/ImpactTables";
import { scopeText } from "../lots/scope";
import { Badge, Status } from "../ui/Badge";
import { Card, Facts, Page } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { ActorLink, Time } from "../ui/values";
import { Acknowledgements } from "./Acknowledgements";
import { CustomerTable } from "./CustomerTable";
import { Decisions } from "./Decisions";
import { closeRecallForm, releaseForm, verifyForm } from "./holdActions";
import { HoldStatus, type WholeHold, holdHref, useHold, useReasons } from "./wholeHold";

type Part = WholeHold["parts"][number];

const inForce = ({ status }: { status: string }) => !status.startsWith("releas");
const scopeOf = ({ plant }: { plant: string }) => (plant === "enterprise" ? "all plants" : plant);

/** The hold's process starts a moment after its lot has committed the hold. `withSteps` adds what ends a recall. */
export function HoldCard({ id, plant, withSteps }: { id: string; plant?: string; withSteps?: boolean }) {
  const query = useHold(id, plant);
  const starting = query.error instanceof ApiError && query.error.status === 404;
  if (starting) return <Notice tone="info" title={`Waiting for hold ${id}`} />;
  return (
    <Loaded query={query}>
      {(hold) => (
        <>
          <Card
            title={`Hold ${id}`}
            badge={<Status value={hold.status} />}
            note={hold.reason}
            actions={
              <>
                <a class="button" href={holdHref(hold)}>
                  Open hold
                </a>
                {withSteps && <ClosingActions {...hold} />}
              </>
            }
          >
            <Gaps {...hold} />
            <Obstacles {...hold} />
            <WithoutSystems {...hold} />
            <Acknowledgements {...hold} />
          </Card>
          {withSteps && <CustomerTable hold={hold} />}
        </>
      )}
    </Loaded>
  );
}

/** The form starts with the hold's latest scope. */
const widenHref = ({ hold, plant, scopes }: WholeHold) =>
  href("/recall/scope", { ...scopes.at(-1), widen: hold, widen_plant: plant });

/** With `remedies`, the gaps get a card with buttons. */
function Gaps({ remedies, ...hold }: WholeHold & { remedies?: boolean }) {
  const { data = hold, error } = useReasons(hold.hold, hold.plant);
  const failure = error ? [`The search for gaps failed: ${error.message}`] : [];
  if (!data.incomplete.length && !error) return null;
  const items = [...(remedies ? [] : data.incomplete.map(doubtText)), ...failure];
  return (
    <>
      <Notice tone="bad" title="This hold may not reach everything" items={items.length ? items : undefined} />
      {remedies && (
        <Doubts doubts={data.doubts} hold={{ id: hold.hold, plant: hold.plant }} scopeHref={widenHref(hold)} />
      )}
    </>
  );
}

function Obstacles({ status, parts, containments, waits_for }: WholeHold) {
  const stillHeld = [
    ...parts.filter(inForce).map(({ plant }) => `The lots in ${plant}`),
    ...containments.filter(inForce).map((one) => `Later receipts in ${scopeOf(one)}`),
  ];
  return (
    <>
      {status === "partly_released" && stillHeld.length > 0 && (
        <Notice tone="warn" title="The release has reached only a part. These are still held:" items={stillHeld} />
      )}
      {waits_for.length > 0 && (
        <Notice tone={status === "partially_enforced" ? "bad" : "warn"} title="Still waiting for" items={waits_for} />
      )}
    </>
  );
}

export function HoldPage({ plant, id }: { plant: string; id: string }) {
  return (
    <Loaded query={useHold(id, plant)}>
      {(hold) => (
        <Page title={`Hold ${id}`} badge={<HoldStatus {...hold} />} note={hold.reason} actions={<Actions {...hold} />}>
          <Obstacles {...hold} />
          <Risks {...hold} />
          <WithoutSystems {...hold} />
          <Gaps {...hold} remedies />
          <Card>
            <HoldFacts {...hold} />
          </Card>
          <CustomerTable hold={hold} />
          <Plants {...hold} />
          <Card
            title="Lots"
            note={count(sum(hold.parts.map(({ lots = 0, readable }) => (readable ? lots : 0))), "lot")}
          >
            <Acknowledgements {...hold} />
          </Card>
          {hold.escaped.length > 0 && <Escapes {...hold} />}
          <Decisions {...hold} />
        </Page>
      )}
    </Loaded>
  );
}

function Actions(hold: WholeHold) {
  return (
    <>
      {hold.origins.length > 0 && (
        <a class="button" href={href("/recall/report", { hold: hold.hold, hold_plant: hold.plant })}>
          Recall report
        </a>
      )}
      {[...hold.parts, ...hold.containments].some(inForce) && (
        <a class="button" href={widenHref(hold)}>
          Widen…
        </a>
      )}
      <ClosingActions {...hold} />
    </>
  );
}

function ClosingActions(hold: WholeHold) {
  return (
    <>
      {hold.parts.some(({ recall, readable }) => recall && readable) && (
        <Action owners={["qms"]} form={() => closeRecallForm(hold)}>
          Close recall
        </Action>
      )}
      {[...hold.parts, ...hold.containments, ...hold.orders].some(inForce) && (
        <Action style="primary" owners={[hold.authority]} form={() => releaseForm(hold)}>
          Release…
        </Action>
      )}
    </>
  );
}

function WithoutSystems({ parts }: WholeHold) {
  const alone = parts.filter((one) => one.readable && one.status.startsWith("enforced") && !one.systems.length);
  return alone.length ? <OnlyHere plants={alone.map(({ plant }) => plant)} /> : null;
}

function Risks({ parts, escaped, problems }: WholeHold) {
  const shipped = escaped.length ? count(escaped.length, "shipment item") : "stock of another plant";
  const skipped = parts.flatMap(({ plant, systems }) =>
    systems.filter(({ proof }) => proof === "not_notified").map(({ system }) => `${label(system)} in ${plant}`),
  );
  return (
    <>
      {problems.includes("recall_open") && (
        <Notice tone="bad" title={`Recall open: ${shipped} left before the hold`}>
          A release does not close the recall. Close it when the customers have been dealt with.
        </Notice>
      )}
      {skipped.length > 0 && (
        <Notice tone="warn" title={`Not notified: ${skipped.join(", ")}`}>
          These systems did not get the hold for every lot and may treat the stock as free.
        </Notice>
      )}
    </>
  );
}

function HoldFacts(hold: WholeHold) {
  const scopes = unique(hold.scopes.map(scopeText));
  const hasOwnScope = scopes.length > (hold.supplier_lot || hold.material ? 1 : 0);
  return (
    <Facts
      items={{
        Type: `${label(hold.type)} (only the ${label(hold.authority)} may release it)`,
        "Supplier lot": hold.supplier_lot && `${hold.supplier_lot}${hold.supplier ? ` from ${hold.supplier}` : ""}`,
        Material: hold.material,
        Location: hold.location,
        Scope:
          hasOwnScope &&
          scopes.map((text, at) => (
            <div key={text}>
              {scopes.length > 1 && <strong>{at + 1}. </strong>}
              {text}
            </div>
          )),
        [hasOwnScope ? "Later lots" : "Later receipts"]:
          hold.containments.length > 0 &&
          hold.containments.map((one) => (
            <div key={one.plant}>
              <a href={dataHref(`${one.plant}/supplier_containment/${hold.hold}`)}>
                {inForce(one) ? "Held" : "Free"} in {scopeOf(one)}
              </a>
            </div>
          )),
        "Placed by": hold.placed_by,
        Placed: hold.placed_at && <Time at={hold.placed_at} plant={hold.plant} />,
      }}
    />
  );
}

function Proof({ plant, of }: { plant: string; of: Part["systems"][number] }) {
  const { system, proof, verified_at, acknowledged_at, problem } = of;
  const [tone, text] = (
    {
      verified: ["good", "Verified"],
      acknowledged: ["plain", "Only acknowledged"],
      pending: ["info", "Waiting"],
      not_notified: ["warn", "Not notified"],
    } as const
  )[proof];
  const at = proof === "verified" ? verified_at : proof === "acknowledged" ? acknowledged_at : undefined;
  return (
    <div class="proof">
      <strong>{label(system)}</strong>
      <span>
        <Badge tone={tone}>{text}</Badge> <Time at={at} plant={plant} />
        {proof !== "verified" && verified_at && (
          <div class="muted">
            Last verified <Time at={verified_at} plant={plant} />
          </div>
        )}
        {problem && <div class="muted">{problem}</div>}
      </span>
    </div>
  );
}

function Plants(hold: WholeHold) {
  const unread = hold.unavailable.filter((plant) => !hold.parts.some((part) => part.plant === plant));
  const rows: (Partial<Part> & { plant: string })[] = [...hold.parts, ...unread.map((plant) => ({ plant }))];
  const verifiable = hold.parts.filter((part) => part.readable && part.systems.length > 0 && inForce(part));
  return (
    <Card
      title="Plants and systems"
      note="Verified means that the block was read back from the system. An acknowledgement says only that it was set once."
      actions={verifiable.length > 0 && <Action form={() => verifyForm(hold.hold, verifiable)}>Verify now</Action>}
    >
      <Table
        stacked
        rows={rows}
        empty="No plant has a lot of this hold yet"
        columns={{
          Plant: ({ plant, readable }) =>
            readable ? <a href={dataHref(`${plant}/hold/${hold.hold}`)}>{plant}</a> : plant,
          Status: ({ plant, status, released_at }) => (
            <>
              <Status value={status ?? "unavailable"} />{" "}
              {status === "released" && <Time at={released_at} plant={plant} />}
            </>
          ),
          Lots: ({ lots }) => lots,
          Systems: ({ plant, readable, systems }) =>
            readable === false ? (
              <span class="muted">Outside your rights</span>
            ) : (
              systems?.map((one) => <Proof key={one.system} plant={plant} of={one} />)
            ),
        }}
      />
    </Card>
  );
}

function Escapes({ escaped }: WholeHold) {
  return (
    <Card title="Affected customers">
      <Table
        stacked
        rows={escaped}
        columns={{
          Customer: (row) => <strong>{row.customer ?? "Unknown"}</strong>,
          Shipment: (row) => <ActorLink address={`${row.plant}/shipment/${row.shipment}`} />,
          Plant: (row) => row.plant,
          Lot: (row) => <ActorLink address={`${row.plant}/batch/${row.batch}`} />,
          Quantity: moved,
          Shipped: (row) => <Time at={row.at} plant={row.plant} />,
        }}
      />
    </Card>
  );
}
