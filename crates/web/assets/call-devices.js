// The microphone and the camera of a call, whichever way it travels.

/** @param {MediaStream | undefined} stream */
const stop = (stream) => stream?.getTracks().forEach((track) => track.stop());

/** Plays a ring tone, if the browser allows sound, and returns the function that stops it. */
export function ring() {
  const context = new AudioContext();
  const [tone, volume] = [new OscillatorNode(context, { frequency: 440 }), new GainNode(context, { gain: 0 })];
  for (let second = 0; second < 70; second += 3) volume.gain.setTargetAtTime(0.1, second, 0.02).setTargetAtTime(0, second + 1, 0.02);
  tone.connect(volume).connect(context.destination);
  tone.start();
  return () => void context.close();
}

export class Devices {
  tracks = { audio: true, video: false };
  /** @type {{audio?: MediaStream, video?: MediaStream}} */
  streams = {};
  isClosed = false;
  /** A phone that locks its screen takes the microphone away. @type {Promise<WakeLockSentinel | void> | undefined} */
  #wakeLock;
  #keepAwake = () => void (this.#wakeLock = document.hidden ? undefined : navigator.wakeLock?.request().catch(() => {}));

  /** @param {HTMLElement} panel */
  constructor(panel) {
    this.preview = /** @type {HTMLVideoElement} */ (panel.querySelector("video.own"));
    this.#keepAwake();
    document.addEventListener("visibilitychange", this.#keepAwake);
  }

  /**
   * Opens a device. The call can end while the browser asks for permission.
   * @param {"audio" | "video"} kind
   * @param {MediaTrackConstraints} constraints
   */
  async #open(kind, constraints) {
    const stream = await navigator.mediaDevices.getUserMedia({ [kind]: constraints });
    stop(this.isClosed ? stream : this.streams[kind]);
    return (this.streams[kind] = stream);
  }

  async openMicrophone() {
    return this.#open("audio", { channelCount: 1, echoCancellation: true, noiseSuppression: true });
  }

  /** @param {boolean} isOn */
  setMicrophone(isOn) {
    this.tracks.audio = isOn;
    for (const track of this.streams.audio?.getTracks() ?? []) track.enabled = isOn;
  }

  /** @param {boolean} isOn */
  async setCamera(isOn) {
    if (isOn) {
      this.preview.srcObject = await this.#open("video", { width: 640, height: 480, frameRate: 20, facingMode: "user" });
      this.preview.play().catch(() => {});
    } else stop(this.streams.video);
    this.tracks.video = isOn;
  }

  close() {
    this.isClosed = true;
    Object.values(this.streams).forEach(stop);
    this.preview.srcObject = null;
    document.removeEventListener("visibilitychange", this.#keepAwake);
    this.#wakeLock?.then((lock) => lock?.release());
  }
}
