// The steps of docs/start/quality-manager.md. The console must show each of the page's bold phrases, and its table.
import assert from "node:assert/strict";
import { run, world } from "./browser.mjs";
import { picture } from "./picture.mjs";

const phrases = [...world.page.matchAll(/\*\*(.+?)\*\*/g)].map((match) => match[1]);
const table = world.page.match(/^\|.*\|$/gm).map((line) => line.slice(2, -2).split(" | "));

await run({
  async "spreadsheets lead to a recall report"(user, page) {
    user.expected.push(/status of 404/); // The hold's process starts a moment after the lots are held.
    const seen = [];
    async function shows(texts, within) {
      for (const text of texts) await user.sees(text, within);
      seen.push(...texts);
    }
    async function choose(name, within = page) {
      const control = (role) => within.getByRole(role, { name, exact: true });
      await control("button").or(control("link")).first().click();
      seen.push(name);
    }

    await page.goto(world.page.match(/<(http:.*?)>/)[1]);
    await choose("Use my own name");
    await user.submit("Continue", { "Your name": "Anna Berg" });
    await user.sees("Anna Berg", page.getByRole("banner"));
    await choose("Create a plant");
    await shows(["Name", "Time zone"], user.dialog);
    await user.dialog.getByLabel("Time zone").selectOption("Europe/Berlin");
    await user.fill({ Name: "Bakery" });
    await choose("Create plant", user.dialog);
    await user.dialog.waitFor({ state: "detached" });

    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), page.getByText("Drop CSV").click()]);
    await chooser.setFiles(world.files);
    await shows(["Preview"]);
    await shows(["3000 pcs"], user.row("Made", user.card("Preview")));
    await shows(["2300 pcs"], user.row("Shipped", user.card("Preview")));
    await picture(page, "import", user.card("goods-in.csv"));
    await choose("Import");
    await shows(["Supplier lots accounted for", "3 of 3"]);

    await user.search("L-17");
    await choose("Supplier lot L-17");
    await shows(["Doubts"]);
    await choose("Sign…");
    await user.submit("Sign", { Reason: "Counted today" });
    await shows(["Trace complete"]);
    const customers = user.card("Affected customers");
    const rows = table.slice(2);
    for (const cells of rows) await shows(cells, user.row(cells[1], customers));
    assert.equal(await customers.locator("tbody tr").count(), rows.length);
    await shows(["10 kg"], user.row("SEED-1", user.card("Mass balance")));
    await shows(["700 pcs"], user.row("B-3", user.card("Mass balance")));
    await picture(page, "recall", customers);

    await choose("Place hold");
    await shows(["Reason", "Block the stock by hand too"], user.dialog);
    await user.fill({ Reason: "Salmonella" });
    await choose("Hold 3 lots", user.dialog);
    await user.dialog.waitFor({ state: "detached" });
    await choose("Open hold");
    await user.sees("Enforced with escapes");
    await user.card("State of each customer").waitFor();
    await choose("Recall report");
    await shows(["Recalled receipts", "Mass balance", "Affected customers", "Signature", "Print"]);
    await picture(page, "report", user.card("Totals by material"));
    await Promise.all([page.waitForEvent("download"), choose("Export Excel")]);

    await choose("Back");
    await user.card("Plants and systems").waitFor();
    await choose("Record…");
    await user.submit("Record as informed");
    await choose("Close recall");
    await user.submit("Close recall", { Reason: "All were called" });
    await choose("Release…");
    await user.submit("Release everywhere", { Reason: "The retest is clean" });
    await user.sees("Anna Berg", user.row("The retest is clean", user.card("Decisions")));

    const unseen = phrases.filter((phrase) => !seen.includes(phrase));
    assert.deepEqual(unseen, []);
  },
});
