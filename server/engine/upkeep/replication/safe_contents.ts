// Finds the contents whose blocks are all safe, with lookups in hash order. In file order, each
// lookup would cost a seek on every node whose index has outgrown its memory.
//
// The reference table supplies that order, but is not trusted: it may be behind, or wrong. The pass
// only adds up a checksum of the safe blocks of each root. A content counts as safe if its own tree
// gives one of those checksums.
//
// A checkpoint has the checksums, and the contents that matched one. It has no position among the
// names, because a file can be renamed past it while this node is off.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import { slotCount } from "../../../../shared/base/limits.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { storedIdOf } from "../../../../shared/blocks/shard_id.ts";
import { addHash, checksumOf } from "../../../../shared/upkeep/replication/block_checksum.ts";
import type { Content } from "../../../../shared/upkeep/replication/contents.ts";
import { hashOfText } from "../../../../shared/upkeep/replication/suspects.ts";
import { blocksOf } from "../../blocks/dag_blocks.ts";
import type { ReferenceRows, Use } from "./references/reference_rows.ts";

export interface SafeContentPorts {
  readonly usePages: ReferenceRows["usePages"];
  readonly loadInner: (cid: Cid) => Promise<Uint8Array>;
}

/** Returns a content's number of blocks if all are safe, or undefined if it must be checked. */
export type SafeContents = (content: Content) => Promise<number | undefined>;

/** The next slot, the checksums by root, and the block counts of safe contents by their hash. */
export const safeStateSchema = v.object({ slot: v.number(), byRoot: v.string(), safe: v.string() });

type SafeState = v.InferOutput<typeof safeStateSchema>;

interface Resumption {
  readonly saved?: SafeState | undefined;
  readonly save?: (stateOf: () => SafeState) => Promise<void> | undefined;
}

/** Limits memory. The trees of further contents are read again after a restart. */
const safeContentsMax = 250_000;

/** Passes every referenced block to `areSafe`. @throws as `areSafe` */
export async function findSafeContents(
  { usePages, loadInner }: SafeContentPorts,
  areSafe: (ids: readonly Cid[]) => Promise<readonly boolean[]>,
  { saved, save }: Resumption = {},
): Promise<SafeContents> {
  let slot = saved?.slot ?? 0;
  const byRoot = unpack(saved?.byRoot);
  const safe = unpack(saved?.safe);
  const stateOf = (): SafeState => ({ slot, byRoot: pack(byRoot), safe: pack(safe) });
  // The checksums cover only whole slots, so that a resumed pass adds no block twice.
  const pending: Pick<Use, "cid" | "root">[] = [];
  const advanceTo = (next: number): void => {
    for (const { cid, root } of pending.splice(0)) {
      byRoot.set(root, addHash(byRoot.get(root) ?? 0, hashOfText(cid)));
    }
    slot = next;
  };
  const pass = async (): Promise<void> => {
    for await (const page of usePages(slot)) {
      const verdicts = await areSafe(page.map(({ cid }) => cid));
      for (const [index, use] of page.entries()) {
        if (slotOfCid(use.cid) > slot) advanceTo(slotOfCid(use.cid));
        if (verdicts[index]) pending.push(use);
      }
      await save?.(stateOf);
    }
    advanceTo(slotCount);
  };
  // If the table fails, the checksums stay incomplete, and so match no content with other blocks.
  await undefinedIf("unavailable", pass());
  const checksums = new Set(byRoot.values());

  async function countIfSafe({ cid: root, size, need = 1 }: Content): Promise<number | undefined> {
    const key = hashOfText(`${root} ${size} ${need}`);
    if (safe.has(key)) return safe.get(key);
    const hashes: number[] = [];
    for await (const { cid } of blocksOf({ root, size }, loadInner)) {
      hashes.push(hashOfText(storedIdOf(cid, need)));
    }
    if (!checksums.has(checksumOf(hashes))) return undefined;
    // A single block has no tree to read, so repeating its check costs nothing.
    if (hashes.length > 1 && safe.size < safeContentsMax) {
      safe.set(key, hashes.length);
      await save?.(stateOf);
    }
    return hashes.length;
  }

  return (content) => undefinedIf(isSkyringError, countIfSafe(content));
}

/** As JSON arrays, the entries of a million files would take several times the memory. */
function pack(map: ReadonlyMap<number, number>): string {
  const bytes = Buffer.alloc(16 * map.size);
  let offset = 0;
  for (const [key, value] of map) {
    offset = bytes.writeDoubleLE(key, offset);
    offset = bytes.writeDoubleLE(value, offset);
  }
  return bytes.toString("base64");
}

function unpack(text = ""): Map<number, number> {
  const bytes = Buffer.from(text, "base64");
  const map = new Map<number, number>();
  for (let offset = 0; offset < bytes.length; offset += 16) {
    map.set(bytes.readDoubleLE(offset), bytes.readDoubleLE(offset + 8));
  }
  return map;
}
