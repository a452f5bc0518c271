// A community on phones: joining by its link, posting, and moderating.
import assert from "node:assert/strict";
import { test } from "node:test";
import { club, until } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

async function write(phone, text, file) {
  await phone.app.locator("#text").fill(text);
  if (file) {
    await phone.app.locator("[data-choose]").setInputFiles(file);
    await phone.app.locator("[data-files] [name=alt]").fill("Noise");
  }
  await phone.app.locator("#composer .send > .button").click();
  await phone.app.locator(".post", { hasText: text }).waitFor();
}

test("a phone founds a private community, and another joins, reads its history and is moderated", async (t) => {
  const { mirror, ada, invite } = await club(t);
  const bea = await new Phone(t).join(await invite(), "Bea");
  await bea.go("/communities");
  await bea.inspect("communities-empty");
  await bea.app.locator("[name=name]").fill("Town choir <b>");
  await bea.app.locator("[name=rules]").fill("Tuesdays at 7.\nBe kind.");
  await bea.press("Create community");
  await write(bea, "Before anyone came", sample("a.jpg", "640x480"));
  await bea.inspect("community");
  await bea.app.getByRole("link", { name: "Invite", exact: true }).click();
  const link = await bea.app.locator("#invitation code.link").innerText();
  await bea.inspect("community-invite");
  const { community: id } = await ada.run("invite", "accept", link);
  const path = `/communities/${id}`;
  await bea.go(`${path}/settings`);
  await bea.app.locator("[name=posting]").selectOption("approved");
  await bea.app.locator("form:has([name=posting]) .button").click();
  await ada.sees('"posting":"approved"', "community", "list");
  await bea.inspect("community-settings");

  const cy = new Phone(t);
  await cy.open(link);
  await cy.page.getByText(/the private community “\u2068?Town choir <b>/).waitFor();
  await cy.page.fill("[name=name]", "Cy");
  await cy.page.click("[data-text=join]");
  await cy.sees("Town choir <b>");
  await cy.inspect("community-welcome");
  await cy.app.getByText("Say hello").click();
  await cy.sees("Before anyone came");
  const image = cy.app.locator(".post img[alt=Noise]");
  await image.scrollIntoViewIfNeeded();
  await until("the photo", () => image.evaluate((one) => one.naturalWidth > 0));
  await write(cy, "Hello from Cy");
  await cy.sees("once a moderator has approved");
  await cy.inspect("community-newcomer");

  await bea.go(path);
  await bea.app.getByText("Posts waiting for approval: 1").click();
  await bea.sees("Approving someone");
  await bea.inspect("community-held");
  await bea.press("Approve");
  await ada.sees("Hello from Cy", "timeline", "--community", id);
  await bea.go("/");
  await bea.sees("Hello from Cy");
  await bea.inspect("community-timeline");
  await cy.go(path);
  const reported = cy.app.locator(".post", { hasText: "Before anyone came" });
  await reported.locator("summary").click();
  await reported.getByText("Report to moderators").click();
  await cy.app.locator("[name=reason]").fill("Too loud");
  await cy.app.locator("form:has([name=reason]) .button").click();
  const { account } = (await ada.run("community", "members", id)).find((one) => one.display_name === "Cy");
  await until("the report", async () => {
    await bea.go(`/messages/${account}`);
    return bea.app.getByText("Open the reported post").isVisible();
  });
  await bea.inspect("community-report");
  await bea.press("Accept");
  await bea.go(`/messages/${account}`);
  await bea.app.getByText("Open the reported post").click();
  await bea.sees("Before anyone came");
  await cy.go(path);
  await bea.go(`${path}/members`);
  await bea.inspect("community-members");
  await bea.go(path);
  const post = bea.app.locator(".post", { hasText: "Hello from Cy" });
  await post.locator("summary").click();
  await bea.inspect("community-menu");
  bea.page.once("dialog", (dialog) => dialog.accept());
  await post.getByRole("button", { name: "Ban", exact: true }).click();
  await cy.sees("has banned you");
  assert.equal(await cy.app.locator("#composer").count(), 0);
  await write(bea, "After the ban");
  await ada.sees("After the ban", "timeline", "--community", id);
  await cy.go(path);
  await cy.sees("Before anyone came");
  assert.equal(await cy.app.getByText("After the ban").count(), 0);
  await cy.go("/communities");
  await cy.inspect("communities");
  await bea.go("/communities");
  await bea.app.getByText("New community").click();
  await bea.app.locator("[name=name]").fill("Open garden");
  await bea.app.locator("[name=private][value=false]").check();
  await bea.press("Create community");
  await bea.app.locator(".shortcuts").getByText("Settings").click();
  assert.ok((await bea.app.getByText("Open page").getAttribute("href")).startsWith(`${mirror.url}c/`));
  await Promise.all([bea.leave(), cy.leave()]);
});
