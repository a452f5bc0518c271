// Keeps the bundle for offline use, and passes the pages' requests to the shell that runs the node.
//
// A service worker sees navigations only inside its own folder, so the pages' paths are moved below `PAGES`.

/** The SHA-256 hash of each file, filled in by the build. @type {Record<string, string>} */
const FILES = {};
const VERSION = "";

const serviceWorker = /** @type {any} */ (self);
const FOLDER = new URL(".", location.href);
const PAGES = `${FOLDER.pathname}_`;
const ASSETS = `/assets/${VERSION.slice(0, 12)}/`;
const CACHE_PREFIX = `ourspace ${FOLDER.pathname} `;
/** What a first visit downloads only after its first page, or when the node asks for it. */
const LATE = /^((rest|help|\w\w)\.bin|icon-\d+\.png|push-worker\.js)$/;
/** @type {Map<string, Promise<void>>} */
const downloads = new Map();
/** The pages' styles and scripts, and the worker's modules, by their paths in the repository. @type {Promise<Record<string, string>> | undefined} */
let assets;
/** The default avatars, since no HTTP cache applies. @type {Map<string, {body: ArrayBuffer, headers: Headers}>} */
const faces = new Map();
/** Whether a shell has been served and no node has answered since, so that the copies from `preview.js` stand in. */
let isStarting = false;
/** Until a shell runs the node, the frames that show a copy, and their requests. @type {{frames: Set<string>, requests: (() => void)[]} | undefined} */
let held;
/** Ends each unfinished response. Those of a node that is gone would hold up an update. @type {Set<() => void>} */
const unfinished = new Set();

serviceWorker.oninstall = (/** @type {any} */ event) => {
  // An update takes over only when it is complete.
  const names = Object.keys(FILES).filter((name) => serviceWorker.registration.active || !LATE.test(name));
  event.waitUntil(Promise.all(names.map(bundled)));
};
serviceWorker.onactivate = (/** @type {any} */ event) => event.waitUntil(activate());
serviceWorker.onmessage = (/** @type {any} */ event) => {
  const { data } = event;
  if (data === "complete")
    event.waitUntil(
      Promise.allSettled(
        Object.keys(FILES)
          .filter((name) => LATE.test(name))
          .map(bundled),
      ),
    );
  if (data === "release") release();
  if (data === "update") serviceWorker.skipWaiting();
  if (data === "reset") for (const abort of unfinished) abort();
  if (data === "claim") serviceWorker.clients.claim();
};
serviceWorker.onfetch = (/** @type {any} */ event) => {
  const response = route(event);
  if (response) event.respondWith(response);
};

async function activate() {
  for (const name of await caches.keys()) if (name.startsWith(CACHE_PREFIX) && name !== CACHE_PREFIX + VERSION) await caches.delete(name);
  // Release 0.5.0 kept a copy of the timeline here.
  await caches.delete("preview");
  await serviceWorker.clients.claim();
}

function release() {
  for (const proceed of held?.requests ?? []) proceed();
  held = undefined;
}

/** A file of the bundle. The hashes keep a half-finished upload from mixing two versions. @param {string} name @returns {Promise<Response>} */
async function bundled(name) {
  const cache = await caches.open(CACHE_PREFIX + VERSION);
  const cached = await cache.match(name);
  if (cached) return cached;
  if (!downloads.has(name))
    downloads.set(
      name,
      store(cache, name).finally(() => downloads.delete(name)),
    );
  await downloads.get(name);
  return /** @type {Promise<Response>} */ (cache.match(name));
}

/** @param {Cache} cache @param {string} name */
async function store(cache, name) {
  // Not every host compresses what it serves, so the build does.
  const isPacked = name.endsWith(".bin");
  // The shell has just loaded some of the other files.
  const download = await (isPacked ? verified(name) : verified(name, "force-cache").catch(() => verified(name)));
  const body =
    name === "brotli.bin"
      ? download.body?.pipeThrough(new DecompressionStream("gzip"))
      : isPacked
        ? await decompress(download)
        : download.body;
  const type = isPacked ? "application/wasm" : (download.headers.get("Content-Type") ?? "");
  await cache.put(name, new Response(body, { headers: { "Content-Type": type } }));
}

