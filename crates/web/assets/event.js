// An event's form: its times are in the browser's time zone, which the node may not know.
export {};

const form = /** @type {HTMLFormElement} */ (document.querySelector("#event"));

/** @param {string} name */
const input = (name) => /** @type {HTMLInputElement} */ (form.elements.namedItem(name));
/** @param {number} number */
const twoDigits = (number) => String(number).padStart(2, "0");
/** The date and the time of day, as their inputs have them. @param {Date} at */
const local = (at) => [
  `${at.getFullYear()}-${twoDigits(at.getMonth() + 1)}-${twoDigits(at.getDate())}`,
  `${twoDigits(at.getHours())}:${twoDigits(at.getMinutes())}`,
];

/** Sets the offset from UTC of the start or the end, and refuses a time that the clocks skip. @param {string} name */
function update(name) {
  const time = input(`${name}-time`);
  const at = new Date(`${input(`${name}-date`).value || input("start-date").value}T${time.value}`);
  const isValid = !Number.isNaN(at.getTime());
  const minutes = Math.abs(at.getTimezoneOffset());
  const offset = `${at.getTimezoneOffset() > 0 ? "-" : "+"}${twoDigits(Math.floor(minutes / 60))}:${twoDigits(minutes % 60)}`;
  input(`${name}-offset`).value = isValid ? offset : "";
  time.setCustomValidity(isValid && local(at)[1] !== time.value ? (form.dataset.skipped ?? "") : "");
}

for (const { name, dataset } of form.querySelectorAll("fieldset")) {
  if (dataset.stored?.includes("T")) [input(`${name}-date`).value, input(`${name}-time`).value] = local(new Date(dataset.stored));
}
// An end on the start's day follows the start to another day.
if (input("end-time").value && input("end-date").value === input("start-date").value) input("end-date").value = "";

const updateAll = () => ["start", "end"].forEach(update);
form.addEventListener("input", updateAll);
updateAll();
