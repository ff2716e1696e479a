// The mass balance of a recall: where everything that entered each lot is now.
import type { ComponentChildren } from "preact";
import { Action } from "../forms/Action";
import { label, quantity } from "../lib/format";
import { total } from "../lib/util";
import { Badge } from "../ui/Badge";
import { Card } from "../ui/layout";
import { type Columns, Table } from "../ui/Table";
import { ActorLink } from "../ui/values";
import { explainForm } from "./explainForm";
import type { Impact } from "./impact";

type Row = Impact["lots"][number];
type Quantity = keyof typeof QUANTITIES;

/** The first is the sum of the others. */
export const QUANTITIES = {
  entered: "Entered",
  in_stock: "In stock",
  in_transit: "In transit",
  consumed: "Consumed",
  moved_to_lots: "Moved to lots",
  shipped: "Shipped",
  scrapped: "Scrapped",
  returned: "Returned",
  unexplained: "Unexplained",
};
const RARE: Quantity[] = ["in_transit", "moved_to_lots", "returned"];

/** The sum over lots with one unit. Where movements have no quantity, it is only a lower bound. */
export function balanceText(lots: Row[], name: Quantity) {
  if (lots.some(({ balance }) => !balance)) return "Unknown";
  const sum = lots.length === 1 ? lots[0]!.balance![name] : total(lots.map(({ balance }) => balance![name]));
  const text = quantity({ quantity: sum, unit: lots[0]!.unit });
  if (!lots.some(({ balance }) => balance!.not_recorded)) return text;
  return Number(sum) && name !== "unexplained" ? `${text} recorded` : "Not recorded";
}

function Part({ amount, children }: { amount?: string; children: ComponentChildren }) {
  return amount ? (
    <div class="muted">
      {quantity({ quantity: amount })} {children}
    </div>
  ) : null;
}

function Parts({ name, row: { plant, balance } }: { name: Quantity; row: Row }) {
  return (
    <>
      {name === "in_stock" &&
        balance?.stock.some(({ location, type }) => location || type !== "unrestricted") &&
        balance?.stock.map((line) => (
          <Part key={`${line.location}/${line.type}`} amount={line.quantity}>
            {line.location ? <span class="nowrap">at {line.location}</span> : "without location"}
            {line.type !== "unrestricted" && ` (${label(line.type).toLowerCase()})`}
          </Part>
        ))}
      {name === "consumed" &&
        balance?.running_orders.map((use) => (
          <Part key={use.order} amount={use.quantity}>
            by running order <ActorLink address={`${plant}/order/${use.order}`} />
          </Part>
        ))}
      {name === "consumed" && <Part amount={balance?.unposted}>more reported, but parked</Part>}
      {name === "scrapped" && <Part amount={balance?.samples}>as samples</Part>}
      {name === "scrapped" && <Part amount={balance?.destroyed}>destroyed</Part>}
    </>
  );
}

interface Props {
  lots: Row[];
  pageSize: number;
  lotLink: (row: Row) => ComponentChildren;
  /** Offers to explain missing stock. A loss within the tolerance has no doubt, but fails a drill. */
  mayExplain?: (row: Row) => boolean;
}

export function BalanceTable({ lots, pageSize, lotLink, mayExplain }: Props) {
  const columns: Columns<Row> = {
    Lot: (row) => (
      <>
        {lotLink(row)}
        <div class="muted">
          {row.material} in {row.plant}
        </div>
      </>
    ),
  };
  for (const name of Object.keys(QUANTITIES) as Quantity[]) {
    if (RARE.includes(name) && lots.every(({ balance }) => !Number(balance?.[name]))) continue;
    columns[QUANTITIES[name]] = (row) => {
      if (!row.balance) return "Unknown";
      const amount = balanceText([row], name);
      return (
        <>
          {name === "unexplained" && Number(row.balance[name]) ? <Badge tone="warn">{amount}</Badge> : amount}
          <Parts name={name} row={row} />
        </>
      );
    };
  }
  const isShort = (row: Row) => Number(row.balance?.unexplained) > 0 && !row.balance?.not_recorded && mayExplain?.(row);
  if (lots.some(isShort))
    columns.Actions = (row) =>
      isShort(row) && (
        <Action owners={["qms"]} form={() => explainForm({ ...row, quantity: row.balance!.unexplained })}>
          Explain…
        </Action>
      );
  return (
    <Card title="Mass balance" note="What entered a lot is the sum of the other columns.">
      <Table stacked rows={lots} pageSize={pageSize} columns={columns} />
    </Card>
  );
}
