// The payment form of the public page: a browser wallet, or a QR code for a phone wallet.
import { connect, discover, explain } from "./ethereum.js";

/** @typedef {import("./ethereum.js").Network & { assets: string[] }} Network */
/** @typedef {import("./ethereum.js").Provider} Provider */
/** @typedef {{ amount: string, units: string, token: string | null, uri: string, qr: string }} Payment */

// The selector of ERC-20's `transfer(address,uint256)`.
const TRANSFER = "0xa9059cbb";

/** @type {(selector: string) => any} */
const find = (selector) => document.querySelector(selector);

/** @param {Record<string, string>} fields */
async function request(fields) {
  const answer = await (await fetch(`pay.json?${new URLSearchParams(fields)}`)).json();
  if (answer.error) throw new Error(answer.error);
  return answer;
}

/**
 * The transaction is built here, so that its recipient is the verified account whatever the host says.
 * @param {string} account
 * @param {Payment} payment
 */
function transaction(account, { token, units }) {
  const word = (/** @type {string} */ value) => BigInt(value).toString(16).padStart(64, "0");
  if (token) return { to: token, value: "0x0", data: TRANSFER + word(account) + word(units) };
  return { to: account, value: `0x${BigInt(units).toString(16)}` };
}

/**
 * Shows the form, unless the host offers no networks.
 * @param {string} account the address in the verified record
 * @param {string} name
 * @param {Record<string, string>} words
 */
export async function offerPayment(account, name, words) {
  /** @type {Network[]} */
  const networks = await request({}).catch(() => []);
  if (networks.length === 0) return;
  const [form, status, confirm] = ["#pay form", "#pay-status", "#confirm"].map(find);
  const { amount, token, chain } = form.elements;
  for (const part of find("#pay").querySelectorAll("[data-text]")) part.textContent = words[part.dataset.text];
  chain.append(...networks.map((network) => new Option(network.name, String(network.id))));
  token.append(...[...new Set(networks.flatMap((network) => network.assets))].map((symbol) => new Option(symbol)));
  find("#pay").hidden = false;

  /** @type {{ payment: Payment, network: Network }} */
  let reviewed;
  form.addEventListener("input", () => (confirm.hidden = true));
  form.addEventListener("submit", async (/** @type {Event} */ event) => {
    event.preventDefault();
    const network = networks[chain.selectedIndex];
    try {
      const payment = await request({ to: account, amount: amount.value, token: token.value, chain: chain.value });
      reviewed = { payment, network };
      show(account, name, reviewed);
      find("#qr").alt = words["pay-qr"];
      [confirm.hidden, status.textContent] = [false, ""];
    } catch (error) {
      status.textContent = /** @type {Error} */ (error).message;
    }
  });

  discover((/** @type {string} */ wallet, /** @type {Provider} */ provider) => {
    const button = find("#wallets").appendChild(document.createElement("button"));
    button.textContent = `${words["pay-with-wallet"]}: ${wallet}`;
    button.addEventListener("click", async () => {
      const { payment, network } = reviewed;
      button.disabled = true;
      try {
        const from = await connect(provider, network);
        const params = [{ ...transaction(account, payment), from, chainId: `0x${network.id.toString(16)}` }];
        const hash = await provider.request({ method: "eth_sendTransaction", params });
        [confirm.hidden, status.textContent] = [true, words["reader-pay-sent"].replace("{x}", () => hash)];
      } catch (error) {
        const wrongChain = words["pay-wrong-chain"].replace("{x}", () => network.name);
        status.textContent = explain(error, { rejected: words["pay-rejected"], locked: words["wallet-locked"], wrongChain });
      }
      button.disabled = false;
    });
  });
}

/**
 * @param {string} account
 * @param {string} name
 * @param {{ payment: Payment, network: Network }} reviewed
 */
function show(account, name, { payment, network }) {
  find("#payee").textContent = name;
  find("#pay-address").textContent = account;
  find("#pay-amount").textContent = payment.amount;
  find("#pay-chain").textContent = network.name;
  find("#pay-link").href = payment.uri;
  find("#qr").src = URL.createObjectURL(new Blob([payment.qr], { type: "image/svg+xml" }));
}
