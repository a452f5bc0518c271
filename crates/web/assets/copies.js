// Shows what each other network would get of the post in a composer.
const DELAY_MS = 300;

/**
 * @param {HTMLFormElement} composer
 * @param {() => FormData} fields The fields as they would be published.
 */
export function watch(composer, fields) {
  const box = /** @type {HTMLElement} */ (composer.querySelector(".copies"));
  /** @type {number | undefined} */
  let timer;
  async function update() {
    const own = timer;
    const body = fields();
    const slots = /** @type {HTMLElement[]} */ ([...composer.querySelectorAll("[data-files] > *")]);
    const files = slots.map((slot, at) => ({
      mime: slot.dataset.mime,
      size: Number(slot.dataset.size),
      alt: body.getAll("alt")[at],
      duration: Math.round((slot.querySelector("video")?.duration ?? 0) * 1000),
    }));
    const isCopied = "always" in box.dataset || composer.querySelector(".also :checked");
    if (!isCopied || !(String(body.get("text")).trim() || files.length)) return box.replaceChildren();
    body.delete("upload");
    body.set("files", JSON.stringify(files));
    const response = await fetch("/write/copies", { method: "POST", headers: { "X-Part": "1" }, body }).catch(() => null);
    const html = response?.ok ? await response.text() : "";
    if (own === timer) box.innerHTML = html;
  }
  const schedule = () => {
    clearTimeout(timer);
    timer = setTimeout(update, DELAY_MS);
  };
  for (const kind of ["input", "focusin", "click", "reset", "loadedmetadata"]) composer.addEventListener(kind, schedule, true);
  schedule();
}
