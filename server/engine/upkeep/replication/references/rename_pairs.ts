// Holds back the records of a rename for a moment, so that the reference table gets both in one
// batch. It then moves one row, instead of deleting and adding a row for each block.

import type { Cid } from "../../../../../shared/base/ids.ts";
import { largeRenameBlocksMin } from "../../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../../shared/base/recent_map.ts";
import { registerKey } from "../../../../../shared/cluster/consensus/register_key.ts";
import { decodeEntry } from "../../../../../shared/files/file_entry.ts";
import type { CatalogChange } from "../../../names/catalog.ts";

/** One rename. Both of its records share this object. */
export interface RenamePair {
  /** The time of its latest change. */
  changedAt: number;
  /** The register keys of the deleted old name and of the new name, once each has arrived. */
  from?: string;
  to?: string;
}

/** Longer than the time between two writes of a rename on slow disks. */
const waitMs = 3_000;
const pairsMax = 1_000;

/** The renames whose records have not both arrived. */
export class RenamePairs {
  readonly #pairs = new RecentMap<Cid, RenamePair>(pairsMax);

  /** Returns the pair of a change that may be a part of a rename. */
  note({ entry: { key, value }, before }: CatalogChange, now: number): RenamePair | undefined {
    if (key.kind !== "file") return undefined;
    const { current: file, mark, receipt } = decodeEntry(value.deleted ? before?.value : value);
    if (file === undefined) return undefined;
    if (mark === undefined) {
      if (!value.deleted && receipt === undefined) return undefined;
      // Without a mark, this may be an ordinary deletion, or a copy of a record that was renamed
      // long ago. Only a large file is worth the wait then.
      if (file.blocks < largeRenameBlocksMin && !this.#pairs.get(file.cid)) return undefined;
    }
    const pair = this.#pairs.getOrCreate(file.cid, () => ({ changedAt: now }));
    pair.changedAt = now;
    if (value.deleted) pair.from = registerKey(key);
    else if (mark === undefined) pair.to = registerKey(key);
    if (isComplete(pair)) this.#pairs.delete(file.cid);
    return pair;
  }
}

/** Whether the other record of a pair may still arrive. */
export function isPending(pair: RenamePair | undefined, now: number): boolean {
  return pair !== undefined && !isComplete(pair) && Math.abs(now - pair.changedAt) < waitMs;
}

function isComplete({ from, to }: RenamePair): boolean {
  return from !== undefined && to !== undefined;
}
