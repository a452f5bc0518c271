// Nostr relays that disagree, on ports 8001 to 8005: mocks that can be slow, down or read-only. The
// one on port 8006 is nostr-sdk's, and needs a sign-in. nostr-tools signs and encrypts.
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { peers, serve, start } from "./gate.mjs";

const require = createRequire(`${peers}/node/node_modules/x.js`);
const { finalizeEvent, generateSecretKey, getPublicKey, matchFilters, nip04, nip19, nip44 } = require("nostr-tools");
const RELAY = `import asyncio, nostr_sdk as n
async def main():
    relay = n.LocalRelayBuilder().port(8006).nip42(n.LocalRelayBuilderNip42(mode=n.LocalRelayBuilderNip42Mode.BOTH)).build()
    await relay.run()
    await asyncio.Event().wait()
asyncio.run(main())`;
const keys = Object.fromEntries(["ada", "bob", "cy", "dee"].map((name) => [name, generateSecretKey()]));
const people = Object.fromEntries(Object.entries(keys).map(([name, key]) => [name, getPublicKey(key)]));
const relays = {};

function store(relay, event) {
  if ([0, 3, 10000, 10002].includes(event.kind))
    relay.events = relay.events.filter((old) => old.kind !== event.kind || old.pubkey !== event.pubkey);
  relay.events.push(event);
}

for (let port = 8001; port <= 8005; port++) {
  const relay = (relays[port] = { events: [], signIns: [] });
  new (require("ws").Server)({ port, verifyClient: () => !relay.down }).on("connection", (socket) => {
    const send = (...message) => socket.send(JSON.stringify(message));
    let isAdmitted = !relay.auth;
    if (relay.auth === "silent") send("AUTH", "challenge");
    socket
      .on("error", () => {})
      .on("message", async (text) => {
        const [verb, first, ...filters] = JSON.parse(text);
        await sleep(relay.delay ?? 0);
        if (verb === "AUTH") {
          isAdmitted = relay.signIns.push(first.pubkey);
          send("OK", first.id, true, "");
        } else if (!isAdmitted && relay.auth === "silent" && verb === "REQ") {
          send("EOSE", first);
        } else if (!isAdmitted) {
          send("CLOSED", first, "auth-required: who is it?");
          send("AUTH", "challenge");
        } else if (verb === "EVENT") {
          if (!relay.full) store(relay, first);
          send("OK", first.id, !relay.full, relay.full ? "invalid: too large" : "");
        } else {
          for (const event of relay.events) if (matchFilters(filters, event)) send("EVENT", first, event);
          send("EOSE", first);
        }
      });
  });
}

const npubs = Object.fromEntries(Object.entries(people).map(([name, key]) => [name, nip19.npubEncode(key)]));
const named = (tags) => tags.map(([name, value]) => [name, name === "r" ? `ws://127.0.0.1:${value}` : (people[value] ?? value)]);
await serve(
  { connect: ["nostr", "--import-key"], secret: nip19.nsecEncode(keys.ada), OURSPACE_NOSTR_RELAYS: "ws://127.0.0.1:8001", ...npubs },
  {
    start: () => start(8006, `${peers}/venv-nostr/bin/python`, "-c", RELAY),
    set: ({ port, ...settings }) => void Object.assign(relays[port], settings),
    put({ port = 8001, by = "ada", age = 100, follows = 0, tags = [], content = "", kind = 1, hidden, legacy }) {
      const others = Array.from({ length: follows }, (_, at) => ["p", String(at).padStart(64, "0")]);
      const secret = hidden && JSON.stringify(named(hidden));
      if (secret)
        content = legacy
          ? nip04.encrypt(keys.ada, people.ada, secret)
          : nip44.encrypt(secret, nip44.getConversationKey(keys.ada, people.ada));
      store(
        relays[port],
        finalizeEvent({ kind, content, tags: [...named(tags), ...others], created_at: Math.floor(Date.now() / 1000) - age }, keys[by]),
      );
    },
    newest: (kind) => relays[8001].events.findLast((event) => event.kind === kind && event.pubkey === people.ada),
    signIns: (port) => [...new Set(relays[port].signIns.map((key) => (key === people.ada ? "ada" : "unknown")))],
  },
);
