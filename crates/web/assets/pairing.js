// Replaces the pairing codes with a confirmation once a browser has used one.
import { onPage } from "./page.js";

const logins = () => [...document.querySelectorAll("[data-paired]")].map((button) => button.getAttribute("value"));

onPage("#paired", (/** @type {HTMLElement} */ paired, signal) => {
  const before = logins();

  document.addEventListener(
    "came",
    () => {
      if (logins().every((id) => before.includes(id))) return;
      for (const code of document.querySelectorAll(".pairing")) code.remove();
      paired.hidden = false;
    },
    { signal },
  );
});
