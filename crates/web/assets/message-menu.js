// The list of messages: local times, reactions, and the menu of each message.
import { locale } from "./dates.js";
import { send } from "./forms.js";
import { copy, say, why } from "./app.js";
import { visit } from "./navigation.js";
import { onPage } from "./page.js";

export const find = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
/** The current conversation's messages. @type {HTMLElement} */
let chat;
/** @type {HTMLDialogElement} */
let menu;
/** Its URL. */
let base = "";

/** @type {Map<string, HTMLFormElement>} */
const forms = new Map();

/**
 * Posts to a path below the conversation, and returns whether that worked.
 * @param {string} path
 * @param {FormData | Record<string, string>} fields
 * @param {{subject?: string, conversation?: string}} [options] `subject` starts the error message.
 */
export async function post(path, fields, { subject = "", conversation = base } = {}) {
  const body = fields instanceof FormData ? fields : new URLSearchParams(fields);
  try {
    const keepalive = body instanceof URLSearchParams && String(body).length < 30_000;
    // Each path has its own lock and key, so that the composer stays open.
    const form = forms.get(path) ?? document.createElement("form");
    forms.set(path, form);
    const response = await send(form, body, { url: conversation + path, keepalive });
    if (!response.ok) throw new Error(await response.text());
    if (response.headers.has("X-Warning")) say(subject + (await response.text()));
    return true;
  } catch (error) {
    say(subject + why(error));
    return false;
  }
}

const [clock, calendar] = [new Intl.DateTimeFormat(locale, { timeStyle: "short" }), new Intl.DateTimeFormat(locale, { dateStyle: "full" })];

// Shadow roots leave the markup as the node sent it, so that live updates see no difference.
function showTimes() {
  let previous = "";
  for (const element of /** @type {NodeListOf<HTMLElement>} */ (chat.querySelectorAll("[data-day], [data-time]"))) {
    const { day, time } = element.dataset;
    const text = (day ? calendar : clock).format(new Date(day ?? time ?? 0));
    const [root, shown] = [element.shadowRoot ?? element.attachShadow({ mode: "open" }), text === previous ? "" : text];
    if (root.textContent !== shown) root.textContent = shown;
    if (day) previous = text;
  }
}

/**
 * Explains a video that this browser cannot decode. It may still play the sound.
 * @param {EventTarget | null} video
 */
function checkPicture(video) {
  if (video instanceof HTMLVideoElement && (video.error || video.readyState))
    video.classList.toggle("blank", video.error?.code !== MediaError.MEDIA_ERR_NETWORK && !video.videoWidth);
}

/**
 * Sets the user's reaction, or removes it if it is this emoji already.
 * @param {HTMLElement} bubble
 * @param {string} emoji
 */
function react(bubble, emoji) {
  const own = bubble.querySelector("[aria-pressed=true]")?.getAttribute("value");
  return post("/change", { id: bubble.id.slice(2), change: "react", text: emoji === own ? "" : emoji });
}

/**
 * @param {HTMLElement} bubble
 * @param {HTMLButtonElement} button
 */
async function act(bubble, button) {
  const id = bubble.id.slice(2);
  const album = [...bubble.querySelectorAll("[id^=m-]"), bubble].map((one) => one.id.slice(2));
  const text = [...bubble.querySelectorAll("p")].at(-1)?.textContent ?? bubble.querySelector(".files img")?.getAttribute("alt") ?? "";
  const action = button.value;
  // The user may open another conversation while an album is being deleted.
  const conversation = base;
  menu.close();
  if (
    button.dataset.confirm &&
    !confirm(`${text.slice(0, 80)}\n\n${button.dataset.confirm} ${album.length > 1 ? button.form?.dataset.album : ""}`)
  )
    return;
  if (action === "react") react(bubble, button.textContent ?? "");
  else if (action === "pick") (await import("./emoji.js")).choose(button, (emoji) => react(bubble, emoji));
  else if (action === "copy") await copy(text, "");
  else if (action === "delete") for (const id of album) await post("/delete", { id }, { conversation });
  else if (action === "retract") for (const id of album) await post("/change", { id, change: "delete" }, { conversation });
  else if (action === "forward") visit(`${location.pathname}/forward?ids=${album.join("+")}`);
  else if (action === "save")
    for (const file of bubble.querySelectorAll("[data-file]")) {
      const link = document.body.appendChild(
        Object.assign(document.createElement("a"), { href: file.getAttribute("data-file"), download: "" }),
      );
      link.click();
      link.remove();
    }
  else chat.dispatchEvent(new CustomEvent("compose", { detail: { action, id, text } }));
}

