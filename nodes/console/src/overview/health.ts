// Turns the views of a plant into a ranked list of findings.
import { ApiError, allPages, get } from "../api/client";
import { endpointsOf, openRecords } from "../api/endpoints";
import { checkAvailable } from "../api/session";
import type { Item, ListPage } from "../api/types";
import { type HoldSummary, holdHref } from "../holds/wholeHold";
import { capitalize, count, duration, label } from "../lib/format";
import { actorHref, href } from "../lib/router";
import { parseAddress, sum } from "../lib/util";
import { contactOf } from "./contact";

const FEED_STATES: Partial<Record<string, string>> = {
  feed_failing: "fails",
  feed_gap: "has a gap",
  feed_lagging: "lags",
};

/** Worst first. Ranks below `serviceLevel` are critical. */
export enum Rank {
  unavailable,
  unenforcedHold,
  delivery,
  serviceLevel,
  exception,
  release,
}

export interface Finding {
  rank: Rank;
  title: string;
  detail?: string;
  /** The shell command to run next. */
  command?: string;
  href: string;
}

const BACKLOG_AGE_MS = 30_000;
export const toneOf = ({ rank }: Finding) => (rank < Rank.serviceLevel ? "bad" : "warn");
export const isMissed = (level: Item<"/v1/slas">) =>
  level.alerting || Number(level.compliance_percent) < Number(level.objective_percent);

async function loadViews(plant: string) {
  await checkAvailable(plant);
  const [releases, parked, queues, levels, endpoints, reconciliations] = await Promise.all([
    get("/v1/views/release-cockpit", { plant }),
    get("/v1/views/exceptions", { plant }),
    get("/v1/endpoints", { plant }),
    get("/v1/slas", { plant, series: true }),
    endpointsOf(plant),
    allPages((cursor) => get("/v1/plants/{plant}/stock-reconciliations", { plant, problem: "differences", cursor })),
  ]);
  return {
    plant,
    now: Date.parse(releases.as_of),
    unreadable: [releases, ...reconciliations.pages].flatMap(
      (view: Omit<ListPage<unknown>, "items">) => view.unreadable ?? [],
    ),
    differing: reconciliations.pages.flatMap(({ items }) => items),
    blocked: releases.order_releases.items.filter(({ status }) => status === "parked"),
    moreBlocked: releases.order_releases.more,
    exceptions: parked.exceptions,
    queues: queues.items,
    queuesMissing: !!queues.missing?.length,
    levels: levels.items,
    endpoints: endpoints.items,
    disconnected: endpoints.problems,
    problems:
      parked.exceptions.count + sum(queues.items.map(({ dead }) => dead)) + sum(endpoints.items.map(openRecords)),
  };
}

export type Views = Awaited<ReturnType<typeof loadViews>>;

export async function loadOpenHolds() {
  const { pages } = await allPages((cursor) => get("/v1/views/holds", { limit: 1000, cursor }));
  return { items: pages.flatMap(({ items }) => items), missing: pages.flatMap(({ missing }) => missing) };
}

export type OpenHolds = Awaited<ReturnType<typeof loadOpenHolds>>;

/** The other problems concern the whole hold. */
const OF_ONE_PLANT = ["not_enforced", "recall_open", "not_notified"];

