// A newcomer's first screens, which show while the node is downloaded. They submit the app's own forms.
import { avatar, group, hasExpired, inviter, isCut, mirrorHost } from "./invitation.js";
import { FOLDER, PAGES, button, find, show, showProgress } from "./screen.js";
import { expand } from "./short-link.js";
import { text } from "./strings.js";

export const DEVICE_LINK = "ourspace-link:";
const OPERATOR_LINK = "ourspace-operator:";
/** A Home Screen app starts with its first link every time. */
const FIRST_LINK = `link:${FOLDER}`;
/** The link and the name of a join that has begun, so that it continues if the app is closed. */
const UNFINISHED_JOIN = `joining:${FOLDER}`;
const IN_APP = /; wv\)|FBAN|FBAV|Instagram|Line\/|MicroMessenger|Snapchat|musical_ly|LinkedInApp|GSA\/|WA4A\/|WAiOS\/|Telegram/;
/** Telegram's browser has the user agent of the system's. */
const IN_APP_GLOBALS = ["TelegramWebview", "TelegramWebviewProxy", "TelegramWebviewProxyProto"];
/** Peers refuse what is dated further ahead. */
const CLOCK_SKEW_MS = 300_000;
const CLOCK_TIMEOUT_MS = 1500;
/** The progress bar's value after the download, and after the account is created. */
const DOWNLOADED = 0.6;
const CREATED = 0.85;

/** Takes a link out of the address bar, since it may hold a secret. */
export function takeLink() {
  const link = location.hash.slice(1);
  history.replaceState(null, "", FOLDER);
  if (!/^ourspace(-link|-operator)?:/.test(link) || link === localStorage.getItem(FIRST_LINK)) return undefined;
  if ("standalone" in navigator && navigator.standalone) localStorage.setItem(FIRST_LINK, link);
  return link;
}

/** @returns {{link?: string, name?: string}} */
const unfinishedJoin = () => JSON.parse(localStorage.getItem(UNFINISHED_JOIN) ?? "{}");

/** Puts the link of an interrupted join back into the address bar, unless that has another. */
export function resumeJoin() {
  const { link } = unfinishedJoin();
  if (link && !location.hash) history.replaceState(null, "", `${FOLDER}#${link}`);
}

/**
 * Fetches the long form of a short link, or says why that link admits nobody.
 * Returns true if the user chooses to restore an account instead.
 */
export async function openShortLink() {
  for (let problem; (problem = await expand());) {
    const choice = await show(text(problem), [problem === "unreachable" || problem === "groupFull" ? "retry" : "returns", "skip"]);
    showProgress(text("loading"));
    if (choice === "retry") continue;
    takeLink();
    return choice === "returns";
  }
  return false;
}

/** Shows who invites, and warns before an account is created in storage that will not last. */
export async function checkBrowser() {
  showInviter(location.hash.slice(1));
  const isInApp = IN_APP.test(navigator.userAgent) || IN_APP_GLOBALS.some((name) => name in window);
  const isApple = "standalone" in navigator || (navigator.vendor.startsWith("Apple") && navigator.platform === "MacIntel");
  const isInstalled = ("standalone" in navigator && navigator.standalone) || matchMedia("(display-mode: standalone)").matches;
  const isSafariTab = isApple && !isInstalled;
  if (!isInApp && !isSafariTab) return;
  const ignored = show(text(isInApp ? "inApp" : navigator.maxTouchPoints ? "homeScreen" : "dock"), ["stay"]);
  const copy = button(
    "copy",
    () =>
      navigator.clipboard.writeText(location.href).then(
        () => (copy.textContent = text("copied")),
        () => (find("#cause").textContent = location.href),
      ),
    "button",
  );
  find("#choices button").className = "copy";
  find("#choices").prepend(copy);
  await ignored;
  showProgress(text("loading"));
}

/** @param {string} link */
const hasGuestCode = (link) => link.includes("~ourspace-mirror:");

/** @param {string} link */
async function showInviter(link) {
  if (link.startsWith(OPERATOR_LINK)) find("h1").textContent = text("operator", mirrorHost(link));
  const name = hasGuestCode(link) && inviter(link);
  if (!name) return;
  find("h1").textContent = text("invited", name);
  Object.assign(find("#face"), { textContent: [...name][0].toUpperCase(), hidden: false });
  const src = await avatar(link).catch(() => undefined);
  const image = new Image(96, 96);
  if (src) Object.assign(image, { alt: "", src, onload: () => find("#face").replaceChildren(image) });
}

