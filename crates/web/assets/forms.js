// Makes every form act once: a lock against a second tap, and an idempotency key that the node checks (`pages/once.rs`).
// It also asks before a destructive action, and keeps a refused form as it was typed.
import { visit, whileLoading } from "./navigation.js";
import { pageSignal } from "./page.js";

/** How long a form stays locked if the browser sends it and then keeps the page, as for a download. */
const NATIVE_LOCK_MS = 3_000;

/** The key of each form's request that has got no response yet, and what that asked for. @type {WeakMap<HTMLFormElement, [string, string]>} */
const unanswered = new WeakMap();
/** The same for the last request, whose form a live update may replace. @type {[string, string] | undefined} */
let lastUnanswered;

const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");
/** A control that is named `action` hides the form's property. @param {HTMLFormElement} form @param {HTMLElement | null} [submitter] */
const actionOf = (form, submitter) => new URL(submitter?.getAttribute("formaction") ?? form.getAttribute("action") ?? "", location.href);

/** @param {HTMLFormElement} form @param {boolean} isLocked */
export const lock = (form, isLocked) => void (form.ariaBusy = isLocked ? "true" : null);

/**
 * Sends a form. If no response has arrived, sending the same content again repeats the key.
 * @param {HTMLFormElement} form @param {FormData | URLSearchParams} body
 * @param {{url?: string | URL, headers?: Record<string, string>, keepalive?: boolean}} [options]
 * @returns {Promise<Response & {key: string}>}
 */
export async function send(form, body, { url = actionOf(form), headers = { "X-Part": "1" }, keepalive } = {}) {
  const content = JSON.stringify([url, ...body], (_, value) => (value instanceof File ? [value.name, value.size] : value));
  const [known, before] = unanswered.get(form) ?? lastUnanswered ?? [];
  const key = (before === content && known) || newKey();
  unanswered.set(form, (lastUnanswered = [key, content]));
  // A post's key is stored with it, and so outlasts a restart of the node.
  if (form.matches(".composer")) body.set("once", key);
  lock(form, true);
  try {
    const response = await fetch(url, { method: "POST", headers: { ...headers, "Idempotency-Key": key }, body, keepalive });
    // A response that is cut off counts as none.
    await response.clone().arrayBuffer();
    unanswered.delete(form);
    lastUnanswered = undefined;
    return Object.assign(response, { key });
  } finally {
    lock(form, false);
  }
}

/** The fields of a form, encoded as it asks. @param {HTMLFormElement} form @param {HTMLElement | null} submitter */
export function fieldsOf(form, submitter) {
  const data = new FormData(form, submitter);
  return form.enctype === "multipart/form-data" ? data : new URLSearchParams(/** @type {any} */ (data));
}

/** @param {HTMLFormElement} form @param {Response} response */
export async function showRefusal(form, response) {
  (await import("./field-error.js")).showError(form, await response.text(), response.headers.get("X-Fields") ?? "");
}

/** @param {HTMLFormElement} form @param {URL} url @param {string} key */
function submitNatively(form, url, key) {
  url.searchParams.set("once", key);
  form.setAttribute("action", url.href);
}

/**
 * Sends a form, and then shows what the browser would have shown.
 * @param {HTMLFormElement} form @param {HTMLElement | null} submitter @param {(error: unknown) => void} report
 */
async function submitChecked(form, submitter, report) {
  const url = actionOf(form, submitter);
  const page = pageSignal();
  const response = await send(form, fieldsOf(form, submitter), { url, headers: { "X-Check": "1" } });
  const next = response.headers.get("Location");
  if (!next && !response.headers.get("Content-Type")?.startsWith("text/html"))
    return form.isConnected ? showRefusal(form, response) : report(new Error(await response.text()));
  // The user has gone on to another page. A page that is the response may be shown only once, so it still opens.
  if (next && page.aborted) return;
  lock(form, true);
  if (next) return visit(new URL(next, url));
  const replay = document.body.appendChild(Object.assign(document.createElement("form"), { method: "post" }));
  submitNatively(replay, url, response.key);
  replay.submit();
}

/** The question before a destructive action, below the name of what it destroys. @param {HTMLFormElement} form @param {HTMLElement | null} button */
function question(form, button) {
  const { sure = form.dataset.swap, what } = button?.dataset ?? {};
  const text = sure || (what === undefined ? "" : `${button?.textContent}?`);
  const post = form.closest("article, form.card")?.querySelector("article h2, .text")?.textContent?.trim().slice(0, 80);
  return text && [what || post, text].filter(Boolean).join("\n\n");
}

/** Refuses a text that is too long, which `maxlength` would cut without a word, and counts characters instead of UTF-16 units. */
function watchLengths() {
  const message = document.getElementById("said")?.dataset.tooLong;
  if (!message) return;
  addEventListener("beforeinput", ({ target }) => {
    if (!(target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement) || target.maxLength < 0) return;
    const limit = target.maxLength;
    target.removeAttribute("maxlength");
    target.addEventListener("input", () => {
      const length = [...target.value].length;
      target.setCustomValidity(length > limit ? `${message} (${length}/${limit})` : "");
    });
  });
}

/** @param {(error: unknown) => void} report Says that the node could not be reached. */
export function watchForms(report) {
  watchLengths();
  // A browser cannot show its message beside a field in a closed panel.
  addEventListener("invalid", ({ target }) => /** @type {Element} */ (target).closest("details")?.setAttribute("open", ""), true);
  addEventListener(
    "submit",
    (event) => {
      const form = /** @type {HTMLFormElement} */ (event.target);
      const text = !form.ariaBusy && question(form, event.submitter);
      if (!form.ariaBusy && (!text || confirm(text))) return;
      event.preventDefault();
      event.stopImmediatePropagation();
    },
    true,
  );
  // This runs after the pages' own handlers.
  addEventListener("submit", (event) => {
    const form = /** @type {HTMLFormElement} */ (event.target);
    if (event.defaultPrevented || form.getAttribute("method") !== "post") return;
    const isInApp = "heard" in document.body.dataset;
    if (isInApp && !("download" in form.dataset)) {
      event.preventDefault();
      return void whileLoading(submitChecked(form, event.submitter, report)).catch(report);
    }
    const action = form.getAttribute("action");
    if (isInApp) submitNatively(form, actionOf(form), newKey());
    lock(form, true);
    setTimeout(() => (action === null ? form.removeAttribute("action") : form.setAttribute("action", action)));
    setTimeout(() => lock(form, false), NATIVE_LOCK_MS);
  });
  addEventListener("pageshow", ({ persisted }) => persisted && [...document.forms].forEach((form) => lock(form, false)));
}
