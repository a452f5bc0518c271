// What the servers of all networks share. They run in a network namespace, on fixed ports. The
// node reaches each through a proxy that counts its requests, and can kill it or answer instead.
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";

export const [folder, peers, servers] = process.argv.slice(2);
export const photo = () => readFileSync(`${folder}/photo.png`);
const state = { requests: [], last: 0, victim: null, countdown: 0, routes: {}, sent: "" };

// A step is the start of a request or of a response. Neither arrives if the node is killed.
function isFatal() {
  if (!state.victim || --state.countdown) return false;
  process.kill(state.victim, "SIGKILL");
  state.victim = null;
  return true;
}

function canned(line) {
  const route = Object.entries(state.routes).find(([part]) => line.includes(part))?.[1];
  if (!route || route.hang) return route && "";
  if (route.once) state.routes = {};
  const body = JSON.stringify(route.body ?? {}).replaceAll("SERIAL", state.requests.length);
  return `HTTP/1.1 ${route.status ?? 200} X\r\n${route.headers ?? ""}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
}

export function gate(port, target) {
  createServer({ noDelay: true }, (client) => {
    let [server, isNode, sender, isCanned] = [];
    const pass = (from, to, bytes) => {
      if (isNode) state.last = Date.now();
      if (isNode && sender !== from && isFatal()) return client.destroy();
      sender = from;
      to.write(bytes);
    };
    client.on("error", () => {}).on("close", () => server?.end());
    client.on("data", (bytes) => {
      isNode ||= bytes.includes("OurSpace/");
      const line = isNode && /^[A-Z]+ \S+(?= HTTP)/.exec(bytes.toString("latin1", 0, 4000))?.[0];
      if (line) {
        state.requests.push(line);
        state.last = Date.now();
        const response = canned(line);
        isCanned = response !== undefined;
        if (isCanned) client.write(response);
      }
      if (isCanned) return void (state.sent += bytes);
      server ??= connect({ port: target, host: "127.0.0.1", noDelay: true })
        .on("data", (response) => pass(server, client, response))
        .on("error", () => client.destroy())
        .on("end", () => client.end());
      pass(client, server, bytes);
    });
  }).listen(port);
}

// Starts a server, which ends with the PID namespace, and waits for its port.
export async function start(port, program, ...args) {
  spawn(program, args, { stdio: "ignore", cwd: folder });
  const isOpen = (done) => {
    const socket = connect(port, "127.0.0.1", () => done(socket.end())).on("error", () => done());
  };
  while (!(await new Promise(isOpen))) await sleep(100);
}

const common = {
  async requests() {
    while (Date.now() - state.last < 700) await sleep(50);
    return state.requests.splice(0);
  },
  kill: ({ pid, step }) => void Object.assign(state, { victim: Number(pid), countdown: step }),
  sent: () => state.sent,
  killed: () => !state.victim,
  routes: (routes) => void (state.routes = routes),
};

// Prints how to connect, then runs one command per line.
export async function serve(about, commands) {
  console.log(JSON.stringify(about));
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, argument] = JSON.parse(line);
    try {
      console.log(JSON.stringify({ value: await { ...common, ...commands }[name](argument) }));
    } catch (error) {
      console.log(JSON.stringify({ error: inspect(error) }));
    }
  }
}
