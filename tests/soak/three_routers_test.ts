// Three homes form a pool through one forwarded libp2p port, without a public server.

import assert from "node:assert/strict";
import { filePath, type NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { Lab } from "../lab/lab.ts";
import { labSecret, untilWhole } from "../lab/lab_pool.ts";

const dnsName = "anna.example";

Deno.test(needing(["ip", "nft"], "three homes need one forwarded port and a name"), async (t) => {
  await using lab = new Lab();
  const anna = await addHome(lab, "anna");
  const [ben, cem] = [await addHome(lab, "ben"), await addHome(lab, "cem")];
  const homes = [anna, ben, cem];
  const nodes = homes.map(({ node }) => node);
  const updateDns = () =>
    Promise.all(homes.map(({ host }) => host.setHostEntry(dnsName, anna.router.address)));
  await updateDns();
  await anna.router.forward(10090, anna.host);
  await anna.node.start([`--advertise=/ip4/${anna.router.address}/tcp/10090`]);
  await untilWhole([anna.node]);
  const { invite } = await (await anna.node.request("/api/invites", { method: "POST" })).json();
  await Promise.all([ben, cem].map(({ node }) => node.start([`--join=${invite}`])));
  await untilWhole(nodes);

  await t.step("doctor warns of the numeric address, and needs no HTTP port", async () => {
    await untilWarnings(nodes, "single_relay,numeric_address");
    for (const [{ host }, other] of [[anna, ben], [ben, anna]] as const) {
      const { text } = await host.run(`skyring doctor --node 127.0.0.1:8080 --token=${testToken}`);
      assert.match(text, /only at the public IP address of anna/);
      assert.ok(text.includes(`connected at ${other.router.address}`), text);
      assert.doesNotMatch(text, /not reachable/);
    }
  });

  await t.step("a restart with a DNS name clears the warning", async () => {
    await anna.node.stop();
    await anna.node.start([`--advertise=/dns4/${dnsName}/tcp/10090`]);
    await untilWhole(nodes);
    await untilWarnings(nodes, "single_relay");
  });

  await t.step("the homes reconnect after the public address has changed", async () => {
    await anna.router.move(77);
    // Cached neighbours would keep delivering packets for the old address.
    for (const { router } of homes) await router.must(["ip", "neigh", "flush", "all"]);
    await until(
      "the split",
      async () => (await ben.node.json("/api/health")).status === "critical",
      { everyMs: 1_000 },
    );
    await updateDns();
    await untilWhole(nodes);
    const stored = await ben.node.request(filePath("note"), { method: "PUT", body: "moved" });
    assert.equal(stored.status, 201, await stored.text());
    assert.equal(await (await cem.node.request(filePath("note"))).text(), "moved");
  });
});

async function addHome(lab: Lab, name: string) {
  const router = await lab.router(`${name}-router`);
  const host = await lab.host(name, { behind: router });
  return { router, host, node: host.node([labSecret]) };
}

async function untilWarnings(nodes: readonly NodeChild[], codes: string): Promise<void> {
  for (const node of nodes) {
    let problems: readonly { code: string; severity: string }[] = [];
    await until(`the warnings ${codes} at ${node.name}`, async () => {
      ({ problems } = await node.json("/api/health"));
      const warnings = problems.filter(({ severity }) => severity !== "info");
      return warnings.map(({ code }) => code).join() === codes;
    }, { everyMs: 1_000, detail: () => JSON.stringify(problems) });
  }
}
