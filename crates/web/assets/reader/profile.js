// The public page's counts, Follow panel, feed link, default avatar and banner.
import { named } from "./site.js";

/**
 * Rejects if the banner is missing or fails verification; the default one then stays.
 * @param {import("./site.js").Site} site
 * @param {Record<string, string>} words
 */
export async function showProfile(site, words) {
  const panel = /** @type {HTMLElement} */ (document.querySelector("#subscribe"));
  panel.querySelector("h2")?.append(words.follow);
  panel.querySelector("a")?.setAttribute("href", new URL("feed.xml", site.base).href);
  panel.hidden = false;
  if (!document.querySelector("#face")) {
    const src = `identicon/${site.record?.account}`;
    document.querySelector("h1")?.before(Object.assign(new Image(), { src, id: "face", alt: "" }));
  }
  const profile = await site.top("profile.json");
  const path = profile && JSON.parse(await profile.text()).banner?.url;
  if (!/^media\/[\w/.-]+$/.test(path)) return;
  const src = URL.createObjectURL(await site.file(named(path), path));
  document.querySelector("#banner")?.append(Object.assign(new Image(), { src, alt: "" }));
}

/**
 * Counts only verified data. The tree has no totals and no followers, so a feed with archive pages
 * shows a lower bound. Rejects if the follows fail verification.
 * @param {import("./site.js").Site} site
 * @param {{items: unknown[], next_url?: string}} feed
 * @param {Record<string, string>} words
 */
export async function showCounts(site, feed, words) {
  const file = await site.top("follows.json");
  /** @type {{account?: string, following?: boolean}[]} */
  const follows = (file && JSON.parse(await file.text()).follows) ?? [];
  const following = follows.filter((follow) => follow.account && follow.following).length;
  const posts = `${feed.items.length}${feed.next_url ? "+" : ""}`;
  document.querySelector("#counts")?.append(`${words.posts}: ${posts} · ${words.follows}: ${following}`);
}
