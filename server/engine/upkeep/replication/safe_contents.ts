// Finds the contents whose blocks are all safe, with lookups in hash order. In file order, each
// lookup would cost a seek on every node whose index has outgrown its memory.
//
// The reference table supplies that order, but is not trusted: it may be behind, or wrong. The pass
// only adds up a checksum of the safe blocks of each root. A content counts as safe if its own tree
// gives one of those checksums.

import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { storedIdOf } from "../../../../shared/blocks/shard_id.ts";
import type { Content } from "../../../../shared/upkeep/replication/contents.ts";
import { hashOfText } from "../../../../shared/upkeep/replication/suspects.ts";
import { blocksOf } from "../../blocks/dag_blocks.ts";
import type { ReferenceRows } from "./references/reference_rows.ts";

export interface SafeContentPorts {
  readonly usePages: ReferenceRows["usePages"];
  readonly loadInner: (cid: Cid) => Promise<Uint8Array>;
}

/** Returns a content's number of blocks if all are safe, or undefined if it must be checked. */
export type SafeContents = (content: Content) => Promise<number | undefined>;

/** Two checksums add up without rounding. */
const modulus = 2 ** 52;

/** Passes every referenced block to `areSafe`. @throws as `areSafe` */
export async function findSafeContents(
  { usePages, loadInner }: SafeContentPorts,
  areSafe: (ids: readonly Cid[]) => Promise<readonly boolean[]>,
): Promise<SafeContents> {
  const byRoot = new Map<number, number>();
  const pass = async (): Promise<void> => {
    for await (const page of usePages()) {
      const safe = await areSafe(page.map(({ cid }) => cid));
      for (const { cid, root } of page.filter((_, index) => safe[index])) {
        byRoot.set(root, addHash(byRoot.get(root) ?? 0, hashOfText(cid)));
      }
    }
  };
  // If the table fails, the checksums stay incomplete, and so match no content with other blocks.
  await undefinedIf("unavailable", pass());
  const checksums = new Set(byRoot.values());
  byRoot.clear();

  async function countIfSafe({ cid: root, size, need = 1 }: Content): Promise<number | undefined> {
    const hashes: number[] = [];
    for await (const { cid } of blocksOf({ root, size }, loadInner)) {
      hashes.push(hashOfText(storedIdOf(cid, need)));
    }
    // The reference table lists a repeated block once, so the checksum must skip duplicates too.
    const distinct = Float64Array.from(hashes).sort().filter((hash, at, all) =>
      hash !== all[at - 1]
    );
    return checksums.has(distinct.reduce(addHash, 0)) ? hashes.length : undefined;
  }

  return (content) => undefinedIf(isSkyringError, countIfSafe(content));
}

function addHash(checksum: number, hash: number): number {
  return (checksum + hash % modulus) % modulus;
}
