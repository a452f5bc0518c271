// Brings a page up to date that the browser app has stored, and shown while its node started. `live.js` updates its posts and messages.
import { all } from "./app.js";
import { get } from "./live.js";
import { onPage } from "./page.js";
import "./unsent.js";

/** What the user may be typing or scrolling in, and what `live.js` holds on to. */
const KEPT = ["#away", "#posted", "#composer", "#posts", ".messenger", "#actions"];

/** Replaces the notices and tabs around the content. @param {HTMLElement} main @param {Element} fresh */
function updateSurroundings(main, fresh) {
  const old = new Set(main.children);
  /** @type {Element | undefined} */
  let last;
  for (const child of [...fresh.children].filter((element) => !element.matches("script, link"))) {
    const selector = KEPT.find((kept) => child.matches(kept));
    const shown = [...old].find((element) => (selector ? element.matches(selector) : element.isEqualNode(child)));
    if (shown) old.delete(shown);
    else if (last) last.after(child);
    else main.prepend(child);
    last = shown ?? child;
  }
  for (const gone of old) gone.remove();
  const divider = fresh.querySelector("#posts .read");
  const below = divider?.nextElementSibling?.getAttribute("data-post");
  if (divider && below)
    all("#posts [data-post]")
      .find((/** @type {HTMLElement} */ post) => post.dataset.post === below)
      ?.before(divider);
}

onPage("main[data-stored]", async (/** @type {HTMLElement} */ main, signal) => {
  // The frame's `load` waits for images, and so for the node.
  frameElement?.dispatchEvent(new Event("usable"));
  // If the node has failed, the shell says so.
  const page = await get(location.href).catch(() => undefined);
  if (page === undefined || signal.aborted) return;
  const fresh = page && page.querySelector(".rail ~ main");
  if (!fresh) return location.reload();
  updateSurroundings(main, fresh);
  delete main.dataset.stored;
});
