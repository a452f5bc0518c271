// Measures calls between two phones, beside a bare WebRTC page in the same browsers. Run it like a test.
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { friends, hangUp, startCoturn } from "./lab.mjs";

const CALLS = 5;
const SECONDS = 20;
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

// Runs in the page: the times at which a beep of the fake microphone begins on the sent or the received track.
async function beeps([side, seconds]) {
  const context = new AudioContext();
  const analyser = new AnalyserNode(context, { fftSize: 256 });
  const { track } = globalThis.connections.at(-1).getTransceivers()[0][side];
  context.createMediaStreamSource(new MediaStream([track])).connect(analyser);
  const samples = new Float32Array(256);
  const times = [];
  for (const end = Date.now() + seconds * 1000; Date.now() < end; await new Promise((resolve) => setTimeout(resolve, 2))) {
    analyser.getFloatTimeDomainData(samples);
    if (samples.some((sample) => sample > 0.05) && Date.now() - (times.at(-1) ?? 0) > 400) times.push(Date.now());
  }
  context.close();
  return times;
}

async function voiceDelay(from, to) {
  const [sent, received] = await Promise.all([from.page.evaluate(beeps, ["sender", 10]), to.page.evaluate(beeps, ["receiver", 10])]);
  return median(received.map((at) => at - sent.findLast((start) => start <= at)).filter(Number.isFinite));
}

async function framesPerSecond(phones) {
  const count = async () => Math.min(...(await Promise.all(phones.map(({ panel }) => panel.statistics()))).map((one) => one.frames));
  await sleep(5000);
  const before = await count();
  await sleep(SECONDS * 1000);
  return ((await count()) - before) / SECONDS;
}

// Runs in the page: one end of a call with nothing around it.
async function bareEnd([urls, offer]) {
  const peer = new RTCPeerConnection({ iceServers: [{ urls }] });
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true, video: { width: 640, height: 480, frameRate: 20 } });
  for (const track of stream.getTracks()) peer.addTrack(track, stream);
  const show = (srcObject, muted) =>
    document.body.append(Object.assign(document.createElement("video"), { srcObject, muted, autoplay: true }));
  show(stream, true);
  peer.ontrack = ({ track, streams }) => track.kind === "video" && show(streams[0], false);
  if (offer) await peer.setRemoteDescription(offer);
  await peer.setLocalDescription();
  await new Promise((resolve) => (peer.onicecandidate = ({ candidate }) => candidate || resolve()));
  return peer.localDescription.toJSON();
}

test("calls between two phones", async (t) => {
  const { mirror, ada, bea, cy } = await friends(t, "open", "open", "open");
  await startCoturn(t, mirror);
  await ada.stop();
  // Without a lasting permission, Chromium hides its addresses behind names that the lab cannot resolve.
  for (const { context } of [bea, cy]) await context.grantPermissions(["microphone", "camera"]);
  const soundMs = [];
  for (let number = 0; number < CALLS; number++) {
    await bea.call(cy.account);
    await cy.panel.says("Incoming call");
    await sleep(2000);
    const start = Date.now();
    await cy.page.evaluate(() => document.querySelector("[data-do=answer]:not([hidden])").click());
    const hears = async ({ panel }) => ((await panel.connections()) > number && (await panel.statistics()).packets) || sleep(20);
    for (const phone of [cy, bea]) while (!(await hears(phone)));
    soundMs.push(Date.now() - start);
    if (number === 0) t.diagnostic(JSON.stringify({ voiceDelayMs: await voiceDelay(bea, cy) }));
    await hangUp(bea, cy);
  }
  await bea.call(cy.account, "Video call");
  await cy.panel.press("answer-video");
  await cy.panel.receives({ video: true });
  const app = await framesPerSecond([bea, cy]);
  await hangUp(bea, cy);
  for (const { page, url } of [bea, cy]) await page.goto(new URL("shell.css", url).href);
  const stun = `stun:${mirror.host.address}`;
  const answer = await cy.page.evaluate(bareEnd, [stun, await bea.page.evaluate(bareEnd, [stun])]);
  await bea.page.evaluate((answer) => globalThis.connections.at(-1).setRemoteDescription(answer), answer);
  t.diagnostic(JSON.stringify({ soundMs, framesPerSecond: { app, bare: await framesPerSecond([bea, cy]) } }));
});
