// A small server and two homes behind routers are a pool. tests/soak/homes_test.ts measures such a
// pool with a slow line.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { MiB } from "../../shared/base/limits.ts";
import type { HealthReport } from "../../shared/upkeep/health/problem.ts";
import { filePath, type NodeChild } from "./node_child.ts";
import { until } from "./until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { formHomes, relayedBytes } from "../lab/homes.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { untilWhole } from "../lab/lab_pool.ts";

Deno.test({
  ...needing(["ip", "nft"], "a server and two homes behind routers are a working pool"),
  async fn(t) {
    await using lab = new Lab();
    const { router, hosts, server, home, friend } = await formHomes(lab);
    const nodes = [server, home, friend];

    await t.step("the server announces its public address", async () => {
      const { addresses, http } = await server.json("/api/status");
      assert.match(addresses[0], /^\/ip4\/11\.0\.0\.\d+\/tcp\//);
      assert.equal(http, `http://${hosts.server.address}:8080`);
    });

    await t.step("the homes meet through the server, and all say so", async () => {
      for (const node of nodes) await untilProblems(node, ["single_relay"]);
      await checkWarnings(hosts.home, { home, server });
    });

    await t.step("a file goes from home to home through the server", async () => {
      const body = randomBytes(3 * MiB);
      await put(home, "big", body);
      assert.ok(body.equals(await (await friend.request(filePath("big"))).bytes()));
      await until("the relayed bytes", async () => await relayedBytes(server) > MiB);
    });

    await t.step("the homes meet again after the server was killed", async () => {
      await server.kill();
      await untilProblems(home, ["no_quorum"]);
      await server.start();
      await untilWhole(nodes);
      await untilProblems(home, ["single_relay"]);
      await put(friend, "after", randomBytes(MiB));
    });

    await t.step("with a forwarded port the homes meet directly, and need no server", async () => {
      await router.forward(8080, hosts.home);
      await home.stop();
      await home.start([`--advertise=http://${router.address}:8080`]);
      await untilWhole(nodes);
      await until("no relayed connection", async () => {
        const { items } = await friend.json("/api/peers");
        return items.length >= 2 && items.every((peer: object) => !("via" in peer));
      });
      await untilProblems(friend, []);
      await server.kill();
      await put(friend, "without the server", randomBytes(MiB));
    });
  },
});

/** The verbs and pages at a home name the relay, and do not let it end by mistake. */
async function checkWarnings(
  host: LabHost,
  { home, server }: Record<"home" | "server", NodeChild>,
) {
  const serverId: string = (await server.json("/api/status")).id;
  const skyring = (verb: string) => host.run(`SKYRING_TOKEN=${testToken} skyring ${verb}`);
  assert.match((await skyring("nodes --node 127.0.0.1:8080")).text, /friend .*through server/);
  const doctor = await skyring("doctor --node 127.0.0.1:8080");
  assert.match(doctor.text, /server is the only relay between friend and home/);
  assert.match(doctor.text, /reach friend +through server/);
  for (const verb of ["leave", "stop"]) {
    assert.match((await skyring(`${verb} --node 127.0.0.1:8080 server`)).text, /the only relay/);
    const page = await (await home.request(`/ui/node?order=${verb}&node=${serverId}`)).text();
    assert.match(page, /server is the only relay[^]*name="force"/);
  }
}

async function put(node: NodeChild, name: string, body: Uint8Array<ArrayBuffer>): Promise<void> {
  const answer = await node.request(filePath(name), { method: "PUT", body });
  assert.equal(answer.status, 201, await answer.text());
}

/** Waits until the problems of a node include these, and no other warning if none is critical. */
async function untilProblems(node: NodeChild, codes: readonly string[]): Promise<void> {
  let report: HealthReport | undefined;
  await until(`the problems [${codes}] at ${node.name}`, async () => {
    report = await node.json("/api/health") as HealthReport;
    const worst = report.problems.filter(({ severity }) => severity === report?.status);
    return worst.map(({ code }) => code).join() === codes.join();
  }, { everyMs: 500, detail: () => JSON.stringify(report?.problems) });
}
