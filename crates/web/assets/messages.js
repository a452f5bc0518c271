// The composer of a conversation: text, drafts, replies, edits, files and voice notes. Enter sends, except on a touch screen; Shift+Enter adds a line.
import { root, say, why } from "./app.js";
import "./inbox.js";
import { pastedFiles } from "./input.js";
import { happened } from "./live.js";
import "./mentions.js";
import { find, post } from "./message-menu.js";
import { completed, replaceUrl } from "./navigation.js";
import { beforeLeave, onPage } from "./page.js";
import { showPending } from "./pending.js";
import { isStarting, keep, nodeDraft, started, unsent } from "./unsent.js";
import { clock } from "./voice-note.js";

const TYPING_INTERVAL_MS = 2000;
const DRAFT_DELAY_MS = 500;
/** The current conversation's composer. Nothing is queued or staged when that changes. @type {HTMLFormElement} */
let form;
/** @type {HTMLTextAreaElement} */
let input;
/** @type {HTMLInputElement} */
let picker;
/** @type {HTMLInputElement} */
let original;

/** @typedef {{action: string, id: string, text: string}} Context */
/** The message that is being answered or edited. @type {Context | undefined} */
let context;
/** The text of the new message, which an edit sets aside. */
let draft = "";
let savedDraft = "";
let draftTimer = 0;
let nextTyping = 0;
/** One request at a time keeps the order. @type {Promise<unknown>} */
let sending = Promise.resolve();
/** The files to send, by the button that removes each. @type {Map<HTMLButtonElement, {file: File, waveform?: string}>} */
const staged = new Map();
/** @type {(() => Promise<File>) | undefined} */
let stopRecording;

/** Whether leaving would lose more than the draft keeps. */
const hasUnsent = () => staged.size || stopRecording || (context?.action === "edit" && input.value !== context.text);

async function saveDraft() {
  const text = draft;
  if (isStarting) keep(form.action, { draft });
  else if (text !== savedDraft && (await post("/settings", { draft: text }))) savedDraft = text;
}

/** Puts texts before the draft, unless it has them. @param {string[]} texts */
function restore(texts) {
  const missing = texts.filter((text) => !draft.includes(text));
  if (!missing.length) return;
  draft = [...missing, draft].filter(Boolean).join("\n");
  if (context?.action !== "edit") input.value = draft;
}

/** Takes over what was typed while the node started, and the node's own draft, which a stored page lacks. @param {AbortSignal} signal */
async function resume(signal) {
  const url = form.action;
  const isStored = Boolean(form.closest("[data-stored]"));
  restore([unsent(url).draft]);
  if (!isStarting && !isStored && !unsent(url).draft && !unsent(url).returned.length) return;
  if (isStarting) saveDraft();
  for (const { text } of unsent(url).queued) showPending(text).dataset.early = "";
  await started;
  const known = isStored ? await nodeDraft(url).catch(() => "") : savedDraft;
  if (signal.aborted) return;
  savedDraft = known;
  restore([isStored ? known : "", ...unsent(url).returned]);
  await saveDraft();
  if (draft === savedDraft) keep(url, { draft: "", returned: [] });
  happened().then(() => document.querySelectorAll("#pending [data-early]").forEach((bubble) => bubble.remove()));
}

const quoteKey = () => `quote:${form.action}`;

/** The message that this conversation's draft answers. Only its ID is stored, since its text may have a timer. */
function savedQuote() {
  const id = sessionStorage.getItem(quoteKey());
  return id ? { action: "reply", id, text: document.querySelector(`#m-${id} > p`)?.textContent ?? "" } : undefined;
}

/** @param {Context} [next] */
function setContext(next) {
  context = next;
  if (next?.action === "reply") sessionStorage.setItem(quoteKey(), next.id);
  else sessionStorage.removeItem(quoteKey());
  input.value = next?.action === "edit" ? next.text : draft;
  find("#context").hidden = !next;
  find("#context b").textContent = find("#context").dataset[next?.action ?? ""] ?? "";
  find("#context span").textContent = next?.text ?? "";
  find("#mentions").replaceChildren();
  input.focus();
}

/** The text of a message that has disappeared or was deleted must not stay in the composer. */
function forgetGoneMessage() {
  if (!context?.text || document.getElementById(`m-${context.id}`)) return;
  if (context.action === "edit") setContext();
  else find("#context span").textContent = context.text = "";
}

