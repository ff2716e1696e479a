// Screenshots for the manual. Only screenshots.py sets `world.images`, so the tests take none.
import { world } from "./browser.mjs";

const MARGIN = 14;

/** Saves the page from its top to the end of the element `last`. */
export async function picture(page, name, last) {
  if (!world.images) return;
  await page.waitForFunction(() => !document.querySelector(".skeleton, .toast"));
  await page.evaluate(() => scrollTo(0, 0));
  await page.mouse.move(0, 0);
  const { y, height } = await last.boundingBox();
  const size = page.viewportSize();
  await page.setViewportSize({ ...size, height: Math.ceil(y + height) + MARGIN });
  await page.screenshot({ path: `${world.images}/${name}.png` });
  await page.setViewportSize(size);
}
