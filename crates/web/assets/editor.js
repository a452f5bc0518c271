// The article editor: autosave, formatting buttons, and images by choosing, pasting or dropping.
import { send as sendForm } from "./forms.js";
import { root, say, why } from "./app.js";
import { blocks, markdown, showImages } from "./editor-blocks.js";
import { closeLeftPairs, closePairs, openPair } from "./editor-marks.js";
import { pastedFiles } from "./input.js";
import { toMarkdown } from "./paste.js";
import { copy, decodable } from "./photo.js";

const AUTOSAVE_MS = 800;
const RETRY_MS = 5000;
/** @type {Record<string, string[]>} */
const MARKS = {
  heading: ["## ", ""],
  quote: ["> ", ""],
  list: ["- ", ""],
  bold: ["**", "**"],
  italic: ["*", "*"],
  link: ["[", "](https://)"],
  code: ["\n```\n", "\n```\n"],
};

const form = /** @type {HTMLFormElement} */ (document.querySelector("#editor"));
/** @param {string} selector */
const find = (selector) => /** @type {HTMLInputElement} */ (form.querySelector(selector));
/** @param {string} name */
const field = (name) => find(`[name="${name}"]`);
/** The text field that had the caret last. */
let text = /** @type {HTMLTextAreaElement} */ (blocks.firstElementChild);
blocks.addEventListener("focusin", ({ target }) => target instanceof HTMLTextAreaElement && (text = target));
form.addEventListener("formdata", ({ formData }) => formData.set("text", markdown()));
const [status, problem, chooser] = [find("[role=status]"), find("[role=alert]"), find(".toolbar input")];

// Input stays in the browser until the node has saved it.
const backupKey = () => `article:${field("draft").value}`;
const values = () => /** @type {[string, string][]} */ ([...new FormData(form)].filter(([, value]) => typeof value === "string"));
let queue = Promise.resolve();
/** @type {number | undefined} */
let timer;

function changed() {
  status.textContent = "";
  clearTimeout(timer);
  timer = setTimeout(() => submit("autosave"), AUTOSAVE_MS);
  localStorage.setItem(backupKey(), JSON.stringify(values()));
}

/**
 * Replaces the selection, and keeps the undo history where the browser can.
 * @param {string} markdown
 */
function insert(markdown) {
  text.focus();
  if (!document.execCommand("insertText", false, markdown)) text.setRangeText(markdown);
  changed();
}

/** Holds the key of the last save. An autosave must not lock the editor's own form. */
const saves = document.createElement("form");

/**
 * @param {string} action
 * @param {[string, File][]} files
 */
async function send(action, files) {
  if (form.inert) return;
  const [body, sent] = [new FormData(), values()];
  form.inert = action === "publish";
  for (const [name, value] of sent) body.set(name, value);
  for (const [name, file] of files) body.append(name, await copy(await decodable(file)));
  body.set("do", action);
  const response = await sendForm(saves, body, { url: form.action });
  if (!response.ok) throw new Error(await response.text());
  const saved = await response.json();
  const isCurrent = String(sent) === String(values());
  localStorage.removeItem(backupKey());
  if (field("draft").value && field("draft").value !== saved.id) say(form.dataset.copied);
  [field("draft").value, field("revision").value, field("cover").value] = [saved.id, saved.revision, saved.cover];
  history.replaceState(null, "", `${root}/articles/${saved.id}`);
  find(".cover").hidden = !saved.cover;
  if (saved.cover && !find(".cover img").src.endsWith(saved.coverUrl)) find(".cover img").src = saved.coverUrl;
  status.textContent = form.dataset.saved ?? "";
  if (!isCurrent) changed();
  if (saved.images) placeImages(saved.images, isCurrent);
  if (saved.error) throw new Error(saved.error);
  problem.hidden = true;
  if (saved.next) location.assign(root + saved.next);
}

/**
 * @param {string} images
 * @param {boolean} isIdle Otherwise the user has typed on, and keeps the caret and their paragraph.
 */
