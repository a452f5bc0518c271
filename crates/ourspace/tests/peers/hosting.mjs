// Pairs a user with a mirror through both apps, and checks that the app can be installed and shows a push message.
import assert from "node:assert/strict";
import { createECDH } from "node:crypto";
import { mkdtempSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const mirror = await open(browser, job.mirror);
await mirror.getByRole("button", { name: "Create pairing code" }).click();
const code = await mirror.locator("code.link").textContent();
await inspect(mirror, "mirror-code");

const user = await open(browser, job.user);
const go = (path) => user.goto(new URL(path, job.user).href);
await go("/settings/mirror");
await user.fill("[name=code]", code);
await user.getByRole("button", { name: "Add a mirror" }).click();
await user.getByText("safe to turn off").waitFor();
await user.getByText("Last backup").waitFor();
await inspect(user, "mirror-settings");
await go("/");
await inspect(user, "mirror-timeline");

await mirror.goto(job.mirror);
await mirror.locator("summary", { hasText: "Settings" }).first().click();
await inspect(mirror, "mirror-users");
mirror.once("dialog", (dialog) => dialog.accept());
await mirror.getByRole("button", { name: "Remove" }).click();
await mirror.getByText("0 / 250").waitFor();
await user.fill("#text", "Still there?");
await user.click("#composer .send .button");
await user.getByText("no longer hosts").waitFor();
await browser.close();

// Chromium installs nothing from a private window.
const { chromium } = createRequire(join(job.modules, "x.js"))("playwright-core");
const profile = await chromium.launchPersistentContext(mkdtempSync(join(job.folder, "profile")), { executablePath: "/usr/bin/chromium" });
const page = await profile.newPage();
await page.goto(job.user);
const { installabilityErrors } = await (await profile.newCDPSession(page)).send("Page.getInstallabilityErrors");
complaints.push(...installabilityErrors);
// Subscribing would reach Google, so that one call is replaced. The service worker is real.
await profile.grantPermissions(["notifications"]);
const keys = { p256dh: createECDH("prime256v1").generateKeys("base64url"), auth: "A".repeat(22) };
await page.addInitScript((subscription) => (PushManager.prototype.subscribe = async () => subscription), {
  endpoint: `http://127.0.0.1:${new URL(job.mirror).port}/push`,
  keys,
});
await page.goto(new URL("/settings/phone", job.user).href);
await page.getByRole("button", { name: "Get alerts in this browser" }).click();
await page.getByText("The last alert failed").waitFor();
await inspect(page, "push");
const devtools = await profile.newCDPSession(page);
const [{ registrations }] = await Promise.all([
  new Promise((done) => devtools.on("ServiceWorker.workerRegistrationUpdated", (event) => event.registrations.length && done(event))),
  devtools.send("ServiceWorker.enable"),
]);
const [worker] = profile.serviceWorkers();
await worker.evaluate(
  () => void (globalThis.shown = new Promise((done) => (globalThis.registration.showNotification = async (title) => done(title)))),
);
await devtools.send("ServiceWorker.deliverPushMessage", {
  origin: new URL(job.user).origin,
  registrationId: registrations[0].registrationId,
  data: "Chosen by a mirror",
});
assert.equal(await worker.evaluate(() => globalThis.shown), "Something new in OurSpace");
await profile.close();
console.log(JSON.stringify({ complaints }));
