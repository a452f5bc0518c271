// What the pages do by themselves. Without this file everything still works, by forms and links.
import "./local-time.js";
import { fieldsOf, lock, send, showRefusal, watchForms } from "./forms.js";
import { replaceUrl, visit } from "./navigation.js";
import { anticipate } from "./optimistic.js";
import { onPage } from "./page.js";
export const $ = (what, within = document) => within.querySelector(what);
export const all = (what, within = document) => [...within.querySelectorAll(what)];
// The path above the pages, which is empty except in the browser app.
export const root = new URL("../..", import.meta.url).pathname.slice(0, -1);
const said = $("#said");

// Said to whoever looks or listens, for some seconds.
let saying;
export function say(text) {
  said.textContent = text;
  clearTimeout(saying);
  saying = setTimeout(() => (said.textContent = ""), 6000);
}
// Why something did not work: where the node is not there, in the words of the page.
export const why = (error) => (error instanceof TypeError && $("#away")?.textContent) || error.message;
watchForms((error) => say(why(error)));

// Puts something in the place of what was there. Whoever goes by keys goes on from where they were.
export function replace(old, fresh) {
  const stops = (part) => [part, ...all("a, button, summary", part)];
  const at = stops(old).indexOf(document.activeElement);
  old.replaceWith(fresh);
  if (at < 0) return;
  const same = stops(fresh)[at] ?? fresh;
  (same.closest(".menu")?.firstElementChild ?? same).focus({ preventScroll: true });
}
// Where only the buttons of a post are different, only they change: what plays or is unfolded in it stays so.
export function recount(old, fresh) {
  const [was, is] = [old, fresh].map((post) => post?.dataset.state?.split(".")[0]);
  if (!was || was !== is || old.dataset.by !== fresh.dataset.by) return false;
  replace($(":scope > footer", old), $(":scope > footer", fresh));
  old.dataset.state = fresh.dataset.state;
  return true;
}

// What a button has changed, or what one has come to: the node's answer stands in its place.
async function swap(old, request, undo) {
  try {
    const answer = await request;
    const page = document.createElement("template");
    page.innerHTML = await answer.text();
    if (!answer.ok) throw new Error(page.content.textContent);
    const came = [...page.content.children];
    if (recount(old, came[0])) return;
    // Its reply box stays open; the rest of the post is updated afterward.
    if ($(".composer", old) && came[0]?.dataset.post) return replace($(":scope > footer", old), $(":scope > footer", came[0]));
    if (old.dataset.post && came[0]?.dataset.post) came[0].className = old.className;
    const held = old.contains(document.activeElement);
    old.replaceWith(...came);
    came.forEach(ready);
    // Whoever goes by keys goes on from here.
    if (held) came[0]?.focus({ preventScroll: true });
  } catch (error) {
    undo?.();
    say(why(error));
  }
}
document.addEventListener("submit", (event) => {
  const form = event.target;
  if (form.dataset.swap === undefined) return;
  event.preventDefault();
  const old = form.closest("article") ?? form;
  const body = new URLSearchParams(new FormData(form, event.submitter));
  // It stays what somebody has passed on.
  if (old.dataset.by) body.set("by", old.dataset.by);
  swap(old, send(form, body), anticipate(form, event.submitter));
});
const coming = new IntersectionObserver((links) => {
  for (const { target, isIntersecting } of links) {
    if (!isIntersecting) continue;
    coming.unobserve(target);
    swap(target.closest(".more"), fetch(target.href, { headers: { "X-Part": "1" } }));
  }
});
export function ready(part) {
  tune(part);
  all("a[data-next]", part).forEach((link) => coming.observe(link));
  part.dispatchEvent(new Event("came", { bubbles: true }));
}

// Copying. (The buttons show where there is a script and a clipboard.)
document.documentElement.classList.toggle("clipboard", Boolean(navigator.clipboard));
document.addEventListener("click", async ({ target }) => {
  const button = target.closest("[data-copy]");
  if (!button) return;
  await copy(button.dataset.copy, button.dataset.copied ?? button.dataset.copy);
});
export const copy = (text, done) =>
  navigator.clipboard.writeText(text).then(
    () => say(done),
    () => say(said.dataset.notCopied),
  );

// The system's share sheet. Closing it rejects the promise.
document.documentElement.classList.toggle("shares", Boolean(navigator.share));
document.addEventListener("click", ({ target }) => {
  const text = target.closest("[data-share]")?.nextElementSibling.dataset.copy;
  if (text) navigator.share(/^https?:\S+$/.test(text) ? { url: text } : { text }).catch(() => {});
});

