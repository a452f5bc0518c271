// Web hosts for the Tor tests. Port 443 has a blog, DNS over HTTPS in front of the host's dnsmasq,
// and proxies to the RPC endpoint in the first argument and to the Nostr relay. Port 8080 has the blog
// for a stock onion service, which starts each connection with a PROXY line that names its circuit.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import net from "node:net";
import { createInterface } from "node:readline";
import { buffer } from "node:stream/consumers";

const FEED = `<rss version="2.0"><channel><title>Blog</title><item><guid>1</guid>
<description>From the blog</description><pubDate>Mon, 05 Jan 2026 10:00:00 GMT</pubDate></item></channel></rss>`;
const requests = [];

async function dns(query) {
  const socket = createSocket("udp4");
  socket.send(Buffer.from(query, "base64url"), 53, "127.0.0.1");
  const [answer] = await once(socket, "message");
  socket.close();
  return answer;
}

async function answer(request, response) {
  const url = new URL(request.url, `http://${request.headers.host}`);
  requests.push({ host: url.hostname, path: url.pathname, from: request.socket.circuit ?? request.socket.remoteAddress });
  const send = (type, body) => response.writeHead(200, { "content-type": type }).end(body);
  if (url.hostname === "doh.example") return send("application/dns-message", await dns(url.searchParams.get("dns")));
  if (url.hostname === "rpc.example") {
    const headers = { "content-type": "application/json" };
    const proxied = await fetch(process.argv[1], { method: "POST", headers, body: await buffer(request) });
    return send("application/json", await proxied.text());
  }
  if (url.pathname === "/feed.xml") return send("application/rss+xml", FEED);
  if (url.pathname === "/page") return send("text/html", "<title>A page of the blog</title>");
  return response.writeHead(404).end();
}

const plain = http.createServer(answer);
const onion = net.createServer((socket) => {
  socket.on("error", () => {});
  socket.once("readable", () => {
    let line = "";
    for (let byte; !line.endsWith("\n") && (byte = socket.read(1));) line += byte;
    socket.circuit = line.trim();
    plain.emit("connection", socket);
  });
});
const secure = https.createServer({ key: readFileSync("key.pem"), cert: readFileSync("cert.pem") }, answer);
secure.on("upgrade", (request, socket) => {
  requests.push({ host: request.headers.host, path: request.url, from: socket.remoteAddress });
  const relay = net.connect(8001, "127.0.0.1").on("error", () => socket.destroy());
  const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
  relay.write(`GET / HTTP/1.1\r\n${headers.join("")}\r\n`);
  socket
    .on("error", () => relay.destroy())
    .pipe(relay)
    .pipe(socket);
});
await once(onion.listen(8080, "127.0.0.1"), "listening");
await once(secure.listen(443, "0.0.0.0"), "listening");
console.log("{}");
createInterface({ input: process.stdin })
  .on("line", () => console.log(JSON.stringify({ requests })))
  .on("close", () => process.exit());
