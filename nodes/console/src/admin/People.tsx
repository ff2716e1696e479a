// People are the cluster's clients. A role is a set of systems that a person may speak for.
import { useEffect } from "preact/hooks";
import { post } from "../api/client";
import { useGet } from "../api/query";
import { usePlants } from "../api/session";
import type { Item } from "../api/types";
import { Action, OPS } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { REASON, TEXT, object } from "../forms/schema";
import { label } from "../lib/format";
import { Store, useStore } from "../lib/store";
import type { Fields } from "../lib/util";
import { Badge } from "../ui/Badge";
import { Card, Page } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { Time } from "../ui/values";

type Client = Item<"/v1/clients">;

/** For the person who runs a small plant's Millrace alone. */
export const OWNER_ROLE = "Quality and administrator";

export const ROLES: Record<string, { systems: string[]; read_only: boolean }> = {
  Quality: { systems: ["qms", "sqm"], read_only: false },
  Production: { systems: ["mes"], read_only: false },
  Warehouse: { systems: ["wms"], read_only: false },
  Administrator: { systems: ["ops"], read_only: false },
  [OWNER_ROLE]: { systems: ["qms", "sqm", "ops"], read_only: false },
  Viewer: { systems: ["qms"], read_only: true },
};

export const roleOf = ({ systems, read_only }: Client) =>
  Object.entries(ROLES).find(
    ([, role]) => role.read_only === read_only && role.systems.toSorted().join() === systems.toSorted().join(),
  )?.[0];

/** The node returns a token once, and keeps only its digest. */
const invitation = new Store<{ name: string; token?: string } | null>(null);

const rightsOf = ({ role, plants = [] }: Fields) => ({ ...ROLES[role as string], plants });
const rightsFields = (plants: string[]) =>
  [
    { role: { ...TEXT, enum: Object.keys(ROLES) } },
    { plants: { type: "array", items: { enum: plants, labels: plants }, description: "None means all plants." } },
  ] as const;

function addForm(plants: string[]): Form {
  const [required, optional] = rightsFields(plants);
  return {
    title: "Add a person",
    verb: "Add",
    intro: "The audit trail records what this person does under this name.",
    schema: object({ name: TEXT, ...required }, optional),
    initial: { role: "Quality" },
    async submit(fields) {
      invitation.set(await post("/v1/clients", {}, { name: fields.name, ...rightsOf(fields) }));
      return "The person is added.";
    },
  };
}

const roleForm = (client: Client, plants: string[]): Form => ({
  title: `Role of ${client.name}`,
  verb: "Save",
  schema: object(...rightsFields(plants)),
  initial: { role: roleOf(client), plants: client.plants },
  async submit(fields) {
    const { name, persons, rate_per_s, streams_max } = client;
    await post("/v1/clients/{name}/rights", { name }, { persons, rate_per_s, streams_max, ...rightsOf(fields) });
    return "The role is saved.";
  },
});

const linkForm = ({ name }: Client): Form => ({
  title: `New sign-in link for ${name}`,
  verb: "Replace",
  intro: "The present link or token stops working at once.",
  async submit() {
    invitation.set(await post("/v1/clients/{name}/rotate", { name }, { overlap_s: 0 }));
    return "The link is replaced.";
  },
});

const revokeForm = ({ name }: Client): Form => ({
  title: `Remove ${name}`,
  verb: "Remove",
  schema: REASON,
  danger: true,
  submit: (fields) => post("/v1/clients/{name}/revoke", { name }, fields).then(() => `${name} can no longer sign in.`),
});

export function People() {
  const plants = usePlants().data ?? [];
  const invited = useStore(invitation);
  useEffect(() => () => invitation.set(null), []);
  const add = (
    <Action style="primary" owners={OPS} form={() => addForm(plants)}>
      Add a person
    </Action>
  );
  return (
    <Page
      title="People"
      note="Everyone and every system that has a token. Single sign-on keeps its own users."
      actions={add}
    >
      {invited?.token && (
        <Notice
          tone="good"
          title={`Give this link to ${invited.name} alone. It works like a password, and is shown only now.`}
        >
          <code aria-label="Sign-in link">{`${location.origin}${location.pathname}#token=${invited.token}`}</code>
        </Notice>
      )}
      <Card>
        <Loaded query={useGet("/v1/clients")}>
          {({ items }) => (
            <Table
              rows={items}
              columns={{
                Name: ({ name, expired }) => (
                  <>
                    <strong>{name}</strong> {expired && <Badge tone="warn">Expired</Badge>}
                  </>
                ),
                Role: (one) => roleOf(one) ?? one.systems.map(label).join(", "),
                Plants: (one) => one.plants.join(", ") || "All",
                Changed: ({ changed_at }) => <Time at={changed_at} />,
                Actions: (one) =>
                  one.source === "file" ? (
                    <span class="muted">In the node's file</span>
                  ) : (
                    <>
                      <Action owners={OPS} form={() => roleForm(one, plants)}>
                        Role
                      </Action>
                      <Action owners={OPS} form={() => linkForm(one)}>
                        New link
                      </Action>
                      <Action owners={OPS} form={() => revokeForm(one)}>
                        Remove
                      </Action>
                    </>
                  ),
              }}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}
