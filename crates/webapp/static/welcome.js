// A newcomer's first screens, which show while the node is downloaded. They submit the app's own forms.
import { PAGES, find, show } from "./screen.js";
import { text } from "./strings.js";

const IN_APP = /; wv\)|FBAN|FBAV|Instagram|Line\/|MicroMessenger|Snapchat|musical_ly|LinkedInApp|GSA\//;
const TICKET_BYTES = 24;
const GROUP_ID_BYTES = 32;
const CHECKSUM_BYTES = 4;
const MINUTE_MS = 60_000;
/** Peers refuse what is dated further ahead. */
const CLOCK_SKEW_MS = 5 * MINUTE_MS;
const CLOCK_TIMEOUT_MS = 1500;

/** Warns before an account is created in storage that will not last. */
export async function checkBrowser() {
  if (IN_APP.test(navigator.userAgent)) await show(text("inApp"), ["stay"]);
  else if ("standalone" in navigator && !navigator.standalone && navigator.maxTouchPoints) {
    // Without a start URL, the Home Screen keeps this one, and so the invitation.
    find("[rel=manifest]").setAttribute("href", "manifest-invited.json");
    await show(text("homeScreen"), ["stay"]);
  }
}

/** Compares the clock with the host's, because an account that is created with a wrong date cannot publish. */
export async function checkClock() {
  for (;;) {
    const response = await fetch(`SHA256SUMS?${crypto.randomUUID()}`, {
      method: "HEAD",
      signal: AbortSignal.timeout(CLOCK_TIMEOUT_MS),
    }).catch(() => undefined);
    const time = Date.parse(response?.headers.get("Date") ?? "");
    if (Number.isNaN(time) || Math.abs(time - Date.now()) < CLOCK_SKEW_MS) return;
    if ((await show(text("clock", new Date(time).toLocaleString()), ["retry", "stay"])) === "stay") return;
  }
}

/** The invitation's ticket, its sender's name, any group, and a checksum. @param {string} link */
function decode(link) {
  try {
    const token = link.match(/\?invite=([\w-]+)/)?.[1] ?? "";
    return Uint8Array.from(atob(token.replaceAll("-", "+").replaceAll("_", "/")), (character) => character.charCodeAt(0));
  } catch {
    return new Uint8Array();
  }
}

/** The sender's name, which nothing proves; `undefined` if the link is no invitation. @param {string} link */
export function inviter(link) {
  const bytes = decode(link).subarray(TICKET_BYTES);
  return bytes.length ? new TextDecoder().decode(bytes.subarray(1, 1 + bytes[0])) || link.slice(9, 19) : undefined;
}

/** @param {string} link An invitation. */
export const hasExpired = (link) => new DataView(decode(link).buffer).getUint32(0) * MINUTE_MS < Date.now();

/** Empty unless it invites to a group. @param {string} link An invitation. */
function groupName(link) {
  const bytes = decode(link).subarray(TICKET_BYTES, -CHECKSUM_BYTES);
  return new TextDecoder().decode(bytes.subarray(1 + bytes[0] + GROUP_ID_BYTES));
}

/** Returns nothing if the user has an account elsewhere. @param {string} link @returns {Promise<string | undefined>} */
export function askName(link) {
  const form = /** @type {HTMLFormElement} */ (find("form"));
  const group = groupName(link);
  show(group ? `${text("group", group)} ${text("about")}` : text("about"));
  form.hidden = false;
  return new Promise((resolve) => {
    form.onsubmit = (event) => {
      event.preventDefault();
      resolve(event.submitter?.hasAttribute("name") ? undefined : String(new FormData(form).get("name")));
    };
  });
}

/** @param {Response} response */
const parse = async (response) => new DOMParser().parseFromString(await response.text(), "text/html");

/** Creates the account, unless there is one, and accepts the invitation. Returns the page to show. @param {string} link @param {string} name */
export async function join(link, name) {
  const form = (await parse(await fetch(`${PAGES}/new`))).querySelector("form[action$='/words']");
  if (form instanceof HTMLFormElement) {
    const body = new FormData(form);
    body.set("name", name);
    body.delete("file");
    const created = await fetch(`${PAGES}/words`, { method: "POST", body });
    if (!created.ok) throw new Error((await parse(created)).querySelector("[role=alert]")?.textContent ?? "");
  }
  for (;;) {
    const accepted = await fetch(`${PAGES}/invitation`, {
      method: "POST",
      headers: { "X-Part": "1" },
      body: new URLSearchParams({ link }),
    });
    if (accepted.ok) return accepted.url.match(/\/messages\/\w+$/)?.[0] ?? "/";
    if ((await show(await accepted.text(), ["retry", "skip"])) === "skip") return "/";
    show(text("joining"));
  }
}
