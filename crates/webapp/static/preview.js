// A copy of the top of the timeline, which the service worker puts into the shell while the node starts.
//
// It is deleted whenever the timeline may change, and made again afterward, so it does not outlast a deleted post.
// It has no messages, and so nothing with a timer.
import { FOLDER, PAGES } from "./screen.js";

const CACHE = "preview";
const POSTS = 8;
const DEBOUNCE_MS = 1500;
/** Requests that remove nothing from the timeline. */
const HARMLESS = /^\/(read$|alerts|write\/|api\/v1\/uploads|messages\/\w+(\/draft|\/read|\/typing)?$)/;

let timer = 0;
/** Counts the changes, so that a copy which one has overtaken is not stored. */
let changes = 0;
let isWatching = false;

/** The shell also calls this before the node starts, which may learn of a deletion before anyone listens. */
export const discard = async () => (await caches.open(CACHE)).delete(FOLDER);

/** @param {string} url @returns {Promise<string>} */
async function dataUrl(url) {
  const reader = new FileReader();
  reader.readAsDataURL(await (await fetch(url)).blob());
  return new Promise((resolve) => (reader.onloadend = () => resolve(String(reader.result))));
}

async function save() {
  const before = changes;
  const page = new DOMParser().parseFromString(await (await fetch(`${PAGES}/`)).text(), "text/html");
  const all = (/** @type {string} */ selector) => [...page.querySelectorAll(selector)];
  if (!page.querySelector("#posts")) return;
  // A preload would fail before the node runs, and WebKit would reuse that failure for the real page.
  const unwanted = "script, link, noscript, select, .player, .menu > div, #away, [data-part=mirror]";
  for (const part of [...all(".post").slice(POSTS), ...all(unwanted)]) part.remove();
  for (const icon of all("use")) icon.setAttribute("href", icon.getAttribute("href")?.replace(/.*\//, "") ?? "");
  /** @type {Record<string, string>} */
  const avatars = {};
  for (const image of all("img")) {
    const url = image.getAttribute("src") ?? "";
    image.removeAttribute("srcset");
    image.setAttribute("src", image.closest(".face, .rail") ? (avatars[url] ??= await dataUrl(url)) : "placeholder.svg");
  }
  const content = Object.assign(page.createElement("div"), { id: "preview", inert: true, dir: page.dir });
  content.dataset.look = page.documentElement.dataset.look ?? "";
  content.append(...all(".rail, main"));
  const cache = await caches.open(CACHE);
  if (changes === before) await cache.put(FOLDER, new Response(content.outerHTML));
  if (changes !== before) await discard();
}

/** Without a copy, the next start only shows the timeline later. */
function refresh() {
  changes++;
  discard().catch(() => {});
  clearTimeout(timer);
  timer = setTimeout(() => save().catch(() => {}), DEBOUNCE_MS);
}

/** @param {{method: string, path: string}} request */
export function noteRequest({ method, path }) {
  if (isWatching && method !== "GET" && !HARMLESS.test(path)) refresh();
}

/** Listens to the node's events directly, since a stream through the service worker can break off. @param {Worker} worker */
export function watchTimeline(worker) {
  const { port1, port2 } = new MessageChannel();
  isWatching = true;
  worker.postMessage({ method: "GET", path: "/live", headers: [] }, [port2]);
  port1.onmessage = ({ data: { head, chunk } }) => {
    if (head || (chunk && new TextDecoder().decode(chunk).includes("event:"))) refresh();
    if (chunk) port1.postMessage(true);
  };
}
