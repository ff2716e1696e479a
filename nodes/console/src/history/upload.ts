// Sends files of history to a plant. Every request brings all of them, so the node keeps no draft.
import { ApiError, post, request, writes } from "../api/client";
import { sleep, url } from "../lib/util";
import { type Preview, type Reading, choicesOf, replacedBy } from "./reading";

export const IMPORTERS = ["qms", "erp", "ops"];
const IMPORT_ATTEMPTS = 10;

/** Without `commit`, nothing is stored. */
export async function upload(
  plant: string,
  files: File[],
  reading: Reading,
  commit?: { accept?: boolean },
): Promise<Preview> {
  const body = new FormData();
  for (const file of files) body.append("file", file);
  body.append("choices", JSON.stringify(choicesOf(reading)));
  const replace = Object.keys(reading.replace ?? {}).length ? replacedBy(reading).join() || "none" : undefined;
  const path = url("/v1/plants/{plant}/history", {
    plant,
    replace,
    ...(commit ?? { dry_run: true }),
  });
  // The same files book once, so a request with an unknown outcome can be repeated.
  for (let attempt = 1; ; attempt++) {
    try {
      const preview = (await (await request(path, { method: "POST", body })).json()) as Preview;
      if (commit) writes.set(writes.value + 1);
      return preview;
    } catch (error) {
      if (!(error instanceof ApiError && error.transient) || attempt === IMPORT_ATTEMPTS) throw error;
      await sleep(500 * attempt);
    }
  }
}

export const sampleFile = async () =>
  new File([await (await request("/v1/history-sample")).blob()], "Sample bakery.xlsx");

/** The id is the name in small letters. */
export async function createPlant(name: string, time_zone: string, region: string) {
  const plant = name
    .normalize("NFKD")
    .toLowerCase()
    .replace(/\p{M}/gu, "")
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^-|-$/g, "");
  if (!plant) throw new Error("Give the plant a name with Latin letters or digits.");
  await post("/v1/plants/{plant}/commission", { plant }, { name, time_zone, region, activate: true });
  return plant;
}
