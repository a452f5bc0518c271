// A phone whose mirror, which also served its app, has stopped for good.
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { test } from "node:test";
import { Computer, club } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

// Bea has posted and written to Ada, who has since moved to a new mirror and made a new invitation.
async function stranded(t) {
  const { mirror: old, ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  await bea.send(ada.account, "Before the end");
  await bea.sees("✓✓");
  await bea.sent();
  await old.stop();
  const { mirror, ada: other } = await club(t);
  await other.stop();
  await ada.run("host", "move", (await mirror.run("host", "pair")).code);
  await bea.post("Only on this phone", { file: sample("a.jpg", "640x480"), audience: "friends" });
  await bea.sees("Can't reach your mirror");
  return { ada, bea, mirror, old, link: await invite() };
}

async function takeOffer(phone, mirror) {
  await phone.sees("Whoever runs it learns");
  await phone.inspect("offer");
  await phone.app.locator("[data-part=offer] button", { hasText: mirror.url.host }).click();
  await phone.sees("Keep this name with your recovery phrase");
}

test("after a day it says how to move, and a pasted invitation replaces the mirror", async (t) => {
  const { ada, bea, mirror, old, link } = await stranded(t);
  await bea.go("/settings/recovery");
  await bea.sees("Not up to date");
  await bea.go("/invite");
  await bea.sees("these links may not work");
  const later = new Phone(t, bea.options);
  await bea.close();
  cpSync(bea.profile, later.profile, { recursive: true });
  await later.open(bea.url);
  await later.arrive();
  await later.shiftClock(25 * 3_600_000);
  await later.app.locator("[data-part=mirror][hidden]").waitFor({ state: "attached" });
  await later.go("/");
  await later.app.locator(".hint", { hasText: "for over a day" }).getByRole("link").click();
  await later.sees("Ask a friend on another mirror");
  await later.inspect("mirror-gone");
  await later.close();

  await bea.open();
  await bea.go("/settings/mirror");
  await bea.app.locator("#link").fill(link);
  await bea.press("Continue");
  await takeOffer(bea, mirror);
  await bea.sent();
  await ada.sees("Only on this phone", "timeline");
  await ada.run("message", "send", bea.account, "There you are");
  await bea.go(`/messages/${ada.account}`);
  await bea.sees("There you are");
  await bea.go("/invite");
  const invitation = await bea.app.locator("#copy-invitation").getAttribute("data-copy");
  assert.deepEqual(
    [old, mirror].map(({ url }) => invitation.includes(url.host)),
    [false, true],
  );
});

test("a backup file moves the account to another host's app, or to a computer", async (t) => {
  const { ada, bea, mirror, link } = await stranded(t);
  await bea.send(ada.account, "Never sent");
  await bea.go("/settings/mirror");
  await bea.sees("first save your recovery phrase");
  const phrase = await bea.writePhrases();
  const file = await bea.download(bea.app.getByText("Download backup"));
  assert.match(file, /ourspace-[\d-]+\.backup$/);
  const computer = new Computer(t);
  await computer.pipe(phrase, "restore", "--keep-old-device", "--mnemonic", "-", file);
  await computer.sees("Before the end", "message", "list", ada.account);

  await bea.open(link);
  await bea.page.getByText("I have an account", { exact: true }).click();
  await bea.app.getByText("Restore a backup file").click();
  const form = bea.app.locator('[action$="/return/file"]');
  await form.locator("[name=file]").setInputFiles(file);
  await form.locator("[name=list]").fill(phrase);
  await bea.inspect("restore");
  await form.locator("button").click();
  await takeOffer(bea, mirror);
  await bea.go("/");
  await bea.app.locator(".post img[alt=Noise]").evaluate((image) => image.decode());
  await bea.inspect("restored");
  assert.equal(await bea.app.locator("[name=audience]").inputValue(), "friends");
  await ada.sees("Only on this phone", "timeline");
  // A file can predate the removal of a friend, so the user confirms them.
  await bea.go("/friends");
  await bea.app.locator('[action$="/friends/confirm"] button').first().click();
  await bea.go("/");
  await bea.sees("still waiting here");
  await bea.go(`/messages/${ada.account}`);
  await bea.app.locator(".bubble", { hasText: "Never sent" }).getByText("Waiting").waitFor();
  await bea.go("/held");
  await bea.press("Send");
  await ada.sees("Never sent", "message", "list", bea.account);
  await bea.sent();
  await bea.send(ada.account, "From the new app");
  await bea.sees("Before the end");
  await ada.sees("From the new app", "message", "list", bea.account);
  await bea.post("Still friends", { audience: "friends" });
  await ada.sees("Still friends", "timeline");
});
