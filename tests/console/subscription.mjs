// A subscription's message that is set aside, on the pages Overview and Problems.
import { api, eventually, run } from "./browser.mjs";

await run({
  async "a message that is set aside is listed and can be retried"(user) {
    await user.signIn();
    await user.card("hamburg").getByRole("link", { name: "1 unsent message" }).click();
    await user.sees("No such product", user.card("A message to news is set aside"));
    await user.press("Retry");
    await user.submit("Retry");
    await eventually(async () => (await api("plants/hamburg/endpoints/news")).feed.caught_up);
  },
});
