// The people picker. Anyone can take any name, so a form gets only an address that the user has seen.
import { onPage } from "./page.js";

onPage("[data-people]", (/** @type {HTMLInputElement} */ input, signal) => {
  const list = Object.assign(document.createElement("div"), { className: "suggestions", ariaLive: "polite" });
  const options = () => [...list.querySelectorAll("button")];

  async function suggest() {
    const query = input.value.trim();
    // Email addresses, phone numbers and links stay out of URLs.
    const response =
      /^@?[^@:+(]{1,60}$/.test(query) &&
      !/^[\d\s-]+$/.test(query) &&
      (await fetch(`/names?q=${encodeURIComponent(query.replace("@", ""))}`).catch(() => null));
    const html = response && response.ok ? await response.text() : "";
    if (query !== input.value.trim()) return;
    list.innerHTML = html;
    for (const option of options()) if ("elsewhere" in option.dataset && input.dataset.people !== "all") option.remove();
  }

  /** @param {KeyboardEvent} event */
  function move(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    (options()[options().findIndex((option) => option === event.target) + step] ?? input).focus();
  }

  input.parentElement?.after(list);
  input.addEventListener("input", suggest);
  input.addEventListener("keydown", move);
  list.addEventListener("keydown", move);
  list.addEventListener("click", ({ target }) => {
    const chosen = /** @type {Element} */ (target).closest("button");
    if (!chosen) return;
    input.value = chosen.value;
    if ("submit" in input.dataset) return input.form?.requestSubmit();
    list.replaceChildren(chosen);
    input.focus();
  });
  // A form with a bare name asks for a choice first.
  addEventListener(
    "submit",
    (event) => {
      const [first, second] = options();
      if (event.target !== input.form || !first || /^0x|\.\S/.test(input.value.trim())) return;
      event.preventDefault();
      event.stopPropagation();
      if (second) first.focus();
      // A form cannot be submitted from within its own submit event.
      else setTimeout(() => first.click());
    },
    { capture: true, signal },
  );
});
