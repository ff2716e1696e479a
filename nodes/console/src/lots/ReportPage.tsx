import { CustomerTable } from "../holds/CustomerTable";
import { Decisions } from "../holds/Decisions";
import type { HoldName } from "../holds/holdFields";
import { HoldCard } from "../holds/HoldPage";
import { useHold } from "../holds/wholeHold";
import { href, useRoute } from "../lib/router";
import { total } from "../lib/util";
import { Card, Page } from "../ui/layout";
import { Loaded } from "../ui/states";
import { Table } from "../ui/Table";
import { balanceText } from "./BalanceTable";
import { downloadCsv } from "./csv";
import { Doubts } from "./Doubts";
import { type Impact, useImpact } from "./impact";
import { CustomerTotals, ImpactTables, Totals, Warnings } from "./ImpactTables";
import { useHoldAndScope } from "./RecallPage";
import {
  CustomFields,
  ExportWorkbook,
  Receipts,
  type Records,
  ReportFacts,
  Signatures,
  described,
  useRecords,
} from "./records";

function MaterialTotals({ impact, trace }: { impact: Impact; trace: Records }) {
  const rows = [...Map.groupBy(impact.lots, ({ material, unit }) => `${material}/${unit}`).values()];
  const descriptions = new Map(trace.lots.map(({ material, description }) => [material, description]));
  type Lots = (typeof rows)[number];
  const sumOf = (name: "entered" | "in_stock" | "consumed" | "shipped" | "scrapped") => (lots: Lots) =>
    balanceText(lots, name);
  function accounted(lots: Lots) {
    if (lots.some(({ balance }) => !balance)) return "Unknown";
    if (lots.some(({ balance }) => balance!.not_recorded)) return "Not recorded";
    const [entered, open] = [
      total(lots.map(({ balance }) => balance!.entered)),
      total(lots.map(({ balance }) => balance!.unexplained.replace("-", ""))),
    ];
    return `${open ? Math.max(0, Math.floor(1000 - (1000 * open) / entered) / 10) : 100} %`;
  }
  return (
    <Card title="Totals by material" note="Stock that moved between lots of one material has entered each of them.">
      <Table
        stacked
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

function HoldProgress({ id, plant }: HoldName) {
  const { data } = useHold(id, plant);
  return data ? (
    <>
      <CustomerTable hold={data} pageSize={Infinity} />
      <Decisions {...data} />
    </>
  ) : null;
}

/** The recall with every row, for paper. */
export function ReportPage() {
  const { name, params, query } = useImpact();
  const { lists } = useRoute();
  const records = useRecords(params);
  const { data } = query;
  const { hold, scopeHref } = useHoldAndScope(data);
  const actions = (
    <>
      <a class="button" href={lists.hold_plant ? href("/holds/{plant}/{id}", { ...hold }) : href("/recall", lists)}>
        Back
      </a>
      {data && <button onClick={() => downloadCsv(name, data, records.data)}>Export CSV</button>}
      <ExportWorkbook name={`Recall ${name}`} params={params} />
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
                <CustomerTotals {...impact} pageSize={Infinity} />
                <Totals {...impact} />
                {hold && <HoldProgress {...hold} />}
                <Doubts doubts={impact.doubts} pageSize={Infinity} hold={hold} scopeHref={scopeHref} />
                <Receipts
                  title="Recalled receipts"
                  records={trace.records.filter((one) =>
                    impact.origins.some(({ plant, batch }) => one.plant === plant && one.batch === batch),
                  )}
                />
                <MaterialTotals impact={impact} trace={trace} />
                {hold && <HoldCard {...hold} />}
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
