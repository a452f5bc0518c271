// Reading a QR code with the camera. The own node looks at the pictures, and nobody else gets them.
import { $, say, why } from "./app.js";
import { canReadCanvas } from "./photo.js";
import { visit } from "./navigation.js";
import { onPage } from "./page.js";

onPage("[data-scan]", (form, signal) => {
  const video = $("video", form);
  const button = $("[data-camera]", form);
  button.hidden = !navigator.mediaDevices || !canReadCanvas();

  async function look(canvas) {
    [canvas.width, canvas.height] = [video.videoWidth, video.videoHeight];
    canvas.getContext("2d").drawImage(video, 0, 0);
    const picture = await new Promise((done) => canvas.toBlob(done, "image/jpeg", 0.9));
    const body = new FormData();
    body.append("file", picture, "code.jpg");
    const answer = await fetch(form.action, { method: "POST", headers: { "X-Part": "1" }, body });
    if (!answer.ok) throw new Error(await answer.text());
    return answer.headers.get("Location");
  }

  // The same button switches it off.
  let stream;
  const stop = () => stream?.getTracks().forEach((track) => track.stop());
  signal.addEventListener("abort", stop);
  button.addEventListener("click", async () => {
    if (button.ariaPressed === "true") return stop();
    button.ariaPressed = button.disabled = true;
    try {
      // Unasked, cameras give too few pixels for a code with addresses in it.
      stream = await navigator.mediaDevices.getUserMedia({ video: { facingMode: "environment", width: 1600 } });
      if (signal.aborted) return stop();
      video.srcObject = stream;
      video.hidden = false;
      await video.play();
      button.disabled = false;
      const canvas = document.createElement("canvas");
      let found;
      while (stream.active && !(found = await look(canvas))) await new Promise((done) => setTimeout(done, 200));
      if (found && !signal.aborted) visit(found);
    } catch (error) {
      // No camera, or none that this page may use.
      say(error instanceof DOMException ? form.dataset.scan : why(error));
    }
    stop();
    video.hidden = true;
    button.ariaPressed = button.disabled = false;
  });
});
