// Shows dates and times in the browser's time zone, which the node may not know.
const language = document.documentElement.lang === "en" ? "en-GB" : document.documentElement.lang;

/** @param {HTMLTimeElement} time */
function localize(time) {
  const date = new Date(time.dateTime);
  const text = time.textContent ?? "";
  /** @type {string[]} */
  const numbers = text.match(/\d+/g) ?? [];
  // A relative time, such as "5 min", has no year.
  if (Number.isNaN(date.getTime()) || !time.dateTime.includes("T") || !numbers.some((number) => number.length === 4)) return;
  const isLocal = !/\d{4}-\d\d/.test(text) && numbers.includes(String(date.getDate()));
  if (isLocal) return;
  const timeStyle = text.includes(":") ? "short" : undefined;
  time.textContent = date.toLocaleString(language, { dateStyle: "medium", timeStyle, numberingSystem: "latn" });
  time.removeAttribute("dir");
}

/** @param {Node} node */
function localizeAll(node) {
  if (node instanceof Element) for (const time of node.querySelectorAll("time")) if (!("local" in time.dataset)) localize(time);
}

localizeAll(document.body);
new MutationObserver((changes) => changes.forEach((change) => change.addedNodes.forEach(localizeAll))).observe(document.body, {
  childList: true,
  subtree: true,
});
