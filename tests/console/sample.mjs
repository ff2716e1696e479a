// What an empty console offers to someone without files.
import { run } from "./browser.mjs";
import { onPhone } from "./phone.mjs";

await run({
  async "the sample shows gaps and incidents, and each opens its recall"(user, page) {
    await user.signIn();
    await user.inspect("first-plant");
    await user.press("Try with sample data");
    await user.sees("Supplier lots accounted for");
    for (const finding of ["Used while blocked", "Shipped while blocked", "Used after expiry"])
      await user.sees(finding);
    await user.inspect("history");
    await onPhone(user, "history");
    await user.print("history");
    await user.card("Supplier lots with a gap").getByRole("link").first().click();
    await user.sees("This trace is incomplete");
    await user.inspect("history-recall");
    await page.goBack();
    await user.card("Used or shipped while blocked or expired").getByRole("link").first().click();
    await user.card("Affected customers").waitFor();
  },
});