/**
 * @param {HTMLElement} bubble
 * @param {DOMRect} anchor
 */
function openMenu(bubble, anchor) {
  for (const item of /** @type {NodeListOf<HTMLElement>} */ (menu.querySelectorAll("[data-for]")))
    item.hidden = !item.dataset.for?.split(" ").every((kind) => bubble.dataset.is?.includes(kind));
  menu.onsubmit = (event) => {
    event.preventDefault();
    act(bubble, /** @type {HTMLButtonElement} */ (event.submitter));
  };
  menu.showModal();
  menu.style.left = `${Math.max(8, Math.min(anchor.left, innerWidth - menu.offsetWidth - 24))}px`;
  const fitsBelow = anchor.bottom + menu.offsetHeight + 8 <= innerHeight;
  menu.style.top = `${Math.max(8, fitsBelow ? anchor.bottom : anchor.top - menu.offsetHeight)}px`;
}

// The release of a long press must not count as a click in the menu that it has opened.
let isHeld = false;

/**
 * Links, players and selected text keep the browser's own menu.
 * @param {MouseEvent} event
 */
function openMenuAt(event) {
  const target = /** @type {HTMLElement} */ (event.target);
  const bubble = /** @type {HTMLElement | null} */ (target.closest(".bubble"));
  if (!bubble?.id || target.closest("a:not([data-zoom]), audio, video") || /\s/.test(String(getSelection()))) return;
  event.preventDefault();
  if (!menu.open)
    openMenu(bubble, matchMedia("(hover: none)").matches ? bubble.getBoundingClientRect() : new DOMRect(event.clientX, event.clientY));
}

// Safari on iOS sends no contextmenu event. Scrolling cancels the pointer.
const LONG_PRESS_MS = 450;
/** @type {number | undefined} */
let pressTimer;

function watchPresses() {
  chat.addEventListener("contextmenu", openMenuAt);
  for (const type of ["pointerdown", "keydown"]) menu.addEventListener(type, () => (isHeld = false));
  menu.addEventListener("close", () => (isHeld = false));
  menu.addEventListener("click", (event) => (isHeld ? event.preventDefault() : event.target === menu && menu.close()));
  for (const type of ["pointerdown", "pointerup", "pointercancel"]) chat.addEventListener(type, () => clearTimeout(pressTimer));
  chat.addEventListener("pointerdown", (event) => {
    if (event.pointerType !== "touch") return;
    pressTimer = setTimeout(() => {
      openMenuAt(event);
      isHeld = menu.open;
    }, LONG_PRESS_MS);
  });
}

function watchButtons() {
  chat.addEventListener("click", (event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    const [bubble, quote] = [/** @type {HTMLElement} */ (target.closest(".bubble")), target.closest("a")];
    if (target.matches("[data-actions]")) openMenu(bubble, target.getBoundingClientRect());
    else if (target.matches(".emojis button")) react(bubble, target.getAttribute("value") ?? "");
    else if (quote?.matches(".replied") && chat.querySelector(quote.hash)) {
      event.preventDefault();
      location.replace(quote.hash);
    }
  });

  // The buttons that start and cancel downloads.
  chat.addEventListener("submit", (event) => {
    event.preventDefault();
    const button = /** @type {HTMLButtonElement} */ (event.submitter);
    post(`/files/${button.form?.action.split("/").pop()}`, { wanted: button.value });
  });
}

onPage("#send", (/** @type {HTMLFormElement} */ form, signal) => {
  chat = find(".chat");
  menu = /** @type {HTMLDialogElement} */ (find("#actions"));
  base = form.action;
  showTimes();
  new MutationObserver(showTimes).observe(find("[data-part=chat]"), { childList: true });
  for (const type of ["loadedmetadata", "error"]) chat.addEventListener(type, ({ target }) => checkPicture(target), { capture: true });
  chat.querySelectorAll("video").forEach(checkPicture);
  chat.querySelector(":target")?.scrollIntoView({ block: "center" });
  watchPresses();
  watchButtons();
  signal.addEventListener("abort", () => clearTimeout(pressTimer));
});
