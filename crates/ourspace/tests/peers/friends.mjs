// Two people become friends in Chromium, and share a post with a photo, audio and video.
// Prints {complaints} from axe.
import assert from "node:assert/strict";
import { complaints, inspect, job, launch } from "./tests/peers/common.mjs";
import { waitForSwaps } from "./tests/peers/swapping.mjs";

const browser = await launch();

async function open(url) {
  const page = await (await browser.newContext({ reducedMotion: "reduce" })).newPage();
  page.setDefaultTimeout(60_000);
  waitForSwaps(page);
  page.on("pageerror", (error) => complaints.push(error.message));
  await page.goto(url);
  return Object.assign(page, { go: (path) => page.goto(new URL(path, url).href) });
}
const shows = (page, text) => page.getByText(text).first().waitFor();
const press = (page, name) => page.getByRole("button", { name, exact: true }).first().click();
const post = (page, text) => page.locator("article", { hasText: text }).first();

// Timelines announce new posts rather than show them, so this loads the page until it has the text.
async function arrives(page, path, text) {
  const deadline = Date.now() + 60_000;
  do {
    assert(Date.now() < deadline, `${text} did not arrive`);
    await page.go(path);
  } while (!(await page.getByText(text).count()));
}

async function publish(page, audience, text) {
  if (audience) await page.selectOption("[name=audience]", audience);
  await page.fill("#text", text);
  await page.click("#composer .send .button");
  await post(page, text.split(" https:")[0]).waitFor();
}

// Two seconds of a moving picture.
async function record(page) {
  const bytes = await page.evaluate(async () => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 160, height: 90 });
    const [context, recorder] = [canvas.getContext("2d"), new MediaRecorder(canvas.captureStream(), { mimeType: "video/webm;codecs=vp8" })];
    recorder.start();
    for (let frame = 0; frame < 40; frame++) {
      context.fillStyle = `hsl(${frame * 9} 80% 50%)`;
      context.fillRect(0, 0, 160, 90);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    const { data } = await new Promise((resolve) => Object.assign(recorder, { ondataavailable: resolve }).stop());
    return [...new Uint8Array(await data.arrayBuffer())];
  });
  return { name: "a.webm", mimeType: "video/webm", buffer: Buffer.from(bytes) };
}

const seek = (player, to) =>
  player.evaluate(async (media, to) => {
    const next = (name) => new Promise((resolve, reject) => Object.assign(media, { [`on${name}`]: resolve, onerror: reject }));
    media.preload = "auto";
    media.load();
    await next("loadedmetadata");
    media.currentTime = to;
    await next("seeked");
    return media.currentTime;
  }, to);

const [ada, bea] = [await open(job.ada), await open(job.bea)];
await ada.go("/friends");
await bea.go("/people");
await bea.locator('a[href="/friends"]').first().click();
await bea.fill("#whom", job.invite);
await press(bea, "Add friend");
await shows(bea, "They haven't accepted yet");
await shows(ada, "Check the address before you accept");
await inspect(ada, "request");
await press(ada, "Accept");
await bea.locator("[data-part=friends]").getByText("Ada").waitFor();

await ada.fill("#group", "Family");
await press(ada, "Create audience");
await ada.locator("summary", { hasText: "Family" }).click();
await ada.getByRole("checkbox", { name: /Bea/ }).check();
await press(ada, "Save");
await shows(ada, "Members: 1");
await inspect(ada, "list");

// A link is not fetched before the user asks for its preview or posts it publicly.
await ada.go("/");
const fetched = [];
ada.on("request", (request) => request.url().endsWith("/card") && fetched.push(new URLSearchParams(request.postData()).get("url")));
await ada.selectOption("[name=audience]", "public");
await Promise.all([ada.waitForResponse("**/write/link"), ada.fill("#text", "https://secret-page.invalid/ ")]);
await ada.selectOption("[name=audience]", "Family");
const video = await record(ada);
await ada.setInputFiles("[data-choose]", job.files);
await ada.setInputFiles("[data-choose]", video);
await ada.locator("[data-files] [name=alt]").nth(2).waitFor();
for (const alt of await ada.locator("[data-files] [name=alt]").all()) await alt.fill("Colors");
await publish(ada, null, "For the family");
await post(ada, "For the family").locator(".lock", { hasText: "Family" }).waitFor();
await inspect(ada, "composer");

await arrives(bea, "/", "For the family");
const shared = post(bea, "For the family");
await shared.locator(".lock", { hasText: "Some friends" }).waitFor();
assert.equal(await shared.locator('[action*=repost], [href*="quote="], [data-copy^="ourspace:"], [href^="/pay"]').count(), 0);
assert.equal(await shared.locator("img[alt=Colors]").evaluate((image) => image.decode().then(() => image.naturalWidth > 0)), true);
assert.deepEqual([await seek(shared.locator("audio"), 10), await seek(shared.locator("video"), 1)], [10, 1]);
await shared.locator('[action="/do/like"] button').click();
await shared.locator('[action="/do/unlike"]').waitFor();
const thread = await shared.locator("a.when").first().getAttribute("href");
await bea.go(thread);
await shows(bea, "Everyone who can read this post can read your reply");
await publish(bea, null, "Lovely");
await inspect(bea, "thread");
await arrives(ada, "/alerts", "Lovely");
await post(ada, "Lovely").locator(".lock").waitFor();
await inspect(ada, "notifications");
await arrives(bea, "/search?q=family", "For the family");

// A public follow keeps the feed arriving at once after the removal.
await bea.go(thread.slice(0, thread.lastIndexOf("/")));
await press(bea, "Follow publicly");
await ada.go("/friends");
await ada.getByText("Manage").click();
ada.once("dialog", (dialog) => dialog.accept());
await press(ada, "Remove friend");
await shows(ada, "You haven't added any friends yet");
await ada.go("/");
assert.equal(await ada.inputValue("[name=audience]"), "public");

// The audience that a browser stored under 0.5.0 becomes the default, and one public post does not change that.
await ada.evaluate(() => localStorage.setItem("audience", "Family"));
await ada.go("/");
await ada.waitForFunction(() => !localStorage.getItem("audience"));
await ada.go("/");
await publish(ada, null, "After the removal");
await post(ada, "After the removal").locator(".lock").waitFor();
await publish(ada, "public", "In public https://public-page.invalid/ today");
assert.deepEqual(fetched, ["https://public-page.invalid/"]);
await ada.waitForFunction(() => document.querySelector("[name=audience]").value === "friends");
assert.equal(await post(ada, "In public").locator(".lock").count(), 0);
await arrives(bea, "/", "In public");

// Undo merges the post with the next draft, which must not become public.
await publish(ada, "public", "A typo");
await ada.selectOption("[name=audience]", "friends");
await ada.fill("#text", "A secret");
await press(ada, "Undo");
await ada.waitForFunction(() => document.querySelector("#text")?.value === "A typo\n\nA secret");
assert.equal(await ada.inputValue("[name=audience]"), "friends");

await browser.close();
console.log(JSON.stringify({ complaints }));
