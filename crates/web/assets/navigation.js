// Opens links by swapping the page's content (decision 0076). Whatever cannot be swapped is left to the browser.
import { mayLeave, turnPage } from "./page.js";

const MAX_REDIRECTS = 5;
const SLOW_MS = 500;
/** How long a prefetched page may be shown. */
const PREFETCH_MS = 3000;
/** Safari limits how often the history's state may change. */
const SCROLL_DELAY_MS = 200;
/** What the templates mark as not needed for the first frame. Users' text cannot match, because its angle brackets are escaped. */
const LATER = /<!--later (\w+)-->.*?<!--\/\1-->/gs;
/** A post's menu has half of its elements. Without these, it is one comment until `app.js` opens it. */
const MENU_ENDS = /(<!--menu)-->|<!--\/menu(-->)/g;
/** `DOMParser` would make elements of this, which forms would submit. */
const NOSCRIPT = /<noscript>.*?<\/noscript>/gs;

/** @typedef {{url: URL, page?: Document, later?: string[]}} Loaded Without a page, only the browser can open the URL. */
/** @typedef {{scroll?: number, hasPrevious?: boolean, startsAtTop?: boolean}} Entry The state of a history entry. */

const html = document.documentElement;
/** The URL of the page that is shown. After Back, the address bar is ahead of it. */
let shown = new URL(location.href);
/** @type {AbortController | undefined} */
let pending;
/** @type {{href: string, at: number, loaded: Promise<Loaded | undefined>, request: AbortController} | undefined} */
let prefetched;
let scrollTimer = 0;
/** The position in the list of conversations, which several pages share. */
let listScroll = 0;
let loadCount = 0;
/** Resolves when the current page has been painted and has all its content. @type {Promise<void>} */
export let completed = Promise.resolve();

/** @param {URL | Location | HTMLAnchorElement} url */
const isShown = (url) => url.origin === shown.origin && url.pathname === shown.pathname && url.search === shown.search;
/** @param {Document} page */
const isSwappable = (page) => Boolean(page.querySelector("body > .rail")) && !page.querySelector("[data-standalone]");
/** Pages can share a document if they have the same language and version. @param {Document} page */
const edition = (page) => page.documentElement.lang + page.querySelector("script")?.getAttribute("src");

/** Whether Back or Forward has been pressed, and its page has not arrived yet. */
export const isLeaving = () => !isShown(location);

/** Changes the current page's URL. @param {string} url @param {Entry} [entry] */
export function replaceUrl(url, entry) {
  history.replaceState({ ...history.state, ...entry }, "", url);
  shown = new URL(location.href);
}

/** Shows a progress bar if `work` takes long. @template Result @param {Promise<Result>} work */
export function whileLoading(work) {
  // A delayed CSS animation would have the browser draw frames meanwhile.
  const timer = setTimeout(() => html.classList.add("slow"), SLOW_MS);
  html.toggleAttribute("data-loading", ++loadCount > 0);
  return work.finally(() => {
    clearTimeout(timer);
    if (!html.toggleAttribute("data-loading", --loadCount > 0)) html.classList.remove("slow");
  });
}

/** The image viewer has an entry of its own, whose state is a string. */
function saveScroll() {
  clearTimeout(scrollTimer);
  if (isLeaving() || typeof history.state === "string" || (history.state?.scroll ?? 0) === scrollY) return;
  history.replaceState({ ...history.state, scroll: scrollY }, "");
}

function restoreScroll() {
  /** @type {Entry} */
  const { scroll = 0, startsAtTop } = history.state ?? {};
  if (startsAtTop) replaceUrl(location.href, { startsAtTop: false, scroll: 0 });
  scrollTo(0, startsAtTop ? 0 : scroll);
}

/**
 * Fetches a page. The node sends a redirect as a 204, since `fetch` would hide its fragment.
 * @param {URL} url @param {"open" | "prefetch"} purpose @param {AbortSignal} [signal] @returns {Promise<Loaded>}
 */
async function load(url, purpose, signal) {
  for (let count = 0; count <= MAX_REDIRECTS && url.origin === location.origin; count++) {
    const response = await fetch(url, { headers: { "X-Visit": purpose }, signal });
    const [next, type] = ["Location", "Content-Type"].map((name) => response.headers.get(name));
    if (next) {
      url = new URL(next.includes("#") ? next : next + url.hash, url);
    } else if (type?.startsWith("text/html") && !response.headers.has("Content-Disposition")) {
      /** @type {string[]} */
      const later = [];
      const first = (await response.text())
        .replace(NOSCRIPT, "")
        .replace(MENU_ENDS, "$1$2")
        .replace(LATER, (part) => `<template data-part-number="${later.push(part) - 1}"></template>`);
      const page = new DOMParser().parseFromString(first, "text/html");
      return { url, later, page: isSwappable(page) && edition(page) === edition(document) ? page : undefined };
    } else {
      response.body?.cancel();
      break;
    }
  }
  return { url };
}

