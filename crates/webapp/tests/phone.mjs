// Chromium with a phone's screen, and a profile that outlives its process.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { waitForSwaps } from "../../ourspace/tests/peers/swapping.mjs";
import { Disk } from "../static/disk.js";
import { Computer, folder, until } from "./native.mjs";

export const require = createRequire(join(process.env.OURSPACE_PEERS, "node/x.js"));

export const LATE_FILES = ["rest.bin", "help.bin", "de.bin", "es.bin", "ar.bin"];

// A photo or video. All but huge ones have noise, which does not compress.
export function sample(name, size, frames = 1) {
  const path = join(folder(), name);
  execFileSync("ffmpeg", [
    "-v",
    "error",
    "-f",
    "lavfi",
    "-i",
    `testsrc2=s=${size},noise=alls=${parseInt(size) > 5000 ? 0 : 20}:allf=t`,
    "-frames:v",
    `${frames}`,
    "-q:v",
    "4",
    "-preset",
    "ultrafast",
    path,
  ]);
  return path;
}

export class Phone {
  profile = folder();
  errors = [];

  // `names` has rules for Chromium's resolver, which knows no other name.
  constructor(t, { names = "MAP *localhost 127.0.0.1", flags = [], ...options } = {}) {
    this.flags = [...flags, `--host-resolver-rules=${names}, MAP * ~NOTFOUND`];
    this.t = t;
    this.options = options;
    t.after(async () => {
      if (this.context && t.error) t.diagnostic(JSON.stringify([this.errors, await this.screen().catch(String)]));
      await this.close();
    });
  }

  get app() {
    return this.page.frameLocator("iframe");
  }
  screen() {
    return Promise.all(this.page.frames().map((frame) => frame.innerText("body", { timeout: 1000 })));
  }
  sees(text) {
    return this.app.getByText(text).filter({ visible: true }).first().waitFor();
  }
  press(name) {
    return this.app.getByRole("button", { name, exact: true }).first().click();
  }

  async launch() {
    this.context ??= await require("playwright-core").chromium.launchPersistentContext(this.profile, {
      executablePath: "/usr/bin/chromium-headless-shell",
      args: [
        "--disable-gpu",
        "--ignore-certificate-errors",
        "--use-fake-device-for-media-stream",
        "--use-fake-ui-for-media-stream",
        ...this.flags,
      ],
      viewport: { width: 390, height: 844 },
      isMobile: true,
      hasTouch: true,
      ...this.options,
    });
    this.context.setDefaultTimeout(90_000);
    this.page = await this.context.newPage();
    waitForSwaps(this.page);
    this.page.on("pageerror", (error) => this.errors.push(error.message));
    this.page.on("console", (message) => /RuntimeError|WARN|ERROR/.test(message.text()) && this.errors.push(message.text()));
    this.devtools = await this.context.newCDPSession(this.page);
  }

  async open(url = this.url) {
    if (!this.context) await this.launch();
    this.url = url.split("#")[0];
    await this.page.goto(url);
  }

  async close() {
    await this.context?.close();
    this.context = undefined;
  }

  renderers() {
    const pgrep = (...words) => `${execFileSync("pgrep", words)}`.trim().split("\n");
    return pgrep("-g", ...pgrep("-of", this.profile), "-f", "type=renderer");
  }

  // The anonymous memory of the process that runs the pages and both workers.
  megabytes() {
    return Math.round(
      Math.max(...this.renderers().map((id) => readFileSync(`/proc/${id}/status`, "utf8").match(/RssAnon:\s*(\d+)/)[1])) * 0.001024,
    );
  }

  // SIGKILL for all of the browser's processes.
  async kill() {
    const first = Number(spawnSync("pgrep", ["-of", this.profile]).stdout);
    assert.ok(first > 1);
    // Closing the context instead would fail whenever Playwright notices the exit in the middle of that.
    const closed = this.context.waitForEvent("close");
    process.kill(-first, "SIGKILL");
    await closed;
    this.context = undefined;
  }

  async go(path) {
    await this.app.locator("main").waitFor();
    await this.page.evaluate(
      (url) =>
        new Promise((resolve) => {
          addEventListener("page", () => resolve(), { once: true });
          document.querySelector("iframe").src = url;
        }),
      `_${path}`,
    );
  }

  // Shifts the clock of the shell, and of the node while it runs.
  async shiftClock(offset) {
    const script = `globalThis.trueNow ??= Date.now; Date.now = () => trueNow() + ${offset}; 0`;
    await Promise.all([this.page, ...this.page.workers()].map((scope) => scope.evaluate(script)));
  }

  async isAccessible(frame = this.page.frames().at(-1)) {
    await frame.evaluate(readFileSync(require.resolve("axe-core/axe.min.js"), "utf8"));
    assert.deepEqual(await frame.evaluate("axe.run().then(({ violations }) => violations.map((one) => [one.id, one.nodes[0].html]))"), []);
  }

  // Saves screenshots at both widths and in both themes, if `OURSPACE_SHOTS` names a folder, and checks that the screen fits.
  async inspect(name) {
    for (const [width, height, colorScheme] of [
      [320, 640, "dark"],
      [390, 844, "light"],
    ]) {
      await this.page.setViewportSize({ width, height });
      await this.page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
      if (process.env.OURSPACE_SHOTS) await this.page.screenshot({ path: join(process.env.OURSPACE_SHOTS, `${name}-${width}.png`) });
      assert.ok((await this.page.frames().at(-1).evaluate("document.documentElement.scrollWidth")) <= width, name);
      await this.isAccessible();
    }
  }

