import { useGet } from "../api/query";
import { RecallProgress } from "../holds/RecallProgress";
import { useHold } from "../holds/wholeHold";
import { quantity } from "../lib/format";
import { href, useRoute } from "../lib/router";
import { total } from "../lib/util";
import { Card, Page } from "../ui/layout";
import { Loaded } from "../ui/states";
import { Table } from "../ui/Table";
import { downloadCsv } from "./csv";
import { type Impact, subjectOf, useImpact } from "./impact";
import { ImpactTables, Totals, Warnings } from "./ImpactTables";
import { PlacedHold } from "./RecallPage";
import { CustomFields, ExportWorkbook, Receipts, type Records, ReportFacts, Signatures, described } from "./records";

function MaterialTotals({ impact, trace }: { impact: Impact; trace: Records }) {
  const rows = [...Map.groupBy(impact.lots, ({ material, unit }) => `${material}/${unit}`).values()];
  const descriptions = new Map(trace.lots.map(({ material, description }) => [material, description]));
  type Lots = (typeof rows)[number];
  const sumOf = (name: "entered" | "in_stock" | "consumed" | "shipped" | "scrapped") => (lots: Lots) =>
    quantity({ quantity: total(lots.map(({ balance }) => balance?.[name])), unit: lots[0]!.unit });
  function accounted(lots: Lots) {
    if (lots.some(({ balance }) => !balance)) return "Unknown";
    const [entered, open] = [
      total(lots.map(({ balance }) => balance!.entered)),
      total(lots.map(({ balance }) => balance!.unexplained.replace("-", ""))),
    ];
    return `${open ? Math.max(0, Math.floor(1000 - (1000 * open) / entered) / 10) : 100} %`;
  }
  return (
    <Card title="Totals by material" note="Stock that moved between lots of one material has entered each of them.">
      <Table
        rows={rows}
        pageSize={Infinity}
        columns={{
          Material: ([first]) =>
            described({ material: first!.material, description: descriptions.get(first!.material) }),
          Lots: ({ length }) => length,
          Entered: sumOf("entered"),
          "In stock": sumOf("in_stock"),
          Consumed: sumOf("consumed"),
          Shipped: sumOf("shipped"),
          Scrapped: sumOf("scrapped"),
          "Accounted for": accounted,
        }}
      />
    </Card>
  );
}

function HoldProgress({ id, plant }: { id: string; plant?: string }) {
  const { data } = useHold(id, plant);
  return data ? <RecallProgress {...data} /> : null;
}

/** The recall with every row, for paper. */
export function ReportPage() {
  const { name, query } = useImpact();
  const params = useRoute().query;
  const { hold, hold_plant } = params;
  const subject = hold_plant ? { hold, plant: hold_plant } : subjectOf(params);
  const records = useGet("/v1/views/trace-records", subject);
  const { data } = query;
  const actions = (
    <>
      <a
        class="button"
        href={hold_plant ? href("/holds/{plant}/{id}", { plant: hold_plant, id: hold }) : href("/recall", params)}
      >
        Back
      </a>
      {data && <button onClick={() => downloadCsv(name, data, records.data)}>Export CSV</button>}
      <ExportWorkbook name={`Recall ${name}`} params={subject} />
      <button class="primary" onClick={() => print()}>
        Print
      </button>
    </>
  );
  return (
    <Page title={`Recall report: ${name}`} actions={actions}>
      <Loaded query={records}>
        {(trace) => (
          <Loaded query={query}>
            {(impact) => (
              <>
                <ReportFacts {...trace} complete={trace.complete && impact.complete} />
                <Warnings {...impact} />
                <Totals {...impact} />
                <Receipts
                  title="Recalled receipts"
                  records={trace.records.filter((one) =>
                    impact.origins.some(({ plant, batch }) => one.plant === plant && one.batch === batch),
                  )}
                />
                <MaterialTotals impact={impact} trace={trace} />
                <PlacedHold {...impact} />
                {hold && <HoldProgress id={hold} plant={hold_plant ?? impact.origins[0]?.plant} />}
                <ImpactTables impact={impact} pageSize={Infinity} trace={trace} />
                <CustomFields {...trace} />
                <Signatures />
              </>
            )}
          </Loaded>
        )}
      </Loaded>
    </Page>
  );
}
