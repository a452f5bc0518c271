// Forms as people fill them in: an event's times, questions before destructive actions, and refusals. Prints each step's fault.
import assert from "node:assert/strict";
import { complaints, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const page = await open(browser, job.app, { locale: "en-US", timezoneId: "America/Los_Angeles" });
page.setDefaultTimeout(20_000);
const go = (path) => page.goto(new URL(path, job.app).href);
const fill = (name, value) => page.fill(`[name=${name}]`, value);
const time = async () => (await page.locator(".event time").first().innerText()).replace(/\s/g, " ");
const step = (name, run) => run().catch((error) => complaints.push(`${name}: ${error.message.slice(0, 300)}`));

async function question(button) {
  const asked = page.waitForEvent("dialog").then(async (dialog) => (await dialog.dismiss(), dialog.message()));
  return (await Promise.all([asked, page.getByRole("button", { name: button, exact: true }).first().click()]))[0];
}

await step("an end after midnight, in the browser's format", async () => {
  await go("/events/new");
  for (const [name, value] of Object.entries({ title: "Party", "start-date": "2041-07-01", "start-time": "21:00", "end-time": "02:00" }))
    await fill(name, value);
  await page.getByRole("button", { name: "Post event" }).click();
  await page.locator(".event time", { hasText: "PDT" }).waitFor();
  assert.match(await time(), /^Mon, Jul 1, 2041, 9:00 PM PDT – Tue, Jul 2, 2041, 2:00 AM PDT$/);
});
await step("the end moves with the start", async () => {
  await go(`/events/${job.event}`);
  await fill("start-date", "2041-06-04");
  assert.equal(await page.inputValue("[name=end-date]"), "2041-06-05");
});
await step("a cancellation names its event", async () => {
  await go(`/events/${job.event}`);
  assert.match(await question("Cancel this event"), /^Retreat\n/);
});
await step("deleting an event says what its guests lose", async () => {
  await go("/");
  assert.match(await page.locator(".post:has(.event) form[action='/do/delete']").first().getAttribute("data-swap"), /tell your guests/);
});
await step("a refused field in a closed panel is shown", async () => {
  await go("/write");
  const at = page.locator("[name=at]");
  await page.fill("[name=text]", "Later");
  await at.evaluate((one) => {
    one.value = "2041-11-03T01:30";
    one.dispatchEvent(new Event("input", { bubbles: true }));
    one.dispatchEvent(new Event("change", { bubbles: true }));
    one.form.requestSubmit();
  });
  await at.waitFor();
});
await step("leaving names its community", async () => {
  await go(`/communities/${job.community}/settings`);
  assert.match(await question("Leave community"), /^Choir\n/);
});
await step("a name counts characters, and a longer one is refused instead of cut", async () => {
  await go(`/communities/${job.community}/settings`);
  const field = page.locator("input[name=name]").first();
  for (const count of [80, 81]) {
    await field.fill("𠮷".repeat(count));
    assert.equal(await field.inputValue(), "𠮷".repeat(count));
    assert.equal((await field.evaluate((one) => one.validationMessage)).includes("81/80"), count === 81);
  }
});
await step("a long text is refused beside its field", async () => {
  await go("/settings");
  await fill("bio", "語".repeat(9000));
  await page.locator("[name=bio]").evaluate((one) => one.form.requestSubmit());
  await page.locator("[name=bio][aria-invalid=true]").waitFor();
  assert.match(await page.innerText(".field-error"), /too long/);
});
await step("a repeated hour is asked about", async () => {
  await go("/events/new");
  for (const [name, value] of Object.entries({ "start-date": "2041-11-03", "start-time": "01:30" })) await fill(name, value);
  assert.match(await page.getByLabel("This time occurs twice").innerText(), /1:30\sAM PDT\s+1:30\sAM PST/);
});
await step("a wrong code is refused beside its field", async () => {
  await go("/devices");
  const field = page.locator("form:has(h2)[action='/devices/ask'] :is(input:not([type=hidden]), textarea)").first();
  await field.fill("mistyped");
  await field.evaluate((one) => one.form.requestSubmit());
  await page.locator(".field-error").waitFor();
  assert.deepEqual([await field.inputValue(), await field.getAttribute("aria-invalid")], ["mistyped", "true"]);
});
await step("a wrong password is refused beside its field", async () => {
  await go("/devices");
  await page.locator("[value=renew]").click();
  await page.fill("[type=password]", "mistyped");
  await page.keyboard.press("Enter");
  await page.locator("[type=password][aria-invalid=true]").waitFor();
});
await browser.close();
console.log(JSON.stringify({ complaints }));
