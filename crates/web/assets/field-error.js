// Shows why a form was refused, beside the field that caused it.

/** @param {HTMLFormElement} form */
function clearError(form) {
  form.querySelector(".field-error")?.remove();
  for (const field of form.querySelectorAll("[aria-errormessage]")) {
    field.removeAttribute("aria-invalid");
    field.removeAttribute("aria-errormessage");
  }
}

/**
 * @param {HTMLFormElement} form
 * @param {string} text
 * @param {string} names The fields that it may be about, the likeliest first.
 */
export function showError(form, text, names) {
  clearError(form);
  const fields = form.querySelectorAll("textarea, input:not([type=hidden], [type=checkbox])");
  const named = names.split(" ").map((name) => form.elements.namedItem(name));
  const field = fields.length === 1 ? fields[0] : named.find(Boolean);
  const id = `error-${[...document.forms].indexOf(form)}`;
  const error = Object.assign(document.createElement("p"), { id, className: "field-error", role: "alert", textContent: text });
  if (field instanceof HTMLElement) {
    (field.closest("label, p") ?? field).after(error);
    field.setAttribute("aria-invalid", "true");
    field.setAttribute("aria-errormessage", id);
    field.focus();
  } else form.append(error);
  error.scrollIntoView({ block: "nearest" });
  form.addEventListener("input", () => clearError(form), { once: true });
}
