// Combines the overview's sources for one plant. "In step" needs every one of them, freshly read and without a finding.
import type { Query } from "../api/query";
import type { Tone } from "../ui/Badge";
import type { ClusterHealth } from "./clusterHealth";
import { type Health, type OpenHolds, Rank, holdFindings, quietOutputs, toneOf } from "./health";

export interface Sources {
  /** Why the plants' own views are out of date, if they are. */
  stale?: Error;
  holds: Query<OpenHolds>;
  cluster: Query<ClusterHealth>;
}

export function gapOf(name: string, { data, error }: Query<unknown>): string[] {
  if (error) return [`${name} could not be read: ${error.message}`];
  return data ? [] : [`${name}: still reading.`];
}

function uncheckedOf({ plant, views }: Health, { stale, holds, cluster }: Sources) {
  const gaps = [...gapOf("The holds", holds), ...gapOf("The cluster's health", cluster)];
  if (stale) gaps.push(`The plant could not be read again: ${stale.message}`);
  if (holds.data?.missing.includes(plant)) gaps.push("Some of the plant's holds could not be read.");
  if (views?.queuesMissing) gaps.push("The delivery queues could not be read.");
  if (cluster.data?.elsewhere.includes(plant))
    gaps.push("The service levels are measured only on the plant's own nodes.");
  if (views?.levels.some(({ caught_up }) => !caught_up)) gaps.push("The service levels are still being measured.");
  const quiet = views ? quietOutputs(views) : [];
  if (quiet.length) gaps.push(`Idle, and may be unreachable: ${quiet.join(", ")}. Use Test under Endpoints to check.`);
  return [...gaps, ...(cluster.data?.unchecked ?? [])];
}

export function judge(health: Health, sources: Sources) {
  const { plant, views } = health;
  const holds = sources.holds.data?.items.filter((one) => one.plant === plant || one.plants.includes(plant));
  const findings = [...health.findings, ...holdFindings(holds ?? [], plant)];
  const faults = sources.cluster.data?.findings.filter(
    (one) => toneOf(one) === "bad" && (one.plant ?? plant) === plant,
  );
  const fault = faults?.find((one) => !one.isEndpoint) ?? faults?.[0];
  if (fault)
    findings.push({
      rank: Rank.release,
      title: fault.isEndpoint
        ? "The doctor has found a fault in an endpoint"
        : "A fault of the cluster affects this plant",
      detail: "See the card Cluster",
      href: fault.href,
    });
  findings.sort((a, b) => a.rank - b.rank);
  const unchecked = uncheckedOf(health, sources);
  const [worst] = findings;
  const verdict: [Tone, string] = worst
    ? [toneOf(worst), views ? "Needs attention" : "Unavailable"]
    : unchecked.length
      ? ["plain", "Not fully checked"]
      : ["good", "In step"];
  return { plant, views, findings, unchecked, verdict, openHolds: holds?.length };
}

export type Judged = ReturnType<typeof judge>;

export function worstFirst(a: Judged, b: Judged) {
  const worst = ({ findings, unchecked }: Judged) => findings[0]?.rank ?? Rank.release + (unchecked.length ? 1 : 2);
  return worst(a) - worst(b) || b.findings.length - a.findings.length;
}
