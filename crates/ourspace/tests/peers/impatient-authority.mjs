// An ACME server that validates nothing, and wants its first certificate renewed at once (RFC 9773).
// Pebble 2.4 has no renewal information.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";

const [key, cert] = ["key.pem", "cert.pem"].map((name) => readFileSync(name));
const openssl = (line, input) => execFileSync("openssl", line.split(" "), { input, stdio: "pipe" });
openssl("req -x509 -key key.pem -subj /CN=Issuer -out issuer.pem");
const issued = [];
const sign = (csr) =>
  openssl(
    `x509 -req -inform der -CA issuer.pem -CAkey key.pem -copy_extensions copy -days ${90 + issued.length}`,
    Buffer.from(csr, "base64url"),
  );
let order;
createServer({ key, cert }, async (request, response) => {
  const at = (path) => `https://${request.headers.host}/${path}`;
  const { payload } = JSON.parse(`${Buffer.concat(await request.toArray())}` || "{}");
  const { csr, replaces } = payload ? JSON.parse(Buffer.from(payload, "base64url")) : {};
  if (replaces) writeFileSync("replaced", replaces);
  if (csr) issued.push(sign(csr));
  if (request.url === "/new") order = { status: "ready", identifiers: [], authorizations: [], finalize: at("order"), replaces };
  if (csr) order = { ...order, status: "valid", certificate: at("certificate") };
  const year = issued.length === 1 ? 2020 : 2099;
  const body = {
    dir: { newNonce: at("nonce"), newAccount: at("account"), newOrder: at("new"), renewalInfo: at("info") },
    account: { status: "valid" },
    new: order,
    order,
    info: { suggestedWindow: { start: `${year}-01-01T00:00:00Z`, end: `${year}-01-02T00:00:00Z` } },
  }[request.url.split("/")[1]];
  response.writeHead(200, { "Replay-Nonce": "AAAA", Location: at("order"), "Retry-After": 3600 });
  response.end(request.url === "/certificate" ? issued.at(-1) : JSON.stringify(body));
}).listen(process.argv[2], "127.0.0.1");
