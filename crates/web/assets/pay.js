// Pays a prepared payment with a browser wallet. The node is told before the wallet is asked, and the
// transaction hash stays in localStorage until the node has it, so that a crash loses no payment.
import { root } from "./app.js";
import { connect, discover, explain, isDeclined } from "./reader/ethereum.js";

/** @typedef {import("./reader/ethereum.js").Provider} Provider */

/** @param {string} selector */
const find = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const id = find("[data-payment]").dataset.payment;
const page = `${root}/payments/${id}`;
const storageKey = `payment:${id}`;
const card = find("[data-wallet]");

/**
 * @param {string} step
 * @param {Record<string, string>} fields
 */
async function post(step, fields) {
  const body = new URLSearchParams(fields);
  const response = await fetch(`${page}/${step}`, { method: "POST", headers: { "X-Part": "1" }, body, keepalive: true });
  if (!response.ok) throw new Error(await response.text());
}

/** @param {string} hash */
async function report(hash) {
  localStorage.setItem(storageKey, hash);
  await post("transaction", { hash, from_wallet: "true" });
  localStorage.removeItem(storageKey);
}

/** @param {Provider} provider */
async function pay(provider) {
  const { transaction, network, account, statement } = JSON.parse(card.dataset.wallet ?? "");
  const from = await connect(provider, network);
  await post("wallet", { awaiting: "true" });
  const hash = await provider.request({ method: "eth_sendTransaction", params: [{ ...transaction, from }] }).catch(async (error) => {
    if (isDeclined(error)) await post("wallet", { awaiting: "false" });
    else reloadWith(explain(error, card.dataset));
    throw error;
  });
  await report(hash);
  if (statement && from.toLowerCase() !== account.toLowerCase()) {
    // Without this proof the money still arrives, but the author is not told.
    const bytes = new TextEncoder().encode(statement.replace(/0x0{64}/, hash.toLowerCase()));
    const message = `0x${Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
    await provider
      .request({ method: "personal_sign", params: [message, from] })
      .then((proof) => post("transaction", { hash, from_wallet: "true", proof }))
      .catch(() => {});
  }
  location.replace(page);
}

/**
 * Shows the payment's state, and then a message.
 * @param {string} message
 */
function reloadWith(message) {
  sessionStorage.setItem("saved", message);
  location.replace(page);
}

if (card) {
  discover((name, provider) => {
    const button = Object.assign(document.createElement("button"), { className: "button", textContent: name });
    button.addEventListener("click", async () => {
      button.disabled = true;
      find("[data-problem]").textContent = "";
      await pay(provider).catch((error) => (find("[data-problem]").textContent = explain(error, card.dataset)));
      button.disabled = false;
    });
    if (!card.isConnected) return;
    find("[data-none]").hidden = true;
    find("[data-buttons]").append(button);
    card.hidden = false;
  });
}

/** Once the payment is in another wallet's hands, it may have been sent, so this page offers no other way to pay it. */
async function handOff() {
  if (!find("[data-after-handoff]").hidden) return;
  find("[data-after-handoff]").hidden = false;
  for (const other of document.querySelectorAll("[data-before-handoff]")) other.remove();
  await post("wallet", { awaiting: "true" }).catch((error) => reloadWith(error.message));
}
for (const control of document.querySelectorAll("[data-handoff] :is(a, [data-copy])")) control.addEventListener("click", handOff);

const unreported = localStorage.getItem(storageKey);
if (unreported && find("[data-awaiting]")) report(unreported).then(() => location.replace(page));
