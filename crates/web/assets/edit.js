// What was changed in a form and not saved yet is there when one comes back.
import { onPage } from "./page.js";

onPage("form[data-kept]", (form) => {
  const fields = [...form.querySelectorAll("input, textarea")];
  const key = "edit:" + location.pathname;
  const values = (value) => JSON.stringify(fields.map(value));
  const before = values((field) => field.defaultValue);
  const saved = JSON.parse(localStorage.getItem(key) ?? "{}");
  const [typed, old] = [saved.now, saved.before].map((values) => JSON.parse(values ?? "[]"));
  const at = fields.findIndex((field) => field.name === "text");
  if (saved.before === before) typed.forEach((value, at) => (fields[at].value = value));
  // The post was changed elsewhere since: what was typed stands below that.
  else if (typed[at] && typed[at] !== old[at] && typed[at] !== fields[at].value) fields[at].value += "\n\n" + typed[at];
  form.addEventListener("input", () =>
    localStorage.setItem(key, JSON.stringify({ before, now: values((field) => field.value) })),
  );
});