/** @param {HTMLButtonElement} button */
function unstage(button) {
  URL.revokeObjectURL(button.parentElement?.querySelector("[src]")?.getAttribute("src") ?? "");
  button.parentElement?.remove();
  staged.delete(button);
  find("#staged").hidden = !staged.size;
  if (!staged.size) original.checked = false;
}

/**
 * @param {File} file
 * @param {string} [waveform] Only for a voice note, which can be played before it is sent.
 */
function stage(file, waveform) {
  const item = find("#staged ul").appendChild(document.createElement("li"));
  if (waveform !== undefined) {
    const player = document.createElement("voice-note");
    player.dataset.waveform = waveform;
    player.append(new Audio(URL.createObjectURL(file)));
    item.append(player);
  } else if (file.type.startsWith("image/")) item.append(Object.assign(new Image(), { alt: file.name, src: URL.createObjectURL(file) }));
  else item.append(file.name);
  const button = Object.assign(document.createElement("button"), {
    type: "button",
    textContent: "×",
    ariaLabel: `${form.dataset.remove}: ${file.name}`,
  });
  button.addEventListener("click", () => unstage(button));
  item.append(button);
  find("#staged").hidden = false;
  staged.set(button, { file, waveform });
}

/**
 * Queues the staged files. One that cannot be sent stays staged.
 * @param {string} replyTo
 * @param {string} album
 */
function sendFiles(replyTo, album) {
  for (const [button, { file, waveform }] of [...staged].filter(([button]) => !button.disabled)) {
    const body = new FormData();
    const options = [
      waveform !== undefined && "voice",
      waveform && `waveform-${waveform}`,
      album && `album-${album}`,
      original.checked && "original",
      replyTo && `reply-${replyTo}`,
    ];
    for (const name of options) if (name) body.set(name, "1");
    button.disabled = true;
    sending = sending.then(async () => {
      try {
        const { copy, decodable } = await import("./photo.js");
        body.set("file", await copy(root && !body.has("original") ? await decodable(file) : file));
      } catch (error) {
        say(`${file.name}: ${why(error)}`);
      }
      if (body.has("file") && (await post("/files", body, { subject: `${file.name}: ` }))) unstage(button);
      else button.disabled = false;
    });
  }
}

/**
 * Queues a text, and puts it back into the field if that fails. A caption waits for its files.
 * @param {{text: string, reply_to: string, album: string}} fields
 */
function sendText(fields) {
  const files = [...staged.keys()];
  const bubble = files.length ? undefined : showPending(fields.text);
  if (bubble && isStarting) {
    bubble.dataset.early = "";
    return keep(form.action, { draft: "", queued: [...unsent(form.action).queued, fields] });
  }
  sending = sending.then(async () => {
    if (!files.some((button) => staged.has(button)) && (await post("", fields))) {
      savedDraft = "";
      happened().then(() => bubble?.remove());
    } else {
      bubble?.remove();
      input.value = draft = [fields.text, draft].filter(Boolean).join("\n");
    }
    await saveDraft();
  });
}

/** @param {Promise<File> | undefined} recording */
async function stageRecording(recording) {
  const file = await recording;
  if (file) stage(file, await (await import("./voice.js")).measure(file));
}

function endRecording() {
  const file = stopRecording?.();
  [stopRecording, find("#recording").hidden] = [undefined, true];
  return file;
}

/** @param {SubmitEvent} event */
async function submit(event) {
  event.preventDefault();
  const [recording, replyTo] = [endRecording(), context?.action === "reply" ? context.id : ""];
  const text = recording ? "" : input.value.trim();
  if (recording) await (sending = sending.then(() => stageRecording(recording)));
  else if (context?.action === "edit") {
    if (text === context.text || (await post("/change", { id: context.id, change: "edit", text }))) setContext();
    return;
  } else draft = "";
  nextTyping = 0;
  setContext();
  const hasVoice = [...staged.values()].some((one) => one.waveform !== undefined);
  const album = !hasVoice && staged.size > (text ? 0 : 1) ? String(crypto.getRandomValues(new Uint32Array(1))) : "";
  sendFiles(text ? "" : replyTo, album);
  if (text) sendText({ text, reply_to: replyTo, album });
  // The live update then shows the latest page.
  if (location.search) replaceUrl(location.pathname);
  find(".chat").scrollTop = 0;
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  if (event.key === "Escape" && context) setContext();
  if (event.key !== "Enter" || event.shiftKey || matchMedia("(pointer: coarse)").matches) return;
  event.preventDefault();
  if (input.value.trim() || staged.size) form.requestSubmit();
}

