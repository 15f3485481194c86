// Lists blocks that this node should hold and lacks. Phase, status and netmap show its numbers.
// references.ts fills the list and keeps it within its limit, and repair empties it (repair.ts).
//
// Invariant: each block is listed once.

import type { Cid } from "../../../../../shared/base/ids.ts";
import { repairRetryMs } from "../../../../../shared/base/limits.ts";
import type { BlockKind } from "../../../../../shared/blocks/block_store.ts";
import type { RecordKey } from "../../../../../shared/cluster/consensus/value.ts";
import { isUnlistedName } from "../../../../../shared/names/own_names.ts";

/** The numbers of missing and surplus blocks. */
export interface WantedView {
  /** Whether the numbers are complete under the present roster. */
  readonly known: boolean;
  /** Blocks that this node owns and does not hold. */
  readonly missing: number;
  /** Blocks that this node holds and does not own. */
  readonly surplus: number;
}

/** One block to fetch. */
export interface WantedBlock {
  readonly cid: Cid;
  readonly kind: BlockKind;
  /** The most copies that any of its files wants. */
  readonly replicas: number;
  readonly bytes: number;
  /** A file with this block, if known. */
  readonly file: string | null;
  /** Set if the block was found in hash order: a root in the reference table that has it. */
  readonly root?: number | undefined;
}

/** A wanted block, and the result of the search for it. */
export interface SoughtBlock extends WantedBlock {
  /** When the last search failed; null when none has. */
  readonly triedAt: number | null;
  /** Whether no answering node had it. */
  readonly lost: boolean;
}

interface Entry extends WantedBlock {
  /** When the last search failed; -Infinity when none has. */
  triedAt: number;
  /** Whether no answering node had it. */
  lost: boolean;
}

/** The list. No method throws. */
export class WantedBlocks {
  readonly #entries = new Map<Cid, Entry>();
  /** How many blocks it may have. */
  readonly max: number;

  constructor(max: number) {
    this.max = max;
  }

  get size(): number {
    return this.#entries.size;
  }

  has(cid: Cid): boolean {
    return this.#entries.has(cid);
  }

  /** Adds a block, or raises its copies. What the search has found out stays. */
  add(block: WantedBlock): void {
    const known = this.#entries.get(block.cid);
    if (known !== undefined && known.replicas > block.replicas) return;
    const { triedAt, lost } = known ?? { triedAt: -Infinity, lost: false };
    this.#entries.set(block.cid, { ...block, triedAt, lost });
  }

  /** Notes that no file wants more copies of a block than these. */
  lower(cid: Cid, replicas: number): void {
    const known = this.#entries.get(cid);
    if (known !== undefined && known.replicas > replicas) {
      this.#entries.set(cid, { ...known, replicas });
    }
  }

  /** Reports the blocks of renamed files under their new names. */
  renameFiles(newNames: ReadonlyMap<string | null, string | null>): void {
    for (const entry of this.#entries.values()) {
      const file = newNames.get(entry.file);
      if (file !== undefined) this.#entries.set(entry.cid, { ...entry, file });
    }
  }

  delete(cid: Cid): void {
    this.#entries.delete(cid);
  }

  /** Keeps only the blocks for which `isWanted` returns true. */
  retain(isWanted: (block: WantedBlock) => boolean): void {
    for (const entry of this.#entries.values()) {
      if (!isWanted(entry)) this.#entries.delete(entry.cid);
    }
  }

  /** All blocks of the list. It may change while a caller goes through them. */
  all(): Iterable<WantedBlock> {
    return this.#entries.values();
  }

  /** Blocks to search for now. Blocks of a recent failed search must wait. */
  due(now: number, limit: number): WantedBlock[] {
    const due: WantedBlock[] = [];
    for (const entry of this.#entries.values()) {
      if (now - entry.triedAt < repairRetryMs) continue;
      if (due.push(entry) === limit) break;
    }
    return due;
  }

  /** The block, if it is listed and no search for it has failed recently. */
  ifDue(cid: Cid, now: number): WantedBlock | undefined {
    const entry = this.#entries.get(cid);
    return entry && now - entry.triedAt >= repairRetryMs ? entry : undefined;
  }

  /** Notes a failed search; `lost` when no answering node has the block. */
  failed(cid: Cid, { at, lost }: { readonly at: number; readonly lost: boolean }): void {
    const entry = this.#entries.get(cid);
    if (entry === undefined) return;
    entry.triedAt = at;
    entry.lost = lost;
  }

  /** Makes every block due at once, for example when a member came back. */
  retryAll(): void {
    for (const entry of this.#entries.values()) entry.triedAt = -Infinity;
  }

  /** Whether no answering node had this block. */
  isLost(cid: Cid): boolean {
    return this.#entries.get(cid)?.lost === true;
  }

  /** Blocks that no answering node had. */
  lost(): Cid[] {
    return [...this.#entries.values()].filter(({ lost }) => lost).map(({ cid }) => cid);
  }

  /** The first files with such a block. */
  lostFiles(limit: number): string[] {
    const files = new Set<string>();
    for (const { lost, file } of this.#entries.values()) {
      if (lost && file !== null && files.add(file).size === limit) break;
    }
    return [...files];
  }

  /** One page in the order of the CIDs. */
  page(after: string | undefined, limit: number): SoughtBlock[] {
    const cids = [...this.#entries.keys()].filter((cid) => after === undefined || cid > after);
    return cids.sort().slice(0, limit).flatMap((cid) => {
      const entry = this.#entries.get(cid);
      if (entry === undefined) return [];
      const { kind, replicas, bytes, file, triedAt, lost } = entry;
      const tried = Number.isFinite(triedAt) ? triedAt : null;
      return [{ cid, kind, replicas, bytes, file, triedAt: tried, lost }];
    });
  }
}

/** The name that reports show for a record's blocks; null for unlisted names, sets and keys. */
export function reportedNameOf({ kind, name }: RecordKey): string | null {
  return kind === "file" && !isUnlistedName(name) ? name : null;
}
