// Visitors of a mirror's websites, a user and the operator.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const invitation = job.invitation.split("#")[1];
const page = await open(browser, job.invitation, { ignoreHTTPSErrors: true });
const follow = (name) => page.getByRole("link", { name }).click();
await page.getByRole("heading", { name: "Ada invites you" }).waitFor();
assert.equal(await page.getAttribute("#open", "href"), invitation);
await page.getByRole("link", { name: ".deb" }).waitFor();
await inspect(page, "club-invitation");
await page.goto(job.invitation.replace(/0x.{40}/, `0x${"1".repeat(40)}`));
await page.locator("#subscribe").waitFor();
assert.equal(await page.getAttribute("#open", "href"), invitation.split("?")[0]);

await page.goto(job.post);
await inspect(page, "club-post");
await follow("Verify signature");
await page.locator(".genuine ~ #posts").getByText("Old 1234").waitFor();
await inspect(page, "club-verified");
const reader = page.url();
await page.route("**/posts/*/index.html", (route) => route.fulfill({ body: "<article><time></time>Forged</article>" }));
await page.reload();
await page.getByText("Verification failed").waitFor();
await page.goto(reader.replace(/post=.*/, `post=${"a".repeat(16)}`));
await page.getByText("may have been deleted").waitFor();

await page.goto(job.post);
await follow("Report");
await page.fill("textarea", "<b>Spam</b>");
await inspect(page, "club-report");
await page.click("button");
await page.getByText("Thank you").waitFor();
const mirror = await open(browser, job.mirror);
await mirror.getByText("<b>Spam</b>").waitFor();
await inspect(mirror, "club-operator");

const ada = await open(browser, job.ada);
await ada.goto(new URL("/settings/mirror", job.ada).href);
await ada.locator("[name=handle]").first().fill("lovelace");
await ada.getByRole("button", { name: "Save" }).click();
await ada.getByRole("link", { name: "@lovelace" }).waitFor();
await ada.getByRole("button", { name: "Invite a guest" }).click();
await ada.getByText("ourspace-mirror:").waitFor();
await inspect(ada, "club-settings");
await browser.close();

// These links have the earlier handle.
const puppeteer = createRequire(join(job.modules, "x.js"))("puppeteer-core");
const firefox = await puppeteer.launch({ browser: "firefox", executablePath: "/usr/bin/firefox-esr", acceptInsecureCerts: true });
const tab = await firefox.newPage();
tab.setDefaultTimeout(90_000);
await tab.goto(job.invitation);
assert.equal(await tab.$eval("#open", (link) => link.href), invitation);
await tab.goto(reader);
await tab.waitForFunction(() => document.querySelector(".genuine ~ #posts")?.textContent.includes("Old 1234"));
await firefox.close();
console.log(JSON.stringify({ complaints }));
