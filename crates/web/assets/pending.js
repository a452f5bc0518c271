// Shows a sent text at once, until the node's own bubble for it arrives.
import { find } from "./message-menu.js";
import { onPage } from "./page.js";

onPage("#pending", (/** @type {HTMLElement} */ pending) => {
  new MutationObserver((changes) => {
    const elements = (/** @type {NodeList} */ nodes) => [...nodes].filter((node) => node instanceof HTMLElement);
    const replaced = changes.flatMap((one) => elements(one.removedNodes)).map((one) => one.id);
    for (const added of changes.flatMap((one) => elements(one.addedNodes))) {
      const text = added.matches(".own") && !replaced.includes(added.id) && added.querySelector("p")?.textContent;
      [...pending.children].find((one) => one.textContent === text)?.remove();
    }
  }).observe(find("[data-part=chat]"), { childList: true });
});

/** @param {string} textContent */
export function showPending(textContent) {
  const bubble = Object.assign(document.createElement("div"), { className: "bubble own", ariaBusy: "true" });
  bubble.append(Object.assign(document.createElement("p"), { dir: "auto", textContent }));
  return find("#pending").appendChild(bubble);
}
