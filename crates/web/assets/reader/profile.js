// The public page's Follow panel, feed link, default avatar and banner.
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
