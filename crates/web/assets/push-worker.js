// Shows an alert for each push message. It ignores the content, which a mirror could choose.

/** @typedef {Event & {waitUntil(work: Promise<unknown>): void, notification: Notification}} WorkerEvent */
/**
 * @type {{
 *   registration: ServiceWorkerRegistration,
 *   clients: {openWindow(url: string): Promise<unknown>},
 *   addEventListener(type: string, listener: (event: WorkerEvent) => void): void,
 * }}
 */
const pushWorker = /** @type {never} */ (globalThis);

pushWorker.addEventListener("push", (event) => {
  const options = { tag: "alert", renotify: true };
  event.waitUntil(pushWorker.registration.showNotification(new URLSearchParams(location.search).get("text") ?? "OurSpace", options));
});
pushWorker.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(pushWorker.clients.openWindow("."));
});
