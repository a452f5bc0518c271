// The example web client signs in through OAuth, and a feed is built, shared and added.
import { complaints, inspect, job, launch, open } from "../common.mjs";

const browser = await launch();
// Ada signs in by the printed link, so that the shared name remembers her secret one.
const ada = await open(browser, job.ada.replace(/\w+\.localhost/, "127.0.0.1"));
await ada.locator(".rail").waitFor();
const bob = await open(browser, job.bob);
const at = (path) => ada.goto(new URL(path, job.ada).href);
const click = (name, page = ada) => page.getByRole("button", { name, exact: true }).last().click();

await at("/settings/apps");
await ada.getByRole("switch").click();
const server = await ada.locator("[data-copy]").getAttribute("data-copy");
// As with Phanpy, the client is another site, and signs in through a popup.
await ada.goto(`${job.client.replace("127.0.0.1", "localhost")}index.html`);
const [popup] = await Promise.all([ada.waitForEvent("popup"), ada.evaluate("void window.open(location.href)")]);
await popup.waitForLoadState();
await popup.getByLabel("Server").fill(server);
await click("Sign in", popup);
await popup.getByRole("checkbox").first().waitFor();
await inspect(popup, "authorize");
await click("Authorize", popup);
await popup.getByLabel("Text").fill("Roses are <out> #garden");
await click("Post", popup);
await popup.locator("li", { hasText: "Roses are <out>" }).waitFor();
if (!(await popup.evaluate("Boolean(window.opener)"))) complaints.push("the popup has lost its opener");
await popup.close();
await at("/settings/apps");
await inspect(ada, "apps");
ada.once("dialog", (dialog) => dialog.accept());
await click("Revoke");
await ada.getByText("Apps with access").waitFor({ state: "detached" });

await at("/feeds/edit");
await ada.getByLabel("Name", { exact: true }).fill("Garden & <co>");
await ada.getByLabel("Hashtags").fill("#garden, plants");
await inspect(ada, "feed-editor");
await click("Save");
await ada.getByText("Roses are").waitFor();
await ada.getByRole("link", { name: "Custom" }).click();
await ada.waitForURL(/feeds$/);
await ada.getByText("Share", { exact: true }).last().click();
await inspect(ada, "feeds");
await click("Publish timeline");
await ada.getByText("Add this timeline").waitFor();
for (let round = 0; round < 100 && !(await bob.getByText("Add this timeline").isVisible()); round++) await bob.reload();
await inspect(bob, "shared-feed");
await click("Add this timeline", bob);
await bob.locator("[aria-current]", { hasText: "Garden & <co>" }).waitFor();
await bob.getByText("Roses are").waitFor();
await browser.close();
console.log(JSON.stringify({ complaints }));
