// Divides one file of the origin private file system into blocks.

export const BLOCK = 16 * 1024;
const ZEROS = new Uint8Array(BLOCK);

/**
 * A `FileSystemSyncAccessHandle`.
 * @typedef {object} AccessHandle
 * @property {(buffer: Uint8Array, options: {at: number}) => number} read
 * @property {(buffer: Uint8Array, options: {at: number}) => number} write
 * @property {(size: number) => void} truncate
 * @property {() => number} getSize
 * @property {() => void} flush
 * @property {() => void} close
 */

export const diskFull = () => new DOMException("the browser's storage is full", "QuotaExceededError");

export class Blocks {
  /** @type {number[]} */
  #free = [];
  /** Released by changes that are not durable yet. @type {number[]} */
  #released = [];
  /** Free blocks in which a crash may have left data. @type {Set<number>} */
  #unchecked = new Set();
  #handle;

  /** @param {AccessHandle} handle */
  constructor(handle) {
    this.#handle = handle;
    this.count = Math.floor(handle.getSize() / BLOCK);
  }

  get usedBytes() {
    return (this.count - this.#free.length - this.#released.length) * BLOCK;
  }

  /** Frees all other blocks. @param {Set<number>} used */
  keepOnly(used) {
    this.#handle.flush();
    this.count = 0;
    for (const block of used) this.count = Math.max(this.count, block + 1);
    this.#handle.truncate(this.count * BLOCK);
    for (let block = this.count - 1; block >= 0; block--) if (!used.has(block)) this.#free.push(block);
    this.#unchecked = new Set(this.#free);
  }

  /** Their content is undefined. @param {number} count */
  allocate(count) {
    if (count > this.#free.length && this.#released.length) this.flush();
    const missing = Math.max(0, count - this.#free.length);
    if (missing) {
      this.#handle.truncate((this.count + missing) * BLOCK);
      if (this.#handle.getSize() < (this.count + missing) * BLOCK) throw diskFull();
    }
    const blocks = this.#free.splice(this.#free.length - (count - missing)).reverse();
    for (const block of blocks) if (this.#unchecked.delete(block)) this.write([block], ZEROS, 0);
    while (blocks.length < count) blocks.push(this.count++);
    return blocks;
  }

  /** @param {number[]} blocks */
  release(blocks) {
    for (const block of blocks) this.#released.push(block);
  }

  /** Makes all writes durable, and then overwrites what was released, which may hold erased keys. */
  flush() {
    this.#handle.flush();
    for (const block of this.#released.splice(0).sort((a, b) => b - a)) {
      this.write([block], ZEROS, 0);
      this.#free.push(block);
    }
  }

  /** Overwrites some of what a crash has left. Returns whether there is more to check. */
  scrub() {
    const bytes = new Uint8Array(BLOCK);
    let budget = 64;
    for (const block of this.#unchecked) {
      if (budget-- === 0) return true;
      this.read([block], bytes, 0);
      if (new Int32Array(bytes.buffer).some((word) => word)) this.write([block], ZEROS, 0);
      this.#unchecked.delete(block);
    }
    return false;
  }

  /** @param {number[]} blocks @param {Uint8Array} bytes @param {number} offset */
  read(blocks, bytes, offset) {
    for (const [part, at] of extents(blocks, bytes, offset)) part.fill(0, this.#handle.read(part, { at }));
  }

  /** @param {number[]} blocks @param {Uint8Array} bytes @param {number} offset */
  write(blocks, bytes, offset) {
    for (const [part, at] of extents(blocks, bytes, offset)) if (this.#handle.write(part, { at }) !== part.length) throw diskFull();
  }

  /** @param {number[]} blocks @param {number} start @param {number} end */
  zero(blocks, start, end) {
    for (let at = start; at < end; at += BLOCK) this.write(blocks, ZEROS.subarray(0, end - at), at);
  }
}

/**
 * Splits a buffer into the parts that are contiguous on disk, each with its position there.
 * @param {number[]} blocks @param {Uint8Array} bytes @param {number} offset
 * @returns {Generator<[Uint8Array, number]>}
 */
function* extents(blocks, bytes, offset) {
  const end = offset + bytes.length;
  for (let at = offset; at < end;) {
    const first = Math.floor(at / BLOCK);
    let next = first + 1;
    while (next * BLOCK < end && blocks[next] === blocks[next - 1] + 1) next++;
    yield [bytes.subarray(at - offset, next * BLOCK - offset), blocks[first] * BLOCK + (at % BLOCK)];
    at = next * BLOCK;
  }
}
