// Turns a short link into its long form, which the link's mirror keeps encrypted (spec 16.11).
import { fromBase32, fromBase64Url, inviter, ticket } from "./invitation.js";
import { FOLDER } from "./screen.js";

const SECRET_BYTES = 16;
const NONCE_BYTES = 12;
const TIMEOUT_MS = 15_000;
const HOST = /^[\w.-]+(:\d+)?$/;
const SHORT = /^ourspace:(https?:\/\/[\w.:-]+)\/join#(.*)$/;
/** The message key for each reason why a link admits nobody. */
const DENIALS = new Map([
  ["revoked", "revoked"],
  ["expired", "expired"],
  ["used_up", "usedUp"],
  ["group_full", "groupFull"],
]);

/** The mirror that has sent the browser here, if any. */
const sender = new URLSearchParams(location.search).get("mirror")?.match(HOST)?.[0];

/** Gives a short link in the address bar the form that the app's pages open. */
export function normalize() {
  const fragment = location.hash.slice(1);
  if (/^https?:/.test(fragment)) history.replaceState(null, "", `${FOLDER}#ourspace:${fragment}`);
  else if (sender && location.search && !fragment.startsWith("ourspace"))
    history.replaceState(null, "", `${FOLDER}#ourspace:https://${sender}/join#${fragment}`);
}

/** @param {Uint8Array<ArrayBuffer>} bytes */
const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

/** @param {string} purpose @param {Uint8Array} secret */
const derive = (purpose, secret) => sha256(Uint8Array.of(...new TextEncoder().encode(`ourspace/invite/${purpose}\n`), ...secret));

/** Asks a mirror about a link. @param {string} origin @param {Uint8Array} secret @returns {Promise<{link?: string, problem?: string}>} */
async function fetchLink(origin, secret) {
  const id = await sha256((await derive("guest", secret)).slice(0, SECRET_BYTES));
  const url = `${origin}/join/${Array.from(id, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
  const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS), cache: "no-store" }).catch(() => undefined);
  if (!response) return { problem: "unreachable" };
  try {
    const { denial, sealed } = await response.json();
    if (denial) return { problem: DENIALS.get(denial) ?? "unknownLink" };
    const bytes = fromBase64Url(sealed);
    const key = await crypto.subtle.importKey("raw", await derive("open", secret), "AES-GCM", false, ["decrypt"]);
    const link = await crypto.subtle.decrypt({ name: "AES-GCM", iv: bytes.slice(0, NONCE_BYTES) }, key, bytes.slice(NONCE_BYTES));
    return { link: new TextDecoder().decode(link) };
  } catch {
    return { problem: "unknownLink" };
  }
}

/** Puts the long form of the address bar's link in its place. Returns the key of a message if there is none. */
export async function expand() {
  const fragment = location.hash.slice(1);
  const [, origin, digits] = fragment.match(SHORT) ?? [];
  let result;
  if (origin) {
    // Pages that let long words wrap put invisible characters into it.
    const secret = digits.replace(/%[\da-f]{2}/gi, "").match(/^[a-z2-7]{26}/i)?.[0];
    result = secret ? await fetchLink(origin, fromBase32(secret)) : { problem: "incomplete" };
  } else if (sender && inviter(fragment) && !fragment.includes("~")) {
    // A link from a Follow page has no guest code, but its ticket leads to the form that has one.
    result = await fetchLink(`https://${sender}`, (await derive("short", ticket(fragment))).slice(0, SECRET_BYTES));
    if (result.problem === "unknownLink") return undefined;
  }
  if (result?.link && /^ourspace(-operator)?:/.test(result.link)) history.replaceState(null, "", `${FOLDER}#${result.link}`);
  return result?.problem;
}
