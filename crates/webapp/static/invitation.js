// Reads an invitation before the node is there to check it.

const TICKET_BYTES = 24;
const GROUP_ID_BYTES = 32;
/** The kinds of community, by the byte before the name. @type {Map<number, "community" | "privateCommunity">} */
const COMMUNITIES = new Map([
  [0xff, "community"],
  [0xfe, "privateCommunity"],
]);
const CHECKSUM_BYTES = 4;
const MINUTE_MS = 60_000;
const BASE32 = "abcdefghijklmnopqrstuvwxyz234567";

/** @param {string} digits */
export function fromBase32(digits) {
  const bits = digits.toLowerCase().replace(/./g, (digit) => BASE32.indexOf(digit).toString(2).padStart(5, "0"));
  return Uint8Array.from(bits.match(/.{8}/g) ?? [], (byte) => parseInt(byte, 2));
}

/** @param {string} text */
export const fromBase64Url = (text) =>
  Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (character) => character.charCodeAt(0));

/** The invitation's ticket, its sender's name, any group, and a checksum. @param {string} link */
function decode(link) {
  try {
    return fromBase64Url(link.match(/\?invite=([\w-]+)/)?.[1] ?? "");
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

/** The kind and the name of what it invites to. The name is empty if it makes friends. @param {string} link An invitation. */
export function group(link) {
  const bytes = decode(link).subarray(TICKET_BYTES, -CHECKSUM_BYTES);
  const name = bytes.subarray(1 + bytes[0] + GROUP_ID_BYTES);
  const kind = COMMUNITIES.get(name[0]);
  return { kind: kind ?? /** @type {const} */ ("group"), name: new TextDecoder().decode(name.subarray(kind ? 1 : 0)) };
}

/** The guest code's secret, its mirror's addresses, and a checksum. @param {string} link */
const guestCode = (link) => fromBase32(link.match(/~ourspace-mirror:(\w+)/)?.[1] ?? "");

/** The invitation's ticket. @param {string} link */
export const ticket = (link) => decode(link).subarray(0, TICKET_BYTES);

/** The host of the guest code's mirror. @param {string} link */
export function mirrorHost(link) {
  const addresses = new TextDecoder().decode(guestCode(link));
  const [, host, port] = addresses.match(/\/dns[46]?\/([\w.-]+)\/tcp\/(\d+)\/tls\/ws/) ?? [];
  return host && (port === "443" ? host : `${host}:${port}`);
}

/** Whether the end of the link is missing. @param {string} link An invitation with a guest code. */
export async function isCut(link) {
  const bytes = guestCode(link);
  const hash = await crypto.subtle.digest("SHA-256", bytes.slice(0, -CHECKSUM_BYTES));
  return String(new Uint8Array(hash, 0, CHECKSUM_BYTES)) !== String(bytes.slice(-CHECKSUM_BYTES));
}

/** The URL of the sender's avatar on the mirror of the guest code. Nothing proves it either. @param {string} link */
export async function avatar(link) {
  const host = mirrorHost(link);
  if (!host) return undefined;
  const feed = `https://${host}/feeds/${link.match(/0x\w{40}/)}/`;
  const profile = await (await fetch(`${feed}profile.json`)).json();
  return profile.avatar && feed + profile.avatar.url;
}
