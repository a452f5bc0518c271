// A newcomer's first screens, which show while the node is downloaded. They submit the app's own forms.
import { PAGES, find, show } from "./screen.js";
import { text } from "./strings.js";

const IN_APP = /; wv\)|FBAN|FBAV|Instagram|Line\/|MicroMessenger|Snapchat|musical_ly|LinkedInApp|GSA\//;
const TICKET_BYTES = 24;

/** Warns before an account is created in storage that will not last. */
export async function checkBrowser() {
  if (IN_APP.test(navigator.userAgent)) await show(text("inApp"), ["stay"]);
  else if ("standalone" in navigator && !navigator.standalone && navigator.maxTouchPoints) {
    // Without a start URL, the Home Screen keeps this one, and so the invitation.
    find("[rel=manifest]").setAttribute("href", "manifest-invited.json");
    await show(text("homeScreen"), ["stay"]);
  }
}

/** The sender's name, which nothing proves; `undefined` if the link is no invitation. @param {string} link */
export function inviter(link) {
  try {
    const token = link.match(/\?invite=([\w-]+)/)?.[1] ?? "";
    const bytes = Uint8Array.from(atob(token.replaceAll("-", "+").replaceAll("_", "/")), (character) => character.charCodeAt(0)).subarray(TICKET_BYTES);
    return bytes.length ? new TextDecoder().decode(bytes.subarray(1, 1 + bytes[0])) || link.slice(9, 19) : undefined;
  } catch {
    return undefined;
  }
}

/** Returns nothing if the user has an account elsewhere. @returns {Promise<string | undefined>} */
export function askName() {
  const form = /** @type {HTMLFormElement} */ (find("form"));
  show(text("about"));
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
    const accepted = await fetch(`${PAGES}/invitation`, { method: "POST", headers: { "X-Part": "1" }, body: new URLSearchParams({ link }) });
    if (accepted.ok) return accepted.url.match(/\/messages\/\w+$/)?.[0] ?? "/";
    if ((await show(await accepted.text(), ["retry", "skip"])) === "skip") return "/";
    show(text("joining"));
  }
}
