// Each condition for dropping a surplus copy, on the node that drops it and on an owner that
// vouches for its own. Many of them back each other up, so every test removes just one.

import assert from "node:assert/strict";
import { Trim } from "../../../../../../server/engine/upkeep/replication/trim.ts";
import { guardedStep } from "../../../../../../server/platform/work/workers.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { trimFreshMs, trimHoldMs } from "../../../../../../shared/base/limits.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import { slotOfCid } from "../../../../../../shared/cluster/ring/slot.ts";
import { SlotHolds } from "../../../../../../shared/upkeep/replication/trim_rule.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { createMemoryStore } from "../../../../shared/blocks/memory_store.ts";
import { conditionsWith } from "../../../../../worker_conditions.ts";

const blocks = [testBlock(1, 100), testBlock(2, 100)];

/** One node with two blocks. The other nodes vouch for everything, unless a test intervenes. */
class Node {
  now = 0;
  roster = { lineage: "pool", epoch: 1, members: [{ id: "a", leaving: false }] };
  /** All nodes in the order of the ring. A block with n copies belongs to the first n. */
  ring: string[];
  replicas = 2;
  isWritable = true;
  hasScannedFiles = true;
  offline = "";
  questions = 0;
  onRead: (bytes: Uint8Array) => Uint8Array = (bytes) => bytes;
  onPreload: () => void = () => {};
  /** Runs before the last of the four answers: two owners are asked twice. */
  onLastAnswer: () => unknown = () => {};
  answer: (owner: string) => boolean | undefined = () => true;
  readonly cids: Cid[];
  readonly stop = new AbortController();
  readonly holds = new SlotHolds(0);
  readonly store = createMemoryStore({ capacityBytes: 2 ** 20, now: () => this.now });
  readonly #conditions = conditionsWith((trouble) => trouble === "no quorum" && !this.isWritable);
  readonly #trim = new Trim(this.#ports());
  readonly #step = guardedStep(this.#trim.worker(), this.#conditions);

  private constructor(ring: string[], need: number) {
    this.ring = ring;
    this.cids = blocks.map(({ cid }) => storedIdOf(cid, need));
  }

  static async start(ring: string[], { need = 1 } = {}): Promise<Node> {
    const node = new Node(ring, need);
    for (const [at, cid] of node.cids.entries()) {
      await node.store.put(cid, blocks[at].bytes, "leaf");
    }
    node.now = 2 * trimHoldMs;
    return node;
  }

  /** Another node asks about the first `count` blocks. @returns the answer for the first */
  async vouches({ count = 2, replicas = 2, ...roster } = {}): Promise<boolean> {
    const blocks = this.cids.slice(0, count).map((cid) => ({ cid, replicas }));
    const asked = { kind: "vouch", lineage: "pool", epoch: 1, ...roster, blocks };
    return (await this.#trim.vouch(asked)).mine[0];
  }

  /** Runs one step of the worker. @returns how many blocks the node still has */
  async trim(): Promise<number> {
    await this.#step(this.stop.signal);
    return this.store.use().blocks;
  }

  #ports() {
    const ownersOf = (_slot: number, count: number) => this.ring.slice(0, count);
    const isOwner = (id: string, { replicas }) => ownersOf(0, replicas).includes(id);
    const factsOf = (cid: Cid) => ({
      kind: "leaf",
      held: this.store.has(cid),
      replicas: this.replicas,
      owned: isOwner("self", this),
    });
    return {
      store: {
        ...this.store,
        get: async (cid: Cid) => this.onRead(await this.store.get(cid)),
        // The node must refuse even if it cannot remove the damaged copy.
        quarantine: () => Promise.resolve(),
      },
      ring: {
        self: "self",
        placement: () => ({ ownersOf, isOwner }),
        isUsable: (id: string) => id !== this.offline,
      },
      references: {
        surplus: 0,
        surplusBlocks: () => this.cids,
        preloadFacts: () => Promise.resolve(this.onPreload()),
        recheck() {},
        factsOf,
      },
      talk: {
        ask: async (owner: string, { blocks }) => {
          if (++this.questions === 4) await this.onLastAnswer();
          const mine = this.answer(owner);
          return mine === undefined ? undefined : { kind: "vouched", mine: blocks.map(() => mine) };
        },
      },
      activity: { busy: false },
      holds: this.holds,
      clock: { now: () => this.now, sleep: (ms: number) => Promise.resolve(this.now += ms) },
      monotonic: () => this.now,
      roster: () => this.roster,
      conditions: this.#conditions,
      known: () => this.hasScannedFiles,
    };
  }
}

const startOwner = () => Node.start(["a", "self", "b"]);
const startWithSurplus = () => Node.start(["a", "b", "self"]);
const rot = (bytes: Uint8Array) => bytes.map((byte, at) => at === 0 ? byte ^ 1 : byte);

