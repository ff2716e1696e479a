import type { Schemas } from "../api/types";
import { count, number } from "../lib/format";
import { Card } from "../ui/layout";

type Review = Schemas["HistoryReview"];

export const CAUSES: Record<Schemas["HistoryGapCause"], string> = {
  missing: "Stock is missing",
  untraced: "Used for an unknown product",
  excess: "More left than entered",
  other_plant: "Sent to another plant",
  unconfirmed: "Remainder not confirmed",
  returned: "Returned under another number",
  unread: "Rows could not be read",
  loose_end: "A row may be wrong or missing",
  no_customer: "Customer not recorded",
  no_supplier_lot: "Supplier's lot not recorded",
  ended: "Stock left when the history ends",
  other_delivery: "May have another delivery",
};

const monthName = (month: string) =>
  month ? new Date(`${month}-15`).toLocaleDateString("en-GB", { month: "short", year: "2-digit" }) : "No date";

export function ReviewCharts({ months, causes }: Review) {
  const most = Math.max(...months.map(({ supplier_lots }) => supplier_lots));
  const worst = Math.max(...causes.map(({ supplier_lots }) => supplier_lots));
  return (
    <div class="review-charts">
      <Card
        title="Supplier lots by month of receipt"
        actions={
          <>
            <span class="key good">Accounted for</span>
            <span class="key bad">With a gap</span>
          </>
        }
      >
        <div class="columns padded">
          {months.map(({ month, supplier_lots, accounted }) => (
            <div
              key={month}
              role="img"
              aria-label={`${monthName(month)}: ${accounted} of ${supplier_lots} accounted for`}
            >
              <small>{number(supplier_lots)}</small>
              <span class="bad" style={{ height: `${(120 * (supplier_lots - accounted)) / most}px` }} />
              <span class="good" style={{ height: `${(120 * accounted) / most}px` }} />
              <small>{monthName(month).replace(" ", "\n")}</small>
            </div>
          ))}
        </div>
      </Card>
      {causes.length > 0 && (
        <Card title="Why they have a gap">
          <div class="bars padded">
            {causes.map(({ cause, supplier_lots }) => (
              <div key={cause}>
                {CAUSES[cause]}: <strong>{count(supplier_lots, "supplier lot")}</strong>
                <span class="bad" style={{ width: `${(100 * supplier_lots) / worst}%` }} />
              </div>
            ))}
          </div>
        </Card>
      )}
    </div>
  );
}
