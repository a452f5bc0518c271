// The one top-level page. It owns the worker, which a navigation would end, and shows the app in a frame.
import { discard as discardPreview, noteConversation } from "./preview.js";
import { complete, erase, forward, noteAccount, prepare, run, stop, takeOver } from "./runner.js";
import { FOLDER, PAGES, find, showPage, showProgress, showStart } from "./screen.js";
import { normalize } from "./short-link.js";
import { text } from "./strings.js";
import { watchAlerts } from "./tapped-alert.js";
import { DEVICE_LINK, checkBrowser, openShortLink, resumeJoin, takeLink, welcome } from "./welcome.js";

const HAS_ACCOUNT = `account:${FOLDER}`;
/** Set from the erasure of an unused account until the next start, which opens the ways to restore one. */
const IS_RETURNING = `returning:${FOLDER}`;
/** The pages that an alert opens. */
const ALERT_PAGE = /^\/(alerts|messages(\/\w+)?)?$/;
/** If the browser delays an update for longer, the old version runs meanwhile. */
const UPDATE_TIMEOUT_MS = 5000;

/** The key of the message about what this browser lacks. */
function lackingFeature() {
  if (!isSecureContext || top !== self) return "insecure";
  if (typeof WebAssembly === "undefined") return "noWasm";
  if (!navigator.locks || typeof DecompressionStream === "undefined" || !CSS.supports("selector(:has(a))")) return "outdated";
  return navigator.serviceWorker ? undefined : "noStorage";
}

/** The same, including storage that is refused. */
async function obstacle() {
  return lackingFeature() ?? ((await navigator.storage?.getDirectory?.().catch(() => undefined)) ? undefined : "noStorage");
}

/** Waits until the service worker has the whole bundle, and controls this page. */
async function install() {
  const { serviceWorker } = navigator;
  if (serviceWorker.controller) return;
  const controlled = new Promise((resolve) => serviceWorker.addEventListener("controllerchange", resolve));
  const { active, installing } = await serviceWorker.register("service-worker.js");
  active?.postMessage("claim");
  installing?.addEventListener("statechange", () => installing.state === "redundant" && !active && stop({ problem: "download" }));
  await controlled;
}

/** A new version is downloaded in the background, and takes over at the next start. */
async function update() {
  navigator.serviceWorker.controller?.postMessage("reset");
  const registration = await navigator.serviceWorker.getRegistration();
  if (!registration?.waiting || !navigator.serviceWorker.controller) return;
  // The requests of a stored page would keep the old service worker alive.
  showProgress(text("loading"));
  navigator.serviceWorker.controller.postMessage("release");
  registration.waiting.postMessage("update");
  navigator.serviceWorker.oncontrollerchange = () => location.reload();
  await new Promise((resolve) => setTimeout(resolve, UPDATE_TIMEOUT_MS));
}

/** Opens the address bar's link once there is an account, or before that an invitation that was pasted. @param {Event} event */
function onPage(event) {
  const page = /** @type {CustomEvent<Document>} */ (event).detail;
  const pasted = page.querySelector("[data-invitation]")?.getAttribute("data-invitation");
  if (pasted) {
    localStorage.removeItem(HAS_ACCOUNT);
    history.replaceState(null, "", `#${pasted}`);
    location.reload();
  }
  if (!page.querySelector(".rail")) return;
  removeEventListener("page", onPage);
  if (!localStorage.getItem(HAS_ACCOUNT) && location.hash.startsWith(`#${DEVICE_LINK}`)) takeLink();
  localStorage.setItem(HAS_ACCOUNT, "1");
  navigator.storage.persist?.();
  noteAccount();
  const open = () => {
    normalize();
    const path = takeAlertPage();
    const link = takeLink();
    if (path || link) showPage(link ? `/open?${new URLSearchParams({ link })}` : path);
  };
  onhashchange = open;
  open();
  watchAlerts();
}

/** Erases an unused account, if its page offers that. @param {Event} event */
function offerErasure(event) {
  const page = /** @type {CustomEvent<Document>} */ (event).detail;
  page.querySelector("button#erase")?.addEventListener("click", async () => {
    localStorage.removeItem(HAS_ACCOUNT);
    sessionStorage.setItem(IS_RETURNING, "1");
    // If the account is still there afterward, the same page offers this again.
    await erase().finally(() => location.reload());
  });
}

/** Runs the calls here, where they outlast the page that starts them. @param {Event} event */
async function attachCalls(event) {
  const page = /** @type {CustomEvent<Document>} */ (event).detail;
  const script = page.querySelector("meta[name=ring]")?.getAttribute("content");
  if (script) (await import(PAGES + script)).attach(page);
}

/** A download that has broken off continues when the connection or the user is back. */
function completeBundle() {
  complete();
  addEventListener("online", complete);
  document.addEventListener("visibilitychange", () => document.hidden || complete());
}

/** Takes the page of an alert out of the address bar. */
function takeAlertPage() {
  const path = location.hash.slice(1).match(ALERT_PAGE)?.[0];
  if (path) history.replaceState(null, "", FOLDER);
  return path;
}

/** Keeps the browser's offer to install the app for the pages, which make it. */
function keepInstallPrompt() {
  // WebKit reads only the first manifest. That one has no start URL, so the Home Screen keeps the invitation.
  if ("onbeforeinstallprompt" in window && !("standalone" in navigator)) find("[rel=manifest]").setAttribute("href", "manifest.json");
  addEventListener("beforeinstallprompt", (event) => {
    event.preventDefault();
    Object.assign(window, { installPrompt: event });
    frames[0]?.dispatchEvent(new Event("installable"));
  });
  addEventListener("appinstalled", () => navigator.storage.persist?.());
}

async function start() {
  onhashchange = () => location.reload();
  normalize();
  const hasAccount = Boolean(localStorage.getItem(HAS_ACCOUNT));
  showStart(hasAccount);
  keepInstallPrompt();
  if (hasAccount && !lackingFeature()) prepare();
  const problem = await obstacle();
  if (problem) throw { problem };
  let path = takeAlertPage();
  if (hasAccount) noteAccount();
  else await discardPreview();
  let isReturning = Boolean(sessionStorage.getItem(IS_RETURNING));
  sessionStorage.removeItem(IS_RETURNING);
  if (!hasAccount && !isReturning) {
    resumeJoin();
    isReturning = await openShortLink();
    await checkBrowser();
  }
  navigator.serviceWorker.onmessage = (event) => (event.data.open ? (location.hash = event.data.open) : forward(event));
  await takeOver();
  await update();
  const running = install().then(run, (cause) => stop({ problem: "download", cause }));
  if (isReturning) path = "/return";
  else if (!hasAccount) path = await welcome(running, () => localStorage.setItem(HAS_ACCOUNT, "1"));
  await running;
  addEventListener("page", onPage);
  addEventListener("page", offerErasure);
  addEventListener("page", attachCalls);
  addEventListener("page", (event) => noteConversation(/** @type {CustomEvent<Document>} */ (event).detail));
  addEventListener("page", completeBundle, { once: true });
  showPage(path);
}

start().catch(stop);
