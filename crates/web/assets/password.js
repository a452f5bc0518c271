// Rates a new password while it is typed, and checks that it is repeated correctly.
import { onPage } from "./page.js";

const DELAY_MS = 150;

onPage("#strength", (/** @type {HTMLElement} */ rating) => {
  const form = /** @type {HTMLFormElement} */ (rating.closest("form"));
  const [password, again] = ["password", "again"].map((name) => /** @type {HTMLInputElement} */ (form.elements.namedItem(name)));
  /** @type {number | undefined} */
  let timer;

  async function rate() {
    const body = password.value;
    const response = await fetch("/password-strength", { method: "POST", body }).catch(() => null);
    const level = response?.ok && (await response.text());
    if (!level || body !== password.value) return;
    rating.dataset.level = level;
    rating.textContent = rating.dataset[`level${level}`] ?? "";
    password.setCustomValidity(level === "0" ? rating.textContent : "");
  }

  password.addEventListener("input", () => {
    password.setCustomValidity("");
    clearTimeout(timer);
    timer = setTimeout(rate, DELAY_MS);
  });
  form.addEventListener("input", () => again.setCustomValidity(again.value === password.value ? "" : (again.dataset.differs ?? "")));
});
