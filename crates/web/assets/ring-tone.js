// The ring tone of a call. Safari starts an `AudioContext` only during a gesture, so one is started at the first tap and kept.

/** @type {AudioContext | undefined} */
let context;
let isRinging = false;

/** Starts the context, and lets it rest while nothing rings. */
function start() {
  const started = (context ??= new AudioContext());
  started.resume().then(
    () => void (isRinging || started.suspend()),
    () => {},
  );
  return started;
}

/** Lets the first tap on a page allow later ring tones. @param {Document} page */
export function allowAtFirstTap(page) {
  page.addEventListener("click", () => context?.state === "running" || start(), { once: true, capture: true });
}

/** Plays a ring tone, if the browser allows sound, and returns the function that stops it. */
export function ring() {
  isRinging = true;
  const audio = start();
  const [tone, volume] = [new OscillatorNode(audio, { frequency: 440 }), new GainNode(audio, { gain: 0 })];
  for (let at = audio.currentTime; at < audio.currentTime + 70; at += 3)
    volume.gain.setTargetAtTime(0.1, at, 0.02).setTargetAtTime(0, at + 1, 0.02);
  tone.connect(volume).connect(audio.destination);
  tone.start();
  return () => {
    isRinging = false;
    tone.stop();
    volume.disconnect();
    audio.suspend();
  };
}
