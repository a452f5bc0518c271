// Keeps the call socket open, also in a background tab, and loads the call panel when it is needed.
import { allowAtFirstTap } from "./ring-tone.js";

const RETRY_MS = 3000;
const CLOSED_FOR_GOOD = 1000;

/** @type {WebSocket} */
let socket;
/** Settles once the socket is open, or has failed to open. @type {Promise<unknown>} */
let attempt;
/** @type {Promise<typeof import("./call.js")> | undefined} */
let panel;

async function load() {
  const call = await (panel ??= import("./call.js"));
  call.useSocket(socket);
  return call;
}

function connect() {
  socket = new WebSocket(`${location.origin.replace("http", "ws")}/api/v1/call/socket`);
  socket.binaryType = "arraybuffer";
  attempt = new Promise((resolve) => (socket.onopen = socket.onerror = resolve));
  socket.onmessage = ({ data }) => {
    const update = typeof data === "string" ? JSON.parse(data) : data;
    if (panel || update.call?.state === "ringing") load().then((call) => call.receive(update));
  };
  socket.onclose = ({ code }) => {
    panel?.then((call) => call.disconnected());
    if (code !== CLOSED_FOR_GOOD) setTimeout(connect, RETRY_MS);
  };
}
connect();
// An open socket would keep the page out of the back-forward cache. The retry reopens it.
addEventListener("pagehide", () => socket.close(4000));

allowAtFirstTap(document);
document.addEventListener("click", ({ target }) => {
  const { call: contact, name = "", video } = /** @type {HTMLElement} */ (target).dataset;
  if (contact) attempt.then(load).then((call) => call.place(contact, name, video !== undefined));
});
