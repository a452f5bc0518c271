// The app by itself, from a subfolder of a static host.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { BUNDLE, Computer, folder, staticHost, until } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

test("it posts and searches without a network, and the native program verifies its data", async (t) => {
  const host = await staticHost(t);
  const phone = await new Phone(t).create(host.url);
  await phone.sees("you have no mirror");
  await phone.hasWholeBundle();
  await phone.close();
  host.isDown = true;
  await phone.open();
  await phone.post("At the lake", { file: sample("a.jpg", "4000x3000") });
  await phone.app.locator(".post img[alt=Noise]").evaluate((image) => image.decode());
  await phone.post("Waves", { file: sample("a.mp4", "640x480", 100), audience: "friends" });
  await phone.app.locator(".post video").evaluate((video) => Object.assign(video, { muted: true, currentTime: 3 }).play());
  await phone.post('Type href="/x"');
  await phone.post("Hello @example.org and @ada.eth");
  await phone.go("/search?q=lake");
  await phone.app.locator(".post").waitFor();
  await phone.go("/help/phone");
  await phone.app.locator(".manual h1").waitFor();
  const { computer } = await phone.extract();
  assert.equal((await computer.run("verify")).valid, true);
  await computer.sees("Waves", "timeline");
  assert.deepEqual([phone.errors, host.strays], [[], []]);
});

test("a 200-megapixel photo is shrunk, and an image that is too large is refused", async (t) => {
  const phone = await new Phone(t).create((await staticHost(t)).url);
  await phone.post("Huge", { file: sample("a.jpg", "16320x12240") });
  await phone.post("At the limit", { file: sample("a.png", "5200x5000") });
  await phone.app.locator("#text").fill("Kept");
  await phone.app.locator("[data-choose]").setInputFiles(sample("a.png", "5200x5002"));
  await phone.app.locator("[data-files] [name=alt]").fill("Noise");
  await phone.app.locator("#composer .send > .button").click();
  await phone.sees("26 megapixels");
  assert.equal(await phone.app.locator("#text").inputValue(), "Kept");
});

test("every link and form leads somewhere", async (t) => {
  const host = await staticHost(t);
  const phone = await new Phone(t).create(host.url);
  await phone.post("Hello #there");
  const { seen, broken } = await phone.page.evaluate(async () => {
    const stranger = `0x${"1".repeat(40)}`;
    const urls = new Set(["", `at/${stranger}`, `messages/${stranger}`].map((path) => `${location.href}_/${path}`));
    const broken = [];
    for (const url of urls) {
      const response = await fetch(url).catch(() => ({ status: 500 }));
      if (response.status === 404 || response.status >= 500 || !url.includes("/_/")) broken.push(url);
      if (!response.ok) continue;
      for (const element of new DOMParser().parseFromString(await response.text(), "text/html").querySelectorAll("a[href], form[action]")) {
        const target = new URL(element.getAttribute("href") ?? element.getAttribute("action"), response.url);
        if (target.origin === location.origin && urls.size < 300) urls.add(target.href.split("#")[0]);
      }
    }
    return { seen: urls.size, broken };
  });
  assert.deepEqual([broken, phone.errors, host.strays], [[], [], []]);
  assert.ok(seen > 50, `${seen}`);
});

test("the account key is erased with the phrases, which then stand in for it", async (t) => {
  const phone = await new Phone(t).create((await staticHost(t)).url);
  assert.ok((await phone.extract()).image.includes("kdfparams"));
  await phone.open();
  const phrase = await phone.writePhrases();
  for (const typed of [`${"abandon ".repeat(11)}about`, phrase]) {
    await phone.go("/devices");
    await phone.app.locator("[value=renew]").click();
    await phone.app.locator("textarea[name=password]").fill(typed);
    await phone.press("Continue");
    await (typed !== phrase ? phone.sees("isn't this account's recovery phrase") : phone.app.locator("[value=renew]:visible").waitFor());
  }
  await phone.post("Still me");
  assert.ok(!(await phone.extract()).image.includes("kdfparams"));
});

test("a second tab takes over, and another site cannot use the app", async (t) => {
  const [host, other] = [await staticHost(t), await staticHost(t)];
  const phone = await new Phone(t).create(host.url);
  const first = phone.page;
  await phone.launch();
  await phone.open();
  await phone.post("From the second tab");
  await first.getByText("Use here").click();
  await phone.page.getByText("open in another tab").waitFor();
  await first.frameLocator("iframe").getByText("From the second tab").waitFor();
  await phone.page.goto(`${other.url}page`);
  await phone.page.setContent(
    `<iframe name="frame"></iframe><form action="${host.url}_/write" method="post" enctype="multipart/form-data"><input name="text" value="Forged"><button formtarget="frame">Frame</button><button>Tab</button></form>`,
  );
  await Promise.all([phone.page.waitForEvent("framenavigated"), phone.page.getByText("Frame").click()]);
  await phone.page.getByText("Tab").click();
  await phone.sees("From the second tab");
  assert.equal(await phone.app.getByText("Forged").count(), 0);
});

