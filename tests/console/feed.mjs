// An event feed on the pages Endpoints and Overview.
import { api, eventually, run } from "./browser.mjs";

const FEED = "plants/hamburg/endpoints/events";

await run({
  async "a feed shows its progress, restarts, and reports its failure"(user) {
    await user.signIn();
    await user.sees("No system is connected", user.card("hamburg"));
    await user.follow("Endpoints");
    await user.sees("Caught up", user.row("Event feed"));
    await user.press("Restart");
    await user.sees("the oldest event in the journal", user.dialog);
    await user.submit("Restart");
    await eventually(async () => (await api(FEED)).feed.caught_up);
    await user.follow("events");
    await user.sees("Caught up", user.card("Feed"));
    await api(FEED, { settings: { topic: "missing" } }, "ops", "PATCH");
    await user.sees("The topic missing does not exist", user.card("Feed"));
    await user.inspect("feed");
    await user.follow("Overview");
    await user.sees("Feed events fails", user.card("hamburg"));
  },
});
