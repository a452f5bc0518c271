// Times every command, route, page and form, on a computer and in the browser app, in an account of the usual size and in one
// ten times as large. `OURSPACE_SEED` repeats an earlier run's accounts.
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { PROGRAM, folder } from "../native.mjs";
import { Phone } from "../phone.mjs";
import { Random, connect, feedFile, generate } from "./account.mjs";
import { walkPages } from "./pages.mjs";
import { readScript, runScript } from "./script.mjs";

const SEED = process.env.OURSPACE_SEED ?? randomUUID();
const SCALES = [1, 10];
const ROUNDS = 3;
const SHOWN = 12;
// Less growth than this is noise.
const MIN_GROWTH_MS = 3;
const SETTLE_MS = 10_000;

// The samples, by interface, scale and call.
const samples = {};
const results = (face, scale) => ((samples[face] ??= {})[scale] ??= {});
const untimed = {};

function commandNames(path = []) {
  const help = `${execFileSync(PROGRAM, ["help", ...(path.length ? path : ["--all"])])}`;
  const listed = path.length ? (help.match(/^Commands:\n(.+\n)+/m)?.[0] ?? "") : help.slice(0, help.indexOf("\nOptions:"));
  const names = [...listed.matchAll(/^ {2}([a-z][\w-]*) {2}/gm)].map(([, name]) => name).filter((name) => name !== "help");
  return names.length ? names.flatMap((name) => commandNames([...path, name])) : [path.join(" ")];
}

function freshValues(random) {
  const made = { text: random.text(), word: random.name(), stranger: random.address(), folder: folder(), feed: feedFile(random, 10) };
  Object.assign(made, { article: join(made.folder, "a.md"), contacts: join(made.folder, "a.csv") });
  writeFileSync(made.article, `# ${made.word}\n\n${made.text}\n`);
  writeFileSync(made.contacts, "Name,Email\nAda,ada@club.invalid\n");
  return made;
}

async function walkCommands({ ada, values }, random, times) {
  const { calls, skipped } = readScript("commands.txt");
  const known = [...skipped, ...calls.map(({ call }) => call)];
  untimed.commands = commandNames().filter((name) => !skipped.some((start) => `${name} `.startsWith(`${start} `)));
  untimed.commands = untimed.commands.filter((name) => !known.some((call) => `${call} `.startsWith(`${name} `)));
  for (let round = 0; round < ROUNDS; round++)
    await runScript(calls, { ...values, ...freshValues(random) }, times, (call, fill) => ada.run(...call.split(" ").map(fill)));
}

