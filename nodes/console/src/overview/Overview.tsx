import { type Query, useQuery } from "../api/query";
import { missingRight, useUser } from "../api/session";
import { Action, OPS } from "../forms/Action";
import { plantForm } from "../history/FirstPlant";
import { count, duration, label, number } from "../lib/format";
import { href } from "../lib/router";
import { sum } from "../lib/util";
import { Badge, type Tone } from "../ui/Badge";
import { WithPlants } from "../ui/filters";
import { Card, Page, Stat } from "../ui/layout";
import { Empty, Loaded } from "../ui/states";
import { Disclosure, Prose } from "../ui/values";
import { Chart } from "./Chart";
import { type ClusterHealth, loadClusterHealth } from "./clusterHealth";
import { contactOf } from "./contact";
import { type Finding, type Views, loadHealth, loadOpenHolds, toneOf } from "./health";
import { type Judged, type Sources, gapOf, judge, worstFirst } from "./verdict";

const FINDINGS_SHOWN = 6;
const SLOW_REST_MS = 3000; // The doctor and the list of holds read every plant.

export function Overview() {
  const user = useUser();
  const cluster = useQuery("cluster", () => loadClusterHealth(user), SLOW_REST_MS);
  const holds = useQuery("holds", loadOpenHolds, SLOW_REST_MS);
  // An open recall matters more than a cluster's housekeeping, but not more than a node that is down.
  const isDegraded = cluster.data?.hasDownNode;
  const newPlant = !missingRight(user, OPS) && <Action form={plantForm}>New plant</Action>;
  return (
    <Page title="Overview" note="Every open risk. The plant with the worst finding comes first." actions={newPlant}>
      {isDegraded && <ClusterCard {...cluster} />}
      <WithPlants>{(plants) => <Plants names={plants} holds={holds} cluster={cluster} />}</WithPlants>
      {!isDegraded && <ClusterCard {...cluster} />}
    </Page>
  );
}

function ClusterCard(query: Query<ClusterHealth>) {
  const findings = query.data?.findings ?? [];
  const unchecked = [...gapOf("The cluster's health", query), ...(query.data?.unchecked ?? [])];
  const [worst] = findings;
  const [tone, text]: [Tone, string] = worst
    ? [toneOf(worst), "Needs attention"]
    : unchecked.length
      ? ["plain", "Not fully checked"]
      : ["good", "Healthy"];
  return (
    <Card title="Cluster" badge={<Badge tone={tone}>{text}</Badge>}>
      {tone !== "good" && <Findings findings={findings} unchecked={unchecked} shown={3} />}
    </Card>
  );
}

function Plants({ names, ...sources }: Sources & { names: string[] }) {
  const health = useQuery(names.join(), () => loadHealth(names));
  return (
    <Loaded query={health}>
      {(plants) =>
        plants
          .map((one) => judge(one, { ...sources, stale: health.error }))
          .sort(worstFirst)
          .map((one) => <PlantCard key={one.plant} {...one} />)
      }
    </Loaded>
  );
}

function Findings({ findings, unchecked, shown }: { findings: Finding[]; unchecked: string[]; shown: number }) {
  const rest = findings.slice(shown);
  return (
    <div class="findings">
      {!findings.length && !unchecked.length && <Empty icon="check" title="Nothing needs attention" />}
      {findings.slice(0, shown).map(findingLink)}
      {rest.length > 0 && <Disclosure summary={count(rest.length, "more finding")}>{rest.map(findingLink)}</Disclosure>}
      {unchecked.map((text) => (
        <p key={text} class="unchecked">
          {text}
        </p>
      ))}
    </div>
  );
}

function PlantCard({ plant, findings, unchecked, verdict, views, openHolds }: Judged) {
  const badge = <Badge tone={verdict[0]}>{verdict[1]}</Badge>;
  const systems = views?.queues.map(({ system, breaker, dead, paused }) => {
    const own = views.endpoints.filter((one) => one.system === system && !one.feed);
    const output = own.find((one) => one.output);
    const contact = output && contactOf(output, views.now);
    const failing =
      breaker !== "closed" ||
      dead ||
      contact?.deliveryFailed ||
      own.some((one) => one.input?.error || contactOf(one, views.now).testFailed);
    const age = contact?.ageMs;
    const seen = age === undefined ? "idle" : age < 60_000 ? "just now" : `${duration(age)} ago`;
    const [tone, state] = failing
      ? ["bad", "failing"]
      : paused
        ? ["warn", "paused"]
        : [contact?.isFresh ? "good" : "plain", seen];
    return (
      <a key={system} class={`connection ${tone}`} href={href("/endpoints", { plant })} title="Last contact">
        {label(system)} {state}
      </a>
    );
  });
  return (
    <Card title={plant} badge={badge} actions={systems}>
      {views && <Counters {...views} openHolds={openHolds} />}
      <div class="split">
        <Findings findings={findings} unchecked={unchecked} shown={FINDINGS_SHOWN} />
        {views && (
          <div class="padded">
            <p class="row between">
              <strong>Service levels, last hour</strong>
              <a href={href("/overview/{plant}", { plant })}>Details</a>
            </p>
            <Chart
              plant={plant}
              buckets={views.levels.flatMap(({ series }) => series ?? [])}
              stepS={60}
              steps={60}
              height={findings.length > 3 ? 190 : 110}
            />
          </div>
        )}
      </div>
    </Card>
  );
}

function findingLink(finding: Finding) {
  return (
    <a
      key={finding.title + finding.detail}
      class={`finding ${toneOf(finding)} ${finding.command ? "doctor" : ""}`}
      href={finding.href}
    >
      <strong>
        <Prose text={finding.title} />
      </strong>{" "}
      <small>{finding.command ? <code>{finding.command}</code> : finding.detail}</small>
    </a>
  );
}

function Counters({ plant, queues, blocked, moreBlocked, openHolds, problems }: Views & { openHolds?: number }) {
  return (
    <div class="stats">
      <Stat
        name="Deliveries waiting"
        value={number(sum(queues.map(({ waiting }) => waiting)))}
        href={href("/endpoints", { plant })}
      />
      <Stat
        name="Blocked releases"
        value={`${blocked.length}${moreBlocked ? "+" : ""}`}
        tone={blocked.length > 0 && "warn"}
        href={href("/data/order_release", { plant, status: "parked" })}
      />
      <Stat
        name="Open holds"
        value={openHolds === undefined ? "?" : number(openHolds)}
        tone={!!openHolds && "warn"}
        href={href("/holds", { plant })}
      />
      <Stat name="Problems" value={number(problems)} tone={problems > 0 && "bad"} href={href("/problems", { plant })} />
    </div>
  );
}
