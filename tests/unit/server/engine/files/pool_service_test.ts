// The pool over its engines: what a list says of its freshness, and who judges conditions.

import assert from "node:assert/strict";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { createTimings } from "../../../../../server/apps/node/base/node_timings.ts";
import { createBucketRules } from "../../../../../server/engine/files/buckets/bucket_rules.ts";
import { Activity } from "../../../../../server/engine/files/activity.ts";
import { Lineage } from "../../../../../shared/files/lineage.ts";
import { withPoolPorts } from "./real_pool.ts";
import { pushBytes } from "../../../../../server/engine/blocks/push.ts";
import { decodeCurrent } from "../../../../../shared/files/file_entry.ts";
import type { Records } from "../../../../../server/engine/names/records.ts";
import { entry, openNode, Wire } from "../names/catalog_nodes.ts";
import { createTestPool, inVirtualTime, pieces } from "../blocks/test_pool.ts";
import { recordBody } from "../../../../record_bytes.ts";
import type { PoolPorts } from "../../../../../server/engine/files/pool_ports.ts";
import { fixedRetention } from "../../../../fixed_retention.ts";

Deno.test("list() is stale when the catalog could not be made fresh, and asks only when told to", () =>
  inVirtualTime(async (clock) => {
    const node = await openNode("a", { wire: new Wire(), peers: [], start: false });
    try {
      const answers = [true, false];
      const ports: Partial<PoolPorts> = {
        ...createTestPool({ nodes: 1, clock }).ports(0),
        catalog: node.catalog,
        assertReadable: () => Promise.resolve(),
        freshCatalog: async () => {
          // What comes by then is in the list that waited for it.
          await node.catalog.merge([entry("gone before", 1, true)]);
          return answers.shift() ?? assert.fail("asked once more");
        },
      };
      const pool = createPool(ports as PoolPorts);
      const list = async (fresh: boolean) => {
        const query = { prefix: "", after: undefined, limit: 10, fresh };
        return (await pool.list(query)).stale;
      };
      assert.equal(await list(true), false);
      assert.equal(await list(true), true);
      assert.equal(await list(false), false);
      assert.deepEqual(answers, []);
    } finally {
      await node.stop();
    }
  }));

Deno.test("list() asks nobody who holds blocks when copies need not be counted", () =>
  inVirtualTime(async (clock) => {
    const node = await openNode("a", { wire: new Wire(), peers: [], start: false });
    try {
      const ports = createTestPool({ nodes: 3, clock }).ports(0);
      const { root: cid, size, blocks } = await pushBytes(ports, pieces(new Uint8Array(3)));
      const file = { cid, size, blocks, chunkBytes: 262_144, replicas: 3, writer: "a" };
      const { key, value } = entry("x", 1);
      await node.catalog.merge([{ key, value: { ...value, body: recordBody(file) } }]);
      let asked = 0;
      const have: typeof ports.exchange.have = (...question) => {
        asked++;
        return ports.exchange.have(...question);
      };
      const pool = createPool({
        ...ports,
        exchange: { ...ports.exchange, have },
        catalog: node.catalog,
        assertReadable: () => Promise.resolve(),
      } as Partial<PoolPorts> as PoolPorts);
      const query = { prefix: "", after: undefined, limit: 10 };
      const { items } = await pool.list({ ...query, counted: false });
      assert.deepEqual([items[0]?.name, items[0]?.replicas.least, asked], ["x", 3, 0]);
      await pool.list(query);
      assert.ok(asked > 0);
    } finally {
      await node.stop();
    }
  }));

Deno.test("push() keeps a file's number of copies, and the register judges its condition", () =>
  inVirtualTime(async (clock) => {
    const { key, value: first } = entry("there", 1);
    const content = pieces(new Uint8Array(1));
    const { root: cid, size, blocks } = await pushBytes(
      createTestPool({ nodes: 1, clock }).ports(0),
      content,
    );
    const file = { cid, size, blocks, chunkBytes: 262_144, replicas: 1, writer: "a" };
    const value = { ...first, body: recordBody(file) };
    const judged: unknown[] = [];
    let sleptMs = 7;
    const records: Pick<Records, "read" | "change" | "assertDecidable"> = {
      assertDecidable: () => Promise.resolve(),
      read: () => Promise.resolve({ value, last: value, stale: true, requests: [] }),
      change: (_key, edit, options) => {
        assert.equal(options?.sleptMs, 7, "as it was before the content came");
        const written = [value, undefined].map((now) => edit(now, now, 1)?.body);
        judged.push(...written.map((body) => body && decodeCurrent(body)?.replicas));
        return Promise.resolve({ ok: true, value, before: undefined, version: undefined });
      },
    };
    const pool = createPool({
      ...createTestPool({ nodes: 1, clock }).ports(0),
      records,
      buckets: createBucketRules({ catalog: { onChange: () => undefined } }),
      holds: { since: () => undefined },
      renames: {
        lineage: () => Promise.resolve(new Lineage([])),
        intactLineage: () => new Lineage([]),
      },
      policies: { policyFor: () => undefined },
      catalog: {
        clock: { wall: () => 0, trusted: () => 0 },
        whenCached: (read) => read(),
        get: () => ({ key, value }),
        getAny: () => ({ key, value }),
      },
      nodeName: "a",
      activity: new Activity(() => 0),
      timings: createTimings(),
      replicas: () => 3,
      assertWritable: () => undefined,
      now: () => 1,
      retention: fixedRetention(1),
      assertRoom: () => void (sleptMs = 8),
      sleptMs: () => sleptMs,
      assertReadable: () => Promise.resolve(),
    } as unknown as PoolPorts);
    const body = pieces(new Uint8Array(3));
    await pool.push(body, { name: "there", condition: { kind: "absent" } });
    assert.deepEqual(judged, [undefined, 1]);
  }));

Deno.test("the pool counts as busy while it stores blocks or is read, and notes its times", () => {
  let now = Date.now();
  return withPoolPorts(() => now, async (ports) => {
    const pool = createPool(ports);
    const seen: boolean[] = [];
    async function* watched<Item>(items: readonly Item[]): AsyncGenerator<Item> {
      seen.push(ports.activity.busy);
      yield* items;
    }
    const bytes = new Uint8Array(3);
    const { info: { cid } } = await pool.push(watched([bytes]), { name: "a" });
    await pool.storeBlocks(() => watched([{ cid, bytes }]), { contentLength: 3 });
    assert.deepEqual([...seen, ports.activity.busy], [true, true, false]);
    const file = await pool.open("a");
    for (const { read } of [file, await pool.openCid(file.info.cid)]) {
      await Array.fromAsync(read({ start: 0, end: 3 }));
      assert.ok(ports.activity.busy);
      now += 1_000;
    }
    const counts = (["push", "first_byte", "pull"] as const)
      .map((kind) => ports.timings[kind].read().counts.reduce((sum, count) => sum + count));
    assert.deepEqual(counts, [1, 2, 2]);
  });
});
