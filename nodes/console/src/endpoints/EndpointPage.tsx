// Adds or edits one endpoint. The draft is read once, so that a live update cannot discard what the user has typed.
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ApiError, get, post, send } from "../api/client";
import { useQuery } from "../api/query";
import { missingRight, usePlants, useUser } from "../api/session";
import { Action, OPS } from "../forms/Action";
import type { Form } from "../forms/FormDialog";
import { TEXT, object } from "../forms/schema";
import { count, label } from "../lib/format";
import { href, useRoute } from "../lib/router";
import { url } from "../lib/util";
import { Badge } from "../ui/Badge";
import { WithPlants } from "../ui/filters";
import { Card, Page } from "../ui/layout";
import { ErrorNotice, Loaded, Notice } from "../ui/states";
import { Prose } from "../ui/values";
import {
  type Connector,
  type Draft,
  ENDPOINT,
  type Endpoint,
  SYSTEMS,
  changesOf,
  draftOf,
  isFeed,
  settingsOf,
} from "./draft";
import { CurrentProblems } from "./Endpoints";
import { FeedStatus } from "./Feed";
import { MappingEditor } from "./MappingEditor";
import { ask, loadPreview, previewFields } from "./preview";
import { Checks, Replay } from "./Results";
import { SettingsForm } from "./SettingsForm";

const SAME_SYSTEM =
  "Save again if these settings name the same system. For another system, add an endpoint with a new name: " +
  "this one would skip records up to its cursor, and those with a key that it knows.";

interface Editing {
  draft: Draft;
  connector: Connector;
  saved?: Endpoint;
}

const definitionOf = ({ draft, connector }: Editing) => ({
  name: draft.name.trim(),
  system: draft.system,
  connector: connector.name,
  settings: settingsOf(draft, connector),
});

/** Sends the user's changes. After a conflict they are kept on top of the newer version, and the next call saves them. */
function updater({ draft, connector }: Editing, saved: Endpoint, onNewer: (endpoint: Endpoint, draft: Draft) => void) {
  const { plant, name } = draft;
  const settings = changesOf(draft, saved, connector);
  const own = Object.fromEntries(Object.keys(settings).map((key) => [key, draft.values[key] ?? ""]));
  let base = saved;
  let cursor = {};
  return async (reason: unknown) => {
    try {
      return await send<Endpoint>(
        url(ENDPOINT, { plant, name }),
        { settings, version: base.version, reason, ...cursor },
        "PATCH",
      );
    } catch (error) {
      if (error instanceof ApiError && error.problem.errors?.some(({ pointer }) => pointer === "/reset_cursor")) {
        cursor = { reset_cursor: false };
        throw new ApiError(error.status, { detail: SAME_SYSTEM });
      }
      if (!(error instanceof ApiError) || error.problem.code !== "command.precondition") throw error;
      const newer = await get(ENDPOINT, { plant, name });
      if (newer.connector !== saved.connector) throw error;
      const current = draftOf(newer);
      const theirs = Object.keys(changesOf(current, base, connector));
      const both = theirs.filter((key) => key in own);
      base = newer;
      onNewer(newer, { ...current, values: { ...current.values, ...own } });
      const detail = [
        error.message,
        theirs.length > 0 && `Changed: ${theirs.map(label).join(", ")}.`,
        "Your edit is kept, but not saved.",
        both.length ? `Saving again replaces their ${both.map(label).join(", ")}.` : "Save again to keep both changes.",
      ];
      throw new ApiError(error.status, { ...error.problem, detail: detail.filter(Boolean).join(" ") });
    }
  };
}

async function saveForm(editing: Editing, onStored: (endpoint: Endpoint, draft?: Draft) => void): Promise<Form> {
  const { draft, connector, saved } = editing;
  const { plant, name } = draft;
  const update = saved && updater(editing, saved, onStored);
  const fields = previewFields(draft, connector);
  const warnings = fields.mapping ? (await loadPreview(plant, fields)).warnings : [];
  return {
    title: `Save ${name} in ${plant}`,
    verb: warnings.length ? "Save anyway" : "Save",
    danger: warnings.length > 0,
    intro: warnings.length ? (
      <Notice
        tone="warn"
        title={`The mapping has ${count(warnings.length, "warning")}`}
        items={warnings.map(({ detail }) => (
          <Prose text={detail} />
        ))}
      />
    ) : isFeed(connector) ? (
      "A filter applies from the feed's position on. A new receiver, or a new value of After, gets all events from After."
    ) : (
      "This applies to the next delivery attempt and the next record."
    ),
    schema: object({}, { reason: TEXT }),
    async submit({ reason }) {
      onStored(
        await (update
          ? update(reason)
          : post("/v1/plants/{plant}/endpoints", { plant }, { ...definitionOf(editing), reason })),
      );
      return `${name} is saved.`;
    },
  };
}

