// The app in WebKit, Safari's engine. On Linux it has no synchronous file access, so Safari's own storage stays untested.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { BUNDLE, club, folder, staticHost, until } from "./native.mjs";

// Runs in the worker. It keeps the file in memory and saves it twice a second. Like Safari's, it closes with the network process.
async function createSyncAccessHandle() {
  const saved = new Uint8Array(await (await this.getFile()).arrayBuffer());
  const buffer = new ArrayBuffer(saved.length, { maxByteLength: 1 << 28 });
  const bytes = new Uint8Array(buffer);
  bytes.set(saved);
  const handle = {
    getSize: () => bytes.length,
    truncate: (size) => buffer.resize(size),
    flush() {},
    read(into, { at }) {
      const part = bytes.slice(at, at + into.length);
      into.set(part);
      return part.length;
    },
    write(from, { at }) {
      buffer.resize(Math.max(bytes.length, at + from.length));
      bytes.set(from, at);
      return from.length;
    },
  };
  const keepSaving = async () => {
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, 500));
      const stream = await this.createWritable();
      await stream.write(bytes.slice());
      await stream.close();
    }
  };
  keepSaving().catch(() => {
    for (const name in handle)
      handle[name] = () => {
        throw new DOMException("the file is closed", "InvalidStateError");
      };
  });
  return handle;
}

function bundleWithStandIn() {
  const copy = folder();
  cpSync(BUNDLE, copy, { recursive: true });
  appendFileSync(join(copy, "worker.js"), `FileSystemFileHandle.prototype.createSyncAccessHandle = ${createSyncAccessHandle};`);
  const hashes = [BUNDLE, copy].map((path) =>
    createHash("sha256")
      .update(readFileSync(join(path, "worker.js")))
      .digest("hex"),
  );
  const path = join(copy, "service-worker.js");
  writeFileSync(path, readFileSync(path, "utf8").replace(...hashes));
  return copy;
}

async function launch(t, url) {
  const display = spawn("Xvfb", ["-displayfd", "1", "-nolisten", "tcp"]);
  t.after(() => display.kill());
  const [number] = await once(createInterface(display.stdout), "line");
  const window = spawn("/usr/bin/python3", [join(import.meta.dirname, "webkit.py"), folder(), url], {
    env: { DISPLAY: `:${number}`, HOME: folder(), NO_AT_BRIDGE: "1", DBUS_SESSION_BUS_ADDRESS: "disabled:" },
    stdio: ["pipe", "pipe", "inherit"],
    detached: true,
  });
  t.after(() => process.kill(-window.pid, "SIGKILL"));
  const lines = createInterface(window.stdout)[Symbol.asyncIterator]();
  async function run(script) {
    const find = 'const $ = (selector) => (document.querySelector("iframe.loaded")?.contentDocument ?? document).querySelector(selector);';
    window.stdin.write(`${JSON.stringify(find + script)}\n`);
    return JSON.parse((await lines.next()).value);
  }
  let screen;
  return {
    run: async (script) => assert.equal((await run(script)).error, undefined),
    sees: (text) =>
      until(text, async () => {
        screen = await run(
          'return !self.isOld && !$("[data-stored]") && $("body").ownerDocument.readyState === "complete" ? $("body").innerText : ""',
        );
        return screen.value?.includes(text);
      }).catch(() => assert.fail(`"${text}" is not in ${JSON.stringify(screen)}`)),
    killNetworkProcess: () => execFileSync("pkill", ["-KILL", "-g", `${window.pid}`, "-f", "WebKitNetworkProcess"]),
  };
}

test("WebKit joins, and recovers when its network process ends", { timeout: 400_000 }, async (t) => {
  const host = Object.assign(await staticHost(t, { isPlain: true }), { bundle: bundleWithStandIn() });
  const { ada, invite } = await club(t);
  const { run, sees, killNetworkProcess } = await launch(t, host.url + new URL(await invite()).hash);
  const type = (text) => run(`Object.assign($("#text"), { value: "${text}" }).dispatchEvent(new Event("input", { bubbles: true }))`);
  await sees("Your name");
  await run('$("[name=name]").value = "Bea"; $("[data-text=join]").click()');
  await sees("are now friends");
  await run('$("#finish").click()');
  await sees("No posts yet");
  await run('if (getComputedStyle($(".rail")).backgroundColor !== "rgb(255, 254, 251)") throw "no colors"');
  await type("From WebKit");
  await run('$("#composer").requestSubmit()');
  await ada.sees("From WebKit", "timeline");
  await sees("From WebKit");

  await type("A draft");
  // The stand-in and the browser save in the background.
  await sleep(3000);
  await run("self.isOld = true");
  killNetworkProcess();
  await sees("From WebKit");
  await run('$("#composer").requestSubmit()');
  await ada.sees("A draft", "timeline");
  await ada.run("post", "Welcome back", "--audience", "friends");
  await sees("Welcome back");
  // A page whose event stream breaks asks at once whether the node is there, which reveals nothing.
  assert.deepEqual(
    host.strays.filter((path) => path !== "/alerts/count"),
    [],
  );
});