/** A style, script or icon. @param {string} name @param {boolean} isVersioned Whether its URL changes with the bundle. */
async function asset(name, isVersioned) {
  assets ??= bundled("assets.bin").then((pack) => pack.json());
  const texts = await assets.catch((error) => {
    assets = undefined;
    throw error;
  });
  const text = texts[`crates/web/assets/${name}`] ?? texts[`crates/webapp/static/${name}`];
  if (text === undefined && !Object.hasOwn(FILES, name)) return new Response(null, { status: 404 });
  const type = `text/${name.endsWith(".css") ? "css" : "javascript"}; charset=utf-8`;
  const { body, headers } = text === undefined ? await bundled(name) : new Response(text, { headers: { "Content-Type": type } });
  // Otherwise each page would load and parse the icons again.
  return new Response(body, { headers: [...headers, ["Cache-Control", isVersioned ? "max-age=31536000, immutable" : "no-cache"]] });
}

/** Downloads a file, and reports the progress of the node's. The `integrity` option would hide that. @param {string} name @param {RequestCache} cache */
async function verified(name, cache = "no-cache") {
  const response = await fetch(name, { cache });
  const size = Number(response.headers.get("Content-Length"));
  const progress = new BroadcastChannel(`download:${FOLDER.pathname}`);
  let received = 0;
  const counter = new TransformStream({
    transform(chunk, output) {
      if (name === "node.bin" && size) progress.postMessage(Math.min(1, (received += chunk.length) / size));
      output.enqueue(chunk);
    },
  });
  const bytes = await new Response(response.body?.pipeThrough(counter)).arrayBuffer().finally(() => progress.close());
  const digest = [...new Uint8Array(await crypto.subtle.digest("SHA-256", bytes))];
  if (digest.map((byte) => byte.toString(16).padStart(2, "0")).join("") === FILES[name]) return new Response(bytes, response);
  // The host may have a newer version, which then takes over at the next start.
  if (LATE.test(name)) await serviceWorker.registration.update();
  throw new Error(`${name} has the wrong hash`);
}

/** Decodes a size and a Brotli stream, which Chrome's `DecompressionStream` cannot. @param {Response} download */
async function decompress(download) {
  const packed = new Uint8Array(await download.arrayBuffer());
  const module = await WebAssembly.compileStreaming(bundled("brotli.bin"));
  // It makes system calls only to report a panic.
  const calls = Object.fromEntries(WebAssembly.Module.imports(module).map(({ name }) => [name, () => 0]));
  const { memory, malloc, BrotliDecoderDecompress } = /** @type {any} */ (
    (await WebAssembly.instantiate(module, { wasi_snapshot_preview1: calls })).exports
  );
  const size = new DataView(packed.buffer).getUint32(0, true);
  const input = malloc(packed.length);
  const output = malloc(size);
  new Uint8Array(memory.buffer, input).set(packed);
  if (BrotliDecoderDecompress(packed.length - 4, input + 4, input, output) !== 1) throw new Error("could not decompress a file");
  return new Uint8Array(memory.buffer, output, size);
}

/** @typedef {{request: Request, clientId: string, resultingClientId: string}} FetchEvent */

/** @param {FetchEvent} event */
function route(event) {
  const { request } = event;
  const url = new URL(request.url);
  if (url.origin !== FOLDER.origin) return undefined;
  const name = url.pathname.slice(FOLDER.pathname.length);
  if (name === "SHA256SUMS") return undefined;
  const isPage = url.pathname.startsWith(`${PAGES}/`);
  if (url.pathname.startsWith(FOLDER.pathname) && Object.hasOwn(FILES, name)) return bundled(name);
  // This is the app's CSRF protection: a tab gets only the shell, and only the app may navigate its frame.
  if (request.destination === "document") return isPage ? Response.redirect(FOLDER, 303) : name ? undefined : shell(url);
  if (request.mode === "navigate" && !(isPage && request.referrer.startsWith(FOLDER.href))) return Response.error();
  if (url.pathname.startsWith(FOLDER.pathname) && /^\w+\.js$/.test(name)) return asset(name, false);
  return respond(event, url.pathname.slice(isPage ? PAGES.length : 0) + url.search).catch(() => Response.error());
}

/** @param {string} url */
const copyOf = (url) => caches.match(url, { ignoreVary: true }).catch(() => undefined);

/** The shell, with a frame for the stored timeline, which thus shows before any script has loaded. @param {URL} url */
async function shell(url) {
  isStarting = true;
  const [page, timeline] = await Promise.all([bundled("index.html"), copyOf(`${PAGES}/`)]);
  // An alert opens another page.
  if (!timeline || url.hash.startsWith("#/")) return page;
  held ??= { frames: new Set(), requests: [] };
  const html = (await page.text()).replace("<main>", `<iframe title="OurSpace" class="loaded" src="${PAGES}/"></iframe><main hidden>`);
  return new Response(html, { headers: { "Content-Type": "text/html" } });
}