function Choice(props: {
  name: string;
  value: string;
  choices: string[];
  text?: (choice: string) => string;
  onChange: (value: string) => void;
}) {
  const { name, value, choices, text = String, onChange } = props;
  return (
    <div class="field">
      <label for={`endpoint-${name}`}>{name}</label>
      <select id={`endpoint-${name}`} value={value} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        {choices.map((choice) => (
          <option key={choice} value={choice}>
            {text(choice)}
          </option>
        ))}
      </select>
    </div>
  );
}

function Identity({
  draft,
  connectors,
  onChange,
}: {
  draft: Draft;
  connectors: Connector[];
  onChange: (changes: Partial<Draft>) => void;
}) {
  const plants = usePlants().data ?? [draft.plant];
  const names = connectors.map(({ name }) => name).filter((name) => name !== "documents");
  return (
    <div class="fields identity">
      <Choice name="Plant" value={draft.plant} choices={plants} onChange={(plant) => onChange({ plant })} />
      <Choice
        name="System"
        value={draft.system}
        choices={SYSTEMS}
        text={label}
        onChange={(system) => onChange({ system, ...(draft.name === draft.system && { name: system }) })}
      />
      <Choice
        name="Connector"
        value={draft.connector}
        choices={names.sort()}
        onChange={(connector) => onChange({ connector })}
      />
      <div class="field">
        <label for="endpoint-name">Name</label>
        <input
          id="endpoint-name"
          value={draft.name}
          autocomplete="off"
          onInput={({ currentTarget }) => onChange({ name: currentTarget.value })}
        />
      </div>
    </div>
  );
}

function Pushing({ plant, name, system = "ops" }: Endpoint) {
  const [token, setToken] = useState<string>();
  const form = (): Form => ({
    title: `Create a token for ${label(system)}`,
    verb: "Create",
    intro: `The new client acts as ${label(system)} in ${plant} only.`,
    schema: object({ name: TEXT }),
    initial: { name: `${plant}-${name}` },
    async submit(fields) {
      setToken((await post("/v1/clients", {}, { ...fields, systems: [system], plants: [plant] })).token);
      return "The client is created.";
    },
  });
  const address = new URL(`.${url(`${ENDPOINT}/records`, { plant, name })}`, location.href).href;
  const actions = (
    <Action owners={OPS} form={form}>
      Create a token
    </Action>
  );
  return (
    <Card title="Pushing records" note="The system can post its records here, with a bearer token." actions={actions}>
      <div class="padded stack">
        <pre>{address}</pre>
        {token && (
          <Notice tone="good" title="Copy the token now. It is not shown again.">
            <code>{token}</code>
          </Notice>
        )}
      </div>
    </Card>
  );
}

/** Test and replay. A result is shown only for the draft that it belongs to. */
function Trials({ children, ...editing }: Editing & { children: ComponentChildren }) {
  const { draft, saved } = editing;
  const { plant, name, values } = draft;
  const [outcome, setOutcome] = useState<{ draft: Draft; view: ComponentChildren }>();
  const [busy, setBusy] = useState("");
  const shown = useRef<HTMLDivElement>(null);
  const missing = missingRight(useUser(), OPS);
  useEffect(() => shown.current?.scrollIntoView({ block: "nearest" }), [outcome]);
  const button = (text: string, load: () => Promise<ComponentChildren>) => {
    async function run() {
      setBusy(text);
      setOutcome({ draft, view: await load().catch((error: Error) => <ErrorNotice error={error} />) });
      setBusy("");
    }
    return (
      <button disabled={!!busy || !!missing} title={missing} onClick={() => void run()}>
        {busy === text ? "Working…" : text}
      </button>
    );
  };
  const test = async () => (
    <Checks {...await ask("/v1/plants/{plant}/test-endpoint", { plant }, definitionOf(editing))} />
  );
  const replay = async () => (
    <Replay {...await ask(`${ENDPOINT}/replay`, { plant, name }, { mapping: values.mapping })} />
  );
  return (
    <>
      <div class="row">
        {button("Test", test)}
        {saved && values.mapping?.trim() && button("Replay", replay)}
        {children}
      </div>
      {outcome?.draft === draft && (
        <div ref={shown} class="outcome">
          {outcome.view}
        </div>
      )}
    </>
  );
}

