// Subscribes this browser to alerts by Web Push.
import { PUSH_SCOPE, saveNames } from "./alert-names.js";
import { root } from "./app.js";
import { onPage } from "./page.js";

/** @param {HTMLFormElement} form */
async function subscribe(form) {
  // Browsers ask only in direct response to a click.
  await Notification.requestPermission();
  const script = `${root}/../push-worker.js?text=${encodeURIComponent(form.dataset.text ?? "")}`;
  const registration = await navigator.serviceWorker.register(script, { scope: PUSH_SCOPE });
  const { pushManager, installing } = registration;
  while (installing && !registration.active && installing.state !== "redundant")
    await new Promise((resolve) => (installing.onstatechange = resolve));
  const options = { userVisibleOnly: true, applicationServerKey: form.dataset.key };
  const subscription = await pushManager.subscribe(options).catch(async (error) => {
    // An earlier one has the key of another data directory.
    if (error.name !== "InvalidStateError") throw error;
    await (await pushManager.getSubscription())?.unsubscribe();
    return pushManager.subscribe(options);
  });
  form.subscription.value = JSON.stringify(subscription);
  await saveNames();
  // Chrome protects the storage of a site that may show notifications.
  if (root) parent.navigator.storage.persist?.();
  // The user may have left the page meanwhile.
  if (!form.isConnected) document.body.append(Object.assign(form, { hidden: true }));
  form.submit();
}

onPage("#push", (/** @type {HTMLFormElement} */ form) => {
  form.hidden = !("PushManager" in globalThis);
  form
    .querySelector("button")
    ?.addEventListener("click", () => subscribe(form).catch(() => form.querySelector("[role=alert]")?.removeAttribute("hidden")));
});