/** The stored copy of a page that is being opened, or of an avatar on it. @param {FetchEvent} event */
async function standIn({ request, resultingClientId }) {
  const isOpened =
    request.mode === "navigate" || /open|prefetch/.test(request.headers.get("X-Visit") ?? "") || request.destination === "image";
  const copy = isStarting && isOpened && request.method === "GET" && (await copyOf(request.url));
  if (copy && resultingClientId) held?.frames.add(resultingClientId);
  return copy;
}

/** @param {string} path */
const mounted = (path) => (/^\/(?!\/)/.test(path) && !path.startsWith(`${PAGES}/`) ? PAGES + path : path);

/** @param {FetchEvent} event @param {string} path */
async function respond(event, path) {
  const { request } = event;
  const name = path.match(/^\/assets\/\w+\/(.+)/)?.[1];
  if (name) return asset(name, path.startsWith(ASSETS));
  const face = faces.get(path);
  if (face) return new Response(face.body, face);
  const copy = await standIn(event);
  if (copy) return copy;
  if (held?.frames.has(event.clientId)) await new Promise((resolve) => held?.requests.push(() => resolve(undefined)));
  const { status, headers, body } = await forward(request, path);
  isStarting = false;
  const target = headers.get("Location");
  if (target) headers.set("Location", mounted(target));
  headers.set(
    "Content-Security-Policy",
    headers.get("Content-Security-Policy")?.replace("frame-ancestors 'none'", "frame-ancestors 'self'") ?? "sandbox",
  );
  if (status === 204 || (status >= 300 && status < 400)) {
    body.cancel();
    return target && status !== 204
      ? Response.redirect(new URL(mounted(target), request.url), status)
      : new Response(null, { status, headers });
  }
  if (status === 200 && request.method === "GET" && path.startsWith("/face/")) {
    faces.set(path, { body: await new Response(body).arrayBuffer(), headers });
    return respond(event, path);
  }
  if (!headers.get("Content-Type")?.startsWith("text/html") || headers.has("Content-Disposition"))
    return new Response(body, { status, headers });
  // Users' text cannot match, because its quotation marks are escaped.
  const html = (await new Response(body).text()).replace(
    /( (?:href|src|action|formaction)=")([^"]*)/g,
    (_, start, value) => start + mounted(value.replace(/^\/assets\/\w+\//, ASSETS)),
  );
  headers.delete("Content-Length");
  return new Response(html, { status, headers });
}

/** Offers a request to every tab. All decline it but the one that runs the node. @param {Request} request @param {string} path */
async function forward(request, path) {
  const headers = [...request.headers].filter(([name]) => !["origin", "referer", "accept-encoding", "accept-language"].includes(name));
  headers.push(
    ["sec-fetch-mode", request.mode],
    ["accept-language", navigator.languages.join()],
    ["referer", request.referrer.replace(`${PAGES}/`, "/")],
  );
  // As a blob, a video stays on disk.
  const message = { method: request.method, path, headers, body: request.method === "GET" ? undefined : await request.blob() };
  /** @type {(ServiceWorker & {frameType: string})[]} */
  const clients = await serviceWorker.clients.matchAll({ type: "window" });
  const settled = new AbortController();
  const offers = clients
    .filter((client) => client.frameType !== "nested")
    .map((client) => {
      const { port1, port2 } = new MessageChannel();
      client.postMessage(message, [port2]);
      return receive(port1, settled.signal);
    });
  const response = await Promise.any(offers);
  // A frozen tab never declines.
  settled.abort();
  return response;
}

/** @param {MessagePort} port @param {AbortSignal} settled @returns {Promise<{status: number, headers: Headers, body: ReadableStream}>} */
function receive(port, settled) {
  return new Promise((resolve, reject) => {
    /** @type {ReadableStreamDefaultController} */
    let controller;
    function close() {
      unfinished.delete(abort);
      port.onmessage = null;
      port.postMessage(false);
      port.close();
    }
    function abort() {
      close();
      reject();
      controller.error(new TypeError("the node has ended the response"));
    }
    const body = new ReadableStream({ start: (own) => (controller = own), pull: () => port.postMessage(true), cancel: close });
    unfinished.add(abort);
    settled.addEventListener("abort", abort);
    port.onmessage = ({ data: { head, chunk, finished, closed } }) => {
      settled.removeEventListener("abort", abort);
      if (closed) return abort();
      if (head) resolve({ status: head[0], headers: new Headers(head[1]), body });
      if (chunk) controller.enqueue(chunk);
      if (!finished) return;
      close();
      controller.close();
    };
  });
}
