import { useState } from "preact/hooks";
import { allPages, get, post, send } from "../api/client";
import { useGet } from "../api/query";
import type { Item } from "../api/types";
import { Action, OPS } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { capitalize, count, label } from "../lib/format";
import { sum } from "../lib/util";
import { Badge } from "../ui/Badge";
import { PlantFilter, WithPlants } from "../ui/filters";
import { Card, Page } from "../ui/layout";
import { Empty, Loaded, Notice } from "../ui/states";
import { type Columns, Table } from "../ui/Table";

type Rule = Item<"/v1/rules">;

async function dryRun(plant: string, name: string, value: unknown) {
  if (value === undefined) throw new Error("A dry run needs a value.");
  const { pages, last } = await allPages((after) =>
    post("/v1/rules/dry-run", {}, { plant, rules: { [name]: value }, after }),
  );
  if (last.not_rehearsed.length) return <Notice tone="warn" title="Past events cannot show the effect of this rule" />;
  const differences = sum(pages.map((page) => page.differences));
  const title = `${count(differences, "difference")} in ${count(sum(pages.map((page) => page.events)), "past event")} of ${plant}`;
  const items = pages.flatMap((page) => page.items.map(({ actor, was, would }) => `${actor}: ${was} → ${would}`));
  return <Notice tone={differences ? "warn" : "good"} title={title} items={items} />;
}

const ruleForm = (plant: string, rule: Rule): Form => ({
  title: `Change ${rule.name}`,
  verb: "Apply",
  intro: rule.meaning,
  schema: {
    ...object({
      value: { ...TEXT, enum: rule.choices, description: "Without a value, the next higher level applies." },
      level: {
        ...TEXT,
        enum: ["plant", "region", "enterprise"],
        description: `Plant ${plant}, its region, or all plants.`,
      },
      reason: TEXT,
    }),
    required: ["level", "reason"],
  },
  initial: { value: rule.value ?? rule.default, level: "plant" },
  dryRun: ({ value }) => dryRun(plant, rule.name, value),
  async submit({ value = null, level, reason }) {
    const { region } = (await get("/v1/plants/{plant}", { plant })).state;
    const scope = level === "plant" ? { plant } : level === "region" ? { region } : {};
    await send("/v1/rules", { level, ...scope, reason, rules: { [rule.name]: value } }, "PUT");
    return "The rule is saved.";
  },
});

export function Rules() {
  return (
    <Page title="Rules" note="Try a change against past events before you apply it." actions={<PlantFilter required />}>
      <WithPlants>{([plant]) => <RuleTable plant={plant} />}</WithPlants>
    </Page>
  );
}

const GROUPS: Record<string, string> = {
  Holds: "hold containment",
  Recalls: "recall",
  "Inspections and releases of lots": "inspection nonconformance batch_release",
  Orders: "release operation tolerance references recipe",
  "Stock and master data": "inventory reconciliation masterdata",
  "Approval by a second person": "approval",
  "While a plant is cut off": "alone",
  "Which system owns a field": "owner",
};
const groupOf = ({ name }: Rule) =>
  Object.keys(GROUPS).find((group) => GROUPS[group]!.split(" ").includes(name.split(".")[0]!)) ?? "Others";
const titleOf = ({ name }: Rule) => label(name.replace(/^(approval|alone|owner)\./, "").replace(/_s$/, " in seconds"));

/** A meaning such as "gate: …; follow: …" explains each value. */
function meaningOf({ meaning, choices, value, default: preset }: Rule) {
  const explained = meaning.split("; ").filter((part) => choices?.includes(part.split(":")[0]!));
  const own = explained.find((part) => part.startsWith(`${value ?? preset}:`));
  return capitalize(own ? own.slice(own.indexOf(":") + 2) : explained.length ? `With ${meaning}` : meaning);
}

function RuleTable({ plant }: { plant: string }) {
  const [filter, setFilter] = useState("");
  const matches = (rule: Rule) =>
    `${rule.name} ${titleOf(rule)} ${rule.meaning}`.toLowerCase().includes(filter.toLowerCase());
  const columns: Columns<Rule> = {
    Rule: (rule) => (
      <>
        <strong>{titleOf(rule)}</strong> <small class="muted">{rule.name}</small>
        <br />
        <small>{meaningOf(rule)}</small>
      </>
    ),
    Value: (rule) => (rule.value ?? rule.default) || <span class="muted">None</span>,
    "Set by": ({ level }) => (level ? <Badge tone="info">{label(level)}</Badge> : <span class="muted">Default</span>),
    Actions: (rule) => (
      <Action owners={OPS} form={() => ruleForm(plant, rule)}>
        Change
      </Action>
    ),
  };
  return (
    <>
      <input
        aria-label="Filter rules"
        placeholder="Filter rules"
        onInput={(event) => setFilter(event.currentTarget.value)}
      />
      <Loaded query={useGet("/v1/rules", { plant })}>
        {({ items }) => {
          const groups = Map.groupBy(items.filter(matches), groupOf);
          if (!groups.size) return <Empty title="No rule matches" />;
          return [...Object.keys(GROUPS), "Others"]
            .filter((group) => groups.has(group))
            .map((group) => (
              <Card key={group} title={group}>
                <Table rows={groups.get(group)!} pageSize={Infinity} columns={columns} />
              </Card>
            ));
        }}
      </Loaded>
    </>
  );
}
