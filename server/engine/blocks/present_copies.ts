// Asks the owners which blocks of a push they have already, so that these are not sent again. While
// one question is under way, the next blocks gather for the next one. A question also renews the
// leases of the blocks, like a put.
//
// Most content is new. After an answer that nobody has anything, blocks are sent at once: an answer
// would have to wait behind the blocks before it. Only one of `probeEvery` blocks is still asked
// for, and sent meanwhile. When some node has that one, the next blocks wait for answers again.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { haveCidsMax, pushBehindMs } from "../../../shared/base/limits.ts";
import { holdersWanted, needOf } from "../../../shared/blocks/shard_id.ts";
import { holdersQuorum } from "../../../shared/upkeep/replication/push_rule.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";
import { heldBy, type Holders, type HoldersPorts } from "./holders.ts";
import type { Stragglers } from "./stragglers.ts";

const probeEvery = 16;

interface Waiting {
  readonly cid: Cid;
  readonly resolve: (holders: readonly NodeId[] | Promise<readonly NodeId[]>) => void;
}

/** The questions of one push. */
export class PresentCopies {
  readonly #ports: HoldersPorts;
  readonly #signal: AbortSignal;
  readonly #replicas: number;
  readonly #stragglers: Stragglers;
  readonly #waiting: Waiting[] = [];
  /** Members that did not answer in time are not asked again. */
  readonly #silent = new Set<NodeId>();
  #asking = false;
  #isNew = false;
  #unasked = 0;

  constructor(
    ports: HoldersPorts,
    { signal, replicas, stragglers }: {
      readonly signal: AbortSignal;
      readonly replicas: number;
      readonly stragglers: Stragglers;
    },
  ) {
    this.#replicas = replicas;
    this.#stragglers = stragglers;
    this.#ports = ports;
    this.#signal = signal;
  }

  /** The nodes that hold a block; none while the content seems to be new. @throws as the store */
  find(cid: Cid): Promise<readonly NodeId[]> {
    const { promise, resolve } = Promise.withResolvers<readonly NodeId[]>();
    if (this.#isNew) {
      resolve([]);
      if (this.#asking || ++this.#unasked < probeEvery) return promise;
    }
    this.#waiting.push({ cid, resolve });
    if (!this.#asking) void this.#askAll();
    return promise;
  }

  async #askAll(): Promise<void> {
    this.#asking = true;
    while (this.#waiting.length > 0) {
      const blocks = this.#waiting.splice(0, haveCidsMax);
      const asked = this.#ask(blocks.map(({ cid }) => cid));
      for (const [at, { resolve }] of blocks.entries()) {
        const found = asked.then((holders) => holders[at] ?? []);
        found.catch(() => undefined); // the caller sees it, unless the block was sent meanwhile
        resolve(found);
      }
      const holders = await asked.catch(() => []);
      this.#isNew = holders.every((ids) => ids.length === 0);
      this.#unasked = 0;
      if (this.#isNew) { for (const { resolve } of this.#waiting.splice(0)) resolve([]); }
    }
    this.#asking = false;
  }

  async #ask(cids: readonly Cid[]): Promise<Holders> {
    const { ring } = this.#ports;
    const replicas = this.#replicas;
    // Others rarely hold a block, and a pool may have many members.
    const blocks = cids.map((cid) => ({
      owners: ring.placement().ownersOf(slotOfCid(cid), holdersWanted(cid, replicas)),
      quorum: holdersQuorum({ need: needOf(cid), replicas }),
    }));
    const peers = [...new Set(blocks.flatMap(({ owners }) => owners))]
      .filter((id) => ring.isUsable(id) && !this.#silent.has(id));
    const query = { cids, lease: true, timeoutMs: pushBehindMs, signal: this.#signal };
    const held = await this.#stragglers.gather(peers, {
      ask: (peer) => heldBy(this.#ports, { ...query, peer }),
      isQuorum: (responses) =>
        blocks.every(({ owners, quorum }) =>
          owners.filter((id) => responses.has(id)).length >= quorum
        ),
    });
    for (const peer of peers) if (!held.has(peer)) this.#silent.add(peer);
    return cids.map((_, at) => peers.filter((id) => held.get(id)?.[at]));
  }
}
