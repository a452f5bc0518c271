// Shared by the browser tests of the computer and of the phone: waiting for a swapped page, and measuring leaks.
import assert from "node:assert/strict";

const PATCHED = Symbol();

async function isLoading(frame) {
  // A real navigation may have replaced the document or the frame.
  return frame.evaluate(() => "loading" in document.documentElement.dataset).catch(() => false);
}

// Playwright's actions wait for a navigation that they start. This has them wait for a swap too.
export function waitForSwaps(page) {
  const methods = Object.getPrototypeOf(page.mainFrame());
  if (methods[PATCHED]) return;
  methods[PATCHED] = true;
  for (const name of ["click", "press", "tap"]) {
    const act = methods[name];
    methods[name] = async function (...values) {
      await act.apply(this, values);
      if (values.at(-1)?.noWaitAfter) return;
      for (const frame of this.page().frames()) while (await isLoading(frame)) await new Promise((resolve) => setTimeout(resolve, 10));
    };
  }
}

// Changes pages `count` times, in rounds of `paths`, and checks that no nodes, listeners or memory remain of them.
export async function assertNoLeak(devtools, frame, paths, count) {
  const cycle = (rounds) =>
    frame.evaluate(
      async ([paths, rounds]) => {
        const { visit } = await import(new URL("navigation.js", document.querySelector("script").src));
        for (let round = 0; round < rounds; round++)
          for (const path of paths) {
            await visit(path);
            // Browsers ignore more than 200 changes of the history in ten seconds.
            await new Promise((resolve) => setTimeout(resolve, 60));
          }
      },
      [paths, rounds],
    );
  async function measure() {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    for (let pass = 0; pass < 3; pass++) await devtools.send("HeapProfiler.collectGarbage");
    return { ...(await devtools.send("Memory.getDOMCounters")), heap: (await devtools.send("Runtime.getHeapUsage")).usedSize };
  }
  await cycle(3);
  const before = await measure();
  await cycle(count / paths.length);
  const after = await measure();
  const figures = JSON.stringify({ before, after });
  for (const name of ["documents", "nodes", "jsEventListeners"]) assert.ok(after[name] <= before[name], figures);
  // The compiled code still grows a little.
  assert.ok(after.heap < before.heap + 1e6, figures);
  return figures;
}
