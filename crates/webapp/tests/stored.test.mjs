// Today's app opens what each release left in a browser, while the account's mirror is gone. See `releases/make.mjs`.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cpSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { BUNDLE, folder, staticHost, until } from "./native.mjs";
import { Phone } from "./phone.mjs";
import { loadStorage, readArchive } from "./releases/archive.mjs";

const RELEASES = readdirSync(new URL("releases", import.meta.url)).flatMap((name) => name.match(/^(.*)\.json\.gz$/)?.[1] ?? []);
assert.ok(RELEASES.length);
const HOUR = 3_600_000;
const DAY = 24 * HOUR;

// Runs in the pages and the worker.
function shiftClock(offset) {
  const { now } = Date;
  Date.now = () => now() + offset;
}

// Runs in the worker: the write whose number is in the worker's URL stops halfway, and nothing more is written.
function tearWrite() {
  let countdown = Number(new URLSearchParams(location.search).get("tear") ?? Infinity);
  const { prototype } = globalThis.FileSystemSyncAccessHandle;
  const { write } = prototype;
  prototype.write = function (bytes, options) {
    if (--countdown) return write.call(this, bytes, options);
    write.call(this, bytes.subarray(0, bytes.length / 2), options);
    this.close();
    console.info("torn");
    throw new Error("torn");
  };
}

// Runs in the shell.
function requestTear(number) {
  globalThis.Worker = class extends Worker {
    constructor(url, options) {
      super(`${url}?tear=${number}`, options);
    }
  };
}

// A copy of the bundle whose worker runs `script` first. Playwright reaches a worker only after it has started.
function bundleWithPrelude(script) {
  const bundle = folder();
  cpSync(BUNDLE, bundle, { recursive: true });
  const edit = (name, change) => writeFileSync(join(bundle, name), change(readFileSync(join(bundle, name), "utf8")));
  const hash = (path) =>
    createHash("sha256")
      .update(readFileSync(join(path, "worker.js")))
      .digest("hex");
  edit("worker.js", (text) => `${script}\n${text}`);
  edit("service-worker.js", (text) => text.replace(hash(BUNDLE), hash(bundle)));
  return bundle;
}

// A phone with a release's storage. Its clock is an hour after the archive's date, because devices, links and queued messages expire.
class OldPhone extends Phone {
  static async load(t, { date, storage }) {
    const host = await staticHost(t);
    // Another program may have the old mirror's port by now.
    const phone = new OldPhone(t, { names: `MAP ${new URL(host.url).host} 127.0.0.1` });
    phone.url = host.url;
    phone.clockOffset = Date.parse(date) + HOUR - Date.now();
    host.bundle = bundleWithPrelude(`(${shiftClock})(${phone.clockOffset}); (${tearWrite})();`);
    await phone.launch();
    await phone.page.goto(`${host.url}blank`);
    await phone.page.evaluate(loadStorage, storage);
    return phone;
  }

  async launch() {
    await super.launch();
    await this.page.addInitScript(shiftClock, this.clockOffset);
  }

  // Starts the app, and kills the browser at a write to its file. Returns false if the timeline appeared first.
  async killAtWrite(number) {
    await this.close();
    await this.launch();
    await this.page.addInitScript(requestTear, number);
    let isTorn = false;
    this.page.on("console", (message) => (isTorn ||= message.text() === "torn"));
    await this.open();
    await until("the write or the timeline", async () => isTorn || (await this.app.locator("#posts").count()));
    await this.kill();
    return isTorn;
  }
}

async function hasEverything(phone, { account, friend, posts, conversations, undelivered, link, communities = [], event }) {
  assert.equal((await phone.arrive()).account, account);
  await phone.go("/");
  for (const text of Object.values(posts)) await phone.sees(text);
  const photo = phone.app.locator(".post", { hasText: posts.photo }).locator("img[alt=Noise]");
  await photo.scrollIntoViewIfNeeded();
  await photo.evaluate((image) => image.decode());
  await phone.go("/friends");
  await phone.app.locator("[data-part=friends]").getByText(friend.name).waitFor();
  assert.equal(await phone.app.locator('[action$="/friends/confirm"]').count(), 0);
  for (const { id, name, texts } of conversations) {
    await phone.go("/messages");
    await phone.sees(name);
    await phone.go(`/messages/${id}`);
    for (const text of texts) await phone.app.locator(".bubble", { hasText: text }).waitFor();
  }
  await phone.go(`/messages/${friend.account}`);
  assert.doesNotMatch(await phone.app.locator(".bubble", { hasText: undelivered }).innerText(), /✓/);
  for (const { path, name, post } of communities) {
    await phone.go("/communities");
    await phone.app.locator("[data-part=communities] li", { hasText: name }).getByText("Moderator").waitFor();
    await phone.go(path);
    await phone.sees(post);
  }
  if (event) {
    await phone.go("/events");
    await phone.sees(event);
  }
  if (link) {
    await phone.go("/invite");
    await phone.app.locator("[data-part=links] form", { hasText: "For 2 people" }).getByRole("link").click();
    await phone.sees(link);
  }
}

// Publishes what is in the composer.
async function publish(phone, text) {
  await phone.app.locator("#composer .send > .button").click();
  await phone.app.locator(".post", { hasText: text }).waitFor();
}

async function canWrite(phone, { draft, conversations, communities = [] }) {
  await phone.go("/");
  await phone.app.locator("[data-files] [name=alt]").waitFor();
  assert.equal(await phone.app.locator("#text").inputValue(), draft);
  await publish(phone, draft);
  await phone.app
    .locator(".post", { hasText: draft })
    .locator("img[alt=Noise]")
    .evaluate((image) => image.decode());
  await phone.post("A new public post");
  await phone.post("Still friends", { audience: "friends" });
  for (const { id } of conversations) await phone.send(id, "A new message");
  for (const { path, name } of communities) {
    await phone.go(path);
    await phone.app.locator("#text").fill(`News for ${name}`);
    await publish(phone, `News for ${name}`);
  }
}

async function opensWhole(phone, expected) {
  await phone.open();
  await hasEverything(phone, expected);
  await canWrite(phone, expected);
  assert.deepEqual(phone.errors, []);
  const { computer } = await phone.extract();
  computer.shiftClock(Math.ceil(phone.clockOffset / DAY));
  assert.equal((await computer.run("verify")).valid, true);
}

for (const release of RELEASES) {
  const archive = readArchive(release);

  test(`the storage of ${release} opens whole, and takes new posts`, async (t) => {
    await opensWhole(await OldPhone.load(t, archive), archive.expected);
  });

  test(`the storage of ${release} survives kills during its first start`, async (t) => {
    const phone = await OldPhone.load(t, archive);
    // Each start gets further than the last, until one has migrated everything.
    let kills = 0;
    while (await phone.killAtWrite(2 * 3 ** kills)) kills++;
    assert.ok(kills > 0);
    t.diagnostic(`${kills} starts were killed`);
    await opensWhole(phone, archive.expected);
  });
}
