// The media of a WebRTC call. Each description has all its candidates, so one message each way sets a call up.
import { Devices } from "./call-devices.js";

/** @typedef {{id: string, caller: boolean, crossed: boolean, round: number, sdp: string | null, reason: string | null}} Session */
/**
 * @typedef {object} Owner
 * @property {() => Promise<RTCIceServer[]>} servers fresh TURN credentials
 * @property {(sdp: string) => void} describe sends the offer or the answer of an ICE restart
 * @property {() => void} fail
 * @property {() => void} render
 */

/** The longest wait for candidates, and the wait for others after the first that is relayed. */
const GATHER_MS = 3000;
const STRAGGLER_MS = 100;
/** How long a call may be without a connection: at its start, and later. */
const CONNECT_MS = 20_000;
const RECONNECT_MS = 35_000;
/** When the caller restarts ICE after losing the connection, and how often. */
const RESTART_MS = 1500;
const RESTART_INTERVAL_MS = 12_000;
/** Every browser has these. Leaving out the others keeps a description small. */
const CODECS = /\/(opus|VP8|rtx)$/;
/** The attribute of a description that lends its sender's TURN credentials to a contact who has none (spec 12.9). */
const LENT = /^a=ourspace-turn:(.*)\r\n/m;

/** @param {string} sdp @returns {RTCIceServer[]} */
function lentServers(sdp) {
  try {
    /** @type {{urls: string[], username: string, credential: string}[]} */
    const servers = JSON.parse(sdp.match(LENT)?.[1] ?? "[]");
    return servers.slice(0, 2).filter(({ urls }) => urls.length <= 4 && urls.every((url) => /^turns?:/.test(url)));
  } catch {
    return [];
  }
}

export class Connection extends Devices {
  /** @type {"connecting" | "connected" | "reconnecting"} */
  state = "connecting";
  /** The last round whose description from the contact was applied. */
  #round = -1;
  #isCaller = false;
  #hasRelay = false;
  /** The servers of the user's mirrors, and those that the contact has lent. @type {RTCIceServer[]} */
  #own = [];
  /** @type {RTCIceServer[]} */
  #lent = [];
  /** @type {ReturnType<typeof setTimeout>[]} */
  #timers = [];
  #peer = new RTCPeerConnection({ bundlePolicy: "max-bundle" });
  #owner;
  #outputs;

