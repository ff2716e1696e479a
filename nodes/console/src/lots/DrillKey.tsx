// The key with which the node signs drill reports. Its private half never leaves the cluster.
import { post, writes } from "../api/client";
import { useGet } from "../api/query";
import { missingRight, useUser } from "../api/session";
import { useState } from "preact/hooks";
import { OPS } from "../forms/Action";
import { download } from "../lib/util";
import { ErrorNotice, Notice } from "../ui/states";

/** Offers to create the key while there is none. */
export function MissingDrillKey() {
  const user = useUser();
  const { data, error } = useGet("/v1/recall-drill-key");
  const [state, setState] = useState<Error | "busy" | { new_key?: boolean; key_file?: string }>();
  async function create() {
    setState("busy");
    setState(await post("/v1/recall-drill-key", {}, { reason: "Created in the console" }));
    writes.set(writes.value + 1);
  }
  if (error) return <ErrorNotice error={error} />;
  if (typeof state === "object" && !(state instanceof Error))
    return (
      <Notice tone="good" title="Reports are signed from now on">
        {state.new_key && `Keep a copy of the node's file ${state.key_file}. A restore needs it to recover the key.`}
      </Notice>
    );
  if (!data || data.public_key) return null;
  return (
    <Notice tone="warn" title="There is no key to sign reports with">
      {missingRight(user, OPS) || user.plants.length ? (
        "Ask an administrator to choose Create signing key under Drills."
      ) : (
        <button type="button" disabled={state === "busy"} onClick={() => void create().catch(setState)}>
          Create signing key
        </button>
      )}
      {state instanceof Error && <ErrorNotice error={state} />}
    </Notice>
  );
}

export function DownloadDrillKey() {
  const key = useGet("/v1/recall-drill-key").data?.public_key;
  return key ? <button onClick={() => download("drill.pub", new Blob([key]))}>Download public key</button> : null;
}
