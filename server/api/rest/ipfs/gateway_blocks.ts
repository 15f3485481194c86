// Where the gateways get their blocks. A data set stores each block of its folders as a raw leaf
// with the same digest, so that references, repair and backups treat it like any content. Only here
// does such a leaf become a folder again.
//
// Invariant: a member's upload never counts as a folder, since it could name a private CID.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { cidOfDigest, codecOf, digestOf } from "../../../../shared/blocks/cid.ts";
import type { ExportSource } from "../../../engine/blocks/dag_export.ts";
import type { Services } from "../../app/services.ts";

/**
 * The blocks for one request. Set `readsDataSets` only if the caller may read every CID, or if the
 * request begins at the root of a data set that it may read.
 */
export function gatewayBlocks(
  { pool, holds }: Pick<Services, "pool" | "holds">,
  { signal, readsDataSets }: { readonly signal: AbortSignal; readonly readsDataSets: boolean },
): ExportSource {
  return {
    async block(cid: Cid): Promise<Uint8Array> {
      // Every node stores the inner blocks of files, so a missing one is most likely a folder.
      if (readsDataSets && codecOf(cid) === "dag-pb" && !holds(cid)) {
        const leaf = pool.block(cidOfDigest(digestOf(cid), "raw"), signal);
        const bytes = await undefinedIf("unavailable", leaf);
        if (bytes !== undefined) return bytes;
      }
      return await pool.block(cid, signal);
    },
    leaf: (cid) => pool.block(cid, signal, { isSentOnce: true, bySums: true }),
    smallBlocks: (cids, bytesMax) => pool.smallBlocks(cids, bytesMax),
  };
}
