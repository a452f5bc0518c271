// The dedicated worker, which alone may use storage synchronously. It runs the node.
import { Exchange, Queue, Socket } from "./channels.js";
import { Disk } from "./disk.js";
import { request } from "./fetch.js";
import { decoder } from "./memory.js";
import { runNode } from "./node.js";
import { LateCode } from "./parts.js";
import { Storage } from "./storage.js";

const QUOTA_INTERVAL_MS = 60_000;
/** For browsers that do not report theirs. */
const DEFAULT_QUOTA = 1e9;
/** Not every browser cancels the event streams of a page that was left. */
const EVENT_STREAMS = 4;
/** The first pages go before the late code. */
const PRELOAD_DELAY_MS = 5000;

/** @type {Map<number, Exchange | Socket>} */
const channels = new Map();
/** @type {Queue<object>} */
const requests = new Queue();
/** @type {Exchange[]} */
const eventStreams = [];
let lastHandle = 0;
let hasOpened = false;
const storage = new Storage(fail);
const late = new LateCode();

/** @param {number} milliseconds */
const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));
/** @param {number} handle */
const exchangeOf = (handle) => /** @type {Exchange} */ (channels.get(handle));

/** @param {Exchange | Socket} channel */
function register(channel) {
  channels.set(++lastHandle, channel);
  return lastHandle;
}

/** In the order of `Operation` in `src/ffi.rs`. @type {Record<string, import("./node.js").Operation>} */
const operations = {
  accept: () => requests.next(),
  respond: (handle, head) => exchangeOf(handle).respond(JSON.parse(decoder.decode(head))),
  async connect(_handle, url) {
    const socket = new Socket(decoder.decode(url));
    await socket.opened;
    return register(socket);
  },
  read: (handle) => channels.get(handle)?.read(),
  write: (handle, bytes) => channels.get(handle)?.write(bytes),
  finish: (handle) => exchangeOf(handle).finish(),
  close(handle) {
    channels.get(handle)?.close();
    channels.delete(handle);
  },
  fetch: (_handle, json) => request(json),
  awaitResume: () => new Promise((resolve) => addEventListener("resume", () => resolve(undefined), { once: true })),
  fail: (_handle, cause) => postMessage({ problem: "failed", cause: decoder.decode(cause) }),
};

onmessage = ({ data, ports: [port] }) => {
  if (data === "resume") return dispatchEvent(new Event("resume"));
  if (data === "hidden" || data === "visible") return storage.setHidden(data === "hidden");
  // If this fails, the first call of a late function tries again.
  if (data === "complete") return setTimeout(() => late.preload().catch(() => {}), PRELOAD_DELAY_MS);
  const { body, isShell, ...head } = data;
  const exchange = new Exchange(port, body);
  if (!isShell && head.path.startsWith("/live?") && eventStreams.push(exchange) > EVENT_STREAMS) eventStreams.shift()?.close();
  requests.push({ ...head, handle: register(exchange) });
};

/** Tells the shell why the node has stopped. @param {any} error */
function fail(error) {
  const cause = String(error);
  if (error.problem) postMessage(error);
  else if (error.name === "QuotaExceededError") postMessage({ problem: "full", cause });
  else if (!hasOpened) postMessage({ problem: "noStorage", cause });
  else postMessage({ problem: error instanceof DOMException ? "lost" : "failed", cause });
}

/** @template Result @param {() => Result} work @returns {Promise<Result>} */
const withStorage = (work) => new Promise((resolve) => storage.run(() => resolve(work())));

async function start() {
  const module = WebAssembly.compileStreaming(fetch("node.bin"));
  // The shell sends its first message when this tab has the lock.
  await new Promise((resolve) => addEventListener("message", resolve, { once: true }));
  const disk = await withStorage(() => {
    hasOpened = true;
    const disk = new Disk(storage.file);
    disk.clear(disk.root.entries?.get("tmp") ?? disk.create(disk.root, "tmp", true));
    return disk;
  });
  let available = DEFAULT_QUOTA;
  async function estimate() {
    const { quota = DEFAULT_QUOTA, usage = 0 } = (await navigator.storage.estimate?.()) ?? {};
    available = Math.floor(Math.min(quota, Math.max(0, quota - usage) + (await withStorage(storage.file.getSize))));
  }
  await estimate();
  setInterval(estimate, QUOTA_INTERVAL_MS);
  await runNode(await module, { disk, quota: () => available, storage, operations: Object.values(operations), late });
  do await sleep(500);
  while (await withStorage(() => disk.blocks.scrub()));
}

start().catch(fail);
