// Wallets in the browser: found as EIP-6963 says, asked as EIP-1193 says. Nothing is signed but what the page
// shows.
const said = document.querySelector("#said");
const list = document.querySelector("[data-wallets]");
const sign = document.querySelector("[data-sign]");
const wallets = new Map();

// 4001: the person said no. 4100: it gives nothing away; -32002: it waits for its password still.
const LOCKED = [4100, -32002];
function say(error, { rejected, locked }) {
  said.textContent =
    error?.code === 4001 ? rejected : LOCKED.includes(error?.code) ? locked : (error?.message ?? String(error));
}

async function connect(provider, name) {
  try {
    const [account] = await provider.request({ method: "eth_requestAccounts" });
    if (!account) throw { code: 4100 };
    sessionStorage.setItem("wallet", name);
    list.elements.account.value = account;
    list.submit();
  } catch (error) {
    say(error, list.dataset);
  }
}

function found({ info, provider }) {
  if (wallets.has(info.rdns)) return;
  wallets.set(info.rdns, provider);
  if (!list) return;
  list.querySelector("[data-none]")?.remove();
  list.querySelector("[data-found]").hidden = false;
  const button = document.createElement("button");
  button.type = "button";
  button.className = "button";
  button.textContent = info.name;
  button.addEventListener("click", () => connect(provider, info.rdns));
  list.append(button, " ");
}

addEventListener("eip6963:announceProvider", (event) => found(event.detail));
dispatchEvent(new Event("eip6963:requestProvider"));
// Wallets that do not announce themselves.
setTimeout(() => {
  if (wallets.size === 0 && window.ethereum)
    found({ info: { rdns: "ethereum", name: "Wallet" }, provider: window.ethereum });
}, 300);

sign?.addEventListener("submit", async (event) => {
  event.preventDefault();
  const provider = wallets.get(sessionStorage.getItem("wallet")) ?? [...wallets.values()][0];
  try {
    // It answers at once where this page is allowed already.
    await provider.request({ method: "eth_requestAccounts" });
    const signatures = [];
    for (const [at, request] of JSON.parse(sign.dataset.sign).entries()) {
      const params = [sign.dataset.account, JSON.stringify(request)];
      const signature = provider.request({ method: "eth_signTypedData_v4", params }).catch((error) => {
        if (error?.code === 4001 || LOCKED.includes(error?.code)) throw error;
        // Some wallets refuse typed data that names no chain.
        const text = new TextEncoder().encode(JSON.parse(sign.dataset.texts)[at]);
        const hex = Array.from(text, (byte) => byte.toString(16).padStart(2, "0")).join("");
        return provider.request({ method: "personal_sign", params: ["0x" + hex, sign.dataset.account] });
      });
      signatures.push(await signature);
    }
    sign.elements.signature.value = signatures.join(" ");
    sign.submit();
  } catch (error) {
    say(error, sign.dataset);
  }
});
