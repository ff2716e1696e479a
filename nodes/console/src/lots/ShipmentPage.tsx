import { useGet } from "../api/query";
import type { Schemas } from "../api/types";
import { CommandMenu } from "../forms/commands";
import { moved } from "../lib/format";
import { dataHref } from "../lib/router";
import { Status } from "../ui/Badge";
import { Card, Facts, Page } from "../ui/layout";
import { Loaded } from "../ui/states";
import { Table } from "../ui/Table";
import { ActorLink, Time } from "../ui/values";

/** Goods leave as an allocation that is shipped, or as a reported departure. */
function linesOf({ items = [], departures = [], shipped_at }: Schemas["shipment.State"]) {
  return items.flatMap(({ item, material, allocations = [] }) => [
    ...departures
      .filter((one) => one.item === item && one.report && !["refused", "reversed"].includes(one.status!))
      .map((one) => ({ ...one, material, status: "shipped", at: one.occurred_at })),
    ...allocations.map((one) => ({ ...one, material, at: one.status === "shipped" ? shipped_at : undefined })),
  ]);
}

export function ShipmentPage({ plant, id }: { plant: string; id: string }) {
  const address = `${plant}/shipment/${id}`;
  const actions = (
    <>
      <a class="button" href={dataHref(address)}>
        All data
      </a>
      <CommandMenu address={address} />
    </>
  );
  return (
    <Loaded query={useGet("/v1/plants/{plant}/shipments/{id}", { plant, id })}>
      {({ state }) => (
        <Page title={`Shipment ${id}`} badge={<Status value={state.life} />} note={`From ${plant}`} actions={actions}>
          <Card>
            <Facts
              items={{
                Customer: state.customer,
                Carrier: state.carrier,
                Items: state.items?.map((one) => (
                  <div key={one.item}>
                    {moved(one)} {one.material}
                  </div>
                )),
                "Stopped by":
                  !!state.stopped?.length &&
                  state.stopped.map((hold) => <ActorLink key={hold} address={`${plant}/hold/${hold}`} named />),
              }}
            />
          </Card>
          <Card title="Lots">
            <Table
              rows={linesOf(state)}
              empty="No lot is allocated yet"
              columns={{
                Lot: ({ batch }) => <ActorLink address={`${plant}/batch/${batch}`} />,
                Material: ({ material }) => material,
                Quantity: moved,
                Status: ({ status }) => <Status value={status} />,
                Left: ({ at }) => <Time at={at} plant={plant} />,
              }}
            />
          </Card>
        </Page>
      )}
    </Loaded>
  );
}
