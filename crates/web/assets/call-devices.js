// The microphone and the camera of a call, whichever way it travels.

/** @param {MediaStream | undefined} stream */
const stop = (stream) => stream?.getTracks().forEach((track) => track.stop());

export class Devices {
  tracks = { audio: true, video: false };
  /** @type {{audio?: MediaStream, video?: MediaStream}} */
  streams = {};
  isClosed = false;
  /** A phone that locks its screen takes the microphone away. @type {Promise<WakeLockSentinel | void> | undefined} */
  #wakeLock;
  #keepAwake = () => void (this.#wakeLock = document.hidden ? undefined : navigator.wakeLock?.request().catch(() => {}));

  #onVisibilityChange = () => {
    this.#keepAwake();
    // After an interruption, an iPhone's track can be silent though it is live.
    if (!document.hidden) this.#reopenMicrophone();
  };
  #panel;

  /** @param {HTMLElement} panel gets the event `microphonelost` if none is left */
  constructor(panel) {
    this.#panel = panel;
    this.preview = /** @type {HTMLVideoElement} */ (panel.querySelector("video.own"));
    this.#keepAwake();
    document.addEventListener("visibilitychange", this.#onVisibilityChange);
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
    const stream = await this.#open("audio", { channelCount: 1, echoCancellation: true, noiseSuppression: true });
    for (const track of stream.getTracks()) {
      track.enabled = this.tracks.audio;
      track.onended = track.onunmute = () => this.#reopenMicrophone();
    }
    return stream;
  }

  /** Replaces the microphone of a running call, as when its headset is unplugged. */
  #reopenMicrophone() {
    if (this.isClosed || !this.streams.audio) return;
    this.openMicrophone().catch(() => {
      if (this.isClosed || this.streams.audio?.active) return;
      this.tracks.audio = false;
      this.#panel.dispatchEvent(new Event("microphonelost"));
    });
  }

  /** @param {boolean} isOn */
  setMicrophone(isOn) {
    this.tracks.audio = isOn;
    for (const track of this.streams.audio?.getTracks() ?? []) track.enabled = isOn;
    if (isOn && !this.streams.audio?.active) this.#reopenMicrophone();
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
    document.removeEventListener("visibilitychange", this.#onVisibilityChange);
    this.#wakeLock?.then((lock) => lock?.release());
  }
}
