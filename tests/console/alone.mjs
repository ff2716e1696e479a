// From the first doubt to the release, at the width of a phone, on the plant of console_alone_test.py.
import assert from "node:assert/strict";
import { api, run, world } from "./browser.mjs";

const NAME = "Zoë Berg";
const LAST_DAY = "The imported data of bakery ends on 7 Nov 2025";

async function signInByName(user) {
  await user.open("token=dev-ops");
  await user.press("Use my own name");
  await user.submit("Continue", { "Your name": NAME });
  await user.page.getByText("Use my own name").waitFor({ state: "detached" });
}

async function fitsPhone(user, name) {
  await user.screenshot(`phone-${name}`);
  const tooWide = await user.page
    .locator("html, .table, dialog, .card")
    .evaluateAll((all) =>
      all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.innerText.slice(0, 60)),
    );
  assert.deepEqual(tooWide, [], name);
  assert.doesNotMatch(
    await user.page.locator("body").innerText(),
    /not notified|not connected|made-from|explain-difference|undefined/i,
  );
}

async function save(user, button, name) {
  const [download] = await Promise.all([user.page.waitForEvent("download"), user.press(button)]);
  await download.saveAs(`${world.folder}/${name}`);
}

await run({
  async "quality alone is offered neither more rights nor the key"(user, page) {
    await user.signIn("qms");
    await user.follow("Drills");
    await user.sees("Ask an administrator");
    assert.equal(await page.getByRole("button", { name: /own name|signing key/ }).count(), 0);
  },

  async "she does the whole job on a phone"(user, page) {
    user.expected.push(/status of 404/); // The hold's process starts a moment after the lots are held.
    await page.setViewportSize({ width: 390, height: 844 });
    await signInByName(user);
    assert.equal((await page.getByRole("main").boundingBox()).width, 390);
    await user.press("Menu");
    await user.sees(NAME, page.getByRole("banner"));
    await fitsPhone(user, "menu");
    await user.follow("Holds");
    await page.getByRole("navigation", { name: "Main" }).waitFor({ state: "hidden" });

    await user.search("L-17");
    await user.follow("Supplier lot L-17");
    await user.sees(LAST_DAY);
    const first = page.locator("main .card").first();
    assert.deepEqual(await first.locator("tbody td:first-child").allInnerTexts(), world.customers);
    await user.sees("800 pcs in 8 shipments", user.row("Corner Market", first));
    await user.sees("700 pcs in 7 shipments", user.row("Hospital", first));
    await fitsPhone(user, "recall");

    await user.press("Run a drill");
    await user.submit("Start drill");
    await user.sees("was not counted");
    await fitsPhone(user, "failed-drill");
    await page.goBack();

    const doubts = user.card("Doubts");
    await user.press("Same delivery…", doubts);
    await user.submit("Sign", { Reason: "The delivery note says L-17" });
    await user.sees("SEED-2", user.card("Mass balance"));
    await user.press("Explain…", doubts);
    await user.dialog.getByLabel("Cause").selectOption("destroyed");
    await fitsPhone(user, "explain");
    await user.submit("Sign", { Reason: "A wet bag was thrown away" });
    await user.sees("These lots add up");

    await user.press("Run a drill");
    await user.press("Create signing key");
    await user.sees("Reports are signed from now on");
    await fitsPhone(user, "count");
    await user.submit("Start drill", { "SEED-1": "310", "SEED-2": "25" });
    for (const text of [/^Passed$/, "The report is signed", LAST_DAY]) await user.sees(text);
    await user.sees("Agrees", user.row("SEED-1", user.card("Counted stock")));
    await fitsPhone(user, "drill");
    await user.print("alone-drill");
    await save(user, "Download signed report", "drill.ndjson");
    await save(user, "Download public key", "drill.pub");

    await page.goBack();
    await user.press("Sign…", doubts);
    await user.submit("Sign", { Reason: "Counted today" });
    await user.sees("Trace complete");
    await user.press("Place hold");
    await user.sees("Block the stock by hand too", user.dialog);
    await user.submit("Hold 22 lots", { Reason: "Salmonella", "Hold ID": "H-1" });
    await user.sees("Enforced with escapes");
    const customer = user.row("Bistro Nord", user.card("State of each customer")).first();
    await user.press("Record…", customer);
    await fitsPhone(user, "record");
    await user.submit("Record as informed", { "Informed how": "phone" });
    await user.sees(`phone, recorded by ${NAME}`, customer);

    await user.follow("Recall report");
    await user.card("Decisions").waitFor();
    await user.sees("Block the stock by hand too");
    await fitsPhone(user, "report");
    await page.emulateMedia({ media: "print" });
    for (const text of [LAST_DAY, "dispatch.csv"]) await user.sees(text);
    await user.print("alone-report");
    await page.emulateMedia({ media: "screen" });

    await user.follow("Back");
    await user.press("Close recall");
    await user.submit("Close recall", { Reason: "The retest is clean" });
    await user.press("Release…");
    await user.submit("Release everywhere", { Reason: "The retest is clean" });
    await user.sees(/^Released$/, user.card("Hold H-1").locator("header"));
    await user.follow("Open hold");
    await user.sees(NAME, user.card("Decisions"));
    await fitsPhone(user, "hold");
  },

  async "she comes back under the same name"(user, page) {
    user.expected.push(/404.*plants\/enterprise$/); // It keeps the key and the people, and is no plant.
    await signInByName(user);
    await user.sees(NAME, page.getByRole("banner"));
    assert.equal((await api("clients")).items.filter(({ source }) => source !== "file").length, 1);
    await user.follow("Drills");
    await user.row("Passed").getByRole("link").click();
    await user.card("Counted stock").waitFor();
    await user.inspect("counted-drill");
  },
});
