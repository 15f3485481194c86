// Links in a pool that has a node of the last release.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { currentCli, lastRelease, programOf } from "../release/releases.ts";

Deno.test("old and new nodes open and end the links of each other", async () => {
  const earlier = await programOf(lastRelease);
  await NodePool.with({ nodes: 1 }, async (pool) => {
    const [fresh, old] = [pool.node(0), pool.add({ flags: [pool.secretFlag] })];
    old.program = earlier;
    old.spawn();
    await old.listening();
    await pool.settled({ membersOnly: true });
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
      for (const what of [{ names: ["d/a"] }, { names: ["d/a", "d/b"] }]) {
        links.push(await send(node, "POST /api/links", what));
      }
    }
    const all = (node: NodeChild) => Promise.all(links.map(({ url }) => read(node, url)));
    for (const node of [old, fresh]) assert.deepEqual(await all(node), Array(4).fill("opens"));
    for (const [node, at] of [[fresh, 1], [old, 3]] as const) {
      const ended = await send(node, `DELETE /api/links/${links[at]?.url.split("/")[2]}`);
      assert.equal(ended.status, 204, ended.detail);
    }
    for (const node of [old, fresh]) {
      assert.deepEqual(await all(node), ["opens", 403, "opens", 403]);
    }
    for (const [maker, other] of [[old, fresh], [fresh, old]] as const) {
      const { url } = await send(maker, "POST /api/links", { names: ["d/a"], password: "sesame" });
      assert.equal(await read(other, url), 401);
      const headers = { authorization: `Basic ${btoa(":sesame")}` };
      assert.equal(await (await fetch(other.url + url, { headers })).text(), "content of a");
    }
    for (const { url } of [old, fresh]) {
      const printed = await currentCli({ url, folder: pool.folder })("share", "d/b", "--json");
      assert.equal(
        JSON.parse(printed).cid,
        (await send(old, "GET /api/files/d/b?view=versions")).cid,
      );
    }
    await send(fresh, "DELETE /api/files/d/a");
    await send(fresh, "DELETE /api/trash");
    assert.deepEqual(await all(fresh), [404, 403, 404, 403]);
  });
});
