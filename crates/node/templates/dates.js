// Pages have dates in UTC. This shows them in the reader's time zone and form.
const language = document.documentElement.lang.split("-")[0];
/** The browser's variety of the page's language, which decides the order of dates and the clock. */
const locale = navigator.languages.find((tag) => tag.split("-")[0] === language) ?? language;
for (const time of document.querySelectorAll("time")) {
  const date = new Date(time.dateTime);
  if (time.dataset.end) {
    // An all-day event is on the same date everywhere.
    /** @type {Intl.DateTimeFormatOptions} */
    const clock = time.dateTime.includes("T") ? { hour: "numeric", minute: "2-digit", timeZoneName: "short" } : { timeZone: "UTC" };
    const format = new Intl.DateTimeFormat(locale, {
      weekday: "short",
      day: "numeric",
      month: "long",
      year: "numeric",
      numberingSystem: "latn",
      ...clock,
    });
    time.textContent = format.formatRange(date, new Date(time.dataset.end));
  } else time.textContent = date.toLocaleDateString(locale, { dateStyle: "long", numberingSystem: "latn" });
}

// Around New Year, that can be another year, so the archive is grouped again.
const headings = [...document.querySelectorAll("h2.year")];
if (headings.length) {
  /** @type {Map<number, Element[]>} */
  const years = new Map();
  for (const row of document.querySelectorAll(".year + ul > li")) {
    const year = new Date(row.querySelector("time")?.dateTime ?? 0).getFullYear();
    if (!years.has(year)) years.set(year, []);
    years.get(year)?.push(row);
  }
  for (const [year, rows] of years) {
    const list = Object.assign(document.createElement("ul"), { className: "index" });
    list.append(...rows);
    headings[0].before(Object.assign(document.createElement("h2"), { className: "year", textContent: year }), list);
  }
  for (const heading of headings) {
    heading.nextElementSibling?.remove();
    heading.remove();
  }
}
