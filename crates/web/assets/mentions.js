// Completes @ with the names of a group's members. The first suggestion is the selected one.
import { find } from "./message-menu.js";

const MAX_SUGGESTIONS = 5;
const input = /** @type {HTMLTextAreaElement} */ (find("#message"));
const list = find("#mentions");
const typed = () => input.value.slice(0, input.selectionStart).match(/(?:^|\s)@([^\s@]*)$/)?.[1];

function suggest() {
  const start = typed()?.toLowerCase();
  const names = [...document.querySelectorAll("#members option")].map((option) => option.getAttribute("value") ?? "");
  const found = [...new Set(names)]
    .filter((name) => start !== undefined && ` ${name.toLowerCase()}`.includes(` ${start}`))
    .slice(0, MAX_SUGGESTIONS);
  list.replaceChildren(
    ...found.map((textContent) => Object.assign(document.createElement("button"), { type: "button", className: "copy", textContent })),
  );
}

/** @param {Element | null} option */
function complete(option) {
  const start = typed();
  if (option && start !== undefined)
    input.setRangeText(`${option.textContent} `, input.selectionStart - start.length, input.selectionStart, "end");
  input.focus();
  input.dispatchEvent(new Event("input"));
}

for (const type of ["input", "click", "focus"]) input.addEventListener(type, suggest);
list.addEventListener("click", ({ target }) => complete(/** @type {Element} */ (target).closest("button")));
input.addEventListener("keydown", (event) => {
  const first = list.firstElementChild;
  if (!first || event.isComposing || event.shiftKey) return;
  if (event.key === "Enter" || event.key === "Tab") complete(first);
  else if (event.key === "ArrowDown") list.append(first);
  else if (event.key === "ArrowUp") list.prepend(list.lastElementChild ?? first);
  else if (event.key === "Escape") list.replaceChildren();
  else return;
  event.preventDefault();
  event.stopImmediatePropagation();
});
