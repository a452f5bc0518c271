// Moves this computer's browser from the shared loopback name to the app's secret one (`pages/enter.rs`).
// Storage, unlike cookies, belongs to one port, so the shared name can remember the secret one for bookmarks.
export const APP_ORIGIN = "app-origin";
const step = document.getElementById("enter")?.dataset;
const remembered = localStorage.getItem(APP_ORIGIN);

if (step?.fallback) {
  const next = new URL(step.next ?? "");
  const probe = fetch(new URL("/enter/probe", next));
  // Safari before macOS 26 cannot resolve names under `localhost`.
  if (
    await probe.then(
      () => true,
      () => false,
    )
  ) {
    // Drafts and unreported payments move along.
    localStorage.removeItem(APP_ORIGIN);
    next.hash = new URLSearchParams({ ...localStorage }).toString();
    localStorage.clear();
    localStorage.setItem(APP_ORIGIN, next.origin);
    location.replace(next);
  } else location.replace(step.fallback);
} else if (step) {
  const stored = new URLSearchParams("signedIn" in step ? location.hash.slice(1) : "");
  stored.forEach((value, key) => localStorage.setItem(key, localStorage.getItem(key) ?? value));
  location.replace(step.next ?? "/");
} else if (remembered && remembered !== location.origin) {
  location.replace(`${remembered}/enter/?${new URLSearchParams({ next: location.pathname + location.search + location.hash })}`);
}
