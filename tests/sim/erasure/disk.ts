// The blocks of one simulated machine. They outlive its processes and even its id. The disk knows
// which blocks the run has damaged, and reports every block that the product removes.

import type { Cid } from "../../../shared/base/ids.ts";
import { GiB } from "../../../shared/base/limits.ts";
import type { HeldBlock, VerifiableStore } from "../../../shared/blocks/block_store.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import {
  leafBytesOfShard,
  pointOfShard,
  sealShard,
} from "../../../server/engine/blocks/shards/shard_format.ts";
import { createMemoryStore } from "../../unit/shared/blocks/memory_store.ts";

/** What a machine offers at first. No run fills it. */
export const capacityBytes = 20 * GiB;

/** Who is told when a block goes. */
export interface DiskWatcher {
  /** The product has dropped a block. */
  removed(cid: Cid): void;
  /** A fault has destroyed it, or the product has found it damaged. */
  lost(cid: Cid): void;
}

/** One disk. */
export class Disk {
  /** Blocks with other bytes than they should have. */
  readonly damaged = new Set<Cid>();
  /** How often the product has added or removed a leaf or a shard. */
  changes = 0;
  readonly #store = createMemoryStore({ capacityBytes, now: () => Date.now() });
  readonly #watcher: DiskWatcher;

  constructor(watcher: DiskWatcher) {
    this.#watcher = watcher;
  }

  get bytes(): number {
    return this.#store.use().blockBytes;
  }

  list(): readonly HeldBlock[] {
    return this.#store.list(undefined, Infinity);
  }

  /** Whether it has a copy, or a shard at any point. */
  holds(cid: Cid): boolean {
    return this.#store.has(cid);
  }

  pointOf(cid: Cid): number | undefined {
    return this.#store.pointOf(cid);
  }

  /** Changes a byte of a shard. A `wrong` one then gets the right CRC again. */
  async damage(id: Cid, kind: "rotten" | "wrong"): Promise<void> {
    const bytes = await this.#store.get(id);
    if (bytes === undefined) return;
    bytes[20] = (bytes[20] as number) ^ 1;
    const header = { id, point: pointOfShard(bytes), leafBytes: leafBytesOfShard(bytes) };
    if (kind === "wrong") sealShard(bytes, header);
    this.damaged.add(id);
    await this.#store.put(id, bytes, "leaf");
  }

  /** The store of one process. After `killed` it changes nothing, and such calls never end. */
  open(killed: AbortSignal): VerifiableStore {
    const store = this.#store;
    const change = async <Result>(cid: Cid, work: () => Promise<Result>) => {
      if (killed.aborted) await new Promise(() => {});
      const wasHeld = store.has(cid);
      const result = work();
      if (wasHeld !== store.has(cid) && codecOf(cid) === "raw") this.changes += 1;
      if (wasHeld && !store.has(cid)) {
        if (this.damaged.delete(cid)) this.#watcher.lost(cid);
        else this.#watcher.removed(cid);
      }
      return await result;
    };
    return {
      ...store,
      put: (cid, bytes, kind) =>
        change(cid, () => {
          this.damaged.delete(cid);
          return store.put(cid, bytes, kind);
        }),
      markVerified: (cids) => killed.aborted ? new Promise(() => {}) : store.markVerified(cids),
      saveScrubState: (state) =>
        killed.aborted ? new Promise(() => {}) : store.saveScrubState(state),
      quarantine: (cid) => change(cid, () => store.quarantine(cid)),
      remove: (cid) => change(cid, () => store.remove(cid)),
      removeUntouched: (cid, before) => change(cid, () => store.removeUntouched(cid, before)),
    };
  }
}
