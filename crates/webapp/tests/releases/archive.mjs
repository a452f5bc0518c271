// An archive of what the app keeps in a browser. It is gzipped JSON, so any browser can load it.
import { readFileSync, writeFileSync } from "node:fs";
import { gunzipSync, gzipSync } from "node:zlib";

/**
 * @typedef {{$file: {name: string, type: string, base64: string}}} StoredFile
 * @typedef {{name: string, keyPath: string | string[] | null, autoIncrement: boolean, records: [IDBValidKey, string][]}} ObjectStore
 *   Each value is JSON, with a `StoredFile` in place of a file.
 *
 * @typedef {object} Storage
 * @property {Record<string, string>} files The origin private file system, in base64.
 * @property {Record<string, string>} localStorage
 * @property {{name: string, version?: number, stores: ObjectStore[]}[]} databases IndexedDB.
 * @property {{cache: string, path: string, text: string}[]} responses The caches, except the one with the release's own files.
 *
 * @typedef {object} Expected
 * @property {string} account
 * @property {{account: string, name: string}} friend
 * @property {{photo: string, public: string, friend: string}} posts
 * @property {string} draft The text of an unpublished post with a photo.
 * @property {{id: string, name: string, texts: string[]}[]} conversations
 * @property {string} undelivered A message to the friend that has not left the phone.
 * @property {string} [link] An open invitation link for two people.
 * @property {{path: string, name: string, post: string}[]} [communities]
 * @property {string} [event]
 *
 * @typedef {{date: string, expected: Expected, storage: Storage}} Archive
 */

/** @param {string} release */
const fileOf = (release) => new URL(`${release}.json.gz`, import.meta.url);

/** @param {string} release @returns {Archive} */
export const readArchive = (release) => JSON.parse(gunzipSync(readFileSync(fileOf(release))).toString());

/** @param {string} release @param {Archive} archive */
export const writeArchive = (release, archive) => writeFileSync(fileOf(release), gzipSync(JSON.stringify(archive), { level: 9 }));

/** Reads the origin's storage. Runs in a page, while the app is closed. @returns {Promise<Storage>} */
export async function dumpStorage() {
  /** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
  const result = (request) =>
    new Promise((resolve, reject) =>
      Object.assign(request, { onsuccess: () => resolve(request.result), onerror: () => reject(request.error) }),
    );
  /** @param {Blob} blob */
  const base64 = async (blob) => btoa(Array.from(new Uint8Array(await blob.arrayBuffer()), (byte) => String.fromCharCode(byte)).join(""));
  /** @param {unknown} value */
  async function serialize(value) {
    /** @type {Map<File, StoredFile>} */
    const files = new Map();
    for (const file of Object.values(value ?? {}))
      if (file instanceof File) files.set(file, { $file: { name: file.name, type: file.type, base64: await base64(file) } });
    return JSON.stringify(value, (_, field) => files.get(field) ?? field);
  }

  /** @type {Storage} */
  const storage = { files: {}, localStorage: { ...localStorage }, databases: [], responses: [] };
  for await (const [name, handle] of /** @type {any} */ (await navigator.storage.getDirectory()))
    storage.files[name] = await base64(await handle.getFile());

  for (const { name = "", version } of await indexedDB.databases()) {
    const database = await result(indexedDB.open(name));
    /** @type {ObjectStore[]} */
    const stores = [];
    for (const storeName of database.objectStoreNames) {
      const store = database.transaction(storeName).objectStore(storeName);
      const [keys, values] = await Promise.all([result(store.getAllKeys()), result(store.getAll())]);
      const texts = await Promise.all(values.map(serialize));
      const { keyPath, autoIncrement } = store;
      stores.push({ name: storeName, keyPath, autoIncrement, records: keys.map((key, index) => [key, texts[index]]) });
    }
    storage.databases.push({ name, version, stores });
  }

  for (const name of await caches.keys()) {
    if (name.startsWith("ourspace ")) continue;
    const cache = await caches.open(name);
    for (const { url } of await cache.keys())
      storage.responses.push({ cache: name, path: new URL(url).pathname, text: (await (await cache.match(url))?.text()) ?? "" });
  }
  return storage;
}

/** Fills an empty origin. Runs in a page. @param {Storage} storage */
export async function loadStorage(storage) {
  /** @param {string} base64 */
  const bytes = (base64) => Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  /** @param {string} json */
  const parse = (json) =>
    JSON.parse(json, (_, field) => (field?.$file ? new File([bytes(field.$file.base64)], field.$file.name, field.$file) : field));

  const directory = await navigator.storage.getDirectory();
  for (const [name, base64] of Object.entries(storage.files)) {
    const file = await (await directory.getFileHandle(name, { create: true })).createWritable();
    await file.write(bytes(base64));
    await file.close();
  }

  for (const [key, value] of Object.entries(storage.localStorage)) localStorage.setItem(key, value);

  for (const { name, version, stores } of storage.databases) {
    const request = indexedDB.open(name, version);
    request.onupgradeneeded = () => {
      for (const { name, keyPath, autoIncrement, records } of stores) {
        const store = request.result.createObjectStore(name, { keyPath, autoIncrement });
        for (const [key, json] of records) store.add(parse(json), keyPath === null ? key : undefined);
      }
    };
    await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: () => reject(request.error) }));
    request.result.close();
  }

  for (const { cache, path, text } of storage.responses) await (await caches.open(cache)).put(path, new Response(text));
}
