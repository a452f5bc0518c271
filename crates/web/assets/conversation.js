// A click on a post opens its thread, and Reply opens a composer inside the post.
import { locale } from "./dates.js";
import { prefetch, visit } from "./navigation.js";
import { onPage } from "./page.js";

const INTERACTIVE = "a, button, summary, form, audio, video, .chapters, .menu";
/** @type {AbortController | undefined} */
let open;

/**
 * Opens or closes a post's composer. Its draft is kept either way.
 * @param {HTMLElement} post
 * @param {string} url
 */
async function toggleReply(post, url) {
  const wasOpen = post.querySelector(".composer");
  open?.abort();
  if (wasOpen) return;
  const main = document.querySelector(`#composer:has([name=reply][value="${post.dataset.post}"])`);
  if (main) return main.querySelector("textarea")?.focus({ preventScroll: true });
  const { signal } = (open = new AbortController());
  const [{ attach }, response] = await Promise.all([import("./write.js"), fetch(url, { headers: { "X-Part": "1" } })]);
  const part = document.createElement("div");
  if (response.ok) part.innerHTML = await response.text();
  if (signal.aborted) return;
  const composer = part.querySelector("form");
  // A live update may have replaced the post meanwhile.
  const parent = post.isConnected ? post : document.querySelector(`[data-post="${post.dataset.post}"]`);
  if (!composer || !parent) return visit(url);
  for (const element of part.querySelectorAll("[id]")) element.removeAttribute("id");
  parent.append(composer);
  attach(composer, parent, signal);
  signal.addEventListener("abort", () => composer.remove());
  composer.addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || event.defaultPrevented) return;
    open?.abort();
    post.focus();
  });
  composer.querySelector("textarea")?.focus({ preventScroll: true });
  composer.scrollIntoView({ block: "nearest" });
}

/** @param {Element} within A post, or the post that it quotes. */
function openThread(within) {
  const link = /** @type {HTMLAnchorElement | null} */ (within.querySelector("a.when"));
  if (link && link.pathname !== location.pathname) link.click();
}

// In the capture phase, so that a click which only closes a menu is recognized.
document.addEventListener(
  "click",
  (event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    const post = /** @type {HTMLElement | null} */ (target.closest("[data-post]"));
    const link = target.closest("a");
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    if (link && "back" in link.dataset && (history.state?.hasPrevious || (document.referrer && history.length > 1))) {
      event.preventDefault();
      history.back();
    } else if (post && link && "reply" in link.dataset) {
      event.preventDefault();
      toggleReply(post, link.href).catch(() => visit(link.href));
    } else if (post && !target.closest(INTERACTIVE) && !String(getSelection()) && !document.querySelector(".menu[open]")) {
      openThread(target.closest(".quoted") ?? post);
    }
  },
  true,
);

// This runs after the listener in `navigation.js`.
addEventListener("pointerdown", (event) => {
  const target = /** @type {HTMLElement} */ (event.target);
  if (!event.button && !target.closest(INTERACTIVE)) prefetch(target.closest(".quoted, [data-post]")?.querySelector("a.when") ?? undefined);
});

document.addEventListener("keydown", ({ key, target }) => {
  if (key === "Enter" && target instanceof Element && target.matches("[data-post]")) openThread(target);
});

// Exact times, in the reader's time zone.
/** @param {HTMLTimeElement} time */
const exact = (time) => new Date(time.dateTime).toLocaleString(locale, { dateStyle: "long", timeStyle: "short" });
document.addEventListener("pointerover", ({ target }) => {
  if (target instanceof HTMLTimeElement) target.title = exact(target);
});
function localize() {
  for (const time of document.querySelectorAll("time[data-local]")) time.textContent = exact(/** @type {HTMLTimeElement} */ (time));
}
document.addEventListener("came", localize);
onPage("main", (_main, signal) => {
  localize();
  signal.addEventListener("abort", () => open?.abort());
});
