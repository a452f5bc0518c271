// Captures and plays the frames of a Tox call: 16-bit PCM and I420, each after an 8-byte header.
import { Devices } from "./call-devices.js";

const HEADER = 8;
const VIDEO = 2;
/** A picture is skipped while the socket has this many bytes to send, so that audio stays on time. */
const MAX_BACKLOG = 100_000;

/**
 * A frame with its header, and room for its planes.
 * @param {number} width
 * @param {number} height
 */
function emptyFrame(width, height) {
  const frame = new Uint8Array(HEADER + (width * height * 3) / 2);
  new Uint16Array(frame.buffer, 0, 4).set([VIDEO, 0, width, height]);
  return frame;
}

/**
 * Copies the current picture of a video, if that needs no conversion.
 * @param {HTMLVideoElement} video
 * @param {number} width
 * @param {number} height
 */
async function copiedFrame(video, width, height) {
  const picture = new VideoFrame(video);
  try {
    const { format, visibleRect: size } = picture;
    if (format !== "I420" || size?.width !== width || size.height !== height) return undefined;
    const frame = emptyFrame(width, height);
    await picture.copyTo(frame.subarray(HEADER));
    return frame.buffer;
  } finally {
    picture.close();
  }
}

/**
 * Converts RGBA pixels to a frame, with the BT.601 limited range that VP8 assumes.
 * @param {ImageData} image
 */
function convertedFrame({ data, width, height }) {
  const frame = emptyFrame(width, height);
  for (let from = 0, to = HEADER; from < data.length; from += 4)
    frame[to++] = (66 * data[from] + 129 * data[from + 1] + 25 * data[from + 2] + 4224) >> 8;
  let u = HEADER + width * height;
  let v = u + (width * height) / 4;
  for (let row = 0; row < height; row += 2) {
    for (let from = row * width * 4, end = from + width * 4; from < end; from += 8) {
      frame[u++] = (-38 * data[from] - 74 * data[from + 1] + 112 * data[from + 2] + 32896) >> 8;
      frame[v++] = (112 * data[from] - 94 * data[from + 1] - 18 * data[from + 2] + 32896) >> 8;
    }
  }
  return frame.buffer;
}

/** The devices, speaker and screen of a Tox call. */
export class Media extends Devices {
  quality = { size: 640, fps: 20 };
  #context = new AudioContext({ latencyHint: "interactive" });
  #scaled = /** @type {CanvasRenderingContext2D} */ (
    document.createElement("canvas").getContext("2d", { willReadFrequently: true, alpha: false })
  );
  /** @type {AudioWorkletNode | undefined} */
  #worklet;
  /** @type {MediaStreamAudioSourceNode | undefined} */
  #source;
  /** @type {ReturnType<typeof setInterval> | undefined} */
  #timer;

  /**
   * @param {HTMLElement} panel has a video element for the user, and a canvas for the contact
   * @param {(frame: ArrayBuffer) => void} send
   * @param {() => number} backlog the bytes that wait to be sent
   */
  constructor(panel, send, backlog) {
    super(panel);
    this.screen = /** @type {HTMLCanvasElement} */ (panel.querySelector("canvas"));
    this.send = send;
    this.backlog = backlog;
  }

  async openMicrophone() {
    const stream = await super.openMicrophone();
    await this.#context.audioWorklet.addModule(new URL("./call-audio.js", import.meta.url));
    this.#worklet ??= new AudioWorkletNode(this.#context, "call", { outputChannelCount: [1] });
    this.#worklet.port.onmessage = ({ data }) => this.#timer && this.tracks.audio && this.send(data);
    this.#source?.disconnect();
    this.#source = this.#context.createMediaStreamSource(stream);
    this.#source.connect(this.#worklet).connect(this.#context.destination);
    // Without a sound device, Firefox never resumes.
    const timeout = new Promise((_, reject) => setTimeout(() => reject(new DOMException("", "TimeoutError")), 10_000));
    await Promise.race([this.#context.resume(), timeout]);
    return stream;
  }

  /**
   * Starts sending, or changes the video quality.
   * @param {{size: number, fps: number}} quality
   */
  start(quality) {
    if (this.#timer && quality.fps === this.quality.fps) return;
    this.quality = quality;
    clearInterval(this.#timer);
    // A timer, unlike animation frames, keeps running in a background tab.
    this.#timer = setInterval(() => this.#capture(), 1000 / quality.fps);
  }

  async #capture() {
    const { videoWidth, videoHeight } = this.preview;
    if (!this.tracks.video || !videoWidth || this.backlog() > MAX_BACKLOG) return;
    const scale = Math.min(1, this.quality.size / Math.max(videoWidth, videoHeight));
    const [width, height] = [videoWidth, videoHeight].map((side) => 2 * Math.ceil((side * scale) / 2));
    const copy = await copiedFrame(this.preview, width, height).catch(() => undefined);
    if (copy) return this.send(copy);
    const { canvas } = this.#scaled;
    if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
    this.#scaled.drawImage(this.preview, 0, 0, width, height);
    this.send(convertedFrame(this.#scaled.getImageData(0, 0, width, height)));
  }

  /** @param {ArrayBuffer} frame */
  play(frame) {
    const [kind, , width, height] = new Uint16Array(frame, 0, 4);
    if (kind !== VIDEO) return this.#worklet?.port.postMessage(frame, [frame]);
    if (document.hidden) return;
    const picture = new VideoFrame(new Uint8Array(frame, HEADER), {
      format: "I420",
      codedWidth: width,
      codedHeight: height,
      timestamp: 0,
      colorSpace: { matrix: "smpte170m", fullRange: false, primaries: "bt709", transfer: "iec61966-2-1" },
    });
    if (this.screen.width !== width || this.screen.height !== height) Object.assign(this.screen, { width, height });
    this.screen.getContext("2d", { alpha: false })?.drawImage(picture, 0, 0);
    picture.close();
  }

  close() {
    super.close();
    clearInterval(this.#timer);
    this.#timer = undefined;
    // Assigning the size clears the last picture.
    this.screen.width = 0;
    this.#context.close();
  }
}
