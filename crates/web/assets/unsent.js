// What is typed into a conversation while the browser app's node starts. It stays in the browser's storage until the node has it.
import { root, say, why } from "./app.js";
import { send } from "./forms.js";

const PREFIX = `unsent:${root}:`;
const RETRY_MS = 3000;

/** @typedef {{text: string, reply_to: string, album: string}} Fields */
/**
 * @typedef {object} Unsent
 * @property {string} draft
 * @property {Fields[]} queued
 * @property {string[]} returned The texts that the node has refused, or may not have got. They go back into the composer.
 */

/** @param {string} url The conversation's. @returns {Unsent} */
export const unsent = (url) => ({ draft: "", queued: [], returned: [], ...JSON.parse(localStorage.getItem(PREFIX + url) ?? "{}") });

/** @param {string} url @param {Partial<Unsent>} changes */
export function keep(url, changes) {
  const next = { ...unsent(url), ...changes };
  if (next.draft || next.queued.length || next.returned.length) localStorage.setItem(PREFIX + url, JSON.stringify(next));
  else localStorage.removeItem(PREFIX + url);
}

/** A conversation that has queued texts. */
const nextUrl = () =>
  Object.keys(localStorage)
    .filter((key) => key.startsWith(PREFIX))
    .map((key) => key.slice(PREFIX.length))
    .find((url) => unsent(url).queued.length);

/** The draft that the node has, which a stored page lacks. A prefetch marks nothing as read. @param {string} url */
export async function nodeDraft(url) {
  const response = await fetch(url, { headers: { "X-Visit": "prefetch" } });
  return new DOMParser().parseFromString(await response.text(), "text/html").querySelector("textarea")?.value ?? "";
}

/** A reload in the middle of this neither loses the text nor sends it twice. @param {string} url */
async function sendFirst(url) {
  // Sending clears the node's draft.
  const draft = await nodeDraft(url);
  const [fields, ...queued] = unsent(url).queued;
  const returned = [...unsent(url).returned, draft].filter(Boolean);
  keep(url, { queued, returned: [...returned, fields.text] });
  try {
    const response = await send(document.createElement("form"), new URLSearchParams(fields), { url });
    if (!response.ok) throw new Error(await response.text());
    keep(url, { returned });
  } catch (error) {
    say(why(error));
  }
}

/** Whether texts go into the storage, and not to the node. */
export let isStarting = Boolean(document.querySelector("main[data-stored]") ?? nextUrl());

async function sendAll() {
  while (isStarting) {
    try {
      await fetch("/alerts/count");
      for (let url; (url = nextUrl());) await sendFirst(url);
      isStarting = false;
    } catch {
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/** Resolves when the node has answered, and nothing is queued. */
export const started = isStarting ? sendAll() : Promise.resolve();
