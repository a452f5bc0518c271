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
const BEFORE_MENTION = String.raw`(?<=^|[^\p{L}\p{M}\p{N}/@._-]|[${UNSPACED}])`;
const MENTION = new RegExp(String.raw`${BEFORE_MENTION}[@＠]([\p{L}\p{M}\p{N}_-]{0,30})$`, "u");
const WORD = new RegExp(String.raw`^(?![${UNSPACED}])[\p{L}\p{M}\p{N}]`, "u");
/** Code and URLs, which have no mentions, or else an `@` that may start one. */
const CANDIDATE = new RegExp(String.raw`(\x60+)[^\x60]+\1|https?://[!-~]+|${BEFORE_MENTION}@`, "gu");
/** What makes a name part of a handle or a domain. */
const HANDLE = /^[_@.][a-z\d]/i;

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

/**
 * Replaces the mentions that were chosen by their addresses.
 * @param {string} text
 * @param {Map<string, string>} people `@ADDRESS` by `@Name`.
 */
export function withAddresses(text, people) {
  const longest = [...people].sort(([one], [other]) => other.length - one.length);
  let [result, done] = ["", 0];
  for (const { 0: match, index } of text.matchAll(CANDIDATE)) {
    const isWhole = (/** @type {string} */ rest) => !continuesWord(rest) && !HANDLE.test(rest);
    const found = longest.find(([name]) => text.startsWith(name, index) && isWhole(text.slice(index + name.length)));
    if (match !== "@" || index < done || !found) continue;
    result += text.slice(done, index) + found[1];
    done = index + found[0].length;
  }
  return result + text.slice(done);
}
