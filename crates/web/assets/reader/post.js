// Finds one post in the signed tree, however old it is (spec 5.4).
import { links } from "./verify.js";

/** @typedef {import("./site.js").Site} Site */

const C1 = 0x87c37b91114253d5n;
const C2 = 0x4cf5ad432745937fn;
const wrap = (/** @type {bigint} */ value) => BigInt.asUintN(64, value);
const rotate = (/** @type {bigint} */ value, /** @type {bigint} */ by) => wrap((value << by) | (wrap(value) >> (64n - by)));

/** @param {bigint} value */
function finalize(value) {
  for (const factor of [0xff51afd7ed558ccdn, 0xc4ceb9fe1a85ec53n, 1n]) value = wrap((value ^ (value >> 33n)) * factor);
  return value;
}

/**
 * The first 64 bits of MurmurHash3 x64 128, in hexadecimal. An ID is exactly one of its blocks.
 * @param {string} id
 */
function hash(id) {
  const block = new DataView(new TextEncoder().encode(id).buffer);
  const first = wrap(rotate(rotate(block.getBigUint64(0, true) * C1, 31n) * C2, 27n) * 5n + 0x52dce729n);
  const second = wrap((rotate(rotate(block.getBigUint64(8, true) * C2, 33n) * C1, 31n) + first) * 5n + 0x38495ab5n);
  const sum = wrap((first ^ 16n) + (second ^ 16n));
  return wrap(finalize(sum) + finalize(wrap(sum + (second ^ 16n))))
    .toString(16)
    .toUpperCase()
    .padStart(16, "0");
}

/**
 * @param {Site} site
 * @param {Uint8Array} [directory]
 */
const entries = async (site, directory) =>
  new Map(/** @type {[string, Uint8Array][]} */ (directory ? links(await site.block(directory)) : []));

/**
 * The CID of a post's page, if the tree has it.
 * @param {Site} site
 * @param {string} id
 */
async function locate(site, id) {
  let shard = site.root?.get("posts");
  for (const slot of hash(id).match(/../g) ?? []) {
    const all = await entries(site, shard);
    const folder = all.get(id) ?? all.get(slot + id);
    if (folder) return (await entries(site, folder)).get("index.html");
    shard = all.get(slot);
  }
}

/**
 * The post as an item of a JSON Feed. Rejects if a block on the way fails verification.
 * @param {Site} site
 * @param {string} id
 */
export async function findPost(site, id) {
  const cid = /^[a-z2-7]{16}$/.test(id) && (await locate(site, id));
  if (!cid) return;
  const html = await (await site.file(cid, `posts/${id}/index.html`)).text();
  const post = new DOMParser().parseFromString(html, "text/html").querySelector("article");
  const time = post?.querySelector("time");
  time?.closest(".meta")?.remove();
  return post && time ? { date_published: time.dateTime, content_html: post.innerHTML } : undefined;
}
