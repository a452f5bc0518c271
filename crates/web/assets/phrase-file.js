// Saves a phrase in the browser's password manager, or as the first line of a text file, which it also reads back.

const FILE_BYTES = 4096;

const save = /** @type {HTMLButtonElement | null} */ (document.querySelector("[data-save]"));
save?.addEventListener("click", () => {
  const text = `${save.value}\n\n${document.querySelector("h1")?.textContent}\n\n${document.getElementById("places")?.innerText}\n`;
  const href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  // The browser app's frame cannot start a download.
  Object.assign(parent.document.createElement("a"), { href, download: save.dataset.save }).click();
});

const manager = /** @type {HTMLElement | null} */ (document.querySelector("[data-manager]"));
const { PasswordCredential } = /** @type {any} */ (parent);
manager?.toggleAttribute("hidden", !PasswordCredential);
manager?.addEventListener("click", () =>
  parent.navigator.credentials
    .store(new PasswordCredential({ id: manager.dataset.manager, password: save?.value }))
    .catch(() => document.getElementById("manager-failed")?.removeAttribute("hidden")),
);

// A phrase that is only on the clipboard is not saved, and must not pass the check.
if (save) document.addEventListener("submit", () => navigator.clipboard.writeText(" ").catch(() => {}));

/** Enters the phrase of a file, and the mirror that it names below the app. @param {HTMLTextAreaElement} field @param {string} text */
function fill(field, text) {
  field.value = text.trim().split(/[\r\n]/)[0];
  if (field.form?.mirror) field.form.mirror.value ||= text.match(/^OurSpace: \S+\s+.*: (\S+)/m)?.[1] ?? "";
}

for (const input of /** @type {NodeListOf<HTMLInputElement>} */ (document.querySelectorAll("[data-phrase]")))
  input.addEventListener("change", async () => {
    const text = await input.files?.[0]?.slice(0, FILE_BYTES).text();
    if (text && input.form) fill(input.form[input.dataset.phrase ?? ""], text);
  });
for (const field of /** @type {NodeListOf<HTMLTextAreaElement>} */ (document.querySelectorAll("[name=list]")))
  field.addEventListener("input", () => field.value.includes("\nOurSpace: ") && fill(field, field.value));

export {};
