// What comes while a page is open stands there at once, each in its place. What one reads stays where it is:
// browsers hold the place, and the text that is being written is not touched.
import { $, all, ready, recount, replace, takeBack, tune } from "./app.js";
import { completed, isLeaving, replaceUrl, visit } from "./navigation.js";
import { onPage, pageSignal } from "./page.js";

// The current page's timeline, how it is refreshed, and its title without the count.
let posts, look, title;
// A post may stand there for itself, and because somebody has passed it on.
const key = (post) => post.dataset.post + (post.dataset.by ?? "");
// Those of the first part: what was read on stands in further ones.
const known = (within) => new Map(all("[data-post]:not(.part ~ .part *)", within).map((post) => [key(post), post]));
// What somebody is doing in a post is not taken from them.
const inUse = (post) => $(".menu[open], .composer", post) || all("audio, video", post).some((player) => !player.paused);
const busy = (part) => part.contains(document.activeElement) || inUse(part);
// Then the change waits for them.
let retry;
function waits(post) {
  if (!inUse(post)) return false;
  clearTimeout(retry);
  retry = setTimeout(happened, 3000);
  return true;
}
// Whether a post that stands there can stay, if need be with new counts.
const stays = (old, fresh) =>
  old.dataset.state === fresh.dataset.state || (!$(".menu[open]", old) && recount(old, fresh)) || waits(old);

// What strangers say stays as it was opened or closed.
function unfold(old, fresh) {
  const [was, is] = [old, fresh].map((part) => $(".far", part));
  if (was && is) is.open = was.open;
}

export async function get(url, headers) {
  const answer = await fetch(url, { headers, signal: pageSignal() });
  const page = document.createElement("template");
  page.innerHTML = answer.ok ? await answer.text() : "";
  return answer.ok && page.content;
}

// The newest posts: new ones, those that look different now, and those that are gone.
async function newer() {
  const page = await get(posts.dataset.live);
  if (!page) return;
  const there = known(posts);
  const came = all("[data-post]", page);
  const wanted = new Set(came.map(key));
  const more = $(".more", page);
  // More has come than one answer holds: the page begins anew, so that nothing is missing between.
  if (more && came[0] && !there.has(key(came.findLast((post) => !post.matches(".joined")))) && !all("[data-post]", posts).some(busy)) {
    posts.replaceChildren(...came[0].parentElement.parentNode.childNodes);
    $(".empty")?.remove();
    return ready(posts);
  }
  const height = document.documentElement.scrollHeight;
  let last;
  for (const post of came) {
    const old = there.get(key(post));
    there.delete(key(post));
    const joined = post.matches(".joined");
    if (old && stays(old, post)) {
      if (!old.dataset.pinned && !inUse(old)) {
        old.className = post.className;
        if (joined && old.previousElementSibling !== last) last.after(old);
      }
      last = old;
      continue;
    }
    // A conversation that has grown stays where it is, so the page's order can differ from the response's.
    const below = !old && !joined && [...there.values()].find((one) => wanted.has(key(one)));
    if (old?.dataset.pinned) pin(post, old.dataset.pinned);
    if (old) replace(old, post);
    else if (below) (below.previousElementSibling?.matches(".read") ? below.previousElementSibling : below).before(post);
    else if (last) last.after(post);
    else posts.prepend(post);
    ready(post);
    last = post;
  }
  for (const one of all("[data-pinned]", posts)) one.classList.toggle("direct", one.previousElementSibling?.dataset.post === one.dataset.pinned);
  // Of what stands further down the answer says nothing, unless it holds all that there is.
  const before = (post) => last && post.compareDocumentPosition(last) & Node.DOCUMENT_POSITION_FOLLOWING;
  for (const gone of there.values()) if ((!more || before(gone)) && !gone.dataset.pinned && !waits(gone)) gone.remove();
  // Browsers that do not hold the place by themselves.
  if (scrollY > 0 && !CSS.supports("overflow-anchor", "auto"))
    scrollBy(0, document.documentElement.scrollHeight - height);
  if (last) $(".empty")?.remove();
  // Older ones that have come since.
  if (more && !$(".more", posts) && key(all("[data-post]", posts).at(-1)) === key(came.at(-1))) {
    posts.append(more);
    ready(more);
  }
  parts(page);
}

// Parts that stand there as a whole: who somebody is, what others have done.
function parts(page) {
  for (const part of page ? all("[data-part]") : []) {
    const fresh = $(`[data-part=${part.dataset.part}]`, page);
    if (fresh && "keyed" in part.dataset) {
      patch(part, fresh);
      continue;
    }
    if (part.dataset.state && part.dataset.state === fresh?.dataset.state) continue;
    if (!fresh || fresh.outerHTML === part.outerHTML || busy(part) || $("details[open]:not(.far), [data-pinned]", part)) continue;
    unfold(part, fresh);
    part.replaceWith(fresh);
    ready(fresh);
  }
}

