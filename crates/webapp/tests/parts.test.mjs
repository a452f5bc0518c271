// The first download, and the parts of the bundle that follow it.
import assert from "node:assert/strict";
import { appendFileSync, cpSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { BUNDLE, club, folder, staticHost } from "./native.mjs";
import { LATE_FILES, Phone } from "./phone.mjs";

const FIRST_DOWNLOAD_BYTES = 3_500_000;

test("a newcomer chats after 3.5 MB, and a page that needs more waits for it", { timeout: 300_000 }, async (t) => {
  // Chromium caches nothing from a host whose certificate it does not trust.
  const host = Object.assign(await staticHost(t, { isPlain: true }), { withheld: LATE_FILES.filter((name) => name !== "es.bin") });
  // Withholding these late files too would take all six of the browser's connections.
  host.broken = ["icon-512.png", "push-worker.js"];
  const { ada, invite } = await club(t);
  const onHost = async (...flags) => `${host.url}#${(await invite(...flags)).split("#")[1]}`;
  const { id: group } = await ada.run("chat", "create", "Choir");
  const bea = new Phone(t, { locale: "es" });
  await bea.answer(await onHost("--group", group), "Bea");
  // If this hangs, joining needs a late function: run `cargo xtask webapp --profile`.
  await bea.arrive();
  await bea.send(group, "Hola");
  await ada.sees("Hola", "message", "list", group);
  t.diagnostic(`${host.sentBytes} bytes`);
  assert.ok(host.sentBytes <= FIRST_DOWNLOAD_BYTES);
  const cy = await new Phone(t).join(await onHost(), "Cy");
  await cy.send(ada.account, "Hello");
  await ada.sees("Hello", "message", "list", cy.account);

  const opened = bea.go("/help/phone");
  host.withheld = [];
  await opened;
  await bea.app.locator(".manual h1").waitFor();
  assert.deepEqual([bea.errors, cy.errors], [[], []]);
});

for (const flaw of ["breaks off", "is of another version"])
  test(`if a late part ${flaw}, the app says so, keeps what was typed, and recovers`, { timeout: 300_000 }, async (t) => {
    const host = await staticHost(t);
    if (flaw === "breaks off") host.broken = ["rest.bin"];
    else {
      cpSync(BUNDLE, (host.bundle = folder()), { recursive: true });
      appendFileSync(join(host.bundle, "rest.bin"), "x");
    }
    const { invite } = await club(t, host.url);
    const bea = await new Phone(t).join(await invite(), "Bea");
    await bea.app.locator("#text").fill("Half a post");
    await bea.page.evaluate(() => void (frames[0].location = "_/settings"));
    await bea.page.getByText("couldn't be downloaded").waitFor();
    Object.assign(host, { broken: [], bundle: BUNDLE });
    await bea.page.getByRole("button", { name: "Try again" }).click();
    await bea.hasWholeBundle();
    await bea.go("/settings");
    await bea.go("/");
    await bea.app.locator("[data-add]").waitFor({ state: "attached" });
    assert.equal(await bea.app.locator("#text").inputValue(), "Half a post");
  });
