// "Start a club", from an empty server to newcomers who talk while the organizer is off.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { BUNDLE, Computer, club, folder, until } from "./native.mjs";
import { Phone } from "./phone.mjs";

const NEWCOMERS = Number(process.env.OURSPACE_NEWCOMERS ?? 30);
const PHONES = Math.min(4, NEWCOMERS - 1);
// All of these nodes share this machine's cores.
const PATIENCE_MS = 600_000;
// A real mirror has a machine of its own, and does not wait for its users' work.
const NEWCOMER_NICENESS = 19;

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

// Starts Pebble with a DNS server of its own. Returns its URL, and a file that trusts it and its certificates.
async function pebble(t, cwd, tlsPort) {
  const [acme, management, dns, control] = await Promise.all([0, 1, 2, 3].map(async () => `127.0.0.1:${await freePort()}`));
  const config = join(folder(), "pebble.json");
  const settings = { listenAddress: acme, managementListenAddress: management, certificate: "cert.pem", privateKey: "key.pem", tlsPort };
  writeFileSync(config, JSON.stringify({ pebble: settings }));
  for (const [program, ...flags] of [
    `pebble-challtestsrv -dns01=${dns} -management=${control} -http01= -https01= -tlsalpn01= -defaultIPv6=`.split(" "),
    ["pebble", "-strict", "-config", config, "-dnsserver", dns],
  ]) {
    const env = { PATH: process.env.PATH, PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "0" };
    const server = spawn(program, flags, { cwd, env, stdio: "ignore" });
    t.after(() => server.kill());
  }
  const url = (address, path) => `https://${address.replace("127.0.0.1", "localhost")}/${path}`;
  const curl = `-sS --noproxy * --cacert authority.pem --retry 10 --retry-connrefused --retry-delay 1 ${url(management, "roots/0")}`;
  const trust = join(folder(), "trust.pem");
  writeFileSync(trust, `${execFileSync("curl", curl.split(" "), { cwd, stdio: "pipe" })}${readFileSync(join(cwd, "authority.pem"))}`);
  return { url: url(acme, "dir"), trust };
}

async function makePoster(t, operatorLink) {
  const ada = new Phone(t);
  await ada.open(operatorLink);
  await ada.page.fill("[name=name]", "Ada");
  await ada.inspect("claim");
  await ada.page.getByRole("button", { name: "Become the operator" }).click();
  await ada.app.getByText("Create a group for your club").waitFor();
  await ada.inspect("operator");
  await ada.app.getByText("Create a group for your club").click();
  await ada.app.getByLabel("Group name").fill("Choir");
  await ada.press("Create group");
  await ada.app.locator("#message").waitFor();
  const id = ada.page.frames()[1].url().split("/").pop();
  await ada.send(id, "Before anyone came");
  await ada.app.getByLabel("Conversation settings").click();
  await ada.app.locator("textarea[name=description]").fill("Tuesdays at 7");
  await ada.app.locator("[value=describe]").click();
  await ada.app.locator("p.description").waitFor();
  await ada.app.getByText("Invite with a link").click();
  await ada.sees("people can join while you're offline");
  await ada.inspect("poster");
  const link = await ada.app.locator("#invitation code").innerText();
  await ada.leave();
  return { ada, id, link };
}

