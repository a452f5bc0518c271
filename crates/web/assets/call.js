// The call panel: it shows the node's state of the call, and sends the user's actions (spec 12.8).
import { Media } from "./call-media.js";
import { Connection } from "./call-webrtc.js";
import { ring } from "./ring-tone.js";

/**
 * @typedef {object} Call
 * @property {number} id
 * @property {string} contact
 * @property {string} display_name
 * @property {"calling" | "ringing" | "active" | "ended"} state
 * @property {{audio: boolean, video: boolean}} remote
 * @property {{size: number, fps: number}} quality
 * @property {string | null} outcome
 */
/** @typedef {import("./call-webrtc.js").Session} Session */
/** @typedef {{webrtc: boolean, ice_servers: RTCIceServer[], not_connected?: boolean}} Plan */
/** @typedef {{call?: Call | null, own?: boolean, webrtc?: Session, plan?: Plan, error?: string}} Update */
/** @typedef {{readyState: number, bufferedAmount: number, send(data: any): void}} Socket */

const BEST_SIZE = 640;
/** @type {Plan} */
const TOX = { webrtc: false, ice_servers: [] };

document.body.insertAdjacentHTML("beforeend", await (await fetch("/messages/call")).text());
const find = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const panel = find("#call");

/** The call that the panel shows. @type {Call | undefined} */
let call;
/** Its details, if it uses WebRTC. @type {Session | undefined} */
let session;
/** The open devices, from before the call starts to its end. @type {Media | Connection | undefined} */
let media;
/** The plan that is awaited before the devices are opened. @type {Promise<Plan> | undefined} */
let preparing;
/** The plan for the call that rings, which is fetched before it is answered. @type {Promise<Plan> | undefined} */
let ringingPlan;
/** @type {((plan: Plan) => void)[]} */
const awaitingPlans = [];
/** The message about a failed action, as a `data-when` name. */
let problem = "";
/** The name to show until the node reports the call. */
let callee = "";
/** When the media of the active call began to flow, or 0. */
let started = 0;
let isSmall = false;
/** @type {(() => void) | undefined} */
let stopRinging;
/** @type {Socket} */
let socket;

/**
 * Sets the socket that actions and media are sent to.
 * @param {Socket} current
 */
export function useSocket(current) {
  socket = current;
}

/** @param {object} action */
function send(action) {
  if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(action));
  else receive({ error: "offline" });
}

/** Asks the node how to call a contact. @param {string} contact @returns {Promise<Plan>} */
function plan(contact) {
  if (!globalThis.RTCPeerConnection) return Promise.resolve(TOX);
  return new Promise((resolve) => {
    awaitingPlans.push(resolve);
    send({ plan: contact });
  });
}

function render() {
  const state = call?.state ?? (media || preparing ? "preparing" : problem && "ended");
  const isActive = state === "active";
  if (state !== "calling" && !isActive) isSmall = false;
  const shown = [state, problem, call?.outcome, `their-${session?.reason}`, isSmall ? "small" : "large", isActive && started && "timed"];
  shown.push(media?.tracks.video ? "camera" : "camera-off", media?.tracks.audio ? "unmuted" : "muted");
  if (state === "ringing") shown.push(call?.remote.video ? "video-offer" : "voice-offer");
  if (isActive) shown.push(call?.remote.video && (session ? "webrtc-video" : "tox-video"), !call?.remote.audio && "remote-muted");
  if (isActive && media instanceof Connection) shown.push(media.state);
  if (isActive && media instanceof Media && media.tracks.video && media.quality.size < BEST_SIZE) shown.push("reduced");
  panel.hidden = !state;
  for (const element of /** @type {NodeListOf<HTMLElement>} */ (panel.querySelectorAll("[data-when]")))
    element.hidden = !element.dataset.when?.split(" ").some((name) => shown.includes(name));
  find("#call-name").textContent = call ? call.display_name || call.contact.slice(0, 10) : callee;
  panel.classList.toggle("compact", isSmall);
  const prefix = `${find("#call-ringing").textContent} · `;
  document.title = (state === "ringing" ? prefix : "") + document.title.replace(prefix, "");
  if (state === "ringing" || state === "calling") stopRinging ??= ring();
  else stopRinging = void stopRinging?.();
}

