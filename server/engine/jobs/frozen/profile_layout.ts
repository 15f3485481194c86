// Recognizes files in the layout of the profile unixfs-v1-2025, without reading their content. A
// data set has only such files, or nobody could compute its CID from a copy on their disk.

import type { Cid } from "../../../../shared/base/ids.ts";
import { chunkBytesLarge, linksMaxLarge } from "../../../../shared/base/limits.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";
import { createDagBuilder } from "../../../../shared/blocks/dag_builder.ts";
import type { TreeLink } from "../../../../shared/blocks/folder_blocks.ts";
import { hashBlock } from "../../blocks/block_hash.ts";
import { piecesOf } from "../../blocks/dag_blocks.ts";
import { fetchBlock, type PullPorts } from "../../blocks/pull.ts";

/**
 * A directory's link to a file; undefined if the file has another layout.
 * @throws {SkyringError} unavailable, corrupt
 */
export async function profileLinkOf(
  ports: PullPorts,
  { cid, size, signal }: { readonly cid: Cid; readonly size: number; readonly signal: AbortSignal },
): Promise<TreeLink | undefined> {
  const [isLeaf, isSmall] = [codecOf(cid) === "raw", size <= chunkBytesLarge];
  if (isLeaf || isSmall) return isLeaf && isSmall ? { cid, totalBytes: size } : undefined;
  const dag = createDagBuilder({ linksMax: linksMaxLarge, hash: hashBlock });
  const loadInner = (inner: Cid) => fetchBlock(ports, inner, { signal });
  let left = size;
  for await (const piece of piecesOf({ root: cid, size }, loadInner)) {
    if (piece.kind !== "leaf") continue;
    const isRegular = piece.size === Math.min(chunkBytesLarge, left) &&
      codecOf(piece.cid) === "raw";
    if (!isRegular || left === 0) return undefined;
    left -= piece.size;
    dag.add(piece);
  }
  if (left !== 0) return undefined;
  const { root, totalBytes } = dag.finish();
  return root === cid ? { cid, totalBytes } : undefined;
}