function placeImages(images, isIdle) {
  const caret = text.selectionEnd;
  const lineEnd = `${text.value}\n`.indexOf("\n", caret);
  // An image within bold text or a link would split its marks.
  const at = isIdle && !/[*_~`\]]/.test(text.value.slice(caret, lineEnd)) ? caret : lineEnd;
  text.setRangeText(`${images}\n\n`, at, at);
  const alt = showImages(text, field("draft").value);
  if (isIdle) alt?.focus();
  else text.setSelectionRange(caret, caret);
  changed();
}

/**
 * Requests run in order, because each needs the revision that the last one returned.
 * @param {string} action
 * @param {[string, File][]} files
 */
function submit(action, files = []) {
  if (action !== "autosave" || files.length) closePairs();
  clearTimeout(timer);
  queue = queue
    .then(() => send(action, files))
    .catch((error) => {
      form.inert = problem.hidden = false;
      problem.textContent = why(error);
      if (action !== "autosave") problem.scrollIntoView({ block: "center" });
      if (error instanceof TypeError) timer = setTimeout(() => submit("autosave"), RETRY_MS);
    });
}

/** @param {string} kind */
function format(kind) {
  let start = text.selectionStart ?? 0;
  const end = text.selectionEnd ?? 0;
  if (kind === "footnote") {
    let number = 1;
    while (markdown().includes(`[^${number}]`)) number++;
    text.selectionStart = end;
    insert(`[^${number}]`);
    text = /** @type {HTMLTextAreaElement} */ (blocks.lastElementChild);
    text.selectionStart = text.value.length;
    return insert(`\n\n[^${number}]: `);
  }
  const [before, after] = MARKS[kind];
  const isEmphasis = kind === "bold" || kind === "italic";
  if (closePairs(before)) return text.focus();
  // A double click can select the space before a word.
  if (isEmphasis) start += text.value.slice(start, end).search(/\S|$/);
  if (!after) start = text.value.slice(0, start).lastIndexOf("\n") + 1;
  const selected = text.value.slice(start, end).trimEnd();
  text.setSelectionRange(start, start + selected.length);
  const marked = before + (after ? selected : selected.replace(/\n(?=.)/g, `\n${before}`));
  insert(marked + after);
  const caret = start + marked.length;
  text.setSelectionRange(caret, caret);
  if (isEmphasis) openPair(text, before, start);
}

/**
 * @param {Event} event
 * @param {FileList | File[] | null | undefined} files
 */
function addImages(event, files, name = "file") {
  if (!files?.length) return;
  event.preventDefault();
  submit(
    "save",
    [...files].map((file) => [name, file]),
  );
}

find(".toolbar").hidden = false;
find(".toolbar").addEventListener("click", ({ target }) => {
  const button = /** @type {Element} */ (target).closest("button");
  if (button?.dataset.format) format(button.dataset.format);
  else if (button) chooser.click();
});
form.addEventListener("input", (event) => {
  const input = /** @type {HTMLInputElement} */ (event.target);
  if (input.type !== "file") return changed();
  addImages(event, input.files, input.name || "file");
  input.value = "";
});
blocks.addEventListener("paste", (event) => addImages(event, pastedFiles(event)));
// The plain text goes in first, so Undo brings it back. Its Markdown replaces it unless the user has typed on.
blocks.addEventListener("paste", async (event) => {
  const html = event.clipboardData?.getData("text/html");
  const plain = event.clipboardData?.getData("text/plain");
  const start = text.selectionStart ?? 0;
  const isInCode = text.value.slice(0, start).split("```").length % 2 === 0;
  if (event.target !== text || !html || !plain || event.defaultPrevented || isInCode || /^https?:\S+$/.test(plain)) return;
  event.preventDefault();
  insert(plain);
  const { value, selectionEnd } = text;
  const converted = await toMarkdown(html);
  if (!converted || text.value !== value) return;
  text.setSelectionRange(start, selectionEnd);
  insert(converted);
});
for (const type of ["keyup", "click"]) blocks.addEventListener(type, closeLeftPairs);
blocks.addEventListener("keydown", (event) => {
  if (event.key === "Enter") closePairs();
  const kind = { b: "bold", i: "italic", k: "link" }[event.key.toLowerCase()];
  const hasModifier = /Mac|iP/.test(navigator.platform) ? event.metaKey : event.ctrlKey;
  if (event.target !== text || !kind || !hasModifier || event.shiftKey || event.altKey) return;
  event.preventDefault();
  format(kind);
});
blocks.addEventListener("drop", (event) => addImages(event, event.dataTransfer?.files));
field("title").addEventListener("keydown", (event) => {
  if (event.key !== "Enter") return;
  event.preventDefault();
  text.focus();
});
field("at").addEventListener("keydown", (event) => {
  if (event.key !== "Enter") return;
  event.preventDefault();
  form.requestSubmit(find("[value=schedule]"));
});
form.addEventListener("submit", (event) => {
  event.preventDefault();
  submit(/** @type {HTMLButtonElement} */ (event.submitter).value);
});
addEventListener("pageshow", ({ persisted }) => persisted && location.reload());

const unsaved = JSON.parse(localStorage.getItem(backupKey()) ?? "[]");
for (const [name, value] of unsaved) field(name).value = name === "at" ? value.slice(0, 16) : value;
showImages(text, field("draft").value);
if (unsaved.length) changed();
