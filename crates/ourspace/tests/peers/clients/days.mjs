// A day's use with masto or megalodon. It prints the authorization URL, and reads the code.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createReadStream, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";

const [library, url, photo, job] = process.argv.slice(2);
const client = createRequire(`${process.env.OURSPACE_CLIENTS}/node/x.js`)(library);
const {
  program,
  bob: { home },
} = JSON.parse(job);
const bob = (...words) => JSON.parse(execFileSync(program, ["--home", home, "--json", ...words]));
const redirectUri = "urn:ietf:wg:oauth:2.0:oob";

async function authorize(link) {
  console.log(link);
  return (await text(process.stdin)).trim();
}

async function until(check) {
  for (let round = 0; round < 120; round++, await setTimeout(300)) {
    const found = await check();
    if (found) return found;
  }
  assert.fail(`timed out: ${check}`);
}

const reply = async () => bob("reply", (await until(() => bob("search", library)[0])).uri, "Welcome");

if (library === "masto") {
  const { clientId, clientSecret } = await client
    .createRestAPIClient({ url })
    .v1.apps.create({ clientName: library, redirectUris: redirectUri, scopes: "read write" });
  const code = await authorize(
    `${url}/oauth/authorize?response_type=code&scope=read+write&client_id=${clientId}&redirect_uri=${redirectUri}`,
  );
  const { accessToken } = await client
    .createOAuthAPIClient({ url })
    .token.create({ grantType: "authorization_code", clientId, clientSecret, redirectUri, code });
  const { v1, v2 } = client.createRestAPIClient({ url, accessToken });
  const streaming = client.createStreamingAPIClient({
    streamingApiUrl: (await v2.instance.fetch()).configuration.urls.streaming,
    accessToken,
  });
  const events = [];
  (async () => {
    for await (const event of streaming.user.subscribe()) events.push(event);
  })();
  await streaming.prepare();
  const media = await v2.media.create({ file: new Blob([readFileSync(photo)]), description: "A lake" });
  const own = await v1.statuses.create({ status: "From masto", mediaIds: [media.id] });
  await reply();
  const { status } = (await until(() => events.find((one) => one.event === "notification"))).payload;
  assert.equal((await v1.statuses.$select(own.id).context.fetch()).descendants[0].id, status.id);
  assert.ok((await v1.statuses.$select(status.id).favourite()).favourited);
  await v1.statuses.$select(own.id).update({ status: "Edited", mediaIds: own.mediaAttachments.map((one) => one.id) });
  await until(() => events.some((one) => one.event === "status.update"));
  assert.deepEqual(
    (await Array.fromAsync(v1.timelines.home.list({ limit: 1 }))).flat().map((one) => one.id),
    [status.id, own.id],
  );
  assert.equal((await v1.statuses.$select(own.id).remove()).text, "Edited");
} else {
  assert.equal(await client.detector(url), "mastodon");
  const anonymous = client.default("mastodon", url);
  const registered = await anonymous.registerApp(library, {});
  const { access_token } = await anonymous.fetchAccessToken(
    registered.client_id,
    registered.client_secret,
    await authorize(registered.url),
  );
  const app = client.default("mastodon", url, access_token);
  const [stream, updates] = [await app.userStreaming(), []];
  await new Promise((resolve) => stream.on("update", (status) => updates.push(status)).on("connect", resolve));
  assert.equal((await app.getInstance()).data.title, "OurSpace");
  const own = (await app.postStatus("From megalodon", { media_ids: [(await app.uploadMedia(createReadStream(photo))).data.id] })).data;
  await reply();
  const status = await until(() => updates.find((one) => one.in_reply_to_id === own.id));
  await until(async () => (await app.getNotifications()).data.some((one) => one.status?.id === status.id));
  await app.reblogStatus(status.id);
  assert.equal((await app.getHomeTimeline()).data[0].reblog.id, status.id);
  assert.ok((await app.getRelationship(status.account.id)).data.following);
  await app.deleteStatus(own.id);
  await assert.rejects(app.getStatus(own.id), /404/);
}
process.exit(0);
