// Copies of the timeline, the list of conversations and the last conversation, which the service worker serves while the node starts.
//
// A copy is deleted whenever its page may change, and made again afterward, so it does not outlast a deleted post or message.
// The node leaves out whatever has a timer.
import { FOLDER, PAGES } from "./screen.js";

const LAST_CONVERSATION = `conversation:${FOLDER}`;
const DEBOUNCE_MS = 1500;
/** About one screenful. */
const AVATARS = 10;
/** Requests that remove nothing from a page. */
const HARMLESS = /^\/(read$|alerts|write\/|api\/v1\/uploads|messages\/\w+(\/read|\/typing)?$)/;

/** @typedef {"timeline" | "list" | "conversation"} Copy */
/** @type {Copy[]} */
const ALL = ["timeline", "list", "conversation"];
/** The copies that are to be made again. @type {Set<Copy>} */
const stale = new Set();
let timer = 0;
/** The worker whose changes are reported. Without one, no copy is made. @type {Worker | undefined} */
let watched;

/** The service worker deletes caches with this prefix when it is updated. @param {Copy} copy */
const cacheName = (copy) => `ourspace ${FOLDER} ${copy}`;
/** Without storage, there is no copy either. @param {Copy[]} copies */
export const discard = (copies = ALL) => Promise.allSettled(copies.map(async (copy) => caches.delete(cacheName(copy))));

/** @param {Copy} copy */
async function save(copy) {
  const url = { timeline: `${PAGES}/`, list: `${PAGES}/messages`, conversation: localStorage.getItem(LAST_CONVERSATION) }[copy];
  if (!url || !watched) return;
  // If a change overtakes this copy, it goes into a cache that has been deleted.
  const cache = await caches.open(cacheName(copy));
  const response = await fetch(url, { headers: { "X-Visit": "store" } });
  // Users' text cannot match, because its quotation marks and angle brackets are escaped.
  const html = (await response.text())
    .replace("<main ", "<main data-stored ")
    .replace(/<p class="read".*?<\/p>/, "")
    // As in `navigation.js`, a post's menu is a comment until it is opened.
    .replace(/(<!--menu)-->|<!--\/menu(-->)/g, "$1$2")
    // Without these, the first live update replaces every post, and so its age.
    .replace(/ (data-heard|data-state)="[^"]*"/g, ' $1=""');
  if (response.status !== 200 || !html.includes('class="rail"')) return;
  const avatars = [...html.matchAll(/<img [^>]*?src="(\/[^"]*)" alt="" width="\d\d"/g)].map((match) => match[1].replaceAll("&amp;", "&"));
  await Promise.allSettled([...new Set(avatars)].slice(0, AVATARS).map((avatar) => cache.add(avatar)));
  await cache.put(url, new Response(html, response));
}

/** Without a copy, the next start only shows that page later. */
async function saveStale() {
  for (const copy of ALL) if (stale.delete(copy)) await save(copy).catch(() => {});
}

/** @param {Copy[]} copies */
function refresh(copies) {
  discard(copies);
  for (const copy of copies) stale.add(copy);
  clearTimeout(timer);
  timer = setTimeout(saveStale, DEBOUNCE_MS);
}

/** @param {{method: string, path: string}} request */
export function noteRequest({ method, path }) {
  if (!["GET", "HEAD"].includes(method) && !HARMLESS.test(path)) refresh(ALL);
}

/** @param {Document} page */
export function noteConversation(page) {
  const url = page.querySelector("#send")?.getAttribute("action");
  if (!url || url === localStorage.getItem(LAST_CONVERSATION)) return;
  localStorage.setItem(LAST_CONVERSATION, url);
  refresh(["conversation"]);
}

/**
 * Listens to the node's events directly, since a stream through the service worker can break off.
 * @param {Worker} worker @param {() => void} onLive Called when the node has answered.
 */
export function watchChanges(worker, onLive) {
  if (watched === worker) return;
  watched = worker;
  const { port1, port2 } = new MessageChannel();
  worker.postMessage({ method: "GET", path: "/live?messages=1", headers: [], isShell: true }, [port2]);
  port1.onmessage = ({ data: { head, chunk, closed } }) => {
    // A node without an account has no events.
    if (closed && watched === worker) watched = undefined;
    const events = chunk ? new TextDecoder().decode(chunk) : "";
    if (head) onLive();
    if (head || closed || /event: ?(feed|alerts)/.test(events)) refresh(ALL);
    else if (events.includes("event:")) refresh(["list", "conversation"]);
    if (chunk) port1.postMessage(true);
  };
}