// Replaces only the children that have changed, so that images do not reload and players keep playing.
export function patch(part, fresh) {
  const old = new Map([...part.children].map((child) => [child.id, child]));
  let last;
  for (const child of [...fresh.children]) {
    const shown = old.get(child.id);
    old.delete(child.id);
    const keeps = shown && (shown.outerHTML === child.outerHTML || inUse(shown));
    if (!shown) last ? last.after(child) : part.prepend(child);
    else if (!keeps) replace(shown, child);
    const placed = keeps ? shown : child;
    if (last && placed.compareDocumentPosition(last) & Node.DOCUMENT_POSITION_FOLLOWING) last.after(placed);
    last = placed;
  }
  for (const gone of old.values()) gone.remove();
}

// A thread: its parts are asked for anew, and what is the same in them stays.
async function again(path = location.href) {
  const url = new URL(path, location);
  url.searchParams.set("shown", all(".thread [data-post], .community-posts [data-post]").length + url.searchParams.has("posted"));
  const page = await get(url);
  if (!page) return;
  if ($("[data-part=community]")) {
    // The composer comes and goes with the right to post. Its draft is saved.
    if (!$("[name=community]") !== !$("[name=community]", page)) return void visit(location.href);
    parts(page);
  }
  const looks = (part) => all("[data-post]", part).map((post) => key(post) + post.dataset.state).join() + $(".far > summary", part)?.textContent;
  for (const part of all("[data-thread]")) {
    const fresh = $(`[data-thread=${part.dataset.thread}]`, page);
    if (!fresh || looks(part) === looks(fresh)) continue;
    const there = known(part);
    const same = all("[data-post]", fresh).filter((post) => there.has(key(post)) && stays(there.get(key(post)), post));
    if (looks(part) === looks(fresh) || waits(part)) continue;
    const held = document.activeElement;
    // Players that went to another document and back would begin anew.
    document.adoptNode(fresh);
    for (const post of same) post.replaceWith(there.get(key(post)));
    unfold(part, fresh);
    part.replaceChildren(...fresh.childNodes);
    if (part.contains(held)) held.focus({ preventScroll: true });
    ready(part);
  }
  return page;
}
const current = async () => parts(await get(location.href));
let asking = Promise.resolve();
export const happened = () => (asking = asking.then(() => completed).then(() => isLeaving() || look?.()).catch(() => {}));
// What is on its way is looked at again and again.
setInterval(() => $("[data-soon]") && happened(), 2000);
// The post that was published from here just now: nothing else is asked for.
async function placed(path) {
  const page = await get(path, { "X-Part": "1" });
  const post = page && $("[data-post]", page);
  if (!post) return;
  // It may have come as news meanwhile.
  if (!known(posts).has(key(post))) {
    posts.prepend(post);
    ready(post);
  }
  $(".empty")?.remove();
  return page;
}
// Marks a reply that stays below its parent, even on a page that would not list it.
function pin(post, parent) {
  post.dataset.pinned = parent;
  post.classList.add("joined", "direct");
}
async function placedBelow(parent, path) {
  const page = await get("/" + new URL(path, location).search, { "X-Part": "1" });
  const post = page && $("[data-post]", page);
  if (!post) return;
  all(`[data-post="${key(post)}"]`).forEach((early) => early.remove());
  pin(post, parent.dataset.post);
  if (parent.nextElementSibling?.matches(".joined")) parent.nextElementSibling.classList.remove("direct");
  parent.after(post);
  ready(post);
  return page;
}
// What was published from this page stands on it at once, and can be taken back. Says whether it does.
export async function published(path, parent) {
  const url = new URL(path, location);
  if (!parent && (!look || url.pathname !== location.pathname)) return false;
  if (parent) $(".composer", parent)?.remove();
  const inThread = look === again;
  const show = inThread ? () => again(parent ? location.pathname + url.search : path) : parent ? () => placedBelow(parent, path) : posts ? placed : look;
  // It is published, whatever becomes of this look at it.
  const page = await show(path).catch(() => {});
  if (parent || inThread) {
    const reply = $(`[data-post$="/${url.searchParams.get("posted")}"]`);
    if (!reply) return false;
    if (parent) reply.focus({ preventScroll: true });
    reply.scrollIntoView({ block: "nearest" });
  }
  const undo = page && $("[data-undo]", page);
  if (!undo) return false;
  $("#posted").replaceChildren(undo, ...all("[data-warning]", page));
  takeBack(undo);
  return true;
}

// How many notifications are not read.
export async function counted() {
  // Firefox fails the requests of a page that is being left.
  const answer = await fetch("/alerts/count").catch(() => {});
  const text = await answer?.text().catch(() => {});
  if (text === undefined) return;
  setBadge($("#alerts"), answer.ok ? Number(text) : 0);
  setBadge($("#messages"), Number(answer.headers.get("X-Messages")));
  const count = all(".rail .badge").reduce((sum, badge) => sum + Number(badge.textContent), 0);
  document.title = (count ? `(${count}) ` : "") + title;
  if (count) dispatchEvent(new Event("unread"));
}
// In a conversation the badges wait, so that they do not delay its messages.
let counting;
export function countLater() {
  dispatchEvent(new Event("conversations"));
  counting ??= setTimeout(() => (counting = void counted()), 200);
}
function setBadge(link, count) {
  $(".badge", link)?.remove();
  if (count === 0) return;
  const badge = document.createElement("b");
  badge.className = "badge";
  badge.textContent = count;
  link.append(badge);
}
// Notifications that were looked at are read. On this page they stay marked.
onPage("[data-read]", (unread, signal) =>
  setTimeout(async () => {
    if (document.hidden || signal.aborted) return;
    if (!(await fetch(unread.action, { method: "POST", redirect: "manual" }).catch(() => {}))) return;
    unread.remove();
    counted();
  }, 3000),
);

