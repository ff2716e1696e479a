// A matrix of a hold's lots, in all plants, and the systems that have to block them.
import { label } from "../lib/format";
import { unique } from "../lib/util";
import { Badge, Status } from "../ui/Badge";
import { type Columns, Paged, Table } from "../ui/Table";
import { ActorLink } from "../ui/values";
import type { WholeHold } from "./wholeHold";

type Lot = WholeHold["lots"][number];

function Acknowledgement({ of }: { of?: Lot["systems"][number] }) {
  if (!of) return <span class="muted">Not asked</span>;
  if (of.status === "not_notified") return <Badge tone="warn">Not notified</Badge>;
  if (of.status === "asked") return <Badge tone="info">Waiting</Badge>;
  return (
    <span title={of.document && `Document ${of.document}`}>
      <Status value={of.status} /> <small>{of.reason}</small>
    </span>
  );
}

function columnsFor(lots: Lot[]) {
  const all: Columns<Lot> = {
    Lot: ({ plant, batch, origin }) => (
      <>
        <ActorLink address={`${plant}/batch/${batch}`} />
        <div class="muted">{origin ? `${plant}, origin` : plant}</div>
      </>
    ),
    Millrace: ({ status }) =>
      status === "released" ? (
        <Status value="released" />
      ) : (
        <Badge tone={status === "held" ? "good" : "info"}>{status === "held" ? "Blocked" : "Waiting"}</Badge>
      ),
  };
  for (const system of unique(lots.flatMap(({ systems }) => systems.map((one) => one.system))))
    all[label(system)] = ({ systems }) => <Acknowledgement of={systems.find((one) => one.system === system)} />;
  return all;
}

const LotTable = ({ lots }: { lots: Lot[] }) => (
  <Table rows={lots} pageSize={Infinity} columns={columnsFor(lots)} empty="The hold has reached no lot yet" />
);

/** A hold with more lots than came with it is read page by page. */
export function Acknowledgements({ hold, plant, lots, next }: WholeHold) {
  if (!next) return <LotTable lots={lots} />;
  return (
    <Paged<WholeHold> path="/v1/views/holds/{id}" params={{ id: hold, plant, reasons: false }}>
      {(page) => <LotTable lots={page.lots} />}
    </Paged>
  );
}
