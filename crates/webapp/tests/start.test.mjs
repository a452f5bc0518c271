// The stored pages, which take taps and typing while the node starts.
import assert from "node:assert/strict";
import { test } from "node:test";
import { club, until } from "./native.mjs";
import { Phone } from "./phone.mjs";

// Runs in the page. The worker is created only when `startNode` is called.
function delayWorker() {
  const Real = Worker;
  globalThis.Worker = class {
    messages = [];
    constructor(...values) {
      globalThis.startNode = () => {
        const real = Object.assign(new Real(...values), { onmessage: this.onmessage, onerror: this.onerror });
        this.postMessage = real.postMessage.bind(real);
        for (const message of this.messages) real.postMessage(...message);
      };
    }
    postMessage(...message) {
      this.messages.push(message);
    }
    terminate() {}
  };
}

async function openWithoutNode(phone) {
  await phone.close();
  await phone.launch();
  await phone.page.addInitScript(delayWorker);
  await phone.open();
  await phone.app.locator("[data-stored]").waitFor();
}

const texts = async (computer, account) => (await computer.run("message", "list", account)).map(({ text }) => text);

test("three pages work before the node, and what is typed survives a reload and is sent once", async (t) => {
  const { ada, invite } = await club(t);
  for (let number = 0; number < 10; number++) await ada.run("post", `Post ${number}`);
  const bea = await new Phone(t).join(await invite(), "Bea");
  const conversation = `/messages/${ada.account}`;
  await bea.send(ada.account, "Hello");
  await bea.app.locator("#message").fill("An older draft");
  await bea.app.locator(".conversation .back").click();
  await bea.sent();
  await until("every copy", async () => {
    const [timeline, list, last] = await Promise.all(["/", "/messages", conversation].map((path) => bea.preview(path)));
    return timeline?.includes("Post 9") && list?.includes("older draft") && last?.includes("✓✓");
  });

  await openWithoutNode(bea);
  await bea.app.locator("#text").pressSequentially("Half a post");
  await bea.inspect("stored-timeline");
  await bea.page.mouse.move(200, 500);
  await bea.page.mouse.wheel(0, 400);
  await until("a scroll", () => bea.page.evaluate("frames[0].scrollY > 0"));
  await bea.app.locator("#messages").click();
  await bea.app.locator(`#c-${ada.account}`).click();
  await bea.sees("Hello");
  for (const text of ["First", "Second"]) {
    await bea.app.locator("#message").fill(text);
    await bea.app.locator("#send .submit").click();
  }
  await bea.app.locator("#message").fill("Not yet");
  await bea.page.reload();
  await bea.app.locator("#pending", { hasText: "FirstSecond" }).waitFor();
  assert.equal(await bea.app.locator("#message").inputValue(), "Not yet");
  await bea.shoot("stored-conversation");

  await bea.page.evaluate("startNode()");
  await ada.sees("Second", "message", "list", bea.account);
  await bea.app.locator("#pending:empty").waitFor({ state: "attached" });
  await until("the older draft", async () => (await bea.app.locator("#message").inputValue()) === "An older draft\nNot yet");
  await bea.app.locator(".conversation .back").click();
  await bea.app.locator(".rail > a:nth-child(2)").click();
  assert.equal(await bea.app.locator("#text").inputValue(), "Half a post");
  assert.deepEqual(await texts(ada, bea.account), ["Hello", "First", "Second"]);
  assert.deepEqual(await bea.page.evaluate(() => Object.keys(localStorage).filter((key) => key.startsWith("unsent"))), []);
  assert.deepEqual(bea.errors, []);
});

test("a stored timeline catches up in place, and a post waits for the node", async (t) => {
  const { ada, invite } = await club(t);
  const regretted = await ada.run("post", "Regretted");
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.sent();
  await bea.hasPreview("Regretted");
  await openWithoutNode(bea);
  await ada.run("delete", regretted.id, "--yes");
  await ada.run("post", "While closed");
  await bea.app.locator("#text").fill("Posted early");
  await bea.app.locator("#composer .send > .button").click();
  await bea.page.evaluate("startNode()");
  for (const text of ["Posted early", "While closed"]) await bea.app.locator(".post", { hasText: text }).waitFor();
  await bea.app.getByText("Regretted").waitFor({ state: "detached" });
  assert.equal(await bea.app.locator(".post", { hasText: "Posted early" }).count(), 1);
  assert.deepEqual(bea.errors, []);
});

test("no copy has a message with a timer or a deleted one, and making it marks nothing as read", async (t) => {
  const { ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  const conversation = `/messages/${ada.account}`;
  await bea.send(ada.account, "Hello");
  await bea.go("/");
  const regretted = await ada.run("message", "send", bea.account, "Regretted");
  await bea.hasPreview("Regretted", conversation);
  await ada.run("message", "delete", bea.account, regretted.id, "--everyone");
  await ada.run("message", "settings", bea.account, "--timer", "1h");
  await ada.run("message", "send", bea.account, "Secret");
  await until("the message", () => bea.page.evaluate(async () => (await (await fetch("_/messages")).text()).includes("Secret")));
  const copies = await until("the copies", async () => {
    const both = await Promise.all(["/messages", conversation].map((path) => bea.preview(path)));
    return both.every(Boolean) && both.join();
  });
  assert.match(copies, /Hello/);
  assert.doesNotMatch(copies, /Secret|Regretted/);
  await bea.go("/messages");
  await bea.app.locator(`#c-${ada.account} .badge`).waitFor();
});
