// Browser wallets: discovery (EIP-6963), switching networks (EIP-3326, EIP-3085) and errors (EIP-1193).

/** @typedef {{ request(call: { method: string, params?: unknown[] }): Promise<any> }} Provider */
/** @typedef {{ id: number, name: string, currency: string, rpc: string | null }} Network */
/** @typedef {{ rejected?: string, locked?: string, wrongChain?: string }} Messages */

const REJECTED = 4001;
const UNAUTHORIZED = 4100;
const WRONG_CHAIN = 4901;
const UNKNOWN_CHAIN = 4902;
const BUSY = -32002;
// How long to wait for announcements before falling back to `window.ethereum`, in milliseconds.
const ANNOUNCE_TIMEOUT = 300;

/**
 * Calls `found` once for each wallet in this browser.
 * @param {(name: string, provider: Provider) => void} found
 */
export function discover(found) {
  const seen = new Set();
  // The browser app's pages are in a frame, and the browsers of wallet apps announce only to the top page.
  const scope = frameElement?.ownerDocument.defaultView ?? window;
  scope.addEventListener("eip6963:announceProvider", (event) => {
    const { info, provider } = /** @type {CustomEvent} */ (event).detail;
    if (seen.has(info.rdns)) return;
    seen.add(info.rdns);
    found(info.name, provider);
  });
  scope.dispatchEvent(new Event("eip6963:requestProvider"));
  setTimeout(() => {
    const legacy = /** @type {{ ethereum?: Provider }} */ (scope).ethereum;
    if (seen.size === 0 && legacy) found("Wallet", legacy);
  }, ANNOUNCE_TIMEOUT);
}

/**
 * Connects a wallet and makes sure that it is on a network.
 * @param {Provider} provider
 * @param {Network} network
 * @returns {Promise<string>} the wallet's selected address
 */
export async function connect(provider, network) {
  const [address] = await provider.request({ method: "eth_requestAccounts" });
  if (!address) throw { code: UNAUTHORIZED };
  const isThere = async () => Number(await provider.request({ method: "eth_chainId" })) === network.id;
  if (await isThere()) return address;
  // Some wallets report success and stay where they are, so only the chain ID counts.
  await switchTo(provider, network).catch(() => {});
  if (!(await isThere())) throw { code: WRONG_CHAIN };
  return address;
}

/**
 * @param {Provider} provider
 * @param {Network} network
 */
async function switchTo(provider, { id, name, currency, rpc }) {
  const chainId = `0x${id.toString(16)}`;
  const request = () => provider.request({ method: "wallet_switchEthereumChain", params: [{ chainId }] });
  try {
    await request();
  } catch (error) {
    if (codeOf(error) !== UNKNOWN_CHAIN || !rpc) throw error;
    const nativeCurrency = { name: currency, symbol: currency, decimals: 18 };
    const params = [{ chainId, chainName: name, nativeCurrency, rpcUrls: [rpc] }];
    await provider.request({ method: "wallet_addEthereumChain", params });
    await request();
  }
}

/**
 * @param {any} error
 * @returns {number | undefined}
 */
const codeOf = (error) => error?.data?.originalError?.code ?? error?.code;

/**
 * Whether an error from `eth_sendTransaction` proves that nothing was sent.
 * @param {any} error
 */
export const isDeclined = (error) =>
  [REJECTED, UNAUTHORIZED, WRONG_CHAIN, BUSY].includes(codeOf(error) ?? 0) || /insufficient funds/i.test(error?.message);

/**
 * The text for a wallet's error.
 * @param {any} error
 * @param {Messages} messages
 * @returns {string}
 */
export function explain(error, { rejected, locked, wrongChain }) {
  const known = { [REJECTED]: rejected, [UNAUTHORIZED]: locked, [BUSY]: locked, [WRONG_CHAIN]: wrongChain };
  return known[/** @type {keyof typeof known} */ (codeOf(error))] ?? error?.message ?? String(error);
}
