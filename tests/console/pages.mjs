// The other pages, and the states and conventions that all pages share.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { api, eventually, run, state, world } from "./browser.mjs";

const PAGES = {
  orders: ["/orders", "Release blocked"],
  production: ["/orders/hamburg/1000042?tab=production", "PMP-0002"],
  lots: ["/lots?plant=lyon", "SKD-0002"],
  lot: ["/lots/hamburg/PMP-0002", "5 lots in 2 plants"],
  holds: ["/holds", "Brittle seals <img src=x onerror=alert(1)>"],
  endpoints: ["/endpoints", "2 problems"],
  reconciliation: ["/reconciliation", "47 pcs"],
  audit: ["/audit?actor=batch/SEAL-02", "Place hold"],
  kinds: ["/data", "Work centers"],
  list: ["/data/shipment?life=shipped", "Nordwasser GmbH"],
  actor: ["/data/order/hamburg/1000042", "ASSEMBLY"],
  plants: ["/data/plant", "lyon"],
  plant: ["/data/plant/lyon/lyon?tab=history", "Plant commissioned"],
  rows: ["/data/batch/hamburg/PMP-0001?tab=child_rows&table=shipped", "S-8001"],
  "no-match": ["/search?q=nothing", "No match"],
};

await run({
  async "deep links open every page"(user) {
    await user.signIn();
    for (const [name, [hash, text]] of Object.entries(PAGES)) {
      await user.open(hash);
      await user.sees(text);
      await user.inspect(name);
    }
    await user.open("/lots/hamburg/SEAL-02?tab=history");
    await user.follow("Transaction", user.row(/hold placed/i));
    await user.sees("To WMS");
    await user.inspect("transaction");
  },

  async "a rule changes only after Apply"(user, page) {
    const value = async () =>
      (await api("rules?plant=hamburg")).items.find(({ name }) => name === "release.mode").value;
    await user.signIn();
    await user.follow("Rules");
    await page.getByLabel("Filter rules").fill("release");
    await user.inspect("rules");
    await user.press("Change", user.row("release.mode"));
    await user.dialog.getByLabel("Value").selectOption("follow");
    await user.press("Dry run");
    await user.sees(/[1-9]\d* differences? in \d+ past events/);
    await user.inspect("dry-run");
    assert.notEqual(await value(), "follow");
    await user.submit("Apply", { Reason: "Trial" });
    await eventually(async () => (await value()) === "follow");
  },

  async "a stock correction is signed, and an endpoint is tested and paused"(user) {
    await user.signIn();
    await user.follow("Reconciliation");
    await user.press("Approve correction", user.row("SEAL-04"));
    await user.fill({ Meaning: "approved" });
    for (const reason of await user.dialog.getByLabel("Reason").all()) await reason.fill("Counted twice");
    await user.submit("Send");
    await eventually(async () => (await state("batches/SEAL-04")).allocatable === "47");
    await user.open("/endpoints?plant=lyon");
    await user.press("Test", user.row(/MES/));
    await user.submit("Run checks");
    for (const [verb, fields] of [["Pause", { Reason: "Upgrade" }], ["Resume"]]) {
      await user.press(verb, user.row(/MES/));
      await user.submit(verb, fields);
      assert.equal((await api("endpoints/lyon/mes")).paused, verb === "Pause");
    }
  },

  async "only the selected problems are corrected or discarded"(user, page) {
    await user.signIn();
    await user.open("/problems?tab=dead_letters");
    await user.row("1000044").getByRole("checkbox").check();
    await user.press("Correct 1 selected");
    await user.submit("Correct", { Reason: "Next period", "Posting date": "2027-01-02" });
    await eventually(async () => (await (await fetch(`${world.systems}/booked`)).text()).includes("2027-01-02"));
    assert.ok(await page.getByRole("button", { name: "Discard 0 selected" }).isDisabled());
    await user.press("Clear selection");
    // A dead letter's retry has no idempotency key, so the console must not repeat it by itself.
    user.expected.push(/ERR_FAILED/);
    await page.route("**/retry", (route) => route.abort(), { times: 1 });
    await user.press("Retry");
    await user.press("Retry", user.dialog);
    await user.sees("The outcome is not known");
    await user.press("Cancel");
    await user.press("Discard");
    await user.submit("Discard");
    await eventually(async () => (await state("production-confirmations/1000043")).cancelled === 1);
    assert.equal((await state("production-confirmations/1000044")).cancelled, 0);
    await user.follow(/^Exceptions/, page.getByRole("main"));
    await user.press("Retry");
    await user.press("Retry", user.dialog);
    await user.dialog.getByRole("alert").waitFor();
    await user.press("Cancel");
    await user.press("Discard");
    await user.submit("Discard", { Reason: "Reported twice" });
    assert.deepEqual(
      (await api("exceptions")).items.map(({ code }) => code),
      ["approval.needed"],
    );
  },

  async "a command whose response is lost takes effect once"(user, page) {
    user.expected.push(/ERR_FAILED/);
    await user.signIn();
    await user.open("/lots/hamburg/HSG-0001");
    await page.route("**/receive", (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await user.press("Commands…");
    await user.inspect("commands");
    await user.press(/^Receive ERP/);
    await user.submit("Send", { Material: "HOUSING", Quantity: "7", Unit: "EA" });
    assert.equal((await state("batches/HSG-0001")).arrived, "107");
  },

  async "a large genealogy collapses, and lists and exports have every lot"(user, page) {
    await api("plants/lyon/batches/BULK/receive", { material: "SEAL", quantity: "100", unit: "EA" }, "erp");
    for (const batch of ["=1;=2", ...Array.from({ length: 59 }, (_, n) => `PART-${n + 10}`)]) {
      await api("plants/lyon/batches/BULK/split", { posting: batch, batch, quantity: "1", unit: "EA" }, "erp");
    }
    await user.signIn();
    await user.open("/recall?plant=lyon&batch=BULK");
    await user.sees("Trace complete");
    await user.press("54 more lots");
    await page.getByLabel("Find in the genealogy").fill("PART-68");
    await page.keyboard.press("Enter");
    await user.sees("47 more lots");
    assert.equal(await page.locator(".lot").count(), 14);
    await user.sees("PART-68", page.locator(".lot:focus"));
    await user.screenshot("collapsed");
    const [download] = await Promise.all([page.waitForEvent("download"), user.press("Export CSV")]);
    const csv = readFileSync(await download.path(), "utf8");
    assert.equal(csv.match(/^"lot"/gm).length, 61);
    assert.ok(csv.includes(`"'=1;'=2"`));
    await user.open("/lots?plant=lyon");
    await user.press("Next");
    await user.sees("PART-68");
  },

  async "the keyboard navigates, and the theme is kept"(user, page) {
    await user.signIn();
    await page.keyboard.type("go");
    await user.sees("2000008");
    await page.keyboard.type("jjjk\n");
    await user.sees("Order 1000042");
    await page.keyboard.type("/H-100\n");
    await user.sees("Hold H-100");
    await user.press("Switch theme");
    await page.reload();
    await page.locator("html[data-theme=dark]").waitFor();
  },

  async "a limited user sees what is forbidden or incomplete"(user, page) {
    user.expected.push(/status of 40[34]/);
    await user.signIn("visitor");
    await user.sees("Open holds", user.card("lyon"));
    assert.equal(await user.card("hamburg").count(), 0);
    await user.open("/lots/lyon/SKD-0001");
    await user.sees("This genealogy is incomplete");
    await user.follow("Preview a hold");
    assert.ok(await page.getByRole("button", { name: "Place hold" }).isDisabled());
    await user.open("/recall?supplier_lot=L-17");
    await user.sees("This trace is incomplete");
    await user.open("/orders/hamburg/1000042");
    await user.sees("You do not have access");
    await user.inspect("forbidden");
    await user.open("/orders/lyon/none");
    await user.sees("Not found");
  },

  async "a lost connection keeps the data and recovers"(user, page) {
    user.expected.push(/ERR_INTERNET_DISCONNECTED/);
    await user.signIn();
    await user.follow("Holds");
    await user.sees("Brittle seals");
    await page.context().setOffline(true);
    await user.sees("Disconnected from this node");
    await user.inspect("disconnected");
    await user.sees("Brittle seals");
    await api("plants/hamburg/batches/SEAL-01/place-hold", { hold: "H-101", reason: "Placed meanwhile" }, "qms");
    await page.context().setOffline(false);
    await user.sees("Placed meanwhile");
    await user.sees("Live");
  },
});
