// Shared by browser tests. They run with `--eval`, so they import it relative to the crate.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { waitForSwaps } from "./swapping.mjs";

export const job = JSON.parse(process.argv.at(-1));
export const complaints = [];
export const DESKTOP = { width: 1280, height: 800 };
export const PHONE = { width: 390, height: 844 };
const NARROW = { width: 360, height: 900 };
const require = createRequire(join(job.modules, "x.js"));
const AXE = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");

// The headless shell takes half the CPU time of the whole browser.
export const launch = (...args) =>
  require("playwright-core").chromium.launch({ executablePath: "/usr/bin/chromium-headless-shell", args: ["--disable-gpu", ...args] });

export async function open(browser, url, options) {
  const page = await (await browser.newContext({ viewport: DESKTOP, reducedMotion: "reduce", ...options })).newPage();
  page.setDefaultTimeout(60_000);
  waitForSwaps(page);
  page.on("pageerror", (error) => complaints.push(error.message));
  await page.goto(url);
  return page;
}

// Runs in the page: if it is wider than its window, the first elements that stick out.
function overflowing() {
  if (document.documentElement.scrollWidth <= innerWidth) return null;
  const outside = [...document.querySelectorAll("body *")].filter((one) => one.getBoundingClientRect().right > innerWidth);
  return outside.slice(0, 3).map((one) => one.outerHTML.slice(0, 200));
}

let inspected = 0;

// Checks the page as it is: that it fits every width, and with axe, on a desktop and a narrow screen in both themes.
// Axe is slow, so in the default run it checks only the narrow screen, and alternates the theme from page to page.
export async function inspect(page, name) {
  const before = page.viewportSize();
  const isDefaultRun = process.env.NEXTEST_PROFILE === "default";
  const theme = inspected++ % 2 ? "light" : "dark";
  await page.evaluate(AXE);
  for (const size of [DESKTOP, PHONE, NARROW])
    for (const colorScheme of ["dark", "light"]) {
      await page.setViewportSize(size);
      await page.emulateMedia({ colorScheme });
      const label = `${name}-${size.width}-${colorScheme}`;
      const overflow = await page.evaluate(overflowing);
      if (overflow) complaints.push(`${label}: too wide: ${overflow.join(" | ")}`);
      if (isDefaultRun ? size === NARROW && colorScheme === theme : size !== PHONE) {
        const { violations } = await page.evaluate(() => window.axe.run());
        complaints.push(...violations.map((one) => `${label}: ${one.id}: ${one.nodes[0].html}`));
      }
      if (job.shots) await page.screenshot({ path: join(job.shots, `${label}.png`) });
    }
  await page.setViewportSize(before);
}

// Leaves the page with the phrases through `proceed`, and returns each field of the check with its word.
export async function phraseAnswers(page, proceed) {
  const [recovery, successor] = await Promise.all(
    [0, 1].map((at) => page.locator(".words").nth(at).locator("li:visible").allTextContents()),
  );
  await proceed();
  await page.waitForURL(/check/);
  const names = await page.locator(".pair input").evaluateAll((all) => all.map((one) => one.name));
  return names.map((name) => [`[name=${name}]`, { recovery, successor }[name.split("-")[0]][name.split("-")[1] - 1]]);
}
