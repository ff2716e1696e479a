import { ApiError, get } from "./client";

interface RecordCounts {
  input?: { rejected: number; discarded: number };
  feed?: { set_aside?: number };
}

/** The records that an input has kept, or the messages that a subscription has set aside. */
export const openRecords = ({ input, feed }: RecordCounts) =>
  input ? input.rejected - input.discarded : (feed?.set_aside ?? 0);

/** Below feature level 3, a cluster has no replicated endpoints. */
export const endpointsOf = (plant: string) =>
  get("/v1/plants/{plant}/endpoints", { plant }).catch((error: unknown) => {
    if (error instanceof ApiError && error.problem.code === "endpoint_set.upgrade_needed")
      return { items: [], problems: [] };
    throw error;
  });
