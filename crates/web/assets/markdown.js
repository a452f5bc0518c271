// The composer's preview. It opens by itself when Markdown would change the text.
const DELAY_MS = 200;
const SYNTAX = /[*_~`[\\<|&]|^(\s*([-+>=]|#+ |\d+[.)])| {4})/m;
/** @type {number | undefined} */
let timer;
/** @param {string} text */
const compact = (text) => text.replace(/\s/g, "");

/**
 * @param {HTMLElement} composer
 * @param {string} text The text as it would be published.
 */
export function update(composer, text) {
  const box = /** @type {HTMLElement} */ (composer.querySelector(".rendered"));
  const body = /** @type {HTMLElement} */ (box.lastElementChild);
  const requested = composer.querySelector("[data-preview]")?.ariaPressed === "true";
  clearTimeout(timer);
  timer = undefined;
  if (!text.trim() || !(requested || SYNTAX.test(text))) {
    body.replaceChildren();
    box.hidden = !requested;
    return;
  }
  const own = (timer = setTimeout(async () => {
    const response = await fetch("/write/preview", { method: "POST", headers: { "X-Part": "1" }, body: text }).catch(() => null);
    const html = await response?.text();
    if (own !== timer || html === undefined) return;
    body[response?.ok ? "innerHTML" : "textContent"] = html;
    box.hidden = !requested && compact(body.textContent ?? "") === compact(text);
  }, DELAY_MS));
}
