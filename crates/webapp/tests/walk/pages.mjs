// Times the app's pages and forms, which it finds by following links.

// Runs in a browser, on a page of the app. Returns the milliseconds or the error of each shape of request.
export async function walkPages({ root, first, rounds }) {
  const SKIPPED = /^\/(media|avatars|face|look|api\/|help\/.|backup|live)|\.(zip|svg|png)$/;
  // These end the session, or start other programs.
  const FINAL =
    /^\/(settings\/(quit|recover|repair|password|encryption|startup|phone|mirror)|look|network\/tor|return|phrases|devices|block)\b/;
  // These take away what other forms need.
  const LATE = /delete|remove|leave|block|hide|mute|decide|revoke|unfollow/;
  const VALUES = { url: "https://a.example/", date: "2041-05-01", number: "2" };
  const shape = (path) =>
    path
      .replace(/0x[\da-f]{40}/gi, "ACCOUNT")
      .replace(/[\w%-]{16,}|\bn[\da-f]{8}\b|\d{4,}/g, "ID")
      .replace(/([?&](?!tab=|feed=|with=)\w+=)[^&]*/g, "$1");
  const local = (url) => (url.origin === location.origin ? url.pathname.replace(root, "") + url.search : "/");
  const results = {};
  async function time(label, path, options) {
    const start = performance.now();
    const response = await fetch(root + path, options);
    const text = await response.text();
    const ms = performance.now() - start;
    // A form that was filled in blindly may be refused, and its time would mean nothing.
    (results[label] ??= []).push(response.ok ? ms : `${response.status} ${text.includes("<html") ? "" : text}`);
    return response.headers.get("Content-Type")?.startsWith("text/html") ? text : "";
  }

  const pages = new Map(first);
  const forms = new Map();
  const open = { headers: { "X-Visit": "open" } };
  for (const [name, path] of pages) {
    const page = new DOMParser().parseFromString(await time(`GET ${name}`, path, open), "text/html");
    for (let round = 1; round < rounds; round++) await time(`GET ${name}`, path, open);
    const resolve = (link) => local(new URL(link, location.origin + root + path));
    for (const link of [...page.links].map((link) => resolve(link.getAttribute("href"))))
      if (!SKIPPED.test(link) && !pages.has(shape(link))) pages.set(shape(link), link);
    for (const form of page.querySelectorAll("form[method=post]")) {
      const [action, button] = [resolve(form.getAttribute("action") ?? ""), form.querySelector("button:not([type=button])")];
      const label = `POST ${shape(action)} ${button?.name ?? ""}`.trim();
      if (!FINAL.test(action) && !forms.has(label)) forms.set(label, { form, action, button });
    }
  }
  for (const [label, { form, action, button }] of [...forms].sort(([first], [second]) => LATE.test(first) - LATE.test(second))) {
    for (const field of form.querySelectorAll("noscript")) field.remove();
    for (const field of form.querySelectorAll("textarea, input:not([type=hidden], [type=file])")) {
      if (["checkbox", "radio"].includes(field.type)) field.checked ||= field.required;
      else if (!field.value && (field.required || field.name === "text")) field.value = VALUES[field.type] ?? "Walk";
    }
    const data = new FormData(form, button);
    const body = form.enctype === "multipart/form-data" ? data : new URLSearchParams(data);
    await time(label, action, { method: "POST", headers: { "X-Check": "1" }, body });
  }
  return results;
}
