// What the node reads from and writes to: the pages' requests, and WebSockets.

const CHUNK_BYTES = 1024 * 1024;
const CONNECT_TIMEOUT_MS = 15_000;

/** An unbounded queue with one reader. @template Item */
export class Queue {
  /** @type {Item[]} */
  #items = [];
  #wake = () => {};

  /** @param {Item} item */
  push(item) {
    this.#items.push(item);
    this.#wake();
  }

  async next() {
    if (!this.#items.length) await new Promise((resolve) => (this.#wake = () => resolve(undefined)));
    return /** @type {Item} */ (this.#items.shift());
  }
}

/** A request from the service worker, which asks for each further chunk of the response, or cancels it. */
export class Exchange {
  /** @type {Queue<boolean>} */
  #demand = new Queue();
  #body;
  #offset = 0;
  /** A head with a length, which waits for the first chunk. @type {[number, [string, string][]] | undefined} */
  #head;
  #length = 0;

  /** @param {MessagePort} port @param {Blob} [body] */
  constructor(port, body) {
    this.port = port;
    this.#body = body;
    port.onmessage = ({ data }) => this.#demand.push(data);
  }

  async read() {
    if (!this.#body || this.#offset >= this.#body.size) return new Uint8Array();
    return new Uint8Array(await this.#body.slice(this.#offset, (this.#offset += CHUNK_BYTES)).arrayBuffer());
  }

  /** @param {[number, [string, string][]]} head The status and the headers. */
  respond(head) {
    this.#length = Number(head[1].find(([name]) => name === "content-length")?.[1]);
    if (this.#length) this.#head = head;
    else this.port.postMessage({ head });
  }

  /** A page takes one message, since each costs a turn of two threads. @param {Uint8Array<ArrayBuffer>} chunk */
  async write(chunk) {
    const finished = chunk.length === this.#length;
    this.port.postMessage({ head: this.#head, chunk, finished }, [chunk.buffer]);
    this.#head = undefined;
    if (!finished && !(await this.#demand.next())) throw new Error("the page has canceled its request");
  }

  finish() {
    this.port.postMessage({ head: this.#head, finished: true });
  }

  close() {
    this.port.postMessage({ closed: true });
    this.#demand.push(false);
  }
}

export class Socket {
  /** An empty chunk marks the end. @type {Queue<Uint8Array>} */
  #incoming = new Queue();
  #socket;

  /** @param {string} url */
  constructor(url) {
    const socket = (this.#socket = new WebSocket(url));
    const timeout = setTimeout(() => socket.close(), CONNECT_TIMEOUT_MS);
    socket.binaryType = "arraybuffer";
    socket.onmessage = ({ data }) => data.byteLength && this.#incoming.push(new Uint8Array(data));
    this.opened = new Promise((resolve, reject) => {
      socket.onopen = () => resolve(clearTimeout(timeout));
      socket.onclose = () => {
        this.close();
        reject(new Error(`could not connect to ${url}`));
      };
    });
  }

  read() {
    return this.#incoming.next();
  }

  /** @param {Uint8Array<ArrayBuffer>} bytes */
  write(bytes) {
    if (this.#socket.readyState === WebSocket.OPEN) this.#socket.send(bytes);
  }

  close() {
    this.#socket.close();
    this.#incoming.push(new Uint8Array());
  }
}
