// Blocks on a test pool whose first node hands them off, and disks on which they can rot.

import assert from "node:assert/strict";
import { handOff } from "../../../../../../server/engine/upkeep/admin/hand_off.ts";
import { JobCheckpoints } from "../../../../../../server/engine/upkeep/admin/job_checkpoints.ts";
import { RemoteCopies } from "../../../../../../server/engine/upkeep/replication/remote_copies.ts";
import type { Clock } from "../../../../../../server/platform/work/clock.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { placement } from "../../../../../../shared/cluster/ring/placement.ts";
import type { Member } from "../../../../../../shared/cluster/ring/roster.ts";
import { slotOfCid } from "../../../../../../shared/cluster/ring/slot.ts";
import { createTestPool, testBytes, type TestPool } from "../../blocks/test_pool.ts";

export const blockBytes = 4_096;
export const GiB = 2 ** 30;

export interface Scene {
  readonly pool: TestPool;
  readonly members: readonly Member[];
  /** Copies wanted of each block. */
  readonly blocks: ReadonlyMap<Cid, number>;
  readonly disks: Disks;
}

/** Blocks at their owners, all but those of the nodes in `absent`. */
export async function sceneOf(clock: Clock, options: {
  readonly nodes: number;
  readonly replicas: readonly number[];
  readonly storeOf?: Parameters<typeof createTestPool>[0]["storeOf"];
}): Promise<Scene> {
  const { nodes, storeOf } = options;
  const pool = createTestPool({ nodes, clock, ...(storeOf === undefined ? {} : { storeOf }) });
  const members = pool.ports(0).ring.placement().members;
  const blocks = new Map<Cid, number>();
  for (const [seed, replicas] of options.replicas.entries()) {
    const bytes = testBytes(blockBytes, seed + 1);
    const cid = cidOfDigest(sha256(bytes), "raw");
    blocks.set(cid, replicas);
    for (const id of placement({ members }).ownersOf(slotOfCid(cid), replicas)) {
      await pool.nodes.find((node) => node.id === id)?.store.put(cid, bytes, "leaf");
    }
  }
  return { pool, members, blocks, disks: new Disks(pool) };
}

export function portsOf({ pool, blocks, disks }: Scene, at = 0) {
  const base = pool.ports(at);
  const talk = {
    ask: (peer, request, signal) => signal.aborted ? undefined : disks.answer(peer, request),
  };
  return {
    ...base,
    remoteCopies: new RemoteCopies(talk),
    filesWith: (cids) => ({ files: [...cids], filesLost: cids.size, complete: true }),
    replicasOf: (cid: Cid) => blocks.get(cid) ?? 0,
    presumeReplicas: (cids) => cids.map((cid) => blocks.get(cid) ?? 0),
    freeOf: () => GiB,
    async *tallyPages() {
      yield [...blocks].map(([cid, replicas]) => ({
        slot: slotOfCid(cid),
        need: 1,
        replicas,
        blocks: 1,
      }));
    },
  };
}

export const without = (scene: Scene, at: number) =>
  scene.members.filter(({ id }) => id !== scene.pool.node(at).id);

/** Copies of a block without the leaver's. */
export function elsewhere({ pool }: Scene, cid: Cid): number {
  return pool.holdersOf(cid).filter((node) => node !== pool.node(0)).length;
}

/** The first node has three pages of blocks. All nodes report that they lack nothing. */
export async function largeScene(clock, { nodes = 4, replicas = Array(1_800).fill(3) } = {}) {
  const scene = await sceneOf(clock, { nodes, replicas });
  const base = portsOf(scene);
  const ports = {
    ...base,
    askIfComplete: () => true,
    ring: { ...base.ring, lacksNothing: () => true },
  };
  const members = without(scene, 0);
  const held = ports.store.listByPlace(undefined, Infinity).map(({ cid }) => cid);
  assert.ok(held.length > 1_024);
  let saved;
  /** Runs a job from its checkpoints, and stops it at a report. Returns undefined if stopped. */
  async function runUntil(stopsAt, work) {
    const abort = new AbortController();
    const write = () => void (saved = checkpoints.serialize());
    const checkpoints = new JobCheckpoints(saved, { now: () => clock.now(), write });
    const report = (one) => stopsAt(one) && abort.abort();
    try {
      return await work({ signal: abort.signal, report, checkpoints }) ?? "done";
    } catch (error) {
      if (error !== abort.signal.reason) throw error;
    } finally {
      await checkpoints.flush();
    }
  }
  const handOffUntil = (stopsAt, options = {}) =>
    runUntil(
      stopsAt,
      (run) => handOff(ports, { ...run, members: () => members, force: false, ...options }),
    );
  const isSafe = () => held.every((cid) => elsewhere(scene, cid) === 3);
  return { scene, ports, members, held, runUntil, handOffUntil, isSafe };
}

/** The nodes' disks, and their responses on the repair channel. */
class Disks {
  /** Every block that a node has read on request, in order. */
  readonly reads: { node: string; cid: Cid; kind: string }[] = [];
  /** Whether a node ignores a request. */
  ignores = (_node, _request) => false;
  readonly #rotten = new Set<string>();

  constructor(readonly pool: TestPool) {}

  /** Damages a copy. Its row stays until a read finds the damage. */
  rot(at: number, cid: Cid): void {
    const node = this.pool.node(at);
    assert.ok(node.store.has(cid));
    this.#rotten.add(node.id + cid);
    const { get } = node.store;
    node.store.get = async (id) => {
      if (id !== cid || !this.#rotten.has(node.id + cid)) return await get(id);
      await this.#isIntact(node, cid);
      if (at === 0) throw new SkyringError("corrupt", `Cannot read block ${cid}`);
    };
  }

  /** The number of intact copies on the nodes that stay. */
  intactCopies(cid: Cid): number {
    return this.pool.nodes.slice(1)
      .filter(({ id, store }) => store.has(cid) && !this.#rotten.has(id + cid)).length;
  }

  async answer(peer: string, request) {
    const node = this.pool.nodes.find(({ id }) => id === peer);
    if (node.manner !== "well" || this.ignores(node, request)) return undefined;
    const { kind } = request;
    const read = (cids) =>
      Promise.all(cids.map((cid) => {
        this.reads.push({ node: peer, cid, kind });
        return this.#isIntact(node, cid);
      }));
    if (kind === "verify") {
      return { kind: "verified", intact: await read(request.cids.slice(0, 99)) };
    }
    if (kind === "locate") {
      const order = node.store.listByPlace(undefined, Infinity).map(({ cid }) => cid);
      return { kind: "located", positions: request.cids.map((cid) => order.indexOf(cid)) };
    }
    const page = node.store.listByPlace(request.after ?? undefined, 100);
    const intact = await read(page.map(({ cid }) => cid));
    const step = {
      next: page[99]?.place ?? null,
      read: page.length,
      held: node.store.use().blocks,
      damaged: page.filter((_, at) => !intact[at]).map(({ cid }) => cid),
    };
    return { kind: "swept", step };
  }

  async #isIntact({ id, store }, cid: Cid): Promise<boolean> {
    if (this.#rotten.delete(id + cid)) await store.remove(cid);
    return store.has(cid);
  }
}
