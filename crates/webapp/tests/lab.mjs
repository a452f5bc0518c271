// Phones and computers behind NAT, in the testkit's network lab, and what their calls receive.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { PROGRAM, club, folder, until } from "./native.mjs";
import { Phone, require } from "./phone.mjs";

// Returns one host for each kind of NAT.
export async function startLab(t, ...nats) {
  const lab = spawn(join(dirname(PROGRAM), "examples/lab"), nats, { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => Promise.all([once(lab, "exit"), lab.stdin.end()]));
  const lines = createInterface(lab.stdout)[Symbol.asyncIterator]();
  const hosts = JSON.parse((await lines.next()).value);
  return hosts.map((host, index) => ({ ...host, readdress: () => lab.stdin.write(`${index}\n`) && lines.next() }));
}

function spawnOn(t, { prefix: [program, ...prefix] }, words, options = { stdio: "ignore" }) {
  const child = spawn(program, [...prefix, ...words], options);
  t.after(() => child.kill("SIGKILL"));
  return child;
}

export function runOn({ prefix: [program, ...prefix] }, words, input) {
  return execFileSync(program, [...prefix, ...words], { input });
}

export async function startCoturn(t, mirror, { flags = [], listen = [], finding = "relays calls, and refuses" } = {}) {
  const { config } = await mirror.run("host", "turn", "--name", mirror.host.address, ...flags);
  const server = spawnOn(t, mirror.host, ["turnserver", "-c", config, "-m", "1", "--db", ":memory:", "--pidfile=", ...listen]);
  const doctor = () => mirror.run("doctor").then(JSON.stringify, (error) => error.stdout);
  await until("coturn", async () => (await doctor()).includes(finding));
  return { stop: () => Promise.all([once(server, "exit"), server.kill("SIGKILL")]) };
}

// Runs in the page. It keeps the connections, and can swap the contact's fingerprint.
function probe() {
  globalThis.connections = [];
  globalThis.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(options) {
      super(options);
      globalThis.connections.push(this);
    }
    setRemoteDescription({ type, sdp }) {
      const swap = (_, start, digit) => start + (digit === "0" ? "1" : "0");
      return super.setRemoteDescription({ type, sdp: globalThis.swapsFingerprint ? sdp.replace(/(a=fingerprint:\S+ )(.)/g, swap) : sdp });
    }
  };
}

// Runs in the page: what the last connection has received, and whether its path has a relay.
async function statistics() {
  const all = await globalThis.connections.at(-1).getStats();
  const inbound = (kind) => [...all.values()].find((one) => one.type === "inbound-rtp" && one.kind === kind) ?? {};
  const selected = [...all.values()].find((one) => one.type === "transport")?.selectedCandidatePairId;
  const pair = all.get(selected) ?? [...all.values()].find((one) => one.selected);
  return {
    packets: inbound("audio").packetsReceived ?? 0,
    energy: inbound("audio").totalAudioEnergy ?? 0,
    frames: inbound("video").framesDecoded ?? 0,
    isRelayed: [pair?.localCandidateId, pair?.remoteCandidateId].some((id) => all.get(id)?.candidateType === "relay"),
  };
}

// The call panel of a page of Playwright or Puppeteer.
function panelOf(page) {
  const text = () => page.evaluate(() => document.querySelector("#call:not([hidden])")?.innerText ?? "");
  const panel = {
    says: (wanted, timeoutMs) =>
      until(wanted, async () => (await text()).includes(wanted), timeoutMs).catch(async (error) =>
        assert.fail(`${error}: ${await text()}`),
      ),
    async press(action) {
      const selector = `#call:not([hidden]) [data-do=${action}]:not([hidden])`;
      await page.waitForSelector(selector);
      await page.click(selector);
    },
    statistics: () => page.evaluate(statistics),
    connections: () => page.evaluate("connections.length"),
    // Waits for more sound, and with `video` for more frames.
    async receives({ video = false } = {}) {
      await until("a connection", panel.connections);
      const before = await panel.statistics();
      return until("audio and video", async () => {
        const now = await panel.statistics();
        return now.packets > before.packets + 50 && now.energy > before.energy && (!video || now.frames > before.frames + 10) && now;
      }).catch(async (error) => assert.fail(`${error}: ${JSON.stringify([before, await panel.statistics(), await text()])}`));
    },
  };
  return panel;
}

