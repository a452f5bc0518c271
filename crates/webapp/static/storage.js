// The one file that holds the account. A browser lets only one worker open it.
//
// A phone suspends a hidden tab without notice, and a suspended tab cannot close anything. So while its tab is hidden,
// the worker holds the file only during a turn of the node, and another tab can take over at any time in between.

/** A worker that was just terminated keeps its file open for a while. */
const OPEN_TIMEOUT_MS = 15_000;
const RETRY_MS = 50;
const FOLDER = new URL(".", location.href).pathname;
/** Each folder of a host has its own account. */
const FILE = `ourspace${encodeURIComponent(FOLDER)}`;

/** @typedef {import("./blocks.js").AccessHandle} AccessHandle */

/** Whether this worker's tab still has the app's lock. The tab also holds a lock with the worker's name. */
async function hasLock() {
  const { held = [] } = await navigator.locks.query();
  const [owner, own] = [`ourspace:${FOLDER}`, self.name].map((name) => held.find((lock) => lock.name === name));
  return own && owner?.clientId === own.clientId;
}

/** @returns {Promise<AccessHandle>} */
async function openFile() {
  const directory = await navigator.storage.getDirectory();
  const file = await directory.getFileHandle(FILE, { create: true });
  for (const deadline = performance.now() + OPEN_TIMEOUT_MS; await hasLock();) {
    try {
      const handle = await /** @type {any} */ (file).createSyncAccessHandle();
      // Another tab writes only after it has taken the lock, so this proves that the file is unchanged.
      if (await hasLock()) return handle;
      handle.close();
    } catch (error) {
      if (error instanceof TypeError) throw error;
      if (performance.now() > deadline) throw { problem: "busy", cause: String(error) };
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
  throw { problem: "otherTab" };
}

/** Deletes the file, once the worker that was terminated has let go of it. */
export async function eraseFile() {
  const directory = await navigator.storage.getDirectory();
  for (const deadline = performance.now() + OPEN_TIMEOUT_MS; ;) {
    try {
      return await directory.removeEntry(FILE);
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

export class Storage {
  /** @type {AccessHandle | undefined} */
  #handle;
  /** The work that waits for the file to open. @type {(() => void)[]} */
  #waiting = [];
  #isHidden = false;
  /** The file's size when it was last closed. */
  #size = 0;
  #onFailure;

  /** @param {(error: any) => void} onFailure */
  constructor(onFailure) {
    this.#onFailure = onFailure;
  }

  /** The file, for use inside `run`. @type {AccessHandle} */
  file = {
    read: (buffer, options) => this.#open.read(buffer, options),
    write: (buffer, options) => this.#open.write(buffer, options),
    truncate: (size) => this.#open.truncate(size),
    getSize: () => this.#open.getSize(),
    flush: () => this.#open.flush(),
    close: () => this.#open.close(),
  };

  get #open() {
    return /** @type {AccessHandle} */ (this.#handle);
  }

  /** @param {boolean} isHidden */
  setHidden(isHidden) {
    this.#isHidden = isHidden;
    // This also notices a file that the browser has closed.
    if (this.#handle) this.run(() => this.file.getSize());
  }

  /** Runs synchronous work with the file open, in the order of the calls. @param {() => void} work */
  run(work) {
    if (this.#waiting.push(work) > 1) return;
    if (this.#handle) return this.#drain();
    openFile().then((handle) => {
      if (handle.getSize() < this.#size) return this.#onFailure(new DOMException("the browser has deleted the storage"));
      this.#handle = handle;
      this.#drain();
    }, this.#onFailure);
  }

  /** After a failure the queue is never emptied, so nothing runs again. */
  #drain() {
    try {
      for (const work of this.#waiting) work();
      if (this.#isHidden) {
        this.#size = this.file.getSize();
        this.file.close();
        this.#handle = undefined;
      }
      this.#waiting = [];
    } catch (error) {
      this.#onFailure(error);
    }
  }
}
