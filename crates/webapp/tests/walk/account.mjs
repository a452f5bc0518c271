// Generates an account, its friend and their mirror.
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import http from "node:http";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";
import { Computer, club, folder, staticHost, until } from "../native.mjs";
import { sample } from "../phone.mjs";

// What an account of the usual size has. `waiting` is the messages to a friend who is offline.
const USUAL = { posts: 2000, friendsPosts: 2000, follows: 200, likes: 200, messages: 1000, waiting: 200, groups: 5 };
Object.assign(USUAL, { groupMessages: 100, communityPosts: 20, replies: 20, bookmarks: 20, events: 5 });
const WORDS = "the choir meets on Monday über den Fluss mañana مرحبا rehearsal tickets #music thanks 🎵 who brings cake".split(" ");

export class Random {
  constructor(seed) {
    this.seed = seed;
    this.count = 0;
  }
  bytes = () => createHash("sha256").update(`${this.seed} ${this.count++}`).digest();
  address = () => `0x${this.bytes().toString("hex", 0, 20)}`;
  name = () => `n${this.bytes().toString("hex", 0, 4)}`;
  text() {
    const [length, ...picks] = this.bytes();
    return [...picks.slice(0, 3 + (length % 28)).map((pick) => WORDS[pick % WORDS.length]), this.name()].join(" ");
  }
}

// Signs in to a running node, and returns a function that calls its API.
export async function connect(computer) {
  const { origin } = new URL(computer.app);
  const cookie = (await fetch(computer.app, { redirect: "manual" })).headers.get("set-cookie").split(";")[0];
  const headers = { cookie, "sec-fetch-site": "same-origin", "content-type": "application/json" };
  return async (method, path, body) => {
    const url = origin + (path === "/" ? path : `/api/v1${path}`);
    const response = await new Promise((resolve, reject) =>
      http
        .request(url, { method, headers }, resolve)
        .on("error", reject)
        .end(body && JSON.stringify(body)),
    );
    const text = await readText(response);
    if (response.statusCode >= 400) throw new Error(`${response.statusCode} ${text}`);
    return text && response.headers["content-type"]?.includes("json") ? JSON.parse(text) : text;
  };
}

export function feedFile(random, count) {
  const items = Array.from({ length: count }, (_, number) => ({
    id: random.name() + number,
    content_text: random.text(),
    date_published: new Date(Date.now() - (number + 1) * 3_600_000),
  }));
  const path = join(folder(), "feed.json");
  writeFileSync(path, JSON.stringify({ version: "https://jsonfeed.org/version/1.1", title: "Posts", items }));
  return path;
}

async function friend(t, ada, link) {
  const computer = new Computer(t);
  computer.account = (await computer.run("init", "--yes")).account;
  await computer.start();
  await computer.run("invite", "accept", link);
  await until("the friendship", async () =>
    (await ada.run("friend", "list")).some(({ account, state }) => account === computer.account && state === "friends"),
  );
  return Object.assign(computer, { api: await connect(computer) });
}

// Returns the nodes, and the values that the scripts name.
export async function generate(t, random, scale) {
  const { mirror, ada, invite } = await club(t, (await staticHost(t)).url);
  const times = async (kind, act) => {
    for (let number = 0; number < USUAL[kind] * scale; number++) await act(number);
  };
  const api = await connect(ada);
  const [bob, cy] = [await friend(t, ada, await invite()), await friend(t, ada, await invite())];
  await cy.leave();
  await ada.run("import", feedFile(random, USUAL.posts * scale), "--yes");
  await bob.run("import", feedFile(random, USUAL.friendsPosts * scale), "--yes");
  const { id: group } = await ada.run("chat", "create", "Choir", bob.account);
  const { id: community } = await ada.run("community", "create", "Town", "--private");
  await bob.run("invite", "accept", await invite("--community", community));
  const image = sample("a.jpg", "640x480");
  const { id: mine } = await ada.run("post", "A photo", "--media", image, "--alt", "Noise");
  await bob.sees("A photo", "timeline");
  const say = (call, to) => call("POST", `/contacts/${to}/messages`, { text: random.text() });
  await times("replies", () => bob.api("POST", "/items", { text: random.text(), reply_to: `ourspace:${ada.account}/${mine}` }));
  await times("messages", (number) => (number % 2 ? say(api, bob.account) : say(bob.api, ada.account)));
  await times("groupMessages", () => say(api, group));
  await times("communityPosts", () => ada.run("post", "--community", community, random.text()));
  await times("events", () => api("POST", "/calendar/events", { title: random.name(), start: "2041-07-04" }));
  await times("groups", async () => say(api, (await api("POST", "/chats", { name: random.name() })).id));
  await times("waiting", () => say(api, cy.account));
  const { id: party } = await bob.run("event", "create", "Party", "--start", "2041-07-04");
  const { id: theirs } = await bob.run("post", "The last post");
  await ada.sees("The last post", "timeline", "--account", bob.account);
  const posts = await ada.run("timeline", "--account", bob.account, "--limit", `${USUAL.likes * scale}`);
  await times("likes", (number) => api("POST", "/items", { like: `ourspace:${bob.account}/${posts.at(-1 - number).id}` }));
  await times("bookmarks", (number) => api("PUT", `/bookmarks/${bob.account}/${posts[number].id}`));
  await times("follows", () => api("PUT", `/follows/${random.address()}`, {}));
  const values = { me: ada.account, bob: bob.account, cy: cy.account, group, community, mine, theirs, party, image };
  values.invitation = (await bob.run("invite", "create")).link;
  return { mirror, ada, bob, invite, values };
}