Deno.test("an owner does not vouch for a copy that is damaged or unreadable", async () => {
  const fail = () => {
    throw new SkyringError("disk_failed", "Cannot read block: the disk is gone");
  };
  for (const count of [1, 2]) {
    assert.equal(await (await startOwner()).vouches({ count }), true);
    for (const onRead of [rot, fail]) {
      const node = Object.assign(await startOwner(), { onRead });
      assert.equal(await node.vouches({ count }), false);
      assert.equal(await node.vouches({ count }), false, "nor when it is asked again");
    }
  }
});

Deno.test("an owner's read of a copy serves only the next question of a batch", async () => {
  const rottedAfterRead = async () => {
    const node = await startOwner();
    assert.equal(await node.vouches(), true);
    return Object.assign(node, { onRead: rot });
  };
  let node = await rottedAfterRead();
  assert.deepEqual([await node.vouches(), await node.vouches()], [true, false]);
  node = await rottedAfterRead();
  assert.equal(await node.vouches({ count: 1 }), false, "a single block is always read");
  node = await rottedAfterRead();
  node.now += trimFreshMs;
  assert.equal(await node.vouches(), false, "the read is too old");
});

Deno.test("an owner vouches only for what it owns under the asker's roster", async () => {
  const node = await startOwner();
  assert.equal(await node.vouches({ epoch: 2 }), false);
  assert.equal(await node.vouches({ lineage: "another pool" }), false);
  assert.equal(await node.vouches({ replicas: 1 }), false, "the only copy belongs to another node");
});

Deno.test("an owner checks its quorum and its roster after the read", async () => {
  for (const change of [(node) => node.isWritable = false, (node) => node.roster.epoch++]) {
    const node = await startOwner();
    node.onRead = (bytes) => (change(node), bytes);
    assert.equal(await node.vouches(), false);
  }
});

Deno.test("an owner keeps a copy that it vouched for, even if it becomes surplus", async () => {
  const node = await startOwner();
  assert.equal(await node.vouches(), true);
  node.ring = ["a", "b", "self"];
  assert.deepEqual([await node.trim(), node.questions], [2, 0]);
  node.now += trimHoldMs;
  assert.equal(await node.trim(), 0);
});

Deno.test("a surplus copy stays unless every owner vouches twice", async () => {
  for (const refusal of [false, undefined]) {
    for (const question of [1, 2, 3, 4]) {
      const node = await startWithSurplus();
      node.answer = () => node.questions === question ? refusal : true;
      assert.equal(await node.trim(), 2, `answer ${question} is ${refusal}`);
    }
  }
  assert.equal(await (await startWithSurplus()).trim(), 0);
});

Deno.test("trimming does not begin while it could not safely finish", async () => {
  const obstacles: Record<string, (node: Node) => unknown> = {
    "the node is read-only": (node) => node.isWritable = false,
    "some files are not scanned": (node) => {
      node.hasScannedFiles = false;
      node.onPreload = () => node.hasScannedFiles = true;
    },
    "a new scan begins": (node) => node.onPreload = () => node.hasScannedFiles = false,
    "the node owns the blocks again": (node) => node.replicas = 3,
    "an owner is offline": (node) => node.offline = "b",
    "an owner is leaving": (node) => node.roster.members[0].leaving = true,
  };
  for (const [obstacle, arrange] of Object.entries(obstacles)) {
    const node = await startWithSurplus();
    arrange(node);
    assert.deepEqual([await node.trim(), node.questions], [2, 0], obstacle);
  }
});

Deno.test("a surplus copy stays if anything changes while the owners answer", async () => {
  const changes: Record<string, (node: Node) => unknown> = {
    "the node stops": (node) => node.stop.abort(),
    "the node becomes read-only": (node) => node.isWritable = false,
    "the roster changes": (node) => node.roster.epoch++,
    "the answers become too old": (node) => node.now += trimFreshMs + 1,
    "the node stands in for an owner": (node) => node.ring = ["a", "self", "b", "c"],
    "a file needs more copies than were confirmed": (node) => node.replicas = 3,
    "an upload counts on the copy": (node) => node.store.touch(node.cids),
    "the node vouches for the slot": (node) =>
      node.cids.forEach((cid) => node.holds.hold(slotOfCid(cid), node.now)),
  };
  for (const [change, apply] of Object.entries(changes)) {
    const node = await Node.start(["a", "b", "c", "self"]);
    node.onLastAnswer = () => apply(node);
    assert.deepEqual([await node.trim(), node.questions], [2, 4], change);
  }
});

Deno.test("a surplus shard stays unless the owners have all k+m shards", async () => {
  // The code is 2+1. This node owns no shard, as when it has left the roster.
  assert.equal(await (await Node.start(["a", "b"], { need: 2 })).trim(), 2);
  assert.equal(await (await Node.start(["a", "b", "c"], { need: 2 })).trim(), 0);
});
