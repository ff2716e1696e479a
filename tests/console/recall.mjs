// From a failed metal-detector check to a closed recall, on the bakery of console_recall_test.py.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { api, eventually, run, state } from "./browser.mjs";

const each = (quantity) => ({ quantity: String(quantity), unit: "EA" });
const isHeld = async (lot) => (await state(`batches/${lot}`)).holds.length > 0;

async function find(user, fields) {
  await user.fill(fields, user.page);
  await user.press("Find lots and customers");
}

await run({
  async "a line and a time lead to the customers, and to a hold"(user, page) {
    user.expected.push(/status of 404/); // The hold's process starts a moment after its scope is kept.
    await user.signIn();
    await user.follow("Recall");
    await find(user, {});
    await user.sees("Name a product, a period, a line or a lot.");
    await find(user, { "Line or equipment": "LINE2", "Made from": "2025-11-03", "Made from: time": "14:00" });
    const doubts = user.card("Doubts");
    await user.sees("LINE2", doubts);
    await user.inspect("recall-wrong-name");
    await user.follow("Correct the name", doubts);
    await user.fill({ "Line or equipment": "LINE-2" }, page);
    await user.inspect("recall-form");
    await user.press("Find lots and customers");

    await user.sees("Equipment LINE-2; made from 3 Nov 2025 14:00");
    const totals = user.card("Totals by customer");
    await user.sees("BUN (40 pcs)", user.row("Corner Market", totals));
    await user.sees("85 pcs", user.row("Total", totals));
    assert.equal(await user.row(/Kiosk|Canteen/).count(), 0);
    await user.sees("LOAF-1", doubts);
    await user.inspect("recall-result");
    await user.press("Sign…", doubts);
    await user.inspect("recall-sign");
    await user.submit("Sign", { Reason: "The shift log has LOAF-1 on LINE-1" });
    await user.sees("Trace complete");

    await user.press("Place hold");
    await user.submit("Hold 2 lots", { Reason: "Metal detector failed its check", "Hold ID": "H-20" });
    await user.sees("Enforced with escapes", user.card("Hold H-20"));
    assert.deepEqual(await Promise.all(["BUN-1", "BUN-2", "BUN-3", "ROLL-1"].map(isHeld)), [false, true, false, true]);
  },

  async "the hold is widened to another line"(user, page) {
    await user.signIn();
    await user.follow("Holds");
    await user.sees("Equipment LINE-2", user.row("H-20"));
    await user.follow("H-20");
    await user.follow("Widen…");
    await find(user, { "Line or equipment": "LINE-1" });
    await user.sees("15 pcs", user.row("Park Kiosk", user.card("Totals by customer")));
    await user.press("Add to hold H-20");
    await user.inspect("recall-widen");
    await user.submit("Widen hold", { Reason: "Same detector model" });
    await user.sees("Not yet", user.row("Park Kiosk", user.card("State of each customer")));
    for (const line of ["LINE-1", "LINE-2"]) await user.sees(`Equipment ${line}`, page.locator(".facts"));
    assert.ok(await isHeld("BUN-3"));
  },

  async "replies and returns fill the table, and the closing names who is open"(user, page) {
    await user.signIn();
    await user.open("/holds/hamburg/H-20");
    const table = user.card("State of each customer");
    const [buns, rolls] = [user.row(/Corner Market.*BUN/, table), user.row(/Corner Market.*ROLL/, table)];
    await user.press("Record…", buns);
    await user.fill({ "Informed how": "phone", "On hand": "40", Destroyed: "10" });
    await user.inspect("recall-record");
    await user.submit("Record as informed");
    await user.sees("phone, recorded by anna", rolls);
    await user.press("Record…", rolls);
    await user.submit("Save", { "On hand": "20", Destroyed: "20" });
    await user.press("Record…", user.row("Harbour Hotel", table));
    await user.submit("Record as informed", { "Informed how": "email", "Informed at": "2025-11-04T04:30" });
    await user.sees("4 Nov 2025, 11:30", user.row("Harbour Hotel", table));
    const returned = { receipt: "RT-1", material: "BUN", stock: "returns", customer: "Corner Market", ...each(30) };
    await api("plants/hamburg/batches/BUN-2/receive", returned, "erp");
    await user.sees(/40 pcs\s*30 pcs\s*10 pcs\s*Settled/, buns);
    await user.sees(/100\spcs\s*2 of 3\s*1 of 3\s*60\spcs\s*30\spcs\s*30\spcs\s*40\spcs/, user.row("Total", table));
    await user.inspect("recall-hold");

    const [download] = await Promise.all([page.waitForEvent("download"), user.press("Export customers")]);
    const csv = readFileSync(await download.path(), "utf8");
    assert.match(csv, /^"Corner Market","hamburg","BUN","EA","40",.*"phone",.*"40","30","","10","0","settled"/m);
    assert.match(csv, /^"Park Kiosk",.*"15","not_informed"/m);

    await user.press("Close recall");
    await user.sees("Park Kiosk: 15 pcs of BUN open, not informed", user.dialog);
    await user.inspect("recall-close");
    await user.submit("Close recall", { Reason: "The rest is past its date" });
    await user.sees("Still open then: Harbour Hotel; Park Kiosk", user.card("Decisions"));
    await user.follow("Recall report");
    await user.sees("Prepared by");
    await user.sees("made from 3 Nov 2025 14:00", page.locator(".facts"));
    await user.sees("Settled", buns);
    await user.sees("Still open then: Harbour Hotel; Park Kiosk");
    await user.inspect("recall-report");
    await user.print("recall-report");
  },

  async "a pasted list that is too long for a URL is recalled and drilled"(user) {
    const lots = Array.from({ length: 40 }, (_, n) => `SEAL-${"0".repeat(50)}${n}`);
    const body = { material: "SEAL", ...each(1) };
    const commands = lots.map((lot) => ({ address: `batch/${lot}`, command: "receive", body }));
    await api("plants/hamburg/commands", { commands }, "erp");
    await user.signIn();
    await user.follow("Recall");
    await find(user, { Lots: [...lots, " BUN-1 ", ""].join("\r\n") });
    await user.sees("41 lots");
    await user.sees("50 pcs", user.row("School Canteen", user.card("Totals by customer")));
    await user.follow("Recall report");
    await user.sees("School Canteen");
    await user.follow("Back");
    await user.press("Run a drill");
    await user.submit("Start drill");
    await user.sees("Recall drill: 41 lots");
    await user.follow("Drills");
    await user.follow(/^Lot .* and \d+ more$/);
    await user.sees(/^Recall drill: Lot .* more$/);
  },

  async "a doubt leads to its exception, and its lots can be held"(user, page) {
    const lot = (id, material, more) => api(`plants/hamburg/batches/${id}/receive`, { material, ...more }, "erp");
    await lot("HSG-1", "HOUSING", { supplier_lot: "L-17", ...each(10) });
    await lot("HSG-2", "HOUSING", { supplier_lot: "l-17", ...each(10) });
    const used = { report: "G", operation: "0010", material: "HOUSING", batch: "HSG-9", ...each(1) };
    await api("plants/hamburg/orders/7001/report-consumption", used, "mes");
    await user.signIn();
    await user.open("/recall?supplier_lot=L-17");
    await user.follow("Open the exception", user.card("Doubts"));
    await user.sees("Only exception");
    await user.sees("HSG-9", page.locator("tbody"));
    await page.goBack();
    await user.press("Hold its lots…", user.row("HSG-2", user.card("Doubts")));
    await user.submit("Hold 1 lot", { Reason: "May be L-17" });
    await eventually(() => isHeld("HSG-2"));
  },
});
