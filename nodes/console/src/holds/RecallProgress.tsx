// What quality has decided on a hold, and how far each customer has been dealt with.
import { post } from "../api/client";
import { Action } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { label, quantity } from "../lib/format";
import { total, unique } from "../lib/util";
import { Badge } from "../ui/Badge";
import { Card } from "../ui/layout";
import { Table } from "../ui/Table";
import { Time } from "../ui/values";
import type { WholeHold } from "./wholeHold";

export function customersOf({ escaped, customers }: WholeHold) {
  return [...Map.groupBy(escaped, ({ plant, customer }) => `${plant}/${customer}`).values()].map((shipments) => {
    const { plant, customer } = shipments[0]!;
    const sent = [...Map.groupBy(shipments, ({ unit }) => unit)].map(([unit, same]) => ({
      unit,
      quantity: total(same.map((one) => one.quantity)),
    }));
    return { plant, customer, sent, state: customers.find((one) => one.plant === plant && one.customer === customer) };
  });
}

function informForm(id: string, { plant, customer, sent, state }: ReturnType<typeof customersOf>[number]): Form {
  const units = unique(sent.map(({ unit }) => unit ?? "EA"));
  return {
    title: `Customer ${customer}`,
    verb: "Record as informed",
    intro: "This moves no stock. The warehouse receives returned goods as usual.",
    schema: object(
      {},
      {
        returned: { ...TEXT, title: "Returned in all" },
        unit: { ...TEXT, enum: units, labels: units.map((unit) => quantity({ quantity: "", unit })) },
        note: TEXT,
      },
    ),
    initial: { returned: state?.returned, unit: state?.unit ?? units[0], note: state?.note },
    submit: (fields) =>
      post("/v1/plants/{plant}/holds/{id}/inform-customer", { plant, id }, { ...fields, customer }).then(
        () => "Recorded.",
      ),
  };
}

export function RecallProgress(hold: WholeHold) {
  const customers = customersOf(hold);
  return (
    <>
      {customers.length > 0 && (
        <Card title="State of each customer">
          <Table
            rows={customers}
            pageSize={Infinity}
            columns={{
              Customer: ({ customer }) => <strong>{customer ?? "Unknown"}</strong>,
              Sent: ({ sent }) => sent.map(quantity).join(", "),
              Informed: ({ plant, state }) =>
                state ? (
                  <>
                    <Time at={state.informed_at} plant={plant} /> <div class="muted">by {state.by}</div>
                  </>
                ) : (
                  <Badge tone="warn">Not yet</Badge>
                ),
              Returned: ({ state }) => state?.returned && quantity({ quantity: state.returned, unit: state.unit }),
              Note: ({ state }) => state?.note,
              Actions: (row) =>
                row.customer && (
                  <Action owners={["qms"]} form={() => informForm(hold.hold, row)}>
                    Record…
                  </Action>
                ),
            }}
          />
        </Card>
      )}
      <Card title="Decisions">
        <Table
          rows={hold.decisions.toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at))}
          pageSize={Infinity}
          empty="No lot has been held yet"
          columns={{
            Decision: ({ decision }) => label(decision),
            Plant: ({ plant }) => plant,
            When: ({ at, plant }) => <Time at={at} plant={plant} />,
            By: ({ by }) => by,
            Reason: ({ reason }) => reason,
          }}
        />
      </Card>
    </>
  );
}
