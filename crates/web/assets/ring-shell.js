// The browser app's counterpart of `ring.js`. It runs in the shell, because leaving a page in the frame must not end a call.
import { allowAtFirstTap } from "./ring-tone.js";

const BASE = new URL("../../messages/call/", import.meta.url);

/** The call in progress, which a reload ends before the node can. The next start reports it. */
const OPEN_CALL = `call:${BASE.pathname}`;

/** @type {Promise<typeof import("./call.js")> | undefined} */
let panel;

/** @type {WeakSet<Document>} */
const attached = new WeakSet();

/** Stands in for the call socket. @type {import("./call.js").Socket} */
const socket = {
  readyState: WebSocket.OPEN,
  bufferedAmount: 0,
  async send(body) {
    const call = await load();
    try {
      const reply = await (await fetch(new URL("action", BASE), { method: "POST", headers: { "X-Part": "1" }, body })).json();
      if (reply) call.receive(reply);
    } catch {
      call.disconnected();
    }
  },
};

async function load() {
  const call = await (panel ??= import("./call.js"));
  call.useSocket(socket);
  return call;
}

/** @param {import("./call.js").Update} update */
function rememberCall({ call, webrtc }) {
  const lost = localStorage.getItem(OPEN_CALL);
  localStorage.removeItem(OPEN_CALL);
  if (!call && lost) socket.send(JSON.stringify({ action: "hang_up", lost: JSON.parse(lost) }));
  if (!webrtc || (call?.state !== "calling" && call?.state !== "active")) return;
  const open = { contact: call.contact, id: webrtc.id, caller: webrtc.caller, answered: call.state === "active" };
  localStorage.setItem(OPEN_CALL, JSON.stringify(open));
}

new EventSource(new URL("states", BASE)).onmessage = ({ data }) => {
  const update = JSON.parse(data);
  rememberCall(update);
  // Without its frame, this tab has given way to another.
  if (!document.querySelector("iframe")) panel?.then((call) => call.disconnected());
  else if (panel || update.call?.state === "ringing") load().then((call) => call.receive(update));
};

/** Makes the call buttons of a page work. @param {Document} page */
export function attach(page) {
  if (attached.has(page)) return;
  attached.add(page);
  allowAtFirstTap(page);
  page.addEventListener("click", ({ target }) => {
    const { call: contact, name = "", video } = /** @type {HTMLElement} */ (target).dataset;
    if (contact) load().then((call) => call.place(contact, name, video !== undefined));
  });
}
