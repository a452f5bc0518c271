// What the shell shows: a message of its own, or the app's pages in a frame.
import { language, text } from "./strings.js";

export const FOLDER = new URL(".", import.meta.url).pathname;
/** The path above the app's pages. */
export const PAGES = `${FOLDER}_`;
const LAST_PAGE = `page:${FOLDER}`;
const DOWNLOAD_LIFETIME_MS = 60_000;
/** Without progress for this long, the user is offered a restart, for which an installed app has no button. */
const STALL_MS = 30_000;

let stallTimer = 0;
/** Whether the node has stopped, so that nothing may replace the message that says why. */
let isFinal = false;
let isLive = false;
/** The frame, once it has a page. @type {HTMLIFrameElement | undefined} */
let filled;

/** @param {string} selector */
export const find = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));

/** The frame with the stored timeline, if the service worker has put one in. */
const initial = document.querySelector("iframe");

find("#unstarted").remove();
Object.assign(document.documentElement, { lang: language, dir: language === "ar" ? "rtl" : "ltr" });
for (const element of find("main").querySelectorAll("[data-text]"))
  element.textContent = text(element.getAttribute("data-text") ?? "", location.host);

// The keyboard of iOS covers the page, and only the visual viewport shrinks.
for (const type of ["resize", "scroll"])
  visualViewport?.addEventListener(type, () => {
    const { scale, height, offsetTop } = /** @type {VisualViewport} */ (visualViewport);
    const isCovered = Math.abs(scale - 1) < 0.01 && height < document.documentElement.clientHeight - 1;
    document.body.style.setProperty("--height", isCovered ? `${height}px` : "");
    document.body.style.setProperty("--top", isCovered ? `${offsetTop}px` : "");
  });

/** @param {string} key @param {() => void} onclick */
export const button = (key, onclick, className = "button quiet") =>
  Object.assign(document.createElement("button"), { className, textContent: text(key), onclick });

/** @param {boolean} isShown Otherwise the shell's own screen shows. */
function showFrame(isShown) {
  document.querySelector("iframe")?.classList.toggle("loaded", isShown);
  find("main").hidden = isShown;
}

/**
 * Shows a message, and returns the key of the button that is pressed.
 * @param {string} message @param {string[]} choices @returns {Promise<string>}
 */
export function show(message, choices = [], cause = "", final = false) {
  return new Promise((resolve) => {
    if (isFinal) return;
    isFinal = final;
    clearTimeout(stallTimer);
    showFrame(false);
    // A page saves its draft when it is left. Without the service worker, that would go to the web host.
    const page = final && document.querySelector("iframe")?.contentDocument?.defaultView;
    if (page) page.fetch = () => new Promise(() => {});
    document.querySelector("iframe")?.remove();
    find("form").hidden = find("progress").hidden = true;
    find("#status").textContent = message;
    find("#cause").textContent = cause;
    find("#choices").replaceChildren(...choices.map((key) => button(key, () => resolve(key))));
  });
}

/** @param {string} message @param {number} [fraction] How much is done, if that is known. */
export function showProgress(message, fraction) {
  if (isFinal) return;
  show(message);
  startProgress(fraction);
}

/** @param {number} [fraction] */
function startProgress(fraction) {
  find("progress").hidden = false;
  if (fraction === undefined) find("progress").removeAttribute("value");
  else find("progress").setAttribute("value", String(fraction));
  stallTimer = setTimeout(() => {
    showFrame(false);
    find("#status").textContent = text("slow");
    find("#choices").replaceChildren(button("retry", () => location.reload()));
  }, STALL_MS);
}

/** Shows that the app is starting. A frame with the stored timeline stays instead, if that will be the first page. */
export function showStart(hasAccount = false) {
  const opensTimeline = sessionStorage.getItem(LAST_PAGE)?.endsWith(`${PAGES}/`) ?? true;
  if (hasAccount && opensTimeline && document.querySelector("iframe")) startProgress();
  else showProgress(text("loading"));
}

