// A development node's link signs everyone in as `dev-ops`, which may take no decision of quality.
// This is a shortcut for adding oneself under People, and needs the same rights.
import { OWNER_ROLE, ROLES, roleOf } from "../admin/People";
import { get, post } from "../api/client";
import { signInWithToken } from "../api/credentials";
import { useUser } from "../api/session";
import { Action, OPS } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { Notice } from "../ui/states";

const SHARED_NAME = "dev-ops";

async function tokenFor(name: string) {
  const known = (await get("/v1/clients")).items.find((one) => one.name === name);
  if (!known) return post("/v1/clients", {}, { name, ...ROLES[OWNER_ROLE] });
  if (roleOf(known) !== OWNER_ROLE) throw new Error(`${name} exists with another role. See People.`);
  return post("/v1/clients/{name}/rotate", { name }, { overlap_s: 0 });
}

const nameForm = (): Form => ({
  title: "Work under your own name",
  verb: "Continue",
  intro: `This adds you under People with the role ${OWNER_ROLE}. Enter the same name next time, which ends your earlier sign-in.`,
  schema: object({ name: { ...TEXT, title: "Your name" } }),
  async submit({ name }) {
    signInWithToken((await tokenFor(name as string)).token!);
    return `You are signed in as ${name as string}.`;
  },
});

export function OwnName() {
  const { name, source } = useUser();
  if (name !== SHARED_NAME || source !== "file") return null;
  return (
    <div class="actions">
      <Notice tone="info" title="To sign, close a recall or release a hold, say who you are.">
        <Action owners={OPS} form={nameForm}>
          Use my own name
        </Action>
      </Notice>
    </div>
  );
}
