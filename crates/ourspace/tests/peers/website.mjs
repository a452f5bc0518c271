// Checks every link of a website without scripts, then its search and its themes.
import assert from "node:assert/strict";
import { complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const base = `${job.host}paper/`;
const plain = await open(browser, base, { javaScriptEnabled: false });
const sitemap = await (await fetch(`${base}sitemap.xml`)).text();
const urls = new Set([...sitemap.matchAll(/<loc>(.*?)</g)].map((match) => match[1]));
assert.equal(urls.size, 22);
for (const url of urls) {
  const response = await fetch(url);
  assert.ok(response.ok && url.startsWith(base), url);
  const [body, { hash }] = [await response.text(), new URL(url)];
  assert.ok(!hash || body.includes(`id="${hash.slice(1)}"`), url);
  if (!url.endsWith("/") || url.includes("/feed/")) continue;
  await plain.goto(url);
  const links = await plain.$$eval('[href], [src], [property="og:image"]', (all) =>
    all.flatMap((one) => [one.href ?? one.src ?? one.content, ...(one.srcset?.match(/\S+webp/g) ?? [])]),
  );
  for (const link of links.map((link) => new URL(link, url))) if (link.protocol === "http:") urls.add(link.href);
}
await plain.goto(`${base}bench/`);
assert.equal(await plain.getAttribute('[property="og:title"]', "content"), "A bench from <one> sheet & a saw");

const page = await open(browser, `${base}search/`);
await page.fill("input", "MEASURE twice");
await page.getByText("1 / 14").waitFor();
await inspect(page, "site-search");
for (const path of [
  "paper/",
  "magazine/",
  "minimal/",
  "paper/bench/",
  "magazine/bench/",
  "minimal/bench/",
  "paper/notes/",
  "paper/archives/",
  "paper/tip/",
]) {
  await page.goto(job.host + path);
  await inspect(page, `site-${path.replaceAll("/", "")}`);
}
await browser.close();
console.log(JSON.stringify({ complaints }));
