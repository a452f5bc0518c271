// Keeps the names of the user's conversations where `push-worker.js` can read them while the app is closed.
import { root } from "./app.js";

/** In the browser app, another service worker has the folder's own scope. */
export const PUSH_SCOPE = root ? `${root}/../push/` : "/";

/** The push worker's registration, if this browser has subscribed to alerts. */
export async function pushRegistration() {
  const registration = await navigator.serviceWorker?.getRegistration(PUSH_SCOPE);
  return registration?.active?.scriptURL.includes("push-worker.js") ? registration : undefined;
}

export async function saveNames() {
  const response = (await pushRegistration()) && (await fetch("/alerts/names"));
  if (response?.ok) await (await caches.open("alerts")).put(`${root}/../alert-names`, new Response(await response.text()));
}
