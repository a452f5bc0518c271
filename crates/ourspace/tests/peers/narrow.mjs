// Visits every page at 320 pixels, with its menus and folds open. Prints the pages, and what sticks out.
import { join } from "node:path";
import { complaints, job, launch, open } from "./tests/peers/common.mjs";
import { crawl, shape } from "./tests/peers/crawl.mjs";

// Runs in the page: the innermost elements that make it scroll, and the labels of audiences that are cut off.
function faults() {
  for (const fold of document.querySelectorAll("details:not(.menu)")) fold.open = true;
  const all = [...document.querySelectorAll("body *")];
  const sticksOut = (one) => one.getBoundingClientRect().right > innerWidth + 1 || one.scrollWidth > innerWidth;
  const scrolls = (one) => one.scrollWidth > one.clientWidth + 1;
  const isWide = scrolls(document.documentElement) || [...document.querySelectorAll("main, .bubbles, [role=log]")].some(scrolls);
  const wide = isWide ? [document.body, ...all].filter(sticksOut).slice(-2) : [];
  const cut = [...document.querySelectorAll(".post .lock, .post .lock bdi")].filter((one) => one.clientWidth && scrolls(one));
  return [...(isWide ? ["scrolls"] : []), ...[...wide, ...cut].map((one) => one.outerHTML.slice(0, 160))];
}

const browser = await launch();
const page = await open(browser, job.app, { viewport: { width: 320, height: 640 } });
const pages = [];
for await (const path of crawl(page, 4)) {
  pages.push(shape(path));
  complaints.push(...(await page.evaluate(faults)).map((fault) => `${shape(path)}: ${fault}`));
  if (job.shots)
    await page.screenshot({ path: join(job.shots, `narrow-${pages.length}${shape(path).replace(/\W/g, "-").slice(0, 60)}.png`) });
}
await browser.close();
console.log(JSON.stringify({ complaints, pages: [...new Set(pages)] }));