/** Loads the page's scripts and style sheets. A sheet stays, since removing it would restyle everything. @param {Document} page */
function loadAssets(page) {
  const scripts = [...page.querySelectorAll("main script[src]")].map((script) => import(script.getAttribute("src") ?? ""));
  const sheets = [...page.querySelectorAll("[rel=stylesheet]")].map(async (sheet) => {
    const href = sheet.getAttribute("href") ?? "";
    if (document.head.querySelector(`[rel=stylesheet][href="${href}"]`)) return;
    const link = Object.assign(document.createElement("link"), { rel: "stylesheet", href });
    await new Promise((onload, onerror) => document.head.append(Object.assign(link, { onload, onerror })));
  });
  return Promise.all([...scripts, ...sheets]);
}

/** @param {Document} page */
function swap(page) {
  for (const unused of page.querySelectorAll("main script, main link")) unused.remove();
  for (const dialog of document.querySelectorAll("dialog.zoom, dialog.emoji")) /** @type {HTMLDialogElement} */ (dialog).close();
  // This goes first: moving a `select` has Chromium lay out whatever has changed, and so the old page.
  document.querySelector("main")?.replaceWith(page.querySelector("main") ?? "");
  document.title = page.title;
  Object.assign(document.body.dataset, page.body.dataset);
  if (html.dataset.look !== page.documentElement.dataset.look) html.dataset.look = page.documentElement.dataset.look ?? "";
  const items = [...page.querySelectorAll(".rail > *")];
  document.querySelectorAll(".rail > *").forEach((item, at) => item.isEqualNode(items[at]) || item.replaceWith(items[at]));
}

/** Puts in the parts that `load` has left out. @param {HTMLElement} main @param {string[]} later */
function fillIn(main, later) {
  for (const slot of /** @type {NodeListOf<HTMLTemplateElement>} */ (main.querySelectorAll("[data-part-number]"))) {
    slot.innerHTML = later[Number(slot.dataset.partNumber)];
    slot.replaceWith(slot.content);
  }
}

/** @returns {Promise<void>} */
const painted = () =>
  new Promise((resolve) => {
    if (document.hidden) return resolve();
    requestAnimationFrame(() => setTimeout(resolve));
  });

/** Moves the focus to the content, which has a screen reader say the page's title. @param {HTMLElement} main */
function announce(main) {
  main.ariaLabel = document.title;
  main.addEventListener("blur", () => (main.ariaLabel = null), { once: true });
  /** @type {HTMLElement} */ (main.querySelector("[autofocus]") ?? main).focus({ preventScroll: true });
}

/** Shows the first screenful, and the rest after one frame. @param {Loaded} loaded @param {Document} page @param {boolean} isTraversal */
function show({ url, later = [] }, page, isTraversal) {
  const main = /** @type {HTMLElement} */ (page.querySelector("main"));
  const list = () => /** @type {HTMLElement | null} */ (document.querySelector("[data-keep-scroll]"));
  if (list()?.offsetParent) listScroll = list()?.scrollTop ?? 0;
  saveScroll();
  if (url.hash || listScroll || (isTraversal && history.state?.scroll)) fillIn(main, later);
  completed = painted().then(() => {
    if (!main.isConnected) return;
    fillIn(main, later);
    main.dispatchEvent(new Event("completed", { bubbles: true }));
    // One of the scripts may have set the focus.
    if (!main.contains(document.activeElement)) announce(main);
  });
  turnPage(() => {
    if (isTraversal) history.replaceState(history.state, "", url);
    else if (isShown(url) && !isLeaving()) history.replaceState({ hasPrevious: history.state?.hasPrevious }, "", url);
    else history.pushState({ hasPrevious: true }, "", url);
    shown = url;
    // Scrolling the old page needs no layout of the new one.
    if (scrollY) scrollTo(0, 0);
    swap(page);
    if (listScroll) list()?.scrollTo(0, listScroll);
    if (url.hash) {
      // Only a fragment navigation sets `:target`.
      const { state } = history;
      location.replace(url);
      history.replaceState(state, "");
    }
  });
  // This follows the mutation observer of `dates.js`, whose texts can take another line.
  if (history.state?.scroll !== undefined) queueMicrotask(restoreScroll);
  dispatchEvent(new Event("visit"));
  return completed;
}

