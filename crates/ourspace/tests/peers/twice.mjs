// Submits every form with a double tap, or with `job.cut` twice with its first response cut off. Prints the forms, and the faults.
import { setTimeout as sleep } from "node:timers/promises";
import { complaints, job, launch, open } from "./tests/peers/common.mjs";
import { crawl, shape } from "./tests/peers/crawl.mjs";

// These end the session or start other programs, so they are only tapped twice.
const FINAL = /^\/(settings\/(quit|recover|repair|password|encryption|startup|phone|mirror\/change)|look|network\/tor)\b/;
// These take away what other forms need, so they come last.
const LATE = /delete|remove|leave|block|hide|mute|decide|revoke/;
const BUTTON = "button:not([type=button])";

// Runs in the page: each form's action and first button, which together name it.
function forms(selector) {
  return [...document.forms].map((form) => {
    const button = form.querySelector(selector);
    const isUsable = form.getAttribute("method") === "post" && button && !form.closest("dialog, [hidden]");
    return (
      isUsable && `${form.getAttribute("action") ?? location.pathname} ${button.name} ${[...form.elements].find((one) => one.name)?.name}`
    );
  });
}

// Runs in the page: fills in what is empty, and submits. Returns false if the page has removed the form by itself.
function submit(name, selector, times, forms) {
  const form = (globalThis.tapped ??= document.forms[forms(selector).indexOf(name)]);
  if (!form?.isConnected) return false;
  const VALUES = { url: "https://a.example/", date: "2041-05-01", number: "2" };
  for (const field of form.querySelectorAll("textarea, input:not([type=hidden], [type=file])")) {
    if (["checkbox", "radio"].includes(field.type)) field.checked ||= field.required;
    else if (!field.value && (field.required || field.matches("[name=text]"))) field.value = VALUES[field.type] ?? "Once";
  }
  form.noValidate = true;
  for (let tap = 0; tap < times; tap++) form.requestSubmit(form.querySelector(selector));
  return true;
}

const browser = await launch();
const page = await open(browser, job.app);
page.on("dialog", (dialog) => dialog.accept());
const found = new Map();
for await (const path of crawl(page, 2))
  for (const name of await page.evaluate(forms, BUTTON)) if (name && !found.has(shape(name))) found.set(shape(name), [path, name]);

let onPost;
// A conversation saves its draft, and a timeline its position, without a form.
const isDraft = (request) => /\/messages\/\w+\/settings$/.test(request.url()) && request.postData()?.startsWith("draft=");
const isForm = (request) =>
  request.method() === "POST" && !isDraft(request) && (request.isNavigationRequest() || "idempotency-key" in request.headers());
const keyOf = (request) => request.headers()["idempotency-key"] ?? new URL(request.url()).searchParams.get("once");
await page.route("**/*", (route) => (isForm(route.request()) ? onPost(route) : route.fallback()));

// Without the event stream, no live update replaces a form or reloads the page between two taps.
await page.route(/\/live\?/, (route) => route.fulfill({ status: 204 }));

// Opens a form's page, and returns a function that submits it.
async function reach([path, name]) {
  await page.goto(new URL(path, job.app).href);
  return (times) => page.evaluate(`(${submit})(...${JSON.stringify([name, BUTTON, times])}, ${forms})`);
}
const nextPost = () => Promise.race([new Promise((resolve) => (onPost = resolve)), sleep(10_000, undefined, { ref: false })]);

const doubled = [];
for (const [label, form] of job.cut ? [] : found) {
  const tap = await reach(form);
  const first = nextPost();
  if (!(await tap(2))) continue;
  const routes = [await first];
  onPost = (route) => routes.push(route);
  await sleep(100);
  if (routes.length !== 1 || !routes[0] || !keyOf(routes[0].request()))
    complaints.push(`${label}: ${routes.filter(Boolean).length} requests, or no key`);
  await Promise.all(routes.map((route) => route?.abort("aborted")));
  doubled.push(label);
}

// The node's response to a request, which the page never gets. Node.js does not resolve the app's name.
async function cut(route) {
  const request = route.request();
  const url = new URL(request.url());
  const headers = { ...(await request.allHeaders()), host: url.host, "sec-fetch-site": "same-origin" };
  url.hostname = "127.0.0.1";
  const response = await route.fetch({ url: url.href, headers, maxRedirects: 0 });
  return { key: keyOf(request), status: response.status(), location: response.headers().location, text: await response.text() };
}

const repeated = [];
for (const [label, form] of [...(job.cut ? found : [])].sort(([one], [other]) => LATE.test(one) - LATE.test(other))) {
  const tap = !FINAL.test(label) && (await reach(form));
  if (!tap) continue;
  let post = nextPost();
  if (!(await tap(1))) continue;
  let route = await post;
  const first = await cut(route);
  // A browser that has sent the form itself repeats the same request.
  if (!route.request().isNavigationRequest()) {
    post = nextPost();
    await route.abort("connectionreset");
    await page.waitForFunction(() => !document.querySelector("form[aria-busy]"));
    if (!(await tap(1))) continue;
    route = await post;
  }
  const second = route && (await cut(route));
  await route?.abort("aborted");
  const isDownload = !first.location && first.status === 200 && !/^\s*[<{]|^$/.test(first.text);
  if (first.key !== second?.key || (first.status < 400 && !isDownload && JSON.stringify(first) !== JSON.stringify(second)))
    complaints.push(`${label}: ${JSON.stringify([first, second]).slice(0, 400)}`);
  if (first.status >= 500) complaints.push(`${label}: ${first.status}`);
  repeated.push(`${label} ${first.status}`);
}
await browser.close();
console.log(JSON.stringify({ complaints, doubled, repeated }));
