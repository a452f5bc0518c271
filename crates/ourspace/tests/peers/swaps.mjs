// Links and forms swap the page, and a tap shows at once. Ada follows Bea, who has 30 posts, and has an unread message from her.
import assert from "node:assert/strict";
import { PHONE, complaints, job, launch, open } from "./tests/peers/common.mjs";
import { assertNoLeak } from "./tests/peers/swapping.mjs";

const browser = await launch();
const page = await open(browser, job.ada, { viewport: PHONE });
const post = (number) => page.locator(".post", { hasText: `Note ${number}.` });
const conversation = `/messages/${job.bea}`;
const unread = () => page.evaluate(async () => (await fetch("/alerts/count")).headers.get("X-Messages"));
await post(30).waitFor();
let loads = 0;
page.on("load", () => loads++);

// Back and Forward bring the position and the title back, and the focus starts in the content.
const timeline = await page.title();
await post(18).locator(".when").scrollIntoViewIfNeeded();
await post(18).locator(".when").hover();
const position = await page.evaluate(() => scrollY);
assert.ok(position > 500);
await post(18).locator(".when").click();
const thread = await page.title();
assert.notEqual(thread, timeline);
assert.deepEqual(await page.evaluate(() => [document.activeElement.id, document.activeElement.ariaLabel]), ["main", thread]);
await page.goBack();
await page.locator("#posts").waitFor();
assert.deepEqual([await page.title(), await page.evaluate(() => scrollY)], [timeline, position]);
await page.goForward();
await page.locator("[data-thread]").first().waitFor({ state: "attached" });
await page.click(".rail > [href='/']:not(.brand)");
assert.equal(await page.evaluate(() => scrollY), 0);

// A like shows before the node has answered, and is taken back if that fails.
const like = post(30).locator("[action$=like] button");
const state = () => like.evaluate((button) => [button.ariaPressed, button.form.ariaBusy, button.lastElementChild.textContent]);
const held = new Promise((resolve) => page.route("**/do/like", resolve, { times: 1 }));
await like.click();
assert.deepEqual(await state(), ["true", "true", "1"]);
await (await held).abort();
await page.locator("#said:not(:empty)").waitFor();
assert.deepEqual(await state(), ["false", null, ""]);
await like.click();
await post(30).locator("[action$=unlike]").waitFor();

// So do a vote and an answer.
async function isShownAtOnce(action, control, look, shown) {
  const before = await look();
  const held = new Promise((resolve) => page.route(`**/do/${action}`, resolve, { times: 1 }));
  await control.click();
  assert.equal(await look(), shown);
  await (await held).abort();
  await page.locator("form[aria-busy]").waitFor({ state: "detached" });
  await page.locator("#said:not(:empty)").waitFor();
  assert.equal(await look(), before);
  await control.click();
}
const sushi = page.locator(".poll .check", { hasText: "Sushi" });
await sushi.click();
await isShownAtOnce("vote", page.locator(".poll button"), () => sushi.evaluate((row) => getComputedStyle(row, "::after").content), '"✓"');
await page.locator(".result", { hasText: "Sushi ✓" }).waitFor();
const going = page.locator(".event [value=going]");
await isShownAtOnce("answer", going, () => going.getAttribute("aria-pressed"), "true");
await page.locator(".event form:not([aria-busy]) [value=going][aria-pressed=true]").waitFor();

// A swapped page builds a post's menu when it is opened.
assert.equal(await post(29).locator(".menu a").count(), 0);
await post(29).locator(".menu summary").click();
await post(29).getByRole("button", { name: "Bookmark" }).click();
await post(29).locator("[action$=unbookmark]").waitFor({ state: "attached" });

// A touch prefetches the page, but does not mark a conversation as read.
const purposes = [];
page.on("request", (request) => request.method() === "GET" && request.headers()["x-visit"] && purposes.push(request.headers()["x-visit"]));
await page.click("#messages");
assert.deepEqual(purposes, ["prefetch"]);
const row = page.locator(`[href="${conversation}"]`);
await Promise.all([page.waitForResponse(`**${conversation}`), row.dispatchEvent("pointerdown")]);
assert.equal(await unread(), "1");
await Promise.all([
  page.waitForResponse((response) => response.request().method() === "HEAD" && response.url().endsWith(conversation)),
  row.click(),
]);
await page.locator(".bubble", { hasText: "Are you coming?" }).waitFor();
assert.equal(await unread(), "0");

// A draft stays with its conversation, and one with the composer.
await page.fill("#message", "I think so");
await page.click(".conversation .back");
await page.click(".rail > [href='/']:not(.brand)");
await page.fill("#text", "Half a thought");
await page.click("#messages");
await row.click();
assert.equal(await page.inputValue("#message"), "I think so");
await page.click("#send .submit");
await page.locator(".bubble[id^=m-]", { hasText: "I think so" }).waitFor();
assert.equal(await page.locator(".bubble.own").count(), 1);
await page.goBack();
await row.waitFor();
await page.goBack();
assert.equal(await page.inputValue("#text"), "Half a thought");

// A form that searches, and one that redirects.
await page.keyboard.press("/");
await page.fill("#q", "Note 7");
await page.press("#q", "Enter");
await post(7).waitFor();
assert.equal(new URL(page.url()).search.split("&")[0], "?q=Note+7");
assert.equal(loads, 0);

const paths = ["/", "/alerts", "/messages", conversation, "/people", "/write", "/settings", `/at/${job.bea}`, "/invite", "/help"];
await assertNoLeak(await page.context().newCDPSession(page), page, paths, 50);
assert.equal(loads, 0);

// A page of another version is loaded by the browser.
await page.route("**/people", async (route) => {
  if (route.request().isNavigationRequest()) return route.continue();
  await route.fulfill({
    contentType: "text/html",
    body: '<script src="/assets/new/app.js"></script><nav class="rail"></nav><main></main>',
  });
});
await Promise.all([page.waitForEvent("load"), page.click(".rail > [href='/people']")]);
await page.locator("[data-people]").waitFor();

await browser.close();
console.log(JSON.stringify({ complaints }));
