// Firefox with Tor Browser's protection against fingerprinting, under which a canvas returns noise.
import { createRequire } from "node:module";
import { join } from "node:path";
import { complaints, job } from "./tests/peers/common.mjs";

const puppeteer = createRequire(join(job.modules, "x.js"))("puppeteer-core");
const browser = await puppeteer.launch({
  browser: "firefox",
  executablePath: "/usr/bin/firefox-esr",
  extraPrefsFirefox: { "privacy.resistFingerprinting": true },
});
const page = await browser.newPage();
page.setDefaultTimeout(90_000);
page.on("pageerror", (error) => complaints.push(error.message));
await page.goto(job.ada);
await (await page.waitForSelector("[data-choose]")).uploadFile(job.photo);
await (await page.waitForSelector("[data-files] [name=alt]")).type("Red");
await page.click("#composer .send .button");
await page.waitForSelector(".post img[alt=Red]");
await page.goto(await page.$eval(".teaser", (link) => link.href));
await page.waitForSelector(".article .footnotes", { visible: true });
const click = async (selector) => {
  await page.waitForSelector(selector);
  await Promise.all([page.waitForNavigation(), page.click(selector)]);
};
await page.goto(new URL(`/open?link=${encodeURIComponent(job.invitation)}`, job.ada).href);
await click(".invited button");
await click('.invited [href^="/messages"]');
await page.type("#message", "Hello\n");
await page.waitForSelector(".bubble[id]");
await page.$eval("#conversations a:not([aria-current])", (link) => link.click());
await page.waitForFunction(() => document.querySelector("h1").textContent === "Notes" && !document.querySelector(".bubble"));
await browser.close();
console.log(JSON.stringify({ complaints }));
