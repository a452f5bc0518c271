// Subscribes this browser to alerts by Web Push.
const form = /** @type {HTMLFormElement} */ (document.querySelector("#push"));

async function subscribe() {
  // Browsers ask only in direct response to a click.
  await Notification.requestPermission();
  await navigator.serviceWorker.register(`/push-worker.js?text=${encodeURIComponent(form.dataset.text ?? "")}`);
  const { pushManager } = await navigator.serviceWorker.ready;
  const options = { userVisibleOnly: true, applicationServerKey: form.dataset.key };
  const subscription = await pushManager.subscribe(options).catch(async (error) => {
    // An earlier one has the key of another data directory.
    if (error.name !== "InvalidStateError") throw error;
    await (await pushManager.getSubscription())?.unsubscribe();
    return pushManager.subscribe(options);
  });
  form.subscription.value = JSON.stringify(subscription);
  form.submit();
}

form.hidden = !("PushManager" in globalThis);
form.querySelector("button")?.addEventListener("click", () => subscribe().catch(() => form.querySelector("[role=alert]")?.removeAttribute("hidden")));
export {};
