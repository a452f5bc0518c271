// Runs the WebAssembly module: its imports, and the turns of its runtime (see `src/runtime.rs`).
import { ERRNO, Files } from "./files.js";
import { Memory, decoder, encoder } from "./memory.js";
import { readText } from "./parts.js";

const RANDOM_BYTES = 65536;
/** The end of the log, which explains a crash. */
const LOG_CHARACTERS = 400;

/**
 * @typedef {(handle: number, data: Uint8Array<ArrayBuffer>) => unknown} Operation Its result is bytes, or is sent as JSON.
 * @typedef {{disk: import("./disk.js").Disk, quota: () => number, storage: import("./storage.js").Storage, operations: Operation[], late: import("./parts.js").LateCode}} Host
 */

/**
 * The WASI calls that do not concern files.
 * @param {Memory} memory @param {(milliseconds: number) => void} sleep
 * @returns {import("./files.js").Calls}
 */
function systemCalls(memory, sleep) {
  const variable = encoder.encode(`OURSPACE_BUNDLE_HOST=${location.host}${new URL(".", location.href).pathname.slice(0, -1)}\0`);
  return {
    environ_sizes_get(count, size) {
      memory.set32(count, 1);
      memory.set32(size, variable.length);
    },
    environ_get(pointers, buffer) {
      memory.set32(pointers, buffer);
      memory.bytes(buffer, variable.length).set(variable);
    },
    random_get(buffer, length) {
      for (let at = 0; at < length; at += RANDOM_BYTES)
        crypto.getRandomValues(memory.bytes(buffer, length).subarray(at, at + RANDOM_BYTES));
    },
    clock_time_get(isMonotonic, _precision, out) {
      memory.set64(out, BigInt(Math.round((isMonotonic ? performance.timeOrigin + performance.now() : Date.now()) * 1000)) * 1000n);
    },
    poll_oneoff(subscription, event, _count, out) {
      sleep(Number(memory.view(subscription).getBigUint64(24, true)) / 1e6);
      memory.bytes(event, 32).fill(0).set(memory.bytes(subscription, 8));
      memory.set32(out, 1);
    },
    sched_yield() {},
  };
}

/** Passes 64-bit arguments as numbers, and returns an error number. @param {import("./files.js").Calls[string]} [call] */
const wrap =
  (call) =>
  (/** @type {unknown[]} */ ...values) => {
    if (!call) return ERRNO.NOSYS;
    try {
      call(...values.map(Number));
      return 0;
    } catch (error) {
      if (typeof error === "number") return error;
      if (error instanceof DOMException && error.name === "QuotaExceededError") return ERRNO.NOSPC;
      // The browser has taken the storage away, as Safari does in the background. Only a restart helps.
      throw error;
    }
  };

/** @param {WebAssembly.Module} module @param {Host} host */
export async function runNode(module, { disk, quota, storage, operations, late }) {
  const memory = new Memory();
  let log = "";
  let timer = 0;
  /** @type {Uint8Array} */
  let result = new Uint8Array();

  /** After a trap, the module's state is undefined, and the storage never runs it again. */
  function turn(prepare = () => {}) {
    storage.run(() => {
      clearTimeout(timer);
      try {
        prepare();
        exports.ourspace_turn();
      } catch (error) {
        console.error(error);
        throw error instanceof DOMException || "problem" in Object(error) ? error : { problem: "crashed", cause: `${error}\n${log}` };
      }
    });
  }

  /** @param {number} id @param {boolean} hasSucceeded @param {unknown} value */
  function complete(id, hasSucceeded, value) {
    if (!id) return;
    turn(() => {
      result = value instanceof Uint8Array ? value : encoder.encode(hasSucceeded ? JSON.stringify(value) : String(value));
      exports.ourspace_complete(id, Number(hasSucceeded), result.length);
    });
  }

  const files = new Files(disk, memory, (text) => {
    console.warn(text);
    log = (log + text).slice(-LOG_CHARACTERS);
  });
  // No other sleep needs to take time, since nothing else could run meanwhile.
  const system = systemCalls(memory, (milliseconds) => {
    if (!exports.ourspace_sleep()) return;
    clearTimeout(timer);
    timer = self.setTimeout(() => turn(), Math.ceil(milliseconds));
  });
  const calls = { ...files.descriptorCalls, ...files.pathCalls, ...system };
  /** @type {import("./files.js").Calls} */
  const worker = {
    begin_call(id, operation, handle, data, length) {
      new Promise((resolve) => resolve(operations[operation](handle, memory.bytes(data, length).slice()))).then(
        (value) => complete(id, true, value),
        (error) => complete(id, false, error.message),
      );
    },
    load_text: (path, length) => (result = encoder.encode(readText(decoder.decode(memory.bytes(path, length))))).length,
    copy_result: (buffer, length) => memory.bytes(buffer, length).set(result),
  };
  const instance = await WebAssembly.instantiate(module, {
    wasi_snapshot_preview1: new Proxy({}, { get: (_, name) => wrap(calls[String(name)]) }),
    placeholder: late.placeholders,
    platform: {
      try_lock: files.tryLock,
      is_locked: files.isLocked,
      available_bytes: () => BigInt(Math.max(0, quota() - disk.blocks.usedBytes)),
      total_bytes: () => BigInt(quota()),
    },
    worker,
    zxcvbn: { unix_time_milliseconds_imported: () => BigInt(Date.now()) },
  });
  const exports = /** @type {import("./files.js").Calls} */ (instance.exports);
  late.primary = instance.exports;
  memory.linear = /** @type {WebAssembly.Memory} */ (instance.exports.memory);
  turn(() => {
    exports._initialize();
    exports.ourspace_start();
  });
}
