// Converts HEIC and AVIF photos with the browser's own decoder, where it has one. In the browser app it also
// shrinks large JPEGs, for which the node has too little memory and time.

// Only the browser app serves its pages below a folder. This is not taken from app.js, which imports this file.
const IS_BROWSER_APP = new URL("../..", import.meta.url).pathname !== "/";
// The largest canvas that every browser provides.
const PIXELS = 16_000_000;
const APP_PIXELS = 4_000_000;
const LARGE_BYTES = 1_000_000;
// A larger file is not copied into memory.
const COPY_BYTES = 64_000_000;

/** False where the browser returns noise from a canvas to resist fingerprinting, as Tor Browser does. */
export function canReadCanvas() {
  const context = document.createElement("canvas").getContext("2d");
  if (!context) return false;
  context.fillStyle = "rgb(40 120 200)";
  context.fillRect(0, 0, 4, 4);
  return context.getImageData(0, 0, 4, 4).data.every((value, at) => Math.abs(value - [40, 120, 200, 255][at % 4]) < 4);
}

/**
 * @param {File} file
 * @returns {Promise<File>} A JPEG or PNG without metadata, or the file itself for the node to convert.
 * @throws In the browser app, which has no other decoder, if the browser cannot decode it.
 */
export async function decodable(file) {
  const brand = await file
    .slice(4, 12)
    .text()
    .catch(() => "");
  const isLarge = IS_BROWSER_APP && file.type === "image/jpeg" && file.size > LARGE_BYTES;
  const isHeif = /^ftyp(avi[fs]|hei[cxms]|m[is]f1)/.test(brand);
  const image = (isLarge || isHeif) && canReadCanvas() && (await createImageBitmap(file).catch(() => undefined));
  if (!image && isHeif && IS_BROWSER_APP) throw new Error(document.getElementById("said")?.dataset.heic);
  if (!image) return file;
  const scale = Math.min(1, Math.sqrt((IS_BROWSER_APP ? APP_PIXELS : PIXELS) / (image.width * image.height)));
  const canvas = document.createElement("canvas");
  canvas.width = Math.max(1, image.width * scale);
  canvas.height = Math.max(1, image.height * scale);
  const context = canvas.getContext("2d");
  if (!context) return file;
  context.imageSmoothingQuality = "high";
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  image.close();
  // AVIF files from the web are often transparent.
  const type = brand.includes("avi") ? "image/png" : "image/jpeg";
  /** @type {Blob | null} */
  const blob = await new Promise((done) => canvas.toBlob(done, type, 0.95));
  return blob ? new File([blob], file.name, { type }) : file;
}

/**
 * A copy of a picked file for a form. Safari can upload the original as empty (WebKit bug 319985).
 * @param {File} file
 */
export async function copy(file) {
  const content = file.size > COPY_BYTES ? file.slice() : await file.arrayBuffer();
  return new File([content], file.name, { type: file.type });
}

/** Replaces the files of an input with ones that the browser app can take. @param {HTMLInputElement} input */
export async function prepare(input) {
  const transfer = new DataTransfer();
  try {
    for (const file of [...(input.files ?? [])])
      transfer.items.add(await copy(input.accept.includes("image") ? await decodable(file) : file));
  } finally {
    input.files = transfer.files;
  }
}
