import assert from "node:assert/strict";

/** At 390 px, the page and its cards fit. Only a spreadsheet may scroll sideways. */
export async function onPhone(user, name) {
  const { page } = user;
  const size = page.viewportSize();
  await page.setViewportSize({ width: 390, height: 844 });
  await user.screenshot(`${name}-phone`);
  const tooWide = await page
    .locator("html, .card, .table:not(.sheet)")
    .evaluateAll((all) =>
      all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.innerText.slice(0, 60)),
    );
  assert.deepEqual(tooWide, [], `${name} is wider than a phone`);
  await page.setViewportSize(size);
}
