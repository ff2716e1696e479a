// The six jobs of the console, on the plants of console_world.py. Outcomes are read from the API and the external systems.
// With `world.kill`, hamburg's leader is killed just before the hold is submitted.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { api, eventually, run, state, world } from "./browser.mjs";

const setFaults = (faults) => fetch(`${world.systems}/faults`, { method: "POST", body: JSON.stringify(faults) });
const booked = async (endpoint, type) =>
  (await (await fetch(`${world.systems}/booked`)).json()).filter(
    (one) => one.endpoint === endpoint && one.type === type,
  );
const hamburg = async () => (await api("cluster")).plants.find(({ plant }) => plant === "hamburg");

async function overview(user, page) {
  await user.signIn();
  await user.sees("Node 1 is drained", user.card("Cluster"));
  await user.sees("Open holds", user.card("lyon"));
  assert.deepEqual(await page.locator("main h2").allInnerTexts(), ["hamburg", "lyon", "Cluster"]);
  for (const name of ["Blocked releases 1", "Open holds 1", "Problems 5"])
    await user.card("hamburg").getByRole("link", { name }).waitFor();
  assert.match(await user.card("hamburg").locator(".finding").first().innerText(), /2 dead letters for the ERP/);
  await user.sees(/^[1-9]\d* met$/);
  await user.inspect("overview");

  // An unenforced hold moves lyon to the top without a reload.
  await setFaults({ "lyon-mes": [503, "Maintenance"] });
  await api("plants/lyon/batches/X-1/receive", { material: "SEAL", quantity: "1", unit: "EA" }, "erp");
  await api("plants/lyon/batches/X-1/place-hold", { hold: "H-200", reason: "Wet" }, "qms");
  await user.sees("Hold H-200 is not enforced");
  assert.deepEqual(await page.locator("main h2").allInnerTexts(), ["lyon", "hamburg", "Cluster"]);
  await setFaults({});
  await user.follow("Details", user.card("hamburg"));
  await user.sees("99% within 1 min", user.card("Order release latency"));
  await user.inspect("service-levels");
}

async function findOrder(user, page) {
  await user.signIn();
  await user.search("000001000043");
  await user.follow("Order 1000043");
  await user.sees("This order is waiting");
  const timeline = page.getByRole("list", { name: "Timeline" });
  for (const text of ["To MES", "To ERP", /Document 49\d+/, "1 attempt", "Posting period 12 is closed", /CES?T/])
    await user.sees(text, timeline);
  assert.doesNotMatch(await timeline.innerText(), /posted/i);
  await user.inspect("order");
  await user.follow("Postings");
  await user.sees("Refused", user.row("C-1000043"));
  await user.search("100004");
  await user.inspect("search");
  await user.follow("Order 1000046");
  await user.sees("HOUSING", page.locator(".notice"));
  await user.follow("Postings");
  await user.sees("Nothing has been reported yet");
  await user.search("SN-2");
  await user.follow("Serial SN-2");
  await user.sees("SN-2 in SNS-01", user.card("Genealogy"));
  await user.inspect("serial");
}

async function recall(user, page) {
  user.expected.push(/status of 404/); // The hold's process starts a moment after the lot is held.
  await user.signIn();
  await page.evaluate(() => addEventListener("click", () => (window.clicks = (window.clicks ?? 0) + 1), true));
  await page.getByRole("searchbox").click();
  await user.search("L-17");
  await user.follow("Supplier lot L-17");
  await user.sees("6 lots in 2 plants");
  await user.sees(/Not notified:.*WMS in lyon/);
  await user.sees("Baltic Marine", user.card("Shipments that a hold stops"));
  await user.sees("Loses its reservation", user.row("1000045"));
  await user.inspect("hold-preview");
  assert.deepEqual((await state("batches/HSG-0001")).holds, []);

  await api("endpoints/lyon/mes/pause", { until: new Date(Date.now() + 3_600_000), reason: "Maintenance" });
  await user.press("Place hold");
  await user.inspect("hold-form");
  if (world.kill) {
    // After an election, hamburg can briefly have no leader, or be led by the console's own node.
    const leader = await eventually(() => hamburg().then(({ leader }) => leader !== 1 && leader));
    process.kill(world.pids[leader], "SIGKILL");
  }
  await user.submit("Hold 6 lots", { Reason: "Porous castings", "Hold ID": "H-17" });
  for (const customer of ["Nordwasser GmbH", "Eaux du Rhône, SA"])
    await user.sees(customer, user.card("Affected customers"));
  assert.equal(await page.evaluate(() => window.clicks), 4);

  const hold = user.card("Hold H-17");
  for (const text of ["Acknowledged", "Waiting", "Not notified"]) await user.sees(text, user.row("SKD-0002", hold));
  await user.inspect("hold-placing");
  await api("endpoints/lyon/mes/pause", {});
  await user.sees("Enforced with escapes", hold);
  await user.sees("6 under a hold");
  assert.equal((await state("batches/SKD-0002", "lyon")).allocatable, "0");
  const blocked = (await booked("lyon-mes", "quality.hold.place.v1")).filter(({ data }) => data.hold === "H-17");
  assert.deepEqual(new Set(blocked.map(({ data }) => data.batch)), new Set(["PMP-L-02", "SKD-0001", "SKD-0002"]));

  const [download] = await Promise.all([page.waitForEvent("download"), user.press("Export CSV")]);
  const csv = readFileSync(await download.path(), "utf8");
  assert.match(csv, /^"shipped","lyon","SKD-0001",.*"S-9001","10","Eaux du Rhône, SA"/m);
  assert.match(csv, /^"not_notified",.*"WMS in lyon"/m);
  assert.equal(csv.match(/^"lot",.*"true"/gm).length, 6);
  await user.follow("Recall report");
  await user.sees("Prepared by");
  await user.sees(/100 pcs\s*50 pcs\s*50 pcs/, user.row("HSG-0001", user.card("Mass balance")));
  await page.emulateMedia({ media: "print" });
  await user.inspect("report");
  assert.equal(await page.getByRole("navigation").count(), 0);
  await page.emulateMedia({ media: "screen" });
  await user.follow("Open hold");
  await user.sees("Recall open: 2 shipment items");
  await user.sees("Not notified: WMS");
  await user.sees("Held in lyon");
  await user.inspect("hold");
  for (const plant of ["hamburg", "lyon"])
    assert.deepEqual((await state("supplier-containments/H-17", plant)).supplier_lots, ["L-17"]);
}

