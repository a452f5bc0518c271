// The relay in nostr-sdk, with Bob and a reader on nostr-tools. The Blossom and NIP-05 server, and
// a relay that sends whatever it is told to, are mocks.
import { createHash } from "node:crypto";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { gate, peers, photo, serve, start } from "./gate.mjs";

const require = createRequire(`${peers}/node/node_modules/x.js`);
const { Relay, finalizeEvent, generateSecretKey, getPublicKey, nip10, nip19, verifyEvent } = require("nostr-tools");
const RELAY = `import asyncio, nostr_sdk as n
async def main():
    relay = n.LocalRelayBuilder().port(9001).rate_limit(n.RateLimit(max_reqs=500, notes_per_minute=100000)).build()
    await relay.run()
    await asyncio.Event().wait()
asyncio.run(main())`;
await start(9001, `${peers}/venv-nostr/bin/python`, "-c", RELAY);
gate(8001, 9001);
const relay = await Relay.connect("ws://127.0.0.1:9001");
const keys = { ada: generateSecretKey(), bob: generateSecretKey(), eve: generateSecretKey() };
const [ada, bob] = [keys.ada, keys.bob].map(getPublicKey);
const sign = (event, key = keys.bob) =>
  finalizeEvent({ kind: 1, tags: [], content: "", created_at: Math.floor(Date.now() / 1000), ...event }, key);
const query = (filter) =>
  new Promise((done) => {
    const events = [];
    const oneose = () => done(events, subscription.close());
    const subscription = relay.subscribe([filter], { onevent: (event) => events.push(event), oneose });
  });
const find = async (text) => (await query({ kinds: [1] })).find((event) => event.content.includes(text));
const about = (event) => [
  ["e", event.id],
  ["p", event.pubkey],
];

const files = new Map([["/bob", photo()]]);
createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray());
  if (request.method !== "PUT") return response.end(files.get(request.url.split(".")[0]) ?? JSON.stringify({ names: { bob } }));
  const [permit, hash] = [JSON.parse(atob(request.headers.authorization.slice(6))), createHash("sha256").update(body).digest("hex")];
  if (verifyEvent(permit) && permit.kind === 24242 && permit.tags.some(([, value]) => value === hash)) files.set(`/${hash}`, body);
  response.end("{}");
}).listen(9002);
gate(8002, 9002);

let injected = [];
new (require("ws").Server)({ port: 8003 }).on("connection", (socket) =>
  socket
    .on("error", () => {})
    .on("message", () => {
      for (const event of injected) socket.send(JSON.stringify(["EVENT", "q", event]));
      socket.send('["EOSE","q"]');
      socket.send('["OK","",false,"blocked: read only"]');
    }),
);
createServer()
  .on("upgrade", (_, socket) => socket.on("error", () => {}))
  .listen(8004);

await relay.publish(sign({ kind: 0, content: '{"name":"Bob"}' }));
await relay.publish(sign({ kind: 0, content: '{"name":"Ada","about":"My bio"}' }, keys.ada));
await relay.publish(sign({ kind: 3, tags: [["t", "kept"]] }, keys.ada));
await serve(
  {
    connect: ["nostr", "--import-key", "--relay", "ws://localhost:8001", "--media-server", "http://localhost:8002"],
    secret: nip19.nsecEncode(keys.ada),
    handle: nip19.npubEncode(bob),
    OURSPACE_NOSTR_RELAYS: "ws://localhost:8001",
  },
  {
    async post({ text, photo, reply, quote, warning }) {
      const tags = reply ? about(await find(reply)) : warning ? [["content-warning", warning]] : [];
      const quoted = quote ? ` nostr:${nip19.neventEncode(await find(quote))}` : "";
      return relay.publish(sign({ content: text + quoted + (photo ? " http://localhost:8002/bob.png" : ""), tags }));
    },
    like: async (text) => relay.publish(sign({ kind: 7, content: "+", tags: about(await find(text)) })),
    delete: async (text) => relay.publish(sign({ kind: 5, tags: about(await find(text)) })),
    async posts() {
      const all = await query({ kinds: [1] });
      return all
        .filter((event) => event.pubkey !== bob)
        .map((event) => ({
          text: event.content,
          photos: event.tags.filter(([name, url]) => name === "imeta" && files.has(/\/\w{64}/.exec(url)[0])).length,
          parent: all.find((one) => one.id === (nip10.parse(event).reply ?? nip10.parse(event).root)?.id)?.content,
        }));
    },
    async reactions(text) {
      const all = await query({ "#e": [(await find(text)).id] });
      return [7, 6].map((kind) => all.filter((event) => event.kind === kind).length);
    },
    followed: async () => (await query({ kinds: [3], "#p": [bob], "#t": ["kept"] })).length === 1,
    bio: async () => JSON.parse((await query({ kinds: [0], authors: [ada] }))[0].content).about,
    claim: (about) =>
      relay.publish(sign({ kind: 0, content: JSON.stringify({ name: "Bob", about }), created_at: Math.floor(Date.now() / 1000) + 5 })),
    newKey: () => nip19.nsecEncode(keys.eve),
    lists: async () => (await query({ kinds: [3] })).length,
    async inject(target) {
      const mention = (at) => sign({ content: `spam ${at}`, tags: [["p", ada]] }, generateSecretKey());
      injected = [
        { ...sign({ content: "signed" }), content: "FORGED text" },
        { ...sign({ content: "FORGED signature" }), sig: sign({}).sig },
        sign({ content: "FORGED: not asked for" }, keys.eve),
        sign({ kind: 5, tags: about(await find(target)) }, keys.eve),
        sign({ content: "from the future", created_at: 4_000_000_000 }),
        ...Array.from({ length: 200 }, (_, at) => mention(at)),
      ];
    },
  },
);
