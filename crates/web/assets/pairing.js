// Replaces the pairing codes with a confirmation once a browser has used one.
const logins = () => [...document.querySelectorAll("[data-paired]")].map((button) => button.getAttribute("value"));
const before = logins();

document.addEventListener("came", () => {
  if (logins().every((id) => before.includes(id))) return;
  for (const code of document.querySelectorAll(".pairing")) code.remove();
  document.querySelector("#paired")?.removeAttribute("hidden");
});

export {};
