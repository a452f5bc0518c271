// The first run of an installed app: creates the account, and posts a photo under a name that Windows reserves.
import { readFileSync } from "node:fs";
import { complaints, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const page = await open(browser, job.app);
await page.goto(new URL("/new", job.app).href);
await page.fill("[name=name]", "Zoë");
await page.fill("[name=password]", job.password);
await page.fill("[name=again]", job.password);
await page.keyboard.press("Enter");
await page.waitForSelector("#composer");
await page.waitForLoadState();
await page.setInputFiles("[data-choose]", { name: "CON.jpg", mimeType: "image/jpeg", buffer: readFileSync(job.photo) });
await page.fill("[name=alt]", "A lake");
await page.fill("#text", "From Windows");
await page.click("#composer .send .button");
await page.locator(".pictures img").evaluate((image) => image.decode());
await page.goto(new URL("/messages", job.app).href);
const messages = await page.locator("main").textContent();
await browser.close();
console.log(JSON.stringify({ complaints, messages }));
