// The call panel: it shows the node's state of the call, and sends the user's actions.
import { Media, ring } from "./call-media.js";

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

const BEST_SIZE = 640;

document.body.insertAdjacentHTML("beforeend", await (await fetch("/messages/call")).text());
const find = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const panel = find("#call");
const title = document.title;

/** The call that the panel shows. @type {Call | undefined} */
let call;
/** The open devices, from before the call starts to its end. @type {Media | undefined} */
let media;
/** The message about a failed action, as a `data-when` name. */
let problem = "";
let answered = 0;
/** @type {(() => void) | undefined} */
let stopRinging;
/** @type {WebSocket} */
let socket;

/**
 * Sets the socket that actions and media are sent to.
 * @param {WebSocket} current
 */
export function useSocket(current) {
  socket = current;
}

/** @param {object} action */
function send(action) {
  if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(action));
  else receive({ error: "offline" });
}

function render() {
  const state = call?.state ?? (media ? "preparing" : problem && "ended");
  const isActive = state === "active";
  const shown = [state, problem, call?.outcome, media?.tracks.video && "camera"];
  if (isActive) shown.push(call?.remote.video && "remote-video", !call?.remote.audio && "remote-muted");
  if (isActive && media?.tracks.video && media.quality.size < BEST_SIZE) shown.push("reduced");
  panel.hidden = !state;
  for (const element of /** @type {NodeListOf<HTMLElement>} */ (panel.querySelectorAll("[data-when]")))
    element.hidden = !element.dataset.when?.split(" ").some((name) => shown.includes(name));
  find("#call-name").textContent = call ? call.display_name || call.contact.slice(0, 10) : find("h1").textContent;
  find("[data-do=mute]").ariaPressed = String(!media?.tracks.audio);
  find("[data-do=camera]").ariaPressed = String(Boolean(media?.tracks.video));
  document.title = state === "ringing" ? `${find("#call-ringing").textContent} · ${title}` : title;
  if (state === "ringing" || state === "calling") stopRinging ??= ring();
  else stopRinging = void stopRinging?.();
}

/**
 * Shows a system notification while the page is in the background.
 * @param {string} selector the element with its text
 */
function notify(selector) {
  if (document.hasFocus() || globalThis.Notification?.permission !== "granted" || navigator.userAgent.includes("Android")) return;
  const body = find("#call-name").textContent ?? "";
  new Notification(find(selector).textContent ?? "", { body, tag: "call" }).onclick = () => focus();
}

function closeMedia() {
  media = void media?.close();
}

/**
 * Opens the microphone, and the camera if possible. Without the microphone there is no call.
 * @param {boolean} video
 */
async function openMedia(video) {
  const opening = (media = new Media(
    panel,
    (frame) => socket.send(frame),
    () => socket.bufferedAmount,
  ));
  problem = "";
  render();
  try {
    await opening.openMicrophone();
    if (video) await opening.setCamera(true).catch(() => (problem = "no-camera"));
  } catch (error) {
    if (media !== opening) return false;
    problem = /** @type {Error} */ (error).name === "TimeoutError" ? "no-speaker" : "no-microphone";
    closeMedia();
  }
  render();
  return media === opening;
}

/**
 * Calls a contact.
 * @param {string} contact
 * @param {boolean} video
 */
export async function place(contact, video) {
  if (media || call?.state === "ringing") return;
  call = undefined;
  if (await openMedia(video)) send({ action: "call", contact, tracks: /** @type {Media | undefined} */ (media)?.tracks });
}

/**
 * Handles a message from the socket.
 * @param {ArrayBuffer | {call?: Call | null, own?: boolean, error?: string}} update
 */
export function receive(update) {
  if (update instanceof ArrayBuffer) return media?.play(update);
  const before = call;
  if (update.error) {
    problem = update.error === "no_call" || call?.state === "ringing" ? problem : update.error;
    if (call?.state !== "active" && call?.state !== "calling") closeMedia();
  } else if (update.call && (update.own || update.call.state === "ringing" || update.call.id === before?.id)) {
    // Another tab may have answered.
    call = update.own || update.call.state !== "active" ? update.call : undefined;
    if (!call || call.state === "ended") closeMedia();
    if (call?.state !== before?.state && !media) problem = "";
    if (call?.state === "active" && before?.state !== "active") answered = Date.now();
    if (call?.state === "active") media?.start(call.quality);
  }
  render();
  if (call?.state === before?.state) return;
  if (call?.state === "ringing") notify("#call-ringing");
  if (call?.outcome === "missed") notify("#call-missed");
}

/** Ends the call after the socket has closed. */
export function disconnected() {
  if (call && call.state !== "ended") receive({ call: { ...call, state: "ended", outcome: "failed" } });
}

/** @param {boolean} video */
async function answer(video) {
  if (!media && (await openMedia(video))) send({ action: "answer", tracks: /** @type {Media | undefined} */ (media)?.tracks });
}

/** @param {(media: Media) => Promise<void> | void} change */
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
  "hang-up": () => send({ action: "hang_up" }),
  mute: () => changeTracks((media) => media.setMicrophone(!media.tracks.audio)),
  camera: () => changeTracks((media) => media.setCamera(!media.tracks.video)),
  shrink() {
    const button = find("[data-do=shrink]");
    button.ariaPressed = String(button.ariaPressed !== "true");
  },
  close() {
    if (media) send({ action: "hang_up" });
    closeMedia();
    [call, problem] = [undefined, ""];
    render();
  },
};
panel.addEventListener("click", ({ target }) => actions[/** @type {HTMLElement} */ (target).dataset.do ?? ""]?.());

setInterval(() => {
  const seconds = call?.state === "active" ? Math.floor((Date.now() - answered) / 1000) : 0;
  find("#call-time").textContent = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}, 500);

// Leaving the page would end the call, so links and forms open in a new tab, and the browser asks first.
document.addEventListener("click", (event) => {
  const link = /** @type {HTMLElement} */ (event.target).closest("a");
  if (!media || !link || event.defaultPrevented || link.hasAttribute("download")) return;
  event.preventDefault();
  open(link.href, "_blank", "noopener");
});
document.addEventListener("submit", ({ target }) => {
  /** @type {HTMLFormElement} */ (target).target = media ? "_blank" : "";
});
addEventListener("beforeunload", (event) => media && event.preventDefault());
