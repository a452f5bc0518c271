// Completes @ with the names of a group's members. The first suggestion is the selected one.
import { typedMention } from "./input.js";
import { find } from "./message-menu.js";
import { onPage } from "./page.js";

onPage("#send #message", (/** @type {HTMLTextAreaElement} */ input) => {
  const list = find("#mentions");
  const typed = () => typedMention(input);

  async function suggest() {
    const q = typed();
    if (q === undefined || !find(".chat").matches(".group")) return list.replaceChildren();
    const chat = find("#send").getAttribute("action")?.split("/").pop() ?? "";
    const response = await fetch(`/names?${new URLSearchParams({ q, chat })}`).catch(() => null);
    const html = response?.ok ? await response.text() : "";
    if (q === typed()) list.innerHTML = html;
  }

  /** @param {Element | null} option */
  function complete(option) {
    const start = typed();
    if (option && start !== undefined)
      input.setRangeText(`${option.getAttribute("data-name")} `, input.selectionStart - start.length, input.selectionStart, "end");
    input.focus();
    input.dispatchEvent(new Event("input"));
  }

  for (const type of ["input", "click", "focus"]) input.addEventListener(type, suggest);
  list.addEventListener("click", ({ target }) => complete(/** @type {Element} */ (target).closest("button")));
  input.addEventListener("keydown", (event) => {
    const first = list.firstElementChild;
    if (!first || event.shiftKey) return;
    if (event.key === "Enter" || event.key === "Tab") complete(first);
    else if (event.key === "ArrowDown") list.append(first);
    else if (event.key === "ArrowUp") list.prepend(list.lastElementChild ?? first);
    else if (event.key === "Escape") list.replaceChildren();
    else return;
    event.preventDefault();
    event.stopImmediatePropagation();
  });
});