/**
 * Shows a system notification while the page is in the background. Phones get theirs from the mirror.
 * @param {string} selector the element with its text
 */
function notify(selector) {
  if (document.hasFocus() || globalThis.Notification?.permission !== "granted" || /Android|Mobile/.test(navigator.userAgent)) return;
  const body = find("#call-name").textContent ?? "";
  new Notification(find(selector).textContent ?? "", { body, tag: "call" }).onclick = () => focus();
}

function closeMedia() {
  media = preparing = void media?.close();
}

/** @param {RTCIceServer[]} servers */
function connect(servers) {
  /** @type {Connection} */
  const connection = new Connection(panel, servers, {
    servers: async () => (await plan(call?.contact ?? "")).ice_servers,
    describe: (sdp) => media === connection && send({ action: "update", tracks: connection.tracks, sdp }),
    fail: () => fail(connection),
    render() {
      if (media === connection && connection.state === "connected" && !started) {
        started = Date.now();
        send({ action: "update", tracks: connection.tracks, connected: true });
      }
      render();
    },
  });
  return connection;
}

/** Ends a call whose connection has failed. @param {Connection} connection */
function fail(connection) {
  if (media !== connection) return;
  if (call?.state === "active") return send({ action: "hang_up", failed: true });
  problem = "blocked";
  closeMedia();
  render();
}

/**
 * Opens the microphone, and the camera if possible. Without the microphone there is no call.
 * @param {Promise<Plan>} planned
 * @param {boolean} video
 */
async function openMedia(planned, video) {
  [preparing, problem] = [planned, ""];
  render();
  const { webrtc, ice_servers: servers, not_connected: isAlone } = await planned;
  if (preparing !== planned) return undefined;
  if (isAlone && !call) {
    [preparing, problem] = [undefined, "not-connected"];
    return void render();
  }
  const sendFrame = (/** @type {ArrayBuffer} */ frame) => socket.send(frame);
  const opening = (media = webrtc ? connect(servers) : new Media(panel, sendFrame, () => socket.bufferedAmount));
  try {
    await opening.openMicrophone();
    if (video) await opening.setCamera(true).catch(() => (problem = "no-camera"));
  } catch (error) {
    if (media !== opening) return undefined;
    problem = /** @type {Error} */ (error).name === "TimeoutError" ? "no-speaker" : "no-microphone";
    closeMedia();
  }
  render();
  return media === opening ? opening : undefined;
}

/**
 * Calls a contact.
 * @param {string} contact
 * @param {string} name
 * @param {boolean} video
 */
export async function place(contact, name, video) {
  if (preparing || call?.state === "ringing") return;
  [call, session, callee] = [undefined, undefined, name];
  const opened = await openMedia(plan(contact), video);
  const sdp = opened instanceof Connection ? await opened.offer().catch(() => fail(opened)) : undefined;
  if (opened && media === opened) send({ action: "call", contact, tracks: opened.tracks, sdp });
}

/** The connection is made only now, so the caller learns no IP address before. @param {boolean} video */
async function answer(video) {
  const offered = session;
  if (preparing) return;
  if (offered && !globalThis.RTCPeerConnection) {
    problem = "no-webrtc";
    return render();
  }
  const opened = await openMedia((offered && ringingPlan) ?? Promise.resolve(TOX), video);
  const sdp = offered && opened instanceof Connection ? await opened.apply(offered).catch(() => fail(opened)) : undefined;
  if (opened && media === opened) send({ action: "answer", tracks: opened.tracks, sdp });
}

