import { render } from "preact";
import "uplot/dist/uPlot.min.css";
import "./styles/base.css";
import "./styles/shell.css";
import "./styles/controls.css";
import "./styles/content.css";
import "./styles/diagrams.css";
import "./styles/history.css";
import "./styles/lists.css";
import "./styles/workbench.css";
import "./styles/print.css";
import { credentials, shareCredentials, signInWithToken } from "./api/credentials";
import { finishSignIn } from "./api/oidc";
import { redirect } from "./lib/router";
import { App } from "./shell/App";

/** `/#token=…` signs in. Browsers do not send the fragment to any server. */
function takeTokenFromLink() {
  if (!location.hash.startsWith("#token=")) return;
  const token = new URLSearchParams(location.hash.slice(1).replaceAll("+", "%2B")).get("token") ?? "";
  redirect("#/");
  const isOther = credentials.value && credentials.value.access_token !== token;
  if (!isOther || confirm("This link signs you in as someone else. Continue?")) signInWithToken(token, "this tab");
}

takeTokenFromLink();
addEventListener("hashchange", takeTokenFromLink);
await finishSignIn();
shareCredentials();
render(<App />, document.body);
