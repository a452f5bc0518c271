// Two people use a group in Chromium: replies, reactions, edits, a draft, a pasted photo, a voice note and search.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch("--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream");
const [ada, bea] = [await open(browser, job.ada, { permissions: ["microphone"] }), await open(browser, job.bea)];
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
const follow = (page, name) => page.getByRole("link", { name }).first().click();
const bubble = (page, text) => page.locator(".bubble", { has: page.locator("p", { hasText: text }) });
async function write(page, text) {
  await page.locator("#attach").waitFor();
  await page.fill("#message", text);
  await page.press("#message", "Enter");
}
async function act(page, text, name) {
  await bubble(page, text).locator("[data-actions]").click();
  await press(page.locator("#actions"), name);
}

for (const page of [ada, bea]) {
  page.on("dialog", (dialog) => dialog.accept());
  await follow(page, "Messages");
  await press(page, "Got it");
}
await follow(ada, "New message");
await follow(ada, "New group");
await ada.fill("[name=name]", "<b>Lake</b> trip");
await ada.getByRole("checkbox", { name: "Bea" }).check();
await inspect(ada, "chat-new");
await press(ada, "Create group");
await write(ada, "Saturday at ten?");
await bea.getByText("Group invitation").waitFor();
await inspect(bea, "chat-list");
await follow(bea, "<b>Lake</b> trip");
await press(bea, "Join group");
await bea.locator("#attach").waitFor();
await bubble(bea, "Saturday").locator("p").click({ button: "right" });
await press(bea.locator("#actions"), "👍");
await bea.locator(".emojis").waitFor();
await ada.locator(".emojis", { hasText: "👍" }).waitFor();
const touch = await bea.context().newCDPSession(bea);
const { x, y } = await bubble(bea, "Saturday").locator("p").boundingBox();
await touch.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints: [{ x: x + 90, y: y + 15 }] });
await bea.locator("#actions").waitFor();
await touch.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
await press(bea.locator("#actions"), "Reply");
await write(bea, "I will bring cake");
await ada.fill("#message", "A draft");
await act(ada, "Saturday", "Edit");
await write(ada, "Sunday at ten?");
await bea.locator(".replied", { hasText: "Sunday" }).waitFor();
await follow(ada, "Conversation settings");
await ada.waitForLoadState();
await ada.setInputFiles("#picture", "demo/lake.jpg");
await press(ada, "Set picture");
await ada.getByText("Remove picture").waitFor();
await inspect(ada, "chat-settings");
await follow(ada, "Back");
assert.equal(await ada.inputValue("#message"), "A draft");

await press(ada, "Record a voice note");
await ada.getByText(/^0:(0[2-9]|[1-5])/).waitFor();
await press(ada, "Stop and listen");
await press(ada.locator("#staged"), "Play voice note");
await ada.locator("#staged [part~=played]").first().waitFor();
await inspect(ada, "chat-voice");
await press(ada, "Send");
assert.match(await bea.getAttribute("voice-note", "data-waveform"), /^\d+-(..)*ff/);
await ada.fill("#message", "A draft");
const loudest = await bea.locator(".bubble audio").evaluate(async (audio) => {
  await audio.play();
  await new Promise((resolve) => (audio.onended = resolve));
  const sound = await new OfflineAudioContext(1, 1, 8000).decodeAudioData(await (await fetch(audio.src)).arrayBuffer());
  return sound.getChannelData(0).reduce((most, sample) => Math.max(most, sample));
});
assert.ok(loudest > 0.01, `the voice note is silent: ${loudest}`);

await bea.locator("#message").evaluate(
  (field, bytes) => {
    const clipboardData = new DataTransfer();
    clipboardData.items.add(new File([new Uint8Array(bytes)], "image.jpg", { type: "image/jpeg" }));
    field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
  },
  [...readFileSync("demo/lake.jpg")],
);
await write(bea, "Wrong chat");
await ada.waitForFunction(() => document.querySelector(".files img")?.naturalWidth > 0);
await bubble(ada, "Wrong chat").waitFor();
await act(ada, "Wrong chat", "Reply");
assert.match(await ada.textContent("#context span"), /Wrong chat/);
await act(bea, "Wrong chat", "Delete for everyone");
await ada.waitForFunction(() => !document.querySelector("#context").textContent.includes("Wrong chat"));
await ada.click("#context button");
await bubble(ada, "Wrong chat").waitFor({ state: "detached" });
await ada.locator(".files img").waitFor({ state: "detached" });

await bea.fill("#message", "For you, @a");
await bea.press("#message", "Enter");
await bea.setInputFiles("#files", Array(200).fill({ name: "a.jpg", mimeType: "image/jpeg", buffer: Buffer.from("x") }));
await bea.getByText("at most 100 files").waitFor();
await bea.setInputFiles("#files", ["demo/lake.jpg", "demo/forest.jpg", "demo/dusk.jpg"]);
await press(bea, "Send");
await bubble(ada, "For you").locator(".album img").nth(2).waitFor();
assert.equal(await ada.textContent(".mention"), "@Ada");
await inspect(ada, "chat-group");
await act(ada, "For you", "Forward");
await ada.getByRole("radio", { name: "Bea" }).check();
await inspect(ada, "chat-forward");
await press(ada, "Send");
await bubble(ada, "For you").getByText("Forwarded").waitFor();

// Each conversation keeps its draft, and gets only its own messages.
await ada.locator("#attach").waitFor();
await ada.evaluate(() => (window.isSamePage = true));
await write(ada, "Only for Bea");
await ada.locator(".bubble[id]", { hasText: "Only for Bea" }).waitFor();
await act(ada, "For you", "Reply");
await ada.fill("#message", "Unsent");
await follow(ada, "Lake");
await bubble(ada, "cake").waitFor();
assert.equal(await ada.inputValue("#message"), "A draft");
assert.equal(await bubble(ada, "Only for Bea").count(), 0);
assert(await ada.isHidden("#context"));
await ada.goBack();
await bubble(ada, "Only for Bea").waitFor();
assert.match(await ada.textContent("#context span"), /For you/);
assert.equal(await ada.inputValue("#message"), "Unsent");
assert.ok(await ada.evaluate(() => window.isSamePage));
await follow(ada, "Conversation settings");
await press(ada, "Archive");
await follow(ada, "Archived");
await follow(ada, "Unsent");
await follow(ada, "Conversation settings");
await follow(ada, "Media and files");
await ada.locator(".gallery img").nth(2).waitFor();
await inspect(ada, "chat-gallery");

// The match is more than a page back.
await bea.evaluate(async () => {
  for (let text = 0; text < 101; text++)
    await fetch(location.pathname, { method: "POST", headers: { "X-Part": "1" }, body: new URLSearchParams({ text }) });
});
await bea.fill("#q", "CAKE");
await bea.press("#q", "Enter");
await bea.waitForURL(/q=/);
await follow(bea, "bring cake");
await bea.waitForFunction(() => {
  const match = document.querySelector(".bubble:target");
  return match?.textContent.includes("cake") && match.getBoundingClientRect().top > 0;
});
await browser.close();
console.log(JSON.stringify({ complaints }));
