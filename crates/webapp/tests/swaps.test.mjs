// Pages change inside one document of the frame.
import assert from "node:assert/strict";
import { test } from "node:test";
import { assertNoLeak } from "../../ourspace/tests/peers/swapping.mjs";
import { club } from "./native.mjs";
import { Phone } from "./phone.mjs";

test("the shell follows swapped pages, and a thousand of them leak nothing", async (t) => {
  const { ada, invite } = await club(t);
  await ada.run("post", "Rehearsal on Sunday");
  const phone = await new Phone(t).join(await invite(), "Bea");
  await phone.sent();
  await phone.sees("Rehearsal on Sunday");
  await phone.app.locator("#messages").tap();
  assert.match(await phone.page.title(), /Messages/);
  await phone.page.reload();
  const conversation = await phone.app.locator("#conversations > [id^=c-]").first().getAttribute("href");
  const frame = phone.page.frames().at(-1);
  await frame.evaluate("window.isFirst = true");
  const paths = [conversation, ...["/", "/messages", "/people", "/settings"].map((path) => conversation.replace(/\/messages.*/, path))];
  t.diagnostic(await assertNoLeak(phone.devtools, frame, paths, 1000));
  assert.ok(await frame.evaluate("window.isFirst"));
  await phone.leave();
});
