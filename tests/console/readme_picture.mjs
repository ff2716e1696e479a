// The README's picture: what a hold would stop in the two plants of console_world.py.
import { run } from "./browser.mjs";
import { picture } from "./picture.mjs";

await run({
  async "the preview of a hold"(user, page) {
    await user.signIn();
    await user.search("L-17");
    await user.follow("Supplier lot L-17");
    await user.sees("6 lots in 2 plants");
    await user.sees("Trace complete");
    await picture(page, "console", user.card("Affected customers"));
  },
});
