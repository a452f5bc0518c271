// Directions, input methods, pasting, mentions and dates, in the app and on a website.
import assert from "node:assert/strict";
import { complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const page = await open(browser, job.app, { timezoneId: "America/Los_Angeles", ignoreHTTPSErrors: true });
const visit = (path) => page.goto(new URL(path, job.app).href);

// Checks that the first of two words of a right-to-left line is to the right of the second.
async function readsRightToLeft(within, words, where = page) {
  const [first, second] = await where
    .locator(within, { hasText: words[0] })
    .first()
    .evaluate((element, words) => {
      const node = [...element.childNodes].find((one) => one.data?.includes(words[0]));
      return words.map((word) => {
        const range = new Range();
        range.setStart(node, node.data.indexOf(word));
        range.setEnd(node, node.data.indexOf(word) + word.length);
        return range.getBoundingClientRect().x;
      });
    }, words);
  assert.ok(first > second, `${within}: ${words}`);
}

// Pastes an image together with other types of data, and returns whether the app has taken it.
const paste = (field, types) =>
  page.locator(field).evaluate(async (field, types) => {
    const clipboardData = new DataTransfer();
    for (const [type, text] of Object.entries(types)) clipboardData.setData(type, text);
    const image = await new Promise((done) => document.createElement("canvas").toBlob(done));
    clipboardData.items.add(new File([image], "image.png", { type: "image/png" }));
    return !field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
  }, types);

async function pastesTextAsText(field) {
  assert.equal(await paste(field, { "text/plain": "Dear all", "text/html": "<p>Dear all</p>" }), false);
  assert.equal(await paste(field, { "text/plain": "https://a.example/b.png", "text/html": "<img src=b.png>" }), true);
}

await page.locator(".post", { hasText: "Party" }).getByText("Dec 31, 2025").waitFor();
await readsRightToLeft(".text p", ["בוקר", "אתמול"]);
assert.match(await page.locator(".text p", { hasText: "Below" }).textContent(), /\u200e\(Below/);
assert.equal(await page.locator(".text ul").evaluate((list) => getComputedStyle(list).direction), "rtl");
const sidebar = (await page.locator(".rail").boundingBox()).x;
await inspect(page, "two-directions");
const composer = "#composer textarea[name=text]";
await page.locator("#composer [data-add]").waitFor({ state: "attached" });
for (const [typed, name] of [
  ["@राहु", "राहुल शर्मा"],
  ["＠eric", "Éric Müller"],
  ["こんにちは@muller", "Éric Müller"],
]) {
  await page.fill(composer, typed);
  await page.locator("#composer [data-names] button", { hasText: name }).click();
}
const others = "https://a.example/@Éric Müller info@Éric Müller.org `@Éric Müller` @Éric Müller_2";
await page.fill(composer, `こんにちは@Éric Müllerさん ${others}`);
await page.press(composer, "Control+Enter");
await page.locator(".post", { hasText: "こんにちは" }).getByRole("link", { name: "Éric Müller" }).waitFor();
await page.locator(".post", { hasText: others.replaceAll("`", "") }).waitFor();
await pastesTextAsText(composer);

await visit(`/messages/${job.group}`);
await page.locator("#attach").waitFor();
assert.ok(Math.abs((await page.locator(".rail").boundingBox()).x - sidebar) < 1);
await readsRightToLeft(".bubble p", ["בוקר", "אתמול"]);
assert.match(await page.locator(".bubble p", { hasText: "Below" }).textContent(), /\u200e\(Below/);
await page.getByText("cannot show the picture").waitFor();
await inspect(page, "unplayable-video");
await page.locator(".bubble", { hasText: "Good morning" }).click({ button: "right" });
await page.click("#actions [value=reply]");
await visit("/");
await visit(`/messages/${job.group}`);
await page.locator("#context", { hasText: "Good morning" }).getByRole("button").click();
// Safari confirms a word with an Enter that comes after the composition.
await page.fill("#message", "明日は");
await page.locator("#message").evaluate((field) => {
  field.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", keyCode: 229, bubbles: true, cancelable: true }));
});
assert.equal(await page.inputValue("#message"), "明日は");
await page.fill("#message", "明日は@eric");
await page.locator("#mentions button").waitFor();
await page.press("#message", "Enter");
assert.equal(await page.inputValue("#message"), "明日は@Éric Müller ");
await page.setInputFiles("#files", job.video);
await page.press("#message", "Enter");
await page.locator("#said", { hasText: "Some browsers cannot play" }).waitFor();
await pastesTextAsText("#message");

// Bold ends with a second Ctrl+B, a new line or an image, and leaves no stray marks.
await visit("/articles/new");
await page.locator(".toolbar").waitFor();
for (const typed of ["", "", "one ", "two ", "three\n", "four "]) {
  await page.press("#blocks textarea", "Control+b");
  await page.keyboard.type(typed);
}
await paste("#blocks textarea", {});
await page.locator("#blocks figure").waitFor();
assert.equal((await page.locator("#blocks textarea").first().inputValue()).trim(), "**one** two **three**\n**four**");

await page.close();
const visitor = await open(browser, `${job.website}notes/`, { timezoneId: "America/Los_Angeles", ignoreHTTPSErrors: true });
await visitor.getByText("December 31, 2025").waitFor();
await readsRightToLeft(".prose p", ["בוקר", "אתמול"], visitor);
await readsRightToLeft(".prose p", ["سلام", "دوست"], visitor);
await visitor.goto(`${job.website}search/`);
await visitor.getByText("December 31, 2025").waitFor();
await visitor.goto(`${job.website}archives/`);
assert.deepEqual(await visitor.locator("h2").allTextContents(), ["2024"]);
await browser.close();
console.log(JSON.stringify(complaints));
