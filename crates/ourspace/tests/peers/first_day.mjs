// From the first page to a friend, counting clicks; then the people picker and system notifications.
import assert from "node:assert/strict";
import { complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const go = (page, path) => page.goto(new URL(path, page.url()).href);
const permissions = ["clipboard-read", "clipboard-write", "notifications"];
const [ada, bob] = [await open(browser, job.ada, { permissions }), await open(browser, job.bob, { permissions })];
let clicks = 0;
const press = (page, name) =>
  page
    .getByRole("button", { name, exact: true })
    .click()
    .then(() => clicks++);

await inspect(ada, "welcome");
const fields = await ada.locator("form input:visible").all();
assert.equal(fields.length, 3);
for (const [at, field] of fields.entries()) await field.fill(at ? "insecure test password" : "Ada");
assert.ok((await ada.locator("form .button").boundingBox()).y < 800);
await press(ada, "Create account");
await ada.getByText("Write down your recovery phrase").waitFor();
assert.equal(clicks, 1);

await go(bob, "/invite");
await press(bob, "Copy invitation");
const invitation = await bob.evaluate(() => navigator.clipboard.readText());
assert.match(invitation, /^Bob Feather.*Install.*ourspace:0x\S+$/s);
await bob.waitForFunction((old) => document.querySelector("#copy-invitation").dataset.copy !== old, invitation);
await ada.goto(job.opened);
await ada.getByText("Bob Featherstonehaugh invites you").waitFor();
await inspect(ada, "invited");
await go(ada, "/");
await ada.fill("#invitation", invitation.slice(0, -9));
await press(ada, "Continue");
await ada.locator(".field-error", { hasText: "incomplete" }).waitFor();
clicks = 0;
await ada.fill("#invitation", invitation);
await press(ada, "Continue");
await press(ada, "Accept invitation");
await ada.getByText("are now friends").waitFor();
assert.equal(clicks, 2);

// Headless pages are always visible, and have no notification area.
await ada.addInitScript(() => {
  Object.defineProperty(document, "hidden", { value: true });
  window.shown = [];
  window.Notification = class {
    static permission = "granted";
    constructor(title, { body }) {
      window.shown.push(`${title}: ${body}`);
    }
  };
});
await go(ada, "/alerts");
await go(ada, "/settings?tab=preferences");
await go(bob, "/messages/new");
await bob.fill("#whom", "ad");
await bob.locator(".suggestions button").first().waitFor();
await inspect(bob, "picker");
await bob.locator(".suggestions button").first().click();
await bob.locator("#attach").waitFor();
for (const [at, body] of ["Hello", ""].entries()) {
  await bob.fill("#send textarea", "Hello");
  await bob.keyboard.press("Enter");
  await ada.waitForFunction((at) => window.shown.length > at, at);
  assert.equal(await ada.evaluate(() => window.shown.at(-1)), `Message from Bob Featherstonehaugh: ${body}`);
  await ada.getByLabel("Include the text").uncheck();
}
assert.match(await ada.title(), /^\(1\) /);
await inspect(ada, "notification-switches");

await go(bob, "/");
await bob.selectOption("[name=audience]", "friends");
await bob.fill("#text", "For friends");
await bob.click("#composer .send .button");
await bob.setViewportSize({ width: 390, height: 844 });
assert.ok(await bob.locator(".post .lock").evaluate((label) => label.scrollWidth <= label.clientWidth));
await go(bob, "/invite");
await inspect(bob, "invite");

// Safari prints only once no event stream is open.
await bob.addInitScript(() => {
  const streams = [];
  window.EventSource = class extends EventSource {
    constructor(url) {
      super(url);
      streams.push(this);
    }
  };
  window.openStreams = () => streams.filter((one) => one.readyState !== EventSource.CLOSED).length;
  window.print = () => (window.streamsAtPrint = window.openStreams());
});
await go(bob, "/invite");
await bob.click("#new-link summary");
await bob.click("#new-link button");
await bob.locator("[data-print]").waitFor();
await bob.waitForFunction(() => window.openStreams() === 1);
await press(bob, "Print a poster");
assert.equal(await bob.evaluate(() => window.streamsAtPrint), 0);
assert.equal(await bob.evaluate(() => dispatchEvent(new Event("afterprint")) && window.openStreams()), 1);

await browser.close();
console.log(JSON.stringify({ complaints }));
