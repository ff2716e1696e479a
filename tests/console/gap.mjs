// The bakery of console_recall_test.py after a restore.
import assert from "node:assert/strict";
import { api, run } from "./browser.mjs";

await run({
  async "a recall is incomplete until the gap is closed"(user, page) {
    await user.signIn();
    await user.follow("Recall");
    await user.fill({ "Line or equipment": "LINE-2", "Made from": "2025-11-03", "Made from: time": "14:00" }, page);
    await user.press("Find lots and customers");
    await user.press("Close the gap…", user.row("plant hamburg may have lost", user.card("Doubts")));
    await user.submit("Close the gap", { Reason: "No shift worked" });
    await user.sees("The gap is closed.");
    assert.equal((await api("plants/hamburg/gaps?all=true")).items[0].closed.reason, "No shift worked");
  },
});
