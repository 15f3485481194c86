// Measures the blocks that await deletion on this node. The table of unused blocks has no sizes,
// so a large one is sampled.

import type { VerifiableStore } from "../../../../shared/blocks/block_store.ts";
import { cidToBytes } from "../../../../shared/blocks/cid.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import type { ReferenceRows } from "./references/reference_rows.ts";

interface UnusedSpacePorts {
  readonly store: Pick<VerifiableStore, "sizeOf" | "preload">;
  readonly rows: Pick<ReferenceRows, "whenCached" | "unusedFrom" | "unusedCount" | "lastUnusedAt">;
  readonly keepMs: number;
}

/** The first blocks of one type in hash order, and about how many blocks of that type exist. */
interface Sample {
  readonly cids: readonly Cid[];
  readonly count: number;
}

const sampleBlocks = 500;
/** A binary block ID starts with its type, such as leaf, inner block or shard. The hash follows. */
const typeBytes = 4;

/** Returns the size of the unused blocks, and when the last of them is due for deletion. */
export async function measureUnused(
  { store, rows, keepMs }: UnusedSpacePorts,
): Promise<CallOutput<"blocks.unused">> {
  const { samples, blocks, lastAt } = await rows.whenCached(() => ({
    samples: sampleEachType(rows),
    blocks: rows.unusedCount(),
    lastAt: rows.lastUnusedAt(),
  }));
  await store.preload?.(samples.flatMap(({ cids }) => cids), (cid) => store.sizeOf(cid));
  let bytes = 0;
  let estimatedBlocks = 0;
  for (const { cids, count } of samples) {
    bytes += cids.reduce((sum, cid) => sum + (store.sizeOf(cid) ?? 0), 0) * count / cids.length;
    estimatedBlocks += count;
  }
  return {
    bytes: Math.round(bytes * blocks / Math.max(1, estimatedBlocks)),
    isEstimate: samples.some(({ cids }) => cids.length === sampleBlocks),
    dueAt: lastAt === undefined ? 0 : lastAt + keepMs,
  };
}

/** The types differ greatly in size, so each has its own sample. */
function sampleEachType(rows: UnusedSpacePorts["rows"]): Sample[] {
  const samples: Sample[] = [];
  const start = new Uint8Array(typeBytes);
  while (true) {
    const page = rows.unusedFrom(start, sampleBlocks);
    const [first] = page;
    if (first === undefined) return samples;
    const type = wordAt(first, 0);
    const cids = page.filter((cid) => wordAt(cid, 0) === type);
    // Hashes are uniform, so the last one shows which share of the type a full sample covers.
    const last = cids[sampleBlocks - 1];
    const share = last === undefined ? 1 : (wordAt(last, typeBytes) + 1) / 2 ** 32;
    samples.push({ cids, count: cids.length / share });
    new DataView(start.buffer).setUint32(0, type + 1);
  }
}

function wordAt(cid: Cid, offset: number): number {
  const { buffer, byteOffset } = cidToBytes(cid);
  return new DataView(buffer, byteOffset).getUint32(offset);
}
