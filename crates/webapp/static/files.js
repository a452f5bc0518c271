// The file calls of WASI preview 1, and advisory locks. A call fails by throwing its error number.
import { decoder, encoder } from "./memory.js";

export const ERRNO = { BADF: 8, EXIST: 20, INVAL: 28, IO: 29, ISDIR: 31, NOENT: 44, NOSPC: 51, NOSYS: 52, NOTDIR: 54, NOTEMPTY: 55 };
const OPEN = { CREATE: 1, DIRECTORY: 2, EXCLUSIVE: 4, TRUNCATE: 8 };
const TYPE = { DEVICE: 2, DIRECTORY: 3, FILE: 4 };
const APPEND = 1;
const SET_MODIFIED = 4;
/** The descriptor of the root directory. Those below it write to the log. */
const ROOT = 3;

/**
 * @typedef {import("./disk.js").Inode} Inode
 * @typedef {{inode: Inode, position: number, flags: number, listing?: [string, Inode][]}} Descriptor
 * @typedef {Record<string, (...values: number[]) => unknown>} Calls
 */

/** @param {number} errno @returns {never} */
function fail(errno) {
  throw errno;
}
/** @param {Inode} inode */
const entries = (inode) => inode.entries ?? fail(ERRNO.NOTDIR);
/** @param {Inode} inode */
const file = (inode) => (inode.entries ? fail(ERRNO.ISDIR) : inode);
/** @param {Inode} inode */
const type = (inode) => (inode.entries ? TYPE.DIRECTORY : TYPE.FILE);

export class Files {
  /** @type {Map<number, Descriptor>} */
  #descriptors = new Map();
  /** @type {Map<Inode, number>} */
  #locks = new Map();
  #disk;
  #memory;
  #log;

  /** @param {import("./disk.js").Disk} disk @param {import("./memory.js").Memory} memory @param {(text: string) => void} log */
  constructor(disk, memory, log) {
    this.#disk = disk;
    this.#memory = memory;
    this.#log = log;
    this.#descriptors.set(ROOT, { inode: disk.root, position: 0, flags: 0 });
  }

