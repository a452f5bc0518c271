// A stranger writes in Chromium, is accepted, and the two chat. Prints {complaints} from axe.
import assert from "node:assert/strict";
import { complaints, inspect, job, launch } from "./tests/peers/common.mjs";

const browser = await launch();

async function open(url) {
  const page = await (await browser.newContext({ reducedMotion: "reduce" })).newPage();
  page.setDefaultTimeout(200_000);
  page.on("pageerror", (error) => complaints.push(error.message));
  await page.goto(url);
  return Object.assign(page, { go: (path) => page.goto(new URL(path, url).href) });
}
const shows = (page, text) => page.getByText(text).first().waitFor();
const press = (page, name) => page.getByRole("button", { name, exact: true }).first().click();

async function write(page, text) {
  await page.locator("#attach").waitFor();
  await page.fill("#message", text);
  await page.press("#message", "Enter");
}
const bubble = (page, text) => page.locator(".bubble", { hasText: text });

const [ada, bea] = [await open(job.ada), await open(job.bea)];
for (const page of [ada, bea]) {
  await page.getByRole("link", { name: "Messages" }).click();
  await shows(page, "you learn each other's IP address");
  await press(page, "Got it");
}
await bea.getByRole("link", { name: "New message" }).click();
await bea.fill("#whom", job.invite);
await press(bea, "Continue");
const markup = "<img src=x onerror=alert(1)> **hi**";
await write(bea, markup);
await bubble(bea, markup).waitFor();

await shows(ada, "Message requests");
await ada.locator("#messages .badge").waitFor();
await inspect(ada, "requests");
await ada.locator(".contact", { hasText: "Bea" }).click();
await bubble(ada, markup).waitFor();
await shows(bea, "Waiting for them to accept");
await inspect(ada, "request");
await press(ada, "Accept");
await bea.getByRole("img", { name: "Delivered" }).waitFor();
for (const page of [ada, bea]) await page.locator(".online").waitFor();

await ada.fill("#message", "W");
await shows(bea, "Typing…");
await write(ada, "Welcome");
await bubble(bea, "Welcome").waitFor();
await bea.getByText("Typing…").waitFor({ state: "hidden" });
await write(ada, "ü".repeat(4001));
await shows(ada, "This message is too long");
assert.equal((await ada.inputValue("#message")).length, 4001);
await inspect(bea, "conversation");

await bea.go("/messages");
await write(ada, "Lemon pie? See https://example.org/?a=1&b=2. javascript:alert(1)");
await bea.locator(".contact .badge", { hasText: "1" }).waitFor();
await bea.fill("#q", "WELCOME");
await bea.press("#q", "Enter");
await bea.waitForURL(/q=/);
await bea.locator(".contact", { hasText: "Welcome" }).click();
await bubble(bea, "Lemon pie?").waitFor();
assert.deepEqual(await bea.locator(".bubble a").evaluateAll((all) => all.map((link) => link.href)), ["https://example.org/?a=1&b=2"]);
assert.equal(await bea.locator("#messages .badge").count(), 0);
ada.once("dialog", (dialog) => dialog.accept());
await bubble(ada, "Welcome").getByRole("button").click();
await press(ada, "Delete from this device");
await bubble(ada, "Welcome").waitFor({ state: "detached" });

await browser.close();
console.log(JSON.stringify({ complaints }));
