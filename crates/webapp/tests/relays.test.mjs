// Calls that need coturn in a particular way: with an outsider, from a network that allows only HTTPS, and behind 1:1 NAT.
import assert from "node:assert/strict";
import { test } from "node:test";
import { firefoxAt, friends, hangUp, phoneOn, runOn, startCoturn, startLab } from "./lab.mjs";
import { Computer, club } from "./native.mjs";

async function areRelayed(caller, callee) {
  await callee.panel.press("answer");
  for (const { panel } of [caller, callee]) assert.ok((await panel.receives()).isRelayed);
  await hangUp(caller, callee);
}

test("a member and someone without a mirror call each other, both behind symmetric NAT", async (t) => {
  const hosts = await startLab(t, "open", "open", "symmetric", "symmetric");
  const { mirror, ada, invite } = await club(t, undefined, hosts);
  await startCoturn(t, mirror);
  const bea = await (await phoneOn(t, hosts[2], mirror)).join(await invite(), "Bea");
  await bea.sent();
  const dan = new Computer(t, hosts[3]);
  dan.account = (await dan.run("init", "--yes")).account;
  await dan.start();
  await dan.run("follow", (await ada.run("whoami")).link);
  await dan.run("friend", "add", bea.account);
  await bea.go("/friends");
  await bea.press("Accept");
  await dan.sees('"state":"friends"', "friend", "list");
  await bea.send(dan.account, "Hello");
  await dan.sees("Hello", "message", "list", bea.account);
  assert.deepEqual((await dan.run("host")).hosts, []);

  const outsider = await firefoxAt(t, dan);
  await bea.call(dan.account);
  await areRelayed(bea, outsider);
  await outsider.page.goto(new URL(`/messages/${bea.account}`, outsider.page.url()).href);
  await outsider.page.click("[data-call]:not([data-video])");
  await areRelayed(outsider, bea);
});

test("a call connects from a network that allows only the HTTPS port", async (t) => {
  const { mirror, bea, cy, hosts } = await friends(t, "open", "symmetric", "symmetric");
  await startCoturn(t, mirror);
  const allowed = `oifname lo accept; tcp dport ${mirror.url.port} accept`;
  runOn(hosts[2], ["nft", "-f", "-"], `table inet office { chain out { type filter hook output priority 0; policy drop; ${allowed}; }; }`);
  await bea.call(cy.account);
  await areRelayed(bea, cy);
  await cy.call(bea.account);
  await areRelayed(cy, bea);
});

test("behind 1:1 NAT, coturn relays between two of its clients, and doctor finds it if not", async (t) => {
  const { mirror, bea, cy, hosts } = await friends(t, "open", "symmetric", "symmetric");
  const { address } = mirror.host;
  // The server's sockets have a private address, to which its public one is translated.
  runOn(mirror.host, ["ip", "address", "add", "10.9.0.2/32", "dev", "lo"]);
  const toPrivate = `ip daddr ${address} udp dport { 3478, 49152-65535 } dnat to 10.9.0.2; ip daddr ${address} tcp dport 3478 dnat to 10.9.0.2`;
  const chains = [
    `chain pre { type nat hook prerouting priority -100; ${toPrivate}; }`,
    `chain out { type nat hook output priority -100; ${toPrivate}; }`,
    `chain post { type nat hook postrouting priority 100; ip saddr 10.9.0.2 oifname != lo snat to ${address}; }`,
  ];
  runOn(mirror.host, ["nft", "-f", "-"], `table ip cloud { ${chains.join("; ")}; }`);
  const listen = ["-L", "10.9.0.2", "-E", "10.9.0.2"];
  const flags = ["--external-ip", address];
  const wrong = await startCoturn(t, mirror, { listen, flags: [...flags, "--internal-ip", "::1"], finding: "refuses its own address" });
  await wrong.stop();
  await startCoturn(t, mirror, { listen, flags });
  for (const host of hosts.slice(2))
    runOn(host, ["nft", "-f", "-"], "table inet office { chain out { type filter hook output priority 0; meta l4proto udp drop; }; }");
  await bea.call(cy.account);
  await areRelayed(bea, cy);
});
