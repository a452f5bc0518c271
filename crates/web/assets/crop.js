// Crops a new avatar. Only the chosen square leaves the browser.
import { canReadCanvas } from "./photo.js";
import { onPage } from "./page.js";

const KEY_STEP = 12;

onPage(".crop", (/** @type {HTMLElement} */ area) => {
  const canvas = /** @type {HTMLCanvasElement} */ (area.querySelector("canvas"));
  const zoom = /** @type {HTMLInputElement} */ (area.querySelector("input"));
  const chooser = /** @type {HTMLInputElement} */ (zoom.form?.elements.namedItem("file"));
  /** @type {ImageBitmap | undefined} */
  let image;
  const center = { x: 0, y: 0 };

  /** Draws the square, after moving the image by some pixels of the screen. */
  function draw(right = 0, down = 0) {
    const context = canvas.getContext("2d");
    if (!image || !context) return;
    const half = Math.min(image.width, image.height) / zoom.valueAsNumber / 2;
    const scale = (2 * half) / canvas.offsetWidth;
    center.x = Math.max(half, Math.min(image.width - half, center.x - right * scale));
    center.y = Math.max(half, Math.min(image.height - half, center.y - down * scale));
    context.globalCompositeOperation = "copy";
    context.imageSmoothingQuality = "high";
    context.drawImage(image, center.x - half, center.y - half, 2 * half, 2 * half, 0, 0, canvas.width, canvas.height);
  }

  chooser.addEventListener("change", async () => {
    const file = chooser.files?.[0];
    image?.close();
    image = undefined;
    if (file && canReadCanvas()) image = await createImageBitmap(file).catch(() => undefined);
    area.hidden = !image;
    zoom.value = "1";
    if (image) Object.assign(center, { x: image.width / 2, y: image.height / 2 });
    draw();
  });
  zoom.addEventListener("input", () => draw());

  let pointer = { x: 0, y: 0 };
  canvas.addEventListener("pointerdown", (event) => {
    pointer = event;
    canvas.setPointerCapture(event.pointerId);
  });
  canvas.addEventListener("pointermove", (event) => {
    if (canvas.hasPointerCapture(event.pointerId)) draw(event.x - pointer.x, event.y - pointer.y);
    pointer = event;
  });
  canvas.addEventListener("keydown", (event) => {
    const step = { ArrowLeft: [-KEY_STEP, 0], ArrowRight: [KEY_STEP, 0], ArrowUp: [0, -KEY_STEP], ArrowDown: [0, KEY_STEP] }[event.key];
    if (!step) return;
    event.preventDefault();
    draw(step[0], step[1]);
  });

  // This event cannot wait for `toBlob`.
  zoom.form?.addEventListener("formdata", ({ formData }) => {
    if (!image) return;
    const bytes = Uint8Array.from(atob(canvas.toDataURL().split(",")[1]), (char) => char.charCodeAt(0));
    formData.set("file", new File([bytes], "avatar.png"));
  });
});
