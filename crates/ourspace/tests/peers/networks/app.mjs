// Connects an account in the app, cross-posts, replies, and imports an archive after its preview.
import { complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const page = await open(browser, job.app);
const go = (path) => page.goto(new URL(path, job.app).href);
await page.getByRole("link", { name: "Connect an account" }).click();
const card = page.locator(`#${job.network}`);
await card.locator("summary").click();
await card.getByText("IP address").waitFor();
await inspect(page, "connect");
if (job.network === "mastodon") {
  await card.locator("[name=handle]").fill("localhost:8001");
  await card.getByRole("button").click();
  await page.fill("[name=login]", "ada");
  await page.fill("[name=passwd]", job.password);
  await page.click("[type=submit]");
  await card.getByText("@ada@").waitFor();
} else {
  await card.locator("[name=servers]").fill("ws://localhost:8001");
  await card.getByRole("button").click();
  await card.getByText("Disconnect").waitFor();
  await inspect(page, "connected");
  await go("/people");
  await page.fill("#whom", job.handle);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Unfollow" }).waitFor();
  await inspect(page, "foreign-profile");

  await go("/");
  await page.waitForFunction(() => document.querySelector(".pictures img")?.naturalWidth > 0);
  for (const [text, audience] of [
    ["CANARY", "friends"],
    ["From the app", "public"],
  ]) {
    await page.selectOption("[name=audience]", "public");
    await page.getByRole("switch", { name: "Nostr" }).check();
    await page.selectOption("[name=audience]", audience);
    await page.fill("#text", text);
    if (audience === "public") {
      await page.locator(".copies").getByText(text).waitFor();
      await inspect(page, "copy-preview");
    }
    await page.click("#composer .send .button");
    await page.locator(".post", { hasText: text }).waitFor();
  }
  await page.getByRole("link", { name: "On Nostr" }).waitFor();
  const post = page.locator(".post", { has: page.locator(".pictures") });
  await post.getByRole("button", { name: "Like" }).click();
  await post.locator("[aria-pressed=true]").waitFor();
  await post.locator("[data-reply]").click();
  await post.getByText("Your reply goes to Nostr").waitFor();
  await post.locator("textarea").fill("Nice photo");
  await post.locator(".send .button").click();
  await page.locator(".post .text", { hasText: "Nice photo" }).waitFor();
  await inspect(page, "foreign-timeline");
  const own = page.locator(".post", { hasText: "From the app" });
  await own.locator("[data-reply]").click();
  await own.getByRole("switch", { name: "Nostr" }).waitFor();

  await go("/moving");
  await page.setInputFiles("[name=file]", job.archive);
  await page.click('form[action="/moving"] button');
  await page.getByText("Nothing is published yet").waitFor();
  await inspect(page, "import-preview");
  await page.click("[name=confirmed]");
  await page.locator("[role=status] li").first().waitFor();
}
await browser.close();
console.log(JSON.stringify({ complaints }));
