// What a node keeps in memory about its whole catalog: the fingerprints, and how many live entries
// each kind has. Both are sums, so a start can add the last changes to a saved state.
//
//   state:  live entries of each kind (8 bytes each), the fingerprint tree
//   change: point (6 bytes), id (16), added or removed (1), kind of a live entry or 255 (1)

import type { RecordKind } from "../cluster/consensus/value.ts";
import type { EntryMark } from "./catalog_entry.ts";
import { entryIdBytes, FingerprintTree, treeBytes } from "./fingerprint_tree.ts";

const kindNumbers = { file: 0, set: 1, member: 2, key: 3 } satisfies Record<RecordKind, number>;
const kinds = Object.keys(kindNumbers).length;
const noKind = 255;
const pointBytes = 6;

/** Bytes of the state. */
export const summaryBytes = 8 * kinds + treeBytes;
/** Bytes of one change. */
export const summaryChangeBytes = pointBytes + entryIdBytes + 2;

/** A row that the catalog gets or loses. `live` is its kind, unless it is a tombstone. */
export interface SummaryChange extends EntryMark {
  readonly isAdded: boolean;
  readonly live: RecordKind | undefined;
}

/** The sums of one catalog. No method throws. */
export class CatalogSummary {
  readonly tree: FingerprintTree;
  readonly #live = new Float64Array(kinds);

  /** @param state from toBytes(); an empty catalog without it */
  constructor(state?: Uint8Array) {
    this.tree = new FingerprintTree(state?.subarray(8 * kinds));
    if (state !== undefined) new Uint8Array(this.#live.buffer).set(state.subarray(0, 8 * kinds));
  }

  /** All entries, tombstones included. */
  get entries(): number {
    return this.tree.at({ depth: 0, index: 0 }).count;
  }

  live(kind: RecordKind): number {
    return this.#live[kindNumbers[kind]] ?? 0;
  }

  addLive(kind: RecordKind, count: number): void {
    this.#live[kindNumbers[kind]] = this.live(kind) + count;
  }

  apply({ point, id, isAdded, live }: SummaryChange): void {
    if (isAdded) this.tree.add(point, id);
    else this.tree.remove(point, id);
    if (live !== undefined) this.addLive(live, isAdded ? 1 : -1);
  }

  /** The state, in the byte order of this machine. */
  toBytes(): Uint8Array {
    const bytes = new Uint8Array(summaryBytes);
    bytes.set(new Uint8Array(this.#live.buffer));
    this.tree.copyTo(bytes.subarray(8 * kinds));
    return bytes;
  }
}

/** Writes a change to the beginning of `out`. */
export function writeSummaryChange(out: Uint8Array, change: SummaryChange): void {
  for (let at = 0; at < pointBytes; at++) out[at] = Math.floor(change.point / 256 ** at) % 256;
  out.set(change.id, pointBytes);
  out[summaryChangeBytes - 2] = change.isAdded ? 1 : 0;
  out[summaryChangeBytes - 1] = change.live === undefined ? noKind : kindNumbers[change.live];
}

/** The change at the beginning of `bytes`. */
export function readSummaryChange(bytes: Uint8Array): SummaryChange {
  let point = 0;
  for (let at = pointBytes - 1; at >= 0; at--) point = point * 256 + (bytes[at] ?? 0);
  return {
    point,
    id: bytes.subarray(pointBytes, pointBytes + entryIdBytes),
    isAdded: bytes[summaryChangeBytes - 2] === 1,
    live: (Object.keys(kindNumbers) as RecordKind[])[bytes[summaryChangeBytes - 1] ?? noKind],
  };
}
