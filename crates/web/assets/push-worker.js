// Shows an alert for each push message (spec 15.6). The message has only tags, which are looked up among the names that
// `alert-names.js` keeps in this browser, so a mirror cannot choose the text.

/** @typedef {Event & {waitUntil(work: Promise<unknown>): void, notification: Notification, data?: {text(): string}}} WorkerEvent */
/** @typedef {{url: string, frameType: string, focus(): Promise<unknown>, postMessage(message: unknown): void}} Tab */
/**
 * @type {{
 *   registration: ServiceWorkerRegistration,
 *   clients: {openWindow(url: string): Promise<unknown>, matchAll(options: object): Promise<Tab[]>},
 *   skipWaiting(): void,
 *   addEventListener(type: string, listener: (event: WorkerEvent) => void): void,
 * }}
 */
const pushWorker = /** @type {never} */ (globalThis);
const APP = new URL(".", location.href).href;

/** Records whether an alert is shown, for `tapped-alert.js`. @param {string} path @param {boolean} isShown */
async function noteAlert(path, isShown) {
  const shown = await caches.open("shown-alerts");
  const key = `${APP}?${path}`;
  await (isShown ? shown.put(key, new Response()) : shown.delete(key));
}

/** @param {string} payload */
async function showAlert(payload) {
  const [, kind, ...tags] = payload.match(/^([cmn])(.{12})(.{12})$/) ?? [];
  const names = await caches
    .match("alert-names", { cacheName: "alerts" })
    .then((response) => response?.json())
    .catch(() => undefined);
  const [sender, group] = tags.map((tag) => names?.tags[tag]);
  // A message in a group that this browser does not know yet is not in the sender's conversation.
  const conversation = tags[1]?.startsWith(".") ? sender : group;
  const path = kind === "n" ? "/alerts" : kind ? (conversation?.url ?? "/messages") : "/";
  const title = [sender?.name, group?.name].filter(Boolean).join(" · ");
  const options = { body: title && ({ c: names.call, n: names.notification }[kind] ?? names.message), tag: path, renotify: true };
  await pushWorker.registration.showNotification(title || (new URLSearchParams(location.search).get("text") ?? "OurSpace"), options);
  await noteAlert(path, true);
}

/** @param {string} path */
async function openPage(path) {
  // Only the browser app registers this worker below its folder.
  if (pushWorker.registration.scope === APP) return pushWorker.clients.openWindow(path);
  const tabs = await pushWorker.clients.matchAll({ type: "window", includeUncontrolled: true });
  const tab = tabs.find(({ url, frameType }) => frameType !== "nested" && url.split(/[?#]/)[0] === APP);
  const openWindow = () => pushWorker.clients.openWindow(`${APP}#${path}`);
  tab?.postMessage({ open: path });
  return tab ? tab.focus().catch(openWindow) : openWindow();
}

pushWorker.addEventListener("install", () => pushWorker.skipWaiting());
pushWorker.addEventListener("push", (event) => event.waitUntil(showAlert(event.data?.text() ?? "")));
pushWorker.addEventListener("notificationclick", (event) => {
  const { tag } = event.notification;
  event.notification.close();
  event.waitUntil(Promise.all([openPage(tag.startsWith("/") ? tag : "/"), noteAlert(tag, false)]));
});
