// An account that was made in the browser app of the last release, which the service worker then replaces with this version.
import assert from "node:assert/strict";
import { test } from "node:test";
import { BUNDLE, club, staticHost, until } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

test("it opens whole in this version, and its new backups can be restored", async (t) => {
  const host = Object.assign(await staticHost(t), { bundle: process.env.OURSPACE_RELEASED_WEBAPP });
  const { ada, invite } = await club(t, host.url);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  await bea.post("An old photo", { file: sample("a.jpg", "640x480"), audience: "friends" });
  await bea.send(ada.account, "An old message");
  await ada.run("message", "send", bea.account, "An old answer");
  await bea.sees("An old answer");
  const phrase = await bea.writePhrases();
  // This version's mirror takes the phone's backup only after the upgrade.
  await ada.sees("An old photo", "timeline");
  const version = () => bea.page.evaluate(async () => (await caches.keys()).filter((name) => name.startsWith("ourspace ")));
  const old = await version();

  host.bundle = BUNDLE;
  await bea.page.reload();
  await until("the download", () => bea.page.evaluate(async () => Boolean((await navigator.serviceWorker.ready).waiting)));
  await bea.page.reload();
  await until("the new version", async () => !(await version().catch(() => old)).includes(old[0]));

  async function hasEverything(...messages) {
    await bea.go("/");
    await bea.sees("An old photo");
    await bea.app.locator(".post img[alt=Noise]").evaluate((image) => image.decode());
    await bea.go(`/messages/${ada.account}`);
    for (const text of ["An old message", "An old answer", ...messages]) await bea.sees(text);
  }
  await hasEverything();
  await bea.post("Still friends", { audience: "friends" });
  await ada.sees("Still friends", "timeline");
  await bea.send(ada.account, "A new message");
  await ada.sees("A new message", "message", "list", bea.account);
  await bea.sent();
  assert.deepEqual(bea.errors, []);
  await ada.stop();
  await bea.wipeAndRestore(phrase, { asksMode: true });
  await hasEverything("A new message");
});
