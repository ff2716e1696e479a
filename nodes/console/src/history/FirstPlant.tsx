// What a cluster without plants offers.
import { useState } from "preact/hooks";
import { get } from "../api/client";
import { missingRight, useUser } from "../api/session";
import { Action, OPS } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { href } from "../lib/router";
import { unique } from "../lib/util";
import { Card } from "../ui/layout";
import { Empty, ErrorNotice } from "../ui/states";
import { createPlant, sampleFile, upload } from "./upload";

const ownZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;
const regions = async () => unique((await get("/v1/cluster")).nodes.flatMap(({ region }) => region || []));

export async function plantForm(): Promise<Form> {
  const all = await regions();
  const zones = unique([ownZone(), "UTC", ...Intl.supportedValuesOf("timeZone")]);
  return {
    title: "New plant",
    verb: "Create plant",
    schema: object({
      name: TEXT,
      time_zone: { ...TEXT, enum: zones, labels: zones },
      ...(all.length > 1 && { region: { ...TEXT, enum: all } }),
    }),
    initial: { time_zone: ownZone(), region: all[0] },
    async submit({ name, time_zone, region = all[0] ?? "local" }) {
      const plant = await createPlant(name as string, time_zone as string, region as string);
      location.assign(href("/history/import", { plant }));
      return `Plant ${plant} is ready.`;
    },
  };
}

export function FirstPlant() {
  const missing = missingRight(useUser(), OPS);
  const [state, setState] = useState<Error | "busy">();
  async function trySample() {
    setState("busy");
    const plant = await createPlant("Sample bakery", ownZone(), (await regions())[0] ?? "local");
    location.assign(href("/history", { plant }));
    await upload(plant, [await sampleFile()], {}, { accept: true });
  }
  return (
    <Card>
      <Empty icon="history" title="No plants yet">
        Create a plant and import last year's spreadsheets. You will see for each supplier lot whether you could have
        recalled it.
      </Empty>
      {state instanceof Error && <ErrorNotice error={state} />}
      <div class="row center padded">
        <Action style="primary" owners={OPS} form={plantForm}>
          Create a plant
        </Action>
        <button
          disabled={!!missing || state === "busy"}
          title={missing}
          onClick={() => void trySample().catch(setState)}
        >
          Try with sample data
        </button>
      </div>
    </Card>
  );
}
