// Bluesky's own PDS, AppView and PLC directory, with Ada and Bob.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { folder, gate, photo, serve, servers, start } from "./gate.mjs";

// PostgreSQL refuses to run as root.
const asUser = (program) => ["--user", "--map-user=65534", `${servers}/conda/bin/${program}`, "-D", `${folder}/pg`];
execFileSync("unshare", [...asUser("initdb"), "-U", "postgres", "--no-sync", "-E", "UTF8", "--no-locale"]);
await start(5432, "unshare", ...asUser("postgres"), "-F", "-k", "");
await start(6379, `${servers}/conda/bin/redis-server`, "--save", "");
Object.assign(process.env, { DB_POSTGRES_URL: "postgresql://postgres@127.0.0.1/postgres", REDIS_HOST: "127.0.0.1:6379", TMPDIR: folder });
const { log } = console;
console.log = () => {};
const { TestNetwork } = await import(`${servers}/node/node_modules/@atproto/dev-env/dist/index.js`);
const network = await TestNetwork.create({
  dbPostgresSchema: "test",
  pds: { port: 9001 },
  bsky: { port: 9002, publicUrl: "http://localhost:9002" },
});
console.log = log;
gate(8001, 9001);
createServer(({ url }, response) =>
  response.end(url === "/a.png" ? photo() : "<title>The route</title><meta property=og:image content=/a.png>"),
).listen(8002);

async function user(name) {
  const agent = network.pds.getAgent();
  await agent.createAccount({ handle: `${name}.test`, email: `${name}@example.com`, password: "main password" });
  await agent.upsertProfile(() => ({ displayName: name, description: "My bio" }));
  return agent;
}
const [ada, bob] = [await user("ada"), await user("bob")];
const secret = (await ada.com.atproto.server.createAppPassword({ name: "OurSpace" })).data.password;
const feed = async (agent) => (await bob.getAuthorFeed({ actor: agent.did, limit: 100 })).data.feed.filter((one) => !one.reason);
const find = async (text) => [...(await feed(ada)), ...(await feed(bob))].find((one) => one.post.record.text.includes(text)).post;
const strong = ({ uri, cid }) => ({ uri, cid });

const commands = {
  async post({ text, reply, quote, warning, ...rest }) {
    const [record, parent] = [{ text }, reply && (await find(reply))];
    if (parent) record.reply = { parent: strong(parent), root: parent.record.reply?.root ?? strong(parent) };
    if (quote) record.embed = { $type: "app.bsky.embed.record", record: strong(await find(quote)) };
    if (warning) record.labels = { $type: "com.atproto.label.defs#selfLabels", values: [{ val: "graphic-media" }] };
    if (rest.photo)
      record.embed = {
        $type: "app.bsky.embed.images",
        images: [{ alt: "A photo", image: (await bob.uploadBlob(photo(), { encoding: "image/png" })).data.blob }],
      };
    await bob.post(record);
  },
  like: async (text) => bob.like(...Object.values(strong(await find(text)))),
  delete: async (text) => bob.deletePost((await find(text)).uri),
  posts: async () =>
    (await feed(ada)).map(({ post, reply }) => ({
      text: post.record.text,
      photos: post.embed?.images?.length ?? 0,
      parent: reply?.parent.record?.text,
      facets: post.record.facets,
      embed: post.embed,
      labels: post.labels,
      closed: post.viewer.replyDisabled,
    })),
  reactions: async (text) => find(text).then((post) => [post.likeCount, post.repostCount]),
  followed: async () => (await bob.getProfile({ actor: bob.did })).data.followersCount === 1,
  bio: async () => (await bob.getProfile({ actor: ada.did })).data.description,
  async close(text) {
    const { uri } = await find(text);
    await bob.app.bsky.feed.threadgate.create(
      { repo: bob.did, rkey: uri.split("/").pop() },
      { post: uri, allow: [], createdAt: new Date().toISOString() },
    );
  },
  mute: (word) => ada.addMutedWord({ targets: ["content", "tag"], actorTarget: "all", ...word }),
  revoke: () => ada.com.atproto.server.revokeAppPassword({ name: "OurSpace" }),
  hide: () =>
    bob.upsertProfile((old) => ({
      ...old,
      labels: { $type: "com.atproto.label.defs#selfLabels", values: [{ val: "!no-unauthenticated" }] },
    })),
  export: async (path) => writeFileSync(path, (await bob.com.atproto.sync.getRepo({ did: bob.did })).data),
};
const settled = (command) => async (argument) => {
  await network.processAll();
  return command(argument).finally(() => network.processAll());
};
await network.processAll();
await serve(
  {
    connect: ["bluesky", "ada.test", "--server", "http://localhost:8001"],
    secret,
    handle: "@bob.test",
    OURSPACE_BLUESKY_APPVIEW: network.bsky.url,
    OURSPACE_BLUESKY_PLC: network.plc.url,
  },
  Object.fromEntries(Object.entries(commands).map(([name, command]) => [name, settled(command)])),
);
