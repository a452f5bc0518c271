// Phones with a real mirror and a desktop node.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Computer, club, staticHost, until } from "./native.mjs";
import { Phone, require, sample } from "./phone.mjs";

test("an invitation leads to an account, a friend, posts and messages", async (t) => {
  const { mirror, ada, invite } = await club(t);
  await ada.run("post", "Welcome", "--media", sample("a.jpg", "640x480"), "--alt", "Noise");
  const link = await invite();
  const bea = new Phone(t);
  await bea.open(link);
  await bea.page.getByText(/Ada <b>.* invites you/).waitFor();
  await bea.page.getByText(/app.localhost.* get into your account/).waitFor();
  await bea.isAccessible();
  await bea.join(link, "Bea");
  await bea.app.locator(".post img[alt=Noise]").evaluate((image) => image.decode());
  await ada.sees('"state":"friends"', "friend", "list");
  await ada.run("post", "Only for friends", "--audience", "friends");
  await bea.sees("Only for friends");
  await bea.post("From my phone", { file: sample("a.jpg", "640x480"), audience: "friends" });
  await ada.sees("From my phone", "timeline");
  await bea.send(ada.account, "Hello Ada");
  await ada.sees("Hello Ada", "message", "list", bea.account);
  await ada.run("message", "send", bea.account, "Hello Bea");
  await bea.sees("Hello Bea");
  await ada.run("message", "send-file", bea.account, sample("boat.jpg", "320x240"));
  await bea.app.locator(".bubble .files img").evaluate((image) => image.decode());
  await bea.app.locator("#record").click();
  await bea.sees("0:01");
  await bea.app.locator("#send .submit").click();
  await ada.sees('"voice":true', "message", "list", bea.account);
  assert.equal(bea.page.url(), bea.url);

  await mirror.stop();
  await bea.post("Written offline");
  await bea.send(ada.account, "Queued");
  await bea.go("/");
  await bea.app.locator("[data-part=mirror].warning").waitFor();
  await bea.app.locator(".post", { hasText: "Written offline" }).getByText("Waiting to be sent").waitFor();
  await bea.go(`/messages/${ada.account}`);
  assert.equal(await bea.app.locator(".bubble", { hasText: "Queued" }).getByText("✓").count(), 0);
  await ada.stop();
  await mirror.start();
  await bea.app.locator(".bubble", { hasText: "Queued" }).getByText("✓").waitFor();
  await bea.leave();
  await ada.start();
  await ada.sees("Written offline", "timeline");
  await ada.sees("Queued", "message", "list", bea.account);
});

test("a used invitation and an unreachable mirror are explained, and a new invitation works", async (t) => {
  const { mirror, invite } = await club(t, (await staticHost(t)).url);
  const link = await invite();
  const second = await invite();
  await mirror.stop();
  const bea = new Phone(t);
  await bea.answer(link, "Bea");
  await bea.page.locator("#status").getByText(/reach/).waitFor();
  await mirror.start();
  await bea.page.getByText("Try again", { exact: true }).click();
  await bea.sent();
  await bea.close();
  const cy = new Phone(t);
  await cy.answer(link, "Cy");
  await cy.page.getByText("has been used").waitFor();
  await cy.page.getByText("Continue without").click();
  await cy.sees("you have no mirror");
  await cy.open(second);
  await cy.app.locator(".invited button").click();
  await cy.app.locator(".invited a.button").waitFor();
  await cy.sent();
});

test("a join that was interrupted continues when the app is opened again", async (t) => {
  const { mirror, invite } = await club(t, (await staticHost(t)).url);
  const link = await invite();
  await mirror.stop();
  const bea = new Phone(t);
  await bea.answer(link, "Bea");
  await bea.page.locator("#status").getByText(/reach/).waitFor();
  await bea.close();
  await mirror.start();
  await bea.open();
  await bea.sees("are now friends");
});