/** Has the browser load a URL, even if only its fragment is new. @param {URL} url */
function navigate(url) {
  const isFragment = url.hash && url.href.split("#")[0] === location.href.split("#")[0];
  location.assign(url);
  if (isFragment) location.reload();
}

/** @param {URL} url @param {boolean} isTraversal Whether Back or Forward has already changed the address bar. */
async function open(url, isTraversal) {
  pending?.abort();
  const { signal } = (pending = new AbortController());
  const early = prefetched?.href === url.href && performance.now() - prefetched.at < PREFETCH_MS ? prefetched.loaded : undefined;
  prefetched = undefined;
  /** @type {Loaded} */
  let loaded = { url };
  let isFree = await mayLeave();
  try {
    if (isFree && isSwappable(document)) loaded = (await early) ?? (await load(url, "open", signal));
    if (loaded.page) await loadAssets(loaded.page);
  } catch {
    // The browser's own attempt shows why the node cannot be reached.
    loaded.page = undefined;
  }
  // The user may have typed on meanwhile.
  isFree &&= signal.aborted || (await mayLeave());
  if (signal.aborted) return;
  if (isFree && loaded.page) {
    await show(loaded, loaded.page, isTraversal);
    // A prefetch marks nothing as read, and fetches no replies.
    if (loaded === (await early)) fetch(url, { method: "HEAD", headers: { "X-Visit": "open" } }).catch(() => {});
    return;
  }
  if (isFree && isTraversal) return location.reload();
  if (isTraversal) {
    // The browser will ask, and the user may choose to stay.
    history.pushState({ hasPrevious: true }, "", shown);
    document.querySelector("main")?.removeAttribute("inert");
  }
  navigate(loaded.url);
}

/** Opens a URL, as `location.assign` does. The current page is fetched again. @param {string | URL} url */
export const visit = (url) => whileLoading(open(new URL(url, location.href), false));

/** The link to another page that a plain click would open. @param {MouseEvent} event */
function linkOf({ target, button, ctrlKey, metaKey, shiftKey, altKey, defaultPrevented }) {
  const link = target instanceof Element && target.closest("a[href]:not([download])");
  if (!(link instanceof HTMLAnchorElement) || button || ctrlKey || metaKey || shiftKey || altKey || defaultPrevented) return undefined;
  return link.target || link.origin !== location.origin || (link.hash && isShown(link)) ? undefined : link;
}

/** Fetches the page of a link that is being touched, if the node can render it without side effects. @param {HTMLAnchorElement | undefined} link */
export function prefetch(link) {
  prefetched?.request.abort();
  prefetched = undefined;
  if (!link || !("prefetch" in link.dataset) || isShown(link)) return;
  const request = new AbortController();
  const loaded = load(new URL(link.href), "prefetch", request.signal).then(
    (result) => result.page && result,
    () => undefined,
  );
  prefetched = { href: link.href, at: performance.now(), loaded, request };
}

if (isSwappable(document)) {
  // These run after the pages' own handlers.
  addEventListener("click", (event) => {
    const link = linkOf(event);
    if (!link) return;
    event.preventDefault();
    visit(link.href);
  });
  addEventListener("submit", (event) => {
    const form = /** @type {HTMLFormElement} */ (event.target);
    if (event.defaultPrevented || (form.getAttribute("method") ?? "get") !== "get") return;
    event.preventDefault();
    const url = new URL(event.submitter?.getAttribute("formaction") ?? form.getAttribute("action") ?? "", location.href);
    url.search = String(new URLSearchParams(/** @type {any} */ (new FormData(form, event.submitter))));
    visit(url);
  });
  addEventListener("pointerdown", (event) => prefetch(linkOf(event)));
  // The touch has started a scroll.
  addEventListener("pointercancel", () => prefetch(undefined));
  addEventListener("popstate", () => {
    clearTimeout(scrollTimer);
    pending?.abort();
    document.querySelector("main")?.toggleAttribute("inert", isLeaving());
    if (isLeaving()) return void whileLoading(open(new URL(location.href), true));
    if (location.hash !== shown.hash && history.state?.scroll !== undefined) restoreScroll();
    shown = new URL(location.href);
  });
  addEventListener("scroll", () => {
    clearTimeout(scrollTimer);
    scrollTimer = setTimeout(saveScroll, SCROLL_DELAY_MS);
  });
  // The browser would restore the position before the content is there.
  history.scrollRestoration = "manual";
  if (history.state?.scroll !== undefined) restoreScroll();
}
