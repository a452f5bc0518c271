// Ada's day: notifications, replies in place, a mention, the preview and Block. Prints the complaints.
import assert from "node:assert/strict";
import { DESKTOP, PHONE, complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const [ada, bob] = [await open(browser, job.ada), await open(browser, job.bob)];
const go = (path) => ada.goto(new URL(path, job.ada).href);
const post = (page, text) => page.locator(".post", { has: page.locator("> .text", { hasText: text }) });
const inView = (locator) =>
  locator.evaluateAll(
    (all) =>
      all.filter((one) => {
        const { x, top, bottom, width } = one.getBoundingClientRect();
        return [top + 2, bottom - 2].every((y) => one.contains(document.elementFromPoint(x + width / 2, y)));
      }).length,
  );
async function reply(page, to, text) {
  const url = page.url();
  await post(page, to).locator("[data-reply]").click();
  await post(page, to).locator("textarea:focus").fill(text);
  await page.keyboard.press("Control+Enter");
  await post(page, text).and(page.locator(":focus")).waitFor();
  assert.equal(page.url(), url);
  assert.equal(await inView(post(page, text)), 1);
}

assert.match(await ada.title(), /^\(4\) /);
await go("/alerts");
await ada.locator(".alerts > li", { hasText: "and 1 other liked your post" }).getByRole("link", { name: "Owls tonight" }).waitFor();
await inspect(ada, "notifications");
const followBack = ada.locator(".follower", { hasText: "Bob Stone" }).getByRole("button", { name: "Follow back" });
await followBack.click();
await followBack.waitFor({ state: "detached" });

await go("/");
await post(ada, "Note 5").waitFor();
for (const size of [DESKTOP, PHONE]) {
  await ada.setViewportSize(size);
  assert.ok((await inView(ada.locator(".post"))) >= 3);
}
await ada.fill("#text", "half a thought");
await reply(bob, "Owls tonight", "Which owls?");
await reply(ada, "Which owls?", "Tawny ones");
await reply(bob, "Tawny ones", "Lucky you");
await post(ada, "Lucky you").waitFor();
const group = () => ada.locator(".post:is(.joined, :has(+ .joined)) > .text").allInnerTexts();
const turns = ["Owls tonight", "Which owls?", "Tawny ones", "Lucky you"];
assert.deepEqual(await group(), turns);
await bob.fill("#text", "Something else");
await bob.keyboard.press("Control+Enter");
await ada.locator(".post").first().getByText("Something else").waitFor();
await go("/");
assert.deepEqual(await group(), turns);
assert.equal(await ada.inputValue("#text"), "half a thought");

await ada.fill("#text", "2 *3* 4 <img src=x>");
assert.equal(await ada.textContent(".rendered em:visible"), "3");
assert.equal(await ada.locator(".rendered img").count(), 0);
await inspect(ada, "conversation");
await ada.fill("#text", "Thanks @Bo");
await ada.locator("[data-names] button").waitFor();
await ada.keyboard.press("Enter");
await ada.keyboard.press("Control+Enter");
await reply(bob, "Thanks @Bob Stone", "Any time");
assert.equal(await post(ada, "Any time").locator("q").textContent(), "Thanks @Bob Stone");

await post(ada, "Owls tonight").locator("> .text").click();
await ada.waitForURL(/\/at\//);
await reply(ada, "Lucky you", "Come along");
await inspect(ada, "replies");
// In a thread that is longer than the window, with the page's own composer.
await ada.setViewportSize({ width: 390, height: 420 });
await ada.fill("#text", "They are back");
await ada.keyboard.press("Control+Enter");
await post(ada, "They are back").waitFor();
await ada.locator("#composer .button:enabled").waitFor();
assert.equal(await inView(post(ada, "They are back")), 1);
await ada.setViewportSize(PHONE);
await ada.locator("[data-undo]").waitFor({ state: "detached" });
await ada.getByRole("link", { name: "Back" }).click();
await post(ada, "Something else").locator(".menu summary").click();
await ada.getByRole("link", { name: "Block account" }).click();
await ada.waitForURL(/block/);
await inspect(ada, "block");
await ada.getByRole("button", { name: "Block" }).click();
await ada.getByText("You blocked this account").waitFor();

// Saving one form keeps what was typed into another.
await go("/settings");
await ada.fill("[name=bio]", "Not saved yet");
await ada.click('form[action="/settings/handles"] button');
await ada.locator("#said", { hasText: "Saved." }).waitFor();
assert.equal(await ada.inputValue("[name=bio]"), "Not saved yet");
await browser.close();
console.log(JSON.stringify(complaints));