/** Compares the clock with the host's, because an account that is created with a wrong date cannot publish. */
async function checkClock() {
  for (;;) {
    const response = await fetch(`SHA256SUMS?${crypto.randomUUID()}`, {
      method: "HEAD",
      signal: AbortSignal.timeout(CLOCK_TIMEOUT_MS),
    }).catch(() => undefined);
    const time = Date.parse(response?.headers.get("Date") ?? "");
    if (Number.isNaN(time) || Math.abs(time - Date.now()) < CLOCK_SKEW_MS) return;
    if ((await show(text("clock", new Date(time).toLocaleString()), ["retry", "stay"])) === "stay") return;
  }
}

/** Returns nothing if the user has an account elsewhere. @param {string} link @returns {Promise<string | undefined>} */
function askName(link) {
  const form = /** @type {HTMLFormElement} */ (find("form"));
  const { kind, name: groupName } = group(link);
  const isOperator = link.startsWith(OPERATOR_LINK);
  const purpose = isOperator ? text("operatorAbout") : groupName && text(kind, groupName);
  show(`${purpose} ${text("about")}`.trim());
  if (isOperator) {
    find("[data-text=join]").textContent = text("claim");
    find("[data-text=privacy]").hidden = find("[data-text=trust]").hidden = find("[data-text=member]").hidden = true;
  }
  // A computer may have OurSpace installed.
  Object.assign(find("#installed"), { href: isOperator ? `ourspace:${link}` : link, hidden: navigator.maxTouchPoints > 0 });
  // The screen may show a failure instead.
  form.hidden = find("#choices").hasChildNodes();
  return new Promise((resolve) => {
    form.onsubmit = (event) => {
      event.preventDefault();
      resolve(event.submitter?.hasAttribute("name") ? undefined : String(new FormData(form).get("name")));
    };
  });
}

/** @param {Response} response */
const parse = async (response) => new DOMParser().parseFromString(await response.text(), "text/html");

/** Creates the account, unless there is one, and accepts the invitation. Returns the page to show. @param {string} link @param {string} name */
async function join(link, name) {
  showProgress(text("joining"), DOWNLOADED);
  const form = (await parse(await fetch(`${PAGES}/new`))).querySelector("form[action$='/words']");
  if (form instanceof HTMLFormElement) {
    const body = new FormData(form);
    body.set("name", name);
    body.delete("file");
    const created = await fetch(`${PAGES}/words`, { method: "POST", body });
    if (!created.ok) throw new Error((await parse(created)).querySelector("[role=alert]")?.textContent ?? "");
  }
  for (;;) {
    showProgress(text("connecting", inviter(link) ?? mirrorHost(link)), CREATED);
    const accepted = await fetch(`${PAGES}/invitation`, {
      method: "POST",
      headers: { "X-Part": "1" },
      body: new URLSearchParams({ link }),
    });
    if (accepted.ok) return `/invitation?${new URLSearchParams({ link, welcome: "true" })}`;
    const choice = await show(await accepted.text(), ["retry", "returns", "skip"]);
    if (choice !== "retry") return choice === "skip" ? "/" : "/return";
  }
}

/**
 * Leads a newcomer to the app's first page, and returns its path.
 * @param {Promise<unknown>} running Resolves once the node is downloaded.
 * @param {() => void} onAccount
 */
export async function welcome(running, onAccount) {
  const link = location.hash.slice(1);
  const download = new BroadcastChannel(`download:${FOLDER}`);
  if (link.startsWith("ourspace:") && !hasGuestCode(link)) await show(text("noAccount"), ["stay"]);
  const isOperator = link.startsWith(OPERATOR_LINK);
  let isInvited = hasGuestCode(link) && (isOperator || Boolean(inviter(link)));
  await checkClock();
  const flaw = isInvited && ((await isCut(link)) ? "incomplete" : !isOperator && hasExpired(link) && "expired");
  let isReturning = false;
  if (flaw) {
    localStorage.removeItem(UNFINISHED_JOIN);
    isReturning = (await show(text(flaw), ["returns", "skip"])) === "returns";
    takeLink();
    isInvited = false;
  }
  const unfinished = unfinishedJoin();
  const name = isInvited && (unfinished.link === link ? unfinished.name : await askName(link));
  if (name) localStorage.setItem(UNFINISHED_JOIN, JSON.stringify({ link, name }));
  showProgress(text("downloading"));
  download.onmessage = ({ data }) => showProgress(text("downloading"), data * DOWNLOADED);
  await running;
  download.close();
  if (name) {
    const path = await join(link, name);
    localStorage.removeItem(UNFINISHED_JOIN);
    onAccount();
    takeLink();
    return path;
  }
  if (isInvited || isReturning) return "/return";
  return link.startsWith(DEVICE_LINK) ? `/join/link?${new URLSearchParams({ link })}` : "/";
}
