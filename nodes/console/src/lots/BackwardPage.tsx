// The printable trace from a product to its suppliers' lots.
import { moved } from "../lib/format";
import { Card, Page } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { ActorLink, Day } from "../ui/values";
import { CustomFields, ExportWorkbook, Receipts, ReportFacts, Signatures, described, useRecords } from "./records";
import { subjectName, useSubject } from "./scope";

export function BackwardPage() {
  const params = { ...useSubject(), direction: "up" };
  const title = `Backward trace: ${subjectName(params)}`;
  const actions = (
    <>
      <ExportWorkbook name={`Backward trace ${subjectName(params)}`} params={params} />
      <button class="primary" onClick={() => print()}>
        Print
      </button>
    </>
  );
  return (
    <Page title={title} actions={actions}>
      <Loaded query={useRecords(params)}>
        {(trace) => (
          <>
            <ReportFacts {...trace} />
            {!trace.complete && <Notice tone="bad" title="This trace is incomplete" items={trace.incomplete} />}
            <Receipts title="Suppliers' lots" records={trace.records} />
            <Card
              title="What went into each lot"
              note="These are the recorded inputs. A recall of a supplier lot also checks for unreported ones."
            >
              <Table
                rows={trace.records.filter(({ event }) => event === "transformation").reverse()}
                pageSize={Infinity}
                empty="No input is recorded"
                columns={{
                  Date: ({ at, plant }) => <Day at={at} plant={plant} />,
                  Lot: ({ plant, batch }) => <ActorLink address={`${plant}/batch/${batch}`} />,
                  Product: described,
                  "Input lot": (row) => <ActorLink address={`${row.input_plant}/batch/${row.input_batch}`} />,
                  Input: (row) => described({ material: row.input_material, description: row.input_description }),
                  Used: (row) => moved({ quantity: row.input_quantity, unit: row.input_unit }),
                  Order: ({ document }) => document,
                }}
              />
            </Card>
            <CustomFields {...trace} />
            <Signatures />
          </>
        )}
      </Loaded>
    </Page>
  );
}
