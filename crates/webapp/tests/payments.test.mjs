// Payments and names on a phone, against anvil and dnsmasq.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import https from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { Computer, TLS, club, folder, until } from "./native.mjs";
import { Phone, require } from "./phone.mjs";

const viem = require("viem");
const { generatePrivateKey, privateKeyToAccount } = require("viem/accounts");
const eip681 = require("eth-url-parser");
const MODULES = join(process.env.OURSPACE_PEERS, "node");

function start(t, program, words, options) {
  const child = spawn(program, words, { stdio: ["pipe", "pipe", "inherit"], ...options });
  t.after(() => child.kill());
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return { child, next: async () => (await lines.next()).value };
}

// anvil with a token, and the functions of the testkit's `anvil.mjs`.
async function startChain(t) {
  const anvil = start(t, join(MODULES, `node_modules/@foundry-rs/anvil-linux-${process.arch.replace("x64", "amd64")}/bin/anvil`), [
    "--port",
    "0",
  ]);
  let address;
  while (!(address = (await anvil.next()).match(/Listening on (.+)/)?.[1]));
  const url = `http://${address}`;
  const source = (name) => readFileSync(new URL(`../../testkit/src/peers/${name}`, import.meta.url), "utf8");
  const words = ["--input-type=module", "--eval", source("anvil.mjs"), "--", url, source("contracts.sol"), folder()];
  const driver = start(t, process.execPath, words, { cwd: MODULES });
  const { token } = JSON.parse(await driver.next());
  async function call(name, ...values) {
    driver.child.stdin.write(`${JSON.stringify([name, values])}\n`);
    const { result, error } = JSON.parse(await driver.next());
    assert.ifError(error);
    return result;
  }
  return { url, token, call, received: async (to) => (await call("transfers", to)).map((one) => one[2]) };
}

