// Signs in at the app's loopback address, and reports the cookies that a server on another port receives.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { job, launch, open } from "./tests/peers/common.mjs";

const cookies = [];
const other = createServer((request, response) => {
  if (request.url === "/") cookies.push(request.headers.cookie ?? null);
  response.end("other");
}).listen(0, "127.0.0.1");
await once(other, "listening");
const browser = await launch();
const arrives = (page, path) => page.waitForURL((url) => url.pathname === path && url.hostname.endsWith(".localhost"));

async function visitOther(page) {
  for (const host of ["127.0.0.1", "localhost"]) await page.goto(`http://${host}:${other.address().port}/`);
}

const linked = await open(browser, `${job.origin}/manifest.webmanifest`);
await linked.evaluate(() => localStorage.setItem("edit:/kept", "Half a thought"));
await linked.goto(`${job.origin}/enter/${job.code}`, { waitUntil: "commit" });
await linked.locator("#composer").waitFor();
const draft = await linked.evaluate(() => localStorage.getItem("edit:/kept"));
await visitOther(linked);
assert.deepEqual(cookies, [null, null]);
await linked.goto(`${job.origin}/devices`, { waitUntil: "commit" });
await arrives(linked, "/devices");
await linked.locator(".fingerprint").waitFor();

const typed = await open(browser, `${job.origin}/devices`);
await typed.locator("[name=password]").fill(job.password);
await typed.keyboard.press("Enter");
await arrives(typed, "/devices");
await typed.locator(".fingerprint").waitFor();
await visitOther(typed);

// A browser that cannot resolve the secret name stays where it is.
const older = await open(browser, "about:blank");
await older.route(/\.localhost:/, (route) => route.abort("namenotresolved"));
await older.goto(`${job.origin}/enter/${job.code}`, { waitUntil: "commit" });
await older.locator("#composer").waitFor();
assert.equal(older.url(), `${job.origin}/`);

await browser.close();
other.close();
console.log(JSON.stringify({ cookies, draft }));
