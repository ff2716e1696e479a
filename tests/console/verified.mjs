// The hold page and the overview of a plant whose ERP can be read back, started by console_quality_test.py.
import assert from "node:assert/strict";
import { run, world } from "./browser.mjs";

await run({
  async "only the system that was read back is verified"(user) {
    await user.signIn();
    await user.open("/holds/hamburg/H");
    const proofs = user.card("Plants and systems").locator(".proof");
    await user.press("Verify now");
    await user.submit("Verify");
    await user.sees(/^Verified$/, proofs.filter({ hasText: "ERP" }));
    assert.equal(await proofs.filter({ hasText: "Not notified" }).count(), 2);
    await user.inspect("hold-verified");
  },

  async "a system whose input fails is not shown as connected"(user) {
    const changed = await fetch(`${world.url}/v1/plants/hamburg/endpoints/erp`, {
      method: "PATCH",
      headers: {
        Authorization: "Bearer dev-ops",
        "Content-Type": "application/json",
      },
      body: JSON.stringify({ settings: { username: "nobody" } }),
    });
    assert.equal(changed.status, 200);
    await user.signIn();
    await user.sees("Input erp is failing", user.card("hamburg"));
    await user.sees("ERP failing", user.card("hamburg"));
    await user.sees(/backup/, user.card("Cluster"));
    assert.equal(await user.card("hamburg").getByText("fault of the cluster").count(), 0);
  },
});
