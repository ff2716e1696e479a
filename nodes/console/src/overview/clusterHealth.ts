// The cluster's part of the overview: the doctor's findings, or what is known without them.
import { ApiError, get } from "../api/client";
import type { User } from "../api/session";
import type { Schemas } from "../api/types";
import { capitalize } from "../lib/format";
import { type Finding, Rank } from "./health";

export interface ClusterHealth {
  /** `plant` is absent if the finding concerns all plants. */
  findings: (Finding & { plant?: string; isEndpoint?: boolean })[];
  /** What could not be checked, and why. */
  unchecked: string[];
  /** The plants without a replica on this node, which therefore does not measure their service levels. */
  elsewhere: string[];
  hasDownNode?: boolean;
}

/** Each plant's card lists these itself, with a link to their page. */
const SHOWN_BY_PLANTS = [
  "dead_letters",
  "hold_unenforced",
  "input_failing",
  "records_kept",
  "feed_failing",
  "feed_gap",
  "feed_lagging",
];
const isShownByPlants = ({ code, detail }: Schemas["DoctorFinding"]) =>
  SHOWN_BY_PLANTS.includes(code) || /: (its last test failed \(|a push was refused at )/.test(detail);

const fromDoctor = (rank: Rank) => (one: Schemas["DoctorFinding"]) => ({
  rank,
  plant: one.plant,
  title: one.plant ? one.detail : capitalize(one.detail),
  command: one.command,
  isEndpoint: one.check === "endpoint",
  href: one.check === "endpoint" ? "#/endpoints" : "#/cluster",
});

export async function loadClusterHealth(user: User): Promise<ClusterHealth> {
  const health: ClusterHealth = { findings: [], unchecked: [], elsewhere: [] };
  if (user.plants.length) return { ...health, unchecked: ["The cluster's health needs access to all plants."] };
  try {
    const { nodes, plants } = await get("/v1/cluster");
    const self = nodes.find((node) => node.self)?.node;
    health.elsewhere = plants.filter((one) => !one.replicas.some(({ node }) => node === self)).map((one) => one.plant);
    health.hasDownNode = nodes.some(({ up }) => !up);
    health.findings = nodes
      .filter(({ up }) => !up)
      .map(({ node }) => ({ rank: Rank.unavailable, title: `Node ${node} is down`, href: "#/cluster" }));
    if (!user.systems.includes("ops")) return { ...health, unchecked: ["The doctor's findings need operator rights."] };
    const { findings, warnings } = await get("/v1/cluster/doctor");
    const diagnosed = [
      ...findings.filter((one) => !isShownByPlants(one)).map(fromDoctor(Rank.delivery)),
      ...warnings.filter((one) => !isShownByPlants(one)).map(fromDoctor(Rank.release)),
    ];
    const isNews = ({ title }: Finding) => !diagnosed.some((one) => one.title.startsWith(title));
    health.findings = [...health.findings.filter(isNews), ...diagnosed];
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    health.unchecked.push(`The cluster's health could not be read: ${error.message}`);
  }
  return health;
}
