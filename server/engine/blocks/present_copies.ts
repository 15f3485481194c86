// Asks the owners which blocks of a push they have already, so that these are not sent again. While
// one question is under way, the next blocks gather for the next one. A question also renews the
// leases of the blocks, like a put.
//
// Most content is new. After an answer that nobody has anything, blocks are sent at once: an answer
// would have to wait behind the blocks before it. Only one of `probeEvery` blocks is still asked
// for, and sent meanwhile. When some node has that one, the next blocks wait for answers again.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { haveCidsMax, pushBehindMs } from "../../../shared/base/limits.ts";
import { holdersWanted } from "../../../shared/blocks/shard_id.ts";
import { workIsOver } from "../../../shared/peer/wait.ts";
import { slotOfCid } from "../../../shared/ring/slot.ts";
import { askPeers, heldBy, type Holders, type HoldersPorts } from "./holders.ts";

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
  readonly #waiting: Waiting[] = [];
  /** Members that did not answer in time are not asked again. */
  readonly #silent = new Set<NodeId>();
  #asking = false;
  #isNew = false;
  #unasked = 0;

  constructor(
    ports: HoldersPorts,
    { signal, replicas }: { readonly signal: AbortSignal; readonly replicas: number },
  ) {
    this.#replicas = replicas;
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
    const { ring, clock } = this.#ports;
    const over = new AbortController();
    const signal = AbortSignal.any([this.#signal, over.signal]);
    const late = clock.sleep(pushBehindMs, signal).then(() => undefined);
    // Others rarely hold a block, and a pool may have many members.
    const owners = cids.flatMap((cid) =>
      ring.placement().ownersOf(slotOfCid(cid), holdersWanted(cid, this.#replicas))
    );
    const peers = [...new Set(owners)].filter((id) => ring.isUsable(id) && !this.#silent.has(id));
    try {
      return await askPeers(peers, cids, async (peer, some) => {
        const query = { peer, cids: some, lease: true, timeoutMs: pushBehindMs, signal };
        const held = await Promise.race([heldBy(this.#ports, query), late]);
        if (held === undefined) this.#silent.add(peer);
        return held;
      });
    } finally {
      over.abort(workIsOver);
    }
  }
}
