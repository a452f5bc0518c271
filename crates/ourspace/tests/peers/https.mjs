// Serves the folder of each host name over HTTPS, on port 443 of the address in the last argument.
// parked.example redirects to site.example.
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:https";
import { join } from "node:path";

const options = { key: readFileSync("key.pem"), cert: readFileSync("cert.pem") };
createServer(options, async ({ headers: { host }, url }, response) => {
  if (host === "parked.example") return response.writeHead(302, { location: `https://site.example${url}` }).end();
  const body = await readFile(join(host, url.endsWith("/") ? `${url}index.html` : url)).catch(() => null);
  response.writeHead(body ? 200 : 404).end(body);
}).listen(443, process.argv.at(-1), () => console.log("{}"));
