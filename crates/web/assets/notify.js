// System notifications, their switches, and the tab title's count while the tab is in the background.
import { root } from "./app.js";
import { counted } from "./live.js";
import { completed, visit } from "./navigation.js";
import { onPage } from "./page.js";

const DEFAULTS = { messages: true, requests: true, replies: true, money: true, reactions: false, text: true };
const DEBOUNCE_MS = 300;
const MAX_AT_ONCE = 3;
const MAX_REMEMBERED = 200;
// Android shows notifications only through a service worker.
const isSupported = "Notification" in globalThis && !navigator.userAgent.includes("Android");

const isAllowed = () => globalThis.Notification?.permission === "granted";
/** A failure leaves the earlier names, or the generic text. */
const saveNames = () => isAllowed() && import("./alert-names.js").then((names) => names.saveNames()).catch(() => {});

/** @returns {Record<string, boolean>} */
const switches = () => ({ ...DEFAULTS, ...JSON.parse(localStorage.getItem("notify") ?? "{}") });

/** @param {boolean} [silently] Only remembers what is unread, because the user sees its badge. */
async function announce(silently) {
  if (!isAllowed()) return;
  // While a phone's app is still connected in the background, its mirror sends no alert.
  const registration = root && (await (await import("./alert-names.js")).pushRegistration());
  if (!isSupported && !registration) return;
  /** @type {{id: string, kind: string, title: string, body: string, url: string}[]} */
  const unread = await fetch("/alerts/unread")
    .then((response) => response.json())
    .catch(() => []);
  const [known, on] = [JSON.parse(localStorage.getItem("notified") ?? "[]"), switches()];
  const fresh = unread.filter(({ id }) => !known.includes(id));
  localStorage.setItem("notified", JSON.stringify([...new Set([...unread.map(({ id }) => id), ...known])].slice(0, MAX_REMEMBERED)));
  const wanted = fresh.filter(({ kind, url }) => !silently && on[kind] && !(document.hasFocus() && root + url === location.pathname));
  for (const { id, title, body, url } of wanted.slice(0, MAX_AT_ONCE)) {
    if (registration) {
      if (document.hidden) registration.showNotification(title, { tag: url.startsWith("/messages/") ? url : "/alerts" });
      continue;
    }
    const notification = new Notification(title, {
      body: on.text ? body : "",
      tag: id,
      icon: new URL("icon-192.png", import.meta.url).href,
    });
    notification.onclick = () => {
      notification.close();
      focus();
      visit(root + url);
    };
  }
}

// One background tab listens for all of them, because a browser has six connections to a host.
const tabs = new BroadcastChannel("unread");
tabs.onmessage = () => document.hidden && counted();
/** @type {AbortController | undefined} */
let background;
/** @type {number | undefined} */
let timer;

/** @param {AbortSignal} signal */
function listen(signal) {
  const events = new EventSource("/live?after=");
  events.addEventListener("alerts", () => {
    timer ??= setTimeout(() => {
      timer = undefined;
      tabs.postMessage("");
      counted();
    }, DEBOUNCE_MS);
  });
  return new Promise((release) => signal.addEventListener("abort", () => release(events.close())));
}

function watch() {
  background?.abort();
  if (!document.hidden) return;
  saveNames();
  const { signal } = (background = new AbortController());
  navigator.locks?.request("unread", { signal }, () => signal.aborted || listen(signal)).catch(() => {});
}

function showPermission() {
  const state =
    isSupported || (root && "Notification" in globalThis && document.querySelector(".messenger")) ? Notification.permission : "unsupported";
  for (const part of document.querySelectorAll("[data-permission]"))
    part.toggleAttribute("hidden", part.getAttribute("data-permission") !== state);
}

addEventListener("unread", () => announce());
addEventListener("pageshow", () => {
  document.addEventListener("visibilitychange", watch);
  watch();
});
addEventListener("pagehide", () => {
  document.removeEventListener("visibilitychange", watch);
  background?.abort();
});
onPage("main", () => {
  completed.then(() => {
    if (document.querySelector(".rail .badge")) announce(true);
    if (document.querySelector(".messenger, .invited")) saveNames();
  });
  if (document.querySelector("[data-permission]")) showPermission();
  document
    .querySelector("[data-permission=default] button")
    ?.addEventListener("click", () => Notification.requestPermission().then(showPermission));
  for (const box of /** @type {NodeListOf<HTMLInputElement>} */ (document.querySelectorAll("[data-permission] input"))) {
    box.checked = switches()[box.value];
    box.addEventListener("change", () => localStorage.setItem("notify", JSON.stringify({ ...switches(), [box.value]: box.checked })));
  }
});
