// What quality has decided on a hold.
import { label, number } from "../lib/format";
import { Card } from "../ui/layout";
import { Table } from "../ui/Table";
import { Time } from "../ui/values";
import type { WholeHold } from "./wholeHold";

function Reason({ reason, open_customers = [], open_count = 0 }: WholeHold["decisions"][number]) {
  const unnamed = open_count - open_customers.length;
  return (
    <>
      {reason}
      {open_count > 0 && (
        <div>
          <strong>Still open then:</strong> {open_customers.join("; ")}
          {unnamed > 0 && ` and ${number(unnamed)} more`}
        </div>
      )}
    </>
  );
}

export const Decisions = ({ decisions }: WholeHold) => (
  <Card title="Decisions">
    <Table
      stacked
      rows={decisions.toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at))}
      pageSize={Infinity}
      empty="No lot has been held yet"
      columns={{
        Decision: ({ decision }) => label(decision),
        Plant: ({ plant }) => plant,
        When: ({ at, plant }) => <Time at={at} plant={plant} />,
        By: ({ by }) => by,
        Reason,
      }}
    />
  </Card>
);
