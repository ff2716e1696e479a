import { count, moved, movedTotal, number, quantity } from "../lib/format";
import { unique } from "../lib/util";
import { Badge } from "../ui/Badge";
import { Card, Stat } from "../ui/layout";
import { Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { ActorLink, Day, Time } from "../ui/values";
import { BalanceTable, balanceText } from "./BalanceTable";
import { doubtText } from "./Doubts";
import { lotHref } from "./Graph";
import type { Impact } from "./impact";
import { type Records, described } from "./records";
import type { Lot } from "./tree";

const RELATIONS = { reserved: "Loses its reservation", consumed: "Consumed the lot", produced: "Produced the lot" };
const lotLink = (lot: Lot) => (
  <a class="id" href={lotHref(lot)}>
    {lot.batch}
    {lot.serial && ` / ${lot.serial}`}
  </a>
);
const distinct = <T extends { plant: string }>(rows: T[], id: keyof T) =>
  unique(rows.map((row) => [row.plant, row[id]].join("/"))).length;

export const OnlyHere = ({ plants }: { plants: string[] }) => (
  <Notice tone="warn" title="Block the stock by hand too">
    No other system is connected in {plants.join(" and ")}, so the hold is only in Millrace.
  </Notice>
);

/** With `listed`, the notice names the gaps. Otherwise the page has a card for them. */
export function Warnings({
  complete,
  gaps,
  parked,
  notNotified,
  withoutSystems,
  listed,
}: Impact & { listed?: boolean }) {
  return (
    <>
      {!complete && (
        <Notice
          tone="bad"
          title="This trace is incomplete. More lots and customers may be affected."
          items={listed ? gaps.map(doubtText) : undefined}
        >
          {!listed && "The reasons are under Doubts."}
        </Notice>
      )}
      {parked.length > 0 && (
        <Notice tone="warn" title={`These lots have ${count(parked.length, "open exception")}`}>
          Resolve them under <a href="#/problems">Problems</a>.
        </Notice>
      )}
      {notNotified.length > 0 && (
        <Notice tone="warn" title={`Not notified: ${notNotified.join(", ")}`}>
          A system that is not connected or not live gets no hold. Block the stock there by hand.
        </Notice>
      )}
      {listed && !notNotified.length && withoutSystems.length > 0 && <OnlyHere plants={withoutSystems} />}
    </>
  );
}

export function Totals({ lots, orders, allocated, shipped, possiblyShipped, customers }: Impact) {
  const known = new Set(shipped.map(({ customer }) => customer));
  const possible = unique(possiblyShipped.map(({ customer }) => customer)).filter((one) => !known.has(one)).length;
  const named = customers.filter(({ name }) => name).length;
  const unexplained = lots.filter(({ balance }) => !balance || balance.not_recorded || Number(balance.unexplained));
  const reserved = orders.filter(({ relation }) => relation === "reserved");
  return (
    <div class="card stats">
      <Stat
        name="Customers affected"
        value={`${named}${named < customers.length ? " + unknown" : ""}`}
        note={`${count(distinct(shipped, "shipment"), "shipment")} already sent${possible ? `. ${count(possible, "more customer")} in doubt` : ""}`}
        tone={shipped.length > 0 && "bad"}
      />
      <Stat
        name="Lots"
        value={number(lots.length)}
        note={`${number(lots.filter(({ held }) => held).length)} under a hold`}
      />
      <Stat
        name="Orders"
        value={distinct(orders, "order")}
        note={`${distinct(reserved, "order")} still reserving this stock`}
      />
      <Stat
        name="Shipments to stop"
        value={distinct(allocated, "shipment")}
        note="Allocated, not shipped"
        tone={allocated.length > 0 && "warn"}
      />
      <Stat
        name="Unexplained"
        value={unexplained.length ? count(unexplained.length, "lot") : "None"}
        note={unexplained.length ? "See the mass balance" : "These lots add up"}
        tone={unexplained.length > 0 && "bad"}
      />
    </div>
  );
}

type Shipment = Impact["allocated" | "shipped"][number];
const shipmentColumns = {
  Customer: ({ customer }: { customer?: string }) =>
    customer ? <strong>{customer}</strong> : <Badge tone="bad">Unknown customer</Badge>,
  Shipment: (row: Shipment) => <ActorLink address={`${row.plant}/shipment/${row.shipment}`} />,
  Plant: (row: Shipment) => row.plant,
  Lot: lotLink,
  Quantity: moved,
};

type Sent = Pick<Shipment, "customer" | "plant" | "shipment" | "material" | "quantity" | "unit">;

function Products({ rows }: { rows: Sent[] }) {
  const products = [...Map.groupBy(rows, ({ material = "" }) => material)].sort(([a], [b]) => a.localeCompare(b));
  return (
    <>{products.map(([name, same]) => (products.length > 1 ? `${name} (${movedTotal(same)})` : name)).join(", ")}</>
  );
}

/** One row for each customer. */
export function CustomerTotals({
  shipped,
  possiblyShipped = [],
  pageSize,
}: {
  shipped: Sent[];
  possiblyShipped?: Sent[];
  pageSize: number;
}) {
  const byCustomer = (rows: Sent[]) => Map.groupBy(rows, ({ customer }) => customer ?? "");
  const [sent, possible] = [byCustomer(shipped), byCustomer(possiblyShipped)];
  const names = unique([...sent.keys(), ...possible.keys()]).sort((a, b) => a.localeCompare(b));
  if (!names.length) return null;
  const totalIn = (of: typeof sent) => (name: string) => {
    const rows = of.get(name);
    if (!rows) return "None";
    return (
      <>
        <strong>{movedTotal(rows)}</strong> in {count(distinct(rows, "shipment"), "shipment")}
        <div class="muted">
          <Products rows={rows} />
        </div>
      </>
    );
  };
  return (
    <Card title="Totals by customer">
      <Table
        rows={names}
        pageSize={pageSize}
        columns={{
          Customer: (customer) => shipmentColumns.Customer({ customer }),
          Sent: totalIn(sent),
          ...(possible.size > 0 && { "In doubt": totalIn(possible) }),
        }}
        totals={{ Customer: "Total", Sent: movedTotal(shipped) || "None", "In doubt": movedTotal(possiblyShipped) }}
      />
    </Card>
  );
}

function PossibleTables({ impact, pageSize }: { impact: Impact; pageSize: number }) {
  return (
    <>
      {impact.possiblyShipped.length > 0 && (
        <Card title="Customers that may be affected" note="These shipments are of lots that are in doubt.">
          <Table stacked rows={impact.possiblyShipped} pageSize={pageSize} columns={shipmentColumns} />
        </Card>
      )}
      {impact.possibleLots.length > 0 && (
        <Card title="Lots that may be affected" note="These lots are in doubt. Hold or clear them under Doubts.">
          <Table
            stacked
            rows={impact.possibleLots}
            pageSize={pageSize}
            columns={{
              Lot: lotLink,
              Plant: (row) => row.plant,
              Material: (row) => row.material,
              Entered: quantity,
              Status: (row) => <Badge tone={row.held ? "bad" : "plain"}>{row.held ? "Held" : "Not held"}</Badge>,
            }}
          />
        </Card>
      )}
    </>
  );
}

function WhereaboutsTables({ impact, pageSize }: { impact: Impact; pageSize: number }) {
  return (
    <>
      {impact.returns.length > 0 && (
        <Card title="Returned by customers">
          <Table
            stacked
            rows={impact.returns}
            pageSize={pageSize}
            columns={{ Customer: (row) => row.customer, Lot: lotLink, Quantity: quantity }}
          />
        </Card>
      )}
      {impact.packed.length > 0 && (
        <Card title="Pallets and cases in the plants">
          <Table
            stacked
            rows={impact.packed}
            pageSize={pageSize}
            columns={{
              "Handling unit": (row) => (
                <>
                  {[row.handling_unit, ...row.packed_in].join(" in ")}{" "}
                  {!row.certain && <Badge tone="warn">May have been opened</Badge>}
                </>
              ),
              Location: (row) => [row.plant, row.location].filter(Boolean).join(", "),
              Lot: lotLink,
              Quantity: quantity,
            }}
          />
        </Card>
      )}
    </>
  );
}

const OrderTable = ({ impact, pageSize }: { impact: Impact; pageSize: number }) => (
  <Card title="Orders">
    <Table
      stacked
      rows={impact.orders.toSorted((a, b) => b.relation.localeCompare(a.relation))}
      pageSize={pageSize}
      empty="No order uses these lots"
      columns={{
        Order: (row) => <ActorLink address={`${row.plant}/order/${row.order}`} />,
        Plant: (row) => row.plant,
        Lot: lotLink,
        Relation: (row) => RELATIONS[row.relation],
      }}
    />
  </Card>
);

// A loose end probably says where the stock went.
const mayExplain =
  (impact: Impact) =>
  ({ plant, batch, serial }: Lot) =>
    !serial &&
    !impact.doubts.some(
      ({ cause, sign_at }) => cause === "history_loose_end" && sign_at?.plant === plant && sign_at.batch === batch,
    );

/** With `trace`, the tables have the descriptions, dates and addresses of a report. */
export function ImpactTables({ impact, pageSize, trace }: { impact: Impact; pageSize: number; trace?: Records }) {
  const lots = new Map(trace?.lots.map((one) => [`${one.plant}/${one.batch}`, one]));
  const customers = new Map(
    trace?.records.map((one) => [one.customer, [one.customer_name, one.customer_address].filter(Boolean).join(", ")]),
  );
  const detailsOf = ({ plant, batch }: Lot) => lots.get(`${plant}/${batch}`);
  return (
    <>
      <Card title="Affected customers" note="These shipments have left. A hold cannot stop them.">
        <Table
          stacked
          rows={impact.customers.flatMap(({ shipments }) => shipments)}
          pageSize={pageSize}
          empty={impact.complete ? "Nothing has been shipped" : "No shipment found so far"}
          columns={{
            ...shipmentColumns,
            Customer: (row) => (
              <>
                {shipmentColumns.Customer(row)} <div class="muted">{customers.get(row.customer)}</div>
              </>
            ),
            Shipped: (row) => (
              <>
                <Time at={row.at} plant={row.plant} /> {!row.certain && <Badge tone="warn">Units not recorded</Badge>}
                {row.handling_units && <div class="muted">on {row.handling_units.join(", ")}</div>}
              </>
            ),
          }}
        />
      </Card>
      <WhereaboutsTables impact={impact} pageSize={pageSize} />
      <PossibleTables impact={impact} pageSize={pageSize} />
      {impact.allocated.length > 0 && (
        <Card title="Shipments that a hold stops">
          <Table stacked rows={impact.allocated} pageSize={pageSize} columns={shipmentColumns} />
        </Card>
      )}
      <BalanceTable lots={impact.lots} pageSize={pageSize} lotLink={lotLink} mayExplain={mayExplain(impact)} />
      <Card title="Lots">
        <Table
          stacked
          rows={impact.lots}
          pageSize={pageSize}
          columns={{
            Lot: lotLink,
            Plant: (row) => row.plant,
            Material: (row) => described({ ...row, ...detailsOf(row) }),
            ...(trace && {
              "Received or made": (row: Lot) => <Day at={detailsOf(row)?.first_at} plant={row.plant} />,
              Expires: (row: Lot) => <Day at={detailsOf(row)?.expires} plant={row.plant} />,
            }),
            Entered: (row) => (row.balance ? balanceText([row], "entered") : quantity(row)),
            "In stock": (row) => balanceText([row], "in_stock"),
            Status: (row) => (
              <>
                <Badge tone={row.held ? "bad" : "plain"}>{row.held ? "Held" : "Not held"}</Badge>{" "}
                {!row.linked && <Badge tone="warn">Not linked: hold it separately</Badge>}
              </>
            ),
          }}
        />
      </Card>
      <OrderTable impact={impact} pageSize={pageSize} />
    </>
  );
}