/** Brings the devices in line with the call. @param {Call | undefined} before */
function follow(before) {
  const video = Boolean(media?.tracks.video);
  const wasCalling = Boolean(media) && before?.state === "calling";
  if (call?.state !== before?.state && !media) problem = "";
  if (call?.outcome === "failed" && media instanceof Connection) problem = media.obstacle;
  if (!call || call.state === "ended" || (before && before.state !== "ended" && call.id !== before.id)) closeMedia();
  if (call?.state === "ringing" && call.id !== before?.id && session) {
    ringingPlan = plan(call.contact).then((plan) => ({ ...plan, webrtc: true }));
    if (session.crossed && wasCalling) answer(video);
  }
  if (call?.state !== "active") return;
  if (before?.state !== "active") started = session ? 0 : Date.now();
  const current = media;
  if (current instanceof Media) current.start(call.quality);
  else if (current && session)
    current.apply(session).then(
      (sdp) => sdp && media === current && send({ action: "update", tracks: current.tracks, sdp }),
      () => fail(current),
    );
}

/**
 * Handles a message from the socket.
 * @param {ArrayBuffer | Update} update
 */
export function receive(update) {
  if (update instanceof ArrayBuffer) return void (media instanceof Media && media.play(update));
  if (update.plan) return awaitingPlans.shift()?.(update.plan);
  // The node has started again.
  if (update.call === null) return endLocally();
  const before = call;
  if (update.error) {
    problem = update.error === "no_call" || call?.state === "ringing" ? problem : update.error;
    if (call?.state !== "active" && call?.state !== "calling") closeMedia();
    if (update.error === "offline") awaitingPlans.splice(0).forEach((resolve) => resolve(TOX));
  } else if (update.call && (update.own || update.call.state === "ringing" || update.call.id === before?.id)) {
    // Another tab may have answered.
    call = update.own || update.call.state !== "active" ? update.call : undefined;
    session = update.webrtc;
    follow(before);
  }
  render();
  if (call?.state === before?.state) return;
  if (call?.state === "ringing") notify("#call-ringing");
  if (call?.outcome === "missed") notify("#call-missed");
}

function endLocally() {
  if (call && call.state !== "ended") receive({ call: { ...call, state: "ended", outcome: "failed" } });
}

/** Ends the call after the socket has closed. */
export function disconnected() {
  endLocally();
  if (awaitingPlans.length) receive({ error: "offline" });
}

/** @param {(media: Media | Connection) => Promise<void> | void} change */
async function changeTracks(change) {
  problem = "";
  await Promise.resolve(media && change(media)).catch(() => (problem = "no-camera"));
  if (media) send({ action: "update", tracks: media.tracks });
  render();
}

/** @type {Record<string, () => void>} */
const actions = {
  answer: () => answer(false),
  "answer-video": () => answer(true),
  "hang-up": () => send({ action: "hang_up", failed: call?.state === "active" && !started }),
  mute: () => changeTracks((media) => media.setMicrophone(!media.tracks.audio)),
  camera: () => changeTracks((media) => media.setCamera(!media.tracks.video)),
  shrink() {
    isSmall = !isSmall;
    render();
  },
  close() {
    if (media) send({ action: "hang_up" });
    closeMedia();
    [call, session, problem] = [undefined, undefined, ""];
    render();
  },
};
panel.addEventListener("click", ({ target }) => actions[/** @type {HTMLElement} */ (target).closest("button")?.dataset.do ?? ""]?.());
panel.addEventListener("microphonelost", () => changeTracks(() => void (problem = "no-microphone")));

setInterval(() => {
  const seconds = call?.state === "active" && started ? Math.floor((Date.now() - started) / 1000) : 0;
  find("#call-time").textContent = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}, 500);

// The call outlasts swapped pages, but a real navigation would end it.
addEventListener("beforeunload", (event) => media && event.preventDefault());
