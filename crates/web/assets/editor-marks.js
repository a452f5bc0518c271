// The bold and italic marks that the editor puts around the caret. Markdown shows a pair that is empty, or has spaces just
// inside, as asterisks, so each pair is tidied when the user leaves it.

/**
 * The open pairs, outermost first. `tail` is the length of the text after a pair, which typing inside it does not change.
 * @type {{field: HTMLTextAreaElement, mark: string, start: number, tail: number}[]}
 */
const pairs = [];

/** Records a new pair, whose second mark is right after the caret. @param {HTMLTextAreaElement} field @param {string} mark @param {number} start */
export function openPair(field, mark, start) {
  pairs.push({ field, mark, start, tail: field.value.length - field.selectionEnd - mark.length });
}

/** Tidies the innermost pair. A caret at its end moves behind it. */
function closePair() {
  const [{ field, mark, start, tail }] = pairs.splice(-1);
  const end = field.value.length - tail;
  const pair = field.value.slice(start, end);
  if (pair.length < 2 * mark.length || !pair.startsWith(mark) || !pair.endsWith(mark)) return;
  const tidy = pair.slice(mark.length, -mark.length).replace(/\S(.*\S)?/g, (line) => mark + line + mark);
  const isAtEnd = field.selectionStart === end - mark.length;
  if (tidy !== pair) field.setRangeText(tidy, start, end);
  if (isAtEnd) field.setSelectionRange(start + tidy.length, start + tidy.length);
  if (tidy !== pair) field.dispatchEvent(new Event("input", { bubbles: true }));
}

/** Closes the pair of a mark and those inside it, or else all. Returns whether there was one. @param {string} [mark] */
export function closePairs(mark) {
  const outermost = pairs.findIndex((pair) => pair.mark === (mark ?? pair.mark));
  while (outermost >= 0 && pairs.length > outermost) closePair();
  return outermost >= 0;
}

/** Closes the pairs that the caret has left. */
export function closeLeftPairs() {
  const hasCaret = (/** @type {typeof pairs[0]} */ { field, start, tail }) =>
    field === document.activeElement && start < field.selectionStart && field.selectionEnd < field.value.length - tail;
  while (pairs.length && !hasCaret(pairs[pairs.length - 1])) closePair();
}
