// Measures times, traffic and memory. Run it with `cargo xtask bench browser`.
import { execFileSync, execSync, spawn } from "node:child_process";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { BUNDLE, PROGRAM, club, staticHost, until } from "./native.mjs";
import { Phone, sample } from "./phone.mjs";

// Chromium's own throttling leaves workers out, so this stops the whole renderer for 6 ms of every 8.
const THROTTLE = `
  const pause = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
  const signal = (name) => process.argv.slice(1).forEach((id) => { try { process.kill(id, name) } catch {} })
  for (;;) { signal('SIGSTOP'); pause(6); signal('SIGCONT'); pause(2) }`;

async function timed(step) {
  const start = performance.now();
  await step();
  return Math.round(performance.now() - start);
}

const middle = (times) => Math.round(times.toSorted((a, b) => a - b)[times.length >> 1]);

async function median(runs, measure) {
  const times = [];
  while (times.length < runs) times.push(await sleep(1000).then(measure));
  return middle(times);
}

// The bytes of the open connections to a mirror's HTTPS port.
const transferred = (mirror) =>
  [...`${execSync(`ss -tin dport = :${mirror.url.port}`)}`.matchAll(/bytes_(?:sent|received):(\d+)/g)].reduce(
    (sum, match) => sum + Number(match[1]),
    0,
  );

// From the start of the shell's or the frame's navigation to the frame's first content, by the browser's own clock.
const painted = (phone, since) =>
  phone.page.evaluate(`new Promise((resolve) => {
  const observe = () => new frames[0].PerformanceObserver(() => {
    const [paint] = frames[0].performance.getEntriesByName('first-contentful-paint')
    if (paint) resolve(frames[0].performance.timeOrigin + paint.startTime - ${since}.performance.timeOrigin)
  }).observe({ type: 'paint', buffered: true })
  document.querySelector('main').hidden ? observe() : addEventListener('page', observe, { once: true })
})`);

async function publish(ada, posts) {
  const items = Array.from({ length: posts }, (_, number) => ({
    id: `${number}`,
    content_text: `Post ${number}.`,
    date_published: new Date(Date.now() - (number + 1) * 3_600_000),
  }));
  await ada.pipe(JSON.stringify({ version: "https://jsonfeed.org/version/1.1", title: "Ada", items }), "import", "-");
  await ada.run("host", "wait");
}

// From the click to the first frame that shows the next page. With `touchMs`, a finger has rested on the link for that long.
async function tapped(phone, selector, touchMs) {
  const { start, ready, isSwapped } = await phone.page.evaluate(
    async ([selector, touchMs]) => {
      const before = frames[0].document;
      const link = before.querySelector(selector);
      // A main thread that is busy when the finger lifts counts too.
      const start = performance.now() + touchMs;
      if (touchMs) link.dispatchEvent(new frames[0].PointerEvent("pointerdown", { bubbles: true }));
      if (touchMs) await new Promise((resolve) => setTimeout(resolve, start - performance.now()));
      link.click();
      await new Promise((resolve) => addEventListener("page", resolve, { once: true }));
      await new Promise((resolve) =>
        frames[0].requestAnimationFrame(() => frames[0].scheduler.postTask(resolve, { priority: "user-blocking" })),
      );
      return { start, ready: performance.now(), isSwapped: frames[0].document === before };
    },
    [selector, touchMs],
  );
  return Math.round((isSwapped ? ready : await painted(phone, "self")) - start);
}

const TOUR = { list: "#messages", conversation: "#conversations > [id^=c-]", timeline: ".rail > a:nth-child(2)", thread: ".post .when" };
const TOUCH_MS = 80;

async function tour(phone, touchMs) {
  const times = {};
  for (const [page, selector] of Object.entries(TOUR)) times[page] = await sleep(1000).then(() => tapped(phone, selector, touchMs));
  return times;
}

const medians = (rounds) => Object.fromEntries(Object.keys(rounds[0]).map((name) => [name, middle(rounds.map((round) => round[name]))]));

// Runs in each frame. It notes when a timeline has been painted, when its composer's script has kept some typing, and when the node's posts show.
function markStart() {
  const mark = (name) => ((top.marks ??= {})[name] ??= performance.timeOrigin + performance.now() - top.performance.timeOrigin);
  const afterFrame = (name) => scheduler.postTask(() => mark(name), { priority: "user-blocking" });
  (function check() {
    const [post, field] = [".post", "#text"].map((selector) => document.querySelector(selector));
    if (top === self) return;
    if (post && field && document.styleSheets.length) {
      afterFrame("usable");
      if (!document.querySelector("[data-add][hidden]")) afterFrame("scripted");
      if (!document.querySelector("[data-stored]")) afterFrame("live");
    }
    if (Object.keys(top.marks ?? {}).length < 3) requestAnimationFrame(check);
  })();
}

// It needs `markStart`, and a phone that shows the timeline.
async function restart(phone) {
  await sleep(6000);
  await phone.page.reload({ waitUntil: "commit" });
  await sleep(5000);
  return until("the start", () => phone.page.evaluate(() => Object.keys(self.marks ?? {}).length === 3 && self.marks));
}

async function starts(phone) {
  await phone.go("/");
  await phone.page.addInitScript(markStart);
  const rounds = [];
  while (rounds.length < 5) rounds.push(await restart(phone));
  return medians(rounds);
}

