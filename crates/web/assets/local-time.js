// Gives a time in a form the browser's offset from UTC. One that the clocks skip is refused, and for one that they repeat the user chooses.
import { locale } from "./dates.js";

const DAY_MS = 86_400_000;
const texts = document.getElementById("said")?.dataset ?? {};
/** @type {WeakMap<HTMLInputElement, HTMLSelectElement>} */
const choices = new WeakMap();

/** A time on the browser's clock, as `YYYY-MM-DDTHH:MM`. @param {Date} at */
export const local = (at) => new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

/** The instants at which the browser's clock shows such a time. @param {string} time */
function readings(time) {
  const utc = Date.parse(`${time}Z`);
  if (Number.isNaN(utc)) return undefined;
  const offsets = new Set([-DAY_MS, DAY_MS].map((step) => new Date(utc + step).getTimezoneOffset()));
  return [...offsets].map((offset) => new Date(utc + offset * 60_000)).filter((at) => local(at) === time.slice(0, 16));
}

/** @param {Date} at */
function offsetOf(at) {
  const minutes = at.getTimezoneOffset();
  return (minutes > 0 ? "-" : "+") + new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16);
}

/**
 * Checks the time of an input, and returns its offset; empty without one.
 * @param {HTMLInputElement} input @param {string} time @param {Date} [known] The instant that it had when the page was opened.
 */
export function offsetFor(input, time, known) {
  const all = readings(time);
  input.setCustomValidity(all?.length === 0 ? (texts.skipped ?? "") : "");
  let choice = choices.get(input);
  if (choice?.dataset.time !== time) {
    choice?.parentElement?.remove();
    choices.delete(input);
    choice = undefined;
  }
  if (all?.length === 2 && !choice) {
    choice = Object.assign(document.createElement("select"), { required: true });
    choice.dataset.time = time;
    const label = new Intl.DateTimeFormat(locale, { hour: "numeric", minute: "2-digit", timeZoneName: "short" });
    const option = (/** @type {Date} */ at) => new Option(label.format(at), offsetOf(at), false, at.getTime() === known?.getTime());
    choice.append(new Option(), ...all.map(option));
    const question = Object.assign(document.createElement("label"), { className: "repeated", textContent: texts.repeated ?? "" });
    question.append(choice);
    (input.closest("label") ?? input).after(question);
    choices.set(input, choice);
  }
  return choice?.value ?? (all?.[0] ? offsetOf(all[0]) : "");
}

const inputsOf = (/** @type {EventTarget | null} */ form) =>
  /** @type {HTMLInputElement[]} */ (form instanceof HTMLFormElement ? [...form.querySelectorAll("[type=datetime-local]")] : []);

addEventListener("input", ({ target }) => {
  if (target instanceof HTMLInputElement) for (const input of inputsOf(target.form)) offsetFor(input, input.value);
});
addEventListener(
  "formdata",
  (event) => {
    for (const input of inputsOf(event.target).filter(({ value, disabled }) => value && !disabled))
      /** @type {FormDataEvent} */ (event).formData.set(input.name, `${input.value.slice(0, 16)}:00${offsetFor(input, input.value)}`);
  },
  true,
);
