// Shows a feed, checked byte by byte, to anybody's browser.
import { Altered, Missing, Site, named } from "./site.js";
import { offerPayment } from "./pay.js";
import { findPost } from "./post.js";
import { showCounts, showProfile } from "./profile.js";
import WORDS from "./words.js";

const $ = (what) => document.querySelector(what);
const tags = navigator.languages.map((tag) => tag.split("-")[0]);
const lang = tags.find((tag) => tag in WORDS) ?? "en";
const locale = navigator.languages.find((tag) => tag.split("-")[0] === lang) ?? lang;
const say = (key, name) => WORDS[lang]["reader-" + key].replace("{x}", () => name);
Object.assign(document.documentElement, { lang, dir: WORDS[lang].dir });
$("#state").textContent = say("checking");
const feed = new URLSearchParams(location.search).get("feed");
const linked = new URLSearchParams(location.search).get("post");
const site = new Site(new URL(feed ? `../../../feeds/${feed}/` : "../../../", location));

// What an author wrote is made anew out of these parts, and of nothing else.
const PARTS = new Set(
  "P BR HR STRONG EM DEL CODE PRE BLOCKQUOTE OL UL LI H2 H3 H4 H5 H6 TABLE THEAD TBODY TR TH TD FIGURE FIGCAPTION DETAILS SUMMARY DIV SPAN".split(" "),
);
const waiting = new IntersectionObserver((changes) => {
  for (const { target, isIntersecting } of changes) {
    if (!isIntersecting) continue;
    waiting.unobserve(target);
    load(target);
  }
});

// Puts a file, or what is wrong with it, in the place of something.
async function load(part, place = part) {
  const { path } = part.dataset;
  try {
    part.src = URL.createObjectURL(await site.file(named(path), path));
    if (place !== part) place.replaceWith(part);
  } catch (error) {
    place.replaceWith(wrong(error));
  }
}
function wrong(error) {
  const line = document.createElement("p");
  line.className = "altered";
  line.textContent =
    error instanceof Altered ? say("file-altered")
    : error instanceof Missing ? say("file-absent")
    : say("not-shown", error.message);
  line.title = error.path ?? "";
  return line;
}

function media(from) {
  const path = from.getAttribute("src") ?? from.querySelector("source")?.getAttribute("src") ?? "";
  if (!/^(\.\.\/)*media\/[\w/.-]+$/.test(path)) return document.createTextNode("");
  const part = document.createElement(from.tagName);
  part.dataset.path = path.replace(/^(\.\.\/)*/, "");
  part.alt = from.getAttribute("alt") ?? "";
  if (from.tagName === "IMG") {
    waiting.observe(part);
    return part;
  }
  // Sound and video are fetched when somebody wants them: they are checked as a whole.
  part.controls = true;
  part.ariaLabel = from.getAttribute("aria-label") ?? "";
  const button = document.createElement("button");
  button.textContent = `▶ ${part.ariaLabel || say("play")}`;
  button.addEventListener("click", () => {
    button.disabled = true;
    load(part, button);
  });
  return button;
}
function copy(from, to) {
  for (const node of from.childNodes) {
    if (node.nodeType === Node.TEXT_NODE) to.append(from.closest("code") ? node.data : node.data.replace(/(@0x[\da-f]{4})[\da-f]{32}([\da-f]{4})\b/gi, "$1…$2"));
    if (node.nodeType !== Node.ELEMENT_NODE) continue;
    if (["IMG", "VIDEO", "AUDIO"].includes(node.tagName)) {
      to.append(media(node));
      continue;
    }
    const href = node.tagName === "A" && node.getAttribute("href");
    const part = PARTS.has(node.tagName) || /^(https?|mailto):/.test(href)
      ? to.appendChild(document.createElement(node.tagName))
      : to;
    if (part !== to && href) Object.assign(part, { href, rel: "noreferrer nofollow ugc" });
    copy(node, part);
  }
}

function show(item) {
  const post = document.createElement("article");
  const when = document.createElement("time");
  when.dateTime = item.date_published;
  when.textContent = new Date(item.date_published).toLocaleString(locale, { dateStyle: "medium", timeStyle: "short" });
  const body = document.createElement("div");
  body.dir = "auto";
  if (item.language) body.lang = item.language;
  if (item.title) body.appendChild(document.createElement("h2")).textContent = item.title;
  copy(new DOMParser().parseFromString(item.content_html ?? "", "text/html").body, body);
  const context = item._ourspace?.kind === "reply" && body.querySelector("p");
  if (context && /^Reply to (a post of|an earlier post)/.test(context.textContent)) Object.assign(context, { className: "context", textContent: say("reply") });
  post.append(Object.assign(document.createElement("bdi"), { textContent: document.title }), when, body);
  return post;
}

async function read() {
  await site.open(Date.now());
  if (feed && site.record.account.toLowerCase() !== feed.toLowerCase()) throw new Altered("record.cbor");
  const shown = JSON.parse(await (await site.top("feed.json")).text());
  return { ...shown, post: linked && (await findPost(site, linked)) };
}
// A clock that is behind, or an old page like this one, is no fault of the copy.
const OWN = ["from_the_future", "unknown_version"];
try {
  // What a record names may be gone, or another, when there is a newer one.
  const shown = await read().catch(read);
  const { account, timestamp } = site.record;
  document.title = $("h1").textContent = shown.title || account;
  $("#about").textContent = shown.description ?? "";
  $("#account").textContent = account;
  $("#follow").textContent = say("follow");
  if (/^media\/[\w/.-]+$/.test(shown.icon)) {
    const face = Object.assign(new Image(), { id: "face", alt: "" });
    face.dataset.path = shown.icon;
    $("h1").before(face);
    load(face);
  }
  showCounts(site, shown, WORDS[lang]).catch(() => {});
  showProfile(site, WORDS[lang]).catch(() => {});
  $("#state").className = "genuine";
  $("#state").textContent = say("genuine", new Date(timestamp).toLocaleString(locale, { dateStyle: "medium", timeStyle: "short" }));
  if (linked && !shown.post) Object.assign($("#state"), { className: "altered", textContent: say("no-post") });
  else $("#posts").append(...(linked ? [shown.post] : shown.items).map(show));
  offerPayment(account, document.title, WORDS[lang]);
} catch (error) {
  $("#state").className = "altered";
  // Checks that fail say so by a name of their own.
  const refused = /^[a-z_]+$/.test(error.message) && !OWN.includes(error.message);
  const altered = error instanceof Altered || refused;
  $("#state").textContent = say(altered ? "altered" : "unchecked");
  const where = document.createElement("small");
  where.textContent = error.path ?? error.message;
  $("#state").append(document.createElement("br"), where);
}
