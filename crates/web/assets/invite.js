// An invitation for one friend works once, so the page gets a new one each time it is copied or shared.
import { happened, printPage } from "./live.js";

/** Tells the node that the shown link has left the page. */
async function handOut() {
  const link = document.querySelector("[data-spare]")?.getAttribute("data-spare");
  if (!link) return;
  await fetch("/invite/shared", { method: "POST", body: new URLSearchParams({ link }) }).catch(() => undefined);
  if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
  happened();
}

document.addEventListener("click", ({ target }) => {
  if (!(target instanceof HTMLElement)) return;
  if (target.matches("[data-print]")) printPage();
  if (target.matches("#copy-invitation, [data-share]")) handOut();
});
document.addEventListener("copy", handOut);
