// Calls across NAT: between phones in Chromium and a computer in Firefox, directly and through coturn.
import assert from "node:assert/strict";
import { test } from "node:test";
import { firefoxAt, friends, hangUp, startCoturn } from "./lab.mjs";
import { until } from "./native.mjs";

test("behind symmetric NAT a call says that it needs a relay, and with coturn it works", async (t) => {
  const { mirror, ada, bea, cy, hosts } = await friends(t, "symmetric", "symmetric", "symmetric");
  await bea.call(cy.account);
  await cy.panel.press("answer");
  await cy.panel.says("Connecting");
  assert.equal(await cy.page.locator("#call-time").isVisible(), false);
  for (const { panel } of [bea, cy]) await panel.says("needs a mirror that relays calls");
  await bea.shoot("call-no-relay");
  for (const { panel } of [bea, cy]) await panel.press("close");

  await startCoturn(t, mirror);
  await cy.go("/");
  await bea.call(cy.account, "Video call");
  await cy.panel.says("Answer without video");
  await cy.shoot("call-ringing");
  assert.equal(await cy.panel.connections(), 1, "a connection before the answer could reveal an address");
  await cy.panel.press("answer-video");
  for (const { panel } of [bea, cy]) assert.ok((await panel.receives({ video: true })).isRelayed);
  await cy.shoot("call-video");
  await cy.page.setViewportSize({ width: 844, height: 390 });
  await cy.shoot("call-landscape");
  assert.ok(await cy.page.locator("#call").evaluate((panel) => panel.scrollHeight <= panel.clientHeight), "the buttons are cut off");
  await cy.page.setViewportSize({ width: 390, height: 844 });
  await cy.panel.press("mute");
  await bea.panel.says("Their microphone is muted");
  await cy.panel.press("mute");
  // The call outlasts other pages, and a new address.
  await cy.panel.press("shrink");
  await cy.go("/people");
  await cy.shoot("call-small");
  await cy.panel.press("shrink");
  await hosts[3].readdress();
  await bea.panel.says("Reconnecting");
  for (const { panel } of [bea, cy]) await panel.receives({ video: true });
  await hangUp(cy, bea);

  const computer = await firefoxAt(t, ada);
  await bea.call(ada.account, "Video call");
  await computer.panel.press("answer-video");
  for (const { panel } of [bea, computer]) assert.ok((await panel.receives({ video: true })).isRelayed);
  await hangUp(bea, computer);
  await bea.go(`/messages/${cy.account}`);
  assert.match((await bea.app.locator(".call-record").allInnerTexts()).join(), /^Interrupted call(?! · 0)[^,]*,Call · \d/);
  assert.deepEqual([bea.errors, cy.errors], [[], []]);
});

test("calls connect directly where NAT allows, and end clearly when they cannot go on", async (t) => {
  const { mirror, ada, bea, cy } = await friends(t, "restricted", "restricted", "cone");
  await startCoturn(t, mirror);
  const isDirect = async ({ panel }) => !(await panel.receives().then(() => panel.receives())).isRelayed;
  const computer = await firefoxAt(t, ada);
  await computer.page.goto(new URL(`/messages/${bea.account}`, computer.page.url()).href);
  await computer.page.click("[data-call]:not([data-video])");
  await computer.panel.says("Calling");
  await bea.panel.press("answer");
  assert.ok((await isDirect(bea)) && (await isDirect(computer)));
  await computer.panel.press("camera");
  await bea.panel.receives({ video: true });
  await hangUp(computer, bea);
  await computer.page.browser().close();

  // Someone in the middle has another certificate than the one whose fingerprint the message vouches for.
  await cy.page.evaluate("swapsFingerprint = true");
  await bea.call(cy.account);
  await cy.panel.press("answer");
  await cy.panel.says("Connecting");
  let packets = 0;
  const counting = setInterval(() => cy.panel.statistics().then((now) => (packets += now.packets), String), 200);
  await cy.panel.says("The call could not connect").finally(() => clearInterval(counting));
  assert.equal(packets, 0);
  await cy.page.evaluate("swapsFingerprint = false");
  await bea.panel.says("Interrupted call");
  for (const { panel } of [bea, cy]) await panel.press("close");

  // Without a microphone nothing rings.
  await cy.page.evaluate(() => (navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException("", "NotAllowedError"))));
  await cy.call(bea.account);
  await cy.panel.says("The microphone is not available");
  await cy.page.evaluate("delete navigator.mediaDevices.getUserMedia");
  await cy.panel.press("close");

  // Both call at once, and then one closes the app.
  for (const [phone, other] of [
    [bea, cy],
    [cy, bea],
  ]) {
    // The microphone's prompt holds each call back until the mirror carries no offers.
    await phone.page.evaluate(() => {
      const { mediaDevices } = navigator;
      mediaDevices.getUserMedia = async (wanted) => {
        delete mediaDevices.getUserMedia;
        await new Promise((resolve) => (globalThis.allow = resolve));
        return mediaDevices.getUserMedia(wanted);
      };
    });
    await phone.call(other.account);
    await until("the prompt", () => phone.page.evaluate("Boolean(globalThis.allow)"));
  }
  mirror.process.kill("SIGSTOP");
  const called = [bea, cy].map(({ page, panel }) => page.evaluate("allow()").then(() => panel.says("Calling")));
  await Promise.all(called).finally(() => mirror.process.kill("SIGCONT"));
  for (const { panel } of [bea, cy]) await panel.says("Keep this app open");
  assert.ok((await isDirect(bea)) && (await isDirect(cy)));
  await cy.kill();
  await bea.panel.says("Interrupted call");
  await bea.panel.press("close");

  // A caller that reloads hangs up once it has started again, and has a record.
  await cy.open();
  await cy.go(`/messages/${bea.account}`);
  await bea.call(cy.account);
  await cy.page.getByText("Incoming call").waitFor();
  await bea.page.reload();
  // Without the hang-up, it would ring for 20 seconds after the last renewal.
  await cy.page.getByText("Missed call").waitFor({ timeout: 11_000 });
  await bea.go(`/messages/${cy.account}`);
  await bea.app.locator(".call-record", { hasText: "Unanswered call" }).waitFor();
  await cy.kill();

  // An app that is opened while it is called rings, and one that is opened later shows the missed call.
  await bea.call(cy.account);
  await bea.panel.says("Calling");
  await cy.open();
  await cy.page.getByText("Incoming call").waitFor();
  await cy.kill();
  await bea.panel.press("hang-up");
  await bea.sent();
  await cy.open();
  await cy.go(`/messages/${bea.account}`);
  await cy.app.locator(".call-record", { hasText: "Missed call" }).nth(1).waitFor();

  await Promise.all([cy.close(), ada.stop(), mirror.stop()]);
  await bea.panel.press("close");
  await bea.page.reload();
  await bea.call(cy.account);
  await bea.panel.says("You are not connected");
  assert.deepEqual([bea.errors, cy.errors], [[], []]);
});
