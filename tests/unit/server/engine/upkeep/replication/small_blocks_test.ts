import assert from "node:assert/strict";
import {
  fetchSmallBlocks,
  type RepairJob,
  type SmallBlockPorts,
} from "../../../../../../server/engine/upkeep/replication/small_blocks.ts";
import type { NodeId } from "../../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";

function jobsOf(count: number, holders: string[], bytes = 4_000): RepairJob[] {
  return Array.from({ length: count }, (_, index) => {
    const cid = cidOfDigest(new Uint8Array(new Uint32Array(8).fill(index).buffer), "raw");
    const block = { cid, bytes, kind: "leaf", replicas: 3, file: null } as const;
    return { block, holders: holders as NodeId[] };
  });
}

/** By default, the sources report no positions, like nodes of 0.7.0. */
async function run(jobs: readonly RepairJob[], ports: Partial<SmallBlockPorts> = {}) {
  const batches: (readonly RepairJob[])[] = [];
  let failedBatches = 0;
  const remaining = await fetchSmallBlocks(jobs, {
    shouldContinue: () => true,
    locate: () => Promise.resolve(undefined),
    fetch: (source, batch) => {
      if (source === "broken") failedBatches++;
      else batches.push(batch);
      return Promise.resolve(source === "broken" ? batch : []);
    },
    ...ports,
  });
  return { batches, failedBatches, remaining };
}

Deno.test("fetchSmallBlocks() follows the source's disk, and leaves large blocks", async () => {
  const [small, large] = [jobsOf(1_600, ["a"]), jobsOf(2, ["a"], 100_000)];
  const positions = new Map(small.map(({ block }, index) => [block.cid, -index]));
  const { batches, remaining } = await run([...large, ...small], {
    locate: (_, cids) => Promise.resolve(cids.map((cid) => positions.get(cid) ?? assert.fail())),
  });
  assert.deepEqual(batches.flat(), small.toReversed());
  assert.deepEqual([batches.length, remaining], [50, large]);
});

Deno.test("fetchSmallBlocks() gives up on a failing source, and loses or repeats no job", async () => {
  const jobs = jobsOf(1_000, ["broken", "a", "b"]);
  const { batches, failedBatches, remaining } = await run(jobs);
  assert.ok(failedBatches > 0 && failedBatches <= 4, `${failedBatches}`);
  const all = [...batches.flat(), ...remaining];
  assert.deepEqual([all.length, new Set(all).size], [1_000, 1_000]);
});

Deno.test("fetchSmallBlocks() fetches nothing once it must stop", async () => {
  const { batches, remaining } = await run(jobsOf(500, ["a"]), { shouldContinue: () => false });
  assert.deepEqual([batches.length, remaining.length], [0, 500]);
});

Deno.test("fetchSmallBlocks() stops querying a slow source once all blocks are taken", async () => {
  let queries = 0;
  const { remaining } = await run(jobsOf(5_000, ["slow", "a"]), {
    async locate(source, cids) {
      if (source !== "slow") return undefined;
      queries++;
      // The other source needs only microtasks, so it finishes first.
      await new Promise((resolve) => setTimeout(resolve));
      return cids.map(() => 0);
    },
  });
  assert.deepEqual([queries, remaining], [2, []]);
});
