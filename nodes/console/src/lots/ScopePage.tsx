// The form that starts a recall, or a wider scope for a hold.
import { useId, useState } from "preact/hooks";
import { usePlants } from "../api/session";
import { href, useRoute } from "../lib/router";
import { unique } from "../lib/util";
import { Card, Page } from "../ui/layout";
import { Loaded, Notice } from "../ui/states";
import { LIST_FIELDS, type ListField, PERIOD_FIELDS, type PeriodField, isEmpty, subjectOf, useSubject } from "./scope";

/** Values are separated by commas, tabs or line breaks. Quotes keep a comma within a value. */
const parseList = (text: string) =>
  unique([...text.matchAll(/ *"([^"]*)"|[^,\t\r\n]+/g)].map(([all, quoted]) => (quoted ?? all).trim()));
const listText = (values: string[], separator: string) =>
  values.map((one) => (one.includes(",") ? `"${one}"` : one)).join(separator);

function ListInput({ field, name, hint, rows }: { field: ListField; name: string; hint?: string; rows?: number }) {
  const id = useId();
  const values = useSubject()[field] ?? [];
  const control = { id, name: field, "aria-describedby": hint && `${id}-hint` };
  return (
    <div class={rows ? "field wide" : "field"}>
      <label for={id}>{name}</label>
      {rows ? (
        <textarea {...control} rows={rows} spellcheck={false} defaultValue={listText(values, "\n")} />
      ) : (
        <input {...control} autocomplete="off" defaultValue={listText(values, ", ")} />
      )}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

const PICKABLE = /^(\d{4}-\d\d-\d\d(T\d\d:\d\d)?)?$/;

/** Periods that the pickers cannot show, such as several or one with an offset, are edited as text. */
function PeriodInput({ field, name }: { field: PeriodField; name: string }) {
  const values = useSubject()[field] ?? [];
  const [from = "", until = from] = values[0]?.split("..") ?? [];
  if (values.length > 1 || !PICKABLE.test(from) || !PICKABLE.test(until))
    return (
      <label class="field wide">
        {name} <input name={field} defaultValue={values.join(", ")} />
      </label>
    );
  return Object.entries({ from, until }).map(([end, value]) => {
    const [id, [day, time]] = [`${field}-${end}`, value.split("T")];
    return (
      <div key={id} class="field">
        <label for={id}>
          {name} {end}
        </label>
        <div class="row">
          <input id={id} name={id} type="date" max="9998-12-31" defaultValue={day} />
          <input name={`${id}-time`} type="time" aria-label={`${name} ${end}: time`} defaultValue={time} />
        </div>
      </div>
    );
  });
}

function readScope(form: HTMLFormElement) {
  const data = new FormData(form);
  const text = (name: string) => (data.get(name) as string | null) ?? "";
  function endOf(id: string) {
    if (text(`${id}-time`) && !text(id)) throw new Error("A time needs its day.");
    return [text(id), text(`${id}-time`)].filter(Boolean).join("T");
  }
  function periodsOf(field: PeriodField) {
    const [from, until] = [endOf(`${field}-from`), endOf(`${field}-until`)];
    if (until && from.slice(0, until.length) > until) throw new Error("A period ends before it starts.");
    return from || until ? [`${from}..${until}`] : parseList(text(field));
  }
  const subject = subjectOf({
    plant: text("plant"),
    ...Object.fromEntries(LIST_FIELDS.map((field) => [field, parseList(text(field))])),
    ...Object.fromEntries(PERIOD_FIELDS.map((field) => [field, periodsOf(field)])),
  });
  if (isEmpty(subject)) throw new Error("Name a product, a period, a line or a lot.");
  return subject;
}

function ScopeForm({ plants }: { plants: string[] }) {
  const { widen, widen_plant } = useRoute().query;
  const { plant, supplier_lot, supplier, serial, contains, received, expires } = useSubject();
  const [fault, setFault] = useState("");
  function submit(event: Event) {
    event.preventDefault();
    try {
      location.assign(href("/recall", { ...readScope(event.currentTarget as HTMLFormElement), widen, widen_plant }));
    } catch (error) {
      setFault((error as Error).message);
    }
  }
  return (
    <form class="scope" onSubmit={submit}>
      <div class="fields">
        <ListInput field="material" name="Products" hint="Material numbers, separated by commas" />
        <ListInput field="equipment" name="Line or equipment" hint="As the MES reports it, or a work center" />
        <PeriodInput field="made" name="Made" />
        <small class="wide">
          Both ends count, in each plant's time zone. The time is optional. Without an end, a hold also stops new
          output.
        </small>
        <ListInput field="batch" name="Lots" hint="Paste a list, one lot on each line" rows={4} />
        <div class="field">
          <label for="scope-plant">Plant</label>
          <select id="scope-plant" name="plant">
            <option value="">All plants</option>
            {unique([...plants.filter((name) => name !== "enterprise"), ...(plant ? [plant] : [])]).map((name) => (
              <option key={name} selected={name === plant}>
                {name}
              </option>
            ))}
          </select>
        </div>
        <details class="wide" open={[supplier_lot, supplier, serial, contains, received, expires].some(Boolean)}>
          <summary>Suppliers, expiry dates, components and serial numbers</summary>
          <div class="fields">
            <ListInput field="supplier_lot" name="Supplier lots" />
            <ListInput field="supplier" name="Suppliers" />
            <PeriodInput field="received" name="Received" />
            <PeriodInput field="expires" name="Expires" />
            <ListInput field="contains" name="Components" hint="Materials that went into the lot, at any depth" />
            <ListInput field="serial" name="Serial numbers" rows={3} />
          </div>
        </details>
      </div>
      {fault && <Notice tone="bad" title={fault} />}
      <div class="row">
        <button class="primary">Find lots and customers</button>
        <span class="muted">Nothing is held yet.</span>
      </div>
    </form>
  );
}

export function ScopePage() {
  const { query, lists } = useRoute();
  const note = "A lot must match every field that you fill in. Everything made from such a lot is recalled too.";
  return (
    <Page
      title={query.widen ? `Widen hold ${query.widen}` : "Start a recall"}
      note={query.widen ? `The hold keeps all that it covers now, and gains this scope. ${note}` : note}
    >
      <Card>
        <Loaded query={usePlants()}>{(plants) => <ScopeForm key={JSON.stringify(lists)} plants={plants} />}</Loaded>
      </Card>
    </Page>
  );
}
