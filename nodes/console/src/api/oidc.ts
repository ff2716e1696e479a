// OpenID Connect authorization code flow with PKCE (RFC 7636), as a public client.
import { redirect } from "../lib/router";
import { randomHex } from "../lib/util";
import { type Credentials, credentials, setCredentials, signInError } from "./credentials";
import type { Get } from "./types";

const KEY = "millrace.sign-in";
const redirect_uri = location.origin + location.pathname;

async function provider() {
  const { oidc } = (await (await fetch("v1/auth")).json()) as Get<"/v1/auth">;
  if (!oidc) throw new Error("The node has not reached the identity provider. Try again shortly.");
  return { ...oidc, client: { client_id: oidc.client_id, ...(oidc.resource && { resource: oidc.resource }) } };
}

async function challengeFor(verifier: string) {
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier));
  return btoa(String.fromCharCode(...new Uint8Array(digest)))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
}

/** With `afresh`, the provider asks for the credentials even if it has a session. */
export async function startSignIn(afresh = false) {
  if (!isSecureContext) throw new Error("Single sign-on needs HTTPS. Open the console at its https:// address.");
  const { authorization_endpoint, scope, client } = await provider();
  const [state, verifier] = [randomHex(16), randomHex(32)];
  sessionStorage.setItem(KEY, JSON.stringify({ state, verifier, hash: location.hash }));
  const challenge = { code_challenge: await challengeFor(verifier), code_challenge_method: "S256" };
  const query = { ...client, ...challenge, response_type: "code", scope, state, redirect_uri };
  const target = new URL(authorization_endpoint);
  for (const [name, value] of Object.entries(query)) target.searchParams.set(name, value);
  if (localStorage.getItem(KEY) === "signed out") target.searchParams.set("prompt", "login");
  if (afresh) target.searchParams.set("max_age", "0");
  location.assign(target);
}

/** The next sign-in asks for a login, so the next person at a shared terminal does not inherit the provider's session. */
export function signOut() {
  localStorage.setItem(KEY, "signed out");
  setCredentials(null);
}

async function requestTokens(grant: Record<string, string>): Promise<Credentials> {
  const { token_endpoint, client } = await provider();
  const response = await fetch(token_endpoint, { method: "POST", body: new URLSearchParams({ ...client, ...grant }) });
  const body = (await response.json()) as Credentials & { error?: string; error_description?: string };
  if (!response.ok) throw new Error(body.error_description ?? body.error);
  return { access_token: body.access_token, refresh_token: body.refresh_token ?? grant.refresh_token };
}

/** Handles the provider's redirect, if this page load is one. */
export async function finishSignIn() {
  const response = new URLSearchParams(location.search);
  if (!response.has("state")) return;
  const { state, verifier = "", hash = "" } = JSON.parse(sessionStorage.getItem(KEY) ?? "{}") as Record<string, string>;
  sessionStorage.removeItem(KEY);
  redirect(hash);
  try {
    if (response.get("state") !== state) throw new Error("It was not started in this tab.");
    const code = response.get("code");
    if (!code)
      throw new Error(response.get("error_description") ?? response.get("error") ?? "The provider sent no code.");
    setCredentials(
      await requestTokens({ grant_type: "authorization_code", code, code_verifier: verifier, redirect_uri }),
    );
    localStorage.removeItem(KEY);
  } catch (error) {
    signInError.set(`Sign-in failed. ${(error as Error).message}`);
  }
}

/** Returns whether a newer token is available. A refresh token may work only once, so tabs take turns. */
export async function renew(rejected: Credentials): Promise<boolean> {
  const isCurrent = () => credentials.value?.access_token === rejected.access_token;
  const { refresh_token } = rejected;
  if (refresh_token) {
    await navigator.locks.request(KEY, async () => {
      const renewed =
        isCurrent() && (await requestTokens({ grant_type: "refresh_token", refresh_token }).catch(() => null));
      if (renewed && isCurrent()) setCredentials(renewed);
    });
  }
  return credentials.value !== null && !isCurrent();
}
