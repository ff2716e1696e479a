// What is known about an output's system. Millrace calls a system only to deliver or to test.
import type { Schemas } from "../api/types";

type Endpoint = Schemas["Endpoint"];

/** After this time without contact, a system may be down unnoticed. */
const CONTACT_FRESH_MS = 15 * 60_000;

const msOf = (at?: string) => (at ? Date.parse(at) : 0);

export function contactOf({ output, input, feed, last_test }: Endpoint, now: number) {
  const tested = (result: string) => (last_test?.result === result ? msOf(last_test.at) : 0);
  const worked = Math.max(
    msOf(output || feed ? (output ?? feed)?.last_success : input?.last_received_at),
    tested("passed"),
  );
  return {
    /** Absent if no contact is known. */
    ageMs: worked ? Math.max(now - worked, 0) : undefined,
    isFresh: now - worked < CONTACT_FRESH_MS,
    testFailed: tested("failed") > worked,
    deliveryFailed: msOf(output?.last_failure) > worked,
  };
}
