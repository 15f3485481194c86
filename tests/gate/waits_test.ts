// The helpers with which tests wait: until() and the barrier for pools.

import assert from "node:assert/strict";
import { freePort } from "../e2e/free_port.ts";
import { until } from "../e2e/until.ts";
import { obstacleOf } from "../settled.ts";

Deno.test("until() fails at once on a mistake in its probe", async () => {
  let calls = 0;
  await assert.rejects(until("a typo", () => (calls++, {}.missing.field)), TypeError);
  await assert.rejects(until("a wrong URL", () => (calls++, fetch("nonsense"))), /Invalid URL/);
  assert.equal(calls, 2);
});

Deno.test("until() polls again after a refused, a closed and a truncated response", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const head = "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 5\r\n\r\n";
  const serving = (async () => {
    for (const response of ["", `${head}wh`, `${head}whole`]) {
      using connection = await listener.accept();
      await connection.read(new Uint8Array(4_096));
      await connection.write(new TextEncoder().encode(response));
    }
  })();
  const ports = [freePort()];
  const read = async () =>
    await (await fetch(`http://127.0.0.1:${ports.pop() ?? listener.addr.port}/`)).text();
  assert.equal(await until("a whole response", read, { everyMs: 0 }), "whole");
  await serving;
});

function settledLooks() {
  const members = () =>
    [..."abc"].map((id) => ({
      id,
      name: id,
      state: "alive",
      epoch: 4,
      arriving: 0,
      phase: { phase: "seeding" },
    }));
  return members().map((own) => ({
    refusal: undefined,
    nodes: members(),
    status: {
      ...own,
      roster: { council: [..."abc"] },
      catalogDigest: "same",
      workers: [{ name: "scrub", state: "idle", progress: "1 of 2" }],
    },
  }));
}

Deno.test("obstacleOf() names each way in which a pool has not settled", () => {
  assert.equal(obstacleOf(settledLooks(), { withRepair: true }), undefined);
  const cases = [
    ["membership", /b is not ready: 503/, (look) => look.refusal = "503"],
    ["membership", /b sees c as no member/, (look) => look.nodes.pop()],
    ["membership", /b sees a as suspect/, (look) => look.nodes[0].state = "suspect"],
    ["membership", /b knows a as 12D3/, (look) => look.nodes[0].name = "12D3"],
    ["membership", /b has roster 3/, (look) => look.status.epoch = 3],
    ["membership", /b has a council of 1/, (look) => look.status.roster.council = ["a"]],
    ["work", /another catalog/, (look) => look.status.catalogDigest = "other"],
    ["work", /b is running .*scrub/, (look) => look.status.workers[0].state = "running"],
    ["repair", /b sees a as healing/, (look) => look.nodes[0].phase.phase = "healing"],
  ];
  for (const [kind, expected, change] of cases) {
    const looks = settledLooks();
    change(looks[1]);
    assert.match(obstacleOf(looks, { withRepair: true }), expected);
    assert.equal(obstacleOf(looks, {}) === undefined, kind === "repair");
    assert.equal(obstacleOf(looks, { membersOnly: true }) === undefined, kind !== "membership");
  }
});
