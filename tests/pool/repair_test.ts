// Two of five nodes are killed during reads. Every file stays readable and returns to three copies.
// A node that comes back with its data fetches little, and one without data is filled.

import assert from "node:assert/strict";
import { KiB, operationDeadlineMs } from "../../shared/base/limits.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { detectionMs, joinMs, reactionMs, untilMembers, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const graceMs = 8_000;
const files = 8;
/** Ten blocks. The shares that nodes fetch are even only over many blocks. */
const fileBytes = 10 * 256 * KiB;

async function push(node: LocalNode, index: number): Promise<Uint8Array> {
  const body = bytesOf(index, fileBytes);
  const response = await node.fetch(`/api/files/${index}?chunk-size=256KiB`, {
    method: "PUT",
    body,
  });
  assert.equal(response.status, 201, await response.text());
  return body;
}

async function assertReads(
  node: LocalNode,
  stored: readonly Uint8Array[],
  query = "",
): Promise<void> {
  await Promise.all(stored.map(async (bytes, index) => {
    const response = await node.fetch(`/api/files/${index}${query}`);
    assert.equal(response.status, 200, `file ${index} from ${node.name}`);
    assertSameBytes(await response.bytes(), bytes, `file ${index} from ${node.name}`);
  }));
}

/** Blocks that a node's repair has brought since its start. */
async function restored(node: LocalNode): Promise<number> {
  const { items } = await node.json("/api/workers?limit=100");
  const repair = items.find(({ name }: { name: string }) => name === "repair");
  return Number(/(\d+) block/.exec(repair.progress)?.[1] ?? 0);
}

/** Blocks on a node's disk. */
async function held(node: LocalNode): Promise<number> {
  return (await node.json("/api/status")).blocks.held;
}

/** Waits until every file has `copies` copies as a node sees it, and that node's list is known. */
async function untilCopies(node: LocalNode, copies: number): Promise<void> {
  let least = -1;
  await until(`${copies} copies of all files`, async () => {
    const { items } = await node.json("/api/files?limit=100");
    least = Math.min(
      ...items.map((item: { replicas: { least: number } }) => item.replicas.least),
    );
    return items.length === files && least >= copies;
  }, { everyMs: 500, detail: () => `least ${least}` });
}

/** Waits until a node owns nothing that it lacks, under its present roster. */
async function untilFilled(node: LocalNode): Promise<void> {
  let last = "";
  await until(`${node.name} to be filled`, async () => {
    const { phase, blocks } = await node.json("/api/status");
    last = `${phase.phase}: ${phase.because}; ${blocks.wanted} wanted`;
    return phase.phase === "seeding" && blocks.wanted === 0;
  }, { detail: () => last });
}

simulatedTest("a pool of five heals the death of two, and of a disk", async () => {
  await using pool = await LocalPool.start({ nodes: 5, flags: [`--grace=${graceMs / 1_000}s`] });
  const [a, b, c, d, e] = pool.nodes as [LocalNode, LocalNode, LocalNode, LocalNode, LocalNode];
  const stored = await Promise.all(
    Array.from({ length: files }, (_, at) => push(pool.node(at % 5), at)),
  );
  await within(reactionMs, untilCopies(a, 3));
  await within(joinMs, Promise.all(pool.nodes.map(untilFilled)));

  const before = await restored(a);
  const heldBefore = await Promise.all([d, e].map(held));
  for (const node of [d, e]) node.kill();
  const areDead = () => a.look().nodes.filter(({ state }) => state === "dead").length === 2;
  const expelledMs = detectionMs + graceMs + reactionMs;
  await Promise.all([
    // A name that lost two of its voters is read from the catalog after the deadline.
    within(operationDeadlineMs + reactionMs, assertReads(a, stored, "?stale=1")),
    within(detectionMs, until("two nodes to be seen dead", areDead)),
    within(expelledMs, untilMembers(a, 3)),
  ]);
  await within(reactionMs, untilCopies(a, 3));
  assert.ok(await restored(a) > before, "repair fetched the missing copies");
  // Those names have no quorum until their voters return or are forgotten.
  for (const node of [a, b, c]) await assertReads(node, stored, "?stale=1");

  const all = await held(a); // each of three nodes has every block, until others join
  const fetchedBefore = await Promise.all([a, b, c].map(restored));
  const heldAtStart = await Promise.all([d, e].map(async (node) => {
    await node.start();
    return await held(node);
  }));
  // Nothing was lost, so nothing can be fetched twice. Whoever is back first owns what the other
  // will own in a moment: 3/8 of what it lacks, on average. It may fetch that until then.
  for (const [at, count] of heldAtStart.entries()) assert.ok(count >= (heldBefore[at] ?? 0));
  await within(joinMs, untilMembers(a, 5));
  await within(joinMs, Promise.all(pool.nodes.map(untilFilled)));
  for (const [at, node] of [d, e].entries()) {
    const lacked = all - (heldBefore[at] ?? 0);
    const fetched = await restored(node);
    assert.ok(
      fetched <= lacked * 3 / 4,
      `${node.name} fetched ${fetched}, lacked ${lacked} of ${all}`,
    );
  }
  assert.deepEqual(await Promise.all([a, b, c].map(restored)), fetchedBefore);

  const { id: lost } = await e.json("/api/status");
  e.kill();
  await Deno.remove(e.folder, { recursive: true });
  await e.start([`--join=${a.url}`]);
  const expelled = until("the lost identity to be expelled", async () => {
    const { items } = await a.json("/api/nodes");
    return items.every(({ id }: { id: string }) => id !== lost);
  });
  await within(expelledMs, expelled);
  await within(joinMs, untilMembers(a, 5));
  await within(joinMs, untilFilled(e));
  assert.ok(await restored(e) > 0, "a node without data is filled");
  await within(reactionMs, untilCopies(e, 3));
  await assertReads(e, stored);
});
