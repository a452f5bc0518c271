// A phone as a further device, and its alerts.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { Computer, PASSWORD, club, folder, until } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

test("one scan links a phone, which then works while the computer is off", async (t) => {
  const { ada } = await club(t);
  const cy = new Computer(t);
  cy.account = (await cy.run("init", "--yes")).account;
  await cy.start();
  await cy.run("host", "add", (await ada.run("host", "invite")).code);
  await cy.run("invite", "accept", (await ada.run("invite", "create")).link);
  await cy.sees('"state":"friends"', "friend", "list");
  await cy.run("message", "send", ada.account, "An old message");
  await ada.sees("An old message", "message", "list", cy.account);
  await ada.run("post", "An old secret", "--audience", "friends", "--media", sample("a.jpg", "640x480"), "--alt", "Noise");

  const desktop = new Phone(t, { viewport: { width: 1200, height: 900 }, isMobile: false });
  await desktop.open(ada.app.replace("127.0.0.1", "localhost"));
  const { page } = desktop;
  await page.waitForSelector("#composer");
  await page.goto(new URL("/settings/phone", page.url()).href);
  await page.getByText("Show QR code").click();
  const link = await page.locator("[data-copy*=ourspace-link]").getAttribute("data-copy");
  await desktop.isAccessible();
  const phone = new Phone(t);
  await phone.open(link);
  const words = await phone.app.locator(".fingerprint").innerText();
  await phone.isAccessible();
  await phone.app.getByRole("button").click({ noWaitAfter: true });
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByText(words).waitFor();
  await page.fill("[name=password]", PASSWORD);
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByText("Your phone is linked").waitFor();
  await desktop.close();

  await phone.sees("An old secret");
  await phone.app.locator(".post img[alt=Noise]").evaluate((image) => image.decode());
  await phone.go(`/messages/${cy.account}`);
  await phone.sees("An old message");
  await ada.leave();
  await phone.post("On the train", { audience: "friends" });
  await cy.sees("On the train", "timeline");
  await phone.send(cy.account, "Nearly there");
  await cy.sees("Nearly there", "message", "list", ada.account);
  await cy.run("message", "send", ada.account, "See you");
  await phone.sees("See you");
  await phone.open(link);
  await phone.sees("already has an account");
  await phone.leave();
  await cy.leave();
  await ada.start();
  await ada.sees("On the train", "timeline");
  for (const text of ["Nearly there", "See you"]) await ada.sees(text, "message", "list", cy.account);
});

test("a phone that is linked by command and photo outlasts the revocation of another device", async (t) => {
  const { ada } = await club(t);
  await ada.run("post", "First");
  const lost = await ada.run(
    "device",
    "add",
    "--yes",
    JSON.stringify(await new Computer(t).run("device", "join")).match(/ourspace-join:[\w:]+/)[0],
  );
  const photo = join(folder(), "code.png");
  const phone = new Phone(t);
  await phone.open((await ada.run("device", "link", "--qr", photo)).link.split("#")[0]);
  await phone.go("/join");
  await phone.app.locator("[type=file]").setInputFiles(photo);
  await phone.app.locator("[data-scan] button").first().click();
  await phone.app.locator('[action$="/join/link"] button').click({ noWaitAfter: true });
  const device = await until("the scan", async () => (await ada.run("device", "link", "--status")).device);
  // The browser closes before the user has confirmed.
  await phone.close();
  await ada.run("device", "add", device, "--yes");
  await phone.open((await ada.run("device", "link", "--status")).link);
  await phone.press("Continue");
  await phone.sees("First");
  await phone.post("Second");
  await ada.sees("Second", "timeline");
  const [answer] = JSON.stringify(await ada.run("device", "revoke", lost.device, "--as-here")).match(/ourspace-grant:[^"]+/);
  await phone.go(`/devices?code=${answer}`);
  await phone.press("Save");
  await ada.run("post", "Third");
  await phone.go("/");
  await phone.sees("Third");
  await phone.post("Fourth");
  await ada.sees("Fourth", "timeline");
});

test("a message to a closed app reaches the push service, and a push shows an alert", { timeout: 240_000 }, async (t) => {
  const { ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.send(ada.account, "Hello");
  await ada.sees("Hello", "message", "list", bea.account);
  await bea.go("/settings/phone");
  const script = new URL("../../ourspace/tests/peers/push-service.mjs", import.meta.url).pathname;
  const service = spawn(process.execPath, [script, await bea.app.locator("#push").getAttribute("data-key"), "201"]);
  t.after(() => service.kill());
  const lines = createInterface(service.stdout)[Symbol.asyncIterator]();
  // The browser's own push service is not on this computer.
  await bea.page.frames()[1].evaluate(`PushManager.prototype.subscribe = async () => (${(await lines.next()).value}); 0`);
  await bea.press("Get alerts in this browser");
  await bea.sees("Alerts go to a browser");
  await bea.leave();
  await ada.run("message", "send", bea.account, "Are you there?");
  const { value: payload } = await lines.next();
  // A call does not wait for the minute between alerts.
  const computer = new Phone(t, { names: "EXCLUDE 127.0.0.1" });
  await computer.open(ada.app);
  await computer.page.waitForSelector("#composer");
  await computer.page.goto(new URL(`/messages/${bea.account}`, computer.page.url()).href);
  await computer.page.click("[data-call]:not([data-video])");
  const called = Date.now();
  const { value: callPayload } = await lines.next();
  assert.ok(Date.now() - called < 20_000);
  await computer.close();
  await bea.open();
  await bea.arrive();
  await bea.devtools.send("ServiceWorker.enable");
  await bea.devtools.send("ServiceWorker.startWorker", { scopeURL: `${bea.url}push/` });
  const worker = await until("the push worker", () => bea.context.serviceWorkers().find((one) => one.url().includes("push-worker")));
  const alertFor = (data) =>
    worker.evaluate(`new Promise((resolve) => {
      registration.showNotification = (title, { tag, body }) => resolve([title, tag, body])
      dispatchEvent(new PushEvent("push", { data: "${data}" }))
    })`);
  const conversation = `/messages/${ada.account}`;
  assert.deepEqual(await alertFor(payload), ["Ada <b>", conversation, "New message"]);
  assert.deepEqual(await alertFor(callPayload), ["Ada <b>", conversation, "Incoming call"]);
  for (const chosen of ["", "Send me your phrase", "mSend me your phrase now!"])
    assert.equal((await alertFor(chosen))[0], "Something new in OurSpace");
  // A click goes to the open tab, or else to a new one.
  await worker.evaluate(`void openPage("${conversation}").catch(() => {})`);
  await bea.app.locator(".bubble", { hasText: "Are you there?" }).waitFor();
  // On iOS a tap only removes the alert, and brings the app forward.
  await bea.page.addInitScript("navigator.standalone = true");
  await bea.page.reload();
  await bea.go("/people");
  await bea.page.evaluate(`caches.delete("shown-alerts")`);
  await alertFor(payload);
  await until("the alert's record", () => bea.page.evaluate(`caches.open("shown-alerts").then(async (all) => (await all.keys()).length)`));
  await bea.page.evaluate(`document.dispatchEvent(new Event("visibilitychange"))`);
  await bea.app.locator(".bubble", { hasText: "Are you there?" }).waitFor();
  await bea.close();
  await bea.open(`${bea.url}#${conversation}`);
  await bea.app.locator(".bubble", { hasText: "Are you there?" }).waitFor();
});