// What was published can be taken back for ten seconds, and is there to be written again, where it was.
export function takeBack(undo) {
  if (location.search.includes("posted=")) replaceUrl(location.pathname);
  setTimeout(() => undo.remove(), 10_000);
  undo.addEventListener("submit", () => {
    const { draft, page, saved } = JSON.parse(sessionStorage.getItem("published") ?? "{}");
    if (!draft) return;
    // What was begun since stands below it.
    const [old, now] = [saved, localStorage.getItem(draft) ?? "{}"].map((text) => JSON.parse(text));
    old.text = [old.text, now.text].filter(Boolean).join("\n\n");
    // The merged draft gets the narrower audience: a group, then all friends, then the public.
    const width = (to) => ["friends", "public"].indexOf(to ?? "public");
    if (width(now.to) < width(old.to)) old.to = now.to;
    old.people?.push(...(now.people ?? []));
    Object.assign(old.alts ?? {}, now.alts);
    localStorage.setItem(draft, JSON.stringify(old));
    sessionStorage.setItem("undone", draft);
    undo.elements.back.value = page;
  });
}
onPage("[data-undo]", takeBack);

const edited = new Set();
document.addEventListener("input", ({ target }) => edited.add(target.form));
// What cannot be saved stays where it was typed, with the reason; what was saved is said, too.
onPage("main", () => {
  edited.clear();
  for (const form of all("form[data-stay]"))
    form.addEventListener("submit", async (event) => {
      event.preventDefault();
      const data = fieldsOf(form, event.submitter);
      const { pathname } = location;
      try {
        const answer = await send(form, data);
        if (!answer.ok) return form.isConnected ? showRefusal(form, answer) : say(await answer.text());
        if ("download" in form.dataset) return (form.isConnected ? form : document.body.appendChild(Object.assign(form, { hidden: true }))).submit();
        if ("kept" in form.dataset) localStorage.removeItem("edit:" + pathname);
        // The user has gone on to another page.
        if (!form.isConnected) return say(form.dataset.stay);
        // Loading the page again would discard what was typed into its other forms.
        edited.delete(form);
        if (form.dataset.stay && edited.size) {
          for (const before of all("[name$=-before]", form)) before.value = data.get(before.name.replace("-before", ""));
          for (const secret of all("[type=password]", form)) secret.value = "";
          return say(form.dataset.stay);
        }
        if (form.dataset.stay) sessionStorage.setItem("saved", form.dataset.stay);
        lock(form, true);
        visit(answer.url);
      } catch (error) {
        say(why(error));
      }
    });
  if (sessionStorage.getItem("saved")) say(sessionStorage.getItem("saved"));
  sessionStorage.removeItem("saved");
});

// A password that nobody can set anew can be looked at.
onPage("[data-reveal]", () => {
  for (const button of all("[data-reveal]")) {
    button.hidden = false;
    button.addEventListener("click", () => {
      const field = button.form.elements.password;
      button.ariaPressed = field.type === "password";
      field.type = field.type === "password" ? "text" : "password";
    });
  }
});

// File inputs lie invisibly on a drop area that shows the chosen files.
onPage("main", (main, signal) => all("input[type=file]:not([hidden])", main).forEach((input) => dress(input, signal)));
function dress(input, signal) {
  const area = Object.assign(document.createElement("span"), { className: "picker" });
  const thumbnail = Object.assign(new Image(), { alt: "", onload: () => area.append(thumbnail) });
  const show = () => {
    area.dataset.text = [...input.files].map((file) => file.name).join(", ") || said.dataset.pick;
    thumbnail.remove();
    URL.revokeObjectURL(thumbnail.src);
    if (input.files[0]?.type.startsWith("image/")) thumbnail.src = URL.createObjectURL(input.files[0]);
  };
  input.before(area);
  area.append(input);
  input.addEventListener("change", async () => {
    if (root && input.name) await import("./photo.js").then(({ prepare }) => prepare(input)).catch((error) => say(why(error)));
    show();
    if ("submit" in input.dataset && input.files.length) input.form.requestSubmit();
  });
  addEventListener("pageshow", show, { signal });
  signal.addEventListener("abort", () => URL.revokeObjectURL(thumbnail.src));
  show();
}

// What takes some seconds says so.
onPage("[data-busy]", () => {
  for (const button of all("[data-busy]"))
    button.form.addEventListener("submit", () => {
      button.textContent = button.dataset.busy;
      button.ariaBusy = "true";
    });
});

