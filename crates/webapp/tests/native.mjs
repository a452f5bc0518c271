// Native nodes and a static web host, all on loopback. Each ends with its test.
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { tmpdir } from "node:os";
import { basename, extname, join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

export const { OURSPACE_PROGRAM: PROGRAM, OURSPACE_WEBAPP: BUNDLE } = process.env;
export const PASSWORD = "insecure test password";
const TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml" };

const scratch = mkdtempSync(join(tmpdir(), "ourspace-webapp-"));
process.on("exit", () => rmSync(scratch, { recursive: true, force: true }));
export const folder = () => mkdtempSync(join(scratch, "x"));

const openssl = (line) =>
  execFileSync("openssl", `req -x509 -days 800 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 ${line}`.split(" "), {
    cwd: scratch,
    stdio: "pipe",
  });
openssl("-subj /CN=Authority -keyout authority.key -out authority.pem");
openssl(
  "-subj /CN=localhost -CA authority.pem -CAkey authority.key -keyout key.pem -out cert.pem -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost,DNS:app.localhost",
);

export const TLS = { key: readFileSync(join(scratch, "key.pem")), cert: readFileSync(join(scratch, "cert.pem")) };

export async function until(what, check, timeoutMs = 90_000) {
  for (const deadline = Date.now() + timeoutMs; Date.now() < deadline; await sleep(250)) {
    const result = await check();
    if (result) return result;
  }
  throw new Error(`timed out waiting for ${what}`);
}

export class Computer {
  home = join(folder(), "home");
  flags = [];
  options = {
    cwd: scratch,
    env: {
      PATH: process.env.PATH,
      OURSPACE_HOME: this.home,
      OURSPACE_PASSWORD: PASSWORD,
      OURSPACE_LOCAL: "1",
      OURSPACE_KEYRING: "off",
      OURSPACE_ENCRYPTION: "off",
      SSL_CERT_FILE: "authority.pem",
    },
  };

  // On a host of the lab, which has no route out, it uses that host's network instead of loopback.
  constructor(t, host) {
    this.host = host;
    if (host) delete this.options.env.OURSPACE_LOCAL;
    t.after(() => this.stop());
  }
  run(...words) {
    return this.pipe("", ...words);
  }
  sees(text, ...words) {
    return until(text, async () => JSON.stringify(await this.run(...words)).includes(text));
  }

  async pipe(input, ...words) {
    const [program, ...line] = [...(this.host?.prefix ?? []), PROGRAM, ...words, "--json"];
    const done = promisify(execFile)(program, line, { ...this.options, timeout: 120_000, maxBuffer: 1 << 28 });
    done.child.stdin.end(input || undefined);
    return JSON.parse((await done).stdout);
  }

  // For the commands and nodes that start from now on.
  shiftClock(days) {
    Object.assign(this.options.env, {
      LD_PRELOAD: "/usr/$LIB/faketime/libfaketimeMT.so.1",
      FAKETIME: `${days < 0 ? "" : "+"}${days}d`,
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
    });
  }

  async start(niceness = 0) {
    const line = `run --json ${this.host ? "--no-well-known-hosts" : "--local"} --no-browser --no-tox --port 0 --feed-port 0`.split(" ");
    this.process = spawn("nice", [`-n${niceness}`, ...(this.host?.prefix ?? []), PROGRAM, ...line, ...this.flags], {
      ...this.options,
      stdio: ["ignore", "pipe", "inherit"],
    });
    this.exited = once(this.process, "exit");
    const [first] = await once(createInterface(this.process.stdout), "line", { signal: AbortSignal.timeout(60_000) });
    this.app = JSON.parse(first).app;
  }

  async stop() {
    this.process?.kill();
    await this.exited;
  }

  async leave() {
    await this.run("host", "wait");
    await this.stop();
  }
}

// A mirror with its first user, Ada. Without a URL, it serves the app itself.
export async function club(t, url, hosts = []) {
  const mirror = new Computer(t, hosts[0]);
  const app = url ? ["--app-url", url] : ["--app-domain", "app.localhost", "--app-dir", BUNDLE];
  mirror.flags = [...app, ..."--domain localhost --tls-cert cert.pem --tls-key key.pem --https-port 0".split(" ")];
  await mirror.run("init", "--mirror-only");
  await mirror.start();
  mirror.url = new URL((await mirror.run("host")).mirror.https.origin);
  mirror.flags.splice(-1, 1, mirror.url.port);
  const ada = new Computer(t, hosts[1]);
  const { account, words } = await ada.run("init", "--yes");
  Object.assign(ada, { account, phrase: words.join(" ") });
  await ada.run("profile", "--name", "Ada <b>");
  await ada.start();
  await ada.run("host", "add", (await mirror.run("host", "pair")).code);
  // The long form of a new invitation, opened in the mirror's app.
  async function invite(...flags) {
    const { link } = await ada.run("invite", "create", "--expires", "7d", ...flags);
    return `${(await ada.run("host")).hosts[0].app}#${link.slice(link.indexOf("ourspace:"))}`;
  }
  return { mirror, ada, invite };
}

// Serves `host.bundle` in a subfolder, and lists the other paths that are asked for. Files can be withheld, or break off.
export async function staticHost(t, { isPlain = false } = {}) {
  const host = { bundle: BUNDLE, strays: [], isDown: false, bytesPerMs: Infinity, sentBytes: 0, withheld: [], broken: [] };
  const server = (isPlain ? http : https).createServer(TLS, async (request, response) => {
    if (host.isDown) return request.socket.destroy();
    const path = join(host.bundle, request.url.split("?")[0].replace("/a/folder/", "") || "index.html");
    if (request.url.startsWith("/a/folder/") && existsSync(path)) {
      while (host.withheld.includes(basename(path)) && !request.socket.destroyed) await sleep(50);
      const bytes = readFileSync(path);
      if (host.broken.includes(basename(path))) return response.write(bytes.subarray(0, 1000), () => request.socket.destroy());
      host.sentBytes += bytes.length;
      await sleep(bytes.length / host.bytesPerMs);
      return response.setHeader("Content-Type", TYPES[extname(path)] ?? "text/plain").end(bytes);
    }
    host.strays.push(request.url);
    response.writeHead(404).end("Not found");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return Object.assign(host, { url: `${isPlain ? "http" : "https"}://localhost:${server.address().port}/a/folder/` });
}
