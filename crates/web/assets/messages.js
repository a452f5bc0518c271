// Sends messages and files without leaving the page, and reports typing. Enter sends; Shift+Enter adds a line.
import { say, why } from "./app.js";

const TYPING_INTERVAL_MS = 2000;
const form = /** @type {HTMLFormElement} */ (document.querySelector("#send"));
const input = /** @type {HTMLTextAreaElement} */ (form.querySelector("textarea"));
const headers = { "X-Part": "1" };
let sending = Promise.resolve();
let nextTyping = 0;

/**
 * Submits a form's data, and returns whether that worked.
 * @param {string} url
 * @param {FormData | URLSearchParams} body
 * @param {string} subject starts the error message
 */
async function post(url, body, subject = "") {
  try {
    const response = await fetch(url, { method: "POST", headers, body });
    if (!response.ok) throw new Error(await response.text());
    return true;
  } catch (error) {
    say(subject + why(error));
    return false;
  }
}

/**
 * Sends one text, and puts it back into the field if that fails.
 * @param {string} text
 */
async function send(text) {
  if (await post(form.action, new URLSearchParams({ text }))) return;
  input.value = [text, input.value].filter(Boolean).join("\n");
}

form.addEventListener("submit", (event) => {
  event.preventDefault();
  const text = input.value;
  input.value = "";
  nextTyping = 0;
  // One request at a time keeps the order.
  sending = sending.then(() => send(text));
});

input.addEventListener("keydown", (event) => {
  if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  if (input.value.trim()) form.requestSubmit();
});

input.addEventListener("input", () => {
  if (Date.now() < nextTyping) return;
  nextTyping = Date.now() + TYPING_INTERVAL_MS;
  fetch(`${form.action}/typing`, { method: "POST", headers }).catch(() => {});
});

const attach = /** @type {HTMLFormElement} */ (document.querySelector("#attach"));
const picker = /** @type {HTMLInputElement} */ (attach.querySelector("[type=file]"));

attach.addEventListener("submit", async (event) => {
  event.preventDefault();
  const [body, button] = [new FormData(attach), /** @type {HTMLButtonElement} */ (attach.querySelector("button"))];
  button.disabled = true;
  // The files that could not be sent stay in the field.
  const failed = new DataTransfer();
  for (const file of [...(picker.files ?? [])]) {
    body.set("file", file);
    if (!(await post(attach.action, body, `${file.name}: `))) failed.items.add(file);
  }
  picker.files = failed.files;
  picker.dispatchEvent(new Event("change"));
  button.disabled = false;
});

const chat = /** @type {HTMLElement} */ (document.querySelector(".chat"));
chat.addEventListener("submit", (event) => {
  event.preventDefault();
  const bubble = /** @type {HTMLFormElement} */ (event.target);
  const { name, value } = /** @type {HTMLButtonElement} */ (/** @type {SubmitEvent} */ (event).submitter);
  if (name !== "id" || confirm(chat.dataset.confirm)) post(bubble.action, new URLSearchParams({ [name]: value }));
});

const explained = /** @type {HTMLFormElement | null} */ (document.querySelector("#explained"));
explained?.addEventListener("submit", async (event) => {
  event.preventDefault();
  if (await post(explained.action, new URLSearchParams())) explained.remove();
});

document.querySelector(".calls")?.removeAttribute("hidden");
const notify = /** @type {HTMLButtonElement} */ (document.querySelector("#notify"));
// On Android, only service workers can show notifications.
notify.hidden = globalThis.Notification?.permission !== "default" || navigator.userAgent.includes("Android");
notify.addEventListener("click", async () => {
  notify.hidden = (await Notification.requestPermission()) !== "default";
});
