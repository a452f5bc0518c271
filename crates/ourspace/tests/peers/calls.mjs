// Two people call each other, and one sends a photo. Prints {complaints} from axe and page errors.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { complaints, inspect, job } from "./tests/peers/common.mjs";

const { TONE_HZ, median, open } = await import(job.pages);
const [ada, bea] = [await open(job.modules, job.ada.app), await open(job.modules, job.bea.app, ["microphone"])];
for (const page of [ada, bea]) page.on("pageerror", (error) => complaints.push(error.message));

const hears = (page, count) => page.waitForFunction((count) => window.seen.speaker.length >= count, count, { polling: 100 });
// The pixels of the contact's video, scaled down.
const picture = (page) =>
  page.locator("#call canvas").evaluate((canvas) => {
    const copy = new OffscreenCanvas(64, 48).getContext("2d");
    if (canvas.width) copy.drawImage(canvas, 0, 0, 64, 48);
    const { data } = copy.getImageData(0, 0, 64, 48);
    return [...data];
  });
const mean = (pixels, channel) => pixels.filter((_, at) => at % 4 === channel).reduce((sum, value) => sum + value) / (64 * 48);
function isGreen(pixels) {
  const [red, green, blue] = [0, 1, 2].map((channel) => mean(pixels, channel));
  assert.ok(red < 40 && green > 100 && blue < 40, `color ${[red, green, blue]}`);
}

// A call rings on any page. It is missed, and the next one is declined. Safari only sounds a context that a tap has started.
await bea.evaluate(() => {
  window.AudioContext = class extends AudioContext {
    isFromTap = window.event?.type === "click";
  };
  const start = OscillatorNode.prototype.start;
  OscillatorNode.prototype.start = function () {
    window.ringsFromTap = this.context.isFromTap;
    start.call(this);
  };
  document.body.click();
});
await ada.go(`/messages/${job.bea.account}`);
await ada.button("Voice call");
await bea.says("Incoming call");
assert.equal(await bea.evaluate(() => window.ringsFromTap), true);
await inspect(bea, "ringing");
await ada.button("Hang up");
await bea.says("Missed call");
await bea.locator("#messages .badge").waitFor();
await bea.go("/alerts");
await bea.getByRole("link", { name: "Missed call: Ada" }).click();
await bea.locator(".bubble", { hasText: "Missed call" }).waitFor();
await ada.button("Close");
await ada.button("Voice call");
await bea.button("Decline");
await ada.says("Declined call");
await ada.button("Close");

// Bea's browser denies the camera, and the call goes on without it.
await ada.button("Video call");
await bea.button("Answer with video");
await bea.says("The camera is not available");
await hears(ada, 1);
await bea.button("Mute");
await ada.says("Their microphone is muted");
await hears(bea, (await bea.seen()).speaker.length + 4);
const pitch = median((await bea.seen()).speaker.slice(-4, -1).flatMap((tone) => tone.hz));
assert.ok(Math.abs(pitch - TONE_HZ) < 120, `heard ${pitch} Hz`);
const muted = (await ada.seen()).received[0];

// Chromium's fake camera shows a turning shape on green.
await bea.waitForFunction(() => window.seen.received[1] > 10, null, { polling: 100 });
const first = await picture(bea);
isGreen(first);
const moved = async () => (await picture(bea)).filter((value, at) => Math.abs(value - first[at]) > 40).length > 20;
for (let tries = 0; !(await moved()); tries++) assert.ok(tries < 300, "the picture stands still");
assert.equal((await ada.seen()).received[0], muted);
await bea.setViewportSize({ width: 390, height: 800 });
assert.ok((await bea.locator("#call canvas").boundingBox()).height > 450, "the video does not fill a phone");
if (job.shots) await bea.screenshot({ path: join(job.shots, "calls-video.png") });
await bea.setViewportSize({ width: 1280, height: 800 });

await bea.button("Small view");
if (job.shots) await bea.screenshot({ path: join(job.shots, "calls-small.png") });
await bea.button("Got it");
await bea.button("Large view");
await ada.button("Turn camera off");
await bea.locator("#call canvas").waitFor({ state: "hidden" });
await inspect(bea, "active");
const stopped = (await bea.seen()).received[1];
// A camera of another size is scaled and converted.
await ada.evaluate(() => {
  const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  navigator.mediaDevices.getUserMedia = (wanted) => open(wanted.video ? { video: { width: 800, height: 450 } } : wanted);
});
await ada.button("Turn camera on");
await bea.waitForFunction((count) => window.seen.received[1] > count + 5, stopped, { polling: 100 });
assert.equal(await bea.locator("#call canvas").evaluate((canvas) => (canvas.width / canvas.height).toFixed(1)), "1.8");
isGreen(await picture(bea));
await bea.button("Unmute");
await hears(ada, (await ada.seen()).speaker.length + 2);

// A headset is unplugged, and the next microphone takes over. Without one, both sides are told.
const unplug = (page) =>
  page.evaluate(() => {
    window.microphone.stop();
    window.microphone.dispatchEvent(new Event("ended"));
  });
await unplug(bea);
await hears(ada, (await ada.seen()).speaker.length + 2);
await bea.evaluate(() => (navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException("", "NotFoundError"))));
await unplug(bea);
await bea.says("The microphone is not available");
await ada.says("Their microphone is muted");
await bea.evaluate(() => delete navigator.mediaDevices.getUserMedia);
await bea.button("Unmute");
await hears(ada, (await ada.seen()).speaker.length + 2);
await bea.button("Hang up");
await ada.says("Call ended");
for (const page of [ada, bea]) await page.button("Close");

await ada.setInputFiles("#files", job.photo);
await ada.button("Send");
await bea.waitForFunction(() => document.querySelector('.bubble img[alt="<b>.jpg"]')?.naturalWidth === 64, null, { polling: 100 });
await inspect(bea, "photo");

// The helper dies in a call.
await bea.button("Voice call");
await ada.button("Answer");
await hears(bea, (await bea.seen()).speaker.length + 1);
execFileSync("pkill", ["-KILL", "-P", job.bea.pid]);
await bea.says("Interrupted call");
await bea.locator(".bubble", { hasText: "Interrupted call" }).waitFor();
await bea.button("Close");
await bea.context().clearPermissions();
await bea.button("Voice call");
await bea.says("The microphone is not available");

for (const page of [ada, bea]) await page.quit();
console.log(JSON.stringify({ complaints }));
