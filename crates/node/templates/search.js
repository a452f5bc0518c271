// Filters the list on a website's search page by the full text of each entry.
const box = /** @type {HTMLElement} */ (document.querySelector("search"));
const input = /** @type {HTMLInputElement} */ (box.firstElementChild);
const status = /** @type {HTMLElement} */ (box.lastElementChild);
const rows = [...document.querySelectorAll("li")];

/** @param {string} text */
const fold = (text) => text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();
const texts = fetch(new URL("search.json", import.meta.url))
  .then((response) => response.json())
  .catch(() => [])
  .then((bodies) => rows.map((row, at) => fold(`${row.textContent} ${bodies[at] ?? ""}`)));

input.addEventListener("input", async () => {
  const [all, words] = [await texts, fold(input.value).split(/\s+/)];
  rows.forEach((row, at) => (row.hidden = !words.every((word) => all[at].includes(word))));
  status.textContent = `${rows.filter((row) => !row.hidden).length} / ${rows.length}`;
});
box.hidden = false;
input.focus();

export {};
