// The one pool of node processes in `deno task ok`. It covers what simulated nodes leave out: the
// bundled script, its permissions, sockets and files.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { filePath, type NodeChild } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";

Deno.test("three node processes store a file, and keep it through kill -9", () =>
  NodePool.with({ nodes: 3 }, async (pool) => {
    const body = randomBytes(3_000_000);
    const assertServedBy = async (node: NodeChild) => {
      const response = await node.request(filePath("kept.bin"));
      assert.equal(response.status, 200);
      assert.ok(body.equals(await response.bytes()), `${node.name} returns other bytes`);
    };
    const writer = pool.node(0);
    const stored = await writer.request(filePath("kept.bin"), { method: "PUT", body });
    assert.equal(stored.status, 201, await stored.text());

    await writer.kill();
    await assertServedBy(pool.node(1));

    await writer.start();
    await pool.settled({ membersOnly: true });
    await pool.node(1).kill();
    await assertServedBy(writer);
  }));
