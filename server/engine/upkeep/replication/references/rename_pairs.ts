// Holds back the records of a large file's rename for a moment, so that the reference table gets
// both in one batch. It then moves one row, instead of rewriting a row for each block.

import type { Cid } from "../../../../../shared/base/ids.ts";
import { largeRenameBlocksMin } from "../../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../../shared/base/recent_map.ts";
import { decodeEntry } from "../../../../../shared/files/file_entry.ts";
import type { CatalogChange } from "../../../names/catalog.ts";

/** The time of the latest change of one rename. Both of its records share this object. */
export interface RenamePair {
  changedAt: number;
}

/** Longer than the time between two writes of a rename on slow disks. */
const waitMs = 3_000;
const pairsMax = 1_000;

/** The recent renames of large files. */
export class RenamePairs {
  readonly #pairs = new RecentMap<Cid, RenamePair>(pairsMax);

  /** Returns the pair of a change that may be a part of such a rename. */
  note({ entry: { key, value }, before }: CatalogChange, now: number): RenamePair | undefined {
    const live = value.deleted ? before?.value : value;
    const file = key.kind === "file" ? decodeEntry(live).current : undefined;
    if (file === undefined || file.blocks < largeRenameBlocksMin) return undefined;
    if (!value.deleted && decodeEntry(value).receipt === undefined) return undefined;
    const pair = this.#pairs.getOrCreate(file.cid, () => ({ changedAt: now }));
    pair.changedAt = now;
    return pair;
  }
}

/** Whether the other record of a pair may still arrive. */
export function isPending(pair: RenamePair | undefined, now: number): boolean {
  return pair !== undefined && Math.abs(now - pair.changedAt) < waitMs;
}