test("a club joins by one link and talks while its organizer is off", async (t) => {
  const mirror = new Computer(t);
  const port = await freePort();
  const authority = await pebble(t, mirror.options.cwd, port);
  mirror.options.env.SSL_CERT_FILE = authority.trust;
  mirror.flags = ["--mirror-only", "--domain", "localhost", "--https-port", `${port}`, "--acme-url", authority.url, "--app-dir", BUNDLE];
  await mirror.start();
  await until("the certificates", async () => (await mirror.run("host")).mirror.https.app);
  const { ada, id, link } = await makePoster(t, (await mirror.run("host", "operator")).url);
  assert.ok(link.length <= 100, link);

  const computers = Array.from({ length: NEWCOMERS - PHONES }, () => new Computer(t));
  for (const [number, one] of computers.entries()) {
    one.options.env.SSL_CERT_FILE = authority.trust;
    await one.run("init", "--yes");
    await one.run("profile", "--name", `Singer ${number}`);
    await one.start(NEWCOMER_NICENESS);
  }
  const phones = Array.from({ length: PHONES }, () => new Phone(t));
  for (const [number, phone] of phones.entries()) {
    await phone.open(link);
    phone.context.setDefaultTimeout(PATIENCE_MS);
    await phone.page.getByText(/the group .*Choir/).waitFor();
    await phone.page.fill("[name=name]", `Phone ${number}`);
  }
  const start = Date.now();
  const joinByPhone = async (phone) => {
    await phone.page.click("[data-text=join]");
    await phone.sees("Tuesdays at 7");
  };
  await Promise.all(phones.map(joinByPhone));
  async function everyone(what, check) {
    for (const one of computers) await until(what, () => check(one), PATIENCE_MS);
  }
  // A command whose call to the mirror times out leaves the rest to its node.
  const answers = await Promise.all(computers.map((one) => one.run("invite", "accept", link)));
  for (const { state } of answers) assert.match(state, /^(accepted|waiting)$/);
  await everyone("all joins", async (one) => (await one.run("chat", "list"))[0]?.state === "joined");
  t.diagnostic(`${NEWCOMERS} have joined after ${(Date.now() - start) / 1000} s`);

  for (const phone of phones) {
    await phone.app.getByText("Say hello").click();
    await phone.sees(`Members: ${NEWCOMERS + 1}`);
  }
  await everyone("all members", async (one) => (await one.run("chat", "list"))[0].members.length === NEWCOMERS + 1);
  for (const [number, one] of computers.entries()) await one.run("message", "send", id, `Hello from singer ${number}`);
  for (const [number, phone] of phones.entries()) {
    await phone.app.locator("#message").fill(`Hello from phone ${number}`);
    await phone.app.locator("#send .submit").click();
  }
  await everyone("all messages", async (one) => {
    const all = await one.run("message", "list", id);
    assert.ok(all.every(({ text }) => text.startsWith("Hello from")));
    return all.length === NEWCOMERS;
  });
  const readsAll = (phone) =>
    phone.app
      .locator(".bubble[id^=m-]", { hasText: "Hello from" })
      .nth(NEWCOMERS - 1)
      .waitFor();
  for (const phone of phones) {
    await readsAll(phone);
    assert.equal(await phone.app.getByText("Before anyone came").count(), 0);
  }
  t.diagnostic(`everyone has read everything after ${(Date.now() - start) / 1000} s`);
  await Promise.all([...computers.map((one) => one.stop()), ...phones.slice(1).map((one) => one.close())]);
  await phones[0].inspect("club");
  await phones[0].close();

  await ada.open();
  await ada.go(`/messages/${id}`);
  await readsAll(ada);
  await ada.go(`/invite?group=${id}`);
  await ada.sees(`Used by ${NEWCOMERS}`);
  ada.page.once("dialog", (dialog) => dialog.accept());
  await ada.press("Revoke");
  await ada.app.getByText("Open links").waitFor({ state: "hidden" });
  const late = new Phone(t);
  await late.open(link);
  await late.page.getByText("This link was revoked").waitFor();
  await late.page.getByRole("button", { name: "I have an account" }).click();
  await late.app.locator('[action$="/return/file"]').waitFor({ state: "attached" });
});

test("a phone waits for approval, and then finds people by name, handle and page", async (t) => {
  const { ada, mirror } = await club(t);
  for (const name of ["tom", "una"]) {
    const one = new Computer(t);
    await one.run("init", "--yes");
    await one.run("profile", "--name", `${name} Okafor`);
    await one.run("post", `A post by ${name}`);
    await one.start();
    await one.run("host", "add", (await mirror.run("host", "pair")).code, "--handle", name);
    if (name === "tom") await one.run("host", "listed", "on");
    await one.leave();
  }
  await ada.run("post", "A post by Ada");
  const { id } = await ada.run("chat", "create", "Choir");
  const { url } = await ada.run("invite", "create", "--group", id, "--approve");
  const bea = new Phone(t);
  await bea.open(url.slice(0, -3));
  await bea.page.getByText("incomplete").waitFor();
  await bea.answer(url, "Bea");
  await bea.sees("waiting for approval");
  await bea.inspect("approval");
  await ada.sees('"display_name":"Bea"', "invite", "list");
  await ada.run("invite", "approve", "--all");
  await bea.app.getByText("Say hello").click();
  await bea.send(id, "Thank you");
  await ada.sees("Thank you", "message", "list", id);
  await bea.go("/");
  await bea.press("Follow one member");
  await bea.go("/");
  await bea.sees("A post by Ada");

  await bea.go("/directory?q=okafor");
  await bea.sees("tom Okafor");
  assert.equal(await bea.app.getByText("una Okafor").count(), 0);
  await bea.inspect("directory");
  for (const [whom, name] of [
    ["@Tom", "tom"],
    [`${mirror.url.origin}/@una/`, "una"],
  ]) {
    await bea.go("/people");
    await bea.app.locator("#whom").fill(whom);
    await bea.app.locator("#whom").press("Enter");
    await bea.sees(`A post by ${name}`);
  }
  assert.deepEqual(bea.errors, []);
});
