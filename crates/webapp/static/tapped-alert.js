// On iOS, a tap on an alert may only bring the app forward, without a `notificationclick` event. The alert that was
// tapped is then the one that `push-worker.js` has shown, and that is gone.

/** The page of the only alert that has gone since the last call. */
async function tappedPage() {
  const registration = await navigator.serviceWorker.getRegistration("push/");
  const cache = await caches.open("shown-alerts");
  const remaining = new Set((await registration?.getNotifications())?.map(({ tag }) => tag));
  const pageOf = (/** @type {Request} */ { url }) => new URL(url).search.slice(1);
  const gone = (await cache.keys()).filter((key) => !remaining.has(pageOf(key)));
  await Promise.all(gone.map((key) => cache.delete(key)));
  // Several have been cleared together.
  return gone.length === 1 ? pageOf(gone[0]) : undefined;
}

/** Opens the page of a tapped alert, now and whenever the app comes forward. */
export function watchAlerts() {
  if (!("standalone" in navigator)) return;
  const open = async () => {
    const page = document.hidden ? undefined : await tappedPage().catch(() => undefined);
    if (page) location.hash = page;
  };
  document.addEventListener("visibilitychange", open);
  open();
}
