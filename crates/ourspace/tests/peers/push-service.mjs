// A push service and its browser. It prints the subscription, and then each message that `jose` verifies and `http_ece` decrypts.
import assert from "node:assert/strict";
import { createECDH, randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { buffer } from "node:stream/consumers";

const require = createRequire(`${process.env.OURSPACE_CLIENTS}/node/x.js`);
const [serverKey, status] = process.argv.slice(2);
const point = Buffer.from(serverKey, "base64url");
const jwk = { kty: "EC", crv: "P-256", x: point.toString("base64url", 1, 33), y: point.toString("base64url", 33) };
const privateKey = createECDH("prime256v1");
const keys = { p256dh: privateKey.generateKeys("base64url"), auth: randomBytes(16).toString("base64url") };
const origin = () => `http://127.0.0.1:${server.address().port}`;

const server = createServer(async (request, response) => {
  const [, token, key] = request.headers.authorization.match(/^vapid t=(.+), k=(.+)$/);
  const { payload } = await require("jose").jwtVerify(token, jwk, {
    audience: origin(),
    algorithms: ["ES256"],
    requiredClaims: ["exp", "sub"],
  });
  assert.ok(key === serverKey && payload.exp < Date.now() / 1000 + 86_400 && request.headers.ttl > 0);
  const text = require("http_ece").decrypt(await buffer(request), {
    version: request.headers["content-encoding"],
    privateKey,
    authSecret: keys.auth,
  });
  response.writeHead(Number(status), status === "429" ? { "Retry-After": 600 } : {});
  response.end(Number(status) < 300 ? "" : '{"reason":"Refused"}', () => console.log(text.toString()));
}).listen(0, "127.0.0.1", () => console.log(JSON.stringify({ endpoint: `${origin()}/secret`, expirationTime: null, keys })));
