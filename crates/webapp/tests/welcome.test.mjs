// A newcomer's first minutes.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { club, folder, staticHost, until } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

test("an invitation leads to a greeting, a photo and a post for friends, and only then to the phrase", async (t) => {
  const { ada, invite } = await club(t);
  await ada.run("profile", "--name", "Ada", "--avatar", sample("a.jpg", "640x480"));
  await ada.run("post", "Rehearsal is on Friday at seven.");
  await ada.run("host", "wait");
  const bea = new Phone(t);
  await bea.launch();
  await bea.page.addInitScript("navigator.share = async (data) => (top.shared = data)");
  await bea.open(await invite());
  await bea.page.locator("#face img").waitFor();
  await bea.page.fill("[name=name]", "Bea Okafor");
  await bea.inspect("invited");
  await bea.page.click("[data-text=join]");
  await bea.sees(/You and .*Ada.* are now friends/);
  await bea.arrive();
  await bea.sees("home screen");
  await bea.inspect("welcome");
  await bea.app.locator("[data-submit]").setInputFiles(sample("a.jpg", "4000x3000"));
  await bea.app.locator('#first-steps img[src*="/media/"]').waitFor();
  await bea.app.locator("#push button").click();
  await bea.sees("The browser refused");
  assert.equal(await bea.app.getByText("Say hello").getAttribute("href"), `/_/messages/${ada.account}`);

  await bea.sent();
  assert.equal(await bea.app.locator(".hint:visible").count(), 0);
  assert.deepEqual((await bea.app.locator(".rail").innerText()).match(/[a-z]+/gi), [
    "Timeline",
    "Notifications",
    "Messages",
    "People",
    "More",
  ]);
  await bea.inspect("timeline");
  assert.equal(await bea.app.locator("[name=audience]").inputValue(), "friends");
  await bea.app.locator("#text").fill("Hello");
  await bea.app.locator("[name=audience]").selectOption("public");
  await bea.sees("Anyone on the web");
  await bea.post("Hello", { audience: "friends" });
  await bea.sent();
  await bea.app.getByText("Waiting to be sent").waitFor({ state: "detached" });
  await bea.sees("Save your recovery phrase");
  await bea.app.locator(".rail summary").click();
  await bea.inspect("menu");

  await bea.send(ada.account, "Hello Ada");
  await ada.run("message", "send", bea.account, "Good to have you here");
  await bea.sees("Good to have you here");
  assert.ok(await bea.app.locator(".rail").isHidden());
  await bea.inspect("conversation");
  for (const path of ["messages", "alerts", "people", "friends", "feeds", "search", `at/${ada.account}`, "settings", "invite"]) {
    await bea.go(`/${path}`);
    await bea.inspect(path.split("/")[0]);
    assert.doesNotMatch(await bea.app.locator("main").innerText(), /\b(tox|feed|node)\b/i);
  }
  await bea.sees("Your mirror keeps this link");
  await bea.page.frames()[1].waitForLoadState();
  await bea.press("Share");
  assert.match(JSON.stringify(await bea.page.evaluate("shared")), /\/join#\w{26}/);
  assert.deepEqual(bea.errors, []);
});

test("the recovery phrase is saved as a file, and the successor phrase later", async (t) => {
  const phone = await new Phone(t).create((await staticHost(t)).url);
  await phone.go("/phrases");
  await phone.press("Show my recovery phrase");
  await phone.app.locator(".words").waitFor();
  await phone.inspect("phrase");
  const file = await phone.download(phone.app.getByText("Save as a file"));
  const [recovery] = readFileSync(file, "utf8").split("\n");
  await phone.press("I've saved it");
  await phone.app.locator("[name=password]").fill(`${"abandon ".repeat(11)}about`);
  await phone.inspect("phrase-check");
  await phone.press("Continue");
  await phone.sees("isn't the same phrase");
  await phone.app.locator("[type=file]").setInputFiles(file);
  await until("the file", async () => (await phone.app.locator("[name=password]").inputValue()) === recovery);
  await phone.press("Continue");
  await phone.sees("This browser may delete");
  await phone.inspect("recovery");
  await phone.kill();

  await phone.open();
  await phone.go("/phrases");
  await phone.app.locator("[name=unlock]").fill(recovery);
  await phone.press("Show my successor phrase");
  const successor = await phone.app.locator("[data-copy]").getAttribute("data-copy");
  assert.notEqual(successor, recovery);
  await phone.press("I've saved it");
  await phone.app.locator("[name=password]").fill(successor.toUpperCase());
  await phone.press("Continue");
  await phone.app.locator("#backup").waitFor();
  assert.equal(await phone.app.locator("#successor").count(), 0);
});

test("the phrase's file fills in a restore", async (t) => {
  const { mirror, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.post("Mine");
  await bea.go("/phrases");
  await bea.press("Show my recovery phrase");
  await bea.app.locator(".words").waitFor();
  await bea.page.frames()[1].waitForLoadState();
  const file = await bea.download(bea.app.getByText("Save as a file"));
  await bea.leave();
  const next = new Phone(t);
  await next.open(bea.url);
  await next.go("/return/mirror");
  await mirror.stop();
  await next.app.locator("[name=list]").fill(readFileSync(file, "utf8"));
  await next.press("Continue");
  await next.sees("Can't reach a mirror with this name");
  await mirror.start();
  await next.press("Continue");
  await next.sees("Mine");
});

test("a restore replaces the account that a failed join or the phrase alone has left, and no other", async (t) => {
  const link = await (await club(t)).invite();
  const bea = await new Phone(t).join(link, "Bea");
  await bea.post("Mine");
  const phrase = await bea.writePhrases();
  await bea.go("/return");
  await bea.sees("use another browser");
  assert.equal(await bea.app.locator("#erase").count(), 0);
  await bea.app.getByText("Keep this account").click();
  await bea.arrive();
  await bea.leave();

  const next = new Phone(t);
  await next.answer(link, "Bea");
  await next.page.getByText("has been used").waitFor();
  await next.close();
  await next.open(link);
  // The unfinished join is tried again first.
  await next.page.getByText("has been used").waitFor();
  await next.page.getByRole("button", { name: "I have an account" }).click();
  await next.sees("already has an account");
  await next.inspect("start-over");
  await next.press("Erase and restore");
  await next.app.getByText("Continue without a mirror").click();
  await next.inspect("return");
  await next.app.locator('[action$="/return/words"] [name=list]').fill(phrase);
  await next.app.locator('[action$="/return/words"] button').click();
  await next.sees("Looking for your posts");
  await next.app.getByText("Restore from your mirror").click();
  await next.press("Erase and restore");
  await next.app.getByText("Restore from your mirror").click();
  await next.app.locator("[name=list]").fill(phrase);
  await next.app.locator("[name=mirror]").fill(bea.mirrorName);
  await next.press("Continue");
  await next.sees("Mine");
  assert.equal((await next.arrive()).account, bea.account);
  await next.go("/settings/recovery");
  await next.app.locator("#phrase", { hasText: bea.mirrorName }).waitFor();
});

test("the first screen takes a pasted or a scanned invitation", async (t) => {
  const { invite } = await club(t);
  const photo = join(folder(), "code.png");
  const link = await invite("--qr", photo);
  const bea = new Phone(t);
  const start = async () => {
    await bea.close();
    await bea.open(link.split("#")[0]);
    await bea.app.locator("#link").waitFor();
  };
  await bea.open(link.slice(0, -25));
  await bea.page.getByText("is incomplete").waitFor();
  await start();
  await bea.inspect("first-screen");
  for (const [text, result] of [
    [link.slice(0, 100), () => bea.sees("incomplete or damaged")],
    [`Join us: ${link} See you!`, () => bea.page.getByText("invites you").waitFor()],
  ]) {
    await bea.app.locator("#link").fill(text);
    await bea.press("Continue");
    await result();
  }
  await start();
  await bea.app.locator("[data-scan] [type=file]").setInputFiles(photo);
  await bea.app.locator("[data-scan] button").first().click();
  await bea.page.fill("[name=name]", "Bea");
  await bea.page.click("[data-text=join]");
  await bea.sees("are now friends");
});

test("the manifest that an iPhone reads keeps the invitation", async (t) => {
  const link = await (await club(t)).invite();
  // WebKit ignores what a script does to the manifest's link.
  const phone = new Phone(t, { javaScriptEnabled: false });
  await phone.open(link);
  assert.equal((await phone.devtools.send("Page.getAppManifest")).manifest.startUrl, link);
});

test("a HEIC photo that the browser cannot decode is explained, and the text stays", async (t) => {
  const { ada, invite } = await club(t);
  const photo = join(folder(), "a.heic");
  execFileSync("heif-enc", [sample("a.jpg", "64x64"), "-o", photo]);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.app.locator("#text").fill("Kept");
  await bea.app.locator("[data-choose]").setInputFiles(photo);
  await bea.sees("Use a screenshot");
  assert.equal(await bea.app.locator("#text").inputValue(), "Kept");
  await bea.go(`/messages/${ada.account}`);
  await bea.app.locator("#files").setInputFiles(photo);
  await bea.app.locator("#send .submit").click();
  await bea.sees("Use a screenshot");
  await bea.go("/settings");
  await bea.app.locator("[name=file]").setInputFiles(photo);
  await bea.sees("Use a screenshot");
});