test("beside the last release, CPU slowed 4 times, 1000 posts", async (t) => {
  const phones = [];
  for (const bundle of [BUNDLE, process.env.OURSPACE_RELEASED_WEBAPP]) {
    const host = Object.assign(await staticHost(t), { bundle });
    const { ada, invite } = await club(t, host.url);
    await publish(ada, 1000);
    const phone = await new Phone(t).join(await invite(), "Bea");
    await phone.sees("Post 0.");
    for (let number = 0; number < 20; number++) await ada.run("message", "send", phone.account, `Message ${number}`);
    // This loads the pages' scripts.
    await tour(phone, 0);
    phones.push(phone);
  }
  await sleep(20_000);
  const throttle = spawn(process.execPath, ["-e", THROTTLE, ...phones.flatMap((phone) => phone.renderers())]);
  // The phones take turns, since a shared machine's speed drifts.
  async function compare(what, measure) {
    const rounds = [[], []];
    while (rounds[1].length < 5) for (const at of [0, 1]) rounds[at].push(await measure(phones[at]));
    const [current, released] = rounds.map(medians);
    const ratio = (name) => (current[name] / released[what === "start" ? "live" : name]).toFixed(2);
    for (const name in current) t.diagnostic(`${what}, ${name}: ${current[name]} ms, released ${released[name]} ms, ${ratio(name)}×`);
  }
  try {
    await compare("touch", (phone) => tour(phone, TOUCH_MS));
    await compare("click", (phone) => tour(phone, 0));
    for (const phone of phones) await phone.go("/").then(() => phone.page.addInitScript(markStart));
    await compare("start", restart);
  } finally {
    throttle.kill();
    for (const phone of phones) await phone.kill();
  }
});

for (const [slowdown, posts] of [
  [1, 1000],
  [4, 1000],
  [4, 10_000],
])
  test(`CPU slowed ${slowdown} times, ${posts} posts`, async (t) => {
    const host = Object.assign(await staticHost(t), { bytesPerMs: 1250 });
    const { mirror, ada, invite } = await club(t, host.url);
    await publish(ada, posts);
    const link = await invite();
    const phone = new Phone(t);
    await phone.launch();
    await phone.open(new URL("/blank", host.url).href);
    const throttle = slowdown > 1 ? spawn(process.execPath, ["-e", THROTTLE, ...phone.renderers()]) : undefined;
    t.after(() => throttle?.kill());
    const figures = {};
    figures.invitationMs = await timed(() => phone.open(link).then(() => phone.page.locator("[name=name]").waitFor()));
    figures.firstPostMs =
      figures.invitationMs +
      (await timed(async () => {
        await phone.page.fill("[name=name]", "Bea");
        await phone.page.click("[data-text=join]");
        await phone.post("Hello");
        await phone.sent();
      }));
    figures.downloadBytes = host.sentBytes;
    await phone.go("/");
    await phone.sees("Post 0.");
    await sleep(20_000);
    figures.pageResponseMs = await median(11, () =>
      timed(() => phone.page.evaluate(async () => (await (await fetch("_/")).text()).length)),
    );
    figures.pagePaintMs = await median(11, () => phone.go("/").then(() => painted(phone, "frames[0]")));
    if (slowdown === 1) {
      await sleep(30_000);
      const before = transferred(mirror);
      await sleep(300_000);
      figures.idleBytesPerMinute = (transferred(mirror) - before) / 5;
      figures.megabytes = phone.megabytes();
    }
    figures.startMs = await starts(phone);
    t.diagnostic(JSON.stringify(figures));
  });

test("memory while a video plays", async (t) => {
  const { ada, invite } = await club(t);
  await ada.run("post", "A video", "--media", sample("a.mp4", "1280x720", 750), "--alt", "Noise");
  await ada.run("host", "wait");
  const phone = await new Phone(t).join(await invite(), "Bea");
  const video = () => phone.app.locator(".post video");
  const figures = {};
  for (const name of ["afterJoining", "afterRestart"]) {
    await video().evaluate((video) => Object.assign(video, { muted: true, loop: true }).play());
    const samples = [];
    while (samples.length < 100) samples.push(await sleep(250).then(() => phone.megabytes()));
    figures[name] = Math.max(...samples);
    await phone.close();
    await phone.open();
  }
  figures.videoBytes = await video().evaluate(async ({ src }) => (await (await fetch(src)).blob()).size);
  t.diagnostic(JSON.stringify(figures));
});

// The `community` benchmark, which is built beside the program, stores the history.
for (const slowdown of [1, 4])
  test(`CPU slowed ${slowdown} times, the first page of a private community with 100,000 posts`, async (t) => {
    const { mirror, ada, invite } = await club(t);
    await ada.run("community", "create", "Choir", "--private");
    const { link } = await ada.run("invite", "create", "--community", "Choir");
    const first = await invite();
    await ada.leave();
    await mirror.stop();
    execFileSync(join(dirname(PROGRAM), "community"), ["--fill", mirror.home], { input: link });
    await mirror.start();
    const phone = await new Phone(t).join(first, "Bea");
    await phone.go(`/invitation?link=${encodeURIComponent(link)}`);
    await sleep(10_000);
    const throttle = slowdown > 1 ? spawn(process.execPath, ["-e", THROTTLE, ...phone.renderers()]) : undefined;
    t.after(() => throttle?.kill());
    const before = transferred(mirror);
    const firstPageMs = await timed(() => phone.press("Join community").then(() => phone.sees("Post 99999 ")));
    t.diagnostic(JSON.stringify({ firstPageMs, bytes: transferred(mirror) - before }));
  });
