// Pays in Chromium: with the account key, with an injected wallet that viem backs, and by QR code, in the
// app and on the public page. Every QR code is decoded from its pixels. Prints {complaints} from axe.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { complaints, inspect, job, launch } from "./tests/peers/common.mjs";

const require = createRequire(join(job.modules, "x.js"));
const viem = require("viem");
const { generatePrivateKey, privateKeyToAccount } = require("viem/accounts");
const jsQR = require("jsqr");
const eip681 = require("eth-url-parser");

const account = privateKeyToAccount(generatePrivateKey());
const wallet = viem.createWalletClient({ account, transport: viem.http(job.rpc), pollingInterval: 10 }).extend(viem.publicActions);
const send = async (request) => (await wallet.waitForTransactionReceipt({ hash: await wallet.sendTransaction(request) })).transactionHash;
await wallet.request({ method: "anvil_setBalance", params: [account.address, viem.toHex(10n ** 20n)] });
const mint = viem.parseAbi(["function mint(address, uint256)"]);
await send({ to: job.token, data: viem.encodeFunctionData({ abi: mint, args: [account.address, 10n ** 9n] }) });

const browser = await launch();
// The wallet starts on another chain. `switching` is 'reject', 'pretend' or 'accept'.
const state = { chain: "0x1", switching: "reject", rejects: false, asked: 0, beforeAnswer: null };
const REJECTED = { error: { code: 4001, message: "User rejected the request." } };
async function answer(method, [first] = []) {
  if (method === "eth_requestAccounts") return { result: [account.address.toLowerCase()] };
  if (method === "eth_chainId") return { result: state.chain };
  if (method === "personal_sign") return { result: await account.signMessage({ message: { raw: first } }) };
  if (method === "wallet_switchEthereumChain") {
    if (state.switching === "accept") state.chain = first.chainId;
    return state.switching === "reject" ? REJECTED : { result: null };
  }
  state.asked++;
  if (method !== "eth_sendTransaction" || state.chain !== "0x7a69" || first.chainId !== state.chain)
    complaints.push(`${method} on ${state.chain}`);
  if (state.rejects) return REJECTED;
  const hash = await send({ to: first.to, value: BigInt(first.value), data: first.data });
  await state.beforeAnswer?.();
  return { result: hash };
}

async function open(url) {
  const page = await (await browser.newContext({ reducedMotion: "reduce" })).newPage();
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => complaints.push(error.message));
  await page.exposeFunction("askWallet", answer);
  await page.addInitScript(() => {
    const request = async ({ method, params }) => {
      const { result, error } = await window.askWallet(method, params);
      if (error) throw error;
      return result;
    };
    const detail = { info: { name: "Test wallet", rdns: "example.wallet" }, provider: { request } };
    addEventListener("eip6963:requestProvider", () => dispatchEvent(new CustomEvent("eip6963:announceProvider", { detail })));
  });
  await page.goto(url);
  return Object.assign(page, { go: (path) => page.goto(new URL(path, url).href) });
}
const shows = (page, text) => page.getByText(text).first().waitFor();
const press = (page, name) => page.getByRole("button", { name }).first().click();

// The text of a QR code, read from a screenshot.
async function scanText(page, selector) {
  const png = await page.locator(selector).screenshot();
  const { data, width, height } = await page.evaluate(
    async (bytes) => {
      const image = await createImageBitmap(new Blob([new Uint8Array(bytes)]));
      const context = new OffscreenCanvas(image.width, image.height).getContext("2d");
      context.drawImage(image, 0, 0);
      return { data: context.getImageData(0, 0, image.width, image.height).data, width: image.width, height: image.height };
    },
    [...png],
  );
  return jsQR(Uint8ClampedArray.from(data), width, height).data;
}
async function scan(page, selector) {
  const request = eip681.parse(await scanText(page, selector));
  assert(viem.isAddress(request.target_address, { strict: true }));
  return request;
}
// What a phone wallet does with it.
async function payScanned({ target_address: to, chain_id, function_name, parameters }) {
  assert.equal(Number(chain_id), await wallet.getChainId());
  if (!function_name) return send({ to, value: BigInt(parameters.value) });
  const args = [parameters.address, BigInt(parameters.uint256)];
  return send({ to, data: viem.encodeFunctionData({ abi: viem.erc20Abi, functionName: function_name, args }) });
}
async function review(page, amount, asset) {
  await page.fill("[name=amount]", amount);
  await page.selectOption("[name=token]", asset);
  await press(page, "Review");
}

