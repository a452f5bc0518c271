// The one top-level page. It owns the worker, which a navigation would end, and shows the app in a frame.
import { FOLDER, find, show, showPage } from "./screen.js";
import { text } from "./strings.js";
import { askName, checkBrowser, checkClock, hasExpired, inviter, join } from "./welcome.js";

const DEVICE_LINK = "ourspace-link:";
const HAS_ACCOUNT = `account:${FOLDER}`;
/** A Home Screen app starts with its first link every time. */
const FIRST_LINK = `link:${FOLDER}`;
/** Browsers stop a service worker after 30 idle seconds, and the pages' event streams with it. */
const HEARTBEAT_MS = 10_000;
/** After a longer gap between two beats, the connection has timed out. */
const SLEEP_MS = 30_000;
/** A worker that crashes sooner is not restarted without the user. */
const STABLE_MS = 30_000;
/** If the browser delays an update for longer, the old version runs meanwhile. */
const UPDATE_TIMEOUT_MS = 5000;

/** @type {Worker | undefined} */
let worker;
/** @type {(reason: unknown) => void} */
let abort = () => {};
/** @type {Promise<never>} */
const aborted = new Promise((_resolve, reject) => (abort = reject));

/** @param {EventTarget} target @param {string} type */
const next = (target, type) => new Promise((resolve) => target.addEventListener(type, resolve, { once: true }));

/** The key of the message about what this browser lacks. */
async function obstacle() {
  if (!isSecureContext || top !== self) return "insecure";
  if (typeof WebAssembly === "undefined") return "noWasm";
  if (!navigator.locks || typeof DecompressionStream === "undefined") return "outdated";
  const directory = await navigator.storage?.getDirectory?.().catch(() => undefined);
  return directory && navigator.serviceWorker ? undefined : "noStorage";
}

/** Waits until the service worker has the whole bundle, and controls this page. */
async function install() {
  const { serviceWorker } = navigator;
  if (serviceWorker.controller) return;
  const controlled = next(serviceWorker, "controllerchange");
  const { active, installing } = await serviceWorker.register("service-worker.js");
  active?.postMessage("claim");
  installing?.addEventListener("statechange", () => installing.state === "redundant" && !active && abort({ problem: "download" }));
  await controlled;
}

/** Takes the lock that lets one tab run the node. A tab that loses it stops. @param {LockOptions} options @returns {Promise<boolean>} */
function lock(options) {
  return new Promise((resolve) => {
    const held = navigator.locks.request(`ourspace:${FOLDER}`, options, (granted) => {
      resolve(Boolean(granted));
      return granted && new Promise(() => {});
    });
    held.catch(() => abort({ problem: "otherTab" }));
  });
}

/** A new version is downloaded in the background, and takes over at the next start. */
async function update() {
  navigator.serviceWorker.controller?.postMessage("reset");
  const registration = await navigator.serviceWorker.getRegistration();
  if (!registration?.waiting || !navigator.serviceWorker.controller) return;
  registration.waiting.postMessage("update");
  navigator.serviceWorker.oncontrollerchange = () => location.reload();
  await new Promise((resolve) => setTimeout(resolve, UPDATE_TIMEOUT_MS));
}

function startWorker() {
  const started = performance.now();
  worker?.terminate();
  worker = new Worker("worker.js", { type: "module" });
  worker.onerror = ({ message }) => abort({ cause: message });
  worker.onmessage = ({ data }) => {
    if (data.problem !== "crashed") return abort(data);
    if (performance.now() - started < STABLE_MS) return abort({ cause: data.cause });
    startWorker();
    showPage();
  };
}

function keepAlive() {
  let lastBeat = Date.now();
  function beat() {
    navigator.serviceWorker.controller?.postMessage("heartbeat");
    if (Date.now() - lastBeat > SLEEP_MS && !document.hidden) worker?.postMessage("resume");
    lastBeat = Date.now();
  }
  setInterval(beat, HEARTBEAT_MS);
  document.addEventListener("visibilitychange", beat);
  addEventListener("online", () => worker?.postMessage("resume"));
}

/** Takes a link out of the address bar, since it may hold a secret. */
function takeLink() {
  const link = location.hash.slice(1);
  history.replaceState(null, "", FOLDER);
  if (!/^ourspace(-link)?:/.test(link) || link === localStorage.getItem(FIRST_LINK)) return undefined;
  if ("standalone" in navigator && navigator.standalone) localStorage.setItem(FIRST_LINK, link);
  return link;
}

/** Opens the address bar's link once there is an account. @param {Event} event */
function onPage(event) {
  if (!(/** @type {CustomEvent<Document>} */ (event).detail.querySelector(".rail"))) return;
  removeEventListener("page", onPage);
  if (!localStorage.getItem(HAS_ACCOUNT) && location.hash.startsWith(`#${DEVICE_LINK}`)) takeLink();
  localStorage.setItem(HAS_ACCOUNT, "1");
  navigator.storage.persist?.();
  const open = () => {
    const link = takeLink();
    if (link && worker) showPage(`/open?${new URLSearchParams({ link })}`);
  };
  onhashchange = open;
  open();
}

async function start() {
  const link = location.hash.slice(1);
  onhashchange = () => location.reload();
  const problem = await obstacle();
  if (problem) throw { problem };
  navigator.serviceWorker.onmessage = ({ data, ports }) =>
    worker ? worker.postMessage(data, [...ports]) : ports[0].postMessage({ closed: true });
  if (!(await lock({ ifAvailable: true }))) {
    await show(text("otherTab"), ["useHere"]);
    await lock({ steal: true });
  }
  await update();
  const running = Promise.race([install(), aborted]).then(startWorker, (cause) => abort({ problem: "download", cause }));
  keepAlive();
  let path;
  if (!localStorage.getItem(HAS_ACCOUNT)) {
    const lacksMirror = link.startsWith("ourspace:") && !link.includes("~ourspace-mirror:");
    if (lacksMirror) await show(text("noAccount"), ["stay"]);
    let sender = lacksMirror ? undefined : inviter(link);
    if (sender) find("h1").textContent = text("invited", sender);
    await checkBrowser();
    await checkClock();
    if (sender && hasExpired(link)) {
      await show(text("expired"), ["skip"]);
      takeLink();
      sender = undefined;
    }
    const name = sender && (await askName(link));
    show(text(name ? "joining" : "loading"));
    await running;
    if (name) {
      path = await join(link, name);
      localStorage.setItem(HAS_ACCOUNT, "1");
      takeLink();
    } else if (sender) path = "/return";
    else if (link.startsWith(DEVICE_LINK)) path = `/join/link?${new URLSearchParams({ link })}`;
  }
  await running;
  addEventListener("page", onPage);
  if (worker) showPage(path);
}

start().catch(abort);
aborted.catch(async ({ problem = "failed", cause, message }) => {
  worker?.terminate();
  worker = undefined;
  await show(text(problem), [problem === "otherTab" ? "useHere" : "retry"], String(message ?? cause ?? ""));
  if (problem === "otherTab") await lock({ steal: true });
  location.reload();
});
