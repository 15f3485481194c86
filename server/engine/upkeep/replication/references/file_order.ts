// Puts wanted blocks into the order of their files. After a restart, a roster change or a large
// backlog, they are found by slot, which is hash order. Fetching them so would cost a seek per
// block on the source, and again in every later download from this node.
//
// So one wanted block leads to its file, and all missing blocks of that file are fetched next.
//
// Invariant: only the order changes. A block whose file cannot be walked is fetched as it comes.

import { isSkyringError, SkyringError, undefinedIf } from "../../../../../shared/base/errors.ts";
import type { Cid } from "../../../../../shared/base/ids.ts";
import { RecentMap } from "../../../../../shared/base/recent_map.ts";
import { codecOf } from "../../../../../shared/blocks/cid.ts";
import { batchesOf, blocksOf } from "../../../blocks/dag_blocks.ts";
import { getVerified } from "../../../blocks/store/verified_store.ts";
import { neededBy } from "./content_walk.ts";
import { contentsByHash, type FeedPorts } from "./reference_feed.ts";
import { storedBlock } from "./stored_forms.ts";
import type { WantedBlock } from "./wanted.ts";
import { needOf } from "../../../../../shared/blocks/shard_id.ts";
import { chunkBytesDefault } from "../../../../../shared/base/limits.ts";

/** Fewer blocks are not worth a walk, which may be that of a huge file. */
const orderedBlocksMin = 32;
/** The time for which one repair window may be delayed. */
const walkMsMax = 3_000;
const walkedRootsMax = 10_000;

/** The order in which one node repairs its own blocks. */
export class FileOrder {
  readonly #ports: FeedPorts;
  /** Blocks that are in order, and may not have been fetched yet. */
  readonly #queue = new Map<Cid, WantedBlock>();
  readonly #walked = new RecentMap<number, true>(walkedRootsMax);
  /** The walk of the current file, which may span many windows. */
  #walk: AsyncGenerator<void> | undefined;

  constructor(ports: FeedPorts) {
    this.#ports = ports;
  }

  /** Returns up to `limit` blocks to fetch next; none only if none is due. */
  async next(limit: number, signal: AbortSignal): Promise<WantedBlock[]> {
    const { references: { wanted }, clock } = this.#ports;
    const due = wanted.due(clock.now(), limit);
    if (due.length < orderedBlocksMin) {
      this.#queue.clear();
      this.#walked.clear();
      this.#walk = undefined;
      return due;
    }
    for (const cid of this.#queue.keys()) this.#enqueueIfDue(cid);
    const endsAt = clock.now() + walkMsMax;
    const hasRoom = (): boolean =>
      this.#queue.size < limit && clock.now() < endsAt && !signal.aborted;
    for (let at = 0; at < due.length && hasRoom();) {
      const { cid, root, bytes, file } = due[at] as WantedBlock;
      // A shorter leaf is usually a whole file.
      const isFullLeaf = bytes * needOf(cid) >= chunkBytesDefault;
      if (this.#walk !== undefined) {
        const step = await undefinedIf(isSkyringError, this.#walk.next());
        if (step?.done !== false) this.#walk = undefined;
        else await clock.sleep(0, signal);
      } else if (root !== undefined && isFullLeaf && !this.#walked.get(root)) {
        this.#walked.set(root, true);
        this.#walk = this.#enqueueFile(root, file);
      } else {
        this.#enqueueIfDue(cid);
        at++;
      }
    }
    if (this.#queue.size === 0) return due.slice(0, orderedBlocksMin);
    return this.#queue.values().take(limit).toArray();
  }

  /** Adds a block to the queue, or removes one that is no longer due. */
  #enqueueIfDue(cid: Cid): void {
    const { references: { wanted }, clock } = this.#ports;
    const block = wanted.ifDue(cid, clock.now());
    if (block === undefined) this.#queue.delete(cid);
    else this.#queue.set(cid, block);
  }

  /** Enqueues the missing leaves of a root, and yields after each batch. */
  async *#enqueueFile(number: number, file: string | null): AsyncGenerator<void> {
    const { references, references: { rows }, catalog, store } = this.#ports;
    const root = await rows.whenCached(() => rows.root(number));
    if (root === undefined) return;
    const [entry] = await catalog.whenCached(() => catalog.marked([root]));
    const content = entry && contentsByHash(neededBy(entry, this.#ports)).get(root.content);
    if (content === undefined || codecOf(content.cid) === "raw") return;
    const { size, replicas, need = 1 } = content;
    const blocks = blocksOf({ root: content.cid, size }, (cid) => this.#loadInner(cid));
    for await (const batch of batchesOf(blocks)) {
      const leaves = batch.filter(({ kind }) => kind === "leaf").map((leaf): WantedBlock => {
        const { cid, kind, size: bytes } = storedBlock(leaf, need);
        return { cid, kind, bytes, replicas, file };
      });
      const unlisted = leaves.filter((leaf) => references.mayBeUnlisted(leaf));
      await store.preload?.(unlisted, ({ cid }) => store.has(cid));
      // Nothing would take a block off the list again if its file has already been dropped.
      const current = rows.root(number);
      if (current?.content !== root.content) return;
      if (current.isWhole) unlisted.forEach((leaf) => references.listEarly(leaf));
      for (const { cid } of leaves) this.#enqueueIfDue(cid);
      yield;
    }
  }

  /** Reads only this node's disk: repair must not wait for a search. */
  async #loadInner(cid: Cid): Promise<Uint8Array> {
    const bytes = await getVerified(this.#ports.store, cid);
    if (bytes !== undefined) return bytes;
    throw new SkyringError("unavailable", `Cannot read block ${cid}: this node does not have it`);
  }
}
