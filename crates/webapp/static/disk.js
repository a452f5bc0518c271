// A file system inside one file, because a browser opens files only asynchronously.
//
// As on Unix, a finished call survives the end of the process, and a synced one survives a power failure.
import { BLOCK, Blocks } from "./blocks.js";
import { Journal } from "./journal.js";

const ROOT = 1;

/**
 * A file, or with `entries` a directory. `references` counts its names and its open descriptors.
 * @typedef {{id: number, size: number, modified: number, blocks: number[], references: number, entries?: Map<string, Inode>}} Inode
 * @typedef {["create", id: number, isDirectory: boolean]
 *   | ["resize", id: number, size: number, modified: number, added: number[]]
 *   | ["link", directory: number, name: string, idOrZero: number]} Change
 */

export class Disk {
  /** @type {Map<number, Inode>} */
  #inodes = new Map();
  #lastId = ROOT;
  /** @type {Journal<Change>} */
  #journal;

  /** @param {import("./blocks.js").AccessHandle} handle */
  constructor(handle) {
    this.blocks = new Blocks(handle);
    this.#journal = new Journal(this.blocks, () => this.#snapshot());
    this.#apply(["create", ROOT, true]);
    for (const change of this.#journal.replay()) this.#apply(change);
    this.root = this.#inode(ROOT);
    this.root.references++;
    const used = new Set(this.#journal.ownBlocks);
    for (const inode of this.#inodes.values()) {
      if (inode.references) for (const block of inode.blocks) used.add(block);
      else this.#inodes.delete(inode.id);
    }
    this.blocks.keepOnly(used);
  }

  /** @param {Inode} directory @param {string} name @param {boolean} isDirectory */
  create(directory, name, isDirectory) {
    const id = this.#lastId + 1;
    this.#commit(["create", id, isDirectory], ["resize", id, 0, Date.now(), []], ["link", directory.id, name, id]);
    return this.#inode(id);
  }

  /** Sets or removes directory entries, all or none. @param {[directory: Inode, name: string, inode?: Inode][]} entries */
  link(...entries) {
    const replaced = entries.map(([directory, name]) => directory.entries?.get(name));
    this.#commit(...entries.map(([directory, name, inode]) => /** @type {Change} */ (["link", directory.id, name, inode?.id ?? 0])));
    for (const inode of replaced) if (inode) this.collect(inode);
  }

  /** Frees an inode if nothing refers to it. @param {Inode} inode */
  collect(inode) {
    if (!inode.references && this.#inodes.delete(inode.id)) this.blocks.release(inode.blocks);
  }

  /** Removes everything in a directory. @param {Inode} directory */
  clear(directory) {
    for (const [name, inode] of directory.entries ?? []) {
      this.clear(inode);
      this.link([directory, name]);
    }
  }

  /** @param {Inode} file @param {Uint8Array} buffer @param {number} offset */
  read(file, buffer, offset) {
    const bytes = buffer.subarray(0, Math.max(0, file.size - offset));
    this.blocks.read(file.blocks, bytes, offset);
    return bytes.length;
  }

  /** @param {Inode} file @param {Uint8Array} bytes @param {number} offset */
  write(file, bytes, offset) {
    const size = offset + bytes.length;
    file.modified = Date.now();
    if (size <= file.size) return this.blocks.write(file.blocks, bytes, offset);
    const added = this.blocks.allocate(Math.ceil(size / BLOCK) - file.blocks.length);
    const first = Math.floor(Math.min(offset, file.size) / BLOCK);
    const tail = file.blocks.slice(first).concat(added);
    try {
      this.blocks.zero(tail, file.size - first * BLOCK, offset - first * BLOCK);
      this.blocks.write(tail, bytes, offset - first * BLOCK);
      this.#commit(["resize", file.id, size, file.modified, added]);
    } catch (error) {
      this.blocks.release(added);
      throw error;
    }
  }

  /** @param {Inode} file @param {number} size */
  resize(file, size, modified = Date.now()) {
    if (size > file.size) return this.write(file, new Uint8Array(), size);
    const kept = Math.ceil(size / BLOCK);
    const removed = file.blocks.slice(kept);
    const end = Math.min(file.size, kept * BLOCK);
    this.#commit(["resize", file.id, size, modified, []]);
    this.blocks.release(removed);
    if (size < end) {
      this.blocks.flush();
      this.blocks.zero(file.blocks, size, end);
    }
  }

  /** @param {Change[]} changes */
  #commit(...changes) {
    this.#journal.append(changes);
    for (const change of changes) this.#apply(change);
  }

  /** @param {Change} change */
  #apply(change) {
    if (change[0] === "create") {
      const [, id, isDirectory] = change;
      this.#lastId = Math.max(this.#lastId, id);
      this.#inodes.set(id, { id, size: 0, modified: 0, blocks: [], references: 0, entries: isDirectory ? new Map() : undefined });
    } else if (change[0] === "resize") {
      const [, id, size, modified, added] = change;
      const { blocks } = Object.assign(this.#inode(id), { size, modified });
      for (const block of added) blocks.push(block);
      blocks.length = Math.ceil(size / BLOCK);
    } else {
      const [, directory, name, id] = change;
      const { entries } = this.#inode(directory);
      const replaced = entries?.get(name);
      if (replaced) replaced.references--;
      entries?.delete(name);
      if (!id) return;
      entries?.set(name, this.#inode(id));
      this.#inode(id).references++;
    }
  }

  #snapshot() {
    /** @type {Change[]} */
    const changes = [];
    for (const { id, entries, size, modified, blocks } of this.#inodes.values())
      changes.push(["create", id, Boolean(entries)], ["resize", id, size, modified, blocks]);
    for (const { id, entries } of this.#inodes.values())
      for (const [name, inode] of entries ?? []) changes.push(["link", id, name, inode.id]);
    return changes;
  }

  /** @param {number} id */
  #inode(id) {
    return /** @type {Inode} */ (this.#inodes.get(id));
  }
}
