// The destinations, the settings, errors in forms, and the manual.
import assert from "node:assert/strict";
import { PHONE, complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const page = await open(browser, job.ada, { viewport: PHONE });
const go = (path) => page.goto(new URL(path, page.url()).href);
const follow = (name) =>
  page
    .getByRole("link", { name, exact: true })
    .click()
    .then(() => page.waitForLoadState());

assert.equal(await page.locator(".rail > a:not(.brand, .help, .write)").count(), 7);
const step = await page.locator(".first-steps .button").last().boundingBox();
assert.ok(step.y + step.height < (await page.locator(".rail").boundingBox()).y);
await inspect(page, "first-steps");

async function refused(selector, value, reason) {
  await page.fill(selector, value);
  await page.press(selector, "Tab");
  await page.locator(selector).evaluate((field) => field.form.querySelector(".button").click());
  const id = await page.getAttribute(`${selector}[aria-invalid]`, "aria-errormessage");
  assert.match(await page.textContent(`#${id}`), reason);
  assert.equal(await page.inputValue(selector), value);
}
await go("/settings?tab=advanced");
assert.deepEqual(await page.locator(".tabs a").allTextContents(), ["Profile", "Preferences", "Account", "Recovery", "Advanced"]);
await follow("Mirror");
await refused("[name=code]", "nonsense", /pairing code/);
await follow("Advanced");
await follow("Recovery");
await page.fill('[action="/settings/backups"] [name=password]', job.password);
await refused("[name=folder]", "nowhere", /folder/);
const password = '[action="/backup"] [name=password]';
await refused(password, "wrong", /password/);
await inspect(page, "recovery");
await page.fill(password, job.password);
const [download] = await Promise.all([page.waitForEvent("download"), page.press(password, "Enter")]);
assert.equal(await download.failure(), null);

await page.click(".rail summary");
await follow("Help");
await page.waitForURL(/help\/keep-your-account/);
await inspect(page, "manual");
await go("/help");
assert.deepEqual(await page.locator("h2.section").allTextContents(), ["Guide", "How-to", "Reference"]);

// Every link into the manual, from the app or from the manual itself, leads to a page and a heading, and every image exists.
const { count, imageCount, broken } = await page.evaluate(async () => {
  const starts = "help,,settings,invite,search,alerts,bookmarks,moves,messages,people,friends,articles,feeds,network,devices,moving";
  const links = new Set(starts.split(",").map((path) => `${location.origin}/${path}`));
  const pages = new Map();
  const images = new Set();
  const broken = [];
  for (const link of links) {
    const [url, id] = link.split("#");
    if (!pages.has(url)) {
      const answer = await fetch(url);
      if (!answer.ok) broken.push(url);
      pages.set(url, new DOMParser().parseFromString(await answer.text(), "text/html"));
      for (const one of pages.get(url).querySelectorAll('.manual a:not([href*="://"]), a[href^="/help"]'))
        links.add(new URL(one.getAttribute("href"), url).href);
      for (const one of pages.get(url).querySelectorAll(".manual img")) images.add(new URL(one.getAttribute("src"), url).href);
    }
    if (id && !pages.get(url).getElementById(decodeURIComponent(id))) broken.push(link);
  }
  for (const image of images) if (!(await fetch(image)).ok) broken.push(image);
  return { count: links.size, imageCount: images.size, broken };
});
assert.deepEqual(broken, []);
assert.ok(count > 100);
assert.ok(imageCount > 0);
await browser.close();
console.log(JSON.stringify({ complaints }));
