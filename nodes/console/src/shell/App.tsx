import { useEffect, useErrorBoundary, useRef, useState } from "preact/hooks";
import { get, reachable, writes } from "../api/client";
import { credentials } from "../api/credentials";
import { followChanges } from "../api/live";
import { signOut } from "../api/oidc";
import { useQuery } from "../api/query";
import { UserContext } from "../api/session";
import { FormHost } from "../forms/FormDialog";
import { useRoute } from "../lib/router";
import { useStore } from "../lib/store";
import { ErrorNotice, Failure, Notice } from "../ui/states";
import { Toast } from "../ui/Toast";
import { OwnName } from "./OwnName";
import { pageAt } from "./routes";
import { Shortcuts } from "./Shortcuts";
import { Sidebar } from "./Sidebar";
import { SignIn } from "./SignIn";
import { TopBar } from "./TopBar";

export function App() {
  return useStore(credentials) ? <Session /> : <SignIn />;
}

function Session() {
  const { data, error } = useQuery("me", () => get("/v1/me"), 30_000);
  useEffect(followChanges, []);
  useEffect(() => credentials.subscribe(() => credentials.value && writes.set(writes.value + 1)), []);
  if (!data)
    return error ? (
      <main class="sign-in card stack">
        <Failure error={error} />
        <button onClick={signOut}>Sign out</button>
      </main>
    ) : null;
  return (
    <UserContext.Provider key={`${data.name}/${data.person}`} value={data}>
      <Shell />
    </UserContext.Provider>
  );
}

function Shell() {
  const { path } = useRoute();
  const connected = useStore(reachable);
  const main = useRef<HTMLElement>(null);
  const [hasMenu, setMenu] = useState(false); // only a phone hides it
  useEffect(() => {
    scrollTo(0, 0);
    if (!document.activeElement?.matches("input")) main.current?.focus({ preventScroll: true });
  }, [path]);
  return (
    <div class={hasMenu ? "shell with-menu" : "shell"}>
      <Sidebar onChoice={() => setMenu(false)} />
      <TopBar hasMenu={hasMenu} onMenu={() => setMenu(!hasMenu)} />
      <main ref={main} tabIndex={-1} class="stack">
        {!connected && (
          <Notice tone="bad" title="Disconnected from this node">
            The data below may be out of date. The console keeps trying, and every other node serves it too.
          </Notice>
        )}
        <OwnName />
        <CurrentPage key={path} />
      </main>
      <FormHost />
      <Shortcuts />
      <Toast />
    </div>
  );
}

function CurrentPage() {
  const [error] = useErrorBoundary(reportError) as [Error | undefined, unknown];
  const { segments } = useRoute();
  return error ? <ErrorNotice error={error} /> : pageAt(segments);
}