// The author claims a name; the payer adds the network and the token.
const [ada, bea] = [await open(job.author), await open(job.payer)];
await ada.go("/settings");
await ada.getByRole("link", { name: "Set up a domain name" }).click();
await ada.fill("#name", "https://Other.example/");
await press(ada, "Claim");
await shows(ada, `v=1; a=eip155:1:${job.account}`);
await inspect(ada, "name");
await ada.fill("#name", "ada.example");
await press(ada, "Claim");
await shows(ada, "ada.example is verified");
await bea.go("/settings/chains");
await bea.fill("[data-add-chain] [name=name]", "Local");
await bea.fill("[data-add-chain] [name=rpc]", job.rpc);
await press(bea, "Add blockchain");
const local = bea.locator("form", { hasText: "Chain ID 31337" });
await local.locator("[name=add_token]").fill(job.token);
await local.getByRole("button", { name: "Make default" }).click();
await shows(bea, "TUSD");
await inspect(bea, "chains");

// Send, with the account key.
await bea.go("/at/ada.example");
await bea.locator(".profile .handle .verified").waitFor();
await inspect(bea, "profile");
await bea.getByRole("link", { name: "Send money" }).click();
await review(bea, "1,000", "ETH");
await shows(bea, "That can mean");
await review(bea, "0,5", "ETH");
for (const text of ["Confirm payment", job.account, "@ada.example", "Maximum transaction fee", /^0\.500\d+ ETH$/]) await shows(bea, text);
await inspect(bea, "confirm");
await bea.fill("[name=password]", "wrong");
await press(bea, "Send 0.5 ETH");
await shows(bea, "Incorrect password");
await bea.fill("[name=password]", job.password);
await press(bea, "Send 0.5 ETH");
await shows(bea, /^Confirmed$/);

// Tip, with the browser wallet: on the wrong chain, rejected, and accepted.
await bea.go("/");
await bea.getByRole("link", { name: "Tip" }).click();
await inspect(bea, "tip");
await review(bea, "2", "TUSD");
for (state.switching of ["reject", "pretend"]) {
  await press(bea, "Test wallet");
  await shows(bea, "Switch it to Local");
}
assert.equal(state.asked, 0);
Object.assign(state, { switching: "accept", rejects: true });
await press(bea, "Test wallet");
await shows(bea, "You rejected the request");
state.rejects = false;
await press(bea, "Test wallet");
await shows(bea, "A like was published");
await ada.go("/alerts");
await ada.locator(".tip", { hasText: /TUSD.*Confirmed/ }).waitFor();
await inspect(ada, "notification");

// The node is out of reach when the wallet answers. Asking again does not pay again.
await bea.go("/pay?to=ada.example");
await review(bea, "0.25", "ETH");
state.beforeAnswer = () => bea.context().setOffline(true);
await press(bea, "Test wallet");
await bea.locator("[data-problem]:not(:empty)").waitFor();
state.beforeAnswer = null;
await bea.context().setOffline(false);
await bea.go("/pay?to=ada.example");
await review(bea, "0.25", "ETH");
await shows(bea, /^Confirmed$/);

// A phone wallet.
await bea.go("/pay?to=ada.example");
await review(bea, "7", "TUSD");
await bea.getByText("Pay with a phone wallet").click();
// A scanner could take a token's contract for the recipient, so only the link names it.
assert.equal(await scanText(bea, ".qr"), job.account);
const link = await bea.getByRole("link", { name: "Open in wallet app" }).getAttribute("href");
await bea.fill("#hash", await payScanned(eip681.parse(link)));
await press(bea, "Save");
await shows(bea, /^Confirmed$/);
await bea.go("/payments");
await shows(bea, "100 TUSD");
await inspect(bea, "wallet");
await ada.go("/payments");
await shows(ada, "+2 TUSD");
assert.equal((await scan(ada, ".qr")).target_address, job.account);

// A visitor, on the public page.
const visitor = await open(job.public);
await visitor.getByText("Send money").click();
await review(visitor, "0", "ETH");
await shows(visitor, "greater than zero");
await review(visitor, "0.125", "ETH");
await visitor.locator("#pay-address", { hasText: job.account }).waitFor();
await inspect(visitor, "public");
await payScanned(await scan(visitor, "#qr"));
state.chain = "0x1";
await review(visitor, "3", "TUSD");
await shows(visitor, "3 TUSD");
assert.equal(await scanText(visitor, "#qr"), job.account);
await press(visitor, "Test wallet");
await shows(visitor, "Sent. Transaction: 0x");

// A feed that was tampered with offers no payment.
await visitor.route("**/record.cbor", async (route) => {
  const body = await (await route.fetch()).body();
  body[body.indexOf(Buffer.from(job.account.slice(2), "hex"))] ^= 1;
  await route.fulfill({ body });
});
await visitor.reload();
await shows(visitor, "Verification failed");
assert(await visitor.locator("#pay").isHidden());
await browser.close();
console.log(JSON.stringify({ complaints }));
