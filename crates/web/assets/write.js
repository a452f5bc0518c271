// Writing: files by choosing, dropping and pasting, each with its description. They are sent while one
// writes, and go on where they were after the page was loaded anew; the text is kept until it is published.
import { send as sendForm } from "./forms.js";
import { $, all, root, say, why } from "./app.js";
import { continuesWord, pastedFiles, typedMention, withAddresses } from "./input.js";
import { published } from "./live.js";
import { completed, visit } from "./navigation.js";
import { beforeLeave, onPage } from "./page.js";

const PIECE = 4 << 20;

// Chosen files lie in the browser until they are published: {number, draft, file, at}. Where it keeps
// nothing, as in some private windows, they are sent all the same.
const database = new Promise((done) => {
  const open = indexedDB.open("ourspace", 1);
  open.onupgradeneeded = () => open.result.createObjectStore("files", { keyPath: "number", autoIncrement: true });
  open.onsuccess = () => done(open.result);
  open.onerror = () => done(undefined);
});
async function kept(act) {
  // Safari closes the database under an app in the background.
  const files = await database.then((open) => open.transaction("files", "readwrite").objectStore("files")).catch(() => {});
  return new Promise((done) => {
    if (!files) return done(undefined);
    const request = act(files);
    request.onsuccess = () => done(request.result);
    request.onerror = () => done(undefined);
  });
}

// How much of a file the node has; nothing where it has forgotten it.
async function sent(one) {
  const answer = one.at && (await fetch(one.at, { method: "HEAD" }));
  return answer?.ok ? Number(answer.headers.get("Upload-Offset")) : undefined;
}
async function refused(answer) {
  const { detail } = await answer.json();
  return new Error(answer.status === 415 ? `${$(".composer").dataset.kind} (${detail})` : detail);
}
async function create(size) {
  const answer = await fetch("/api/v1/uploads", { method: "POST", headers: { "Upload-Length": size } });
  if (!answer.ok) throw await refused(answer);
  return answer.headers.get("Location");
}
async function send(one, bar) {
  let here = await sent(one);
  if (here === undefined) {
    one.at = await create(one.file.size);
    here = 0;
    await kept((files) => files.put(one));
  }
  while (here < one.file.size) {
    bar.value = here / one.file.size;
    const headers = { "Content-Type": "application/offset+octet-stream", "Upload-Offset": here };
    const body = one.file.slice(here, here + PIECE);
    const answer = await fetch(one.at, { method: "PATCH", headers, body });
    // Another window is sending it.
    const busy = [409, 423].includes(answer.status);
    // Nobody will take it: it need not be tried again.
    if ([413, 415].includes(answer.status)) delete one.at;
    if (!answer.ok && !busy) throw await refused(answer);
    if (busy) await new Promise((done) => setTimeout(done, 500));
    here = (busy ? await sent(one) : Number(answer.headers.get("Upload-Offset"))) ?? one.file.size;
  }
  return one.at.split("/").pop();
}

