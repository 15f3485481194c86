// Tests shares, browser peers and admin pages in a pool that has a node of the last release.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { keptOutPeer as peer } from "../http/app_fixture.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { lastRelease, programOf } from "../release/releases.ts";

Deno.test("an old node follows shares, and stays a member beside the new pages", async () => {
  const earlier = await programOf(lastRelease);
  await NodePool.with({ nodes: 1 }, async (pool) => {
    const [fresh, old] = [pool.node(0), pool.add()];
    old.program = earlier;
    old.spawn();
    await old.listening();
    await pool.settled({ membersOnly: true });
    const at = ({ url }: { url: string }, token = testToken) =>
      asking(url, { authorization: `Bearer ${token}` });
    const admin = at(fresh);
    assert.equal((await admin("POST /api/tab/blocks", { body: { peer, blocks: 5 } })).status, 204);
    const body = new URLSearchParams({ url: "http://127.0.0.1:9/" });
    assert.equal((await admin("POST /ui/settings/notify", { body })).status, 303);
    const { id } = await old.json("/api/status");
    for (const page of ["log", "settings"]) {
      assert.equal((await admin(`GET /ui/node/${page}?node=${id}`)).status, 200);
    }

    const keyOf = async (name: string): Promise<string> => {
      await admin("POST /api/users", { body: { name, displayName: name.toUpperCase() } });
      return (await admin(`POST /api/users/${name}/keys`, { body: { label: "a" } })).json.secret;
    };
    const [anna, ben] = [at(fresh, await keyOf("anna")), at(old, await keyOf("ben"))];
    await anna("PUT /api/files/anna/trip/a.txt", { body: "a" });
    for (const [access, status] of [["read", 200], ["none", 403]] as const) {
      await anna("PUT /api/rights", { body: { folder: "anna/trip", user: "ben", access } });
      assert.equal((await ben("GET /api/files/anna/trip/a.txt")).status, status);
    }
    // The profile with this figure also has the tab.
    await admin("PUT /api/files/large", { body: "x".repeat(100_000) });
    await until("the old node to read the new one's profile", async () => {
      const { items } = await old.json("/api/nodes");
      return items.find(({ name }: { name: string }) => name === "n0").used >= 100_000;
    });
  });
});
