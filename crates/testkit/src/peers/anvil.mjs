// Deploys contracts on anvil, and reads transfers back with viem. Each input line is
// [function, arguments]; each output line is {result} or {error}.
// Arguments: anvil's URL, Solidity source, a folder for compiled contracts.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";

const [url, source, cache] = process.argv.slice(-3);
const require = createRequire(join(process.cwd(), "x.js"));
const viem = require("viem");
const { generatePrivateKey, privateKeyToAccount } = require("viem/accounts");
const UNIVERSAL_RESOLVER = "0xeEeEEEeE14D718C2B47D9923Deab1335E144EeEe";

function compile() {
  const file = join(cache, `${createHash("sha256").update(source).digest("hex")}.json`);
  if (!existsSync(file)) {
    const settings = {
      evmVersion: "cancun",
      outputSelection: { "*": { "*": ["abi", "evm.bytecode.object", "evm.deployedBytecode.object"] } },
    };
    const input = JSON.stringify({ language: "Solidity", sources: { main: { content: source } }, settings });
    const output = JSON.parse(
      require("solc").compile(input, { import: (path) => ({ contents: readFileSync(join("node_modules", path), "utf8") }) }),
    );
    if (!output.contracts) throw new Error(JSON.stringify(output.errors));
    mkdirSync(cache, { recursive: true });
    writeFileSync(`${file}.${process.pid}`, JSON.stringify(output.contracts.main));
    renameSync(`${file}.${process.pid}`, file);
  }
  return JSON.parse(readFileSync(file, "utf8"));
}

const contracts = compile();
const { Token, OffchainResolver } = contracts;
const client = viem.createPublicClient({ transport: viem.http(url), pollingInterval: 1, cacheTime: 0 });
const rpc = (method, ...params) => client.request({ method, params });
const chain = viem.defineChain({
  id: await client.getChainId(),
  name: "anvil",
  nativeCurrency: { name: "Ether", symbol: "ETH", decimals: 18 },
  rpcUrls: { default: { http: [url] } },
});
const account = privateKeyToAccount(generatePrivateKey());
await rpc("anvil_setBalance", account.address, viem.toHex(10n ** 24n));
const wallet = viem.createWalletClient({ account, chain, transport: viem.http(url) });
const mined = async (hash) => client.waitForTransactionReceipt({ hash: await hash, checkReplacement: false });
const deploy = async (abi, bytecode, args) =>
  viem.getAddress((await mined(wallet.deployContract({ abi, bytecode, args }))).contractAddress);
const write = (address, abi, functionName, ...args) => mined(wallet.writeContract({ address, abi, functionName, args }));
const token = await deploy(Token.abi, `0x${Token.evm.bytecode.object}`);

// The proxy. It also is the gateway for off-chain names, at /gateway.
const offchain = new Map();
let proxy = { requests: 0 };
const server = createServer(async (request, response) => {
  const body = await text(request).catch(() => "");
  if (request.url.startsWith("/gateway")) {
    const data = body ? JSON.parse(body).data : request.url.split("/").pop();
    const address = offchain.get(`0x${data.slice(-64)}`);
    return response.end(JSON.stringify({ data: address ? viem.pad(address) : "0x" }));
  }
  const state = proxy;
  const number = state.requests++;
  const forward = async () =>
    (await fetch(state.upstream ?? url, { method: "POST", headers: { "content-type": "application/json" }, body })).text();
  if (number === state.hold) {
    if (state.forward) await forward();
    state.held = true;
  } else if (number < state.rateLimited) {
    response.writeHead(429, state.headers).end();
  } else if (state.reject && body.includes("eth_sendRawTransaction")) {
    if (state.forward) await forward();
    response.end(JSON.stringify({ jsonrpc: "2.0", id: 0, error: { code: -32000, message: state.reject } }));
  } else if (state.noBatches && body.startsWith("[")) {
    response.end(JSON.stringify({ jsonrpc: "2.0", id: null, error: { code: -32600, message: "no batches" } }));
  } else {
    const answer = await forward();
    response.end(state.legacy ? answer.replace('"baseFeePerGas"', '"unknown"') : answer);
  }
});
await new Promise((listening) => server.listen(0, "127.0.0.1", listening));
const proxyUrl = `http://127.0.0.1:${server.address().port}`;