function onInput() {
  if (context?.action !== "edit") draft = input.value;
  if (isStarting) return void saveDraft();
  clearTimeout(draftTimer);
  draftTimer = setTimeout(() => (sending = sending.then(saveDraft)), DRAFT_DELAY_MS);
  if (Date.now() < nextTyping) return;
  nextTyping = Date.now() + TYPING_INTERVAL_MS;
  fetch(`${form.action}/typing`, { method: "POST", headers: { "X-Part": "1" } }).catch(() => {});
}

/**
 * @param {Event} event
 * @param {FileList | File[] | null} [files]
 */
function stageAll(event, files) {
  if (!files?.length) return;
  event.preventDefault();
  if (staged.size + files.length > Number(form.dataset.maxFiles)) say(form.dataset.tooMany);
  else for (const file of files) stage(file);
  picker.value = "";
  input.focus();
}

/** @param {HTMLButtonElement} button @param {AbortSignal} signal */
async function startRecording(button, signal) {
  button.disabled = true;
  try {
    const { record } = await import("./voice.js");
    const stop = await record((seconds, isAtLimit) => {
      if (signal.aborted) return;
      find("#recording span").textContent = clock(seconds);
      if (isAtLimit) say(find("#recording").dataset.limit);
    });
    // The user has left while the browser asked for the microphone.
    if (signal.aborted) return void stop();
    stopRecording = stop;
    find("#recording").hidden = false;
    find("#send .submit").focus();
  } catch {
    say(form.dataset.noMicrophone);
  }
  button.disabled = false;
}

/** @param {AbortSignal} signal */
function watchFiles(signal) {
  find("#attach").addEventListener("click", () => picker.click());
  picker.addEventListener("change", (event) => stageAll(event, picker.files));
  document.addEventListener("paste", (event) => stageAll(event, pastedFiles(event)), { signal });
  document.addEventListener("drop", (event) => stageAll(event, event.dataTransfer?.files), { signal });
  document.addEventListener("dragover", (event) => event.dataTransfer?.types.includes("Files") && event.preventDefault(), { signal });
  find("#record").addEventListener("click", () => startRecording(/** @type {HTMLButtonElement} */ (find("#record")), signal));
  find("#recording button").addEventListener("click", endRecording);
  find("#stop").addEventListener("click", () => {
    const recording = endRecording();
    sending = sending.then(() => stageRecording(recording));
    find("#send .submit").focus();
  });
}

/** Saves the draft when the page is left, and has the browser ask before anything else is lost. @param {AbortSignal} signal */
function guardLeaving(signal) {
  /** @param {Event} event */
  function onUnload(event) {
    saveDraft();
    if (hasUnsent()) event.preventDefault();
  }
  document.addEventListener("visibilitychange", saveDraft, { signal });
  addEventListener("beforeunload", onUnload, { signal });
  beforeLeave(async () => {
    if (hasUnsent() || isStarting) return !hasUnsent();
    clearTimeout(draftTimer);
    const queue = (sending = sending.then(saveDraft));
    await queue;
    return !hasUnsent() && draft === savedDraft && queue === sending;
  }, signal);
}

onPage("#send", (/** @type {HTMLFormElement} */ composer, signal) => {
  form = composer;
  input = /** @type {HTMLTextAreaElement} */ (find("#message"));
  [picker, original] = /** @type {HTMLInputElement[]} */ ([find("#files"), find("[name=original]")]);
  context = undefined;
  draft = input.value;
  savedDraft = input.defaultValue;
  nextTyping = 0;
  form.addEventListener("submit", submit);
  input.addEventListener("keydown", onKey);
  input.addEventListener("input", onInput);
  find("#emoji").addEventListener("click", async () => (await import("./emoji.js")).pick(find("#emoji"), input));
  find("#context button").addEventListener("click", () => setContext());
  find(".chat").addEventListener("compose", (event) => setContext(/** @type {CustomEvent<Context>} */ (event).detail));
  const notice = document.querySelector("#explained");
  notice?.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (await post("/../explained", {})) notice.remove();
  });
  watchFiles(signal);
  guardLeaving(signal);
  new MutationObserver(forgetGoneMessage).observe(find(".chat"), { childList: true, subtree: true });
  sending = resume(signal);
  completed.then(() => !signal.aborted && savedQuote() && setContext(savedQuote()));
  for (const button of document.querySelectorAll("[data-script]")) button.removeAttribute("hidden");
  input.setSelectionRange(input.value.length, input.value.length);
  // On a phone, the keyboard would cover the messages.
  if (matchMedia("(hover: hover)").matches) input.focus({ preventScroll: true });
});
