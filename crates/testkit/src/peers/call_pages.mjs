// Opens the web app in Chromium with a fake microphone and camera, and measures what its Tox calls play.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const TONE_HZ = 1000;

// One second of WAV that starts with a fifth of a second of the tone. Chromium loops it.
function writeTone() {
  const wav = Buffer.alloc(44 + 96_000);
  wav.write("RIFF....WAVEfmt ");
  wav.write("data", 36);
  const fields = { 4: wav.length - 8, 16: 16, 20: 0x10001, 24: 48_000, 28: 96_000, 32: 0x100002, 40: 96_000 };
  for (const [at, value] of Object.entries(fields)) wav.writeUInt32LE(value, Number(at));
  for (let at = 0; at < 9600; at++) wav.writeInt16LE(16_000 * Math.sin((2 * Math.PI * TONE_HZ * at) / 48_000), 44 + 2 * at);
  const folder = mkdtempSync(join(tmpdir(), "tone-"));
  process.on("exit", () => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "tone.wav"), wav);
  return join(folder, "tone.wav");
}

// Runs in the page. It notes each tone at the microphone and at the speaker, and counts frames.
function probe() {
  // Without WebRTC, the app calls over Tox.
  delete window.RTCPeerConnection;
  const seen = (window.seen = { microphone: [], speaker: [], sent: [0, 0], received: [0, 0], drawn: 0 });
  const connect = AudioNode.prototype.connect;
  const speakers = new WeakSet();
  function listen(node, tones) {
    const analyser = new AnalyserNode(node.context, { fftSize: 512 });
    const samples = new Float32Array(512);
    let last = 0;
    connect.call(node, analyser);
    const timer = setInterval(() => {
      if (node.context.state === "closed") clearInterval(timer);
      analyser.getFloatTimeDomainData(samples);
      if (!samples.some((sample) => sample > 0.02)) return;
      if (Date.now() - last > 400) tones.push({ at: Date.now(), hz: [] });
      last = Date.now();
      const crossings = samples.filter((sample, at) => sample > 0 && samples[at - 1] <= 0).length;
      tones.at(-1).hz.push((crossings * node.context.sampleRate) / 512);
    }, 5);
  }
  AudioNode.prototype.connect = function (target) {
    if (this instanceof MediaStreamAudioSourceNode) {
      [window.microphone] = this.mediaStream.getTracks();
      listen(this, seen.microphone);
    }
    if (this instanceof AudioWorkletNode && !speakers.has(this)) {
      speakers.add(this);
      listen(this, seen.speaker);
    }
    return connect.call(this, target);
  };
  const count = (counts, data) => typeof data === "string" || counts[new Uint8Array(data)[0] - 1]++;
  window.WebSocket = class extends WebSocket {
    constructor(url) {
      super(url);
      this.addEventListener("message", ({ data }) => count(seen.received, data));
    }
    send(data) {
      count(seen.sent, data);
      super.send(data);
    }
  };
  const draw = CanvasRenderingContext2D.prototype.drawImage;
  CanvasRenderingContext2D.prototype.drawImage = function (image, ...rest) {
    if (image instanceof VideoFrame && image.codedWidth === 640) seen.drawn++;
    return draw.call(this, image, ...rest);
  };
}

// Each person gets their own browser, whose echo canceller would otherwise remove the other's tone.
export async function open(modules, url, permissions = ["microphone", "camera"]) {
  const { chromium } = createRequire(join(modules, "x.js"))("playwright-core");
  const devices = ["--use-fake-device-for-media-stream", `--use-file-for-fake-audio-capture=${writeTone()}`];
  const browser = await chromium.launch({
    executablePath: "/usr/bin/chromium",
    args: ["--disable-gpu", "--deny-permission-prompts", ...devices],
  });
  const page = await (await browser.newContext({ permissions, reducedMotion: "reduce" })).newPage();
  page.setDefaultTimeout(100_000);
  await page.addInitScript(probe);
  await page.goto(url);
  await page.waitForSelector("#composer");
  return Object.assign(page, {
    go: (path) => page.goto(new URL(path, page.url()).href),
    button: (name) => page.getByRole("button", { name, exact: true }).click(),
    says: (text) => page.locator("#call").getByText(text).waitFor(),
    seen: () => page.evaluate(() => window.seen),
    quit: () => browser.close(),
  });
}

export const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];
