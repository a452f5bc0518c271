// Shows an article's images in place: its Markdown becomes text fields with figures between them.

// Code blocks are matched too, so that what is in them stays text.
const IMAGE =
  /^(`{3,}|~{3,})[^]*?(?:^\1|$(?![^]))|(?<=(?<![^])|\n\n)!\[((?:\\.|[^\\[\]\n])*)\]\((image-\w+|media\/[\w/.-]+)\)(?=\n\n|\n?(?![^]))/gm;

export const blocks = /** @type {HTMLElement} */ (document.querySelector("#blocks"));
const first = /** @type {HTMLTextAreaElement} */ (blocks.firstElementChild);
const form = /** @type {HTMLFormElement} */ (first.form);
const fields = () => [...blocks.querySelectorAll("textarea")];
const trimmed = (/** @type {string} */ text) => text.replace(/^\n+|\n+$/g, "");
const describe = (/** @type {Element} */ figure) => /** @type {HTMLInputElement} */ (figure.querySelector("input"));

/** The whole text. */
export function markdown() {
  const source = (/** @type {Element} */ block) =>
    block instanceof HTMLTextAreaElement
      ? block.value
      : `![${describe(block).value.replace(/[\\[\]]/g, "\\$&")}](${block.getAttribute("data-name")})`;
  return [...blocks.children].map(source).filter(Boolean).join("\n\n");
}

/**
 * Splits a field at its images, and returns the field for the first one's alt text.
 * @param {HTMLTextAreaElement} field
 * @param {string} draft The draft's ID.
 */
export function showImages(field, draft) {
  let alt;
  for (const { 0: source, 2: text, 3: name, index } of [...field.value.matchAll(IMAGE)].filter((match) => match[3]).reverse()) {
    const figure = /** @type {HTMLElement} */ (form.querySelector("template")?.content.firstChild?.cloneNode(true));
    const value = trimmed(field.value.slice(index + source.length));
    field.after(figure, Object.assign(document.createElement("textarea"), { dir: "auto", ariaLabel: first.ariaLabel, value }));
    field.value = field.value.slice(0, index).replace(/\n+$/, "");
    figure.dataset.name = name;
    figure
      .querySelector("img")
      ?.setAttribute("src", name.startsWith("media/") ? name.replace("media/", form.dataset.media ?? "") : `/articles/${draft}/${name}`);
    alt = Object.assign(describe(figure), { value: text.replace(/\\(\W|_)/g, "$1") });
  }
  fit();
  return alt;
}

function fit() {
  if (CSS.supports("field-sizing", "content")) return;
  // The page keeps its height, and so its scroll position, while the fields are measured.
  blocks.style.minHeight = `${blocks.offsetHeight}px`;
  for (const field of fields()) {
    field.style.height = "0";
    field.style.height = `${field.scrollHeight}px`;
  }
  blocks.style.minHeight = "";
}
blocks.addEventListener("input", fit);

blocks.addEventListener("click", ({ target }) => {
  const figure = /** @type {Element} */ (target).closest("button")?.closest("figure");
  if (!figure || !confirm(figure.dataset.sure)) return;
  const before = /** @type {HTMLTextAreaElement} */ (figure.previousElementSibling);
  const after = /** @type {HTMLTextAreaElement} */ (figure.nextElementSibling);
  before.value = [before.value, after.value].filter(Boolean).join("\n\n");
  figure.remove();
  after.remove();
  before.focus();
  before.dispatchEvent(new Event("input", { bubbles: true }));
});

// The arrow keys cross images, and Enter leaves an alt text.
blocks.addEventListener("keydown", (event) => {
  const stops = /** @type {HTMLInputElement[]} */ ([...blocks.querySelectorAll("textarea, input")]);
  const field = /** @type {HTMLInputElement} */ (event.target);
  if (!stops.includes(field) || event.shiftKey) return;
  const isAlt = field.matches("input");
  const isUp = event.key === "ArrowUp" && (isAlt || field.selectionEnd === 0);
  const isDown = (event.key === "ArrowDown" && (isAlt || field.selectionStart === field.value.length)) || (isAlt && event.key === "Enter");
  const next = (isUp || isDown) && stops[stops.indexOf(field) + (isUp ? -1 : 1)];
  if (!next) return;
  event.preventDefault();
  next.focus();
  next.selectionStart = next.selectionEnd = isUp ? next.value.length : 0;
});
