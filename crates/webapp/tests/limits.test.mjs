// The limits that the manual states.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { club, folder, staticHost, until } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

function recording(megabytes) {
  const path = join(folder(), "a.wav");
  execFileSync("ffmpeg", ["-v", "error", "-f", "s16le", "-i", "-", "-c", "copy", path], { input: randomBytes(megabytes * 1e6) });
  return path;
}

test("beyond 1 GB, the oldest media of others is evicted, and no text or own media", async (t) => {
  const { mirror, ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.post("Mine", { file: sample("a.jpg", "640x480") });
  const usage = () => bea.page.evaluate(async () => (await navigator.storage.estimate()).usage);
  const player = (number) => bea.app.locator(".post", { hasText: `Episode ${number}.` }).locator(".player");
  for (let number = 1; number <= 24; number++) {
    const path = recording(50);
    await ada.run("post", `Episode ${number}.`, "--media", path, "--alt", "Noise");
    rmSync(path);
    await player(number).waitFor();
    await until(`episode ${number}`, async () => {
      await bea.go("/");
      return !(await player(number).locator("p.small").count());
    });
  }
  await Promise.all([mirror.stop(), ada.stop()]);
  t.diagnostic(`${await usage()} bytes, ${bea.megabytes()} MB of memory`);
  assert.ok((await usage()) < 1.2e9);
  await bea.page.reload();
  for (const [number, missing] of [
    [1, 1],
    [5, 1],
    [7, 0],
    [24, 0],
  ]) {
    await bea.go(`/search?q="Episode ${number}"`);
    await player(number).waitFor();
    assert.equal(await player(number).locator("p.small").count(), missing, `episode ${number}`);
  }
  await bea.go("/search?q=Mine");
  await bea.app.locator(".post img[alt=Noise]").evaluate((image) => image.decode());
});

test("a 300 MB upload is not held in memory", async (t) => {
  const phone = await new Phone(t).create((await staticHost(t)).url);
  const before = phone.megabytes();
  let peak = before;
  const timer = setInterval(() => (peak = Math.max(peak, phone.megabytes())), 250);
  await phone.post("Long", { file: recording(300) }).finally(() => clearInterval(timer));
  t.diagnostic(`${before} MB, then ${peak} MB`);
  assert.ok(peak - before < 150);
});

test("a file in a message can have 16 MiB, and survives a restore", async (t) => {
  const { ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  const path = join(folder(), "a.bin");
  async function send(size) {
    writeFileSync(path, Buffer.alloc(size, 1));
    await bea.go(`/messages/${ada.account}`);
    await bea.app.locator("#send [type=file]").setInputFiles(path);
    await bea.app.locator("#send .submit").click();
  }
  await send(16 << 20);
  await ada.sees('"state":"complete"', "message", "list", bea.account);
  await send((16 << 20) + 1);
  await bea.sees("at most 16 MiB");
  await ada.run("message", "send-file", bea.account, path);
  await bea.sees("only on a computer");
  const phrase = await bea.writePhrases();
  await bea.sent();
  await bea.wipeAndRestore(phrase);
  await bea.go(`/messages/${ada.account}`);
  assert.equal(
    await bea.app
      .locator(".bubble a[download]")
      .first()
      .evaluate(async ({ href }) => (await (await fetch(href)).blob()).size),
    16 << 20,
  );
});

test("a phone sends and downloads a group's large file", async (t) => {
  const { ada, invite } = await club(t);
  const { id } = await ada.run("chat", "create", "Choir");
  const bea = await new Phone(t).join(await invite("--group", id), "Bea");
  const path = join(folder(), "a.bin");
  const size = 40e6;
  writeFileSync(path, randomBytes(size));
  await bea.go(`/messages/${id}`);
  await bea.app.locator("#send [type=file]").setInputFiles(path);
  await bea.app.locator("#send .submit").click();
  await ada.sees("a.bin", "message", "list", id);
  const [sent] = await ada.run("message", "list", id);
  await ada.run("message", "download", id, sent.id);
  await ada.sees('"state":"complete"', "message", "list", id);

  await ada.run("message", "send-file", id, path);
  await bea.press("Download");
  const received = bea.app.locator(".bubble a[download]").nth(1);
  await received.waitFor();
  assert.equal(await received.evaluate(async ({ href }) => (await (await fetch(href)).blob()).size), size);
});

test("a community's files beyond 150 MB are evicted, so new posts keep arriving", async (t) => {
  const { ada } = await club(t);
  const { id } = await ada.run("community", "create", "Choir", "--public");
  const bea = await new Phone(t).join((await ada.run("invite", "create", "--community", id)).url, "Bea");
  async function play(number) {
    await bea.go(`/communities/${id}`);
    const audio = bea.app.locator(".post", { hasText: `Song ${number}.` }).locator("audio");
    const size = () => audio.evaluate(async (one) => (await (await fetch((one.querySelector("source") ?? one).src)).blob()).size);
    await until(`song ${number}`, async () => (await size()) > 24e6);
  }
  for (let number = 1; number <= 12; number++) {
    const path = recording(24);
    await ada.run("post", `Song ${number}.`, "--community", id, "--media", path, "--alt", "Noise");
    rmSync(path);
    await ada.run("host", "wait");
    await play(number);
  }
  await play(1);
  const files = join((await bea.extract()).computer.home, "files");
  assert.equal(readdirSync(files).filter((name) => statSync(join(files, name)).size > 24e6).length, 6);
});

test("a phone that cannot hand over its files takes no more than 200 MB of a community", async (t) => {
  const { ada, mirror } = await club(t);
  const { id } = await ada.run("community", "create", "Choir", "--public");
  const bea = await new Phone(t).join((await ada.run("invite", "create", "--community", id)).url, "Bea");
  await bea.sent();
  await mirror.stop();
  for (let number = 1; number <= 10; number++) {
    await bea.go(`/communities/${id}`);
    await bea.app.locator("#text").fill(`Song ${number}.`);
    await bea.app.locator("[data-choose]").setInputFiles(recording(24));
    await bea.app.locator("[data-files] [name=alt]").fill("Noise");
    await bea.app.locator("#composer .send > .button").click();
    if (number < 10) await bea.app.locator(".post", { hasText: `Song ${number}.` }).waitFor();
    if (number < 10) await bea.app.locator("[data-files] [name=alt]").waitFor({ state: "detached" });
  }
  await bea.sees("no space left for this community");
});
