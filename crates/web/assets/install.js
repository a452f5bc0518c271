// Offers to install the browser app. Browsers protect an installed app's storage from eviction.
import { onPage } from "./page.js";

/** The shell keeps the browser's offer. @type {Window & {installPrompt?: {prompt(): Promise<unknown>}}} */
const shell = parent;

onPage("#install", (/** @type {HTMLElement} */ offer, signal) => {
  const button = /** @type {HTMLElement} */ (offer.querySelector("button"));

  async function update() {
    // On an iPhone, an icon that is added now would have its own storage, without this account.
    offer.hidden = "standalone" in navigator || shell.matchMedia("(display-mode: standalone)").matches;
    button.hidden = !shell.installPrompt;
    offer.querySelector("span")?.toggleAttribute("hidden", !button.hidden);
    document.querySelector("[data-unprotected]")?.toggleAttribute("hidden", Boolean(await shell.navigator.storage.persisted?.()));
  }

  button.addEventListener("click", async () => {
    await shell.installPrompt?.prompt();
    shell.installPrompt = undefined;
    offer.hidden = true;
  });
  addEventListener("installable", update, { signal });
  update();
});
