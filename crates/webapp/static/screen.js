// What the shell shows: a message of its own, or the app's pages in a frame.
import { language, text } from "./strings.js";

export const FOLDER = new URL(".", import.meta.url).pathname;
/** The path above the app's pages. */
export const PAGES = `${FOLDER}_`;
const LAST_PAGE = `page:${FOLDER}`;
const DOWNLOAD_LIFETIME_MS = 60_000;

/** @param {string} selector */
export const find = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));

Object.assign(document.documentElement, { lang: language, dir: language === "ar" ? "rtl" : "ltr" });
for (const element of document.querySelectorAll("[data-text]"))
  element.textContent = text(element.getAttribute("data-text") ?? "", location.host);

/**
 * Shows a message, and returns the key of the button that is pressed.
 * @param {string} message @param {string[]} choices @returns {Promise<string>}
 */
export function show(message, choices = [], cause = "") {
  document.querySelector("iframe")?.remove();
  find("main").hidden = false;
  find("form").hidden = true;
  find("#status").textContent = message;
  find("#cause").textContent = cause;
  return new Promise((resolve) => {
    const buttons = choices.map((key) =>
      Object.assign(document.createElement("button"), { className: "button quiet", textContent: text(key), onclick: () => resolve(key) }),
    );
    find("#choices").replaceChildren(...buttons);
  });
}

/** Shows a page of the app; by default, the last one of this tab. @param {string} [path] */
export function showPage(path) {
  const frame = Object.assign(document.createElement("iframe"), {
    title: "OurSpace",
    src: path ? PAGES + path : (sessionStorage.getItem(LAST_PAGE) ?? `${PAGES}/`),
  });
  // A page that crashes the node is not opened again.
  sessionStorage.removeItem(LAST_PAGE);
  frame.onload = () => {
    const page = frame.contentDocument;
    if (!page?.URL.includes(PAGES)) return show(text("failed"), ["retry"]).then(() => location.reload());
    find("main").hidden = true;
    find("h1").textContent = "OurSpace";
    document.title = page.title;
    sessionStorage.setItem(LAST_PAGE, page.URL);
    frame.contentWindow?.addEventListener("click", followLink);
    frame.contentWindow?.focus();
    dispatchEvent(new CustomEvent("page", { detail: page }));
  };
  document.querySelector("iframe")?.remove();
  document.body.append(frame);
}

/** Other sites cannot open in the frame, and downloads bypass the service worker. @param {MouseEvent} event */
async function followLink(event) {
  const link = /** @type {Element} */ (event.target).closest("a");
  if (!link?.href || event.defaultPrevented) return;
  if (link.origin !== location.origin) return Object.assign(link, { target: "_blank", rel: "noreferrer" });
  link.target = "";
  if (!link.hasAttribute("download")) return;
  event.preventDefault();
  const response = await fetch(link.href);
  const name = response.headers.get("Content-Disposition")?.match(/filename\*=UTF-8''([^;]+)/)?.[1] ?? link.pathname.split("/").pop();
  // With its own type, a stranger's file could be opened as a page of this origin.
  const href = URL.createObjectURL(new Blob([await response.blob()], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: link.download || decodeURIComponent(name ?? "") }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_LIFETIME_MS);
}
