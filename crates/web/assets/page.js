// The lifetime of a page. `navigation.js` shows many pages in one document, and a module runs only once,
// so scripts set up each page here.

/** @typedef {(element: any, signal: AbortSignal) => void} Mount The signal is aborted when the page is left. */

/** @type {[string, Mount][]} */
const mounts = [];
/** @type {Set<() => boolean | Promise<boolean>>} */
const guards = new Set();
let page = new AbortController();

/** One script's failure must not keep the others from running. @param {string} selector @param {Mount} mount */
function run(selector, mount) {
  const element = document.querySelector(selector);
  try {
    if (element) mount(element, page.signal);
  } catch (error) {
    reportError(error);
  }
}

/** Calls `mount` on this page and on each later one, if it has such an element. @param {string} selector @param {Mount} mount */
export function onPage(selector, mount) {
  mounts.push([selector, mount]);
  run(selector, mount);
}

/** Aborted when the current page is left. */
export const pageSignal = () => page.signal;

/**
 * Runs `guard` before this page is swapped out. If it returns false, the browser navigates instead, which fires `beforeunload`.
 * @param {() => boolean | Promise<boolean>} guard @param {AbortSignal} signal
 */
export function beforeLeave(guard, signal) {
  guards.add(guard);
  signal.addEventListener("abort", () => guards.delete(guard));
}

export const mayLeave = async () => (await Promise.all([...guards].map((guard) => guard()))).every(Boolean);

/** Ends the current page, and starts the one that `replace` puts into the document. @param {() => void} replace */
export function turnPage(replace) {
  page.abort();
  page = new AbortController();
  replace();
  for (const [selector, mount] of mounts) run(selector, mount);
}
