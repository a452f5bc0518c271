// What a phone's browser does to a tab, and how the app starts again.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { club, staticHost } from "./native.mjs";
import { Phone } from "./phone.mjs";

// A headless browser shows every tab.
const setHidden = (page, hidden) =>
  page.evaluate((hidden) => {
    for (const [name, value] of Object.entries({ hidden, visibilityState: hidden ? "hidden" : "visible" }))
      Object.defineProperty(document, name, { value, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  }, hidden);

// Android freezes a tab, and tells it first. iOS only stops running it.
const PAUSES = {
  async frozen({ page, devtools }) {
    // Playwright's own session keeps the page visible, and Chromium then ignores the request to freeze it.
    const session = page._connection.toImpl(page).delegate._mainFrameSession._client;
    await Promise.all([
      page.evaluate('new Promise((resolve) => document.addEventListener("freeze", () => resolve()))'),
      page.evaluate("0").then(async () => {
        await session.send("Emulation.setFocusEmulationEnabled", { enabled: false });
        await devtools.send("Page.setWebLifecycleState", { state: "frozen" });
      }),
    ]);
    return async () => {
      await devtools.send("Page.setWebLifecycleState", { state: "active" });
      await session.send("Emulation.setFocusEmulationEnabled", { enabled: true });
    };
  },
  async suspended({ page, devtools }) {
    await setHidden(page, true);
    await sleep(1000);
    await devtools.send("Debugger.enable");
    await devtools.send("Debugger.pause");
    return async () => {
      await devtools.send("Debugger.disable");
      await page.getByText("open in another tab").waitFor();
      await setHidden(page, false);
    };
  },
};

for (const [name, pause] of Object.entries(PAUSES))
  test(`a new tab takes over from a ${name} one, which repeats nothing when it wakes`, async (t) => {
    const phone = await new Phone(t).create((await staticHost(t)).url);
    await phone.post("From the first tab");
    const first = phone.page;
    const wake = await pause(phone);
    await phone.launch();
    await phone.open();
    await phone.post("From the second tab");
    await wake();
    await first.frameLocator("iframe").getByText("From the second tab").waitFor();
    const { computer } = await phone.extract();
    assert.equal((await computer.run("verify")).valid, true);
    assert.equal((await computer.run("timeline")).length, 2);
  });

test("a hidden tab keeps receiving, and a frozen one comes back with what was typed", async (t) => {
  const { ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.send(ada.account, "Hello");
  await setHidden(bea.page, true);
  await ada.sees("Hello", "message", "list", bea.account);
  await ada.run("message", "send", bea.account, "In the background");
  await bea.sees("In the background");
  await setHidden(bea.page, false);
  await bea.app.locator("#message").fill("Half a thought");
  const wake = await PAUSES.frozen(bea);
  await ada.run("message", "send", bea.account, "While frozen");
  await wake();
  await bea.sees("While frozen");
  await bea.app.locator("#send .submit").click();
  await ada.sees("Half a thought", "message", "list", bea.account);
});

test("the last timeline shows before the node runs, without what was deleted", async (t) => {
  const { ada, invite } = await club(t);
  const regretted = await ada.run("post", "Regretted");
  await ada.run("post", "Kept");
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.hasPreview("Regretted");
  await bea.go(`/at/${ada.account}`);
  await ada.run("delete", regretted.id, "--yes");
  await bea.app.getByText("Regretted").waitFor({ state: "detached" });
  assert.doesNotMatch((await bea.preview()) ?? "", /Regretted/);
  await bea.hasPreview("Kept");
  await bea.close();
  await bea.launch();
  // The copy needs no script, and gives way to a message if that fails.
  await bea.page.addInitScript("delete Navigator.prototype.languages");
  await bea.open();
  await bea.app.locator("[data-stored]").getByText("Kept").waitFor();
  await bea.page.getByText("hasn't started").click();
  await bea.close();
  await bea.launch();
  await bea.page.addInitScript("globalThis.Worker = class { postMessage() {} }");
  await bea.open();
  await bea.app.locator("[data-stored]").getByText("Kept").waitFor();
  if (process.env.OURSPACE_SHOTS) await bea.page.screenshot({ path: `${process.env.OURSPACE_SHOTS}/preview-390.png` });
  // A node that never responds does not leave the user with a picture.
  await bea.page.getByRole("button", { name: "Try again" }).waitFor();
});

test("a conversation fits above a keyboard that covers the page", async (t) => {
  const { ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.send(ada.account, "Hello");
  await bea.page.evaluate(() => {
    Object.defineProperties(visualViewport, { height: { value: 330 }, offsetTop: { value: 100 } }).dispatchEvent(new Event("resize"));
  });
  const [header, field] = await Promise.all(["header.conversation", "#send"].map((part) => bea.app.locator(part).boundingBox()));
  assert.ok(header.y >= 100 && field.y + field.height <= 430, JSON.stringify([header, field]));
});
