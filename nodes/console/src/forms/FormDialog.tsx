// The open form lives outside the page, so a live update cannot discard what the user has typed.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { ApiError, writes } from "../api/client";
import { startSignIn } from "../api/oidc";
import { Store, useStore } from "../lib/store";
import type { Fields } from "../lib/util";
import { ErrorNotice } from "../ui/states";
import { toast } from "../ui/Toast";
import { ObjectFields } from "./Fields";
import { type Schema, fromDraft, toDraft } from "./schema";

export interface Form {
  title: string;
  /** The label of the submit button. */
  verb: string;
  intro?: ComponentChildren;
  schema?: Schema;
  initial?: unknown;
  /** Shows all fields of a long form. */
  unfolded?: boolean;
  danger?: boolean;
  /** Returns the confirmation to show. After an error, the form stays open. */
  submit: (fields: Fields) => Promise<string>;
  /** Shows what the form would do, without doing it. */
  dryRun?: (fields: Fields) => Promise<ComponentChildren>;
}

export const openForm = new Store<Form | null>(null);

export function FormHost() {
  const form = useStore(openForm);
  useLayoutEffect(() => () => openForm.set(null), []);
  return form && <FormDialog key={form} form={form} />;
}

function FormDialog({ form }: { form: Form }) {
  const { schema = {}, dryRun } = form;
  const dialog = useRef<HTMLDialogElement>(null);
  const [draft, setDraft] = useState(() => toDraft(schema, form.initial));
  const [busy, setBusy] = useState(false);
  const [outcome, setOutcome] = useState<ComponentChildren>();
  useLayoutEffect(() => dialog.current?.showModal(), []);

  async function run(action: (fields: Fields) => Promise<ComponentChildren>) {
    setBusy(true);
    setOutcome(null);
    try {
      setOutcome(await action((fromDraft(schema, draft) ?? {}) as Fields));
    } catch (error) {
      const signIn = () => void startSignIn(true).catch((failure: Error) => toast(failure.message));
      setOutcome(
        <>
          <ErrorNotice error={error as Error} />
          {error instanceof ApiError && error.problem.code === "signature.sign_in" && (
            <button type="button" onClick={signIn}>
              Sign in again
            </button>
          )}
        </>,
      );
    }
    setBusy(false);
    writes.set(writes.value + 1);
  }

  function submit(event: Event) {
    event.preventDefault();
    void run(async (fields) => {
      toast(await form.submit(fields));
      dialog.current?.close();
      return null;
    });
  }

  return (
    <dialog
      ref={dialog}
      aria-labelledby="form-title"
      onClose={() => openForm.value === form && openForm.set(null)}
      onCancel={(event) => busy && event.preventDefault()}
    >
      <form onSubmit={submit}>
        <h2 id="form-title">{form.title}</h2>
        {form.intro && <div class="stack muted">{form.intro}</div>}
        <ObjectFields schema={schema} draft={draft} onChange={setDraft} required unfolded={form.unfolded} />
        <footer>
          {outcome}
          <div class="row end">
            <button type="button" disabled={busy} onClick={() => dialog.current?.close()}>
              Cancel
            </button>
            {dryRun && (
              <button type="button" disabled={busy} onClick={() => void run(dryRun)}>
                Dry run
              </button>
            )}
            <button class={form.danger ? "danger" : "primary"} disabled={busy}>
              {busy ? "Working…" : form.verb}
            </button>
          </div>
        </footer>
      </form>
    </dialog>
  );
}
