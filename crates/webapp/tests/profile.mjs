// A newcomer's first moments, on the instrumented bundle of `cargo xtask webapp --profile`. What runs here is downloaded first.
import { writeFileSync } from "node:fs";
import { after, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Computer, club, staticHost } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

// More than the module has functions.
const PROFILE_BYTES = 200_000;
// The rest of the bundle arrives in this time at 2 Mbit/s.
const IDLE_MS = 10_000;
const profile = new Uint8Array(PROFILE_BYTES);

async function collect(phone) {
  const worker = phone.page.workers()[0];
  await worker.evaluate(async () => {
    const { prototype } = (await import("./memory.js")).Memory;
    const { bytes } = prototype;
    prototype.bytes = function (...values) {
      globalThis.linear = this.linear;
      return bytes.apply(this, values);
    };
  });
  await phone.go("/");
  const flags = await worker.evaluate((length) => new Uint8Array(globalThis.linear.buffer, 0, length).join(""), PROFILE_BYTES);
  for (let at = 0; at < PROFILE_BYTES; at++) profile[at] |= Number(flags[at]);
}

async function restart(phone) {
  await collect(phone);
  await phone.hasPreview();
  await phone.page.reload();
  await phone.app.locator("main:not([data-stored])").waitFor();
}

async function arrive(t, link, name, options) {
  const phone = new Phone(t, options);
  await phone.answer(link, name);
  await phone.arrive();
  return phone;
}

async function liveInClub(t) {
  const { ada, invite } = await club(t);
  await ada.run("profile", "--avatar", sample("a.jpg", "200x200"));
  await ada.run("post", "A *photo*, from https://club.invalid/ #choir", "--media", sample("a.jpg", "640x480"), "--alt", "Noise");
  await ada.run("post", "Welcome");
  const { id: group } = await ada.run("chat", "create", "Choir");
  await ada.run("community", "create", "Town", "--private");
  await ada.run("post", "--community", "Town", "Before anyone came");
  await ada.run("host", "wait");

  const bea = await arrive(t, await invite(), "Bea");
  await bea.send(ada.account, "Hello");
  await ada.run("message", "send", bea.account, "Hello, Bea");
  await bea.sees("Hello, Bea");
  await bea.app.locator("#message").fill("A draft");
  await bea.go("/messages");
  await bea.go("/");
  await bea.sees("Welcome");

  const cy = await arrive(t, await invite("--group", group), "Cy", { locale: "de" });
  await cy.send(group, "Hallo");
  await ada.run("message", "send", group, "Hello, Cy");
  await cy.sees("Hello, Cy");

  const poster = await invite("--community", "Town");
  await ada.leave();
  const dan = await arrive(t, poster, "Dan");
  await dan.app.getByText("Say hello").click();
  await dan.sees("Before anyone came");
  await dan.send(ada.account, "While you are away");
  await ada.start();

  await sleep(IDLE_MS);
  for (const phone of [bea, cy, dan]) {
    await restart(phone);
    await phone.app.locator("#messages").tap();
  }
  await sleep(5000);
  for (const phone of [bea, cy, dan]) await collect(phone);
}

// The inviter has no posts and no picture.
async function joinNewClub(t) {
  const { ada, invite } = await club(t, (await staticHost(t)).url);
  const { id: group } = await ada.run("chat", "create", "Choir");
  for (const locale of ["en", "de", "es", "ar"]) {
    const isGroup = ["en", "es"].includes(locale);
    const phone = await arrive(t, await invite(...(isGroup ? ["--group", group] : [])), "Zoë", { locale });
    await phone.send(isGroup ? group : ada.account, "¡Hola! مرحبا 👋");
    await ada.sees("Hola", "message", "list", isGroup ? group : phone.account);
    await phone.app.locator(".conversation .back").tap();
    await sleep(5000);
    await collect(phone);
    await phone.close();
  }
}

// The inviter has no group either.
async function joinFriend(t) {
  const { ada, invite } = await club(t, (await staticHost(t)).url);
  const phone = await new Phone(t).join(await invite(), "Bea");
  await phone.send(ada.account, "Hello");
  await ada.sees("Hello", "message", "list", phone.account);
  await collect(phone);
}

// With more than 11 entries, a `BTreeMap` runs other code.
async function joinLargeClub(t) {
  const { ada, invite } = await club(t);
  const { id: group } = await ada.run("chat", "create", "Choir");
  const poster = await invite("--group", group, "--yes");
  const members = Array.from({ length: 13 }, () => new Computer(t));
  for (const member of members) {
    await member.run("init", "--yes");
    await member.start();
    await member.run("invite", "accept", poster);
    for (const text of ["News", "More news"]) await ada.run("post", text);
  }
  const phone = await arrive(t, poster, "Eve");
  await phone.send(group, "Hello");
  for (const [number, member] of members.entries()) await member.run("message", "send", group, `Welcome ${number}`);
  await phone.sees("Welcome 12");
  await sleep(10_000);
  await restart(phone);
  await sleep(5000);
  await collect(phone);
}

// Timing decides about some functions, so the stories run side by side.
describe("the first moments", { concurrency: true }, () => {
  for (const story of [liveInClub, joinLargeClub, joinNewClub, joinNewClub, joinFriend, joinFriend]) test(story.name, story);
  after(() => writeFileSync(process.env.OURSPACE_PROFILE, profile));
});