// Pictures as large as the window; arrows lead to the others of the post.
document.addEventListener("click", (event) => {
  const link = event.target.closest("[data-zoom]");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  const links = all("[data-zoom]", link.parentElement);
  const dialog = document.createElement("dialog");
  dialog.className = "zoom";
  const picture = new Image();
  const caption = Object.assign(document.createElement("p"), { dir: "auto" });
  let at = links.indexOf(link);
  const show = (step) => {
    at = (at + step + links.length) % links.length;
    picture.src = links[at].href;
    picture.alt = $("img", links[at]).alt;
    caption.textContent = (links.length > 1 ? `${at + 1}/${links.length} ` : "") + picture.alt;
  };
  const button = (text, label, act) => {
    const one = document.createElement("button");
    one.textContent = text;
    one.ariaLabel = label;
    one.addEventListener("click", (event) => {
      event.stopPropagation();
      act();
    });
    return one;
  };
  const { close, before, next } = said.dataset;
  show(0);
  dialog.append(picture, caption, button("×", close, () => dialog.close()));
  if (links.length > 1) dialog.append(button("‹", before, () => show(-1)), button("›", next, () => show(1)));
  dialog.addEventListener("keydown", ({ key }) => show({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? 0));
  dialog.addEventListener("click", () => dialog.close());
  // The browser's way back closes it, too.
  const back = () => dialog.close();
  dialog.addEventListener("close", () => {
    dialog.remove();
    removeEventListener("popstate", back);
    if (history.state === "zoom") history.back();
  });
  document.body.append(dialog);
  dialog.showModal();
  history.pushState("zoom", "");
  addEventListener("popstate", back);
});

// Sound and film: a button for the speed, times in the text of the post that lead there, and the place where
// one stopped.
const SPEEDS = [1, 1.25, 1.5, 2];
const TIME = /(?<![\d:.])((?:\d{1,2}:)?[0-5]?\d:[0-5]\d)(?![\d:.])/;
export function tune(within) {
  for (const figure of all(".player:not(.tuned)", within)) {
    const player = $("audio, video", figure);
    if (!player) continue;
    figure.classList.add("tuned");
    const speed = document.createElement("button");
    speed.className = "copy";
    const say = () => (speed.textContent = `${figure.dataset.speed} ${player.playbackRate}×`);
    speed.addEventListener("click", () => {
      player.playbackRate = SPEEDS[(SPEEDS.indexOf(player.playbackRate) + 1) % SPEEDS.length];
      say();
    });
    say();
    figure.append(speed);
    const key = "at:" + player.getAttribute("src");
    player.addEventListener("loadedmetadata", () => (player.currentTime ||= Number(localStorage.getItem(key) ?? 0)));
    player.addEventListener("pause", () =>
      player.ended || player.duration < 600 ? localStorage.removeItem(key) : localStorage.setItem(key, player.currentTime),
    );
    const post = figure.parentElement;
    if (all(".player", post).length === 1) all(".text, .chapters", post).forEach((text) => lead(text, player));
    // The whole line of a chapter does.
    for (const line of all(".chapters li", post))
      line.addEventListener("click", ({ target }) => target.closest("button") ?? $("button", line)?.click());
  }
}
function lead(text, player) {
  const walk = document.createTreeWalker(text, NodeFilter.SHOW_TEXT);
  const found = [];
  while (walk.nextNode()) if (TIME.test(walk.currentNode.data)) found.push(walk.currentNode);
  for (const node of found) {
    const parts = node.data.split(TIME).map((part, at) => {
      if (at % 2 === 0) return part;
      const button = document.createElement("button");
      button.className = "time";
      button.textContent = part;
      button.addEventListener("click", () => {
        player.currentTime = part.split(":").reduce((sum, one) => sum * 60 + Number(one), 0);
        player.play();
      });
      return button;
    });
    node.replaceWith(...parts);
  }
}
document.addEventListener("completed", ({ target }) => ready(target));
onPage("main", (main, signal) => {
  ready(main);
  signal.addEventListener("abort", () => coming.disconnect());
});

// A post's menu opens upward if there is more room there. After a swap, its items are a comment until then.
document.addEventListener("click", ({ target }) => {
  const menu = target.closest(".post .menu");
  const items = menu?.lastElementChild;
  if (items && !items.firstElementChild) items.innerHTML = items.firstChild.data.slice("menu".length);
  menu?.classList.toggle("up", menu.getBoundingClientRect().top > innerHeight / 2);
});
// Menus close when one looks elsewhere.
document.addEventListener("click", (event) => {
  for (const menu of all(".menu[open]")) if (!menu.contains(event.target)) menu.open = false;
});
document.addEventListener("keydown", ({ key }) => {
  const menu = key === "Escape" && $(".menu[open]");
  if (!menu) return;
  menu.open = false;
  $("summary", menu).focus();
});

// By keys: j and k go through the posts, n writes, / searches.
document.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest("input, textarea, select")) return;
  const step = { j: 1, k: -1 }[event.key];
  if (step) {
    const list = all(".post");
    const at = list.indexOf(document.activeElement.closest(".post"));
    list[Math.max(0, at + step)]?.focus();
  } else if (event.key === "n") visit(root + "/write");
  else if (event.key === "/") {
    event.preventDefault();
    visit(root + "/search");
  }
});
