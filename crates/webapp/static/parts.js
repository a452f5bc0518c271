// The parts of the node that load late: most of its code, the help and the languages (decision 0077).
import { decoder } from "./memory.js";

const REST = "rest.bin";

/** The node cannot be suspended, so it blocks until the service worker has the file. @param {string} name @returns {ArrayBuffer} */
function read(name) {
  const request = new XMLHttpRequest();
  request.open("GET", name, false);
  request.responseType = "arraybuffer";
  try {
    request.send();
  } catch {
    throw { problem: "download", cause: name };
  }
  if (request.status !== 200) throw { problem: "download", cause: name };
  return request.response;
}

/** @type {Record<string, Record<string, string>>} */
const packs = {};

/** A text, by its path in the repository. @param {string} path */
export function readText(path) {
  const name = `${path.match(/(\w+)\.ftl$/)?.[1] ?? "help"}.bin`;
  return (packs[name] ??= JSON.parse(decoder.decode(read(name))))[path];
}

/** The functions that `wasm-split` has moved out. Their module replaces the placeholders in the node's table. */
export class LateCode {
  /** The node's exports. @type {WebAssembly.Exports} */
  primary = {};
  /** The table of the placeholders, once the late functions have replaced them. @type {WebAssembly.Table | undefined} */
  #table;

  /** Each is named after its index in the table. */
  placeholders = new Proxy({}, { get: (_, index) => this.#call.bind(this, Number(index)) });

  /** @param {number} index @param {unknown[]} values */
  #call(index, ...values) {
    if (!this.#table) this.#link(new WebAssembly.Module(read(REST)));
    return this.#table?.get(index)(...values);
  }

  /** @param {WebAssembly.Module} module */
  #link(module) {
    // A second instance would reset the late data.
    if (this.#table) return;
    new WebAssembly.Instance(module, { primary: this.primary });
    // The other table, of function pointers, is exported first.
    this.#table = Object.values(this.primary)
      .filter((item) => item instanceof WebAssembly.Table)
      .at(-1);
  }

  /** Compiles them in the background, so that their first call does not block. */
  async preload() {
    if (!this.#table) this.#link(await WebAssembly.compileStreaming(fetch(REST)));
  }
}
