// Ada finds her contacts, previews an account and follows a starter pack in Chromium.
// Prints {complaints} from axe.
import assert from "node:assert/strict";
import { complaints, inspect, job, launch } from "./tests/peers/common.mjs";
import { waitForSwaps } from "./tests/peers/swapping.mjs";

const browser = await launch();
const page = await (await browser.newContext({ reducedMotion: "reduce" })).newPage();
page.setDefaultTimeout(60_000);
waitForSwaps(page);
page.on("pageerror", (error) => complaints.push(error.message));

const go = (path) => page.goto(new URL(path, job.app).href);
const shows = (text) => page.getByText(text).first().waitFor();
const press = (name) => page.getByRole("button", { name, exact: true }).first().click();
const loaded = (selector) => page.waitForFunction((one) => document.querySelector(one)?.naturalWidth > 0, selector);

async function lookUp(text) {
  await go("/people");
  await page.fill("#whom", text);
  await press("Look up");
}

try {
  await page.goto(job.app);
  await go("/settings");
  await page.getByRole("link", { name: "Choose who can find you" }).click();
  await shows("US$300");
  await page.fill("[name=identifier]", job.own);
  await press("Save");
  await shows("Findable by mutual contacts");
  await inspect(page, "settings");

  await go("/contacts");
  await page.fill("[name=region]", "us");
  const dataTransfer = await page.evaluateHandle(() => {
    const dropped = new DataTransfer();
    dropped.items.add(new File(["Name;Phone\r\n<b>Bea</b>;(202) 555-0143\r\nBroken;12\r\n"], "contacts.csv"));
    return dropped;
  });
  await page.dispatchEvent("h1", "drop", { dataTransfer });
  await shows("Contacts imported: 1");
  await shows("Line ");
  await press("Find my contacts");
  await shows("has you in their address book");
  await go("/contacts");
  await shows("<b>Bea</b>");
  await shows("Bea Brown");
  await loaded('.matches img[src^="/previews/"]');
  await inspect(page, "matches");

  await page.getByRole("link", { name: /Bea Brown/ }).click();
  await shows("A photo by Bea Brown");
  await loaded("[data-part=preview] .pictures img");
  await inspect(page, "preview");
  await go("/contacts");
  await press("Follow");
  await shows("Following");

  await lookUp(job.cy);
  await shows("Cy Young");
  assert(!page.url().includes("example"));
  await lookUp("nobody@example.org");
  await shows("Is this a Mastodon handle?");
  await inspect(page, "no-match");

  await go("/people");
  await shows("Followed by");
  await page.reload();
  await shows("Dee Dale");
  await inspect(page, "people");

  await lookUp(job.pack);
  await shows("Green thumbs");
  await inspect(page, "pack");
  await page.getByRole("button", { name: /Follow all/ }).click();
  await page.getByRole("button", { name: "Unfollow" }).waitFor();

  await go("/contacts");
  page.once("dialog", (dialog) => dialog.accept());
  await press("Delete address book");
  await page.waitForFunction(() => !document.querySelector("#remove"));
  await go("/settings/contacts");
  page.once("dialog", (dialog) => dialog.accept());
  await press("Withdraw");
  await page.getByText("Findable by mutual contacts").waitFor({ state: "detached" });
  console.log(JSON.stringify({ complaints }));
} finally {
  await browser.close();
}
