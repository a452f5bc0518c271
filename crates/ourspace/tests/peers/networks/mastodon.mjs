// Two federating snac servers: Ada's, and Bob's, on which everything is read back.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { folder, gate, photo, serve, servers, start } from "./gate.mjs";

const snac = `${servers}/snac/usr/bin/snac`;
// snac names a semaphore after its PID, which is the same in every namespace.
execFileSync("mount", ["-t", "tmpfs", "tmpfs", "/dev/shm"]);

async function server(login, port) {
  const [data, url] = [`${folder}/${login}`, `http://localhost:${port}`];
  execFileSync(snac, ["init", data], { input: `127.0.0.1\n${port + 1000}\nlocalhost:${port}\n\n\n` });
  writeFileSync(`${data}/server.json`, JSON.stringify({ ...JSON.parse(readFileSync(`${data}/server.json`)), protocol: "http" }));
  const passwd = /password is (\S+)/.exec(execFileSync(snac, ["adduser", data, login]))[1];
  await start(port + 1000, snac, "httpd", data);
  gate(port, port + 1000);
  // snac closes a connection after one response, which races with reusing it.
  const headers = { connection: "close" };
  const call = async (path, fields, method = fields ? "POST" : "GET") => {
    const form = fields instanceof FormData;
    const response = await fetch(url + path, {
      method,
      body: form ? fields : JSON.stringify(fields),
      headers: form ? headers : { ...headers, "content-type": "application/json" },
    });
    if (!response.ok) throw new Error(`${path}: ${response.status}`);
    return response.headers.get("content-type").includes("json") ? response.json() : response.text();
  };
  const redir = "urn:ietf:wg:oauth:2.0:oob";
  const code = (cid) => call("/oauth/x-snac-login", { login, passwd, redir, cid });
  const app = await call("/api/v1/apps", { client_name: "test", redirect_uris: redir, scopes: "read write" });
  const token = await call("/oauth/token", {
    ...app,
    grant_type: "authorization_code",
    redirect_uri: redir,
    code: await code(app.client_id),
  });
  headers.authorization = `Bearer ${token.access_token}`;
  return { call, code, passwd };
}

const [ada, bob] = [await server("ada", 8001), await server("bob", 8002)];
await ada.call("/api/v1/accounts/update_credentials", { note: "My bio" }, "PATCH");
const { accounts } = await bob.call("/api/v2/search?type=accounts&resolve=true&q=http://localhost:8001/ada");
await bob.call(`/api/v1/accounts/${accounts[0].id}/follow`, {});
const timeline = async (of = bob) => (await of.call("/api/v1/timelines/home?limit=200")).map((one) => one.reblog ?? one);
const find = async (text, of) => (await timeline(of)).find((one) => one.content.includes(text));
const posts = (all) =>
  all
    .filter((one) => one.account.username === "ada")
    .map((one) => ({
      text: one.content,
      photos: one.media_attachments.length,
      parent: all.find((other) => other.id === one.in_reply_to_id)?.content,
    }));

await serve(
  { connect: ["mastodon", "localhost:8001"], handle: "@bob@localhost:8002", password: ada.passwd },
  {
    authorize: (url) => ada.code(new URL(url).searchParams.get("client_id")),
    async post({ text, reply, warning, ...rest }) {
      const form = new FormData();
      form.append("file", new Blob([photo()], { type: "image/png" }), "bob.png");
      const media_ids = rest.photo ? [(await bob.call("/api/v2/media", form)).id] : [];
      await bob.call("/api/v1/statuses", {
        status: text,
        media_ids,
        spoiler_text: warning,
        in_reply_to_id: reply && (await find(reply)).id,
      });
    },
    like: async (text) => bob.call(`/api/v1/statuses/${(await find(text)).id}/favourite`, {}),
    posts: async (where) => posts(await timeline(where === "home" ? ada : bob)),
    // The author's snac goes on counting a boost that was undone.
    reactions: async (text) => [(await find(text)).favourites_count, (await find(text, ada)).reblogs_count],
    // Until the follow arrives, that snac does not know the account.
    followed: async () => (await bob.call(`/api/v1/accounts/relationships?id[]=${accounts[0].id}`))[0]?.followed_by ?? false,
    bio: async () => (await ada.call("/api/v1/accounts/verify_credentials")).source.note,
  },
);
