// Imports an address book that is dropped anywhere on the Contacts page.
import { onPage } from "./page.js";

onPage("form#import", (/** @type {HTMLFormElement} */ form, signal) => {
  const input = /** @type {HTMLInputElement} */ (form.elements.namedItem("file"));

  /** @param {DragEvent} event */
  function drag(event) {
    const dropped = event.dataTransfer;
    if (!dropped?.types.includes("Files")) return;
    event.preventDefault();
    form.classList.toggle("dropping", event.type === "dragover");
    if (event.type !== "drop" || dropped.files.length === 0) return;
    input.files = dropped.files;
    form.requestSubmit();
  }

  for (const type of /** @type {const} */ (["dragover", "dragleave", "drop"])) document.addEventListener(type, drag, { signal });
});
