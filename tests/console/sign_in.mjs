import assert from "node:assert/strict";
import { api, run, world } from "./browser.mjs";

async function singleSignOn(user, name) {
  await user.press("Continue with single sign-on");
  await user.page.locator("input[name=login]").fill(name);
  await user.press("Sign in");
  await user.sees(name, user.page.getByRole("banner"));
}

await run({
  async "a token signs in all tabs, and signing out ends that"(user, page) {
    user.expected.push(/status of 401/);
    await user.open("/holds");
    await user.fill({ "Access token": "mistyped" }, page);
    await user.press("Sign in");
    await user.sees("The token was not accepted");
    await user.inspect("sign-in");
    await user.fill({ "Access token": "dev-ops" }, page);
    await user.press("Sign in");
    await user.sees("No open holds");
    const tab = await page.context().newPage();
    await tab.goto(world.url);
    await user.press("Sign out", tab);
    await user.sees("Sign in to Millrace");
    await user.signIn("qms");
    assert.equal(page.url(), `${world.url}/#/`);
    const declined = page.waitForEvent("dialog").then((question) => question.dismiss());
    await Promise.all([declined, user.open("token=dev-erp")]);
    await page.reload();
    await user.sees("dev-qms");
  },

  async "single sign-on keeps the deep link, renews its token and names the person"(user, page) {
    user.expected.push(/status of 401/, /favicon/, /status of 404.*views\/holds\//);
    await user.open("/recall?plant=hamburg&batch=B");
    await singleSignOn(user, "anna");
    assert.equal(page.url(), `${world.url}/#/recall?plant=hamburg&batch=B`);
    await page.evaluate((access_token) => {
      const key = "millrace.credentials";
      sessionStorage[key] = JSON.stringify({ ...JSON.parse(sessionStorage[key]), access_token });
    }, world.expired);
    await page.reload();
    await user.press("Place hold");
    await user.submit("Hold 1 lot", { Reason: "Rust" });
    const { items } = await api("audit?plant=hamburg&actor=batch/B");
    assert.equal(items.find(({ command }) => command === "place-hold").on_behalf_of, "anna");
    await user.press("Sign out");
    await singleSignOn(user, "bert");
  },

  async "a person without rights can go back to the sign-in page"(user, page) {
    user.expected.push(/status of 403/, /favicon/);
    await user.open("/");
    await user.press("Continue with single sign-on");
    await page.locator("input[name=login]").fill("guest");
    await user.press("Sign in");
    await user.sees("You do not have access");
    await user.press("Sign out");
    await user.sees("Sign in to Millrace");
  },

  async "a redirect that this tab did not start is rejected"(user, page) {
    await page.goto(`${world.url}/?code=old&state=bookmarked`);
    await user.sees("It was not started in this tab");
  },
});
