// Links in a pool that has a node of the last release, and after its upgrade.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { lastRelease, presentProgram, programOf } from "../release/releases.ts";

Deno.test("plain links work at old and new nodes, and all else waits for the upgrade", async () => {
  const earlier = await programOf(lastRelease);
  await NodePool.with({ nodes: 1 }, async (pool) => {
    const [fresh, old] = [pool.node(0), pool.add()];
    old.program = earlier;
    old.spawn();
    await old.listening();
    await pool.formed();
    const send = async (node: NodeChild, request: string, body?: object) => {
      const [method = "", path = ""] = request.split(" ");
      const json = body && { body: JSON.stringify({ ...body, expires: Date.now() + 3_600_000 }) };
      const headers = { "content-type": "application/json" };
      const answer = await node.request(path, { method, headers, ...json });
      return { ...JSON.parse(await answer.text() || "{}"), status: answer.status };
    };
    const read = async (node: NodeChild, url: string) => {
      const answer = await fetch(node.url + url);
      const text = await answer.text();
      return answer.ok && text.includes("content of a") ? "opens" : answer.status;
    };
    for (const name of ["a", "b"]) {
      const body = `content of ${name}`;
      await (await old.request(`/api/files/d/${name}`, { method: "PUT", body })).text();
    }
    const links: { url: string }[] = [];
    for (const node of [old, fresh]) {
      for (const what of [{ name: "d/a" }, { names: ["d/a", "d/b"] }]) {
        links.push(await send(node, "POST /api/shares", what));
      }
    }
    const all = (node: NodeChild) => Promise.all(links.map(({ url }) => read(node, url)));
    for (const node of [old, fresh]) assert.deepEqual(await all(node), Array(4).fill("opens"));
    const end = (at: number) => send(fresh, `DELETE /api/links/${links[at]?.url.split("/")[2]}`);
    assert.match((await end(3)).detail, /Upgrade and start n1/);
    const locked = { names: ["d/a"], password: "sesame" };
    assert.equal((await send(fresh, "POST /api/links", locked)).status, 409);
    await old.stop();
    old.program = presentProgram;
    old.spawn();
    await old.listening();
    await pool.formed();
    await until("the end of a link", async () => (await end(3)).status === 204 || undefined);
    assert.equal((await end(1)).status, 204);
    assert.deepEqual(await all(old), ["opens", 403, "opens", 403]);
    await send(fresh, "DELETE /api/files/d/a");
    await send(fresh, "DELETE /api/trash");
    assert.deepEqual(await all(fresh), [404, 403, 404, 403]);
  });
});