export async function phoneOn(t, host, mirror, options = {}) {
  const executablePath = join(folder(), "chromium");
  writeFileSync(executablePath, `#!/bin/sh\nexec ${host.prefix.join(" ")} /usr/bin/chromium-headless-shell "$@"\n`, { mode: 0o755 });
  const { address } = mirror.host;
  const phone = new Phone(t, { executablePath, names: `MAP *localhost ${address}, EXCLUDE ${address}`, ...options });
  await phone.launch();
  await phone.page.addInitScript(probe);
  phone.page.on("dialog", (dialog) => dialog.accept());
  return Object.assign(phone, {
    panel: panelOf(phone.page),
    async call(account, name = "Voice call") {
      await phone.go(`/messages/${account}`);
      await phone.press(name);
    },
  });
}

// Firefox with the app of a computer. Its remote protocol is on that host's loopback, so a pipe carries it.
export async function firefoxAt(t, { host, app }) {
  const profile = folder();
  const preferences = { "media.navigator.streams.fake": true, "media.navigator.permission.disabled": true, "media.autoplay.default": 0 };
  const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${value});\n`);
  writeFileSync(join(profile, "user.js"), lines.join(""));
  const words = [`HOME=${profile}`, "firefox-esr", "--headless", "--profile", profile, "--remote-debugging-port", "9222"];
  const firefox = spawnOn(t, host, words, { stdio: ["ignore", "ignore", "pipe"] });
  let output = "";
  firefox.stderr.on("data", (chunk) => (output += chunk));
  await until("Firefox", () => output.includes("WebDriver BiDi listening"));
  const bridge = createServer((socket) => {
    const script = "const s = net.connect(9222, '127.0.0.1'); process.stdin.pipe(s).pipe(process.stdout)";
    const pipe = spawnOn(t, host, [process.execPath, "-e", script], { stdio: ["pipe", "pipe", "ignore"] });
    socket.on("error", () => {}).pipe(pipe.stdin.on("error", () => {}));
    pipe.stdout.pipe(socket);
  });
  await once(bridge.listen(0, "127.0.0.1"), "listening");
  t.after(() => bridge.close());
  const browser = await require("puppeteer-core").connect({
    browserWSEndpoint: `ws://127.0.0.1:${bridge.address().port}/session`,
    headers: { Host: "127.0.0.1:9222" },
    protocol: "webDriverBiDi",
  });
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  page.on("pageerror", (error) => assert.fail(error));
  await page.evaluateOnNewDocument(probe);
  await page.goto(app);
  await until("the app", () => page.url().endsWith("/"));
  return { page, panel: panelOf(page) };
}

// Two phones that are friends, and Ada's computer, which is a friend of the first.
export async function friends(t, ...nats) {
  const hosts = await startLab(t, "open", ...nats);
  const { mirror, ada, invite } = await club(t, undefined, hosts);
  const bea = await (await phoneOn(t, hosts[2], mirror)).join(await invite(), "Bea");
  await bea.sent();
  await bea.go("/invite");
  const link = await bea.app.locator("#invitation code").innerText();
  const cy = await (await phoneOn(t, hosts[3], mirror)).join(link, "Cy");
  await cy.send(bea.account, "Hello");
  await bea.go(`/messages/${cy.account}`);
  await bea.sees("Hello");
  return { mirror, ada, bea, cy, hosts };
}

export async function hangUp(one, other) {
  await one.panel.press("hang-up");
  for (const { panel } of [one, other]) await panel.says("Call ended").then(() => panel.press("close"));
}
