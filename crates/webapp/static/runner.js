// Runs the node's worker in one tab at a time, through the freezes and failures of a phone's browser.
import { discard, noteRequest, watchChanges } from "./preview.js";
import { FOLDER, noteLive, show } from "./screen.js";
import { text } from "./strings.js";

const LAST_RECOVERY = `recovery:${FOLDER}`;
/** Browsers stop a service worker after 30 idle seconds, and the pages' event streams with it. */
const HEARTBEAT_MS = 10_000;
/** After a longer gap between two beats, the connection has timed out. */
const SLEEP_MS = 30_000;
/** An app that fails again sooner is not restarted without the user. */
const STABLE_MS = 30_000;
/** A suspended tab learns of a takeover only just after the user has come back to it. */
const WAKING_MS = 1000;

/** @type {Worker | undefined} */
let worker;
/** A worker that compiles the node while the shell still waits for its locks. @type {Worker | undefined} */
let prepared;
/** The name of a lock by which the worker recognizes this tab. */
let tab = "";
let hasStopped = false;
let hasAccount = false;
let lastShown = 0;
document.addEventListener("visibilitychange", () => (lastShown = Date.now()));

/** @returns {Promise<void>} */
async function visible() {
  while (document.hidden) await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
}

/**
 * Ends the node, and starts the app again: by itself where that should help, or else after a message.
 * @param {{problem?: string, cause?: unknown, message?: string}} failure
 */
export async function stop({ problem = "failed", cause, message }) {
  if (hasStopped) return;
  hasStopped = true;
  worker?.terminate();
  worker = undefined;
  const isRepeated = problem === "lost" && Math.abs(Date.now() - Number(sessionStorage.getItem(LAST_RECOVERY))) < STABLE_MS;
  if (problem === "otherTab") {
    // Two windows side by side must not take turns forever, so a tab waits until the user comes back to it.
    const returned = new Promise((resolve) => document.addEventListener("visibilitychange", () => document.hidden || resolve(undefined)));
    const pressed = show(text(problem), ["useHere"], "", true);
    if (document.hidden || Date.now() - lastShown > WAKING_MS) await Promise.race([pressed, returned]);
  } else if ((problem === "lost" && !isRepeated) || (problem === "crashed" && performance.now() > STABLE_MS)) {
    show(text("loading"), [], "", true);
    await visible();
    sessionStorage.setItem(LAST_RECOVERY, String(Date.now()));
  } else await show(text(problem === "crashed" ? "failed" : problem), ["retry"], String(message ?? cause ?? ""), true);
  location.reload();
}

/** Ends the node, and deletes its account. */
export async function erase() {
  // A tab that has been taken over no longer knows what the account holds.
  if (hasStopped) return;
  hasStopped = true;
  show(text("loading"), [], "", true);
  worker?.terminate();
  worker = undefined;
  await discard();
  await (await import("./storage.js")).eraseFile();
}

/** Takes a lock for the life of this page. @param {string} name @param {LockOptions} options @returns {Promise<boolean>} */
function lock(name, options) {
  return new Promise((resolve) => {
    const held = navigator.locks.request(name, options, (granted) => {
      resolve(Boolean(granted));
      return granted && new Promise(() => {});
    });
    held.catch(() => stop({ problem: "otherTab" }));
  });
}

/** Makes this the tab that runs the node. One that was opened in the background waits until it is shown. */
export async function takeOver() {
  await lock((tab ||= crypto.randomUUID()), {});
  if (await lock(`ourspace:${FOLDER}`, { ifAvailable: true })) return;
  await visible();
  await lock(`ourspace:${FOLDER}`, { steal: true });
}

/** Passes on a request from the service worker. @param {MessageEvent} event */
export function forward({ data, ports }) {
  if (!worker) return ports[0].postMessage({ closed: true });
  noteRequest(data);
  worker.postMessage(data, [...ports]);
}

/** Starts what needs an account. */
export function noteAccount() {
  hasAccount = true;
  if (worker) watchChanges(worker, noteLive);
}

/** Downloads and compiles what the first pages did not need. */
export function complete() {
  navigator.serviceWorker.controller?.postMessage("complete");
  worker?.postMessage("complete");
}

function newWorker() {
  const created = new Worker("worker.js", { type: "module", name: (tab ||= crypto.randomUUID()) });
  created.onerror = ({ message }) => stop({ cause: message });
  created.onmessage = ({ data }) => stop(data);
  return created;
}

/** The worker leaves the storage alone until its first message. */
export function prepare() {
  if (navigator.serviceWorker.controller) prepared = newWorker();
}

function startWorker() {
  if (hasStopped) return;
  worker = prepared ?? newWorker();
  prepared = undefined;
  worker.postMessage(document.visibilityState);
  if (hasAccount) watchChanges(worker, noteLive);
}

/** iOS ends the browser's network process under an app in the background, and a database connection reports that at once. */
function watchNetworkProcess() {
  const request = indexedDB.open("ourspace-probe");
  request.onsuccess = () => {
    const lose = () => stop({ problem: "lost" });
    request.result.onclose = request.result.onerror = lose;
    addEventListener("pagehide", () => request.result.close());
  };
}

export function run() {
  let lastBeat = Date.now();
  function beat() {
    navigator.serviceWorker.controller?.postMessage("heartbeat");
    worker?.postMessage(document.visibilityState);
    if (Date.now() - lastBeat > SLEEP_MS && !document.hidden) worker?.postMessage("resume");
    lastBeat = Date.now();
  }
  startWorker();
  navigator.serviceWorker.controller?.postMessage("release");
  watchNetworkProcess();
  setInterval(beat, HEARTBEAT_MS);
  document.addEventListener("visibilitychange", beat);
  addEventListener("online", () => worker?.postMessage("resume"));
  // A frozen worker could hold the file, and its open connection would keep the mirror from sending alerts.
  document.addEventListener("freeze", () => {
    worker?.terminate();
    if (worker) navigator.serviceWorker.controller?.postMessage("reset");
  });
  document.addEventListener("resume", startWorker);
}
