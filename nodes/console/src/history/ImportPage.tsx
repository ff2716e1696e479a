// From files to an import: choose them, check the preview, correct the columns, import.
import { useEffect, useState } from "preact/hooks";
import { missingRight, useUser } from "../api/session";
import { count, label, number, quantity } from "../lib/format";
import { href } from "../lib/router";
import { download } from "../lib/util";
import { Badge } from "../ui/Badge";
import { PlantFilter, WithPlants } from "../ui/filters";
import { Card, Page } from "../ui/layout";
import { ErrorNotice, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { toast } from "../ui/Toast";
import { Day } from "../ui/values";
import { TableChoices } from "./TableChoices";
import { type Choices, type Preview, sampleFile, upload } from "./upload";

export const IMPORTERS = ["qms", "erp", "ops"];
const ACTIONS: Record<string, string> = {
  receipt: "Received",
  output: "Made",
  issue: "Used",
  departure: "Shipped",
  count: "Count differences",
  stock: "In stock",
  block: "Blocks",
};

export function ImportPage() {
  return (
    <Page
      title="Import history"
      note="Nothing is stored until you choose Import. History is never sent to another system."
      actions={<PlantFilter required />}
    >
      <WithPlants>{([plant]) => <Import key={plant} plant={plant} />}</WithPlants>
    </Page>
  );
}

function FileChoice({ files, onChange }: { files: File[]; onChange: (files: File[]) => void }) {
  function drop(event: DragEvent) {
    event.preventDefault();
    onChange([...(event.dataTransfer?.files ?? [])]);
  }
  const saveSample = async () => {
    const file = await sampleFile();
    download(file.name, file);
  };
  return (
    <Card>
      <label class="drop" onDragOver={(event) => event.preventDefault()} onDrop={drop}>
        <strong>
          {files.length ? files.map(({ name }) => name).join(", ") : "Drop CSV or Excel files here, or choose them"}
        </strong>
        <small>
          Sheets for goods in, production, dispatch, stock and blocks. Or a list of goods movements, such as SAP's MB51
          or Odoo's moves history.
        </small>
        <input
          type="file"
          class="sr-only"
          aria-label="Files"
          multiple
          onChange={(event) => onChange([...(event.currentTarget.files ?? [])])}
        />
      </label>
      {!files.length && (
        <div class="row center padded">
          <button class="quiet" onClick={() => void saveSample()}>
            Download a sample workbook
          </button>
        </div>
      )}
    </Card>
  );
}

function Import({ plant }: { plant: string }) {
  const missing = missingRight(useUser(), IMPORTERS);
  const [files, setFiles] = useState<File[]>([]);
  const [choices, setChoices] = useState<Choices[]>([]);
  const [{ preview, error, busy }, setState] = useState<{ preview?: Preview; error?: Error; busy?: boolean }>({});
  useEffect(() => {
    if (!files.length) return setState({});
    let current = true;
    setState((before) => ({ preview: before.preview, busy: true }));
    upload(plant, files, choices).then(
      (found) => current && setState({ preview: found }),
      (failure: Error) => current && setState({ error: failure }),
    );
    return () => void (current = false);
  }, [plant, files, choices]);
  async function commit() {
    setState({ preview, busy: true });
    const done = await upload(plant, files, choices, true);
    if (done.outcome === "refused") return setState({ preview: done });
    if (done.outcome === "unchanged") toast("The plant has all of this already.");
    location.assign(href("/history", { plant }));
  }
  if (missing) return <Notice tone="warn" title={missing} />;
  function change(changed: Choices) {
    // The effect runs only after the next paint. A second choice before that would start from the old preview.
    setState({ preview, busy: true });
    setChoices([changed, ...choices.filter(({ name }) => name !== changed.name)]);
  }
  return (
    <>
      <FileChoice files={files} onChange={setFiles} />
      {error && <ErrorNotice error={error} />}
      {busy && <progress aria-label="Reading the files" />}
      {preview && (
        <fieldset disabled={busy} class="stack plain">
          <Totals
            plant={plant}
            preview={preview}
            onImport={() => void commit().catch((failure: Error) => setState({ preview, error: failure }))}
          />
          <Remarks {...preview} />
          {preview.tables.map((table) => (
            <TableChoices key={table.choices.name} table={table} onChange={change} />
          ))}
        </fieldset>
      )}
    </>
  );
}

function Totals({ plant, preview, onImport }: { plant: string; preview: Preview; onImport: () => void }) {
  const { totals, movements, known, unread, first_at, last_at, new_materials, left_out, tables } = preview;
  const blocked = tables.filter(({ problem }) => problem).map(({ choices }) => choices.name);
  const skipped = tables.filter(({ choices }) => choices.content === "none").map(({ choices }) => choices.name);
  const note = (
    <>
      {first_at && (
        <>
          <Day at={first_at} plant={plant} /> to <Day at={last_at} plant={plant} />.{" "}
        </>
      )}
      {count(new_materials.length, "new material")}.{" "}
      {known > 0 && `The plant has ${number(known)} of the ${count(movements, "movement")} already.`}
    </>
  );
  const button = (
    <button class="primary" disabled={blocked.length > 0 || !(movements + new_materials.length)} onClick={onImport}>
      {unread ? `Import without ${count(unread, "unread row")}` : "Import"}
    </button>
  );
  return (
    <Card title="Preview" note={note} actions={button}>
      {blocked.length > 0 && (
        <Notice tone="bad" title="Correct these tables below, or choose not to import them" items={blocked} />
      )}
      {skipped.length > 0 && (
        <Notice
          tone="warn"
          title="These tables are not imported. Choose their content below if they should be"
          items={skipped}
        />
      )}
      <Table
        rows={totals}
        empty="No movement was found"
        columns={{
          What: ({ action }) => ACTIONS[action] ?? label(action),
          Movements: (row) => number(row.movements),
          Lots: ({ lots }) => number(lots),
          Total: ({ quantities }) => quantities.map(quantity).join(", "),
        }}
      />
      {left_out.map(({ cause, rows }) => (
        <p key={cause} class="unchecked">
          Left out: {cause} ({number(rows)})
        </p>
      ))}
    </Card>
  );
}

function Remarks({ remarks, unread, ambiguous }: Preview) {
  if (!remarks.length) return null;
  const more = unread + ambiguous > remarks.length ? ` The first ${number(remarks.length)} are listed.` : "";
  return (
    <Card
      title="Rows to check"
      note={`${number(unread)} unread, ${number(ambiguous)} ambiguous. While the history lacks a row, the recalls that it may concern are incomplete.${more}`}
    >
      <Table
        rows={remarks}
        pageSize={10}
        columns={{
          Result: ({ level }) => <Badge tone={level === "unread" ? "bad" : "warn"}>{label(level)}</Badge>,
          Table: ({ table }) => table,
          Row: ({ row }) => row,
          Cause: ({ cause }) => cause.replace(/[;,] (or )?set `\w+` to .*/, ". Choose the table's format below"),
        }}
      />
    </Card>
  );
}
