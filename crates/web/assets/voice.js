// Records a voice note. At the limit it stops, and can still be sent.
import { BARS } from "./voice-note.js";

const MAX_SECONDS = 15 * 60;
const BITS_PER_SECOND = 32_000;

/**
 * Starts to record, and returns a function that stops and gives the recording.
 * @param {(seconds: number, isAtLimit: boolean) => void} onTick
 * @returns {Promise<() => Promise<File>>}
 */
export async function record(onTick) {
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true });
  const recorder = new MediaRecorder(stream, { audioBitsPerSecond: BITS_PER_SECOND });
  const started = Date.now();
  const timer = setInterval(() => {
    const seconds = Math.min(MAX_SECONDS, Math.floor((Date.now() - started) / 1000));
    onTick(seconds, seconds === MAX_SECONDS);
    if (seconds === MAX_SECONDS) recorder.stop();
  }, 250);
  /** @type {Promise<File>} */
  const file = new Promise((resolve) => {
    recorder.ondataavailable = ({ data }) => {
      clearInterval(timer);
      for (const track of stream.getTracks()) track.stop();
      resolve(new File([data], "Voice note"));
    };
  });
  recorder.start();
  onTick(0, false);
  return () => {
    if (recorder.state !== "inactive") recorder.stop();
    return file;
  };
}

/**
 * The waveform of a recording (spec 16.2); empty if the browser cannot decode it.
 * @param {File} file
 */
export async function measure(file) {
  const sound = await file
    .arrayBuffer()
    .then((bytes) => new OfflineAudioContext(1, 1, 8000).decodeAudioData(bytes))
    .catch(() => undefined);
  if (!sound) return "";
  const energy = new Float64Array(BARS);
  sound.getChannelData(0).forEach((sample, at) => (energy[Math.floor((at * BARS) / sound.length)] += sample ** 2));
  const loudest = Math.max(...energy) || 1;
  const levels = [...energy].map((one) =>
    Math.round(255 * Math.sqrt(one / loudest))
      .toString(16)
      .padStart(2, "0"),
  );
  return `${Math.round(sound.duration)}-${levels.join("")}`;
}
