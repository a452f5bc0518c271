// Keeps the bundle for offline use, and passes the pages' requests to the shell that runs the node.
//
// A service worker sees navigations only inside its own folder, so the pages' paths are moved below `PAGES`.

/** The SHA-256 hash of each file, filled in by the build. @type {Record<string, string>} */
const FILES = {};
const VERSION = "";

const serviceWorker = /** @type {any} */ (self);
const FOLDER = new URL(".", location.href);
const PAGES = `${FOLDER.pathname}_`;
const CACHE_PREFIX = `ourspace ${FOLDER.pathname} `;
/** The pages' styles, scripts and default avatars, since no HTTP cache applies. @type {Map<string, {body: ArrayBuffer, headers: Headers}>} */
const assets = new Map();
/** Ends each unfinished response. Those of a node that is gone would hold up an update. @type {Set<() => void>} */
const unfinished = new Set();

serviceWorker.oninstall = (/** @type {any} */ event) => event.waitUntil(Promise.all(Object.keys(FILES).map(bundled)));
serviceWorker.onactivate = (/** @type {any} */ event) => event.waitUntil(activate());
serviceWorker.onmessage = (/** @type {MessageEvent} */ { data }) => {
  if (data === "update") serviceWorker.skipWaiting();
  if (data === "reset") for (const abort of unfinished) abort();
  if (data === "claim") serviceWorker.clients.claim();
};
serviceWorker.onfetch = (/** @type {any} */ event) => {
  const response = route(event.request);
  if (response) event.respondWith(response);
};

async function activate() {
  for (const name of await caches.keys()) if (name.startsWith(CACHE_PREFIX) && name !== CACHE_PREFIX + VERSION) await caches.delete(name);
  await serviceWorker.clients.claim();
}

/** A file of the bundle. The hashes keep a half-finished upload from mixing two versions. @param {string} name @returns {Promise<Response>} */
async function bundled(name) {
  const cache = await caches.open(CACHE_PREFIX + VERSION);
  const cached = await cache.match(name);
  if (cached) return cached;
  const download = await verified(name);
  // Not every host compresses WebAssembly, so the build does.
  const body =
    name === "node.bin"
      ? await decompress(download)
      : name === "brotli.bin"
        ? download.body?.pipeThrough(new DecompressionStream("gzip"))
        : download.body;
  await cache.put(
    name,
    new Response(body, {
      headers: { "Content-Type": name.endsWith(".bin") ? "application/wasm" : (download.headers.get("Content-Type") ?? "") },
    }),
  );
  return /** @type {Promise<Response>} */ (cache.match(name));
}

/** Downloads a file, and reports the progress of the node's. The `integrity` option would hide that. @param {string} name */
async function verified(name) {
  const response = await fetch(name, { cache: "no-cache" });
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
  if (digest.map((byte) => byte.toString(16).padStart(2, "0")).join("") !== FILES[name]) throw new Error(`${name} has the wrong hash`);
  return new Response(bytes, { headers: response.headers });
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
  if (BrotliDecoderDecompress(packed.length - 4, input + 4, input, output) !== 1) throw new Error("could not decompress the node");
  return new Uint8Array(memory.buffer, output, size);
}

/** @param {Request} request */
function route(request) {
  const url = new URL(request.url);
  if (url.origin !== FOLDER.origin) return undefined;
  const name = url.pathname.slice(FOLDER.pathname.length);
  if (name === "SHA256SUMS") return undefined;
  const isPage = url.pathname.startsWith(`${PAGES}/`);
  if (url.pathname.startsWith(FOLDER.pathname) && Object.hasOwn(FILES, name)) return bundled(name);
  // This is the app's CSRF protection: a tab gets only the shell, and only the app may navigate its frame.
  if (request.destination === "document") return isPage ? Response.redirect(FOLDER, 303) : name ? undefined : shell(url);
  if (request.mode === "navigate" && !(isPage && request.referrer.startsWith(FOLDER.href))) return Response.error();
  return respond(request, url.pathname.slice(isPage ? PAGES.length : 0) + url.search).catch(() => Response.error());
}

/** The shell, with the copy of the timeline from `preview.js`, which thus shows before any script has loaded. @param {URL} url */
async function shell(url) {
  const page = await bundled("index.html");
  const copy = await caches.match(FOLDER.href, { cacheName: "preview" }).then(
    (one) => one?.text(),
    () => undefined,
  );
  // An alert opens another page.
  if (!copy || url.hash.startsWith("#/")) return page;
  const html = (await page.text())
    .replace("<html", `<html data-look="${copy.match(/ data-look="(\w*)"/)?.[1] ?? ""}"`)
    .replace(/<body class="plain">\s*<main>/, "<body><main hidden>")
    .replace("</body>", () => `${copy}</body>`);
  return new Response(html, { headers: { "Content-Type": "text/html" } });
}

/** @param {string} path */
const mounted = (path) => (/^\/(?!\/)/.test(path) && !path.startsWith(`${PAGES}/`) ? PAGES + path : path);

/** @param {Request} request @param {string} path */
async function respond(request, path) {
  const asset = assets.get(path);
  if (asset) return new Response(asset.body, asset);
  const { status, headers, body } = await forward(request, path);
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
  if (status === 200 && /^\/(assets|face)\//.test(path)) {
    assets.set(path, { body: await new Response(body).arrayBuffer(), headers });
    return respond(request, path);
  }
  if (!headers.get("Content-Type")?.startsWith("text/html") || headers.has("Content-Disposition"))
    return new Response(body, { status, headers });
  // Users' text cannot match, because its quotation marks are escaped.
  const html = (await new Response(body).text()).replace(
    /( (?:href|src|action|formaction)=")([^"]*)/g,
    (_, start, value) => start + mounted(value),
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
    port.onmessage = ({ data: { head, chunk, finished } }) => {
      settled.removeEventListener("abort", abort);
      if (head) return resolve({ status: head[0], headers: new Headers(head[1]), body });
      if (chunk) return controller.enqueue(chunk);
      if (!finished) return abort();
      close();
      controller.close();
    };
  });
}
