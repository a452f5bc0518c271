// Sends a message without leaving the page, and reports typing. Enter sends; Shift+Enter adds a line.
import { say, why } from "./app.js";

const TYPING_INTERVAL_MS = 2000;
const form = /** @type {HTMLFormElement} */ (document.querySelector("#send"));
const input = /** @type {HTMLTextAreaElement} */ (form.querySelector("textarea"));
const headers = { "X-Part": "1" };
let sending = Promise.resolve();
let nextTyping = 0;

/**
 * Sends one text, and puts it back into the field if that fails.
 * @param {string} text
 */
async function send(text) {
  try {
    const response = await fetch(form.action, { method: "POST", headers, body: new URLSearchParams({ text }) });
    if (!response.ok) throw new Error(await response.text());
  } catch (error) {
    input.value = [text, input.value].filter(Boolean).join("\n");
    say(why(error));
  }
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
