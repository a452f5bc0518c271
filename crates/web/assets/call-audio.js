// The audio worklet of a call: it cuts the microphone into 20 ms frames, and plays the contact's
// frames through a jitter buffer.
const { AudioWorkletProcessor, registerProcessor, sampleRate } = /** @type {any} */ (globalThis);

const RATE = 48_000;
const SAMPLES = 960;
/** The frame header of mono audio at that rate, as 16-bit numbers. */
const HEADER = [0x0101, 0, RATE, 0];
/** Playback starts with this much audio, in seconds. */
const START = 0.04;
/** Once in each interval, audio that was never needed beyond the margin is skipped. */
const TRIM_INTERVAL = 1;
const MARGIN = 0.02;

/** Changes the rate of a stream by linear interpolation. */
class Resampler {
  phase = 0;
  last = 0;

  /**
   * @param {number} sample the next input
   * @param {number} step the input rate divided by the output rate
   * @param {(sample: number) => void} emit
   */
  push(sample, step, emit) {
    for (; this.phase < 1; this.phase += step) emit(this.last + (sample - this.last) * this.phase);
    this.phase -= 1;
    this.last = sample;
  }
}

class CallProcessor extends AudioWorkletProcessor {
  microphone = new Resampler();
  frame = new Int16Array(HEADER.length + SAMPLES);
  length = HEADER.length;
  speaker = new Resampler();
  /** One second of samples to play, and the counts of those written and read. */
  ring = new Float32Array(sampleRate);
  written = 0;
  read = 0;
  isPlaying = false;
  /** The least that was buffered since the last trim, and the time since then in samples. */
  least = Infinity;
  elapsed = 0;

  constructor() {
    super();
    this.frame.set(HEADER);
    this.port.onmessage = (/** @type {MessageEvent<ArrayBuffer>} */ { data }) => this.enqueue(data);
  }

  /** @param {ArrayBuffer} frame */
  enqueue(frame) {
    const [header, samples] = [new DataView(frame), new Int16Array(frame, 2 * HEADER.length)];
    const [channels, step] = [header.getUint8(1), header.getUint32(4, true) / sampleRate];
    const write = (/** @type {number} */ sample) => (this.ring[this.written++ % sampleRate] = sample);
    for (let at = 0; at < samples.length; at += channels)
      this.speaker.push((samples[at] + samples[at + channels - 1]) / 65_536, step, write);
    this.read = Math.max(this.read, this.written - sampleRate);
  }

  /** @param {number} sample */
  record = (sample) => {
    this.frame[this.length++] = Math.max(-1, Math.min(1, sample)) * 32_767;
    if (this.length < this.frame.length) return;
    this.port.postMessage(this.frame.buffer);
    this.length = HEADER.length;
  };

  /** @param {Float32Array} output */
  play(output) {
    const buffered = this.written - this.read;
    this.isPlaying = buffered >= (this.isPlaying ? output.length : START * sampleRate);
    for (let at = 0; this.isPlaying && at < output.length; at++) output[at] = this.ring[this.read++ % sampleRate];
    this.least = Math.min(this.least, this.written - this.read);
    this.elapsed += output.length;
    if (this.elapsed < TRIM_INTERVAL * sampleRate) return;
    if (this.least > 1.5 * MARGIN * sampleRate) this.read += Math.floor(this.least - MARGIN * sampleRate);
    [this.least, this.elapsed] = [Infinity, 0];
  }

  /**
   * @param {Float32Array[][]} inputs
   * @param {Float32Array[][]} outputs
   */
  process([[input]], [[output]]) {
    for (const sample of input ?? []) this.microphone.push(sample, sampleRate / RATE, this.record);
    this.play(output);
    return true;
  }
}

registerProcessor("call", CallProcessor);
