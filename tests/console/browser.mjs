// Chromium for the console's tests. A case fails on any browser error or request to another host.
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import axe from "axe-core";
import { chromium } from "playwright-core";
import { bundle } from "../../nodes/console/tools/bundle.mjs";

/** What the Python side has started. */
export const world = JSON.parse(process.argv[2]);
const PATIENCE_MS = Number(process.env.CONSOLE_PATIENCE_MS ?? 120_000);
const DESKTOP = { width: 1360, height: 860 };
const TABLET = { width: 820, height: 1100 };
// The headless shell has the same engine as the full browser and needs less processor time.
const FIND_BROWSER = "command -v chromium-headless-shell || command -v chromium";

export const launch = () =>
  chromium.launch({
    executablePath: process.env.CHROMIUM ?? execSync(FIND_BROWSER).toString().trim(),
    args: ["--disable-gpu", "--disable-quic"],
  });

export async function newPage(browser) {
  const context = await browser.newContext({
    viewport: DESKTOP,
    timezoneId: "America/Chicago",
    reducedMotion: "reduce",
  });
  context.setDefaultTimeout(PATIENCE_MS);
  for (const { name, type, content } of process.env.CONSOLE_FROM_SOURCE ? bundle() : []) {
    await context.route(`**/console/${name}`, (route) => route.fulfill({ contentType: type, body: content }));
  }
  return context.newPage();
}

export async function eventually(probe) {
  for (const deadline = Date.now() + PATIENCE_MS; Date.now() < deadline; await sleep(100)) {
    const value = await probe();
    if (value) return value;
  }
  assert.fail(`timed out: ${probe}`);
}

/** Calls the API without the console. */
export async function api(path, body, system = "ops", method = body ? "POST" : "GET") {
  const options = {
    method,
    body: JSON.stringify(body),
    headers: { Authorization: `Bearer dev-${system}`, "Content-Type": "application/json", Connection: "close" },
  };
  const response = await eventually(() =>
    fetch(`${world.url}/v1/${path}`, options).then((got) => got.status < 503 && got),
  );
  assert.ok(response.ok, `${path}: ${await response.clone().text()}`);
  return response.json();
}

export const state = async (actor, plant = "hamburg") => (await api(`plants/${plant}/${actor}`)).state;

class User {
  errors = [];
  /** Chromium logs every failed request as an error. A case adds those that it provokes. */
  expected = world.kill ? [/status of 50[34]/] : [];

  constructor(page) {
    this.page = page;
    this.dialog = page.getByRole("dialog");
    page.on("pageerror", (error) => this.errors.push(error.stack));
    page.on(
      "console",
      (message) => message.type() === "error" && this.errors.push(`${message.text()} ${message.location().url}`),
    );
    page.on(
      "request",
      (request) =>
        [world.url, world.provider].includes(new URL(request.url()).origin) || this.errors.push(request.url()),
    );
  }

  open = (hash) => this.page.goto(`${world.url}/#${hash}`);
  card = (name) => this.page.getByRole("region", { name });
  row = (hasText, within = this.page) => within.getByRole("row").filter({ hasText });
  sees = (text, within = this.page) => within.getByText(text).filter({ visible: true }).first().waitFor();
  press = (name, within = this.page) => within.getByRole("button", { name, exact: true }).click();
  follow = (name, within = this.page) => within.getByRole("link", { name, exact: true }).first().click();

  async signIn(name = "anna") {
    await this.open(`token=dev-${name}`);
    await this.sees("Sign out");
  }

  async search(text) {
    await this.page.getByRole("searchbox").fill(text);
    await this.page.keyboard.press("Enter");
    await this.sees(`Results for “${text}”`);
  }

  async fill(fields, within = this.dialog) {
    for (const [name, value] of Object.entries(fields))
      await within.getByLabel(name, { exact: true }).first().fill(value);
  }

  async submit(verb, fields = {}) {
    await this.fill(fields);
    await this.press(verb, this.dialog);
    await this.dialog.waitFor({ state: "detached" });
  }

  /** Checks accessibility in both themes, and that the page fits a tablet. */
  async inspect(name) {
    const { page } = this;
    if (world.inspect && !world.inspect.includes(name)) return;
    await page.waitForFunction(() => document.querySelector("h1, .empty") && !document.querySelector(".skeleton"));
    if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
    for (const colorScheme of ["dark", "light"]) {
      await page.emulateMedia({ colorScheme });
      await page.locator(`html[data-theme=${colorScheme}]`).waitFor();
      await this.screenshot(`${name}-${colorScheme}`);
      const options = {
        resultTypes: ["violations"],
        preload: false,
        ...(colorScheme === "dark" && { runOnly: ["color-contrast"] }),
      };
      for (const { id, impact, nodes } of await page.evaluate(
        async (given) => (await window.axe.run(given)).violations,
        options,
      )) {
        if (["serious", "critical"].includes(impact))
          this.errors.push(`${name}, ${colorScheme}: ${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
      }
    }
    await page.setViewportSize(TABLET);
    await this.screenshot(`${name}-tablet`);
    assert.ok(
      await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
      `${name} is wider than a tablet`,
    );
    assert.doesNotMatch(await page.locator("body").innerText(), /\bundefined\b|\bNaN\b|\[object /);
    await page.setViewportSize(DESKTOP);
  }

  async print(name) {
    const folder = process.env.CONSOLE_SCREENSHOTS;
    if (folder) await this.page.pdf({ path: `${folder}/${name}.pdf`, preferCSSPageSize: true });
  }

  async screenshot(name) {
    const folder = process.env.CONSOLE_SCREENSHOTS;
    if (folder) await this.page.screenshot({ path: `${folder}/${name}.png`, fullPage: !(await this.dialog.count()) });
  }
}

/** Runs the cases in order, each in a new browser profile. */
export async function run(cases) {
  const browser = await launch();
  for (const [name, steps] of Object.entries(cases)) {
    await test(name, async () => {
      const user = new User(await newPage(browser));
      try {
        await steps(user, user.page);
        assert.deepEqual(
          user.errors.filter((error) => !user.expected.some((pattern) => pattern.test(error))),
          [],
        );
      } catch (error) {
        console.error(user.errors, await user.page.locator("body").innerText());
        throw error;
      } finally {
        await user.page.context().close();
      }
    });
  }
  await browser.close();
}
