// Finds the app's pages by following its links.
import { job } from "./common.mjs";

/** Pages that only a script or another site leads to. */
const UNLINKED = ["/", "/search?q=Welcome", "/write", "/chats", "/directory", "/held", "/moves", "/starter-packs", "/no-such-page"];
/** Downloads, and links that start something. */
const SKIPPED = /^\/(media|avatars|look|website\/preview|link\.svg|api\/|help\/.|backup)|\.(ics|zip|json|svg|png)$/;

/** A path without its IDs. @param {string} path */
export const shape = (path) => path.replace(/0x[\da-f]{40}/gi, "ACCOUNT").replace(/\b[\da-z]{16,}\b/gi, "ID");

/**
 * Opens up to `each` pages of every shape, and yields their paths.
 * @param {any} page @param {number} each @returns {AsyncGenerator<string>}
 */
export async function* crawl(page, each) {
  const paths = new Set(UNLINKED);
  /** @type {Map<string, number>} */
  const seen = new Map();
  for (const path of paths) {
    const count = seen.get(shape(path)) ?? 0;
    if (count >= each || SKIPPED.test(path)) continue;
    seen.set(shape(path), count + 1);
    await page.goto(new URL(path, job.app).href);
    /** @type {string[]} */
    const links = await page.evaluate(`[...document.links].filter((one) => one.origin === origin).map((one) => one.pathname + one.search)`);
    for (const link of links) paths.add(link);
    yield path;
  }
}