// Of a long timeline only what is near stands in the document; the rest waits as text.
const far = new Map();
const near = new IntersectionObserver(
  (changes) => {
    for (const { target, isIntersecting } of changes) {
      if (isIntersecting && far.has(target)) {
        target.innerHTML = far.get(target);
        target.style.height = "";
        far.delete(target);
        for (const figure of all(".tuned", target)) $(".copy", figure).remove(), figure.classList.remove("tuned");
        tune(target);
      } else if (!isIntersecting && !far.has(target) && !all("[data-post]", target).some(busy)) {
        target.style.height = `${target.offsetHeight}px`;
        far.set(target, target.innerHTML);
        target.replaceChildren();
      }
    }
  },
  { rootMargin: "4000px 0px" },
);
document.addEventListener("came", ({ target }) => target.matches?.(".part") && near.observe(target));

// Where one is, for the next visit: told when the page is left.
addEventListener("visibilitychange", () => document.hidden && tellPlace());
async function tellPlace(when) {
  const there = all("#posts [data-post]:not([data-by])");
  if (!there.length) return;
  const at = there.find((post) => post.getBoundingClientRect().bottom > 0);
  const date = (post) => $("header time", post).dateTime;
  const seen = { newest: there.reduce((one, other) => (date(other) > date(one) ? other : one)).dataset.post };
  // Who went on where they were is there also before they read on.
  if (at && (!posts || there.indexOf(at) > 2)) seen.at = at.dataset.post;
  if (when) await when;
  fetch("/read", { method: "POST", body: new URLSearchParams(seen), keepalive: true }).catch(() => {});
}
// Whoever opens something far down and comes back finds the page beginning there: what stood above it is not loaded again.
document.addEventListener("click", (event) => {
  const { target } = event;
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey || !target.closest("a[href]")) return;
  const at = target.closest("#posts .part ~ .part [data-post]");
  if (!at) return;
  // What somebody has passed on has the date of its first author.
  const there = all("#posts [data-post]:not([data-by])");
  const post = there.findLast((one) => one === at || at.compareDocumentPosition(one) & Node.DOCUMENT_POSITION_PRECEDING);
  if (!post) return;
  const place = new URLSearchParams(location.search);
  place.delete("before");
  // With its date, for the post may be gone by then.
  place.set("from", `${post.dataset.post}/${Date.parse($("header time", post).dateTime)}`);
  replaceUrl("?" + place, { startsAtTop: true });
});

// Only a page that is looked at listens: browsers open six connections to a host, for all tabs together.
let away, chat, events, heard;
function hear() {
  if (document.hidden) {
    events?.close();
    events = undefined;
  } else if (!events) {
    // What has come since the page was made is told when it begins to listen, and again after it could not.
    events = new EventSource("/live?after=" + document.body.dataset.heard + (chat ? "&messages=1" : ""));
    for (const kind of chat ? [] : ["feed", "alerts"]) events.addEventListener(kind, happened);
    events.addEventListener("messages", () => happened().then(countLater));
    events.addEventListener("alerts", chat ? countLater : counted);
    events.addEventListener("open", () => {
      away.hidden = true;
      // What was done in another window is no news.
      if (heard) happened(counted());
      heard = true;
    });
    events.addEventListener("error", lost);
  }
}
// Where the node is not there the page says so, and goes on when it is there again. (One that can only read ends
// this by itself, and answers.)
async function lost() {
  const answer = await fetch("/alerts/count").catch(() => undefined);
  // The login was revoked.
  if (answer?.status === 401) return location.replace(location.pathname);
  away.hidden = Boolean(answer);
  if (answer || events?.readyState !== EventSource.CLOSED) return;
  events = undefined;
  setTimeout(hear, 3000);
}
onPage("main", (main, signal) => {
  posts = $("[data-live]");
  look = posts ? newer : $("[data-thread]") ? again : $("[data-part]") && current;
  title = $(".rail .badge") ? document.title.replace(/^\(\d+\) /, "") : document.title;
  away = $("#away");
  chat = $("[data-messages]");
  completed.then(() => signal.aborted || hear());
  signal.addEventListener("abort", () => {
    tellPlace(completed);
    events?.close();
    events = heard = undefined;
    near.disconnect();
    far.clear();
  });
});
document.addEventListener("visibilitychange", hear);
addEventListener("pagehide", () => events?.close());

// Safari postpones printing while anything loads, including the event stream.
export function printPage() {
  events?.close();
  events = undefined;
  for (const type of ["afterprint", "pointerdown"]) addEventListener(type, hear, { once: true });
  print();
}
