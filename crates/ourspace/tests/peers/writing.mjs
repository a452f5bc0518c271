// The article editor, the reading page, a poll and the emoji picker.
import assert from "node:assert/strict";
import { complaints, inspect, job, launch, open } from "./tests/peers/common.mjs";

const browser = await launch();
const go = (page, path) => page.goto(new URL(path, page.url()).href);
const [ada, bob] = [await open(browser, job.ada), await open(browser, job.bob)];
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

const questions = [];
ada.on("dialog", (dialog) => questions.push(dialog.message()) && dialog.accept());
await ada.fill("#text", "2*3*4 = 24, __init__.py");
await ada.click("#composer .send .button");
await go(ada, await ada.locator(".post", { hasText: "2*3*4" }).locator('[href^="/edit/"]').getAttribute("href"));
assert.equal(await ada.inputValue("[name=text]"), "2*3*4 = 24, __init__.py");

await go(ada, "/articles/new");
for (const [html, markdown] of [
  [
    '<h2>Oak</h2><p><b>Hard</b> <a href="javascript:x()">wood</a><script>x()</script> <img src="https://a.example/o.png" alt="grain" onerror="x()">',
    "## Oak\n\n**Hard** wood [grain](https://a.example/o.png)",
  ],
  [
    '<b style="font-weight:normal;" id="docs-internal-guid-1"><p><span>Soft </span><span style="font-weight:700;">pine</span></p></b>',
    "Soft **pine**",
  ],
]) {
  await ada.locator("[name=text]").evaluate((field, html) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/html", html);
    clipboardData.setData("text/plain", "plain");
    field.select();
    field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
  }, html);
  await ada.waitForFunction(() => document.querySelector("[name=text]").value !== "plain");
  assert.equal(await ada.inputValue("[name=text]"), markdown);
}
await ada.fill("[name=text]", "Saw\nGlue");
for (const key of ["Shift+Home", "Control+b", "Control+a"]) await ada.keyboard.press(key);
await press(ada, "Bulleted list");
assert.equal(await ada.inputValue("[name=text]"), "- Saw\n- **Glue**");
await ada.fill("[name=text]", "I wanted a bench that two people could carry.");
await press(ada, "Publish");
await ada.getByText("needs a title").waitFor();
assert.match(questions[0], /Everyone will be able to read/);
// Text that the node has not saved survives a reload.
await ada.route("**/articles", (route) => route.abort());
await ada.fill("[name=title]", "A <b>bench</b>");
await ada.reload();
await ada.unroute("**/articles");
await ada.locator("[name=text]").press("Control+End");
await press(ada, "Footnote");
await ada.keyboard.insertText("Barely.\n\n## Cuts\n\n```python\ndef area(): return 2*3*4\n```");
await ada.setInputFiles(".toolbar input", "demo/forest.jpg");
await ada.waitForFunction(() => document.querySelector("#blocks img")?.naturalWidth);
await ada.keyboard.insertText("Pines");
await ada.setInputFiles("[name=banner]", "demo/lake.jpg");
await ada.fill("[name=cover-alt]", "A lake");
await ada.evaluate(() => scrollTo(0, 0));
await inspect(ada, "editor");
await ada.fill("#at", "2099-05-01T09:00");
await press(ada, "Publish");
await ada.getByText("May 1, 2099").waitFor();
await inspect(ada, "drafts");
await ada.click(".draft a");
await press(ada, "Preview");
await ada.getByAltText("Pines").scrollIntoViewIfNeeded();
await ada.waitForFunction(() => [...document.querySelectorAll(".article img")].every((image) => image.naturalWidth));
await ada.getByRole("link", { name: "Edit", exact: true }).click();
await press(ada, "Publish");
await ada.waitForURL(/\/at\//);

await go(ada, "/");
await ada.fill("#text", "Lunch? ");
await press(ada, "Emoji");
await ada.fill(".emoji input", "pizza");
await inspect(ada, "emoji");
await ada.keyboard.press("Enter");
await ada.click("[data-poll] summary");
for (const [at, option] of ["Pizza", "Sushi", "Soup"].entries()) await ada.getByLabel(`Option ${at + 1}`).fill(option);
await ada.reload();
await inspect(ada, "poll-composer");
await ada.click("#composer .send .button");
await bob.getByText("Lunch? 🍕").waitFor();
await bob.getByLabel("Soup").check();
await inspect(bob, "poll");
await press(bob, "Vote");
await ada.getByText("100%").waitFor();
await inspect(bob, "poll-results");

await bob.click(".teaser");
assert.equal(await bob.textContent(".article h1"), "A <b>bench</b>");
assert.match(await bob.textContent(".footnotes"), /Barely/);
assert.equal(await bob.textContent(".hl-keyword"), "def");
await inspect(bob, "article");
await press(bob, "Like");
await bob.locator("[action$=unlike]").waitFor();
await bob.goto(`${bob.url()}/reactions`);
await bob.getByText("Liked by").waitFor();
await go(ada, "/");
await ada.fill("#text", "First");
await press(ada, "Add to thread");
await ada.keyboard.insertText("Second");
await ada.getByLabel("Replies and scheduling").click();
await ada.fill("[name=at]", "2099-05-01T09:00");
await ada.setInputFiles("[data-choose]", Array(200).fill({ name: "a.jpg", mimeType: "image/jpeg", buffer: Buffer.from("x") }));
await ada.getByText("at most 32 files").waitFor();
await ada.reload();
await inspect(ada, "thread-composer");
await press(ada, "Schedule");
await ada.getByText("Scheduled post").waitFor();
await inspect(ada, "scheduled");
await press(ada, "Publish now");
await ada.locator(".post", { hasText: "Second" }).waitFor();

// The left half of this avatar is red, and the right half blue.
await go(ada, "/settings");
const halves = await ada.evaluate(() => {
  const context = document.createElement("canvas").getContext("2d");
  for (const [at, fillStyle] of ["red", "blue"].entries()) Object.assign(context, { fillStyle }).fillRect(150 * at, 0, 150, 150);
  return context.canvas.toDataURL().split(",")[1];
});
await ada.setInputFiles("[name=file]", { name: "a.png", mimeType: "image/png", buffer: Buffer.from(halves, "base64") });
await ada.locator(".crop canvas").waitFor();
for (let step = 0; step < 12; step++) await ada.press(".crop canvas", "ArrowLeft");
await inspect(ada, "crop");
await ada.click('[action="/settings"] .button');
const blue = await ada.locator('.current[src^="/media"]').evaluate(async (image) => {
  await image.decode();
  const context = document.createElement("canvas").getContext("2d");
  context.drawImage(image, 0, 0, 10, 10);
  return context.getImageData(2, 5, 1, 1).data[2];
});
assert.ok(blue > 200);

await go(ada, "/website");
await inspect(ada, "website-settings");
await ada.getByText("Custom CSS").click();
await ada.fill("[name=css]", "h1 { color: rgb(1, 2, 3) }");
await Promise.all([ada.waitForEvent("download"), press(ada, "Download the website")]);
await press(ada, "Save and preview");
await ada.click("a.card");
await ada.waitForFunction(
  () => document.querySelector(".cover")?.naturalWidth && getComputedStyle(document.querySelector("h1")).color === "rgb(1, 2, 3)",
);
await browser.close();
console.log(JSON.stringify({ complaints }));