/** Unsaved changes by endpoint and version, which wait here while the user is on another page. */
const drafts = new Map<string, Draft>();
const draftKey = (saved?: Endpoint) => [saved?.plant, saved?.name, saved?.version].join("/");
addEventListener("beforeunload", (event) => drafts.size && event.preventDefault());

function Editor({ initial, stored, connectors }: { initial: Draft; stored?: Endpoint; connectors: Connector[] }) {
  const [draft, setDraft] = useState(drafts.get(draftKey(stored)) ?? initial);
  const [saved, setSaved] = useState(stored);
  const { plant, name } = draft;
  const connector = connectors.find((one) => one.name === draft.connector)!;
  const editing = { draft, connector, saved };
  const isChanged = saved
    ? Object.keys(changesOf(draft, saved, connector)).length > 0
    : Object.keys(settingsOf(draft, connector)).length > 0;
  const setValue = (key: string, value: string) =>
    setDraft((last) => ({ ...last, values: { ...last.values, [key]: value } }));
  useLayoutEffect(
    () => void (isChanged ? drafts.set(draftKey(saved), draft) : drafts.delete(draftKey(saved))),
    [isChanged, draft, saved],
  );
  function onStored(endpoint: Endpoint, next = draftOf(endpoint)) {
    drafts.delete(draftKey(saved));
    if (!saved) return location.assign(href("/endpoints/{plant}/{name}", { plant, name: endpoint.name }));
    setSaved(endpoint);
    setDraft(next);
  }
  const messages = (
    <a class="button" href={href("/messages", { plant, endpoint: name })}>
      Messages
    </a>
  );
  return (
    <Page
      title={saved ? `Endpoint ${name}` : "Connect a system"}
      badge={saved && (isChanged ? <Badge tone="warn">Not saved</Badge> : <Badge>Version {saved.version}</Badge>)}
      note={
        saved
          ? `${saved.feed ? "Event feed" : label(draft.system)} in ${plant}, through ${connector.name}`
          : "Fill in the settings, test them, and save."
      }
      actions={
        <>
          {isChanged && <button onClick={() => setDraft(saved ? draftOf(saved) : initial)}>Discard changes</button>}
          {saved && (!saved.feed || connector.settings.some((one) => one.name === "template")) && messages}
        </>
      }
    >
      {saved && !saved.feed && <CurrentProblems plant={plant} name={name} />}
      {saved?.feed && <FeedStatus plant={plant} name={name} />}
      <Card title="Connection" note={connector.summary}>
        <div class="padded stack">
          {!saved && (
            <Identity
              draft={draft}
              connectors={connectors}
              onChange={(changes) => setDraft({ ...draft, ...changes })}
            />
          )}
          <SettingsForm key={connector.name} connector={connector} values={draft.values} onChange={setValue} />
        </div>
      </Card>
      {connector.settings.some((setting) => setting.name === "mapping") && (
        <MappingEditor {...editing} isSaved={!!saved} onChange={(mapping) => setValue("mapping", mapping)} />
      )}
      <Trials {...editing}>
        <Action owners={OPS} style="primary" disabled={saved && !isChanged} form={() => saveForm(editing, onStored)}>
          Save
        </Action>
      </Trials>
      {saved?.input && <Pushing {...saved} />}
    </Page>
  );
}

export function EndpointPage({ plant, id: name }: { plant: string; id: string }) {
  const query = useQuery(name, () => Promise.all([get(ENDPOINT, { plant, name }), get("/v1/connectors")]), Infinity);
  return (
    <Loaded query={query}>
      {([endpoint, { items }]) =>
        endpoint.version ? (
          <Editor initial={draftOf(endpoint)} stored={endpoint} connectors={items} />
        ) : (
          <Page
            title={`Endpoint ${name}`}
            note="This endpoint is built in or comes from a node's file, so it cannot be edited here."
          >
            <CurrentProblems plant={plant} name={name} />
          </Page>
        )
      }
    </Loaded>
  );
}

export function NewEndpointPage() {
  const { plant } = useRoute().query;
  const query = useQuery("connectors", () => get("/v1/connectors"), Infinity);
  const blank = { name: "mes", system: "mes", connector: "rest", values: {} };
  return (
    <WithPlants>
      {(plants) => (
        <Loaded query={query}>
          {({ items }) => (
            <Editor
              initial={{ ...blank, plant: plant ?? plants.find((one) => one !== "enterprise") ?? plants[0] }}
              connectors={items}
            />
          )}
        </Loaded>
      )}
    </WithPlants>
  );
}
