// Keeps the list beside a conversation up to date.
import { get, patch } from "./live.js";
import { onPage } from "./page.js";

const REFRESH_MS = 300;

onPage("#send", (/** @type {HTMLFormElement} */ form, signal) => {
  const list = /** @type {HTMLElement} */ (document.getElementById("conversations"));
  let isDue = false;
  function refresh() {
    if (isDue || !list.offsetParent) return;
    isDue = true;
    setTimeout(async () => {
      isDue = false;
      const page = !signal.aborted && (await get(`/messages?open=${form.action.split("/").pop()}`).catch(() => undefined));
      if (page) patch(list, page.getElementById(list.id));
    }, REFRESH_MS);
  }
  for (const type of ["conversations", "resize"]) addEventListener(type, refresh, { signal });
});