/** A plant with lots of a hold shows its own part. Any other, such as `enterprise`, shows all parts by name. */
export function* holdFindings(holds: HoldSummary[], plant: string): Iterable<Finding> {
  for (const one of holds) {
    const own = one.plants.includes(plant) ? one.by_plant.find((part) => part.plant === plant) : undefined;
    const parts = own ? [own] : one.by_plant;
    const { status, waits_for } = one;
    const skipped = parts.flatMap((part) =>
      part.not_notified.map((system) => (own ? label(system) : `${label(system)} in ${part.plant}`)),
    );
    const shippers = parts.filter(({ problems }) => problems.includes("recall_open")).map((part) => part.plant);
    const texts: Record<HoldSummary["problems"][number], [Rank, string, string?]> = {
      not_enforced: [Rank.unenforcedHold, "is not enforced", (own ?? one).waits_for[0]],
      in_doubt: [Rank.exception, "may not reach everything", one.doubt_causes.map(label).join(", ")],
      plant_unavailable: [Rank.unenforcedHold, "reaches a plant that is unavailable"],
      recall_open: [
        Rank.unenforcedHold,
        "has an open recall",
        `Stock ${own ? "" : `of ${shippers.join(", ")} `}was shipped before the hold`,
      ],
      not_notified: [Rank.exception, "did not reach every system", `Not notified: ${skipped.join(", ")}`],
      release_unfinished: [
        Rank.release,
        status === "releasing" ? "is being released" : "is released only in part",
        waits_for[0],
      ],
    };
    const shown = one.problems.filter((name) => !own || !OF_ONE_PLANT.includes(name) || own.problems.includes(name));
    for (const [rank, text, detail] of shown.map((problem) => texts[problem]))
      yield { rank, title: `Hold ${one.hold} ${text}`, detail, href: holdHref(one) };
  }
}

function* connectionFindings({ plant, queues, endpoints, disconnected }: Views): Iterable<Finding> {
  const details = href("/endpoints", { plant });
  for (const detail of disconnected)
    yield { rank: Rank.delivery, title: "A system is no longer connected", detail, href: details };
  if (!queues.length && endpoints.every(({ feed }) => feed) && plant !== "enterprise")
    yield {
      rank: Rank.exception,
      title: "No system is connected",
      detail: "Holds and postings reach no ERP or MES",
      href: details,
    };
}

function* endpointFindings({ plant, now, queues, endpoints }: Views): Iterable<Finding> {
  const [problems, details] = [href("/problems", { plant }), href("/endpoints", { plant })];
  const reported = new Set<string | undefined>();
  for (const { system, dead, waiting, oldest, breaker, paused, pause_reason, last_error } of queues) {
    const name = label(system);
    const age = oldest ? now - Date.parse(oldest) : 0;
    const backlog = `${count(waiting, "delivery", "deliveries")} waiting`;
    const isBehind = waiting > 0 && (breaker !== "closed" || age > BACKLOG_AGE_MS);
    if (dead || paused || isBehind) reported.add(system);
    if (dead)
      yield {
        rank: Rank.delivery,
        title: `${count(dead, "dead letter")} for the ${name}`,
        detail: last_error,
        href: problems,
      };
    if (paused)
      yield { rank: Rank.release, title: `${name} is paused, ${backlog}`, detail: pause_reason, href: details };
    else if (isBehind) {
      yield {
        rank: Rank.delivery,
        title: `${name} is ${duration(Math.max(age, 0))} behind, ${backlog}`,
        detail: last_error,
        href: details,
      };
    }
  }
  for (const endpoint of endpoints) {
    const { name, input, output, last_test } = endpoint;
    const { testFailed, deliveryFailed } = contactOf(endpoint, now);
    if (testFailed)
      yield { rank: Rank.delivery, title: `The last test of ${name} failed`, detail: last_test?.detail, href: details };
    else if (deliveryFailed && !reported.has(endpoint.system))
      yield {
        rank: Rank.exception,
        title: `The last delivery through ${name} failed`,
        detail: output?.last_error,
        href: details,
      };
    if (input?.error)
      yield { rank: Rank.delivery, title: `Input ${name} is failing`, detail: input.error, href: details };
    for (const { code, subject } of endpoint.findings) {
      const what = FEED_STATES[code];
      const detail = code === "feed_failing" ? endpoint.feed?.error : "Reports that use it are incomplete";
      if (what) yield { rank: Rank.exception, title: `Feed ${name} ${what}`, detail, href: details };
      if (code === "push_refused")
        yield {
          rank: Rank.delivery,
          title: `A push to ${name} was refused`,
          detail: capitalize(subject ?? ""),
          href: href("/messages", { plant, endpoint: name }),
        };
    }
    if (openRecords(endpoint))
      yield {
        rank: Rank.exception,
        title: count(openRecords(endpoint), input ? "rejected record" : "unsent message"),
        detail: `${input ? "From" : "To"} the endpoint ${name}`,
        href: problems,
      };
  }
}

