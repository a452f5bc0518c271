// The emoji picker. It is loaded when it is first opened.
const RECENT = "emoji";
const MAX_RECENT = 16;
const COLUMNS = 8;

/** Each emoji with its name and its shortcode. */
const all = (await (await fetch("/emoji")).text())
  .trim()
  .split("\n")
  .map((line) => line.split("\t"));

/**
 * @param {HTMLElement} opener
 * @param {HTMLTextAreaElement} text Receives the emoji at its caret.
 */
export function pick(opener, text) {
  choose(opener, (emoji) => {
    text.setRangeText(emoji, text.selectionStart, text.selectionEnd, "end");
    text.focus();
    text.dispatchEvent(new Event("input", { bubbles: true }));
  });
}

/**
 * @param {HTMLElement} opener
 * @param {(emoji: string) => void} onChosen
 */
export function choose(opener, onChosen) {
  const dialog = Object.assign(document.createElement("dialog"), { className: "emoji", ariaLabel: opener.ariaLabel });
  const search = Object.assign(document.createElement("input"), { placeholder: opener.dataset.emoji, ariaLabel: opener.dataset.emoji });
  const grid = document.createElement("div");
  /** @type {string[]} */
  const recent = JSON.parse(localStorage.getItem(RECENT) ?? "[]");
  const sorted = [...new Set([...recent.flatMap((emoji) => all.filter(([one]) => one === emoji)), ...all])];
  /** @param {string} emoji */
  const select = (emoji) => {
    dialog.close();
    localStorage.setItem(RECENT, JSON.stringify([...new Set([emoji, ...recent])].slice(0, MAX_RECENT)));
    onChosen(emoji);
  };
  const show = () => {
    const found = sorted.filter((terms) => terms.join().toLowerCase().includes(search.value.trim().toLowerCase()));
    grid.replaceChildren(
      ...found.map(([emoji, name]) =>
        Object.assign(document.createElement("button"), { textContent: emoji, title: name, onclick: () => select(emoji) }),
      ),
    );
  };
  search.addEventListener("input", show);
  dialog.addEventListener("keydown", (event) => {
    const buttons = [...grid.querySelectorAll("button")];
    const at = buttons.findIndex((button) => button === event.target);
    const ahead = document.dir === "rtl" ? -1 : 1;
    const step = { ArrowDown: at < 0 ? 1 : COLUMNS, ArrowUp: -COLUMNS, ArrowLeft: -ahead, ArrowRight: ahead }[event.key];
    event.stopPropagation();
    if (event.key === "Enter" && at < 0) buttons[0]?.click();
    else if (step && (at >= 0 || event.key === "ArrowDown")) (buttons[at + step] ?? search).focus();
    else return;
    event.preventDefault();
  });
  dialog.addEventListener("click", ({ target }) => target === dialog && dialog.close());
  dialog.addEventListener("close", () => dialog.remove());
  show();
  dialog.append(search, grid);
  document.body.append(dialog);
  dialog.showModal();
}
