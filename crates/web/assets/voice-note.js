// The player of a voice note. Its shadow root leaves the markup as the node sent it.
import { say } from "./app.js";

export const BARS = 32;
/** @param {number} seconds */
export const clock = (seconds) => `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, "0")}`;

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {string} name
 */
function part(tag, name) {
  const element = document.createElement(tag);
  element.part.add(name);
  return element;
}

customElements.define(
  "voice-note",
  class extends HTMLElement {
    connectedCallback() {
      const audio = this.querySelector("audio");
      if (this.shadowRoot || !audio) return;
      const labels = document.getElementById("send")?.dataset;
      const [seconds, levels = "30".repeat(BARS)] = (this.dataset.waveform ?? "").split("-");
      // A browser's recording does not state its duration.
      const duration = () => (Number.isFinite(audio.duration) ? audio.duration : Math.max(Number(seconds), audio.currentTime));
      const button = Object.assign(part("button", "play"), { type: "button", ariaLabel: labels?.play });
      const slider = Object.assign(part("input", "position"), { type: "range", max: BARS, ariaLabel: labels?.position });
      const wave = part("span", "wave");
      const time = part("span", "time");
      const bars = (levels.match(/../g) ?? []).map((level) => {
        const bar = part("span", "bar");
        bar.style.height = `${parseInt(level, 16) / 2.55}%`;
        return bar;
      });
      const update = () => {
        const played = audio.ended ? 0 : (audio.currentTime / duration()) * BARS || 0;
        bars.forEach((bar, at) => bar.part.toggle("played", at < played));
        slider.valueAsNumber = played;
        button.ariaPressed = String(button.part.toggle("playing", !audio.paused));
        time.textContent = slider.ariaValueText = clock(played ? audio.currentTime : duration());
      };
      for (const type of ["play", "pause", "timeupdate", "durationchange"]) audio.addEventListener(type, update);
      button.addEventListener("click", () =>
        audio.paused ? audio.play().catch(({ message }) => audio.error && say(message)) : audio.pause(),
      );
      slider.addEventListener("input", () => (audio.currentTime = (slider.valueAsNumber / BARS) * duration()));
      wave.append(...bars, slider);
      this.attachShadow({ mode: "open" }).append(button, wave, time);
      update();
    }
  },
);
