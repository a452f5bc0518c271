// What all text fields share: input methods, pasting and mentions.

// A key that an input method uses is no command. Safari reports the Enter that confirms a word after the
// composition has ended, and marks it only by its key code.
addEventListener("keydown", (event) => (event.isComposing || event.keyCode === 229) && event.stopImmediatePropagation(), { capture: true });

/**
 * The files of a paste. There are none if it is text, to which office programs add a picture of that text.
 * @param {ClipboardEvent} event
 */
export function pastedFiles({ clipboardData: data }) {
  const files = [...(data?.files ?? [])];
  const [plain, html] = ["text/plain", "text/html"].map((type) => data?.getData(type).trim() ?? "");
  if (!files.length || !plain) return files;
  // A copied image may come with its URL, and a copied file with its name.
  const isText = html
    ? new DOMParser().parseFromString(html, "text/html").body.textContent?.trim()
    : !/^[a-z]+:\S+$/.test(plain) && !plain.includes(files[0].name.replace(/\.\w+$/, ""));
  return isText ? [] : files;
}

const UNSPACED = String.raw`\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{sc=Hangul}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}`;
const MENTION = new RegExp(String.raw`(?<=^|[^\p{L}\p{M}\p{N}/@._-]|[${UNSPACED}])[@＠]([\p{L}\p{M}\p{N}_-]{0,30})$`, "u");
const WORD = new RegExp(String.raw`^(?![${UNSPACED}])[\p{L}\p{M}\p{N}]`, "u");

/**
 * What has been typed of a name after an `@`, if the caret is at the end of one.
 * @param {HTMLTextAreaElement} field
 */
export const typedMention = (field) => field.value.slice(0, field.selectionStart).match(MENTION)?.[1];

/**
 * Whether a text after a name makes that part of a longer word.
 * @param {string} text
 */
export const continuesWord = (text) => WORD.test(text);