async function walkRoutes({ ada, values }, random, times) {
  const api = await connect(ada);
  const { calls, skipped } = readScript("routes.txt");
  const { paths } = await api("GET", "/openapi.json");
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path.replace("/api/v1", "")}`),
  );
  const isScripted = (route) => calls.some(({ call }) => new RegExp(`^${route.replace(/{\w+}/g, "[^/ ]+")}($|[ ?])`).test(call));
  const isSkipped = (route) => skipped.some((start) => `${route}/`.includes(` ${start}/`));
  const reads = routes.filter(
    (route) => /^GET [^{]*$/.test(route) && !isScripted(route) && !/ \/(events|call\/socket|balance|hosting|moves-import)$/.test(route),
  );
  calls.unshift(...reads.map((call) => ({ call })));
  untimed.routes = routes.filter((route) => !isScripted(route) && !isSkipped(route));
  const perform = (call, fill) => {
    const [, method, path, body] = fill(call).match(/(\S+) (\S+)(.*)/);
    return api(method, path, body && JSON.parse(body));
  };
  for (let round = 0; round < ROUNDS; round++) await runScript(calls, { ...values, ...freshValues(random) }, times, perform);
}

async function timeStarts(times, stop, start) {
  for (let round = 0; round < ROUNDS; round++) {
    await stop();
    const before = performance.now();
    await start();
    (times["starting, until the timeline"] ??= []).push(performance.now() - before);
  }
  await sleep(SETTLE_MS);
}

// The browser app restores the account from a file, which revokes the computer.
async function restoreOnPhone(t, { ada, invite }) {
  const file = join(folder(), "phone.backup");
  await ada.run("backup", "--for-phrase", file);
  const [url] = (await invite()).split("#");
  await ada.stop();
  const phone = new Phone(t);
  await phone.open(url);
  await phone.go("/return");
  await phone.app.getByText("Restore a backup file").click();
  const form = phone.app.locator('[action$="/return/file"]');
  await form.locator("[name=file]").setInputFiles(file);
  await form.locator("[name=list]").fill(ada.phrase);
  await form.locator("button").click();
  await phone.arrive();
  await phone.hasWholeBundle();
  return phone;
}

for (const scale of SCALES)
  test(`${scale} times the usual account, seed ${SEED}`, async (t) => {
    const random = new Random(`${SEED} ${scale}`);
    const world = await generate(t, random, scale);
    const { ada, values } = world;
    const named = { "/messages/FRIEND": values.bob, "/messages/OFFLINE": values.cy, "/messages/GROUP": values.group };
    const first = Object.entries(named).map(([name, id]) => [name, `/messages/${id}`]);
    first.push(["/at/ME", `/at/${values.me}`], ["/at/ME/POST", `/at/${values.me}/${values.mine}`]);
    first.push(
      ...["/", "/search?q=choir", "/messages?q=choir", "/write", "/chats", "/directory", "/held", "/moves"].map((path) => [path, path]),
    );
    const onPages = (page, root) => page.evaluate(walkPages, { root, first, rounds: ROUNDS });
    const restart = () => ada.start().then(async () => (await connect(ada))("GET", "/"));

    await timeStarts(results("commands", scale), () => ada.stop(), restart);
    await walkRoutes(world, random, results("routes", scale));
    await walkCommands(world, random, results("commands", scale));

    const phone = await restoreOnPhone(t, world);
    await sleep(SETTLE_MS);
    const live = () => phone.open().then(() => phone.app.locator("main:not([data-stored]) .post").first().waitFor());
    await timeStarts(results("phone", scale), () => phone.page.goto("about:blank"), live);
    Object.assign(results("phone", scale), await onPages(phone.page, `${new URL(phone.url).pathname}_`));
    await phone.close();

    // Otherwise the computer would learn that the phone has replaced it.
    await Promise.all([world.mirror.stop(), world.bob.stop()]);
    await ada.start();
    const browser = new Phone(t, { names: "EXCLUDE 127.0.0.1" });
    await browser.open(ada.app);
    await sleep(SETTLE_MS);
    Object.assign(results("pages", scale), await onPages(browser.page, ""));
  });

const median = (all) => all?.filter(Number.isFinite).sort((a, b) => a - b)[all.filter(Number.isFinite).length >> 1];

after(() => {
  for (const [face, byScale] of Object.entries(samples)) {
    const [usual, large = {}] = SCALES.map((scale) => byScale[scale]);
    const all = Object.keys(usual).map((call) => ({ call, usual: median(usual[call]), large: median(large[call]) }));
    const timed = all.filter(({ usual, large }) => usual && large);
    if (!timed.length) continue;
    const print = (title, rows) => {
      console.log(`\n${face}: ${title}, in milliseconds at ${SCALES.join(" and ")} times the usual size`);
      for (const row of rows.slice(0, SHOWN))
        console.log([row.usual, row.large].map((ms) => ms.toFixed(1).padStart(9)).join(""), "", row.call);
    };
    print(
      `the slowest of ${timed.length} (median ${median(timed.map((row) => row.large)).toFixed(1)})`,
      timed.toSorted((a, b) => b.large - a.large),
    );
    const growing = timed.filter((row) => row.large - row.usual > MIN_GROWTH_MS);
    print(
      "the fastest growing",
      growing.toSorted((a, b) => b.large / b.usual - a.large / a.usual),
    );
    for (const { call } of all.filter((row) => !timed.includes(row)))
      console.log(
        `refused: ${call}: ${[usual[call], large[call]]
          .flat()
          .find((sample) => typeof sample === "string")
          ?.replace(/\s+/g, " ")
          .slice(0, 160)}`,
      );
    if (untimed[face]?.length) console.log(`not timed: ${untimed[face].join(", ")}`);
  }
});
