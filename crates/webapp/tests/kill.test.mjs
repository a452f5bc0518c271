import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { staticHost } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

const KILLS = 200;

// Runs in the shell, until the worker is gone.
async function keepPosting([round, photo]) {
  for (let number = round; ; number++) {
    const body = new FormData();
    body.set("text", `post-${round}-${number}.`);
    if (number % 3 === 0) body.set("audience", "friends");
    if (number % 4 === 0) body.set("file", new Blob([Uint8Array.from(photo)]), "a.jpg");
    const response = await fetch("_/write", { method: "POST", headers: { "X-Part": "1" }, body });
    console.info(response.ok ? body.get("text") : `ERROR ${await response.text()}`);
  }
}

// Runs in the worker: a later write stops halfway, and nothing more is written.
function tearWrite(countdown) {
  const { prototype } = globalThis.FileSystemSyncAccessHandle;
  const { write } = prototype;
  prototype.write = function (bytes, options) {
    if (countdown--) return write.call(this, bytes, options);
    write.call(this, bytes.subarray(0, Math.random() * bytes.length), options);
    this.close();
    throw new Error("torn");
  };
}

test(`${KILLS} kills of the worker and the browser lose nothing that was acknowledged`, async (t) => {
  const phone = await new Phone(t).create((await staticHost(t)).url);
  const photo = [...readFileSync(sample("a.jpg", "160x120"))];
  const acknowledged = new Set();
  for (let round = 0; round < KILLS; round++) {
    const { page } = phone;
    const record = (message) => message.text().startsWith("post-") && acknowledged.add(message.text());
    page.on("console", record);
    if (round % 2) await page.workers().at(-1).evaluate(tearWrite, randomInt(400));
    page.evaluate(keepPosting, [round, photo]).catch(() => {});
    await (round % 2 ? page.getByText("torn").waitFor() : sleep(randomInt(500)));
    if (round % 4 === 0) await phone.kill();
    await phone.open();
    page.off("console", record);
    await phone.arrive();
  }
  const { computer } = await phone.extract();
  assert.equal((await computer.run("verify")).valid, true);
  const stored = JSON.stringify(await computer.run("timeline", "--limit", "10000"));
  assert.deepEqual(
    [...acknowledged].filter((text) => !stored.includes(text)),
    [],
  );
  assert.deepEqual(
    phone.errors.filter((text) => /ERROR|RuntimeError/.test(text)),
    [],
  );
  assert.ok(acknowledged.size > KILLS / 2);
  t.diagnostic(`${acknowledged.size} posts were acknowledged`);
});
