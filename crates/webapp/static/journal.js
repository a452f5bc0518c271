// The file system's metadata, as a log of JSON records that starts with a snapshot.
//
// A record is its length, its CRC-32, a random word and its text. Each checksum continues the one before, so replay ends
// at a torn or stale record. A full log is replaced by a snapshot in a second area. Blocks 0 and 1 each hold the
// superblock, which lists both areas. They stay allocated, so that files can be deleted from a full disk.
import { BLOCK, diskFull } from "./blocks.js";

const FORMAT = 1;
const HEADER = 12;
const MIN_AREA_BLOCKS = 16;
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, value) => {
  for (let bit = 0; bit < 8; bit++) value = (value >>> 1) ^ (value & 1 ? 0xedb88320 : 0);
  return value;
});
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** @param {Uint8Array} bytes @param {number} previous */
function crc32(bytes, previous) {
  let crc = ~previous;
  for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ CRC_TABLE[(crc ^ bytes[at]) & 255];
  return ~crc >>> 0;
}

/** @param {unknown} value @param {number} previous */
function encode(value, previous) {
  const bytes = encoder.encode(" ".repeat(HEADER) + JSON.stringify(value));
  const view = new DataView(bytes.buffer);
  view.setUint32(0, bytes.length);
  view.setUint32(8, Math.random() * 2 ** 32);
  view.setUint32(4, crc32(bytes.subarray(8), previous));
  return { bytes, checksum: view.getUint32(4) };
}

/** @param {Uint8Array} bytes @param {number} previous */
function decode(bytes, previous) {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const length = bytes.length > HEADER ? view.getUint32(0) : 0;
  if (length <= HEADER || length > bytes.length) return undefined;
  const checksum = crc32(bytes.subarray(8, length), previous);
  return checksum === view.getUint32(4)
    ? { length, checksum, value: JSON.parse(decoder.decode(bytes.subarray(HEADER, length))) }
    : undefined;
}

/** @template Change */
export class Journal {
  /** @type {{format: number, epoch: number, active: number[], spare: number[]}} */
  #superblock = { format: FORMAT, epoch: 0, active: [], spare: [] };
  #end = 0;
  #checksum = 0;
  #blocks;
  #snapshot;

  /** @param {import("./blocks.js").Blocks} blocks @param {() => Change[]} snapshot */
  constructor(blocks, snapshot) {
    this.#blocks = blocks;
    this.#snapshot = snapshot;
  }

  get ownBlocks() {
    return [0, 1, ...this.#superblock.active, ...this.#superblock.spare];
  }

  /** Throws rather than treat damaged storage as empty. @returns {Generator<Change>} */
  *replay() {
    for (const block of [0, 1]) {
      const found = decode(this.#read([block]), 0)?.value;
      if (found?.epoch > this.#superblock.epoch) this.#superblock = found;
    }
    const { format, epoch, active } = this.#superblock;
    if (format !== FORMAT) throw new Error("the stored data needs a newer version of OurSpace");
    const log = this.#read(active);
    this.#checksum = epoch;
    for (let record; (record = decode(log.subarray(this.#end), this.#checksum));) {
      this.#end += record.length;
      this.#checksum = record.checksum;
      yield* record.value;
    }
    if (this.#end === 0 && this.#blocks.count > 2 + 2 * MIN_AREA_BLOCKS) throw new Error("the stored data is damaged");
  }

  /** Records changes, all or none, before they are applied. @param {Change[]} changes */
  append(changes) {
    const { bytes, checksum } = encode(changes, this.#checksum);
    const { active } = this.#superblock;
    if (this.#end + bytes.length > active.length * BLOCK) return this.#compact(changes);
    this.#blocks.write(active, bytes, this.#end);
    this.#end += bytes.length;
    this.#checksum = checksum;
  }

  /** @param {Change[]} changes */
  #compact(changes) {
    const { epoch, active, spare } = this.#superblock;
    const next = { format: FORMAT, epoch: epoch + 1, active: spare, spare: active };
    const { bytes, checksum } = encode(this.#snapshot().concat(changes), next.epoch);
    const wanted = Math.max(MIN_AREA_BLOCKS, Math.ceil((2 * bytes.length) / BLOCK));
    try {
      for (const area of [spare, active]) area.push(...this.#blocks.allocate(Math.max(0, wanted - area.length)));
    } catch (error) {
      if (bytes.length > spare.length * BLOCK) throw error;
    }
    const superblock = encode(next, 0).bytes;
    if (superblock.length > BLOCK) throw diskFull();
    this.#blocks.write(spare, bytes, 0);
    this.#blocks.flush();
    // The second copy keeps damage to one from bringing back an old state.
    for (const block of this.#isCurrent(0) ? [1, 0] : [0, 1]) {
      this.#blocks.write([block], superblock, 0);
      this.#blocks.flush();
    }
    this.#superblock = next;
    this.#end = bytes.length;
    this.#checksum = checksum;
  }

  /** @param {number} block */
  #isCurrent(block) {
    return decode(this.#read([block]), 0)?.value.epoch === this.#superblock.epoch;
  }

  /** @param {number[]} blocks */
  #read(blocks) {
    const bytes = new Uint8Array(blocks.length * BLOCK);
    this.#blocks.read(blocks, bytes, 0);
    return bytes;
  }
}
