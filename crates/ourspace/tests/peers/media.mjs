// Attaches an AVIF photo, a video that browsers do not play, and a HEIC photo that nothing can decode.
// Prints {warning, refusal}. The argument is the job as JSON: {modules, app, folder}.
import { createRequire } from "node:module";
import { join } from "node:path";

const job = JSON.parse(process.argv.at(-1));
const { chromium } = createRequire(join(job.modules, "x.js"))("playwright-core");
const browser = await chromium.launch({ executablePath: "/usr/bin/chromium-headless-shell", args: ["--disable-gpu"] });
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(30_000);
  await page.goto(job.app);
  const choose = (name) => page.setInputFiles("#composer [data-choose]", join(job.folder, name));
  for (const name of ["saved.avif", "old.mp4"]) {
    await page.fill("#text", `With ${name}`);
    await choose(name);
    await page.locator("#composer [name=alt]:visible").fill("A description");
    await page.click("#composer .send .button:not(.add)");
    await page.locator(".post", { hasText: `With ${name}` }).waitFor();
  }
  const warning = await page.textContent("[data-warning]");
  await choose("phone.heic");
  const refusal = await page.getByText("export it as JPEG").first().textContent();
  console.log(JSON.stringify({ warning, refusal }));
} finally {
  await browser.close();
}
