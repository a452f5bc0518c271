// Shows dates and times in the browser's time zone, which the node may not know.
const language = document.documentElement.lang.split("-")[0];
/** The browser's variety of the page's language, which decides the order of dates and the clock. */
export const locale = navigator.languages.find((tag) => tag.split("-")[0] === language) ?? language;

/** Shows the times of an event. An all-day one is on the same date everywhere. @param {HTMLTimeElement} time */
function localizeRange(time) {
  /** @type {Intl.DateTimeFormatOptions} */
  const clock = time.dateTime.includes("T") ? { hour: "numeric", minute: "2-digit", timeZoneName: "short" } : { timeZone: "UTC" };
  const format = new Intl.DateTimeFormat(locale, {
    weekday: "short",
    day: "numeric",
    month: "short",
    year: "numeric",
    numberingSystem: "latn",
    ...clock,
  });
  time.textContent = format.formatRange(new Date(time.dateTime), new Date(time.dataset.end ?? ""));
}

/** @param {HTMLTimeElement} time */
function localize(time) {
  if (time.dataset.end) return localizeRange(time);
  const date = new Date(time.dateTime);
  const text = time.textContent ?? "";
  /** @type {string[]} */
  const numbers = text.match(/\d+/g) ?? [];
  // A relative time, such as "5 min", has no year.
  if (Number.isNaN(date.getTime()) || !time.dateTime.includes("T") || !numbers.some((number) => number.length === 4)) return;
  const isLocal = !/\d{4}-\d\d/.test(text) && numbers.includes(String(date.getDate()));
  if (isLocal) return;
  const timeStyle = text.includes(":") ? "short" : undefined;
  time.textContent = date.toLocaleString(locale, { dateStyle: "medium", timeStyle, numberingSystem: "latn" });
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
