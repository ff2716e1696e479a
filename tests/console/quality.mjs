// A whole recall, a drill, the overview and the lists, on the plants of console_quality_test.py.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { api, eventually, run, state, world } from "./browser.mjs";

const each = (quantity) => ({ quantity: String(quantity), unit: "EA" });
const receive = (plant, lot, more) => api(`plants/${plant}/batches/${lot}/receive`, more, "erp");
const holdStatus = async (id) => (await api(`views/holds/${id}`)).status;

await run({
  async "In step needs every source"(user, page) {
    await user.signIn();
    await user.sees(/may be unreachable: .*WMS \(no known contact\)/, user.card("lyon"));
    await user.sees("Not fully checked", user.card("lyon"));
    await user.inspect("overview-idle");
    // A change of leader forgets the time of the last delivery, but not that of a test.
    for (const name of ["erp", "mes", "wms"]) await api(`plants/lyon/endpoints/${name}/test`, {});
    await user.sees("In step", user.card("lyon"));
    await user.sees(/backup/, user.card("Cluster"));
    await user.inspect("overview-in-step");
    user.expected.push(/status of 500/);
    // The first source fails on an open page, which still has its last good result.
    for (const source of ["**/v1/slas?*", "**/v1/cluster/doctor", "**/v1/views/holds?*"]) {
      await page.route(source, (route) => route.fulfill({ status: 500, json: { detail: "Broken" } }));
      if (!source.includes("slas")) await page.reload();
      for (const plant of ["enterprise", "hamburg", "lyon"]) await user.sees("Broken", user.card(plant));
      assert.equal(await page.getByText(/In step|Nothing needs attention/).count(), 0);
      await page.unroute(source);
    }
  },

  async "a failed test of an idle output is a risk"(user) {
    const change = (settings) => api("plants/lyon/endpoints/wms", { settings }, "ops", "PATCH");
    await change({ check_path: "/down" });
    await api("plants/lyon/endpoints/wms/test", {});
    await user.signIn();
    await user.sees("The last test of wms failed", user.card("lyon"));
    await user.sees("WMS failing", user.card("lyon"));
    await user.inspect("overview-failed-test");
    await user.open("/endpoints");
    await user.sees(/Its last test failed/, user.card("lyon"));
    await user.inspect("endpoints-failed-test");
    await change({ check_path: null });
  },

  async "a mapping that ignores postings is a risk"(user) {
    const change = (mapping) => api("plants/lyon/endpoints/erp", { settings: { mapping } }, "ops", "PATCH");
    const sent = { path: "", body: { $from: "/data" } };
    const deliveries = { "quality.hold.place.v1": sent, "quality.hold.lift.v1": sent, "*": { ignore: "Later" } };
    await change({ mapping: "holds", version: 1, deliveries });
    await user.signIn();
    await user.sees(/The mapping of erp ignores .*goods_issue/, user.card("lyon"));
    await user.inspect("overview-ignored-postings");
    await change(null);
  },

  async "a drill holds nothing and leaves a signed report"(user, page) {
    await user.signIn();
    await user.open("/recall?supplier_lot=L-17");
    await user.press("Run a drill");
    await user.inspect("drill-form");
    await user.submit("Start drill");
    await user.sees("The MES of hamburg has 68 EA of lot HSG-0001");
    await user.sees("Agrees", user.row("lyon", user.card("Stock in each system")));
    await user.inspect("drill");
    await page.reload();
    await user.follow("Drills");
    await user.sees("Failed", user.row("anna"));
    await user.inspect("drills");
    await user.follow(/L-17/);
    await user.sees("The MES of hamburg has 68 EA of lot HSG-0001");
    await user.print("drill");
    const [download] = await Promise.all([page.waitForEvent("download"), user.press("Download signed report")]);
    const words = ["recall", "--verify", await download.path(), "--key", world.public_key, "-o", "json"];
    const report = JSON.parse(execFileSync(world.program, words, { stdio: "pipe" }));
    assert.deepEqual([report.by, report.passed, report.batches.length], ["anna", false, 4]);
    assert.deepEqual((await api("holds")).items, []);
  },

  async "a supplier lot in two plants goes from search to hold, report and release in eight clicks"(user, page) {
    user.expected.push(/status of 404/);
    await user.signIn();
    await page.evaluate(() => addEventListener("click", () => (window.clicks = (window.clicks ?? 0) + 1), true));
    await page.getByRole("searchbox").click();
    await user.search("L-17");
    await user.follow("Supplier lot L-17");
    await user.press("Place hold");
    await user.submit("Hold 4 lots", { Reason: "Porous castings", "Hold ID": "H-17" });
    await user.sees("Enforced with escapes", user.card("Hold H-17"));
    await user.inspect("hold-placed");

    // A later receipt is held on arrival, and joins the hold's page.
    await eventually(async () => (await state("supplier-containments/H-17", "enterprise")).enforced_at);
    await receive("lyon", "HSG-LATE", { material: "HOUSING", supplier: "ACME", supplier_lot: "L-17", ...each(5) });
    assert.equal((await state("batches/HSG-LATE", "lyon")).allocatable, "0");
    await user.follow("Open hold");
    await user.sees("Blocked", user.row("HSG-LATE"));
    await user.sees("Held in all plants");
    for (const plant of ["hamburg", "lyon"])
      await user.sees("Only acknowledged", user.row(plant, user.card("Plants and systems")));
    for (const customer of ["Nordwasser GmbH", "Eaux du Rhône"]) await user.sees(customer);
    await user.sees("4 pcs", user.row("Nordwasser GmbH"));
    await user.inspect("whole-hold");

    await user.follow("Recall report");
    const balance = user.row("HSG-0001", user.card("Mass balance"));
    await user.sees(/100 pcs\s*70 pcs\s*70 at RACK-1\s*30 pcs\s*20 by running order 1000042/, balance);
    await user.sees("These lots add up");
    for (const customer of ["Nordwasser GmbH", "Eaux du Rhône"]) await user.sees(customer);
    assert.equal(await user.row("HSG-0002", user.card("Mass balance")).count(), 1);
    await user.inspect("hold-report");
    await page.goBack();

    await user.press("Release…");
    await user.sees("The hold ends on 2 lots in hamburg and 3 lots in lyon", user.dialog);
    await user.inspect("release");
    await user.submit("Release everywhere", { Reason: "Retested" });
    await user.sees("Free in all plants");
    await user.sees(/^Released$/, page.locator("main > .heading"));
    assert.ok((await page.evaluate(() => window.clicks)) <= 8);
    for (const [lot, plant] of [
      ["PMP-0001", "hamburg"],
      ["PMP-0002", "lyon"],
      ["HSG-LATE", "lyon"],
    ])
      assert.deepEqual((await state(`batches/${lot}`, plant)).holds, []);
  },

  async "an open recall outlives the release"(user) {
    await user.signIn();
    await user.sees("Hold H-17 has an open recall", user.card("lyon"));
    await api("plants/lyon/holds/H-17/close-recall", { reason: "Customer told" }, "qms");
    await user.card("lyon").getByText("open recall").waitFor({ state: "detached" });
    await user.sees("Stock was shipped before the hold", user.card("hamburg"));
    await user.inspect("overview-recall");
    await user.follow("Holds");
    await user.sees("Recall open", user.row("H-17"));
    assert.equal(await user.row("H-17").count(), 1);
    await user.inspect("holds-recall");
    await user.follow("H-17");
    await user.press("Close recall");
    await user.submit("Close recall", { Reason: "Customers told" });
    await user.follow("Holds");
    await user.sees("No open holds");
  },

  async "a release within one plant's rights is not shown as released"(user, page) {
    for (const [plant, lot] of Object.entries({ hamburg: "HSG-0001", lyon: "HSG-0002" }))
      await api(`plants/${plant}/batches/${lot}/place-hold`, { hold: "H-18", reason: "Rust" }, "qms");
    await eventually(async () => (await api("views/holds?problem=recall_open")).items[0]?.plants.length === 2);
    await user.signIn("louis");
    await user.open("/holds/lyon/H-18");
    await user.press("Release…");
    await user.sees("hamburg is outside your rights", user.dialog);
    await user.inspect("release-part");
    await user.submit("Release this part", { Reason: "Cleaned" });
    await user.sees("Partly released", page.locator("main > .heading"));
    await user.sees("The lots in hamburg");
    await user.inspect("hold-partly-released");
    assert.equal(await holdStatus("H-18"), "partly_released");
    assert.equal((await state("batches/HSG-0001")).allocatable, "0");
  },

  async "lists are sorted and filtered over all rows"(user, page) {
    const commands = Array.from({ length: 60 }, (_, n) => ({
      address: `batch/Z-${n + 10}`,
      command: "receive",
      body: { material: "SEAL", ...each(n + 101) },
    }));
    await api("plants/lyon/commands", { commands }, "erp");
    await api("plants/lyon/batches/Z-68/place-hold", { hold: "H-19", reason: "Wet" }, "qms");
    const first = page.locator("tbody tr").first();
    await user.signIn();
    await user.open("/lots?plant=lyon");
    await user.sees("more follow");
    await user.follow(/^Available/);
    await user.sees("Z-68", first);
    await user.follow(/^Available/);
    await user.sees("Z-69", first);
    await page.getByLabel("Problem", { exact: true }).selectOption("hold");
    await user.sees("Z-68", first);
    await page.getByLabel("Changed from").fill("2020-01-01");
    await user.inspect("lots-filtered");
    await page.getByLabel("Changed to").fill("2020-12-31");
    await user.sees("Nothing matches these filters");
  },

  async "a hold names what it may not reach"(user) {
    await api("plants/lyon/batches/Z-68/adjust-stock", { reason: "Count", document: "I", ...each(-30) }, "erp");
    await user.signIn();
    await user.open("/holds/lyon/H-19");
    await user.sees("This hold may not reach everything");
    await user.sees("A count found 30 EA of lot lyon/Z-68 missing");
  },

  async "a plant without systems and a stopped node are risks"(user, page) {
    await api("plants/oslo/commission", { region: "local", time_zone: "Europe/Oslo" });
    await user.signIn();
    await user.sees("No system is connected", user.card("oslo"));
    process.kill(world.pids[3], "SIGKILL");
    await user.sees("Node 3 is down", user.card("Cluster"));
    await user.sees("A fault of the cluster affects this plant", user.card("enterprise"));
    assert.equal(await page.getByText(/In step|Nothing needs attention/).count(), 0);
    await user.inspect("overview-risks");
  },
});
