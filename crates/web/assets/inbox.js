// The list beside a conversation, and switching conversations without a page load.
import { countLater, get, happened, patch, retitle } from "./live.js";
import { find } from "./message-menu.js";

const REFRESH_MS = 300;
const list = find("#conversations");
const form = /** @type {HTMLFormElement} */ (find("#send"));
const openPath = () => new URL(form.action).pathname;

let isDue = false;
function refresh() {
  if (isDue || !list.offsetParent) return;
  isDue = true;
  setTimeout(async () => {
    isDue = false;
    const path = openPath();
    const page = await get(`/messages?open=${path.split("/").pop()}`).catch(() => undefined);
    if (page && path === openPath()) patch(list, page.getElementById(list.id));
  }, REFRESH_MS);
}
for (const type of ["conversations", "resize"]) addEventListener(type, refresh);

/**
 * @param {DocumentFragment} page
 * @param {string} path
 */
function show(page, path) {
  for (const selector of [".conversation", "[data-part=chat]", "[data-part=presence]", "#actions"])
    find(selector).replaceChildren(...(page.querySelector(selector)?.childNodes ?? []));
  Object.assign(find(".chat"), { className: page.querySelector(".chat")?.className, scrollTop: 0 });
  form.action = path;
  for (const link of list.querySelectorAll("a")) link.ariaCurrent = link.pathname === path ? "page" : null;
  retitle(`${find("h1").textContent} · OurSpace`);
}

/**
 * @param {() => Promise<boolean>} leave Saves the draft. False while anything else is unsent.
 * @param {(draft: string) => void} enter
 */
export function enableSwitching(leave, enter) {
  let latest = 0;
  /** @param {URL} url */
  async function open(url) {
    const turn = ++latest;
    // Nothing may be typed for one conversation and sent to another.
    find(".pane").inert = true;
    const page = (await leave()) && (await get(url).catch(() => undefined));
    if (turn !== latest) return;
    find(".pane").inert = false;
    const field = page && page.querySelector("textarea");
    if (!page || !field) {
      // The user may choose to stay.
      if (location.pathname !== openPath()) history.pushState(null, "", openPath());
      return location.assign(url);
    }
    if (location.href !== url.href) history.pushState(null, "", url);
    show(page, url.pathname);
    enter(field.value);
    // A message may have come meanwhile. Asking at once would delay the first frame.
    setTimeout(() => happened().then(countLater), REFRESH_MS);
  }
  list.addEventListener("click", (event) => {
    const link = /** @type {Element} */ (event.target).closest("a");
    if (!link?.id.startsWith("c-") || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    open(new URL(link.href));
  });
  addEventListener("popstate", () => (location.pathname !== openPath() || find(".pane").inert) && open(new URL(location.href)));
}
