// Shows a like, a repost or an answer in the frame of the tap, until the node's own version replaces it.

/** @param {Element} button @param {boolean} isPressed */
function press(button, isPressed) {
  const icon = button.querySelector("use");
  const count = button.querySelector("svg + span") ?? (icon && button.appendChild(document.createElement("span")));
  button.ariaPressed = String(isPressed);
  icon?.setAttribute("href", icon.getAttribute("href")?.replace(/#liked?$/, isPressed ? "#liked" : "#like") ?? "");
  if (count) count.textContent = String(Number(count.textContent) + (isPressed ? 1 : -1) || "");
}

/**
 * Toggles a form's only button, or chooses one of several. Returns a function that takes that back.
 * @param {HTMLFormElement} form @param {HTMLElement | null} submitter
 */
export function anticipate(form, submitter) {
  const buttons = [...form.querySelectorAll("[aria-pressed]")];
  const changed = buttons.filter((button) => buttons.length === 1 || (button.ariaPressed === "true") !== (button === submitter));
  const toggle = () => changed.forEach((button) => press(button, button.ariaPressed !== "true"));
  toggle();
  return toggle;
}