test("a new bundle opens the old data, and verify tells the two apart", async (t) => {
  const host = await staticHost(t);
  const verify = () =>
    new Computer(t).run("verify", `${host.url}#ourspace:x`, "--app-dir", BUNDLE).catch((error) => JSON.parse(error.stdout));
  const phone = await new Phone(t).create(host.url);
  await phone.post("Before");
  assert.equal((await verify()).valid, true);
  cpSync(BUNDLE, (host.bundle = folder()), { recursive: true });
  const edit = (name, from, to) => writeFileSync(join(host.bundle, name), readFileSync(join(host.bundle, name), "utf8").replace(from, to));
  edit("index.html", "<body", '<body id="new"');
  await phone.hasPreview("Before");
  edit(
    "service-worker.js",
    ...[BUNDLE, host.bundle].map((path) =>
      createHash("sha256")
        .update(readFileSync(join(path, "index.html")))
        .digest("hex"),
    ),
  );
  edit("service-worker.js", 'VERSION = "', 'VERSION = "new');
  assert.deepEqual(
    (await verify()).different,
    ["", "index.html", "service-worker.js"].map((name) => host.url + name),
  );
  // A reload would race with the download: the app switches by itself if that is ready when it starts.
  await phone.page.evaluate(async () => void (await (await navigator.serviceWorker.ready).update()));
  await until("the download", () => phone.page.evaluate(async () => Boolean((await navigator.serviceWorker.ready).waiting)));
  await phone.page.reload();
  await phone.page.locator("#new").waitFor({ state: "attached" });
  await phone.sees("Before");
  assert.equal((await phone.page.evaluate(() => caches.keys())).filter((name) => /^ourspace .*[0-9a-f]{64}$/.test(name)).length, 1);
});

test("a full quota refuses a post, and loses nothing", async (t) => {
  const phone = await new Phone(t).create((await staticHost(t)).url);
  await phone.post("Kept");
  const { origin } = new URL(phone.url);
  const { usage } = await phone.devtools.send("Storage.getUsageAndQuota", { origin });
  await phone.devtools.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: usage });
  await phone.page.reload();
  await phone.sees("Kept");
  const refusal = await phone.page.evaluate(async () => {
    for (let count = 0; count < 1000; count++) {
      const body = new FormData();
      body.set("audience", "public");
      body.set("text", crypto.getRandomValues(new Uint32Array(5000)).join(" "));
      const response = await fetch("_/write", { method: "POST", headers: { "X-Part": "1" }, body });
      if (!response.ok) return response.text();
    }
  });
  assert.match(refusal, /is full/);
  await phone.page.reload();
  await phone.go("/search?q=Kept");
  await phone.app.locator(".post").waitFor();
  await phone.devtools.send("Storage.overrideQuotaForOrigin", { origin });
  await phone.post("Room again");
  assert.equal((await (await phone.extract()).computer.run("verify")).valid, true);
});

test("a browser that cannot keep an account is told why", async (t) => {
  const { url } = await staticHost(t);
  const macSafari = () => {
    for (const [name, value] of Object.entries({ vendor: "Apple Computer, Inc.", platform: "MacIntel", maxTouchPoints: 0 }))
      Object.defineProperty(navigator, name, { value });
  };
  for (const [script, message, options] of [
    ["delete globalThis.WebAssembly", "Lockdown Mode"],
    ["navigator.storage.getDirectory = () => Promise.reject()", "privaten Tab", { locale: "de-AT" }],
    ["navigator.standalone = false", "Add to Home Screen"],
    [macSafari, "Add to Dock"],
    ["", "inside another app", { userAgent: "Mozilla/5.0 (Linux; Android 14; wv) Instagram" }],
    ["", "inside another app", { userAgent: "Mozilla/5.0 (Linux; Android 14) Chrome/140 WA4A/2.26" }],
    ["", "inside another app", { userAgent: "Mozilla/5.0 (iPhone) Safari/604.1 [WAiOS/2.26]" }],
    ["globalThis.TelegramWebview = {}", "inside another app"],
    ["delete globalThis.DecompressionStream", "too old"],
    ["delete Navigator.prototype.languages", "hasn't started"],
  ]) {
    const phone = new Phone(t, options);
    await phone.launch();
    await phone.page.addInitScript(script);
    await phone.open(url);
    await phone.page.getByText(message).waitFor();
    await phone.close();
  }
});
