// A phone pairs over HTTPS, posts a photo, uses its camera and is revoked. Prints the complaints.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { PHONE, complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const phone = (...words) => JSON.parse(execFileSync(job.program, ["--home", job.home, "--json", "phone", ...words]));
const browser = await launch("--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream");
const userAgent = "Mozilla/5.0 (Linux; Android 10; K) Chrome/140.0.0.0 Mobile Safari/537.36";
const page = await open(browser, job.link, { viewport: PHONE, hasTouch: true, ignoreHTTPSErrors: true, userAgent });
await page.reload();
await inspect(page, "pair");
await page.getByRole("button", { name: "Pair" }).tap();
await page.locator("[data-add]").waitFor();
await page.setInputFiles("[data-choose]", job.photo);
await page.fill("[name=alt]", "A lake");
await page.tap("#composer .send .button");
await page.locator('.post img[alt="A lake"]').evaluate((image) => image.decode());
const tracks = await page.evaluate(
  async () => (await navigator.mediaDevices.getUserMedia({ audio: true, video: true })).getTracks().length,
);
assert.equal(tracks, 2);

await page.tap(".rail summary");
await page.getByRole("link", { name: "Settings" }).tap();
await page.getByRole("link", { name: "Account", exact: true }).tap();
await page.getByRole("link", { name: "Phone", exact: true }).tap();
await page.getByRole("button", { name: "Show pairing code" }).tap();
const spare = await page.textContent(".pairing code.link");
await page.getByText("Chrome (Android) · This browser").waitFor();
await inspect(page, "pairing-code");

// A page without the app's scripts, so that only the node can close this socket.
const other = await page.context().newPage();
await other.goto(new URL("/api/v1", job.link).href);
await other.evaluate(
  () =>
    new Promise((opened, failed) => {
      window.socket = Object.assign(new WebSocket(`wss://${location.host}/api/v1/call/socket`), { onopen: opened, onerror: failed });
    }),
);
phone("revoke", phone().logins[0].id);
await page.getByRole("button", { name: "Sign in" }).waitFor();
await other.waitForFunction(() => window.socket.readyState === WebSocket.CLOSED);
await page.goto(spare);
await page.getByText("expired or was already used").waitFor();
await inspect(page, "sign-in");
await browser.close();
console.log(JSON.stringify(complaints));
