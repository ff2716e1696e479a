// A recall drill: the dialog that starts it, and its report.
import { allPages, get, post } from "../api/client";
import { useQuery } from "../api/query";
import type { Post } from "../api/types";
import { Action } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { object } from "../forms/schema";
import { duration, label, quantity } from "../lib/format";
import { href, useRoute } from "../lib/router";
import { Store, useStore } from "../lib/store";
import { download, parseAddress, url } from "../lib/util";
import { Badge, type Tone } from "../ui/Badge";
import { Card, Facts, Page } from "../ui/layout";
import { Empty, Loaded, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { ActorLink, Time } from "../ui/values";
import { BalanceTable } from "./BalanceTable";
import { Signatures } from "./records";
import { type Subject, coversText, fieldsOf, subjectName, subjectOf, useSubject } from "./scope";

type Drill = Post<"/v1/recall-drills">;
type Report = Drill["report"];

const STOCK_SYSTEMS = ["erp", "wms", "mes"];
const RESULTS: Record<Report["systems"][number]["result"], [Tone, string]> = {
  agrees: ["good", "Agrees"],
  differs: ["bad", "Differs"],
  no_answer: ["bad", "No answer"],
  not_connected: ["warn", "Not connected"],
  not_asked: ["warn", "Not asked"],
};

/** For a report that the cluster could not keep. */
const lastDrill = new Store<(Drill & { of: string }) | null>(null);

function drillForm(subject: Subject): Form {
  return {
    title: `Recall drill: ${subjectName(subject)}`,
    verb: "Start drill",
    intro:
      "Nothing is held. Millrace traces the material, asks each system for its own stock, and signs a timed report. " +
      "It waits up to 20 seconds for the systems.",
    schema: object({ systems: { type: "array", title: "Systems to ask", items: { enum: STOCK_SYSTEMS } } }),
    initial: { systems: STOCK_SYSTEMS },
    async submit(fields) {
      const drill = await post("/v1/recall-drills", {}, { plant: subject.plant, ...fieldsOf(subject), ...fields });
      lastDrill.set({ ...drill, of: url("", subject) });
      location.assign(href("/recall/drill", { ...subject, kept_in: drill.kept_in, id: drill.report.drill }));
      return drill.kept_in ? "The drill has finished." : "The drill has finished. Download its report to keep it.";
    },
  };
}

export const DrillButton = ({ subject }: { subject: Subject }) => (
  <Action owners={[...STOCK_SYSTEMS, "qms", "ops"]} form={() => drillForm(subject)}>
    Run a drill
  </Action>
);

/** The file's first line is the report, and a signed file has a second. */
async function keptDrill(plant: string, id: string): Promise<Drill> {
  const { state } = await get("/v1/plants/{plant}/drills/{id}", { plant, id });
  const { pages } = await allPages((cursor) =>
    get("/v1/plants/{plant}/drills/{id}/file", { plant, id, cursor, limit: 10 }),
  );
  const file = pages.flatMap(({ items }) => items.map(({ row }) => row.text)).join("");
  return { report: JSON.parse(file.split("\n")[0]!) as Report, signed: !!state.is_signed, file, kept_in: plant };
}

export function DrillList() {
  const load = async () =>
    (await allPages((cursor) => get("/v1/drills", { cursor, limit: 1000 }))).pages.flatMap(({ items }) => items);
  return (
    <Page title="Drills" note="To run one, start a recall and choose Run a drill.">
      <Card>
        <Loaded query={useQuery("drills", load)}>
          {(drills) => (
            <Table
              rows={drills
                .filter(({ state }) => state.parts)
                .sort((a, b) => Date.parse(b.state.started_at!) - Date.parse(a.state.started_at!))}
              empty="No drill has run yet"
              columns={{
                Drill: ({ address, state }) => {
                  const { plant, id } = parseAddress(address);
                  const subject = subjectOf(state);
                  const { covers } = state;
                  return (
                    <a href={href("/recall/drill", { ...subject, covers, kept_in: plant, id })}>
                      {covers ? coversText(covers) : subjectName(subject)}
                    </a>
                  );
                },
                Started: ({ state }) => <Time at={state.started_at} plant={state.plant} />,
                By: ({ state }) => state.by,
                Took: ({ state }) => duration(state.duration_ms ?? 0),
                Result: ({ state }) => (
                  <Badge tone={state.passed ? "good" : "bad"}>{state.passed ? "Passed" : "Failed"}</Badge>
                ),
              }}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

export function DrillPage() {
  const { kept_in, id = "", covers } = useRoute().query;
  const subject = useSubject();
  const own = useStore(lastDrill);
  const kept = useQuery(id, async () => (kept_in ? keptDrill(kept_in, id) : null), Infinity);
  const title = `Recall drill: ${covers ? coversText(covers) : subjectName(subject)}`;
  if (kept_in && !kept.data) return <Loaded query={kept}>{() => null}</Loaded>;
  const last = kept.data ?? (own?.of === url("", subject) ? own : null);
  if (!last)
    return (
      <Page title={title}>
        <Card>
          <Empty title="No drill has run in this tab">
            <DrillButton subject={subject} />
          </Empty>
        </Card>
      </Page>
    );
  const { report, signed, file } = last;
  const fileName = `recall-drill-${report.started_at.replaceAll(":", "")}.ndjson`;
  const actions = (
    <>
      <button onClick={() => print()}>Print</button>
      <button class="primary" onClick={() => download(fileName, new Blob([file], { type: "application/x-ndjson" }))}>
        Download {signed ? "signed" : "unsigned"} report
      </button>
    </>
  );
  const badge = <Badge tone={report.passed ? "good" : "bad"}>{report.passed ? "Passed" : "Failed"}</Badge>;
  return (
    <Page
      title={title}
      badge={badge}
      note={`Nothing was held.${last.kept_in ? "" : " Download the report to keep it."}`}
      actions={actions}
    >
      {!report.passed && <Notice tone="bad" title="Findings" items={report.findings} />}
      {signed ? (
        <Notice tone="good" title="The report is signed">
          An auditor checks the file with <code>millrace recall --verify FILE --key drill.pub</code>.
        </Notice>
      ) : (
        <Notice tone="warn" title="The report is not signed">
          An operator stores the key with <code>millrace secret set recall-drill-key</code>. Then repeat the drill.
        </Notice>
      )}
      <DrillTables {...report} />
      <Signatures />
    </Page>
  );
}

const lotLink = ({ plant, batch }: { plant: string; batch: string }) => (
  <ActorLink address={`${plant}/batch/${batch}`} />
);

function DrillTables(report: Report) {
  const stocks = [...Map.groupBy(report.systems, ({ plant, material }) => `${plant}/${material}`).values()];
  const units = new Map(report.batches.map(({ plant, batch, unit }) => [`${plant}/${batch}`, unit]));
  const resultOf = (system: string) => (rows: Report["systems"]) => {
    const { result, reason } = rows.find((row) => row.system === system)!;
    return (
      <>
        <Badge tone={RESULTS[result][0]}>{RESULTS[result][1]}</Badge> <small>{reason}</small>
      </>
    );
  };
  return (
    <>
      <Card>
        <Facts
          items={{
            Started: <Time at={report.started_at} plant={report.batches[0]?.plant} />,
            "Trace and balance": duration(report.trace_ms),
            "Whole drill": duration(report.duration_ms),
            "Run by": report.on_behalf_of ?? report.by,
          }}
        />
      </Card>
      <Card title="Stock in each system" note="Each system's own stock of the recalled lots, compared with Millrace's.">
        <Table
          rows={stocks}
          pageSize={Infinity}
          empty="Nothing was compared"
          columns={{
            Material: ([first]) => first!.material,
            Plant: ([first]) => first!.plant,
            ...Object.fromEntries(STOCK_SYSTEMS.map((system) => [label(system), resultOf(system)])),
          }}
        />
      </Card>
      {report.differences.length > 0 && (
        <Card title="Differences">
          <Table
            rows={report.differences}
            pageSize={Infinity}
            columns={{
              Lot: lotLink,
              Plant: (row) => row.plant,
              Stock: (row) => `${label(row.type)} ${row.location}`,
              Millrace: (row) => quantity({ quantity: row.millrace, unit: row.unit }),
              Reported: (row) => `${quantity({ quantity: row.reported, unit: row.unit })} in the ${label(row.system)}`,
              "Likely cause": (row) => label(row.cause),
            }}
          />
        </Card>
      )}
      <BalanceTable lots={report.batches} pageSize={Infinity} lotLink={lotLink} />
      <Card title="Affected customers">
        <Table
          rows={report.shipments}
          pageSize={Infinity}
          empty="No shipment was found"
          columns={{
            Customer: (row) => <strong>{row.customer ?? "Unknown"}</strong>,
            Shipment: (row) => <ActorLink address={`${row.plant}/shipment/${row.shipment}`} />,
            Plant: (row) => row.plant,
            Lot: lotLink,
            Quantity: (row) => quantity({ ...row, unit: units.get(`${row.plant}/${row.batch}`) }),
            Shipped: (row) => <Time at={row.at} plant={row.plant} />,
          }}
        />
      </Card>
    </>
  );
}