  /** @param {number} fd */
  isLocked = (fd) => (this.#locks.get(this.#get(fd).inode) ?? fd) !== fd;
  /** @param {number} fd */
  tryLock = (fd) => !this.isLocked(fd) && Boolean(this.#locks.set(this.#get(fd).inode, fd));

  /** @type {Calls} */
  descriptorCalls = {
    fd_prestat_get: (fd, out) => (fd === ROOT ? this.#memory.set64(out, 1n << 32n) : fail(ERRNO.BADF)),
    fd_prestat_dir_name: (_fd, out) => this.#memory.bytes(out, 1).set(encoder.encode("/")),
    fd_fdstat_get: (fd, out) => {
      this.#memory.bytes(out, 24).fill(255);
      this.#memory.set64(out, fd < ROOT ? TYPE.DEVICE : type(this.#get(fd).inode) | (this.#get(fd).flags << 16));
    },
    fd_filestat_get: (fd, out) => this.#stat(this.#get(fd).inode, out),
    fd_filestat_set_size: (fd, size) => this.#disk.resize(file(this.#get(fd).inode), size),
    fd_filestat_set_times: (fd, _accessed, modified, flags) => {
      const { inode } = this.#get(fd);
      this.#disk.resize(inode, inode.size, flags & SET_MODIFIED ? Math.round(modified / 1e6) : undefined);
    },
    fd_pread: (fd, buffers, count, offset, out) => {
      let done = 0;
      for (const buffer of this.#memory.buffers(buffers, count)) done += this.#disk.read(file(this.#get(fd).inode), buffer, offset + done);
      this.#memory.set32(out, done);
      return done;
    },
    fd_pwrite: (fd, buffers, count, offset, out) => {
      let done = 0;
      for (const bytes of this.#memory.buffers(buffers, count)) {
        if (fd < ROOT) this.#log(decoder.decode(bytes));
        else this.#disk.write(file(this.#get(fd).inode), bytes, offset + done);
        done += bytes.length;
      }
      this.#memory.set32(out, done);
      return done;
    },
    fd_read: (fd, buffers, count, out) => {
      const open = this.#get(fd);
      open.position += Number(this.descriptorCalls.fd_pread(fd, buffers, count, open.position, out));
    },
    fd_write: (fd, buffers, count, out) => {
      if (fd < ROOT) return this.descriptorCalls.fd_pwrite(fd, buffers, count, 0, out);
      const open = this.#get(fd);
      if (open.flags & APPEND) open.position = open.inode.size;
      open.position += Number(this.descriptorCalls.fd_pwrite(fd, buffers, count, open.position, out));
    },
    fd_seek: (fd, offset, whence, out) => {
      const open = this.#get(fd);
      const position = [0, open.position, open.inode.size][whence] + offset;
      open.position = position >= 0 ? position : fail(ERRNO.INVAL);
      this.#memory.set64(out, position);
    },
    fd_tell: (fd, out) => this.#memory.set64(out, this.#get(fd).position),
    fd_sync: () => this.#disk.blocks.flush(),
    fd_datasync: () => this.#disk.blocks.flush(),
    fd_close: (fd) => {
      const { inode } = this.#get(fd);
      if (this.#locks.get(inode) === fd) this.#locks.delete(inode);
      this.#descriptors.delete(fd);
      inode.references--;
      this.#disk.collect(inode);
    },
    fd_readdir: (fd, buffer, length, cookie, out) => {
      const open = this.#get(fd);
      if (!cookie || !open.listing) open.listing = [...entries(open.inode)];
      let done = 0;
      for (let index = cookie; index < open.listing.length && done < length; index++) {
        const [name, inode] = open.listing[index];
        const entry = encoder.encode("\0".repeat(24) + name);
        new Uint32Array(entry.buffer, 0, 6).set([index + 1, 0, inode.id, 0, entry.length - 24, type(inode)]);
        const part = entry.subarray(0, length - done);
        this.#memory.bytes(buffer, length).set(part, done);
        done += part.length;
      }
      this.#memory.set32(out, done);
    },
  };

  /** @type {Calls} */
  pathCalls = {
    path_open: (base, _lookup, path, length, mode, _rights, _inherited, flags, out) => {
      const { directory, name, inode: found } = this.#find(base, path, length);
      if (found && mode & OPEN.EXCLUSIVE) fail(ERRNO.EXIST);
      const inode = found ?? (mode & OPEN.CREATE ? this.#disk.create(directory, name, false) : fail(ERRNO.NOENT));
      if (mode & OPEN.DIRECTORY) entries(inode);
      if (mode & OPEN.TRUNCATE) this.#disk.resize(file(inode), 0);
      let fd = ROOT;
      while (this.#descriptors.has(fd)) fd++;
      inode.references++;
      this.#descriptors.set(fd, { inode, position: 0, flags });
      this.#memory.set32(out, fd);
    },
    path_filestat_get: (base, _lookup, path, length, out) => this.#stat(this.#existing(base, path, length).inode, out),
    path_readlink: (base, path, length) => this.#existing(base, path, length) && fail(ERRNO.INVAL),
    path_create_directory: (base, path, length) => {
      const { directory, name, inode } = this.#find(base, path, length);
      if (inode) fail(ERRNO.EXIST);
      this.#disk.create(directory, name, true);
    },
    path_remove_directory: (base, path, length) => {
      const { directory, name, inode } = this.#existing(base, path, length);
      if (entries(inode).size) fail(ERRNO.NOTEMPTY);
      this.#disk.link([directory, name]);
    },
    path_unlink_file: (base, path, length) => {
      const { directory, name, inode } = this.#existing(base, path, length);
      file(inode);
      this.#disk.link([directory, name]);
    },
    path_rename: (base, path, length, newBase, newPath, newLength) => {
      const from = this.#existing(base, path, length);
      const to = this.#find(newBase, newPath, newLength);
      if (from.inode === to.inode) return;
      if (to.inode && !from.inode.entries) file(to.inode);
      else if (to.inode && entries(to.inode).size) fail(ERRNO.NOTEMPTY);
      this.#disk.link([to.directory, to.name, from.inode], [from.directory, from.name]);
    },
    path_link: (base, _lookup, path, length, newBase, newPath, newLength) => {
      const { inode } = this.#existing(base, path, length);
      const to = this.#find(newBase, newPath, newLength);
      if (to.inode) fail(ERRNO.EXIST);
      this.#disk.link([to.directory, to.name, file(inode)]);
    },
  };

  /** @param {number} fd */
  #get(fd) {
    return this.#descriptors.get(fd) ?? fail(ERRNO.BADF);
  }

  /** @param {number} base @param {number} path @param {number} length */
  #find(base, path, length) {
    const names = decoder
      .decode(this.#memory.bytes(path, length))
      .split("/")
      .filter((name) => name && name !== ".");
    const name = names.pop() ?? "";
    let directory = this.#get(base).inode;
    for (const parent of names) directory = entries(directory).get(parent) ?? fail(ERRNO.NOENT);
    return { directory, name, inode: name ? entries(directory).get(name) : directory };
  }

  /** @param {number} base @param {number} path @param {number} length */
  #existing(base, path, length) {
    const found = this.#find(base, path, length);
    return { ...found, inode: found.inode ?? fail(ERRNO.NOENT) };
  }

  /** @param {Inode} inode @param {number} out */
  #stat(inode, out) {
    const time = BigInt(inode.modified) * 1_000_000n;
    [0, inode.id, type(inode), 1, inode.size, time, time, time].forEach((value, index) => this.#memory.set64(out + 8 * index, value));
  }
}