// Stands in for the public servers on loopback. Only the resolver allows browsers, and dnsmasq answers for it.
async function publicServers(t, records = []) {
  const probe = createSocket("udp4");
  await once(probe.bind(0, "127.0.0.1"), "listening");
  const { port } = probe.address();
  probe.close();
  const flags = "-k -C /dev/null --no-resolv --no-hosts -z -a 127.0.0.1 --local=/example/ --pid-file= -p".split(" ");
  start(t, "dnsmasq", [...flags, `${port}`, ...records.map((one) => `--txt-record=${one}`)]);
  const asked = new Set();
  const server = https.createServer(TLS, async ({ headers, url }, response) => {
    asked.add(headers.host);
    if (headers.host !== "cloudflare-dns.com") return response.end();
    const socket = createSocket("udp4");
    socket.send(Buffer.from(url.split("dns=")[1], "base64url"), port, "127.0.0.1");
    const [answer] = await once(socket, "message");
    socket.close();
    response.setHeader("Access-Control-Allow-Origin", "*").end(answer);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const hosts = ["cloudflare-dns.com", "*.publicnode.com"].map((name) => `MAP ${name} 127.0.0.1:${server.address().port}`);
  return { asked, names: [...hosts, "MAP *localhost 127.0.0.1", "EXCLUDE 127.0.0.1"].join(", ") };
}

// A wallet that announces itself only in the top page, as those on phones do. It starts on another chain.
async function injectWallet(phone, chain) {
  const account = privateKeyToAccount(generatePrivateKey());
  await chain.call("fund", account.address, "100", "100");
  const client = viem.createWalletClient({ account, transport: viem.http(chain.url) });
  const wallet = { chain: "0x1", switches: false };
  await phone.launch();
  await phone.page.exposeFunction("askWallet", async (method, [first] = []) => {
    if (method === "eth_requestAccounts") return [account.address];
    if (method === "eth_chainId") return wallet.chain;
    if (method === "personal_sign") return account.signMessage({ message: { raw: first } });
    if (method === "eth_sendTransaction") return client.sendTransaction({ to: first.to, value: BigInt(first.value), data: first.data });
    if (wallet.switches) wallet.chain = first.chainId;
    return null;
  });
  await phone.page.addInitScript(() => {
    if (top !== self) return;
    const provider = { request: ({ method, params }) => globalThis.askWallet(method, params) };
    const detail = { info: { name: "Test wallet", rdns: "example.wallet" }, provider };
    addEventListener("eip6963:requestProvider", () => dispatchEvent(new CustomEvent("eip6963:announceProvider", { detail })));
  });
  return wallet;
}

async function addChain(phone, chain, registry = "") {
  await phone.go("/settings/chains");
  await phone.app.locator("[data-add-chain] [name=name]").fill("Local");
  await phone.app.locator("[data-add-chain] [name=rpc]").fill(chain.url);
  await phone.press("Add blockchain");
  const form = phone.app.locator("form", { hasText: "Chain ID 31337" });
  await form.locator("[name=add_token]").fill(chain.token);
  await form.locator("summary").click();
  await form.locator("[name=ens_registry]").fill(registry);
  await form.getByRole("button", { name: "Make default" }).click();
  await phone.sees("TUSD");
}

// Fills in the form, and returns the wallet link as an independent parser reads it.
async function review(phone, amount, asset) {
  await phone.app.locator("[name=amount]").fill(amount);
  await phone.app.locator("[name=token]").selectOption(asset);
  await phone.press("Review");
  const link = eip681.parse(await phone.app.getByRole("link", { name: "Open in wallet app" }).getAttribute("href"));
  assert.equal(await phone.app.getByText("Copy amount").getAttribute("data-copy"), amount);
  return link;
}

test("a phone pays and tips to the wei, with a wallet or by link, and sees what it receives", async (t) => {
  const [{ ada, invite }, chain, { asked, names }] = await Promise.all([club(t), startChain(t), publicServers(t)]);
  await ada.run("post", "Worth a tip");
  const bea = new Phone(t, { names });
  const wallet = await injectWallet(bea, chain);
  await bea.context.grantPermissions(["clipboard-write"]);
  await bea.join(await invite(), "Bea");

  // The built-in endpoint is named first. It refuses browsers, and the link still works.
  await bea.go("/payments");
  await bea.sees("ethereum-rpc.publicnode.com");
  await bea.go(`/messages/${ada.account}`);
  await bea.inspect("pay-conversation");
  await bea.app.getByRole("link", { name: "Send money" }).click();
  await bea.sees("ethereum-rpc.publicnode.com");
  await bea.inspect("pay");
  assert.deepEqual([...asked], []);
  const blind = await review(bea, "0.1", "ETH");
  assert.deepEqual([blind.target_address, blind.chain_id, BigInt(blind.parameters.value)], [ada.account, "1", 10n ** 17n]);
  await bea.sees("refuses browsers");
  assert.deepEqual([...asked], ["ethereum-rpc.publicnode.com"]);
  await bea.inspect("pay-no-endpoint");
  await bea.press("Cancel payment");
  await bea.sees("History");

  await addChain(bea, chain);
  await bea.go(`/at/${ada.account}`);
  await bea.app.getByRole("link", { name: "Send money" }).click();
  const ether = await review(bea, "1.000000000000000001", "ETH");
  assert.deepEqual([ether.target_address, ether.chain_id, BigInt(ether.parameters.value)], [ada.account, "31337", 10n ** 18n + 1n]);
  await bea.inspect("pay-confirm");
  await bea.press("Test wallet");
  await bea.sees("Your wallet is on another blockchain");
  assert.deepEqual(await chain.received(ada.account), []);
  wallet.switches = true;
  await bea.press("Test wallet");
  await bea.sees(/^Confirmed$/);
  await bea.sees("The recipient was not notified");

  await bea.go("/");
  await bea.app.locator(".post", { hasText: "Worth a tip" }).locator('[href*="/pay?"]').click();
  const { target_address: token, function_name: name, parameters } = await review(bea, "2.000001", "TUSD");
  assert.deepEqual([token, name, parameters.address, BigInt(parameters.uint256)], [chain.token, "transfer", ada.account, 2_000_001n]);
  await bea.press("Test wallet");
  await bea.sees(/^Confirmed$/);
  assert.deepEqual(await chain.received(ada.account), ["1.000000000000000001 ETH", "2.000001 TUSD"]);
  await ada.sees('"status":"confirmed"', "payments", "--rpc", chain.url);

  // A wallet app reports nothing back, so its hash is pasted.
  await bea.go(`/pay?to=${ada.account}`);
  await review(bea, "0.25", "ETH");
  await bea.press("Copy address");
  await bea.sees("can't see whether it did");
  assert.equal(await bea.app.getByRole("button", { name: /Cancel payment|Test wallet/ }).count(), 0);
  await bea.inspect("pay-handed-off");
  await bea.go("/payments");
  await bea.app.getByRole("link", { name: "Waiting for wallet" }).click();
  await bea.app.getByText("Add the transaction hash").click();
  await bea.app.locator("#hash").fill((await chain.call("pay", ada.account, "0.25")).hash);
  await bea.press("Save");
  await bea.sees(/^Confirmed$/);

  await bea.post("Tips welcome");
  await ada.sees("Tips welcome", "timeline");
  const { id } = (await ada.run("timeline")).find((one) => one.content_text === "Tips welcome");
  await ada.run("pay", bea.account, "0.5", "--post", id, "--rpc", chain.url, "--yes");
  await until("the tip", async () => {
    await bea.go("/payments");
    return (await bea.app.locator(".history li", { hasText: "+0.5 ETH" }).allInnerTexts()).join().includes("Confirmed");
  });
  await bea.app.locator("[data-balances]").getByText("0.5 ETH").waitFor();
  await bea.app.getByText("How do I spend this money?").click();
  await bea.inspect("wallet");
  await bea.leave();
});

test("a phone follows a domain and an ENS name, and shows only what it has checked as verified", async (t) => {
  const [{ ada, mirror, invite }, chain] = await Promise.all([club(t), startChain(t)]);
  const cy = new Computer(t);
  cy.account = (await cy.run("init", "--yes")).account;
  await cy.start();
  await cy.run("host", "add", (await mirror.run("host", "pair")).code);
  const { names } = await publicServers(t, [`_ourspace.ada.example,v=1; a=eip155:1:${ada.account}`]);
  const claim = (who, name) => who.run("name", "claim", name).catch(() => {});
  await claim(ada, "ada.example");
  await claim(ada, "bank.example");
  await claim(cy, "cy-1.eth");
  await cy.run("post", "From Cy");
  const bea = await new Phone(t, { names }).join(await invite(), "Bea");
  await bea.go(`/at/${ada.account}`);
  assert.equal(await bea.app.locator(".handle .verified").count(), 0);

  async function follow(name) {
    await bea.go("/people");
    await bea.sees("cloudflare-dns.com");
    await bea.app.locator("#whom").fill(name);
    await bea.app.locator("form:has(#whom) .button").first().click();
  }
  await follow("bank.example");
  await bea.sees("no record that a phone can read");
  await follow("cy-1.eth");
  await bea.sees("refuses requests from browsers");
  await bea.inspect("name-unreachable");
  await follow("https://Ada.Example/");
  await bea.app.locator("h1", { hasText: "Ada" }).waitFor();
  await until("the verified name", async () => {
    await bea.go(`/at/${ada.account}`);
    return (await bea.app.locator(".handle .verified").count()) > 0;
  });
  await bea.inspect("name-verified");
  assert.match(await bea.app.locator(".handle").innerText(), /ada\.example/);
  await addChain(bea, chain, await chain.call("register", "cy-1.eth", cy.account));
  await follow("cy-1.eth");
  await bea.sees("From Cy");
  await until("the ENS name", async () => {
    await bea.go("/");
    return (await bea.app.locator(".post", { hasText: "From Cy" }).allInnerTexts()).join().includes("cy-1.eth");
  });
  await bea.leave();
});

test("a phone warns before paying a look-alike, and refuses to pay an account that has moved", async (t) => {
  const { ada, mirror, invite } = await club(t);
  const [lost, heir] = [new Computer(t), new Computer(t)];
  const { account, successor_words: successor } = await lost.run("init", "--yes");
  await lost.run("post", "Before the loss");
  await lost.start();
  await lost.run("host", "add", (await mirror.run("host", "pair")).code);
  await lost.leave();
  const impostor = privateKeyToAccount(generatePrivateKey()).address;
  const records = Object.entries({ william: ada.account, wi11iam: impostor });
  const { names } = await publicServers(
    t,
    records.map(([name, address]) => `_ourspace.${name}.example,v=1; a=eip155:1:${address}`),
  );
  await ada.run("name", "claim", "william.example").catch(() => {});
  const bea = await new Phone(t, { names }).join(await invite(), "Bea");
  for (const whom of ["william.example", account]) {
    await bea.go("/people");
    await bea.app.locator("#whom").fill(whom);
    await bea.app.locator("#whom").press("Enter");
    await bea.app.getByRole("link", { name: "Send money" }).waitFor();
  }
  await bea.sees("Before the loss");
  await until("the verified name", async () => {
    await bea.go(`/at/${ada.account}`);
    return (await bea.app.locator(".handle .verified").count()) > 0;
  });
  async function pay(whom) {
    await bea.go(`/pay?to=${whom}`);
    await bea.app.locator("[name=amount]").fill("1");
    await bea.press("Review");
  }
  const links = bea.app.locator('[href^="ethereum:"]');

  await pay("wi11iam.example");
  await bea.sees("It may be an impersonator");
  assert.equal(await links.count(), 0);
  await bea.inspect("pay-look-alike");
  await bea.app.getByText("I understand the risk").click();
  assert.equal(eip681.parse(await links.getAttribute("href")).target_address, impostor);

  heir.account = (await heir.pipe([successor].flat().join(" "), "recover", "--account", account, "--yes", "--mnemonic", "-")).account;
  await heir.start();
  await heir.run("host", "add", (await mirror.run("host", "pair")).code);
  await until("the move", async () => {
    await bea.go(`/at/${account}`);
    return (await bea.app.locator("main").innerHTML()).includes(heir.account);
  });
  await pay(account);
  await bea.sees("has moved to");
  assert.equal(await links.count(), 0);
  await bea.inspect("pay-moved");
  await bea.leave();
});
