// Wrong clocks, and mirrors that cannot be trusted.
import assert from "node:assert/strict";
import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Computer, club, folder, until } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

const DAY = 86_400_000;
const files = (path) =>
  readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map((one) => join(one.parentPath, one.name));

test("an expired invitation and a wrong clock are told apart before there is an account", async (t) => {
  const { ada, invite } = await club(t);
  const link = await invite();
  ada.shiftClock(-8);
  const bea = new Phone(t);
  await bea.open(await invite());
  await bea.page.getByText("has expired").waitFor();
  await bea.page.getByRole("button", { name: "I have an account" }).click();
  await bea.app.locator('[action$="/return/file"]').waitFor({ state: "attached" });
  await bea.page.addInitScript(`globalThis.trueNow = Date.now; if (top === self) Date.now = () => trueNow() + ${30 * DAY}`);
  await bea.open(link);
  await bea.page.getByText("clock is wrong").waitFor();
  await bea.isAccessible();
  await bea.shiftClock(0);
  await bea.page.getByText("Try again").click();
  await bea.page.fill("[name=name]", "Bea");
  await bea.page.click("[data-text=join]");
  await bea.leave();
});

test("nothing that is written with a wrong clock is lost", async (t) => {
  const { ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  await bea.sent();
  await bea.shiftClock(-DAY);
  await bea.app.locator("#text").fill("Yesterday");
  await bea.app.locator("#composer .send > .button").click();
  await bea.sees("clock is wrong");
  assert.equal(await bea.app.locator("#text").inputValue(), "Yesterday");
  await bea.shiftClock(DAY);
  await bea.post("Tomorrow");
  await bea.sees("Check the date and time");
  await bea.shiftClock(0);
  await bea.go("/settings/recovery");
  const repair = bea.app.locator("details:has([name=clock])");
  for (const control of ["summary", "[name=clock]", "button"]) await repair.locator(control).click();
  await ada.sees("Tomorrow", "timeline");
  await bea.post("Today");
  await ada.sees("Today", "timeline");
});

test("a year later, the phrase restores the backup, and renews the phone after a warning", async (t) => {
  const { mirror, ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  await bea.send(ada.account, "Last year");
  await bea.sees("✓✓");
  const phrase = await bea.writePhrases();
  await bea.sent();
  await Promise.all([mirror.stop(), ada.stop()]);
  await bea.shiftClock(340 * DAY);
  await bea.go("/");
  await bea.sees("expires soon");

  const computer = new Computer(t);
  for (const one of [mirror, ada, computer]) one.shiftClock(370);
  await bea.shiftClock(370 * DAY);
  await mirror.start();
  await computer.pipe(phrase, "restore", "--keep-old-device", "--mnemonic", "-", "--local", "--mirror", mirror.url.host);
  await computer.sees("Last year", "message", "list", ada.account);
  await bea.go("/");
  await bea.sees("has expired");
  await bea.go("/devices");
  await bea.app.locator("[value=renew]").first().click();
  await bea.app.locator("textarea[name=password]").fill(phrase);
  await bea.press("Continue");
  await bea.app.locator("[value=renew]:visible").first().waitFor();
  await bea.post("Still here", { audience: "friends" });
  await bea.sent();
  await ada.run("device", "renew");
  await ada.start();
  await ada.sees("Still here", "timeline");
  await ada.run("message", "send", bea.account, "Welcome back");
  await bea.go(`/messages/${ada.account}`);
  await bea.sees("Welcome back");
});

test("a mirror that goes back in time takes nothing from the phone, and gets it all again", async (t) => {
  const { mirror, ada, invite } = await club(t);
  await ada.run("post", "Old");
  const bea = await new Phone(t).join(await invite(), "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  await bea.sent();
  await mirror.stop();
  const earlier = folder();
  cpSync(mirror.home, earlier, { recursive: true });
  await mirror.start();
  await ada.run("post", "Withheld later");
  await bea.sees("Withheld later");
  await ada.stop();
  await bea.post("Forgotten by the mirror");
  await bea.send(ada.account, "Forgotten too");
  await bea.leave();
  await mirror.stop();
  rmSync(mirror.home, { recursive: true });
  cpSync(earlier, mirror.home, { recursive: true });
  await mirror.start();
  await bea.open();
  await mirror.sees(bea.account, "host");
  await ada.start();
  await ada.sees("Forgotten by the mirror", "timeline");
  await ada.sees("Forgotten too", "message", "list", bea.account);
  await bea.sent();
  await bea.sees("Withheld later");
});

test("an impostor at the address of the mirror gets nothing, and nothing is shown as sent", async (t) => {
  const { mirror, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.leave();
  await mirror.stop();
  const impostor = Object.assign(new Computer(t), { flags: mirror.flags });
  await impostor.run("init", "--mirror-only");
  await impostor.start();
  await bea.open();
  await bea.post("For the real one");
  await bea.sees("Can't reach your mirror");
  assert.ok(!JSON.stringify(await impostor.run("mirror")).includes(bea.account));
  await impostor.stop();
  await mirror.start();
  await bea.sent();
});

test("a photo or a backup that the mirror has altered is refused", async (t) => {
  const { mirror, ada, invite } = await club(t);
  await ada.run("post", "Altered", "--media", sample("a.jpg", "640x480"), "--alt", "Altered");
  await ada.run("host", "wait");
  await mirror.stop();
  const mark = Buffer.from("The mirror was here");
  function alter(paths) {
    assert.ok(paths.length);
    for (const path of paths) {
      const bytes = readFileSync(path);
      for (let at = 3000; at < bytes.length; at += 3000) mark.copy(bytes, at);
      writeFileSync(path, bytes);
    }
  }
  alter(files(join(mirror.home, "files")));
  await mirror.start();
  await ada.run("post", "Intact", "--media", sample("a.jpg", "600x400"), "--alt", "Intact");
  const link = await invite();
  await ada.leave();
  const bea = await new Phone(t).join(link, "Bea");
  await bea.app.locator('.post img[alt=Intact][src*="/media/"]').evaluate((image) => image.decode());
  const phrase = await bea.writePhrases();
  const backups = () => files(mirror.home).filter((path) => path.includes(bea.account));
  await until("the backup", () => backups().length);
  await bea.sent();
  assert.equal(await bea.app.locator('.post img[alt=Altered][src*="/media/"]').count(), 0);
  assert.ok(!(await bea.extract()).image.includes(mark));
  alter(backups());
  const next = new Phone(t);
  await next.open(bea.url);
  await next.go("/return/mirror");
  await next.app.locator("[name=list]").fill(phrase);
  await next.app.locator("[name=mirror]").fill(mirror.url.host);
  await next.press("Continue");
  await next.sees("not what your device signed");
});

test("an operator reads that the mirror is unreachable", async (t) => {
  const { mirror } = await club(t);
  const bea = new Phone(t);
  await bea.open((await mirror.run("host", "operator")).url);
  await bea.page.fill("[name=name]", "Bea");
  await bea.page.getByRole("button", { name: "Become the operator" }).click();
  await bea.sees("Create a group for your club");
  await mirror.stop();
  await bea.go("/operator");
  await bea.sees("Can't reach the mirror. Check your connection");
});