  // Only saves a screenshot.
  async shoot(name) {
    if (process.env.OURSPACE_SHOTS) await this.page.screenshot({ path: join(process.env.OURSPACE_SHOTS, `${name}.png`) });
  }

  async download(control) {
    const [download] = await Promise.all([this.page.waitForEvent("download"), control.click()]);
    const path = join(folder(), download.suggestedFilename());
    await download.saveAs(path);
    return path;
  }

  async arrive() {
    this.account = (await this.app.locator(".rail .me").getAttribute("href")).split("/").pop();
    return this;
  }

  async create(url) {
    await this.open(url);
    await this.app.locator("[name=name]").fill("Bea");
    await this.app.locator('[action$="/words"] button.button').click();
    return this.arrive();
  }

  async answer(link, name) {
    await this.open(link);
    await this.page.fill("[name=name]", name);
    await this.page.click("[data-text=join]");
  }

  async join(link, name) {
    await this.answer(link, name);
    await this.go("/");
    return this.arrive();
  }

  async post(text, { file, audience = "public" } = {}) {
    await this.go("/");
    await this.app.locator("#text").fill(text);
    await this.app.locator("[name=audience]").selectOption(audience);
    if (file) {
      await this.app.locator("[data-choose]").setInputFiles(file);
      await this.app.locator("[data-files] [name=alt]").fill("Noise");
    }
    await this.app.locator("#composer .send > .button").click();
    await this.app.locator(".post", { hasText: text }).waitFor();
  }

  async send(conversation, text) {
    await this.go(`/messages/${conversation}`);
    await this.app.locator("#message").fill(text);
    await this.app.locator("#send .submit").click();
    await this.app.locator(".bubble[id^=m-]", { hasText: text }).waitFor();
  }

  async sent() {
    await this.go("/");
    // Release 0.4.0 says so, and later ones hide the line.
    await this.app
      .locator('[data-part=mirror].small[hidden], [data-part=mirror]:has-text("has everything")')
      .waitFor({ state: "attached" });
  }

  preview(path = "/") {
    return this.page.evaluate(async (path) => (await caches.match(`_${path}`, { ignoreVary: true }))?.text(), path);
  }
  hasPreview(text = "", path = "/") {
    return until(`the copy of ${path}`, async () => (await this.preview(path))?.includes(text));
  }

  // Waits for the files that are downloaded after the first page.
  hasWholeBundle() {
    const isCached = async (names) => (await Promise.all(names.map((name) => caches.match(name)))).every(Boolean);
    return until("the whole bundle", () => this.page.evaluate(isCached, LATE_FILES));
  }

  async leave() {
    await this.sent();
    await this.close();
    assert.deepEqual(this.errors, []);
  }

  // Saves the recovery phrase, and returns it.
  async writePhrases() {
    await this.go("/phrases");
    await this.press("Show my recovery phrase");
    const phrase = await this.app.locator("[data-copy]").getAttribute("data-copy");
    this.mirrorName = (await this.app.locator(".mirror-name").allTextContents())[0];
    await this.press("I've saved it");
    await this.app.locator("[name=password]").fill(phrase);
    await this.press("Continue");
    await this.app.locator("#successor").waitFor();
    return phrase;
  }

  // The same in release 0.4.0, which asks for both phrases at once. Only `releases/make.mjs` needs it.
  async writeBothPhrases() {
    await this.go("/phrases");
    await this.press("Show my recovery phrase");
    await this.app.locator('[action$="/phrases/check"]').waitFor();
    const [recovery, successor] = await Promise.all([0, 1].map((at) => this.app.locator(".words").nth(at).locator("li").allTextContents()));
    this.mirrorName = (await this.app.locator(".mirror-name").allTextContents())[0];
    await this.go("/phrases/check");
    for (const input of await this.app.locator(".pair input").all()) {
      const [phrase, number] = (await input.getAttribute("name")).split("-");
      await input.fill({ recovery, successor }[phrase][number - 1]);
    }
    await this.app.locator("button.button").click();
    await this.arrive();
    return recovery.join(" ");
  }

  // A phrase from before 0.6.0 does not say whether its account is Tor-only.
  async wipeAndRestore(phrase, { asksMode = false } = {}) {
    await this.page.goto("about:blank");
    await this.devtools.send("Storage.clearDataForOrigin", { origin: new URL(this.url).origin, storageTypes: "all" });
    await this.open();
    await this.go("/return/mirror");
    await this.app.locator("[name=list]").fill(phrase);
    await this.app.locator("[name=mirror]").fill(this.mirrorName);
    await this.press("Continue");
    if (asksMode) {
      await this.app.getByLabel("The usual way").check();
      await this.press("Continue");
    }
    await this.arrive();
  }

  // Closes the browser, and copies its data directory for the native program.
  async extract() {
    await this.close();
    const image = readFileSync(
      `${execFileSync("find", [join(this.profile, "Default/File System"), "-type", "f", "-size", "+500k"])}`.trim(),
    );
    const disk = new Disk({ read: (buffer, { at }) => image.copy(buffer, 0, at), getSize: () => image.length, truncate() {}, flush() {} });
    function copy(inode, path) {
      const bytes = Buffer.alloc(inode.size);
      disk.read(inode, bytes, 0);
      if (inode.entries) mkdirSync(path, { mode: 0o700 });
      else writeFileSync(path, bytes, { mode: 0o600 });
      for (const [name, child] of inode.entries ?? []) copy(child, join(path, name));
    }
    const computer = new Computer(this.t);
    copy(disk.root.entries.get("ourspace"), computer.home);
    return { computer, image };
  }
}
