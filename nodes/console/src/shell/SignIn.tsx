import { signInError, signInWithToken } from "../api/credentials";
import { startSignIn } from "../api/oidc";
import { useGet } from "../api/query";
import { useStore } from "../lib/store";
import { Page } from "../ui/layout";
import { ErrorNotice, Notice } from "../ui/states";

function submit(event: SubmitEvent) {
  event.preventDefault();
  signInWithToken((event.target as HTMLFormElement).querySelector("input")!.value.trim());
}

const singleSignOn = () => void startSignIn().catch((error: Error) => signInError.set(error.message));

export function SignIn() {
  const methods = useGet("/v1/auth");
  const oidc = methods.data?.oidc;
  const error = useStore(signInError);
  return (
    <main class="sign-in card stack">
      <img src="console/icon.svg" alt="" width={44} height={44} />
      <Page title="Sign in to Millrace" note={location.host}>
        {error && <Notice tone="bad" title={error} />}
        {methods.error && <ErrorNotice error={methods.error} />}
        {oidc && (
          <button class="primary" onClick={singleSignOn}>
            Continue with single sign-on
          </button>
        )}
        <form class="stack" onSubmit={submit}>
          <div class="field">
            <label for="token">Access token</label>
            <input id="token" type="password" required autofocus autocomplete="off" />
            <small>
              An administrator gives you a link from <strong>People</strong>, or a token from{" "}
              <code>millrace client add</code>.
            </small>
          </div>
          <button class={oidc ? "" : "primary"}>Sign in</button>
        </form>
      </Page>
    </main>
  );
}