function* mappingFindings({ plant, endpoints }: Views): Iterable<Finding> {
  for (const { name, ignored_postings } of endpoints)
    if (ignored_postings)
      yield {
        rank: Rank.exception,
        title: "Some postings do not reach the ERP",
        detail: `The mapping of ${name} ignores ${ignored_postings.join(", ")}`,
        href: href("/endpoints/{plant}/{name}", { plant, name }),
      };
}

/** The outputs that may be down unnoticed. */
export function quietOutputs({ endpoints, now }: Views): string[] {
  return endpoints.flatMap((one) => {
    const { ageMs, isFresh, testFailed, deliveryFailed } = contactOf(one, now);
    if (!one.output || one.output.paused || isFresh || testFailed || deliveryFailed) return [];
    const since = ageMs === undefined ? "no known contact" : `last contact ${duration(ageMs)} ago`;
    return [`${label(one.system ?? one.name)} (${since})`];
  });
}

function* workFindings({
  plant,
  levels,
  exceptions,
  blocked,
  moreBlocked,
  unreadable,
  differing,
}: Views): Iterable<Finding> {
  for (const { address, state } of differing) {
    yield {
      rank: Rank.exception,
      title: count(state.open ?? 0, "stock difference"),
      detail: `Found by the reconciliation ${parseAddress(address).id}`,
      href: href("/reconciliation", { plant }),
    };
  }
  if (moreBlocked)
    yield {
      rank: Rank.release,
      title: "More releases are open than this page checks",
      href: href("/orders", { plant, problem: "blocked" }),
    };
  for (const address of unreadable) {
    yield {
      rank: Rank.unavailable,
      title: `${address} cannot be read`,
      detail: "It is quarantined or damaged",
      href: "#/cluster",
    };
  }
  for (const { name, compliance_percent, objective_percent, alerting } of levels.filter(isMissed)) {
    const detail = `${Number(Number(compliance_percent).toFixed(1))}% against an objective of ${objective_percent}%`;
    yield {
      rank: Rank.serviceLevel,
      title: `${label(name)} is ${alerting ? "alerting" : "below its objective"}`,
      detail,
      href: href("/overview/{plant}", { plant }),
    };
  }
  for (const group of exceptions.by_code) {
    const title =
      group.code === "approval.needed"
        ? `${count(group.count, "command")} awaiting approval`
        : count(group.count, "exception");
    yield { rank: Rank.exception, title, detail: group.title, href: href("/problems", { plant }) };
  }
  for (const { address, checks, reason } of blocked) {
    const detail = checks?.find(({ verdict }) => verdict === "fail")?.reason ?? reason;
    yield {
      rank: Rank.release,
      title: `Order ${parseAddress(address).id} cannot be released`,
      detail,
      href: actorHref(address),
    };
  }
}

export interface Health {
  plant: string;
  findings: Finding[];
  views?: Views;
}

async function loadPlant(plant: string): Promise<Health> {
  try {
    const views = await loadViews(plant);
    const findings = [
      ...connectionFindings(views),
      ...endpointFindings(views),
      ...mappingFindings(views),
      ...workFindings(views),
    ];
    return { plant, views, findings };
  } catch (error) {
    if (!(error instanceof ApiError) || [0, 403].includes(error.status)) throw error;
    return {
      plant,
      findings: [
        { rank: Rank.unavailable, title: "The plant's state is unknown", detail: error.message, href: "#/cluster" },
      ],
    };
  }
}

export const loadHealth = (plants: string[]) => Promise.all(plants.map(loadPlant));
