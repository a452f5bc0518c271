// Pages have dates in UTC. This corrects those that are another day in the reader's time zone.
for (const time of document.querySelectorAll("time")) {
  const date = new Date(time.dateTime);
  const language = document.documentElement.lang;
  if (date.getDate() !== date.getUTCDate())
    time.textContent = date.toLocaleDateString(/^(de|es|ar)\b/.test(language) ? language : "en-GB", {
      dateStyle: "long",
      numberingSystem: "latn",
    });
}
