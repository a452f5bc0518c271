// An event's form: its times are in the browser's time zone, which the node may not know.
import { local, offsetFor } from "./local-time.js";
import { onPage } from "./page.js";

const DAY_MS = 86_400_000;

onPage("form#event", (/** @type {HTMLFormElement} */ form) => {
  /** @param {string} name */
  const input = (name) => /** @type {HTMLInputElement} */ (form.elements.namedItem(name));
  const [startDate, startTime, endDate, endTime] = ["start-date", "start-time", "end-date", "end-time"].map(input);
  /** A date and a time of day as a number, without any time zone. @param {string} date @param {string} time */
  const onClock = (date, time) => Date.parse(`${date}T${time || "00:00"}Z`);
  const split = (/** @type {number} */ clock) => new Date(clock).toISOString().slice(0, 16).split("T");
  /** An end without a date is the next such time. */
  function endDay() {
    const start = onClock(startDate.value, "");
    return endDate.value || (start >= 0 ? split(start + (endTime.value < startTime.value ? DAY_MS : 0))[0] : "");
  }

  /** @type {Record<string, Date>} */
  const stored = {};
  for (const { name, dataset } of form.querySelectorAll("fieldset")) {
    if (!dataset.stored?.includes("T")) continue;
    stored[name] = new Date(dataset.stored);
    [input(`${name}-date`).value, input(`${name}-time`).value] = local(stored[name]).split("T");
  }
  if (endTime.value && endDate.value === startDate.value) endDate.value = "";
  input("end-before")?.remove();

  // A stored event's end moves with its start, until the user changes the end.
  const length = (endDate.value || endTime.value) && onClock(endDay(), endTime.value) - onClock(startDate.value, startTime.value);
  let movesEnd = length !== "";

  /** @param {EventTarget | null} [changed] */
  function update(changed) {
    movesEnd &&= changed !== endDate && changed !== endTime;
    const start = onClock(startDate.value, startTime.value);
    if (movesEnd && changed && start >= 0 && !startTime.value === !endTime.value) {
      const [date, time] = split(start + Number(length));
      endDate.value &&= date;
      endTime.value &&= time;
    }
    input("start-offset").value = offsetFor(startTime, `${startDate.value}T${startTime.value}`, stored.start);
    input("end-offset").value = offsetFor(endTime, `${endDay()}T${endTime.value}`, stored.end);
  }
  form.addEventListener("input", ({ target }) => update(target));
  update();
});