  /** @param {HTMLElement} panel @param {RTCIceServer[]} servers @param {Owner} owner */
  constructor(panel, servers, owner) {
    super(panel);
    this.#owner = owner;
    this.#outputs = /** @type {HTMLMediaElement[]} */ ([panel.querySelector("audio"), panel.querySelector("video.remote")]);
    this.#use(servers);
    this.#peer.ontrack = ({ track }) => {
      const output = this.#outputs[Number(track.kind === "video")];
      output.srcObject = new MediaStream([track]);
      output.play().catch(() => {});
    };
    this.#peer.onconnectionstatechange = () => this.#watch();
  }

  /** Why it may never have connected, as a `data-when` name. */
  get obstacle() {
    return this.state !== "connecting" || this.#round < 0 ? "" : this.#hasRelay ? "blocked" : "no-relay";
  }

  /** A relay drops packets from addresses that it was not told, so a side behind NAT needs a server too. @param {RTCIceServer[]} own */
  #use(own) {
    this.#own = own;
    const iceServers = own.length ? own : this.#lent;
    try {
      this.#peer.setConfiguration({ ...this.#peer.getConfiguration(), iceServers });
    } catch (error) {
      // The URLs come from a mirror or the contact, and the call may work without them.
      console.warn(error);
    }
  }

  async openMicrophone() {
    const stream = await super.openMicrophone();
    if (!this.isClosed) await this.#sendTracks();
    return stream;
  }

  /** @param {boolean} isOn */
  async setCamera(isOn) {
    await super.setCamera(isOn);
    await this.#sendTracks();
  }

  /** Both kinds are always negotiated, so turning the camera on needs no new offer. */
  async #sendTracks() {
    for (const transceiver of this.#peer.getTransceivers()) {
      const kind = transceiver.receiver.track.kind === "video" ? "video" : "audio";
      transceiver.direction = "sendrecv";
      await transceiver.sender.replaceTrack(this.streams[kind]?.getTracks().find((track) => track.readyState === "live") ?? null);
    }
  }

  /** This side's offer or answer, with its candidates. */
  async #describe() {
    const gathered = new Promise((resolve) => {
      setTimeout(resolve, GATHER_MS);
      this.#peer.onicecandidate = ({ candidate }) => {
        if (!candidate) resolve(undefined);
        else if (candidate.candidate.includes(" typ relay")) setTimeout(resolve, STRAGGLER_MS);
      };
    });
    await this.#peer.setLocalDescription();
    await gathered;
    const lent = this.#own.length ? `a=ourspace-turn:${JSON.stringify(this.#own)}\r\n` : "";
    return this.#noteRelay(this.#peer.localDescription?.sdp ?? "") + lent;
  }

  /** @param {string} sdp */
  #noteRelay(sdp) {
    this.#hasRelay ||= sdp.includes(" typ relay");
    return sdp;
  }

  async offer() {
    this.#isCaller = true;
    for (const kind of ["audio", "video"]) {
      const codecs = RTCRtpReceiver.getCapabilities(kind)?.codecs.filter(({ mimeType }) => CODECS.test(mimeType));
      const transceiver = this.#peer.addTransceiver(kind);
      // Firefox would keep attributes of the other codecs, for which Chromium refuses the offer. It has few anyway.
      if (!navigator.userAgent.includes("Firefox/")) transceiver.setCodecPreferences?.(codecs ?? []);
    }
    await this.#sendTracks();
    return this.#describe();
  }

  /**
   * Applies the contact's description, if it is new, and returns the answer to an offer.
   * @param {Session} session
   */
  async apply({ caller, round, sdp }) {
    if (!sdp || round <= this.#round) return undefined;
    if (this.#round < 0) this.#after(CONNECT_MS, this.#owner.fail);
    this.#round = round;
    this.#lent = lentServers(sdp);
    if (!caller) this.#use(round ? await this.#owner.servers() : this.#own);
    await this.#peer.setRemoteDescription({ type: caller ? "answer" : "offer", sdp: this.#noteRelay(sdp.replace(LENT, "")) });
    // The offer was made without a server. Unless the call connects directly, it is made again with the contact's.
    if (caller && !round && !this.#own.length && this.#lent.length && this.state !== "connected")
      this.#after(RESTART_MS, () => this.#restart().catch(this.#owner.fail));
    if (caller) return undefined;
    await this.#sendTracks();
    return this.#describe();
  }

  /** @param {number} milliseconds @param {() => void} action */
  #after(milliseconds, action) {
    this.#timers.push(setTimeout(action, milliseconds));
  }

  #watch() {
    const { connectionState } = this.#peer;
    if (connectionState === "connected") {
      this.#timers.splice(0).forEach(clearTimeout);
      this.state = "connected";
    } else if (this.state === "connected" && ["disconnected", "failed"].includes(connectionState)) {
      this.state = "reconnecting";
      this.#after(RECONNECT_MS, this.#owner.fail);
      if (this.#isCaller) this.#after(RESTART_MS, () => this.#restart().catch(this.#owner.fail));
    }
    this.#owner.render();
  }

  /** Looks for a new path, as after a change of network. */
  async #restart() {
    this.#after(RESTART_INTERVAL_MS, () => this.#restart().catch(this.#owner.fail));
    this.#use(await this.#owner.servers());
    this.#peer.restartIce();
    this.#owner.describe(await this.#describe());
  }

  close() {
    super.close();
    this.#timers.splice(0).forEach(clearTimeout);
    this.#peer.close();
    for (const output of this.#outputs) output.srcObject = null;
  }
}
