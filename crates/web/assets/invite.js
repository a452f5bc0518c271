// An invitation works once, so the page gets a new one after each copy.
import { get } from "./live.js";

document.addEventListener("click", async ({ target }) => {
  if (!(target instanceof HTMLElement) || target.id !== "copy-invitation") return;
  const page = await get(location.href).catch(() => undefined);
  if (!page) return;
  target.dataset.copy = page.getElementById(target.id)?.dataset.copy;
  document.getElementById("invitation")?.replaceWith(page.getElementById("invitation") ?? "");
});
