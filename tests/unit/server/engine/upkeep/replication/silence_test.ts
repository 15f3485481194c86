// A member that does not answer is unknown, not empty: in pulls, repair, plans and forget.

import assert from "node:assert/strict";
import { planMoves } from "../../../../../../server/engine/upkeep/admin/move_plan.ts";
import { fetchBlock } from "../../../../../../server/engine/blocks/pull.ts";
import { lossesOf } from "../../../../../../server/engine/upkeep/replication/losses.ts";
import { hasCode } from "../../../../../../shared/base/errors.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { silenceMsMax } from "../../../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import { slotOfCid } from "../../../../../../shared/cluster/ring/slot.ts";
import { recordBody } from "../../../../../record_bytes.ts";
import { content, falsify, withCodedPool } from "../../blocks/shards/coded_pool.ts";
import {
  createTestPool,
  inVirtualTime,
  type Manner,
  testBytes,
  type TestNode,
  type TestPool,
} from "../../blocks/test_pool.ts";
import { lossPorts } from "./loss_ports.ts";
import { createUpkeepPool } from "./upkeep_pool.ts";

const bytes = testBytes(1_000);
const cid = cidOfDigest(sha256(bytes), "raw");
const { signal } = new AbortController();

/** Makes a node a suspect, and gives it another manner two seconds later. */
function stall({ clock }: TestPool, node: TestNode, then: Manner): void {
  node.manner = "suspect";
  void clock.sleep(2_000).then(() => node.manner = then);
}

Deno.test("a pull that meets a wrong shard waits for a suspect that has a right one", () =>
  withCodedPool(3, async (pool) => {
    const { root } = await pool.push({ need: 2, replicas: 2 });
    for (const id of pool.shardIds()) await falsify(pool.node(0), id);
    stall(pool, pool.node(1), "well");
    assert.deepEqual(await pool.pull(0, root), content);
  }));

Deno.test("a pull waits for a suspect that only stands in, until it answers or is dead", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 5, clock });
    const owners = pool.ports(0).ring.placement().ownersOf(slotOfCid(cid), 3);
    const [holder, reader] = pool.nodes.filter(({ id }) => !owners.includes(id));
    assert.ok(holder && reader);
    await holder.store.put(cid, bytes, "leaf");
    const read = () => fetchBlock(pool.ports(pool.nodes.indexOf(reader)), cid);
    stall(pool, holder, "well");
    assert.deepEqual(await read(), bytes);
    for (const [then, withinMs] of [["dead", 5_000], ["suspect", 2 * silenceMsMax]] as const) {
      const began = clock.now();
      stall(pool, holder, then);
      await assert.rejects(read, (error) => hasCode(error, "unavailable"));
      assert.ok(clock.now() - began < withinMs, then);
    }
  }));

Deno.test("lossesOf() calls no file lost that a member without an answer may have", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const [forgotten, other] = [pool.node(1), pool.node(2)];
    for (const { store } of [forgotten, other]) await store.put(cid, bytes, "leaf");
    forgotten.manner = "dead";
    const file = { cid, size: 1_000, blocks: 1, chunkBytes: 262_144, replicas: 2, writer: "a" };
    const entry = { key: fileKey("a"), value: { deleted: false, body: recordBody(file) } };
    const ports = lossPorts(pool, [entry]);
    const look = async () => {
      const gone = new Set([forgotten.id]);
      const { filesLost, filesUnknown, silent } = await lossesOf(ports, {
        rosters: [],
        gone,
        signal,
      });
      return [filesLost, filesUnknown, silent];
    };
    stall(pool, other, "well");
    assert.deepEqual(await look(), [0, 0, []]);
    for (const manner of ["stalled", "suspect", "dead"] as const) {
      other.manner = manner;
      assert.deepEqual(await look(), [0, 1, [other.id]], manner);
    }
    other.manner = "well";
    await other.store.remove(cid);
    assert.deepEqual(await look(), [1, 0, []]);

    // A stalled member does not matter if this node has every file.
    await pool.node(0).store.put(cid, bytes, "leaf");
    other.manner = "stalled";
    assert.deepEqual(await look(), [0, 0, []]);
  }));

Deno.test("planMoves() waits for a suspect before it calls a leave unsafe", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 4, clock });
    await pool.node(0).store.put(cid, bytes, "leaf");
    const ports = { ...pool.ports(0), replicasOf: () => 3, freeOf: () => 1_000 };
    const members = ports.ring.placement().members.filter(({ id }) => id !== pool.node(0).id);
    for (const [then, below] of [["well", 0], ["dead", 1]] as const) {
      stall(pool, pool.node(1), then);
      assert.equal((await planMoves(ports, { action: "leave", members, signal })).below, below);
    }
  }));

Deno.test("repair calls a block lost only when every member that runs has answered", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 2);
    await upkeep.push("a", bytes, { replicas: 2 });
    await upkeep.runAll("references", "repair");
    const { store, service, run } = upkeep.at(0);
    await store.remove(cid);
    service.lost(cid);
    for (const [manner, lost] of [["suspect", []], ["stalled", []], ["dead", ["a"]]] as const) {
      upkeep.at(1).node.manner = manner;
      service.memberBack();
      await run("repair");
      assert.deepEqual(service.lostFiles(10), lost, manner);
    }
  }));
