// Measures messages and calls between two pages of the web app. Prints one JSON object.
const { process } = /** @type {any} */ (globalThis);
const job = JSON.parse(process.argv.at(-1));
const { median, open } = await import(job.pages);
const [ada, bea] = [await open(job.modules, job.apps[0]), await open(job.modules, job.apps[1])];
await ada.go(`/messages/${job.accounts[1]}`);
await bea.go(`/messages/${job.accounts[0]}`);

/** Runs in the receiving page. It notes the delay of each message, whose text is its time. */
function watch() {
  const delays = new Map();
  Object.assign(window, { delays });
  new MutationObserver(() => {
    const sent = Number(document.querySelector(".bubble:last-child p")?.textContent);
    if (!delays.has(sent)) delays.set(sent, Date.now() - sent);
  }).observe(document.body, { childList: true, subtree: true });
}

/** Runs in the sending page. */
function write() {
  const form = /** @type {HTMLFormElement} */ (document.querySelector("#send"));
  form.text.value = Date.now();
  form.requestSubmit();
}

/**
 * The frames that Ada sends and Bea gets during the measurement, and the delays of the tones.
 * @param {string} kind the name of the button that places the call
 */
async function call(kind) {
  await ada.button(kind);
  await bea.button(kind === "Voice call" ? "Answer" : "Answer without video");
  await bea.button("Mute");
  await ada.waitForTimeout(3000);
  const [start, ...before] = [Date.now(), ...(await Promise.all([ada.seen(), bea.seen()]))];
  await ada.waitForTimeout(1000 * job.seconds);
  const [sender, receiver] = await Promise.all([ada.seen(), bea.seen()]);
  const times = (/** @type {{at: number}[]} */ tones) => tones.map(({ at }) => at);
  const heard = times(receiver.speaker).filter((at) => at > start);
  const delays = heard.map((at) => at - Math.max(...times(sender.microphone).filter((spoken) => spoken <= at)));
  await ada.button("Hang up");
  for (const page of [ada, bea]) await page.button("Close");
  return {
    delay: median(delays),
    audio: (100 * (receiver.received[0] - before[1].received[0])) / (50 * job.seconds),
    video: (100 * (receiver.drawn - before[1].drawn)) / (20 * job.seconds),
  };
}

/**
 * Runs in the sending page: the time from an action to the frame that shows its result.
 * @param {string} action
 */
async function respond(action) {
  const state = () => location.pathname + document.querySelectorAll(".bubble").length;
  const before = state();
  const start = performance.now();
  const form = /** @type {HTMLFormElement} */ (document.querySelector("#send"));
  if (action === "send") {
    form.text.value = "Hello";
    form.requestSubmit();
  } else /** @type {HTMLElement} */ (document.querySelector("#conversations a:not([aria-current])")).click();
  while (state() === before) await new Promise((done) => setTimeout(done));
  await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
  return performance.now() - start;
}

/** @param {string} action */
async function responses(action) {
  const all = [];
  for (let count = 0; count < 20; count++) {
    await ada.waitForTimeout(1000);
    all.push(await ada.evaluate(respond, action));
  }
  return all;
}

await bea.evaluate(watch);
for (let count = 0; count < 50; count++) {
  await ada.evaluate(write);
  await ada.waitForTimeout(500);
}
const delays = await bea.evaluate(() => [.../** @type {any} */ (window).delays.values()].filter(Number.isFinite));
await ada.evaluate(() => fetch("/chats", { method: "POST", body: new URLSearchParams({ name: "Notes" }) }).then(() => {}));
const sent = median(await responses("send"));
// Every other switch opens the conversation that has the messages.
const switched = median((await responses("switch")).filter((_, at) => at % 2));
console.log(JSON.stringify({ message: median(delays), sent, switched, voice: await call("Voice call"), video: await call("Video call") }));
for (const page of [ada, bea]) await page.quit();