async function resolveProblems(user) {
  await user.signIn();
  await user.follow("Problems");
  const refused = user.card("The ERP did not accept this");
  await user.sees("Posting period 12 is closed", refused);
  await user.inspect("problems");
  await user.press("Retry all", refused);
  await user.submit("Retry");
  for (const order of ["1000043", "1000044"]) {
    await eventually(async () =>
      (await booked("hamburg-erp", "production.confirmation.post.v1")).some(({ data }) => data.order === order),
    );
  }

  await user.press("Correct", user.card().filter({ hasText: "SEAL-01" }));
  await user.inspect("correction");
  await user.submit("Correct", { Quantity: "15" });
  await eventually(async () => (await state("batches/SEAL-01")).allocatable === "35");

  await user.press("Correct", user.card("Input from receipts"));
  await user.fill({ Content: '{"document": "R-2", "lot": "SEAL-03", "count": "twelve"}' });
  await user.press("Correct", user.dialog);
  await user.sees("It failed again");
  await user.submit("Correct", { Content: '{"document": "R-2", "lot": "SEAL-03", "count": "12"}' });
  assert.equal((await state("batches/SEAL-03")).allocatable, "12");

  await user.press("Approve");
  await user.submit("Approve", { Reason: "Checked the retest" });
  await eventually(async () => (await state("holds/H-100")).status === "released");
  await user.sees("Nothing to resolve");
}

async function operateCluster(user, page) {
  await user.signIn();
  await user.follow("Cluster");
  await user.sees(`${world.kill ? 2 : 3} of 3 nodes up`);
  await user.sees("0 actor restarts");
  const { nodes } = await api("cluster");
  const { node } = nodes.find(({ up, self }) => (world.kill ? !up : !self));
  const tile = page.getByRole("group", { name: `Node ${node}` });
  if (world.kill) {
    await user.sees("Down", tile);
    await user.sees(`Node ${node}: missing`, user.row("hamburg"));
    await user.sees(`node ${node}`, user.card("Doctor"));
  }
  await user.sees(/Node \d: leader/, user.row("hamburg"));
  await user.inspect(world.kill ? "cluster-degraded" : "cluster");
  await user.press("Drain", tile);
  await user.submit("Drain", { Reason: "Replace the disk" });
  await eventually(async () =>
    (await api("cluster")).nodes.some((one) => one.node === node && one.drained && one.leads === 0),
  );
  await user.press("Resume", tile);
  await user.submit("Resume");
  await eventually(async () => !(await api("cluster")).nodes.some((one) => one.node === node && one.drained));
}

/** The console has no code for materials. */
async function useAnyKind(user, page) {
  await user.signIn();
  await user.follow("Data");
  await user.follow(/^Materials/);
  await user.press("Define");
  await user.fill({ Plant: "hamburg", ID: "VALVE 1/2 #ü", Revision: "B", "Base unit": "EA" });
  await user.dialog.getByText("More fields").click();
  await user.press("Add to Routing");
  await user.fill({ Operation: "LATHE", "Shelf life days": "soon" });
  user.expected.push(/status of 422/);
  await user.press("Send");
  await user.sees("shelf_life_days", user.dialog.getByRole("alert"));
  await user.inspect("command-form");
  await user.submit("Send", { "Shelf life days": "30" });
  const stored = await state(`materials/${encodeURIComponent("VALVE 1/2 #ü")}`);
  assert.equal(stored.shelf_life_days, 30);
  assert.match(JSON.stringify(stored), /LATHE/);
  await user.follow("VALVE 1/2 #ü");
  await user.sees("Shelf life days");
  await user.follow("History", page.getByRole("main"));
  await user.sees("anna", user.row("Material defined"));
}

await run({
  "Is everything in step?": overview,
  "This lot is bad": recall,
  "Where is my order?": findOrder,
  "Why did this not post?": resolveProblems,
  "Any kind": useAnyKind,
  "A node is down": operateCluster,
});
