// The inner blocks that were decoded last. Programs that read ranges of a large file need its root
// for each of them, and decoding a thousand links costs more than reading the range. What a CID
// names never changes, so one cache serves the whole process and is never out of date.

import type { Cid } from "../../../shared/base/ids.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { decodeFileNode, type FileNodeOutcome } from "../../../shared/blocks/unixfs.ts";

/** The roots of about 40 GiB of files. Decoded, they take some 15 MB. */
export const keptBytesMax = 2 * 2 ** 20;
/** A block with a few links is decoded faster than it is kept. */
const keptBytesMin = 1_024;

/** The cache of this process. The simulator replaces it with one for each simulated process. */
export const decodedBlocks: RecentMap<Cid, FileNodeOutcome> = new RecentMap(keptBytesMax);

/** An inner block that was decoded lately. */
export function keptBlock(cid: Cid): FileNodeOutcome | undefined {
  return decodedBlocks.get(cid);
}

/** Decodes an inner block. The caller has checked its bytes against the CID. */
export function decodedBlock(cid: Cid, bytes: Uint8Array): FileNodeOutcome {
  if (bytes.length < keptBytesMin) return decodeFileNode(bytes);
  const known = decodedBlocks.get(cid);
  if (known !== undefined) return known;
  // The links point into the bytes, whose buffer may be used again.
  const outcome = decodeFileNode(new Uint8Array(bytes));
  decodedBlocks.set(cid, outcome, bytes.length);
  return outcome;
}