let ens;
async function deployEns() {
  const [Registry, Resolver] = ["ens/build/contracts/ENSRegistry", "resolver/build/contracts/PublicResolver"].map((path) =>
    JSON.parse(readFileSync(`node_modules/@ensdomains/${path}.json`, "utf8")),
  );
  const registry = await deploy(Registry.abi, Registry.bytecode);
  const resolver = await deploy(Resolver.abi, Resolver.bytecode, [registry]);
  return { registry, resolver, Registry, Resolver };
}

const functions = {
  rpc,
  deploy: (name) => deploy(contracts[name].abi, `0x${contracts[name].evm.bytecode.object}`),
  failGateways: () => rpc("anvil_setCode", UNIVERSAL_RESOLVER, `0x${contracts.FailingResolver.evm.deployedBytecode.object}`),
  async fund(address, ether, tokens) {
    await rpc("anvil_setBalance", address, viem.toHex(viem.parseEther(ether)));
    if (tokens) await write(token, Token.abi, "mint", address, viem.parseUnits(tokens, 6));
  },
  // Every successful transfer to an address, as [hash, sender, amount with symbol].
  async transfers(to) {
    const found = [];
    for (let blockNumber = 0n; blockNumber <= (await client.getBlockNumber()); blockNumber++) {
      for (const tx of (await client.getBlock({ blockNumber, includeTransactions: true })).transactions) {
        const { status, logs } = await client.getTransactionReceipt({ hash: tx.hash });
        const add = (from, amount) => status === "success" && found.push([tx.hash, viem.getAddress(from), amount]);
        if (tx.to === to.toLowerCase()) add(tx.from, `${viem.formatEther(tx.value)} ETH`);
        for (const { args } of viem.parseEventLogs({ abi: viem.erc20Abi, eventName: "Transfer", logs }))
          if (args.to === to && args.from !== viem.zeroAddress) add(args.from, `${viem.formatUnits(args.value, 6)} TUSD`);
      }
    }
    return found;
  },
  // Pays from viem's own account. The time is from a known fee to the receipt, in milliseconds.
  async pay(to, ether) {
    const request = { to, value: viem.parseEther(ether), gas: 21_000n, ...(await client.estimateFeesPerGas()) };
    const start = performance.now();
    const { transactionHash } = await mined(wallet.sendTransaction(request));
    return { hash: transactionHash, time: performance.now() - start };
  },
  submit: (to, ether) => wallet.sendTransaction({ to, value: viem.parseEther(ether) }),
  // Registers a name in the real ENS registry and public resolver, for Ethereum or a coin type. Returns the registry.
  async register(name, address, coinType = 60) {
    ens ??= await deployEns();
    const [label, parent] = name.split(".");
    await write(ens.registry, ens.Registry.abi, "setSubnodeOwner", viem.zeroHash, viem.labelhash(parent), account.address);
    await write(
      ens.registry,
      ens.Registry.abi,
      "setSubnodeRecord",
      viem.namehash(parent),
      viem.labelhash(label),
      account.address,
      ens.resolver,
      0n,
    );
    await write(ens.resolver, ens.Resolver.abi, "setAddr", viem.namehash(name), BigInt(coinType), address);
    return ens.registry;
  },
  // Serves a name from the gateway, behind the Universal Resolver's address.
  async registerOffchain(name, address, gateway) {
    offchain.set(viem.namehash(name), address);
    await rpc("anvil_setCode", UNIVERSAL_RESOLVER, `0x${OffchainResolver.evm.deployedBytecode.object}`);
    await write(UNIVERSAL_RESOLVER, OffchainResolver.abi, "addGateway", proxyUrl + gateway);
  },
  // Resets the proxy: {hold: request number, forward, reject: message, rateLimited: requests, headers, noBatches, legacy, upstream}.
  configure: (options) => (proxy = { ...options, requests: 0 }),
  proxy: () => proxy,
};

console.log(JSON.stringify({ url: proxyUrl, token }));
for await (const line of createInterface({ input: process.stdin })) {
  const [name, args] = JSON.parse(line);
  try {
    console.log(JSON.stringify({ result: await functions[name](...args) }));
  } catch (error) {
    console.log(JSON.stringify({ error: String(error) }));
  }
}
process.exit();