test("the link of one phone's Invite page brings another phone in", async (t) => {
  const { invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.sent();
  await bea.go("/invite");
  const cy = new Phone(t);
  await cy.answer(await bea.app.locator("#invitation code").innerText(), "Cy");
  await cy.sees("are now friends");
  await cy.post("Between phones", { audience: "friends" });
  await bea.go("/");
  await bea.sees("Between phones");
});

test("the long form of an invitation brings a phone in through the Follow page", async (t) => {
  const { ada } = await club(t);
  await ada.run("host", "wait");
  const bea = new Phone(t);
  await bea.open((await ada.run("invite", "create")).link);
  await bea.page.getByText("Open in the phone app").click();
  await bea.page.fill("[name=name]", "Bea");
  await bea.page.click("[data-text=join]");
  await bea.sees("are now friends");
});

test("two phones and a computer hold a group chat, with never two of them online", async (t) => {
  const { ada, invite } = await club(t);
  const links = [await invite(), await invite()];
  await ada.leave();
  const phones = [];
  for (const name of ["Bea", "Cy"]) {
    phones.push(await new Phone(t).join(links.pop(), name));
    await phones.at(-1).leave();
  }
  await ada.start();
  await until("both friends", async () => JSON.stringify(await ada.run("friend", "list")).match(/"state":"friends"/g)?.length === 2);
  const { id } = await ada.run("chat", "create", "Choir", ...phones.map((phone) => phone.account));
  await ada.leave();
  for (const phone of phones) {
    await phone.open();
    await phone.go("/messages");
    await phone.app.getByText("Choir").click();
    await phone.app.locator("[value=join]").click();
    await phone.app.locator("#message").waitFor();
    await phone.send(id, `Hello from ${phones.indexOf(phone)}`);
    await phone.leave();
  }
  await ada.start();
  for (const number of [0, 1]) await ada.sees(`Hello from ${number}`, "message", "list", id);
  await ada.run("message", "send", id, "See you on Friday");
  await ada.leave();
  for (const phone of [...phones, phones[0]]) {
    await phone.open();
    await phone.go(`/messages/${id}`);
    await phone.sees("See you on Friday");
    if (phone.hasReplied || phone === phones[1]) await phone.sees(`Reply ${1 - phones.indexOf(phone)}`);
    if (!phone.hasReplied) await phone.send(id, `Reply ${phones.indexOf(phone)}`);
    phone.hasReplied = true;
    await phone.leave();
  }
});

test("after the storage is wiped, the phrase restores the account there and on a computer", async (t) => {
  const { mirror, ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  await bea.post("A memory", { file: sample("a.jpg", "640x480"), audience: "friends" });
  await bea.send(ada.account, "A message");
  await bea.app.locator("#record").click();
  await bea.sees("0:01");
  await bea.app.locator("#send .submit").click();
  await ada.sees('"state":"complete"', "message", "list", bea.account);
  await ada.run("message", "send-file", bea.account, sample("boat.jpg", "1280x960"));
  await bea.app.locator(".bubble .files img").evaluate((image) => image.decode());
  const phrase = await bea.writePhrases();
  await bea.sent();
  await bea.go("/settings/mirror");
  await bea.app.getByText("Details").click();
  // Playwright declines the question.
  await bea.press("Stop using this mirror");
  await bea.send(ada.account, "The last one");
  await bea.sent();
  await bea.page.goto("about:blank");
  const computer = new Computer(t);
  await computer.pipe(phrase, "restore", "--keep-old-device", "--mnemonic", "-", "--local", "--mirror", mirror.url.host);
  assert.match(JSON.stringify(await computer.run("message", "list", ada.account)), /The last one/);
  await bea.wipeAndRestore(phrase);
  await bea.sees("A memory");
  await bea.app.locator(".post img[alt=Noise]").evaluate((image) => image.decode());
  await bea.go(`/messages/${ada.account}`);
  await bea.sees("A message");
  await bea.app.locator(".bubble .files img").evaluate((image) => image.decode());
  assert.ok(
    (await bea.app
      .locator("voice-note audio")
      .evaluate(async ({ src }) => (await new AudioContext().decodeAudioData(await (await fetch(src)).arrayBuffer())).duration)) > 0.5,
  );
  await bea.go("/settings");
  assert.doesNotMatch(await bea.app.locator("main").innerText(), /`ourspace/);
  await bea.post("Back again");
  await ada.sees("Back again", "timeline");
  await until("the friend list to be accepted", () =>
    bea.go("/friends").then(async () => !(await bea.app.getByText("Unconfirmed").count())),
  );
  await bea.post("Still friends", { audience: "friends" });
  await ada.sees("Still friends", "timeline");
  assert.ok(!(await bea.extract()).image.includes("kdfparams"));
});

test("a phone that is closed right after reading loses no message that was shown as delivered", async (t) => {
  const { ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  const phrase = await bea.writePhrases();
  await bea.sent();
  await bea.go(`/messages/${ada.account}`);
  const texts = ["First of three", "Second of three", "Third of three"];
  for (const text of texts) await ada.run("message", "send", bea.account, text);
  await until("the receipts", async () => (await ada.run("message", "list", bea.account)).every((one) => one.status === "delivered"));
  await bea.kill();
  await ada.stop();
  await bea.launch();
  await bea.wipeAndRestore(phrase);
  await bea.go(`/messages/${ada.account}`);
  for (const text of texts) await bea.sees(text);

  // One that it has only shown is either in the backup, or still with its sender.
  await ada.start();
  await ada.run("message", "send", bea.account, "Read in a hurry");
  await bea.sees("Read in a hurry");
  await bea.kill();
  await bea.launch();
  await bea.wipeAndRestore(phrase);
  await bea.go(`/messages/${ada.account}`);
  // The sender's status tells a lost message from a late one.
  await bea.sees("Read in a hurry").catch(async () => assert.fail(JSON.stringify(await ada.run("message", "list", bea.account))));
});

test("an invitation names its group, whose conversation goes on after a restore", async (t) => {
  const { ada, invite } = await club(t);
  const { id } = await ada.run("chat", "create", "Choir <i>");
  const link = await invite("--group", id);
  const bea = new Phone(t);
  await bea.open(link);
  await bea.page.getByText(/the group .*Choir <i>/).waitFor();
  await bea.join(link, "Bea");
  const phrase = await bea.writePhrases();
  await bea.send(id, "Before");
  await ada.sees("Before", "message", "list", id);
  await bea.sent();
  await bea.wipeAndRestore(phrase);
  // Only the revocation of the old device waits, and that goes by itself.
  await until("the revocation", () => bea.go("/held").then(() => bea.app.getByText("Nothing is waiting").count()));
  await bea.send(id, "After");
  await ada.sees("After", "message", "list", id);
  await ada.run("message", "send", id, "Welcome back");
  await bea.sees("Welcome back");
  await bea.sent();
});

test("a phone replaces a mirror that is gone, and follows a stranger there", async (t) => {
  const old = await club(t);
  const bea = await new Phone(t).join(await old.invite(), "Bea");
  await bea.post("Before the move");
  await Promise.all([old.mirror.stop(), old.ada.stop()]);
  const { ada, mirror } = await club(t);
  await ada.run("post", "Tea or coffee?", "--poll", "Tea", "--poll", "Coffee");
  await bea.go("/settings/mirror");
  await bea.app.locator("[name=code]").fill((await ada.run("host", "invite")).code);
  await bea.app.locator("[name=replace]").check();
  await bea.press("Add a mirror");
  await bea.sees(mirror.url.host);
  await bea.go(`/at/${ada.account}`);
  await bea.sees("Tea or coffee?");
  await bea.press("Follow");
  await bea.app.getByLabel("Coffee", { exact: true }).check();
  await bea.press("Vote");
  await bea.app.getByRole("button", { name: "Vote" }).waitFor({ state: "hidden" });
  await bea.leave();
  await ada.run("follow", bea.account);
  await ada.sees("Before the move", "timeline");
  await ada.sees('"votes":1', "timeline");
});

test("Firefox joins, posts and receives", async (t) => {
  const { ada, invite } = await club(t);
  const browser = await require("puppeteer-core").launch({
    browser: "firefox",
    executablePath: "/usr/bin/firefox-esr",
    acceptInsecureCerts: true,
  });
  t.after(() => browser.close());
  const page = await browser.newPage();
  const sees = (text) =>
    until(text, () =>
      page.evaluate((text) => frames[0]?.document.readyState === "complete" && frames[0].document.body.textContent.includes(text), text),
    );
  await page.goto(await invite());
  await page.locator("[name=name]").fill("Bea");
  await page.click("[data-text=join]");
  await sees("are now friends");
  await page.evaluate(() => frames[0].document.querySelector("#finish").click());
  await sees("No posts yet");
  await page.evaluate(() => Object.assign(frames[0].document.querySelector("#text"), { value: "From Firefox" }).form.requestSubmit());
  await ada.sees("From Firefox", "timeline");
  await ada.run("post", "For friends", "--audience", "friends");
  await sees("For friends");
  await page.reload();
  await sees("From Firefox");
});

test("a newcomer reads a post's replies while its author is away, and their count stays true", async (t) => {
  const { mirror, ada, invite } = await club(t);
  const { id } = await ada.run("post", "What do you think?");
  const link = await invite();
  const cy = new Computer(t);
  await cy.run("init", "--yes");
  await cy.start();
  await cy.run("host", "add", (await mirror.run("host", "pair")).code);
  await cy.run("follow", ada.account);
  await cy.sees("What do you think?", "timeline");
  const reply = (number) => cy.run("post", `Reply ${number}`, "--reply-to", `ourspace:${ada.account}/${id}`);
  // A friend's thread is folded above 100 replies.
  for (let number = 1; number <= 101; number++) await reply(number);
  await ada.sees("Reply 101", "thread", id);
  await ada.stop();

  const bea = await new Phone(t).join(link, "Bea");
  await bea.sees("What do you think?");
  await bea.go(`/at/${ada.account}/${id}`);
  await bea.sees("101 replies from outside");
  await bea.sees("Replies may be missing");
  await bea.inspect("thread-quiet");
  await bea.go(`/at/${ada.account}`);
  await bea.app.getByRole("button", { name: "Follow publicly" }).click();
  await bea.go(`/at/${ada.account}/${id}`);
  await bea.sees("101 replies from outside");
  await reply(102);
  await bea.sees("102 replies from outside");
});