/** A stored page no longer waits for the node. */
export function noteLive() {
  isLive = true;
  if (!filled?.isConnected) return;
  clearTimeout(stallTimer);
  showFrame(true);
}

/** Shows a page of the app; by default, the last one of this tab. @param {string} [path] */
export function showPage(path) {
  if (isFinal) return;
  const stored = !path && document.querySelector("iframe");
  if (!stored && (find("progress").hidden || document.querySelector("iframe"))) showProgress(text("loading"));
  const src = path ? PAGES + path : (sessionStorage.getItem(LAST_PAGE) ?? `${PAGES}/`);
  const frame = stored || Object.assign(document.createElement("iframe"), { title: "OurSpace", src });
  // A page that crashes the node is not opened again.
  sessionStorage.removeItem(LAST_PAGE);
  for (const type of ["load", "usable"]) frame.addEventListener(type, () => adopt(frame));
  if (!stored) document.body.append(frame);
  else if (frame.contentDocument?.readyState !== "loading") adopt(frame);
}

/** @type {WeakSet<Document>} */
const adopted = new WeakSet();

/** Takes over the frame's new document. @param {HTMLIFrameElement} frame */
function adopt(frame) {
  const page = frame.contentDocument;
  // The page has not arrived yet.
  if (page?.URL === "about:blank") return;
  // Without the service worker, the frame gets the web host's error page or the browser's.
  const isOwn = page?.URL.includes(PAGES) && (page.querySelector("#said") || /^(image|audio|video)/.test(page.contentType));
  // After a reload, Firefox can fetch the frame that came with the shell from the web host.
  if (!isOwn && frame === initial) {
    showProgress(text("loading"));
    return showPage();
  }
  if (!page || !isOwn) return void show(text("lost"), ["retry"]).then(() => location.reload());
  if (adopted.has(page)) return;
  adopted.add(page);
  filled = frame;
  if (isLive || !page.querySelector("[data-stored]")) clearTimeout(stallTimer);
  showFrame(true);
  find("#face").hidden = true;
  find("h1").textContent = "OurSpace";
  frame.contentWindow?.addEventListener("click", followLink);
  frame.contentWindow?.addEventListener("visit", () => notePage(page));
  if (!page.hasFocus()) frame.contentWindow?.focus();
  notePage(page);
}

/** Called for each page, also one that the frame has swapped into the same document. @param {Document} page */
function notePage(page) {
  document.title = page.title;
  sessionStorage.setItem(LAST_PAGE, page.URL);
  dispatchEvent(new CustomEvent("page", { detail: page }));
}

/** Other sites cannot open in the frame, and downloads bypass the service worker. @param {MouseEvent} event */
async function followLink(event) {
  const link = /** @type {Element} */ (event.target).closest("a");
  if (!link?.href || event.defaultPrevented) return;
  if (link.origin !== location.origin) return Object.assign(link, { target: "_blank", rel: "noreferrer" });
  link.target = "";
  if (!link.hasAttribute("download")) return;
  event.preventDefault();
  link.ariaBusy = "true";
  await download(link).catch((error) => alert(error.message));
  link.ariaBusy = null;
}

/** @param {HTMLAnchorElement} link */
async function download(link) {
  const response = await fetch(link.href, { headers: { "X-Part": "1" } });
  if (!response.ok) throw new Error(await response.text());
  const disposition = response.headers.get("Content-Disposition") ?? "";
  const name =
    (disposition.match(/filename\*=UTF-8''([^;]+)/) ?? disposition.match(/filename="([\w.-]+)"/))?.[1] ?? link.pathname.split("/").pop();
  // With its own type, a stranger's file could be opened as a page of this origin. iOS opens Calendar only for its type.
  const type = response.headers.get("Content-Type")?.startsWith("text/calendar") ? "text/calendar" : "application/octet-stream";
  const href = URL.createObjectURL(new Blob([await response.blob()], { type }));
  Object.assign(document.createElement("a"), { href, download: link.download || decodeURIComponent(name ?? "") }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_LIFETIME_MS);
}
