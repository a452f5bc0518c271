// Uses the browser app of a release, and archives its storage for `stored.test.mjs`.
//
//     OURSPACE_WEBAPP=BUNDLE OURSPACE_PROGRAM=PROGRAM OURSPACE_PEERS=FOLDER node make.mjs VERSION
//
// The bundle and the program are the release's, and `cargo xtask peers` prints the folder. Run it once per release,
// never to make a test pass. The keys in the archive are for tests only.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Disk } from "../../static/disk.js";
import { club, staticHost, until } from "../native.mjs";
import { Phone, sample } from "../phone.mjs";
import { dumpStorage, writeArchive } from "./archive.mjs";

/** @typedef {import("../native.mjs").Computer} Computer */
/** @typedef {import("./archive.mjs").Expected} Expected */

const release = process.argv[2];
assert.match(release ?? "", /^\d+\.\d+\.\d+$/, "usage: node make.mjs VERSION");
/** The first release with a browser app has no open links, communities or events. */
const isFirstRelease = release === "0.4.0";
const photo = () => sample("a.jpg", "320x240");

/** @param {Phone} bea @param {Computer} ada @returns {Promise<Expected["posts"]>} */
async function writePosts(bea, ada) {
  const posts = { photo: "An old photo", public: "An old public post", friend: "Only for Ada's friends" };
  await bea.post(posts.public);
  await bea.post(posts.photo, { file: photo(), audience: "friends" });
  await ada.sees(posts.photo, "timeline");
  await ada.run("post", posts.friend, "--audience", "friends");
  await bea.sees(posts.friend);
  return posts;
}

/**
 * Sends a message from the phone, and one back.
 * @param {Phone} bea @param {Computer} ada @param {[bea: string, ada: string]} ids The conversation's ID on each side.
 * @param {string[]} texts
 */
async function converse(bea, ada, [beasId, adasId], texts) {
  await bea.send(beasId, texts[0]);
  await ada.sees(texts[0], "message", "list", adasId);
  await ada.run("message", "send", adasId, texts[1]);
  await bea.sees(texts[1]);
  return { id: beasId, texts };
}

/** @param {Phone} bea @param {Computer} ada @param {string} name */
async function joinGroup(bea, ada, name) {
  const { id } = await ada.run("chat", "create", name, bea.account);
  await bea.go("/messages");
  await bea.app.getByText(name).click();
  await bea.app.locator("[value=join]").click();
  await bea.app.locator("#message").waitFor();
  return { name, ...(await converse(bea, ada, [id, id], ["Hello group", "See you on Friday"])) };
}

/** @param {Phone} bea @param {string} name @param {boolean} isPrivate */
async function foundCommunity(bea, name, isPrivate) {
  await bea.go("/communities");
  if (!(await bea.app.locator("[name=name]").isVisible())) await bea.app.getByText("New community").click();
  await bea.app.locator("[name=name]").fill(name);
  await bea.app.locator(`[name=private][value=${isPrivate}]`).check();
  await bea.press("Create community");
  const post = `Welcome to ${name}`;
  await bea.app.locator("#text").fill(post);
  await bea.app.locator("#composer .send > .button").click();
  await bea.app.locator(".post", { hasText: post }).waitFor();
  return { path: new URL(bea.page.frames()[1].url()).pathname.split("/_")[1], name, post };
}

/** @param {Phone} bea @param {string} title */
async function postEvent(bea, title) {
  await bea.go("/events");
  await bea.app.getByText("New event").click();
  for (const [name, value] of Object.entries({ title, "start-date": "2041-03-30", "start-time": "19:00", place: "Town hall" }))
    await bea.app.locator(`[name=${name}]`).fill(value);
  await bea.press("Post event");
  await bea.sees("30 Mar 2041");
  return title;
}

/** @param {Phone} bea @returns {Promise<string>} */
async function createLink(bea) {
  await bea.go("/invite");
  await bea.app.locator("#new-link summary").click();
  await bea.app.locator("#new-link [name=uses]").fill("2");
  await bea.app.locator("#new-link button").click();
  return bea.app.locator("#invitation:not([data-spare]) code.link").innerText();
}

/** @param {Phone} bea @param {string} text */
async function leaveDraft(bea, text) {
  await bea.go("/");
  await bea.app.locator("#text").fill(text);
  await bea.app.locator("[data-choose]").setInputFiles(photo());
  await bea.app.locator("[data-files] [name=alt]").fill("Noise");
  return text;
}

/**
 * Zeroes the file that reserves space for a full disk. Its 2 MB of random bytes are never read, and do not compress.
 * @param {string} base64 The app's file system.
 */
async function blankReserve(base64) {
  const image = Buffer.from(base64, "base64");
  /** @type {Omit<import("../../static/blocks.js").AccessHandle, "close">} */
  const handle = {
    read: (buffer, { at }) => image.copy(buffer, 0, at),
    write: (buffer, { at }) => Buffer.from(buffer).copy(image, at),
    getSize: () => image.length,
    truncate() {},
    flush() {},
  };
  const disk = new Disk(handle);
  const reserve = disk.root.entries.get("ourspace").entries.get("reserve");
  if (reserve) disk.blocks.zero(reserve.blocks, 0, reserve.size);
  return image.toString("base64");
}

test(`archive the storage of release ${release}`, async (t) => {
  const host = await staticHost(t);
  const { mirror, ada } = await club(t, host.url);
  await ada.run("host", "wait");
  const invitation = await ada.run("invite", "create", ...(isFirstRelease ? ["--phone"] : []));
  const bea = await new Phone(t).join(isFirstRelease ? invitation.link : invitation.url, "Bea");
  await ada.sees('"state":"friends"', "friend", "list");
  const friend = { account: ada.account, name: "Ada <b>" };
  const posts = await writePosts(bea, ada);
  const conversations = [
    { name: friend.name, ...(await converse(bea, ada, [ada.account, bea.account], ["An old message", "An old answer"])) },
    await joinGroup(bea, ada, "Family"),
  ];
  const later = !isFirstRelease && {
    communities: [await foundCommunity(bea, "Town choir", true), await foundCommunity(bea, "Open garden", false)],
    event: await postEvent(bea, "Rehearsal"),
    link: await createLink(bea),
  };
  await (isFirstRelease ? bea.writeBothPhrases() : bea.writePhrases());
  await bea.sent();
  assert.deepEqual(bea.errors, []);

  await Promise.all([mirror.stop(), ada.stop()]);
  const undelivered = "Still on the phone";
  await bea.send(ada.account, undelivered);
  const draft = await leaveDraft(bea, "Half a thought");
  if (!isFirstRelease) await bea.hasPreview();

  // No page of the app is at this path, so the worker ends as it does when a user closes the tab.
  await bea.page.goto(`${host.url}blank`);
  await until("the worker's end", () => bea.page.workers().length === 0);
  const expected = { account: bea.account, friend, posts, draft, conversations, undelivered, ...later };
  const storage = await bea.page.evaluate(dumpStorage);
  for (const [name, base64] of Object.entries(storage.files)) storage.files[name] = await blankReserve(base64);
  writeArchive(release, { date: new Date().toISOString(), expected, storage });
});
