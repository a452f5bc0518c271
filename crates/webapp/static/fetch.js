// The node's HTTP requests (see `src/fetch.rs`).
import { decoder, encoder } from "./memory.js";

const TIMEOUT_MS = 15_000;

/**
 * Makes a request without cookies or a referrer, and returns its head as a line of JSON, followed by the body.
 * @param {Uint8Array} json
 */
export async function request(json) {
  const { url, accept, body, limit } = JSON.parse(decoder.decode(json));
  const response = await fetch(url, {
    method: body ? "POST" : "GET",
    headers: body ? { accept, "Content-Type": "application/json" } : { accept },
    body,
    credentials: "omit",
    referrerPolicy: "no-referrer",
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch((error) => {
    // Browsers do not tell a page which of the two it was.
    throw new Error(error.name === "TypeError" ? "it is unreachable, or refuses requests from browsers" : "it did not answer in time");
  });
  const parts = [encoder.encode(`${JSON.stringify({ status: response.status, url: response.url })}\n`)];
  const reader = response.body?.getReader();
  for (let size = 0, part; (part = (await reader?.read())?.value); parts.push(part)) {
    if ((size += part.length) <= limit) continue;
    reader?.cancel();
    throw new Error(`its answer has more than ${limit} bytes`);
  }
  return new Uint8Array(await new Blob(parts).arrayBuffer());
}
