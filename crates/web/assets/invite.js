// An invitation works once, so the page gets a new one each time it is copied or shared.
import { get } from "./live.js";

document.addEventListener("click", async ({ target }) => {
  if (!(target instanceof HTMLElement) || !target.matches("#copy-invitation, [data-share]")) return;
  const page = await get(location.href).catch(() => undefined);
  if (!page) return;
  document.getElementById("copy-invitation")?.setAttribute("data-copy", page.getElementById("copy-invitation")?.dataset.copy ?? "");
  document.getElementById("invitation")?.replaceWith(page.getElementById("invitation") ?? "");
});