// Sets up a composer: the page's own, or one inside the post `parent` that lasts until `signal`.
export function attach(composer, parent, signal) {
  const text = $("textarea", composer);
  const files = $("[data-files]", composer);
  // What is written about one thing is the same text on every page.
  const about = $("[type=hidden]", composer);
  const draft = "draft:" + (about ? about.name + about.value : "");

  const warning = $("[name=warning]", composer);
  // A group that is gone never falls back to Public.
  const audience = $("[name=audience]", composer);
  function address(to) {
    if (!audience || !to) return;
    audience.value = to;
    if (!audience.value) audience.value = "friends";
  }
  // Up to 0.5.0, the browser stored the audience. A private one becomes the account's default.
  if (audience && (localStorage.getItem("audience") ?? "public") !== "public") {
    if (!text.defaultValue) $("[value=friends]", audience).defaultSelected = true;
    const body = new FormData();
    body.set("audience", "friends");
    fetch("/settings", { method: "POST", body }).then(({ ok }) => ok && localStorage.removeItem("audience"), () => {});
  }
  const isPrivate = () => (audience ? audience.value !== "public" : !!$("[data-private]", composer));
  // Until the first public post, the composer says what Public means.
  function explain() {
    $("[data-public]", composer)?.toggleAttribute("hidden", isPrivate() || !!localStorage.getItem("posted-publicly"));
    $("[data-friendless]", composer)?.toggleAttribute("hidden", !isPrivate());
  }
  const stored = () => JSON.parse(localStorage.getItem(draft) ?? "{}");
  const saved = stored();
  const alts = saved.alts ?? {};
  // A link whose card was left out.
  let { unwanted } = saved;
  const grow = () => {
    text.style.height = "auto";
    text.style.height = text.scrollHeight + "px";
  };
  // The further posts of a thread. An empty one is left out.
  const thread = $("[data-then]", composer);
  function addPost(value) {
    const label = thread.dataset.then;
    return thread.appendChild(Object.assign(document.createElement("textarea"), { name: "then", dir: "auto", ariaLabel: label, placeholder: label, value }));
  }
  const threadTexts = () => [...thread.children].map((field) => field.value).filter(Boolean);
  for (const more of all(".continue", composer)) {
    more.hidden = false;
    more.addEventListener("click", () => addPost("").focus());
  }
  const button = $(".send .button", composer);
  const verb = button.textContent;
  const relabel = () => (button.textContent = composer.elements.at?.value ? button.dataset.later : verb);
  // Also what was written on another page: beside this one, or before one came back.
  function take({ text: said = "", warning: why = "", to, options = {}, then = [] }) {
    thread.replaceChildren();
    then.forEach(addPost);
    for (const field of all("[data-draft]", composer)) {
      const initial = field.getAttribute("value") ?? $("[selected]", field)?.value ?? "";
      field.value = options[field.name] ?? initial;
      if (field.value !== initial) field.closest("details").open = true;
    }
    // An empty draft must not outlast a change of the default to Friends.
    if (said || to !== "public") address(to);
    text.value = said;
    warning.value = why;
    if (why) warning.closest("details").open = true;
    if (said) grow();
    relabel();
  }
  // A stored page takes typing before this script has run.
  const early = composer.closest("[data-stored]") && text.value !== saved.text && text.value;
  if (!text.defaultValue) take(early ? { ...saved, text: [saved.text, early].filter(Boolean).join("\n") } : saved);
  addEventListener("storage", ({ key, newValue }) => {
    if (key !== draft) return;
    const there = stored();
    take(there);
    unwanted = there.unwanted;
    for (const [name, address] of there.people ?? []) people.set(name, address);
    Object.assign(alts, there.alts);
    for (const alt of all("[data-number]", composer))
      if (alt !== document.activeElement) alt.value = alts[alt.dataset.number] ?? "";
    // What was chosen there belongs to the text here, too, until it is published.
    newValue ? others() : files.replaceChildren();
  }, { signal });
  addEventListener("pageshow", () => text.defaultValue || take(stored()), { signal });

  // "@Bo" offers those who are called so. The text keeps the name; what is published has their address.
  const names = $("[data-names]", composer);
  const people = new Map(saved.people);
  let begun;
  let typing = text;
  composer.addEventListener("input", async ({ target }) => {
    if (!target.matches("textarea")) return;
    typing = target;
    const start = typedMention(typing) ?? "";
    // One letter matches too many, unless it is an ideograph or a syllable.
    const name = start.length > 1 || !continuesWord(start) ? start || undefined : undefined;
    if (name === begun) return;
    begun = name;
    const answer = name && !name.startsWith("0x") && (await fetch("/names?q=" + encodeURIComponent(name)));
    if (name === begun) names.innerHTML = answer?.ok ? await answer.text() : "";
  });
  names.addEventListener("click", ({ target }) => {
    const one = target.closest("button");
    if (!one) return;
    const name = "@" + one.dataset.name;
    people.set(name, "@" + one.value);
    typing.setRangeText(name + " ", typing.selectionStart - begun.length - 1, typing.selectionStart, "end");
    typing.focus();
    typing.dispatchEvent(new Event("input", { bubbles: true }));
  });
  // The first suggestion is the selected one, and the arrow keys rotate them.
  composer.addEventListener("keydown", (event) => {
    const first = event.target === typing && names.firstElementChild;
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) $(".send .button", composer).click();
    else if (first && event.key === "Enter" && !event.shiftKey) first.click();
    else if (first && event.key === "ArrowDown") names.append(first);
    else if (first && event.key === "ArrowUp") names.prepend(names.lastElementChild);
    else if (first && event.key === "Escape") names.replaceChildren();
    else return;
    event.preventDefault();
  });
  // A suggestion replaces the text before the caret, so it must go when the caret leaves.
  for (const kind of ["keyup", "click"])
    composer.addEventListener(kind, ({ target }) => !target.matches("textarea") || typedMention(typing) === begun || names.replaceChildren());
  const toggle = $("[data-preview]", composer);
  const render = () => import("./markdown.js").then(({ update }) => update(composer, written()), () => {});
  toggle.hidden = false;
  toggle.addEventListener("click", () => render((toggle.ariaPressed = toggle.ariaPressed !== "true")));
  for (const kind of ["input", "focus"]) text.addEventListener(kind, render);
  function written(typed = text.value) {
    return withAddresses(typed, people);
  }

  function keep() {
    for (const alt of all("[data-number]", composer)) alts[alt.dataset.number] = alt.value;
    const options = Object.fromEntries(all("[data-draft]:enabled", composer).map((field) => [field.name, field.value]));
    localStorage.setItem(draft, JSON.stringify({ text: text.value, warning: warning.value, people: [...people], alts, unwanted, to: audience?.value, options, then: threadTexts() }));
  }
  if (early) keep();
  composer.addEventListener("input", () => {
    grow();
    relabel();
    keep();
    explain();
  });

  // Each has a place with its picture, how far it is, its description, and a way to leave it out.
  const sending = new Set();
  let failed = 0;
  function show(one) {
    const part = $("[data-file]", composer).content.cloneNode(true);
    const slot = part.firstElementChild;
    const [bar, alt, picture] = [$("progress", slot), $("[name=alt]", slot), $(one.file.type.startsWith("video/") ? "video" : "img", slot)];
    $("legend", slot).textContent = one.file.name;
    Object.assign(slot.dataset, { mime: one.file.type, size: one.file.size });
    if (/^(image|video)\//.test(one.file.type)) {
      picture.src = URL.createObjectURL(one.file);
      picture.hidden = false;
    }
    alt.value = alts[one.number] ?? "";
    if (one.number) alt.dataset.number = one.number;
    const leave = async () => {
      slot.remove();
      URL.revokeObjectURL(picture.src);
      await kept((files) => files.delete(one.number));
      delete alts[one.number];
      keep();
    };
    $("button", slot).addEventListener("click", () => {
      leave();
      if (one.at) fetch(one.at, { method: "DELETE" });
    });
    files.append(part);
    // While the node is away, a file waits for it.
    const begin = () =>
      send(one, bar).catch(async (error) => {
        if (error instanceof TypeError) await new Promise((done) => setTimeout(done, 3000));
        if (!(error instanceof TypeError) || !slot.isConnected) throw error;
        return begin();
      });
    const begun = begin().then(
      (id) => {
        $("[name=upload]", slot).value = id;
        bar.remove();
      },
      (error) => {
        // It was left out, or published from another window.
        if (!slot.isConnected) return;
        failed++;
        const reason = `${one.file.name}: ${why(error)}`;
        say(reason);
        // What nobody will take goes. Any other file is tried again when the page is loaded anew, or left out.
        if (!one.at) return leave();
        bar.remove();
        $("legend", slot).textContent = reason;
      },
    );
    sending.add(begun);
    begun.finally(() => sending.delete(begun));
    return alt;
  }
  async function choose(chosen) {
    if (files.children.length + chosen.length > composer.dataset.maxFiles) return say(composer.dataset.tooMany);
    let first;
    for (const file of chosen) {
      const one = { draft, file };
      if (root || /hei[cf]|avif/i.test(file.type + file.name)) one.file = await (await import("./photo.js")).decodable(file).catch((error) => say(error.message));
      if (!one.file) continue;
      one.number = await kept((files) => files.add(one));
      if (one.number === undefined) delete one.number;
      const alt = show(one);
      first ??= alt;
    }
    keep();
    first?.focus();
  }
  // Those that were chosen in another window come, and those that were left out there go.
  async function others() {
    const there = ((await kept((files) => files.getAll())) ?? []).filter((one) => one.draft === draft);
    const numbers = there.map((one) => one.number);
    for (const alt of all("[data-number]", composer))
      if (!numbers.includes(Number(alt.dataset.number))) alt.closest("fieldset").remove();
    const shown = all("[data-number]", composer).map((alt) => Number(alt.dataset.number));
    there.filter((one) => !shown.includes(one.number)).forEach(show);
  }

  // Files of what was published last stay as long as it can be taken back.
  const PUBLISHED = "published";
  async function move(from, to) {
    const there = ((await kept((files) => files.getAll())) ?? []).filter((one) => one.draft === from);
    for (const one of there) await kept((files) => (to ? files.put({ ...one, draft: to }) : files.delete(one.number)));
    // This waits for the commit of those transactions, which leaving the page would abort.
    await kept((files) => files.count());
  }
  async function begin() {
    if (sessionStorage.getItem("undone") === draft) await move(PUBLISHED, draft);
    sessionStorage.removeItem("undone");
    setTimeout(() => move(PUBLISHED), $("[data-undo]") ? 11_000 : 0);
    await others();
  }
  completed.then(begin);

  // The card of the first link. Fetching it tells the page's host, so that waits for Preview or for a public post.
  const card = $("[data-card]", composer);
  let linked, pause;
  async function preview(isWanted = toggle.ariaPressed === "true") {
    const typed = text.value;
    const found = !isPrivate() && /\S[./]\S/.test(typed) && (await fetch("/write/link", { method: "POST", headers: { "X-Part": "1" }, body: typed }));
    const url = (found?.ok && (await found.text())) || undefined;
    if (typed !== text.value || (url && isPrivate())) return;
    if (url === linked) return;
    linked = isWanted ? url : undefined;
    if (!isWanted) return card.replaceChildren();
    const answer = url && url !== unwanted && (await fetch("/card", { method: "POST", headers: { "X-Part": "1" }, body: new URLSearchParams({ url }) }));
    const came = answer?.ok ? await answer.text() : "";
    if (url !== linked) return;
    card.innerHTML = came;
    $("button", card)?.addEventListener("click", () => {
      card.replaceChildren();
      unwanted = url;
      keep();
    });
  }
  text.addEventListener("input", () => {
    clearTimeout(pause);
    pause = setTimeout(preview, 700);
  });
  audience?.addEventListener("change", () => preview());
  toggle.addEventListener("click", () => preview());
  if (location.pathname === root + "/write") text.focus();

  const emoji = $("[data-emoji]", composer);
  emoji.hidden = false;
  emoji.addEventListener("click", () => import("./emoji.js").then(({ pick }) => pick(emoji, text), (error) => say(why(error))));
  // A closed poll is not posted.
  const poll = $("[data-poll]", composer);
  poll?.addEventListener("toggle", () => {
    for (const field of all("[data-draft]", poll)) field.disabled = !poll.open;
    if (text.value) keep();
  });

  const chooser = $("[data-choose]", composer);
  const add = $("[data-add]", composer);
  add.hidden = false;
  add.addEventListener("click", () => chooser.click());
  chooser.addEventListener("change", async () => {
    await choose([...chooser.files]);
    chooser.value = "";
  });
  text.addEventListener("paste", (event) => {
    const pasted = pastedFiles(event);
    if (!pasted.length) return;
    event.preventDefault();
    choose(pasted);
  });
  // Files may be dropped anywhere; a picture of this page that was moved a little is none.
  let lifted = false;
  for (const kind of ["dragstart", "dragend"]) addEventListener(kind, () => (lifted = kind === "dragstart"), { signal });
  for (const kind of ["dragenter", "dragover", "dragleave", "drop"])
    addEventListener(kind, (event) => {
      if (lifted || composer !== ($(".post .composer") ?? $("#composer")) || !event.dataTransfer.types.includes("Files")) return;
      event.preventDefault();
      composer.classList.toggle("dropping", kind.startsWith("drage") || kind === "dragover");
      if (kind === "drop") choose([...event.dataTransfer.files]);
    }, { signal });

  function fields() {
    const body = new FormData(composer);
    body.set("text", written());
    body.delete("then");
    for (const next of threadTexts()) body.append("then", written(next));
    if (unwanted && text.value.includes(unwanted.replace("https://", ""))) body.set("no-card", "1");
    return body;
  }
  if ($(".copies", composer)) import("./copies.js").then(({ watch }) => watch(composer, fields), () => {});

  // Sent here and not by the browser, so that a text that is refused stays where it is.
  let asked = false;
  // The next page's composer would take the draft of a post that is being published.
  let isPublished = false;
  beforeLeave(() => !button.disabled || isPublished, signal);
  signal.addEventListener("abort", () => all("[src]", files).forEach((picture) => URL.revokeObjectURL(picture.src)));
  composer.addEventListener("submit", async (event) => {
    event.preventDefault();
    const bare = all("[name=alt]", composer).find((alt) => !alt.value.trim());
    if (bare && !asked) {
      asked = true;
      say(composer.dataset.ask);
      return bare.focus();
    }
    if (button.disabled) return;
    button.disabled = true;
    const before = failed;
    await others();
    await Promise.all(sending);
    // Nothing is published without what belongs to it.
    const lost = all("[name=upload]", files).find((one) => !one.value);
    if (lost) say($("legend", lost.parentElement).textContent);
    if (lost || failed > before) return (button.disabled = false);
    try {
      // What is typed now would be in no draft.
      composer.inert = true;
      // A friends-only post can wait some seconds for the user's other devices.
      const slow = setTimeout(() => say(composer.dataset.posting), 1000);
      await preview(true).catch(() => {});
      const body = fields();
      const answer = await sendForm(composer, body).finally(() => clearTimeout(slow));
      if (!answer.ok) throw new Error(await answer.text());
      say("");
      if (audience && !isPrivate()) localStorage.setItem("posted-publicly", "1");
      const moved = move(PUBLISHED).then(() => move(draft, PUBLISHED));
      const page = parent ? root + "/write?reply=" + about.value : location.pathname + location.search;
      sessionStorage.setItem("published", JSON.stringify({ draft, page, saved: localStorage.getItem(draft) ?? "{}" }));
      localStorage.removeItem(draft);
      const path = answer.headers.get("Location");
      const here = await published(path, parent);
      await moved;
      if (!here) {
        composer.inert = false;
        isPublished = true;
        return visit(path);
      }
      composer.reset();
      thread.replaceChildren();
      if (poll) poll.open = false;
      names.replaceChildren();
      toggle.ariaPressed = false;
      render();
      explain();
      files.replaceChildren();
      card.replaceChildren();
      linked = unwanted = undefined;
      asked = false;
      grow();
      setTimeout(() => move(PUBLISHED), 11_000);
    } catch (error) {
      say(why(error));
    }
    button.disabled = composer.inert = false;
    // Whoever goes by keys goes on from here.
    if (document.activeElement === document.body) button.focus({ preventScroll: true });
  });
}
onPage("#composer", (composer, signal) => attach(composer, undefined, signal));
