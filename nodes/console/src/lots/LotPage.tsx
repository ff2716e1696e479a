import { allPages, get } from "../api/client";
import { useGet, useQuery } from "../api/query";
import type { Get, Item, Schemas } from "../api/types";
import { ActorTable } from "../data/ActorList";
import { History } from "../data/ActorPage";
import { CommandMenu } from "../forms/commands";
import { label, moved, quantity } from "../lib/format";
import { dataHref, href, useRoute } from "../lib/router";
import { url } from "../lib/util";
import { MessagesAbout } from "../messages/MessageList";
import { Badge, Status } from "../ui/Badge";
import { Card, Facts, Page, Tabs } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { Paged, Table } from "../ui/Table";
import { ActorLink, Day, Disclosure, FieldsView, Time } from "../ui/values";
import { Graph } from "./Graph";
import { WaitingStock } from "./WaitingStock";

type State = Schemas["batch.State"];
type Subject = { plant: string; id: string; serial?: string };

const lotStatus = (state: State) =>
  state.holds?.some(({ status }) => status !== "future") ? (
    <Badge tone="bad">Held</Badge>
  ) : (
    <Status value={state.quality} />
  );
const supplierLot = ({ supplier, supplier_lot }: State) =>
  supplier_lot && (
    <a class="id" href={href("/recall", { supplier_lot, supplier })}>
      {supplier_lot}
    </a>
  );

export function LotList() {
  return (
    <Page title="Lots" note="Open a lot to trace it, or a supplier lot to preview a recall.">
      <ActorTable<Item<"/v1/batches">>
        collection="batches"
        filters={[{ name: "material" }, { name: "supplier" }, { name: "order" }]}
        problems={["any", "hold", "expired", "exception"]}
        sortable={{ Material: "material", Available: "allocatable", "Supplier lot": "supplier_lot" }}
        columns={{
          Material: ({ state }) => state.material,
          Status: ({ state }) => lotStatus(state),
          Available: ({ state }) => quantity({ ...state, quantity: state.allocatable }),
          "Supplier lot": ({ state }) => supplierLot(state),
        }}
      />
    </Page>
  );
}

export function LotPage({ plant, id }: Subject) {
  const { serial } = useRoute().query;
  const address = `${plant}/batch/${id}`;
  const actions = (
    <>
      <a class="button" href={dataHref(address)}>
        All data
      </a>
      <CommandMenu address={address} />
      <a class="button" href={href("/recall/backward", { plant, batch: id, serial })}>
        Trace backward
      </a>
      <a class="button primary" href={href("/recall", { plant, batch: id, serial })}>
        Preview a hold
      </a>
    </>
  );
  return (
    <Loaded query={useGet("/v1/plants/{plant}/batches/{id}", { plant, id })}>
      {({ state }) => (
        <Page
          title={serial ? `Serial ${serial} in lot ${id}` : `Lot ${id}`}
          badge={!serial && lotStatus(state)}
          note={`${state.material} in ${plant}`}
          actions={actions}
        >
          {!!state.holds?.length && (
            <Notice
              tone="bad"
              title="Holds on this lot"
              items={state.holds.map(({ hold, reason }) => (
                <>
                  <ActorLink address={`${plant}/hold/${hold}`} />: {reason}
                </>
              ))}
            />
          )}
          <Card>
            {serial ? <Unit plant={plant} id={id} serial={serial} /> : <LotFacts state={state} plant={plant} />}
          </Card>
          <WaitingStock plant={plant} id={id} />
          <Tabs
            tabs={{
              genealogy: <Genealogy plant={plant} id={id} serial={serial} />,
              shipments: <Shipments plant={plant} id={id} unit={state.unit} />,
              history: <History path={url("/v1/plants/{plant}/batches/{id}", { plant, id })} plant={plant} />,
              messages: <MessagesAbout plant={plant} number={serial ?? id} />,
            }}
          />
        </Page>
      )}
    </Loaded>
  );
}

function LotFacts({ state, plant }: { state: State; plant: string }) {
  const material = useGet("/v1/plants/{plant}/materials/{id}", { plant, id: state.material }).data;
  const amount = (of?: string | number) => quantity({ quantity: of, unit: state.unit });
  const first = state.in_plant_since ?? (state.past ? undefined : state.received_at);
  return (
    <Facts
      items={{
        Material: [state.material, material?.state.description].filter(Boolean).join(", "),
        Available: amount(state.allocatable),
        Stock:
          !!state.stock?.length &&
          state.stock.map((line) => (
            <div>
              {label(line.type ?? "")}: {amount(line.quantity)} {line.location}
            </div>
          )),
        "Reserved for": !!state.reservations?.length && (
          <Disclosure summary="Orders">
            {state.reservations.map(({ order, quantity: reserved }) => (
              <div>
                <ActorLink address={`${plant}/order/${order}`} named />: {amount(reserved)}
              </div>
            ))}
          </Disclosure>
        ),
        Supplier: state.supplier,
        "Supplier lot": supplierLot(state),
        "Made by": state.order && <ActorLink address={`${plant}/order/${state.order}`} named />,
        "ERP number": state.erp_id,
        [state.inputs || state.order || state.past?.made ? "Made" : "Received"]: first && (
          <Time at={first} plant={plant} />
        ),
        "Delivery note": state.document,
        Expires: state.undated ? "Not known" : state.expires && <Day at={state.expires} plant={plant} />,
      }}
    />
  );
}

function Shipments({ plant, id, unit }: Subject & { unit?: string }) {
  return (
    <Card>
      <Paged<Get<"/v1/plants/{plant}/batches/{id}/shipped">>
        path="/v1/plants/{plant}/batches/{id}/shipped"
        params={{ plant, id }}
      >
        {({ items }) => (
          <Table
            rows={items.map(({ row }) => row).filter(({ reversed_at }) => !reversed_at)}
            empty="Nothing of this lot has been shipped"
            columns={{
              Customer: ({ customer }) => customer,
              Shipment: ({ shipment }) => <ActorLink address={`${plant}/shipment/${shipment}`} />,
              Quantity: (row) => moved({ ...row, unit }),
              Shipped: ({ at }) => <Time at={at} plant={plant} />,
            }}
          />
        )}
      </Paged>
    </Card>
  );
}

function Unit(subject: Subject) {
  return (
    <Loaded query={useGet("/v1/plants/{plant}/batches/{id}/serials/{serial}", subject)}>
      {(unit) => (
        <FieldsView
          fields={{ ...unit, status: label(unit.status), quality: label(unit.quality) }}
          plant={subject.plant}
        />
      )}
    </Loaded>
  );
}

async function loadGenealogy({ plant, id, serial }: Subject) {
  const path = serial
    ? "/v1/plants/{plant}/batches/{id}/serials/{serial}/genealogy"
    : "/v1/plants/{plant}/batches/{id}/genealogy";
  const { pages, last } = await allPages((cursor) => get(path, { plant, id, serial, direction: "both", cursor }));
  return {
    lots: pages.flatMap(({ nodes }) => nodes),
    links: pages.flatMap(({ edges }) => edges),
    origins: [{ plant, batch: id, serial }],
    last,
  };
}

function Genealogy(subject: Subject) {
  return (
    <Loaded query={useQuery(JSON.stringify(subject), () => loadGenealogy(subject))}>
      {({ last, ...graph }) => (
        <>
          {!last.complete && <Notice tone="bad" title="This genealogy is incomplete" items={last.incomplete} />}
          <Graph {...graph} />
        </>
      )}
    </Loaded>
  );
}
